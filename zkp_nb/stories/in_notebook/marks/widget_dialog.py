"""The dialog for publishing as widgets in a cell, for a page without the extension.

It stands in for `extension/src/marks/dialog.ts`: it calls the actions of `dialog`, and draws their updates. It has only
the standard widgets, since the page would lack any others.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any, Final
from urllib.parse import quote

import ipywidgets as widgets

from zkp_nb.stories.in_notebook.marks.author_output import AuthorOutput
from zkp_nb.stories.in_notebook.marks.between_cells import run_between_cells
from zkp_nb.stories.in_notebook.marks.comm import page
from zkp_nb.stories.in_notebook.marks.dialog import answer
from zkp_nb.views.cards import card, quiet, style, warnings
from zkp_nb.views.markup import Element, element, prose, to_html

_VIEW_TYPE: Final = "application/vnd.jupyter.widget-view+json"
_FIELD: Final = {"style": {"description_width": "10em"}, "layout": {"width": "36em", "max_width": "95%"}}
_FIGURES: Final = (("Choose…", ""), ("Delete the earlier figures", "delete"), ("Keep them public", "keep"))


class WidgetDialog:
    """Nothing is written until the author has seen the review and pressed a button.

    Args:
        without_widgets: what a page shows in its place if it cannot show widgets.
    """

    def __init__(self, shell: Any, path: Path, output: AuthorOutput, without_widgets: str) -> None:
        self._shell = shell
        self._path = path
        self._output = output
        self._content = ""
        self._without: list[str] = []
        self._earlier = ""
        self._is_filed = False
        self._is_working = False
        self._has_reviewed = False
        self._consents: dict[str, Any] = {}
        self._name = widgets.Text(description="Your public name", **_FIELD)
        self._setup = widgets.Dropdown(description="Trusted setup", **_FIELD)
        self._edition = widgets.Dropdown(description="Publish as", **_FIELD)
        self._reason = widgets.Text(description="What changed", placeholder="Readers see this", **_FIELD)
        self._figures = widgets.Dropdown(description="Earlier figures", options=_FIGURES, **_FIELD)
        self._folder = widgets.Text(
            description="Site folder", placeholder="Optional, for any web host", **_FIELD
        )
        self._url = widgets.Text(description="Permanent address", placeholder="https://…", **_FIELD)
        introduction = (
            f"This Jupyter server lacks the zkp_nb extension, so `{path.name}` is published as last saved. "
            "Save it, and review what would become public."
        )
        self._body = widgets.HTML(card(element("p", prose(introduction))))
        self._choices = widgets.VBox()
        self._status = widgets.HTML()
        self._actions = widgets.HBox(layout={"flex_flow": "row wrap"})
        self._offer({"Review": self._review_saved})
        self._cancel = widgets.Button(description="Cancel", layout={"display": "none"})
        self._cancel.on_click(lambda _: page.marker.cancel())
        self._box = widgets.VBox([self._body, self._choices, self._status, self._actions, self._cancel])
        view = {"version_major": 2, "version_minor": 0, "model_id": self._box.model_id}
        output.show(without_widgets, forms={_VIEW_TYPE: view})

    def receive(self, data: Mapping[str, Any]) -> None:
        """Draws an update of the dialog."""
        update = data.get("dialog", {})
        if "progress" in update:
            self._show_progress(*update["progress"])
        elif "earlier" in update:
            self._earlier = update["earlier"]
            self._is_filed = update["isFiled"]
        elif "review" in update:
            self._show_review(update["review"])
        elif "outcome" in update:
            self._show_outcome(update["outcome"])
        elif "error" in update:
            self._show_error(update["error"])

    def close(self) -> None:
        """Removes the widgets, whose buttons would otherwise act on the review of a later dialog."""
        if self._box.comm is not None:
            self._box.close()
            self._output.show("This dialog is closed.")

    def _review_saved(self) -> None:
        try:
            self._content = self._path.read_text("utf-8")
        except OSError, UnicodeDecodeError:
            self._show_error(f"`{self._path.name}` cannot be read. Save it under that name, and try again.")
            return
        self._review(None)

    def _review(self, without: Sequence[str] | None) -> None:
        """Without a list, the kernel finds again what the last review or publication left out."""
        self._earlier = ""
        # If this review fails, the earlier one must not be published.
        self._choices.children = ()
        self._offer({"Review": self._review_saved})
        self._call(
            "review", name=self._path.name, content=self._content, without=without, resumes=self._has_reviewed
        )

    def _switch(self, results: Sequence[str], change: Mapping[str, Any]) -> None:
        others = [name for name in self._without if name not in results]
        self._review(others if change["new"] else [*others, *results])

    def _publish(self) -> None:
        choices = {"author": self._name.value, "setup": self._setup.value}
        choices |= {"folder": self._folder.value, "url": self._url.value}
        if self._earlier and self._edition.index == 0:
            choices["reason"] = self._reason.value
            if self._is_filed:
                choices["earlier_figures"] = self._figures.value or None
        accepted = [finding for finding, box in self._consents.items() if box.value]
        self._call("publish", **choices, accepted=accepted)

    def _ask_signer(self) -> None:
        self._call("request", author=self._name.value, setup=self._setup.value)

    def _call(self, action: str, **options: object) -> None:
        def act() -> None:
            try:
                answer(action, json.dumps(options))
            except Exception as error:  # noqa: BLE001 - No cell would show it.
                self._show_error(f"{type(error).__name__}: {error}")

        self._set_working(True)
        self._show_progress("Waiting for the kernel", 0, 0)
        run_between_cells(self._shell, act)

    def _offer(self, actions: Mapping[str, Callable[[], None]]) -> None:
        """Shows a button for each action. The first is the main one."""
        buttons = [widgets.Button(description=label, layout={"width": "auto"}) for label in actions]
        buttons[0].button_style = "primary"
        for button, action in zip(buttons, actions.values(), strict=True):
            button.on_click(partial(self._unless_working, action))
        self._actions.children = buttons

    def _unless_working(self, action: Callable[[], None], _: object) -> None:
        """A second click can arrive before the page has disabled the button."""
        if not self._is_working:
            action()

    def _set_working(self, is_working: bool) -> None:
        self._is_working = is_working
        self._status.value = ""
        self._cancel.layout.display = None if is_working else "none"
        for control in (*self._choices.children, *self._actions.children):
            control.disabled = is_working

    def _show_progress(self, stage: str, done: int, total: int) -> None:
        share = {"value": f"{done / total:.3f}"} if total else {}
        bar = element("progress", aria_label=stage, **share)
        self._status.value = to_html(element("span", bar, f" {stage}", role="status"))

    def _show_error(self, error: str) -> None:
        self._set_working(False)
        self._status.value = card(element("div", warnings([error]), role="alert"))

    def _show_review(self, review: Mapping[str, Any]) -> None:
        self._without = list(review["without"])
        self._has_reviewed = True
        switches: dict[str, Mapping[str, str]] = {}
        self._body.value = f"<style>{style()}</style>{to_html(_without_switches(review['card'], switches))}"
        self._name.value = self._name.value or review["author"]
        setups = tuple((label, value) for value, label in review["setups"])
        if self._setup.options != setups:
            chosen = self._setup.value
            values = [value for _, value in setups]
            self._setup.options = setups
            self._setup.index = values.index(chosen) if chosen in values else 0
        if not (self._folder.value or self._url.value):
            self._folder.value, self._url.value = review["site"]
        fields = [self._name, self._setup, self._folder, self._url]
        if self._earlier:
            self._edition.options = (f"A new edition of “{self._earlier}”", "A separate publication")
            self._edition.index = self._edition.index or 0
            fields += [self._edition, self._reason]
        if self._earlier and self._is_filed:
            self._figures.value = "" if review["removed"] else self._figures.value or "keep"
            fields.append(self._figures)
        self._consents = {}
        for finding in review["findings"]:
            # A checkbox cuts a long description short.
            self._consents[finding] = widgets.Checkbox(description="Publish in spite of this", indent=False)
            fields += [widgets.HTML(card(warnings([finding]))), self._consents[finding]]
        self._choices.children = [*(self._checkbox(*switch) for switch in switches.items()), *fields]
        actions = {"Publish": self._publish}
        if review["flagged"]:
            without = [*self._without, *review["flagged"]]
            actions["Leave out results with warnings"] = partial(self._review, without)
        actions["Ask a signer"] = self._ask_signer
        actions["Write a proposal instead"] = partial(self._call, "propose")
        actions["Review again"] = self._review_saved
        self._offer(actions)
        self._set_working(False)

    def _checkbox(self, results: str, attributes: Mapping[str, str]) -> Any:
        box = widgets.Checkbox("checked" in attributes, description=attributes["aria-label"], indent=False)
        box.observe(partial(self._switch, results.split()), "value")
        return box

    def _show_outcome(self, outcome: Mapping[str, Any]) -> None:
        """It replaces the widgets, since Jupyter resolves links to files only in an ordinary output."""
        _, _, lines = _without_switches(outcome["card"], {})
        links = []
        if outcome["link"].startswith(("http://", "https://")):
            links.append(
                element("a", "Open as a reader", href=outcome["link"], target="_blank", rel="noopener")
            )
        if name := outcome["page"]:
            links.append(
                element("a", "Download the page for readers", href=f"./{quote(name)}", download=name)
            )
        self._box.close()
        self._output.show("The dialog has finished.", [lines, [element("p", link) for link in links]])


def _without_switches(markup: Sequence[Any], switches: dict[str, Mapping[str, str]]) -> Element:
    """Returns a card in which each switch has become a remark, and adds its attributes to `switches`.

    The kernel would not learn of a click in an HTML widget.
    """
    tag, attributes, children = markup
    first = children[0] if children else ""
    if tag == "label" and not isinstance(first, str) and "data-results" in first[1]:
        switches[first[1]["data-results"]] = first[1]
        return element("div", quiet([f"The switch “{first[1]['aria-label']}” is below the preview."]))
    inner = (child if isinstance(child, str) else _without_switches(child, switches) for child in children)
    return Element(tag, attributes, tuple(inner))
