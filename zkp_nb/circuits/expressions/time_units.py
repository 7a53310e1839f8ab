"""The units and parts of times that claims can name."""

from __future__ import annotations

from typing import Literal

TimeUnit = Literal["week", "day", "hour", "minute", "second"]
TimePart = Literal["year", "quarter", "month", "day", "yearday", "weekday", "hour", "minute", "second"]
