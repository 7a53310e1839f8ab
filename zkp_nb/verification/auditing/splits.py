"""Checks splits: how the test rows were drawn, and that the training rows are others."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from itertools import combinations
from math import ceil

from zkp_nb.circuits.models.training import Trained
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.circuits.wording import count_of, listed, name_of, quoted
from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan.generators import class_ranges
from zkp_nb.formats.plan.shuffles import Shuffle, shuffles_of
from zkp_nb.verification.auditing.conclusions import shuffle_seeds
from zkp_nb.verification.auditing.findings import Finding
from zkp_nb.verification.auditing.fitting import HeldRows, statistics_of, statistics_text
from zkp_nb.verification.auditing.flow_graph import Derivation, FlowGraph, Follow, operands
from zkp_nb.verification.auditing.formulas import UNKNOWN, Formulas, Term
from zkp_nb.verification.auditing.models import used_model_kinds
from zkp_nb.verification.auditing.policy import AuditPolicy, SplitRule
from zkp_nb.verification.auditing.root_views import RootViews, View
from zkp_nb.verification.flow.draws import Numbering, Part
from zkp_nb.verification.flow.model import Aspect, Node
from zkp_nb.verification.flow.relations import Relations
from zkp_nb.verification.provenance import Table


def seed_notes(graph: FlowGraph, policy: AuditPolicy) -> Iterator[Finding]:
    """A note on the seeds that the sender chose."""
    if chosen := sorted(shuffle_seeds(graph.trace).difference(rule.seed for rule in policy.splits)):
        yield Finding(
            "split",
            True,
            f"Rows are drawn with the {'seed' if len(chosen) == 1 else 'seeds'} {listed(map(str, chosen))}, which the "
            "sender chose, as it did the order of the rows of any source whose id you did not note before. "
            "To fix both, add [[splits]] with a seed, and give the id of its source.",
        )


def check_split(
    rule: SplitRule,
    graph: FlowGraph,
    find_table: Callable[[str], Table],
    policy: AuditPolicy,
    pinned: Collection[str],
) -> Iterator[Finding]:
    """Yields the findings on one `[[splits]]`. The first is on how the test rows were drawn."""
    try:
        source, test, *training = (find_table(name).id for name in (rule.source, rule.test, *rule.train))
    except ZkpError as error:
        yield Finding("split", False, str(error))
        return
    views, names = RootViews(graph, source), graph.trace.names
    origin, tested, view = name_of(names, source), name_of(names, test), views.view(test)
    numbering = view.part.numbering if view else None
    if view is None or numbering is None or numbering.domain.numbering or not len(view.part):
        yield Finding(
            "split",
            False,
            f"The steps do not show that {tested} is a part of a split of {origin}: the sender may have picked its "
            "rows. As the source, name the table that was split, after any filter or sort.",
        )
        return
    ok, how = _judge_test_draw(rule, view.part, numbering)
    detail = (
        f"{tested} has {len(view.part):,} of the {count_of(len(numbering.domain), 'row')} of {origin}{how}"
    )
    if numbering.choice is not None:
        allowed = ok and (policy.allow.chosen_splits or policy.allow.weak)
        hint = " To accept that, set allow.chosen_splits." if ok and not allowed else ""
        yield Finding("split", allowed, detail + hint, waived=allowed)
    else:
        note = f" The policy does not give the id of {origin}, so the sender may have chosen the order of its rows."
        yield Finding("split", ok, detail + ("" if source in pinned else note))
    for table in training:
        others = _possible_leak_sources(graph, table, source, pinned)
        ok = not others and _avoids_test_rows(views, table, view.part, {})
        detail = f"{name_of(names, table)} and {tested} have no row of {origin} in common."
        if others:
            detail += f" It also depends on {listed(name_of(names, other) for other in others)}, which may have them."
        yield Finding("split", ok, detail if ok else f"The steps do not show that {detail}", table=table)
    yield from _fitting_notes(graph, test, training)
    if columns := rule.unchanged_columns:
        changed = [name for name, original in columns.items() if view.copies.get(name) != original]
        detail = (
            f"row of {tested} has {listed(map(quoted, changed or columns))} from its own row of {origin}."
        )
        yield Finding(
            "split", not changed, f"The steps do not show that each {detail}" if changed else f"Each {detail}"
        )


def _fitting_notes(graph: FlowGraph, test: str, training: Sequence[str]) -> Iterator[Finding]:
    """Notes the statistics that were taken before the split, which a view takes for values of its source."""
    trace = graph.trace
    tables = (ancestor for table in (test, *training) for ancestor in trace.above(table))
    steps = [trace.order.origins[table] for table in tables if table in trace.order.origins]
    relations = Relations(steps, trace.order.facts, trace.records)
    tested = HeldRows([relations.of(test)])
    for table in training:
        readings = statistics_of(relations.of(table))
        if leaking := [reading for reading in readings if tested.contact(reading) == "reads"]:
            trained, held_out = (name_of(trace.names, name) for name in (table, test))
            detail = (
                f"For {trained}, the steps take {statistics_text(leaking)} over the rows of {held_out} too."
            )
            yield Finding("split", True, detail)


def _judge_test_draw(rule: SplitRule, part: Part, numbering: Numbering) -> tuple[bool, str]:
    """Whether the test rows are drawn as the rule demands, and the end of the sentence that says how."""
    start, total, shuffle = part.start, len(numbering.domain), numbering.shuffle
    own_order, faults = Numbering(numbering.domain), list[str]()
    if numbering.choice is not None:
        how = ", which the sender could pick."
    elif (numbering.order if shuffle else numbering) != own_order or part.mask != (
        1 << len(part)
    ) - 1 << start:
        return False, ", but not one range of one shuffle: the sender may have picked them."
    elif numbering.strata is not None and not _is_whole_stratified_part(part):
        return False, ", but not a whole part of a stratified split: the sender may have picked them."
    elif shuffle and shuffle.is_seeded:
        repeat = f"shuffle {shuffle.draw + 1}" if shuffle.draw else "the shuffle"
        repeat = "a later shuffle" if shuffle.skip else repeat
        repeat += "" if shuffle.generator == "RandomState" else f" of {shuffle.generator}"
        chooser = "the policy gives" if rule.seed == shuffle.seed else "the sender chose"
        how = f": those from place {start:,} on in {repeat} with the seed {shuffle.seed}, which {chooser}."
    else:
        how = f": those from position {start:,} on, without a shuffle."
    if shuffle and numbering.strata is not None:
        sizes = listed(f"{size:,}" for size in shuffle.classes)
        how += f" They are stratified by {quoted(numbering.strata)}, whose classes have {sizes} rows."
    if rule.seed is not None:
        faults += _unmet_seed_demands(rule, shuffle, len(part))
    if rule.stratify != numbering.strata and (rule.stratify or rule.seed is not None):
        faults.append(
            f"stratification by {quoted(rule.stratify)}"
            if rule.stratify
            else "no stratification (see stratify)"
        )
    first = 0 if rule.test_start is None and rule.seed is not None else rule.test_start
    if first is not None and (first != start or numbering.choice is not None):
        faults.append(f"test_start = {first}")
    if (size := rule.test_size) is not None:
        rows = size if isinstance(size, int) else ceil(size * total)
        faults += [] if rows == len(part) else [count_of(rows, "row")]
    return not faults, how + (f" The policy demands {listed(faults)}." if faults else "")


def _unmet_seed_demands(rule: SplitRule, shuffle: Shuffle | None, rows: int) -> Iterator[str]:
    """The demands of a seed. Any field of the shuffle that stayed open would serve the sender as another seed."""
    if shuffle is None or (shuffle.seed, shuffle.draw, shuffle.skip) != (rule.seed, 0, 0):
        yield f"the first shuffle with the seed {rule.seed}"
    elif shuffle.generator != rule.generator:
        yield f'generator = "{rule.generator}"'
    elif shuffle.choice:
        yield "a permutation, not the generator's `choice`"
    elif shuffle.classes and (shuffle.test, shuffle.train) != (rows, shuffle.rows - rows):
        yield "a stratified split into these rows and all others"


def _is_whole_stratified_part(part: Part) -> bool:
    """Whether it is a whole part or fold of a stratified split of the root. Other places may hold just one class."""
    numbering = part.numbering
    if not (numbering and (shuffle := numbering.shuffle) and shuffle.classes) or numbering.domain.numbering:
        return False
    sizes = [len(range(fold, shuffle.rows, shuffle.folds)) for fold in range(shuffle.folds)]
    start = part.start
    is_whole = range(start, start + len(part)) in class_ranges(sizes or [shuffle.test, shuffle.train])
    return (
        is_whole
        and part.mask.bit_length() == start + len(part)
        and numbering.order == Numbering(numbering.domain)
    )


def _possible_leak_sources(graph: FlowGraph, table: str, root: str, pinned: Collection[str]) -> list[str]:
    """The other ways for rows of the root to reach a table: the ancestors of the root, and unpinned sources."""
    above, ends = graph.ancestors(root), {root, *pinned}
    reached = (name for name in graph.ancestors(table, {*ends, *above}) if name != root)
    return [name for name in reached if name in above or (name not in ends and graph.is_source(name))]


def _avoids_test_rows(views: RootViews, table: str, test: Part, known: dict[str, bool]) -> bool:
    """Whether a table has only other rows of the root; or, like a model, is made from such rows alone."""
    if view := views.view(table):
        return view.part.is_disjoint(test)
    graph = views.graph

    def reads_no_test_rows(step: Derivation) -> bool:
        # A stratified draw reads the class of every row, but only to find the training rows.
        if _is_whole_stratified_part(test) and _is_trained_on_rest(
            Formulas(graph, views.root, used_model_kinds(graph.trace)), step, test
        ):
            return True
        read = [
            (name, part) for name, part in views.rows_read_by(step) if views.root in graph.ancestors(name)
        ]
        return bool(read) and all(
            _avoids_test_rows(views, name, test, known) if part is None else part.is_disjoint(test)
            for name, part in read
        )

    if table not in known:
        known[table] = False  # Derivations can form cycles.
        steps = (step for step in graph.derivations(table) if step.edge.proven and not step.edge.grows)
        known[table] = any(reads_no_test_rows(step) for step in steps if not step.edge.unproven)
    return known[table]


def check_split_claim(
    graph: FlowGraph, tables: Sequence[str], parents: Collection[str], policy: AuditPolicy
) -> Finding | None:
    """A finding if steps that each make one part show what a statement of kind `split` about these tables would."""
    for root in (table for step in graph.derivations(tables[0]) for table in step.edge.inputs):
        on_root, others = RootViews(graph, root), [table for table in tables if table != root]
        views = [
            view for table in others if (view := on_root.view(table)) and _only_copies(graph, table, view)
        ]
        if len(views) < len(others) or not {*parents} <= {root} or root == tables[0]:
            continue
        numberings = {view.part.numbering for view in views}
        is_drawn = all(it and not it.domain.numbering for it in numberings) and len(numberings) == 1
        is_chosen = any(it and it.choice is not None for it in numberings)
        is_allowed = not is_chosen or policy.allow.chosen_splits or policy.allow.weak
        if is_drawn and is_allowed and all(a.part.is_disjoint(b.part) for a, b in combinations(views, 2)):
            names = graph.trace.names
            split = f"the split of {name_of(names, root)} into {listed(name_of(names, table) for table in others)}"
            return Finding("claim", True, f"The steps show {split}, with no row in two parts.")
    return None


def _only_copies(graph: FlowGraph, table: str, view: View) -> bool:
    return view.copies == {name: name for name in graph.columns(table)}


def follow_without_source_order(follow: Follow) -> Follow:
    """`follow`, but a seeded split does not depend on the order of its source, as a chosen one does not."""

    def follow_step(node: Node, step: Derivation) -> Iterator[Node]:
        statement = step.edge.statement
        is_seeded = (
            isinstance(statement, PlanStatement) and statement.samples_rows and shuffles_of(statement.plan)
        )
        order = Node(step.edge.inputs[0], aspect=Aspect.ORDER) if is_seeded else None
        return (found for found in follow(node, step) if found != order)

    return follow_step


def follow_without_training_rows(graph: FlowGraph, label: Node, follow: Follow) -> Follow:
    """`follow`, but it stops at values that a step reads only in other rows of a split than those of the label."""
    splits: list[tuple[RootViews, Part]] = []
    label = _column_before_rounding(graph, label)
    for root in graph.ancestors(label.table):
        steps = (step for table in graph.ancestors(root) for step in graph.derivations(table))
        if root != label.table and all(step.flow.row_wise for step in steps):
            views = RootViews(graph, root)
            if (view := views.view(label.table)) and view.part.numbering and label.column in view.own:
                splits.append((views, view.part))
                if _is_whole_stratified_part(view.part) and view.part.numbering.strata == view.copies.get(
                    label.column
                ):
                    follow = _follow_without_strata(views, view.part, follow)

    def follow_step(node: Node, step: Derivation) -> Iterator[Node]:
        barred = set[tuple[str, str]]()
        for views, test in splits:
            read = views.rows_read_by(step)
            mixed = {table for table, part in read if part is None or not part.is_disjoint(test)}
            for table in {table for table, _ in read} - mixed:
                if view := views.view(table):
                    barred.update((table, name) for name in view.own)
        return (found for found in follow(node, step) if (found.table, found.column) not in barred)

    return follow_step


def _follow_without_strata(views: RootViews, test: Part, follow: Follow) -> Follow:
    """`follow`, but the label that a split is stratified by does not count as choosing its rows.

    A row's position in a part reveals its class, so only formulas that read no position are cleared.
    """
    formulas = Formulas(views.graph, views.root, used_model_kinds(views.graph.trace))
    drawn_by = [Node(views.root, aspect=Aspect.ROWS), Node(views.root, aspect=Aspect.ORDER)]

    def own_operands(node: Node, step: Derivation) -> Iterator[Node]:
        """Without the columns that only statistics of the other rows read."""
        own = formulas.of_table(node.table)[node.column].walk(["STATISTIC"])
        for read in (read for read in follow(node, step) if read in operands(node, step)):
            term = formulas.of_table(read.table).get(read.column, UNKNOWN)
            if term.kind != "COLUMN" or term in own:
                yield read

    def follow_step(node: Node, step: Derivation) -> Iterable[Node]:
        if isinstance(step.edge.statement, Trained):
            if _is_trained_on_rest(formulas, step, test):
                return [*drawn_by, *(read for read in follow(node, step) if not views.view(read.table))]
        elif (view := views.view(node.table)) and (
            view.part == test or _is_disjoint_sibling(view.part, test)
        ):
            if node.aspect is Aspect.ROWS:
                return drawn_by
            if node.aspect is Aspect.VALUES and _is_leak_free(
                [formulas.of_table(node.table)[node.column]], test
            ):
                return [*drawn_by, *own_operands(node, step)]
        return follow(node, step)

    return follow_step


def _is_disjoint_sibling(rows: Part, test: Part) -> bool:
    return rows.numbering == test.numbering and rows.is_disjoint(test)


def _is_leak_free(terms: Iterable[Term], test: Part) -> bool:
    """Whether they read only their own row, and statistics of the other rows of the test's split."""
    read = (term for whole in terms for term in whole.walk())
    return all(
        term.kind != UNKNOWN.kind and (term.rows is None or _is_disjoint_sibling(term.rows, test))
        for term in read
    )


def _is_trained_on_rest(formulas: Formulas, step: Derivation, test: Part) -> bool:
    """Whether a step trains a model on the other rows of the test's split alone."""
    if not isinstance(trained := step.edge.statement, Trained):
        return False
    plan, statistics = trained.objective.rows, trained.objective.statistics
    rows, columns = formulas.of_plan(plan, plan, step)
    learned = formulas.of_plan(statistics, plan, step)[1] if statistics else {}
    return bool(
        rows
        and _is_disjoint_sibling(rows, test)
        and _is_leak_free([*columns.values(), *learned.values()], test)
    )


def _column_before_rounding(graph: FlowGraph, column: Node) -> Node:
    """The column of which this one is a rounded copy, as in a fact about floats; otherwise the column itself."""
    match graph.derivations(column.table):
        case [step] if step.flow.row_wise:
            flow = step.flow.columns[column.column]
            if flow.rounded and len(flow.copies) == 1 and not flow.selectors:
                return flow.copies[0]
    return column
