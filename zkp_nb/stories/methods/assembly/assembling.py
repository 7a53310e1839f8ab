"""Puts compiled outputs together as a method."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import NamedTuple

from pydantic import ValidationError

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import first_error_text
from zkp_nb.formats.methods.document import Method, least_version, output_name
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import columns_of
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.stories.compiler.compilation import Compilation, CompiledOutput
from zkp_nb.stories.methods.assembly.choosing import joined_files
from zkp_nb.stories.methods.assembly.required_schema import required_source
from zkp_nb.util.text import printable


class ScriptRefused(MethodError):
    """A script has no method.

    Attributes:
        lines: its problems.
    """

    def __init__(self, what: str, lines: Iterable[str], *, todo: str) -> None:
        super().__init__(what, todo=todo)
        self.lines = [*map(printable, lines)]

    def __str__(self) -> str:
        return "\n".join([self.what, *self.lines, self.todo])


class NoResultLeft(ScriptRefused):
    """Every result of a script has been left out."""


class MadeMethod(NamedTuple):
    """A method, the lines that its maker should read, and the dummy data of its sources."""

    method: Method
    report: Sequence[str]
    dummies: Tables


def method_notes(method: Method, compilation: Compilation) -> Iterator[str]:
    """Yields what the method assumes."""
    yield from compilation.assumptions
    for output, template in method.outputs.items():
        for rule in (rule for rule in template.categories if rule.values):
            yield f"{output} treats the categories of {rule.name} one by one, so the real data must have the same."


def assemble_method(
    name: str, compilation: Compilation, outputs: Sequence[CompiledOutput], renames: Mapping[str, str] | None = None,
    signers: Sequence[tuple[str, str]] = (),
) -> Method:  # fmt: skip
    """The method of the outputs that have a template.

    Args:
        renames: other names for sources.
        signers: pairs of a source, or "" for all, and the key of its custodian.

    Raises:
        MethodError: a name is unknown or ambiguous.
    """
    renames, templates = renames or {}, dict[str, Template]()
    names = {source: renames.get(source, source) for source in compilation.sources}
    read: dict[str, set[str]] = {}
    for path, template in ((output.path, output.template) for output in outputs if output.template):
        for source in template.sources:
            read.setdefault(source, set()).update(_columns_read_by(template), compilation.typed_columns)
        renamed = template.with_sources(renames)
        first = templates.setdefault(output_name(path), renamed)
        if first.plans != renamed.plans or templates.keys() & {names[source] for source in read}:
            raise MethodError(
                f"Two tables are called {fence(output_name(path))}.",
                todo="Give the output file another name.",
            )
    if len({names[source] for source in read}) < len(read):
        raise MethodError("Two sources would have the same name.", todo="Check --rename.")
    plans = [plan for output in outputs if output.template for plan in output.template.plans]
    sources = {}
    for source, own in read.items():
        keys = tuple(dict.fromkeys(key for signed, key in signers if signed in ("", names[source])))
        required = required_source(source, compilation, own, plans)
        sources[names[source]] = required.model_copy(update={"signed_by": keys})
    if unknown := (renames.keys() - read.keys()) | (
        {source for source, _ in signers if source} - sources.keys()
    ):
        raise MethodError(
            f"There is no source {fence(min(unknown))}.", todo=f"Use {listed(map(fence, sources), 'or')}."
        )
    version = least_version({"outputs": templates})
    if version < 3 and any(source.has_schema for source in sources.values()):
        version = 3
    with reporting_invalid_names():
        return Method(
            version=version,
            name=name,
            sources=sources,
            outputs=templates,
            files=joined_files(outputs),
        )


@contextmanager
def reporting_invalid_names() -> Iterator[None]:
    """Turns the error for a name that a method cannot hold into one of ours."""
    try:
        yield
    except ValidationError as error:
        raise MethodError(
            "The method cannot be written.", why=first_error_text(error), todo="Change that name."
        ) from None


def _columns_read_by(template: Template) -> set[str]:
    operators = [operator for plan in template.plans for operator in op.operators_of(plan)]
    return {*columns_of(*(expr for operator in operators for expr in op.expressions_of(operator)))}
