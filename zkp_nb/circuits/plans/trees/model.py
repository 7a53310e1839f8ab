"""A model's table during lowering."""

from __future__ import annotations

from zkp_nb.circuits.plans.circuit import Circuit, Space
from zkp_nb.circuits.plans.constraints import Balance, PublicRows
from zkp_nb.circuits.plans.floats.gadgets import signed_range_check
from zkp_nb.circuits.plans.keys import chain, copy_terms, look_up, match
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.labels import unify_encoding
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term
from zkp_nb.circuits.plans.trees import layout
from zkp_nb.circuits.plans.values import Value, key_of, of_column, unify
from zkp_nb.circuits.programs.sources import Source
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.formats.plan.operators import Forest
from zkp_nb.srs import MAX_ROWS
from zkp_nb.util.arrays import np


def space_for(circuit: Circuit, count: int) -> Space:
    """A space for the cells, walks or steps of one prediction."""
    if count > MAX_ROWS:
        raise Unsupported(
            f"The paths of all rows through all trees need more than {MAX_ROWS:,} steps or values.",
            todo="Predict fewer rows in each step.",
        )
    return circuit.space(count)


class Model:
    """The columns of the nodes, and a copy of the rows before them: the header, the labels and the strings.

    Nothing is assumed of the integer cells, so they need no type proof. Whatever they are, a row has one prediction
    or no proof.
    """

    def __init__(self, circuit: Circuit, source: Source, forest: Forest, features: int) -> None:
        names, roots = (
            ["feature", "threshold", "child", *layout.leaf_column_names(forest)],
            layout.first_root_row(forest),
        )
        has_text = forest.labels == "string" or forest.strings > 0
        columns = source.columns
        if (
            [*source.names] != names + ["text"] * has_text
            or any(column.type.kind != "int" or column.nullable for column in columns[: len(names)])
            or (has_text and columns[-1].type.kind != "text")
            or source.extent.rows < roots + forest.rounds * forest.groups
        ):
            raise StatementError("The table of the model does not have the shape that the plan states.")
        circuit.untyped |= {(source.dataset, at) for at in range(len(names))}
        self.forest, self.rows = forest, Rows(circuit.space(source.extent.rows))
        values = [of_column(column, self.rows.space) for column in columns]
        self.feature, self.threshold, self.child, *self.values = (it.number for it in values[: len(names)])

        nodes, head = self.rows.space, circuit.space(roots)
        text = values[-1] if has_text else Value("null", ZERO, ONE)
        terms = [self.threshold, *text.terms]
        self._head = head
        self._number, *copies = copy_terms(terms, nodes, head, lambda: np.arange(roots))
        self._text = text.of_terms(iter(copies))
        circuit.balance(
            [Rows(nodes, nodes.first(roots)).side([nodes.index, *terms])],
            [Rows(head).side([head.index, self._number, *copies])],
        )
        header = layout.header(forest, features)
        if circuit.proving and tuple(head.values(self._number)[: len(header)]) != header:
            raise StatementFalse("The table of the model does not have the shape that the plan states.")
        listed = Rows(head, head.first(len(header))).side([head.index, self._number])
        circuit.add(Balance((listed,), PublicRows.of(tuple(enumerate(header)))))

    def category_code(self, rows: Rows, value: Value) -> Value:
        """The number of each string among those of the model, from 1; 0 for any other string."""
        if not self.forest.strings:
            raise Unsupported("A feature holds strings, and the model knows none.")
        start, head = layout.first_string_row(self.forest), self._head
        known = Rows(head, 1 - head.first(start))
        value, text = unify(*unify_encoding([rows, known], [value, self._text]))
        present, probe = rows.where(value.present), key_of([value], nulls=False)
        strings = chain(known.where(text.present), key_of([text], nulls=False), (present, probe))
        hit, (number,) = match(present, probe, strings, [head.index - start + 1])
        return Value("number", (hit * number).within(0, self.forest.strings), value.null)

    def label(self, rows: Rows, number: Term) -> Value:
        """The label of the class with this number."""
        kind, place = self.forest.labels, number + layout.HEADER_ROWS
        terms = self._text.terms if kind == "string" else (self._number,)
        cells = look_up(
            rows, [place], Rows(self._head), [self._head.index], terms,
            lambda: np.where(rows.mask, rows.values(place), -1),
        )  # fmt: skip
        if kind == "string":
            return self._text.of_terms(iter(cells))
        if kind == "bool":
            rows.require_zero(cells[0] * (cells[0] - 1))
            return Value("bool", cells[0].within(0, 1))
        return Value("number", signed_range_check(rows, cells[0], 64))
