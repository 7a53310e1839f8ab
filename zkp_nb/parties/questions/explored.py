"""Splits the rows of a question by the explored tables of earlier stories, which count as covered answers."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ProvingInterrupted, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import TablePart
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.methods.checks.cumulative.splits import Split
from zkp_nb.parties.questions.first_aggregates import first_aggregates
from zkp_nb.parties.questions.released import source_with_values
from zkp_nb.parties.questions.splitting import evaluated_splitters
from zkp_nb.parties.questions.terms import Terms, Vocabulary
from zkp_nb.proving.evaluation.plans import Tables, instantiate_outputs, unwrap
from zkp_nb.proving.project.publications import read_publications


def explored_in_project(
    project: Path, tables: Tables, digests: Mapping[str, bytes]
) -> Iterator[tuple[str, list[Split] | None]]:
    """Yields the words that name each story's explored tables, and their `explored_splits`.

    Args:
        digests: of the values of each table of the question.
    """
    for record in read_publications(project):
        sources = {
            name: source_with_values(project, own.dataset, digests) for name, own in record.sources.items()
        }
        story = None
        if any(sources.values()):
            with suppress(ZkpError):  # A damaged publication has its own warning.
                story = Method.read(record.method_path(project))
        if story:
            names = {name: source for name, source in sources.items() if source}
            yield f"the explored table of {fence(record.title)}", explored_splits(story, names, tables)


def explored_splits(story: Method, names: Mapping[str, str], tables: Tables) -> list[Split] | None:
    """Returns how a story's explored tables split the rows; None if one of them cannot be computed from these tables.

    Args:
        names: for each source of the story that is among the tables, its name there.
    """
    parts = (part for result in story.notebook.results() for part in result.parts) if story.notebook else ()
    outputs = {part.output for part in parts if isinstance(part, TablePart) and part.is_explored}
    templates = {
        name: story.outputs[name] for name in sorted(outputs) if names.keys() & story.outputs[name].sources
    }
    if not templates:
        return []
    if not all(names.keys() >= {*template.sources} for template in templates.values()):
        return None
    renamed = {name: op.with_renamed_tables(template, names) for name, template in templates.items()}
    terms = Terms({name: bound.table.names for name, bound in tables.items()})
    vocabulary = Vocabulary(story)
    splits = []
    try:
        for plan in instantiate_outputs(renamed, tables).values():
            for aggregate in first_aggregates(without_checks(unwrap(plan)), terms):
                for splitter in evaluated_splitters(aggregate, terms, vocabulary, tables):
                    splits += [
                        splitter.split(source, tables[source].table.n_rows) for source in splitter.sources
                    ]
    except ProvingInterrupted:
        raise
    except ZkpError:
        return None
    return splits
