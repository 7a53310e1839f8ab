"""What test_step_output.py shares with other tests."""

import re

MAX_LINES = 12


def beside_figures(text):
    """The lines that are not in a table, or its caption."""
    return [line for line in text.splitlines() if not re.match(r" +\||✓ `\w+` is \w+:$|`\w+`$", line)]


def beside_method(text):
    """The lines of `agree` or `handover` before and after the method, which stands between empty lines."""
    header, *_, ending = text.split("\n\n")
    return [*header.splitlines(), *beside_figures(ending)]
