"""Draws plotting calls from a seed. Their options come from the signatures of the installed libraries."""

import inspect
import random
import re
from typing import NamedTuple

import altair as alt
import numpy as np
import pandas as pd
import plotly.express as px
import seaborn as sns
from matplotlib.axes import Axes
from pandas.plotting._matplotlib.core import MPLPlot

PRELUDE = """import altair as alt, matplotlib.pyplot as plt, plotly.express as px, seaborn as sns
df['band'] = pd.cut(df.pay, [0, 40, 70, 500], labels=['low', 'mid', 'high'])
df['day'] = pd.to_datetime(df.day)
"""

_PARTS = {
    "ROWS": ["df", "df", "df.sort_values('pay')", "df[df.grade > 1]", "df.set_index('hours', drop=False)"],
    "KEY": ["'team'", "'team'", "'site'", "'grade'", "'band'", "'promoted'"],
    "TIME": ["'year'", "'grade'", "'day'", "'team'"],
    "GROUP": ["'sex'", "'sex'", "'union'", "'hours'"],
    "VALUE": ["'pay'", "'bonus'"],
    "SERIES": [
        "ROWS[KEY].value_counts()",
        "df.site.value_counts(dropna=False)",
        "ROWS.groupby(KEY)[VALUE].mean()",
        "df.groupby(TIME, sort=False)[VALUE].sum()",
        "df.groupby(KEY).pay.median().sort_values()",
        "df.groupby(['team', 'sex']).size()",
    ],
    "WIDE": [
        "pd.crosstab(df[KEY], df.sex)",
        "df.groupby(TIME, sort=False)[['pay', 'bonus']].mean()",
        "df.pivot_table(VALUE, TIME, 'sex')",
    ],
    "LONG": [
        "df.groupby([df[TIME].rename('key'), 'sex'], sort=False)[['pay', 'bonus']].mean().reset_index()",
        "df.groupby([df[KEY].rename('key'), 'sex'])[['pay', 'bonus']].sum().reset_index().sort_values('pay')",
    ],
    "AXES": ["x=KEY, y=VALUE", "x=KEY, y=VALUE", "y=KEY, x=VALUE"],
    "HUE": ["", ", hue=GROUP"],
    "COLOR": ["", ", color=GROUP"],
    "FIELD": ["'team'", "'site:N'", "'grade:O'", "'band'", "'year'", "'day:T'"],
    "MEASURE": ["'count()'", "'mean(pay)'", "'sum(bonus):Q'", "'median(bonus)'"],
    "SPLIT": [
        "",
        "",
        ", color='sex'",
        ", color='union', xOffset='union'",
        ", column='sex'",
        ", tooltip=['sex']",
    ],
    "MARK": ["bar", "bar", "line", "point", "area"],
}

_VALUES = {
    "align": ["'edge'", "'left'"],
    "autopct": ["'%.1f'"],
    "barmode": ["'group'", "'overlay'"],
    "barnorm histnorm groupnorm": ["'percent'"],
    "binrange range xlim ylim range_x range_y": ["(20, 80)"],
    "bins": ["4", "7", "[0, 25, 50, 200]", "range(-40, 140, 20)", "'sqrt'"],
    "category_orders": ["{'team': ['c', 'a'], 'sex': ['M', 'F']}"],
    "by col row facet_col facet_row line_group pattern_shape size style symbol units": ["'sex'"],
    "color": ["'red'"],
    "element histtype": ["'step'"],
    "errorbar": ["None", "'sd'"],
    "estimator": ["'median'", "np.sum", "len", "max", "np.std", "'std'", "None", "lambda v: v.mean() / 2"],
    "formatter": ["lambda label: str(label)[:1]"],
    "histfunc": ["'avg'", "'count'", "'max'"],
    "hue_order": ["['M', 'F']", "['F']"],
    "label title xlabel ylabel": ["'Words'"],
    "multiple": ["'stack'", "'dodge'", "'fill'"],
    "order": [
        "['c', 'a']",
        "['South', 'East', 'North']",
        "[3, 1]",
        "['2', '1']",
        "df.team.value_counts().index",
    ],
    "orient": ["'h'", "'v'"],
    "orientation": ["'h'", "'horizontal'"],
    "palette cmap colormap": ["'viridis'"],
    "sort": ["False", "None", "'descending'", "'-y'", "['c', 'a']"],
    "stat": ["'percent'", "'density'", "'probability'"],
    "weights": ["'grade'"],
    "whis": ["0.25", "(5, 95)"],
}
_VALUES = {name: values for names, values in _VALUES.items() for name in names.split()}
_BEFORE = ["plt.yscale('log')", "plt.rcParams['hist.bins'] = 3", "plt.subplots(1, 2)", "plt.title('Before')"]
_AFTER = [
    "plt.title('After')",
    "plt.xticks(range(3), ['one', 'two', 'three'])",
    "plt.legend(['first', 'second'])",
    "plt.gca().invert_yaxis()",
    "plt.yscale('log')",
    "plt.axhline(3)",
    "for bar in plt.gca().patches: bar.set_height(1)",
]
_AFTER_PLOTLY = [
    "update_layout(title='After')",
    "update_layout(barnorm='percent')",
    "update_traces(y=[1, 2])",
]


class Form(NamedTuple):
    """A call whose `@` takes further options: those of a function, and those that it passes on."""

    code: str
    function: object
    passed_on: str = ""


_FORMS = [
    *(
        Form(f"{data}.plot.{kind}(@)", MPLPlot, "stacked")
        for data in ("SERIES", "WIDE")
        for kind in ("bar", "barh", "line", "area")
    ),
    Form("LONG.plot(kind='bar', x='key', y=VALUE, @)", MPLPlot),
    Form("LONG.plot.scatter('pay', 'bonus', @)", MPLPlot),
    Form("SERIES.plot.pie(@)", Axes.pie),
    Form("ROWS[VALUE].hist(@)", Axes.hist),
    Form("ROWS[['pay', 'bonus']].hist(@)", pd.DataFrame.hist),
    Form("ROWS[['pay', 'bonus']].plot.hist(@)", Axes.hist),
    Form("ROWS[['pay', 'bonus']].plot.box(@)", Axes.boxplot),
    Form("ROWS.boxplot(VALUE, by=KEY, @)", Axes.boxplot),
    *(
        Form(f"s = SERIES\nplt.{name}(s.index, s.values, @)", getattr(Axes, name), "label color")
        for name in ("bar", "barh", "plot", "scatter", "step", "fill_between")
    ),
    Form("s = SERIES\nplt.bar(range(len(s)), s, tick_label=s.index, @)", Axes.bar),
    Form("s = SERIES\nplt.pie(s, labels=s.index, @)", Axes.pie),
    Form("plt.hist(ROWS[VALUE], @)", Axes.hist),
    Form("plt.hist([df.pay[df.sex == 'F'], df.bonus], @)", Axes.hist),
    Form("plt.boxplot([df.pay[df.sex == 'F'], df[VALUE]], @)", Axes.boxplot),
    Form("plt.imshow(WIDE, @)", Axes.imshow),
    *(
        Form(f"sns.{name}(ROWS, AXES HUE, @)", getattr(sns, name))
        for name in ("barplot", "barplot", "boxplot", "pointplot", "violinplot")
    ),
    *(
        Form(f"sns.{name}(ROWS, {axis}=KEY HUE, @)", getattr(sns, name))
        for name in ("countplot", "histplot")
        for axis in "xy"
    ),
    *(
        Form(f"sns.{name}(ROWS, x=VALUE HUE, @)", sns.histplot, "col")
        for name in ("histplot", "histplot", "displot")
    ),
    Form("sns.barplot(ROWS, x=KEY, y=df.pay * 2, @)", sns.barplot),
    Form("s = SERIES\nsns.barplot(x=s.index, y=s.values, @)", sns.barplot),
    Form("sns.barplot(SERIES, @)", sns.barplot),
    Form("sns.catplot(ROWS, AXES HUE, kind='bar', @)", sns.catplot),
    Form("sns.lineplot(ROWS, x=TIME, y=VALUE HUE, @)", sns.lineplot),
    Form("sns.lineplot(WIDE, @)", sns.lineplot),
    Form("sns.scatterplot(LONG, x='pay', y='bonus', hue='sex', @)", sns.scatterplot),
    Form("sns.heatmap(WIDE, @)", sns.heatmap),
    *(
        Form(f"fig = px.{name}(ROWS, AXES COLOR, @)", getattr(px, name))
        for name in ("bar", "histogram", "box")
    ),
    *(
        Form(f"fig = px.{name}(ROWS, KEY COLOR, @)", getattr(px, name))
        for name in ("bar", "histogram", "pie")
    ),
    *(
        Form(f"fig = px.{name}(LONG, 'key', VALUE, color='sex', @)", getattr(px, name))
        for name in ("bar", "line", "area", "scatter")
    ),
    *(Form(f"fig = px.{name}(WIDE, @)", getattr(px, name)) for name in ("bar", "line", "imshow")),
    Form("fig = px.bar(SERIES, @)", px.bar),
    Form("fig = px.bar(LONG, x='key', y=['pay', 'bonus'], @)", px.bar),
    Form("fig = px.pie(ROWS, KEY, VALUE, @)", px.pie),
    *[Form("alt.Chart(ROWS).mark_MARK().encode(alt.X(FIELD, @), y=MEASURE SPLIT)", alt.X)] * 3,
    Form("alt.Chart(ROWS).mark_bar().encode(x=alt.X(MEASURE, @), y=FIELD SPLIT)", alt.X),
    Form("alt.Chart(LONG).mark_MARK().encode(alt.X('key', @), y=VALUE, color='sex')", alt.X),
    Form("alt.Chart(ROWS).mark_boxplot().encode(alt.X(FIELD, @), y=VALUE)", alt.X),
    Form("alt.Chart(ROWS).mark_arc().encode(theta=MEASURE, color=alt.Color(FIELD, @))", alt.Color),
    Form("alt.Chart(ROWS).mark_rect().encode(x='sex', y=alt.Y(FIELD, @), color=MEASURE)", alt.Y),
]


def staff(rows, seed, *, has_nulls=True):
    """Made-up staff, with negative bonuses, outliers, and empty cells in four columns."""
    draw = np.random.default_rng(seed)
    table = pd.DataFrame(
        {
            "team": draw.choice([*"abc"], rows),
            "sex": draw.choice([*"FM"], rows),
            "site": draw.choice(["North", "South"], rows),
            "union": draw.choice(["yes", "no"], rows),
            "promoted": draw.choice([True, False], rows),
            "year": draw.integers(2021, 2025, rows),
            "day": draw.choice(["2024-01-31", "2024-02-29", "2024-03-31"], rows),
            "grade": draw.integers(1, 5, rows),
            "hours": draw.choice([20, 40], rows),
            "pay": draw.lognormal(4, 0.4, rows).round(2),
            "bonus": draw.normal(30, 25, rows).round(2),
        }
    )
    for name in ("site", "union", "promoted", "bonus") if has_nulls else ():
        table[name] = table[name].where(draw.random(rows) > 0.2)
    return table


def draw_call(seed):
    """The code of one cell. Its library may well reject it."""
    draw = random.Random(seed)
    form = _FORMS[seed % len(_FORMS)]
    code = form.code
    while part := re.search("|".join(_PARTS), code):
        code = code.replace(part[0], draw.choice(_PARTS[part[0]]), 1)
    code = code.replace("@", _draw_options(draw, form, code))
    if draw.random() > 0.25 or code.startswith("alt"):
        return code
    if code.startswith("fig"):
        return f"{code}.{draw.choice(_AFTER_PLOTLY)}"
    if draw.random() < 0.3:
        return f"{draw.choice(_BEFORE)}\n{code}"
    return f"{code}\n{draw.choice(_AFTER)}"


def _draw_options(draw, form, code):
    parameters = inspect.signature(form.function).parameters.values()
    defaults = {it.name: it.default for it in parameters if it.default is not it.empty}
    names = [name for name in (*defaults, *form.passed_on.split()) if not re.search(rf"\b{name}=", code)]
    names = [
        name for name in names if name not in ("ax", "data", "data_frame", "kind", "shorthand", "x", "y")
    ]
    weights = [
        5 if name in _VALUES or name in form.passed_on else 2 if isinstance(defaults[name], bool) else 1
        for name in names
    ]
    options = []
    for name in dict.fromkeys(draw.choices(names, weights, k=draw.choice([0, 1, 1, 2]))):
        default = defaults.get(name)
        guesses = (
            [not default]
            if isinstance(default, bool)
            else [default / 2]
            if isinstance(default, float)
            else [True, 2]
        )
        options.append(f"{name}={draw.choice(_VALUES.get(name, guesses))}")
    return ", ".join(options)
