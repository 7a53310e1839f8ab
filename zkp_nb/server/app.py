"""The FastAPI application of a node."""

from __future__ import annotations

from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Any, Final

from fastapi import Depends, FastAPI
from fastapi.openapi.utils import get_openapi
from pydantic import BaseModel
from pydantic.json_schema import models_json_schema

from zkp_nb.server import problems
from zkp_nb.server.api import routers
from zkp_nb.server.envelope import Envelope
from zkp_nb.server.http import BODY_MODELS, known_query
from zkp_nb.server.namespaces import NamespacePrefix
from zkp_nb.server.node import EntryVerifier, Node, verify_with_catalogue
from zkp_nb.server.register import routes as register_pages
from zkp_nb.server.settings import Settings
from zkp_nb.server.tus import TusMiddleware

if TYPE_CHECKING:
    from zkp_nb.proving import Prover

API_VERSION: Final = "1.0.0"
"""Version of the API, not of the package."""

_DESCRIPTION: Final = """\
A transparency log of datasets and of proofs about them. Errors are problem documents (RFC 9457); lists go on
at the cursor that `next` names; an `Idempotency-Key` makes a submission safe to repeat.
A request acts in the namespace of its token, or in the one that the prefix `/namespaces/NAME` selects.
"""


def create_app(
    settings: Settings,
    *,
    verify: EntryVerifier = verify_with_catalogue,
    prover: Callable[[], Prover] | None = None,
) -> FastAPI:
    """The application, ready to be served.

    Args:
        settings: of the node; its files are opened when the application starts.
        verify: verifies a proof entry before it is logged.
        prover: makes what proves the jobs; by default the settings choose it.
    """

    @asynccontextmanager
    async def lifespan(app: FastAPI) -> AsyncIterator[None]:
        node = app.state.node
        node.start()
        yield
        node.draining = True
        node.audit("node stopped", node.settings.cluster.node_id)
        node.close()
        await node.quota.close()

    node = Node.open(settings, verify, prover)
    app = FastAPI(
        title="zkp ledger",
        version=API_VERSION,
        description=_DESCRIPTION,
        lifespan=lifespan,
        docs=None,
        openapi_url="/api/v1/openapi.json",
        # Its own would hold addresses and messages of errors; see `zkp_nb.server.tracing`.
        telemetry={"tracing": False, "metrics": False, "logs": False, "auto_configure": False},
    )
    app.state.node = node
    problems.install(app)
    for router in routers:
        app.include_router(router, dependencies=[Depends(known_query)])
    app.include_router(register_pages.router)
    app.add_middleware(Envelope, node=node)
    app.add_middleware(TusMiddleware)
    app.add_middleware(NamespacePrefix)
    app.openapi = lambda: _openapi(app)  # type: ignore[method-assign]  # FastAPI's own way to extend it
    return app


def _openapi(app: FastAPI) -> dict[str, Any]:
    """The generated document, with the models of bodies that are read by hand."""
    if app.openapi_schema is None:
        document = get_openapi(
            title=app.title, version=app.version, description=app.description, routes=app.routes
        )
        described: list[type[BaseModel]] = [*BODY_MODELS, problems.ProblemDocument]
        _, models = models_json_schema(
            [(model, "validation") for model in described],
            ref_template="#/components/schemas/{model}",
        )
        components = document.setdefault("components", {}).setdefault("schemas", {})
        for name, schema in models.get("$defs", {}).items():
            components.setdefault(name, schema)
        _require_tags(document, components)
        _forbid_null(document)
        app.openapi_schema = document
    return app.openapi_schema


def _require_tags(part: Any, components: dict[str, Any]) -> None:
    """Say that the field which tells the members of a union apart must be there, as a discriminator demands."""
    if isinstance(part, dict):
        tag = part.get("discriminator")
        if isinstance(tag, dict) and isinstance(tag.get("mapping"), dict):
            for reference in tag["mapping"].values():
                required = components[reference.rpartition("/")[2]].setdefault("required", [])
                if tag["propertyName"] not in required:
                    required.append(tag["propertyName"])
    for each in part.values() if isinstance(part, dict) else part if isinstance(part, list) else ():
        _require_tags(each, components)


def _forbid_null(document: dict[str, Any]) -> None:
    """A parameter of an address or a header may be left out, but cannot be null as the framework says."""
    operations = (operation for item in document["paths"].values() for operation in item.values())
    for parameter in (each for operation in operations for each in operation.get("parameters", ())):
        schema = parameter["schema"]
        kinds = [each for each in schema.get("anyOf", ()) if each != {"type": "null"}]
        if len(kinds) == 1:
            del schema["anyOf"]
            schema.update(kinds[0])
