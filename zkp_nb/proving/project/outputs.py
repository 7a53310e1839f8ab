"""Proves an output as one plan over the sources, so that no intermediate table is committed."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import nullcontext, suppress
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import NamedTuple, Protocol

import pyarrow as pa

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.conditions import UnmetCondition
from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.errors import MethodError, StatementError, StatementFalse, ZkpError
from zkp_nb.formats.methods.document import Method, MethodSource, type_family
from zkp_nb.formats.methods.output_rules import guarded_output, method_overlaps
from zkp_nb.formats.methods.steps import condition_sentence, first_difference
from zkp_nb.formats.methods.template import Template, as_method_error, stated_categories
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.output_rules.ties import with_ties_by_keys
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.sharing import check_limits
from zkp_nb.formats.plan.tie_breaks import without_tie_breaks
from zkp_nb.formats.published import Rows
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.progress import Progress
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.disclosure.people import private_arguments
from zkp_nb.proving.disclosure.policy import ACCEPT_STEPS, STEPS_DISCLOSE
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.project.committed_tables import Content
from zkp_nb.proving.project.handover_terms import check_handovers
from zkp_nb.proving.project.output_rules import check_overlaps, fit_with_rule, rule_to_prove
from zkp_nb.proving.project.source_files import SIGN_FOR_METHOD
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.proving.statements.plans.distinct import distinct_values
from zkp_nb.proving.statements.plans.settings import strict_plans, withholds_choices
from zkp_nb.proving.statements.plans.strict_types import with_strict_types
from zkp_nb.receipt import Receipt
from zkp_nb.table import ColumnType, Table, from_frame
from zkp_nb.verification.agreed_setup import require_setup
from zkp_nb.verification.auditing.versions import split_version


@dataclass(frozen=True, eq=False)
class Input:
    """A table that an output may be computed from.

    Attributes:
        name: under which it is committed, unless it is already.
        content: its cells, under the column names that may be public.
    """

    name: str
    content: Content = field(repr=False)


class OutputClaim(NamedTuple):
    """That a table is the result of a method's plan, and meets an output rule if there is one.

    Attributes:
        tables: all that the plan and the guards read.
        guards: the conditions of the rule across all outputs, if this one proves them.
        rows: as they are published. They count towards the size of a receipt that several outputs share.
    """

    plan: op.Plan
    tables: Mapping[str, BoundTable]
    output: BoundTable
    rule: OutputRule | None = None
    guards: Sequence[op.Plan] = ()
    rows: Rows = ()


class Computation(Protocol):
    """The code or the query that gave an output."""

    @property
    def written(self) -> Written:
        """Its literals."""

    def inputs(self, workspace: Workspace) -> Sequence[Input]:
        """The tables that it may have read."""

    def templates(self, step: OutputStep) -> Iterator[Template]:
        """What it may compute from `step.sources`, the most likely first. Raises `StatementError` if nothing."""


class OutputStep:
    """One output. Use it inside `CommittedTables.step_scope`: nothing is logged before `prove` succeeds.

    Args:
        frame: None if `use_result` will give it.
        method: gives the sources its names.

    Attributes:
        sources: in the order of `Computation.inputs`, by their names in a plan.
    """

    def __init__(
        self, workspace: Workspace, frame: object, name: str, computation: Computation, method: Method | None,
        progress: Progress | None,
    ) -> None:  # fmt: skip
        self._workspace, self._frame, self._name = workspace, frame, name
        self._computation, self._method, self._progress = computation, method, progress
        wanted = {table: method.sources[table] for table in method.outputs[name].sources} if method else {}
        if method and method.rule:  # It is checked on all outputs together.
            wanted = {**method.sources}
        self.sources = _inputs_by_source_name(computation.inputs(workspace), wanted)
        self.schemas = {table: source.content.table.names for table, source in self.sources.items()}
        self._committed: dict[str, BoundTable] = {}
        self._values: dict[op.Project, list[Literal]] = {}
        self._contents: dict[tuple[str, ...], Content] = {}
        self._given_frame = frame
        self._is_strict = method is not None
        self._strict_plan: op.Plan | None = None
        """Fixes the types of the output."""

    @cached_property
    def _template(self) -> Template:
        return self._method.outputs[self._name] if self._method else self.find_template()

    @cached_property
    def columns(self) -> tuple[str, ...]:
        """The names of the output's columns."""
        return self._output_content({}).table.names

    @cached_property
    def strings(self) -> set[str]:
        """The strings in the output's cells."""
        columns = (column for column in self._output_content({}).table.columns if column.type.kind == "text")
        return {text for column in columns for text in column.row_texts_if_known() or () if text is not None}

    @property
    def may_publish_values(self) -> bool:
        """Whether the user accepts constants that are not written in the code."""
        return "values" in self._workspace.gate.policy.publish

    def is_output(self, source: str) -> bool:
        """Whether a source has exactly the output's columns and values."""
        return self.sources[source].content.table.digest == self._output_content({}).table.digest

    def distinct_values(self, plan: op.Project) -> list[Literal]:
        """The values of a plan's only column, ascending and without null."""
        if plan not in self._values:
            self._values[plan] = distinct_values(plan, self._commit_sources(plan))
        return self._values[plan]

    def find_template(self) -> Template:
        """The first template of the computation that gives the output.

        Raises:
            MethodError: there is none.
        """
        reasons = []
        try:
            for template in _with_open_variants(self._computation.templates(self)):
                try:
                    self._fit_plan(self._output_plan(template))
                except (StatementError, MethodError) as error:
                    reasons.append(_error_text(error))
                else:
                    return template
        except StatementError as error:
            reasons.append(_error_text(error))
        except RecursionError:
            reasons.append("It has too many operations.")
        advice = f"Nothing of it was logged. {STEPS_DISCLOSE} {ACCEPT_STEPS}"
        raise MethodError(
            f"{fence(self._name)} cannot be proven as one computation from its sources.",
            why=next(iter(reasons), ""),
            todo=advice if self._workspace.gate.policy.outputs_only else "",
        )

    def prove(
        self,
        check: Callable[[DatasetRecord, Table], None] | None = None,
        rule: OutputRule | None = None,
        proven: dict[object, Receipt] | None = None,
        on_statement: Callable[[Statement], None] = lambda _: None,
    ) -> Receipt:
        """Proves the frame by the method's plan, or else by the computation's own, and logs it with its sources.

        A result that the method itself has computed takes `claim_result` and `prove_fitted` instead.

        Args:
            check: gets the output before anything is proven or logged, and may refuse it.
            rule: is proven as well, or else `OutputRuleError` is raised.
            proven: the receipts of a run so far, which are reused and added to.
            on_statement: is called before the engine starts, and may start work beside it.

        Raises:
            MethodError: the output is not its result, or it would disclose a private value.
        """
        rule = rule_to_prove(self._method, rule)
        with strict_plans() if self._is_strict else nullcontext():
            return self.prove_fitted(self._fit_template(self._template, rule), check, proven, on_statement)

    def agreed_sources(self) -> dict[str, BoundTable]:
        """The committed sources of the method's output."""
        assert self._method
        self._check_adopted_sources(self._method, self._template)
        return {
            name: table for plan in self._template.plans for name, table in self._commit_sources(plan).items()
        }

    def commit_result(self, plan: op.Project, result: pa.Table) -> BoundTable:
        """Commits the result of the method's plan on `agreed_sources`. It must be proven in the same `step_scope`."""
        self.use_result(result)
        self._strict_plan = plan
        categories = stated_categories(plan)
        for rule in self._template.categories:
            self._values[rule.rows] = rule.sorted_literals(categories[rule.name])
        tables = self._commit_sources(plan)
        self._refuse_private_categories(self._template, Planned(plan, tables))
        record = self._workspace.commit_with_step(
            self._output_content(tables), self._name, None, self._progress
        )
        return self._workspace.tables.bound_table(record.id)

    def claim_result(self, rule: OutputRule | None) -> OutputClaim:
        """Returns the claim about the table of `use_result`, which is not committed yet. Raises as `prove`."""
        rule = rule_to_prove(self._method, rule)
        try:
            plan = self._output_plan(self._template)
        except (StatementError, MethodError) as error:
            raise self.unprovable_error(error) from None
        self._strict_plan, self._contents = plan, {}
        self._refuse_private_categories(self._template, Planned(plan, self._commit_sources(plan)))
        guards = self._guards_across_outputs()
        tables = self._commit_sources(with_guards(plan, guards) if guards else plan)
        return OutputClaim(
            plan, tables, uncommitted(self._output_content(tables).table, self._name), rule, guards
        )

    def unprovable_error(self, error: ZkpError) -> ZkpError:
        """Returns the error for the method's own result, given why that has no circuit."""
        if isinstance(error, UnmetCondition):
            return self._method_mismatch_error(self._template, error)
        if not isinstance(error, StatementError | MethodError):
            return error
        return MethodError(
            f"The method's result for {fence(self._name)} cannot be proven on these data.",
            why=error.what,
            todo=error.todo,
        )

    def prove_fitted(
        self,
        planned: Planned,
        check: Callable[[DatasetRecord, Table], None] | None,
        proven: dict[object, Receipt] | None,
        on_statement: Callable[[Statement], None],
    ) -> Receipt:
        """Commits the output, and proves a plan that gives it. The other arguments are those of `prove`."""
        self._refuse_leaking_choices(planned)
        workspace = self._workspace
        if self._strict_plan:  # Its exact values may differ from the frame's in float rounding.
            workspace.tables.share_name(self._name, self._given_frame, self._output_content(planned.tables))
        record = workspace.commit_with_step(
            self._output_content(planned.tables), self._name, None, self._progress
        )
        if check:
            check(record, self._output_content(planned.tables).table)
        proven = {} if proven is None else proven
        claim = (planned.plan, record.id, *(table.dataset_id for table in planned.tables.values()))
        if claim in proven:
            on_statement(proven[claim].results.statements[-1])
            return proven[claim]
        statement = self.statement_of(planned, record)
        on_statement(statement)
        with workspace.gate.releasing():
            receipt = proven[claim] = workspace.recorder.prove(statement, self._progress)
        return receipt

    def _fit_template(self, template: Template, rule: OutputRule | None) -> Planned:
        if self._method:
            self._check_adopted_sources(self._method, template)
        try:
            plan = self._output_plan(template)
            if self._is_strict and self._strict_plan is None:
                self._strict_plan, self._contents = plan, {}
            planned = self._fit_plan(plan)
        except (StatementError, MethodError) as error:
            raise self._method_mismatch_error(template, error) from None
        self._refuse_private_categories(template, planned)
        self._refuse_private_arguments(planned)
        return self._fit_with_rule(planned, rule, self._guards_across_outputs()) if rule else planned

    def statement_of(self, planned: Planned, output: DatasetRecord) -> Statement:
        """States that the output is the plan's result, and commits the witness tables."""
        parents = [table.dataset_id for table in planned.tables.values()]
        subject = self._workspace.bind_with_parents(output.id, parents, self._frame)
        return self._workspace.gate.state_plan(planned, subject, self._computation.written)

    def agreed_plan(self, columns: Sequence[str]) -> tuple[op.Project, Mapping[str, BoundTable]]:
        """The method's plan for these sources, and their tables. `columns` are as in `Template.instance`."""
        assert self._method
        template = self._method.outputs[self._name]
        self._check_adopted_sources(self._method, template)
        try:
            plan = template.instance(self._category_values(template), columns)
        except UnmetCondition as error:
            raise self._method_mismatch_error(template, error) from None
        return plan, self._commit_sources(plan)

    def own_plan(self) -> tuple[op.Project, Mapping[str, BoundTable]]:
        """The plan of the computation, and its tables. Raises as `find_template`."""
        plan = self._output_plan(self._template)
        return plan, self._commit_sources(plan)

    def try_strict(self, frame: object) -> bool:
        """Goes on with this frame as the output of a strict proof of `own_plan`, if there is one."""
        (plan, _), before = self.own_plan(), (self._frame, self._contents)
        self._frame, self._contents, self._strict_plan = frame, {}, plan
        try:
            with strict_plans():
                self._refuse_leaking_choices(self._fit_plan(plan))
        except StatementError, MethodError:
            (self._frame, self._contents), self._strict_plan = before, None
        else:
            self._is_strict = True
        return self._is_strict

    def use_result(self, result: pa.Table) -> None:
        """Goes on with the result of `agreed_plan` as the output."""
        self._frame, self._contents = result, {}
        self.columns = tuple(result.column_names)

    def difference_error(self, why: str) -> MethodError:
        """The error for a frame that is not the method's result. Traced code adds its first step that differs."""
        with suppress(ZkpError):
            if self._method and any(
                steps := first_difference(self._method.outputs[self._name].plan, self.find_template().plan)
            ):
                why += " The first step that differs is agreed as: {} The code has: {}".format(*steps)
        return MethodError(
            f"{fence(self._name)} is not what the method gives on these data.",
            why=why,
            todo="Run `zkp run --method FILE` without a script, or agree on a new method.",
        )

    def _check_adopted_sources(self, method: Method, template: Template) -> None:
        """Refuses a source that the audit would refuse."""
        adopted = self._workspace.tables.adopted()
        for name in template.sources:
            content = self.sources[name].content
            signed = [known.record for known in content.known if known.is_adopted]
            if method.rule and signed and not any(record.is_padded for record in signed):
                raise MethodError(
                    f"{fence(name)} was signed with its exact row count, which the output rule hides.",
                    todo=SIGN_FOR_METHOD,
                )
            table = content.lookalike[1] if content.lookalike else content.table
            is_adopted = any(known.record.id in adopted.names for known in content.known)
            if not is_adopted and (difference := adopted.difference_from(name, table)):
                raise MethodError(f"The code read another table as {fence(name)}.", why=difference)
            if content.known and (signed_as := adopted.names.get(content.known[0].record.id)):
                if not method.sources[name].accepts_reading(content.known[0].record.reading):
                    raise MethodError(
                        f"{fence(signed_as)} was not read as the method says.", todo=SIGN_FOR_METHOD
                    )
                kinds = {column.name: column.type.kind for column in content.table.columns}
                if unmet := method.sources[name].unmet_columns(kinds):
                    column, family = min(unmet)
                    raise MethodError(
                        f"The method reads {quoted(column)} as {family}, and {fence(signed_as)} was signed with "
                        f"it as {type_family(kinds[column])}.",
                        todo="Ask the custodian to run `zkp handover FILE --method METHOD`, and adopt it again.",
                    )
        # The sources of the other outputs must cover the same organisation and period.
        records: dict[str, DatasetRecord | None] = {
            name: table.record for name in method.sources for table in adopted.named(name)[:1]
        }
        for name in (name for name in method.sources if name in self.sources):
            records[name] = next((known.record for known in self._with_reading(name).known), None)
        check_handovers(method, records, self._workspace.recorder.endorser)
        for record in filter(None, records.values()):
            require_setup(method, self._workspace.recorder.verification_key(record.srs_id))

    def _with_reading(self, name: str) -> Content:
        """A source that no custodian signed is committed as one that was read for the method, if that matters."""
        content, source = self.sources[name].content, self._method.sources.get(name) if self._method else None
        if source is None or any(known.is_adopted for known in content.known):
            return content
        label = source.reading.label if source.reading and source.reading.changing_options else ""
        known = [known for known in content.known if source.accepts_reading(known.record.reading)]
        return replace(content, known=known, reading=label)

    def _commit_sources(self, plan: op.Plan) -> dict[str, BoundTable]:
        for name in sorted({*op.tables_of(plan)} - self._committed.keys()):
            content = self._workspace.tables.apply_padding_policy(self._with_reading(name))
            # A table that a custodian signed keeps its record, whatever it is called here.
            record = self._workspace.commit_with_step(
                content, None if content.known else name, None, self._progress
            )
            table = self._workspace.tables.bound_table(record.id)
            # A method of version 1 is not strict, and must keep its circuits too.
            self._committed[name] = replace(table, newest_format=0) if self._method else table
        return {name: self._committed[name] for name in op.tables_of(plan)}

    def _output_content(self, tables: Mapping[str, BoundTable]) -> Content:
        """The output, typed like its sources. It is published, so no column name is hidden."""
        parents = tuple(table.dataset_id for table in tables.values())
        if parents not in self._contents:
            content = self._workspace.tables.read(self._frame, sources=parents)
            if withholds_choices():
                content = replace(content, table=_with_public_types(self._frame, tables.values()))
            if self._strict_plan:
                typed = with_strict_types(
                    content.table, self._strict_plan, self._commit_sources(self._strict_plan)
                )
                known = [known for known in content.known if _has_types_of(known.record, typed)]
                content = replace(content, table=typed, known=known)
            names = content.table.names
            same = [it for it in content.known if tuple(column.name for column in it.record.columns) == names]
            self._contents[parents] = replace(content, known=[it for it in same if it.has_name(self._name)])
        return self._contents[parents]

    def _category_values(self, template: Template) -> dict[str, list[str]]:
        categories = {
            rule.name: [it.value for it in self.distinct_values(rule.rows)] for rule in template.categories
        }
        for rule in template.categories:
            if rule.values is not None and {*rule.values} != {*categories[rule.name]}:
                raise MethodError(
                    f"The data do not have exactly the categories of {rule.name} that the method lists.",
                    todo="Correct the data, or make the method from dummy data with these categories.",
                )
        return categories

    def _output_plan(self, template: Template) -> op.Project:
        plan = template.instance(self._category_values(template), self.columns)
        if op.names_of(plan, self.schemas) != self.columns:
            expected = listed(quoted(column.name) for column in template.plan.columns)
            raise MethodError(f"Its columns are not {expected}.")
        return plan

    def _fit_plan(self, plan: op.Plan) -> Planned:
        with as_method_error():
            check_limits(plan)  # Before the sources are committed, which takes long.
        sources = self._commit_sources(plan)
        return fit_plan(plan, sources, self._output_content(sources).table)

    def _fit_with_rule(self, planned: Planned, rule: OutputRule, guards: Sequence[op.Plan]) -> Planned:
        plan = planned.plan
        schemas = {name: table.data_names for name, table in planned.tables.items()}
        if not self._method and with_ties_by_keys(plan, schemas) != plan:
            plan = without_tie_breaks(plan)  # The rule would refuse the code's own order of ties.
        return fit_with_rule(
            plan, rule, schemas, self._name, lambda own: self._fit_plan(with_guards(own, guards))
        )

    def _guards_across_outputs(self) -> list[op.Plan]:
        """One output proves them. All evaluate them, so that none is logged if they fail."""
        if not (method := self._method) or not method.rule:
            return []
        for template in method.outputs.values():
            self._check_adopted_sources(method, template)
        categories = {name: self._category_values(template) for name, template in method.outputs.items()}
        overlaps = method_overlaps(method, categories)
        for overlap in overlaps:
            check_overlaps([overlap], self._commit_sources(overlap.guard))
        return [overlap.guard for overlap in overlaps] if self._name == guarded_output(method) else []

    def _method_mismatch_error(self, agreed: Template, error: ZkpError) -> MethodError:
        if isinstance(error, UnmetCondition):
            return unmet_condition_error(
                self._name, condition_sentence(agreed, error.condition) or error.what
            )
        return self.difference_error(_error_text(error))

    def _refuse_leaking_choices(self, planned: Planned) -> None:
        if withholds_choices():
            self.refuse_deviations(planned.evaluate(self._output_content(planned.tables).table).deviations)

    def refuse_deviations(self, deviations: Sequence[str]) -> None:
        """Refuses a proof whose choices were to be withheld, but reveal these properties of the data."""
        if deviations and "properties" not in self._workspace.gate.policy.publish:
            raise MethodError(
                f"The proof of {fence(self._name)} would disclose more than the table does.",
                why=f"It would tell that {'; '.join(deviations)}.",
                todo="Change the data or the code so that this no longer holds, "
                'or accept it with ZKP_NB_PUBLISH=properties, or publish=["properties"].',
            )

    def _refuse_private_arguments(self, planned: Planned) -> None:
        """An output is proven in one exact step, which cannot hide a key from the command line."""
        gate, written = self._workspace.gate, self._computation.written
        if self._method or "values" in gate.policy.publish or not written.arguments:
            return
        if private_arguments(planned.plan, gate.screen(written, [*planned.tables.values()])):
            raise MethodError(
                f"The proof of {fence(self._name)} would publish an argument that it looks for in a column, "
                "and that may be somebody's key.",
                todo="Drop those rows in an earlier script. To publish the value, write it in the code, "
                "or set ZKP_NB_PUBLISH=values.",
            )

    def _refuse_private_categories(self, template: Template, planned: Planned) -> None:
        """Refuses a rare category that the plan would name although the output does not."""
        gate, written = self._workspace.gate, self._computation.written
        private = gate.private_literals(planned, written, computed=True, codes=(), places=())
        for rule in template.categories:
            values = self.distinct_values(rule.rows)
            if any(rule.token in column.name for column in template.plan.columns):
                values = values[: rule.drop_first]
            is_agreed = self._method is not None and rule.values is not None
            if not is_agreed and any(
                value in private and value.value not in self.columns for value in values
            ):
                raise MethodError(
                    f"The proof of {fence(self._name)} would name a rare value of {rule.name} that the table lacks.",
                    todo="Use a group-by in place of the pivot, or accept that with ZKP_NB_PUBLISH=values.",
                )


def _with_open_variants(templates: Iterable[Template]) -> Iterator[Template]:
    """Yields each template, and then with its ties open, for code that has ordered them otherwise than a method."""
    for template in templates:
        yield template
        if (plan := without_tie_breaks(template.plan)) != template.plan:
            yield template.model_copy(update={"plan": plan})


def unmet_condition_error(output: str, condition: str) -> MethodError:
    """The error for data on which an output has no result."""
    return MethodError(
        f"The data do not meet a condition of the method for {fence(output)}.",
        why=condition,
        todo="Correct the data, or agree on a method that handles this case.",
    )


def fit_plan(plan: op.Plan, sources: Mapping[str, BoundTable], output: Table) -> Planned:
    """Checks that a table can be proven as the result of a plan, or raises `StatementError` or `MethodError`."""
    with as_method_error():
        check_limits(plan)
    planned, sort = Planned(plan, sources), top_sort(plan)
    evaluation = planned.evaluate(output)
    if evaluation.fields["ordered_by"] < (len(sort.keys) if sort else 0):
        raise MethodError(
            "The order of its rows cannot be proven.", todo="Sort it by numbers or short strings."
        )
    return planned


def _has_types_of(record: DatasetRecord, table: Table) -> bool:
    return [column.type for column in record.columns] == [column.type.to_json() for column in table.columns]


def _with_public_types(frame: object, sources: Iterable[BoundTable]) -> Table:
    """A frame in types that follow from its own values and the sources' records, and from no cell of a source."""
    columns = (column for source in sources for column in source.table.columns)
    strings = {column.name: column.type for column in columns if column.type.kind == "text"}
    table = from_frame(frame)
    widest = max(strings.values(), key=lambda type_: type_.words, default=ColumnType.packed(1))
    return table.aligned(
        {name: strings.get(name, widest) for name, type_ in table.types().items() if type_.kind == "text"}
    )


def _inputs_by_source_name(inputs: Sequence[Input], wanted: Mapping[str, MethodSource]) -> dict[str, Input]:
    """Names the inputs as a method does: the one of that name, or else the only one that has the columns."""
    names = {
        table: split_version(table.content.known[0].record.name)[0] if table.content.known else table.name
        for table in inputs
    }
    chosen: dict[Input, str] = {}
    for name, source in wanted.items():
        free = [
            table
            for table in inputs
            if table not in chosen and (names[table] == name or names[table] not in wanted)
        ]
        fitting = [table for table in free if source.columns.keys() <= {*table.content.table.names}]
        matches = [table for table in fitting if name in (names[table], table.name)][-1:] or fitting
        if len(matches) != 1:
            raise MethodError(
                f"{'Several tables' if matches else 'No table'} that the code read can be the source {fence(name)}.",
                why=f"It needs the columns {listed(map(quoted, source.columns))}.",
                todo=f"Read it from a file that is called {name}, or commit it under that name.",
            )
        chosen[matches[0]] = name
    for table in (table for table in inputs if table not in chosen):
        is_taken = names[table] in chosen.values()
        chosen[table] = f"{names[table]} {len(chosen) + 1}" if is_taken else names[table]
    return {chosen[table]: table for table in inputs}


def _error_text(error: ZkpError) -> str:
    if isinstance(error, StatementFalse) and not isinstance(error, UnmetCondition):
        return "Its values are not those that the steps give from the sources."
    return f"{error.what} {error.todo}".strip()
