"""The shown results of a run that has ended."""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

from zkp_nb.formats.methods.notebook import ShownResult
from zkp_nb.frontends.python.script import Location
from zkp_nb.stories.compiler.compilation import CompiledResult, Problem, ShownSite
from zkp_nb.stories.compiler.control_flow.guards import tests_in
from zkp_nb.stories.compiler.outputs import Draft, draft_outputs, draft_table
from zkp_nb.stories.compiler.result_names import next_name
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.input_tables import show_input_tables
from zkp_nb.stories.compiler.shown.log import LOG
from zkp_nb.stories.compiler.state import Failure


def draft_shown(wanted: Container[Path] | None = None) -> tuple[list[CompiledResult], dict[Path, Draft]]:
    """The results, and the drafts of their outputs and of the written tables.

    If the run has stopped, what it had shown until then still counts. A file might have been written again.

    Args:
        wanted: The shown outputs that get a draft, if not all do.
    """
    session = current()
    log = LOG.get()
    show_input_tables()
    drafts = {} if session.problems else draft_outputs()
    table_files = {session.disk.layouts[path].file for path, draft in drafts.items() if draft.plan}
    results = []
    for compiled in log.results:
        if compiled.file is None and compiled.site.statement.cell in log.cleared_cells:
            problem = Problem(
                compiled.site.location, "Its cell calls `clear_output`.", "Show it in another cell."
            )
            results.append(replace(compiled, problems=(problem,)))
        elif compiled.file is None:
            results.append(compiled)
        elif compiled.file not in table_files:
            first, *others = log.encodings[compiled.file].values()
            results.append(replace(compiled, encoding=None if others or session.problems else first))
    text_files = {compiled.file for compiled in results}
    drafts = {
        path: draft for path, draft in drafts.items() if session.disk.layouts[path].file not in text_files
    }
    for compiled in results:
        for path in compiled.outputs:
            if wanted is None or path in wanted:
                frame, location, count = log.frames[path]
                drafts[path] = draft_table([(True, frame)], location, _failures_for(compiled, count))
    return [*results, *_unreached_results()], drafts


def _failures_for(compiled: CompiledResult, count: int) -> list[Failure]:
    """Returns the failures that become conditions of a result, given how many came before it."""
    session = current()
    failures = session.control.failures[:count]
    if session.cutter:
        dependence = session.cutter.dependence
        failures = dependence.relevant_failures(failures, dependence.behind_statements(compiled.statements))
    for failure in session.control.failures[count:]:
        if failure.is_explicit and not any(test.is_unknown for test in tests_in(failure.guard)):
            failures.append(failure)
    return failures


def _unreached_results() -> Iterator[CompiledResult]:
    """One for the statement at which the run stopped, and one for each later cell."""
    session = current()
    log = LOG.get()
    if not (session.problems and log.results):
        return
    stopped = log.statement
    cells = next(text.cells for text in session.code.texts.values() if text.name == stopped.file)
    later = [Location(stopped.file, 1, number) for number, code in enumerate(cells, 1) if code.strip()]
    cause = min(session.problems, key=lambda problem: problem.location.cell > stopped.cell)
    unreached = Problem(stopped, "Nothing from here on is compiled.", "Change that statement.")
    for location in (stopped, *(location for location in later if location.cell > stopped.cell)):
        site = ShownSite(location, location, "value")
        result = ShownResult(name=next_name(site, log.names), kind="value", status="unconfirmed")
        yield CompiledResult(result, site, False, problems=(cause if location is stopped else unreached,))


def without_dummy_texts(
    first: Sequence[CompiledResult], general: Sequence[CompiledResult]
) -> Iterator[CompiledResult]:
    """Yields the results of the first run, without fixed texts that name or count the dummy data's categories.

    Args:
        general: those of a run with placeholders for the categories.
    """
    first_texts = _texts_by_site(first)
    general_texts = _texts_by_site(general)
    for compiled in first:
        if compiled.result.status == "constant" and first_texts[compiled.site] != general_texts.get(
            compiled.site
        ):
            problem = Problem(
                compiled.site.location, "Its text depends on the columns of a pivot.", "Show the pivot."
            )
            compiled = replace(compiled, problems=(problem,))
        yield compiled


def _texts_by_site(results: Sequence[CompiledResult]) -> dict[ShownSite, list[object]]:
    texts: dict[ShownSite, list[object]] = {}
    for compiled in results:
        texts.setdefault(compiled.site, []).append(compiled.result.parts)
    return texts
