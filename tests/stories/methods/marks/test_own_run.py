"""A publication holds only what the author's own run showed, and only the text that they typed."""

import json
import os
import random
from contextlib import closing

import nbformat
import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, edit_cells, run_notebook, staff_table
from tests.stories.results.conftest import members_of, party
from zkp_nb import cli
from zkp_nb.frontends.python.document import Cell, Document
from zkp_nb.stories.methods.marks.hidden_content import without_hidden_content
from zkp_nb.stories.methods.marks.magics import as_ipython_reads
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.marks.saved_files import have_same_table
from zkp_nb.stories.methods.running.runs import Worker
from zkp_nb.stories.publication.disclosure import disclosed_sentences, naming_warnings
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish

TOTALS = "staff.groupby('sex').pay.sum().to_csv('totals.csv')"


@pytest.fixture(scope="module")
def mark(tmp_path_factory):
    with closing(Worker(tmp_path_factory.mktemp("worker"))) as worker:
        yield lambda path: mark_notebook(path, editing=Editing(worker))


def states(marked):
    return {mark.cell: mark.state for mark in marked.marks}


def preview(marked):
    warnings = naming_warnings(marked.method, marked)
    return "\n".join([*disclosed_sentences(marked.method, marked), *warnings, *marked.cautions])


def change_notebook(path, change):
    notebook = nbformat.read(path, 4)
    change(notebook.cells)
    nbformat.write(notebook, path)


@pytest.mark.slow("methods")
def test_a_written_table_must_equal_the_file_that_the_run_left(mark, tmp_path):
    path = run_notebook(
        tmp_path, [READ, "print(len(staff))\nstaff = staff[staff.age > 30]", TOTALS, "print('done')"]
    )
    assert states(mark(path))[3] == "confirmable"

    edit_cells(path, {2: "print(len(staff))\nstaff = staff[staff.age > 40]"})
    (different,) = (own for own in mark(path).marks if own.cell == 3)
    assert different.state == "different"
    assert "`totals.csv` holds another table" in different.detail

    # A file that is older than its data is last month's.
    os.utime(tmp_path / "totals.csv", (0, 0))
    assert states(mark(path))[3] == "confirmable"


def test_a_notebook_that_saves_over_its_source_is_not_applied_twice(mark, tmp_path):
    raise_pay = "staff['pay'] += 100\nstaff.to_csv('staff.csv', index=False)"
    path = run_notebook(tmp_path, [READ, raise_pay, TOTALS, "len(staff)"])
    assert states(mark(path))[3] == "different"

    change_notebook(path, lambda cells: cells[3].outputs.clear())
    cautions = "\n".join(mark(path).cautions)
    assert "Cell 3 and cell 4: The notebook saves over `staff.csv`" in cautions
    assert "has no saved outputs" in cautions


def test_the_author_is_told_of_a_variable_that_is_not_set(mark, tmp_path):
    least = "import os\nleast = int(os.environ.get('LEAST_AGE_OF_STAFF', 30))"
    marked = mark(run_notebook(tmp_path, [READ, least, "staff[staff.age > least].pay.sum()"]))
    assert marked.cautions == [
        "The notebook reads the environment variable `LEAST_AGE_OF_STAFF`, which is taken as not set."
    ]


@pytest.mark.parametrize(
    ("name", "format_", "write"),
    [
        ("t.csv", "csv", pd.DataFrame.to_csv),
        ("t.csv.gz", "csv", pd.DataFrame.to_csv),
        ("t.parquet", "parquet", pd.DataFrame.to_parquet),
        ("t.xlsx", "excel", pd.DataFrame.to_excel),
    ],
)
def test_files_are_compared_up_to_ties_and_rounding_errors(tmp_path, name, format_, write):
    table = pd.DataFrame({"mean": [0.1 + 0.2, 5.5], "sum": [10**12, 7]}, index=["a", "b"])
    write(table, tmp_path / name)

    def is_same(other):
        write(other, tmp_path / f"other {name}")
        return have_same_table(tmp_path / name, tmp_path / f"other {name}", format_)

    assert is_same(table.assign(mean=[0.3, 5.5]).iloc[::-1])
    assert not is_same(table.assign(sum=[10**12 + 1, 7]))
    assert not is_same(table.rename(index={"b": "c"}))
    assert not is_same(table.head(1))
    assert have_same_table(tmp_path / name, tmp_path / "missing", format_) is None


@pytest.mark.parametrize(
    ("cell", "others", "read"),
    [
        ("cd current", "", "%cd current"),
        ("cd /data\n", "", "%cd /data"),
        ("pwd", "", "%pwd"),
        ("time", "import os, time", "time"),
        ("run - 1", "run, walk = 1, 2", "run - 1"),
        ("cd = 3", "", "cd = 3"),
        ("cd current\nx = 1", "", "cd current\nx = 1"),
        (">>> for x in y:\n...     print(x)", "", "for x in y:\n    print(x)"),
    ],
)
def test_cells_are_read_as_ipython_reads_them(cell, others, read):
    assert as_ipython_reads(cell, f"{others}\n{cell}") == read


def test_hiding_leaves_links_and_visible_text_alone():
    text = "[the data](https://example.org)\n\n<div>hidden</div>\n\n1. a\n2. b\n\n::: {.note}\nShown\n:::"
    assert (
        without_hidden_content(Document(cells=[Cell(cell_type="markdown", source=text)])).cells[0].source
        == text
    )


def test_headings_from_categories_and_typed_text_stay(mark, tmp_path):
    loop = (
        "for sex, rows in staff.groupby('sex'):\n    print(f'{sex}:')\n"
        "    rows.groupby('desk').pay.sum().to_csv(f'{sex}.csv')"
    )
    marked = mark(
        run_notebook(tmp_path, [READ, "print('Pay\\nby desk'.upper(), 2 * 21)", "staff.columns", loop])
    )
    assert all(own.is_published for own in marked.marks)
    assert "which you did not type: 42." in preview(marked)


def test_the_preview_lists_the_authors_texts_and_not_the_compilers(mark, tmp_path):
    staff_table().assign(employee_id=range(48_201, 48_281)).to_csv(tmp_path / "staff.csv", index=False)
    cells = [
        "staff.loc[staff.employee_id == 48207, 'pay'] = 9",
        "print(f'{pd.to_datetime(staff.hired).min():%B %d}', staff[staff.sex == 'F'].pay.sum())",
    ]
    text = preview(mark(run_notebook(tmp_path, [READ, *cells])))
    assert "single out 48207, from the column `employee_id`" in text
    assert "'F'" in text
    assert "October" not in text
    assert "'27'" not in text


def planted_notebook(tmp_path, seed):
    """A notebook with names and secrets in its data, files, settings and hidden parts."""
    rng = random.Random(seed)
    planted = []

    def secret():
        planted.append("".join(rng.choices("bcdfghjklmnpqrstvwxz", k=9)).title())
        return planted[-1]

    staff_table().assign(name=[f"{secret()} {secret()}" for _ in range(80)]).to_csv(
        tmp_path / "staff.csv", index=False
    )
    (tmp_path / "letters").mkdir()
    (tmp_path / "letters" / f"{secret()}.pdf").touch()
    (tmp_path / "settings.json").write_text(json.dumps({"password": secret(), "title": secret()}))
    cleared = f"print('{secret()}')"
    cells = [
        "settings",
        "print(os.listdir('letters'))",
        "print(f\"{settings['title']}: {len(staff)}\")",
        f"#| include: false\nprint('{secret()}', staff.age.sum())",
        f"#| output: false\nprint('{secret()}')",
        cleared,
        rng.choice(
            [
                "for name, rows in staff[staff.age > 58].groupby('name'):\n    rows.to_csv(f'for {name}.csv')",
                "for (name, pay), rows in staff[staff.age > 58].groupby(['name', 'pay']):\n"
                "    print(f'{name} earns {pay}')\n    rows.to_csv(f'{name}.csv')",
            ]
        ),
        "staff.groupby('sex').pay.mean()",
    ]
    rng.shuffle(cells)
    path = run_notebook(
        tmp_path,
        [
            f"{READ}\nimport json, os\nwith open('settings.json') as file:\n    settings = json.load(file)",
            *cells,
        ],
    )
    hidden = [
        f"[//]: # ({secret()}\n{secret()})",
        f'[comment]: <> "{secret()}"',
        f"<!-- {secret()} -->",
        f"<div hidden>{secret()}</div>",
        f"<span style='display: none'>{secret()}</span>",
        f"::: {{.content-hidden}}\n{secret()}\n:::",
    ]

    def plant(own):
        own[cells.index(cleared) + 1].outputs.clear()
        own.append(nbformat.v4.new_markdown_cell("\n\nThe story.\n\n".join(rng.sample(hidden, len(hidden)))))

    change_notebook(path, plant)
    return path, planted, len(hidden) - 1


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("seed", range(4))
def test_nothing_planted_is_in_the_method_unless_the_preview_shows_it(mark, tmp_path, seed):
    path, planted, paragraphs = planted_notebook(tmp_path, seed)
    marked = mark(path)
    published = marked.method.to_bytes().decode()
    assert published.count("The story.") == paragraphs
    assert [word for word in planted if word in published and word not in preview(marked)] == []


@pytest.mark.slow("methods")
@pytest.mark.parametrize("seed", range(4, 6))
def test_nothing_planted_is_in_the_result_or_the_page_unless_the_preview_shows_it(
    tmp_path, monkeypatch, seed
):
    path, planted, paragraphs = planted_notebook(tmp_path, seed)
    monkeypatch.chdir(tmp_path)
    with party("author"):
        publication = prepare(path, is_attended=False)
        published = publish(publication)
    report = tmp_path / "report.html"
    check = ["check", str(published.result), "--method", published.method.agreement_id]
    assert cli.run([*check, "--allow", "draft", "--report", str(report)]) == 0
    members = b"".join(members_of(published.result).values()).decode(errors="replace")
    pages = published.page.read_text("utf-8") + report.read_text("utf-8")
    assert "The story." in pages
    assert members.count("The story.") == paragraphs
    shown = preview(publication.marked)
    assert [word for word in planted if word in members + pages and word not in shown] == []


def test_the_names_of_managers_are_warned_of(tmp_path):
    managers = [f"{first} {last}" for first in ("Ada", "Bo", "Cy", "Di") for last in ("Ames", "Bell", "Cole")]
    shops = pd.DataFrame(
        {"store": [f"Shop {row}" for row in range(12)], "manager": managers, "days": range(12)}
    )
    shops.to_csv(tmp_path / "staff.csv", index=False)
    cell = "staff[staff.manager != 'Bo Bell'].groupby('manager').days.sum()"
    publication = prepare(run_notebook(tmp_path, [READ, cell]), is_attended=False)
    assert any("shows names" in warning for warning in publication.warnings)
    assert any("name 'Bo Bell'" in warning for warning in publication.warnings)
