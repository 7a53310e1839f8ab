"""Searches for a table on which a method differs from its script."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterator, Mapping
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from zkp_nb.circuits.wording import first_few, listed, quoted
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.methods.checking.constants import Constants
from zkp_nb.methods.checking.examples import example_lines, shrink
from zkp_nb.methods.checking.generation import Case, Generator
from zkp_nb.methods.checking.report import DUMMY, CheckReport, Difference, Outcome
from zkp_nb.methods.checking.trials import Trials
from zkp_nb.methods.checking.variants import Variant
from zkp_nb.methods.compilation import Compilation
from zkp_nb.methods.running.runs import Worker
from zkp_nb.methods.script import Script, read_source
from zkp_nb.progress import Progress

MAX_TABLES: Final = 80
BUDGETS: Final = ((MAX_TABLES, 0), (30, 2.5), (13, 20), (3, 60))
"""The search ends once it has used both the tables and the seconds of processor time of any pair."""

_SHRINKING_SECONDS: Final = 6
_MAX_NOTES: Final = 4
_STAGE: Final = "Checking the method"


def check_method(
    method: Method, script: Script, compilation: Compilation | None = None, renames: Mapping[str, str] | None = None,
    progress: Progress | None = None,
) -> CheckReport:  # fmt: skip
    """Runs the real script on its dummy data and on generated tables, and compares each output with the method's.

    What the script writes goes to a scratch folder.

    Args:
        compilation: that of the script, even if it has problems.
        renames: the method's names for the sources of the script.

    Raises:
        ZkpError: the script cannot be read, or has a magic whose effect is unknown.
    """
    compilation = compilation or Compilation()
    script = replace(script, answers=compilation.answers)
    if not (script.is_module or script.is_query or method.notebook):
        read_source(script.folder / script.path, script.folder).refuse_unknown_magics()
    if progress:
        progress(_STAGE, 0, MAX_TABLES)
    with TemporaryDirectory(ignore_cleanup_errors=True) as scratch, closing(Worker(Path(scratch))) as worker:
        trials = Trials(method, script, compilation, renames or {}, worker)
        run = trials.dummy_run
        if run.failure and not (run.frames.written or run.shown.showings):
            return CheckReport((Difference("", DUMMY, f"{run.failure} before it writes a table"),))
        try:
            dummies = trials.dummies
        except MethodError as error:
            return CheckReport(
                (Difference("", DUMMY, f"{run.failure}, and {error}" if run.failure else str(error)),)
            )
        constants = Constants(run.code, method.outputs.values(), [*compilation.constants, *script.arguments])
        read = {name: source.columns for name, source in method.sources.items()}
        return _Search(method, trials, Generator(dummies, read, constants)).report(progress)


class _Search:
    def __init__(self, method: Method, trials: Trials, generator: Generator) -> None:
        self._trials, self._generator = trials, generator
        problems = trials.dummy_problems()
        self._differences = [Difference(output, DUMMY, cause) for output, cause in problems.items()]
        self._outcomes = {output: Counter[Outcome]() for output in method.outputs if output not in problems}
        self._retries = deque[Case]()
        self._skipped: dict[str, Case] = {}

    def report(self, progress: Progress | None) -> CheckReport:
        start = self._trials.seconds
        for count, case in enumerate(self._cases()):
            spent = self._trials.seconds - start
            if not self._outcomes or any(count >= tables and spent >= seconds for tables, seconds in BUDGETS):
                break
            if progress:
                progress(_STAGE, count, MAX_TABLES)
            self._try(case)
        notes = [f"On {_describe(case)}, {cause.rstrip('.')}." for cause, case in self._skipped.items()][
            :_MAX_NOTES
        ]
        if (failure := self._trials.dummy_run.failure) and failure.is_error and not self._differences:
            notes.insert(0, f"On {DUMMY}, {failure} after it has written its outputs.")
        unreached = tuple(sorted(self._trials.unreached)) if self._outcomes else ()
        return CheckReport(tuple(self._differences), self._outcomes, unreached, tuple(notes))

    def _cases(self) -> Iterator[Case]:
        """Yields every kind of change, then narrower cases in turns with the halves of those that were not compared."""
        yield from self._generator.broad_cases()
        for case in self._generator.narrow_cases():
            if self._retries:
                yield self._retries.popleft()
            yield case
        while self._retries:
            yield self._retries.popleft()

    def _try(self, case: Case) -> None:
        verdicts = self._trials.verdicts(self._generator.tables(case), self._outcomes)
        for output, (outcome, cause) in verdicts.items():
            self._outcomes[output][outcome] += 1
            if outcome is Outcome.DIFFERENT:
                del self._outcomes[output]
                self._differences.append(self._difference(output, case, cause))
            elif outcome in (Outcome.UNPROVABLE, Outcome.ACCIDENT):
                self._skipped[cause] = min(
                    self._skipped.get(cause, case), case, key=lambda case: len(case.columns)
                )
        if any(outcome not in (Outcome.SAME, Outcome.DIFFERENT) for outcome, _ in verdicts.values()):
            self._retries += case.halves()

    def _difference(self, output: str, case: Case, cause: str) -> Difference:
        if self._trials.is_shown(output):  # It does not refuse the method, so it needs no example.
            return Difference(output, f"a table with {case.title}", cause)
        deadline = self._trials.seconds + _SHRINKING_SECONDS / (1 + len(self._differences))
        causes = [cause]

        def differs(tables: Mapping[str, Variant]) -> bool:
            if self._trials.seconds > deadline:
                return False
            verdict = self._trials.verdicts(tables, [output])[output]
            # A tiny table can make the script raise, which would hide the cell that differs.
            if (
                is_alike := verdict.outcome is Outcome.DIFFERENT
                and verdict.cause.split()[:4] == cause.split()[:4]
            ):
                causes.append(verdict.cause)
            return is_alike

        tables = shrink(self._generator.tables(case), differs)
        return Difference(
            output,
            f"a table with {case.title}",
            causes[-1],
            tuple(example_lines(tables, self._generator.columns)),
        )


def _describe(case: Case) -> str:
    return f"a table with {case.title} ({listed(first_few([quoted(column.name) for column in case.columns], 3))})"
