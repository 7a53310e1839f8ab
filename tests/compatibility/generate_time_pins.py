"""Pins the circuits of `read_time`. It makes no proofs. Run it once, with the released build:

python -m tests.compatibility.generate_time_pins tests/compatibility/plan_pins/times.json.xz
"""

import json
import lzma
import sys
from pathlib import Path

from tests.compatibility.generate_plan_pins import pin
from tests.compatibility.plan_cases import PACKED, Case, T, select

DIALECTS = ("python", "pandas", "polars", "duckdb")
FORMATS = ("%Y%m%dT%H:%M:%S.%f", "%a %d%b-%y %I%p", "%A,%d%B%Y%%%l", "%d.%k", "%B %y", "%Y")


def case(dialect, forms, **options):
    times = (f"(read_time iso '{form}' '{dialect}')" for form in ("%Y-%m-%d", *forms))
    return Case(select(T, out=f"(coalesce {' '.join(times)} null)"), **options)


def main(target):
    if target.exists():
        sys.exit(f"{target} exists. Released pins are never regenerated.")
    pins = {dialect: pin(case(dialect, FORMATS)) for dialect in DIALECTS}
    pins["packed"] = pin(case("pandas", (), packed=PACKED, nullable=True))
    target.write_bytes(lzma.compress(json.dumps(pins).encode(), preset=9))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
