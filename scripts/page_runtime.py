"""Adds the verifier page's runtime to the installed package, unless its wheel brought a current one.

Dockerfile.production runs this, because nodes serve the page and may not reach the internet. Wheels come from pip's
index, and the rest from NPM_CONFIG_REGISTRY, so that a build can use mirrors. Every file must have its pinned hash.
"""

import os
import shutil
import ssl
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from urllib.parse import urlsplit

import httpx

from zkp_nb.views.page import runtime


def download(part: runtime.Part) -> bytes:
    content = download_wheel(part) if part.file.endswith(".whl") else download_npm_package(part)
    if not part.matches(content):
        raise OSError(f"The download of {part.file} is another file than the one that was published.")
    return content


def download_wheel(part: runtime.Part) -> bytes:
    name, version, python, abi, platform = part.file.removesuffix(".whl").split("-")
    tags = [f"--abi={abi}", f"--platform={platform}"]
    if python.startswith("cp"):
        tags += ["--implementation=cp", f"--python-version={python.removeprefix('cp')}"]
    command = [sys.executable, "-m", "pip", "download", "--quiet", "--no-deps", "--only-binary=:all:", *tags]
    with TemporaryDirectory() as folder:
        subprocess.run([*command, f"--dest={folder}", f"{name}=={version}"], check=True)
        return Path(folder, part.file).read_bytes()


def download_npm_package(part: runtime.Part) -> bytes:
    mirror = os.environ.get("NPM_CONFIG_REGISTRY")
    url = mirror.rstrip("/") + urlsplit(part.url).path if mirror else part.url
    # The system's authorities include a company's own.
    answer = httpx.get(url, follow_redirects=True, timeout=60, verify=ssl.create_default_context())
    if not answer.is_success:  # The address may hold a password.
        raise OSError(
            f"The npm registry answers {answer.status_code} for {part.file}. Check NPM_CONFIG_REGISTRY."
        )
    return answer.content


if __name__ == "__main__":
    shipped = runtime.read_bundle()
    if shipped is None or not runtime.is_current(shipped):
        runtime.write_bundle(runtime.assemble(download, shutil.which("node")))
