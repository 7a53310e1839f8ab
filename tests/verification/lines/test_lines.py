"""The line and the grade of ordinary results, and of those that an author has doctored."""

import pytest

from tests.verification.lines.stories import Story
from tests.verification.lines.true_lines_helpers import BY_HAND
from zkp_nb.formats.methods.notebook import ShownResult
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import rewrite
from zkp_nb.verification.joined_figures import joins_figures
from zkp_nb.verification.output_files.shown import Figure, Showing
from zkp_nb.verification.result_lines import ResultLines
from zkp_nb.verification.row_flow import RowFlow
from zkp_nb.verification.shown_cells import _passages_of

MEANS = "staff.groupby('sex').pay.mean()"
OF_THE_ILL = "staff.pivot_table(index='sex', columns='ill', values='pay')[[1]]"
ALL = "on all 120 rows of `staff`"
SOME = "on an uncounted part of the 120 rows of `staff`"
BOTH = "on an uncounted part of the 160 rows of `staff` and `former`"
JOINED_ROWS = "on uncounted rows that may repeat some and omit others of the 120 of `staff`"
SHOWN_AS_0 = f"Mean of `pay` where `ill` is 1 (shown as `0`), by `sex`, {SOME}."

COMPLETE = {
    MEANS: f"Mean of `pay` by `sex`, {ALL}.",
    f"{MEANS}.div(1000).round(1)": f"Mean of `pay` by `sex`, divided by 1,000, rounded to 1 decimal, {ALL}.",
    f"{MEANS}.rename({{'F': 'M', 'M': 'F'}})": f"Mean of `pay` by `sex`, with 'F' shown as 'M' and 'M' as 'F', {ALL}.",
    f"{MEANS}.rename('bonus').rename_axis('desk')": (
        f"Mean of `pay` (shown as `bonus`) by `sex` (shown as `desk`), {ALL}."
    ),
    f"{MEANS}.plot.bar().set_xticklabels(['Men', 'Women']);": (
        f"Mean of `pay` by `sex`, with its labels also named `Men` and `Women`, {ALL}."
    ),
    "staff[staff.grade != 'senior'].desk.value_counts(normalize=True) * 100": (
        f"Share of rows by `desk`, in percent, {SOME}, where `grade` is not 'senior'."
    ),
    "print(staff.age.median(), staff.pay.max())": f"Median of `age` and highest value of `pay`, {ALL}.",
    "pd.crosstab(staff.sex, staff.desk, margins=True)": (
        f"Number of rows by `sex` and `desk`, and also by `sex`, by `desk` and overall, {ALL}."
    ),
    "staff.isna().sum()": f"Number of missing values of every column, {ALL}.",
    "staff.age.hist(bins=4)": f"Number of rows by `age` in 4 equal bins, {ALL}.",
    "staff[['age', 'pay']].corr()": f"Correlations between `age` and `pay`, {ALL}.",
    "staff.merge(desks, on='desk').groupby('floor').size()": (
        f"Number of rows by `floor`, {JOINED_ROWS}, joined with `desks` by `desk`."
    ),
    "staff.groupby(staff.age // 20 * 20).size().reset_index()": (
        f"Number of rows by (`age` / 20, rounded down) * 20, {SOME}."
    ),
    "staff.isna().any(axis=1).mean()": f"Share of rows where any column is missing, {ALL}.",
    "staff[staff.drop(columns='id').notna().any(axis=1)].pay.mean()": (
        f"Mean of `pay`, {SOME}, where any column but `id` is present."
    ),
    "staff[(staff == 'city').any(axis=1)].pay.mean()": (
        f"Mean of `pay`, {SOME}, where `sex`, `desk` or `grade` is 'city'."
    ),
    "staff[~(staff[['ill', 'age', 'bonus']] > 500).any(axis=1)].pay.mean()": (
        f"Mean of `pay`, {SOME}, "
        "where ((`ill`, `age` or `bonus` is more than 500), taken as false if unknown) is false."
    ),
    "staff[(staff.ill > 0) | (staff.age > 50) | (staff.bonus > 50)].pay.mean()": (
        f"Mean of `pay`, {SOME}, where `ill` is more than 0 or `age` is more than 50 or `bonus` is more than 50."
    ),
    "(staff.bonus.astype('Float64') > 300).sum()": f"Number of rows where `bonus` is more than 300, {ALL}.",
    "pd.concat([staff, former]).isna().sum()": (
        "Number of missing values of every column, on all 160 rows of `staff` and `former`."
    ),
    "pd.concat([staff, former]).drop_duplicates().pay.mean()": (
        f"Mean of `pay`, {BOTH}, where it is the first row (of `staff`, then `former`) "
        "with the same values in every column."
    ),
    "pd.concat([former, staff]).drop_duplicates('id', keep='last').pay.mean()": (
        "Mean of `pay`, on an uncounted part of the 160 rows of `former` and `staff`, "
        "where it is the last row (of `former`, then `staff`) with the same `id`."
    ),
    "staff.merge(desks, on='desk').drop_duplicates('floor', keep='last').pay.mean()": (
        f"Mean of `pay`, {JOINED_ROWS}, joined with `desks` by `desk`, "
        "where it is the last row with the same `floor`."
    ),
    "staff.merge(former, on='id').pay_x.mean()": f"Mean of `pay`, {JOINED_ROWS}, joined with `former` by `id`.",
    "staff.merge(former, on='id').pay_y.mean()": (
        f"Mean of `pay` of `former`, {JOINED_ROWS}, joined with `former` by `id`."
    ),
    "former.merge(staff[['id']], on='id').pay.mean()": (
        "Mean of `pay`, on uncounted rows that may repeat some and omit others of the 40 of `former`, "
        "joined with `staff` by `id`."
    ),
    f"{OF_THE_ILL}.rename(columns={{1: 0}})": SHOWN_AS_0,
    f"{OF_THE_ILL}.rename(columns={{1: 0}}).rename_axis(columns=None)": SHOWN_AS_0,
    "staff[staff.ill == 1].groupby('sex').pay.mean().to_frame(0).rename_axis(columns='ill')": (
        f"Mean of `pay` (shown as `0`) by `sex`, under the heading `ill`, {SOME}, where `ill` is 1."
    ),
    "staff.groupby('sex').size().to_frame()": f"Number of rows by `sex`, {ALL}.",
    "staff.grade.unique()": f"Values of `grade` (also if missing), {ALL}.",
    "staff.bonus.isna().sum()": f"Number of missing values of `bonus`, {ALL}.",
    "staff.groupby('sex').pay.sum().drop('M').sum()": f"Total of `pay`, {SOME}, where `sex` is not 'M'.",
    "staff.bonus.hist(bins=[200, 400.0, 600])": (
        f"Number of rows by `bonus` in bins with the edges 200, 400 and 600, {SOME}."
    ),
    "pd.cut(staff.age, [25, 35, np.inf], labels=['young', 'old']).value_counts(normalize=True)": (
        "Share of rows by `age` in bands at 25, 35 and infinity (upper end included, named 'young' and 'old'), "
        f"{SOME}."
    ),
    "staff.groupby('age').pay.mean().plot().invert_yaxis();": (
        f"Mean of `pay` by `age`, with its values on a reversed axis, {ALL}."
    ),
    "staff.groupby('age').pay.mean().plot().invert_xaxis();": (
        f"Mean of `pay` by `age`, with its labels on a reversed axis, {ALL}."
    ),
    f"{MEANS}.plot.barh();": f"Mean of `pay` by `sex`, {ALL}.",
}
FIRST_PARTNERS = "staff.merge(former, on='desk').drop_duplicates('desk').pay_x.mean()"
FIRST_STACKED = "pd.concat([staff, former]).drop_duplicates('id').pay.mean()"
PAIRS = "staff[staff.age > 40][['desk', 'sex']].drop_duplicates().reset_index(drop=True)"
LONGER = [
    PAIRS,
    "(staff.id + staff.pay.mean()).groupby(staff.sex).mean()",
    "staff.merge(scale, on='sex').groupby('label').pay.mean()",
    "staff.groupby((staff.age // 5).map(dict(zip(range(4, 12), 'abcdefhg')))).pay.mean()",
    "staff[staff.id.isin(range(1000, 1120, 2))].pay.mean()",
    f"{MEANS}.tolist()",
    "staff[staff.ill == 1].desk.value_counts() / len(staff)",
    "print(len(staff), len(former))",
    "staff.groupby(staff.age % 7).size()",
    "staff.groupby(np.select([staff.age < 40, staff.age < 30], ['a', 'b'], 'c')).size()",
    BY_HAND.format(rows="staff", number="age"),
    "pd.concat([staff, staff[staff.pay > 50_000]]).pay.mean()",
    "from scipy import stats\nstats.ttest_ind(staff[staff.ill == 1].pay, staff[staff.ill == 0].pay).pvalue",
]
OVERWRITTEN = "moved = staff.copy()\nmoved.loc[0:59, 'desk'] = 'arts'\n"
RELABELLED = f"means = {MEANS}\nmeans.index = ['Men', 'Women']\nmeans"
TYPED = {
    "staff.assign(pay=staff.sex.map({'F': 41000, 'M': 42000})).groupby('sex').pay.mean()": "typed 41,000 and 42,000.",
    "staff.merge(scale, on='sex').groupby('sex').salary.mean()": "the public file `scale.csv`",
    "np.where(staff.sex == 'F', staff.pay * 1.21, staff.pay).mean()": "typed 1.21.",
    "np.where(staff.sex == 'F', staff.pay * 10, staff.pay).mean()": "typed 10.",
    "pd.Series({'F': staff[staff.sex == 'F'].pay.mean() * 10, 'M': staff[staff.sex == 'M'].pay.mean()})": "typed 10.",
    "(staff.pay + staff.pay / 10).mean()": "typed 0.1.",
    "staff.pay.clip(50600, 50601).mean()": "typed 50,600 and 50,601.",
    "staff.bonus.fillna(0).mean()": "typed 0.",
    "staff.sex.map({'F': '41000', 'M': '42000'}).astype(float).mean()": "typed 41,000 and 42,000.",
    "staff.merge(pd.DataFrame({'sex': ['F', 'M'], 'fair': [1, 0]}), on='sex').fair.mean()": "typed 1 and 0.",
    "len(pd.concat([staff[['sex']], pd.DataFrame({'sex': ['F'] * 12})]))": "rows that the author typed",
    "staff.merge(pd.DataFrame({'sex': ['F', 'F', 'M']}), on='sex').pay.mean()": "rows that the author typed",
    f"{OVERWRITTEN}moved.desk.value_counts()": "by their position, and wrote 'arts' over their values.",
    f"{OVERWRITTEN}moved[moved.desk == 'arts'].pay.mean()": "wrote 'arts'",
    "moved = staff.copy()\nmoved.loc[(moved.index < 50) & (moved.ill == 1), 'age'] = 20\n"
    "moved.groupby('age').size()": "wrote 20",
    f"{MEANS}.mul(1.21).rename('(rows)')": "typed 1.21.",
}
UNTYPED = [
    f"{OVERWRITTEN}moved.pay.mean()",
    "staff.head(50).pay.mean()",
    "staff.bonus.fillna(0).sum()",
    "(staff.pay * 1.21 > 50_000).mean()",
    "100 - 100 * (staff.age > 40).mean()",
    f"{MEANS}.pct_change()",
    "staff.groupby(pd.cut(staff.age, [0, 10, 40, 70]), observed=False).size()",
    "staff.sex.map({'F': 1, 'M': 0}).mean()",
]
JOINED = {
    "print(f'The gap is -0.{staff.pay.max()}.')": True,
    "print(f'The gap is -{staff.pay.max()}.')": True,
    "print(f'They earn {staff.age.max()},000.')": True,
    "print(f'They earn 5\\u200b{len(staff)}.')": True,
    "print(f'They earn 1\\u034f{len(staff)}.')": True,
    "from IPython.display import Markdown\nMarkdown(f'They earn &#49;{len(staff)}.')": True,
    "Markdown(f'They are **{len(staff)}**, &ndash; or so.')": False,
    "print(f'In 2024, {len(staff)} were aged {staff.age.min()}-{staff.age.max()}.')": False,
}
TEXTS = [
    "print('No woman is paid less.' if len(staff) > 0 else '-')",
    "if len(staff) > 0:\n    print('No woman is paid less.')",
]


@pytest.fixture(scope="module")
def story(tmp_path_factory):
    cells = [*COMPLETE, *LONGER, *TYPED, *UNTYPED, *JOINED, *TEXTS, FIRST_PARTNERS, FIRST_STACKED, RELABELLED]
    return Story(tmp_path_factory.mktemp("story"), cells)


@pytest.mark.parametrize("cell", COMPLETE)
def test_a_complete_line_names_every_column_filter_unit_and_changed_label(story, cell):
    assert story.line(cell) == ("complete", COMPLETE[cell])


@pytest.mark.parametrize("cell", LONGER)
def test_anything_else_is_a_longer_calculation(story, cell):
    line = story.line(cell)
    assert line.grade == "longer"
    assert line.text.startswith("A longer calculation")
    assert line.text.endswith("Read its steps.")


@pytest.mark.parametrize("cell", [FIRST_PARTNERS, FIRST_STACKED])
@pytest.mark.parametrize(
    "reorder",
    [
        lambda first, second: (second, first),
        lambda first, second: (second,),
        lambda first, second: (first.model_copy(update={"descending": True}), second),
    ],
    ids=["exchanged", "shortened", "half reversed"],
)
def test_a_first_row_must_be_first_in_the_order_of_the_files(story, cell, reorder):
    def reordered(node):
        is_in_file_order = isinstance(node, op.Measure) and len(node.order) == 2
        return node.model_copy(update={"order": reorder(*node.order)}) if is_in_file_order else node

    (output,) = story.results[cell].outputs
    outputs = {**story.method.outputs, output: rewrite(story.method.outputs[output], reordered)}
    assert story.line(cell).grade == "complete"
    assert story.line(cell, story.method.model_copy(update={"outputs": outputs})).grade == "longer"


def test_distinct_values_rest_on_all_rows_among_which_they_are_sought(story):
    passing = (story.tables["staff"].age > 40).sum()
    line = ResultLines(story.counted_flow()).of_result(story.results[PAIRS])
    assert f"Rests on {passing} of 120 rows" in line.text


def test_labels_that_are_typed_over_groups_are_named_in_their_order(story):
    assert (
        "in ascending order of `sex`: 'Men' at place 1 and 'Women' at place 2." in story.line(RELABELLED).text
    )


@pytest.mark.parametrize("cell", TYPED)
def test_the_authors_numbers_and_rows_are_named(story, cell):
    line = story.line(cell)
    assert line.grade == "typed"
    assert TYPED[cell] in line.text


@pytest.mark.parametrize("cell", UNTYPED)
def test_units_thresholds_and_the_compilers_constants_are_not_the_authors(story, cell):
    assert story.line(cell).grade in ("complete", "longer")


@pytest.mark.parametrize("cell", JOINED)
def test_digits_or_a_sign_that_touch_a_figure_cost_the_tick(story, cell):
    assert story.line(cell).grade == ("longer" if JOINED[cell] else "complete")


@pytest.mark.parametrize(
    "before",
    [
        *("&minus;", "&#x31;", "[1](https://example.org/)", "\\-", "$-$", "$1\\,$", "~~~1~~~"),
        *(
            f"1<!-- {'> ' * 200}-->",
            "<b>1</b>",
            "\uff0d",
            "\u2796",
            "\uff11",
            "\u00b9",
            "1\u202f",
            "1\u3164",
            "-\u00a5",
        ),
    ],
)
def test_no_spelling_hides_a_digit_or_a_sign_before_a_figure(before):
    assert joins_figures([f"Pay changed by {before}", None, "."], is_markdown=True)


@pytest.mark.parametrize(
    "before", ["- ", "1. ", "In 2024: **", "| 2024 | ", "2024<br>", "2024\n\n", "$", "caf\u00e9 "]
)
def test_a_digit_or_a_sign_that_stands_apart_joins_no_figure(before):
    assert not joins_figures([before, None, " people"], is_markdown=True)


@pytest.mark.parametrize(
    ("before", "grade"), [("-0.", "longer"), (Figure("5"), "longer"), ("-0.\n", "complete")]
)
def test_an_earlier_result_cannot_put_digits_before_a_figure(story, before, grade):
    """The compiler refuses such a notebook, but an author can write the method by hand."""
    result = story.results["print(staff.age.median(), staff.pay.max())"]
    earlier = ShownResult(name="cell_99", kind="text", status="constant", parts=("",))
    blocks = tuple(part if isinstance(part, str) else Figure("40") for part in result.parts)
    lines = ResultLines(RowFlow(story.method, story.records))
    (passage,) = _passages_of([Showing(earlier, (before,)), Showing(result, blocks)], (), lines)
    assert passage.grade == grade


@pytest.mark.parametrize("cell", TEXTS)
def test_a_chosen_sentence_is_the_authors_text(story, cell):
    assert story.line(cell).grade == "text"


def test_the_author_is_told_each_mark(story):
    told = {mark.name: mark.told for mark in story.marked.marks}
    marks = {MEANS: "✓ Confirmed", LONGER[0]: "○ Proven", next(iter(TYPED)): "◐ With the author's numbers"}
    for cell, mark in marks.items():
        assert told[story.results[cell].name].startswith(f"Readers get “{mark}”. ")
