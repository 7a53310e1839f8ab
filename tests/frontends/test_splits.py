"""Splits and samples have the rows and the order that scikit-learn and pandas give them."""

import pandas as pd
import pytest

from tests.frontends.following import Followed
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.formats.plan.positions import top_sort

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
"""


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("code", CASES.strip().split("\n"))
def test_the_plan_gives_the_real_rows_in_their_order(code):
    plan = Followed(IMPORTS + code, FRAMES).fit().planned.plan
    assert top_sort(plan)
    assert tables_of(plan) == ("t",)
