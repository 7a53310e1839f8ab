"""Under a rule with `blank`, each figure is the script's or is blank, and no small cell follows from the others."""

import runpy
from itertools import product
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from zkp_nb.formats.output_rules.rewriting import Rewrite
from zkp_nb.formats.output_rules.rule import OutputRule, OutputRuleError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Literal, call, rewrite
from zkp_nb.proving.evaluation.plans import bind_frames, evaluate
from zkp_nb.stories.methods.assembly.output_rules import check_rule

RULE = "threshold=9,blank"
HEAD = "import pandas as pd\ns = pd.read_csv('staff.csv')\n"
COUNTS = "s.groupby('team').size().rename('n').to_frame()"
TOTAL = "pd.DataFrame({'team': ['All'], 'n': [len(s)]}).set_index('team')"


def write_staff(*sizes):
    teams = [team for team, size in zip([*"abcd", None], sizes, strict=False) for _ in range(size)]
    rows = [(team, "FM"[row % 2], 2000 + row * 7919 % 900) for row, team in enumerate(teams)]
    pd.DataFrame(rows, columns=["team", "sex", "pay"]).to_csv("staff.csv", index=False)
    return {"staff": pd.read_csv("staff.csv")}


def make(*tables, rule=RULE):
    write_staff(20, 20, 20)
    lines = (f"({code}).to_csv('t{number}.csv')\n" for number, code in enumerate(tables))
    Path("job.py").write_text(HEAD + "".join(lines))
    return zkp.make_method("job.py", rule=rule, check=False)


def blank_labels(method, *sizes):
    """Checks the rule, and compares all other cells with the script's."""
    frames = write_staff(*sizes)
    check_rule(method, bind_frames(frames))
    runpy.run_path("job.py")
    labels = []
    for name, template in method.outputs.items():
        plain = pd.read_csv(f"{name}.csv", index_col=0).astype(float)
        proven = evaluate(template, frames).set_index(plain.index.name).astype(float)
        pd.testing.assert_frame_equal(proven.fillna(plain), plain, check_like=True, atol=1e-6)
        labels.append("".join(sorted(proven.index[proven.isna().any(axis=1)])))
    return labels


@pytest.fixture(autouse=True)
def in_own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


@pytest.fixture(scope="module")
def with_total(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(tmp_path_factory.mktemp("blanking"))
        return make(COUNTS, TOTAL), Path("job.py").read_text()


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("sizes", "expected"),
    [
        ((40, 25, 10), ""),
        ((40, 25, 9), "bc"),
        ((30, 30, 3), "ac"),
        ((40, 25, 6, 4), "cd"),
        ((40, 25, 5, 4), "bcd"),
        ((40, 25, 12, 0, 1), "c"),
    ],
)
def test_a_further_cell_is_blank_only_if_the_total_would_reveal_a_small_one(with_total, sizes, expected):
    method, script = with_total
    Path("job.py").write_text(script)
    assert blank_labels(method, *sizes) == [expected, ""]


def test_the_figures_and_the_pattern_of_blanks_determine_no_count_below_the_threshold():
    method = make(COUNTS, TOTAL, rule="threshold=3,blank")
    assert method.version == 4
    tables_by_release = {}
    for sizes in product(range(1, 12), repeat=3):
        if sum(sizes) in (6, 9, 11, 13):
            counts = evaluate(method.outputs["t0"], write_staff(*sizes)).to_csv()
            tables_by_release.setdefault((counts, sum(sizes)), []).append(sizes)
    candidates = [{*sizes} for tables in tables_by_release.values() for sizes in zip(*tables, strict=True)]
    assert {1} not in candidates
    assert {2} not in candidates
    assert {4} in candidates


def test_a_blank_is_not_filled_in():
    assert blank_labels(make("s.groupby('team').pay.sum().fillna(0) > 0"), 40, 25, 3) == ["c"]


def changed(method, change):
    return method.model_copy(
        update={"outputs": {name: rewrite(it, change) for name, it in method.outputs.items()}}
    )


def test_the_rule_does_not_trust_the_choice_of_cells(with_total):
    def blank_no_further_cell(node):
        is_choice = isinstance(node, Call) and node.function == "="
        return Literal(type="bool", value="false") if is_choice else node

    with pytest.raises(OutputRuleError, match="overlap"):
        check_rule(changed(with_total[0], blank_no_further_cell), bind_frames(write_staff(40, 25, 3)))


def test_the_setting_does_not_let_a_window_tell_small_counts_apart(with_total):
    method = with_total[0]
    plan = method.outputs["t0"].plan

    def compare_with_two(node):
        is_test = isinstance(node, Call) and node.args[1:] == (Literal(type="number", value="0"),)
        return call(">", node.args[0], Literal(type="number", value="2")) if is_test else node

    def rank_small_groups(node):
        is_size = isinstance(node, op.SortKey) and isinstance(node.expr, Call)
        return op.SortKey(expr=node.expr.args[1]) if is_size else node

    for forged, rule in [
        (plan, "threshold=9"),
        (rewrite(plan, compare_with_two), RULE),
        (rewrite(plan, rank_small_groups), RULE),
    ]:
        with pytest.raises(OutputRuleError, match="A window"):
            Rewrite(forged, OutputRule.read(rule), method.schemas)
    assert not method.rule.implies(OutputRule.read("threshold=9"))
    with pytest.raises(OutputRuleError, match="drop_small"):
        OutputRule.read(f"{RULE},drop_small")


def test_rows_cannot_be_selected_by_a_figure_that_may_be_blank():
    with pytest.raises(zkp.ZkpError, match="may be blank"):
        make(f"{COUNTS}.nlargest(2, 'n')")


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("tables", "expected"),
    [
        (["pd.crosstab(s.team, s.sex, margins=True)"], ["bc"]),
        (["pd.crosstab(s.team, s.sex, normalize='index')"], ["c"]),
        (["s.team.value_counts(normalize=True)", "s.sex.value_counts()"], ["bc", ""]),
        (["s.groupby(['team', 'sex']).size().unstack(fill_value=0)"], ["c"]),
        (
            ["s.pivot_table(index='team', columns='sex', values='pay')", "s.groupby('sex').pay.mean()"],
            ["bc", ""],
        ),
        (["s.assign(f=s.sex == 'F').groupby('team').f.mean()", COUNTS], ["bc", "bc"]),
    ],
)
def test_pivots_margins_and_shares(tables, expected):
    assert blank_labels(make(*tables), 60, 24, 3, 30) == expected


@pytest.mark.slow("methods")
def test_a_shown_table_with_blanks_is_confirmed():
    write_staff(20, 20, 20)
    shown = [COUNTS, "f'{len(s)} people'", "f'{len(s[s.team == \"b\"])} in b'", f"{COUNTS}.n.idxmax()"]
    Path("job.py").write_text(HEAD + "".join(f"print({code})\n" for code in shown))
    with party("everyone"):
        key = zkp.create_key("payroll@example.org")
        agreement = zkp.agree("job.py", by="Union", custodians=key, rule="acro,blank", rows=100)
        write_staff(40, 25, 3)
        result = zkp.prove_result(zkp.make_handover("staff.csv", agreement, on_findings="publish"))
        audit = zkp.check_result(result, agreement)
    assert audit.status == "confirmed"
    assert "may be blank" in str(audit)
    assert "are blank or NaN" in audit.summary
    cells = {cell for table in result.tables.values() for row in table.values for cell in row}
    assert cells == {"a", "b", "c", "40", "68", None}
