"""The compiler's hooks, wrapped so that they also observe what the script learns about its sources' schemas."""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace
from typing import Final

from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.stories.compiler import hooks
from zkp_nb.stories.compiler.schema.number_types import observe_dtypes
from zkp_nb.stories.compiler.schema.uses import Use
from zkp_nb.stories.compiler.session import current

_ONLY_PASS_ON: Final = frozenset(
    {
        "attempt",
        "bind",
        "branch",
        "function",
        "jump",
        "load",
        "logic",
        "logical_not",
        "make_slice",
        "named",
        "within",
    }
)
"""The hooks that hand a value on, or test its truth, without looking into it."""

_READ_THEIR_CALLER: Final = frozenset({"import_from", "import_module"})


def observing_schemas(inner: object) -> SimpleNamespace:
    """The same hooks as those of `inner`."""
    wrapped = {}
    for name in hooks.__all__:
        hook = getattr(inner, name)
        wrapped[name] = hook if name in _ONLY_PASS_ON | _READ_THEIR_CALLER else _observing(name, hook)
    return SimpleNamespace(**wrapped)


def _observing(name: str, hook: Callable[..., object]) -> Callable[..., object]:
    def observed(*args: object, **options: object) -> object:
        use = Use(name, args, options)
        if CONTEXT.get().types.asked:
            observe_dtypes(use)
        return current().headers.run(use, hook)

    return observed
