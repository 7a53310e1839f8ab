"""Traces by OpenTelemetry, sent to a collector by OTLP over HTTP, as the standard variables `OTEL_...` say.

The tracer provider is private to the node, because the framework would write URLs and error messages to a
global one.
"""

from __future__ import annotations

import os
import threading
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import Context
from typing import Final

from opentelemetry.context import Context as Parent
from opentelemetry.exporter.otlp.proto.http.trace_exporter import OTLPSpanExporter
from opentelemetry.sdk.resources import OTELResourceDetector, Resource
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor
from opentelemetry.trace import Link, SpanKind, StatusCode, get_current_span
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

from zkp_nb.formats.note import VerifierKey
from zkp_nb.ledger.store import LogReader, LogStore, LogWriter
from zkp_nb.server.problems import Problem
from zkp_nb.server.settings import SettingsError
from zkp_nb.server.spans import Attributes, active, span

_PROTOCOL: Final = "http/protobuf"
_FAREWELL_SECONDS: Final = 5.0
"""How long the end of a node may wait for a collector that does not answer."""

_W3C: Final = TraceContextTextMapPropagator()


class Tracing:
    """Begins the traces of one node, and is the `Tracer` of what happens in them.

    Args:
        node: its name.

    Raises:
        SettingsError: the variables ask for another protocol.
    """

    def __init__(self, node: str) -> None:
        for name in ("OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", "OTEL_EXPORTER_OTLP_PROTOCOL"):
            if os.environ.get(name, _PROTOCOL) != _PROTOCOL:
                raise SettingsError(
                    f"The environment variable {name} cannot be used.",
                    why=f"Traces are sent by {_PROTOCOL}, which every collector understands.",
                    todo="Remove it, and name the collector's port for HTTP, mostly 4318.",
                )
        named = Resource({"service.name": "zkp-ledger", "service.instance.id": node})
        self._provider = TracerProvider(
            resource=Resource.create().merge(named).merge(OTELResourceDetector().detect()),
            shutdown_on_exit=False,
        )
        self._provider.add_span_processor(BatchSpanProcessor(OTLPSpanExporter()))
        self._tracer = self._provider.get_tracer("zkp_nb.server")

    def close(self) -> None:
        """Send what is left."""
        last = threading.Thread(target=self._provider.shutdown, name="zkp-traces", daemon=True)
        last.start()
        last.join(_FAREWELL_SECONDS)

    def of_log(self, log: LogStore) -> LogStore:
        """The log, with a span for each of its transactions."""
        return _TracedLog(log)

    @contextmanager
    def request(self, headers: Mapping[str, str]) -> Iterator[None]:
        """Trace a request, which may go on with its client's trace."""
        with self._begun("request", SpanKind.SERVER, _W3C.extract(headers), {}):
            yield

    @contextmanager
    def job(self, parent: str, attributes: Attributes) -> Iterator[None]:
        """Trace a job on its worker. `parent` is what `spans.parent` gave where the job was submitted."""
        context = _W3C.extract({"traceparent": parent})
        with self._begun("job", SpanKind.CONSUMER, context, attributes):
            yield

    @contextmanager
    def span(self, name: str, attributes: Attributes, others: Iterable[Context]) -> Iterator[None]:
        """See `spans.span`."""
        links = [Link(each.run(get_current_span).get_span_context()) for each in others]
        with self._kept(name, SpanKind.INTERNAL, None, attributes, links):
            yield

    def note(self, attributes: Attributes, name: str, failed: bool) -> None:
        """See `spans.note`."""
        present = get_current_span()
        present.set_attributes(attributes)
        if name:
            present.update_name(name)
        if failed:
            present.set_status(StatusCode.ERROR)

    def parent(self) -> str:
        """See `spans.parent`."""
        written: dict[str, str] = {}
        _W3C.inject(written)
        return written.get("traceparent", "")

    @contextmanager
    def _begun(self, name: str, kind: SpanKind, parent: Parent, attributes: Attributes) -> Iterator[None]:
        token = active.set(self)
        try:
            with self._kept(name, kind, parent, attributes, []):
                yield
        finally:
            active.reset(token)

    @contextmanager
    def _kept(
        self, name: str, kind: SpanKind, parent: Parent | None, attributes: Attributes, links: list[Link]
    ) -> Iterator[None]:
        with self._tracer.start_as_current_span(
            name, parent, kind, attributes, links, record_exception=False, set_status_on_exception=False
        ) as present:
            try:
                yield
            except Problem:  # an answer like any other
                raise
            except Exception as error:  # its message may quote what was sent
                present.set_attribute("error.type", type(error).__name__)
                present.set_status(StatusCode.ERROR)
                raise


class _TracedLog:
    def __init__(self, log: LogStore) -> None:
        self._log = log
        self.signer = log.signer
        self.check_storage = log.check_storage
        self.close = log.close

    @property
    def key(self) -> VerifierKey:
        """Public key of the log."""
        return self._log.key

    @contextmanager
    def reading(self) -> Iterator[LogReader]:
        """A snapshot."""
        with span("log read"), self._log.reading() as reader:
            yield reader

    @contextmanager
    def writing(self) -> Iterator[LogWriter]:
        """The only writer."""
        with span("log write"), self._log.writing() as writer:
            yield writer
