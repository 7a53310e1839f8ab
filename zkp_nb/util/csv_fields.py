"""Settings of the `csv` module."""

from __future__ import annotations

import csv
from collections.abc import Iterator
from contextlib import contextmanager


@contextmanager
def long_fields() -> Iterator[None]:
    """Lifts the `csv` module's limit of 128 KiB a field."""
    before = csv.field_size_limit(2**31 - 1)
    try:
        yield
    finally:
        csv.field_size_limit(before)
