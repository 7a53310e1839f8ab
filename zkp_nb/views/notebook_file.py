"""Writes a confirmed notebook as an .ipynb file. The format is plain JSON, so a verifier needs no Jupyter."""

from __future__ import annotations

import json
import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final, TypeAlias

from zkp_nb.errors import ReceiptError
from zkp_nb.formats.methods.left_out import narrowed
from zkp_nb.util.files import save
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.conclusions import marks_authors_word
from zkp_nb.verification.shown_cells import Passage, ShownNotebook, fill_notebook
from zkp_nb.verification.shown_text import passage_lines, safe_line, safe_text
from zkp_nb.views.author_text import NO_MATH
from zkp_nb.views.frontpage import (
    data_and_method,
    not_proven,
    subject_line,
    verdict_banner,
    who_could_cheat,
)
from zkp_nb.views.markup import Element, element, folded, prose
from zkp_nb.views.notebook_html import markdown_html, output_html
from zkp_nb.views.report import for_others
from zkp_nb.views.row_flow import HEADING, flow_view
from zkp_nb.views.shown_notebook import NotebookView, problem_view

_JsonObject: TypeAlias = dict[str, object]

_SUFFIX: Final = ".ipynb"
_CODE_LABEL: Final = "%%not_run  # Author's code, not checked"
"""IPython runs nothing in a cell whose magic it does not know. So Shift+Enter cannot run a stranger's code."""

_HIDDEN_INPUT: Final[_JsonObject] = {
    "jupyter": {"source_hidden": True},
    "transient": {"remove_source": True},  # nbconvert
    "tags": ["remove-input"],  # MyST
    "echo": False,  # Quarto
}

_CHECK_IT_YOURSELF: Final = (
    "Anyone can edit a notebook. If somebody sent you this one, write your own with "
    "`zkp check RESULT --method ID --notebook FILE`."
)


@sharing_work()
def write_confirmed_notebook(audit: Audit, path: str | os.PathLike[str] = "confirmed.ipynb") -> Path:
    """Writes the agreed notebook with the confirmed figures as its outputs, and returns its path.

    No code is run. A method without a notebook gives a notebook of its output tables.

    Args:
        audit: what `zkp_nb.check_result` returned.
        path: the file. An existing one is replaced only if it is a confirmed notebook too.

    Raises:
        ReceiptError: the result is not confirmed, or the file cannot be written.

    Examples:
        >>> zkp.write_confirmed_notebook(zkp.check_result("total.result", agreement.id)).name
        'confirmed.ipynb'
    """
    if not isinstance(audit, Audit):
        raise ReceiptError(
            "A confirmed notebook is written from a check.", todo="Pass `zkp.check_result(...)`."
        )
    target = notebook_path(path)
    if audit.status != "confirmed":
        raise ReceiptError(f"{target} was not written, since the result is not confirmed.", why=audit.summary)
    shown = (
        fill_notebook(narrowed(audit.method, audit.left_out), audit.trace, audit.method_tables)
        if audit.method
        else None
    )
    if audit.method is None or shown is None:
        raise ReceiptError(
            f"{target} was not written, since the audit has no method with published values.",
            todo="Check the file that `zkp prove` wrote.",
        )
    view = NotebookView(audit.method, audit._mark, is_authors_word=marks_authors_word(audit))
    cells = [
        _markdown_cell(_header(for_others(audit), view, shown)),
        *_cells(shown, view, [*audit.method.outputs]),
    ]
    # MyST drops the last cell if its source is empty, with its outputs.
    cells[-1]["source"] = cells[-1]["source"] or "\n"
    notebook = {
        "cells": [{"id": f"part-{number}"} | cell for number, cell in enumerate(cells)],
        "metadata": {
            "kernelspec": {"name": "python3", "display_name": "Python 3", "language": "python"},
            "language_info": {"name": "python"},
            "zkp": {"method": audit.method.id},
        },
        "nbformat": 4,
        "nbformat_minor": 5,
    }
    return save(target, _SUFFIX, f"{json.dumps(notebook, indent=1)}\n".encode(), "The notebook")


def notebook_path(path: str | os.PathLike[str]) -> Path:
    """The file to write. Raises `ReceiptError` if that would destroy another file, such as the analysis itself."""
    target = Path(path)
    if not target.name or target.suffix not in ("", _SUFFIX):
        raise ReceiptError(
            f"The notebook cannot be saved as {target}.", todo=f"Use a name that ends in {_SUFFIX}."
        )
    target = target.with_suffix(_SUFFIX)
    if os.path.exists(target) and not _is_confirmed_notebook(target):
        raise ReceiptError(
            f"{target} exists already, and is not a confirmed notebook.",
            todo="Choose another name, or remove it.",
        )
    return target


def _is_confirmed_notebook(path: Path) -> bool:
    try:
        return path.is_file() and "method" in json.loads(path.read_bytes())["metadata"]["zkp"]
    except OSError, ValueError, LookupError, TypeError, RecursionError:
        return False


def _header(audit: Audit, view: NotebookView, shown: ShownNotebook) -> Element:
    flow = flow_view(shown, view.verdict)
    return element(
        "div",
        verdict_banner(audit, has_count=False),
        subject_line(audit),
        element("p", prose(_CHECK_IT_YOURSELF), class_="zkp-quiet"),
        view.legend(audit.left_out),
        folded(HEADING, flow) if flow else None,
        folded("Which data, which method", data_and_method(audit)),
        folded("What is not proven, and what this relies on", not_proven(audit), who_could_cheat(audit)),
        class_=f"zkp-card {NO_MATH}",
    )


def _cells(shown: ShownNotebook, view: NotebookView, output_names: Sequence[str]) -> Iterator[_JsonObject]:
    """Yields a cell for each of the author's, even an empty one, so that programs can compare the two notebooks.

    The labels follow from the method alone, so a document that embeds a cell still finds it after a correction.
    """
    number = 0
    for cell, passages, problem in shown.cells:
        if cell.kind == "markdown":
            yield _markdown_cell(view.markdown(cell.source))
            continue
        number += 1
        outputs = _passage_outputs(passages, view)
        if problem:
            left_out = Passage([result.name for result in cell.results], "text", "unconfirmed")
            outputs.append(_output(left_out, safe_line(problem), problem_view(problem)))
        source = f"{_CODE_LABEL}\n{safe_text(cell.source)}" if cell.source.strip() else ""
        yield _code_cell(source, outputs, f"result-{number}")
    for passage in shown.others:
        label = f"output-{output_names.index(passage.names[0]) + 1}"
        yield _code_cell("", _passage_outputs([passage], view), label)


def _markdown_cell(content: Element) -> _JsonObject:
    return {"cell_type": "markdown", "metadata": {"editable": False}, "source": markdown_html(content)}


def _code_cell(source: str, outputs: Sequence[_JsonObject], label: str) -> _JsonObject:
    return {
        "id": label,
        "cell_type": "code",
        "execution_count": None,
        "metadata": {"editable": False, "label": label, **({} if source else _HIDDEN_INPUT)},
        "source": source,
        "outputs": outputs,
    }


def _passage_outputs(passages: Sequence[Passage], view: NotebookView) -> list[_JsonObject]:
    return [
        _output(passage, "\n".join(passage_lines(passage, view.verdict)), content)
        for passage, content in view.cell_outputs(passages)
    ]


def _output(passage: Passage, text: str, content: Element) -> _JsonObject:
    about = {"name": passage.names[0], "names": passage.names, "status": passage.status, "kind": passage.kind}
    if passage.prepared:
        about["prepared"] = [source.name for source in passage.prepared]
    return {
        "output_type": "display_data",
        "data": {"text/plain": text, "text/html": output_html(content)},
        "metadata": {"zkp": about},
    }
