"""What a record calls a column whose name is a private value (docs/disclosure.md)."""

from __future__ import annotations

import re
from typing import Final

HIDDEN_NAME: Final = re.compile(r"hidden [1-9][0-9]*")
