"""Bounds over several proven steps, as a trace states them."""

from __future__ import annotations

import json
from math import inf

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.circuits.freedom import UNLIMITED, Bound
from zkp_nb.cli import run
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.queries import Query
from zkp_nb.proving.project.strategies import RecalculatedPlan
from zkp_nb.views.traceview import trace_bundle

RAW = pd.DataFrame({"id": range(6), "k": [0, 1, 2] * 2, "x": [7, 2, 30, 5, 11, 3]})
LOGS = RAW.assign(z=np.log(RAW.x))
NAMES = pd.DataFrame({"k": [0, 1, 2], "code": [5, 6, 7]})


class Steps:
    """Proves tables from `logs`, whose column `z` is approximate."""

    def __init__(self, project):
        self.project = project
        project.commit(NAMES, "names")
        self.first = self.query("SELECT *, ln(x) AS z FROM t", LOGS, "logs", project.commit(RAW, "raw"))
        self.error = zkp.trace(self.first).came_from("logs").bounds["z"]

    def trace(self, *receipts):
        return zkp.trace([self.first, *receipts])

    def query(self, query, result, name, parent=None):
        parent = parent or self.project.dataset(LOGS)
        derivation, written = Query(query, {"t": parent.id}), Written.of_claims([query])
        return self.project.prove(result, name=name, parents=parent, derivation=derivation, written=written)


@pytest.fixture(scope="module")
def steps(tmp_path_factory):
    project = zkp.Project(tmp_path_factory.mktemp("bounds") / "project")
    with pytest.MonkeyPatch.context() as patched:
        # An honest prover would calculate `z` again in each step that tests it.
        patched.setattr(RecalculatedPlan, "propose", lambda *_: "")
        yield Steps(project)
    project.close()


def test_one_step_has_its_own_bound(steps):
    trace = steps.trace()
    answer = trace.came_from("logs")
    assert answer.bounds == trace.bounds(trace.table("logs").id) == {"z": steps.error}
    assert 0 < steps.error.worst < 1e-6
    assert answer.sentence.endswith(f"Over all steps, z is accurate to within {steps.error}.")
    assert trace.bounds(trace.table("raw").id) == {}


def test_a_sum_multiplies_the_error_and_a_named_source_cuts_it(steps):
    result = pd.DataFrame({"total": [(1000 * LOGS.z).sum()], "xs": [LOGS.x.sum()]})
    trace = steps.trace(steps.query("SELECT sum(1000 * z) AS total, sum(x) AS xs FROM t", result, "totals"))
    totals, logs = trace.table("totals").id, trace.table("logs").id
    own = trace.bounds(totals, logs).get("total", Bound(0))
    assert trace.bounds(totals).keys() == {"total"}
    assert trace.bounds(totals)["total"].worst == pytest.approx(
        6000 * steps.error.worst + own.worst, rel=1e-12
    )
    assert trace.came_from("totals", "logs").bounds == trace.bounds(totals, logs)
    assert trace.bounds(logs, logs) == {}
    assert trace.bounds(logs, totals) == dict.fromkeys(LOGS, UNLIMITED)


def test_every_view_says_that_no_bound_covers_a_comparison(steps, tmp_path, capsys):
    receipt = steps.query("SELECT id, z > 2 AS flag FROM t", LOGS[["id"]].assign(flag=LOGS.z > 2), "flags")
    trace = steps.trace(receipt)
    assert trace.came_from("flags").bounds == {"flag": UNLIMITED}
    assert trace.came_from("flags", "logs").bounds == {}
    assert all("No bound covers" in form for form in trace_bundle(trace).values())
    paths = [str(steps.first.save(tmp_path / "logs.zkp")), str(receipt.save(tmp_path / "flags.zkp"))]
    assert run(["trace", *paths]) == 0
    assert "No bound covers flag: it depends on approximate values" in capsys.readouterr().out
    assert run(["trace", "--json", *paths]) == 0
    bounds = json.loads(capsys.readouterr().out)["answers"][0]["bounds"]
    assert bounds == {"flag": {"absolute": None, "relative": 0, "worst": None}}


@pytest.mark.parametrize(
    ("change", "claim", "kind", "copies", "unlimited"),
    [
        (lambda df: df[df.k > 0], zkp.filter("k > 0"), "filter", ["z"], []),
        (lambda df: df.loc[df.k > 1, ["id", "z"]], zkp.filter("k > 1"), "filter", ["z"], []),
        (lambda df: df[df.z > 2], zkp.filter("z > 2"), "filter", [], [*LOGS]),
        (lambda df: df.assign(y=df.x + 1), zkp.derive(y="x + 1"), "derive", ["z"], []),
        (lambda df: df.rename(columns={"z": "w"}), zkp.derive(w="z"), "derive", ["w"], []),
        (lambda df: df.assign(x=df.x.clip(3, 9)), zkp.clip("x", 3, 9), "clip", ["z"], []),
        (lambda df: df.assign(z=df.z.clip(1, 2)), zkp.clip("z", 1, 2), "clip", [], ["z"]),
        (
            lambda df: df.assign(r=df.z.rank(method="min")),
            zkp.rank("z", into="r", method="min"),
            "rank",
            ["z"],
            ["r"],
        ),
        (
            lambda df: df.merge(NAMES, on="k", how="left"),
            zkp.left_join(NAMES, on="k"),
            "left-join",
            ["z"],
            [],
        ),
    ],
)
def test_catalogue_steps_keep_the_bounds_of_copies(steps, change, claim, kind, copies, unlimited):

    trace = steps.trace(steps.project.prove(change(LOGS), [claim], parents=LOGS))
    assert [step.kind for step in trace.results[0].steps] == [kind]
    expected = dict.fromkeys(copies, steps.error) | dict.fromkeys(unlimited, UNLIMITED)
    assert trace.came_from(trace.results[0].id).bounds == expected


@pytest.mark.parametrize(("key", "is_covered"), [("x", True), ("z", False)])
def test_the_first_rows_in_the_order_of_a_column(steps, key, is_covered):
    ranked = LOGS.sort_values(key, ascending=not is_covered)
    claims = [zkp.same_rows(), zkp.sorted_by(key, descending=is_covered), zkp.unique(key)]
    trace = steps.trace(
        steps.project.prove(ranked, claims, name=f"ranked_{key}", parents=LOGS),
        steps.project.prove(ranked.head(2), [zkp.slice(0, 2)], name=f"top_{key}", parents=ranked),
    )
    assert trace.table(f"top_{key}").grade == "proven"
    assert trace.came_from(f"ranked_{key}").bounds == {"z": steps.error}
    assert trace.came_from(f"top_{key}").bounds == (
        {"z": steps.error} if is_covered else dict.fromkeys(LOGS, UNLIMITED)
    )


@pytest.mark.parametrize("claims", [[zkp.rows_of()], []])
def test_picked_rows_and_asserted_steps_have_no_limit(steps, claims):
    frame = LOGS.iloc[[0, 3, 4]] if claims else LOGS.iloc[[1, 4]] ** 3 % 7
    trace = steps.trace(steps.project.prove(frame, claims, parents=LOGS))
    answer = trace.came_from(trace.results[0].id)
    assert {bound.worst for bound in answer.bounds.values()} == {inf}
    assert answer.bounds.keys() == {*LOGS}
    assert "No bound covers" not in answer.sentence, "the sentence gives the step's own weakness"
