"""Text files that people edit by hand."""

from __future__ import annotations

from json import detect_encoding


def decode_text(data: bytes, errors: str = "strict") -> str:
    """Decodes UTF-8, or the UTF-16 that Notepad and PowerShell write, and drops a byte-order mark.

    Raises:
        UnicodeDecodeError: it is neither.
    """
    return data.decode(detect_encoding(data), errors)
