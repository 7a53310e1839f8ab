"""Makes the footprints of the tables that a project released outside its articles, from the tables of a question."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.project.kept_datasets import has_values
from zkp_nb.proving.project.released_tables import ReleasedTable, read_releases
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.stories.methods.checks.cumulative.recording import article_footprint
from zkp_nb.stories.methods.checks.review.people import People
from zkp_nb.stories.methods.checks.review.reviewing import Reviewer, traced_evaluation
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.making.releases import template_of


def released_footprints(
    project: Path, evaluation: Evaluation, people: Mapping[str, People], digests: Mapping[str, bytes]
) -> Iterator[tuple[str, Footprint | None]]:
    """Yields the words that name each released table about similar data, and its footprint.

    The footprint is None if the table did not come from exactly these values, so that it cannot be computed again.

    Args:
        evaluation: of the question.
        digests: of the values of each source.
    """
    headers = [set(bound.table.names) for bound in evaluation.tables.values()]
    for released in read_releases(project):
        sources = [source_with_values(project, dataset, digests) for dataset, _ in released.inputs]
        is_similar = any(
            2 * len(header.intersection(columns)) >= min(len(header), len(columns))
            for _, columns in released.inputs
            for header in headers
        )
        title = f"the table {fence(released.name)} of {released.day}"
        if all(sources):
            yield title, _footprint_of(released, sources, evaluation, people)
        elif is_similar:
            yield title, None


def source_with_values(project: Path, dataset: str, digests: Mapping[str, bytes]) -> str:
    """Returns the source whose digest is that of a dataset's values, or ""."""
    return next((name for name, digest in digests.items() if has_values(project, dataset, digest)), "")


def _footprint_of(
    released: ReleasedTable, sources: list[str], evaluation: Evaluation, people: Mapping[str, People]
) -> Footprint | None:
    if released.plan is None:
        return None
    tables = evaluation.tables
    schemas = {name: bound.table.names for name, bound in tables.items()}
    plan = op.with_renamed_tables(released.plan, dict(zip(op.tables_of(released.plan), sources, strict=True)))
    # The families of figures come from the columns that a source lists, whatever their types.
    listed = {
        name: source.model_copy(update={"columns": {**dict.fromkeys(schemas[name], ""), **source.columns}})
        for name, source in evaluation.method.sources.items()
    }
    changes = {
        "sources": listed,
        "outputs": {released.name: template_of(plan, schemas)},
        "notebook": None,
        "files": (),
    }
    method = evaluation.method.model_copy(update=changes)
    reviewer = Reviewer(traced_evaluation(method, tables), [released.name], people)
    return article_footprint(method, tables, reviewer, ()) if reviewer.figures_of(released.name) else None
