"""Takes credentials out of code, before a note stores it."""

from __future__ import annotations

import re
from typing import Final

from zkp_nb.util.addresses import redacted

_ADDRESS: Final = re.compile(r"""[A-Za-z][A-Za-z0-9+.-]+://[^\s'"]+""")
_SECRET_NAME: Final = r"\w*(?:password|passwd|pwd|secret|token|credential|api_?key|access_key|account_key)\w*"
_STRING: Final = r"""[A-Za-z]{0,2}(?:'(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*")"""
_SECRETS: Final = (
    (re.compile(r"""(\b(?:storage_options|headers)\s*=\s*)(?:\{[^{}]*\}|dict\([^()]*\))"""), r"\1..."),
    (re.compile(r"""([;'"]\s*(?:pwd|password)=)[^;'"\s]+""", re.IGNORECASE), r"\1..."),
    (re.compile(rf"""(\b{_SECRET_NAME}(?:\s*=|['"]\s*:)\s*){_STRING}""", re.IGNORECASE), r"\1..."),
)
_ANY_SECRET: Final = re.compile(rf"{_SECRET_NAME}|storage_options|headers", re.IGNORECASE)


def without_secrets(code: str) -> str:
    """Returns code without the credentials and query strings of addresses, and without values named as secrets."""
    code = _ADDRESS.sub(lambda address: redacted(address[0]), code) if "://" in code else code
    for pattern, replacement in _SECRETS if _ANY_SECRET.search(code) else ():
        code = pattern.sub(replacement, code)
    return code
