"""Which of a publication's tables are signed by people whom the reader knows, as records and in words."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence, safe_repr
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.formats.signed_datasets import SignerStatement, WithdrawnSignature

SCOPE: Final = "A signer vouches for a table, and not for the story, its steps or its text."

_MAX_NAMES: Final = 4
_COMPARISONS: Final = {
    "matched": "It matched a file of their own.",
    "differed": "It did not match the file that they compared it with.",
    "none": "They did not compare it with a file of their own when they signed.",
    "": "Whether they compared it with a file of their own is not recorded.",
}


class DatasetSignature(NamedTuple):
    """A valid statement on a source.

    Attributes:
        is_known: the reader gave its key, or a domain that lists its key.
        domain: that domain, or "".
        withdrawal: that domain's entry, if it has taken the statement back.
    """

    source: str
    statement: SignerStatement
    is_known: bool = False
    domain: str = ""
    withdrawal: WithdrawnSignature | None = None

    @property
    def counts(self) -> bool:
        """Whether the reader can rely on it."""
        return self.is_known and self.withdrawal is None

    @property
    def signer(self) -> str:
        """How the reader knows the signer. A domain may list a key of any name, so it stands for the key."""
        return self.domain or self.statement.key_name

    @property
    def subject(self) -> str:
        """Who signed which table, and when, as a sentence without its end."""
        statement = self.statement
        scope = terms_phrase(statement.organisation, statement.period)
        return f"{fence(self.signer)} signed the table {fence(self.source)} on {statement.date[:10]}{scope}"

    @property
    def comparison(self) -> str:
        """Whether the signer compared the table with a file of their own, as a sentence."""
        return _COMPARISONS[self.statement.comparison]

    @property
    def sentence(self) -> str:
        """What a reader who knows the signer is told."""
        if self.withdrawal is None:
            return f"{self.subject}: {safe_repr(self.statement.text)}. {self.comparison}"
        return (
            f"{fence(self.signer)} withdrew its signature on the table {fence(self.source)} "
            f"on {self.withdrawal.date[:10]}: {safe_repr(self.withdrawal.reason)}."
        )

    def to_json(self) -> dict[str, object]:
        """Returns it as JSON values."""
        return {
            "table": self.source,
            "counts": self.counts,
            "signer": self.signer if self.is_known else None,
            "withdrawal": self.withdrawal.model_dump() if self.withdrawal else None,
            "statement": self.statement.model_dump(),
        }


@dataclass(frozen=True)
class SignedData:
    """The signatures of a result.

    Attributes:
        signed_results: those whose every source has a signature that counts. They decide whether a check passes.
        result_count: the number of all proven results.
        shares: for each signer whom the reader relies on, the number of counted results that rest on their word alone.
        typed_results: the results that the author's numbers enter. They are not counted as signed.
        text_results: those that only choose a text of the author's. Without a figure, they are not counted at all.
        differences: a sentence for each signature whose terms are not the story's.
    """

    signatures: tuple[DatasetSignature, ...] = ()
    signed_results: tuple[str, ...] = ()
    result_count: int = 0
    shares: Mapping[str, int] = field(default_factory=dict)
    typed_results: frozenset[str] = frozenset()
    text_results: frozenset[str] = frozenset()
    differences: tuple[str, ...] = ()

    @property
    def counted_results(self) -> list[str]:
        """The results whose figures come from signed tables alone."""
        return [
            name
            for name in self.signed_results
            if name not in self.typed_results and name not in self.text_results
        ]

    @property
    def figure_count(self) -> int:
        """The number of proven results that have figures."""
        return self.result_count - len(self.text_results)

    @property
    def setup_maker(self) -> str:
        """The signer who made the trusted setup, if the reader can rely on them; otherwise ""."""
        for signature in self.signatures:
            if signature.counts and signature.statement.contribution:
                return signature.signer
        return ""

    @property
    def is_complete(self) -> bool:
        """Whether every result reads only signed tables."""
        return 0 < len(self.signed_results) == self.result_count

    @property
    def claimed_domains(self) -> list[str]:
        """The domains that the statements name, and that the reader has not asked."""
        asked = {signature.domain for signature in self.signatures}
        named = (signature.statement.domain for signature in self.signatures)
        return [domain for domain in dict.fromkeys(named) if domain and domain not in asked]

    @property
    def summary(self) -> str:
        """Whom the reader must trust for how many results, in a sentence; "" if none is signed."""
        if not self.signed_results:
            return ""
        signed, total = len(self.counted_results), self.figure_count
        results = f"{signed:,} of {count_of(total, 'result')}"
        if 0 < signed == total:
            results = {1: "the result", 2: "both results"}.get(signed, f"all {signed:,} results")
        sentences = [f"{_names(list(self.shares))} signed the data behind {results}{self._division()}."]
        if typed := len(self.typed_results):
            sentences.append(
                f"{count_of(typed, 'result')} {'holds' if typed == 1 else 'hold'} typed numbers or rows."
            )
        if signed + typed < total:
            sentences.append("The author vouches for the rest.")
        return " ".join(sentences)

    def _division(self) -> str:
        """A well-known signer of one small table must not seem to vouch for all."""
        if all(share == len(self.counted_results) for share in self.shares.values()):
            return ""
        shares = [f"{fence(signer)} alone for {share:,}" for signer, share in self.shares.items()]
        return f" ({listed(first_few(shares, _MAX_NAMES))})"

    @property
    def unknown_signers(self) -> str:
        """A sentence on the signatures that add nothing for this reader; "" if there are none."""
        names = [signature.statement.key_name for signature in self.signatures if not signature.is_known]
        if not names:
            return ""
        return (
            f"The author encloses a signature under the name {_names(list(dict.fromkeys(names)))}. "
            "Anyone can sign under any name, so it counts only if you give the signer's key or web domain."
        )

    def sentences(self) -> Iterator[str]:
        """Yields what the known signers have said, and how far that goes."""
        yield from (signature.sentence for signature in self.signatures if signature.is_known)
        if self.signed_results:
            yield SCOPE
        if self.setup_maker:
            yield self.setup_sentence
        if any(signature.counts and not signature.domain for signature in self.signatures):
            yield "You gave a signer's key and not their domain, so a withdrawal would not show."

    @property
    def setup_sentence(self) -> str:
        """What relying on the `setup_maker` means."""
        return (
            f"Every result relies on {fence(self.setup_maker)}, who made the trusted setup: "
            "with their help, the author could have forged the proofs."
        )

    def to_json(self) -> dict[str, object]:
        """Returns it as JSON values."""
        return {
            "signatures": [signature.to_json() for signature in self.signatures],
            "signed_results": self.counted_results,
            "result_count": self.figure_count,
            **({"differences": list(self.differences)} if self.differences else {}),
            "setup_maker": self.setup_maker or None,
        }


def whole_statement(table: str, statement: SignerStatement) -> str:
    """All that a signer's statement adds to a story, for its author."""
    signature = DatasetSignature(table, statement)
    if not statement.domain:
        return signature.sentence
    return f"{signature.sentence} Readers are offered to ask {fence(statement.domain)} for the key."


def terms_phrase(organisation: str, period: str) -> str:
    """What a table covers, to follow a clause about it; "" if nothing is stated."""
    terms = [fence(organisation)] if organisation else []
    if period:
        terms.append(f"the period {fence(period)}")
    return f" for {listed(terms)}" if terms else ""


def _names(names: list[str]) -> str:
    return listed(first_few(list(map(fence, names)), _MAX_NAMES))
