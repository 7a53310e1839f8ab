"""The plans whose programs are pinned, with their input tables. `generate_plan_pins.py` states them.

Expressions are written in prefix notation, such as `(+ x 1)`. A name is a column of `table()`, a quoted text is a
string, and `@2024-01-31` is a date.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from decimal import Decimal
from itertools import product
from typing import get_args

import numpy as np
import pandas as pd

from tests.circuits.statements.plans.building import by, joined, measure, named, number, string
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, TRUE, Column, Expr, Literal, call
from zkp_nb.frontends.trees.ensemble import Ensemble, Input, Tree
from zkp_nb.frontends.trees.table import ensemble_table

T = op.Scan(table="t", position="p")
SIZES = (300, 17_000, 70_000)
"""Row counts above the three thresholds at which programs change: 256, 16,384 and 65,536."""


@dataclass(frozen=True)
class Case:
    """A plan over the tables `t` and `u`.

    Attributes:
        rows: of `t`.
        packed: the names of the string columns that are packed, in inputs and output.
        scale: the output column `out` is rounded to that many digits.
        floating: the result is that of floating-point arithmetic.
        like: a plan with the same result, where the lowering only checks the output and computes none.
        model: the table `model`, of trees.
        width: of the packed strings, in bytes.
        padded: the inputs are padded.
        withholds: the prover withholds its choices.
        strict, scans: as in the statement.
        published: its receipt holds the values of the output.
        inlines: in version 5, the prover may use inline columns.
    """

    plan: op.Plan
    rows: int = 8
    nullable: bool = False
    packed: tuple[str, ...] = ()
    scale: int | None = None
    floating: bool = False
    like: op.Plan | None = None
    right: Mapping[str, list] = field(default_factory=dict)
    model: pd.DataFrame | None = None
    width: int = 40
    padded: bool = False
    withholds: bool = False
    strict: bool = False
    scans: str = "all"
    published: bool = False
    inlines: bool = True

    def frames(self) -> dict[str, pd.DataFrame]:
        right = pd.DataFrame(self.right).convert_dtypes()
        if self.nullable and self.right:
            right = pd.concat([right, right.iloc[:1].mask(lambda row: row.notna())], ignore_index=True)
        return {"t": table(self.rows, self.nullable), "u": right, "model": self.model}


def table(rows: int, nullable: bool) -> pd.DataFrame:
    """Eight rows, repeated. `id`, and the counters `k`, `u1` and `u2`, have no nulls."""
    times = pd.to_datetime([1_700_000_000 + 3_333_333 * at for at in (0, 5, 2, 9, 1, 7, 4, 3)], unit="s")
    times = times.as_unit("us")
    columns = {
        "g": pd.array([1, 2, 1, 3, 2, 1, 3, 2], "Int64"),
        "x": pd.array([17, -4, 30, 30, 0, 65, 18, 9], "Int64"),
        "y": pd.array([2, 5, 1, 4, 4, 3, 7, 2], "Int64"),
        "byte": pd.array([200, 5, 1, 4, 4, 3, 0, 2], "UInt8"),
        "huge": pd.array([2**62 - 99 * at for at in range(8)], "Int64"),
        "wide": [Decimal(10**24 * (at - 3)) + Decimal("0.25") for at in range(8)],
        "price": [2.5, 1.0, 2.5, 0.3, 7.1, -2.5, 4.0, 1.2],
        "tenth": [0.1, 0.2, 0.7, 0.3, 1.1, 0.6, 2.675, 1.005],
        "f": [1 / 3, -np.pi, 2 / 7, np.e, 1 / 3, 0.0, 5 / 9, -1 / 7],
        "pos": [1 / 7, np.pi, 2 / 7, np.e, 10 / 3, 1 / 9, 50 / 9, 3 / 7],
        "inf": [1 / 3, np.inf, 2 / 7, -np.inf, 4 / 3, 0.0, 5 / 9, -1 / 7],
        "single": np.array([1 / 3, np.pi, 2 / 7, np.e, 4 / 3, 1 / 9, 5 / 9, 1 / 7], np.float32),
        "a": pd.array([True, False, True, True, False, False, True, False], "boolean"),
        "b": pd.array([True, True, False, True, False, True, False, False], "boolean"),
        "s": [" a-b", "Né", " a-b", "", "x-yz ", "ab", "Né", "b"],
        "r": ["ab", "Né", "c", "", "ab", "ab", "c", "d"],
        "digits": ["12", "-3", "x", "7", "12", "0", "45", "6"],
        "decimals": ["1.25", "-3", "x", "7.5", "12", "0", "4.5", "6"],
        "iso": ["2024-02-29", "2023-02-29", "1999-12-31", "x"] * 2,
        "time": times,
        "zoned": times.tz_localize("UTC").tz_convert("Europe/Paris"),
        "date": times.date,
        "span": pd.to_timedelta([90, -30, 3600, 86_400, 7, 45, 100_000, 1], unit="s").as_unit("us"),
        "spread": [1 / 3, 1e-200, 2e3 / 7, 0.0, -1e-90, 5 / 9, 1e-300, 1 / 7],
        "blob": [b"a", b"b", b"a", b"c"] * 2,
    }
    frame = pd.DataFrame(columns)
    for at, name in enumerate(columns if nullable else ()):
        frame[name] = frame[name].mask(frame.index == (6, 7, 4)[at % 3], None)
    frame = frame.iloc[np.arange(rows) % 8].reset_index(drop=True)
    numbers = np.arange(rows)
    return frame.assign(id=numbers[::-1] * 3, k=numbers % 3 + 1, u1=numbers % 101, u2=numbers % 499)


def expr(text: str) -> Expr:
    """The expression that a text in prefix notation stands for."""
    stack: list[list] = [[]]
    for token in re.findall(r"'[^']*'|[()]|[^\s()]+", text):
        if token == "(":
            stack.append([])
        elif token == ")":
            function, *args = stack.pop()
            stack[-1].append(call(function.name, *args))
        else:
            stack[-1].append(_atom(token))
    return stack[0][0]


def _atom(token: str) -> Expr:
    if token[0] == "'":
        return string(token[1:-1])
    if token[0] == "@":
        return Literal(type="timestamp" if "T" in token else "date", value=token[1:])
    if re.fullmatch(r"-?[\d.]+", token):
        return number(token)
    if token == "+inf":
        return Literal(type="number", value="inf")
    return {"null": NULL, "true": TRUE}.get(token) or Column(name=token)


def select(plan: op.Plan, columns: str = "", **computed: str) -> op.Plan:
    exprs = {name: expr(text) for name, text in computed.items()}
    return op.Project(input=plan, columns=named(*map(expr, columns.split()), **exprs))


def where(plan: op.Plan, predicate: str) -> op.Plan:
    return op.Filter(input=plan, predicate=expr(predicate))


def sort(plan: op.Plan, *keys: str, **options: object) -> op.Plan:
    return op.Sort(input=plan, keys=by(*map(expr, keys)), **options)


def aggregate(plan: op.Plan, keys: str, *measures: op.Measure) -> op.Plan:
    return op.Aggregate(input=plan, keys=named(*map(expr, keys.split())), measures=measures)


def split(text: str) -> list[str]:
    return [part.strip() for part in re.split(r"[;\n]", text) if part.strip()]


COMPARISONS = ("=", "!=", "<", "<=", ">", ">=")

EXACT = split("""
    (and a b); (or a b); (not a); (case a x b y 0); (case a x null); (coalesce x y 0); (is_null x); (in x 0 y)
    (in x 0 9 17 18 30); (in x 0 9 17 18 30 null); (not_distinct x y); (least x y 3); (greatest x price)
    (checked (>= k 1) x); (crc32 x)
    (map x 0 5 9 6 -1); (map x 0 1 9 2 17 3 18 4 30 5 y); (+ x y); (+ x price); (+ byte a); (- x y); (neg x); (* x y)
    (* price price); (* byte byte); (/ x y); (/ x 4); (/ price x); (+ (/ x y) (/ y 7)); (+ (/ x y) (/ y x)); (% x y)
    (% x 7); (% price 0.4); (% (/ x y) 2); (abs x); (floor price); (ceil price); (floor (/ x y)); (round price 0)
    (round x -1); (round (/ x y) 2); (< (/ x y) price); (< byte 4); (= a b); (sign x); (trunc price)
    (round_even price 0); (floor_div x y); (floor_mod x y); (floor_div price 0.4); (sqrt y); (pow x 2); (ln y)
    (+ wide x); (* wide y); (< wide x); (= wide x); (abs wide); (round wide 1); (/ wide y); (% wide y)
    (* huge huge); (< (* huge huge) x); (< (* huge (* huge huge)) x); (> (* wide huge) 0)
    (* (/ huge y) (* (/ wide huge) (* (/ wide huge) (/ wide huge)))); (* (* x y) (* x y)); (and a true)
    (in (/ x y) 1 2 3 4 5); (+ x (% 7 2)); (+ (% x y) (* 2 (floor (/ x y)))); (case a null null); (+ a b)
""") + [f"({name} x y)" for name in COMPARISONS]

FLOATS = split("""
    f; (+ f pos); (+ f x); (- f pos); (neg f); (* f pos); (* f 2.5); (/ f pos); (/ x f); (/ f 3); (% f pos); (abs f)
    (floor f); (ceil f); (round f 2); (round_even f 2); (trunc f); (sign f); (sign (- (sqrt pos) 1)); (floor_div f pos)
    (floor_mod f pos); (sqrt pos); (ln pos); (log1p pos); (log2 pos); (log10 pos); (exp f); (expm1 f); (pow pos f)
    (pow f 3); (pow pos -2); (pow pos 0.5); (pow 2 f); (sigmoid f); (/ 1 (+ 1 (exp (neg f)))); (is_finite inf)
    (is_finite (+ inf 1)); (to_float32 f); (< f (to_float32 0.3)); (< f pos); (= f 0); (in f 0 pos); (in (+ f 1) 1 pos)
    (case a f pos); (case a (+ f 1) x); (coalesce f 0); (coalesce (* f 2) x); (least f pos); (greatest (+ f 1) x)
    (is_null (+ f 1)); (not_distinct f pos); (map f 0 1 2); (+ inf f); (* inf pos); (/ inf pos); (/ f (abs (+ inf 2)))
    (neg inf); (abs inf); (floor inf); (sign inf); (exp inf); (sigmoid inf); (sqrt (abs inf)); (ln (+ (abs inf) 1))
    (< (+ inf 1) f); (least inf x); (* single single); (- f f); (* f wide); (* (* f 1000000) (* pos huge))
    (= (* (sqrt pos) (sqrt pos)) pos); (floor (* (sqrt y) (sqrt y))); (sign (- (exp (ln pos)) pos))
    (round (sqrt pos) 2); (round_even (ln pos) 1); (trunc (ln pos)); (< (sqrt pos) 1)
    (ln f); (sqrt f); (sqrt (+ (sqrt pos) 1)); (sqrt (ln pos)); (/ (sqrt pos) y); (- inf (neg inf)); (+ inf (neg inf))
    (* f (to_float32 0.3)); (in f 0 1 2 3 4); (log1p (/ f 1000000000000)); (expm1 (/ f 1000000000000)); (+ f (sign 2))
    (+ spread 1); (< (sqrt pos) (sqrt 2)); (= (* (sqrt 2) (sqrt 2)) 2)
    (normal_sf f); (t_sf f (+ pos 1)); (chi2_sf f 3); (t_isf 0.025 (+ pos 1)); (pow f -2)
""") + [f"({name} (* f 3) x)" for name in COMPARISONS]

FLOATING = split("""
    (= (+ tenth 0.2) 0.3); (> (* tenth 3) 0.3); (floor (/ tenth 0.1)); (round tenth 2); (round_even tenth 2)
    (trunc (/ tenth 0.1)); (ceil (* (* tenth 3) 10)); (sign (- (+ tenth 0.2) 0.3)); (floor_div tenth 0.1); (% tenth 0.1)
    (>= (* f 3) 1)
""")

QUANTIZED = {
    "(quantize_div x y 0 'nearest')": "(round (/ x y) 0)",
    "(quantize_div price 7 2 'half_up')": "(round (/ price 7) 2)",
    "(quantize_div x 4 0 'down')": "(floor (/ x 4))",
    "(quantize_div x 1 -1 'up')": "(* 10 (ceil (/ x 10)))",
    "(quantize_sqrt y 2 'half_up')": "(round (sqrt y) 2)",
    "(quantize_sqrt (* y 0.25) 0 'nearest')": "(ceil (- (/ (floor (sqrt y)) 2) 0.25))",
}

TIMES = [
    *(
        f"({part} time)"
        for part in ["year", "quarter", "month", "day", "day_of_year", "weekday", "hour", "minute", "second"]
    ),
    *(
        f"(date_trunc '{part}' time)"
        for part in [
            "year",
            "quarter",
            "month",
            "week",
            "day",
            "hour",
            "minute",
            "second",
            "millisecond",
            "microsecond",
        ]
    ),
    *(f"({sign} {kind} span)" for sign in "+-" for kind in ("time", "zoned", "span")),
    *split("""
        (+ span time); (+ span zoned); (- time @2024-01-31T12:00:00); (- zoned @2024-01-31T12:00:00+01:00); (* span y)
        (* y span); (/ span 4); (/ span (to_seconds y)); (floor_div span (to_seconds y)); (% span (to_seconds y))
        (floor_mod span (to_seconds y)); (neg span); (abs span); (year date); (hour zoned); (date_trunc 'day' zoned)
        (date_trunc 'hour' zoned); (make_date (+ y 2000) y g); (timezone 'Europe/Paris' time); (timezone 'UTC' zoned)
        (timezone '+05:30' zoned); (epoch time); (seconds span); (to_seconds x); (add_seconds time x); (add_days date x)
        (add_days zoned x); (add_months time x); (add_years date y); (< date @2024-01-31); (>= time date)
        (+ time null); (< time '2024-01-31'); (+ y (year @2024-01-31))
    """),
]

STRINGS = split("""
    (like s '%a_b'); (like s 'a!%%' '!'); (ilike s 'n%'); (starts_with s 'a'); (ends_with s 'b'); (contains s '-')
    (regexp_matches s '[a-x]-\\w+'); (regexp_full_match s 'a?b|N.'); (lower s); (upper s); (trim s); (ltrim s)
    (rtrim s ' b'); (replace s '-' '+'); (regexp_replace s '([ab])' '<\\1>'); (regexp_extract s '-(\\w)' 1)
    (split_part s '-' 2); (split_part s '-' -1); (substring s 2 2); (substring s -2); (length s); (concat s '/' r)
    (to_number digits); (to_number decimals); (to_string x); (strptime iso '%Y-%m-%d')
    (strptime (concat iso ' 10:30:00') '%Y-%m-%d %H:%M:%S'); (= s r); (!= s 'ab'); (< s r); (>= s 'b'); (in s 'ab' 'b')
    (in s 'ab' 'b' 'c' 'd' 'Né'); (map s 'a' 'A' 'b' 'B' 'c' 'C' 'd' 'D' 'ab' 'E' r); (case a s 'none'); (coalesce s r)
    (least s r); (not_distinct s r); (to_string s); (regexp_matches s 'a.{7}$'); (< s null)
    (title s); (format_number (/ x 4) 2 ','); (format_float (/ x 4))
""")

PACKED = ("s", "r", "digits", "decimals", "iso", "out", "name")
ENCODINGS = {"hashed": (), "packed": PACKED}

AGGREGATES = ("count", "sum", "avg", "min", "max", "var_samp", "var_pop", "quantile", "first", "last")
FRAMES = ((None, 0), (1, 1), (0, None), (2, -1))

RIGHT = {
    "repeated": {"j": [1, 2, 4, 1], "v": [10, 20, 40, 50]},
    "partial": {"j": [1, 2, 4], "v": [10, 20, 40]},
    "complete": {"j": [1, 2, 3, 4], "v": [10, 20, 30, 40]},
    "ids": {"j": [0, 3, 3, 9], "v": [10, 20, 30, 40]},
    "strays": {"j": [0, 3, 3, 10], "v": [10, 20, 30, 40]},
    "names": {"name": ["ab", "Né", "z"], "v": [10, 20, 40]},
}
JOINS = ("inner", "left", "right", "full", "semi", "anti")


def _measure(function: str, arg: str | None = "x", **options: object) -> op.Measure:
    if function == "quantile":
        options.setdefault("fraction", "0.25")
    if function in ("first", "last") or "frame" in options:
        options.setdefault("order", by(expr("id")))
    return measure(function, arg and expr(arg), "out", **options)


def _window(keys: str, measure: op.Measure, plan: op.Plan = T) -> op.Plan:
    return select(op.Window(input=plan, partition=(*map(expr, keys.split()),), measures=(measure,)), "id out")


def _matrix(function: str, source: op.Plan) -> op.Plan:
    seed = aggregate(source, "", _measure("count", None))
    numbers = op.Union(inputs=(select(seed, i="0"), select(seed, i="1")))
    pairs = select(op.Join(left=source, right=numbers, how="inner", on=TRUE), "i x pos", z="(map i 0 x pos)")
    return aggregate(pairs, "i", *(measure(function, expr(f"(pair z {y})"), y) for y in ("x", "pos")))


def _scalars() -> Iterator[tuple[str, Case]]:
    for group, texts in {"exact": EXACT, "float": FLOATS, "floating": FLOATING, "time": TIMES}.items():
        for text in texts:
            yield f"{group} {text}", Case(select(sort(T, "p"), out=text), floating=group == "floating")
    for text, like in QUANTIZED.items():
        yield f"exact {text}", Case(select(sort(T, "p"), out=text), like=select(sort(T, "p"), out=like))
    for text, (encoding, packed) in product(STRINGS, ENCODINGS.items()):
        yield f"{encoding} {text}", Case(select(sort(T, "p"), out=text), packed=packed)
    for text in ("(= s r)", "(concat s r)", "s"):
        yield f"mixed {text}", Case(select(T, out=text), packed=("s",))
    for text in ("(/ x y)", "(* price 0.333)", "f", "(sqrt pos)", "x"):
        for scale in (0, 3):
            yield f"rounded to {scale} {text}", Case(select(T, "id", out=text), scale=scale)


def _measures() -> Iterator[tuple[str, Case]]:
    for function, distinct in product(AGGREGATES, (False, True)):
        if distinct and function in ("first", "last"):
            continue
        name, own = f"{function}{' distinct' * distinct}", _measure(function, distinct=distinct)
        yield f"total {name}", Case(aggregate(T, "", own))
        yield f"grouped {name}", Case(aggregate(T, "g", own))
        yield f"window {name}", Case(_window("g", own))
        is_listed = distinct or function == "quantile"
        for frame in FRAMES[1:2] if is_listed else FRAMES:
            yield (
                f"frame {frame} {name}",
                Case(_window("g", _measure(function, distinct=distinct, frame=frame))),
            )
        for arg in ("f", "(sqrt pos)", "(/ x y)", "wide")[: 2 if distinct else 3 if "var" in function else 4]:
            yield f"grouped {name} {arg}", Case(aggregate(T, "g", _measure(function, arg, distinct=distinct)))
    for function in op.PAIRED:
        yield f"total {function}", Case(aggregate(T, "", _measure(function, "(pair x pos)")))
        yield f"grouped {function}", Case(aggregate(T, "g", _measure(function, "(pair x pos)")))
        yield f"matrix {function}", Case(_matrix(function, T))
        yield f"filtered matrix {function}", Case(_matrix(function, where(T, "(> y 1)")))
    for fraction in ("0", "0.5", "1"):
        yield f"grouped quantile {fraction}", Case(aggregate(T, "g", _measure("quantile", fraction=fraction)))
    for function, arg in (
        ("avg", "time"),
        ("sum", "span"),
        ("max", "zoned"),
        ("quantile", "time"),
        ("count", None),
    ):
        yield f"grouped {function} {arg}", Case(aggregate(T, "g", _measure(function, arg)))
    yield "grouped avg rounded", Case(aggregate(T, "g", _measure("avg")), scale=2)
    for function, arg in (("count", None), ("avg", "f"), ("max", "f")):
        yield (
            f"frame {function} {arg}",
            Case(_window("", _measure(function, arg, frame=(2, 0), order=by(expr("p"))))),
        )
    orders = {
        "p": by(expr("p")),
        "x": by(expr("x")),
        "-y f": by(expr("y"), expr("f"), descending=True, nulls_first=True),
    }
    for keys, (label, order) in product(("", "g"), orders.items()):
        for function in ("row_number", "rank", "dense_rank"):
            yield (
                f"window {function} [{keys}] by {label}",
                Case(_window(keys, _measure(function, None, order=order))),
            )
        for offset in (1, -2):
            yield (
                f"window lag {offset} [{keys}] by {label}",
                Case(_window(keys, _measure("lag", order=order, offset=offset))),
            )
    for encoding, packed in ENCODINGS.items():
        for name, plan in {
            "key": aggregate(T, "s g", _measure("sum")),
            "min": aggregate(T, "g", _measure("min", "s")),
            "first": aggregate(T, "g", _measure("first", "s")),
            "count distinct": aggregate(T, "g", _measure("count", "s", distinct=True)),
            "partition": _window("s", _measure("row_number", None, order=by(expr("id")))),
            "sort": select(sort(T, "s", "id"), "s id"),
            "limit": select(sort(T, "s", "id", limit=3), "s id"),
            "filter": select(where(T, "(> x 9)"), "s"),
            "union": op.Union(inputs=(select(T, "s"), select(T, "r"))),
        }.items():
            yield f"{encoding} {name}", Case(plan, packed=packed)


def _joins() -> Iterator[tuple[str, Case]]:
    right = op.Scan(table="u", position="q")
    shapes = {
        "repeated": ("repeated", right, "(= g j)"),
        "partial": ("partial", right, "(= g j)"),
        "foreign key": ("complete", where(right, "(> v 10)"), "(= g j)"),
        "total": (
            "complete",
            aggregate(select(T, j="g", w="y"), "j", measure("sum", expr("w"), "v")),
            "(= g j)",
        ),
        "residual": ("repeated", right, "(and (= g j) (< v x))"),
        "residual partial": ("partial", right, "(and (= g j) (< v x))"),
        "inequality": ("partial", right, "(< x v)"),
        "null-safe": ("partial", right, "(not_distinct g j)"),
        "converse": ("ids", right, "(and (= id j) (> v y))"),
        "converse strays": ("strays", right, "(and (= id j) (> v y))"),
        "aligned": ("partial", select(where(T, "(> y 2)"), q="p", v="y"), "(= p q)"),
        "strings": ("names", right, "(= s name)"),
    }
    for how, (name, (frame, other, on)) in product(JOINS, shapes.items()):
        plan = select(joined(T, other, expr(on), how), "id x" if how in ("semi", "anti") else "id x v")
        yield f"{how} join {name}", Case(plan, right=RIGHT[frame])
    groups, rows = aggregate(T, "g"), select(T, j="g", v="y")
    yield "left join converse total", Case(joined(groups, rows, expr("(= g j)"), "left"))
    by_name = select(joined(T, right, expr("(= s name)")), "id v")
    yield "inner join packed", Case(by_name, packed=PACKED, right=RIGHT["names"])
    yield "inner join mixed", Case(by_name, packed=("s",), right=RIGHT["names"])
    three = joined(joined(T, right, expr("(= g j)")), select(right, i="j", w="v"), expr("(= y i)"))
    yield "inner join of three", Case(select(three, "id v w"), right=RIGHT["partial"])
    mean = aggregate(select(T, z="x"), "", _measure("avg", "z"))
    yield "scalar subquery", Case(select(joined(T, mean, expr("(> x out)")), "id"))


def _operators() -> Iterator[tuple[str, Case]]:
    everything = " ".join(table(1, False).columns.drop(["spread", "blob", "u1", "u2"]))
    some = where(T, "(> x 9)")
    descending = by(expr("x"), expr("id"), descending=True, nulls_first=True)
    for name, plan in {
        "copy": select(T, everything),
        "filter": select(some, everything),
        "filter in order": select(sort(some, "p"), "id x s"),
        "empty output": select(where(T, "(> x 99)"), "x"),
        "shuffle": select(T, "id", out="(shuffled p 8 0)"),
        "local constant": select(where(T, "(>= zoned @2024-01-31)"), "id"),
        "distinct": aggregate(T, "g a"),
        "distinct floats": aggregate(T, "f"),
        "distinct reals": aggregate(select(T, z="(sqrt pos)"), "z"),
        "distinct quotients": aggregate(select(T, z="(/ x y)"), "z"),
        "union": op.Union(inputs=(select(T, "x f"), select(some, "price y"), select(T, "y pos"))),
        "sort": select(sort(T, "g", "x"), "g x"),
        "sort descending": select(op.Sort(input=T, keys=descending), "id"),
        "sort reals": select(sort(T, "(sqrt pos)"), "id"),
        "sort tied reals": select(sort(T, "(sqrt (abs f))"), "id"),
        "limit tied reals": select(sort(T, "(sqrt (abs f))", limit=4), "id"),
        "sort quotients": select(sort(T, "(/ x y)"), "id"),
        "sort wide": select(sort(T, "wide"), "id"),
        "limit": select(sort(T, "x", "id", limit=3), "id x"),
        "limit ties": select(sort(T, "g", limit=2), "id x"),
        "limit descending": select(op.Sort(input=some, keys=descending, limit=2), "id"),
        "offset": select(sort(T, "id", offset=2), "x"),
        "limit and offset": select(sort(some, "id", limit=2, offset=1), "x"),
        "limit by position": select(sort(T, "p", limit=3, offset=2), "x"),
        "inner limit": aggregate(sort(T, "id", limit=3), "", _measure("sum")),
    }.items():
        yield name, Case(plan)
    yield "rounded in place", Case(select(sort(T, "p"), out="f"), scale=3)
    yield "offset beyond the end", Case(select(sort(T, "id", offset=99), "x"))
    yield "few groups", Case(select(aggregate(T, "g", _measure("sum")), "out"))
    yield "unproven order", Case(select(sort(T, "g", "blob"), "g"))
    yield "limit with an unproven order", Case(select(sort(T, "id", "blob", limit=3), "id"))
    yield "empty input", Case(aggregate(T, "", _measure("count", "x")), rows=0)
    yield "one row", Case(select(T, "s", out="(+ x y)"), rows=1)


def _prediction(features: str, values: int = 1, groups: int = 1, **options: object) -> Case:
    """One split on each feature in each group. The output is the class, if there are classes, or the last score."""
    exprs = [*map(expr, split(features))]
    is_string = [feature == expr("s") for feature in exprs]
    inputs = [
        Input(at, None, ("ab", "b"), (1, 2, 0, 0)) if text else Input(at) for at, text in enumerate(is_string)
    ]

    def tree(feature: int, group: int) -> Tree:
        leaves = np.sin(np.arange(3 * values) + 5 * feature + group).round(3).reshape(3, values)
        left = np.array([1, -1, -1])
        return Tree(
            np.full(3, feature), np.full(3, 0.7), left, left + 1, np.full(3, feature % 2 == 0), leaves
        )

    trees = [[tree(feature, group) for feature in range(len(exprs))] for group in range(groups)]
    table = ensemble_table(Ensemble(inputs, trees, **options))
    output = op.Prediction(name="out", score=None if table.forest.classes else table.forest.scores - 1)
    plan = op.Predict(input=T, model="model", forest=table.forest, features=(*exprs,), outputs=(output,))
    return Case(select(plan, "id out"), model=table.frame)


def _predictions() -> Iterator[tuple[str, Case]]:
    yield "predict floats", _prediction("f; inf")
    yield "predict numbers", _prediction("x; price; a; f; (/ x y)", values=2, classes=[3, 7])
    yield "predict float32", _prediction("f; x", groups=3, classes=[0, 1, 2], float32=True)
    yield "predict calculated", _prediction("(ln pos); (* f (* f price)); x", classes=[False, True])
    yield "predict two batches", _prediction("x; f;" * 17)
    strings = _prediction("s; x", classes=["no", "yes"])
    yield "predict hashed", strings
    yield "predict packed", replace(strings, packed=(*PACKED, "text"))
    yield "predict mixed", replace(strings, packed=("s",))


def _regressions() -> Iterator[tuple[str, Case]]:
    """Their features have an error bound, and each output has its own column."""
    outputs = (
        *(op.Estimate(name=quantity, quantity=quantity) for quantity in get_args(op.Quantity)),
        op.Estimate(name="slope", quantity="coefficient", term=1),
    )
    models = [
        *(("linear", covariance) for covariance in get_args(op.Covariance)),
        ("logit", "classical"),
        ("poisson", "HC0"),
    ]
    for family, covariance in models:
        plan = op.Regress(
            input=T, family=family, target=expr("(% id 2)"), features=(expr("1"), expr("(ln pos)")),
            weight=expr("pos") if covariance == "HC1" else None, covariance=covariance,
            cluster=expr("g") if covariance == "cluster" else None, outputs=outputs,
        )  # fmt: skip
        yield f"regress {family} {covariance}", Case(plan)


def _shuffles() -> Iterator[tuple[str, Case]]:
    for recipe in ("RandomState skip 5", "default_rng", "default_rng skip 3 choice 4"):
        yield f"shuffle {recipe}", Case(select(T, "id", out=f"(shuffled p 8 7 1 '{recipe}')"))
    for recipe in ("RandomState test 3 train 4", "RandomState folds 2", "unshuffled folds 2"):
        place = f"(shuffled p 8 0 0 '{recipe} classes 3 5' (case (< p 3) 6 1))"
        yield f"shuffle {recipe}", Case(select(T, "id", out=place))


def _variants(small: Mapping[str, Case]) -> Iterator[tuple[str, Case]]:
    """Long strings, padding, withheld choices and gates. Every second one has nulls."""
    long = "(like s '%a_b'); (lower s); (length s); (concat s '/' r); (= s r); (< s r); (in s 'ab' 'b')"
    padded = "total sum; grouped avg; filter in order; limit by position"
    withheld = """
        float (+ f pos); float (/ f pos); float (ln pos); float (exp f); float (round f 2); float (< (sqrt pos) 1)
        grouped avg f; sort reals; hashed (lower s); semi join repeated
    """
    for label, names, options in (
        ("long", [f"packed {text}" for text in split(long)], {"width": 310}),
        ("padded", split(padded), {"padded": True}),
        ("withheld", split(withheld), {"withholds": True}),
    ):
        for at, name in enumerate(names):
            yield f"{name}, {label}", replace(small[name], nullable=at % 2 == 1, **options)
    left, right = select(T, "id k"), select(op.Scan(table="u"), "j v")
    plan = select(op.Join(left=left, right=right, how="left", on=expr("(= k j)")), "id v")
    yield "padded join", Case(plan, right=RIGHT["partial"], padded=True, withholds=True)
    for at, function in enumerate(("avg", "var_samp")):
        plan = select(aggregate(T, "", _measure(function, "pos")), out="(sqrt out)")
        yield f"gates {function}", Case(plan, rows=5000, nullable=at == 1)


LARGE = split("""
    exact (+ x y); exact (< x y); exact (/ x y); exact (% x y); exact (< wide x); exact (< (* huge huge) x)
    exact (in x 0 9 17 18 30); float (+ f pos); float (* f pos); float (/ f pos); float (sqrt pos); float (ln pos)
    float (log1p pos); float (exp f); float (sigmoid f); float (round f 2); float (< (sqrt pos) 1); time (month time)
    time (hour zoned); hashed (lower s); packed (lower s); packed (like s '%a_b'); rounded to 3 f; rounded to 3 (/ x y)
    total sum; total var_samp; grouped avg; grouped max; grouped quantile; grouped count distinct; grouped avg f
    packed key; window rank [g] by x; window lag 1 [] by p; frame (1, 1) sum; frame (1, 1) min; inner join foreign key
    left join partial; semi join repeated; inner join repeated; filter in order; sort; limit; distinct
    rounded in place; few groups; float (ln f); predict float32
""")
"""The cases that are also pinned for large tables."""


def cases() -> dict[str, Case]:
    """Every case without and with nulls, and some of them for each size, by name."""
    small = dict([*_scalars(), *_measures(), *_joins(), *_operators(), *_predictions(), *_regressions()])
    small.update(_shuffles())
    variants = dict(_variants(small))
    nullable = {f"{name}, nullable": replace(case, nullable=True) for name, case in small.items()}
    large = {
        f"{name}, {rows} rows": replace(small[name], rows=rows, nullable=at % 3 == turn)
        for turn, rows in enumerate(SIZES)
        for at, name in enumerate(LARGE)
    }
    # String functions are slow to compile, so each gets nulls in one encoding and none in the other.
    for at, text in enumerate(STRINGS):
        plain, with_nulls = ("hashed", "packed") if at % 2 else ("packed", "hashed")
        del small[f"{with_nulls} {text}"], nullable[f"{plain} {text}, nullable"]
    return small | nullable | large | variants
