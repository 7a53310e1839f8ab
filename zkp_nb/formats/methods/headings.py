"""How a method spells the columns that are named after categories."""

from __future__ import annotations

from zkp_nb.formats.methods.document import Method


def names_in_pandas(method: Method, name: str) -> tuple[str, ...]:
    """The names that pandas gives to the columns of boolean categories; none if polars writes the output."""
    template = method.outputs[name]
    if any(
        file.library == "polars" for file in method.files for table in file.tables if table.output == name
    ):
        return ()
    return tuple(
        column.name.replace(rule.token, spelling)
        for rule in template.categories
        for column in template.plan.columns
        for spelling in ("True", "False")
    )
