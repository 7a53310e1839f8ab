"""Regression tables, from a script to the reader's verdict."""

import pytest

import zkp_nb as zkp
from tests.frontends.statsmodels_helpers import survey
from tests.stories.methods.running import LENIENT, zkp_in

pytestmark = pytest.mark.slow("circuits")

SCRIPT = """import pandas as pd
import statsmodels.formula.api as smf
survey = pd.read_csv("survey.csv")
fit = smf.ols("y ~ x + C(g)", survey).fit(cov_type="HC1")
table = fit.conf_int().assign(p=fit.pvalues)
table.to_csv("out/table.csv")
"""


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "out").mkdir()
    (tmp_path / "job.py").write_text(SCRIPT)
    return tmp_path


def test_a_method_from_dummy_data_passes_only_the_agreed_model(folder):
    survey(40).to_csv(folder / "survey.csv", index=False)
    zkp_in(folder, "method", "make", "job.py")
    survey(150).to_csv(folder / "survey.csv", index=False)
    zkp_in(folder, "run", "--method", "job.method", "job.py")
    audit = zkp.audit(folder / "out", LENIENT, method=folder / "job.method")
    assert audit.ok, audit
    (folder / "job.py").write_text(SCRIPT.replace("HC1", "HC0"))
    zkp_in(folder, "run", "--method", "job.method", "job.py", code=1)


def test_the_self_check_allows_for_logarithms_in_float32(folder):
    survey(40).astype({"x": "float32", "z": "float32"}).to_stata(folder / "survey.dta", write_index=False)
    script = SCRIPT.replace('csv("survey.csv")', 'stata("survey.dta")').replace("C(g)", "np.log(z)")
    (folder / "job.py").write_text("import numpy as np\n" + script)
    zkp_in(folder, "method", "make", "job.py")
    assert (folder / "job.method").exists()


def test_a_rare_level_stays_out_of_the_receipt(folder):
    data = survey(150)
    data.loc[:1, "g"] = "rarity"
    data.to_csv(folder / "survey.csv", index=False)
    printed = zkp_in(folder, "run", "job.py")
    assert "linear_regression" in printed
    assert "rarity" not in printed + (folder / "out/table.csv.zkp").read_text()
