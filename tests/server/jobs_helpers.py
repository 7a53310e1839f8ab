"""What test_jobs.py shares with other tests."""

from __future__ import annotations

import asyncio
from typing import Any

import httpx

UPLOAD = {"Content-Type": "application/offset+octet-stream", "Tus-Resumable": "1.0.0"}


async def until(client: httpx.AsyncClient, path: str, *states: str) -> dict[str, Any]:
    """The job, as soon as it is in one of these states."""
    async with asyncio.timeout(30):
        while True:
            job: dict[str, Any] = (await client.get(path)).json()
            if job["state"] in states:
                return job
            await asyncio.sleep(0.05)
