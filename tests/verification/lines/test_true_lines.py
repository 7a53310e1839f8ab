"""Whoever has the tables, and calculates what a ticked line says, gets its figures and its number of rows.

Tables and cells are drawn from a seed. Each plan is also changed in one place, as an author could do by hand.
"""

import math
from collections import Counter
from random import Random

import pandas as pd
import pytest

from tests.verification.lines import reader
from tests.verification.lines.changed_plans_helpers import GRAMMAR, changed_template, only
from tests.verification.lines.stories import Story
from tests.verification.lines.true_lines_helpers import BY_HAND
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.notebook import LAYOUT_COLUMNS, ROW_COUNT, TablePart, column_decimals, decimals_of
from zkp_nb.proving.evaluation.plans import evaluate_plan, instantiate
from zkp_nb.verification.result_lines import ResultLines
from zkp_nb.verification.row_flow import RowFlow

CHANGES_PER_CELL = 6


CELLS = [
    *dict.fromkeys(GRAMMAR["cell"]),
    BY_HAND,
    "{rows}.{label}.unique()",
    "{rows}.age.hist(bins=[25, 35.5, 50])",
    "{rows}.groupby('desk').{number}.sum().drop('city').sum()",
    "{rows}.bonus.isna().{tally}()",
    "{rows}.boxplot(column='{number}', by='sex');",
    "import seaborn as sns\nsns.countplot({rows}, x='grade', hue='sex');",
    "rows = {rows}\n{bands}.value_counts(normalize={truth})",
    "rows = {rows}\nrows.groupby({formula}).{number}.{statistic}()",
    "rows = {rows}\nrows[{test}].{number}.{statistic}()",
    "rows = {rows}\nlen(rows[{test}]) / len(rows)",
    "rows = {rows}\nrows.groupby('{label}').{number}.sum() / rows.{number}.sum()",
    "rows = {rows}\nrows[rows.ill == 1].bonus.nunique() / rows.bonus.nunique()",
    "rows = {rows}\n(rows.pay + rows.bonus).groupby(rows.{label}).{statistic}()",
    "{rows}.groupby('age').size().gt(2).{tally}()",
    "former.merge(staff[['id']], on='id', how='{how}').groupby('sex').{number}.{statistic}()",
    "desks.merge({rows}, on='desk').groupby('floor').{number}.{statistic}()",
]
SYMBOLS = GRAMMAR | {
    "bands": [
        "pd.cut(rows.age, [25, 35, 50])",
        "pd.cut(rows.bonus, [200, 500, np.inf], labels=['low', 'high'], right={truth})",
        "pd.cut(rows.age, [20, 35, 50], labels=['young', 'old'], include_lowest=True)",
    ],
    "formula": [
        "{bands}",
        "rows.age // 10 * 10",
        "rows.grade.fillna('none').str.upper()",
        "rows.grade.map({{'junior': 'new'}})",
        "np.select([rows.bonus < 300, rows.bonus < 600], ['low', 'middle'], 'high')",
        "pd.to_datetime(rows.hired).dt.year",
        "rows.bonus > 400",
    ],
    "test": [
        "rows.bonus != rows.age * 10",
        "~rows.grade.isin(['junior', 'intern'])",
        "~((rows.bonus > 400) & (rows.sex == 'F'))",
        "rows.desk.str.contains('t') & (rows.pay > rows.pay.mean())",
        "rows.pay > rows.groupby('{label}').pay.transform('median')",
        "pd.to_datetime(rows.hired) >= '2021-06-01'",
    ],
}


class Expansion(dict):
    def __init__(self, draw):
        self.draw = draw

    def __missing__(self, symbol):
        return self.draw.choice(SYMBOLS[symbol]).format_map(self)


def random_tables(draw):
    """Some cells are empty, `former` has other values than `staff`, and a desk may have no floor or two."""

    def people(ids):
        rows = [
            {
                "id": number,
                "sex": draw.choice("FM"),
                "desk": draw.choice(["city", "city", "sport", "arts"]),
                "grade": draw.choice(["junior", "junior", "senior", None]),
                "age": draw.randrange(20, 60),
                "pay": draw.randrange(30_000, 60_000),
                "bonus": draw.randrange(100, 900) if draw.random() < 0.7 else None,
                "ill": int(draw.random() < 0.4),
                "hired": f"{draw.randrange(2020, 2023)}-{draw.randrange(1, 13):02}-15",
            }
            for number in ids
        ]
        return pd.DataFrame(rows)

    size = draw.randrange(150, 200)
    floors = [("city", "upper"), ("sport", "lower"), draw.choice([("arts", "lower"), ("sport", "upper")])]
    return {
        "staff": people(range(1000, 1000 + size)),
        "former": people(draw.sample(range(1000, 1030 + size), 60)),
        "desks": pd.DataFrame(floors, columns=["desk", "floor"]),
    }


def as_label(value):
    """A number may be shown as an integer, as a float or as text."""
    try:
        return f"{float(value):.7g}"
    except TypeError, ValueError:
        return {"True": "1", "False": "0", "nan": "None"}.get(str(value), str(value))


def shown_cells(story, result, template):
    """Each value of an output with the labels of its row and its heading, and whether all rows are shown."""
    template.check()
    evaluated = evaluate_plan(instantiate(template, story.marked.tables), story.marked.tables)
    (output,) = result.outputs
    layouts = {table.output: table.index for file in story.method.files for table in file.tables}
    index = layouts.get(output, ())
    width = len(evaluated.columns) - len(index)
    cells = []
    is_whole = True
    for row in evaluated.rows:
        labels = [value for value, heading in zip(row[width:], index, strict=True) if heading != ROW_COUNT]
        if ROW_COUNT in index:
            is_whole = row[width + index.index(ROW_COUNT)] == len(evaluated.rows)
        for name, value in zip(evaluated.columns[:width], row, strict=False):
            if name not in LAYOUT_COLUMNS or not result.values:
                others = [own for own in row[:width] if own is not value or own is None]
                cells.append((set(map(as_label, [name, *labels, *others])), value, margin_of(result, name)))
    return cells, is_whole


def margin_of(result, name):
    """How far the digits that a format shows can be from the figure."""
    decimals = [
        column_decimals(part, name) if isinstance(part, TablePart) else decimals_of(part.spec)
        for part in result.parts
        if isinstance(part, TablePart) or getattr(part, "column", None) == name
    ]
    return 0.51 * 10 ** -min((places for places in decimals if places is not None), default=6)


def is_same(shown, figure, margin):
    if isinstance(figure, frozenset):
        return as_label(shown) in map(as_label, figure)
    try:
        return math.isclose(float(shown), figure, abs_tol=margin, rel_tol=1e-9)
    except TypeError, ValueError:
        return as_label(shown) == as_label(figure)


def fault_of(reading, cells, is_whole):
    """What is false about a reading, or "". A group without rows may be absent, blank or 0."""
    labels = {as_label(label) for figure in reading.figures for label in figure.labels}
    if reading.has_only_labels:
        shown = {as_label(value) for _, value, _ in cells}
        return "" if shown == labels or not is_whole else f"it has the values {labels}"
    left = list(cells)
    for figure in reading.figures:
        own = set(map(as_label, figure.labels))
        fitting = (cell for cell in left if own <= cell[0] and is_same(cell[1], figure.value, cell[2]))
        if cell := next(fitting, None):
            left.remove(cell)
        elif is_whole and not figure.is_optional and figure.value and not is_same(0, figure.value, 1e-6):
            return f"it gives {figure}"
    # The names of statistics and the keys may stand in a column too.
    figures = [value for _, value, _ in left if value and not isinstance(value, str)]
    others = [value for value in figures if as_label(value) not in labels | {"nan"}]
    return f"it does not give {others}" if others else reading.fault


def faults_of(story, cell, method, counts, tally):
    """Yields what is false about the line of a result, if it has the tick."""
    result = story.results[cell]
    line = ResultLines(RowFlow(method, story.records, counts)).of_result(result)
    if line.grade != "complete":
        return
    try:
        cells, is_whole = shown_cells(story, result, method.outputs[result.outputs[0]])
    except ZkpError:  # It has no proof.
        return
    try:
        readings = reader.read(line.text, story.tables)
    except KeyError as column:
        yield f"{line.text} But its tables have no column {column}. The cell is {cell!r}"
        return
    tally["ticked"] += 1
    tally["counted"] += any(reading.is_counted for reading in readings)
    faults = [fault_of(reading, cells, is_whole) for reading in readings] or ["it cannot be read"]
    yield from (f"{line.text} But {fault}. The cell is {cell!r}" for fault in dict.fromkeys(faults) if fault)


@pytest.mark.slow("methods", one_in=12)
@pytest.mark.parametrize("seed", range(12))
@pytest.mark.filterwarnings("ignore::RuntimeWarning")
def test_the_words_of_a_ticked_line_give_its_figures_and_its_rows(seed, tmp_path):
    draw = Random(seed)
    patterns = CELLS[seed % 3 :: 3]  # Three seeds cover them all.
    cells = [pattern.format_map(Expansion(draw)) for pattern in patterns]
    story = Story(tmp_path, cells, **random_tables(draw))
    flow = story.counted_flow()
    counted = flow.method.row_counts
    honest, changed = Counter(), Counter()
    faults = []
    for cell in filter(story.results.get, cells):
        (output,) = story.results[cell].outputs
        template = story.method.outputs[output].model_copy(update={"notes": ()})
        changes = (changed_template(template, story.method.schemas, draw) for _ in range(CHANGES_PER_CELL))
        for own in dict.fromkeys([template, *changes]):
            outputs = {output: own, counted: flow.method.outputs[counted]}
            method = flow.method.model_copy(update={"outputs": outputs, "notebook": only(story, cell)})
            faults += faults_of(story, cell, method, flow._counts, honest if own is template else changed)
    assert not faults, "\n".join(faults)
    assert honest["ticked"] >= len(cells) / 2
    assert honest["counted"] >= honest["ticked"] / 2
    assert changed["ticked"] >= 5
