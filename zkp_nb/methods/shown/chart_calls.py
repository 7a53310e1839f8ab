"""The calls that count as charts. Each is one shown result, in the compiler and in a real run alike."""

from __future__ import annotations

from typing import Final

PLOT_METHODS: Final = ("plot", "hist", "boxplot", "plot_survival_function")
"""Those of a table or a model."""

ALTAIR_OUTPUTS: Final = ("display", "save", "show")

CHART_FUNCTIONS: Final = frozenset(
    """
    area bar barh barplot box boxenplot boxplot catplot countplot displot distplot ecdfplot errorbar fill_between ggplot
    heatmap hist histogram histplot imshow jointplot kdeplot line lineplot lmplot matshow pairplot pie plot pointplot
    regplot relplot scatter scatterplot stem step stripplot swarmplot violin violinplot
    Bar Box Heatmap Histogram Pie Scatter""".split()  # noqa: SIM905
)
