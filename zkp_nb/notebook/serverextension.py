"""The Jupyter server extension: it verifies receipts for the extension in the browser.

The wheel's own configuration enables it. `POST zkp/verify` takes the bytes of a receipt and responds with
`zkp_nb.views.receiptview`. `POST zkp/view` does the same for the files of `file_viewer`, and
`POST zkp/session` starts a kernel.
Authentication and CSRF protection are those of Jupyter's own handlers.
A check reads only the request body, and writes only temporary files. It contacts only a confirmed result's register,
and a signer's domain that the reader has entered. The verifier is loaded on the first request, in its own thread.
"""

# Jupyter's and tornado's decorators carry no types.
# mypy: disable-error-code="untyped-decorator,misc"

from __future__ import annotations

import asyncio
import json
import os
from typing import Any

from jupyter_core.paths import jupyter_runtime_dir
from jupyter_core.utils import ensure_async
from jupyter_server.auth.decorator import authorized
from jupyter_server.base.handlers import APIHandler
from jupyter_server.utils import url_path_join
from tornado import web


class VerifyHandler(APIHandler):
    """What a receipt says, and whether it holds."""

    auth_resource = "zkp"

    @web.authenticated
    @authorized("execute")
    async def post(self) -> None:
        """The verdict. A receipt that is refused is an answer, not an error."""
        view = await asyncio.get_running_loop().run_in_executor(None, _view, self.request.body)
        await self.finish(view)


class ViewHandler(APIHandler):
    """The verdict on a method, a slip or a bundle, and its content."""

    auth_resource = "zkp"

    @web.authenticated
    @authorized("execute")
    async def post(self) -> None:
        """Takes an `OpenedFile` as JSON, and responds with an element tree."""
        await self.finish(
            await asyncio.get_running_loop().run_in_executor(None, _file_view, self.request.body)
        )


class SessionHandler(APIHandler):
    """Starts the kernel for the page of a file that someone sent; see `signing/file_pages.py`."""

    auth_resource = "sessions"

    @web.authenticated
    @authorized("write")
    async def post(self) -> None:
        """Takes the file's path, and responds with its session and its folder."""
        path = self.request.body.decode(errors="replace")
        # Jupyter's own annotations do not fit its implementations.
        sessions: Any = self.session_manager
        kernels: Any = self.kernel_manager
        if await ensure_async(sessions.session_exists(path=path)):
            session = await sessions.get_session(path=path)
        else:
            # While it starts, Python imports from its working directory, where the sender may have put a module.
            os.makedirs(jupyter_runtime_dir(), mode=0o700, exist_ok=True)
            kernel_id: str = await ensure_async(kernels.start_kernel(cwd=jupyter_runtime_dir()))
            session = await sessions.create_session(
                path=path, name=os.path.basename(path), type="zkp-file", kernel_id=kernel_id
            )
        answer = {"model": session, "folder": kernels.cwd_for_path(path)}
        await self.finish(json.dumps(answer, default=str))


def _file_view(request: bytes) -> str:
    from zkp_nb.stories.in_notebook.file_viewer import OpenedFile, file_view

    try:
        file = OpenedFile.model_validate_json(request)
    except ValueError:  # Its message would put a part of the file into the log.
        raise web.HTTPError(400, "The request needs a kind of file, and its data in base64.") from None
    return json.dumps(file_view(file))


def _view(data: bytes) -> dict[str, Any]:
    from zkp_nb.views.receiptview import receipt_view

    return receipt_view(data, "in this Jupyter server")


def _jupyter_server_extension_points() -> list[dict[str, str]]:
    return [{"module": __name__}]


def _load_jupyter_server_extension(server: Any) -> None:
    base_url = server.web_app.settings["base_url"]
    for route, handler in (("verify", VerifyHandler), ("view", ViewHandler), ("session", SessionHandler)):
        server.web_app.add_handlers(".*$", [(url_path_join(base_url, "zkp", route), handler)])
