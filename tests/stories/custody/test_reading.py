"""A method says how its sources are read, and the handover, the run and the audit keep to that."""

import sqlite3
from contextlib import closing
from pathlib import Path
from tempfile import mkdtemp

import pandas as pd
import pytest
from hypothesis import HealthCheck, given, reject, settings
from hypothesis import strategies as st

import zkp_nb as zkp
from tests.stories.custody.route import Route, staff
from zkp_nb.cli import run
from zkp_nb.errors import MethodError, ReceiptError, SetupError, TableError
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.signing.signed_tables import adopt_file
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.table import DataFile

pytestmark = pytest.mark.filterwarnings("ignore:The default engine for reading", "ignore:ExcelFile.parse")


@pytest.fixture
def route(tmp_path, monkeypatch):
    return Route(tmp_path, monkeypatch)


def csv(change=lambda d: d, name="staff.csv", **options):
    return lambda d: change(d).to_csv(name, index=False, **options)


def workbook(d):
    with pd.ExcelWriter("book.xlsx") as book:
        d[["id", "sex"]].to_excel(book, sheet_name="people", index=False)
        d[["id", "pay"]].to_excel(book, sheet_name="pay", index=False)


def database(d):
    with closing(sqlite3.connect("hr.db")) as connection:
        d.to_sql("staff", connection, index=False)


def months(d):
    for month, rows in d.groupby(d.id // 2):
        rows.to_csv(f"pay-{month:02}.csv", index=False)


def years(d):
    for year in ("2023", "2024"):
        Path(year).mkdir()
        d.to_csv(f"{year}/staff.csv", index=False)


def spss(d):
    pytest.importorskip("pyreadstat").write_sav(
        d.assign(sex=d.id % 2), "staff.sav", variable_value_labels={"sex": {0: "F", 1: "M"}}
    )


def stata(d, labels="MF"):
    d.assign(sex=d.id % 2).to_stata(
        "staff.dta", write_index=False, value_labels={"sex": dict(enumerate(labels))}
    )


PLAIN, CODED = "d = pd.read_csv('staff.csv')", "d = pd.read_csv('staff.csv', na_values=[999])"
IN_POLARS = "\nout = d.group_by('sex').agg(pl.col('pay').sum()).sort('sex')\nout.write_csv('out.csv')"
MONTHLY = "files = sorted(glob.glob('pay-*.csv'))\nframes = [pd.read_csv(file) for file in files]\n"
STAFF, BOOK = {"staff.csv": ["staff"]}, {"book.xlsx": ["book pay", "book people"]}
SOURCES = {
    "missing code": (CODED, csv(), STAFF),
    "layout": (
        "d = pd.read_csv('staff.csv', sep=';', decimal=',', encoding='utf-16', names=['n', 'sex', 'pay'], index_col=0,"
        " skiprows=range(2), dtype={'pay': np.float64}, converters={'sex': str})",
        csv(lambda d: d.assign(pay=d.pay / 4), sep=";", decimal=",", encoding="utf-16"), STAFF,
    ),
    "empty column": (
        "d = pd.read_csv('staff.csv', parse_dates=['left'])\nd = d[~(d.left < '2020-01-01') & (d.why != 'x')]",
        csv(lambda d: d.assign(left="2024-05-31", why="y") if len(d) < 10 else d.assign(left=None, why=None)), STAFF,
    ),
    "open file": (
        "with open('all staff-1.2.csv') as file:\n    d = pd.read_csv(file, usecols=lambda name: name != 'id')",
        csv(name="all staff-1.2.csv"), {"all staff-1.2.csv": ["all staff-1.2"]},
    ),
    "read twice": (
        f"{CODED}\nd = pd.concat([d, pd.read_csv('staff.csv')])", csv(), {"staff.csv": ["staff", "staff 2"]},
    ),
    "namesakes": (
        "d = pd.concat([pd.read_csv(f'{year}/staff.csv') for year in (2023, 2024)])", years,
        {"2023/staff.csv": ["staff 2023"], "2024/staff.csv": ["staff 2024"]},
    ),
    "polars": (
        "d = pl.scan_csv('staff.csv', null_values='999', schema_overrides={'pay': pl.Float64}).collect()" + IN_POLARS,
        csv(), STAFF,
    ),
    "all sheets": ("s = pd.read_excel('book.xlsx', sheet_name=None)\nd = s['people'].merge(s['pay'])", workbook, BOOK),
    "open workbook": (
        "with pd.ExcelFile('book.xlsx') as b:\n    d = b.parse(b.sheet_names[0]).merge(pd.read_excel(b, 'pay'))",
        workbook, BOOK,
    ),
    "sqlite": (
        "con = sqlite3.connect('hr.db')\nd = pd.read_sql('SELECT sex, pay FROM staff', con)\ncon.close()", database,
        {"hr.db": ["hr"]},
    ),
    "pattern": (MONTHLY + "d = pd.concat(frames, ignore_index=True)", months, {"pay-*.csv": ["pay"]}),
    "pattern in polars": ("d = pl.read_csv('pay-*.csv')" + IN_POLARS, months, {"pay-*.csv": ["pay"]}),
    "stata": ("d = pd.read_stata('staff.dta')", stata, {"staff.dta": ["staff"]}),
    "unused column with some labels": (
        "d = pd.read_stata('staff.dta')",
        lambda d: d.to_stata("staff.dta", write_index=False, value_labels={"id": {0: "none"}}),
        {"staff.dta": ["staff"]},
    ),
    "pyreadstat": (
        "import pyreadstat\nd, _ = pyreadstat.read_sav('staff.sav', apply_value_formats=True)", spss,
        {"staff.sav": ["staff"]},
    ),
    "fixed width": (
        "d = pd.read_fwf('staff.txt', colspecs=[(3, 7), (7, None)])", lambda d: d.to_string("staff.txt", index=False),
        {"staff.txt": ["staff"]},
    ),
    "pyarrow": (
        "import pyarrow.parquet as pq\nd = pq.read_table('staff.parquet').to_pandas()",
        lambda d: d.to_parquet("staff.parquet"), {"staff.parquet": ["staff"]},
    ),
    "constant table": (PLAIN + ".merge(pd.read_csv(io.StringIO('sex,n\\nF,1')))", csv(), STAFF),
}  # fmt: skip


@pytest.mark.slow("methods", one_in=18)
@pytest.mark.parametrize("case", SOURCES)
def test_a_source_passes_the_route(route, case):
    code, write, files = SOURCES[case]
    method = route.make(code, write)
    for file, names in files.items():
        route.sign(file, method)
        assert sorted(route.adopt(file)) == names
    assert not route.failures(route.prove())


@pytest.mark.slow("methods")
@pytest.mark.parametrize("case", ["pattern", "all sheets", "sqlite", "pyreadstat"])
def test_the_self_check_replaces_a_source(route, case):
    code, write, files = SOURCES[case]
    assert [sorted(route.make(code, write, check=True).sources)] == [*files.values()]


def test_a_column_with_some_labels_is_refused_with_a_fix(route):
    with pytest.raises(MethodError, match="convert_categoricals=False"):
        route.make("d = pd.read_stata('staff.dta')", lambda d: stata(d, "M"))
    route.make("d = pd.read_stata('staff.dta', convert_categoricals=False)", lambda d: stata(d, "M"))


@pytest.mark.slow("methods")
def test_the_self_check_finds_a_changed_source(route):
    code = "file = open('staff.csv')\nfile.readline()\nd = pd.read_csv(file, names=['id', 'sex', 'pay'])"
    with pytest.raises(MethodError, match="reads other values"):
        route.make(code, csv(header=False), check=True)


@pytest.mark.parametrize(("signed", "agreed"), [(None, CODED), (PLAIN, CODED), (CODED, PLAIN)])
def test_another_reading_is_refused(route, signed, agreed):
    other = route.make(signed or PLAIN, csv())
    route.sign("staff.csv", signed and other)
    route.adopt("staff.csv")
    receipt = route.prove()
    assert ("missing values: na_values=[999]" in str(route.make(agreed, csv()))) == (agreed == CODED)
    assert "not read from its file as the method says" in route.failures(receipt)
    with pytest.raises(MethodError, match="zkp handover FILE --method"):
        route.prove()


def test_unread_columns_do_not_matter_without_a_method(route):
    code = "d = pd.read_csv('staff.csv', sep=';', usecols=['sex', 'pay', 'code'])"
    route.make(code, csv(lambda d: d.assign(code="007"), sep=";"))
    route.sign("staff.csv", None)
    route.adopt("staff.csv")
    assert not route.failures(route.prove())


@pytest.mark.parametrize(
    "code",
    ["d = pd.concat(frames)\nd['pay'] *= len(files)", "frames[0]['pay'] = 0\nd = pd.concat(frames)"],
)
def test_files_that_matter_one_by_one_are_no_pattern(route, code):
    assert [*route.make(MONTHLY + code, months).sources] == ["pay-00", "pay-01", "pay-02"]


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    ("code", "write", "file", "cause"),
    [
        (PLAIN + "\nassert d.pay.max() < 1003", csv(), "staff.csv", "condition"),
        (
            "d = pd.read_csv('2023/staff.csv')\nassert d.pay.max() < 1003\n"
            "d = pd.concat([d, pd.read_csv('2024/staff.csv')])", years, "2023/staff.csv", "condition",
        ),
        (PLAIN, csv(lambda d: d.replace(1004, "secret")), "staff.csv", "needs a number in `pay`.*row 10"),
        ("d = pl.read_csv('staff.csv')" + IN_POLARS, csv(lambda d: d.replace(1004, "NaN")), "staff.csv", "has NaN"),
        (SOURCES["stata"][0], lambda d: stata(d, "FM" if len(d) < 10 else "MF"), "staff.dta", "another order"),
        (SOURCES["pattern"][0], months, "pay-00.csv", "pattern in quotes"),
        (CODED, csv(), DataFile("staff.csv", skip_footer=1), "no reading options"),
    ],
)  # fmt: skip
def test_unfit_data_are_not_signed(route, code, write, file, cause):
    with pytest.raises(MethodError, match=cause) as refusal:
        route.sign(file, route.make(code, write))
    assert "secret" not in str(refusal.value)
    with route.project("custodian") as project:
        assert project.log() == []


def test_slips_show_the_values_that_the_method_reads(route):
    route.sign("staff.csv", route.make(CODED, csv()))
    slips = zkp.make_slips(
        route.folder / "custodian/staff.csv", by="id", only=["3"], out=route.folder, quiet=True
    )
    assert zkp.check_slip(slips.files["3"], custodian=route.key).values == {"id": 3, "sex": "M", "pay": None}


@pytest.mark.slow("methods")
def test_a_setup_that_is_too_small_is_refused(route, monkeypatch):
    method = route.make(PLAIN, csv())
    monkeypatch.setenv("ZKP_NB_CACHE", str(route.folder / "cache"))
    powers = str(route.folder / "setup.powers")
    for words in (["begin", powers, "--name", "Union", "--rows", "100"], ["use", powers]):
        assert run(["ceremony", *words]) == 0
    staff(2 * MAX_SMALL_ROWS).to_csv(route.folder / "custodian/staff.csv")
    with pytest.raises(SetupError, match="nothing is signed"):
        route.sign("staff.csv", method)


def test_each_sheet_keeps_its_signed_files(route):
    route.make(*SOURCES["all sheets"][:2])
    route.sign(DataFile("book.xlsx", sheet="people"), None)
    with pytest.raises(ReceiptError, match="--name"):
        route.sign(DataFile("book.xlsx", sheet="pay"), None)
    for _ in range(2):
        route.sign(DataFile("book.xlsx", sheet="pay"), None, "pay")
    assert route.adopt("book.xlsx") == ["book", "pay"]
    assert route.adopt(DataFile("book.xlsx", sheet="pay")) == ["pay"]


@pytest.mark.parametrize(
    ("reader", "options"),
    [
        ("pandas.read_pickle", {}),
        ("pandas.read_csv", {"storage_options": "{}"}),
        ("pandas.read_csv", {"nrows": "len('a')"}),
        ("pandas.read_csv", {"na_values": "[] # 999"}),
        ("pandas.read_csv", {"compression": "{'method': 'gzip'}"}),
    ],
)
def test_a_reading_is_plain_data(reader, options):
    with pytest.raises(MethodError):
        SourceReading(file="staff.csv", reader=reader, options=options).arguments()


CELLS = st.sampled_from([
    "", "01", "12", "-9", "1.50", "0.1234567890123456789", "1e400", '"1,200"', "9" * 21, "NA", "NULL", "NaN", "true",
    "2024-05-31", "31/05/2024", "2024-05-31 08:30:00+02:00", " é ", '""', '"a\nb"', "x" * 300,
])  # fmt: skip
COLUMNS = st.lists(CELLS, min_size=1, max_size=3)


@pytest.mark.slow("methods")
def test_whatever_is_signed_is_adopted(route):
    codes = PLAIN, "d = pl.read_csv('staff.csv', try_parse_dates=True)" + IN_POLARS
    methods = [None, *(route.make(code, csv()) for code in codes)]

    @settings(max_examples=90, deadline=None, suppress_health_check=[*HealthCheck])
    @given(
        st.sampled_from(methods), st.tuples(COLUMNS, st.just(["F", "NA"]) | COLUMNS, st.just(["01", ""]) | COLUMNS),
        st.sampled_from([{}, {}, {"null_values": ["-9"]}, {"types": {"id": "text"}}, {"skip_footer": 1}]),
    )  # fmt: skip
    def check(method, columns, options):
        file = Path(mkdtemp(dir=route.folder), "staff.csv")
        rows = (",".join(cells[row % len(cells)] for cells in columns) for row in range(4))
        file.write_text("\n".join(["id,sex,pay", *rows]), "utf-8")
        try:
            signed = route.sign(DataFile(file, **options), method)
        except TableError, MethodError:
            reject()
        with route.project("analyst") as project:
            assert adopt_file(project, file, route.key)[0][0].id == signed.dataset.id
        assert zkp.verify(signed.receipt, table=file, opening=signed.opening)

    check()
