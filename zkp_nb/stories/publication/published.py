"""What an author gets back from publishing, and the few lines that tell them of it."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.signed_datasets import SignerStatement
from zkp_nb.stories.methods.marks.mark import Mark
from zkp_nb.util.commands import shell_command, shell_word
from zkp_nb.util.text import printable


@dataclass(frozen=True, repr=False)
class Published:
    """The files of a published notebook.

    Attributes:
        result: the method, the figures and their proofs.
        page: holds the result, and checks it when it is opened. None if it could not be written for a filed result.
        is_draft: it is not under the public setup, so only a reader who knows a signer can get it confirmed.
        notes: what the ledger said when the agreement was filed, why a custom prover was not used, and what the
            project could not keep.
        link: the address of its verdict, which all editions share; "" if no ledger has filed it.
        article: if it is an answer, the method that it is about.
        site: the folder to upload, if it is filed in a site.
        marks: for each result of the notebook, whether it is proven, and why not.
    """

    result: Path
    page: Path | None
    method: Method
    is_draft: bool
    notes: tuple[str, ...] = ()
    link: str = ""
    article: Method | None = None
    marks: tuple[Mark, ...] = ()
    site: Path | None = None
    _origin: Path = Path()
    _backup_advice: str = ""

    @property
    def id(self) -> str:
        """The id with which readers check it. That of an answer is its article's."""
        return (self.article or self.method).agreement_id

    def __repr__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    def lines(self) -> Iterator[str]:
        """Yields any notes, and then at most six lines: what was written, what to give readers, and the next step."""
        yield from self.notes
        page = f" and its page {self.page}" if self.page else ""
        written = f"Wrote {self.result}{page}."
        standing = " ".join(self._standing_sentences())
        if self.link and self._backup_advice:  # That would be a seventh line.
            yield f"{written} {standing}".strip()
        else:
            yield from filter(None, (written, standing))
        check = shell_command("zkp", "check", self.result.name, "--method", self.id, *self._signer_options())
        if self.site:
            yield f"Upload the folder {self.site} to its host, and then give readers this link: {self.link}"
            yield f"To check the file with their own program, they run: {check}"
            name = self.result if self.article else self._origin
            yield f"To withdraw it, run: zkp publish {shell_word(name.name)} --withdraw REASON"
        elif self.link:
            yield f"Give readers this link: {self.link}"
            yield f"To check the file with their own program, they run: {check}"
            yield withdrawal_advice(self.method)
        else:
            yield f"Give readers the page. To check the file with their own program, they run: {check}"
        if self._backup_advice:
            yield self._backup_advice
        if not (self.article or self._statements()):
            command = shell_command("zkp", "publish", self._origin.name, "--ask-signer")
            yield f"Next: to have an editor or an auditor sign its data, run: {command}"

    def _statements(self) -> list[SignerStatement]:
        return [statement for source in self.method.sources.values() for statement in source.signatures]

    def _unsigned_files(self) -> list[str]:
        sources = self.method.sources
        return [name for name, source in sources.items() if not (source.signatures or source.prepared)]

    def _signer_options(self) -> Iterator[str]:
        if self._unsigned_files():
            return
        # A key that readers get from the author would prove nothing.
        signers = [statement.domain or "KEY_FROM_THE_SIGNER" for statement in self._statements()]
        for signer in dict.fromkeys(signers):
            yield from ("--signer", signer)

    def _standing_sentences(self) -> Iterator[str]:
        names = dict.fromkeys(fence(statement.key_name) for statement in self._statements())
        if names and (unsigned := self._unsigned_files()):
            tables = listed(map(fence, unsigned))
            yield f"Nobody has signed {tables}, so it fails for a reader who asks for {listed(names)}."
        elif names:
            others = ", and others see a draft" if self.is_draft else ""
            yield f"It carries the signature of {listed(names)}. That counts for readers who know the signer{others}."
        elif self.is_draft and self.article:
            yield "It is a draft, as its article is."
        elif self.is_draft:
            yield "It is a draft, because you made its trusted setup."
        edition = f"It is edition {len(self.method.replaces) + 1}"
        if self.method.replaces and self.link:
            yield f"{edition}, and the links of the earlier ones lead to it."
        elif self.method.replaces:
            yield f"{edition}, and says why. Those who have an earlier file do not learn of it."


def withdrawal_advice(method: Method) -> str:
    """How to take a filed publication back."""
    return f"To withdraw it, run: zkp publish {shell_word(method.page)} --withdraw REASON"
