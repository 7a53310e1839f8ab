"""A shuffle that a program holds only as a weighted sum: honest proofs, forged places, and the size of the program."""

from dataclasses import replace
from functools import partial

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import P, T, X, number, ordered, select, where
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.shortcut_forgeries_helpers import prove_regardless
from tests.circuits.statements.plans.shortcuts_helpers import stated
from tests.circuits.statements.plans.shuffles_helpers import FIRST_TWO, ROWS, SHUFFLE, stratified
from zkp_nb import _core
from zkp_nb.circuits.plans import constraint_compiler, constraints, shuffles
from zkp_nb.circuits.plans.shuffle_sums import SUMMED_SHUFFLES_FORMAT, shuffle_sums
from zkp_nb.circuits.programs import positional
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import ProofRejected, StatementError
from zkp_nb.formats.cells.encoding import FIELD_MODULUS
from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.standard


@pytest.fixture(autouse=True)
def blocks_of_two_rows(monkeypatch):
    monkeypatch.setattr(positional, "_LEAST_BITS", 1)


def first_two(rows, places=None):
    lies = {"_shuffle_table 0": places} if places else {}
    return FIRST_TWO, Forger(FIRST_TWO, ROWS, table(x=rows), lies, version=3, sums_shuffles=True)


def assert_both_reject(proofs):
    for verifier in "native", "reference":
        with pytest.raises(ProofRejected):
            verify_all(*proofs, verifier=verifier)


@pytest.mark.parametrize("claim", [partial(first_two, [12, 10]), partial(stratified, (2, 3), is_summed=True)])
def test_both_verifiers_accept_the_true_places(claim, monkeypatch):
    verify_all(*proven(*claim(), monkeypatch), verifier="both")


FORGERIES = {
    "other rows": partial(first_two, [13, 14], [2, 3, 4, 0, 1]),
    "exchanged within a block": partial(first_two, [12, 11], [2, 1, 0, 3, 4]),
    "exchanged at one offset of two blocks": partial(first_two, [10, 12], [0, 2, 1, 3, 4]),
    "a wrong place in the last block": partial(first_two, [12, 10], [1, 2, 0, 3, 3]),
    "false class sizes": partial(stratified, (3, 2), {"_shuffle_table 1": [4, 4, 1, 1, 1]}, is_summed=True),
}


@pytest.mark.parametrize("name", FORGERIES)
def test_both_verifiers_reject_forged_places(name, monkeypatch):
    plan, forger = FORGERIES[name]()
    assert forger.violated() == [constraints.Balance]
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    assert_both_reject(proven(plan, forger, monkeypatch))


def test_the_sum_of_forged_places_is_not_the_verifiers(monkeypatch):
    """The forger's own program holds, since it has the sum of the forged column."""
    places = [2, 3, 4, 0, 1]
    plan, forger = first_two([13, 14], places)
    programs = []

    def forged_sums(shuffle, witness_id, **options):
        true = shuffle_sums(shuffle, witness_id, **options)
        programs.append(true.sums)
        return true._replace(sums=(weighted_sum(places, true.weights),))

    monkeypatch.setattr(constraint_compiler, "shuffle_sums", forged_sums)
    key, context, statement, claims = proven(plan, forger, monkeypatch)
    verify_all(key, context, statement, claims, verifier="both")
    (true_sum,) = programs[-1]
    (claim,) = claims
    document = claim.program.document()
    (total,) = (each["value"] for each in document["sums"] if len(document["nodes"][each["value"]][-1]) > 60)
    document["nodes"][total] = ["c", str(true_sum)]
    assert_both_reject((key, context, statement, [claim._replace(program=document)]))


def weighted_sum(cells, weights):
    terms = (
        cell * pow(weights.rho, row // 2, FIELD_MODULUS) * pow(weights.gamma + row % 2, -1, FIELD_MODULUS)
        for row, cell in enumerate(cells)
    )
    return sum(terms) % FIELD_MODULUS


def test_the_weights_depend_on_the_witness_table_and_on_the_whole_shuffle():
    others = [
        Shuffle(6, 0),
        Shuffle(5, 1),
        Shuffle(5, 0, 1),
        Shuffle(5, 0, skip=1),
        Shuffle(5, 0, generator="default_rng"),
    ]
    weights = [shuffle_sums(shuffle, "a" * 64).weights for shuffle in (SHUFFLE, *others)]
    weights.append(shuffle_sums(SHUFFLE, "b" * 64).weights)
    assert len({number for pair in weights for number in pair}) == 2 * len(weights)
    assert shuffle_sums(SHUFFLE, "b" * 64).sums == (weighted_sum([1, 2, 0, 3, 4], weights[-1]),)


def sample_of(rows, newest_format):
    place = Shuffle(rows, 7).to_call(P)
    plan = select(ordered(where(T, "<", place, number(3)), place), X)
    source = replace(committed(pd.DataFrame({"x": range(rows)}), "t"), newest_format=newest_format)
    return stated(
        plan, source, committed(pd.DataFrame({"x": np.random.RandomState(7).permutation(rows)[:3]}), "s")
    )


def test_the_program_does_not_list_the_rows():
    statement, records = sample_of(3000, SUMMED_SHUFFLES_FORMAT)
    assert (statement.sums_shuffles, statement.format_version) == (True, 11)
    assert sum(len(program.to_json()) for program in statement.programs(records)) < 15_000


def test_a_table_of_one_row_is_summed(monkeypatch):
    plan = select(T, place=Shuffle(1, 0).to_call(P))
    claim = partial(Forger, plan, {"t": table(x=[5])}, version=3, sums_shuffles=True)
    verify_all(*proven(plan, claim(table(place=[0])), monkeypatch), verifier="both")
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    assert_both_reject(proven(plan, claim(table(place=[1]), {"_shuffle_table 0": [1]}), monkeypatch))


def test_an_older_server_gets_the_list_or_is_named_as_the_cause(monkeypatch):
    statement, _ = sample_of(30, 10)
    assert (statement.sums_shuffles, statement.format_version) == (False, 6)
    monkeypatch.setattr(shuffles, "MAX_LISTED_ROWS", 29)
    with pytest.raises(StatementError, match="Upgrade the server"):
        sample_of(30, 10)
    assert sample_of(30, 11)[0].sums_shuffles


@pytest.mark.parametrize("change", [{"version": 2}, {"plan": select(T, X).model_dump(mode="json")}])
def test_only_a_shuffle_of_version_3_is_summed(change):
    document = sample_of(30, 11)[0].document()
    with pytest.raises(StatementError, match="um"):
        parse(document | {"parameters": document["parameters"] | change})
