"""An output rule from the owner's code to the reader's audit."""

import tomllib
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.conftest import analyst, notebook, staff_table  # noqa: F401
from tests.stories.methods.running import LENIENT, zkp_in
from zkp_nb.cli import run
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.notebook import session
from zkp_nb.verification.auditing.draft import draft_policy

STAFF = staff_table(90).assign(team=["a"] * 52 + ["b"] * 27 + ["c"] * 8 + ["rare"] * 3, ill=[1, 0, 0] * 30)
SIZES = "out = staff.groupby('team').size().reset_index(name='n')\n"
ROUND = "out['n'] = (out['n'] / 5).round() * 5\n"
MASK = "out['n'] = out['n'].mask(out['n'] <= 7)\n"
IDIOMS = {
    "crosstab": "n = pd.crosstab(staff['team'], staff['sex'])\nout = (n.where(n > 7) / 5).round() * 5",
    "unstack": "n = staff.groupby(['team', 'sex']).size().unstack(fill_value=0)\nout = n.where(n > 7).round(-1)",
    "zero": SIZES + "out['n'] = (out['n'].where(out['n'] >= 8, 0) / 5).round().astype(int) * 5",
    "rounded first": SIZES + ROUND + MASK,
    "rate": "n = staff.groupby('team').agg(n=('pay', 'size'), ill=('ill', 'sum'))\n"
    "out = (n.where(n > 7) / 5).round() * 5\nout['rate'] = out['ill'] / out['n']",
    "booleans": "n = staff.assign(high=staff['pay'] > 5000).groupby('team')[['high']].sum()\n"
    "out = n.where(n > 7) // 5 * 5",
    "mean": "n = staff.groupby('team')['pay'].agg(['count', 'mean'])\n"
    "n.loc[n['count'] <= 7, 'mean'] = None\nout = n[['mean']].round(1)",
    "lookup": "out = staff.merge(sites, on='team', how='left').groupby('site').size().reset_index(name='n')\n"
    + MASK
    + ROUND,
    "late lookup": SIZES + MASK + ROUND + "out = out.merge(sites, on='team', how='left')",
    "two groupings": "n = staff.groupby('team').size().to_frame('n')\n"
    "n = n.join(staff[staff['ill'] == 1].groupby('team').size().to_frame('ill')).fillna(0)\n"
    "out = (n.where(n > 7) / 5).round() * 5",
    "value counts": "n = staff['team'].value_counts().sort_index()\nout = ((n[n > 7] / 5).round() * 5).to_frame()",
    "polars": "out = pl.from_pandas(staff).group_by('team').agg(pl.len(), pl.col('pay').sum())"
    ".filter(pl.col('len') > 7).with_columns(((pl.col('len') / 5).round() * 5).cast(pl.Int64)).sort('team')",
}


@pytest.fixture
def publish(analyst):  # noqa: F811
    def publish(code, rule="opensafely", method=None, staff=STAFF):
        analyst.notebook.set(
            load_sites=lambda: STAFF[["team"]].drop_duplicates(ignore_index=True).assign(site=[*"xxyz"])
        )
        analyst.notebook.run("sites = load_sites()")
        return analyst.compute(code, staff).zkp.publish("sent/out.csv", rule=rule, method=method)

    return publish


def failures(rule, **options):
    return [
        finding.rule for finding in zkp.audit("sent", LENIENT | {"output_rule": rule}, **options).failures
    ]


@pytest.mark.slow("circuits", one_in=4)
@pytest.mark.parametrize("idiom", IDIOMS)
def test_honest_idioms_pass(publish, idiom):
    publish(IDIOMS[idiom], "opensafely,dominance=90")
    assert failures({"preset": "opensafely", "dominance": 90, "lookups": ["sites"]}) == []


def test_a_file_has_no_free_choice(publish):
    publish(SIZES + MASK + ROUND)
    file = Path("sent/out.csv")
    text, numbered = file.read_text(), pd.read_csv(file).set_axis([52, 27, 8, 3]).to_csv()
    for other in (numbered, text + "\n" * 3, text.replace(".0", ".000"), text.replace("\n", "\r\n")):
        file.write_bytes(other.encode())
        assert failures("opensafely") == ["file"]


def test_a_mean_of_floats_passes(publish):
    publish(IDIOMS["mean"], "opensafely,dominance=90", staff=STAFF.assign(pay=STAFF["pay"] / 7))
    assert failures("opensafely") == []


def test_the_checks_do_not_disclose_a_magnitude(publish):
    """Only the rule's check of the keys reads the rows that the filter drops."""
    code = (
        "rest = staff[staff['team'] != 'rare']\n"
        "out = rest.assign(paid=(rest['pay'] * 1000).round() > 5).groupby('paid')[['pay']].mean().round(1)"
    )
    staff = STAFF.assign(pay=STAFF["pay"].mask(STAFF["team"] == "rare", 9e9) / 7)
    with pytest.raises(zkp.ZkpError, match="would disclose more"):
        publish(code, staff=staff)


def test_the_reader_sees_and_requires_the_rule(analyst, publish, capsys):  # noqa: F811
    method = analyst.method(SIZES + MASK + ROUND)
    publish(SIZES + MASK + ROUND, method=method)
    assert failures("opensafely", method=method) == failures("threshold=5") == []
    for stricter in ("threshold=8", "base=10", "dominance=90", "drop_small"):
        assert failures(f"opensafely,{stricter}") == ["output"]
    assert tomllib.loads(draft_policy(zkp.trace("sent")))["output_rule"] == {"threshold": 7, "base": 5}
    sentence = OutputRule(7, 5).sentence
    for command in (["verify", "sent/out.csv.zkp"], ["audit", "sent", "--report", "report.html"]):
        run(command)
        assert sentence in capsys.readouterr().out
    assert Path("report.html").read_text().count(sentence) > 1
    STAFF.to_csv("sent/raw.csv")
    STAFF.zkp.prove(zkp.sum("pay")).save("sent/fact.zkp")
    assert failures("opensafely") == ["output", "file"]


def test_no_rule_covers_the_effects_of_levels(publish):
    code = "import statsmodels.formula.api as smf\nout = smf.ols('pay ~ C(sex)', staff).fit().params.to_frame('b')"
    with pytest.raises(OutputRuleError, match="regression"):
        publish(code)


def test_a_violation_logs_nothing_and_names_no_value(publish):
    with pytest.raises(OutputRuleError, match="column 'n' depends on a figure from 7 or fewer") as error:
        publish(SIZES + ROUND)
    assert "rare" not in str(error.value)
    assert "3" not in str(error.value)
    assert not [*Path("sent").iterdir()]
    assert session.project().ledger.size == 0
    publish(SIZES + MASK + ROUND, rule=None)
    assert failures("opensafely") == ["output"]


def test_a_query_from_the_command_line(tmp_path):
    STAFF.to_csv(tmp_path / "staff.csv", index=False)
    query = (
        "SELECT team, round(count(*) / 5) * 5 AS n FROM staff GROUP BY team HAVING count(*) > 7 ORDER BY team"
    )
    (tmp_path / "sizes.sql").write_text(query)
    zkp_in(tmp_path, "run", "--outputs-only", "--rule", "opensafely,drop_small", "sizes.sql", "staff.csv")
    assert zkp.audit(tmp_path / "sizes.csv.zkp", LENIENT | {"output_rule": "opensafely,drop_small"})


def test_a_file_that_breaks_the_rule_is_moved_into_the_project(tmp_path):
    STAFF.to_csv(tmp_path / "staff.csv", index=False)
    (tmp_path / "sizes.sql").write_text("SELECT team, count(*) AS n FROM staff GROUP BY team ORDER BY team")
    said = zkp_in(tmp_path, "run", "--outputs-only", "--rule", "opensafely", "sizes.sql", "staff.csv", code=1)
    assert not (tmp_path / "sizes.csv").exists()
    (kept,) = tmp_path.glob(".zkp/refused/*/sizes.csv")
    assert str(kept) in said
    assert pd.read_csv(kept).n.sum() == len(STAFF)


@pytest.mark.parametrize(
    "rule",
    [
        "",
        "ons",
        "base=5",
        "threshold=0",
        "acro,dominance=0.9",
        "acro,opensafely",
        "acro,bas=5",
        7,
        {"threshold": True},
    ],
)
def test_an_invalid_rule_is_refused(rule):
    with pytest.raises(OutputRuleError, match="is invalid"):
        OutputRule.read(rule)
