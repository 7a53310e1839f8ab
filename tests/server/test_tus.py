"""Uploads conform to tus 1.0."""

from __future__ import annotations

import base64
import hashlib
import io

import httpx
import pytest
from fastapi import FastAPI
from tusclient.client import TusClient

from tests.server.conftest import bearer, client_of, serving, token
from tests.server.ledger_api_helpers import problem
from tests.server.work import Gate, commit_request, loans

PIECE = {"Content-Type": "application/offset+octet-stream", "Upload-Offset": "0", "Tus-Resumable": "1.0.0"}


def test_tuspy_uploads_with_checksums_and_resumes(gated_app: FastAPI, gate: Gate) -> None:
    gate.opened.set()
    request, data = commit_request(loans())
    headers = bearer(token())
    with serving(gated_app) as url, httpx.Client(base_url=url, headers=headers) as client:
        job = client.post("/api/v1/jobs", json=request).headers["location"]
        tus = TusClient(url, headers=headers)
        options = {"url": f"{url}{job}/uploads/0", "chunk_size": 300, "upload_checksum": True}
        tus.uploader(file_stream=io.BytesIO(data), **options).upload_chunk()
        resumed = tus.uploader(file_stream=io.BytesIO(data), **options)
        assert resumed.offset == 300
        resumed.upload()
        assert '"succeeded"' in client.get(f"{job}/events").text


@pytest.mark.anyio
async def test_the_mandatory_parts_of_the_protocol(gated_app: FastAPI) -> None:
    request, data = commit_request(loans())
    async with client_of(gated_app) as client:
        path = (await client.post("/api/v1/jobs", json=request)).headers["location"] + "/uploads/0"
        offered = await client.options(path)
        assert offered.status_code == 204
        assert offered.headers["tus-version"] == "1.0.0"
        assert offered.headers["tus-extension"] == "checksum"
        assert offered.headers["tus-checksum-algorithm"] == "sha256,sha1"

        other = PIECE | {"Tus-Resumable": "0.2.2"}
        refused = await client.patch(path, content=data[:10], headers=other)
        problem(refused, "unsupported-version", 412)
        assert refused.headers["tus-version"] == "1.0.0"
        assert (await client.head(path, headers=other)).status_code == 412

        checked = PIECE | {
            "Upload-Checksum": f"sha1 {base64.b64encode(hashlib.sha1(data[:10]).digest()).decode()}"
        }
        damaged = await client.patch(path, content=data[1:11], headers=checked)
        problem(damaged, "checksum-mismatch", 460)
        assert (await client.head(path)).status_code == 412
        offset = await client.head(path, headers=PIECE)
        assert offset.headers["upload-offset"] == "0"

        sent = await client.post(
            path, content=data[:10], headers=checked | {"X-HTTP-Method-Override": "PATCH"}
        )
        assert (sent.status_code, sent.headers["upload-offset"]) == (204, "10")
        for answer in (offered, refused, damaged, offset, sent):
            assert answer.headers["tus-resumable"] == "1.0.0"
