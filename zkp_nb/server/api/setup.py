"""The server's trusted setup, for clients that prove locally (specification: ceremonies, "A server's setup").

Only the verification key and points leave the node. Clients check every point against that key.
"""

from __future__ import annotations

import base64
from collections.abc import Callable
from typing import TYPE_CHECKING, Annotated, Final

from fastapi import APIRouter, Path, Query, Request
from fastapi.responses import Response
from pydantic import BaseModel

from zkp_nb.errors import SetupError
from zkp_nb.server.http import IMMUTABLE, Reader, Submitter, answer, answer_json, node_of
from zkp_nb.server.logs import describe, log
from zkp_nb.server.node import Node
from zkp_nb.server.problems import Problem, Responses, responses
from zkp_nb.srs import LANES, MAX_DEPTH, MAX_SENT_POINTS, check_grid, srs_id_of
from zkp_nb.verification.own_setups import remember_servers_setup

if TYPE_CHECKING:
    from zkp_nb._core import Srs

router = APIRouter(prefix="/api/v1", tags=["setup"])

SetupId = Annotated[str, Path(pattern=r"^[0-9a-f]{64}$")]

_OCTETS: Final = "application/octet-stream"
_POINTS: Final[Responses] = {
    200: {
        "content": {_OCTETS: {"schema": {"type": "string", "format": "binary"}}},
        "description": "Points of 32 bytes each",
    }
}


class TeamSetupDocument(BaseModel):
    """The setup under which a team commits tables: its id, its verification key (base64), and the most rows."""

    srs_id: str
    verification_key: str
    rows: int


@router.get("/setup", response_model=TeamSetupDocument, responses=responses(404), operation_id="getTeamSetup")
async def get_setup(request: Request, _: Reader) -> Response:
    """The setup under which this server's clients commit their tables, so that their trails can join."""
    node = node_of(request)
    return answer_json(request, await node.work(_describe_setup, node))


@router.get(
    "/setup/{srs_id}/points", responses=responses(404) | _POINTS, response_class=Response,
    operation_id="getFirstPoints",
)  # fmt: skip
async def get_first_points(request: Request, _: Submitter, srs_id: SetupId) -> Response:
    """The monomials, the blinding points, and the first 65,536 points of each grid."""
    return await _send_points(request, srs_id, lambda setup: setup.first_points())


@router.get(
    "/setup/{srs_id}/lanes", responses=responses(404) | _POINTS, response_class=Response,
    operation_id="getLanePoints",
)  # fmt: skip
async def get_lane_points(
    request: Request,
    _: Submitter,
    srs_id: SetupId,
    depth: Annotated[int, Query(ge=1, le=MAX_DEPTH)],
    start: Annotated[int, Query(ge=0, le=LANES)],
    end: Annotated[int, Query(ge=1, le=LANES)],
) -> Response:
    """The lanes from `start` to before `end` of a grid: at most 262,144 points, all of one range of lanes."""
    if not 0 < (end - start) * depth <= MAX_SENT_POINTS:
        raise Problem("invalid", f"Ask for 1 to {MAX_SENT_POINTS:,} points at once.")
    return await _send_points(request, srs_id, lambda setup: _lane_points(setup, depth, start, end))


def _describe_setup(node: Node) -> TeamSetupDocument:
    try:
        key = node.workers.verification_key()
        rows = node.workers.own_rows(srs_id_of(key))
    except SetupError as error:  # A node that only logs may have no cache.
        log("error", "the node has no setup for its clients", why=str(error), **describe(error))
        raise Problem("not-found", "This server has no setup for its clients.") from None
    return TeamSetupDocument(
        srs_id=srs_id_of(key), verification_key=base64.b64encode(key).decode(), rows=rows
    )


async def _send_points(request: Request, srs_id: str, encode: Callable[[Srs], bytes]) -> Response:
    node = node_of(request)
    async with node.turn_for_points:
        points = await node.work(_encode_points, node, srs_id, encode)
    return answer(request, points, _OCTETS, IMMUTABLE)


def _encode_points(node: Node, srs_id: str, encode: Callable[[Srs], bytes]) -> bytes:
    from zkp_nb._core import CoreError, Rejected

    if (setup := node.workers.own_setup(srs_id)) is None:
        raise Problem("not-found", "This server does not have that setup.")
    remember_servers_setup(srs_id)  # It may be the development setup of whoever runs the server.
    try:
        return encode(setup)
    except (CoreError, Rejected) as error:
        log("error", "the points of the setup cannot be sent", why=str(error))
        raise Problem("internal", "The server cannot read or store its setup.") from None


def _lane_points(setup: Srs, depth: int, start: int, end: int) -> bytes:
    check_grid(setup, depth, end)
    # Each range doubles the lanes before it, so two lanes of one range have the same highest bit.
    first_range_end = 2**16 // depth
    if end > first_range_end and start.bit_length() != (end - 1).bit_length():
        raise Problem("invalid", "The lanes must lie in one range.")
    return setup.lane_points(depth, start, end)
