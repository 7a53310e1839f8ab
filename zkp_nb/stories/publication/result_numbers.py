"""Names a result in a warning as the preview beside that warning does: `cell_5` is shown there as "Result 4"."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Final

from zkp_nb.verification.shown_cells import ShownNotebook

_NAME: Final = re.compile(r"`([^`]+)`")


def result_numbers(shown: ShownNotebook) -> dict[str, int]:
    """Returns the number that readers see above each result with figures, by the result's name."""
    numbered = (passage for passage in shown.passages() if passage.number)
    return {name: passage.number for passage in numbered for name in passage.names}


def with_result_numbers(warning: str, numbers: Mapping[str, int]) -> str:
    """Puts the number of each result before its name. The name stays, since options such as --without take it."""

    def numbered(name: re.Match[str]) -> str:
        return f"Result {numbers[name[1]]} ({name[0]})" if name[1] in numbers else name[0]

    return _NAME.sub(numbered, warning)
