"""Names of earlier releases. They are added to a module when it is imported, so its source has only current names."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping
from functools import reduce, wraps
from types import ModuleType
from typing import Final

from zkp_nb.util.modules import AfterImport

RENAMED: Final = {
    "circuits.exactness": {"opens_rows": "has_unasserted_freedom", "ordering_first": "hoist_order_proofs"},
    "circuits.expressions.range_analysis": {"Reach": "ValueBound"},
    "circuits.expressions.range_analysis:TableBounds": {
        "grown": "exceeds_types",
        "narrowed": "narrow",
        "widened": "widen",
    },
    "circuits.expressions.range_analysis:TableBounds.__init__": {"found": "bounds"},
    "circuits.expressions.range_analysis:TableBounds.narrow": {"found": "bounds"},
    "circuits.expressions.range_analysis:ValueBound": {
        "comes_round": "can_overflow",
        "goes_beyond": "exceeds",
        "nearer": "tighten",
        "summed": "sum_over",
    },
    "circuits.gadgets.matching": {
        "absent": "require_null_where",
        "active": "non_null_rows",
        "found_among": "look_up_keys",
        "keyed": "drop_nulls",
        "known_in": "match_mask",
        "marked_keys": "split_key_table",
        "occurrences": "lookup_counts",
        "present": "not_null_bit",
        "taken_by_key": "look_up_values",
    },
    "circuits.operations.windows:Windows": {
        "counted": "running_count",
        "filled": "fill",
        "framed": "over_frame",
        "measured": "add_measure",
        "shifted": "shift",
        "summed": "running_sum",
    },
    "circuits.plans.circuit:Circuit": {"add_deferred": "run_deferred", "computing": "column_scope"},
    "circuits.plans.circuit:Space": {"comparable": "sort_values"},
    "circuits.plans.constraints:Balance": {"distinct": "max_distinct", "tallied": "summed_sides"},
    "circuits.plans.statement:PlanStatement": {"positions": "order_dependence", "scanned": "scanned_ids"},
    "circuits.plans.terms:Term": {"forms": "form_count"},
    "circuits.programs.assembly:Assembly": {
        "effort": "detailed_cost",
        "most_elements": "max_proof_elements",
        "spread": "helper_sizes",
    },
    "circuits.programs.builder:Builder": {
        "in_place": "equate_by_position",
        "shared_range": "pooled_range_check",
        "within": "require_within",
    },
    "circuits.programs.columns:Columns": {
        "copying": "copy_scope",
        "known": "set_values",
        "proving": "is_proving",
    },
    "circuits.programs.compare": {"chosen": "selection_mask", "surplus": "count_unmatched"},
    "circuits.programs.constraints:Constraints": {
        "check_home": "check_extent",
        "confined": "zero_padded_aux",
        "masked": "apply_mask",
        "weighted_totals": "require_totals_cancel",
    },
    "circuits.programs.draft:Draft": {
        "largest_table": "largest_row_count",
        "other": "new_draft",
        "with_limbs": "with_limb_bits",
    },
    "circuits.programs.expr:Expr": {"committed": "committed_columns"},
    "circuits.programs.expr:Graph": {"committed": "committed_columns"},
    "circuits.programs.families:Family": {
        "among": "look_up_in",
        "climb": "tally_with_free_row",
        "cross": "tally_by_value_pair",
        "listed": "add_public",
        "onward": "right_with_free_row",
    },
    "circuits.programs.program:Program": {"opened": "n_opened"},
    "circuits.programs.selectors:Selectors": {
        "below": "free_row",
        "certified": "assume_bit",
        "negated": "negate",
        "require_below": "require_zero_in_free_row",
        "weighted": "mask_weight",
        "weighted_through": "weight_with_free_row",
    },
    "circuits.programs.sources:SourceColumn": {
        "how_exact": "exactness_advice",
        "plain": "json_integer_range",
    },
    "circuits.programs.witness": {"inverses": "vanishing_poly_inverses", "limbs": "split_limbs"},
    "circuits.statement:Statement": {
        "absorbed": "transcript_bytes",
        "compares": "used_columns",
        "draws_rows": "samples_rows",
        "grows": "may_add_rows",
        "in_common_with": "with_shared_choices",
        "made": "derived_ids",
        "narrows": "input_bounds",
        "order_read": "order_sensitive_inputs",
        "reaches": "value_bounds",
    },
    "compiler.compilation:CompiledResult": {"is_new_chart": "is_new"},
    "formats.cells.columns:Column": {
        "known_texts": "row_texts_if_known",
        "never_null": "as_non_nullable",
        "strings": "strings_by_head",
    },
    "formats.cells.types:ColumnType": {"check_holds": "check_range"},
    "formats.cells.vectors:split_limbs": {"room": "padding"},
    "formats.endorsements:Stamp": {"responses": "decode_timestamps"},
    "formats.records:Layout": {"numbers": "task_numbers"},
    "proving.bound_table": {"Subject": "BoundTable"},
    "proving.project.committed_tables:CommittedTables": {
        "all_bound": "bound_tables",
        "bound": "bound_table",
        "make_room": "evict_oldest",
        "resumed": "reuse_record",
        "step": "step_scope",
        "unlogged": "unlogged_entries",
    },
    "proving.project.committed_tables:Known": {"is_called": "has_name"},
    "proving.project.derivations:Inputs": {
        "added": "add_frame",
        "committed": "add_dataset",
        "uncommitted": "bind_frame",
    },
    "proving.project.parent_resolution:Parentage": {
        "among": "with_tables",
        "chosen": "selection_parents",
        "latest": "latest_sources",
        "nearest": "parents_by_variable",
        "possible": "candidate_parents",
        "said": "parents_in_code",
    },
    "proving.project.workspace:Workspace": {
        "commit_part": "commit_sibling_output",
        "rounded": "round_for_claims",
        "screened": "hide_private_names",
        "subject": "bind_with_parents",
        "subject_of": "bind_frame",
        "written": "code_literals",
    },
    "verification.auditing.policy:AuditPolicy": {"named": "rules_by_name", "pinned": "pinned_ids"},
    "verification.auditing.policy:ErrorLimits": {"limits_error": "has_error_limit"},
    "verification.verdict": {"called_alike": "name_clashes", "made_by": "output_ids"},
    "verification.verifiers:OpenedTable": {"holding": "with_columns"},
}
"""Old name to current name, by owner below `zkp_nb`: a module, a class, or a function whose keywords were renamed."""

_MODULES: Final = {f"zkp_nb.{place.partition(':')[0]}" for place in RENAMED}


class _MemberAlias:
    """Looks the current name up on each use, so that an override in a subclass applies."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __get__(self, instance: object, owner: type | None = None) -> object:
        return getattr(owner if instance is None else instance, self._name)


def _accept_old_keywords(function: Callable[..., object], names: Mapping[str, str]) -> Callable[..., object]:
    from inspect import Parameter, signature  # slow to import, and `import zkp_nb` does not need it

    @wraps(function)
    def call(*arguments: object, **keywords: object) -> object:
        renamed = {new: keywords.pop(old) for old, new in names.items() if old in keywords}
        return function(*arguments, **keywords, **renamed)

    current = signature(function)
    added = (Parameter(old, Parameter.KEYWORD_ONLY, default=None) for old in names)
    parameters = sorted((*current.parameters.values(), *added), key=lambda parameter: parameter.kind)
    vars(call)["__signature__"] = current.replace(parameters=parameters)
    return call


def _add_aliases(module: ModuleType) -> None:
    for place, names in RENAMED.items():
        module_name, _, path = place.partition(":")
        if f"zkp_nb.{module_name}" != module.__name__:
            continue
        if not path:
            vars(module).update({old: getattr(module, new) for old, new in names.items()})
            vars(module).get("__all__", []).extend(names)
            continue
        *outer_names, name = path.split(".")
        parent = reduce(getattr, outer_names, module)
        if isinstance(owner := getattr(parent, name), type):
            for old, new in names.items():
                setattr(owner, old, _MemberAlias(new))
        else:
            setattr(parent, name, _accept_old_keywords(owner, names))


def keep_old_names() -> None:
    """Call it before any module of the table is imported."""
    sys.meta_path.insert(0, AfterImport(_MODULES, _add_aliases))
