"""What an author sees of a trail before sending it: the reader's verdict, any remedies, and what it discloses."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.plan.shuffles import without_class_sizes
from zkp_nb.util.text import printable
from zkp_nb.verification.disclosure.constants import constants_of
from zkp_nb.verification.disclosure.plain_list import disclosure_of
from zkp_nb.verification.disclosure.report import Disclosure
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.trails.questions.answers import Mark
from zkp_nb.verification.trails.verdict import TrailAudit
from zkp_nb.views.cards import quiet, warnings
from zkp_nb.views.markup import Element, element, folded, prose, table

_SHOWN_AT_ONCE: Final = ("constants", "result", "published", "code", "reason")
"""The rows of a disclosure that can hold values. The others name tables, columns, properties and kinds of steps."""

_STEP: Final = re.compile(r"^`[^`]*`: ")
_COLUMN_IN_TABLE: Final = re.compile(r"(\S+) in `[^`]*`")

_TRIVIAL: Final = frozenset({"0", "1", "true", "false"})

_DISCLOSED: Final = "The trail shows its reader the names, columns and row counts of all its tables"


@dataclass(frozen=True)
class TrailPreview:
    """The lines for the author of a trail.

    Attributes:
        lead, next_step: sentences that stand before and after the rest; they may be empty.
        on_files: the privacy warnings on the files of a delivery.
    """

    trail: TrailAudit
    remedies: Sequence[str]
    lead: str = ""
    next_step: str = ""
    on_files: Sequence[str] = ()

    @cached_property
    def _disclosure(self) -> Disclosure:
        return disclosure_of(self.trail.trace)

    @property
    def _verdict(self) -> str:
        reader = "A reader who trusts the signer" if self.trail.policy.trust.dataset_signers else "A reader"
        return f"{self.lead} {reader} is told: {self.trail.first_line}".lstrip()

    @property
    def _warnings(self) -> list[str]:
        """The remedies, and what the reader is warned of about the files."""
        lines = self.trail.answers.lines() if self.trail.answers else ()
        return [*(line.sentence for line in lines if line.mark == Mark.WARNING), *self.remedies]

    @cached_property
    def _values(self) -> list[tuple[str, str]]:
        """The rows that can hold values. A plan's constants mean little in a list, so its steps show them."""
        outside_plans = tuple(use for use in self._disclosure.constants if use.kind != "plan")
        rows = replace(self._disclosure, constants=outside_plans).rows()
        steps = (("step", line) for line in dict.fromkeys(_plans_with_constants(self.trail.trace)))
        authors = (
            stretch.author.partition("+")[0] for stretch in self.trail.chain.stretches if stretch.author
        )
        seals = (
            ("author", f"{fence(name)}, the name in the key that seals it") for name in dict.fromkeys(authors)
        )
        return [*seals, *steps, *(row for row in rows if row[0] in _SHOWN_AT_ONCE), *self._rough_facts]

    @property
    def _rough_facts(self) -> list[tuple[str, str]]:
        """What the proofs tell of magnitudes, keys and groups, in one row."""
        facts = dict.fromkeys(map(_without_place, self._disclosure.properties))
        return [("rough facts", "; ".join(facts))] if facts else []

    @property
    def _disclosed(self) -> str:
        return f"{_DISCLOSED}, and this:" if self._values else f"{_DISCLOSED}."

    @property
    def _privacy(self) -> list[str]:
        return [f"Privacy: {warning}" for warning in (*self._disclosure.warnings, *self.on_files)]

    def lines(self) -> Iterator[str]:
        """Yields it as plain text."""
        values = [f"  {label}: {without_class_sizes(text)}" for label, text in self._values]
        lines = [self._verdict, *self._warnings, self._disclosed, *values, *self._privacy, self.next_step]
        return map(printable, filter(None, lines))

    def view(self) -> Element:
        """Returns it for a card."""
        others = [row for row in self._disclosure.rows() if row[0] not in _SHOWN_AT_ONCE]
        return element(
            "div",
            element("p", prose(self._verdict)),
            warnings(self._warnings),
            element("p", self._disclosed),
            _rows_table(self._values) if self._values else None,
            warnings(self._privacy),
            folded("Tables and steps", _rows_table(others)),
            quiet([self.next_step]) if self.next_step else None,
        )


def _without_place(fact: str) -> str:
    """Returns a property without its step and tables, so that a column's range is listed once for the whole trail.

    The tables stay where they tell two columns of one name apart.
    """
    fact = _STEP.sub("", fact)
    columns = _COLUMN_IN_TABLE.findall(fact)
    return _COLUMN_IN_TABLE.sub(r"\1", fact) if len({*columns}) == len(columns) else fact


def _plans_with_constants(trace: Trace) -> Iterator[str]:
    """Yields each in words, or as its query if the words leave out a constant."""
    for step in (*trace.order.changes, *trace.order.facts):
        if step.statement and step.kind == "plan" and (constants := constants_of(step.statement)):
            actions = " ".join(action for action in step.actions if not action.startswith("Note:"))
            values = {str(use.value) for use in constants} - _TRIVIAL
            is_whole = bool(step.heading) and all(value in actions.replace(",", "") for value in values)
            yield f"{step.heading} {actions}" if is_whole else step.sentence


def _rows_table(rows: Sequence[tuple[str, str]]) -> Element:
    shown = [(label, without_class_sizes(text)) for label, text in rows]
    cells = [(label, element("span", text if label == "code" else prose(text))) for label, text in shown]
    return table("", (), cells)
