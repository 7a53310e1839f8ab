"""Witness tables: auxiliary tables that a statement needs, committed only for its proof."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cached_property
from hashlib import sha256
from typing import TypeVar

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.terms import Wire
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.columns import IntegerPart, held_cells
from zkp_nb.proving.bound_table import BoundTable, records_of, uncommitted
from zkp_nb.table import Table

S = TypeVar("S", bound=Statement)


class _WitnessTable(Table):
    """Its cells are any field elements, so it is recognized by them and not by their values."""

    @cached_property
    def digest(self) -> bytes:
        state = sha256(b"zkp_nb/witness/v1\x00%d\x00" % self.n_rows)
        for column in self.columns:
            state.update(column.type.kind.encode())
            part = column.parts[0]
            if isinstance(part, IntegerPart):
                state.update(part.numbers.dtype.name.encode())
            state.update(held_cells(part).data)
        return state.digest()

    @cached_property
    def column_digests(self) -> tuple[bytes, ...]:
        return tuple(sha256(column.data[0].data).digest() for column in self.columns)


def witness_tables_of(circuit: Circuit, wires: Mapping[int, Sequence[Wire]] | None = None) -> list[Table]:
    """The witness tables of a circuit that was built with the data; by default with all of its witness columns."""
    spaces = circuit.witness_columns(wires).items()
    return [_WitnessTable(circuit.space(rows).held, columns) for rows, columns in spaces]


class WitnessTables:
    """The witness tables of one statement.

    They are committed last, once the statement is known to fit, because a commitment is permanent.

    Args:
        subject: what the claim is about; it commits them.
    """

    def __init__(self, subject: BoundTable) -> None:
        self._subject = subject
        self._tried: list[BoundTable] = []

    def add(self, table: Table, name: str) -> BoundTable:
        """Adds a table for use in the statement; it is not committed yet."""
        self._tried.append(uncommitted(table, name, self._subject))
        return self._tried[-1]

    @property
    def ids(self) -> tuple[str, ...]:
        """The provisional ids that the statement uses as its witnesses until the tables are committed."""
        return tuple(each.dataset_id for each in self._tried)

    def committed(self, statement: S, *others: BoundTable, checks_fit: bool = True) -> S:
        """Commits the tables, and returns the statement with their real ids in place of `ids`.

        Args:
            others: the tables that it names besides these and the subject.
            checks_fit: False if the caller will check a conjunction that holds the statement.

        Raises:
            StatementError: they cannot be committed here, or the statement does not fit into its proofs.
        """
        assert statement.witnesses == self.ids
        commit = self._subject.commit
        if commit is None and self._tried:
            raise StatementError("This claim needs a witness table, and there is no project to commit it in.")
        if checks_fit:
            check_fits = statement.layouts if statement.has_size_classes else statement.programs
            check_fits(records_of(self._subject, *others, *self._tried))
        if commit is None:
            return statement
        held = tuple(commit(each.table, each.name).dataset_id for each in self._tried)
        return statement.model_copy(update={"witnesses": held})
