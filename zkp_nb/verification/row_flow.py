"""The flow of rows: what each step of a method does, and how many rows it leaves.

Steps and edges come from the plans of the outputs. The numbers come from the records of the sources and from the
proven row counts. So nothing in the flow is the author's word, except for the steps that it calls asserted.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import cached_property
from typing import Final, Literal, NamedTuple, TypeAlias

from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.brief import BriefWords
from zkp_nb.formats.methods.explanation.formulas import given_name
from zkp_nb.formats.methods.explanation.glossary import Sentence
from zkp_nb.formats.methods.explanation.idioms import Presence, only_adds_columns, required_values
from zkp_nb.formats.methods.explanation.outline import explain_outputs
from zkp_nb.formats.methods.explanation.paths import RowPath, inputs_of, is_detailed, path_of
from zkp_nb.formats.methods.explanation.phrases import noun_for
from zkp_nb.formats.methods.explanation.sentences import Explanation
from zkp_nb.formats.methods.notebook import ShownResult, TablePart, ValuePart, column_decimals, decimals_of
from zkp_nb.formats.methods.reading import OPTIONS
from zkp_nb.formats.methods.row_counts import Bounds, proven_bounds
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.row_sizes import StepSizes, may_drop_groups

StepState: TypeAlias = Literal["committed", "proven", "asserted"]

_MAX_WORK: Final = 2 * t.MAX_WORK
_MAX_OPTION_LENGTH: Final = 200

_NO_PATH: Final = "Its steps are too long for a summary, so the rows that it rests on are not counted."


class FlowStep(NamedTuple):
    """A numbered step.

    Attributes:
        parent: the number of the step whose rows it continues; None if it has no such input.
        inputs: the numbers of all steps that it takes rows from.
        bounds: None if its rows are not counted.
        amount: the bounds in words, which may be empty.
        names_inputs: its action says where its rows come from.
    """

    number: int
    state: StepState
    action: str
    parent: int | None
    inputs: tuple[int, ...]
    bounds: Bounds | None
    amount: str
    names_inputs: bool = False

    @property
    def origin(self) -> str:
        """Says where its rows come from, unless that is the step before it, or its action says so."""
        is_implied = self.state != "proven" or self.parent in (None, self.number - 1)
        return "" if is_implied or self.names_inputs else f"From step {self.parent}: "

    @property
    def sentence(self) -> str:
        """All that it says."""
        return f"{self.origin}{self.action}{f': {self.amount}' if self.amount else ''}."


class Steps(NamedTuple):
    """Some steps, the numbers of those that each output rests on, and what is computed from them."""

    steps: Sequence[FlowStep]
    bases: Mapping[str, Sequence[int]]
    computation: Sentence | None = None


class RowFlow:
    """The flow of a method's rows. Nothing is worked out before it is asked for.

    Args:
        records: of the sources. Without them, their sizes are unknown.
        counts: the published text in each column of the method's row counts.
    """

    def __init__(
        self,
        method: Method,
        records: Mapping[str, DatasetRecord],
        counts: Mapping[str, str | None] | None = None,
    ) -> None:
        self.method = method
        self.records = records
        self._counts = counts or {}
        self._allowance = t.Allowance(_MAX_WORK)
        self._summaries: dict[tuple[str, ...], str] = {}

    @property
    def is_told(self) -> bool:
        """Whether readers are told what each result rests on. The parties to an agreement must ask for that."""
        is_wanted = self.method.author_vouches or self.method.row_counts
        return bool(is_wanted and self.records)

    @cached_property
    def explanations(self) -> Mapping[str, Explanation]:
        """The exact definition of each output that has one."""
        return explain_outputs(self.method)

    @cached_property
    def sizes(self) -> StepSizes:
        """The number of rows at each step."""
        return StepSizes(self.records, self._proven)

    @cached_property
    def paths(self) -> dict[str, RowPath]:
        """The path of each output that has one."""
        # An agreement names its counts before anybody knows which columns are complete.
        presence = (
            self.sizes.presence if self.method.author_vouches else Presence(lambda source, column: False)
        )
        paths = {}
        with t.limited_work():
            for name, explanation in self.explanations.items():
                if name != self.method.row_counts:
                    with suppress(t.NoWording, RecursionError):
                        paths[name] = path_of(explanation.translation, presence)
        return paths

    @cached_property
    def shows_all_counts(self) -> bool:
        """Whether every column of the row counts belongs to a step. Otherwise a reader must get them as a table."""
        steps = {rows for path in self.paths.values() for rows in path.steps}.union(self.steps_to_count)
        return 0 < len(self._proven) == len(self._counts) and steps.issuperset(self._proven)

    @property
    def lacks_counts(self) -> bool:
        """Whether some step may drop rows, and the method counts none."""
        return not self.method.row_counts and any(map(is_detailed, self.steps_to_count))

    @cached_property
    def steps_to_count(self) -> dict[t.Rows, str]:
        """The steps whose sizes follow from nothing else, each after its inputs, with an output that has it."""
        outputs = {rows: name for name, path in self.paths.items() for rows in path.steps}
        wanted: dict[t.Rows, str] = {}
        with self.working():
            for rows, name in outputs.items():
                for counted in self.sizes.counts_for(rows):
                    wanted.setdefault(counted, name)
        return wanted

    def summary(self, outputs: Sequence[str]) -> str:
        """What some outputs rest on, such as "Rests on 180 of 240 rows of `visits`."; "" unless `is_told`."""
        key = tuple(outputs)
        if self.is_told and key not in self._summaries:
            self._summaries[key] = _NO_PATH
            if self.paths.keys() >= set(outputs):
                with self.working():
                    self._summaries[key] = self._summary([self.paths[name] for name in outputs])
        return self._summaries.get(key, "")

    def definition(self, outputs: Sequence[str]) -> Steps | None:
        """The steps of some outputs that are shown together; None if one of them has no path."""
        if self.paths.keys() >= set(outputs):
            with self.working():
                return self._steps_of({name: self.paths[name] for name in outputs}, is_whole=False)
        return None

    def graph(self) -> Steps | None:
        """The steps of all outputs up to their first grouping; None if they are too many for words."""
        if self.paths:
            with self.working():
                return self._steps_of(self.paths, is_whole=True)
        return None

    def lines(self) -> Iterator[str]:
        """Yields the graph as text."""
        for step in (self.graph() or Steps((), {})).steps:
            yield f"{step.number}. {step.sentence}"

    def to_json(self) -> dict[str, object]:
        """The graph with its numbers of rows."""
        graph = self.graph() or Steps((), {})
        steps = [
            {
                "number": step.number,
                "state": step.state,
                "action": step.action,
                "inputs": list(step.inputs),
                "rows": {"min": step.bounds.low, "max": step.bounds.high} if step.bounds else None,
            }
            for step in graph.steps
        ]
        return {"steps": steps, "rests_on": {name: list(bases) for name, bases in graph.bases.items()}}

    @cached_property
    def _proven(self) -> dict[t.Rows, Bounds]:
        explanation = self.explanations.get(self.method.row_counts)
        with t.limited_work(), suppress(t.NoWording):
            return proven_bounds(explanation.translation, self._counts) if explanation else {}
        return {}

    @contextmanager
    def working(self) -> Iterator[None]:
        """Ends its block once the flow as a whole has taken too much work, as that of a hostile method would."""
        with self._allowance.spending(), suppress(t.NoWording, RecursionError):
            yield

    def _shares(self, paths: Sequence[RowPath]) -> list[str]:
        """The rows behind some paths, for each set of sources."""
        sizes = self.sizes
        by_sources: dict[frozenset[str], dict[t.Rows, None]] = {}
        for base in (base for path in paths for base in path.bases):
            by_sources.setdefault(sizes.sources_of(base), {})[base] = None
        largest_first = sorted(filter(None, by_sources), key=sizes.size_of, reverse=True)
        is_combined = any(path.combines_bases for path in paths)
        return [
            self._share(sorted(sources), list(by_sources[sources]), is_combined=is_combined)
            for sources in largest_first
        ]

    def _summary(self, paths: Sequence[RowPath]) -> str:
        sizes = self.sizes
        shares = self._shares(paths)
        if not shares:
            return ""
        steps = [rows for path in paths for rows in path.steps]
        named = {name for path in paths for base in path.bases for name in sizes.sources_of(base)}
        others = [
            given_name(rows.name) for rows in steps if isinstance(rows, t.Source) and rows.name not in named
        ]
        joined = f", with {listed(first_few(list(dict.fromkeys(others)), 3))}" if others else ""
        sentences = [f"Rests on {listed(shares)}{joined}."]
        if any(path.has_further_conditions for path in paths):
            sentences.append("Its figures use only parts of those rows.")
        lossy = [rows for rows in steps if may_drop_groups(rows) and not sizes.drops_nothing(rows)]
        if any(map(sizes.bounds, lossy)):
            sentences.append("Not all groups are kept.")
        elif lossy or any(path.may_skip_groups for path in paths):
            sentences.append("Some groups may be left out.")
        return " ".join(sentences)

    def _share(self, sources: Sequence[str], bases: Sequence[t.Rows], *, is_combined: bool) -> str:
        names = listed(map(given_name, sources))
        total = self.sizes.size_of(sources)
        known = list(filter(None, map(self.sizes.bounds, bases)))
        if any(name not in self.records or self.records[name].is_padded for name in sources):
            return f"the rows of {names}, whose number is not public"
        if len(known) < len(bases):
            return f"an uncounted part of the {count_of(total, 'row')} of {names}"
        bounds = Bounds(min(own.low for own in known), max(own.high for own in known))
        if any(map(self.sizes.may_repeat, bases)):
            return f"{bounds.text} rows that may repeat some and omit others of the {total:,} of {names}"
        if bounds == (total, total):
            return f"all {count_of(total, 'row')} of {names}"
        bounds = Bounds(bounds.low, min(bounds.high, total))
        if is_combined and len(bases) > 1:
            ending = "each" if len(set(known)) == 1 else "per set"
            return f"{len(bases)} sets among the {total:,} rows of {names}, with {bounds.text} rows {ending}"
        varies = ""
        if len(bases) > 1:
            varies = ", depending on the figure" if len(set(known)) > 1 else " for each figure"
        return f"{bounds.text} of {count_of(total, 'row')} of {names}{varies}"

    def _steps_of(self, paths: Mapping[str, RowPath], *, is_whole: bool) -> Steps:
        used_rows = {term: rows for path in paths.values() for term, rows in path.used_rows.items()}
        terms = dict.fromkeys(rows for path in paths.values() for rows in path.steps)
        if is_whole:
            terms = dict.fromkeys(_with_inputs(filter(is_detailed, terms), terms))
            used_rows = {}
        visible = [rows for rows in terms if not self._is_trivial(rows)]
        numbers = {rows: number for number, rows in enumerate(visible, 1)}
        words = BriefWords(self.explanations[next(iter(paths))].glossary, numbers, used_rows)

        def number_of(rows: t.Rows | None) -> int | None:
            while rows is not None and rows not in numbers:
                rows = self.sizes.main_input(rows)
            return numbers[rows] if rows is not None else None

        def numbers_of(parts: Iterable[t.Rows]) -> tuple[int, ...]:
            return tuple(dict.fromkeys(filter(None, map(number_of, parts))))

        sources = {rows.name: rows for rows in visible if isinstance(rows, t.Source)}
        steps = []
        for rows, number in numbers.items():
            if isinstance(rows, t.Source):
                prepared = self.method.sources[rows.name].prepared
                names = self._main_input_first(rows.name, prepared.inputs) if prepared else []
                # Only an earlier step can be an input, whatever the author says.
                own = numbers_of(sources[name] for name in names if name in sources)
                inputs = tuple(earlier for earlier in own if earlier < number)
                parent = inputs[0] if inputs else None
                state: StepState = "asserted" if prepared else "committed"
                action = source_action(self.method, rows.name)
            else:
                inputs = numbers_of([used_rows[rows]] if rows in used_rows else inputs_of(rows))
                parent = number_of(used_rows.get(rows) or self.sizes.main_input(rows))
                state = "proven"
                action = words.action(rows)
            names_inputs = isinstance(rows, t.Stack) or (
                isinstance(rows, t.Joined) and not only_adds_columns(rows)
            )
            bounds = self.sizes.bounds(rows)
            steps.append(
                FlowStep(number, state, action, parent, inputs, bounds, self._amount(rows), names_inputs)
            )
        bases = {name: numbers_of(path.bases) for name, path in paths.items()}
        if is_whole:
            return Steps(steps, bases)
        figures = [
            (column, value, self._shown_decimals(output, column))
            for output, path in paths.items()
            for column, value in path.figures
        ]
        return Steps(steps, bases, words.computation(figures))

    def _shown_decimals(self, output: str, column: str) -> int | None:
        """The most decimals that a format shows of a column. None if it is shown or written without a format."""
        decimals = []
        for result in self._results_by_output.get(output, ()):
            for part in result.parts:
                if isinstance(part, TablePart) and part.output == output:
                    decimals.append(column_decimals(part, column))
                elif isinstance(part, ValuePart) and (result.values, part.column) == (output, column):
                    decimals.append(decimals_of(part.spec))
        known = [number for number in decimals if number is not None]
        return max(known) if known and len(known) == len(decimals) else None

    @cached_property
    def _results_by_output(self) -> dict[str, list[ShownResult]]:
        results: dict[str, list[ShownResult]] = {}
        for result in self.method.notebook.results() if self.method.notebook else ():
            for output in result.outputs:
                results.setdefault(output, []).append(result)
        return results

    def _main_input_first(self, prepared: str, inputs: Sequence[str]) -> list[str]:
        """Prepared rows most likely continue an input of their own size, or else the largest one."""
        sizes = {name: self.sizes.size_of([name]) for name in (prepared, *inputs)}
        return sorted(inputs, key=lambda name: (sizes[name] != sizes[prepared], -sizes[name]))

    def _is_trivial(self, rows: t.Rows) -> bool:
        """Whether a step only looks for missing values, and is known to find none."""
        return (
            isinstance(rows, t.Filtered)
            and bool(required_values(rows.test))
            and self.sizes.drops_nothing(rows)
        )

    def _amount(self, rows: t.Rows) -> str:
        bounds = self.sizes.bounds(rows)
        if bounds is None:
            is_expected = self.method.row_counts and (is_detailed(rows) or may_drop_groups(rows))
            return "not counted" if is_expected else ""
        noun = noun_for(rows)
        amount = count_of(bounds.low, noun) if bounds.is_exact else f"{bounds.text} {noun}s"
        parent = self.sizes.main_input(rows) if isinstance(rows, t.Subset) else None
        before = self.sizes.bounds(parent) if parent else None
        matched = self.sizes.matched(rows)
        if matched and (partnered := self.sizes.bounds(matched)) and partnered != bounds:
            return f"{amount}, made from the {partnered.text} that have a partner"
        if not (before and before.is_exact) or bounds == before:
            return amount
        if bounds.is_exact:
            change = bounds.low - before.low
            return f"{amount}, {abs(change):,} {'more' if change > 0 else 'fewer'}"
        if bounds.high == before.high and bounds.low:
            return f"fewer than {bounds.high - bounds.low + 1:,} {noun}s were dropped"
        return amount


def source_action(method: Method, name: str) -> str:
    """Where a source comes from, with the reading options that can drop rows or change values, as a filter can."""
    source = method.sources[name]
    if step := source.prepared:
        return f"Took {given_name(name)}, which the author says that cell {step.cell}, line {step.line} made"
    reading = source.reading
    options = []
    if reading and not reading.is_by_headings:
        changing = (key for key in reading.options if key in reading.changing_options or "skip" in key)
        texts = {key: f"{key}={reading.options[key]}" for key in changing}
        options = [f"{OPTIONS[key]}: {identifier(_shortened(text))}" for key, text in texts.items()]
    if not options:
        return f"Took {given_name(name)}"
    return f"Took {given_name(name)}, which was read with {'; '.join(options)}"


def _shortened(text: str) -> str:
    return text if len(text) <= _MAX_OPTION_LENGTH else f"{text[:_MAX_OPTION_LENGTH]}…"


def _with_inputs(wanted: Iterable[t.Rows], steps: Iterable[t.Rows]) -> list[t.Rows]:
    """The wanted steps and all that they use, in the order of `steps`."""
    needed = set(t.reachable(wanted))
    return [rows for rows in steps if rows in needed]
