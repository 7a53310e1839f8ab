"""Opens a file in a real JupyterLab, for screenshots.py."""

from __future__ import annotations

import os
import secrets
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import httpx
from playwright.sync_api import Browser, Page
from tenacity import Retrying, stop_after_delay, wait_fixed


@contextmanager
def open_in_lab(browser: Browser, file: Path, *, width: int, height: int) -> Iterator[Page]:
    """Yields a page that shows the file, without the file browser. The server has settings of its own."""
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
    url = f"http://127.0.0.1:{port}"
    token = secrets.token_hex()
    command = [sys.executable, "-m", "jupyterlab", "--ip=127.0.0.1", f"--port={port}", "--no-browser"]
    command += ["--allow-root", "--expose-app-in-browser", "--log-level=ERROR"]
    command += ["--LabApp.extension_manager=readonly"]
    with TemporaryDirectory() as home:
        settings = Path(home, "lab/user-settings/@jupyterlab/apputils-extension")
        settings.mkdir(parents=True)
        (settings / "notification.jupyterlab-settings").write_text('{"fetchNews": "false"}')
        folders = dict.fromkeys(("JUPYTER_CONFIG_DIR", "JUPYTER_DATA_DIR", "IPYTHONDIR"), home)
        environment = os.environ | folders | {"JUPYTER_TOKEN": token}
        with subprocess.Popen(command, cwd=file.parent, env=environment) as server:
            try:
                Retrying(stop=stop_after_delay(120), wait=wait_fixed(0.5))(httpx.get, f"{url}/api")
                page = browser.new_page(viewport={"width": width, "height": height}, device_scale_factor=1.5)
                page.set_default_timeout(70_000)
                page.goto(f"{url}/lab/tree/{file.name}?token={token}")
                page.locator(".jp-Document").wait_for()
                page.locator("#jupyterlab-splash").wait_for(state="detached")
                page.evaluate("jupyterapp.shell.collapseLeft()")
                yield page
                page.close()
            finally:
                server.terminate()


def run_command(page: Page, command: str, **arguments: str) -> None:
    """Starts a command of JupyterLab, as its menus do."""
    script = "([command, args]) => { jupyterapp.commands.execute(command, args); }"
    page.evaluate(script, [command, arguments])


def save_both_themes(page: Page, stem: Path) -> None:
    """Writes STEM-light.png and STEM-dark.png."""
    for theme in ("Light", "Dark"):
        run_command(page, "apputils:change-theme", theme=f"JupyterLab {theme}")
        page.locator(f"body[data-jp-theme-name='JupyterLab {theme}']").wait_for(state="attached")
        page.locator("#jupyterlab-splash").wait_for(state="detached")
        page.wait_for_timeout(1000)  # The panels settle.
        page.screenshot(path=f"{stem}-{theme.lower()}.png")
