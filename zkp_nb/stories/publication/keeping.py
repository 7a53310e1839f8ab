"""Stores a publication and its datasets in the author's project. If that fails, the publication still goes ahead."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

from zkp_nb.errors import LedgerError, VaultError
from zkp_nb.formats.methods.document import Method
from zkp_nb.proving.project.kept_datasets import KeptDataset, keep_dataset
from zkp_nb.proving.project.publications import (
    PublicationRecord,
    PublishedSource,
    draft_setups_folder,
    prepared_rows_file,
)
from zkp_nb.signing.setups import UsableSetup
from zkp_nb.signing.source_values import SourceValues
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.util.files import write_private
from zkp_nb.verification.auditing.conclusions import is_authors_draft
from zkp_nb.verification.openings import Opening


class Keeper:
    """Writes the parts of one publication into a project. The mappings are by the names of the method's sources.

    Args:
        values: what was read from each source.
        is_fresh: the datasets are for this publication alone.

    Attributes:
        notes: for the author.
    """

    def __init__(
        self,
        project: Path,
        method: Method,
        values: Mapping[str, SourceValues],
        datasets: Mapping[str, KeptDataset],
        *,
        is_fresh: bool,
    ) -> None:
        self._project = project
        self._method = method
        self._values = values
        self._datasets = datasets
        self._is_fresh = is_fresh
        self._has_failed = False
        self.notes: list[str] = []

    def keep_datasets(self, setup: UsableSetup, *, is_logged: bool) -> None:
        """Stores the datasets and a draft's setup. Call it before proving, so that another attempt finds them.

        Args:
            is_logged: a server's log has their records.
        """
        with self._noting_failure():
            for name, values in self._values.items():
                dataset = self._datasets[name]
                keep_dataset(
                    self._project, dataset, values.digest, is_logged=is_logged, is_fresh=self._is_fresh
                )
            bases = draft_setups_folder(self._project) / f"{setup.srs_id}.bases"
            if setup.file and setup.file != bases and not setup.is_signers:
                write_private(bases, setup.file.read_bytes())

    def keep_publication(
        self,
        notebook: Path,
        result: Path,
        digests: Mapping[str, str],
        openings: Mapping[str, Opening],
        link: str,
        footprint: Footprint,
    ) -> None:
        """Remembers the method, the footprint, the openings, the places of the data files, and the prepared rows.

        Args:
            digests: the digest of each source's files.
        """
        if self._has_failed:
            return
        with self._noting_failure():
            record = PublicationRecord(
                reference=self._method.reference,
                title=self._method.name,
                time=datetime.now(UTC).isoformat(timespec="microseconds"),
                notebook=str(notebook.absolute()),
                result=str(result.absolute()),
                link=link,
                is_draft=is_authors_draft(self._method),
                has_fresh_ids=self._is_fresh,
                sources={name: self._keep_source(name, digests[name]) for name in self._method.sources},
            )
            write_private(record.method_path(self._project), self._method.to_bytes())
            write_private(record.footprint_path(self._project), footprint.to_bytes())
            for name, opening in openings.items():
                write_private(record.opening_path(self._project, name), opening.to_bytes())
            record.save(self._project)

    def _keep_source(self, name: str, digest: str) -> PublishedSource:
        dataset_id = self._datasets[name].record.id
        file = self._values[name].file
        step = self._method.sources[name].prepared
        if step is None:
            return PublishedSource(dataset=dataset_id, file=file, file_digest=digest)
        place = prepared_rows_file(dataset_id)
        write_private(self._project / place, Path(file).read_bytes())
        return PublishedSource(dataset=dataset_id, file=place, prepared=step)

    @contextmanager
    def _noting_failure(self) -> Iterator[None]:
        try:
            yield
        except (VaultError, LedgerError, OSError) as error:
            self._has_failed = True
            why = f"{error.strerror}." if isinstance(error, OSError) else f"{error.what} {error.why}".strip()
            self.notes.append(
                f"Warning: the project {self._project} did not keep this publication, so its data may get new ids, "
                f"no question about it can be answered, and no later review knows its figures. {why} "
                "To keep it, set ZKP_NB_PROJECT to a new folder that you can write to."
            )
