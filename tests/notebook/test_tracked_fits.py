"""Fixed effects in a tracked notebook."""

import pytest

import zkp_nb as zkp
from tests.stories.compiler.fits_helpers import panel
from zkp_nb.notebook import session

pytestmark = pytest.mark.slow("circuits")

CELLS = [
    """
import statsmodels.formula.api as smf, zkp_nb as zkp
from sklearn.model_selection import StratifiedShuffleSplit
zkp.set_disclosure(publish=["class-sizes"])
splitter = StratifiedShuffleSplit(n_splits=10, test_size=0.2, random_state=42)
splits = list(splitter.split(towns, towns["passed"]))
""",
    "train = towns.iloc[splits[3][0]]",
    """
fit = smf.ols("y ~ z + C(town) + C(year)", train).fit(cov_type="cluster", cov_kwds={"groups": train["town"]})
effect = fit.conf_int().loc[["z"]].assign(aic=fit.aic)
""",
]


@pytest.fixture(params=["float64", "float32"])
def tracked(notebook, request):
    notebook.set(
        towns=panel(24, 4)[["town", "year", "y", "z", "passed"]].astype(
            {"y": request.param, "z": request.param}
        )
    )
    notebook.run("%zkp_commit towns\n%zkp_track on")
    yield notebook
    notebook.run("%zkp_track off")


def test_fixed_effects_on_one_of_ten_stratified_splits_have_an_exact_chain(tracked):
    for cell in (*CELLS, "%zkp_track wait"):
        tracked.run(cell)
    source = session.tracking.version_of(tracked.run("towns")).receipt
    receipts = [version.receipt for version in session.tracking.versions() if version.receipt]
    tables = {"towns": {"id": source.file.entry.record.id}, "effect": {"from": "towns"}}
    # This policy allows no weak or asserted step.
    audit = zkp.audit(receipts, {"allow": {"untrusted_setup": True}, "tables": tables})
    assert audit.ok, audit
    assert "`effect` came from `towns` by 2 proven steps" in str(audit)
    assert "with fixed effects for `town` and `year`, clustered by `town`" in str(audit)


@pytest.mark.slow("workflows")
def test_a_pipeline_inside_a_column_transformer_is_proven(notebook, loans):
    notebook.set(loans=loans)
    fit = """
from sklearn.compose import ColumnTransformer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LinearRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import StandardScaler
numbers = make_pipeline(SimpleImputer(), StandardScaler())
model = make_pipeline(ColumnTransformer([("numbers", numbers, ["age"])]), LinearRegression())
model.fit(loans[["age"]], loans.income % 7)
"""
    for cell in (
        "%zkp_commit loans",
        "%zkp_track on",
        fit,
        "scored = loans.assign(score=model.predict(loans[['age']]))",
    ):
        notebook.run(cell)
    assert "not proven" not in repr(notebook.run("%zkp_track wait"))
