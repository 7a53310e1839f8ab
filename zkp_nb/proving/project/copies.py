"""Copies a table to the setup of the running step, and proves again how it was derived.

A step needs that if it joins a signed table with one that was committed under another setup.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Final

from pydantic_core import from_json

from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, TableError
from zkp_nb.formats.records import ProofEntry, canonical_json
from zkp_nb.proving.disclosure.search import Found
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.setup_change import restate
from zkp_nb.proving.statements.conjunctions import conjunction

if TYPE_CHECKING:
    from zkp_nb.proving.project.workspace import Workspace

_NOT_PROVEN_AGAIN: Final = "Its step has no proof under the trusted setup that a later step needs."


class Copies:
    """The copies that one session has made."""

    def __init__(self, workspace: Workspace) -> None:
        self._workspace, self._tables = workspace, workspace.tables
        self._ids: dict[tuple[str, str], str] = {}

    def copy_of(self, dataset_id: str, srs_id: str) -> str:
        """Returns the id of a loaded table's values under the setup of the running step, which is `srs_id`."""
        copy_id = self._ids.get((dataset_id, srs_id))
        if copy_id is not None and copy_id in self._tables:
            return copy_id
        if signed_id := self._tables.load_signed(dataset_id):
            return signed_id
        # It is noted first, since the steps that are proven again name it too.
        copy_id = self._ids[dataset_id, srs_id] = self._tables.commit_copy(dataset_id)
        try:
            self._copy_derivation(dataset_id, copy_id)
        except BaseException:
            del self._ids[dataset_id, srs_id]
            raise
        return copy_id

    def _copy_derivation(self, dataset_id: str, copy_id: str) -> None:
        workspace = self._workspace
        entries = [logged.entry for logged in workspace.ledger.find(dataset_id, ("outputs",))]
        # A server under its own setup could otherwise have a false step proven again, and then sealed.
        own = [
            entry
            for entry in entries
            if isinstance(entry, ProofEntry) and self._tables.setups.signed.is_own(entry)
        ]
        proven = [entry for entry in own if self._prove_again(entry, copy_id)]
        if proven or not entries:
            return
        # Without a step, the copy would pass for a source.
        parents = [parent for parent in entries[0].named()["inputs"] if parent in self._tables]
        origins = [origin for origin in map(self._tables.in_setup, parents) if origin != copy_id]
        subject = workspace.bind_with_parents(copy_id, origins, None)
        asserted = workspace.gate.asserted(subject, origins, "", Found(why=_NOT_PROVEN_AGAIN), Written(), ())
        workspace.recorder.append(asserted)

    def _prove_again(self, entry: ProofEntry, copy_id: str) -> bool:
        """Proves an entry's statement about the copies of its tables. False if one of them is not loaded."""
        workspace = self._workspace
        parts = parse(entry.statement).parts
        # A plan makes its witness tables again.
        of_plans = {table for part in parts if part.is_plan for table in part.witnesses}
        named = [table for tables in entry.named().values() for table in tables if table not in of_plans]
        if not all(table in self._tables for table in named):
            return False
        new_ids = {table: self._tables.in_setup(table) for table in named}
        records = {new_id: self._tables[new_id].record for new_id in new_ids.values()}
        text = canonical_json(entry.statement).decode()
        text = re.sub("[0-9a-f]{64}", lambda match: new_ids.get(match[0], match[0]), text)
        subject = workspace.bind_with_parents(copy_id, (), None)
        try:
            statement = conjunction(
                [restate(part, records, subject) for part in parse(from_json(text)).parts]
            )
            workspace.gate.clear_claims([statement])  # Its constants are in the log already.
            workspace.recorder.prove(statement, None)
        except StatementError, TableError:  # A signed dataset may have other column types.
            return False
        return True
