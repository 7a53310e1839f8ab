"""The signatures that an author's project holds, and why a story may not carry one."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.signed_datasets import MAX_SIGNERS, SignerStatement
from zkp_nb.ledger.keys import own_signer
from zkp_nb.proving.project.kept_datasets import KeptDataset
from zkp_nb.proving.project.signatures import KeptSignature, read_signatures, signers_setups_folder
from zkp_nb.signing.setups import SetupChoice, default_setups, signers_setups


class SignedDatasets:
    """The signatures of a project, as far as the user's key may show them."""

    def __init__(self, project: Path) -> None:
        self._project = project
        self._signatures = read_signatures(project)
        signer = own_signer() if self._signatures else None
        self._author = str(signer.key) if signer else ""

    def statements_on(self, dataset: KeptDataset) -> list[SignerStatement]:
        """The statements that a story on a dataset carries."""
        statements = [kept.statement for kept in self._signatures_on([dataset])]
        return [statement for statement in statements if statement.author == self._author][-MAX_SIGNERS:]

    def why_lost(
        self,
        name: str,
        file: str,
        datasets: Sequence[KeptDataset],
        obstacle: str,
        choice: SetupChoice,
        rows: int,
    ) -> str:
        """Why a source carries no signature, as the end of a sentence; "" if no such table was ever signed.

        Args:
            datasets: those with the source's values.
            obstacle: why no signed one among them can be this source under any setup, or "".
            rows: the size of setup that the story needs.
        """
        signatures = self._signatures_on(datasets)
        if not signatures:
            return self._change_since_signing(name, file)
        signed = [dataset for dataset in datasets if self.statements_on(dataset)]
        if not signed:
            return f"{_who_signed(signatures[-1])} it for another key than the one that you have now"
        if obstacle:
            return obstacle
        srs_id = signed[-1].record.srs_id
        is_public = not self.statements_on(signed[-1])[0].contribution
        if is_public != (choice == "public"):
            setup = "the public setup" if is_public else "their own setup"
            return f"{_who_signed(signatures[-1])} it under {setup}, which you did not choose"
        usable = (
            default_setups("public", self._project, rows)
            if is_public
            else signers_setups(self._project, rows)
        )
        if any(setup.srs_id == srs_id for setup in usable):
            return "it was signed under another setup or name than this story can use for all its tables"
        if is_public or (signers_setups_folder(self._project) / f"{srs_id}.bases").exists():
            return (
                f"this story needs a setup for {rows:,} rows, and the one that it was signed under is smaller"
            )
        return "the signer's setup is missing from the project, so adopt their reply again"

    def _signatures_on(self, datasets: Sequence[KeptDataset]) -> list[KeptSignature]:
        dataset_ids = {dataset.record.id for dataset in datasets}
        return [kept for kept in self._signatures if kept.statement.dataset in dataset_ids]

    def _change_since_signing(self, name: str, file: str) -> str:
        for kept in reversed(self._signatures):
            if kept.table == name or (self._project / kept.file).resolve() == Path(file).resolve():
                return f"its values, as this notebook reads them, differ from those that {_who_signed(kept)}"
        return ""


def _who_signed(kept: KeptSignature) -> str:
    return f"{fence(kept.statement.key_name)} signed"
