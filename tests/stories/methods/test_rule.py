"""A method's output rule, from `make` to the audit."""

from pathlib import Path

import pandas as pd
import pytest

from tests.stories.methods.alone_helpers import adopt, agree, attempt, folder  # noqa: F401
from tests.stories.methods.rule_helpers import COUNTS, failures, write_staff
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.proving.project.outputs import OutputStep
from zkp_nb.stories.custody.preflight import Trial
from zkp_nb.stories.methods.assembly.output_rules import with_rule
from zkp_nb.stories.methods.making.scripts import ScriptRefused

BOTH = "t.to_csv('out/t.csv')\nu.to_csv('out/u.csv')"
TOTAL = "u = pd.DataFrame({'n': [len(staff)]})\n"
GAPS = """
g = staff.groupby(['team', 'sex']).pay.agg(['mean', 'count'])
m = g['mean'].where(g['count'] > 9).unstack()
t = ((m['M'] - m['F']) / m['M'] * 100).round(1).rename('gap')
"""
OVERALL = (
    "o = staff.groupby('sex').pay.mean()\nu = pd.DataFrame({'gap': [round((1 - o['F'] / o['M']) * 100, 1)]})"
)
LARGE = "staff = staff[staff.groupby(['team', 'sex'])['pay'].transform('count') > 9]\n"
TABLE_1 = """
parts = []
for variable in ['sex', 'team']:
    part = staff.groupby(variable).size().reset_index(name='n').rename(columns={variable: 'level'})
    part['n'] = (part['n'].where(part['n'] > 7) / 5).round() * 5
    part['percent'] = (100 * part['n'] / part['n'].sum()).round(1)
    parts.append(part.assign(variable=variable))
t = pd.concat(parts, ignore_index=True)
u = pd.DataFrame({'n': [round(len(staff) / 5) * 5], 'mean': [round(staff.pay.mean(), 1)]})
"""


def test_the_rule_needs_no_flag_or_policy():
    write_staff(6, 5)
    method = agree(COUNTS + TOTAL, BOTH, rule="acro")
    assert "Output rule: threshold=9,dominance=90" in str(Method.read(method.save("copy.method")))
    adopt(method)
    assert [output.reasons for output in attempt(method).outputs] == [(), ()]
    assert failures(method) == ""
    plain = agree(COUNTS + TOTAL, BOTH)
    assert plain.id != method.id
    assert "Audit it with that method" in failures(plain)


def test_an_edited_method_does_not_get_round_the_check(monkeypatch):
    write_staff(3)
    method = with_rule(agree(COUNTS + TOTAL, BOTH), OutputRule.read("acro"))
    with pytest.raises(OutputRuleError, match="`t` and `u` overlap"):
        Trial(method).run({"staff": pd.read_csv("staff.csv")})  # As a handover does
    assert [output.status for output in attempt(method, "job.py").outputs] == ["failed", "failed"]
    monkeypatch.setattr(OutputStep, "_guards_across_outputs", lambda _: [])  # A dishonest prover
    assert [output.status for output in attempt(method, "job.py").outputs] == ["proven", "proven"]
    assert "`t` and `u` overlap" in failures(method)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("code", "rule", "small"),
    [(TABLE_1, "opensafely", [3]), (GAPS + OVERALL, "acro", [12, 10]), (GAPS + LARGE + OVERALL, "acro", [3])],
    ids=["table 1", "gaps", "gaps without small groups"],
)
def test_ordinary_releases_pass(code, rule, small):
    write_staff(*small)
    adopt(method := agree(code, BOTH, rule=rule))
    assert [output.reasons for output in attempt(method).outputs] == [(), ()]
    assert failures(method) == ""


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        COUNTS
        + "assert len(staff) > 20 and staff.id.is_unique and (staff.pay > 0).all() and staff.pay.max() < 9000",
        COUNTS + "assert not staff.id.duplicated().any() and staff.sex.nunique() == 2 and not staff.empty",
        "n = staff.team.value_counts()\nt = n[n > 9].head(1)",
        LARGE + "t = pd.crosstab(staff.team, staff.sex, margins=True)",
        "n = staff.groupby(['team', 'sex']).size()\nt = n.where(n > 9).unstack()",
    ],
)
def test_make_accepts(code):
    write_staff(3)
    assert agree(code, rule="acro").rule == OutputRule(9, dominance=90)


@pytest.mark.parametrize(
    ("code", "reason"),
    [
        (COUNTS + TOTAL, "counts in `t` and `u` overlap"),
        (GAPS + OVERALL, "means of 'pay' in `t` and `u` overlap"),
        (COUNTS + "u = t / len(staff)", "overlap"),
        (COUNTS + "u = t\nassert len(staff) == 63", "a condition.* overlap"),
        (COUNTS + "u = t\nassert len(n[n == 3]) == 1", "A condition"),
        (COUNTS + "u = t\nassert (staff[staff.id == 0].pay == 2000).all()", "A condition"),
        (COUNTS + "u = t\nassert staff.pay.min() == 2000", "A condition"),
        (COUNTS + "u = t\nassert (staff.groupby('team').pay.transform('count') >= 3).all()", "A window"),
        (
            COUNTS + "s = staff[staff.id < 12]\nc = pd.crosstab(s.sex, s.pay)\nu = c.where(c > 9)",
            "categories",
        ),
        (COUNTS + "n = n.sort_values()\nu = n.where(n > 9)", "The order"),
        (COUNTS + "u = n.rank(method='min')", "9 or fewer"),
        (
            COUNTS + "n = staff.nlargest(1, 'pay').groupby('team').pay.count()\nu = n.where(n > 9)",
            "singles out",
        ),
    ],
)
def test_make_refuses(code, reason):
    write_staff(3)
    with pytest.raises(ScriptRefused, match=reason):
        agree(code, BOTH, rule="acro")


@pytest.mark.parametrize(
    ("code", "reason"),
    [
        ("t = n.where(n > 7) // 5 * 5\nu = n.where(n > 7).round(-1)", "different ways"),
        ("t = staff.groupby('team').pay.sum()\nu = staff.groupby('team').pay.mean()", "divided by its mean"),
    ],
)
def test_two_outputs_may_not_undo_the_rounding(code, reason):
    write_staff()
    with pytest.raises(ScriptRefused, match=reason):
        agree(COUNTS + code, BOTH, rule="opensafely")


@pytest.mark.slow("methods")
def test_a_lookup_table_must_be_declared_and_is_traced():
    Path("Sites.csv").write_text("team,site\na,x\nb,y\nc,y\nd,y\n")
    code = COUNTS + "u = staff.merge(pd.read_csv('Sites.csv'), on='team').groupby('site').pay.count()"
    write_staff(6, 5)
    with pytest.raises(ScriptRefused, match="lookup=Sites"):
        agree(code, BOTH, rule="acro")
    method = agree(code, BOTH, rule="acro,lookup=Sites")
    assert [output.reasons for output in attempt(method, "job.py").outputs] == [(), ()]
    assert failures(method) == ""
    assert "looks up single rows of `Sites`" in failures(method, output_rule="acro")
    write_staff(3)
    with pytest.raises(ScriptRefused, match="overlap"):
        agree(code, BOTH, rule="acro,lookup=Sites")


def test_one_file_cannot_be_two_sources():
    write_staff()
    again = "again = pd.read_csv('staff.csv', na_values=['?'])\n"
    with pytest.raises(ScriptRefused, match="same rows of one file"):
        agree(again + TOTAL + "t = pd.DataFrame({'n': [len(again[again.id != 7])]})", BOTH, rule="acro")
