"""The disclosure check in front of the log: nothing is appended without passing through here."""

from __future__ import annotations

import json
import secrets
from collections.abc import Callable, Collection, Container, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import asdict, replace
from functools import cache, partial
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.circuits.exactness import parts_of
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.statement import Records, Statement, parse
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import StatementError, TableError, VaultError, ZkpError
from zkp_nb.formats.documents import strings_in
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import (
    AssertedEntry,
    DatasetEntry,
    DatasetRecord,
    ProofEntry,
    canonical_json,
    sha256_hex,
)
from zkp_nb.ledger.log import AnyEntry
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.disclosure import counting
from zkp_nb.proving.disclosure.names import Naming, is_spread_from, may_be_spread_from, naming
from zkp_nb.proving.disclosure.plans import PlanConstants, private_argument, unnumbered
from zkp_nb.proving.disclosure.policy import ACCEPT_STEPS, STEPS_DISCLOSE, Policy
from zkp_nb.proving.disclosure.screen import Judged, Screen, claim_key
from zkp_nb.proving.disclosure.search import HIDDEN_COLUMNS, Found, public_origin
from zkp_nb.proving.disclosure.source import (
    SALT_SIZE,
    RevealedSource,
    logged_hash,
    masked_reason,
    shape,
    source_hash,
)
from zkp_nb.proving.disclosure.written import Written, keys_of
from zkp_nb.proving.vault import Vault
from zkp_nb.table import Table
from zkp_nb.util.graphs import reachable
from zkp_nb.verification.disclosure.constants import constants_of
from zkp_nb.verification.disclosure.report import Basis, Notes, constant_key
from zkp_nb.verification.disclosure.small_groups import aggregate_table_ids

if TYPE_CHECKING:
    from zkp_nb.formats.plan.expressions import Literal
    from zkp_nb.proving.planner.fitting import Planned

_INPUTS: Final = "inputs of "
"""Begins the key of the note with the inputs of the first step that made a table."""


class Gate:
    """Decides what one project publishes, and keeps in the vault what it withholds.

    Args:
        at_hand: the committed tables of the session.

    Attributes:
        policy: the user's settings.
        parents_in_code: gives the ids of the tables that the session's code has made a table from.
        label_lists: those in the plans that were let through, such as the names of bins. Later steps may repeat them.
    """

    def __init__(self, vault: Vault, policy: Policy, at_hand: Callable[[], Sequence[BoundTable]]) -> None:
        self.policy = policy
        self.label_lists: set[tuple[str, ...]] = set()
        self.parents_in_code: Callable[[str], Iterable[str]] = lambda dataset_id: ()
        self._vault, self._at_hand = vault, at_hand
        self._published: set[str] = set()
        self._claimed: set[str] = set()
        self._cleared: dict[str, Notes] = {}
        self._namings: dict[tuple[str, ...], Naming] = {}
        self._inputs: dict[str, list[str]] = {}
        self._is_releasing = False

    def copy(self, vault: Vault, at_hand: Callable[[], Sequence[BoundTable]]) -> Gate:
        """The gate of a dry run. It decides the same, but allows single steps, to show what they would disclose."""
        other = Gate(vault, replace(self.policy, outputs_only=False), at_hand)
        other._claimed, other.label_lists = {*self._claimed}, {*self.label_lists}
        other._published = {*self._published}
        return other

    def screen(self, written: Written, parents: Sequence[BoundTable], *others: str) -> Screen:
        """The rule for one step; `others` are the ids of the tables that it makes."""
        ids = [*(each.dataset_id for each in parents), *others]
        hidden = [name for each in ids for name in self.naming_of(each).hidden]
        tables = [parent.table for parent in parents]
        lineage = partial(self._lineage, parents, others)
        return Screen(self.policy, written, tables, lineage, hidden, self._claimed, self._published)

    def _lineage(self, parents: Sequence[BoundTable], skipped: Collection[str]) -> dict[Table, list[Table]]:
        """The parents of a step and all other loaded tables, each with its loaded ancestors."""
        tables = {
            bound.dataset_id: bound.table for bound in self._at_hand() if bound.dataset_id not in skipped
        }
        tables |= {parent.dataset_id: parent.table for parent in parents}

        @cache
        def parents_of(dataset_id: str) -> list[str]:
            return self._logged_inputs(dataset_id) or [*self.parents_in_code(dataset_id)]

        reached = {dataset_id: reachable([dataset_id], parents_of) for dataset_id in tables}
        # A step can lead back to an earlier table, as a second sort does. Neither is then the other's ancestor.
        return {
            table: [tables[other] for other in tables if other in reached[own] and own not in reached[other]]
            for own, table in tables.items()
        }

    def _logged_inputs(self, dataset_id: str) -> list[str]:
        """Returns the inputs of the first step that made a table, which never change once they are noted."""
        if dataset_id not in self._inputs and (note := self._vault.note(_INPUTS + dataset_id)):
            self._inputs[dataset_id] = note.split()
        return self._inputs.get(dataset_id, [])

    def without_private_arguments(self, written: Written, parents: Sequence[BoundTable]) -> Written:
        """The code of a step, in which the script's arguments that are private strings of its tables are withheld."""
        if "values" in self.policy.publish or not written.arguments:
            return written
        screen = self.screen(written, parents)
        texts = (value for value in written.arguments if isinstance(value, str) and len(keys_of(value)) == 1)
        private = [
            text
            for text in texts
            if text not in screen.public and screen.is_rare(screen.rows_of_string(text))
        ]
        return written.withholding(private)

    # -- names --------------------------------------------------------------------------------

    def name_columns(
        self,
        table: Table,
        written: Written,
        parents: Sequence[BoundTable],
        independent: Container[object] = (),
    ) -> Naming:
        """Which column names of a new table are private.

        Args:
            parents: the tables that it is known to be made from. If there are none and no code is known, all that fit.
            independent: names that are known not to come from the data.
        """
        is_guess = not parents and not written.known
        parents = (
            [it for it in self._at_hand() if self._may_name(it, table, written)] if is_guess else parents
        )
        inherited = [self.naming_of(each.dataset_id) for each in parents]
        if is_guess:  # A name that the user wrote need not be that of a possible parent.
            chosen = [name for name in table.names if name in written or name in written.words]
            inherited = [parent.without(chosen) for parent in inherited]
        return naming(table, self.screen(written, parents), inherited, independent)

    def _may_name(self, other: BoundTable, table: Table, written: Written) -> bool:
        """Whether the column names of a table of unknown origin may come from the cells of another."""
        if not may_be_spread_from(table, other.table):
            return False
        shares_hidden = not self.naming_of(other.dataset_id).hidden.keys().isdisjoint(table.names)
        return not written.header or shares_hidden or is_spread_from(table, other.table)

    def release_claimed(
        self, chosen: Naming, table: Table, state: Callable[[Table], Sequence[Statement]]
    ) -> Naming:
        """Publishes the hidden names without which explicit claims cannot be stated.

        Args:
            state: the claims about a table; it commits nothing.
        """
        with suppress(StatementError, TableError):
            state(chosen.apply(table))
            return chosen
        with suppress(StatementError, TableError):
            named = {*strings_in([statement.document() for statement in state(table)])}
            hidden = {real: alias for real, alias in chosen.hidden.items() if real not in named}
            return Naming(hidden, [*chosen.labels, *(each for each in chosen.hidden if each in named)])
        return chosen

    def clear_columns(self, table: Table, chosen: Naming) -> Table:
        """The table as it may be committed."""
        public = chosen.apply(table)
        self._namings[public.names] = chosen
        return public

    def naming_of(self, dataset_id: str) -> Naming:
        """How the columns of a committed table differ from those of its frame."""
        return Naming(**json.loads(self._vault.note(dataset_id) or "{}"))

    def keep_naming(self, dataset_id: str, naming: Naming) -> None:
        """Stores what `naming_of` returns."""
        self._vault.put_note(dataset_id, dataset_id, json.dumps(asdict(naming)))

    # -- statements ---------------------------------------------------------------------------

    def clear_claims(self, statements: Iterable[Statement]) -> None:
        """Lets statements through that the user claimed explicitly."""
        for part in (part for each in statements for part in each.parts):
            uses = constants_of(part)
            self._claimed.update(map(claim_key, uses))
            self._clear(part, [(use, "claim") for use in uses])

    def find_origin(
        self,
        subject: BoundTable,
        written: Written,
        tables: Callable[[str], BoundTable],
        hints: Sequence[Claim],
        chosen: Collection[str] | None,
        *,
        made_from: bool,
    ) -> Found:
        """Searches for how a table was derived, and lets the statement through if it may be public."""
        screen = self.screen(written, subject.parents, subject.dataset_id)
        found = public_origin(subject, screen, tables, hints, chosen, made_from=made_from)
        hidden = self.naming_of(subject.dataset_id).hidden.values()
        if not (found.statement or found.withheld or screen.public.issuperset(hidden)):
            found.why = HIDDEN_COLUMNS
        for statement, judged in found.judged:
            self._clear(statement, judged, found.withheld)
        return found

    def private_names(self, planned: Planned, written: Written, independent: Container[object]) -> set[str]:
        """The names in a plan that may hold a private value.

        Args:
            independent: what is known not to come from the data; see `Provenance`.
        """
        if "values" in self.policy.publish:
            return set()
        screen = self.screen(written, [*planned.tables.values()])
        stems = {name: unnumbered(name) for name in planned.names - {*planned.tables}}
        siblings = {*stems.values()}
        return {
            name
            for name, stem in stems.items()
            if not screen.is_chosen(stem)
            and (screen.hidden or screen.holds_private(stem, siblings))
            and name not in independent
        }

    def check_arguments(self, planned: Planned, written: Written, independent: Container[object]) -> None:
        """Refuses a plan with a private constant that is no literal, and so cannot be moved into a table.

        Raises:
            StatementError: a quantile, shift, window, limit or offset does not follow from the code.
        """
        if "values" not in self.policy.publish and (noun := private_argument(planned, written, independent)):
            raise StatementError(
                f"The {noun} is not written in the code, and may be a private cell value.",
                todo="Write it as a literal to publish it.",
            )

    def private_literals(
        self, planned: Planned, written: Written, *, computed: bool, codes: Collection[object],
        places: Collection[object],
    ) -> list[Literal]:  # fmt: skip
        """The constants of a plan that may not be public.

        Args:
            computed: some may come from the data; otherwise all follow from the code's literals.
            codes: those that are private even if the code has the same number as a literal.
            places: those that are public where they only meet a rank.
        """
        if "values" in self.policy.publish:
            return []
        screen = self.screen(written, [*planned.tables.values()])
        return PlanConstants(planned, screen).private(computed=computed, codes=codes, places=places)

    def state_plan(
        self, planned: Planned, subject: BoundTable, written: Written, withheld: Sequence[str] = ()
    ) -> Statement:
        """The statement of a plan without private constants or names. Raises as `Planned.statement`."""
        statement = planned.statement(subject)
        constants = PlanConstants(planned, self.screen(written, [*planned.tables.values()]))
        self.label_lists.update(constants.label_lists())
        uses = constants_of(statement)
        self._clear(statement, [(use, constants.basis_of(use)) for use in uses], withheld)
        return statement

    def explain(self, statement: Statement, note: str) -> None:
        """Adds a note for the owner to a statement that was let through."""
        key = sha256_hex(statement.parts[0].canonical())
        known = self._cleared.get(key, Notes())
        self._cleared[key] = Notes(known.bases, (*known.withheld, note))

    def _clear(self, statement: Statement, judged: Judged, withheld: Sequence[str] = ()) -> None:
        bases = {constant_key(statement.kind, use.columns, use.value): basis or "" for use, basis in judged}
        self._cleared[sha256_hex(statement.canonical())] = Notes(bases, tuple(withheld))
        self._published.update(str(use.value) for use, _ in judged)

    # -- asserted steps -----------------------------------------------------------------------

    def asserted(
        self,
        subject: BoundTable,
        inputs: Sequence[str],
        code: str,
        found: Found,
        written: Written,
        hints: Sequence[Claim],
    ) -> AssertedEntry:
        """The entry of an asserted step. Its source goes to the vault first."""
        statement: dict[str, Any] = {
            "version": 1,
            "kind": "asserted",
            "inputs": list(inputs),
            "outputs": [subject.dataset_id],
            "witnesses": [],
            "parameters": {},
            "results": {},
        }
        screen = self.screen(written, subject.parents, subject.dataset_id)
        tables = (subject, *subject.parents)
        public = {name for each in tables for name in (each.name, *each.table.names)}
        strict, suggested = screen.without_code(), Written.of_claims(each.text for each in hints)
        numbers = [column for each in tables for column in each.table.columns if not column.type.is_hashed]

        def is_private(text: str) -> bool:
            if text in public or "values" in self.policy.publish:
                return False
            if text[:1].isdigit() and len(text) < 3:
                return False  # a limit or a count in the advice
            rare = any(
                counting.rows_with(each, text) and screen.is_rare(screen.rows_with(each, text) or 1)
                for each in numbers
            )
            return (
                rare
                or text in suggested
                or text in written
                or written.withholds(text)
                or strict.holds_private(text)
            )

        def is_private_word(word: str) -> bool:
            return word not in public and (
                word in screen.hidden or strict.is_rare(strict.rows_of_string(word))
            )

        entry = AssertedEntry(statement=statement, reason=masked_reason(found.why, is_private), code=code)
        withheld = [*found.withheld]
        if code and "code" not in self.policy.publish:
            # The same step is the same entry, however often it is run.
            salt = self._vault.salt_of(subject.dataset_id, code) or secrets.token_bytes(SALT_SIZE)
            digest = source_hash(salt, code)
            self._vault.put_source(digest, subject.dataset_id, salt, code)
            masked = shape(code, public.__contains__, is_private_word)
            entry = AssertedEntry(
                version=2, statement=statement, reason=entry.reason, code=masked, code_hash=digest
            )
            withheld.append("The source code stays in the vault. The log has its shape and a salted hash.")
        self._cleared[sha256_hex(entry.canonical())] = Notes({}, tuple(withheld))
        return entry

    def source_of(self, entry: object) -> str | None:
        """The full source of an asserted step; None if it has none, or this vault does not have it."""
        if not isinstance(entry, AssertedEntry):
            return None
        kept = self._vault.source(entry.code_hash) if entry.code_hash else (b"", entry.code)
        return None if kept is None else kept[1]

    def reveal(self, entry: object) -> RevealedSource:
        """The source of an asserted step with its salt.

        Raises:
            ReceiptError: the entry has no hash of source code.
            VaultError: this vault does not have the source.
        """
        kept = self._vault.source(logged_hash(entry))
        if kept is None:
            raise VaultError(
                "This project does not have the source code of that step.",
                todo="Reveal it in the project that made the receipt.",
            )
        return RevealedSource(salt=kept[0].hex(), code=kept[1])

    # -- the log ------------------------------------------------------------------------------

    @contextmanager
    def releasing(self) -> Iterator[None]:
        """Marks what is appended inside it as a source, or as an output with its proof from the sources."""
        before, self._is_releasing = self._is_releasing, True
        try:
            yield
        finally:
            self._is_releasing = before

    def check_scope(self, tables: Iterable[DatasetRecord] = ()) -> None:
        """Refuses all but sources and outputs, if the policy says so or one of the step's tables is padded.

        Every append calls it. A route may call it earlier, so that it fails before it commits anything.
        """
        if self._is_releasing:
            return
        publish = (
            "Write the final table in a script under `zkp run --outputs-only`, or use df.zkp.publish(PATH)."
        )
        if self.policy.outputs_only:
            raise ZkpError(
                "Only sources and outputs may be logged, and this is neither.",
                why=STEPS_DISCLOSE,
                todo=f"{ACCEPT_STEPS} A dry run shows the details. Otherwise: {publish}",
            )
        if padded := [record.name for record in tables if record.is_padded]:
            raise ZkpError(
                f"{fence(padded[0])} is padded, so only whole outputs can be proven from it (--outputs-only).",
                why=STEPS_DISCLOSE,
                todo=publish,
            )

    def admit(self, entries: Iterable[AnyEntry]) -> None:
        """The last check before an append. What was decided about the entries goes to the vault.

        Raises:
            ZkpError: an entry has constants or code on which nothing was decided.
        """
        for entry in entries:
            if isinstance(entry, DatasetEntry):
                record = entry.record
                if chosen := self._namings.get(tuple(each.name for each in record.columns)):
                    self.keep_naming(record.id, chosen)
                continue
            named = entry.named()
            for output in named["outputs"] if named["inputs"] else ():
                if not self._vault.note(_INPUTS + output):
                    self._vault.put_note(_INPUTS + output, output, " ".join(named["inputs"]))
            for key, notes in self._decisions(entry):
                if notes.bases or notes.withheld:
                    self._vault.put_note(
                        key, (named["outputs"] or named["inputs"])[0], json.dumps(asdict(notes))
                    )

    def _decisions(self, entry: ProofEntry | AssertedEntry) -> Iterator[tuple[str, Notes]]:
        parts = parts_of(entry.statement)
        for key, part in zip(_keys(entry), parts, strict=True):
            if key in self._cleared:
                yield key, self._cleared[key]
            elif isinstance(entry, AssertedEntry) or constants_of(parse(part)):
                raise ZkpError(
                    "An entry was about to be logged without a check of what it discloses.",
                    why="This is a bug in zkp-nb; nothing was logged.",
                    todo="Report it, and state the step as an explicit claim meanwhile.",
                )

    def note_aggregates(self, entry: ProofEntry | AssertedEntry, records: Records) -> None:
        """Remembers which outputs of a step are aggregates, which the receipt of a later step does not show."""
        steps = parse(entry.statement).parts if isinstance(entry, ProofEntry) else [entry]
        aggregates = aggregate_table_ids(steps, records, self.aggregates_among(records))
        for table in aggregates.intersection(entry.named()["outputs"]):
            self._vault.put_note(f"aggregate {table}", table, "true")

    def aggregates_among(self, tables: Iterable[str]) -> tuple[str, ...]:
        """The ids of those tables whose rows are groups, and not individuals."""
        return tuple(table for table in tables if self._vault.note(f"aggregate {table}"))

    def notes(self, file: ReceiptFile) -> Notes:
        """What the vault knows about a receipt."""
        bases: dict[str, Basis] = {}
        withheld: list[str] = []
        for key in (key for entry in file.entries for key in _keys(entry)):
            kept: Mapping[str, Any] = json.loads(self._vault.note(key) or "{}")
            bases |= kept.get("bases", {})
            withheld += kept.get("withheld", ())
        for dataset_id, record in file.records().items():
            if not record.made_for_a_proof and (hidden := len(self.naming_of(dataset_id).hidden)):
                withheld.append(
                    f"The names of {count_of(hidden, 'column')} of {fence(record.name)} are private cell values. "
                    "The record calls them `hidden 1` and so on."
                )
        return Notes(bases, tuple(dict.fromkeys(withheld)), aggregates=self.aggregates_among(file.records()))


def _keys(entry: object) -> list[str]:
    """What the decisions about an entry are kept under: one key for each part of its statement."""
    if isinstance(entry, AssertedEntry):
        return [sha256_hex(entry.canonical())]
    if not isinstance(entry, ProofEntry):
        return []
    return [sha256_hex(canonical_json(each)) for each in parts_of(entry.statement)]
