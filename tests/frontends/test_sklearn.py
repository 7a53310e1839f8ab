"""Code gives the same table with scikit-learn and with its stand-ins."""

# ruff: noqa: E501 - one case is one line

import pandas as pd
import pytest

from tests.frontends.following import Followed
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.operators import tables_of

PREAMBLE = """
from sklearn import preprocessing as pre
from sklearn.compose import ColumnTransformer, make_column_selector, make_column_transformer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LinearRegression, LogisticRegression, RidgeClassifier
from sklearn.metrics import f1_score
from sklearn.pipeline import Pipeline, make_pipeline, make_union
from sklearn.neighbors import KNeighborsRegressor
N = ["x", "p"]
from sklearn.base import BaseEstimator, TransformerMixin

class Centre(BaseEstimator, TransformerMixin):
    def __init__(self, factor=1):
        super().__init__()
        self.factor = factor
    def _scaled(self, X):
        return X * self.factor
    def fit(self, X, y=None):
        self.means_ = X.mean(axis=0)
        return self
    def transform(self, X):
        return self._scaled(X - self.means_)

class Ratio(TransformerMixin, BaseEstimator):
    def fit(self, X, y=None):
        self.fitted_ = True
        return self
    def transform(self, X):
        return np.c_[X, X[:, 0] / X[:, 1]]

class Fill(BaseEstimator, TransformerMixin):
    def __init__(self, columns):
        self.columns = columns
    def fit(self, X, y=None):
        self._medians = {name: X[name].median() for name in self.columns}
        return self
    def transform(self, X):
        X = X[self.columns].copy()
        for name, median in self._medians.items():
            X[name] = X[name].fillna(median)
        return X

class TargetMean(BaseEstimator, TransformerMixin):
    def fit(self, X, y):
        self.means_ = y.groupby(X["g"]).mean()
        return self
    def transform(self, X):
        return X.assign(g=X["g"].map(self.means_))
"""


def frame(rows):
    return pd.DataFrame({
        "x": [i * 7 % 5 - 1 for i in rows],
        "p": [i * 37 % 23 / 4 + 0.25 for i in rows],
        "y": [None if i % 4 == 1 else i * 5 % 7 for i in rows],
        "k": [("north", "east", "west")[i * i % 5 % 3] for i in rows],
        "g": [i % 3 for i in rows],
        "one": 1,
    })  # fmt: skip


FRAMES = {"t": frame(range(12)), "u": frame(range(20, 26))}

TRANSFORMERS = """
pd.DataFrame(pre.StandardScaler().fit_transform(t[N]))
s = pre.MinMaxScaler((-1, 1)).fit(t[N]); u[N] = s.transform(u[N]); u
pre.RobustScaler().set_output(transform="pandas").fit(t[["y"]]).transform(u[["y"]])
s = pre.MaxAbsScaler(); pd.DataFrame(s.inverse_transform(s.fit_transform(t[N]) + 1), columns=N)
t.assign(a=SimpleImputer().fit_transform(t[["y"]]), b=SimpleImputer(strategy="most_frequent").fit_transform(t[["y"]]))
u.assign(y=SimpleImputer(strategy="median").fit(t[["y"]]).transform(u[["y"]]).ravel())
t.assign(k=pre.LabelEncoder().fit_transform(t.k))
e = pre.OrdinalEncoder(handle_unknown="use_encoded_value", unknown_value=-1); pd.DataFrame(e.fit(u[["y", "k"]]).transform(t[["y", "k"]]))
e = pre.OneHotEncoder(drop="first"); pd.DataFrame(e.fit_transform(t[["k", "g"]]).toarray(), columns=e.get_feature_names_out())
pre.PolynomialFeatures(2).set_output(transform="pandas").fit_transform(t[N])
pd.DataFrame(make_pipeline(pre.FunctionTransformer(np.abs), pre.Normalizer("l1"), pre.Binarizer(threshold=0.3)).fit_transform(t[N]))
c = ColumnTransformer([("n", make_pipeline(SimpleImputer(), pre.MinMaxScaler()), ["y"]), ("c", pre.OneHotEncoder(sparse_output=False), ["k"])], remainder="passthrough"); c.set_output(transform="pandas").fit(t); c.transform(u)
pd.DataFrame(make_column_transformer((pre.MinMaxScaler(), make_column_selector("^[xp]$")), ("passthrough", [4])).fit_transform(t))
Centre().set_params(factor=2).fit_transform(t[N])
f = Fill(["y", "x"]); f.fit(u); f.transform(t)
m = make_pipeline(Fill(["y", "p"]), SimpleImputer(), Ratio(), Centre(3), pre.MaxAbsScaler()); m.fit(t); pd.DataFrame(m.transform(u))
pd.DataFrame(make_pipeline(Ratio(), pre.FunctionTransformer(lambda X: X[:, 1:])).fit_transform(t[N].to_numpy()))
c = Centre(); pd.DataFrame(make_column_transformer((c, ["x"]), (c, ["p"])).fit(t).transform(u))
pd.DataFrame(make_union(Fill(["y"]), make_pipeline(Fill(N), pre.MinMaxScaler())).fit(t).transform(u))
Pipeline([("mean", TargetMean())]).fit(t[["g"]], t.x).transform(u[["g"]])
""".strip().splitlines()

MODELS = """
m = LinearRegression().fit(t[N], t.g); u.assign(h=m.predict(u[N]))
m = LogisticRegression().fit(t[N], t.g > 0); u.assign(d=m.decision_function(u[N]), h=m.predict(u[N]), q=m.predict_proba(u[N])[:, 1])
m = Pipeline([("s", pre.StandardScaler()), ("m", LogisticRegression())]); m.fit(t[N], t.g); pd.DataFrame(m.predict_proba(u[N])).assign(h=m.predict(u[N]))
m = RidgeClassifier().fit(t[N], t.x > 0); pd.DataFrame({"a": [m.score(u[N], u.p > 2)], "f": [f1_score(u.p > 2, m.predict(u[N]))]})
""".strip().splitlines()


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("code", TRANSFORMERS, ids=range(len(TRANSFORMERS)))
def test_what_a_transformer_learns_is_in_the_plan(code):
    found = Followed(PREAMBLE + code, FRAMES)
    assert [each.name for each in found.readings[0].result.columns] == [*map(str, found.real.columns)]
    assert found.fit(partial=True).unproven == {}
    assert set(tables_of(found.readings[0].result.plan)) <= set(FRAMES)


@pytest.mark.parametrize("code", MODELS, ids=range(len(MODELS)))
def test_coefficients_are_a_table(code):
    fit = Followed(PREAMBLE + code, FRAMES).fit(partial=True)
    assert fit.unproven == {}
    assert {name.split()[-1] for name in fit.planned.tables} == {"u", "m"}
    assert all(len(each.value) < 6 for each in fit.planned.literals)


def test_a_scaler_that_was_fitted_on_other_rows_does_not_fit():
    found = Followed(PREAMBLE + "pd.DataFrame(pre.MinMaxScaler().fit(u[N]).transform(t[N]))", FRAMES)
    found.fit()
    with pytest.raises(StatementError):
        found.fit(pd.DataFrame(((t := FRAMES["t"][["x", "p"]]) - t.min()) / (t.max() - t.min())))


def test_a_loaded_pipeline_is_followed_by_what_it_learned():
    code = (
        "import pickle\nm = make_pipeline(make_column_transformer((pre.StandardScaler(), N), (pre.OneHotEncoder(), ['g'])), LinearRegression())\n"
        "loaded = pickle.loads(pickle.dumps(m.fit(t, t.x ** 2)))\nu.assign(h=loaded.predict(u))"
    )
    assert Followed(PREAMBLE + code, FRAMES).fit(partial=True).unproven == {}


def test_other_models_leave_their_column_unproven():
    code = "m = KNeighborsRegressor(1).fit(t[N], t.g); u.assign(h=m.predict(u[N]))"
    assert "`KNeighborsRegressor`" in Followed(PREAMBLE + code, FRAMES).fit(partial=True).unproven["h"]


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize(
    "code",
    [
        "u.assign(h=np.polyval(np.polyfit(t.x, t.p, 2), u.x))",
        "from scipy.stats import linregress\nr = linregress(t.x, t.p)\npd.DataFrame([[r.slope, r.intercept, r.rvalue, r.stderr]])",
    ],
    ids=["polyfit", "linregress"],
)
def test_a_fitted_polynomial_follows_from_its_rows(code):
    assert set(Followed(code, FRAMES).fit().planned.tables) <= set(FRAMES)
