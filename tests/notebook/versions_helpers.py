"""Graphs of a table that grows day by day."""

from zkp_nb.proving.vault.step_notes import StepNote
from zkp_nb.views.graph_nodes import Node, StepFacts


def source(key, name=None, rows=10):
    note = StepNote(is_source=True, files=(f"{key}.csv",), is_as_read=True)
    return Node(key, name or key, rows, (), "committed", "", _note=note, _signers=())


def step(key, *parents, rows=5, state="proven"):
    return Node(key, key, rows, (), state, "", parents, _step=StepFacts(("Filtered rows",)))


def version(key, previous, appended, rows, author=""):
    facts = StepFacts(("Stacked tables",), previous_version=previous)
    return Node(key, "history", rows, (), "proven", "", (previous, appended), _step=facts, _colleague=author)


def history(days):
    """Returns the versions `v1`, `v2` and so on, each after the source of its day."""
    nodes = [source("v1", "history")]
    for day in range(2, days + 1):
        nodes += [source(f"day{day}"), version(f"v{day}", f"v{day - 1}", f"day{day}", 10 * day)]
    return nodes
