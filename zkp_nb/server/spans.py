"""Spans within the current trace of a request or a job. Without a trace, a span costs one variable lookup.

`zkp_nb.server.tracing` starts the traces, with libraries that only a node with `[monitoring] tracing_enabled`
needs. Names and attributes are routes, states and ids that the node generated: never a secret, or a user's
name or value.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from contextlib import AbstractContextManager, nullcontext
from contextvars import Context, ContextVar
from typing import Final, Protocol

Attributes = Mapping[str, str | int | tuple[str, ...]]


class Tracer(Protocol):
    """What keeps the spans of this node."""

    def span(
        self, name: str, attributes: Attributes, others: Iterable[Context]
    ) -> AbstractContextManager[object]:
        """A part of the present span. See `span`."""

    def note(self, attributes: Attributes, name: str, failed: bool) -> None:
        """See `note`."""

    def parent(self) -> str:
        """See `parent`."""


active: Final[ContextVar[Tracer | None]] = ContextVar("zkp_tracer", default=None)
"""Set while something is traced, and for whatever it calls; a thread must be given the context."""

_NOTHING: Final = nullcontext()


def span(
    name: str, attributes: Attributes | None = None, others: Iterable[Context] = ()
) -> AbstractContextManager[object]:
    """A part of what is traced now.

    Args:
        name: one of few.
        attributes: see the module.
        others: of requests that wait for the same work, and have traces of their own.
    """
    tracer = active.get()
    return _NOTHING if tracer is None else tracer.span(name, attributes or {}, others)


def note(attributes: Attributes, name: str = "", failed: bool = False) -> None:
    """Add to the present span what is only known now: its name, or that it has failed, among it."""
    tracer = active.get()
    if tracer is not None:
        tracer.note(attributes, name, failed)


def parent() -> str:
    """The present span as W3C Trace Context writes it (`traceparent`), for whoever goes on later; "" without one."""
    tracer = active.get()
    return "" if tracer is None else tracer.parent()
