"""Plans on committed tables, as the source of a method: what is released outside a story gets the same review.

`df.zkp.publish` and `zkp run --publish` trace their code, so their plans exist already. Their receipts stay with the
owner until they are sent, so a finding is a warning, and no result is left out.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, field
from typing import Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.output_rules.rule import OutputRule
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.progress import Progress
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.stories.methods.checks.review.findings import ReviewFinding, unreviewed_finding
from zkp_nb.stories.methods.checks.review.people import find_people
from zkp_nb.stories.methods.checks.review.reviewing import Reviewer, traced_evaluation
from zkp_nb.stories.methods.checks.review.warnings import warning_sentences
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.making.draft import Draft
from zkp_nb.stories.methods.making.pipeline import Purpose, make
from zkp_nb.table.padding import unpad

_ADVICE: Final = (
    "Such figures can identify individuals. Suppress or merge them, unless the data's owner accepts that."
)


class ReleaseDraft(Draft):
    """The draft of a method whose outputs are being proven.

    Attributes:
        findings: of the privacy review.
    """

    def __init__(self, evaluation: Evaluation) -> None:
        self._evaluation = evaluation
        self.findings: tuple[ReviewFinding, ...] = ()

    def evaluation(self) -> Evaluation:
        """See `Draft`."""
        return self._evaluation


@dataclass(frozen=True)
class ReleaseSource:
    """A method with its committed sources, which may be padded."""

    method: Method
    tables: Tables = field(repr=False)

    def draft_for(self, purpose: Purpose[Any], progress: Progress | None) -> ReleaseDraft:
        """See `Source`."""
        return ReleaseDraft(traced_evaluation(self.method, self.tables))


def check_privacy(draft: ReleaseDraft, progress: Progress | None) -> None:
    """Reviews the outputs together."""
    evaluation = draft.evaluation()
    method = evaluation.method
    sources = {
        name: unpad(bound.table) if bound.record.is_padded else bound.table
        for name, bound in evaluation.tables.items()
    }
    people = find_people(sources, lookups=method.rule.lookups if method.rule else ())
    reviewer = Reviewer(evaluation, list(method.outputs), people)
    # A doubt about bins or times is no matter of privacy, and must not hide the findings on those figures.
    for name in reviewer.evaluated:
        reviewer.errors.pop(name, None)
    draft.findings = tuple(
        _unreviewed(finding.result) if finding.kind == "condition" else finding
        for finding in reviewer.review().findings
    )


RELEASE: Final = Purpose[ReleaseDraft]("release", joint_checks=(check_privacy,))


def release_warnings(method: Method, tables: Tables, earlier: Collection[str] = ()) -> list[str]:
    """Returns the warnings of the privacy review on a method's outputs. They hold no value of the data.

    Args:
        earlier: the outputs that were released before, with which the others are only compared.
    """
    try:
        findings = make(ReleaseSource(method, tables), RELEASE).findings
    except ZkpError, RecursionError:
        findings = tuple(map(_unreviewed, method.outputs))
    new_findings = [finding for finding in findings if finding.result not in earlier]
    sentences = warning_sentences(new_findings)
    if any(finding.kind != "unreviewed" for finding in new_findings):
        sentences.append(_ADVICE)
    return sentences


def method_of_plans(plans: Mapping[str, op.Plan], tables: Tables, rule: OutputRule | None) -> Method:
    """Returns a method for the review of some plans.

    It is never written, so it is not validated: unlike in a method file, an output may have the name of a source.
    """
    schemas = {name: bound.data_names for name, bound in tables.items()}
    sources = {name: MethodSource(columns=dict.fromkeys(columns, "")) for name, columns in schemas.items()}
    outputs = {name: template_of(plan, schemas) for name, plan in plans.items()}
    return Method.model_construct(name="release", sources=sources, outputs=outputs, rule=rule)


def template_of(plan: op.Plan, schemas: op.Schemas) -> Template:
    """Returns a template that gives all columns of a plan."""
    if isinstance(plan, op.Project):
        return Template(plan=plan)
    columns = (op.Named(name=name, expr=Column(name=name)) for name in op.names_of(plan, schemas))
    return Template(plan=op.Project(input=plan, columns=tuple(columns)))


def _unreviewed(result: str) -> ReviewFinding:
    return unreviewed_finding(result, (), is_suspect=False)
