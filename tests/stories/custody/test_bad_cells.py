"""Every unmet condition is traced to its cells in one run."""

from pathlib import Path

import pytest

import zkp_nb as zkp
from zkp_nb.signing.files.findings import DataRefused
from zkp_nb.stories.custody.inspection import Inspection
from zkp_nb.stories.custody.preflight import Trial
from zkp_nb.table import DataFile

HEADER = "id,sex,pay,day\n"
DUMMY = "1,F,10,2020-01-01\n2,M,20,2020-01-01\n3,F,30,2020-01-01\n4,M,40,2020-01-01\n"
REAL = "1,F,-5,2020-01-01\n2,M,,2020-01-01\n\n2,Secret,30,2020-01-01\n4,M,400,soon\n5,Secret,7,2020-01-01\n"
CONDITIONS = {
    "assert (s.pay > 0).all()": ("pay", [2, 3]),
    "assert s.pay.min() > 0": ("pay", [2]),
    "assert s.pay.isna().sum() == 0": ("pay", [3]),
    "assert s.pay.notna().mean() > 0.9": ("pay", [3]),
    "assert (s.pay < 9).sum() <= 1": ("pay", [2, 7]),
    "assert len(s[s.pay > 100]) == 0": ("pay", [6]),
    "assert len(s.drop_duplicates('id')) == len(s)": ("id", [5]),
    "assert len(s.dropna(subset='pay')) == len(s)": ("pay", [3]),
    "assert s.id.is_unique": ("id", [3, 5]),
    "assert s.id.nunique() == len(s)": ("id", [3, 5]),
    "assert s.groupby('id').size().max() == 1": ("id", [3, 5]),
    "assert (s.groupby('sex').pay.max() < 99).all()": ("pay", [6]),
    "assert set(s.sex) <= {'F', 'M'}": ("sex", [5, 7]),
    "assert s.merge(t, on='sex', how='left').rate.notna().all()": ("sex", [5, 7]),
    "assert (pd.concat([s[s.id < 2], s[s.id > 4]]).pay > 8).all()": ("pay", [2, 7]),
    "if (s.pay == 7).any(): raise ValueError": ("pay", [7]),
    "assert (s.pay >= 10).sum() >= 3": ("", []),
    "s['year'] = pd.to_datetime(s.day).dt.year": ("day", [6]),
}


def refusal_of(lines, real):
    head = "import pandas as pd; s = pd.read_csv('s.csv'); t = pd.read_csv('t.csv')"
    Path("job.py").write_text("\n".join([head, *lines]))
    Path("s.csv").write_text(HEADER + DUMMY)
    Path("t.csv").write_text("sex,rate\nF,1\nM,2\n")
    method = zkp.make_method("job.py", check=False)
    Path("s.csv").write_text(HEADER + real)
    inspection = Inspection(method)
    for source in method.sources:
        inspection.add(DataFile(f"{source}.csv"), source)
    with pytest.raises(DataRefused) as refusal:
        inspection.conclude(Trial(method).run)
    return refusal.value


@pytest.mark.slow("methods")
def test_conditions_of_every_form_are_traced(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    refusal = refusal_of([*CONDITIONS, "s.groupby('year').pay.sum().to_csv('out.csv')"], REAL)
    traced = {}
    for line, code in enumerate(CONDITIONS, 2):
        (finding,) = (finding for finding in refusal.findings if f"job.py:{line})" in finding.sentence)
        rows = [*finding.rows()]
        traced[code] = (" ".join({name for row in rows for name in row.values}), [row.row for row in rows])
    assert traced == CONDITIONS
    assert "(the lowest value of `pay` in `s`) is more than 0" in str(refusal)
    assert "s.csv, row 5: `sex` is 'Secret'" in refusal.report()
    assert "Secret" not in f"{refusal} {refusal!r} {refusal.findings} {refusal._render_traceback_()}"


def test_unreadable_cells_findings_and_conditions_come_together(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    lines = ["assert (s.pay > 0).all()", "s.groupby('sex').pay.sum().to_csv('out.csv')"]
    refusal = refusal_of(lines, f"{DUMMY}5,F,tbc,\n6,f,1,\n7,M,-1,\n8,M,-2,\n")
    assert [[row.row for row in finding.rows()] for finding in refusal.findings] == [[6], [7], [8, 9]]
    assert "--accept similar-labels:sex" in refusal.report()
    assert "1 more row" in refusal.report(max_rows=1)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    ("code", "row", "column"),
    [
        ("s['key'] = s.sex.str.extract(r'(\\w+)', expand=False)", "5,Köln,1,", "sex"),
        ("s = s.set_index('id'); s = s.drop(s[s.pay > 30].index).assign(key=1)", "4,F,1,", "id"),
        ("s['key'] = s.id.astype('int8') + s.id.astype('int8')", "100,F,1,", "id"),
        ("s['key'] = s.sex", "5,F,inf,", "pay"),
        ("s['key'] = s.id.astype(str)", "5.5,F,1,", "id"),
    ],
)
def test_what_the_compiler_assumed_is_traced(code, row, column, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    refusal = refusal_of([code, "s.groupby('key').pay.sum().to_csv('out.csv')"], f"{DUMMY}{row}\n")
    rows = [row for finding in refusal.findings for row in finding.rows()]
    assert (6, True) in {(row.row, column in row.values) for row in rows}, refusal.report()
    assert min(row.row for row in rows) >= 5, refusal.report()


def test_a_string_without_a_proof_is_named(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    code = "s.groupby(s.sex.str.upper()).pay.sum().to_csv('out.csv')"
    (finding,) = refusal_of([code], f"{DUMMY}5,Straße,7,2020-01-01\n{DUMMY}").findings
    assert [(row.row, row.values) for row in finding.rows()] == [(6, {"sex": "Straße"})]


def test_a_condition_has_the_branches_of_its_definitions(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    code = "pd.cut(s.pay, range(0, 99, 9)).astype(str).value_counts().to_csv('out.csv')"
    (finding,) = refusal_of([code], f"{DUMMY}5,F,700,2020-01-01\n").findings
    assert "(81, 90]" in finding.sentence


@pytest.mark.parametrize(
    ("code", "cause"),
    [
        (
            "b = pd.concat([s, s]); r = b.drop(b[b.pay < 15].index).groupby('sex').pay.sum()",
            "no label may repeat",
        ),
        (
            "r = s.groupby(pd.to_datetime(s.day).dt.to_period('M')).pay.sum().resample('Q').sum()",
            "Resampling periods",
        ),
    ],
)
def test_a_refused_script_is_told_the_cause(tmp_path, monkeypatch, code, cause):
    monkeypatch.chdir(tmp_path)
    with pytest.raises(zkp.ZkpError, match=cause):
        refusal_of([code, "r.to_csv('out.csv')"], DUMMY)
