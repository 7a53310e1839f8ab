"""The calls that count as charts. Each is one shown result, in the compiler and in a real run alike."""

from __future__ import annotations

from typing import Final, Literal

BIN_START: Final = "bin from"
"""The column that every histogram's table has."""

PLOT_METHODS: Final = ("plot", "hist", "boxplot", "plot_survival_function")
"""Those of a table or a model."""

ALTAIR_OUTPUTS: Final = ("display", "save", "show")

LINE_FUNCTIONS: Final[dict[str, tuple[Literal["x", "y"], ...]]] = {
    "add_hline": ("y",),
    "add_vline": ("x",),
    "axhline": ("y",),
    "axvline": ("x",),
    "refline": ("x", "y"),
}
"""Those that draw reference lines, each with the axes on which their values may lie."""

NEW_CHART_FUNCTIONS: Final = frozenset(
    """
    clustermap choropleth density_heatmap fill_between funnel hexbin hist2d pcolormesh stackplot stairs strip sunburst
    treemap FacetGrid""".split()  # noqa: SIM905
)
"""Those for which a method of version 3 may have no result."""

CHART_FUNCTIONS: Final = NEW_CHART_FUNCTIONS.union(
    """
    area bar barh barplot box boxenplot boxplot catplot countplot displot distplot ecdfplot errorbar ggplot
    heatmap hist histogram histplot imshow jointplot kdeplot line lineplot lmplot matshow pairplot pie plot pointplot
    regplot relplot scatter scatterplot stem step stripplot swarmplot violin violinplot
    Bar Box Heatmap Histogram Pie Scatter""".split()  # noqa: SIM905
)
