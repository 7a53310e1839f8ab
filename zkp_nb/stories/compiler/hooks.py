"""All that rewritten code calls."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final, NoReturn

from zkp_nb.stories.compiler.control_flow.control import (
    branch,
    comprehend,
    for_loop,
    logic,
    logical_not,
    while_loop,
)
from zkp_nb.stories.compiler.control_flow.exceptions import (
    assert_true,
    attempt,
    context_manager,
    throw,
    with_cleanup,
    within,
)
from zkp_nb.stories.compiler.control_flow.flow import jump
from zkp_nb.stories.compiler.control_flow.functions import function
from zkp_nb.stories.compiler.libraries.calls import base_class, call, decorator, keywords
from zkp_nb.stories.compiler.libraries.imports import import_from, import_module
from zkp_nb.stories.compiler.objects.access import (
    attribute,
    bind,
    delete_item,
    item,
    load,
    named,
    set_attribute,
    set_item,
)
from zkp_nb.stories.compiler.objects.containers import (
    collect,
    entries_of,
    existing_key,
    live_entries,
    pairs_of,
    unpack,
)
from zkp_nb.stories.compiler.objects.operators import augment, compare, format_field, join_strings, operate
from zkp_nb.stories.compiler.objects.values import Value, is_constant, is_open_entry
from zkp_nb.stories.compiler.session import current

__all__ = [
    "assert_true", "attempt", "attribute", "augment", "base_class", "bind", "branch", "call", "collect", "compare",
    "comprehend", "constant", "constant_entries", "context_manager", "decorator", "delete_item", "entries_of",
    "existing_key", "for_loop", "format_field", "function", "import_from", "import_module", "item", "join_strings",
    "jump", "keywords", "load", "logic", "logical_not", "make_slice", "named", "operate", "pairs_of",
    "refuse_statement", "set_attribute", "set_item", "throw", "unpack", "while_loop", "with_cleanup", "within",
]  # fmt: skip

make_slice: Final = slice

_NOT_CONSTANT: Final = (
    "A class body, a lazy generator or a `match` on patterns cannot branch or loop on the data.",
    "Use a function that returns a list, or `if`.",
)


def constant(value: Value) -> Value:
    """A value on which Python itself branches."""
    return value if is_constant(value) else current().stop(*_NOT_CONSTANT)


def constant_entries(items: Value) -> Iterator[Value]:
    """Items over which Python itself loops."""
    for entry in live_entries(items):
        yield current().stop(*_NOT_CONSTANT) if is_open_entry(entry) else entry


def refuse_statement(kind: str) -> NoReturn:
    """A statement without a translation."""
    current().stop(
        f"A statement of the kind {kind} is not supported.", "Use plain `for`, `with` or `except`."
    )
