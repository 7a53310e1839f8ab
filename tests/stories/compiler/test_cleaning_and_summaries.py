"""Replacing characters, quantiles at computed fractions, and tables that start empty agree with pandas."""

import pytest

from tests.stories.compiler.conftest import DUMMY
from zkp_nb.errors import ZkpError
from zkp_nb.stories.compiler.control_flow import guards

TEXT = "import unicodedata; text = df.team.str.replace('c', 'Çé\\xa0œ€').str.replace('d', 'n\\u0303ßű')\n"
FOLD = ".str.normalize('NFKD').str.encode('ascii', errors='ignore').str.decode('utf-8')"
DEFAULT = "top = pd.DataFrame(columns=['team', 'pay'])\nif len(df) > 10: top = df[['team', 'pay']]\n"


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.filterwarnings("ignore:The inplace keyword")
@pytest.mark.parametrize(
    "code",
    [
        TEXT + "out = text.where(df.hours > 2)" + FOLD,
        TEXT
        + "out = text.apply(lambda s: unicodedata.normalize('NFD', s).encode('ASCII', 'ignore').decode())",
        TEXT + "out = text.apply(lambda s: s.encode('ascii', 'ignore').decode())",
        "out = df.groupby('sex').pay.quantile(pd.Series([10, 75]) / 100, 'lower').reset_index()",
        "out = df.pay.quantile(pd.Series([1, 3]) / 4)",
        "out = df.groupby('team', as_index=False).pay.quantile([0.75, 0.5])",
        "out = df.groupby(['team', 'sex'], sort=False).pay.quantile([0.75, 0.5])",
        "import string; out = (df.team + '-]^ x.').str.translate(str.maketrans('ac ', 'zz_', string.punctuation))",
        "out = df.team.apply(lambda team: team.translate({97: 'one', 99: None}))",
        DEFAULT + "out = top.iloc[:3]",
        DEFAULT + "out = top.sort_values('pay').head(3)",
        "out = pd.DataFrame(columns=['a']); out.rename(columns={'a': 'b'}, inplace=True)\n"
        "out = df.pay.rename(out.columns[0])",
    ],
)
def test_the_method_agrees_with_pandas(job, code):
    job.assert_same(code)


@pytest.mark.slow("methods")
def test_a_letter_without_a_replacement_fails_a_condition(job):
    job.assert_condition("out = df.team" + FOLD, DUMMY.assign(team="ﬁ"))


@pytest.mark.parametrize(
    "steps",
    [
        ".str.normalize('NFKD').str.len()",
        FOLD.replace("ignore", "replace"),
        ".str.translate({97: 98, 98: 97})",
    ],
)
def test_other_conversions_are_refused(job, steps):
    with pytest.raises(ZkpError):
        job.template("out = df.team" + steps)


@pytest.mark.slow("methods")
def test_a_compilation_ends_though_its_paths_double_with_each_test(job, monkeypatch):
    monkeypatch.setattr(guards, "MAX_NODES", 200)
    code = "kept = [n for n in range(40) if df.pay.max() > n]\nout = df.hours.max() in kept"
    with pytest.raises(ZkpError, match=r"job\.py:3: .*too many combinations"):
        job.template(code)


def test_a_row_that_an_unknown_library_extends_names_that_library(job):
    code = """
    import other_library
    rows = [[team, *other_library.test(1)] for team in df.team.unique()]
    out = pd.DataFrame(rows, columns=['team', 'p'])"""
    with pytest.raises(ZkpError, match="other_library"):
        job.template(code)
