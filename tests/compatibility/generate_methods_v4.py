"""Writes a method file for each feature of version 4, and pins what its charts draw. It makes no proofs.

    python -m tests.compatibility.generate_methods_v4 tests/compatibility/methods/v4.tar.xz

Run it once, with the released build. `generate_v9.py` writes the method of an author's own data.
"""

import json
import sys
from pathlib import Path

from tests.compatibility.generate_methods import method_of
from tests.compatibility.generate_methods_v3 import (
    archiving_methods,
    dated_staff,
    published_pin,
    save_methods,
)
from tests.compatibility.method_pins import drawn_charts, pin_of
from tests.methods.shown import notebooks
from zkp_nb import make_method
from zkp_nb.formats.output_rules.rule import OutputRule

CHARTS = [
    "import seaborn as sns\nfrom matplotlib import pyplot as plt, ticker",
    "pd.crosstab(df.desk, df.sex).plot.barh(stacked=True, title='Desks in Köln')",
    "plt.hist(df.age, bins=[20, 25, 30, 40])",
    "df.pay.plot.box()",
    "df.desk.value_counts().plot.pie(autopct='%.0f%%')",
    "sns.heatmap(pd.crosstab(df.desk, df.sex), annot=True)",
    "sns.histplot(df, x='pay', hue='sex', bins=4, kde=True)",
    "sns.countplot(df, x='desk', hue='sex', order=['sport', 'law', 'city'])\nplt.legend(['Women', 'Men'])",
    "sns.catplot(df, x='desk', y='pay', col='sex', kind='bar')",
    "df.groupby(pd.to_datetime(df.day)).pay.sum().plot.area()",
    "df.groupby('desk')[['age', 'pay']].mean().plot.scatter('age', 'pay')",
    """figure, (left, right) = plt.subplots(1, 2, sharey=True)
totals = df.groupby('age').pay.sum()
left.plot(totals.index, totals, marker='o')
left.step(totals.index, totals * 2, where='mid')
right.bar(totals.index, totals)
left.set(xscale='log', ylim=(0, 900_000))
left.yaxis.set_major_formatter(ticker.StrMethodFormatter('${x:,.0f}'))
figure.suptitle('Pay by age')""",
]
"""Together they use every mark, and every field of a chart and its scales."""

BLANKED = """import pandas as pd
staff = pd.read_csv('staff.csv')
staff.groupby('desk').size().to_csv('desks.csv')
pd.DataFrame({'people': [len(staff)]}).to_csv('all.csv', index=False)
"""
LISTED = """import pandas as pd
staff = pd.read_csv('staff.csv')
ages = pd.concat([pd.read_csv(f'age{age}.csv') for age in range(33)])
staff[staff.age.isin(ages.age)].groupby('sex').size().to_csv('young.csv')
"""
LOOKUP = "pd.read_csv('rooms.csv').merge(df.groupby('desk', as_index=False).pay.sum())"


def main(target):
    with archiving_methods(target) as folder:
        methods = save_methods(script_methods(folder))
        real = dated_staff(211, seed=2)
        real.loc[:2, "desk"] = "arts"
        real.to_csv("real.csv", index=False)
        published = notebooks.published_for(methods["charts"], real)
        pins = {
            "methods": {name: pin_of(method) for name, method in methods.items()},
            "shown": published_pin(methods["charts"], published),
            "drawn": drawn_charts(methods["charts"], published),
        }
        Path("pins.json").write_text(json.dumps(pins))


def script_methods(folder):
    yield "charts", notebooks.make(folder, *CHARTS, dummy=dated_staff(211, seed=1)).method
    yield "blank", method_of(BLANKED, folder, OutputRule(9, blank=True))
    for age in range(33):
        Path(f"age{age}.csv").write_text(f"age\n{age}\n")
    Path("listed.py").write_text(LISTED)
    yield "public_files", make_method("listed.py", public=sorted(Path().glob("age*.csv")), check=False)
    Path("rooms.csv").write_text("desk,rooms\ncity,3\nscience,1\nsport,2\n")
    yield "needs_review", notebooks.make(folder, LOOKUP, is_reviewed=True).method


if __name__ == "__main__":
    main(Path(sys.argv[1]))
