"""Walks all stand-ins, and compares their parameters with those of the real functions."""

import sys
from contextlib import suppress
from functools import partial
from inspect import Parameter, isfunction
from itertools import count, product
from pkgutil import resolve_name

import pandas as pd
import polars as pl
import pytest

from tests.frontends.following import Followed
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.categories import Spreads
from zkp_nb.frontends.equivalents.registry import equivalent_of, paths_in
from zkp_nb.frontends.python.libraries import FRONT_ENDS, Library, attribute, front_end, stand_in
from zkp_nb.frontends.signatures.binding import _SLOW_TO_IMPORT, Binding, is_positional, is_same
from zkp_nb.frontends.signatures.counterparts import MODULES, real_owners, real_signatures
from zkp_nb.frontends.signatures.exemptions import is_harmless
from zkp_nb.frontends.signatures.parameters import read_variables
from zkp_nb.frontends.symbolic import CONTEXT, Context, Source, Symbolic

FRAME = pd.DataFrame({"x": [1.5], "y": [2], "s": ["a"], "t": pd.to_datetime(["2020-01-01"])})


@pytest.fixture(autouse=True, scope="module")
def context():
    token = CONTEXT.set(Context())
    CONTEXT.get().spreads = Spreads(lambda *_: [], None)
    yield
    CONTEXT.reset(token)


def frame_of(real):
    return stand_in(Source("d", tuple(FRAME), real.head(0), None, nullable=frozenset(FRAME)))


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
    panel = d.set_index(["s", "t"])
    for model in (
        Library("statsmodels").member("GEE")(d["y"], d[["x"]], d["s"]),
        Library("linearmodels").member("IV2SLS")(d["y"], None, x, x * x),
        Library("linearmodels").member("PanelOLS")(panel["y"], panel[["x"]]),
    ):
        yield from (model, model.fit())
    for name in front_end("sklearn").__all__:
        if isinstance(cls := Library("sklearn").member(name), type):
            yield object.__new__(cls)


def bindings():
    for library in FRONT_ENDS:
        for name in getattr(front_end(library), "__all__", ()):
            member = Library(library).member(name)
            if isinstance(member, type) and member.__module__.startswith("zkp_nb"):
                initialize = partial(member.__base__.__init__, object.__new__(member))
                yield Binding(initialize, MODULES.get(library, f"{library}:"), name)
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


@pytest.fixture(scope="module")
def walk():
    """Each stand-in, with the parameters of the real function."""
    pairs = [(it, next(real_signatures(it.owners, it.name, may_import=True), None)) for it in bindings()]
    pairs = [(binding, real.parameters) for binding, real in pairs if real]
    assert len(pairs) > 1500
    return pairs


def required_arguments(binding, real):
    d = frame_of(FRAME)
    known = {
        "func": lambda value: value, "window": 2, "window_size": 2, "n": 2, "columns": "x", "column": "x", "q": 0.5,
        "quantile": 0.5, "rule": "D", "freq": "D", "tz": "UTC", "prefix": "a", "suffix": "a", "sub": "a", "width": 3,
        "length": 3, "formula": "y ~ x", "data": d, "arg": d["t"], "other": binding.instance, "by": "s", "bins": [0, 1],
    }  # fmt: skip
    args = [known.get(name, d["x"]) for name, parameter in real.items() if is_positional(parameter)]
    named = [name for name, it in real.items() if it.kind is it.KEYWORD_ONLY and it.default is it.empty]
    return args, {name: known.get(name, d["x"]) for name in (*named, *{"exog"} & real.keys())}


def is_refused(binding, args, options):
    with suppress(Exception):
        value = binding.call(args, options)
        if hasattr(type(value), "sort_by"):
            value = frame_of(pl.DataFrame(FRAME)).select(value)
        elif type(value).__name__ in ("Rolling", "Resampler"):
            value = value.sum()
        state = vars(value) if isinstance(value, Symbolic) else {}
        return "Opaque" in repr([state.get("cols"), state.get("levels")])
    return True


def vanishes(binding, args, options, name):
    """Whether a call succeeds although no function reads the argument."""
    readers = []

    def note_reader(frame, event, _):
        if event == "call" and name in frame.f_code.co_varnames and frame.f_locals.get(name) is options[name]:
            readers.extend({name} & read_variables(frame.f_code))

    if is_refused(binding, args, options):
        return False
    sys.setprofile(note_reader)
    try:
        is_refused(binding, args, options)
    finally:
        sys.setprofile(None)
    return not readers


IGNORED = set(
    """
    OLS.hasconst all.ignore_nulls argsort.axis collect.background collect.engine collect.no_optimization
    collect.optimizations convert_dtypes.convert_boolean convert_dtypes.convert_floating convert_dtypes.convert_integer
    convert_dtypes.convert_string convert_dtypes.dtype_backend convert_dtypes.infer_objects fillna.axis fit.disp
    fit.full_output fit.low_memory fit.start_params fit.use_lsdv sort_by.maintain_order squeeze.axis
    to_datetime.time_unit to_pandas.use_pyarrow_extension_array
    """.split()  # noqa: SIM905
)
"""Arguments that stand-ins let pass themselves, since they do not change a result."""

POPPED = {f"{name}.numeric_only" for name in ("cummax", "cummin", "cumsum", "rank")}
"""Arguments that are read from the dictionary of keywords."""


@pytest.mark.slow("workflows")
@pytest.mark.filterwarnings("ignore")
def test_no_argument_vanishes(walk):
    vanished, refused = set(), 0
    for binding, real in walk:
        own, (args, options) = binding.parameters, required_arguments(binding, real)
        for name, parameter in real.items():
            if parameter.default is Parameter.empty or is_positional(parameter):
                continue
            probe = object()
            try:
                passed, named = binding.arguments(args, options | {name: probe}, is_general=True)
            except Unsupported as error:
                refused += f"`{name}`" in error.what
                continue
            if not any(value is probe for value in (*passed, *named.values())):
                assert is_harmless(binding.name, name)
            elif binding.owners.startswith(("sklearn", "xgboost", "lightgbm")):
                continue  # Estimators keep their parameters by name; see the next test.
            elif (
                name in named
                and name not in own.defaults
                and vanishes(binding, args, options | {name: probe}, name)
            ):
                vanished.add(f"{binding.name}.{name}")
    assert refused > 500
    assert not vanished - IGNORED - POPPED


@pytest.mark.slow("workflows")
def test_transformers_refuse_other_parameters_and_have_the_real_defaults(walk):
    classes = [
        (Library("sklearn").member(it.name), real) for it, real in walk if it.owners == MODULES["sklearn"]
    ]
    classes = [(cls, real) for cls, real in classes if getattr(cls, "harmless", None) is not None]
    assert len(classes) > 10
    for cls, real in classes:
        required = [[] for parameter in real.values() if is_positional(parameter)]
        for name, parameter in real.items():
            if name not in (*cls.defaults, *cls.harmless.split()):
                with pytest.raises(Unsupported, match=name):
                    cls(*required, **{name: object()})
            elif cls.defaults.get(name) is not None and not is_positional(parameter):
                assert is_same(cls.defaults[name], parameter.default) or parameter.default == "deprecated"


@pytest.mark.slow("workflows")
def test_required_arguments_have_the_real_order(walk):
    misplaced = set()
    for binding, real in walk:
        shared = [name for name in binding.parameters.defaults if name in real and is_positional(real[name])]
        if shared != [name for name in real if name in shared]:
            misplaced.add((binding.owners, binding.name))
    assert not misplaced


def equivalents():
    """Each equivalent of a library's function, with the parameters of the real one."""
    for library in _SLOW_TO_IMPORT:
        for path in paths_in(library):
            binding = equivalent_of(path).binding
            real = next(real_signatures(binding.owners, binding.name, may_import=True), None)
            if real:
                yield binding, real.parameters


def valid_calls(real):
    """Calls that the real function takes: any number of arguments by position, and one further option."""
    in_order = [name for name, own in real.items() if own.kind is Parameter.POSITIONAL_OR_KEYWORD]
    required = [name for name in in_order if is_positional(real[name])]
    required += [
        name for name, own in real.items() if own.kind is own.KEYWORD_ONLY and own.default is own.empty
    ]
    optional = [name for name, own in real.items() if own.default is not Parameter.empty]
    is_variadic = any(own.kind is Parameter.VAR_POSITIONAL for own in real.values())
    for length, further in product(range(len(in_order) + (4 if is_variadic else 1)), [None, *optional]):
        named = {*required, further} - {None, *in_order[:length]}
        yield [object() for _ in range(length)], {name: object() for name in named}


def test_a_call_without_the_real_signature_gives_the_stand_in_the_same_arguments(walk):
    def received(binding, args, options):
        names = count() if binding.parameters.is_variadic else binding.parameters.defaults
        return dict(zip(names, args, strict=False)) | options

    compared = []
    for binding, real in [*walk, *equivalents()]:
        if not binding.owners.startswith(_SLOW_TO_IMPORT):
            continue
        for args, options in valid_calls(real):
            direct = binding._untranslated_options(args, options)
            if direct is not None:
                translated = binding.arguments(args, options, is_general=True)
                assert received(binding, args, direct) == received(binding, *translated), binding
                compared.append(binding.name)
    assert len(compared) > 200
    assert {"fit", "ols", "train_test_split", "roc_auc_score", "ttest_ind"} <= set(compared)


def test_defaults_are_the_real_ones(walk):
    differing = {
        (name, default, real[name].default)
        for binding, real in walk
        for name, default in binding.parameters.defaults.items()
        if name in real
        and all(isinstance(value, str | int | float) for value in (default, real[name].default))
        and not is_same(default, real[name].default)
        and name not in binding.parameters.unread
        and not (name == "ddof" and binding.owners == "numpy:ndarray")  # Arrays pass their own.
    }
    equivalent = {
        ("axis", 1, "columns"),
        ("axis", 1, 0),
        ("kind", "stable", "quicksort"),
        ("method", "newton", "pinv"),
        ("include_groups", False, True),  # `apply` looks at the version of pandas.
    }
    assert not differing - equivalent


def test_a_call_that_the_library_rejects_is_refused():
    with pytest.raises(Unsupported, match="do not fit `head`"):
        attribute(frame_of(FRAME), "head")(1, 2)


@pytest.mark.parametrize(
    "code",
    [
        "t.groupby('k').sum(True)",
        "t.groupby('k').agg('sum', True)",
        "t[['x']].sum(1, False)",
        "t.copy(deep=False)",
    ],
)
def test_tracking_binds_arguments_and_tries_the_others(code):
    frame = pd.DataFrame({"k": [1, 1, 2], "x": [1.5, 2, None], "s": [*"abc"]})
    assert not Followed(code, {"t": frame}).fit().unproven
