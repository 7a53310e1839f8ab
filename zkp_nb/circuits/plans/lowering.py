"""Lowers a plan to a circuit. Only the columns that the output depends on are computed or carried along."""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from functools import partial, reduce
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.plans.aggregates import Picking, aggregate, check_measure, group_for_measures
from zkp_nb.circuits.plans.circuit import SMALL, Circuit
from zkp_nb.circuits.plans.column_types import ColumnTypes
from zkp_nb.circuits.plans.floats.decisions import as_key
from zkp_nb.circuits.plans.floats.filling import filled_floats
from zkp_nb.circuits.plans.floats.leeway import float32_casts, leeway_of
from zkp_nb.circuits.plans.floats.measures import Measures
from zkp_nb.circuits.plans.guide import Guide
from zkp_nb.circuits.plans.joins import inner_join, outer_join
from zkp_nb.circuits.plans.lean_filters import first_row_test, first_rows, shuffled_part, tested_row_number
from zkp_nb.circuits.plans.meaning.resolution import resolve
from zkp_nb.circuits.plans.one_hot import rewrite_one_hot_flags
from zkp_nb.circuits.plans.ordering import Order, OrderNotShown, limit_rows
from zkp_nb.circuits.plans.output import blame_column, require_output
from zkp_nb.circuits.plans.padding import present_rows
from zkp_nb.circuits.plans.placement import Placement
from zkp_nb.circuits.plans.quantizing import find_quantize_calls, require_quantized
from zkp_nb.circuits.plans.relation import Relation, union
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.shuffles import check_shuffles
from zkp_nb.circuits.plans.spare_columns import drop_spare_columns
from zkp_nb.circuits.plans.strings.labels import choose_label_encoding
from zkp_nb.circuits.plans.strings.order import Budget
from zkp_nb.circuits.plans.ties import Site
from zkp_nb.circuits.plans.values import Value, of_column
from zkp_nb.circuits.plans.windows import lower_window
from zkp_nb.circuits.programs.size_classes import limb_bits, size_class
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    Column,
    Expr,
    Literal,
    Opaque,
    Unsupported,
    columns_of,
    conjuncts,
)
from zkp_nb.formats.plan.operators import Plan, expressions_of, inputs_of
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.ties import number_tie_sites
from zkp_nb.util.arrays import np

if TYPE_CHECKING:
    from zkp_nb.circuits.plans.scans.output_groups import OutputGroups
    from zkp_nb.formats.plan.conditions import Condition

MAX_JOINED: Final = 20
"""Tables in one inner join. Choosing their order takes cubic time."""


class Lowering:
    """One plan. Equal parts of it are lowered once.

    Args:
        sources: the tables that it scans, by their names in it.
    """

    def __init__(self, circuit: Circuit, plan: Plan, sources: Mapping[str, Source], output: Source) -> None:
        self._stated_plan = plan
        self._records = {name: source.record for name, source in sources.items()}
        self._schemas = {name: source.data_names for name, source in sources.items()}
        self._separation = None
        if circuit.version > 3:
            from zkp_nb.circuits.plans.conditions import Separation  # On first use, like trees.

            self._separation = Separation(plan, self._schemas)
            check_shuffles(plan, circuit.version)
            plan = self._separation.bundle
        if circuit.is_resolved:
            leeway_of(circuit).saw_float32 |= bool(float32_casts(plan))
            plan = resolve(plan, self._records)
        elif any(record.has_long_strings for record in (*self._records.values(), output.record)):
            raise Unsupported("Long packed strings need version 3 of plans.")
        self._circuit, self._bundle, self._sources, self._output = circuit, plan, sources, output
        self._plan, self._conditions = self._separation.split(plan) if self._separation else (plan, [])
        self._names = op.names_by_operator(plan, self._schemas)
        if circuit.is_strict:
            from zkp_nb.circuits.plans.strict.mode import StrictMode  # On first use, like trees.

            circuit.strict = StrictMode(self._plan, self._records, [test for _, test in self._conditions])
        parts = (part for operator in op.operators_of(plan) for part in op.parts_of(operator))
        circuit.string_literals += [
            part.value for part in parts if type(part) is Literal and part.type == "string"
        ]
        check_shuffles(plan, circuit.version)
        self._needed: dict[Plan, set[str]] = {}
        self._shown: dict[Plan, dict[str, SourceColumn]] = {}
        self._readers: Counter[Plan] = Counter()
        self._lowered: dict[Plan, Relation] = {}
        self._scanned: list[tuple[Value, SourceColumn]] = []
        self._sites: dict[Plan, Site] = {}
        self._types: ColumnTypes | None = None
        self._output_groups: OutputGroups | None = None

    def run(self) -> int:
        """Adds all constraints, and returns by how many of the top sort's keys the output is proven to be ordered."""
        choose_label_encoding(self._circuit, self._sources.values(), self._output)
        largest = max((source.extent.rows for source in self._sources.values()), default=0)
        if self._circuit.is_resolved and not self._circuit.is_part and size_class(largest):
            self._circuit.has_gates = self._output.extent.rows == 1 and any(
                isinstance(operator, op.Aggregate) for operator in op.operators_of(self._plan)
            )
        plan, sort = self._plan, top_sort(self._plan)
        exprs: list[Expr] = [Column(name=name) for name in self._names[plan]]
        if isinstance(plan, op.Project):
            exprs, plan = [each.expr for each in plan.columns], plan.input
        labels = self._published_sort_columns()
        keys = sort.keys if sort and not labels else ()
        if self._circuit.version > 1:
            self._types = ColumnTypes(self._circuit, self._bundle, self._sources, self._output)
        outputs = zip(exprs, self._output.columns, strict=False)
        shown = {expr.name: column for expr, column in outputs if isinstance(expr, Column)}
        self._mark_needed(plan, columns_of(*exprs, *(each.expr for each in keys)), shown)
        self._mark_conditions()
        if self._circuit.is_large(largest):
            from zkp_nb.circuits.plans.scans.output_groups import OutputGroups  # On first use, like trees.

            self._output_groups = OutputGroups(
                self._plan, self._names[self._plan], self._output, self._is_shared, labels
            )
        self._require_conditions()
        relation = self._lower(plan)
        Budget.of(self._circuit).limit_for_output()
        order = Order.by_keys(relation, keys)
        roundings = dict(find_quantize_calls(exprs))
        values = [
            None if isinstance(expr, Opaque) or at in roundings else self._output_value(relation, at, expr)
            for at, expr in enumerate(exprs)
        ]
        if (leeway := leeway_of(self._circuit)).has_probabilities:
            from zkp_nb.circuits.plans.floats.probabilities import probability_columns

            leeway.probability_columns = probability_columns(self._plan, self._schemas)
        copies = self._copies(values)
        computed = [None if at in copies else value for at, value in enumerate(values)]
        placement = Placement(relation.rows, order, [*copies.values()])
        placement.in_order |= bool(self._output_groups and self._output_groups.is_in_place)
        if self._types:
            self._circuit.copied = frozenset({*copies, *self._types.copies, *roundings})
        require_output(placement, computed, self._output)
        if not self._circuit.copied.issuperset(labels):
            raise OrderNotShown
        for at, rounding in roundings.items():
            column = self._output.columns[at]
            with blame_column(column.name), self._circuit.column_scope(column.name):
                require_quantized(relation, placement, rounding, column)
        if self._types:
            self._circuit.untyped |= {(self._output.dataset, at) for at in copies}
            self._circuit.run_deferred()
            self._types.close()
            self._circuit.has_total_order = bool(labels or (order.values and not placement.site.is_open))
            self._circuit.has_distinct_keys = (
                self._circuit.has_total_order and not placement.site.has_equal_rows
            )
            settled = (plan for plan, site in self._sites.items() if not site.is_open)
            numbers = number_tie_sites(self._bundle)
            self._circuit.settled_ties = tuple(sorted(numbers[plan] for plan in settled if plan in numbers))
        if self._separation:
            self._circuit.settled_ties = self._separation.original_ties(self._circuit.settled_ties)
        self._finish([self._output])
        return len(sort.keys) if sort and labels else order.keys

    def _finish(self, outputs: Sequence[Source]) -> None:
        """Rewrites the constraints of large tables in their cheaper forms, and closes the circuit."""
        largest = max((source.extent.rows for source in self._sources.values()), default=0)
        if is_scan := self._circuit.is_large(largest) and has_groups(self._bundle):
            from zkp_nb.circuits.plans.scans.tabulation import tabulate  # On first use, like trees.

            inputs = [self._sources[name] for name in op.tables_of(self._bundle)]
            tabulate(self._circuit.space(largest), [table.dataset for table in (*inputs, *outputs)])
        if self._circuit.has_gates or is_scan:
            from zkp_nb.circuits.plans.gates import rewrite_as_gates  # On first use, like trees.

            rewrite_as_gates(self._circuit, limb_bits(largest))
        if self._circuit.is_lean:
            shown = {output.dataset for output in outputs}
            drop_spare_columns(self._circuit, shown)
            rewrite_one_hot_flags(self._circuit, shown)
        self._circuit.finish({each.extent.rows for each in (*self._sources.values(), *outputs)})

    def _published_sort_columns(self) -> list[int]:
        """The output columns by which the verifier sees that the rows ascend strictly."""
        if not (count := self._circuit.published_order):
            return []
        from zkp_nb.circuits.plans.scans.published_order import shown_sort_keys  # On first use, like trees.

        shown = shown_sort_keys(self._stated_plan, [column.type for column in self._output.columns])
        if len(shown) < count:
            raise OrderNotShown
        return [at for _, at in shown[:count]]

    def _is_shared(self, plan: Plan) -> bool:
        # The test of a condition may equal a filter of the plan, and then counts as no further reader.
        return self._readers[plan] > 1 or any(plan in inputs_of(test) for _, test in self._conditions)

    def relation_for(self, exprs: Sequence[Expr]) -> Relation:
        """The rows of the plan, for a prover that needs the values of expressions before it can state a plan."""
        choose_label_encoding(self._circuit, self._sources.values(), self._output)
        self._types = ColumnTypes(self._circuit, self._bundle, self._sources, None)
        self._mark_needed(self._plan, columns_of(*exprs), {})
        self._mark_conditions()
        self._require_conditions()
        return self._lower(self._plan)

    def _mark_conditions(self) -> None:
        for _, test in self._conditions:
            self._mark_needed(test, (), {})

    def _require_conditions(self) -> None:
        for condition, test in self._conditions:
            self._require_condition(condition, test)

    def _require_condition(self, condition: Condition, test: Plan) -> None:
        """Requires the filter of a condition to keep all live rows of its input."""
        relation = self._lower(*inputs_of(test))
        holds = relation.all_true(expressions_of(test))
        try:
            relation.rows.require_zero(1 - holds)
        except StatementFalse:
            from zkp_nb.circuits.plans.conditions import UnmetCondition

            raise UnmetCondition.of(condition) from None

    def _tie_site(self, plan: Plan, words: str, values: Mapping[str, Value]) -> Site:
        site = self._sites[plan] = Site(self._circuit, words, [*values.values()])
        return site

    def _value(self, relation: Relation, name: str, expr: Expr) -> Value:
        with self._circuit.column_scope(name):
            return relation.value(expr)

    def _output_value(self, relation: Relation, number: int, expr: Expr) -> Value:
        if number >= len(self._output.columns):  # `require_output` refuses that.
            return self._value(relation, "", expr)
        column = self._output.columns[number]
        with self._circuit.column_scope(column.name):
            return filled_floats(relation, expr, column) or relation.value(expr)

    def _copies(self, values: Sequence[Value | None]) -> dict[int, tuple[SourceColumn, SourceColumn]]:
        """The output columns that are input columns of the same type."""
        scanned = {id(value): column for value, column in self._scanned}
        return {
            shown.number: (own, shown)
            for value, shown in zip(values, self._output.columns, strict=False)
            if (own := scanned.get(id(value))) and own.type == shown.type
        }

    def _mark_needed(self, plan: Plan, names: Collection[str], shown: Mapping[str, SourceColumn]) -> None:
        """Notes which columns of an operator and of its inputs are read, and which of them reach the output."""
        own, is_new = self._names[plan], plan not in self._needed
        needed = self._needed.setdefault(plan, set())
        shown = self._shown[plan] = {**shown, **self._shown.get(plan, {})}
        if not is_new and needed.issuperset({*names}.intersection(own)):
            return
        needed.update({*names}.intersection(own))
        self._readers.update(inputs_of(plan) if is_new else ())
        match plan:
            case op.Project():
                wanted = columns_of(*(each.expr for each in plan.columns if each.name in needed))
                shown = _by_input_name(plan.columns, shown)
            case op.Aggregate():
                read = (expr for each in plan.measures if each.name in needed for expr in each.exprs)
                wanted, shown = (
                    columns_of(*(each.expr for each in plan.keys), *read),
                    _by_input_name(plan.keys, shown),
                )
            case op.Window():
                read = (expr for each in plan.measures if each.name in needed for expr in each.exprs)
                wanted = needed | columns_of(*plan.partition, *read)
            case op.Regress():
                wanted, shown = columns_of(*expressions_of(plan)), {}
            case op.Union():
                for child in plan.inputs:
                    child_names = dict(zip(own, self._names[child], strict=True))
                    theirs = {
                        child_names[name]: column for name, column in shown.items() if name in child_names
                    }
                    self._mark_needed(child, {child_names[name] for name in needed}, theirs)
                return
            case op.Sort(limit=None, offset=0):
                wanted = needed
            case _:
                wanted = needed | columns_of(*expressions_of(plan))
        for child in inputs_of(plan):
            self._mark_needed(child, wanted, shown)

    def _lower(self, plan: Plan) -> Relation:
        """A relation with at least the needed columns of the plan, and no column that it lacks."""
        if plan not in self._lowered:
            self._lowered[plan] = self._lower_operator(plan, self._needed[plan])
        return self._lowered[plan]

    def _lower_operator(self, plan: Plan, needed: Collection[str]) -> Relation:
        match plan:
            case op.Scan():
                return self._scan(plan, needed)
            case op.Project():
                relation = self._lower(plan.input)
                columns = (column for column in plan.columns if column.name in needed)
                named = {column.name: self._value(relation, column.name, column.expr) for column in columns}
                return Relation(relation.rows, named)
            case op.Filter() if self._output_groups and plan in self._output_groups.filters:
                relation = self._lower(plan.input)
                is_applied = self._output_groups.has_moved_filters
                return relation if is_applied else inner_join([relation], conjuncts(plan.predicate), needed)
            case op.Filter() | op.Join(how="inner"):
                inputs, conditions = self._flatten_joins(plan)
                if len(inputs) > MAX_JOINED:
                    raise Unsupported(f"A join may have at most {MAX_JOINED} tables.")
                if self._circuit.is_lean:
                    return self._lean_join(inputs, conditions, needed)
                return inner_join([*map(self._lower, inputs)], conditions, needed)
            case op.Join():
                left, right = map(self._lower, inputs_of(plan))
                return outer_join(plan.how, left, right, conjuncts(plan.on), needed)
            case op.Aggregate() | op.Window():
                return self._lower_measures(plan, needed)
            case op.Regress():
                from zkp_nb.circuits.plans.regression.estimates import regress  # On first use, like trees.

                return regress(self._lower(plan.input), plan, needed)
            case op.Predict():
                # Imported on first use: the verdict on other plans does not rest on it.
                from zkp_nb.circuits.plans.trees.predicting import predict

                return predict(self._lower(plan.input), plan, self._model(plan), needed)
            case op.Union():
                names = self._names[plan]
                return self._stack([self._lower_renamed(each, names, needed) for each in plan.inputs])
            case op.Sort():
                relation = self._lower(plan.input)
                if plan.limit is None and not plan.offset:
                    return relation
                guide = Guide(relation.rows, relation.columns, self._shown[plan])
                site = self._tie_site(plan, "a limit", relation.select(needed))
                return limit_rows(relation, plan.keys, plan.offset, plan.limit, guide.is_shown, site)

    def _lean_join(self, inputs: Sequence[Plan], conditions: list[Expr], needed: Collection[str]) -> Relation:
        """Like `inner_join`, but a condition that has a lean circuit takes it."""
        relations = []
        for child in inputs:
            relation = None
            window = child if isinstance(child, op.Window) and not self._is_shared(child) else None
            if window and (measure := tested_row_number(window, conditions, needed)):
                check_measure(measure, in_window=True)
                if relation := first_rows(self._lower(window.input), window.partition, measure):
                    conditions = [test for test in conditions if test != first_row_test(measure)]
                    self._tie_site(window, "a window", {})
            relations.append(relation or self._lower(child))
        sort = top_sort(self._plan)
        place = sort.keys[0].expr if sort and sort.keys and len(relations) == 1 else None
        if place and (part := shuffled_part(relations[0], place, conditions)):
            return part
        return inner_join(relations, conditions, needed)

    def _stack(self, relations: Sequence[Relation]) -> Relation:
        return reduce(union, relations)

    def _model(self, plan: op.Predict) -> Source:
        """The table of a model. Its cells are untyped, so nothing else may read them."""
        model, operators = self._sources[plan.model], op.operators_of(self._bundle)
        scanned = [self._sources[scan.table] for scan in operators if isinstance(scan, op.Scan)]
        if model.record.is_padded:
            raise Unsupported("The table of a model cannot be padded.")
        if any(table.dataset == model.dataset for table in (*scanned, self._output)):
            raise Unsupported("The table of a model cannot also be data of the same plan.")
        return model

    def _scan(self, plan: op.Scan, needed: Collection[str]) -> Relation:
        source = self._sources[plan.table]
        space = self._circuit.space(max(source.extent.rows, 1))
        read = self._types.value if self._types and source.extent.rows else partial(of_column, space=space)
        columns = {each.name: read(each) for each in source.data_columns if each.name in needed}
        if plan.position is not None:
            columns[plan.position] = Value("number", space.index)
        if source.extent.rows:
            self._scanned += [
                (columns[column.name], column) for column in source.data_columns if column.name in needed
            ]
            if source.record.is_padded:
                marker = read(source.columns[-1]).number
                if self._circuit.is_large(space.rows) and plan.position not in needed:
                    return Relation(Rows(space).where(marker), columns)
                return Relation(present_rows(Rows(space), marker), columns)
            return Relation(Rows(space), columns)
        # An empty table is one dead row, whose cells are a witness column of zeros.
        dead = space.bit(lambda: np.zeros(1, np.bool_), proven=False)
        Rows(space).require_zero(dead)
        for name, value in columns.items():
            terms = (it if it.constant is not None else dead.within(it.low, it.high) for it in value.terms)
            columns[name] = value.of_terms(terms)
        return Relation(Rows(space, dead), columns)

    def _lower_measures(self, plan: op.Aggregate | op.Window, needed: Collection[str]) -> Relation:
        measures = [each for each in plan.measures if each.name in needed]
        for measure in plan.measures:
            check_measure(measure, in_window=isinstance(plan, op.Window))
        if paired := [measure for measure in measures if measure.function in op.PAIRED]:
            from zkp_nb.circuits.plans import moments  # On first use, like trees.

            if not self._circuit.is_resolved or self._circuit.is_part:
                raise Unsupported("A correlation matrix needs version 3 of plans, and no partitions.")
            if paired == measures and (matrix := moments.Matrix.from_plan(plan, measures)):
                self._lower(matrix.seed)  # For the ties and the checks below it.
                return matrix.relation(self._lower(matrix.source))
            measures = [measure for measure in measures if measure.function not in op.PAIRED]
        relation, shown = self._lower(plan.input), self._shown[plan]
        output = (
            self._output_groups if self._output_groups and self._output_groups.aggregate == plan else None
        )
        relation = output.filter_input(relation) if output else relation
        rows, exact = relation.rows, Measures(relation, measures)
        if isinstance(plan, op.Window):
            guide = Guide(rows, relation.columns, shown, is_sorted=top_sort(self._plan) is not None)
            values = [as_key(rows, relation.value(each)) for each in plan.partition if measures]
            site = self._tie_site(plan, "a window", relation.select(needed))
            results = lower_window(exact.relation, values, exact.measures, guide, site).select(
                {each.name for each in measures}
            )
            return Relation(rows, relation.columns | exact.results(rows, results))
        keys = {each.name: relation.value(each.expr) for each in plan.keys}
        guide, values = Guide(rows, keys, shown), [as_key(rows, each) for each in keys.values()]
        if output and output.has_moved_filters:
            groups = output.group(rows, keys, values)
        else:
            groups = group_for_measures(rows, values, self._group_count(plan, rows, values))
        picking = Picking(guide, self._tie_site(plan, "a first or last value", {}), exact.measures)
        results = {
            measure.name: aggregate(exact.relation, groups, values, measure, picking)
            for measure in exact.measures
        }
        results |= {measure.name: moments.pair_statistic(relation, groups, measure) for measure in paired}
        moved = {
            name: key.of_terms(iter(groups.head_terms(key.terms)))
            for name, key in keys.items()
            if name in needed
        }
        return Relation(groups.heads, moved | exact.results(groups.heads, results))

    def _group_count(self, plan: op.Aggregate, rows: Rows, keys: Sequence[Value]) -> int | None:
        """The number of groups, if it is public and worth a space of its own."""
        count = self._output.extent.rows
        is_few = keys and 0 < 2 * count <= rows.count > SMALL and plan == row_count_source(self._plan)
        return count if is_few else None

    def _lower_renamed(self, plan: Plan, names: Sequence[str], needed: Collection[str]) -> Relation:
        relation, pairs = self._lower(plan), zip(names, self._names[plan], strict=True)
        return Relation(relation.rows, {name: relation.columns[its] for name, its in pairs if name in needed})

    def _flatten_joins(self, plan: op.Filter | op.Join) -> tuple[list[Plan], list[Expr]]:
        """Nested filters and inner joins as their other inputs, and all of their conditions."""
        inputs, conditions = list[Plan](), list[Expr]()
        for child in inputs_of(plan):
            is_inner = isinstance(child, op.Filter) or (isinstance(child, op.Join) and child.how == "inner")
            if isinstance(child, op.Filter | op.Join) and is_inner and self._readers[child] == 1:
                more, own = self._flatten_joins(child)
                inputs, conditions = inputs + more, conditions + own
            else:
                inputs.append(child)
        return inputs, conditions + conjuncts(*expressions_of(plan))


def has_groups(plan: Plan) -> bool:
    """Whether it has an aggregate, or a window with a measure of whole partitions."""
    return any(
        isinstance(operator, op.Aggregate)
        or (
            isinstance(operator, op.Window)
            and operator.partition
            and any(not measure.order for measure in operator.measures)
        )
        for operator in op.operators_of(plan)
    )


def row_count_source(plan: Plan) -> Plan:
    """The lowest operator that has as many rows as the output."""
    match plan:
        case op.Project() | op.Window() | op.Sort(limit=None, offset=0):
            return row_count_source(plan.input)
    return plan


def _by_input_name(columns: Sequence[op.Named], shown: Mapping[str, SourceColumn]) -> dict[str, SourceColumn]:
    """The output columns, by the names that they have before a projection."""
    return {
        named.expr.name: shown[named.name]
        for named in columns
        if isinstance(named.expr, Column) and named.name in shown
    }
