"""What came from what: tables by their name, and the descendants or ancestors of a table."""

from __future__ import annotations

from functools import partial
from typing import Annotated, Literal

from fastapi import APIRouter, Query, Request
from fastapi.responses import Response

from zkp_nb.errors import LedgerError
from zkp_nb.ledger.log import UnknownDataset
from zkp_nb.ledger.names import index_next_names
from zkp_nb.ledger.questions import MAX_NAMESAKES, named_records
from zkp_nb.ledger.relatives import (
    MAX_PAGE,
    MAX_RELATIVES,
    AnswerTooLong,
    Question,
    RelativesPage,
    check_column,
    relatives_page,
)
from zkp_nb.server.api.entries import Hex32, RecordList
from zkp_nb.server.http import Reader, answer_json, node_of
from zkp_nb.server.namespaces import Access, Namespace
from zkp_nb.server.problems import Problem, responses

router = APIRouter(prefix="/api/v1", tags=["entries"])

Name = Annotated[str, Query(min_length=1, max_length=1024)]


@router.get("/names", response_model=RecordList, responses=responses(), operation_id="findTables")
async def find_tables(
    request: Request,
    caller: Reader,
    name: Name,
    limit: Annotated[int, Query(ge=1, le=MAX_NAMESAKES + 1)] = 100,
) -> Response:
    """The newest tables with a name, or with an id that begins with these 16 or more digits, the newest first."""
    return answer_json(request, await node_of(request).work(_named, caller.namespace, name, limit))


@router.get(
    "/datasets/{dataset_id}/relatives",
    response_model=RelativesPage,
    responses=responses(404),
    operation_id="getRelatives",
)
async def get_relatives(
    request: Request,
    caller: Reader,
    dataset_id: Hex32,
    direction: Literal["descendants", "ancestors"] = "descendants",
    column: Annotated[str | None, Query(max_length=1024)] = None,
    start: Annotated[int, Query(ge=0, le=MAX_RELATIVES)] = 0,
    limit: Annotated[int, Query(ge=1, le=MAX_PAGE)] = MAX_PAGE,
    size: Annotated[int | None, Query(ge=0, le=2**53 - 1)] = None,
) -> Response:
    """The tables that came from a table or from one of its columns, or those that it came from."""
    if column is not None and direction == "ancestors":
        raise Problem("invalid", "Only descendants can be listed by a column.")
    paging = partial(_page, caller, Question(dataset_id, direction, column), start, limit, size)
    return answer_json(request, await node_of(request).work(paging))


def _named(namespace: Namespace, name: str, limit: int) -> RecordList:
    while index_next_names(namespace.written):
        pass
    return RecordList(records=named_records(namespace.ledger, name, limit))


def _page(caller: Access, question: Question, start: int, limit: int, size: int | None) -> RelativesPage:
    ledger = caller.namespace.ledger
    try:
        record = ledger.dataset(question.table)
    except UnknownDataset:
        raise Problem("not-found", "The log holds no dataset with this id.") from None
    try:
        check_column(record, question.column)
    except LedgerError:
        raise Problem("invalid", "The table has no such column.") from None
    try:
        return relatives_page(ledger, question, start, limit, size, with_submitters=not caller.is_anonymous)
    except AnswerTooLong as error:
        raise Problem("invalid", str(error)) from None
