"""An output of a cell that is for the author alone, and that can be replaced after the cell has ended."""

# IPython's display functions carry no types.
# mypy: disable-error-code="no-untyped-call"

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from IPython.display import DisplayHandle

from zkp_nb.util.author_outputs import AUTHOR_METADATA

if TYPE_CHECKING:
    from zkp_nb.views.markup import Content


class AuthorOutput:
    """Appears in the running cell when it is first shown. Marks and publishing do not take it for a result."""

    def __init__(self) -> None:
        self._handle = DisplayHandle()
        self._is_displayed = False

    def show(self, text: str, content: Content = None, forms: Mapping[str, object] | None = None) -> None:
        """Shows a card with the content. A front end without HTML shows the text.

        Args:
            forms: further forms of the output, by their MIME types.
        """
        from zkp_nb.views.cards import card

        bundle = {"text/plain": text, **(forms or {})}
        if content:
            bundle["text/html"] = card(content)
        publish = self._handle.update if self._is_displayed else self._handle.display
        self._is_displayed = True
        publish(bundle, raw=True, metadata=dict(AUTHOR_METADATA))
