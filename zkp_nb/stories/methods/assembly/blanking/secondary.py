"""Chooses further cells to blank, so that no small cell follows from a total (secondary suppression).

Take teams of 40, 25 and 3 people, and their total of 68. With only the 3 blank, it is 68 - 40 - 25. So the label
of a small cell is *pooled*, and all its figures are blank in every output. While the pool is itself small, the smallest
other label joins it: here the 25, which leaves only the sum of 28. In a table by team and sex, whole teams are pooled,
until each sex has no rows or enough rows in the pool.

The choice is made inside the plan, by windows over the source rows, so the analyst has no say in it.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from itertools import count
from typing import NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.formats.output_rules.checks import FALSE, any_of, number
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, TRUE, Column, Expr, Literal, all_of, call
from zkp_nb.proving.evaluation.plans import Tables, evaluate_plan
from zkp_nb.stories.methods.assembly.blanking.figures import Figure, Grouping


class Cells(NamedTuple):
    """Sets of rows whose totals a reader can work out: of the rows that count, those with equal keys."""

    keys: tuple[Expr, ...]
    counts: Expr


def contributes(function: str, value: Expr) -> Expr:
    """True on the rows that an output rule counts towards a figure."""
    if function != "count":
        return call("!=", value, number(0))
    return TRUE if isinstance(value, Literal) and value != NULL else call("not", call("is_null", value))


def count_where(name: str, *terms: Expr) -> op.Measure:
    """The number of rows on which all terms are true."""
    test = all_of(term for term in terms if term != TRUE)
    return op.Measure(
        name=name, function="count", arg=None if test == TRUE else call("case", test, TRUE, NULL)
    )


def cells_by_label(figures: Sequence[Figure], base: op.Plan, dummies: Tables) -> dict[Expr, list[Cells]]:
    """For each key whose labels may be pooled, the cells that this protects. Empty if no figures can be subtracted."""
    tests: dict[tuple[tuple[Expr, ...], Expr | None], dict[Expr, None]] = {}
    for figure in (figure for figure in figures if not figure.needs_category):
        for quantity, test in _counted_rows(figure, base, dummies):
            terms = [term for term in (*figure.terms, test) if term != TRUE]
            tests.setdefault((figure.keys, quantity), {})[all_of(terms)] = None
    is_one_table = len({(figure.keys, figure.terms) for figure in figures}) == 1
    if is_one_table and all(len(own) == 1 for own in tests.values()):
        return {}
    by_label: dict[Expr, list[Cells]] = {}
    for (keys, _), own in tests.items():
        if keys:
            splits = [call("case", test, TRUE, FALSE) for test in own if test != TRUE and len(own) > 1]
            # Pooling the key with the most labels loses the fewest cells.
            label = max(keys, key=partial(_count_values, base, dummies)) if len(keys) > 1 else keys[0]
            by_label.setdefault(label, []).append(Cells((*keys, *splits), any_of(*own)))
    return by_label


def _counted_rows(figure: Figure, base: op.Plan, dummies: Tables) -> Iterator[tuple[Expr | None, Expr]]:
    """Yields what it adds up, or None for rows, and on which rows. Zeros and ones are a count."""
    function = figure.measure.function
    is_other = all_of(call("!=", figure.value, number(flag)) for flag in (0, 1))
    is_count = function == "count" or not _count_values(base, dummies, call("case", is_other, TRUE, NULL))
    yield None if is_count else figure.value, contributes(function, figure.value)
    if is_count and function == "avg":
        yield None, contributes("count", figure.value)


def _count_values(base: op.Plan, dummies: Tables, value: Expr) -> int:
    """In the dummy data. It only guides the choice of cells, so the rehearsal is left to report a failure."""
    groups = op.Aggregate(input=base, keys=(op.Named(name="value", expr=value),))
    values = op.Project(input=groups, columns=(op.Named(name="value", expr=Column(name="value")),))
    try:
        return sum(cell is not None for (cell,) in evaluate_plan(values, dummies).cells)
    except ZkpError:
        return 1


class PooledRows:
    """The input of an aggregate, with a column for each key that tells whether the row's label is pooled."""

    def __init__(
        self, grouping: Grouping, pools: Mapping[Expr, Sequence[Cells]], threshold: int, schemas: op.Schemas
    ) -> None:
        self.plan = grouping.rows
        self._threshold = number(threshold)
        self._numbers = count(1)
        used = {label for figure in grouping.figures for label in (*figure.keys, *figure.fixed)}
        self._flags = {
            label: op.Named(name=f"is pooled {place}", expr=self._add_pool(label, cells))
            for place, (label, cells) in enumerate(pools.items(), 1)
            if label in used
        }
        if self._flags:
            columns = (*copies(op.names_of(grouping.rows, schemas)), *self._flags.values())
            self.plan = op.Project(input=self.plan, columns=columns)
        passed_on = copies([flag.name for flag in self._flags.values()])
        self.moved: dict[op.Plan, op.Plan] = {}
        for step in grouping.steps:
            if isinstance(step, op.Project):
                self.plan = op.Project(input=self.plan, columns=(*step.columns, *passed_on))
            else:
                self.plan = op.with_inputs(step, [self.plan])
            self.moved[step] = self.plan

    def unpooled_terms(self, figure: Figure) -> list[Expr]:
        """True on the rows of the cells that no pool hides."""
        labels = (label for label in self._flags if label in (*figure.keys, *figure.fixed))
        return [call("not", Column(name=self._flags[label].name)) for label in labels]

    def _add_pool(self, label: Expr, tables: Sequence[Cells]) -> Expr:
        sizes = [self._add_count("cell size", cells.keys, cells.counts) for cells in tables]
        is_small = any_of(
            *(
                _within(cells, call("<=", size, self._threshold))
                for cells, size in zip(tables, sizes, strict=True)
            )
        )
        is_pooled: Expr = call(">", self._add_count("rows in small cells", [label], is_small), number(0))
        # One further label may have rows in only some columns of a table.
        for _ in range(2 if any(len(cells.keys) > 1 for cells in tables) else 1):
            is_pooled = any_of(is_pooled, self._add_complement(label, tables, is_pooled))
        return is_pooled

    def _add_complement(self, label: Expr, tables: Sequence[Cells], is_pooled: Expr) -> Expr:
        """True for the label with the fewest rows, but enough, where the pool has too few."""
        needs = []
        for cells in tables:
            other_keys = [key for key in cells.keys if key != label]
            pooled = self._add_count("pooled rows", other_keys, _within(cells, is_pooled))
            needs.append(_within(cells, call(">", pooled, number(0)), call("<=", pooled, self._threshold)))
        cover = self._add_count("covering rows", [label], call("and", call("not", is_pooled), any_of(*needs)))
        is_enough = call(">", cover, self._threshold)
        order = (op.SortKey(expr=call("case", is_enough, cover, NULL)), op.SortKey(expr=label))
        rank = op.Measure(name=f"rank by size {next(self._numbers)}", function="dense_rank", order=order)
        self.plan = op.Window(input=self.plan, measures=(rank,))
        return call("and", is_enough, call("=", Column(name=rank.name), number(1)))

    def _add_count(self, name: str, keys: Sequence[Expr], test: Expr) -> Column:
        measure = count_where(f"{name} {next(self._numbers)}", test)
        self.plan = op.Window(input=self.plan, partition=tuple(keys), measures=(measure,))
        return Column(name=measure.name)


def _within(cells: Cells, *terms: Expr) -> Expr:
    return all_of(term for term in (cells.counts, *terms) if term != TRUE)


def copies(names: Sequence[str]) -> list[op.Named]:
    """These columns, unchanged."""
    return [op.Named(name=name, expr=Column(name=name)) for name in names]
