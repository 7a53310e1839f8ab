"""Writes method files of version 3, and pins what they show and how they read untidy files. It makes no proofs.

    python -m tests.compatibility.generate_methods_v3 tests/compatibility/methods/v3.tar.xz

Run it once, with the released build.
"""

import json
import sys
import tempfile
from contextlib import chdir, contextmanager
from datetime import date
from pathlib import Path

import pandas as pd

from tests.compatibility import fixtures
from tests.compatibility.generate_methods import method_of
from tests.compatibility.method_pins import pin_of, shown_texts, table_read_by
from tests.methods.shown import notebooks
from tests.methods.shown.test_results import SENTENCES
from tests.methods.standard.jobs import EU, NYC, UK, standard_method
from tests.methods.standard.test_options import BONUS, EVERYTHING, PAY
from tests.methods.standard.test_untidy_files import workbook
from zkp_nb.formats.methods.document import Method

CELLS = [
    "# A *study*",
    "df.head()",
    "print('Fixed text')",
    "np.random.permutation(df.pay)[:5].mean()",
    *SENTENCES,
    "df.pay.mean(), df.desk.mode()[0], df.pay.max() > 5, df.pay.where(df.age < 0).mean()",
    "print(f'{len(df):06d}|{df.pay.sum():_}|{len(df):^9}|{-df.age.mean():< 9.3f}|{df.pay.mean():f}')",
    "pd.to_datetime(df.day).max(), pd.to_datetime(df.day).max() - pd.to_datetime(df.day).min()",
    "df.assign(day=pd.to_datetime(df.day), old=df.age > 68).groupby('desk')[['day', 'old']].max()",
    "df.groupby('age').size()",
    "df.groupby(['desk', 'sex']).agg({'pay': ['mean', 'max']})",
    "df[df.age > 68].pivot_table(index='desk', columns='sex', values='pay')",
    "df[df.age < 0].groupby('desk')[['pay']].sum()",
    "df.groupby('sex', as_index=False).pay.median()",
    "df.groupby('sex').agg(**{f'c{number}': ('age', 'sum') for number in range(22)})",
    "df[['age']].max() / 10**9",
    "print(df.groupby('desk').pay.mean().to_markdown())",
    "df[['pay', 'age']].agg(['mean']).style.format({'pay': '${:,.1f}', 'age': '{:.0f} %'})",
    "for desk, own in df.groupby('desk'):\n    display(own.groupby('sex').size())",
    "df.groupby('desk').pay.mean().plot.bar()",
    "with open('report.md', 'w', encoding='utf-8') as file:\n    file.write(f'# Köln, {len(df)} people\\n')\n"
    "    for desk, own in df.groupby('desk'):\n        print(f'- {desk}: {own.pay.mean():.1f}', file=file)\n"
    "    print(df.groupby('sex').age.mean(), file=file)",
    "pd.set_option('display.float_format', lambda x: '%.2f' % x)\ndf[['pay']].mean()",
]

REQUIRING = {
    "header": "staff.dropna().groupby('sex').pay.sum()",
    "absent": "staff.rename(columns={'pay': 'wage'}).groupby('sex').wage.sum()",
    "dtypes": "staff.groupby([staff.age.astype(str), 'desk', 'day'], observed=True).pay.sum()",
}
"""Code whose method requires more of `staff.parquet` than its columns."""

UNTIDY_TEXTS = {
    "semicolons.csv": (
        "April payroll\nRun by;HR\n\nNr; GENDER ;grade;Salary;Bonus;Name\r\n007;m ;CLERK;1.500;;Zoë \r\n;;;;;\r\n"
        "7.0;FEMALE;Clerk\xa0;1.234,50 €;12,50;7\r\ne1;n/a;Clerk;1 500 EUR;-€5;\r\nE1 ;; ;800;0;NA\r\n",
        "cp1252",
    ),
    "commas.csv": (
        'Nr, Gender, Grade, Salary, Bonus\n1, M, b, "£1,500", £-5\n   \n2, f, B, £12.5, "£1,000,000"\n',
        "utf-8-sig",
    ),
    "tabs.csv": (
        "Bonus\tSalary\tGrade\tGender\tNr\t\n\u22125\t1\u202f500\te\u0301\tM\u200b\t1\t\n2\t1'500\té\t\uff26\t2\t\n",
        "utf-16",
    ),
    "bars.csv": ("sep=|\nNr|Gender|Grade|Salary|Bonus\n1|M|1|1.5e3|\n2|F|2|12.499999999999998|", "ascii"),
}
UNTIDY_ROWS = [
    ["April"],
    [],
    [None, "Nr", "gender", "Grade ", "SALARY", "Bonus", "Note"],
    [None, 1, "m", 1, "€1,500.25", None, "Al "],
    [],
    [None, "002", "Female", "1", 488.4 / 40, 1 / 3, 7.5],
    [None, 3.0, "F", True, 30000, "800", date(2026, 4, 5)],
]


def main(target):
    with archiving_methods(target) as folder:
        methods = save_methods([*standard_methods(), *script_methods(folder)])
        pins = {
            "methods": {name: pin_of(method) for name, method in methods.items()},
            "shown": shown_pin(methods["notebook"]),
            "untidy": {
                file: {"method": name, "table": table_read_by(methods[name], folder / file)}
                for file, name in write_untidy_files()
            },
        }
        Path("pins.json").write_text(json.dumps(pins))


@contextmanager
def archiving_methods(target):
    """Yields a new working directory, and then archives it."""
    if target.exists():
        sys.exit(f"{target} exists. Released fixtures are never regenerated.")
    with tempfile.TemporaryDirectory() as temporary:
        folder = Path(temporary)
        (folder / "methods").mkdir()
        with chdir(folder):
            yield folder
        fixtures.write_archive(folder, target)


def save_methods(named_methods):
    """Returns them as they are read from their files."""
    return {name: Method.read(method.save(Path("methods", name))) for name, method in named_methods}


def standard_methods():
    """Every variant of edition 2, and every kind of setting."""
    days = {"pay_period": "Days", "pay_period_in": "days"}
    bonus_days = {"bonus_period": "Bonus days", "bonus_period_in": "days"}
    annual = {"hours": None, "id": "Nr"}
    settings = {
        "uk": (UK, {"id": "Nr"}),
        "uk_pay": (UK, PAY | {"every_pay_period": "monthly"}),
        "uk_varying_hours": (UK, PAY | days | {"twelve_week_hours": "Twelve weeks"}),
        "uk_bonus": (UK, PAY | BONUS | bonus_days | {"every_pay_period": "fortnightly"}),
        "uk_yearly_bonus": (UK, PAY | BONUS | days | {"every_bonus_period": "yearly"}),
        "uk_everything": (UK, EVERYTHING | {"quarterly": "Q", "half_yearly": "H", "yearly": "Y"}),
        "eu": (EU, annual | {"category": None, "separator": ";", "decimal": ",", "encoding": "cp1250"}),
        "eu_hours": (EU, {"category": None, "min_group": 10, "variable_pay_among": "all"}),
        "eu_category": (EU, annual),
        "eu_workbook": (EU, annual | {"file": "people.xlsx"}),
        "eu_category_hours": (EU, {"file": "people.xlsx", "sheet": "Staff", "empty_variable_pay": None}),
        "nyc": (NYC, {"min_percent": 2, "id": "Nr"}),
        "nyc_outcome": (NYC, {"score": None}),
        "nyc_score": (NYC, {"outcome": None, "selected": None, "not_selected": None}),
    }
    for name, (standard, changes) in settings.items():
        yield name, standard_method(standard, edition=2, **changes)


def dated_staff(rows, seed):
    staff = notebooks.staff(rows, seed)
    return staff.assign(day=[f"2026-03-{row % 9 + 1:02}" for row in range(rows)])


def script_methods(folder):
    dummy = dated_staff(60, seed=1)
    dummy.loc[:20, "age"] = 69
    yield "notebook", notebooks.make(folder, *CELLS, dummy=dummy, with_code=True).method
    typed = dummy.astype({"age": "int8", "desk": "category"}).assign(day=pd.to_datetime(dummy.day))
    typed.to_parquet("staff.parquet")
    for name, code in REQUIRING.items():
        script = f"import pandas as pd\nstaff = pd.read_parquet('staff.parquet')\n{code}.to_csv('t.csv')"
        yield name, method_of(script, folder)


def shown_pin(method):
    """The published values for a table with more ages than pandas displays, and the texts that they give."""
    staff = dated_staff(211, seed=2).replace({"sport": "Zürich's | 東京"})
    return published_pin(method, notebooks.published_for(method, staff.assign(age=staff.index % 71)))


def published_pin(method, published):
    tables = {output: [record.model_dump_json(), rows] for output, (record, rows) in published.items()}
    return {"tables": tables, "texts": shown_texts(method, published)}


def write_untidy_files():
    """Yields the name of each file, and of the method that reads it."""
    for name, (text, encoding) in UNTIDY_TEXTS.items():
        Path(name).write_bytes(text.encode(encoding))
        yield name, "eu_category"
    Path("agreed.csv").write_bytes("Nr;Gender;Salary;Bonus\nŁ1;M;1.500;1,500\n".encode("cp1250"))
    yield "agreed.csv", "eu"
    book = workbook(Old=UNTIDY_ROWS[:4], Notes=[["Salary"]], New=UNTIDY_ROWS)
    book["Old"].sheet_state = "hidden"
    book["New"].row_dimensions[6].hidden = True
    book.save("sheets.xlsx")
    yield "sheets.xlsx", "eu_workbook"


if __name__ == "__main__":
    main(Path(sys.argv[1]))
