"""Draws a random SQL query and its small tables from a seed.

Cells and constants come from the same short lists, so comparisons often land on their boundary. Each case also draws
its own weights for the grammar (swarm testing), so that a few features meet often within one query.
"""

from __future__ import annotations

import re
from collections import defaultdict
from datetime import date, datetime
from decimal import Decimal
from itertools import count
from math import inf
from random import Random
from typing import NamedTuple

import pyarrow as pa

INEXACT_FRACTIONS = ["0.1", "0.3", "0.05", "0.7", "-0.1"]
FRACTIONS = [*INEXACT_FRACTIONS, "0.5", "2.5", "-1.5", "1.0", "0.0"]
INTEGERS = [0, 1, 2, 3, 7, -1, -2, 255, 2**24 + 1, -(2**31), 2**53 + 1]
STRINGS = ["", "a", "b", "ab", "Ab", " a", "a%", "12", "é", "a string of more than thirty-one bytes"]
TIMES = ["1969-12-31", "1970-01-01", "2000-02-29", "2023-01-31", "2023-01-31 12:30:05"]
BINARY = {
    "0.05": "0.25",
    "0.1": "0.75",
    "0.3": "1.75",
    "0.7": "2.25",
    str(1 / 3): "2.0",
    "FLOAT": "DOUBLE",
    "REAL": "DOUBLE",
}
BINARY |= {str(2**53): "1024", str(2**53 + 1): "1025"}
"""A replacement for each number and type that makes DuckDB round."""

COLUMNS = {
    "k": ("int", pa.int64()),
    "i": ("int", pa.int64()),
    "d": ("decimal", pa.decimal128(9, 2)),
    "f": ("float", pa.float64()),
    "s": ("text", pa.string()),
    "b": ("bool", pa.bool_()),
    "day": ("date", pa.date32()),
    "ts": ("time", pa.timestamp("us")),
}
NUMBERS = {"int": 3, "decimal": 2, "float": 4}
KINDS = NUMBERS | {"text": 1.5, "bool": 1, "date": 0.4, "time": 0.4}

# Productions with their weights. <kind> is an expression, <column> and <constant> are leaves, and [a;b] is a or b.
# <same> has the kind of the result. <any> has one kind throughout a production, and <peer> is comparable with it.
TEST = "<column> [=;<>;<;<=;>;>=;<;>=] <constant>"
COMPARISON = "<column> [=;<>;<;<=;>;>=] <peer>"
CONDITIONALS = {
    "CASE WHEN [<bool>;<test>] THEN <same> ELSE <peer> END": 10,
    "CASE WHEN <bool> THEN <same> [;WHEN <bool> THEN <peer>;ELSE NULL] END": 2,
    "coalesce(<same>, <peer>)": 2,
    "nullif(<same>, <peer>)": 1,
    "[least;greatest](<same>, <peer>)": 1,
}
GRAMMAR = {
    "bool": {
        TEST: 12,
        COMPARISON: 40,
        "<any> [=;<>;<;<=;>;>=] <peer>": 8,
        "[<column>;<any>] IS [;NOT] NULL": 8,
        "<any> IS [;NOT] DISTINCT FROM <peer>": 3,
        "<any> [;NOT] BETWEEN <peer> AND <peer>": 2,
        "<any> [;NOT] IN (<constant>, [NULL;<peer>;<constant>, <constant>, <constant>, <constant>])": 4,
        "<bool> [AND;OR] <bool>": 6,
        "[NOT <bool>;<bool> IS TRUE;<bool> IS NOT FALSE]": 3,
        "<text> [LIKE;NOT LIKE;ILIKE] ['a%';'%b';'_';'%a%']": 1,
        "CAST(<number> AS BOOLEAN)": 1,
    },
    "int": {
        "<int> [+;-;*] <int>": 4,
        "<int> [//;%] <int>": 2,
        "[-;abs](<int>)": 1,
        "sign(<number>)": 1,
        "CAST([<number>;<number>;<bool>] AS BIGINT)": 3,
        "TRY_CAST([<int>;<decimal>] AS [TINYINT;INTEGER])": 1,
        "[length(<text>);strpos(<text>, 'b')]": 0.5,
        "[year;month;day]([<date>;<time>])": 0.5,
        "<date> - <date>": 0.3,
    },
    "decimal": {
        "<decimal> [+;-;*] [<decimal>;<int>]": 4,
        "[-;abs;floor;ceil;trunc](<decimal>)": 2,
        "round(<decimal>, [0;1])": 1,
        "CAST(<number> AS DECIMAL(18, [1;2]))": 2,
    },
    "float": {
        "<float> [+;-;*] <number>": 3,
        "<number> / <number>": 2,
        "[-;abs;floor;ceil;round](<float>)": 2,
        "CAST(<number> AS [DOUBLE;DOUBLE;FLOAT])": 3,
        "[sqrt;ln](abs(<number>))": 0.3,
        "pow(<number>, [<number>;2;-1;0.5])": 0.5,
    },
    "text": {
        "[upper;lower;trim](<text>)": 1,
        "[<text> || <text>;concat(<text>, <text>)]": 1,
        "[substring(<text>, 2, 1);left(<text>, 1);replace(<text>, 'a', 'b')]": 1,
        "CAST([<int>;<bool>] AS VARCHAR)": 1,
    },
    "date": {"CAST(<time> AS DATE)": 3, "<date> [+;-] [1;31]": 3},
    "time": {"date_trunc(['month';'hour'], <time>)": 3, "[<time>;<date>] + INTERVAL 1 [MONTH;DAY;HOUR]": 3},
}
# The kind of a measure is that of its argument unless it is given.
AGGREGATES = {
    ("count(*)", "int"): 2,
    ("count([;DISTINCT] <any>)", "int"): 2,
    ("sum([;;;DISTINCT] <same>)", "number"): 3,
    ("[min;max](<same>)", None): 4,
    ("[avg;avg;var_pop](<number>)", "float"): 1,
    ("median([<int>;<float>])", "float"): 0.3,
    ("[bool_and;bool_or](<bool>)", "bool"): 0.5,
}
WINDOW_FUNCTIONS = {
    ("[row_number;rank;dense_rank]()", "int"): 4,
    ("[lag;lead](<same>[;, 2;, 1, <same>])", None): 3,
    ("[first_value;last_value](<same>)", None): 2,
}
FRAME = "ROWS BETWEEN [UNBOUNDED PRECEDING;1 PRECEDING;CURRENT ROW] AND [CURRENT ROW;1 FOLLOWING]"


class Case(NamedTuple):
    query: str
    tables: dict[str, pa.Table]

    def without_unused_columns(self):
        words = {"k", *re.findall(r"\w+", self.query)}
        names = [name for name in COLUMNS if name in words]
        return Case(
            self.query, {name: table.select(names) for name, table in self.tables.items() if name in words}
        )

    def with_binary_numbers(self):
        def binary(text):
            return re.sub(r"\d+\.\d*[1-9]|\w+", lambda token: BINARY.get(token[0], token[0]), text)

        def cell(value):
            return type(value)(binary(str(value))) if type(value) in (int, float, Decimal) else value

        tables = {
            name: pa.table([[*map(cell, cells)] for cells in table.to_pydict().values()], schema=table.schema)
            for name, table in self.tables.items()
        }
        return Case(binary(self.query), tables)

    def __str__(self):
        return "\n".join(
            [self.query, *(f"  {name} = {table.to_pydict()}" for name, table in self.tables.items())]
        )


def draw_case(seed):
    generator = Generator(seed)
    tables = {name: generator.table() for name in ("t", "u")}
    return Case(generator.query(), tables).without_unused_columns()


class Generator:
    """A `scope` maps the columns that an expression may read to their kinds."""

    def __init__(self, seed):
        self.random = random = Random(seed)
        self.numbers = count()
        self.boosts = defaultdict(lambda: random.choice([0.1, 1, 1, 4]))
        self.kinds = NUMBERS if self.chance(0.5) else KINDS  # Numbers have the most conversions.
        self.constant_share = random.choice([0.2, 0.5, 0.9])
        self.fractions = [random.choice(INEXACT_FRACTIONS), random.choice(FRACTIONS)]
        self.strings = random.sample(STRINGS, 3)
        self.integers, self.times = [0, *random.sample(INTEGERS, 2)], random.sample(TIMES, 3)

    def pick(self, weights):
        return self.random.choices([*weights], [weights[key] * self.boosts[key] for key in weights])[0]

    def chance(self, probability):
        return self.random.random() < probability

    def table(self):
        rows = self.random.choice([0, *[1, 2, 3, 4, 4, 5, 5, 6, 7] * 4])
        values = {
            "k": range(3),
            "i": self.integers,
            "d": [*map(Decimal, self.fractions), Decimal("1.25")],
            "f": [*map(float, self.fractions * 2), 1 / 3, float(self.integers[1])],
            "s": self.strings,
            "b": [False, True],
            "day": [date.fromisoformat(text[:10]) for text in self.times],
            "ts": [*map(datetime.fromisoformat, self.times)],
        }
        if self.chance(0.08):
            values["f"].append(inf)
        if self.chance(0.5):  # Columns without a sign get other windows.
            values |= {name: [*map(abs, values[name])] for name in ("i", "d")}
        columns = {}
        for name, (_, type_) in COLUMNS.items():
            nulls = self.random.choices([0, 0.3, 1], [20, 12, 1])[0]
            cells = [None if self.chance(nulls) else self.random.choice(values[name]) for _ in range(rows)]
            columns[name] = pa.array(cells, type_)
        if self.chance(0.6):  # Most join strategies need a unique key.
            columns["k"] = pa.array(self.random.sample(range(rows), rows), pa.int64())
        return pa.table(columns)

    def constant(self, kind):
        options = {
            "int": [f"({number})" for number in (*self.integers, self.random.choice(INTEGERS))],
            "decimal": [f"({text})" for text in self.fractions],
            "float": [f"({text}e0)" for text in self.fractions],
            "text": [f"'{text}'" for text in self.strings],
            "bool": ["TRUE", "FALSE"],
            "date": [f"DATE '{text[:10]}'" for text in self.times],
            "time": [f"TIMESTAMP '{text}'" for text in self.times],
        }
        return self.random.choice(options[kind])

    def column(self, scope, kind):
        names = [name for name in scope if scope[name] == kind]
        return self.random.choice(names) if names else self.constant(kind)

    def kind(self, scope):
        return self.pick({kind: self.kinds.get(kind, 0.01) for kind in KINDS if kind in scope.values()})

    def peer(self, kind):
        """A kind that SQL converts to this one."""
        narrower = {"float": ["decimal", "decimal", "int"], "decimal": ["int"], "time": ["date"]}
        return self.random.choice([kind, kind, *narrower.get(kind, [])])

    def expression(self, scope, kind, depth):
        # Conditions go one level deeper, or most of them would be a bare column.
        if depth < (0 if kind == "bool" else 1) or self.chance(0.05 if kind == "bool" else 0.2):
            return self.constant(kind) if self.chance(self.constant_share) else self.column(scope, kind)
        return f"({self.expand(self.pick(GRAMMAR[kind] | CONDITIONALS), scope, kind, depth - 1)})"

    def expand(self, production, scope=None, kind=None, depth=0):
        if scope and "<same>" not in production:
            kind = self.kind(scope)

        def operand(match):
            match match[1]:
                case "column":
                    return self.column(scope, kind)
                case "constant":
                    return self.constant(self.peer(kind))
                case "test":
                    return f"({self.expand(TEST, scope)})"
                case name:
                    kinds = {"same": kind, "any": kind, "peer": self.peer(kind), "number": self.pick(NUMBERS)}
                    return self.expression(scope, kinds.get(name, name), depth)

        production = re.sub(r"\[(.*?)\]", lambda match: self.random.choice(match[1].split(";")), production)
        return re.sub(r"<(\w+)>", operand, production)

    def value(self, scope, depth):
        kind = self.kind(scope)
        return self.expression(scope, kind, depth), kind

    def measure(self, scope, functions):
        production, kind = self.pick(functions)
        kind = self.pick(NUMBERS) if kind == "number" else kind or self.kind(scope)
        return self.expand(production, scope, kind, 1), kind

    def aggregate(self, scope):
        text, kind = self.measure(scope, AGGREGATES)
        return text + self.expand("[;;;; FILTER (WHERE <bool>)]", scope, depth=1), kind

    def order(self, names):
        return "ORDER BY " + ", ".join(name + self.expand("[; DESC][; NULLS FIRST]") for name in names)

    def window(self, scope):
        text, kind = self.measure(scope, AGGREGATES | WINDOW_FUNCTIONS)
        order = self.order(dict.fromkeys([self.column(scope, self.kind(scope)), *[*scope][:1]]))
        clauses = self.random.choice(["", order, order, f"{order} {FRAME}"])
        return f"{text} OVER ({self.expand(f'[;PARTITION BY <column>] {clauses}', scope)})", kind

    def source(self, depth):
        """A table or a subquery, and its scope."""
        alias = f"r{next(self.numbers)}"
        if depth > 0 and self.chance(0.4):
            text, columns = self.select(depth - 1)
            text = f"({text})"
        else:
            text, columns = self.random.choice("tu"), {name: kind for name, (kind, _) in COLUMNS.items()}
        return f"{text} AS {alias}", {f"{alias}.{name}": kind for name, kind in columns.items()}

    def join_condition(self, left, right):
        kind = self.kind(right)
        keys = self.column(left, self.peer(kind)), self.column(right, kind)
        first = next(iter(left)), next(iter(right))
        if left[first[0]] == right[first[1]] and self.chance(0.6):
            keys = first
        comparison = self.expand(" [=;=;=;=;=;IS NOT DISTINCT FROM;<] ").join(keys)
        return f"({comparison})" + self.expand("[;;; AND <bool>]", left | right, depth=1)

    def rows(self, depth):
        """The clauses FROM and WHERE, and their scope."""
        text, scope = self.source(depth)
        for _ in range(self.random.choices([0, 1, 2], [14, 2 + 7 * depth, depth])[0]):
            other, right = self.source(depth)
            how = self.pick({"INNER": 3, "LEFT": 4, "RIGHT": 1, "FULL": 1, "SEMI": 0.5, "ANTI": 0.5})
            text += f" {how} JOIN {other} ON {self.join_condition(scope, right)}"
            scope = scope if how in ("SEMI", "ANTI") else scope | right
        if self.chance(0.08):
            text += f" WHERE {self.subquery_condition(scope)}"
        elif self.chance(0.45):
            text += f" WHERE {self.expression(scope, 'bool', 2)}"
        return f"FROM {text}", scope

    def subquery_condition(self, scope):
        (other, inner), kind = self.source(0), self.kind(scope)
        column, value = self.column(scope, kind), self.expression(inner, self.peer(kind), 1)
        correlation = f"WHERE {self.join_condition(scope, inner)}"
        rows = f"FROM {other} [;{correlation}]"
        forms = [
            f"[;NOT] EXISTS (FROM {other} {correlation})",
            f"{column} [IN;NOT IN;> ANY;<= ALL] (SELECT {value} {rows})",
            f"{column} [=;<;>=] (SELECT [min;max]({value}) {rows})",
        ]
        return self.expand(self.random.choice(forms))

    def select(self, depth):
        """A query, and the kinds of its columns by name."""
        rows, scope = self.rows(depth)
        shape = self.pick({"project": 6, "group": 4, "window": 2, "distinct": 0.5, "set": 1})
        items = [next(iter(scope.items()))] if self.chance(0.6) else []
        if shape == "group":
            items += [self.value(scope, 1)] if self.chance(0.5) else []
            rows += ["", " GROUP BY 1", " GROUP BY 1, 2"][len(items)]
            items += [self.aggregate(scope) for _ in range(self.random.randint(1, 2))]
            if self.chance(0.2):
                rows += f" HAVING {self.expression(dict([self.aggregate(scope), items[-1]]), 'bool', 1)}"
        elif shape == "window":
            items += [self.value(scope, 0), self.window(scope)]
        else:
            items += [self.value(scope, 2) for _ in range(self.random.randint(1, 2))]
        if depth and shape in ("project", "window"):
            # A condition in the result shows its value on every row, and turns a tiny error into a visible one.
            items += [(self.expression(scope, "bool", 2), "bool") for _ in range(self.random.randint(0, 2))]
        if shape == "set":
            other, scope = self.rows(0)
            values = ", ".join(self.expression(scope, self.peer(kind), 1) for _, kind in items)
            rows += f" {self.expand('[UNION ALL;UNION ALL;UNION;EXCEPT;INTERSECT]')} SELECT {values} {other}"
        columns = {f"c{next(self.numbers)}": item for item in items}
        if self.chance(0.12):
            rows += f" {self.order(reversed(columns))} {self.expand('[LIMIT 1;LIMIT 3;LIMIT 2 OFFSET 1]')}"
        values = ", ".join(f"{text} AS {name}" for name, (text, _) in columns.items())
        kinds = {name: kind for name, (_, kind) in columns.items()}
        return f"SELECT {'DISTINCT ' * (shape == 'distinct')}{values} {rows}", kinds

    def query(self):
        if self.chance(0.7):
            return self.select(1)[0]
        # Expressions have far more combinations than operators, and many of them fit one cheap plan.
        self.kinds = NUMBERS
        table, scope = self.source(0)
        tests = (f"({self.expand(COMPARISON, scope, depth=1)}) AS c{at}" for at in range(8))
        return f"SELECT {', '.join(tests)} FROM {table}"
