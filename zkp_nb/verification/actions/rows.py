"""What a plan does to rows. Every operator that removes, repeats, merges or adds rows gives an action."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import count
from typing import Final, assert_never

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    Literal,
    all_of,
    call,
    columns_of,
    conjuncts,
    has_call,
)
from zkp_nb.formats.plan.measure_text import aggregate_text, window_text
from zkp_nb.formats.plan.regression_text import estimate_text
from zkp_nb.formats.plan.select_text import prediction_text
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.actions.formulas import GAP, MAX_TEXT, Formulas, Leaf, short_list, truncate

_FIRST: Final = Literal(type="number", value="0")
_PAIRED: Final = "paired each row with every row of "

_JOINS: Final = {
    "inner": "joined {} on {}, keeping only rows that match",
    "left": "left-joined {} on {}",
    "right": "right-joined {} on {}",
    "full": "outer-joined {} on {}",
    "semi": "kept the rows that have a match in {} on {}",
    "anti": "kept the rows that have no match in {} on {}",
}


@dataclass(frozen=True)
class Relation:
    """The result of an operator.

    Attributes:
        start: the table that its rows come from, in backticks.
        actions: what was done to those rows, as clauses.
        labels: the same in two or three words each, without names or constants.
        columns: the definition of each column.
        tables: the leaves of each joined table, by its alias.
        own: the columns of the first table, by name; after an aggregate, the columns that are its keys.
        order: the keys by which the rows are in the order of the inputs.
        marks: tokens of the last aggregate and union, whose leaves need no explanation here.
        unique_by: the keys of its last aggregate, unless a later join may repeat them.
        is_single: it has exactly one row.
    """

    start: str
    columns: Mapping[str, Expr]
    tables: Mapping[str, Sequence[Leaf]]
    own: Mapping[str, Expr]
    order: tuple[Expr, ...] = ()
    actions: tuple[str, ...] = ()
    labels: tuple[str, ...] = ()
    marks: frozenset[object] = frozenset()
    unique_by: tuple[Expr, ...] = ()
    is_grouped: bool = False
    is_single: bool = False

    @property
    def phrase(self) -> str:
        """Its rows, as a noun."""
        return f"{self.start} ({truncate('; '.join(self.actions))})" if self.actions else self.start

    @property
    def identity(self) -> frozenset[object]:
        """A key that only relations with the same rows share; empty if its text is shortened, and so ambiguous."""
        text = self.start, *self.actions
        return frozenset() if any(GAP in part for part in text) else frozenset([text])

    @property
    def scopes(self) -> frozenset[object]:
        """See `Leaf.scopes`."""
        return self.identity | self.marks

    def with_action(self, action: str, label: str) -> Relation:
        """The relation with one more action."""
        return replace(self, actions=(*self.actions, action), labels=(*self.labels, label), is_single=False)


class Reader:
    """Follows a plan from its scans to its result.

    Args:
        records, names: of the tables, by their names in the plan.
    """

    def __init__(self, records: Mapping[str, DatasetRecord], names: Mapping[str, str]) -> None:
        self.formulas, self.names, self._records = Formulas(), names, records
        self.origins: dict[Leaf, str] = {}
        self._positions: dict[Expr, int | None] = {}

    def read(self, plan: op.Plan) -> Relation:
        """The result of a plan."""
        match plan:
            case op.Scan():
                return self._read_scan(plan)
            case op.Filter():
                return self._read_filter(plan)
            case op.Project():
                return self.project(plan, self.read(plan.input))
            case op.Aggregate():
                return self._read_aggregate(plan)
            case op.Window():
                return self._read_window(plan)
            case op.Regress():
                return self._read_regression(plan)
            case op.Predict():
                return self._read_prediction(plan)
            case op.Join():
                return self._read_join(plan)
            case op.Union():
                return self._read_union(plan)
            case op.Sort():
                return self._read_sort(plan)
        assert_never(plan)

    def project(self, plan: op.Project, rows: Relation) -> Relation:
        """The result of a projection of these rows."""
        return replace(rows, columns=self._inline_columns(plan.columns, rows))

    def _inline_columns(self, columns: Sequence[op.Named], rows: Relation) -> dict[str, Expr]:
        return {column.name: self.formulas.inline(column.expr, rows.columns) for column in columns}

    def _read_scan(self, plan: op.Scan) -> Relation:
        record, name = self._records[plan.table], self.names[plan.table]
        leaves = {
            column.name: Leaf(identifier(column.name), column=column.name) for column in record.data_columns
        }
        self.origins |= dict.fromkeys(leaves.values(), plan.table)
        own: dict[str, Expr] = {column: self.formulas.add(leaf) for column, leaf in leaves.items()}
        row_number = Leaf("rowid()" if "rowid" in map(str.lower, own) else "rowid")
        position = self.formulas.add(row_number)
        self._positions[position] = None if record.is_padded else record.n_rows
        columns = own if plan.position is None else own | {plan.position: position}
        tables = {name: [*leaves.values(), row_number]}
        return Relation(fence(name), columns, tables, own, (position,), is_single=record.n_rows == 1)

    def _read_filter(self, plan: op.Filter) -> Relation:
        rows = self.read(plan.input)
        inlined = (self.formulas.inline(term, rows.columns) for term in conjuncts(plan.predicate))
        terms = [term for whole in inlined for term in conjuncts(whole)]
        if action := self._row_range_action(terms, rows):
            is_shuffled = any(has_call([term], "shuffled") for term in terms)
            return rows.with_action(action, "Sampled rows" if is_shuffled else "Took a range of rows")
        for term in terms:
            if action := self._dedup_action(term, rows):
                rows = rows.with_action(action, "Removed duplicates")
                terms.remove(term)
                break
        present = [
            column for term in terms if self.formulas.leaf(column := _not_null_operand(term)) and column
        ]
        if present and len(present) == len(terms):
            missing = short_list(self.formulas.code_spans(*present), "or")
            return rows.with_action(
                f"dropped the rows with missing {missing}{self._scope_notes(rows, *present)}",
                "Dropped rows with missing values",
            )
        # A long condition becomes several actions. Only the first of them is about all of these rows.
        while terms:
            size = 1
            while size < len(terms) and len(self.formulas.sql(all_of(terms[: size + 1]))) <= MAX_TEXT // 2:
                size += 1
            condition, terms = all_of(terms[:size]), terms[size:]
            noun = "groups" if rows.is_grouped else "rows"
            rows = rows.with_action(
                f"kept the {noun} where {self._condition_text(condition, rows)}", f"Filtered {noun}"
            )
        return rows

    def _condition_text(self, condition: Expr, rows: Relation) -> str:
        (text,) = self.formulas.code_spans(condition)
        if text != GAP:
            return text + self._scope_notes(rows, condition)
        read = dict.fromkeys(fence(leaf.column or "") for leaf in self.formulas.source_columns(condition))
        return f"a long condition{f' on {short_list(read)}' if read else ''} holds {GAP}"

    def _scope_notes(self, rows: Relation, *exprs: Expr) -> str:
        return self.formulas.scope_notes(rows.scopes, *exprs)

    def _dedup_action(self, term: Expr, rows: Relation) -> str:
        """The action of `row_number() OVER (...) = 1`."""
        match term:
            case Call(function="=", args=(number, Literal(type="number", value="1"))):
                leaf = self.formulas.leaf(number)
            case _:
                return ""
        if not (leaf and leaf.measure and leaf.measure.function == "row_number" and leaf.partition):
            return ""
        if not leaf.is_clear_in(rows.scopes):
            return ""
        keys, which, by = leaf.measure.order, "first", ""
        if self._is_input_order(
            [key.model_copy(update={"descending": not key.descending}) for key in keys], rows
        ):
            which = "last"
        elif not keys:
            which = "an arbitrary"
        elif shown := self.trim_input_order_keys(keys, rows):
            by = f", by {self.formulas.order_text(shown)}"
        which = f"the {which}" if keys else which
        if (
            keys
            and not by
            and {*leaf.partition} == {*rows.own.values()}
            and len(rows.tables) == 1
            and not rows.marks
        ):
            return f"kept {which} of equal rows"
        exprs = [*leaf.partition, *(key.expr for key in keys)]
        groups = short_list(self.formulas.code_spans(*leaf.partition))
        return f"kept {which} row for each {groups}{by}{self._scope_notes(rows, *exprs)}"

    def _row_range_action(self, terms: Sequence[Expr], rows: Relation) -> str:
        """The action of limits on the row numbers of a whole table, which may be shuffled."""
        limits, places = {}, set()
        for term in terms:
            match term:
                case Call(
                    function="<" | ">=" as sign, args=(place, Literal(type="number", value=digits))
                ) if digits.isdecimal() and len(digits) < 20:
                    limits[sign] = int(digits)
                    places.add(place)
        if rows.actions or len(limits) != len(terms) or len(places) != 1:
            return ""
        action, place = _slice_action(limits.get(">=", 0), limits.get("<")), places.pop()
        if shuffle := self.shuffle_text(place, rows):
            return f"{action} of {shuffle}"
        return action if (place,) == rows.order else ""

    def shuffle_text(self, expr: Expr, rows: Relation) -> str:
        """`a shuffle with seed 3`, if the expression is the place of each row of the first table in one."""
        match expr:
            case Call(function="shuffled", args=(position, Literal(value=size), Literal(value=seed))) if (
                (position,) == rows.order and size == str(self._positions.get(position)) and seed.isdecimal()
            ):
                return f"a shuffle of all {int(size):,} with seed {seed}"
        return ""

    def _is_input_order(self, keys: Sequence[op.SortKey], rows: Relation) -> bool:
        """Whether keys put the rows in the order of the inputs."""
        if any(key.descending for key in keys) or not keys:
            return False
        return tuple(key.expr for key in keys) == rows.order

    def trim_input_order_keys(self, keys: Sequence[op.SortKey], rows: Relation) -> Sequence[op.SortKey]:
        """The keys, without the last ones if those only keep the order of the inputs."""
        return next((keys[:at] for at in range(len(keys)) if self._is_input_order(keys[at:], rows)), keys)

    def inline_keys(self, keys: Sequence[op.SortKey], rows: Relation) -> tuple[op.SortKey, ...]:
        """Sort keys with the definitions of their columns. Constants order nothing, and are left out."""
        exprs = ((key, self.formulas.inline(key.expr, rows.columns)) for key in keys)
        return tuple(
            key.model_copy(update={"expr": expr}) for key, expr in exprs if not isinstance(expr, Literal)
        )

    def _read_sort(self, plan: op.Sort) -> Relation:
        rows = self.read(plan.input)
        if plan.limit is None and not plan.offset:
            return rows
        keys = self.inline_keys(plan.keys, rows)
        by = "" if keys else " in an arbitrary order"
        if shown := self.trim_input_order_keys(keys, rows):
            by = f" by {self.formulas.order_text(shown)}{self._scope_notes(rows, *(key.expr for key in shown))}"
        return rows.with_action(
            _slice_action(plan.offset, plan.limit and plan.offset + plan.limit) + by, "Took a range of rows"
        )

    def _measure_leaf(self, measure: op.Measure, rows: Relation, partition: tuple[Expr, ...] | None) -> Leaf:
        """The leaf of a window function or, without a partition, of an aggregate."""
        arg = measure.arg and self.formulas.inline(measure.arg, rows.columns)
        measure = measure.model_copy(update={"arg": arg, "order": self.inline_keys(measure.order, rows)})
        exprs = [*measure.exprs, *(partition or ())]
        labels = self.formulas.leaf_labels(*exprs)
        if partition is None:
            text = aggregate_text(measure, labels).text
        else:
            text = window_text(measure, partition, labels).text
            text = text if rows.is_grouped else text.removesuffix(" OVER ()")
        # A leaf whose argument needs an explanation gives it wherever it is shown.
        notes = self._scope_notes(rows, *exprs)
        return Leaf(
            text if len(text) <= MAX_TEXT else GAP,
            measure=measure,
            partition=partition or (),
            scopes=frozenset() if notes else rows.identity,
            meaning=f"over {rows.phrase}{notes}",
            reads=self.formulas.leaves(*exprs),
        )

    def _read_window(self, plan: op.Window) -> Relation:
        rows = self.read(plan.input)
        partition = tuple(self.formulas.inline(expr, rows.columns) for expr in plan.partition)
        added = {it.name: self.formulas.add(self._measure_leaf(it, rows, partition)) for it in plan.measures}
        return replace(rows, columns={**rows.columns, **added})

    def _read_aggregate(self, plan: op.Aggregate) -> Relation:
        source = plan.input
        if (
            isinstance(source, op.Filter)
            and not plan.keys
            and (column := _not_null_operand(source.predicate))
        ):
            # Aggregates skip nulls anyway.
            source = source.input if all(measure.arg == column for measure in plan.measures) else source
        rows = self.read(source)
        keys, mark = self._inline_columns(plan.keys, rows), object()
        action, per = "aggregated all rows into one", ""
        # polars' `unique(maintain_order=True)` keeps the first position of each distinct row, to sort by it.
        is_distinct = all(self._is_first_position(measure, rows) for measure in plan.measures)
        label = "Removed duplicates" if is_distinct else "Aggregated rows"
        if keys:
            by = short_list(self.formulas.code_spans(*keys.values())) + self._scope_notes(
                rows, *keys.values()
            )
            action = f"grouped the rows by {by}" if plan.measures else f"kept one row for each {by}"
            per = f"for each {by} "
        columns = dict(keys)
        for measure in plan.measures:
            value = self._measure_leaf(measure, rows, None)
            is_clear = all(read.is_clear_in(rows.scopes) for read in value.reads)
            # Joined to the rows that it aggregates, the one row is like a window over them.
            value.scopes = frozenset() if keys or rows.is_grouped else value.scopes
            value.scopes |= {mark} if is_clear else set()
            value.meaning = per + value.meaning
            columns[measure.name] = self.formulas.add(value)
        return replace(
            rows.with_action(action, label),
            columns=columns,
            own={
                leaf.column: expr
                for expr in keys.values()
                if (leaf := self.formulas.leaf(expr)) and leaf.column and not leaf.table
            },
            order=(),
            marks=frozenset([mark, *(token for token in rows.marks if isinstance(token, Leaf))]),
            unique_by=tuple(keys.values()),
            is_grouped=True,
            is_single=not keys,
        )

    def _is_first_position(self, measure: op.Measure, rows: Relation) -> bool:
        if measure.function != "min" or measure.arg is None:
            return False
        return self.formulas.inline(measure.arg, rows.columns) in self._positions

    def _read_regression(self, plan: op.Regress) -> Relation:
        rows = self.read(plan.input)
        exprs = [self.formulas.inline(expr, rows.columns) for expr in op.expressions_of(plan)]
        texts = {
            given: short_list(self.formulas.code_spans(expr))
            for given, expr in zip(op.expressions_of(plan), exprs, strict=True)
        }
        reads, mark = self.formulas.leaves(*exprs), object()
        model = f"a {plan.family} regression of {texts[plan.target]}"
        for words, operands in (
            (" on", plan.features),
            (", with the offset", [plan.offset]),
            (f", with {'centered ' * plan.centers_effects}fixed effects for", plan.factors),
            (", instrumenting", [plan.features[term] for term in plan.endogenous]),
            (" by", plan.instruments),
            (", weighted by", [plan.weight]),
            (", clustered by", [plan.cluster]),
        ):
            if listed := [texts[operand] for operand in operands if operand]:
                model += f"{words} {short_list(listed)}"
        model += "" if plan.cluster else f", with {plan.covariance} standard errors"
        if plan.uncorrected:
            model += f", not corrected for the number of {' or '.join(plan.uncorrected)}"
        model += ", with the degrees of freedom of the residuals" * plan.tests_by_rows
        model += self._scope_notes(rows, *exprs)
        meaning, scopes = f"of {model}, over {rows.phrase}", frozenset([mark])
        columns = {
            output.name: self.formulas.add(
                Leaf(estimate_text(output).text, scopes=scopes, meaning=meaning, reads=reads)
            )
            for output in plan.outputs
        }
        return replace(
            rows.with_action(f"fitted {model}", "Fitted a regression"),
            columns=columns,
            own={},
            order=(),
            marks=scopes,
            unique_by=(),
            is_grouped=True,
            is_single=False,
        )

    def _read_prediction(self, plan: op.Predict) -> Relation:
        rows = self.read(plan.input)
        features = [self.formulas.inline(feature, rows.columns) for feature in plan.features]
        texts, reads = ", ".join(map(self.formulas.sql, features)), self.formulas.leaves(*features)
        is_shown = len(texts) <= MAX_TEXT and not any(read.meaning for read in reads)
        model, added = identifier(self.names[plan.model]), {}
        for output in plan.outputs:
            leaf = Leaf(prediction_text(output, model, texts) if is_shown else GAP, reads=reads)
            added[output.name] = self.formulas.add(leaf)
        return replace(rows, columns={**rows.columns, **added})

    def _read_join(self, plan: op.Join) -> Relation:
        left, right = self.read(plan.left), self.read(plan.right)
        if plan.on == TRUE and plan.how in ("inner", "left") and right.is_single and right.is_grouped:
            return replace(left, columns={**left.columns, **right.columns})
        if codes := self._category_columns(plan, left, right):
            return replace(left, columns={**left.columns, **codes})
        tables, other = self._alias_join_tables(left, right)
        on = self.formulas.inline(plan.on, {**left.columns, **right.columns})
        actions = left.actions
        if plan.on != TRUE or plan.how != "inner":
            actions += (_JOINS[plan.how].format(other, self._condition_text(on, left)),)
        elif actions and actions[-1].startswith(_PAIRED) and len(actions[-1] + other) < MAX_TEXT:
            actions = (*actions[:-1], f"{actions[-1]}, {other}")
        else:
            actions += (_PAIRED + other,)
        if plan.how in ("semi", "anti"):
            return replace(left, actions=actions, labels=(*left.labels, "Filtered rows"), is_single=False)
        labels = left.labels
        if (
            plan.how != "left"
            or not right.is_grouped
            or not {*op.tables_of(plan.right)} <= {*op.tables_of(plan.left)}
        ):
            labels += ("Joined tables",)  # Otherwise it looks up statistics of the same rows.
        columns = {
            **(self._null_unless_matched(left) if plan.how in ("right", "full") else left.columns),
            **(self._null_unless_matched(right) if plan.how in ("left", "full") else right.columns),
        }
        order = left.order + (() if right.is_single else right.order)
        return replace(
            left,
            columns=columns,
            tables=tables,
            order=order,
            actions=actions,
            labels=labels,
            unique_by=(),
            is_single=False,
        )

    def _category_columns(self, plan: op.Join, left: Relation, right: Relation) -> dict[str, Expr]:
        """The right side's columns, if a join only looks up the number of a category, as an encoder does.

        Such a join neither drops nor repeats a row, so it needs no action. The result is empty for any other.
        """
        if plan.how != "left" or len(right.unique_by) != 1:
            return {}
        (key,) = right.unique_by
        on = plan.on
        if not (isinstance(on, Call) and on.function in ("=", "not_distinct") and len(on.args) == 2):
            return {}
        own, other = on.args
        if not (isinstance(other, Column) and right.columns.get(other.name) == key):
            return {}
        if not columns_of(own) <= left.columns.keys():
            return {}
        if not all(expr == key or self._is_rank_of(expr, key, right) for expr in right.columns.values()):
            return {}
        value = self.formulas.inline(own, left.columns)
        text, reads = self.formulas.sql(value), self.formulas.leaves(value, key)
        if any(leaf.meaning for leaf in reads):
            return {}
        categories = f"among the sorted values of {self.formulas.code_spans(key)[0]} in {right.phrase}"
        if on.function == "not_distinct":
            categories += ", where missing is a value too"
        number = Leaf(f"category({text})", meaning=f"its place {categories}", reads=reads, encodes=value)
        match = Leaf(f"matched({text})", meaning=f"the value itself if it is {categories}", reads=reads)
        return {
            name: self.formulas.add(match if expr == key else number) for name, expr in right.columns.items()
        }

    def _is_rank_of(self, expr: Expr, key: Expr, rows: Relation) -> bool:
        """Whether an expression numbers these very rows in the ascending order of a key."""
        leaf = self.formulas.leaf(expr)
        if leaf is None or leaf.measure is None or leaf.partition or not leaf.is_clear_in(rows.scopes):
            return False
        return leaf.measure.function == "row_number" and leaf.measure.order == (op.SortKey(expr=key),)

    def _alias_join_tables(self, left: Relation, right: Relation) -> tuple[dict[str, Sequence[Leaf]], str]:
        """The tables of a join, and the phrase for its right side, whose ambiguous columns get their table's name."""
        tables, aliases = dict(left.tables), []
        taken = {(leaf.column or leaf.text).lower() for leaves in tables.values() for leaf in leaves}
        for name, leaves in right.tables.items():
            alias = name
            if name in tables:
                used = {*tables, *right.tables, *self.names.values()}
                alias = next(free for at in count(2) if (free := f"{name}_{at}") not in used)
                aliases.append(f"{fence(name)} as {fence(alias)}")
            tables[alias] = leaves
            for leaf in leaves:
                if leaf.table or (leaf.column or leaf.text).lower() in taken:
                    bare = leaf.text.removeprefix(f"{identifier(leaf.table)}.") if leaf.table else leaf.text
                    leaf.table, leaf.text = alias, f"{identifier(alias)}.{bare}"
        for leaf in self.formulas.leaves(*right.columns.values()):
            # Even over the same rows, it belongs to the row of the right side.
            leaf.scopes = frozenset()
            leaf.meaning += f" as {fence([*tables][len(left.tables)])}" if leaf.meaning and aliases else ""
        if len(aliases) == len(right.tables) == 1:
            return tables, f"{right.phrase} as {fence([*tables][-1])}"
        return tables, right.phrase + (f" with {short_list(aliases)}" if aliases else "")

    def _null_unless_matched(self, side: Relation) -> dict[str, Expr]:
        """The columns of a side of an outer join. Without a match, even a constant is null."""
        matched = self.formulas.add(Leaf("matched()", meaning=f"true if {side.phrase} has a match"))
        return {
            name: expr if isinstance(expr, Column) else call("case", matched, expr, NULL)
            for name, expr in side.columns.items()
        }

    def _read_union(self, plan: op.Union) -> Relation:
        parts = [*map(self.read, plan.inputs)]
        stacked = truncate(", then ".join(part.phrase for part in parts), 2 * MAX_TEXT)
        if parts[0].actions and all(part.identity & parts[0].identity for part in parts):
            stacked = f"{len(parts):,} tables that each come from {parts[0].phrase}"
        number = Leaf("part()", meaning=f"counting the parts of {stacked}")
        number.scopes = frozenset([number])
        which, position = self.formulas.add(number), self.formulas.add(Leaf("rowid"))
        names = dict.fromkeys(name for part in parts for name in part.own)
        leaves = {name: Leaf(identifier(name), column=name) for name in names}
        own: dict[str, Expr] = {name: self.formulas.add(leaf) for name, leaf in leaves.items()}
        columns: dict[str, Expr] = {}
        order: dict[str, Expr] = {}
        for name, *exprs in zip(parts[0].columns, *(part.columns.values() for part in parts), strict=True):
            pairs = [*zip(parts, exprs, strict=True)]
            leaf = self.formulas.leaf(exprs[0])
            source = leaf.column if leaf else None
            if source is not None and all(part.own.get(source) == expr for part, expr in pairs):
                columns[name] = own[source]
            elif all(self._is_row_number(expr, part) for part, expr in pairs):
                columns[name] = order["row"] = _FIRST if {*exprs} == {_FIRST} else position
            else:
                columns[name] = self._union_column(which, exprs)
                order |= {"part": columns[name]} if _counts_from_zero(exprs) else {}
        tables = {next(iter(parts[0].tables)): [*leaves.values(), self.formulas.leaves(position)[0]]}
        both = (order["part"], order["row"]) if len(order) == 2 else ()
        keys = tuple(key for key in both if not isinstance(key, Literal))
        actions = (f"stacked {stacked}",)
        return Relation(
            "several parts", columns, tables, own, keys, actions, ("Stacked rows",), frozenset([number])
        )

    def _is_row_number(self, expr: Expr, rows: Relation) -> bool:
        return ((expr,) == rows.order and expr in self._positions) or (rows.is_single and expr == _FIRST)

    def _union_column(self, which: Column, exprs: Sequence[Expr]) -> Expr:
        """The column of a union that has one of these expressions in each part."""
        if isinstance(exprs[0], Literal) and len({*exprs}) == 1:
            return exprs[0]
        names = {str(at): expr for at, expr in enumerate(exprs, 1)}
        pairs = (it for at in names for it in (Literal(type="number", value=at), Column(name=at)))
        return self.formulas.inline(call("map", Column(name=""), *pairs, NULL), {"": which, **names})


def _not_null_operand(term: Expr) -> Expr | None:
    """The `x` of `x IS NOT NULL`."""
    match term:
        case Call(function="not", args=(Call(function="is_null", args=(column,)),)):
            return column
    return None


def _slice_action(start: int, stop: int | None) -> str:
    """The action that keeps the rows with the numbers from `start` to before `stop`."""
    if stop is None:
        return f"dropped the first {count_of(start, 'row')}"
    return f"kept rows {start + 1:,} to {stop:,}" if start else f"kept the first {count_of(stop, 'row')}"


def _counts_from_zero(exprs: Sequence[Expr]) -> bool:
    """Whether they are the numbers from 0 on."""
    return all(expr == Literal(type="number", value=str(at)) for at, expr in enumerate(exprs))
