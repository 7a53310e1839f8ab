"""What test_random_plans.py shares with other tests."""

from __future__ import annotations

import random
from itertools import count

import pandas as pd

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call

WORDS = ["a", "b", "c"]
COLUMNS = {"i": "int", "j": "int", "d": "decimal", "s": "string", "t": "time", "b": "bool"}
PARTS = ["year", "quarter", "month", "day", "day_of_year", "weekday", "hour", "minute"]
FRAMES = [
    (None, 0),
    (0, None),
    (None, 1),
    (1, None),
    (2, 0),
    (1, 1),
    (0, 2),
    (3, -1),
    (-1, 2),
    (None, -1),
    (0, 0),
]


class Draw:
    def __init__(self, seed):
        self.random, self.names = random.Random(seed), (f"c{at}" for at in count())
        self.frames = {name: self.frame(self.random.randint(1, 9)) for name in ("x", "y")}

    def frame(self, rows):
        def column(values, dtype):
            nulls = self.random.choice([0, 0.3])
            cells = [
                None if at and self.random.random() < nulls else self.random.choice(values)
                for at in range(rows)
            ]
            return pd.Series(cells, dtype=dtype)

        days = pd.to_datetime(["1969-12-31", "2000-02-29", "2023-03-01 12:00", "2100-01-01"], format="mixed")
        return pd.DataFrame(
            {
                "i": column(range(-2, 3), "Int64"),
                "j": column(range(-50, 50), "Int64"),
                "d": column([-1.5, 0.25, 0.0, 2.75], "Float64"),
                "s": column(WORDS, "string"),
                "t": column([*days], "datetime64[us]"),
                "b": column([True, False], "boolean"),
            }
        )

    def expr(self, kind, types, depth=2):
        choice = self.random.choice
        own = [Column(name=name) for name, each in types.items() if each == kind]
        if not depth or self.random.random() < 0.35:
            return choice(own) if own and self.random.random() < 0.85 else self.literal(kind)

        def sub(kind):
            return self.expr(kind, types, depth - 1)

        options = [
            lambda: call("case", sub("bool"), sub(kind), sub(kind)),
            lambda: call("coalesce", sub(kind), sub(kind)),
            lambda: call("map", sub(key := choice(["int", "string"])), *self.pairs(key, kind), sub(kind)),
        ]
        if kind in ("int", "decimal", "time"):
            options.append(lambda: call(choice(["least", "greatest"]), sub(kind), sub(kind), sub(kind)))
        if kind == "time":
            parts = ["year", "quarter", "month", "week", "day", "hour"]
            options += [
                lambda: call("date_trunc", Literal(type="string", value=choice(parts)), sub("time")),
                lambda: call(
                    choice(["add_days", "add_months", "add_seconds"]), sub("time"), self.small(types)
                ),
            ]
        if kind == "bool":
            ordered, any_kind = choice(["int", "decimal", "time"]), choice([*COLUMNS.values()])
            options += 2 * [
                lambda: call(choice(["and", "or"]), sub("bool"), sub("bool")),
                lambda: call("not", sub("bool")),
                lambda: call("is_null", sub(any_kind)),
                lambda: call(choice(["<", "<=", ">", ">="]), sub(ordered), sub(ordered)),
                lambda: call(choice(["=", "!=", "not_distinct"]), sub(any_kind), sub(any_kind)),
                lambda: call("in", sub("int"), *(self.literal("int") for _ in range(choice([2, 6])))),
            ]
        if kind in ("int", "decimal"):
            options += [
                lambda: call(choice("+-*"), sub(kind), sub("int")),
                lambda: call(choice(["neg", "abs"]), sub(kind)),
            ]
        if kind == "int":
            options += [
                lambda: call("%", sub("int"), Literal(type="number", value="3")),
                lambda: call(choice(PARTS), sub("time")),
            ]
        if kind == "decimal":
            options += [
                lambda: call(choice(["floor", "ceil"]), sub("decimal")),
                lambda: call("round", sub("decimal"), Literal(type="number", value="1")),
            ]
        return choice(options)()

    def small(self, types):
        return call("%", self.expr("int", types, 0), Literal(type="number", value="30"))

    def pairs(self, key, kind):
        return [self.literal(each) for _ in range(self.random.choice([1, 6])) for each in (key, kind)]

    def literal(self, kind):
        type_, values = {
            "int": ("number", ["0", "1", "-2"]),
            "decimal": ("number", ["0.25", "-1.5"]),
            "string": ("string", WORDS),
            "time": ("timestamp", ["2000-02-29 00:00:00", "2030-01-01 00:00:00"]),
            "bool": ("bool", ["true", "false"]),
        }[kind]
        return Literal(type=type_, value=self.random.choice(values))

    def named(self, kinds, types, depth):
        columns = tuple(op.Named(name=next(self.names), expr=self.expr(kind, types, depth)) for kind in kinds)
        return columns, {each.name: kind for each, kind in zip(columns, kinds, strict=True)}

    def measures(self, types, least, order=(), *, in_window=False, is_top=False):
        choice, found, kinds = self.random.choice, [], {}
        functions = ["count", "sum", "min", "max"]
        functions += ["avg", "var_samp", "var_pop", "quantile"] * is_top  # DuckDB would go on with floats.
        functions += ["first", "last"] * bool(order) + ["row_number", "rank", "dense_rank", "lag"] * in_window
        for _ in range(self.random.randint(least, 3)):
            function, options = choice(functions), {}
            copies = function in ("first", "last", "lag")
            kind = choice([*COLUMNS.values()] if copies else ["int", "decimal"])
            if function not in ("row_number", "rank", "dense_rank"):
                options = {
                    "arg": self.expr(kind, types, 1),
                    "distinct": not copies and self.random.random() < 0.2,
                }
                if function == "lag":
                    options["offset"] = choice([1, 1, -1, 2, -3, 0])
                elif in_window and self.random.random() < 0.8:
                    options["frame"] = choice(FRAMES)
            if function == "quantile":
                options["fraction"] = choice(["0", "0.25", "0.5", "0.9", "1"])
                options["arg"] = self.expr("int", types, 1)  # DuckDB rounds a quantile of decimals.
            found.append(op.Measure(name=next(self.names), function=function, order=order, **options))
            kinds[found[-1].name] = kind if "arg" in options and function != "count" else "int"
        return tuple(found), kinds

    def orderable(self, plan, types, partition=()):
        """An order in which tied rows are equal, so that DuckDB has no choice that would change the result."""
        names = [name for name, kind in types.items() if kind != "string"]
        kept = {name: types[name] for name in (*partition, *self.random.sample(names, min(len(names), 5)))}
        columns = tuple(op.Named(name=name, expr=Column(name=name)) for name in kept)
        ways = [[self.random.random() < 0.4 for _ in range(2)] for _ in kept]
        keys = [
            op.SortKey(expr=Column(name=name), descending=descending, nulls_first=nulls_first)
            for name, (descending, nulls_first) in zip(kept, ways, strict=True)
            if name not in partition
        ]
        self.random.shuffle(keys)
        return (op.Project(input=plan, columns=columns), kept, tuple(keys)) if keys else (plan, types, ())

    def plan(self, depth, *, is_top=False):
        choice = self.random.choice
        if not depth:
            types = COLUMNS | {"p": "int"}
            columns = tuple(op.Named(name=next(self.names), expr=Column(name=name)) for name in types)
            plan = op.Project(input=op.Scan(table=choice("xy"), position="p"), columns=columns)
            return plan, {each.name: types[each.expr.name] for each in columns}
        plan, types = self.plan(depth - 1)
        kinds = self.random.sample([*COLUMNS.values()], self.random.randint(0, 3))
        match choice(
            ["filter", "project", "aggregate", "window", "window", "join", "join", "union", "limit"]
        ):
            case "filter":
                return op.Filter(input=plan, predicate=self.expr("bool", types)), types
            case "project":
                columns, kinds = self.named(["int", *kinds], types, 2)
                return op.Project(input=plan, columns=columns), kinds
            case "aggregate":
                plan, types, order = self.orderable(plan, types) if choice([0, 0, 1]) else (plan, types, ())
                keys, kinds = self.named(kinds, types, 1)
                measures, more = self.measures(types, int(not kinds), order, is_top=is_top)
                return op.Aggregate(input=plan, keys=keys, measures=measures), kinds | more
            case "window":
                partition = self.random.sample([*types], choice([0, 1]))
                plan, types, order = self.orderable(plan, types, partition)
                measures, more = self.measures(types, 1, order, in_window=bool(order), is_top=is_top)
                keys = tuple(Column(name=name) for name in partition)
                return op.Window(input=plan, partition=keys, measures=measures), types | more
            case "join":
                right, theirs = self.plan(self.random.randint(0, min(depth - 1, 1)))
                terms = [
                    call(choice(["=", "not_distinct"]), self.expr(each, types, 0), self.expr(each, theirs, 0))
                    for each in kinds[:2]
                ]
                if not terms or self.random.random() < 0.4:
                    terms.append(call("<=", self.expr("int", types, 0), self.expr("int", theirs, 0)))
                how = choice(["inner", "left", "right", "full", "semi", "anti"])
                on = call("and", *terms) if len(terms) > 1 else terms[0]
                joined = op.Join(how=how, left=plan, right=right, on=on)
                return joined, types if how in ("semi", "anti") else types | theirs
            case "union":
                other, theirs = self.plan(0)
                second = op.Project(input=other, columns=self.named([*types.values()], theirs, 1)[0])
                return op.Union(inputs=(plan, second)), types
        plan, types, order = self.orderable(plan, types)
        if not order:
            return plan, types
        return op.Sort(
            input=plan, keys=order, limit=choice([None, 1, 3, 50]), offset=choice([0, 0, 2])
        ), types
