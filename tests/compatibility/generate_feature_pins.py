"""Pins the programs of sines, time windows and polars' samples. It makes no proofs.

python -m tests.compatibility.generate_feature_pins tests/compatibility/plan_pins/features.json.xz
"""

import json
import lzma
import sys
from pathlib import Path

from tests.circuits.statements.plans.building import by, measure
from tests.compatibility.generate_plan_pins import pin
from tests.compatibility.plan_cases import Case, T, _window, expr, select, sort, where
from zkp_nb.formats.plan.time_windows import Decay, Span


def plans():
    for text in ("(sin f)", "(cos (/ x 3))", "(sin inf)", "(shuffled p 8 3 0 'SmallRng')"):
        yield text, select(sort(T, "p"), out=text)
    timed, order = where(T, "(not (is_null time))"), by(expr("time"), expr("p"))
    decays = Decay("0.75", adjusts=True), Decay("0.9", adjusts=False)
    spans = Span(expr("time"), "9999999", False, True), Span(expr("time"), "9999999", True, False)
    cases = [("avg f", decays), *((text, spans) for text in ("sum f", "min x", "quantile x"))]
    for text, qualifiers in cases:
        function, column = text.split()
        options = {"fraction": "0.5"} if function == "quantile" else {}
        for qualifier in qualifiers:
            arg = qualifier.to_call(expr(column))
            moving = measure(function, arg, "out", order=order, frame=qualifier.frame, **options)
            yield f"{text} {qualifier[-2:]}", _window("k", moving, timed)


def main(target):
    if target.exists():
        sys.exit(f"{target} exists. Released pins are never regenerated.")
    pins = {
        f"{name}{', nullable' * nullable}": pin(Case(plan, nullable=nullable))
        for name, plan in plans()
        for nullable in (False, True)
    }
    target.write_bytes(lzma.compress(json.dumps(pins).encode(), preset=9))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
