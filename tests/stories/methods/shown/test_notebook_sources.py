"""A file is a source of a notebook's method if a confirmed result reads it."""

from tests.stories.methods.shown.notebooks import make, staff, statuses


def test_a_file_that_only_a_chart_reads_is_a_source(tmp_path):
    staff().to_csv(tmp_path / "other.csv", index=False)
    method = make(tmp_path, "len(df)", "pd.read_csv('other.csv').pay.hist(density=True);").method
    assert {*method.sources} == {"staff", "other"}
    assert statuses(method)["cell_3"] == "confirmed"


def test_a_chart_that_breaks_the_rule_gives_no_source(tmp_path):
    staff().to_csv(tmp_path / "other.csv", index=False)
    chart = "pd.read_csv('other.csv').groupby('desk').pay.max().plot.bar();"
    assert [*make(tmp_path, "len(df)", chart, rule="threshold=10").method.sources] == ["staff"]
