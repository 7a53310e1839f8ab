"""What a proven plan leaves to the prover."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping

from zkp_nb.circuits.freedom import Cause, Freedom
from zkp_nb.circuits.plans.floats.leeway import FillGap, FloatTerms, margin_text
from zkp_nb.circuits.plans.meaning.resolution import ambiguities
from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Literal, distinct_nodes
from zkp_nb.formats.plan.operators import Plan, Schemas
from zkp_nb.formats.plan.shuffles import shuffles_of
from zkp_nb.formats.plan.ties import number_tie_sites, tie_sensitive_operators
from zkp_nb.formats.records import DatasetRecord


def tie_freedoms(plan: Plan, schemas: Schemas, settled: Collection[int], output: str) -> Iterator[Freedom]:
    """The ties that may decide the result.

    Args:
        settled: the numbers of the operators whose ties are proven not to matter.
        output: what the result is called.
    """
    sites = tie_sensitive_operators(plan, schemas)
    numbers = number_tie_sites(plan) if sites else {}
    words = {"sort": "a limit", "window": "a window function", "aggregate": "a first or last value"}
    if operators := sorted({words[site.op] for site in sites if numbers[site] not in settled}):
        yield Freedom(
            Cause.TIES,
            f"{output} depends on the order of tied rows in {listed(operators)}: the prover could pick it. "
            "Sort by a key without ties.",
        )


def margin_freedoms(plan: Plan, floats: FloatTerms | None, output: str) -> Iterator[Freedom]:
    """The decisions about floats that may go either way. One that only orders the output changes no row."""
    harmless = ("output order",) if _reads_order(plan) else ("output order", "order")
    margins = [margin for margin in (floats.margins if floats else ()) if margin[0] not in harmless]
    if margins:
        clauses = listed(margin_text(*margin) for margin in margins)
        yield Freedom(Cause.MARGIN, f"In {output}, {clauses}: the prover could pick.")


def fill_freedoms(gaps: Mapping[str, FillGap], output: str) -> Iterator[Freedom]:
    """The fills that leave something unproven, given by the names of their columns."""
    for name, gap in gaps.items():
        if gap == "cap":
            doubt = "hold 0, within a tolerance that may not be small beside the column's values"
        else:
            doubt = "are not proven to hold a valid float, so they could hold NaN for an infinity"
        yield Freedom(Cause.FILL, f"The filled cells of {quoted(name)} of {output} {doubt}.")


def meaning_freedoms(
    plan: Plan, tables: Mapping[str, DatasetRecord], output: str, *, is_split: bool
) -> Iterator[Freedom]:
    """The constants whose meaning versions 1 and 2 of the lowering did not fix. Arguments as for `ambiguities`."""
    if constants := ambiguities(plan, tables, is_split=is_split):
        yield Freedom(
            Cause.MEANING,
            f"{output} depends on {listed(constants)}. In the earlier release that proved it, the prover's choice of "
            "windows, joins or partitions could change such a value. Prove it again in a new project.",
        )


def shuffle_notes(plan: Plan) -> list[str]:
    """What the owner chose of a plan's shuffles. That is public or committed, so it does not make the step weak."""
    seeds = [*dict.fromkeys(str(shuffle.seed) for shuffle in shuffles_of(plan) if shuffle.is_seeded)]
    if not seeds:
        return []
    library = (
        "polars'" if all(shuffle.generator == "SmallRng" for shuffle in shuffles_of(plan)) else "numpy's"
    )
    chosen = f"the {'seed' if len(seeds) == 1 else 'seeds'} {listed(seeds)} of {library} shuffle"
    if any(shuffle.skip for shuffle in shuffles_of(plan)):
        chosen += ", the draws before this one"
    return [f"the owner chose {chosen}, and the order of the source's rows unless that was pinned before"]


def position_notes(plan: Plan) -> list[str]:
    """Says so if a plan names single rows by their positions. They are public, so that does not make the step weak."""
    positions = {scan.position for scan in op.operators_of(plan) if isinstance(scan, op.Scan)}
    for node in distinct_nodes([plan]):
        match node:
            case Call(function="=" | "in", args=(Column(name=name), Literal(), *_)) if name in positions:
                return ["the owner chose rows by their positions"]
    return []


def _reads_order(plan: Plan) -> bool:
    return any(
        bool(node.limit or node.offset)
        if isinstance(node, op.Sort)
        else isinstance(node, op.Window | op.Aggregate) and any(measure.order for measure in node.measures)
        for node in op.operators_of(plan)
    )
