"""The function `shuffled`: equal to numpy's shuffle, within its limits, and binding for the prover."""

import numpy as np
import pandas as pd
import pytest
from sklearn.model_selection import RepeatedStratifiedKFold, StratifiedShuffleSplit

from tests.circuits.statements.plans.building import K, P, T, X, number, ordered, select
from tests.circuits.statements.plans.checking import check
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.shuffles_helpers import FIRST_TWO, ROWS, SHUFFLE, stratified
from zkp_nb.circuits.plans import output
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero
from zkp_nb.circuits.programs import families
from zkp_nb.errors import StatementFalse, ZkpError
from zkp_nb.formats.plan.expressions import Literal, Unsupported, call
from zkp_nb.formats.plan.shuffles import MAX_DRAWN, MAX_ROWS, Shuffle, check_limits
from zkp_nb.verification.verifiers import verify_all

BY_KEY = select(ordered(T, P), place=SHUFFLE.to_call(K))


@pytest.mark.parametrize("seed", [0, 1, 42, 2**31, 2**32 - 1])
def test_the_places_are_those_of_numpy(seed):
    for rows in (1, 2, 3, 8, 9, 255, 256, 257, 1500):
        generator = np.random.RandomState(seed)
        for draw in range(3):
            assert (
                list(Shuffle(rows, seed, draw).inverse_permutation())
                == np.argsort(generator.permutation(rows)).tolist()
            )


@pytest.mark.parametrize(
    "shuffles",
    [
        [Shuffle(0, 1)],
        [Shuffle(5, 2**32)],
        [Shuffle(MAX_ROWS + 1, 1)],
        [Shuffle(MAX_ROWS, 1), Shuffle(1, 2)],
        [Shuffle(1024, 1, MAX_DRAWN // 1024)],
        [Shuffle(1, 1, 10**6)],
        [Shuffle(1, 1, skip=MAX_DRAWN)],
        [Shuffle(202, 1, folds=2, classes=(2,) * 101)],
    ],
)
def test_the_work_of_the_verifier_is_limited(shuffles):
    check_limits(Shuffle(MAX_ROWS, 2**32 - 1, MAX_DRAWN // MAX_ROWS - 1))
    with pytest.raises(Unsupported):
        check_limits(*shuffles)


@pytest.mark.parametrize(
    "args",
    [(P,), (P, number(5)), (P, number(5), X), (P, number(5), number(-1)), (P, number(5), number("0.5")),
     (P, number(10**9), number(0)), (P, number(2**18 + 1), number(0)), (call("/", P, number(2)), number(5), number(0))],
)  # fmt: skip
def test_malformed_calls_are_refused(args):
    with pytest.raises(Unsupported):
        Forger(select(T, x=call("shuffled", *args)), ROWS, ROWS["t"], version=2)


def test_version_1_has_no_shuffle():
    with pytest.raises(Unsupported, match="'shuffled' is not supported"):
        Forger(FIRST_TWO, ROWS, table(x=[12, 10]))


@pytest.mark.parametrize(
    ("false", "lies", "kind"),
    [
        ([13, 14], {"_shuffle_table 0": [2, 3, 4, 0, 1]}, Balance),
        ([10, 12], {"_shuffle_table 0": {0: 0, 2: 1}}, Balance),
        ([12, 10, 14], {"is_nonnegative 0": {4: 0}}, Nonnegative),
    ],
    ids=["other_rows", "other_order", "row_let_in"],
)
def test_forged_draws(false, lies, kind):
    assert Forger(FIRST_TWO, ROWS, table(x=[12, 10]), version=2).violated() == []
    assert kind in Forger(FIRST_TWO, ROWS, table(x=false), lies, version=2).violated()


@pytest.mark.parametrize(
    ("false", "rows", "kind"), [([12, 11], [2, 1], Balance), ([10, 12], [0, 2], Nonnegative)]
)
def test_honest_places_allow_no_other_row_or_order(false, rows, kind, monkeypatch):
    monkeypatch.setattr(output, "_match_rows", lambda *_: np.array(rows))
    assert kind in Forger(FIRST_TWO, ROWS, table(x=false), version=2).violated()


def test_other_places_break_only_the_public_list():
    forger = Forger(FIRST_TWO, ROWS, table(x=[13, 14]), {"_shuffle_table 0": [2, 3, 4, 0, 1]}, version=2)
    assert forger.violated() == forger.violated(with_output=False) == [Balance]


def test_positions_that_are_looked_up():
    keys = {"t": table(k=[4, 0, 2])}
    honest = Forger(BY_KEY, keys, table(place=[4, 1, 0]), version=2)
    assert honest.violated() == []
    copy = next(name for name in honest.columns_by_name if name.startswith("copy_terms"))
    assert Forger(BY_KEY, keys, table(place=[3, 1, 0]), {copy: {0: 3}}, version=2).violated() == [Balance]
    assert Zero in Forger(BY_KEY, {"t": table(k=[4, None, 2])}, table(place=[4, 1, 0]), version=2).violated()
    for key in (5, -1):
        with pytest.raises(StatementFalse):
            check(BY_KEY, {"t": pd.DataFrame({"k": [key]})}, pd.DataFrame({"place": [0]}))


@pytest.mark.parametrize("verifier", ["native", "reference"])
def test_both_verifiers_accept_a_proof_and_only_for_its_seed(verifier, monkeypatch):
    forger = Forger(FIRST_TWO, ROWS, table(x=[12, 10]), version=2)
    key, context, statement, claims = proven(FIRST_TWO, forger, monkeypatch)
    verify_all(key, context, statement, claims, verifier=verifier)
    forged = Forger(FIRST_TWO, ROWS, table(x=[13, 14]), {"_shuffle_table 0": [2, 3, 4, 0, 1]}, version=2)
    with pytest.raises(ZkpError):
        verify_all(*proven(FIRST_TWO, forged, monkeypatch), verifier=verifier)


@pytest.mark.parametrize("verifier", ["native", "reference"])
def test_every_piece_of_a_long_list_binds(verifier, monkeypatch):
    monkeypatch.setattr(families, "_MAX_LIST", 2)
    rows = {"t": table(x=[20, 21, 22, 23, 24])}
    honest = proven(FIRST_TWO, Forger(FIRST_TWO, rows, table(x=[22, 20]), version=2), monkeypatch)
    verify_all(*honest, verifier=verifier)
    last_swapped = Forger(
        FIRST_TWO, rows, table(x=[22, 20]), {"_shuffle_table 0": [1, 2, 0, 4, 3]}, version=2
    )
    with pytest.raises(ZkpError):
        verify_all(*proven(FIRST_TWO, last_swapped, monkeypatch), verifier=verifier)


def test_a_malformed_call_that_nothing_reads_is_refused():
    plan = select(select(T, X, unread=call("shuffled", P, X, X)), X)
    with pytest.raises(Unsupported):
        Forger(plan, ROWS, ROWS["t"], version=2)


def order_of(shuffle):
    return np.argsort(shuffle.inverse_permutation()).tolist()


@pytest.mark.parametrize("seed", [0, 42, 2**32 - 1])
def test_the_draws_are_those_of_default_rng(seed):
    for rows, size in [
        (1, 1),
        (2, 2),
        (9, 4),
        (257, 257),
        (10_000, 300),
        (10_001, 200),
        (10_001, 201),
        (10_001, 10_001),
    ]:
        permuting, choosing = np.random.default_rng(seed), np.random.default_rng(seed)
        for draw in range(2):
            shuffle = Shuffle(rows, seed, draw, "default_rng")
            assert order_of(shuffle) == permuting.permutation(rows).tolist()
            assert (
                order_of(shuffle._replace(choice=size))[:size] == choosing.choice(rows, size, False).tolist()
            )


@pytest.mark.parametrize("seed", range(20))
def test_stratified_draws_are_those_of_scikit_learn(seed):
    classes = tuple(np.random.default_rng(seed).choice([5, 5, 10, 15, 49], 2 + seed % 5).tolist())
    labels, rows = np.repeat(range(len(classes)), classes), sum(classes)
    test, train = rows // 3, rows - rows // 3 - seed % 3
    splits = StratifiedShuffleSplit(3, test_size=test, train_size=train, random_state=seed).split(
        labels, labels
    )
    for draw, (kept, held) in enumerate(splits):
        shuffle = Shuffle(rows, seed, draw, test=test, train=train, classes=classes)
        assert order_of(shuffle)[: test + train] == [*held, *kept]
    folds = RepeatedStratifiedKFold(n_splits=4, n_repeats=2, random_state=seed).split(labels, labels)
    orders = [
        row for draw in range(2) for row in order_of(Shuffle(rows, seed, draw, folds=4, classes=classes))
    ]
    assert orders == [row for _, held in folds for row in held]


@pytest.mark.parametrize(
    "recipe",
    ["", "RandomState", "unshuffled", "RandomState choice 2", "default_rng choice 6", "default_rng skip 01",
     "RandomState folds 2", "RandomState classes 2 3", "RandomState folds 2 classes 5",
     "RandomState folds 2 classes 2 2",
     "RandomState test 3 train 3 classes 2 3", "RandomState test 2 train 3 folds 2 classes 2 3"],
)  # fmt: skip
@pytest.mark.parametrize("rank", [(), (P,)])
def test_malformed_recipes_are_refused(recipe, rank):
    with pytest.raises(Unsupported):
        Shuffle.of(number(5), number(0), number(0), Literal(type="string", value=recipe), *rank)


def test_a_recipe_binds_and_needs_version_3():
    shuffle = Shuffle(5, 0, generator="default_rng", skip=3)
    plan, honest = (
        select(ordered(T, P), place=shuffle.to_call(P)),
        table(place=list(shuffle.inverse_permutation())),
    )
    assert Forger(plan, ROWS, honest, version=3).violated() == []
    other = list(shuffle.inverse_permutation())[::-1]
    assert Forger(plan, ROWS, table(place=other), {"_shuffle_table 0": other}, version=3).violated() == [
        Balance
    ]
    with pytest.raises(Unsupported, match="version 3"):
        Forger(plan, ROWS, honest, version=2)


@pytest.mark.parametrize("classes", [(3, 2), (2, 2, 1), (2, 4), (2, 3, 2)])
def test_false_class_sizes_have_no_witness(classes):
    assert stratified((2, 3))[1].violated() == []
    assert stratified(classes)[1].violated() == [Zero]
    true_ranks = dict(enumerate([4, 4, 1, 1, 1]))
    assert stratified(classes, {"_shuffle_table 1": true_ranks})[1].violated() == [Balance]


@pytest.mark.parametrize("verifier", ["native", "reference"])
def test_both_verifiers_check_class_sizes(verifier, monkeypatch):
    verify_all(*proven(*stratified((2, 3)), monkeypatch), verifier=verifier)
    forged = stratified((3, 2), {"_shuffle_table 1": [4, 4, 1, 1, 1]})
    with pytest.raises(ZkpError):
        verify_all(*proven(*forged, monkeypatch), verifier=verifier)
