"""Formulas that would pass a few rows' values through an output rule, each beside a harmless one."""

from contextlib import nullcontext

import pandas as pd
import pytest

from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.stories.methods.assembly.output_rules import check_rule

FRAME = pd.DataFrame(
    {"id": range(20), "x": range(50, 70), "k": [3] + [1, 2] * 9 + [1], "hours": [20] + [40] * 19}
)
MASKED = "CASE WHEN id = 7 THEN x ELSE 0 END"


def check(query, rule, reason):
    method = Method(
        name="m",
        sources={"t": MethodSource(columns=dict.fromkeys(FRAME, "number"))},
        outputs={"out": Template(plan=plan_of(query, {"t": [*FRAME]}))},
        rule=OutputRule.read(rule),
    )
    with pytest.raises(OutputRuleError, match=reason) if reason else nullcontext():
        check_rule(method, bind_frames({"t": FRAME}))


def counts_by(key, rows="t"):
    return f"SELECT {key} AS g, CASE WHEN count(*) > 2 THEN count(*) END AS n FROM {rows} GROUP BY 1"


@pytest.mark.parametrize(
    ("key", "rows", "is_safe"),
    [
        (MASKED, "t", False),
        ("x * CASE WHEN id = 7 THEN 1 ELSE 0 END + 1", "t", False),
        ("greatest(x, 68)", "t", False),
        ("abs(x - 68) + x", "t WHERE id = 19", False),
        ("y", f"(SELECT DISTINCT id, {MASKED} AS y FROM t)", False),
        ("k", f"(SELECT DISTINCT id, k, {MASKED} AS y FROM t)", True),
        ("CASE WHEN k = 2 THEN 1 ELSE k END", "t", True),
        ("CASE WHEN x > 68 THEN 1 ELSE 0 END", "t", True),
        ("floor(least(x, 68) / 17)", "t", True),
        ("x - x % 17", "t", True),
    ],
)
def test_a_label_cannot_be_the_value_of_one_row(key, rows, is_safe):
    check(counts_by(key, rows), "threshold=2", "" if is_safe else "singles out")


def test_a_filter_for_one_row_cannot_show_its_category():
    check(counts_by("k", "t WHERE id = 7"), "threshold=2", "singles out")


def test_only_drop_small_hides_that_a_small_group_exists():
    check(counts_by("k", "t WHERE id < 3"), "threshold=2", "")
    check(counts_by("k", "t WHERE id < 3"), "threshold=2,drop_small", "singles out")


@pytest.mark.parametrize(
    ("figures", "unsafe", "safe"),
    [
        ("sum(x), sum(x * {})", "hours", "k"),
        ("count(*), sum(round(x / {}))", "46", "40"),
        ("count(*), count(DISTINCT greatest(id, {}))", "1", "9"),
        ("avg(CASE WHEN id > {0} THEN x END), avg(CASE WHEN id > {0} THEN x ELSE 0 END)", "0", "9"),
    ],
)
def test_a_formula_cannot_differ_from_another_figure_in_a_few_rows(figures, unsafe, safe):
    check(f"SELECT {figures.format(unsafe)} FROM t", "threshold=2", "overlap")
    check(f"SELECT {figures.format(safe)} FROM t", "threshold=2", "")


def test_means_of_the_parts_of_a_sum_tell_its_count():
    check("SELECT sum(x + k), avg(x), avg(k) FROM t", "threshold=2,base=5", "exact count")
    check("SELECT sum(x + k), avg(id) FROM t", "threshold=2,base=5", "")
