"""Text files that people edit by hand."""

from __future__ import annotations

import codecs


def decode_text(data: bytes) -> str:
    """UTF-8 with or without a byte-order mark, or UTF-16 with one, as Notepad and PowerShell write them.

    Raises:
        UnicodeDecodeError: it is neither.
    """
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return data.decode("utf-16" if is_utf16 else "utf-8-sig")
