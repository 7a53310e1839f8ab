"""Under every choice of the prover, a random pipeline of version 5 has pandas' rows in pandas' order, and no others."""

from __future__ import annotations

import os
from random import Random
from unittest.mock import patch

import pyarrow as pa
import pytest

from tests.circuits.differential.choices import OPTIONS, covering_choices
from tests.circuits.differential.pipelines import Pipeline
from tests.circuits.differential.single_table import SingleTableProver
from zkp_nb.circuits.plans import circuit, lean_filters, ordering, placement
from zkp_nb.circuits.plans.circuit import LEAN
from zkp_nb.errors import StatementFalse
from zkp_nb.formats.plan.operators import tables_of

SEEDS = range(1000 if os.environ.get("ZKP_NB_DEEP") else 100)
SUBJECTS = [subject for subject in OPTIONS if subject not in ("arithmetic", "defaults")]
GADGETS = [
    (placement, "count_before"),
    (ordering, "next_row_terms"),
    (lean_filters, "is_first_of_key"),
    (lean_filters, "has_place_in"),
    (circuit, "multiply_out"),
]


def arrow_table(frame):
    return pa.Table.from_pandas(frame, preserve_index=False).replace_schema_metadata()


def prover_of(pipeline, choices):
    tables = {
        name: choices.input_table(name, arrow_table(pipeline.tables[name]))
        for name in tables_of(pipeline.plan)
    }
    return SingleTableProver(pipeline.plan, tables, LEAN, checks_witness=True)


def wrong_results(result, random):
    """The result without a row, and with two different rows exchanged."""
    if not len(result):
        return
    row, places = random.randrange(len(result)), [*range(len(result))]
    yield result.iloc[places[:row] + places[row + 1 :]]
    if others := [other for other in places if result.x.iloc[other] != result.x.iloc[row]]:
        other = random.choice(others)
        places[row], places[other] = other, row
        yield result.iloc[places]


@pytest.mark.slow("differential", one_in=75)
@pytest.mark.parametrize("seed", SEEDS)
def test_only_the_result_of_pandas_is_proven(seed):
    pipeline, random = Pipeline(seed), Random(seed)
    runs = covering_choices(seed, SUBJECTS, ())
    for choices in runs:
        with choices.in_effect():
            weaknesses = prover_of(pipeline, choices).claim(
                choices.output_table(arrow_table(pipeline.result))
            )
        assert not weaknesses, str(choices)
    for wrong in wrong_results(pipeline.result, random):
        choices = random.choice(runs)
        with choices.in_effect(), pytest.raises(StatementFalse):
            prover_of(pipeline, choices).claim(choices.output_table(arrow_table(wrong)))


@pytest.mark.slow("differential")
@pytest.mark.parametrize(("module", "name"), GADGETS, ids=[name for _, name in GADGETS])
def test_the_pipelines_reach_each_lean_gadget(module, name):
    (choices, *_) = covering_choices(0, SUBJECTS, ())
    with patch.object(module, name, wraps=getattr(module, name)) as gadget:
        for pipeline in map(Pipeline, SEEDS):
            prover_of(pipeline, choices).claim(choices.output_table(arrow_table(pipeline.result)))
            if gadget.call_count >= 5:
                return
    pytest.fail(f"Only {gadget.call_count} calls.")
