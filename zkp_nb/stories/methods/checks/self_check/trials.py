"""Runs a script and its method on the same tables."""

from __future__ import annotations

import os
import time
from collections.abc import Collection, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from types import NoneType
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.errors import MethodError, StatementError, ZkpError
from zkp_nb.formats.methods.document import Method, output_name
from zkp_nb.frontends.python.script import Script
from zkp_nb.proving.evaluation.plans import ConditionFailed
from zkp_nb.stories.compiler.compilation import Compilation
from zkp_nb.stories.methods.checks.report import Outcome, condition_cause
from zkp_nb.stories.methods.checks.self_check.columns import SQL_TABLE
from zkp_nb.stories.methods.checks.self_check.shown import ShownFrames, ShownResults
from zkp_nb.stories.methods.checks.self_check.shown_frames import NotComparable, ShownDifferently
from zkp_nb.stories.methods.evaluation.frames import column_names
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.running.capture import Captured, ReadCall
from zkp_nb.stories.methods.running.reads import calls_by_source, merge_patterns, rehearse_reading
from zkp_nb.stories.methods.running.runs import Failure, Request, Run, Worker
from zkp_nb.table.files import read_file
from zkp_nb.table.index import index_columns
from zkp_nb.table.recorded.libraries import Frame
from zkp_nb.table.recorded.names import is_file_of
from zkp_nb.util.lazy_polars import pl
from zkp_nb.util.reason_kinds import ReasonCode
from zkp_nb.util.reasons import Reason

DUMMY_TIME_LIMIT: Final = 600
MIN_TIME_LIMIT: Final = 20
"""Seconds for a generated table. A slow script gets three times as long as it took on the dummy data."""


class Verdict(NamedTuple):
    """An outcome, and its cause."""

    outcome: Outcome
    cause: str = ""


class Trials:
    """One script and its method. Creating it runs the script on the dummy data.

    Attributes:
        unreached: the branches that have not run so far.
        lost_runs: how often the script has hung, or has ended its process.
    """

    def __init__(
        self,
        method: Method,
        script: Script,
        compilation: Compilation,
        renames: Mapping[str, str],
        worker: Worker,
    ) -> None:
        self._method, self._script, self._compilation, self._worker = method, script, compilation, worker
        self._old_names = {new: old for old, new in renames.items()}
        self._worker_seconds, self._time_limit = 0.0, float(DUMMY_TIME_LIMIT)
        self.unreached = compilation.branches
        self.lost_runs = 0
        self._shown = ShownResults(method, compilation)
        self._shown_request = self._shown.request()
        start = time.monotonic()
        self.dummy_run = self._run({})
        failure = self.dummy_run.failure
        if self._shown_request and not self._shown_request.draws and failure and failure.is_error:
            # The script may need a plot that was skipped, as when it styles the bars.
            self._shown_request = self._shown_request._replace(draws=True)
            self.dummy_run = self._run({})
        self._run_past_failing_cells()
        read = self.dummy_run.frames.read
        confidential = {call: frame for call, frame in read.items() if not script.is_public(call.path)}
        self.dummy_run.frames.read = merge_patterns(confidential, method)
        self._frames_in_files = self.dummy_run.frames.read
        self._use_edited_dummies()
        self._time_limit = max(MIN_TIME_LIMIT, 3 * (time.monotonic() - start))

    def _run_past_failing_cells(self) -> None:
        """A cell that raises by accident must not keep the later ones from being compared."""
        while (request := self._shown_request) and (failure := self.dummy_run.failure):
            last = next(reversed(self.dummy_run.shown.statements), None)
            if failure.is_explicit or not (last and last.cell) or last in request.failing:
                return
            self._shown_request = request._replace(failing=(*request.failing, last))
            self.dummy_run = self._run({})

    def _use_edited_dummies(self) -> None:
        read = self.dummy_run.frames.read
        edited = {
            call: file.frame
            for file in self._compilation.sources.values()
            for call, frame in read.items()
            if file.is_edited
            and file.frame is not None
            and os.path.realpath(call.path) == os.path.realpath(file.path)
            and column_names(frame) == column_names(file.frame)
        }
        if edited:
            self.dummy_run = self._run(read | edited)
            self.dummy_run.frames.read = read | edited

    @property
    def seconds(self) -> float:
        """A clock of the processor time of both processes."""
        return time.process_time() + self._worker_seconds

    @cached_property
    def dummies(self) -> dict[str, tuple[ReadCall, Frame]]:
        """The sources of the method, and then any other table that the script reads.

        Raises:
            MethodError: it did not read a source.
        """
        read = self.dummy_run.frames.read
        used = {source for template in self._method.outputs.values() for source in template.sources}
        calls = {source: self._call_for(source) for source in self._method.sources if source in used}
        for source in self._method.sources:
            if source not in used and (own := self._call_for_unused(source, calls.values())):
                calls[source] = own
        for call in read:
            if not any(self._is_same_table(call, other) for other in calls.values()):
                calls[f"{call.path.name} ({len(calls) + 1})"] = call
        return {source: (call, read[call]) for source, call in calls.items()}

    @cached_property
    def method(self) -> Method:
        """The method with only the sources that the run has read. Raises as `dummies`."""
        sources = {name: source for name, source in self._method.sources.items() if name in self.dummies}
        if len(sources) == len(self._method.sources):
            return self._method
        return self._method.model_copy(update={"sources": sources})

    def dummy_problems(self) -> dict[str, str]:
        """Why outputs differ on the dummy data."""
        evaluation = Evaluation(self.method, {source: frame for source, (_, frame) in self.dummies.items()})
        problems = {output: self._dummy_problem(output, evaluation) for output in self._method.outputs}
        return {output: problem for output, problem in problems.items() if problem}

    def verdicts(
        self, evaluation: Evaluation, outputs: Collection[str], frames: Mapping[str, Frame] | None = None
    ) -> dict[str, Verdict]:
        """Runs the script on the method's tables, or else on `frames`, and compares some outputs."""
        run = self.run_on(frames or evaluation.frames)
        return {output: self._verdict(output, run, evaluation) for output in outputs}

    def run_on(self, frames: Mapping[str, Frame], *, is_real: bool = False) -> Run:
        """Runs the script on other frames. Real ones may be far larger, so they get more time. Raises as `dummies`."""
        if is_real:
            self._time_limit = DUMMY_TIME_LIMIT
        calls = {self.dummies[source][0]: frame for source, frame in frames.items()}
        same = {
            other: frame
            for call, frame in calls.items()
            for other in self.dummy_run.frames.read
            if self._is_same_table(call, other)
        }
        return self._run(same | calls)

    def is_shown(self, output: str) -> bool:
        """Whether it belongs to a shown result."""
        return output in self._shown.by_output

    def _run(self, replacements: Mapping[ReadCall, Frame]) -> Run:
        if self._script.is_query:
            return _run_queries(self._script, replacements, self._method.outputs)
        run = self._worker.run(
            Request(self._script, replacements, self.unreached, self._method.files, self._shown_request),
            self._time_limit,
        )
        self._worker_seconds += run.seconds
        self.lost_runs += bool(run.failure and run.failure.origin == "process")
        self.unreached -= run.reached
        return run

    def _is_same_table(self, first: ReadCall, second: ReadCall) -> bool:
        frames = [self.dummy_run.frames.read[call] for call in (first, second)]
        is_alike = first.path == second.path and type(frames[0]) is type(frames[1])
        return first == second or (is_alike and frames[0].equals(frames[1]))  # type: ignore[arg-type]

    def _call_for_unused(self, source: str, taken: Collection[ReadCall]) -> ReadCall | None:
        """That of a placeholder. The run may end before it, and without columns it would fit any other file."""
        reading = self._method.sources[source].reading
        options = {*reading.options.items()} if reading else set()
        calls = [call for call in self.dummy_run.frames.read if is_file_of(reading, call.path)]
        free = [call for call in calls if not any(self._is_same_table(call, other) for other in taken)]
        return min(free, key=lambda call: len(options ^ {*call.options}), default=None)

    def _call_for(self, source: str) -> ReadCall:
        name, wanted = self._old_names.get(source, source), self._method.sources[source].columns.keys()
        read = self.dummy_run.frames.read
        calls = [call for call in read if wanted <= {*column_names(read[call]), *index_columns(read[call])}]
        # A stored method and a new compilation can give one name to different namesakes.
        reading = self._method.sources[source].reading
        if self._method.notebook:
            calls = [call for call in calls if is_file_of(reading, call.path)] or calls
        if (file := self._compilation.sources.get(name)) and file.reading:
            path = os.path.realpath(self._script.folder / file.path)
            options = {*file.reading.options.items()}
            own = [call for call in calls if os.path.realpath(call.path) == path]
            calls = sorted(own, key=lambda call: len(options ^ {*call.options}))[:1] or calls
        elif reading and reading.is_pattern and self._compilation.splits_patterns:
            paths = [file.path for file in self._compilation.sources.values()]
            calls = [call for call in calls if any(path.match(str(call.path)) for path in paths)] or calls
        names = {call: own for own, call in calls_by_source(read, self._method).items()}
        named = [call for call in calls if names[call] in (name, source)]
        calls = named or [call for call in calls if names[call] not in self._method.sources] or calls
        if len({call.path for call in calls}) != 1:
            raise MethodError(
                f"{'several files' if calls else 'no file'} that the script reads with pandas or polars can be the "
                f"source {fence(source)}.",
                why=f"It needs the columns {listed(map(quoted, wanted))}." if wanted else "",
                todo=f"Read it from a file that is called {name}.",
            )
        rehearse_reading(self._method.sources[source], calls[0].path, self._frames_in_files[calls[0]])
        return calls[0]

    def _paths_of(self, output: str, run: Run) -> list[Path]:
        """A run that fails may leave a table that it would have overwritten."""
        unfinished = (
            self.dummy_run.frames.write_counts - run.frames.write_counts
            if run.failure and run.failure.is_error
            else ()
        )
        return [path for path in run.frames.written if output_name(path) == output and path not in unfinished]

    def _dummy_problem(self, output: str, evaluation: Evaluation) -> str:
        run = self.dummy_run
        if not (self._paths_of(output, run) or self.is_shown(output)):
            return f"{run.failure or 'the script ends'} without writing it"
        verdict = self._verdict(output, run, evaluation)
        if verdict.outcome is Outcome.CONDITION:
            return condition_cause(verdict.cause)
        return "" if verdict.outcome in (Outcome.SAME, Outcome.TIE, Outcome.UNREAD) else verdict.cause

    def _verdict(self, output: str, run: Run, evaluation: Evaluation) -> Verdict:
        template = self._method.outputs[output]
        failure = run.failure or next(filter(None, run.shown.statements.values()), None)
        shown = ShownFrames(self._shown, run.shown, evaluation)
        try:
            frames: Sequence[Frame] = [run.frames.written[path] for path in self._paths_of(output, run)]
            if self.is_shown(output):
                frames = shown.frames_of(output)
                own_failure = shown.failure_of(output)
                if not (frames or own_failure):
                    return Verdict(Outcome.ACCIDENT, str(failure or "the script ends before it"))
                failure = own_failure
            for frame in frames:
                if mismatch := evaluation.mismatch_with(output, frame):
                    code: ReasonCode = "other-shape" if mismatch.column is None else "other-cell"
                    cause = Reason(f"they differ in {mismatch}", code=code)
                    return Verdict(Outcome.TIE if mismatch.is_tie else Outcome.DIFFERENT, cause)
            if frames:
                return Verdict(Outcome.SAME)
            result = evaluation.result_of(output)
        except NotComparable as error:
            return Verdict(Outcome.UNREAD, str(error))
        except ShownDifferently as error:
            return Verdict(Outcome.DIFFERENT, str(error))
        except ConditionFailed as error:
            return Verdict(Outcome.CONDITION, error.describe(template) if run is self.dummy_run else "")
        except ZkpError as error:
            return Verdict(Outcome.UNPROVABLE, f"it cannot be proven. {error}")
        types = {type(cell) for row in result.rows for cell in row}
        # Version 1 has no conditions. For a missing label it gives nulls, beside the headings of their rows.
        has_values = bool(types - {NoneType}) and not (self._method.version == 1 and types == {str, NoneType})
        is_excused = failure and (
            failure.origin != "script" or self._compilation.fallible.intersection(failure.stack)
        )
        if is_excused or not has_values or (failure and self._is_unrelated(failure, output, evaluation)):
            return Verdict(Outcome.ACCIDENT, str(failure or "the script ends without an output"))
        return Verdict(
            Outcome.DIFFERENT,
            Reason(
                f"{failure or 'the script ends'} without writing it, but the method gives values",
                code="no-output",
                subject=failure.error_type if failure else "",
            ),
        )

    def _is_unrelated(self, failure: Failure, output: str, evaluation: Evaluation) -> bool:
        """Whether the script has failed in the statements of another output, and not on purpose."""
        if failure.is_explicit:
            return False
        lines = {output_name(compiled.path): compiled.location for compiled in self._compilation.outputs}
        if lines.get(output) not in failure.stack and any(line in failure.stack for line in lines.values()):
            return True
        return any(map(evaluation.fails_condition, self._method.outputs))


def _run_queries(script: Script, replacements: Mapping[ReadCall, Frame], outputs: Collection[str]) -> Run:
    """Queries have no side effects, so they need no worker."""
    from zkp_nb.stories.compiler.sql.queries import Queries  # The SQL parser is slow to import.

    queries = Queries(script)
    read = dict(replacements) or {
        ReadCall(Path(table), SQL_TABLE): pl.DataFrame(read_file(file))
        for table, file in queries.files.items()
    }
    try:
        written = queries.run({str(call.path): frame for call, frame in read.items()}, outputs)
    except StatementError as error:
        return Run(Captured(read), Failure(f"fails ({error.what})", "accident"))
    return Run(Captured(read, written={**written}), code=tuple(map(repr, queries.text.splitlines())))
