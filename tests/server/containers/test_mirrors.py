"""An image build takes the page's runtime from the mirrors that it is given."""

import hashlib
import os
import runpy
import threading
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path
from zipfile import ZipFile

import pytest

from zkp_nb.views.page.runtime import Part

SCRIPT = Path(__file__).parents[3] / "scripts/page_runtime.py"


@pytest.fixture
def mirror(tmp_path, monkeypatch):
    with HTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        for name in ("PIP_INDEX_URL", "NPM_CONFIG_REGISTRY"):
            monkeypatch.setenv(name, f"http://user:s3cret@127.0.0.1:{server.server_port}/")
        monkeypatch.setenv("PIP_CONFIG_FILE", os.devnull)
        monkeypatch.delenv("PIP_EXTRA_INDEX_URL", raising=False)
        monkeypatch.setenv("no_proxy", "127.0.0.1")
        (tmp_path / "part").mkdir()
        yield tmp_path / "part"
        server.shutdown()


def pinned(path):
    return Part("part", f"http://127.0.0.1:1/part/{path.name}", hashlib.sha256(path.read_bytes()).hexdigest())


@pytest.mark.slow("workflows")
def test_a_wheel_for_the_browser_comes_from_pips_index(mirror):
    path = mirror / "part-1.0-cp314-cp314-pyemscripten_2026_0_wasm32.whl"
    with ZipFile(path, "w") as wheel:
        wheel.writestr("part-1.0.dist-info/METADATA", "Metadata-Version: 2.1\nName: part\nVersion: 1.0\n")
        wheel.writestr("part-1.0.dist-info/WHEEL", "Wheel-Version: 1.0\n")
    assert runpy.run_path(SCRIPT)["download"](pinned(path)) == path.read_bytes()


def test_a_mirror_cannot_change_a_package(mirror):
    download = runpy.run_path(SCRIPT)["download"]
    path = mirror / "part-1.0.tgz"
    path.write_bytes(b"published")
    part = pinned(path)
    assert download(part) == b"published"
    path.write_bytes(b"changed")
    with pytest.raises(OSError, match="another file"):
        download(part)
    path.unlink()
    with pytest.raises(OSError, match="answers 404") as caught:
        download(part)
    assert "s3cret" not in str(caught.value)
