"""Searches for a table on which a method differs from its script."""

from __future__ import annotations

import re
from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing
from dataclasses import replace
from itertools import islice
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.placeholders import NOTHING_CONFIRMED, is_empty_method, without_placeholders
from zkp_nb.formats.plan.expressions import distinct_nodes
from zkp_nb.frontends.python.script import Script, read_source
from zkp_nb.progress import Progress
from zkp_nb.stories.compiler.compilation import Compilation
from zkp_nb.stories.methods.assembly.blanking.templates import without_blanks
from zkp_nb.stories.methods.checks.report import DUMMY, CheckReport, Difference, Outcome
from zkp_nb.stories.methods.checks.self_check.admission import Admission, Admitted
from zkp_nb.stories.methods.checks.self_check.cases import Case
from zkp_nb.stories.methods.checks.self_check.constants import Constants
from zkp_nb.stories.methods.checks.self_check.examples import example_lines, shrink
from zkp_nb.stories.methods.checks.self_check.generation import LARGEST_INTEGERS, Generator
from zkp_nb.stories.methods.checks.self_check.trials import Trials, Verdict
from zkp_nb.stories.methods.checks.self_check.variants import Variant, frames_of
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.running.runs import Worker
from zkp_nb.util.reasons import as_reason
from zkp_nb.util.shared_work import sharing_work

TABLES_BY_SIZE: Final = ((0, 24), (1_500, 12), (8_000, 8), (20_000, 4))
"""From each size on, so many tables are compared. `wanted_tables` defines the size."""

_SIZE_OF_LINE: Final = 5
_SIZE_OF_DRAWING: Final = 50
"""About what a line of the script costs, as a multiple of one node of a plan."""

_DRAWS: Final = re.compile(r"\b(plt|sns|px)\.|\.(plot|hist)\b")
_CASES_PER_TABLE: Final = 4
_RUNS_PER_TABLE: Final = 1.5
"""These two limits end a search in which the method refuses most tables, or the script fails on them."""

_MAX_LOST_RUNS: Final = 3
_SHRINKING_SECONDS: Final = 6
_MAX_NOTES: Final = 4
_STAGE: Final = "Checking the method"


@sharing_work()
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
    method = without_blanks(method)
    if is_empty_method(method):
        return CheckReport(notes=(NOTHING_CONFIRMED,))
    method = without_placeholders(method)
    compilation = compilation or Compilation()
    script = replace(script, answers=compilation.answers)
    if not (script.is_module or script.is_query or method.notebook):
        read_source(script.folder / script.path, script.folder).refuse_unknown_magics()
    if progress:
        progress(_STAGE, 0, wanted_tables(method, ()))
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
        method = trials.method
        constants = Constants(run.code, method.outputs.values(), [*compilation.constants, *script.arguments])
        generator = Generator(dummies, method.sources, constants, run.code)
        return _Search(method, trials, generator).report(progress)


def wanted_tables(method: Method, code: Iterable[str]) -> int:
    """On how many tables each output is compared. It depends on the size of the job, and not on the machine."""
    nodes = sum(1 for template in method.outputs.values() for _ in distinct_nodes(template.plans))
    lines = [line for text in code for line in text.splitlines() if line.strip()[:1] not in ("", "#")]
    # Where shown results are outputs, a chart counts by its plan.
    drawing = [] if method.notebook else [*filter(_DRAWS.search, lines)]
    size = nodes + _SIZE_OF_LINE * len(lines) + _SIZE_OF_DRAWING * len(drawing)
    return min(tables for least_size, tables in TABLES_BY_SIZE if size >= least_size)


class _Search:
    def __init__(self, method: Method, trials: Trials, generator: Generator) -> None:
        self._method = method
        self._trials = trials
        self._generator = generator
        self._admission = Admission(method, generator.samples)
        self._wanted = wanted_tables(method, trials.dummy_run.code)
        problems = trials.dummy_problems()
        self._differences = [Difference(output, DUMMY, cause) for output, cause in problems.items()]
        self._outcomes = {output: Counter[Outcome]() for output in method.outputs if output not in problems}
        self._retries = deque[Case]()
        self._skipped: dict[str, Case] = {}
        self._accepted_parts: dict[Case, Case] = {}
        self._seen = {self._fingerprint(Case())}

    def report(self, progress: Progress | None) -> CheckReport:
        for admitted in islice(self._admitted_cases(), int(_RUNS_PER_TABLE * self._wanted)):
            if progress:
                progress(_STAGE, self._fewest_compared(), self._wanted)
            self._compare(admitted)
        outcomes = {output: counts + self._admission.refusals for output, counts in self._outcomes.items()}
        unreached = tuple(sorted(self._trials.unreached)) if outcomes else ()
        return CheckReport(tuple(self._differences), outcomes, unreached, tuple(self._notes()))

    def _fewest_compared(self) -> int:
        return min((counts[Outcome.SAME] for counts in self._outcomes.values()), default=self._wanted)

    def _admitted_cases(self) -> Iterator[Admitted]:
        """Yields distinct tables that meet the conditions, until each output has been compared on enough."""
        for case in islice(self._cases(), _CASES_PER_TABLE * self._wanted):
            if self._fewest_compared() >= self._wanted or self._trials.lost_runs >= _MAX_LOST_RUNS:
                return
            admitted = self._admission.admit(case, self._outcomes) if self._is_new(case) else None
            if admitted and (admitted.case == case or self._is_new(admitted.case)):
                self._accepted_parts[case] = admitted.case
                yield admitted

    def _cases(self) -> Iterator[Case]:
        """Yields every variation, then narrower cases in turns with the parts of those that were not compared."""
        broad = self._generator.broad_cases()
        yield from broad
        # A change that the method has refused would most likely be refused in a new draw too.
        for case in self._generator.narrow_cases([self._accepted_parts.get(case, case) for case in broad]):
            if self._retries:
                yield self._retries.popleft()
            yield case

    def _is_new(self, case: Case) -> bool:
        count = len(self._seen)
        self._seen.add(self._fingerprint(case))
        return len(self._seen) > count

    def _fingerprint(self, case: Case) -> tuple[str, ...]:
        return tuple(table.fingerprint() for table in case.apply(self._generator.samples).values())

    def _compare(self, admitted: Admitted) -> None:
        case = admitted.case
        verdicts = self._trials.verdicts(admitted.evaluation, self._outcomes)
        if LARGEST_INTEGERS in case.titles:
            verdicts |= self._rounding_errors(case, verdicts)
        for output, (outcome, cause) in verdicts.items():
            self._outcomes[output][outcome] += 1
            if outcome is Outcome.DIFFERENT:
                del self._outcomes[output]
                self._differences.append(self._difference(output, case, cause))
            elif outcome in (Outcome.UNPROVABLE, Outcome.ACCIDENT):
                self._skipped[cause] = min(self._skipped.get(cause, case), case, key=len)
        is_compared = all(outcome in (Outcome.SAME, Outcome.DIFFERENT) for outcome, _ in verdicts.values())
        if not is_compared and LARGEST_INTEGERS not in case.titles:
            self._retries += case.parts()

    def _rounding_errors(self, case: Case, verdicts: Mapping[str, Verdict]) -> dict[str, Verdict]:
        """Floats lose the small numbers beside a huge one, which is no fault of the method.

        Floats do not wrap around, so a difference is an overflow only if it vanishes when the script gets floats.
        """
        differing = [output for output, verdict in verdicts.items() if verdict.outcome is Outcome.DIFFERENT]
        if not differing:
            return {}
        tables = case.apply(self._generator.samples)
        evaluation = Evaluation(self._method, frames_of(tables))
        for column in (change.column for change in case.changes):
            tables[column.source] = tables[column.source].with_type(column.name, float)
        floats = {source: table.frame() for source, table in tables.items()}
        return {
            output: Verdict(Outcome.TIE)
            for output, verdict in self._trials.verdicts(evaluation, differing, floats).items()
            if verdict.outcome is not Outcome.SAME
        }

    def _notes(self) -> Iterator[str]:
        if short := [
            fence(name) for name, counts in self._outcomes.items() if counts[Outcome.SAME] < self._wanted
        ]:
            yield (
                f"The check of {listed(first_few(short, 3))} is weaker than usual: only {self._fewest_compared()} "
                f"of the {self._wanted} tables that it aims at could be compared. Other generated tables broke a "
                "condition of the method, stopped the script or had rounding ties. More varied dummy data may help."
            )
        if (failure := self._trials.dummy_run.failure) and failure.is_error and not self._differences:
            yield f"On {DUMMY}, {failure} after it has written its outputs."
        notes = [
            f"On {case.describe_with_columns()}, {cause.rstrip('.')}."
            for cause, case in (self._skipped | self._admission.unprovable).items()
            if LARGEST_INTEGERS not in case.titles  # Nobody expects a result for these.
        ]
        yield from notes[:_MAX_NOTES]

    def _difference(self, output: str, case: Case, cause: str) -> Difference:
        if self._trials.is_shown(output):  # It does not refuse the method, so it needs no example.
            return Difference(output, str(case), cause)
        # The clock limits only how small the example gets.
        deadline = self._trials.seconds + _SHRINKING_SECONDS / (1 + len(self._differences))
        causes = [cause]

        def differs(tables: Mapping[str, Variant]) -> bool:
            if self._trials.seconds > deadline:
                return False
            evaluation = Evaluation(self._method, frames_of(tables))
            evaluation.evaluate([output])
            try:
                evaluation.result_of(output)
            except ZkpError:
                return False
            verdict = self._trials.verdicts(evaluation, [output])[output]
            # A tiny table can make the script raise, which would hide the cell that differs.
            is_alike = verdict.outcome is Outcome.DIFFERENT and _kind_of(verdict.cause) == _kind_of(cause)
            if is_alike:
                causes.append(verdict.cause)
            return is_alike

        samples = self._generator.samples
        for title in reversed(case.titles):
            if (rest := case.without(title)) and differs(rest.apply(samples)):
                case = rest
        tables = shrink(case.apply(samples), differs)
        return Difference(
            output, str(case), causes[-1], tuple(example_lines(tables, self._generator.columns))
        )


def _kind_of(cause: str) -> tuple[str, str]:
    """What a smaller example of a difference must keep."""
    reason = as_reason(cause)
    return reason.code, reason.subject
