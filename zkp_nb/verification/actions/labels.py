"""A step in a few words, such as "Removed duplicates". A label follows from the statement, and names no constant."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final

from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.circuits.wording import names_of
from zkp_nb.util.shared_work import shared_by

NOT_PROVEN: Final = "Changed without a proof"
"""The label of an asserted step."""

_KINDS: Final = {
    "Added columns": ("derive", "choice", "flagged", "key-flagged", "quotient", "root", "magnitude"),
    "Added group totals": ("with-totals",),
    "Added indicator columns": ("one-hot",),
    "Added parts of dates": ("time-part", "time-floor"),
    "Added rows": ("append",),
    "Added running values": ("running-sum", "running-extreme", "in-groups", "extreme-in-groups"),
    "Aggregated rows": ("group-table",),
    "Binned values": ("cut",),
    "Clipped values": ("clip",),
    "Converted types": ("cast", "codes", "parsed"),
    "Dropped rows with missing values": ("drop-nulls",),
    "Filled missing values": ("fill-nulls", "fill-along"),
    "Filtered rows": ("filter", "semi-join", "rows-without"),
    "Joined tables": (
        "left-join",
        "inner-join",
        "right-join",
        "outer-join",
        "asof-join",
        "many-to-many-join",
    ),
    "Kept the same rows": ("same-rows",),
    "Picked rows": ("rows-of",),
    "Pivoted the table": ("pivot", "unstack"),
    "Put tables side by side": ("side-by-side",),
    "Ranked rows": ("rank",),
    "Removed duplicates": ("drop-duplicates",),
    "Replaced values": ("replace",),
    "Sampled rows": ("sample",),
    "Scaled columns": ("scaled",),
    "Shifted values": ("shift", "place-lag"),
    "Split rows": ("split", "folds", "stratified-split"),
    "Stacked rows": ("concat", "labelled-concat"),
    "Took a range of rows": ("slice",),
    "Trained a model": ("trained",),
    "Transformed partitions": ("partitioned",),
    "Unpivoted the table": ("melt",),
}
_LABELS: Final = {kind: label for label, kinds in _KINDS.items() for kind in kinds}

REGROUPING: Final = frozenset(
    {"Aggregated rows", "Fitted a regression", "Pivoted the table", "Stacked rows", "Trained a model"}
)
"""The labels of steps whose rows are not those of their input, so that fewer rows do not mean dropped ones."""

_MAX_JOINED: Final = 3


def step_labels(statement: Statement, records: Records) -> tuple[str, ...]:
    """Returns a label for each kind of thing that a statement does to a table, those about rows first.

    A fact derives no table, and has none.
    """
    labels: list[str] = []
    for part in statement.parts:
        if part.outputs:
            labels += _plan_summary(part, records)[0] if part.kind == "plan" else [_kind_label(part)]
    return tuple(dict.fromkeys(labels))


def step_label(statement: Statement, records: Records) -> str:
    """Returns a statement's labels as one phrase, such as "Removed duplicates, added columns"."""
    return joined_labels(step_labels(statement, records))


def joined_labels(labels: Sequence[str]) -> str:
    """Returns the first few labels as one phrase."""
    shown = [*labels[:1], *(label.lower() for label in labels[1:_MAX_JOINED])]
    return ", ".join(shown) + (", and more" if len(labels) > _MAX_JOINED else "")


def column_sentences(step: Statement, records: Records) -> Mapping[str, str]:
    """Returns how a step computes each new or changed column of its output; nothing unless it has a plan."""
    return _plan_summary(step, records)[1] if step.is_plan and step.kind != "trained" else {}


def _kind_label(step: Statement) -> str:
    return _LABELS.get(step.kind) or step.kind.replace("-", " ").capitalize()


@shared_by(lambda step, records: step.canonical())  # The ids in a statement fix the records of its tables.
def _plan_summary(step: Statement, records: Records) -> tuple[list[str], dict[str, str]]:
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.circuits.plans.statement import PlanStatement
    from zkp_nb.formats.plan.operators import tables_of
    from zkp_nb.verification.actions.plans import plan_summary

    assert isinstance(step, PlanStatement)
    ids = dict(zip(tables_of(step.plan), step.inputs, strict=True))
    tables = {table: records[dataset] for table, dataset in ids.items()}
    names = names_of({dataset: records[dataset] for dataset in step.inputs})
    outputs = [column.name for column in records[step.outputs[0]].columns]
    labels, sentences = plan_summary(step.plan, tables, {table: names[ids[table]] for table in ids}, outputs)
    return labels or ["Copied the table"], sentences
