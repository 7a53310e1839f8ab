"""For generated notebooks, every published value is one that IPython shows, and none is a withheld cell."""

import re
from decimal import Decimal

import pandas as pd
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from IPython.utils.capture import capture_output

from tests.stories.methods.shown.notebooks import make, published_for, staff, statuses
from zkp_nb.formats.methods.notebook import ROW_COUNT

NUMBER = re.compile(r"-?\d[\d,]*(?:\.\d+)?%?")
one_of = st.sampled_from
selections = one_of(["df", "df[df.age > 24]", "df[df.sex == 'M']"])
statistics = one_of(["mean", "median", "sum", "std"])
keys = one_of(["'sex'", "'desk'", "'age'", "['desk', 'sex']"])
groups = st.builds("{}.groupby({}).pay.agg(['count', '{}'])".format, selections, keys, statistics)
steps = one_of(
    ["", ".round(1)", ".round(-2)", ".head(2)", ".query('count >= 5')", "[['count']]", ".reset_index()"]
)
tables = st.builds("{}{}".format, groups, steps)
scalars = st.builds("{}.{}.{}()".format, selections, one_of(["pay", "age"]), statistics)
formats = one_of([".0f", ",.2f", ".1%", ">9.3f"])
rows = st.builds(
    "{}{}".format,
    selections,
    one_of([".head()", ".nlargest(3, 'pay')", ".iloc[2]", ".name.iloc[0]", ".groupby('name').pay.max()"]),
)
showing = one_of(["{}", "display({})", "print('Table', {})", "t = {}\nprint(f'See {{t}}')", "{};", "t = {}"])
LOOP = (
    "for key, own in df.groupby('desk'):\n    if len(own) >= 5:\n        print(key, f'{{own.pay.{}():{}}}')"
)
cells = st.one_of(
    st.builds(str.format, showing, tables),
    st.builds(str.format, showing, rows),
    st.builds('print(f"It is {{{}:{}}}")'.format, scalars, formats),
    st.builds("round({}, {})".format, scalars, st.integers(-1, 3)),
    st.builds("if len(df) > {}:\n    display({})".format, one_of([100, 1000]), tables),
    st.builds(LOOP.format, statistics, formats),
    st.builds("pd.set_option('display.precision', {})".format, st.integers(2, 4)),
)


def shown_by_ipython(shell, code):
    with capture_output() as captured:
        value = shell.run_cell(code).result
    displayed = [output.data["text/plain"] for output in captured.outputs]
    return " ".join([captured.stdout, *displayed, "" if code.endswith(";") else str(value)])


def numbers_in(text):
    texts = (number.replace(",", "") for number in NUMBER.findall(text))
    return {Decimal(number.rstrip("%")) / (100 if number.endswith("%") else 1) for number in texts}


@settings(max_examples=30, deadline=None, suppress_health_check=list(HealthCheck))
@given(codes=st.lists(cells, min_size=5, max_size=7), seed=st.integers(2, 99))
def test_only_shown_values_are_published(notebook, tmp_path, codes, seed):
    real = staff(293, seed)
    real["age"] = 20 + real.index % 97  # More groups than pandas displays.
    real.loc[:2, "desk"] = "chess"
    method = make(tmp_path, "len(df)", *codes).method
    published = published_for(method, real)
    assert "unconfirmed" not in statuses(method).values()
    notebook.set(df=real, pd=pd)
    with pd.option_context("display.precision", 6, "display.max_columns", 20):
        texts = [shown_by_ipython(notebook.shell, code) for code in ("len(df)", *codes)]
    seen = set()
    for cell, text in zip(method.notebook.cells[1:], texts, strict=True):
        for output in (output for result in cell.results for output in result.outputs):
            seen.add(output)
            record, values = published[output]
            for place, column in enumerate(record.columns):
                own = [row[place] for row in values if row[place] is not None]
                if column.name.startswith("(iteration"):
                    assert own == [str(number) for number in range(len(own))]
                elif column.name == ROW_COUNT and own[:1] == [str(len(own))]:
                    continue
                elif column.type["kind"] in ("int", "decimal", "float64"):
                    assert {*map(Decimal, own)} <= numbers_in(text)
                elif column.name != "is shown":
                    assert all(value in text and "Person" not in value for value in own)
    assert seen == published.keys()
