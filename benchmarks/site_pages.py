"""Measures what a reader of a site transfers, and the processor time of their checks.

    python benchmarks/site_pages.py FOLDER LINK...

FOLDER is served at the links' port, which must be on this machine. The links are read and checked in their order, in
one new profile of Chromium. A file: link is a result's single page, which checks itself.
"""

from __future__ import annotations

import shutil
import sys
import threading
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from tempfile import TemporaryDirectory
from typing import Any
from urllib.parse import urlsplit

import psutil
from playwright.sync_api import Page, sync_playwright

QUIET = [f"--disable-{name}" for name in ("background-networking", "component-update", "sync", "quic")]
sent_sizes: list[int] = []


class CountingHandler(SimpleHTTPRequestHandler):
    """Serves as `python -m http.server` does, without compression or caching headers."""

    def send_header(self, keyword: str, value: str) -> None:
        if keyword == "Content-Length":
            sent_sizes.append(int(value))
        super().send_header(keyword, value)

    def log_message(self, format: str, *args: Any) -> None:
        pass


def browser_seconds() -> float:
    return sum(sum(child.cpu_times()[:2]) for child in psutil.Process().children(recursive=True))


def measure(tab: Page, link: str) -> str:
    sent_sizes.clear()
    started = browser_seconds()
    tab.goto(link, wait_until="networkidle")
    read_bytes = sum(sent_sizes)
    if not link.startswith("file:"):
        tab.click("#check-now")
    tab.locator("#verdict [data-status=confirmed]").wait_for(timeout=600_000)
    seconds = browser_seconds() - started
    return f"reading {read_bytes:,} bytes, with the check {sum(sent_sizes):,} bytes and {seconds:.1f} s"


def main(folder: str, *links: str) -> None:
    address = ("127.0.0.1", urlsplit(links[0]).port or 80)
    server = ThreadingHTTPServer(address, partial(CountingHandler, directory=folder))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    with sync_playwright() as driver, TemporaryDirectory() as profile:
        browser = driver.chromium.launch_persistent_context(
            profile, executable_path=shutil.which("chromium"), args=QUIET
        )
        for link in links:
            print(f"{link}: {measure(browser.new_page(), link)}")
        browser.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
