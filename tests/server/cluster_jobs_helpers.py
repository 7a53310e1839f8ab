"""What test_cluster_jobs.py shares with other tests."""

from __future__ import annotations

import json

from tests.server.conftest import Sections


def toml(sections: Sections) -> str:
    """Settings as a file has them; secrets are none of them, and the data folder is the node's own."""
    lines = []
    for section, values in sections.items():
        if section not in ("secrets", "server"):
            lines.append(f"[{section}]")
            lines += [f"{key} = {json.dumps(value, default=str)}" for key, value in values.items()]
    return "\n".join(lines) + "\n"
