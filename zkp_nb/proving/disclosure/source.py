"""The source code of an asserted step: the log gets its shape and a salted hash, and the owner can reveal it."""

from __future__ import annotations

import ast
import hashlib
import keyword
import os
import re
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Final, Literal

from pydantic import Field, ValidationError

from zkp_nb.errors import LedgerError, ReceiptError
from zkp_nb.formats.records import AssertedEntry, Document, first_error_text
from zkp_nb.proving.disclosure.written import EMBEDDED
from zkp_nb.util.files import beginning, save

if TYPE_CHECKING:
    from zkp_nb.verification.verdict import AnyReceipt

SUFFIX: Final = ".source"
SALT_SIZE: Final = 32
MAX_SHAPE: Final = 8_000
"""Characters of a shape; the rest is cut off, as an entry of the log is limited."""

_TAG: Final = b"zkp_nb/source/v1\x00"
_MAX_BYTES: Final = 64 * 1024 * 1024
_QUERY: Final = re.compile(r"\s*(select|with|from|pivot|unpivot)\s", re.IGNORECASE)
_SQL_WORDS: Final = frozenset(
    """all and anti as asc asof avg between by case cast coalesce count cross desc distinct else end except
    exists filter from full group having ilike in inner intersect is join left like limit max median min not
    null offset on or order outer over partition pivot qualify right round select semi sum then union unpivot
    using when where with""".split()  # noqa: SIM905
)


def source_hash(salt: bytes, code: str) -> str:
    """What the log holds of the code. Without the salt, a guess at a short secret could be confirmed."""
    return hashlib.sha256(_TAG + salt + code.encode(errors="surrogatepass")).hexdigest()


class RevealedSource(Document):
    """The source code of an asserted step, with the salt that ties it to the log.

    Attributes:
        version: 1.
        code: the full source.
        salt: 32 bytes in hexadecimal.

    Examples:
        >>> project = zkp.Project("audit")
        >>> df = pd.DataFrame({"age": [17, 40, 65]})
        >>> receipt = project.prove(df**5 % 97, parents=df, code="out = df**5 % 97")
        >>> source = zkp.RevealedSource.read(project.reveal(receipt).save("step.source"))
        >>> source.check(receipt)
        >>> source.code
        'out = df**5 % 97'
    """

    version: Literal[1] = 1
    code: str
    salt: Annotated[str, Field(pattern=r"^[0-9a-f]{64}$", repr=False)]

    @classmethod
    def read(cls, path: str | os.PathLike[str]) -> RevealedSource:
        """Reads a file that `save` wrote.

        Raises:
            ReceiptError: it cannot be read, or is not such a file.
        """
        try:
            return cls.model_validate_json(beginning(path, _MAX_BYTES, "The source file"))
        except ValidationError as error:
            raise ReceiptError(
                f"{path} is not a revealed source.",
                why=first_error_text(error),
                todo="Ask the owner for the file that `zkp reveal RECEIPT --out FILE` writes.",
            ) from None

    def save(self, path: str | os.PathLike[str]) -> Path:
        """Writes the file, readable by its owner alone; `.source` is added to a name without a suffix."""
        try:
            data = self.canonical() + b"\n"
        except LedgerError as error:
            raise ReceiptError("The source cannot be written.", why=error.why) from None
        return save(path, SUFFIX, data, "The source", private=True)

    def check(self, receipt: AnyReceipt) -> None:
        """Checks that the receipt holds, and that this is the code that was logged with it.

        That the code was really run is not shown: the step stays asserted.

        Raises:
            ReceiptError: the receipt does not hold, has no hash of code, or has the hash of other code.
        """
        from zkp_nb.verification.verdict import read_receipt, verify

        file = read_receipt(receipt)
        verdict = verify(file)
        if verdict.failure:
            raise ReceiptError("The receipt does not hold.", why=verdict.failure)
        if source_hash(bytes.fromhex(self.salt), self.code) != logged_hash(file.entry):
            raise ReceiptError(
                "This is not the code that was logged with the receipt.",
                why="Its salted hash is another one.",
                todo="Ask the owner to reveal the source of this very receipt.",
            )


def logged_hash(entry: object) -> str:
    """The hash of the source code in an entry.

    Raises:
        ReceiptError: it has none.
    """
    if not isinstance(entry, AssertedEntry) or not entry.code_hash:
        raise ReceiptError(
            "The receipt has no hidden source code.",
            why="Only an asserted step has, and only if its code was known and was not logged in full.",
            todo="See receipt.disclosed for what it does hold.",
        )
    return entry.code_hash


def shape(code: str, is_public: Callable[[str], bool], is_private: Callable[[str], bool]) -> str:
    """The code without its comments, and with `...` in place of its literals.

    Args:
        is_public: whether a string is the public name of a column or table; those are kept.
        is_private: whether an identifier is a private value, as in `wide.Alice`.
    """
    try:
        masked = ast.unparse(_Masker(is_public, is_private).visit(ast.parse(code)))
    except SyntaxError, ValueError, RecursionError:
        masked = _masked_words(code, lambda word: keyword.iskeyword(word) or is_public(word))
    return masked if len(masked) <= MAX_SHAPE else masked[:MAX_SHAPE] + " ..."


def _masked_words(text: str, keep: Callable[[str], bool]) -> str:
    """For text that is not Python: only the words that are known to be harmless, and operators."""
    masked = EMBEDDED.sub(lambda found: found[0] if keep(found[0].strip('"`')) else "...", text)
    return " ".join(masked.encode("ascii", "ignore").decode().split())


class _Masker(ast.NodeTransformer):
    def __init__(self, is_public: Callable[[str], bool], is_private: Callable[[str], bool]) -> None:
        self._is_public, self._is_private = is_public, is_private

    def visit_Constant(self, node: ast.Constant) -> ast.Constant:
        value = node.value
        if value is None or isinstance(value, bool) or (isinstance(value, str) and self._is_public(value)):
            return node
        if isinstance(value, str) and _QUERY.match(value):
            return ast.Constant(
                _masked_words(value, lambda it: it.lower() in _SQL_WORDS or self._is_public(it))
            )
        return ast.Constant(...)

    def visit_JoinedStr(self, node: ast.JoinedStr) -> ast.JoinedStr:
        parts = [
            ast.FormattedValue(self.visit(each.value), -1, None)
            if isinstance(each, ast.FormattedValue)
            else ast.Constant("...")
            for each in node.values
        ]
        return ast.JoinedStr([*parts])

    def generic_visit(self, node: ast.AST) -> ast.AST:
        for name in ("id", "attr", "arg", "name"):
            if isinstance(word := getattr(node, name, None), str) and self._is_private(word):
                setattr(node, name, "_")
        return super().generic_visit(node)


def masked_reason(reason: str, is_private: Callable[[str], bool]) -> str:
    """A reason with `...` in place of each quoted string and each number that is private."""
    quoted_or_number = r"""(?<!\w)'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|`[^`]*`|(?<![\w.])\d(?:[\d,.]*\d)?"""

    def masked(found: re.Match[str]) -> str:
        text = found[0].replace(",", "") if found[0][0].isdigit() else found[0][1:-1]
        return "..." if is_private(text) else found[0]

    return re.sub(quoted_or_number, masked, reason)
