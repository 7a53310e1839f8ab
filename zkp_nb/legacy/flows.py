"""The data flow of retired circuits, for audits."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Final

from zkp_nb.verification.flow.catalogue import RULES, Step
from zkp_nb.verification.flow.model import Aspect, ColumnFlow, Flow, copy_of


def _drop_duplicates(step: Step) -> Flow:
    subset = step.parameters["subset"]
    is_partial = subset and len(subset) < len(step.names)
    return step.filter_flow(step.columns(subset) if is_partial else step.input_nodes(Aspect.DUPLICATES))


def _key_flagged(step: Step) -> Flow:
    flag = ColumnFlow(step.join_keys(), step.rows | step.order)
    return replace(step.rewrite_flow({step.parameters["into"]: flag}), row_wise=False)


def _derive(step: Step) -> Flow:
    formulas = {column["name"]: column["formula"] for column in step.parameters["columns"]}
    return step.rewrite_flow(
        {
            name: copy_of(step.source, formula["name"])
            if formula["op"] == "column"
            else ColumnFlow(step.column_nodes_in(formula))
            for name, formula in formulas.items()
        }
    )


def _computed(step: Step) -> Flow:
    """Columns that are computed within each row. The parameters describe one, or list several."""
    parameters = step.parameters
    if step.kind == "one-hot":
        return step.rewrite_flow(
            {flag["into"]: ColumnFlow(step.column_nodes_in(parameters)) for flag in parameters["flags"]}
        )
    items = parameters.get("columns") or parameters.get("filled") or [parameters]
    return step.rewrite_flow(
        {item.get("into") or item["column"]: ColumnFlow(step.column_nodes_in(item)) for item in items}
    )


_KINDS: Final[Mapping[Callable[[Step], Flow], str]] = {
    lambda step: replace(step.filter_flow(step.order), order=step.order): "slice",
    lambda step: step.filter_flow(step.join_keys()): "semi-join",
    lambda step: step.rewrite_flow({}): "cast",  # the same values in other types
    _drop_duplicates: "drop-duplicates",
    _key_flagged: "key-flagged",
    _derive: "derive",
    _computed: "choice clip cut fill-nulls flagged magnitude one-hot quotient replace root scaled time-floor time-part",
    # These name their columns as a live kind does.
    RULES["codes"]: "extreme-in-groups fill-along in-groups place-lag rank running-extreme running-sum shift",
    RULES["inner-join"]: "many-to-many-join",
    RULES["unstack"]: "pivot",
}

RETIRED_RULES: Final = {kind: rule for rule, kinds in _KINDS.items() for kind in kinds.split()}
