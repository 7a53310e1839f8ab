"""Categories that are found in the data are a rule in the method, and the proof shows that none is left out."""

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.conftest import staff_table
from tests.stories.methods.running import LENIENT
from zkp_nb.errors import MethodError

RULES = [
    "out = pd.crosstab(staff.team, staff.sex, normalize='index')",
    "out = pd.crosstab(staff.team, staff.sex, normalize='columns')",
    "out = pd.crosstab(staff.team, staff.sex, margins=True)",
    "out = staff.groupby(['team', 'sex']).pay.sum().unstack(fill_value=0).add_prefix('pay ')",
    "out = staff.pivot_table('pay', 'team', 'sex', 'max')\nout['gap'] = out['M'] - out['F']",
    "out = staff.pivot_table(['pay', 'grade'], 'team', 'sex', 'sum')",
    "out = pd.crosstab(staff.team, staff.sex).max(axis=1).to_frame('most')",
    "out = pd.get_dummies(staff, columns=['sex', 'grade'], drop_first=True).groupby('team').sum()",
    "out = pl.from_pandas(staff).to_dummies('sex').group_by('team').sum().sort('team')",
]


@pytest.mark.slow("methods", one_in=8)
@pytest.mark.parametrize("code", RULES)
def test_a_rule_holds_for_other_categories(analyst, code):
    method = analyst.method(code)
    assert "{sex} stands for each present value of `sex`" in str(method)
    receipt = analyst.publish(code, method, staff_table(120, "DFMX"))
    assert zkp.audit(receipt, LENIENT, method=method).ok


@pytest.mark.slow("methods")
def test_numbers_in_tuples_of_labels(analyst):
    code = "out = staff.pivot_table(['pay'], 'team', 'grade', 'sum')"
    method = analyst.method(code)
    receipt = analyst.publish(code, method, staff_table(90).assign(grade=[5, 10, None] * 30))
    assert zkp.audit(receipt, LENIENT, method=method).ok


@pytest.mark.slow("methods")
def test_labels_that_the_code_picks_need_no_rule(analyst):
    code = "wide = staff.pivot_table('pay', 'team', 'sex')\nout = (wide['M'] - wide['F']).to_frame('gap')"
    method = analyst.method(code)
    assert not method.outputs["out"].categories
    assert b"Rare" not in analyst.publish(code, method, staff_table(61, [*"FM" * 30, "Rare"])).to_bytes()


@pytest.mark.slow("methods")
def test_code_that_treats_categories_one_by_one_requires_them(analyst):
    code = "out = pd.crosstab(staff.team, staff.sex).iloc[:, :2]\nout.columns = ['women', 'men']"
    method = analyst.method(code)
    assert "are exactly 'F', 'M'" in str(method)
    assert zkp.audit(analyst.publish(code, method), LENIENT, method=method).ok
    with pytest.raises(MethodError, match="exactly the categories of sex"):
        analyst.publish(code, method, staff_table(90, "FMX"))


def test_a_rare_category_that_the_output_lacks_is_not_disclosed(analyst):
    code = "out = pd.crosstab(staff.team, staff.sex).max(axis=1).to_frame('most')"
    with pytest.raises(MethodError, match="rare value of sex") as error:
        analyst.publish(code, staff=staff_table(61, [*"FM" * 30, "Secret"]))
    assert "Secret" not in str(error.value)


@pytest.mark.parametrize("stated", ["FM", "FMXY", "FMY"])
def test_other_categories_than_those_in_the_data_have_no_proof(analyst, prove_plan, stated):
    template = analyst.method("out = pd.crosstab(staff.team, staff.sex)").outputs["out"]
    staff = staff_table(90, "FMX")

    def prove(labels):
        out = pd.crosstab(staff.team, staff.sex).reindex(columns=[*labels], fill_value=0)
        return prove_plan(template.instance({"sex": [*labels]}, [*labels, "team"]), out, staff=staff)

    assert prove("FMX").exact
    with pytest.raises(zkp.errors.StatementError):
        prove(stated)
