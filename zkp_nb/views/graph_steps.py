"""What the graph shows of a statement: its labels, and the verifier's data flow between columns."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from itertools import chain
from typing import TYPE_CHECKING

from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.formats.plan.shuffles import without_class_sizes
from zkp_nb.verification.actions.labels import NOT_PROVEN, column_sentences, step_labels
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.flow import model
from zkp_nb.verification.flow.catalogue import catalogue_flow
from zkp_nb.verification.flow.versions import appends_to
from zkp_nb.verification.trails.step_counts import draw_of
from zkp_nb.views.graph_nodes import ColumnAt, ColumnOrigin, StepFacts

if TYPE_CHECKING:
    from zkp_nb.formats.plan.operators import Plan
    from zkp_nb.verification.edges import ProvenanceEdge
    from zkp_nb.verification.provenance import Table


def step_facts(
    statement: Statement | None, inputs: Sequence[str], output: str, records: Records
) -> StepFacts:
    """Returns what a statement says about one of its outputs. None stands for an asserted step with these inputs."""
    if statement is None:
        return _asserted_facts(inputs, output, records)
    step = next(part for part in statement.parts if output in part.outputs)
    tables = tuple(dict.fromkeys(step.inputs))
    flow = _flow_of(step, output, records)
    places = _Places(tables, records)
    sentences = column_sentences(step, records)
    columns = []
    for column in records[output].data_columns:
        origin = flow.columns.get(column.name, model.ColumnFlow(asserted=True))
        operands = places.of(origin.operands)
        if origin.asserted and not operands:
            operands = places.named(column.name)
        is_copy = {node.column for node in origin.copies} == {column.name}
        sentence = "" if is_copy else without_class_sizes(sentences.get(column.name, ""))
        columns.append(ColumnOrigin(operands, places.of(origin.selectors), sentence, origin.asserted))
    return StepFacts(
        labels=step_labels(statement, records),
        tables=tables,
        columns=tuple(columns),
        deciders=places.of(flow.rows | flow.order),
        previous_version=_previous_version(step, output, records),
        has_open_rows=flow.asserted,
    )


def _previous_version(step: Statement, output: str, records: Records) -> str:
    later = records[output]
    for table in step.inputs:
        earlier = records[table]
        is_namesake = split_version(earlier.name)[0] == split_version(later.name)[0]
        if is_namesake and earlier.n_rows < later.n_rows and appends_to([step], records, output, table):
            return table
    return ""


def with_freedoms(facts: StepFacts, freedoms: Iterable[Freedom], weakness: str) -> StepFacts:
    """Returns the facts of a step, with what it leaves to its prover and the sentences that say so."""
    is_open = any(freedom.cause in (Cause.ROWS, Cause.SPLIT) for freedom in freedoms)
    return facts._replace(weakness=weakness, has_open_rows=facts.has_open_rows or is_open)


def table_facts(
    table: Table, records: Records, facts_of: Callable[[ProvenanceEdge, str], StepFacts]
) -> StepFacts:
    """Returns what is said of a table from its parents on, through the tables that were made for its proofs.

    Args:
        facts_of: gives what one step says of one of its outputs.
    """
    facts: dict[str, StepFacts] = {}
    for step in table.steps:
        for output in step.outputs:
            facts[output] = _chained_facts(facts_of(step, output), facts)
    return facts.get(table.id, StepFacts())._replace(draw=draw_of(table, records))


def _chained_facts(facts: StepFacts, earlier: Mapping[str, StepFacts]) -> StepFacts:
    """Returns the facts of a step together with the steps that made some of its inputs, given by their ids."""
    before = [earlier[table] for table in facts.tables if table in earlier]
    if not before:
        return facts
    inputs = (earlier[table].tables if table in earlier else [table] for table in facts.tables)
    tables = tuple(dict.fromkeys(chain(*inputs)))

    def moved(places: Iterable[ColumnAt], step: StepFacts) -> tuple[ColumnAt, ...]:
        return tuple((tables.index(step.tables[table]), column) for table, column in places)

    def origin_of(place: ColumnAt) -> ColumnOrigin:
        step = earlier.get(facts.tables[place[0]])
        if step is None:
            return ColumnOrigin(moved([place], facts))
        origin = step.columns[place[1]]
        return origin._replace(operands=moved(origin.operands, step), selectors=moved(origin.selectors, step))

    def all_behind(places: Iterable[ColumnAt]) -> set[ColumnAt]:
        return {place for origin in map(origin_of, places) for place in (*origin.operands, *origin.selectors)}

    columns = []
    for column in facts.columns:
        origins = [*map(origin_of, column.operands)]
        operands = {place for origin in origins for place in origin.operands}
        selectors = all_behind(column.selectors).union(*(origin.selectors for origin in origins))
        sentences = dict.fromkeys(filter(None, (it.sentence for it in (*origins, column))))
        is_asserted = any(origin.is_asserted for origin in (*origins, column))
        columns.append(
            ColumnOrigin((*sorted(operands),), (*sorted(selectors),), " ".join(sentences), is_asserted)
        )
    steps = [*before, facts]
    return facts._replace(
        labels=tuple(dict.fromkeys(label for step in steps for label in step.labels)),
        tables=tables,
        columns=tuple(columns),
        deciders=(*sorted(all_behind(facts.deciders).union(*(moved(it.deciders, it) for it in before))),),
        weakness=" ".join(filter(None, (step.weakness for step in steps))),
        has_open_rows=any(step.has_open_rows for step in steps),
    )


def _asserted_facts(inputs: Sequence[str], output: str, records: Records) -> StepFacts:
    places = _Places(inputs, records)
    columns = (
        ColumnOrigin(places.named(column.name), is_asserted=True) for column in records[output].data_columns
    )
    return StepFacts((NOT_PROVEN,), tuple(inputs), tuple(columns), has_open_rows=True)


class _Places:
    """The positions of the columns of a step's inputs."""

    def __init__(self, tables: Sequence[str], records: Records) -> None:
        self._places = {
            table: {column.name: (number, at) for at, column in enumerate(records[table].data_columns)}
            for number, table in enumerate(tables)
        }

    def of(self, nodes: Iterable[model.Node]) -> tuple[ColumnAt, ...]:
        """Returns the columns among some aspects of tables. Rows and order are inherited anyway."""
        places = set[ColumnAt]()
        for node in nodes:
            columns = self._places.get(node.table, {})
            if node.aspect is model.Aspect.DUPLICATES:
                places.update(columns.values())
            elif node.column in columns:
                places.add(columns[node.column])
        return tuple(sorted(places))

    def named(self, name: str) -> tuple[ColumnAt, ...]:
        """Returns the columns of a name, which are the likeliest origin of one that is only asserted."""
        return tuple(columns[name] for columns in self._places.values() if name in columns)


def _flow_of(step: Statement, output: str, records: Records) -> model.Flow:
    if not step.is_plan:
        return catalogue_flow(step, output, records)
    # Imported on first use: building the classes of plans takes time.
    from zkp_nb.verification.flow.plans import plan_flow

    return plan_flow(step, records)


def operations_of(statements: Iterable[Statement]) -> str:
    """What some steps do, for the label of an edge: "filter, join"."""
    found: list[str] = []
    for part in (part for each in statements for part in each.parts if part.outputs):
        found += (
            _plan_operations(vars(part)["plan"]) if part.kind == "plan" else [part.kind.replace("-", " ")]
        )
    return ", ".join(dict.fromkeys(found))


def _plan_operations(plan: Plan) -> list[str]:
    from zkp_nb.formats.plan.expressions import Column
    from zkp_nb.formats.plan.expressions import columns_of as read_by
    from zkp_nb.formats.plan.operators import Scan, Sort, operators_of

    operators = [*operators_of(plan)]
    positions = {each.position for each in operators if isinstance(each, Scan)}
    found = []
    for each in operators:
        if each.op == "project":
            found += ["compute"] if not all(isinstance(it.expr, Column) for it in each.columns) else []
        elif isinstance(each, Sort):
            # A sort by row position only keeps the order of the input.
            found += [] if positions.issuperset(read_by(each.keys[0].expr)) else ["sort"]
            found += ["limit"] if each.limit else []
        elif not isinstance(each, Scan):
            found.append(each.op)
    return found or ["select"]
