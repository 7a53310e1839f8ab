"""Tries a method on a custodian's tables before they are signed."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import cast

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.programs.program import Extent
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, SetupError, StatementError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import has_checks
from zkp_nb.formats.plan.expressions import TRUE
from zkp_nb.methods.evaluation import (
    ConditionFailed,
    Result,
    Tables,
    bind_frames,
    evaluate_plan,
    instantiate,
)
from zkp_nb.methods.output_rules import check_rule
from zkp_nb.parties.custody.inspection import UnmetConditions, Violation
from zkp_nb.parties.custody.preview import CountedResult
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.disclosure.small_cells import with_supports
from zkp_nb.srs import check_grid, check_mixed_sizes, current_srs, table_depth, usable_rows
from zkp_nb.table.padding import bucket_of, pad
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.standard.recognition import recognise


@sharing_work()
def check_sources(
    method: Method,
    frames: Mapping[str, object],
    earlier: Mapping[str, object],
    pads: bool = False,
    *,
    results: dict[str, CountedResult] | None = None,
) -> list[str]:
    """Checks the size of the setup, and the conditions that these sources decide. Returns notes on what is left.

    Args:
        earlier: sources that are signed already. A join or a union with them may need a larger setup.
        pads: the sources get padding, which counts towards that size.
        results: if given, it gets the outputs that these sources decide, for a preview.

    Raises:
        MethodError, SetupError: a run on them would fail.
    """
    tables, notes = _bind(frames, pads), []
    _check_setup(max(bound.table.n_rows for bound in tables.values()))
    together = _bind({**earlier, **frames}, pads) if earlier else tables
    for name, template in method.outputs.items():
        others = [source for source in template.sources if source not in tables]
        try:
            if not others:
                _check_output(method, name, tables, results)
            elif len(others) < len(template.sources):
                _check_own_steps(method, template, tables)
                notes += _check_with_earlier(method, name, together, results)
        except ConditionFailed as error:
            from zkp_nb.parties.custody.violations.listing import find_violations  # Only a refusal needs it.

            sentence = f"The data do not meet a condition of the method for {fence(name)}. {error.describe(template)}"
            violations = find_violations(method, bind_frames(frames)) or [Violation(sentence, ())]
            raise UnmetConditions(violations, _condition_advice(method, name)) from None
        except StatementError as error:
            from zkp_nb.parties.custody.violations.unprovable import (
                unprovable_rows,
            )  # Only a refusal needs it.

            # The inspection lists all infinite numbers itself.
            if "infinite" not in error.why and (violations := unprovable_rows(template, frames, error)):
                raise UnmetConditions(violations, _condition_advice(method, name)) from None
            raise MethodError(
                f"{fence(name)} cannot be proven on these data, so nothing is signed.",
                why=f"{error.what} {error.why}".strip(),
                todo=error.todo or "Agree on another method.",
            ) from None
    check_rule(method, tables)
    return [*dict.fromkeys(notes)]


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


def _bind(frames: Mapping[str, object], pads: bool) -> Tables:
    """The frames as they will be committed."""
    tables = bind_frames(frames)
    for name, bound in tables.items() if pads else ():
        table = pad(bound.table, bucket_of(bound.table.n_rows, usable_rows(current_srs())))
        record = uncommitted(table, name).record.model_copy(update={"version": 6})  # that of padded records
        tables[name] = BoundTable(record.id, record, table)
    return tables


def _check_with_earlier(
    method: Method, name: str, tables: Tables, results: dict[str, CountedResult] | None
) -> list[str]:
    """A failed condition is only a note here, since the custodian may be about to replace the earlier table."""
    template = method.outputs[name]
    if missing := [fence(source) for source in template.sources if source not in tables]:
        return [
            f"The setup's size and any conditions also depend on {listed(missing)}, so they are checked later."
        ]
    try:
        _check_output(method, name, tables, results)
    except (ConditionFailed, StatementError) as error:
        cause = error.describe(template) if isinstance(error, ConditionFailed) else error.what
        return [f"With the tables that you signed earlier, the run will fail for {fence(name)}. {cause}"]
    return []


def _check_output(
    method: Method, name: str, tables: Tables, results: dict[str, CountedResult] | None
) -> None:
    plan = instantiate(method.outputs[name], tables)
    if results is None:
        _check_plan(method, plan, tables)
        return
    # One evaluation gives the figures and the rows behind them. If it fails, the plan alone decides.
    with suppress(ConditionFailed, StatementError, SetupError, RecursionError):
        wider, positions = with_supports(plan, {name: table.data_names for name, table in tables.items()})
        results[name] = _split_supports(_check_plan(method, wider, tables), len(plan.columns), positions)
        return
    results[name] = CountedResult(_check_plan(method, plan, tables), None)


def _split_supports(result: Result, width: int, positions: Mapping[int, int]) -> CountedResult:
    supports = [
        [
            cast("int | None", row[positions[at]]) if at in positions and row[at] is not None else None
            for at in range(width)
        ]
        for row in result.cells
    ]
    own = replace(result, columns=result.columns[:width], cells=[row[:width] for row in result.cells])
    return CountedResult(own, supports)


def _check_plan(method: Method, plan: op.Project, tables: Tables) -> Result:
    withholds = bool(method.rule) or any(table.record.is_padded for table in tables.values())
    result = evaluate_plan(plan, tables, hides_groups=withholds, runs_deferred=True)
    _check_setup(result.most_rows)
    source_sizes = {tables[name].table.n_rows for name in op.tables_of(plan)}
    check_mixed_sizes(current_srs(), result.sizes | source_sizes)
    return result


def _check_setup(rows: int) -> None:
    depth, setup = table_depth(rows), current_srs()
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
