"""Traces each cell of an evaluated plan to the source rows behind it.

In `df.groupby("name").pay.sum().idxmax()`, the scan gives each `name` its own row and the role of a name. The
group-by unites the rows of each person, and the last step picks one of those labels: a name with one person behind it.
No value is computed here. All come from the evaluation, so they are those that a proof would have.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import cache, cached_property, partial, reduce
from itertools import accumulate, product
from typing import Final

import numpy as np

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.moments import Matrix
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Unsupported, columns_of, substitute
from zkp_nb.stories.methods.checks.review.groups import Groups
from zkp_nb.stories.methods.checks.review.influence import ExactFit, exactly_fitted_rows
from zkp_nb.stories.methods.checks.review.origins import (
    COLUMN_BITS,
    CONSTANT,
    FROM_DATES,
    FROM_LIFE_DATES,
    Origins,
    Role,
    add,
    concatenate,
    narrowest,
    subtract,
)
from zkp_nb.stories.methods.checks.review.people import People
from zkp_nb.stories.methods.checks.review.row_sets import EMPTY, RowSets
from zkp_nb.stories.methods.checks.review.witness import (
    TracedLowering,
    is_present,
    is_true,
    key_codes,
    magnitudes,
    numbers_of,
)
from zkp_nb.util.headings import is_life_date
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

_BINNING: Final = ("floor", "ceil", "floor_div", "sign")


class Tracer:
    """Traces the plans over one set of sources. A step that several share is traced once."""

    def __init__(self, people: Mapping[str, People], *, counts_candidates: bool = False) -> None:
        self._people = people
        numbers = np.concatenate([own.numbers for own in people.values()])
        starts = accumulate((len(own.numbers) for own in people.values()), initial=0)
        self._starts = dict(zip(people, starts, strict=False))
        self.sets = RowSets(numbers, counts_candidates=counts_candidates, originals=self._original_rows())
        self._topics: dict[str, int] = {}
        self.step = cache(self._step)
        self.source_rows = cache(self._source_rows)

    def source_column(self, table: str, name: str, count: int) -> Origins:
        """The origins of a column of a source that has so many rows, with any padding."""
        rows = self.source_rows(table, count)
        people = self._people[table]
        role = (
            Role.NAME if name in people.names else Role.NAME_PART if name in people.name_parts else Role.OWN
        )
        # Columns that share a bit cause at most a needless comparison of two figures.
        topic = self._topics.setdefault(name, 1 << len(self._topics) % COLUMN_BITS)
        if is_life_date(name):
            topic |= FROM_LIFE_DATES
        elif any(name in own.dates for own in self._people.values()):
            topic |= FROM_DATES
        if rows is CONSTANT and people.lists_groups and role == Role.NAME:
            rows = self._numbered_rows(table, count)
        return rows if rows is CONSTANT else Origins.of(rows.sets, role, topic)

    def all_rows(self, table: str) -> int:
        """The set of a source's rows, or `EMPTY` if they are not about people."""
        rows = self._starts[table] + np.flatnonzero(self._people[table].numbers >= 0)
        return self.sets.unite(rows) if len(rows) else EMPTY

    def _original_rows(self) -> Places | None:
        about_people = {name for name, own in self._people.items() if (own.numbers >= 0).all()}
        if not any(own.original in about_people for own in self._people.values()):
            return None
        parts = []
        for name, own in self._people.items():
            positions = np.arange(len(own.numbers))
            rows = self._starts[name] + positions
            if own.original in about_people:
                places = positions if own.original_rows is None else own.original_rows
                rows = np.where(places < 0, rows, self._starts[own.original] + places)
            parts.append(rows)
        return np.concatenate(parts)

    def _source_rows(self, table: str, count: int) -> Origins:
        people = self._people[table]
        if (people.numbers < 0).all():
            return CONSTANT
        # Beside a table of people, a list of shops is a lookup table, in which only the names are personal.
        others = (own for own in self._people.values() if not own.lists_groups)
        if people.lists_groups and any((own.numbers >= 0).any() for own in others):
            return CONSTANT
        return self._numbered_rows(table, count)

    def _numbered_rows(self, table: str, count: int) -> Origins:
        numbers = self._people[table].numbers
        places = np.arange(count)  # Padding follows the rows.
        return Origins.of(np.where(places < len(numbers), self._starts[table] + places, EMPTY), Role.OWN)

    def _step(self, lowering: TracedLowering, plan: op.Plan) -> Step:
        relation = lowering.relations[plan]
        step = partial(self.step, lowering)
        if joined := lowering.joined.get(plan):
            read = relation.rows.values
            places = [np.where(read(numbers.present), read(numbers.number), -1) for _, numbers in joined]
            return _Join(relation, [step(source) for source, _ in joined], places)
        match plan:
            case op.Scan():
                return _Scan(relation, self, plan.table)
            case op.Filter():
                source, conditions = lowering.filtered[plan]
                return _filter(relation, step(source), conditions)
            case op.Project():
                return _Project(relation, step(plan.input), plan)
            case op.Aggregate():
                measures = [measure for measure in plan.measures if measure.name in relation.columns]
                is_paired = measures and all(measure.function in op.PAIRED for measure in measures)
                if is_paired and (matrix := Matrix.from_plan(plan, measures)):
                    return _Fit(relation, step(matrix.source), _pair_masks(step(matrix.source), matrix))
                return _Aggregate(relation, step(plan.input), plan)
            case op.Window():
                return _Window(relation, step(plan.input), plan)
            case op.Union():
                names = [lowering.names[source] for source in plan.inputs]
                return _Union(relation, [*map(step, plan.inputs)], names)
            case op.Regress():
                fitted = step(plan.input)
                return _Fit(relation, fitted, _term_masks(fitted, plan), _exact_fit(fitted, plan))
        return _Subset(relation, step(op.inputs_of(plan)[0]))


class Step:
    """An evaluated operator.

    Attributes:
        rows: whom each of its rows is about.
        is_deduplicated: each of its rows stands for a group of rows, as after `unique`.
    """

    is_deduplicated = False

    def __init__(self, relation: Relation, sets: RowSets, rows: Origins) -> None:
        self.relation = relation
        self.sets = sets
        self.rows = rows
        self.origins = cache(self._origins)

    def tests_for_nulls(self, expr: Expr) -> bool:
        """Whether an expression depends only on which values are missing."""
        if isinstance(expr, Column):
            return self._is_test_for_nulls(expr)
        if isinstance(expr, Call):
            return expr.function == "is_null" or all(map(self.tests_for_nulls, expr.args))
        return True

    def _is_test_for_nulls(self, column: Column) -> bool:
        return False

    def _column(self, name: str) -> Origins:
        return self.rows

    def _origins(self, expr: Expr) -> Origins:
        match expr:
            case Column():
                return self._column(expr.name)
            case Call(function="case", args=(*pairs, otherwise)):
                tests = pairs[::2]
                return self._choice(expr, [*pairs[1::2], otherwise], tests)
            case Call(function="coalesce"):
                return self._choice(expr, expr.args, ())
            case Call():
                return self._formula(expr)
        return CONSTANT

    def _formula(self, expr: Call) -> Origins:
        combine = {"+": add, "-": subtract}.get(expr.function, narrowest)
        origins = reduce(partial(combine, self.sets), map(self.origins, expr.args), CONSTANT)
        if expr.definition.result == "bool" or expr.function in _BINNING:
            origins = origins.without_extremes()
        if (is_name := origins.roles >= Role.NAME_PART).any():
            is_text = self.relation.value(expr).kind == "text"
            return origins.with_role(Role.NAME_PART if is_text else Role.OWN, is_name)
        return origins

    def _choice(self, expr: Call, branches: Sequence[Expr], tests: Sequence[Expr]) -> Origins:
        """Only the chosen branch counts, so that a constant can suppress a figure."""
        traced = [origins for origins in map(self.origins, branches) if origins is not CONSTANT]
        if not traced:
            origins = self._formula(expr)
            is_name = origins.roles >= Role.NAME_PART
            return origins.with_role(Role.OWN, is_name) if is_name.any() else origins
        if all(origins.sets is traced[0].sets and (origins.roles == Role.OWN).all() for origins in traced):
            return reduce(partial(narrowest, self.sets), traced)
        chosen = self.origins(branches[-1])
        for place in reversed(range(len(branches) - 1)):
            branch = branches[place]
            is_chosen = is_true(self.relation, tests[place]) if tests else is_present(self.relation, branch)
            chosen = self.origins(branch).where(is_chosen, chosen)
        return replace(chosen)  # Even a column that is wholly suppressed is not `CONSTANT`.


class _Scan(Step):
    def __init__(self, relation: Relation, tracer: Tracer, table: str) -> None:
        super().__init__(relation, tracer.sets, tracer.source_rows(table, relation.rows.count))
        self._tracer = tracer
        self._table = table

    def _column(self, name: str) -> Origins:
        return self._tracer.source_column(self._table, name, self.relation.rows.count)


class _Subset(Step):
    """Some rows of its input, in their places. A further column, such as a prediction, describes its row."""

    def __init__(self, relation: Relation, source: Step) -> None:
        super().__init__(relation, source.sets, source.rows)
        self._source = source
        self.is_deduplicated = source.is_deduplicated

    def _is_test_for_nulls(self, column: Column) -> bool:
        return column.name in self._source.relation.columns and self._source.tests_for_nulls(column)

    def _origins(self, expr: Expr) -> Origins:
        # A formula may be the same in a whole group although its columns are not.
        is_passed = isinstance(expr, Column) or self.is_deduplicated
        if is_passed and columns_of(expr) <= self._source.relation.columns.keys():
            return self._source.origins(expr)
        return super()._origins(expr)


class _FirstRows(Step):
    """One row of each group."""

    is_deduplicated = True

    def __init__(self, relation: Relation, source: Step, partition: Places) -> None:
        self._source = source
        self._groups = Groups(source, np.where(source.relation.rows.mask, partition, -1))
        super().__init__(relation, source.sets, self._groups.rows.take(partition))

    def _origins(self, expr: Expr) -> Origins:
        if self._source.origins(expr) is CONSTANT:
            return CONSTANT
        return self._groups.value_in(expr, self.relation.rows.mask).take(self._groups.codes)


def _filter(relation: Relation, source: Step, conditions: Sequence[Expr]) -> Step:
    for condition in conditions:
        match condition:
            case Call(function="=", args=(Column() as number, Literal(value="1"))):
                if (partition := source.origins(number).partition) is not None:
                    return _FirstRows(relation, source, partition)
    return _Subset(relation, source)


class _Project(Step):
    def __init__(self, relation: Relation, source: Step, plan: op.Project) -> None:
        super().__init__(relation, source.sets, source.rows)
        self._source = source
        self._exprs = {Column(name=column.name): column.expr for column in plan.columns}
        self.is_deduplicated = source.is_deduplicated

    def _is_test_for_nulls(self, column: Column) -> bool:
        return self._source.tests_for_nulls(self._exprs[column])

    def _origins(self, expr: Expr) -> Origins:
        if isinstance(expr, Column) or self.is_deduplicated:
            return self._source.origins(substitute(expr, self._exprs))
        return super()._origins(expr)


class _Aggregate(Step):
    def __init__(self, relation: Relation, source: Step, plan: op.Aggregate) -> None:
        self._keys = {key.name: key.expr for key in plan.keys}
        self._measures = {measure.name: measure for measure in plan.measures}
        own_keys = [Column(name=name) for name in self._keys]
        codes, self._places = key_codes((source.relation, [*self._keys.values()]), (relation, own_keys))
        if plan.keys and not codes.max() == self._places.max() == relation.rows.mask.sum() - 1:
            raise Unsupported("The groups cannot be matched with their rows.")
        self._groups = Groups(source, codes)
        super().__init__(relation, source.sets, self._groups.rows.take(self._places))

    def _column(self, name: str) -> Origins:
        if name in self._keys:
            return self._groups.label(self._keys[name], self._groups.codes >= 0).take(self._places)
        return self._groups.measure(self._measures[name]).take(self._places)


class _Window(_Subset):
    def __init__(self, relation: Relation, source: Step, plan: op.Window) -> None:
        super().__init__(relation, source)
        self._plan = plan

    @cached_property
    def _groups(self) -> Groups:
        return Groups(self._source, key_codes((self._source.relation, self._plan.partition))[0])

    def _column(self, name: str) -> Origins:
        measure = next(measure for measure in self._plan.measures if measure.name == name)
        groups = self._groups
        if measure.function in ("row_number", "rank", "dense_rank"):
            numbers_groups = measure.function == "row_number" and self._plan.partition
            return replace(CONSTANT, partition=groups.codes) if numbers_groups else CONSTANT
        own = self._source.origins(measure.arg) if measure.arg else self.rows
        if measure.function == "lag":
            return own.take(groups.earlier_rows(measure.order, measure.offset))
        if measure.frame != (None, None):  # Consecutive running totals differ by the row's own value.
            return own
        return groups.measure(measure).take(groups.codes)


class _Join(Step):
    def __init__(self, relation: Relation, inputs: Sequence[Step], places: Sequence[Places]) -> None:
        # If both sides of a row are about one person, that of the larger table counts.
        self._inputs = sorted(
            zip(inputs, places, strict=True), key=lambda pair: -pair[0].relation.rows.mask.sum()
        )
        sets = inputs[0].sets
        rows = (source.rows.take(own) for source, own in self._inputs)
        super().__init__(relation, sets, reduce(partial(narrowest, sets), rows))

    def _column(self, name: str) -> Origins:
        source, places = next(pair for pair in self._inputs if name in pair[0].relation.columns)
        origins = source.origins(Column(name=name))
        return origins if origins is CONSTANT else origins.take(places)


class _Union(Step):
    def __init__(self, relation: Relation, inputs: Sequence[Step], names: Sequence[Sequence[str]]) -> None:
        self._inputs = inputs
        self._names = names
        super().__init__(relation, inputs[0].sets, self._stack([source.rows for source in inputs]))

    def _column(self, name: str) -> Origins:
        place = self._names[0].index(name)
        pairs = zip(self._inputs, self._names, strict=True)
        return self._stack([source.origins(Column(name=names[place])) for source, names in pairs])

    def _stack(self, parts: Sequence[Origins]) -> Origins:
        if all(part is CONSTANT for part in parts):
            return CONSTANT
        pairs = zip(parts, self._inputs, strict=True)
        return concatenate([part.spread(source.relation.rows.count) for part, source in pairs])


class _Fit(Step):
    """A regression or a correlation matrix. All its figures count as resting on the smallest of some subsets."""

    def __init__(
        self, relation: Relation, source: Step, subsets: Sequence[Mask], note: ExactFit | None = None
    ) -> None:
        whole = Groups(source, key_codes((source.relation, ()))[0])
        smallest = reduce(partial(narrowest, source.sets), map(whole.count_of, subsets), whole.rows)
        sets = smallest.sets
        if note and sets[0] != EMPTY:
            sets = np.array([source.sets.with_note(int(sets[0]), note)])
        # The topic of all columns is compared only with that of other fits.
        super().__init__(relation, source.sets, Origins.of(sets, Role.STATISTIC, ~0))


def _pair_masks(source: Step, matrix: Matrix) -> list[Mask]:
    """The rows of the pair of columns that has the fewest."""
    xs, ys = (
        [is_present(source.relation, expr) for expr in exprs] for exprs in (matrix.xs, matrix.ys.values())
    )
    pairs = (x & y for x, y in product(xs, ys))
    return [min(filter(np.any, pairs), key=np.count_nonzero, default=xs[0])]


def _used_rows(relation: Relation, plan: op.Regress) -> Mask:
    return np.asarray(np.logical_and.reduce([is_present(relation, expr) for expr in op.expressions_of(plan)]))


def _exact_fit(source: Step, plan: op.Regress) -> ExactFit | None:
    """The note on a regression that fits a few people apart from all others, as in a small reference level."""
    is_used = _used_rows(source.relation, plan)
    cells = source.rows.spread(len(is_used)).sets[is_used]
    if not len(cells) or (cells == EMPTY).any():
        return None
    design = np.column_stack([numbers_of(source.relation, term)[is_used] for term in plan.features])
    is_fitted = exactly_fitted_rows(design, source.sets.person_in(cells), FEW_ROWS - 1)
    if not is_fitted.any():
        return None
    (people,) = source.sets.count_people(np.array([source.sets.unite(cells[is_fitted])])).tolist()
    return ExactFit(people)


def _term_masks(source: Step, plan: op.Regress) -> list[Mask]:
    """The rows on which a term is not 0, those on which an indicator is, and the levels within which a term varies."""
    relation = source.relation
    is_used = _used_rows(relation, plan)
    levels = [key_codes((relation, [factor]))[0] for factor in plan.factors]
    masks = []
    for term in (*plan.features, *plan.instruments):
        values = magnitudes(relation, term)
        masks.append(is_used & (values != 0))
        if np.isin(values, (0, 1)).all():
            masks.append(is_used & (values == 0))
        for codes in levels:
            some_value = np.zeros(len(codes))
            some_value[codes[is_used]] = values[is_used]
            masks.append(is_used & np.isin(codes, codes[is_used & (values != some_value[codes])]))
    return masks
