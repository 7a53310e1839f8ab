"""Draws an article for its author, as a reader will get it, with each warning and a switch at its result."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from zkp_nb.formats.methods.document import Method
from zkp_nb.verification.shown_cells import Passage
from zkp_nb.verification.shown_text import PREVIEW
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.markup import Element, element
from zkp_nb.views.shown_notebook import NotebookView


class Annotation(NamedTuple):
    """What only the author sees at a result.

    Attributes:
        result: the name by which it is left out.
        is_published: the position of its switch. None if the author cannot change that.
    """

    result: str
    warnings: Sequence[str] = ()
    notes: Sequence[str] = ()
    is_published: bool | None = None


class PreviewedArticle(NotebookView):
    """The reader's view, with annotations.

    Args:
        annotations: by the name of a shown result, or of the output of a written table.
    """

    def __init__(self, method: Method, annotations: Mapping[str, Annotation], *, has_switches: bool) -> None:
        super().__init__(method, PREVIEW, is_authors_word=True)
        self._annotations = annotations
        self._has_switches = has_switches

    def passage(self, passage: Passage) -> Element:
        """Returns one output, followed by its annotations."""
        own = [self._annotations[name] for name in passage.names if name in self._annotations]
        remarks = [
            warnings([*dict.fromkeys(text for annotation in own for text in annotation.warnings)]),
            quiet([*dict.fromkeys(text for annotation in own for text in annotation.notes)]),
        ]
        control = _switch_of(own) if self._has_switches else None
        aside = (
            element("aside", remarks, control, class_="zkp-for-author") if control or any(remarks) else None
        )
        return element("div", super().passage(passage), aside)


def switch(names: str, words: str, full_words: str, is_on: bool) -> Element:
    """Returns a checkbox. When it is turned off, the dialog reviews again without these names."""
    state = {"checked": ""} if is_on else {}
    box = element("input", type="checkbox", data_results=names, aria_label=full_words, **state)
    return element("label", box, f" {words}")


def _switch_of(annotations: Sequence[Annotation]) -> Element | None:
    """Printed results that share an output share its switch."""
    switched = [annotation for annotation in annotations if annotation.is_published is not None]
    if not switched:
        return None
    results = " ".join(annotation.result for annotation in switched)
    return switch(results, "Publish this", f"Publish {results}", bool(switched[0].is_published))
