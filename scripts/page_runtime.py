"""Adds the verifier page's runtime to the installed package, unless its wheel brought a current one.

Dockerfile.production runs this, because nodes serve the page and may not reach the internet.
"""

import shutil
from urllib.request import urlopen

from zkp_nb.views.page import runtime


def download(part: runtime.Part) -> bytes:
    with urlopen(part.url, timeout=60) as answer:
        content: bytes = answer.read()
    if not part.matches(content):
        raise OSError(f"{part.url} gave another file than the one that was published.")
    return content


if __name__ == "__main__":
    shipped = runtime.read_bundle()
    if shipped is None or not runtime.is_current(shipped):
        runtime.write_bundle(runtime.assemble(download, shutil.which("node")))
