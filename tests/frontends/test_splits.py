"""Splits and samples have the rows and the order that scikit-learn and pandas give them."""

# ruff: noqa: E501 - one case is one line

import pandas as pd
import polars as pl
import pytest

from tests.frontends.following import Followed
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.shuffles import Shuffle

IMPORTS = "from sklearn import model_selection as ms\nfrom sklearn.utils import shuffle\n"
FRAMES = {
    "t": pd.DataFrame(
        {"x": [row * 7 % 23 for row in range(23)], "y": range(23), "k": [*"cabbcacccabcbbaccacbcca"]}
    )
}

CASES = """
ms.train_test_split(t, t.y, random_state=3)[0]
ms.train_test_split(t.values, t.y, train_size=0.5, test_size=4, random_state=3)[2].to_frame()
ms.train_test_split(t, train_size=0.7, random_state=3)[1]
ms.train_test_split(t, test_size=0.3, shuffle=False)[1]
t.iloc[list(ms.KFold(4, shuffle=True, random_state=3).split(t))[2][0]]
t.iloc[list(ms.KFold(4).split(t))[3][1]]
t.iloc[list(ms.RepeatedKFold(n_splits=3, n_repeats=2, random_state=3).split(t))[4][1]]
t.iloc[list(ms.ShuffleSplit(3, random_state=3).split(t))[2][0]]
t.iloc[list(ms.TimeSeriesSplit(3, gap=1, max_train_size=6).split(t))[2][0]]
shuffle(t, t.y, random_state=3)[0]
t.sample(frac=0.5, random_state=3).sample(frac=1, random_state=None).sort_values("y")
t.sample(frac=0.5, random_state=3)
t.sample(frac=1, random_state=3).head(4)
np.random.seed(3); t.sample(5)
np.random.seed(3); a = t.sample(5); b = np.random.permutation(7); ms.train_test_split(t, t.y)[1]
np.random.seed(3); at = np.arange(len(t)); np.random.shuffle(at); t.iloc[at[:9]]
np.random.seed(3); at = list(range(len(t))); np.random.shuffle(at); t.iloc[at[9:]]
np.random.seed(3); at = np.random.permutation(len(t)); t.iloc[at[int(len(t) * 0.2):]]
np.random.seed(3); t.loc[np.random.choice(t.index, 6, replace=False)]
np.random.seed(3); t.reindex(np.random.permutation(t.index))
from numpy.random import default_rng; t.iloc[default_rng(3).permutation(t.shape[0])[-5:]]
rng = np.random.default_rng(3); [t.sample(5, random_state=rng) for _ in range(3)][2]
t.take(np.random.default_rng(3).choice(len(t), size=5, replace=False))
t.assign(x=np.random.default_rng(3).permutation(t.x))
t.iloc[list(ms.ShuffleSplit(3, random_state=np.random.RandomState(3)).split(t))[2][0]]
ms.train_test_split(t, stratify=t.k, random_state=3)[0]
high = t.x > 8; ms.train_test_split(t, high, stratify=high, train_size=9, test_size=5, random_state=3)[1]
t.iloc[list(ms.StratifiedShuffleSplit(3, test_size=0.3, random_state=3).split(t, t.k))[2][1]]
t.iloc[next(iter(ms.StratifiedShuffleSplit(3, test_size=0.3, random_state=3).split(t, 2 - t.x % 3)))[1]]
[t.iloc[test] for _, test in ms.StratifiedKFold(3, shuffle=True, random_state=3).split(t, t.x < 8)][1]
t.iloc[list(ms.StratifiedKFold(3).split(t, t.k))[1][0]]
t.iloc[list(ms.RepeatedStratifiedKFold(n_splits=3, n_repeats=2, random_state=3).split(t, t.k.values))[4][1]]
t.iloc[next(ms.GroupShuffleSplit(test_size=2, random_state=3).split(t, groups=t.x % 5))[1]]
t.iloc[list(ms.GroupShuffleSplit(3, train_size=0.5, test_size=0.25, random_state=3).split(t.x, groups=t.y // 2))[2][0]]
t.iloc[list(ms.GroupKFold(3, shuffle=True, random_state=3).split(t, t.k, t.x.to_numpy() % 7))[1][0]]
t.iloc[list(ms.LeaveOneOut().split(t))[5][0]]
t.iloc[list(ms.LeavePOut(3).split(t))[300][1]]
t.iloc[list(ms.LeavePGroupsOut(2).split(t, groups=t.x % 5))[2][0]]
t.iloc[next(ms.PredefinedSplit(t.x % 2 - 1).split())[1]]
t.iloc[next(ms.PredefinedSplit(t.x % 2 - 2).split())[0]]
a, b = ms.train_test_split(t.k, random_state=3); ms.train_test_split(a, stratify=a, random_state=4)[1].to_frame()
a = t.iloc[next(ms.GroupShuffleSplit(random_state=3).split(t, groups=t.x % 7))[0]]; ms.train_test_split(a, random_state=4)[0]
"""


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("code", CASES.strip().split("\n"))
def test_the_plan_gives_the_real_rows_in_their_order(code):
    plan = Followed(IMPORTS + code, FRAMES).fit().planned.plan
    assert top_sort(plan)
    assert tables_of(plan) == ("t",)


@pytest.mark.parametrize(
    "code",
    [
        "p.sample(5, seed=3, shuffle=True)",
        "p.sample(fraction=0.7, seed=3, shuffle=False)",
        "p.sample(fraction=1.0, seed=3, shuffle=True).head(9)",
        "p['x'].sample(15, seed=3).to_frame()",
    ],
)
def test_the_plan_gives_the_rows_of_a_polars_sample_in_their_order(code):
    assert top_sort(Followed(code, {"p": pl.from_pandas(FRAMES["t"])}).fit().planned.plan)


@pytest.mark.slow("differential", one_in=4)
@pytest.mark.parametrize("rows", [2, 13, 349, 350, 20_000, 44_009, 44_010, 499_999, 500_000, 600_000])
def test_the_generator_of_polars_draws_alike_in_each_of_its_algorithms(rows):
    numbers = pl.int_range(rows, eager=True)
    for size in {min(size, rows) for size in (1, 11, 12, 100, 162, 163, 1_000, 13_636, 13_637, 20_000)}:
        shuffle = Shuffle(rows, rows + size, generator="SmallRng", choice=size % rows)
        drawn = shuffle.draw_row_order(shuffle.random_words())
        assert [*drawn] == numbers.sample(size, seed=shuffle.seed, shuffle=True).to_list()
