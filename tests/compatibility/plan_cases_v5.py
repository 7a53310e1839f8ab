"""The plans that are pinned in version 5: its lean circuits, and a selection of the cases of version 4."""

from dataclasses import replace

from tests.circuits.statements.plans.building import U, by, joined, measure, window
from tests.compatibility import plan_cases_v4
from tests.compatibility.plan_cases import Case, T, expr, select, sort, split, where
from zkp_nb.formats.plan import operators as op

SIZES = (8, 300, 5000, 17_000, 70_000)
"""One for each form of the circuits. The prover takes version 5 above 4,096 rows, and shortcuts from 16,384."""

INHERITED = split("""
    condition of a join; scan groups; scan quantile f; scan published labels; scan wide combinations
    moments linear HC1; regress logit classical; matrix corr; predict floats; window quantile; window sum
    frame (1, 1) quantile; window lag 1 [] by p; window rank [] by p; limit tied reals; sort tied reals
    inner join foreign key; left join partial; full join partial; semi join repeated; anti join total
    shuffle RandomState test 3 train 4; exact (% (/ x y) 2); exact (round price 0); exact (greatest x price)
    float (log2 pos); float (< (+ inf 1) f); floating (= (+ tenth 0.2) 0.3); time (add_months time x)
    time (timezone 'Europe/Paris' time); packed (trim s); packed (like s '%a_b'), long; hashed (concat s '/' r)
""")

EXPRESSIONS = split("""
    (case (<= x 0) 1 (<= x 18) 2 (<= x 30) 3 4); (case (> x 18) 1 (< x 9) 2 (>= x 17) 3 4)
    (* (+ (* x y) 1) (- 2 (* x y))); (/ f pos); (!= (trim s) ''); (length (trim (split_part s '-' 2)))
    (upper (trim s)); (to_number (trim digits))
""")

AT_EVERY_SIZE = ("filter", "sort", "first rows", "part", "(/ f pos)")
"""These are also pinned without inline columns."""


def _first_rows(keys, *, descending=False):
    numbering = measure("row_number", order=by(expr("p"), descending=descending))
    return select(sort(where(window(T, map(expr, keys.split()), numbering), "(= m 1)"), "p"), "id x")


def _plans(rows):
    place = f"(shuffled p {rows} 7 0)"
    part = where(where(T, f"(>= {place} 2)"), f"(< {place} {rows - 2})")
    return {
        "filter": select(sort(where(T, "(> x 5)"), "p"), "id x"),
        "few rows": select(sort(where(T, "(= x 65)"), "p"), "id x"),
        "null test": select(sort(where(T, "(not (is_null x))"), "p"), "id x"),
        "sort": select(sort(T, "x", "p"), "id x"),
        "sort by a hidden key": select(sort(T, "x", "p"), "id"),
        "sort by floats": select(sort(T, "f", "p"), "id f"),
        "sort with ties": select(sort(T, "x"), "x"),
        "first rows": _first_rows("g"),
        "last rows": _first_rows("g", descending=True),
        "first rows of strings": _first_rows("g s"),
        "shuffle": select(sort(T, place), "id"),
        "part": select(sort(part, place), "id"),
        "part backward": select(op.Sort(input=part, keys=by(expr(place), descending=True)), "id"),
        **{text: select(sort(T, "p"), out=text) for text in EXPRESSIONS},
    }


def _joins():
    """The right table has more than 256 rows, and a key for each left row."""
    plan = select(sort(joined(T, U, expr("(= u2 j)")), "p", "q"), "id v")
    for name, keys in ("ascending", range(499)), ("descending", range(498, -1, -1)):
        for rows in SIZES[2], SIZES[-1]:
            yield (
                f"join of {name} keys, {rows} rows",
                Case(plan, rows, right={"j": [*keys], "v": [*range(499)]}),
            )


def _flags():
    for name, labels in ("one-hot flags", (1, 2, 3)), ("flags that miss a label", (1, 2)):
        plan = select(sort(T, "p"), **{f"is{label}": f"(= g {label})" for label in labels})
        yield name, Case(plan, SIZES[1])


def _ordered_balances():
    """Most rows of a large table remain."""
    rows = SIZES[-1]
    kept = sort(where(T, "(>= id 7)"), "p")
    for name, plan in (
        ("copied columns", select(kept, "id x s")),
        ("computed columns", select(kept, "id", total="(+ (+ (* 3 x) p) 1)", product="(* x y)")),
    ):
        yield f"ordered balance with {name}", Case(plan, rows)
    yield "ordered balance without inline columns", Case(select(kept, "id x"), rows, inlines=False)


def cases():
    """By name."""
    earlier = plan_cases_v4.cases()
    named = {name: replace(earlier[name], strict=False) for name in INHERITED}
    for name, plan in _plans(SIZES[0]).items():
        named[name] = Case(plan)
        named[f"{name}, nullable"] = Case(plan, nullable=True)
    for name in AT_EVERY_SIZE:
        named[f"{name}, without inline columns"] = replace(named[name], inlines=False)
        named |= {f"{name}, {rows} rows": Case(_plans(rows)[name], rows) for rows in SIZES[1:]}
    return named | dict(_joins()) | dict(_flags()) | dict(_ordered_balances())
