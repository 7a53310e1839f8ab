"""The Jupyter server extension: it verifies receipts for the extension in the browser.

The wheel's own configuration enables it. `POST zkp/verify` takes the bytes of a receipt and responds with
`zkp_nb.notebook.views.receiptview`. Authentication and CSRF protection are those of Jupyter's own handlers.
It reads only the request body, and writes and fetches nothing. The verifier is loaded on the first request,
in its own thread.
"""

# Jupyter's and tornado's decorators carry no types.
# mypy: disable-error-code="untyped-decorator,misc"

from __future__ import annotations

import asyncio
from typing import Any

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


def _view(data: bytes) -> dict[str, Any]:
    from zkp_nb.notebook.views.receiptview import receipt_view

    return receipt_view(data, "in this Jupyter server")


def _jupyter_server_extension_points() -> list[dict[str, str]]:
    return [{"module": __name__}]


def _load_jupyter_server_extension(server: Any) -> None:
    base_url = server.web_app.settings["base_url"]
    server.web_app.add_handlers(".*$", [(url_path_join(base_url, "zkp", "verify"), VerifyHandler)])
