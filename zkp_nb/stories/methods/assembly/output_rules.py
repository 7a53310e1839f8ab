"""Gives a method its output rule, and tries that rule on tables without a proof."""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.output_rules import method_overlaps
from zkp_nb.formats.methods.template import stated_categories
from zkp_nb.formats.output_rules.overlaps import Overlap
from zkp_nb.formats.output_rules.rewriting import Rewrite
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.output_rules.ties import with_ties_by_keys
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.formats.plan.operators import Plan, tables_of
from zkp_nb.proving.evaluation.plans import Tables, instantiate
from zkp_nb.proving.project.output_rules import check_conditions, check_overlaps, fit_with_rule
from zkp_nb.stories.methods.assembly.blanking.templates import with_blanks


def with_rule(method: Method, rule: OutputRule, dummies: Tables | None = None) -> Method:
    """An unsigned method with this rule. One with the setting `blank` needs the dummy data."""
    outputs = {
        name: template.model_copy(update={"plan": with_ties_by_keys(template.plan, method.schemas)})
        for name, template in method.outputs.items()
    }
    fields = {name: getattr(method, name) for name in Method.model_fields}
    if rule.blank:
        assert dummies
        outputs = with_blanks(outputs, rule.threshold, method.schemas, dummies)
        fields["version"] = max(method.version, 4)
    return Method.model_validate(fields | {"rule": rule, "outputs": outputs})


def with_checks(plan: Plan, rule: OutputRule | None, guards: Sequence[Plan], tables: Tables) -> Plan:
    """The plan that proves an output, its rule and some guards. Raises `OutputRuleError` if it cannot meet the rule."""
    if rule is None:
        return plan
    schemas = {name: tables[name].data_names for name in tables_of(plan)}
    return with_guards(Rewrite(plan, rule, schemas).plan, guards)


def check_together(method: Method, tables: Tables) -> list[Overlap]:
    """Returns the overlaps between outputs. Raises `OutputRuleError` unless the tables clear them."""
    categories = {
        name: stated_categories(instantiate(template, tables)) for name, template in method.outputs.items()
    }
    overlaps = method_overlaps(method, categories)
    check_overlaps(overlaps, tables)
    return overlaps


def check_rule(method: Method, tables: Tables) -> None:
    """Raises `OutputRuleError` if a run would, as far as these sources decide that."""
    if method.rule is None:
        return
    schemas = {name: table.data_names for name, table in tables.items()}
    for name, template in method.outputs.items():
        if {*template.sources} <= tables.keys():
            plan = instantiate(template, tables)
            fit_with_rule(plan, method.rule, schemas, name, partial(check_conditions, tables=tables))
    if method.sources.keys() <= tables.keys():
        check_together(method, tables)
