"""Tries a method on a custodian's tables before they are signed."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, replace

from zkp_nb._core import Srs
from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, SetupError, StatementError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import narrowed, outputs_by_result
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.output_rules.rule import OutputRuleError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import has_checks
from zkp_nb.formats.plan.expressions import TRUE
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.evaluation.plans import ConditionFailed, Tables, bind_frames, evaluate_plan
from zkp_nb.srs import check_grid, check_mixed_sizes, chosen, current_srs, override, table_depth, usable_rows
from zkp_nb.stories.custody.inspection import UnmetConditions, Violation
from zkp_nb.stories.methods.assembly.output_rules import check_rule, check_together
from zkp_nb.stories.methods.checks.review.enclosures import enclosure_findings
from zkp_nb.stories.methods.checks.review.reviewing import Review, Reviewer, people_in, traced_evaluation
from zkp_nb.stories.methods.checks.sizing.evaluated import proof_sizes
from zkp_nb.stories.methods.evaluation.doubtful import DoubtfulOutput
from zkp_nb.stories.methods.evaluation.outputs import Evaluated, hides_groups
from zkp_nb.table.padding import bucket_of, pad
from zkp_nb.util.reasons import Reason, as_reason
from zkp_nb.util.shared_work import shared_by, sharing_work
from zkp_nb.verification.standard.recognition import recognise


@dataclass
class Trial:
    """One evaluation of a method on the tables of a handover.

    Attributes:
        earlier: sources that are signed already. A join or a union with them may need a larger setup.
        pads: the sources get padding, which counts towards that size.
        optional: the results whose failure does not refuse the others.
        review, violations: set by `run`. The latter are the unmet conditions of optional results.
    """

    method: Method
    earlier: Mapping[str, object] = field(default_factory=dict)
    pads: bool = False
    person: str | Iterable[str] = ()
    optional: Collection[str] = ()
    review: Review = field(default_factory=Review, init=False)
    violations: list[Violation] = field(default_factory=list, init=False)
    _tables: Tables = field(default_factory=dict, init=False)
    _doubts: dict[str, DoubtfulOutput] = field(default_factory=dict, init=False)
    _oversized: dict[str, SetupError] = field(default_factory=dict, init=False)

    @sharing_work()
    def run(self, frames: Mapping[str, object]) -> list[str]:
        """Checks the size of the setup, and the conditions that these sources decide. Returns notes on what is left.

        Raises:
            MethodError, SetupError: a run on them would fail.
        """
        method = self.method
        if self.pads and method.row_counts:
            raise MethodError(
                "The agreement publishes row counts, which would undo the padding of your tables.",
                todo="Ask for an agreement without --row-counts, or set ZKP_NB_PUBLISH=rows.",
            )
        plain = bind_frames({**self.earlier, **frames})
        tables = _padded(plain) if self.pads else plain
        self._tables = {name: tables[name] for name in frames}
        _check_setup(max(bound.table.n_rows for bound in self._tables.values()))
        outputs = [name for name, template in method.outputs.items() if frames.keys() & template.sources]
        reviewer = Reviewer(traced_evaluation(method, tables), outputs, people_in(method, plain, self.person))

        required = narrowed(method, dict.fromkeys(self.optional, "condition")).outputs
        notes: list[str] = []
        failures: dict[str, ZkpError] = {}
        for name in outputs:
            if isinstance(doubt := reviewer.errors.get(name), DoubtfulOutput):
                self._doubts[name] = doubt
                if name in required:
                    del reviewer.errors[name]
            try:
                notes += self._check_output(name, reviewer, tables)
            except (MethodError, StatementError, OutputRuleError) as error:
                failures[name] = error
            except SetupError as error:
                if name in required:
                    raise
                self._oversized[name] = error
        for name, failure in failures.items():
            # An `assert` is a condition of every result.
            if name in required or len(failures) == len(outputs):
                raise _refusal(method, name, failure, frames) from None
        if failures:
            refusal = _refusal(method, *next(iter(failures.items())), frames)
            self.violations = [*refusal.violations] if isinstance(refusal, UnmetConditions) else []
        if not self.optional:
            check_rule(method, self._tables)
        reviewer.errors |= failures
        review = reviewer.review()
        # Only here did someone else pick the constants of a proof that is fitted to the data.
        enclosures = enclosure_findings(method, reviewer.evaluated)
        self.review = replace(review, findings=(*review.findings, *enclosures))
        return [*dict.fromkeys(notes)]

    def doubt_warnings(self, left_out: Collection[str]) -> list[str]:
        """For the doubtful outputs that are published all the same, as an earlier statement may have decided."""
        published = narrowed(self.method, dict.fromkeys(left_out, "condition")).outputs
        return [doubt.warning(name) for name, doubt in self._doubts.items() if name in published]

    def check_published(self, published: Method) -> None:
        """Raises `ZkpError` unless the results that are not left out fit the setup, and meet the rule together."""
        for result, outputs in outputs_by_result(published).items():
            if error := next(filter(None, map(self._oversized.get, outputs)), None):
                raise SetupError(error.what, why=error.why, todo=f"{error.todo} Or add --leave-out {result}.")
        if self.optional and published.rule and published.sources.keys() <= self._tables.keys():
            check_together(published, self._tables)

    def _check_output(self, name: str, reviewer: Reviewer, tables: Tables) -> Iterator[str]:
        """Raises if the tables of this handover are at fault. Yields a note if others may be."""
        template = self.method.outputs[name]
        if name in reviewer.evaluated:
            _check_evaluated_size(self.method, reviewer.evaluated[name], tables)
        error = reviewer.errors.get(name)
        if isinstance(error, DoubtfulOutput):  # The review leaves it out.
            return
        if {*template.sources} <= self._tables.keys():
            if error:
                raise error
            if self.optional:
                check_rule(self.method.model_copy(update={"outputs": {name: template}}), self._tables)
        elif name not in reviewer.evaluated:
            _check_own_steps(self.method, template, self._tables)
            if error:  # The custodian may be about to replace the earlier table.
                cause = error.describe(template) if isinstance(error, ConditionFailed) else error.what
                yield f"With the tables that you signed earlier, the run will fail for {fence(name)}. {cause}"
            else:
                missing = listed(fence(source) for source in template.sources if source not in tables)
                yield f"The setup's size and any conditions also depend on {missing}, so they are checked later."


def _refusal(method: Method, name: str, error: ZkpError, frames: Mapping[str, object]) -> ZkpError:
    """The failure of an output, with the cells at fault."""
    # Only a failure needs these.
    from zkp_nb.stories.custody.violations.listing import find_violations
    from zkp_nb.stories.custody.violations.unprovable import unprovable_rows

    template = method.outputs[name]
    if isinstance(error, ConditionFailed):
        sentence = (
            f"The data do not meet a condition of the method for {fence(name)}. {error.describe(template)}"
        )
        violations = find_violations(method, bind_frames(frames)) or [Violation(sentence, ())]
        return UnmetConditions(violations, _condition_advice(method, name))
    if not isinstance(error, StatementError):
        return error
    # The inspection lists all infinite numbers itself.
    code = as_reason(error.why).code
    if code != "infinite-value" and (violations := unprovable_rows(template, frames, error)):
        return UnmetConditions(violations, _condition_advice(method, name))
    return MethodError(
        f"{fence(name)} cannot be proven on these data, so nothing is signed.",
        why=Reason(f"{error.what} {error.why}".strip(), code=code or as_reason(error.what).code),
        todo=error.todo or "Agree on another method.",
    )


def _condition_advice(method: Method, output: str) -> str:
    results = method.notebook.results() if method.notebook else ()
    if options := [f"--without {result.name}" for result in results if output in result.outputs]:
        return (
            "Correct the data, or ask for a new agreement: "
            f"from dummy data that have this case too, or with {' '.join(options)}."
        )
    if (standard := recognise(method)) is None:
        return "Correct the data, or agree on a method that handles this case."
    settings = " ".join(f"{name}: {value}." for name, value, _ in standard.rows() if value != "not given")
    return f"Correct the data, or agree on other settings than these. {settings}"


def _padded(plain: Tables) -> Tables:
    """The tables as they will be committed."""
    tables = {}
    for name, bound in plain.items():
        table = pad(bound.table, bucket_of(bound.table.n_rows, usable_rows(_setup_in_use())))
        record = uncommitted(table, name).record.model_copy(update={"version": 6})  # that of padded records
        tables[name] = BoundTable(record.id, record, table)
    return tables


def _check_evaluated_size(method: Method, evaluated: Evaluated, tables: Tables) -> None:
    plan = evaluated.result.plan
    assert plan
    try:
        _check_sizes(plan, proof_sizes(method, evaluated, tables), tables)
    except SetupError, StatementError:
        # Its tables may be too large only together with those of other outputs.
        _check_plan(method, plan, tables)


def _check_plan(method: Method, plan: op.Project, tables: Tables) -> None:
    result = evaluate_plan(plan, tables, hides_groups=hides_groups(method, tables), runs_deferred=True)
    _check_sizes(plan, result.sizes, tables)


def _check_sizes(plan: op.Project, sizes: frozenset[int], tables: Tables) -> None:
    _check_setup(max(sizes))
    source_sizes = {tables[name].table.n_rows for name in op.tables_of(plan)}
    check_mixed_sizes(_setup_in_use(), sizes | source_sizes)


@shared_by(lambda: (chosen(), override()))
def _setup_in_use() -> Srs:
    """Loading it takes longer than evaluating an output."""
    return current_srs()


def _check_setup(rows: int) -> None:
    depth, setup = table_depth(rows), _setup_in_use()
    try:
        check_grid(setup, depth, Extent(depth, rows).lanes)
    except SetupError as error:
        raise SetupError(
            f"On these data, the method needs a setup for {rows:,} rows, so nothing is signed.",
            why=error.what,
            todo=f"Ask for a new agreement from `zkp agree --rows N`, made with dummy data that resemble yours. N is "
            f"the size of your largest table, or up to {rows} if that was agreed already. "
            f"Without an agreement, both parties must "
            f"run `zkp setup public --rows {rows}`, or use a ceremony of that size.",
        ) from None


def _check_own_steps(method: Method, template: Template, tables: Tables) -> None:
    for step in dict.fromkeys(_largest_steps_over(template, tables)):
        # The whole plan may be provable where a part alone is not.
        with suppress(StatementError):
            rows = op.Project(input=step, columns=(op.Named(name="row", expr=TRUE),))
            _check_plan(method, rows, tables)


def _largest_steps_over(template: Template, tables: Tables) -> Iterator[op.Plan]:
    """Those with conditions that need no other table, and no category that is still to be filled in."""
    pending: list[op.Plan] = [template.plan]
    for step in pending:
        expressions = repr([[*op.expressions_of(operator)] for operator in op.operators_of(step)])
        has_categories = any(repr(rule.token)[1:-1] in expressions for rule in template.categories)
        if has_categories or not {*op.tables_of(step)} <= tables.keys():
            pending += [parent for parent in op.inputs_of(step) if parent not in pending]
        elif has_checks(step):
            yield step
