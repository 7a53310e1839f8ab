"""Walks all stand-ins, and compares their parameters with those of the real functions."""

from contextlib import suppress
from functools import partial
from inspect import isfunction
from pkgutil import resolve_name

import pandas as pd
import polars as pl
import pytest

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.python.libraries import FRONT_ENDS, Library, attribute, front_end, stand_in
from zkp_nb.frontends.signatures.binding import Binding
from zkp_nb.frontends.signatures.counterparts import MODULES, real_owners
from zkp_nb.frontends.symbolic import CONTEXT, Context, Source

FRAME = pd.DataFrame({"x": [1.5], "y": [2], "s": ["a"], "t": pd.to_datetime(["2020-01-01"])})


class GeneralContext(Context):
    is_general = True


@pytest.fixture(autouse=True)
def context():
    token = CONTEXT.set(Context())
    yield
    CONTEXT.reset(token)


def frame_of(real):
    return stand_in(Source("d", tuple(FRAME), real.head(0), None))


def instances():
    d, p, polars = frame_of(FRAME), frame_of(pl.DataFrame(FRAME)), front_end("polars")
    x, e = d["x"], polars.col("x")
    yield from (d, x, d[["x"]].sum(), x.sum(), d.index, x.values, d[["x"]].values, x.rolling(2))
    yield from (
        d["s"].str,
        d["t"].dt,
        d["s"].cat,
        d.groupby("s"),
        d.groupby("s")["x"],
        d.resample("D", on="t"),
    )
    yield from (p, p["x"], p["s"].str, p.group_by("s"), e, e.str, e.dt, e.name, e.str.split(",").list)
    yield from (polars.when(e), polars.SQLContext(), front_end("numpy.random").default_rng(1))
    for name in ("OLS", "Logit", "Poisson"):
        yield (model := Library("statsmodels").member(name)(d["y"], d[["x"]]))
    yield model.fit()
    for name in front_end("sklearn").__all__:
        if isinstance(cls := Library("sklearn").member(name), type):
            yield object.__new__(cls)


def bindings():
    for library in FRONT_ENDS:
        for name in getattr(front_end(library), "__all__", ()):
            member = Library(library).member(name)
            if isinstance(member, type) and member.__module__.startswith("zkp_nb"):
                yield Binding(
                    partial(member.__base__.__init__, None), MODULES.get(library, f"{library}:"), name
                )
            for function in (member, *getattr(member, "__dict__", {}).values()):
                if isinstance(binding := getattr(function, "__dict__", {}).get("binding"), Binding):
                    yield binding
    for value in instances():
        names = set()
        for path in real_owners(value).split():
            with suppress(AttributeError, ImportError):
                real = resolve_name(path)
                names |= {
                    name for name in dir(real) if name[0] != "_" and callable(getattr(real, name, None))
                }
        for name in sorted(names):
            with suppress(Unsupported, AttributeError):
                if isfunction(method := attribute(value, name)):
                    yield method.binding
