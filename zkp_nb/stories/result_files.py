"""Replaces a result and its page, so that the page beside a result never shows another one."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

from zkp_nb.errors import ReceiptError
from zkp_nb.util.files import write_atomically


def page_beside(result: Path) -> Path:
    """The path of a result's page."""
    return result.with_name(f"{result.name}.html")


@contextmanager
def replacing_result(target: Path, content: bytes) -> Iterator[Path]:
    """Yields a new result in a hidden folder, and then puts it in its place, with any page that was written beside it.

    Raises:
        ReceiptError: a file cannot be written. The old result then stays, and no other page stands beside it.
    """
    page = page_beside(target)
    try:
        with TemporaryDirectory(prefix=".zkp-", dir=target.parent) as folder:
            new = Path(folder, target.name)
            write_atomically(new, content)
            yield new
            # In this order, an interruption can leave a result without a page, but not with another's.
            if page.is_file() or page_beside(new).exists():
                page.unlink(missing_ok=True)
            new.replace(target)
            if page_beside(new).exists():
                page_beside(new).replace(page)
    except (OSError, ReceiptError) as error:
        if isinstance(error, ReceiptError) and not isinstance(error.__context__, OSError):
            raise
        raise ReceiptError(
            f"{target} and its page cannot be written, so an earlier result stays.",
            why=f"{error.strerror}." if isinstance(error, OSError) else error.why,
            todo="Make room there, or choose another place with --out.",
        ) from None
