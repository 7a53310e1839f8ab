"""Continues the trail of a table that a teammate has logged in the project's own ledger.

The ledger has the table's record and its steps, so the project needs only the seed in its opening. The commitment is
computed again, since whoever made the setup could forge the opening's proof.
"""

from __future__ import annotations

from pathlib import Path
from typing import Final

from zkp_nb import srs
from zkp_nb.errors import ProofRejected, ReceiptError, TableError
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.ledger import Ledger
from zkp_nb.proving.disclosure.names import Naming
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.committing import has_commitments
from zkp_nb.proving.project.received import note_received
from zkp_nb.table import Table
from zkp_nb.table.hidden_names import is_hidden
from zkp_nb.util.reasons import Reason
from zkp_nb.verification.openings import Opening, cast_to_record

_OTHER_VALUES: Final = Reason(
    "It is not the table that its opening belongs to.",
    "Read the whole file with the default options, and select or convert columns in a later step.",
)
_TOO_LARGE: Final = Reason(
    "Single steps cannot read a partitioned or padded table.", "Ask your teammate for a smaller part of it."
)
_OTHER_SETUP: Final = Reason(
    "It was committed under another trusted setup than this project's.",
    "If it comes from a signed table, ask for a delivery. "
    f"Otherwise both of you should run your code with ZKP_NB_SETUP={srs.SERVERS}.",
)


def teammates_table(project: Project, opening_file: Path) -> tuple[DatasetRecord, bytes] | None:
    """Returns the record and the seed of an opening's table, if the project's server has logged that table."""
    if isinstance(project.ledger, Ledger):
        return None
    try:
        opening = Opening.read(opening_file)
    except ReceiptError:
        return None
    records = project.ledger.records([opening.dataset])
    return (records[0], bytes.fromhex(opening.seed)) if records else None


def join(project: Project, table: Table, record: DatasetRecord, seed: bytes) -> Reason | None:
    """Lets the project recognise a table as a teammate's dataset. Returns why it cannot, if that is so."""
    vault = project.workspace.tables.vault
    if vault.opening(record.id) is not None:
        return None
    if record.partitions or record.is_padded or record.made_for_a_proof:
        return _TOO_LARGE
    prover = project._setups.usual
    if record.srs_id != srs.srs_id_of(prover.verification_key()):
        return _OTHER_SETUP
    naming = naming_in(record, table)
    try:
        if naming is None or not has_commitments(prover, cast_to_record(table, record), record, seed):
            return _OTHER_VALUES
    except ProofRejected, TableError:
        return _OTHER_VALUES
    # The opening comes last, so that an interruption leaves no table without its private names.
    note_received(vault, record.id)
    project.workspace.gate.keep_naming(record.id, naming)
    vault.put_opening(record.id, seed, table.digest, record.name)
    return None


def naming_in(record: DatasetRecord, table: Table) -> Naming | None:
    """Returns how somebody else's record names and orders the columns of a table; None if it has other columns."""
    recorded = tuple(column.name for column in record.columns)
    private = [name for name in table.names if name not in recorded]
    hidden = dict(zip(private, filter(is_hidden, recorded), strict=False))
    moved = [name for name, there in zip(table.names, recorded, strict=False) if name not in (there, *hidden)]
    naming = Naming(hidden, moved)
    return naming if naming.apply(table).names == recorded else None
