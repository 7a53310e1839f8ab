"""Splits the rows of a question by the figures of stories, since an asker can subtract those from an answer."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from zkp_nb.errors import ProvingInterrupted, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.proving.evaluation.plans import Tables, instantiate_outputs, unwrap
from zkp_nb.proving.project.publications import PublicationRecord
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.stories.methods.checks.cumulative.splits import Split
from zkp_nb.stories.questions.first_aggregates import causes_beyond_counts, first_aggregates
from zkp_nb.stories.questions.released import source_with_values
from zkp_nb.stories.questions.splitting import evaluated_splitters
from zkp_nb.stories.questions.terms import Terms, Vocabulary


def with_story_splits(
    footprint: Footprint,
    record: PublicationRecord,
    project: Path,
    tables: Tables,
    digests: Mapping[str, bytes],
) -> Footprint:
    """Returns the footprint of a publication, with its `story_splits` if it is a story on a question's values.

    Args:
        digests: of the values of each table of the question.
    """
    sources = {
        name: source_with_values(project, own.dataset, digests) for name, own in record.sources.items()
    }
    names = {name: source for name, source in sources.items() if source}
    if not names:
        return footprint
    try:
        story = Method.read(record.method_path(project))
    except ZkpError:  # Without splits, it leaves no answer covered.
        return footprint
    return footprint if story.about else replace(footprint, splits=story_splits(story, names, tables))


def story_splits(story: Method, names: Mapping[str, str], tables: Tables) -> list[Split]:
    """Returns how a story's figures split its rows; nothing unless all follow from counts of these tables.

    Args:
        names: for each source of the story that is among the tables, its name there.
    """
    templates = {name: own for name, own in story.outputs.items() if names.keys() & own.sources}
    if not all(names.keys() >= {*template.sources} for template in templates.values()):
        return []
    try:
        splits = _splits_of(story.model_copy(update={"outputs": templates}), names, tables)
    except ProvingInterrupted:
        raise
    except ZkpError:
        return []
    return [split._replace(source=name) for name in names for split in splits if split.source == names[name]]


def _splits_of(story: Method, names: Mapping[str, str], tables: Tables) -> list[Split]:
    renamed = {name: op.with_renamed_tables(template, names) for name, template in story.outputs.items()}
    terms = Terms({name: bound.table.names for name, bound in tables.items()})
    vocabulary = Vocabulary(story)
    splits = []
    for output in instantiate_outputs(renamed, tables).values():
        plan = without_checks(unwrap(output))
        if terms.reads_rows(plan) or any(isinstance(step, op.Regress) for step in op.operators_of(plan)):
            return []
        for aggregate in first_aggregates(plan, terms):
            splitters = evaluated_splitters(aggregate, terms, vocabulary, tables)
            combines_columns = any(splitter.combined_columns() for splitter in splitters)
            if combines_columns or any(causes_beyond_counts(aggregate)):
                return []
            for splitter in splitters:
                splits += [splitter.split(source, tables[source].table.n_rows) for source in splitter.sources]
    return splits
