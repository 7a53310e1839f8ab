"""What test_metrics.py shares with other tests."""

from __future__ import annotations

from fastapi import FastAPI


def sample(app: FastAPI, name: str, **labels: str) -> float | None:
    return app.state.node.metrics.registry.get_sample_value(name, labels)
