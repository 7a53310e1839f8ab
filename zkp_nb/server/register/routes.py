"""The addresses that a browser opens: the list, the page and files of each agreement, and the verifier page."""

from __future__ import annotations

import re
from collections.abc import Callable, Coroutine
from functools import partial
from typing import Annotated, Any
from urllib.parse import quote

from fastapi import APIRouter, Path, Query, Request
from fastapi.exceptions import RequestValidationError
from fastapi.responses import PlainTextResponse, RedirectResponse, Response
from fastapi.routing import APIRoute

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import with_history
from zkp_nb.formats.methods.document import file_stem
from zkp_nb.formats.methods.ids import AGREED, reference_of
from zkp_nb.formats.register import REFERENCE, AgreementEvent, ResultEvent
from zkp_nb.server.http import node_of
from zkp_nb.server.problems import Problem, of_error
from zkp_nb.server.register.access import ReadableRegister, count_anonymous, readable_register, token_needed
from zkp_nb.server.register.agreement_page import AgreementPage
from zkp_nb.server.register.layout import page_response, register_title
from zkp_nb.server.register.list_page import Search, list_html
from zkp_nb.server.register.verifier_page import (
    linked_first_view,
    part_response,
    small_page_response,
    whole_page_response,
)
from zkp_nb.verification.result_check import parse_id
from zkp_nb.views.markup import element, prose, to_html, without_fences


class _PageRoute(APIRoute):
    """A route whose errors are pages too."""

    def get_route_handler(self) -> Callable[[Request], Coroutine[Any, Any, Response]]:
        handle = super().get_route_handler()
        home = "../" * (self.path.count("/") - 2) or "./"

        async def handle_errors(request: Request) -> Response:
            try:
                return await handle(request)
            except Problem as raised:
                problem = raised
            except RequestValidationError:
                problem = Problem("not-found", "Check the address for a typing error.")
            except ZkpError as error:
                request.state.failure = error
                problem = of_error(error)
            kind = problem.kind
            body = to_html(element("h1", kind.title), element("p", prose(problem.detail or kind.advice)))
            response = page_response(kind.title, body, kind.status, home=home)
            response.headers.update(problem.headers)
            return response

        return handle_errors


router = APIRouter(include_in_schema=False, route_class=_PageRoute)

Reference = Annotated[str, Path(pattern=f"^{REFERENCE}$")]
Text = Annotated[str, Query(max_length=300, pattern=r"^[^\x00]*$")]


@router.get("/")
@router.get("/register")
async def go_to_list() -> Response:
    """Leads from the server's address to its register."""
    return RedirectResponse("register/")


@router.get("/register/")
async def show_list(
    request: Request,
    register: ReadableRegister,
    q: Text = "",
    period: Text = "",
    reported: Text = "",
    after: Text = "",
) -> Response:
    """The list. A search for an agreement id leads to that agreement."""
    node = node_of(request)
    notice = ""
    if re.fullmatch(rf"{AGREED}[\w\s-]+", q.strip().lower()):
        try:
            typed_id = parse_id(q)
            await node.work(register.state, reference_of(typed_id))
            return RedirectResponse(f"{reference_of(typed_id)}?id={typed_id}", 303)
        except MethodError as error:
            notice = str(error)
        except Problem:
            notice = "This register holds no agreement with that id. Check the id for a typing error."
    body = await node.work(list_html, register, Search(q.strip(), period, reported, after), notice)
    return page_response("Register of results", body)


@router.get("/register/check")
async def show_verifier(request: Request, result: Text = "") -> Response:
    """The verifier page, with the story of the result that it is to check. Only that story may need a token."""
    if "text/html" not in request.headers.get("accept", "") and not result:
        return await download_verifier(request)
    node = node_of(request)
    view = None
    if not result:
        await count_anonymous(request)
    else:
        try:
            view = await node.work(linked_first_view, await readable_register(request), node.cache, result)
        except Problem as problem:
            # The page fetches the result, and then tells its reader what is wrong.
            if problem.slug not in ("unauthenticated", "forbidden", "not-found"):
                raise
    return await node.work(small_page_response, request.headers, view)


@router.get("/register/check-receipts.html")
async def download_verifier(request: Request) -> Response:
    """The verifier page as one file."""
    await count_anonymous(request)
    return await node_of(request).work(whole_page_response, request.headers)


@router.get("/register/check/{digest}.bin")
@router.get("/register/check/{digest}.part")
async def download_verifier_part(request: Request, digest: str) -> Response:
    """A part of the verifier."""
    await count_anonymous(request)
    return await node_of(request).work(part_response, digest)


@router.get("/register/{reference}")
async def show_agreement(request: Request, register: ReadableRegister, reference: Reference) -> Response:
    """The page of an agreement."""
    node = node_of(request)
    state = await node.work(register.state, reference)
    typed_id = request.query_params.get("id", "")
    page = AgreementPage(register, node.cache, state, typed_id if reference_of(typed_id) == reference else "")
    agreed = state.agreement
    return page_response(
        f"{agreed.organisation}, {agreed.period}: {register_title(agreed)}", await node.work(page.html)
    )


@router.get("/register/{reference}/method")
async def download_method(request: Request, register: ReadableRegister, reference: Reference) -> Response:
    """The method file."""
    node = node_of(request)
    agreed = (await node.work(register.state, reference)).agreement
    return _download(await node.work(register.stored_file, agreed.file), agreed, "method")


@router.get("/register/{reference}/latest.result")
async def go_to_latest_result(request: Request, register: ReadableRegister, reference: Reference) -> Response:
    """Leads to the last result that was filed, so that a published link outlasts a correction or an edition."""
    newest = await node_of(request).work(register.newest_edition, reference)
    if newest.last_result is None:
        raise Problem("not-found", "The agreement has no result yet.")
    folder = "" if newest.reference == reference else f"../{newest.reference}/"
    path = f"{folder}{newest.last_result.position}.result"
    return RedirectResponse(path, headers={"Cache-Control": "no-store"})


@router.get("/register/{reference}/{position}.result")
async def download_result(
    request: Request, register: ReadableRegister, reference: Reference, position: int
) -> Response:
    """A result with the history of now, so that one which was corrected says so even offline."""
    node = node_of(request)
    state = await node.work(register.state, reference)
    event = state.entries[position].event if 0 <= position < len(state.entries) else None
    if not isinstance(event, ResultEvent):
        raise Problem("not-found", "The agreement has no such result.")
    is_for_page = "Zkp-For-Page" in request.headers
    restriction = partial(register.restriction, is_for_page=is_for_page)
    if register.is_anonymous and (why := await node.work(restriction, state, state.entries[position])):
        # A browser would ask for a password, and its reader would never learn what became of the result.
        if is_for_page and (ending := await node.work(register.ending, state)):
            return PlainTextResponse(without_fences(ending), 410, {"Cache-Control": "no-store"})
        raise token_needed(f"{why} It needs a token with the role reader.")
    content = await node.work(register.stored_file, event.file)
    history = await node.work(register.history, reference)
    return _download(await node.work(with_history, content, history.canonical()), state.agreement, "result")


def _download(content: bytes, agreed: AgreementEvent, suffix: str) -> Response:
    name = quote(file_stem(f"{agreed.organisation} {agreed.period}"))
    headers = {
        "Content-Disposition": f"attachment; filename*=UTF-8''{name}.{suffix}",
        "Content-Security-Policy": "sandbox; default-src 'none'",
        "Cache-Control": "no-store",
    }
    return Response(content, headers=headers, media_type="application/octet-stream")
