"""Traces, as a collector gets them: from a client to log, etcd and job, and nothing of what was sent."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import pytest
from fastapi import FastAPI
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import (
    ExportTraceServiceRequest,
    ExportTraceServiceResponse,
)
from opentelemetry.proto.trace.v1.trace_pb2 import Span, Status
from opentelemetry.sdk.trace import TracerProvider

from tests.server.conftest import Join, body_of, check_proof, client_of, make_record, serving, token
from tests.server.work import SEED, Gate, loans
from zkp_nb.ledger import DatasetEntry
from zkp_nb.proving.remote import RemoteProver
from zkp_nb.server import Settings, SettingsError, create_app
from zkp_nb.srs import MIN_DEPTH

TRACE, SPAN = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"


@dataclass
class Collector:
    """What was sent to an OTLP/HTTP endpoint. Spans are there once their node has stopped."""

    requests: list[ExportTraceServiceRequest] = field(default_factory=list)

    @property
    def spans(self) -> list[Span]:
        return [
            span
            for request in self.requests
            for resource in request.resource_spans
            for scope in resource.scope_spans
            for span in scope.spans
        ]

    def one(self, name: str) -> Span:
        (found,) = (each for each in self.spans if each.name == name)
        return found

    def below(self, above: Span) -> list[str]:
        """Names of the spans directly below one."""
        return [each.name for each in self.spans if each.parent_span_id == above.span_id]

    def node_of(self, span: Span) -> str:
        """The node that made a span."""
        for request in self.requests:
            for resource in request.resource_spans:
                if any(span in scope.spans for scope in resource.scope_spans):
                    attributes = {each.key: each.value.string_value for each in resource.resource.attributes}
                    assert attributes["service.name"] == "zkp-ledger"
                    return attributes["service.instance.id"]
        raise AssertionError(span)


def told(span: Span) -> dict[str, Any]:
    """Attributes of a span."""
    found: dict[str, Any] = {}
    for each in span.attributes:
        kind = each.value.WhichOneof("value")
        value = getattr(each.value, kind)
        found[each.key] = [one.string_value for one in value.values] if kind == "array_value" else value
    return found


@pytest.fixture
def collector(monkeypatch: pytest.MonkeyPatch) -> Iterator[Collector]:
    collected = Collector()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            assert self.path == "/v1/traces"
            body = self.rfile.read(int(self.headers["Content-Length"]))
            collected.requests.append(ExportTraceServiceRequest.FromString(body))
            answer = ExportTraceServiceResponse().SerializeToString()
            self.send_response(200)
            self.send_header("Content-Type", "application/x-protobuf")
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

        def log_message(self, *_: object) -> None:
            return

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    thread = threading.Thread(target=server.serve_forever)
    thread.start()
    monkeypatch.setenv("OTEL_EXPORTER_OTLP_ENDPOINT", f"http://127.0.0.1:{server.server_port}")
    yield collected
    server.shutdown()
    thread.join()
    server.server_close()


ON = {"monitoring": {"tracing_enabled": True}}


@pytest.mark.anyio
async def test_a_request_and_what_it_asked_of_the_log(
    settings: Callable[..., Settings], collector: Collector
) -> None:
    async with client_of(create_app(settings(**ON), verify=check_proof), ("submitter", "reader")) as client:
        entry = body_of(DatasetEntry(record=make_record("payroll")))
        headers = {"traceparent": f"00-{TRACE}-{SPAN}-01"}
        made = await client.post("/api/v1/entries", json=entry, headers=headers)
        assert made.status_code == 201
        assert (await client.get("/api/v1/entries/7")).status_code == 404
        assert (await client.get("/api/v1/datasets/payroll?income=1")).status_code == 422
        secret = client.headers["authorization"].removeprefix("Bearer ")
    submitted = collector.one("POST /api/v1/entries")
    assert (submitted.trace_id.hex(), submitted.parent_span_id.hex()) == (TRACE, SPAN)
    assert submitted.kind == Span.SPAN_KIND_SERVER
    assert told(submitted) == {
        "http.request.method": "POST", "http.route": "/api/v1/entries", "http.response.status_code": 201,
        "user.roles": ["reader", "submitter"], "zkp.request.id": made.headers["x-request-id"],
    }  # fmt: skip
    assert "log append" in collector.below(submitted)
    assert "log write" in collector.below(collector.one("log append"))
    missing = collector.one("GET /api/v1/entries/{index}")
    assert told(missing)["http.response.status_code"] == 404
    assert "log read" in collector.below(missing)
    assert {each.status.code for each in collector.spans} == {Status.STATUS_CODE_UNSET}
    # Nothing of what a node does by itself is traced: each trace is one of the three requests.
    assert len({each.trace_id for each in collector.spans}) == 3
    sent = b"".join(each.SerializeToString() for each in collector.requests)
    assert not [
        each for each in (secret, "payroll", "income", made.json()["leaf_hash"]) if each.encode() in sent
    ]


@pytest.mark.slow("server")
def test_a_job_belongs_to_the_trace_of_its_client(join: Join, gate: Gate, collector: Collector) -> None:
    """The client asks one node, and another one has the job."""
    gate.opened.set()
    asked, worker = (join(name, gate.prover, **ON) for name in ("asked", "worker"))
    asked.state.node.workers._willing = lambda: False
    tracer = TracerProvider().get_tracer("a notebook")
    with ExitStack() as stack:
        url, _ = (stack.enter_context(serving(app)) for app in (asked, worker))
        prover = RemoteProver(url, token(), tell=lambda _: None)
        stack.callback(prover.close)
        with tracer.start_as_current_span("cell") as cell:
            prover.commit(loans(), MIN_DEPTH, bytes.fromhex(SEED))
    submitted, job = collector.one("POST /api/v1/jobs"), collector.one("job")
    assert (
        int(submitted.trace_id.hex(), 16) == int(job.trace_id.hex(), 16) == cell.get_span_context().trace_id
    )
    assert int(submitted.parent_span_id.hex(), 16) == cell.get_span_context().span_id
    assert job.parent_span_id == submitted.span_id
    assert (collector.node_of(submitted), collector.node_of(job)) == ("asked", "worker")
    assert {"zkp.job.task": "commit", "zkp.job.state": "succeeded"}.items() <= told(job).items()
    assert collector.below(job) == ["upload read"]
    sent = b"".join(each.SerializeToString() for each in collector.requests)
    assert not [each for each in (SEED, token()[:20], "town", "Ulm") if each.encode() in sent]


@pytest.mark.anyio
async def test_waits_for_etcd_are_seen(join: Join, collector: Collector) -> None:
    async with client_of(join("node-0", **ON)) as client:
        await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record())))
    assert "etcd" in collector.below(collector.one("log append"))


@pytest.mark.anyio
async def test_nothing_is_traced_unless_it_is_asked_for(app: FastAPI, collector: Collector) -> None:
    async with client_of(app) as client:
        await client.post("/api/v1/entries", json=body_of(DatasetEntry(record=make_record())))
    assert collector.requests == []


def test_a_protocol_that_is_not_spoken(
    settings: Callable[..., Settings], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc")
    with pytest.raises(SettingsError, match=r"OTEL_EXPORTER_OTLP_PROTOCOL cannot be used.*http/protobuf"):
        create_app(settings(**ON))
