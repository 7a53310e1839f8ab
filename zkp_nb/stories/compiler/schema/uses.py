"""One operation of a script."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import partial
from typing import NamedTuple

from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.objects.values import SCRIPT_CLASS, Value, is_script_function


class Use(NamedTuple):
    """A call of the hook with this name. For `call`, the first argument is the function."""

    hook: str
    args: Sequence[Value]
    options: Mapping[str, Value]

    def is_opaque(self, *, counts_shown: bool = False) -> bool:
        """Whether it is a call that computes nothing by itself.

        The body of a script's function is observed when it runs, and what unknown code returns reaches no output.
        With `counts_shown`, the arguments of `print` and of a plot do.
        """
        if self.hook != "call":
            return False
        function = self.args[0]
        if isinstance(function, Unknown):
            return not counts_shown
        if isinstance(function, type):
            return hasattr(function, SCRIPT_CLASS)
        if isinstance(function, partial):
            function = function.func
        if getattr(function, "__name__", "") == "print_text":
            return not (counts_shown or "file" in self.options)
        return is_script_function(getattr(function, "__func__", function))
