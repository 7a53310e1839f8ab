"""Plans that read the same have the same result."""

import re
from contextlib import suppress
from itertools import count

import pandas as pd
import pytest

from tests.stories.methods.explanation.conftest import SCHEMAS, method_of, query_plan, select, text_of
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Call, Column, Literal, call, distinct_nodes, rewrite
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate_plan

STAFF = pd.DataFrame(
    {
        "sex": ["M", "F", "F", None, "M", "F", "X", "M", "F"],
        "team": [2, 1, None, 1, 3, 2, 2, 1, 1],
        "pay": [30, 10, 25, 7, None, 10, None, 1, 0],
        "hours": [1, 4, 0, 3, 2, None, 8, 5, 6],
    }
).convert_dtypes()
TEAMS = pd.DataFrame({"team": [1, 1, 2, 4, None], "size": [5, 1, None, 2, 3]}).convert_dtypes()
FUNCTIONS = [
    ["=", "!=", "not_distinct", ">"], [">", ">=", "<", "<="], ["+", "-", "*", "/"], ["and", "or"],
    ["round", "round_even"], ["count", "sum", "avg", "min", "max"], ["row_number", "rank", "dense_rank"],
    ["first", "last"],
]  # fmt: skip
GROUPS = "(SELECT sex, avg(pay) AS m, count(*) AS n FROM staff GROUP BY sex HAVING sex IS NOT NULL)"
PAY, HOURS, ROW = (Column(name=name) for name in ("pay", "hours", "row"))
ZERO = Literal(type="number", value="0")
NUMBERED = op.Scan(table="staff", position="row")
ORDER = (op.SortKey(expr=PAY), op.SortKey(expr=ROW, breaks_ties=True))
WINDOWS = (
    op.Measure(name="a", function="row_number", order=ORDER),
    op.Measure(name="b", function="sum", arg=HOURS, order=ORDER, frame=(1, 0)),
    op.Measure(name="c", function="lag", arg=HOURS, order=ORDER, offset=1),
)
PLANS = {
    "lookup": f"SELECT max(CASE WHEN sex = 'F' THEN m END) AS a, max(CASE WHEN sex = 'F' THEN n END) AS b, "
    f"count(CASE WHEN sex = 'F' THEN 1 END) > 0 AS c FROM {GROUPS}",
    "nulls": "SELECT pay FROM staff WHERE NOT coalesce(pay IN (10), FALSE) AND coalesce(hours > 1, FALSE)",
    "choice": "SELECT pay FROM staff WHERE CASE WHEN pay > 1 THEN hours < 4 OR team = 2 ELSE team = 2 END",
    "counts": "SELECT coalesce(sum(CASE WHEN pay > 7 THEN 1 ELSE 0 END), 0) AS n, "
    "round(avg(CASE WHEN hours > 1 THEN 1 ELSE 0 END), 1) AS f, median(pay) AS m FROM staff WHERE sex = 'F'",
    "groups": f"SELECT sex, m / max(m) OVER () AS r FROM {GROUPS} ORDER BY sex",
    "join": "SELECT s.team, one, size FROM staff s LEFT JOIN "
    "(SELECT team, 1 AS one, coalesce(size, 0) AS size FROM teams) t ON s.team = t.team",
    "self join": "SELECT a.pay - b.pay AS d FROM staff a JOIN staff b ON a.team = b.hours",
    "one row": "SELECT pay FROM staff JOIN (SELECT max(size) AS m FROM teams) ON pay > m",
    "stack": "SELECT v FROM (SELECT 0 AS p, max(pay) AS v FROM staff UNION ALL SELECT 1, min(size) FROM teams) "
    "ORDER BY p",
    "ties": select(op.Sort(input=NUMBERED, keys=ORDER, limit=4), hours=HOURS),
    "windows": select(
        op.Window(input=NUMBERED, partition=(Column(name="sex"),), measures=WINDOWS),
        **{name: Column(name=name) for name in "abc"},
    ),
    "condition": select(
        NUMBERED, x=call("case", call(">", PAY, ZERO), call("checked", call(">=", PAY, ZERO), HOURS), NULL)
    ),
}  # fmt: skip


def changes_of(node, columns):
    """Yields nodes that differ from this one in one place."""
    for field, value in node:
        options = []
        if isinstance(value, bool):
            options = [not value] if getattr(node, "arg", True) else []
        elif isinstance(value, int):
            options = [value + 1] if value or isinstance(node, op.Sort) else []
        elif field == "function" and getattr(node, "arg", True) is None and value == "count":
            continue
        elif field == "function":
            options = [other for family in FUNCTIONS if value in family for other in family]
        elif field == "how":
            options = ["inner", "left", "right", "full", "semi", "anti"]
        elif field == "frame":
            options = [(2, 0), (1, 1), (None, 0), (None, None)] if value[0] else []
        elif field == "fraction":
            options = ["0.25"] if value else []
        elif field in ("args", "keys", "order", "inputs", "partition"):
            options = [
                value[::-1],
                *[value[:-1]] * (field == "partition" or (field in "keys order" and len(value) > 1)),
            ]
        yield from (node.model_copy(update={field: option}) for option in options if option != value)
    match node:
        case Literal():
            values = {"number": ["0", "1", "2"], "bool": ["true", "false"], "string": ["M"], "null": []}[
                node.type
            ]
            yield from (NULL, ZERO, *(Literal(type=node.type, value=value) for value in values))
        case Column():
            yield from (*columns, call("coalesce", node, ZERO))
        case Call():
            yield from node.args
        case op.Filter() | op.Sort():
            yield node.input


def mutants_of(plan):
    nodes = [*distinct_nodes([plan])]
    columns = [node for node in nodes if isinstance(node, Column)]
    for node in nodes:
        for changed in changes_of(node, columns):
            yield rewrite(plan, lambda part: part, {node: changed})


def without_names(text):
    """A difference must show in the definitions, since names mean nothing."""
    numbers, counter = {}, count()
    return re.sub(r"\[\w+\]", lambda name: str(numbers.setdefault(name[0], [next(counter)])), text)


def outcome_of(plan, tables):
    try:
        result = evaluate_plan(plan, tables)
    except ConditionFailed:
        return "no result"
    places = [sorted({*result.ranks}).index(rank) for rank in result.ranks]
    rows = ([float(cell) if isinstance(cell, int) else cell for cell in row] for row in result.rows)
    return repr(sorted(zip(places, map(repr, rows), strict=True)))


@pytest.fixture(scope="module")
def datasets():
    return [bind_frames({"staff": staff, "teams": TEAMS}) for staff in (STAFF, STAFF.iloc[[0, 3, 4]])]


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize("name", PLANS)
def test_a_changed_result_changes_the_text(name, datasets):
    plan = query_plan(PLANS[name]) if isinstance(PLANS[name], str) else PLANS[name]
    assert text_of(method_of(plan))
    assert outcome_of(plan, datasets[0]) != "no result"
    by_text = {}
    for mutant in dict.fromkeys([plan, *mutants_of(plan)]):
        try:
            op.names_of(mutant, SCHEMAS)
        except StatementError:
            continue
        if text := text_of(method_of(mutant)):
            by_text.setdefault(without_names(text), []).append(mutant)
    assert len(by_text) > 10
    for text, plans in by_text.items():
        for tables in datasets if len(plans) > 1 else ():
            outcomes = set()
            for mutant in plans:
                with suppress(StatementError):  # It mixes types.
                    outcomes.add(outcome_of(mutant, tables))
            assert len(outcomes) <= 1, text


ROWS = "SELECT pay, hours FROM staff WHERE"


@pytest.mark.parametrize(
    "queries",
    [
        (f"{ROWS} NOT coalesce(pay > 7, FALSE)", f"{ROWS} pay <= 7 OR pay IS NULL"),
        (f"{ROWS} NOT (pay < 10) AND NOT (hours = 4)", f"{ROWS} pay >= 10 AND hours != 4"),
        (
            f"SELECT max(CASE WHEN sex = 'F' THEN m END) AS a FROM {GROUPS}",
            "SELECT avg(CASE WHEN sex = 'F' THEN pay END) AS a FROM staff",
        ),
        (
            f"SELECT count(CASE WHEN sex = 'F' THEN 1 END) > 0 AS a FROM {GROUPS}",
            "SELECT coalesce(sum(CASE WHEN sex = 'F' THEN 1 ELSE 0 END), 0) != 0 AS a FROM staff",
        ),
    ],
)
def test_a_rewritten_plan_has_the_result_of_its_plain_form(queries, datasets):
    rewritten, plain = map(query_plan, queries)
    assert text_of(method_of(rewritten)) == text_of(method_of(plain)) != ""
    for tables in datasets:
        assert outcome_of(rewritten, tables) == outcome_of(plain, tables)
