"""Says in a page how a table adds up, so that static/explore.js can make it interactive."""

from __future__ import annotations

import json

from zkp_nb.verification.explored import SUM_DECIMALS, Exploration, NotExplorable, exploration_of
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.row_flow import RowFlow
from zkp_nb.verification.shown_text import safe_line
from zkp_nb.views.markup import Element, element


def with_explorer(view: Element, table: ShownTable, flow: RowFlow | None) -> Element:
    """Returns the view of a table, inside an element with `data-explore` if readers may add up its rows."""
    if table.explored is None or flow is None:
        return view
    try:
        exploration = exploration_of(table, flow)
    except NotExplorable:
        return view
    description = {
        "names": _column_names(table, exploration),
        "labels": exploration.labels,
        "figures": [figure._asdict() for figure in exploration.figures],
        "base": exploration.base,
        "countsAll": exploration.counts_all,
        "sources": [safe_line(name) for name in exploration.sources],
        "sourceRows": exploration.source_rows,
        "cellDecimals": SUM_DECIMALS,
    }
    return element("div", view, data_explore=json.dumps(description, separators=(",", ":")))


def _column_names(table: ShownTable, exploration: Exploration) -> list[str]:
    """Returns a name for each column from its headings. They all differ, since a link refers to them."""
    names: list[str] = []
    for column in range(len(table.rows[0])):
        # Above the heading of an index stand the names of the levels of the other headings.
        rows = table.header[-1:] if column < table.labels else table.header
        name = safe_line(" ".join(row[column] for row in rows)).strip()
        if name in ("", "sum") and column in exploration.summed:  # It would not say what is added up.
            name = safe_line(exploration.summed[column])
        name = name or ("group" if column in exploration.labels or column < table.labels else "rows")
        while name in names:
            name += f" (column {column + 1})"
        names.append(name)
    return names
