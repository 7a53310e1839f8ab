"""The verdict on a receipt, and the checks that led to it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING, Final, Literal

from zkp_nb.verification.actions import receipt_actions
from zkp_nb.verification.known import Head
from zkp_nb.verification.reservations import Reservation, is_own_draft, open_reservations, unconfirmed_line
from zkp_nb.verification.results import Results
from zkp_nb.verification.trust import FORGEABLE, TRUSTED, Origin

if TYPE_CHECKING:
    from zkp_nb.verification.published import PublishedTable

Status = Literal["proven", "asserted", "committed"]


VERSION_CHECK: Final = "version"


@dataclass(frozen=True)
class Check:
    """One check of a receipt: its name, whether it passed, and a sentence about it."""

    name: str
    ok: bool
    detail: str


@dataclass(frozen=True)
class Verdict:
    """The result of verifying a receipt. It is truthy if `ok` is.

    Attributes:
        valid: all checks passed. For an "asserted" or "committed" receipt this means only that the entry is in the log.
        status: "proven", "asserted" or "committed"; "" if the receipt cannot be read.
        sentence: the claim in plain English, one line per step; "" if it cannot be determined.
        checks: in the order they ran. If one failed, it is the last.
        origin: who made the trusted setup (`zkp_nb.verification.trust.Origin`); "" if nothing relies on it.
        log_known: whether the caller knows the key that signed the checkpoint.
        head: the log's key and signed checkpoint; None if the entry is not in the log.
        tables: dataset ids by the names in the sentence, including intermediate tables. Anyone can reuse a name: two
            receipts are about the same table only if the ids are equal.
        assumptions: column types that the proofs rely on without proving them, one sentence each. Only receipts of
            format version 1 can have any; whoever committed the table could have made such a receipt's claim false.
        weaknesses: why proven steps are weak, one sentence per step; see `zkp_nb.circuits.exactness`.
        unproven: the columns that a proven step only asserts.
        reason: why an asserted step has no proof, in its owner's words, which nothing checks.
        found_reservations: all that is left to trust, whether or not the reader accepts it.
        allow: the names of the reservations that the reader accepts.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> verdict = zkp.verify(loans.zkp.prove(zkp.sum("age")))
        >>> verdict.ok, verdict.status, list(verdict.tables)
        (True, 'proven', ['loans'])
        >>> verdict.trusted, verdict.origin
        (False, 'dev')
    """

    valid: bool
    status: Status | Literal[""]
    sentence: str
    checks: tuple[Check, ...] = field(repr=False)
    origin: Origin | Literal[""] = ""
    log_known: bool = False
    head: Head | None = field(default=None, repr=False)
    tables: Mapping[str, str] = field(default_factory=dict, repr=False)
    assumptions: tuple[str, ...] = ()
    weaknesses: tuple[str, ...] = ()
    unproven: tuple[str, ...] = ()
    _results: Results = field(default_factory=Results, repr=False, compare=False)
    _query_tables: Mapping[str, str] = field(default_factory=dict, repr=False, compare=False)
    reason: str = ""
    _published: tuple[PublishedTable, ...] = field(default=(), repr=False)
    found_reservations: tuple[Reservation, ...] = field(default=(), repr=False)
    allow: frozenset[str] = field(default=frozenset(), repr=False)

    def __bool__(self) -> bool:
        return self.ok

    @property
    def ok(self) -> bool:
        """Whether it is `valid`, and nothing is left to trust but what the reader allowed."""
        return self.valid and not self.reservations

    @property
    def reservations(self) -> tuple[Reservation, ...]:
        """What keeps a valid receipt from being `ok`. The reader can accept each by its `name`."""
        return open_reservations(self.found_reservations, self.allow) if self.valid else ()

    @property
    def is_own_draft(self) -> bool:
        """Whether it relies on the reader's own setup, and so convinces nobody else."""
        return self.valid and is_own_draft(self.found_reservations)

    @property
    def relies_on_setup(self) -> bool:
        """Whether it has a proof, or a table was compared with its commitment."""
        return self.status == "proven" or any(check.name == "table" for check in self.checks)

    @property
    def exact(self) -> bool:
        """Whether it is proven, and no step leaves the prover a choice of rows or values."""
        return self.valid and self.status == "proven" and not self.weaknesses

    @property
    def trusted(self) -> bool:
        """Whether it is `ok` under a setup that this reader trusts, so that its maker could not have forged it.

        False under a development setup, under a ceremony of strangers, and for an asserted receipt.
        """
        return self.ok and self.origin in TRUSTED

    @property
    def results(self) -> Results:
        """The proven values, typed; empty unless `valid`."""
        return self._results if self.valid else Results()

    @property
    def published(self) -> PublishedTable | None:
        """The only one of `published_tables`; None if it has none or several."""
        return self.published_tables[0] if len(self.published_tables) == 1 else None

    @property
    def published_tables(self) -> tuple[PublishedTable, ...]:
        """The values of its outputs, checked against their commitments; empty unless `valid`."""
        return self._published if self.valid else ()

    @cached_property
    def actions(self) -> tuple[str, ...]:
        """What its steps do, as a short list of sentences; empty unless `valid`.

        A step that is not a plan has its sentence as the one item. `sentence` has the whole query of a plan.
        """
        if not self.valid:
            return ()
        return tuple(receipt_actions(self._results.statements, self._results.records)) or (self.sentence,)

    @property
    def unsupported(self) -> bool:
        """Whether the receipt was not checked because it is of a newer format; `ok` is false then."""
        return any(check.name == VERSION_CHECK for check in self.checks)

    @property
    def failure(self) -> str:
        """Why the receipt was rejected, in one sentence; "" if it is `valid`."""
        return next((check.detail for check in self.checks if not check.ok), "")

    def __str__(self) -> str:
        return "\n".join([self.statement_text(), *map(unconfirmed_line, self.reservations)])

    def statement_text(self) -> str:
        """Returns what the receipt states and how well, or why it was refused.

        Examples:
            >>> loans = pd.DataFrame({"age": [17, 40, 65]})
            >>> zkp.verify(loans.zkp.prove(zkp.sum("age"))).statement_text()
            '...122... [proven; ...]'
        """
        if not self.valid:
            return f"{'NOT CHECKED' if self.unsupported else 'REFUSED'}: {self.failure}"
        notes = ["weak"] if self.weaknesses else []
        if self.assumptions:
            notes.append("assumes column types")
        if self.relies_on_setup and self.origin in FORGEABLE:
            notes.append(FORGEABLE[self.origin])
        if not self.log_known:
            notes.append("log key not known to you")
        status = "; ".join([self.status, *notes])
        return "\n".join([f"{self.sentence} [{status}]", *why_no_proof(self.reason)])


def why_no_proof(reason: str) -> list[str]:
    """The line that gives the reason of an asserted step, if it has one."""
    return [f"Why no proof: {reason}"] if reason else []
