"""`peak.py FOLDER [DASK]`: does the job in a folder as a worker does it, and prints the bytes of memory that it took.

They are counted from a process that is ready to work. DASK is the address of a scheduler.
"""

from __future__ import annotations

import re
import sys
from pathlib import Path
from typing import Any, cast

from pydantic import TypeAdapter

import zkp_nb.circuits  # noqa: F401  # what the first job would import
from zkp_nb.proving import LocalProver
from zkp_nb.server.jobs.dask_prover import DaskProver
from zkp_nb.server.jobs.model import AnyRequest, Claimed, JobRequest
from zkp_nb.server.jobs.worker import Workers, _Hand
from zkp_nb.server.settings import CryptoSection


def memory(kind: str) -> int:
    """Bytes of this process: `VmRSS` now, `VmHWM` at most."""
    found = re.search(rf"{kind}:\s+(\d+) kB", Path("/proc/self/status").read_text())
    assert found is not None
    return int(found[1]) * 1024


if __name__ == "__main__":
    folder = Path(sys.argv[1])
    adapter: TypeAdapter[AnyRequest] = TypeAdapter(JobRequest)
    request = adapter.validate_json((folder / "request.json").read_text())
    prover = DaskProver(CryptoSection(dask_scheduler=sys.argv[2])) if sys.argv[2:] else LocalProver()
    workers = Workers(cast(Any, None), lambda: prover, "node", 1, 1.0)
    workers.prover().verification_key()
    before = memory("VmRSS")
    workers._result(Claimed("job", request, lambda n: (folder / f"{n}.arrow").open("rb")), _Hand("worker"))
    print(memory("VmHWM") - before)
