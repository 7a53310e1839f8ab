"""Drafts a policy from receipts, for `zkp policy init`.

The sender wrote the receipts, so a draft takes only demands from them. Whatever would make an audit trust or excuse
something is left as a comment without its value. The sender's text appears only in `toml_string`
and in `_quote_as_comment`.
"""

from __future__ import annotations

import math
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from decimal import ROUND_CEILING, ROUND_FLOOR, Context, Decimal
from fractions import Fraction
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import safe_repr
from zkp_nb.circuits.wording import rows_text
from zkp_nb.errors import ReceiptError
from zkp_nb.formats.methods.document import Method
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing.claim_names import states_claim
from zkp_nb.verification.auditing.claims import KEY_PARAMETERS, columns_about, rounded_copies, truncate
from zkp_nb.verification.auditing.flow_graph import FlowGraph
from zkp_nb.verification.auditing.independence import labels_and_predictions
from zkp_nb.verification.auditing.models import used_model_kinds
from zkp_nb.verification.auditing.policy import Allowed, AuditPolicy, SplitRule
from zkp_nb.verification.auditing.root_views import RootViews
from zkp_nb.verification.auditing.splits import check_split
from zkp_nb.verification.auditing.versions import resolve_version, split_version, versions_of
from zkp_nb.verification.output_rules import proven_rule, unprotected_inputs
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.results import Result
from zkp_nb.verification.results.readers import results_of

_HEAD: Final = """\
# A draft. Its names and numbers come from the sender's receipts, so meeting it shows little until you edit it.
#   ASK     Get this by another channel than the receipts, from someone you trust. Then fill in the line below it.
#   REVIEW  The sender chose this. Replace it with what you require.
# Add the claims that you need and the sender left out. The manual's page "Audit policies" explains every key.

[trust]
# Only the public setup is trusted. Whoever made another one may be able to forge proofs.
setups = ["public"]
# ASK: for a ceremony, the id of a contribution by you or by someone you trust.
# contributions = ["<64 digits>"]
# ASK: the sender's public key, from `zkp key show`, and that of their log, from `zkp log`.
# signers = ["<key>"]
# logs = ["<key>"]
# ASK: for committed_before, the root certificate of a timestamp authority.
# timestamp_authorities = ["<file>"]

[allow]
# Nothing is excused. A check that fails says what is wrong; set an exception only if you accept that.\
"""

_NO_METHOD: Final = """\
# No method is agreed, so the sender chooses every filter and formula that this policy does not fix.
# To fix them all, make one with `zkp method make`, and draft again with --method.\
"""

_PYTHON_NAMES: Final = ("accuracy", "determines", "mean_between", "nulls", "sorted_by", "sum_between")
"""Claims that are better known than their kinds."""

_HIGH_IS_GOOD: Final = re.compile("accuracy|auc|r2|rate_ratio|min|.*lower_bound")
_LOW_IS_GOOD: Final = re.compile("rmse|mae|mse|rate_difference|nulls|max|.*upper_bound")
_SECONDARY: Final = ("count", "sum", "positives", "negatives", "degrees_of_freedom", "mse", "mean_error")
"""They get a threshold only if there is no other. One on the count of a score would excuse rows with nulls."""

_DIGITS: Final = 3


class _Claim(NamedTuple):
    """What a `[[claims]]` matches. Tables are given by id, and parameters as TOML."""

    kind: str
    tables: tuple[str, ...]
    columns: tuple[str, ...]
    condition: str
    parameters: tuple[str, ...]
    rounding: Decimal


def draft_policy(trace: Trace, method: Method | None = None, method_path: str = "") -> str:
    """Returns a commented policy, as TOML, that demands what the receipts show, or else a method.

    Args:
        method_path: where the method is, from the folder of the policy.

    Raises:
        ReceiptError: a receipt does not verify.
    """
    for receipt in trace.receipts:
        if not receipt.verdict.valid:
            raise ReceiptError(
                f"{receipt.name} does not verify.",
                why=str(receipt.verdict.failure),
                todo="Ask for a valid receipt, or leave it out.",
            )
    rules = _method_lines(method, method_path) if method else (_NO_METHOD, *_Draft(trace).lines())
    exceptions = (f"# {key} = true" for key, value in Allowed() if value is False)
    return "\n".join([_HEAD, *exceptions, "", *rules, *_output_rule_lines(trace)]) + "\n"


def _output_rule_lines(trace: Trace) -> Iterator[str]:
    """The output rule, if all steps prove the same one."""
    rules = {proven_rule(step.statement, trace.records) for table in trace.tables for step in table.steps}
    if len(rules) == 1 and (rule := rules.pop()) and not trace.order.facts:
        yield from ("", "[output_rule]", "# REVIEW: the sender chose these settings.")
        yield from str(replace(rule, lookups=())).replace("=", " = ").split(",")
        statements = (step.statement for table in trace.tables for step in table.steps)
        lookups = {
            toml_string(split_version(trace.records[table].name)[0])
            for statement in statements
            for table in unprotected_inputs(rule, statement, trace.records)
        }
        if lookups:
            yield "# REVIEW: single rows of these tables may be published."
            yield f"lookups = [{', '.join(sorted(lookups))}]"


def _method_lines(method: Method, path: str) -> Iterator[str]:
    """The method fixes the outputs, so only its sources need rules."""
    yield from (
        "[method]",
        "# REVIEW: read its steps with `zkp method show`. The id is that of the file as it is now.",
    )
    yield from (f"file = {toml_string(path)}", f"id = {toml_string(method.id)}")
    yield from ("# ASK: the keys of all who must have approved it.", '# signed_by = ["<key>"]')
    for name, source in method.sources.items():
        yield from ("", f"[tables.{toml_string(name)}]")
        if source.signed_by:
            yield _quote_as_comment(f"The method requires the signature of {' or '.join(source.signed_by)}.")
        else:
            yield from ("# ASK: the key of this source's custodian.", '# signed_by = ["<key>"]')
        yield from (
            "# ASK: its id, if the custodian has signed several tables of this name.",
            '# id = "<64 digits>"',
        )


class _Draft:
    def __init__(self, trace: Trace) -> None:
        self._trace, self._graph = trace, FlowGraph(trace)
        self._tables = {table.id: table for table in trace.tables}
        self._models = [model for model in used_model_kinds(trace) if model in self._tables]
        self._originals = {
            copy: (table, unit) for table in self._tables for copy, unit in rounded_copies(table, trace)
        }
        self._scored: set[str] = set()
        self._claims = self._find_claims()
        self._named = {
            *(table.id for table in trace.tables if not table.steps),
            *(self._unrounded_table_id(table.id) for table in trace.results),
            *(table for claim in self._claims for table in claim.tables),
            *(table for model in self._models for table in (model, *self._tables[model].parents)),
        }
        self._splits = [*self._find_splits()]
        self._named.update(rule.source for rule in self._splits)
        # Naming the later version too keeps a name on the first one.
        later = {resolve_version(trace.records[table].name, trace) for table in self._named}
        self._named.update(table.id for table in trace.tables if table.record.name in later)

    def lines(self) -> Iterator[str]:
        for table in self._trace.tables:
            if table.id in self._named:
                yield ""
                yield from self._model_lines(table) if table.id in self._models else self._table_lines(table)
        for rule in self._splits:
            yield from self._split_lines(rule)
        for claim, (sentence, results) in self._claims.items():
            yield from self._claim_lines(claim, sentence, results)

    def _unrounded_table_id(self, table: str) -> str:
        return self._originals[table][0] if table in self._originals else table

    def _toml_name(self, table: str) -> str:
        """A table's name as TOML; without its version if it is the only one, so that it survives a rerun."""
        name = self._trace.names[table]
        first = split_version(name)[0]
        return toml_string(first if versions_of(first, self._trace) == [name] else name)

    def _toml_names(self, tables: Iterable[str]) -> str:
        return f"[{', '.join(map(self._toml_name, tables))}]"

    def _table_lines(self, table: Table) -> Iterator[str]:
        yield f"[tables.{self._toml_name(table.id)}]"
        if not table.steps:
            yield "# ASK: the id of this source, from whoever vouches for its data. Without it, any table passes."
            yield from _id_prompt_lines(table)
        else:
            yield from self._derivation_lines(table)
        if table.rows and not table.record.is_padded:
            yield f"min_rows = {table.rows}  # REVIEW"

    def _derivation_lines(self, table: Table) -> Iterator[str]:
        graph, roots = self._graph, self._trace.roots(table.id, *self._models)
        kept = {
            root: [
                name
                for name in graph.columns(table.id)
                if graph.preserves_columns(table.id, root, [name], all_rows=False)
            ]
            for root in roots
            if not self._tables[root].model
        }
        yield from map(_quote_as_comment, dict.fromkeys(step.sentence for step in table.steps))
        if not kept:
            return
        first, *others = sorted(kept, key=lambda root: -len(kept[root]))
        yield f"from = {self._toml_names([first, *others])}"
        if graph.preserves_columns(table.id, first, (), all_rows=True):
            yield "all_rows = true"
        if (
            kept[first]
            and all(kept[first])
            and graph.preserves_columns(table.id, first, kept[first], all_rows=False)
        ):
            yield f"unchanged_columns = {_toml_array(kept[first])}"
        yield "# REVIEW: `from` allows any filter and any formula. To fix a step, give its inputs and its query."
        yield '# query = "<SQL>"'

    def _model_lines(self, model: Table) -> Iterator[str]:
        yield f"[models.{self._toml_name(model.id)}]"
        if any(step.kind == "trained" and step.proven for step in model.steps):
            yield f"trained_on = {self._toml_names(model.parents)}"
        yield "# ASK: the id of this model, noted before the sender saw the test labels, which it could memorize."
        yield from _id_prompt_lines(model)

    def _find_splits(self) -> Iterator[SplitRule]:
        """A rule for each scored table that is a part of a split, or else for the smallest part. Names are ids."""
        trace, lenient = self._trace, AuditPolicy(allow=Allowed(chosen_splits=True))

        def is_split(source: str, test: str, *train: str) -> bool:
            rule = SplitRule(source=source, test=test).model_copy(update={"train": train})
            return all(finding.ok for finding in check_split(rule, self._graph, trace.table, lenient, ()))

        derived = [table for table in trace.tables if table.id in self._named and table.steps]
        parts = (table for table in derived if table.id not in self._models)
        covered: set[str] = set()
        for test in sorted(parts, key=lambda table: (table.id not in self._scored, table.rows)):
            ancestors = (table for table in trace.above(test.id)[:-1] if table in self._tables)
            source = next((table for table in ancestors if is_split(table, test.id)), None)
            if source is None or (source in covered and test.id not in self._scored):
                continue
            train = tuple(table.id for table in derived if is_split(source, test.id, table.id))
            if train or test.id in self._scored:
                covered.add(source)
                yield SplitRule(source=source, test=test.id).model_copy(update={"train": train})

    def _split_lines(self, rule: SplitRule) -> Iterator[str]:
        view = RootViews(self._graph, rule.source).view(rule.test)
        if view is None or (numbering := view.part.numbering) is None:
            return
        yield from (
            "",
            "[[splits]]",
            f"source = {self._toml_name(rule.source)}",
            f"test = {self._toml_name(rule.test)}",
        )
        if rule.train:
            yield f"train = {self._toml_names(rule.train)}"
        yield f"test_size = {len(view.part)}  # REVIEW"
        if numbering.choice is not None:
            yield "# REVIEW: the sender could pick these rows. Ask for a seeded split, or set allow.chosen_splits."
        else:
            yield f"test_start = {view.part.start}  # REVIEW"
            used = (
                f"the seed {numbering.shuffle.seed}"
                if numbering.shuffle and numbering.shuffle.is_seeded
                else "no shuffle"
            )
            yield f"# ASK: a seed that was chosen after the id of the source was fixed. The sender used {used}."
            yield "# seed = <number>"
            if numbering.shuffle and numbering.shuffle.generator == "default_rng":
                yield 'generator = "default_rng"'
            if numbering.strata:
                yield f"stratify = {toml_string(numbering.strata)}  # REVIEW"
        if pairs := [
            f"{toml_string(new)} = {toml_string(old)}" for new, old in view.copies.items() if new and old
        ]:
            yield f"unchanged_columns = {{ {', '.join(pairs)} }}"

    def _find_claims(self) -> dict[_Claim, tuple[str, list[Result]]]:
        """The claims that the facts meet, each with a sentence and the results about its whole table."""
        trace, claims = self._trace, dict[_Claim, tuple[str, list[Result]]]()
        for fact in trace.order.facts:
            statement, subject = fact.statement, fact.inputs[0]
            if statement is None or fact.kind == "column-types" or not self._tables.keys() >= {*fact.inputs}:
                continue
            names = (name for name in _PYTHON_NAMES if states_claim(name, statement, trace.records))
            kind, parameters = next(names, fact.kind.replace("-", "_")), statement.parameters()
            original, unit = self._originals.get(subject, (subject, Decimal(0)))
            if labels_and_predictions(fact.kind, dict(statement)):
                self._scored.add(original)
            fixed = ("by", *KEY_PARAMETERS.get(fact.kind, ())[1:])
            lines = tuple(
                f"parameters.{name} = {_toml_array(value)}"
                for name in fixed
                if isinstance(value := parameters.get(name), list)
                and all(isinstance(it, str) for it in value)
            )
            results = [
                row for row in results_of(statement, trace.records, trace.names) if row.dataset == subject
            ]
            for result in [it for it in results if not it.group] or results:
                columns = columns_about(result)
                claim = _Claim(
                    kind,
                    (original, *fact.inputs[1:]),
                    columns if all(columns) else (),
                    result.condition,
                    lines,
                    max(unit, statement.rounding or unit),
                )
                claims.setdefault(claim, (fact.sentence, []))[1].extend([] if result.group else [result])
        return claims

    def _claim_lines(self, claim: _Claim, sentence: str, results: Sequence[Result]) -> Iterator[str]:
        yield from ("", "[[claims]]", _quote_as_comment(sentence), f'kind = "{claim.kind}"')
        yield f"tables = {self._toml_names(claim.tables)}"
        if claim.columns:
            yield f"columns = {_toml_array(claim.columns)}"
        if claim.condition:
            yield f"condition = {toml_string(claim.condition)}  # REVIEW"
        yield from claim.parameters
        if claim.rounding:
            yield f"rounding = {claim.rounding:e}  # REVIEW"
        for metric, values in _values_by_metric(results).items():
            limits = (
                [] if _LOW_IS_GOOD.fullmatch(metric) else [f"min = {_rounded_text(min(values), ROUND_FLOOR)}"]
            )
            if not _HIGH_IS_GOOD.fullmatch(metric):
                limits.append(f"max = {_rounded_text(max(values), ROUND_CEILING)}")
            key = metric if metric.isidentifier() else toml_string(metric)
            yield f"results.{key} = {{ {', '.join(limits)} }}  # REVIEW"


def _id_prompt_lines(table: Table) -> Iterator[str]:
    """Asks for a table's id. Only a prefix is shown, so that the reader cannot just paste the sender's."""
    yield '# id = "<64 digits>"'
    yield f"# In the receipts it has {rows_text(table.record)}, and its id begins with {table.id[:8]}."
    yield '# Or require a signature or a date: signed_by = ["<key>"], committed_before = <date>'


def _values_by_metric(results: Sequence[Result]) -> Mapping[str, Sequence[Fraction]]:
    """The finite values of the metrics that deserve a threshold."""
    numbers: dict[str, list[Fraction]] = {}
    for result in results:
        number = result.number
        is_finite = not isinstance(number, float) or math.isfinite(number)
        is_excuse = (result.kind, result.metric) == ("confusion", "nulls")
        if number is not None and is_finite and not is_excuse and not isinstance(result.value, bool):
            numbers.setdefault(result.metric, []).append(Fraction(number))
    return {metric: values for metric, values in numbers.items() if metric not in _SECONDARY} or numbers


def _rounded_text(value: Fraction, rounding: str) -> str:
    """A whole number as it is, and any other to a few significant digits."""
    digits = Context(_DIGITS, rounding, Emin=-300)
    return str(value) if value.denominator == 1 else f"{digits.divide(value.numerator, value.denominator):f}"


def _quote_as_comment(sentence: str) -> str:
    """A comment with the sender's words. It is never wrapped, so they cannot begin a line."""
    return f"# The receipts say: {printable(truncate(sentence))}"


def toml_string(text: str) -> str:
    """A TOML string. If any character could mislead a reader, all but plain ASCII is escaped."""
    is_plain = printable(text) == text and safe_repr(text) == repr(text)
    unsafe = r'["\\]' if is_plain else r'["\\]|[^ -~]'
    return '"' + re.sub(unsafe, lambda match: _escape(match[0]), text) + '"'


def _escape(character: str) -> str:
    if character in '"\\':
        return f"\\{character}"
    return f"\\u{ord(character):04X}" if ord(character) <= 0xFFFF else f"\\U{ord(character):08X}"


def _toml_array(texts: Iterable[str]) -> str:
    return f"[{', '.join(map(toml_string, texts))}]"
