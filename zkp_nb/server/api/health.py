"""Endpoints for monitoring: liveness, readiness, leadership and metrics."""

from __future__ import annotations

import base64
from typing import Final, Literal

from fastapi import APIRouter, Request
from fastapi.responses import Response
from pydantic import BaseModel

from zkp_nb.errors import LedgerError
from zkp_nb.formats.note import Checkpoint
from zkp_nb.server.cluster.members import Condition, Member
from zkp_nb.server.http import FRESH, Credentials, Watcher, allow, answer_json, created, node_of
from zkp_nb.server.metrics import MEDIA_TYPE
from zkp_nb.server.namespaces import Namespace
from zkp_nb.server.node import Node
from zkp_nb.server.problems import KINDS, Problem, Responses, errors, responses

router = APIRouter(tags=["node"])


class HealthDocument(BaseModel):
    """The node answers."""

    status: Literal["ok"] = "ok"


class NodeDocument(BaseModel):
    """A node of the cluster."""

    id: str
    state: Condition


class CheckpointDocument(BaseModel):
    """The newest signed tree head; the root in base64."""

    size: int
    root: str


class ClusterDocument(BaseModel):
    """The cluster: who leads, since which term, who is there, how far the database's standbys are behind."""

    cluster_id: str
    leader: str
    term: int
    nodes: list[NodeDocument]
    replication_lag_bytes: int
    checkpoint: CheckpointDocument
    fenced: bool = False


class ClusterSummary(BaseModel):
    """What anybody may know: no names, addresses or checkpoint. `nodes_running` is null while etcd is away.

    A `fenced` ledger may lack entries. It can be read, but accepts no entry until `zkp backups resume`.
    """

    status: Literal["ok", "fenced", "unavailable"]
    nodes_running: int | None


class ProblemKind(BaseModel):
    """What a `type` of a problem document means."""

    type: str
    title: str
    status: int
    advice: str


_observer: Final = allow("reader", "auditor", "admin", public=True)

_METRICS: Final[Responses] = {
    200: {"content": {"text/plain": {"schema": {"type": "string"}}}, "description": "Text exposition"}
}


@router.get("/health", operation_id="getLiveness")
async def live() -> HealthDocument:
    """Liveness: the process answers. Never touches the database."""
    return HealthDocument()


@router.get(
    "/health/ready", response_model=HealthDocument, responses=errors(503), operation_id="getReadiness"
)
async def ready(request: Request) -> Response:
    """Readiness: storage answers, the log agrees with its checkpoint, the node is not stopping."""
    node = node_of(request)
    why = await node.work(node.ready)
    if why:
        raise Problem("unavailable", why, {"Retry-After": "2"})
    return created(HealthDocument(), 200)


@router.get("/health/read", response_model=HealthDocument, responses=errors(503), operation_id="checkReading")
async def can_read(request: Request) -> Response:
    """Whether the log can be read. Unlike readiness, this does not need etcd."""
    node = node_of(request)
    await node.work(node.ledger.checkpoint)
    return answer_json(request, HealthDocument(), FRESH)


@router.get(
    "/health/write", response_model=HealthDocument, responses=errors(503), operation_id="checkWriting"
)
async def can_write(request: Request) -> Response:
    """Whether an entry could be logged. The node takes every step of an append, but adds nothing to the log."""
    if not await node_of(request).write_check.passes():
        raise Problem("unavailable", "No entry can be logged.", {"Retry-After": "2"})
    return answer_json(request, HealthDocument(), FRESH)


@router.get(
    "/api/cluster/status",
    response_model=ClusterDocument | ClusterSummary,
    openapi_extra={"security": [{}]},  # the token is optional
    responses=responses(),
    operation_id="getClusterStatus",
)
async def status(request: Request, credentials: Credentials) -> Response:
    """Leader, term, nodes, replication lag and the checkpoint. A single node leads itself in term 1.

    All nodes take entries; the leader also puts the jobs of nodes that are gone back into the queue.
    Without a token, the answer says only whether the cluster works and how many nodes run.
    """
    node = node_of(request)
    if "authorization" in request.headers or node.settings.security.public_reads:
        caller = await _observer(request, credentials)
        return answer_json(request, await node.work(_status, node, caller.namespace), FRESH)
    await node.count(f"address:{request.client.host if request.client else ''}")
    return answer_json(request, await node.work(_summary, node), FRESH)


@router.get("/metrics", responses=responses() | _METRICS, response_class=Response, operation_id="getMetrics")
async def metrics(request: Request, _: Watcher) -> Response:
    """Prometheus metrics."""
    node = node_of(request)
    text = await node.work(node.metrics.text)
    return Response(text, media_type=MEDIA_TYPE, headers={"Cache-Control": "no-store"})


@router.get(
    "/problems/{slug}", response_model=ProblemKind, responses=errors(404, 422), operation_id="explainProblem"
)
async def explain(slug: str) -> ProblemKind:
    """What a problem document's `type` means."""
    kind = KINDS.get(slug)
    if kind is None:
        raise Problem("not-found", "No problem has this name.")
    return ProblemKind(type=f"/problems/{slug}", title=kind.title, status=kind.status, advice=kind.advice)


def _members(node: Node) -> list[Member]:
    alone = Member(node.settings.cluster.node_id, node.condition, 1)
    return [alone] if node.members is None else node.members.all()


def _summary(node: Node) -> ClusterSummary:
    try:
        running = sum(each.state == "running" for each in _members(node))
        if node.ready():
            return ClusterSummary(status="unavailable", nodes_running=running)
        return ClusterSummary(status="fenced" if node.storage.is_fenced() else "ok", nodes_running=running)
    except LedgerError:
        return ClusterSummary(status="unavailable", nodes_running=None)


def _status(node: Node, namespace: Namespace) -> ClusterDocument:
    cluster = node.settings.cluster
    head = Checkpoint.parse(namespace.ledger.checkpoint().decode().partition("\n\n")[0] + "\n")
    there = _members(node)
    return ClusterDocument(
        cluster_id=cluster.cluster_id,
        leader=there[0].name if there else "",
        term=there[0].since if there else 0,
        nodes=[NodeDocument(id=each.name, state=each.state) for each in there],
        fenced=node.storage.is_fenced(),
        replication_lag_bytes=node.storage.replication_lag(),
        checkpoint=CheckpointDocument(size=head.size, root=base64.b64encode(head.root).decode()),
    )
