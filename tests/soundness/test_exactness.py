"""No two results that are further apart than their bounds are both exact, whatever the prover tries.

A draw is a small table and a query. The prover in `dishonest/` tries other results, both versions of `plan`, and other
public choices. What satisfies all constraints is graded by `Chain`, and compared with an independent evaluation.
"""

from __future__ import annotations

from collections import Counter

import pyarrow as pa
import pytest

import zkp_nb as zkp
from tests.conftest import DEEP
from tests.soundness.dishonest.draws import QUERIES
from tests.soundness.dishonest.exploring import Effort, Exploration
from zkp_nb.circuits.freedom import Bound, Cause
from zkp_nb.circuits.partitions.statement import Outline
from zkp_nb.circuits.plans import aggregates, output, statement
from zkp_nb.circuits.plans.floats import reals, relative, results
from zkp_nb.circuits.plans.floats.tolerances import TEN, require_small
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.formats.plan import positions, ties
from zkp_nb.table.streams import Stream

pytestmark = pytest.mark.slow("circuits")

QUICK = Effort(lies=2, options=6, deviations=10)
EFFORT = Effort(lies=4, options=24, deviations=200) if DEEP else QUICK
SEEDS = 28 if DEEP else 7

WEAKNESS = {
    "limit": Cause.TIES, "window": Cause.TIES, "pick": Cause.TIES, "decision": Cause.MARGIN,
    "value": Cause.TOLERANCE, "order": Cause.ORDER, "nested": Cause.TIES, "totals": Cause.TIES,
}  # fmt: skip
"""What each family of queries is meant to provoke."""


@pytest.mark.parametrize("family", QUERIES)
def test_exact_results_agree(family):
    draws = Counter()
    for seed in range(SEEDS):
        explored = Exploration(family, seed, EFFORT)
        assert next(explored.counterexamples(), None) is None, seed
        assert explored.accepted, f"nothing is accepted for {explored.drawn.query}"
        exact = [it for it in explored.accepted if not it.causes]
        causes = {cause for it in explored.accepted for cause in it.causes}
        causes |= {Cause.ORDER for it in exact if it.rows and not it.head}
        draws.update(exact=bool(exact), weak=WEAKNESS[family] in causes, refused=bool(explored.refused))
    assert min(draws["exact"], draws["weak"]) >= SEEDS / 4, draws
    assert draws["refused"] >= SEEDS * 3 / 4, draws


def _ignore_ties(patch):
    patch.setattr(statement, "tie_freedoms", lambda *_: ())


def _ignore_margins(patch):
    patch.setattr(statement, "margin_freedoms", lambda *_: ())


def _call_every_bound_small(patch):
    patch.setattr(Bound, "is_tight", True)


def _round_to_either_neighbour(patch):
    for module in (output, results):
        patch.setattr(module, "rounding_reach", lambda rows, unit: unit)


def _scale_tolerances_by_the_largest_value(patch):
    def require(deviation, rows, exponent, absolute):
        require_small(rows, deviation.excess, absolute + TEN**exponent * reals.magnitude(deviation.shown))

    patch.setattr(relative.Deviation, "require", require)


def _believe_choices_about_ties(patch):
    settle = Order.settle_ties

    def unproven(*args, **kwargs):
        settle(*args, **kwargs)

    patch.setattr(Order, "settle_ties", unproven)


def _pick_each_first_value_alone(patch):
    patch.setattr(aggregates, "reads_ties", lambda measure: False)


def _call_every_sort_total(patch):
    patch.setattr(statement, "has_total_order", lambda *_: True)


def _ignore_ties_in_sort_keys(patch):
    patch.setattr(statement, "ties_in_order", lambda *_: ())


def _pair_two_orders_of_equal_rows(patch):
    patch.setattr(
        ties, "are_distinct", lambda rows, keys, schemas: positions.ties_are_equal(rows, keys, None, schemas)
    )


def _believe_claims_about_partitions(patch):
    patch.setattr(Outline, "_check_plan", lambda outline, claim, proof, parts: next(parts))


TWO, BEYOND = "two exact results", "a result beyond its stated bound"


@pytest.mark.parametrize(
    ("revert", "family", "kind"),
    [
        (_ignore_ties, "limit", TWO),
        (_ignore_ties, "window", TWO),
        (_ignore_ties, "pick", TWO),
        (_ignore_ties, "totals", TWO),
        (_ignore_margins, "decision", TWO),
        (_call_every_bound_small, "value", TWO),
        (_round_to_either_neighbour, "value", BEYOND),
        (_scale_tolerances_by_the_largest_value, "value", TWO),
        (_believe_choices_about_ties, "limit", TWO),
        (_believe_choices_about_ties, "window", TWO),
        (_believe_choices_about_ties, "pick", TWO),
        (_believe_choices_about_ties, "order", "two exact first rows"),
        (_pick_each_first_value_alone, "pick", BEYOND),
        (_call_every_sort_total, "order", "two exact first rows"),
        (_ignore_ties_in_sort_keys, "order", "two exact first rows"),
        (_pair_two_orders_of_equal_rows, "nested", TWO),
        (_believe_claims_about_partitions, "totals", TWO),
    ],
    ids=lambda value: getattr(value, "__name__", value).strip("_"),
)
def test_the_search_finds_a_reverted_fix(monkeypatch, revert, family, kind):
    revert(monkeypatch)
    found = (it for seed in range(42) for it in Exploration(family, seed, QUICK).counterexamples())
    assert any(it.kind == kind for it in found)


@pytest.mark.parametrize(
    ("order", "winners", "is_exact"), [("count(*)", [1, 2], False), ("count(*) DESC", [3], True)]
)
def test_real_proofs_over_partitions_have_that_grade(project, order, winners, is_exact):
    table = project.commit(Stream(pa.table({"k": [3, 1, 3, 2]}), partition_rows=2), "t")
    claim = zkp.query(f"SELECT k FROM t GROUP BY k ORDER BY {order} LIMIT 1")
    for winner in winners:
        receipt = project.prove(pa.table({"k": [winner]}), [claim], name="result", parents=table)
        verdict = zkp.verify(receipt.to_bytes())
        assert (receipt.file.entry.statement["kind"], verdict.ok) == ("partitioned", True)
        assert verdict.exact is receipt.exact is is_exact
