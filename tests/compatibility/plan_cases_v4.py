"""The plans that are pinned in version 4: a selection of `plan_cases.py`, and all that this version adds."""

import re
from dataclasses import replace

from tests.circuits.statements.plans.building import joined, measure
from tests.compatibility import fixtures, plan_cases
from tests.compatibility.plan_cases import (
    PACKED,
    RIGHT,
    Case,
    T,
    _measure,
    _window,
    aggregate,
    expr,
    select,
    sort,
    split,
    where,
)
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.guards import product, with_guards

MANY = 5000
"""Rows above the threshold of scans."""

_NOT_STRICT = re.compile("open .*|floating|rounded|compact|function quantize.*")
"""Features that a strict plan cannot have. It also refuses some products of the column `huge`."""

RATIO = "(case (= x 0) +inf (/ y x))"
"""A quotient that is infinite on one row, as in pandas."""

STRICT = split(f"""
    {RATIO}; (+ {RATIO} y); (* {RATIO} price); (/ y {RATIO}); (abs (neg {RATIO})); (< {RATIO} 1); (sign {RATIO})
    (in {RATIO} 1 2); (coalesce {RATIO} 0); (least {RATIO} 1); (pow {RATIO} 2); (round_even {RATIO} 1)
    (case a +inf price); (sign (/ x y)); (pow (/ x y) 3); (pow (/ x y) -2); (floor_div (/ x y) 2)
    (floor_mod (/ x y) 2); (% (/ x y) 2); (+ (/ x y) (/ y 7)); (round (/ x y) 2); (/ wide y); (/ x 4)
    (< (/ wide huge) (/ wide y)); (* (* (/ huge y) (/ k huge)) (* (/ huge (- huge k)) (/ huge (+ huge y)))); (% f pos)
    (< (* (* huge huge) k) (/ x y)); (* (* (* huge huge) (/ k y)) (* (* y y) (* k k)))
    (* (* (/ x y) (/ y k)) (* (/ price y) (/ x k))); (+ spread 1); (* f wide); (+ inf f); (round_even f 2)
    (exp (- f 200)); (* (* f pos) (* f pos)); (= (* (sqrt pos) (sqrt pos)) pos); (< (sqrt pos) 1)
    (floor (* (sqrt y) (sqrt y))); (round (sqrt pos) 2); (round_even (/ (* (sqrt y) (sqrt y)) 2) 0)
    (case (> x 99) +inf price); (< x 1.{"0" * 40}1); (pow y 0.5)
    (< (* (* (/ huge y) (/ k huge)) (* (/ huge (- huge k)) (/ huge (+ huge y)))) 0.123)
    (round (/ (* (sqrt y) (sqrt y)) 2) 0); (sign (- (exp (ln pos)) pos))
""")

WITHHELD = split(f"""
    strict {RATIO}; strict (* (* (/ x y) (/ y k)) (* (/ price y) (/ x k))); strict (round (sqrt pos) 2)
    strict (< (sqrt pos) 1); strict key (sqrt pos); strict avg (/ x y); strict avg f; condition of a guard
    scan hidden groups; scan output groups; scan quantile 0.5; scan by position; scan combinations
    moments linear HC1; moments two factors
""")
"""The cases that are also pinned as under an output rule: padded, and with their choices withheld."""


def _inherited():
    """Enough cases of version 3 to use each of its features. Its own pins cover the code that both versions share."""
    earlier, covered = plan_cases.cases(), set()
    features = {name: {*pin["features"]} for name, pin in fixtures.plan_pins(3).items()}
    for is_strict in (True, False):
        for name, used in features.items():
            is_refused = "huge" in name or any(map(_NOT_STRICT.fullmatch, used))
            if used - covered and is_strict != is_refused:
                covered |= used
                yield name, replace(earlier[name], strict=is_strict)


def _strict():
    for text in STRICT:
        yield text, Case(select(sort(T, "p"), out=text))
    for text in ("(/ x y)", RATIO, "(sqrt pos)", "(sqrt (abs f))", "(* f 2)"):
        yield f"key {text}", Case(select(aggregate(select(T, z=text), "z", _measure("count", None)), "out"))
        yield f"limit by {text}", Case(select(sort(T, text, "id", limit=3), "id"))
    for function in ("sum", "avg", "max", "var_samp", "quantile"):
        for arg in ("(/ x y)", "f"):
            yield f"{function} {arg}", Case(aggregate(T, "g", _measure(function, arg)))
    for rows in plan_cases.SIZES:
        plan = select(sort(T, "p"), ratio="(/ x y)", root="(sqrt pos)", rounded="(round (sqrt pos) 2)")
        yield f"cells, {rows} rows", Case(plan, rows)
    yield "min beside infinity", Case(aggregate(T, "g", _measure("min", RATIO)))
    yield "sum beside infinity", Case(aggregate(T, "g", _measure("sum", "(case (> x 99) +inf price)")))
    yield "max of a product", Case(aggregate(T, "g", _measure("max", "(* x y)")))
    yield "sum distinct", Case(aggregate(T, "g", _measure("sum", "(sqrt pos)", distinct=True)))
    yield "union", Case(op.Union(inputs=(select(T, out=RATIO), select(T, "price"))))
    keys = op.SortKey(expr=expr("g")), op.SortKey(expr=expr("id"), breaks_ties=True)
    seed = aggregate(T, "", _measure("count", None))
    low, high = (op.Union(inputs=tuple(select(seed, **{name: digit}) for digit in "012")) for name in "ij")
    yield "range", Case(select(select(product(low, high), n="(* (+ i (* j 3)) 2)"), out="(* n n)"))
    yield "tie breaks", Case(select(op.Sort(input=T, keys=keys, limit=2), "id x"))
    for encoding, packed in plan_cases.ENCODINGS.items():
        labels = op.Union(inputs=(select(T, out="(case a 'yes' 'no')"), select(T, "s")))
        yield f"{encoding} labels", Case(labels, packed=packed)
    yield "mixed encodings", Case(select(T, out="(= s r)"), packed=("s",))


def _conditions():
    guard = select(where(aggregate(T, "", _measure("count", None)), "(checked (> out 2) true)"))
    right = op.Scan(table="u")
    for name, plan in {
        "in branches": select(T, out="(case (= k 1) 0 (= k 2) (checked (> k 1) x) (checked (> k 1) x))"),
        "of an unread column": select(select(T, "id", out="(checked (> k 0) x)"), "id"),
        "of a guard": with_guards(select(sort(aggregate(T, "g", _measure("sum")), "g"), "g out"), [guard]),
        "above a limit": product(sort(select(T, "id x"), "id", limit=3), guard),
        "of a join": select(joined(T, right, expr("(= (checked (> k 0) k) j)")), "id v"),
        "on floats": select(T, out="(checked (> (sqrt k) 0.5) x)"),
    }.items():
        yield name, Case(plan, right=RIGHT["partial"])


def _scans():
    def sums(keys, rows=T):
        return aggregate(rows, keys, _measure("sum"))

    def hidden(key):
        return aggregate(sums("z", select(T, "x", z=key)), "", _measure("max", "out"))

    for name, plan in {
        "hidden groups": hidden("g"),
        **{f"{count} hidden groups": hidden(f"(% id {count})") for count in (100, 1000, 4999)},
        "output groups": aggregate(T, "g a", _measure("avg")),
        "many output groups": sums("id"),
        "moved filter": select(where(select(sums("g"), "g out"), "(and (not (is_null g)) (< g 3))"), "g out"),
        "unmoved filter": where(sums("g"), "(< (* g g) 9)"),
        "filter of totals": where(sums("g"), "(> out 0)"),
        "filter above a condition": where(select(sums("k"), "out", k="(checked (> k 0) k)"), "(< k 3)"),
        "by position": sums("g", where(T, "(> p 2)")),
        "window": _window("g", _measure("avg")),
        "zero total": aggregate(T, "g", _measure("sum", "0")),
        **{
            f"quantile {fraction}": aggregate(T, "g", _measure("quantile", fraction=fraction))
            for fraction in ("0.5", "0.25", "1")
        },
        **{
            f"quantile {arg}": aggregate(T, "", _measure("quantile", arg)) for arg in ("(/ x y)", "f", "wide")
        },
        **{name: aggregate(T, "g", _measure(name)) for name in ("max", "var_samp", "first")},
        "count distinct": aggregate(T, "g", _measure("count", distinct=True)),
    }.items():
        yield name, Case(plan, MANY)
    by_label = select(sort(sums("s g"), "s", "g"), "s g out")
    yield "published labels", Case(by_label, MANY, packed=PACKED, published=True)
    yield "published hashed labels", Case(by_label, MANY, published=True)
    yield "published totals", Case(select(sort(sums("g"), "out", "(neg g)"), "g out"), MANY, published=True)
    yield "weighted quantile", Case(aggregate(T, "g", _measure("quantile")), 70_000)
    yield "5000 hidden groups", Case(hidden("(% id 5000)"), 70_000)

    rows = where(T, "(and (> y 1) (< x 60) (!= k 2) (< byte 100))")
    totals = aggregate(rows, "g", _measure("sum", "(* id y)"), measure("avg", expr("price"), "mean"))
    for scans in ("none", "groups"):
        yield scans, Case(totals, 9000, scans=scans)
    yield "combinations", Case(totals, 9000)
    products = aggregate(rows, "g", _measure("sum", "(* id u2)"), measure("sum", expr("id"), "ids"))
    yield "combinations with products", Case(products, 9000)
    yield "wide combinations", Case(aggregate(rows, "g s", _measure("avg", "(* f pos)")), 9000)
    both = where(
        rows,
        "(and (> u1 1) (< u1 90) (!= u1 7) (!= u1 (* y k)) (> u2 3) (< u2 400) (!= u2 9) (> (+ u2 k) 5))",
    )
    yield "two tables of combinations", Case(sums("g", both), 140_000)


def _fit(family="linear", covariance="classical", *, rows=48, **fields):
    """Expressions are given as text."""
    fields = {"target": "(% id 7)", "features": "1; y; price"} | fields
    for name, text in fields.items():
        if isinstance(text, str):
            is_list = name in ("features", "factors", "instruments")
            fields[name] = (*map(expr, split(text)),) if is_list else expr(text)
    outputs = [op.Estimate(name=name, quantity=name) for name in ("term", "coefficient", "standard_error")]
    outputs += [op.Estimate(name="covariance", quantity="covariance", term=0)]
    outputs += [op.Estimate(name=name, quantity=name) for name in fields.pop("quantities", ())]
    return Case(
        op.Regress(input=T, family=family, covariance=covariance, outputs=(*outputs,), **fields), rows
    )


def _moments():
    more = {"quantities": ("residual_squares", "degrees_of_freedom")}
    stages = {"instruments": "x; (% id 5)", "endogenous": (1,)}
    yield "linear", _fit(**more)
    yield "linear HC1", _fit(covariance="HC1", weight="k")
    yield "linear HC3", _fit(covariance="HC3", features="1; y", weight="k", **more)
    yield (
        "floats",
        _fit(covariance="HC0", target="(sqrt id)", features="1; f; single", weight="(sqrt pos)", **more),
    )
    yield "many terms", _fit(features="; ".join(f"(= (% u1 22) {level})" for level in range(22)))
    yield "many rows", _fit(covariance="cluster", cluster="u1", rows=17_000)
    yield "logit", _fit("logit", "cluster", target="(< (% id 7) 3)", cluster="k", offset="tenth")
    yield "wide terms", _fit("poisson", "HC0", features="1; f; (* id id)", rows=300)
    yield (
        "approximated terms",
        _fit("logit", target="(< (% id 7) 3)", features="1; (sqrt id); (* f pos)", rows=300),
    )
    yield "unweighted factor", _fit(features="y; (ln pos)", factors="k")
    yield "wide products", _fit(features="1; (* (* x y) (* k k)); (/ wide 1000000000000000000000000)")
    fit = _fit(features="1; y")
    stacked = op.Union(inputs=(select(fit.plan, "coefficient"), select(fit.plan, "standard_error")))
    largest = aggregate(stacked, "", _measure("max", "coefficient"))
    yield "derived columns", replace(fit, plan=select(largest, twice="(* out 2)", odds="(exp out)"))
    yield "p-values", _fit(features="1; y", quantities=("normal_p_value",))
    yield "poisson", _fit("poisson", offset="(ln pos)", **more)
    yield "one factor", _fit(features="y; (ln pos)", factors="k", weight="y", **more)
    yield (
        "centered effects",
        _fit(covariance="HC1", factors="g", centers_effects=True, uncorrected=("levels",)),
    )
    clusters = {"covariance": "cluster", "cluster": "k"}
    two_ways = {"features": "y; price", "factors": "k; (% id 5)"}
    yield "two factors", _fit(**two_ways, **clusters, tests_by_rows=True, **more)
    yield "two centered factors", _fit(factors="k; (% id 5)", centers_effects=True, weight="k", rows=MANY)
    yield "instruments", _fit(**stages, **more)
    yield (
        "instruments and effects",
        _fit(
            features="price; (ln pos)",
            factors="k",
            weight="k",
            uncorrected=("terms", "clusters"),
            **stages,
            **clusters,
        ),
    )


def cases():
    """By name. Every second new case has nulls."""
    groups = {"strict": _strict, "condition": _conditions, "scan": _scans, "moments": _moments}
    added = {
        f"{group} {name}": replace(case, strict=True, nullable=number % 2 == 1)
        for group, make in groups.items()
        for number, (name, case) in enumerate(make())
    }
    for name in ("moments linear HC1", "moments logit", "scan output groups"):  # As outside a method
        added[f"{name}, not strict"] = replace(added[name], strict=False)
    withheld = {f"{name}, withheld": replace(added[name], padded=True, withholds=True) for name in WITHHELD}
    return dict(_inherited()) | added | withheld
