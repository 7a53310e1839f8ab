"""Who may read a register: a reader of its namespace, or anyone once its administrator has opened it."""

from __future__ import annotations

import base64
from typing import Annotated, Final

from fastapi import Depends, Request

from zkp_nb.ledger.store import LogStore
from zkp_nb.server.http import Credentials, allow, node_of
from zkp_nb.server.problems import Problem
from zkp_nb.server.register.service import Register
from zkp_nb.server.register.tables import RegisterTables
from zkp_nb.server.state import NodeState

_allow_reader: Final = allow("reader")


def set_public(log: LogStore, state: NodeState, is_public: bool, subject: str) -> None:
    """Opens or closes a namespace's register, on all nodes at once."""
    state.audit("register opened" if is_public else "register closed", subject)
    with log.writing() as writer:
        tables = RegisterTables(writer)
        tables.create()
        tables.set_public(is_public)


async def count_anonymous(request: Request) -> None:
    """Takes a request from the quota of its address."""
    await node_of(request).count(f"address:{request.client.host if request.client else ''}")


async def readable_register(request: Request, _: Credentials = None) -> Register:
    """The register that a request is for. Raises `Problem` if its caller may not read it."""
    node = node_of(request)
    header = request.headers.get("authorization")
    refusal = None
    if header is not None:
        try:
            caller = await _allow_reader(_with_bearer(request, header), None)
            return Register(node, caller.namespace)
        except Problem as problem:
            # An expired token, or one for another namespace, must not hide what anyone may read.
            if problem.slug not in ("unauthenticated", "forbidden"):
                raise
            # A browser asks for another password only after the challenge below.
            if not header.lower().startswith("basic "):
                refusal = problem
    else:
        await count_anonymous(request)
    name = request.scope["state"].get("namespace") or node.namespaces.home.name
    namespace = await node.work(node.namespaces.get, name)
    if namespace is not None:
        register = Register(node, namespace, is_anonymous=True)
        if await node.work(register.is_public):
            return register
    raise refusal or token_needed("This register is private, and needs a token with the role reader.")


def token_needed(sentence: str) -> Problem:
    """The refusal at which a browser asks for a password."""
    return Problem(
        "unauthenticated",
        f"{sentence} In a browser, enter the token as the password, with any user name.",
        {"WWW-Authenticate": 'Basic realm="register"'},
    )


def _with_bearer(request: Request, header: str) -> Request:
    """The request with a browser's password as its token.

    Browsers repeat a password unasked, also for other sites' requests. So it counts only here, where nothing changes.
    """
    scheme, _, encoded = header.partition(" ")
    if scheme.lower() != "basic":
        return request
    try:
        token = base64.b64decode(encoded).partition(b":")[2]
    except ValueError:
        return request
    return Request({**request.scope, "headers": [(b"authorization", b"Bearer " + token)]})


ReadableRegister = Annotated[Register, Depends(readable_register)]
