"""Settles the terms of an article: its setup, its datasets, its key and its destination. It is then published."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import date
from pathlib import Path
from typing import TypeVar

from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import bundle_path
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.editions import EarlierEdition
from zkp_nb.ledger.keys import key_path
from zkp_nb.progress import Progress
from zkp_nb.signing.author import ensure_key
from zkp_nb.signing.setups import SetupChoice, check_choice
from zkp_nb.stories.publication.choices import flagged_results, keep_choices, retracted_results
from zkp_nb.stories.publication.datasets import DatasetPlan, with_datasets
from zkp_nb.stories.publication.earlier import reviewing_again
from zkp_nb.stories.publication.editions import EditionPlan, EditionRequest, plan_edition
from zkp_nb.stories.publication.preparing import Publication
from zkp_nb.stories.publication.published import Published as Published
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.stories.publication.reviewed import Reviewed, Terms, publish_reviewed
from zkp_nb.stories.sites.choice import forget_site
from zkp_nb.util.connection import using_connection
from zkp_nb.util.shared_work import sharing_work

_Value = TypeVar("_Value")


@sharing_work()
def publish(
    publication: Publication,
    *,
    by: str | None = None,
    setup: SetupChoice = "draft",
    organisation: str = "",
    period: str = "",
    out: Path | None = None,
    fresh_id: bool = False,
    edition: EditionRequest | None = None,
    progress: Progress | None = None,
) -> Published:
    """Publishes what the author has reviewed, and so accepts its warnings.

    Args:
        by: the author's public name.
        organisation, period: under which a register lists it; by default those of its signatures, or else the
            author and today.
        out: the result; by default beside the notebook. The page has the same name with `.html` added.
        fresh_id: give each source a new id, which no other publication shares.
        edition: replace an earlier publication at its link. Without it, this is a separate publication.
    """
    publication.check_decided()
    author = (by or "").strip() or publication.author
    target = bundle_path(out or publication.notebook.with_suffix(".result"), "result")
    check_choice(setup)
    plan = publication.dataset_plan(setup, fresh_id=fresh_id)
    _, signed_period = plan.signed_terms
    with using_connection(publication.connection):
        registers = Registers(publication.project, publication.site)
        destination = registers.destination()
        private_files = (publication.notebook, publication.project, key_path(), target)
        destination.check_private([*private_files, *publication.marked.data_files])
        earlier = plan_edition(edition, publication.notebook, registers) if edition else None
        deleted = (
            _editions_to_delete(publication.method, earlier, edition, registers)
            if earlier and edition
            else []
        )
        organisation = organisation or public_name(
            publication, by, plan, earlier.previous if earlier else None
        )
        period = period or signed_period or date.today().isoformat()
        key = ensure_key(author)  # A register is asked with it.
        terms = Terms(
            key=key,
            organisation=organisation,
            period=period,
            destination=destination,
            ledger=destination.ledger(organisation, period),
            connection=publication.connection,
            target=target,
            setup=plan.setup or setup,
            setup_rows=publication.setup_rows,
            replaces=_with_unrepeated(earlier, publication.project) if earlier else (),
            link=earlier.link if earlier else "",
        )
    with reviewing_again(publication.review, publication.footprint, publication.project):
        published = publish_reviewed(_reviewed(publication, plan, is_fresh=fresh_id), terms, progress)
    with suppress(OSError, ZkpError):  # The next edition then takes the names from the method.
        keep_choices(publication.choices, published.method, publication.project)
    with using_connection(publication.connection):
        notes = _delete_figures(deleted, registers)
    if not publication.site:
        with suppress(OSError, ZkpError):  # It is published, so nothing may fail any more.
            forget_site(publication.notebook, publication.project)
    return replace(published, notes=(*published.notes, *notes), marks=tuple(publication.marked.marks))


def public_name(publication: Publication, by: str | None, plan: DatasetPlan, replaced: Method | None) -> str:
    """Returns the name that a story carries, unless its author names an organisation."""
    author = (by or "").strip() or publication.author
    if replaced and replaced.organisation and author == publication.author:
        return replaced.organisation
    signed_organisation, _ = plan.signed_terms
    return signed_organisation or author


def _with_unrepeated(plan: EditionPlan, project: Path) -> tuple[EarlierEdition, ...]:
    """Returns the replaced editions. The last names the results whose figures "What changed" must not repeat."""
    *older, last = plan.replaces
    # Without a ledger, no reader fetches the earlier figures.
    unrepeated = flagged_results(plan.previous, project) if plan.previous.ledger else []
    return (*older, last.model_copy(update={"unrepeated": tuple(unrepeated)}))


def _editions_to_delete(
    method: Method, plan: EditionPlan, request: EditionRequest, registers: Registers
) -> list[Method]:
    """Returns the editions whose figures the author wants off the register. Raises `MethodError` if they must say."""
    if plan.previous.ledger is None or request.earlier_figures == "keep":
        return []
    if request.earlier_figures == "delete":
        return [registers.method(plan.previous, edition.reference) for edition in plan.replaces]
    if removed := retracted_results(plan.previous, method, registers.project):
        raise MethodError(
            f"Nothing was published. This edition removes or changes {listed(removed)}, "
            "which the earlier one still serves.",
            todo="Add --earlier-figures delete, or --earlier-figures keep (earlier_figures= in Python).",
        )
    return []


def _delete_figures(editions: Sequence[Method], registers: Registers) -> list[str]:
    """Returns a note on the outcome. The new edition is published, so nothing may fail any more."""
    if not editions:
        return []
    try:
        return [registers.of(editions[0]).delete_figures(editions)]
    except ZkpError as error:
        return [
            f"Warning: the earlier figures are still served. {error} To remove all figures, use --withdraw REASON."
        ]


def _reviewed(publication: Publication, plan: DatasetPlan, *, is_fresh: bool) -> Reviewed:
    """Returns the method and its data. A source that keeps a dataset takes the name of that dataset."""

    def renamed(by_source: Mapping[str, _Value]) -> dict[str, _Value]:
        return {plan.public_name(name): value for name, value in by_source.items()}

    return Reviewed(
        method=with_datasets(publication.method, plan),
        origin=publication.notebook,
        project=publication.project,
        digests=renamed(publication.digests),
        values=renamed(publication.values),
        datasets=renamed(plan.kept),
        file_findings=renamed(publication.file_findings),
        review=publication.review,
        footprint=replace(publication.footprint, sources=renamed(publication.footprint.sources)),
        is_fresh=is_fresh,
        rehearsed=publication.marked.rehearsed,
    )
