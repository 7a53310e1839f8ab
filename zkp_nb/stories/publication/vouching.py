"""An author signs the datasets of their own story, in the project that proves it. No file is written for that."""

from __future__ import annotations

from collections.abc import Mapping

from zkp_nb.formats.methods.document import Method
from zkp_nb.progress import Progress
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.handover_terms import terms_for
from zkp_nb.proving.project.kept_datasets import KeptDataset
from zkp_nb.stories.custody.corrections import StatementSigner
from zkp_nb.stories.custody.decision import Decision, is_review_finding, optional_results
from zkp_nb.stories.custody.handover import sign_dataset
from zkp_nb.stories.custody.inspection import InspectedSource
from zkp_nb.stories.methods.checks.review import Review
from zkp_nb.stories.publication.destinations import Destination
from zkp_nb.verification.agreed_setup import require_setup
from zkp_nb.verification.openings import Opening


def accept_findings(method: Method, review: Review) -> Decision:
    """Returns the decision of an author who publishes, and so accepts every finding of the review."""
    accepted = frozenset(finding.name for finding in review.findings if is_review_finding(finding.name))
    return Decision(method, review.findings, optional_results(method, method.sources, ()), accepted)


def vouch_for(
    project: Project,
    sources: Mapping[str, InspectedSource],
    datasets: Mapping[str, KeptDataset],
    decision: Decision,
    destination: Destination,
    progress: Progress | None,
) -> dict[str, Opening]:
    """Signs the dataset of each source for the decision's method, files the statements, and returns the openings."""
    method = decision.method
    workspace = project.workspace
    require_setup(method, project._prover.verification_key())
    terms = terms_for(method, "", "", any_method=False)
    # The method has a new nonce, so no register holds a statement for it yet.
    signer = StatementSigner(project.endorser, method, filed={} if method.ledger else None)
    signed = {}
    for name, source in sources.items():
        with workspace.gate.releasing():
            workspace.tables.restore(source.cells, datasets[name])
        dataset = workspace.recorder.dataset(datasets[name].record)
        lists = decision.lists_for(name)
        signed[name] = sign_dataset(project, name, source, dataset, terms, signer, lists, progress)
    for name, (receipt, opening, _) in signed.items():
        # This also checks that a dataset from the author's project has the values of its file.
        project.adopt(sources[name].table.frame, receipt, opening)
    destination.file_handovers(method, [source.statement for source in signed.values()])
    signer.remember()
    return {name: source.opening for name, source in signed.items()}
