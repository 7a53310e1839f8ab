"""Keeps a common table expression (CTE) from being taken for a frame of the same name."""

from __future__ import annotations

from sqlglot import exp

from zkp_nb.frontends.sql.syntax import cte_of


def without_shadowing(text: str, query: exp.Query) -> str:
    """The query's text, with a new name for each CTE whose name also means something else in it.

    polars 1 has one scope for all names, and prefers a frame to a CTE.
    """
    tables = [(each, cte_of(each)) for each in query.find_all(exp.Table)]
    ctes = list(query.find_all(exp.CTE))
    edits: list[tuple[int, int, str]] = []
    for number, cte in enumerate(ctes):
        name = cte.alias
        alike = [(table, source) for table, source in tables if table.name.lower() == name.lower()]
        is_unique = [each.alias for each in ctes].count(name) == 1
        if is_unique and all(source is cte and table.name == name for table, source in alike):
            continue
        fresh = f"cte{number}"
        while fresh in text.lower():
            fresh += "_"
        edits.append((*_span(cte.args["alias"].this), fresh))
        for table, source in alike:
            if source is cte:
                start, end = _span(table.this)
                edits.append((start, end, fresh if table.alias else f"{fresh} AS {text[start:end]}"))
    for start, end, new in sorted(edits, reverse=True):
        text = text[:start] + new + text[end:]
    return text


def _span(name: exp.Identifier) -> tuple[int, int]:
    return name.meta["start"], name.meta["end"] + 1
