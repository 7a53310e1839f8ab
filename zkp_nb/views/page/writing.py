"""Assembles the page."""

from __future__ import annotations

import base64
import hashlib
import re
from collections.abc import Iterable
from functools import cache
from html import escape
from importlib.resources import files
from pathlib import Path
from typing import NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.formats.signed_datasets import LIST_PATH
from zkp_nb.srs import cache_folder
from zkp_nb.util.files import save
from zkp_nb.util.version import package_version
from zkp_nb.views.markup import element, minified, to_html
from zkp_nb.views.page.first_view import FirstView
from zkp_nb.views.page.runtime import (
    Part,
    Runtime,
    assemble,
    package_archive,
    parts,
    read_bundle,
    tarred,
)

_PRIVACY = "This page works offline, and nothing that you give it leaves your device."
_SERVED_PRIVACY = (
    "Your files stay on your device. "
    'This page only asks <a href="{}">this register</a> whether a result is current. '
    "It contacts a signer's site only if you say so."
)
_SIGNED_PRIVACY = f"{_PRIVACY} It contacts a signer's site only if you say so."
_SERVED_WITHOUT_SCRIPT = ' You can read each result in <a href="./">the register</a>.'
_OFFLINE_COPY = ' <a href="check-receipts.html" download>Download that copy</a> to use it offline.'
_SITE_COPY = " Here the author runs it. For a check of your own, give this link to <code>zkp check</code>."
_ALL_STORIES = '<p><a href="../">All stories</a></p>'


class PageError(ZkpError):
    """The page cannot be put together."""


class HeldResult(NamedTuple):
    """A result file in a page, and what the page shows until it has checked the file."""

    name: str
    content: bytes
    agreement_id: str
    first_view: FirstView


class SiteResult(NamedTuple):
    """The result of a site's page: its path below the register, and the id under which it is checked."""

    path: str
    agreement_id: str


class LinkedPart(NamedTuple):
    """A part of the verifier that a page fetches: its address below the register, and its size in bytes."""

    name: str
    address: str
    size: int


def write_page(path: Path, receipts: Iterable[tuple[str, bytes]] = ()) -> tuple[Path, str]:
    """Writes the page.

    Its runtime comes with the package. An installation that was built without it fetches the parts once, and keeps
    them in the user's cache folder.

    Args:
        receipts: names and contents of files that the page holds, and checks when it is opened.

    Returns:
        Where it is, and the SHA-256 of it in hex.

    Raises:
        PageError: a part cannot be fetched, or is another one than was published.
        ReceiptError: the page cannot be written.
    """
    html = page_html(receipts).encode()
    return save(path, ".html", html, "The page"), hashlib.sha256(html).hexdigest()


def page_html(
    receipts: Iterable[tuple[str, bytes]] = (),
    *,
    result: HeldResult | None = None,
    is_served: bool = False,
) -> str:
    """Returns the text of the page; see `write_page`. One that a register serves may contact that server."""
    held = [_data("part", name, content) for name, content in verifier_parts().items()]
    held += (_data("receipt", name, content) for name, content in receipts)
    if result is None:
        return _filled_page(held, None, is_served=is_served)
    held.append(_data("result", result.name, result.content))
    return _filled_page(held, result.first_view, result.agreement_id, is_served=is_served)


def trail_page_html(view: FirstView) -> str | None:
    """Returns the page that shows the report of a trail; None if the package came without its runtime."""
    held = _shipped_verifier()
    return None if held is None else _filled_page([*held], view, is_served=False)


@cache  # A session may save many trails.
def _shipped_verifier() -> tuple[str, ...] | None:
    runtime = read_bundle()
    if runtime is None:
        return None
    return tuple(_data("part", name, content) for name, content in verifier_parts(runtime).items())


def linking_page_html(
    linked_parts: Iterable[LinkedPart], view: FirstView | None, result: SiteResult | None = None
) -> str:
    """Returns the page of a server or a site, which fetches the verifier when its reader asks for the check.

    Args:
        result: on a site. A server's page finds its result in its own address.
    """
    links = (
        element("script", type="text/plain", data_part=name, data_address=address, data_size=str(size))
        for name, address, size in linked_parts
    )
    path, agreement_id = result or ("", "")
    return _filled_page([*map(to_html, links)], view, agreement_id, is_served=True, site_result=path)


def linked_verifier() -> dict[LinkedPart, bytes]:
    """Returns the content of each part. Its address changes with its content, so a browser can keep it for good."""
    return {
        LinkedPart(name, f"check/{hashlib.sha256(content).hexdigest()[:32]}.bin", len(content)): content
        for name, content in verifier_parts().items()
    }


def verifier_parts(runtime: Runtime | None = None) -> dict[str, bytes]:
    """Returns the archives that worker.js unpacks, by name."""
    runtime = runtime or read_bundle() or assemble(_fetched)
    return {
        "runtime": runtime.archive,
        "zkp_nb": package_archive(runtime.bytecode),
        "version": _version_archive(),
    }


def _filled_page(
    held: list[str], view: FirstView | None, agreement_id: str = "", *, is_served: bool, site_result: str = ""
) -> str:
    here = files(__package__)
    static = files("zkp_nb.views") / "static"
    script = (here / "page.js").read_text("utf-8")
    texts = [here / "worker.js", here / "story.js", static / "receipt.js"]
    texts.append(static / "explore.js")
    views = files("zkp_nb.views")
    styles = [views / "card.css", views / "report.css", static / "panel.css", here / "page.css"]
    # A register's page may get any result. A page on a disk can ask only the signers of the one that it holds.
    domains = ["*:*"] if is_served else view.signer_domains if view else ()
    reachable = ["'self'"] if is_served else []
    reachable += (f"https://{domain}/{LIST_PATH}" for domain in domains)
    privacy = _SIGNED_PRIVACY if reachable else _PRIVACY
    if is_served:
        privacy = _SERVED_PRIVACY.format("../" if site_result else "./")
    filled = {
        "policy": _policy(script) + (f"; connect-src {' '.join(reachable)}" if reachable else ""),
        "asks_signers": str(bool(reachable)).lower(),
        "served": str(is_served).lower(),
        "title": escape(view.title) if view else "Check a delivery or a result",
        "link_preview": _link_preview(view) if view and view.description else "",
        "site_result": escape(site_result),
        "on_request": str(bool(is_served and view and view.is_publication)).lower(),
        "holds_trail": str(bool(view and view.is_trail)).lower(),
        "headline": view.headline if view else "",
        "line": view.line if view and view.line else "<b>… Not yet checked.</b>",
        "signers": escape(" ".join(view.signer_domains)) if view else "",
        "claim": view.claim if view else "",
        "index": view.below if view else "",
        "all_stories": _ALL_STORIES if site_result else "",
        "layout": "article" if view else "form",
        "agreement": escape(agreement_id),
        "id_name": "Id of the result" if view and view.is_publication else "Agreement id, or id of a story",
        "preview": view.html if view else "",
        "without_script": _SERVED_WITHOUT_SCRIPT if is_served and not view else "",
        "offline_copy": _SITE_COPY if site_result else _OFFLINE_COPY if is_served else "",
        "privacy": privacy,
        "style": minified("".join(each.read_text("utf-8") for each in styles)),
        "version": package_version(),
        "contents": escape(", ".join(each.name for each in parts())),
        "parts": "\n".join([*(_text(each.name, each.read_text("utf-8")) for each in texts), *held]),
        "script": script,
    }
    html = (here / "page.html").read_text("utf-8")
    # In one pass, since the author's text may look like a placeholder.
    return re.sub(r"\{\{(\w+)\}\}", lambda placeholder: filled[placeholder[1]], html)


def _link_preview(view: FirstView) -> str:
    return to_html(
        element("meta", name="description", content=view.description),
        element("meta", property="og:type", content="article"),
        element("meta", property="og:title", content=view.title),
        element("meta", property="og:description", content=view.description),
    )


def _policy(script: str) -> str:
    """Nothing is fetched or sent, and no script runs but the page's own and what it makes of its parts."""
    digest = base64.b64encode(hashlib.sha256(script.encode()).digest()).decode()
    return (
        f"default-src 'none'; script-src 'sha256-{digest}' blob: 'wasm-unsafe-eval'; worker-src blob:; "
        "style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'none'"
    )


def _text(name: str, text: str) -> str:
    return f'<script type="text/plain" id="{name}">{text}</script>'


def _data(kind: str, name: str, data: bytes) -> str:
    return (
        f'<script type="text/plain" data-{kind}="{escape(name)}">{base64.b64encode(data).decode()}</script>'
    )


def _fetched(part: Part) -> bytes:
    import httpx

    from zkp_nb.util.http_client import client_for

    folder = cache_folder() / "page"
    kept = folder / part.file
    if kept.is_file() and part.matches(data := kept.read_bytes()):
        return data
    try:
        with client_for(part.url, follow_redirects=True, timeout=60) as client:
            answer = client.get(part.url).raise_for_status()
    except httpx.HTTPError as error:
        raise PageError(
            f"{part.name}, a part of the page, cannot be fetched.",
            why=f"{error}.",
            todo=f"Try again with a network, or put {part.file} from {part.url} into {folder}.",
        ) from error
    if not part.matches(answer.content):
        raise PageError(f"{part.url} gave another file than the one that was published.")
    folder.mkdir(parents=True, exist_ok=True)
    save(kept, "", answer.content, "A part of the page")
    return answer.content


def _version_archive() -> bytes:
    metadata = f"Metadata-Version: 2.1\nName: zkp-nb\nVersion: {package_version()}\n"
    held = {f"page/zkp_nb-{package_version()}.dist-info/METADATA": metadata.encode()}
    return tarred(held)
