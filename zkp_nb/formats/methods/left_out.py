"""A method without the shown results that its handovers leave out (docs/specification/custody.md)."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import cached_property

from pydantic import Field

from zkp_nb.errors import MethodError
from zkp_nb.formats.handovers import Gap, HandoverStatement, LeftOutReason
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.files import OutputFile
from zkp_nb.formats.methods.notebook import Notebook, ShownResult
from zkp_nb.formats.receipt import SUFFIX


class NarrowedMethod(Method):
    """What is proven and checked. It has the id and the file of the agreed method, and only some of its outputs."""

    agreed: Method = Field(exclude=True)
    left_out: Mapping[str, Gap] = Field(exclude=True)

    @cached_property
    def message(self) -> bytes:
        """That of the agreed method."""
        return self.agreed.message

    def to_bytes(self) -> bytes:
        """The file of the agreed method."""
        return self.agreed.to_bytes()


def shown_outputs(method: Method) -> dict[str, tuple[str, ...]]:
    """The outputs of each result that can be left out."""
    results = method.notebook.results() if method.notebook else ()
    return {result.name: result.outputs for result in results if result.outputs}


def outputs_by_result(method: Method) -> dict[str, tuple[str, ...]]:
    """The outputs of each shown result, and then each written table as a result of its own."""
    results = shown_outputs(method)
    shown = {name for outputs in results.values() for name in outputs}
    for name in method._result_outputs:
        if name not in shown:
            results[f"{name} (file)" if name in results else name] = (name,)
    return results


def results_reading(method: Method, source: str) -> list[str]:
    """The results on which a source's custodian decides."""
    return [
        result
        for result, outputs in outputs_by_result(method).items()
        if any(source in method.outputs[name].sources for name in outputs)
    ]


def left_out_by(method: Method, statements: Mapping[str, HandoverStatement]) -> dict[str, LeftOutReason]:
    """The results that the statements of these sources leave out, in the order of the notebook.

    Raises:
        MethodError: a statement lists something other than a shown result that reads its source.
    """
    shown = shown_outputs(method)
    reasons: dict[str, LeftOutReason] = {}
    for source in sorted(statements):
        listed = statements[source].left_out
        if listed and not {item.result for item in listed} <= shown.keys() & results_reading(method, source):
            raise MethodError(
                f"The handover of `{source}` leaves out something that is no shown result from that table.",
                todo="Ask its custodian for a correction.",
            )
        reasons = {item.result: item.reason for item in listed} | reasons
    return {name: reasons[name] for name in shown if name in reasons}


def unaccepted_by(statements: Iterable[HandoverStatement]) -> dict[str, Gap]:
    """The results that a register must not show to the public."""
    return {result: "unaccepted" for statement in statements for result in statement.unaccepted}


def narrowed(method: Method, left_out: Mapping[str, Gap]) -> Method:
    """The agreed method, in which these results are withheld. An output stays if another result shows it.

    The row counts go with any result, since they would tell the rows behind it.
    """
    if not left_out:
        return method
    kept = {
        name
        for result, outputs in outputs_by_result(method).items()
        if result not in left_out
        for name in outputs
    }
    fields = {name: getattr(method, name) for name in Method.model_fields} | {
        "outputs": {name: template for name, template in method.outputs.items() if name in kept},
        "row_counts": "",
        "files": tuple(_narrowed_files(method, kept, left_out)),
        "notebook": method.notebook and _narrowed_notebook(method.notebook, left_out),
    }
    return NarrowedMethod.model_construct(None, agreed=method, left_out=left_out, **fields)


def unread_sources(method: Method) -> dict[str, str]:
    """The sources that no output reads any longer, each with the name of the receipt that carries its statement."""
    read = {source for template in method.outputs.values() for source in template.sources}
    numbered = enumerate(sorted(method.sources), 1)
    return {name: f"source-{number}{SUFFIX}" for number, name in numbered if name not in read}


def _narrowed_notebook(notebook: Notebook, left_out: Collection[str]) -> Notebook:
    def withhold(result: ShownResult) -> ShownResult:
        if result.name not in left_out:
            return result
        return ShownResult(name=result.name, kind=result.kind, status="withheld", file=result.file)

    cells = (
        cell.model_copy(update={"results": tuple(map(withhold, cell.results))}) for cell in notebook.cells
    )
    return notebook.model_copy(update={"cells": tuple(cells)})


def _narrowed_files(method: Method, kept: Collection[str], left_out: Collection[str]) -> Iterator[OutputFile]:
    def mark_gap(result: ShownResult) -> ShownResult:
        if result.name not in left_out:
            return result
        text = f"[The custodian left out {result.name}.]\n"
        return ShownResult(name=result.name, kind=result.kind, status="constant", parts=(text,))

    for file in method.files:
        if tables := tuple(table for table in file.tables if table.output in kept):
            yield file.model_copy(update={"tables": tables, "shown": tuple(map(mark_gap, file.shown))})
