"""Finds the article of a question in the author's project, with its datasets and their files."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, TableError, ZkpError
from zkp_nb.formats.datasets import DatasetRecord
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.formats.methods.questions import foreign_source
from zkp_nb.ledger.keys import own_signer
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.project import project_folder
from zkp_nb.proving.project.kept_datasets import KeptDataset, has_values, kept_dataset
from zkp_nb.proving.project.publications import PublicationRecord, read_publications
from zkp_nb.proving.project.source_files import read_checked_source
from zkp_nb.stories.publication.sources import digest_of
from zkp_nb.stories.questions.allowed import needed_consents
from zkp_nb.stories.questions.limits import check_growth
from zkp_nb.stories.sites.choice import Site, site_at
from zkp_nb.table import Table
from zkp_nb.table.files import data_file
from zkp_nb.verification.handovers import signer_name


@dataclass(frozen=True, repr=False)
class ReceivedQuestion:
    """A question about one of the author's articles. No data have been read for it.

    Attributes:
        record: what the project keeps of the article.
        consents: the items that the author must allow before it is computed.
        site: the one that holds the article.
    """

    path: Path
    method: Method
    article: Method
    project: Path
    record: PublicationRecord
    datasets: Mapping[str, KeptDataset]
    consents: Sequence[str]
    site: Site | None = None

    @property
    def records(self) -> dict[str, DatasetRecord]:
        """The public record of each source."""
        return {name: dataset.record for name, dataset in self.datasets.items()}

    @property
    def subject(self) -> str:
        """A sentence on what it is about."""
        return (
            f"It is about your article {fence(headline_of(self.article))} of {self.record.time[:10]}. "
            "The question's title and printed text are the asker's words. None of the asker's code is run."
        )

    def read_source(self, name: str, moved: Sequence[Path]) -> tuple[Path, str, Table]:
        """The file that has the values of a source's dataset, with its digest and its table.

        Args:
            moved: further files to try.

        Raises:
            TableError: there is no such file.
        """
        published = self.project / self.record.sources[name].file
        # A project that was moved as a whole has its files beside it.
        candidates = dict.fromkeys([*moved, published, self.project.parent / published.name])
        has_changed = False
        for file in candidates:
            with suppress(ZkpError, OSError):
                digest = digest_of(file)
                has_changed |= file == published and file.exists()
                table = read_checked_source(data_file(file), self.article, name).cells
                if has_values(self.project, self.datasets[name].record.id, table.digest):
                    return file, digest, table
        fault = "has changed since the article" if has_changed else "is no longer where the article read it"
        raise TableError(
            f"{published} {fault}.",
            why=f"An answer needs exactly the values of {fence(name)} that were published."
            + (" No file that you gave has them." if moved else ""),
            todo="Restore the file, or name a copy of it: zkp publish QUESTION --from FILE. "
            "Or publish a new edition, and have the question asked about that.",
        )


def receive(
    path: Path, question: Method, project: Path | None = None, site_folder: Path | None = None
) -> ReceivedQuestion:
    """Checks a question of `read_question` against its article.

    Args:
        project: by default the nearest one that has published the article.
        site_folder: that of the article's site, if it has moved.

    Raises:
        ZkpError: the article is not the user's, or the question is not on its datasets, or is too costly.
    """
    folder, record = _find_article(path, question, project)
    article = Method.read(record.method_path(folder))
    if article.about or article.reference != question.about:
        raise MethodError("The question is not about an article.", todo="Decline it.")
    if name := foreign_source(question, article):
        raise _foreign_table(name)
    signer = own_signer()
    if signer is None or str(signer.key) != article._author_key:
        raise MethodError(
            f"Only the key that published the article can answer, which is {signer_name(article._author_key)}.",
            todo="Restore that key, or name its file in ZKP_NB_SIGNING_KEY.",
        )
    datasets = {name: kept_dataset(folder, source.dataset) for name, source in question.sources.items()}
    records = {name: dataset.record for name, dataset in datasets.items()}
    for name, source in question.sources.items():
        if source.unmet_columns({column.name: column.type["kind"] for column in records[name].data_columns}):
            raise _foreign_table(name)
    if any(record.is_padded for record in records.values()) and not Policy.from_environment().pads_sources:
        raise MethodError(
            "The article hides the sizes of its tables, and the proof of an answer would tell more about them.",
            todo="Set ZKP_NB_OUTPUTS_ONLY=1, as when you published it.",
        )
    check_growth(question, {name: own.n_rows for name, own in records.items()})
    consents = needed_consents(question, article, records)
    site = None
    if article._site:
        site = (
            Site(site_folder.absolute(), article._site, folder)
            if site_folder
            else site_at(article._site, folder)
        )
    return ReceivedQuestion(path, question, article, folder, record, datasets, consents, site)


def _foreign_table(name: str) -> MethodError:
    return MethodError(
        f"The table {fence(name)} of the question is not as the article has it.",
        todo="Its asker must write it with `zkp agree QUESTION --about STORY`.",
    )


def _find_article(path: Path, question: Method, given: Path | None) -> tuple[Path, PublicationRecord]:
    for folder in _projects_near(path, given):
        for record in read_publications(folder):
            if record.reference == question.about:
                return folder, record
    raise MethodError(
        "No project here has published the article that the question is about.",
        why="Only its author can answer, from the project that published it.",
        todo="Put the question into the folder of the article's notebook, or name the project in ZKP_NB_PROJECT.",
    )


def _projects_near(path: Path, given: Path | None) -> Iterator[Path]:
    default = project_folder(given)
    yield default
    if not (given or os.environ.get("ZKP_NB_PROJECT")):
        yield from (folder / default.name for folder in path.absolute().parents)
