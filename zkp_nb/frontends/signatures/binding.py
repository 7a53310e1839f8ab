"""Calls a stand-in with arguments that the real function's signature has bound.

It gets the required arguments by position and the optional ones by name. One that it does not implement is refused,
unless it equals the real default. Tracking tries such a call all the same, since there the data check the result.

Importing a statistics library for one signature takes seconds. An author's results are compared with a plain run, so
an author's call goes straight to the stand-in if its own parameters settle it.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence, ValuesView
from dataclasses import dataclass
from functools import lru_cache, partial
from inspect import BoundArguments, Parameter, getattr_static
from typing import Any, Final, TypeAlias

import numpy as np

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.signatures.counterparts import MODULES, PACKAGE, real_owners, real_signatures, receivers
from zkp_nb.frontends.signatures.exemptions import BY_POSITION, is_harmless
from zkp_nb.frontends.signatures.parameters import Function, Parameters, is_stand_in, parameters_of
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic
from zkp_nb.util.reasons import Reason

_Arguments: TypeAlias = tuple[Sequence[object], Mapping[str, object]]

_REAL_ON_CONSTANTS: Final = ("pandas", "numpy", "math")
"""Libraries whose stand-ins call the real function if no argument depends on the data."""

_SLOW_TO_IMPORT: Final = ("scipy", "sklearn", "statsmodels", "linearmodels")


@dataclass(frozen=True, eq=False)
class Binding:
    """A stand-in function, and where the real one is.

    Attributes:
        owners: the paths of the modules or classes that may have it.
        instance: the stand-in whose method it is.
    """

    function: Function
    owners: str
    name: str
    instance: object = None
    is_real_on_constants: bool = False

    @property
    def parameters(self) -> Parameters:
        """Those that the stand-in has."""
        return parameters_of([self.function, *receivers(self.instance, self.name)])

    def as_function(self) -> Function:
        """What the user's code gets. It has the stand-in's attributes, and this object as `binding`."""

        def called(*args: object, **options: object) -> object:
            return self.call(args, options)

        vars(called).update(getattr(self.function, "__dict__", {}), binding=self)
        called.__name__ = (
            self.name if self.instance is not None else getattr(self.function, "__name__", self.name)
        )
        return called

    def call(self, args: Sequence[object], options: Mapping[str, object]) -> object:
        """Calls the stand-in."""
        if not (args or options) or (self.is_real_on_constants and _is_constant([args, options])):
            return self.function(*args, **options)
        context = CONTEXT.get(None)
        is_general = context is not None and context.is_general
        is_checked_by_run = context is not None and context.is_checked_by_run
        if is_checked_by_run and self.owners.startswith(_SLOW_TO_IMPORT):
            passed = self._untranslated_options(args, options)
            if passed is not None:
                return self.function(*args, **passed)
        try:
            args, options = self.arguments(args, options, is_general=is_general)
        except Unsupported as refusal:
            if is_general:
                raise
            try:
                return self.function(*args, **options)
            except TypeError:
                raise refusal from None
        return self.function(*args, **options)

    def arguments(
        self, args: Sequence[object], options: Mapping[str, object], *, is_general: bool
    ) -> _Arguments:
        """The arguments of a call, as the stand-in takes them.

        Raises:
            Unsupported: the real function or the stand-in does not take one of them.
        """
        mismatch = ""
        for real in real_signatures(self.owners, self.name, may_import=is_general):
            try:
                bound = real.bind(*args, **options)
            except TypeError as error:
                mismatch = mismatch or str(error)
            else:
                return self._translate(bound, options, is_general=is_general)
        if mismatch:
            raise Unsupported(
                f"The arguments do not fit `{self.name}`: {mismatch}.", todo="Check its documentation."
            )
        return args, options

    def _untranslated_options(
        self, args: Sequence[object], options: Mapping[str, object]
    ) -> Mapping[str, object] | None:
        """The options for the stand-in, if its own parameters settle a call. None if that takes the real signature."""
        own = self.parameters
        by_position = [] if own.is_variadic else _ordered_names(own)[: len(args)]
        has_known_order = len(args) == len(by_position) or (own.is_variadic and not own.is_open)
        if not has_known_order or not set(own.required) <= {*by_position, *options}:
            return None
        readable = own.defaults.keys() - own.unread - set(by_position)
        passed = {}
        for name, value in options.items():
            if name in readable and value is not None:  # The stand-in may have another way to say None.
                passed[name] = value
            elif name in own.defaults or not is_harmless(self.name, name):
                return None
        return passed

    def _translate(
        self, bound: BoundArguments, by_name: Mapping[str, object], *, is_general: bool
    ) -> _Arguments:
        own, real = self.parameters, bound.signature.parameters
        has_rest = any(real[name].kind is Parameter.VAR_POSITIONAL for name in bound.arguments)
        args, options, optional = list[object](), dict[str, object](), list[tuple[str, object, object]]()
        for name, value in bound.arguments.items():
            if real[name].kind is Parameter.VAR_POSITIONAL:
                args += value
            elif real[name].kind is Parameter.VAR_KEYWORD:
                optional += [(key, item, Parameter.empty) for key, item in value.items()]
            elif (
                is_positional(real[name])
                or (has_rest and name not in by_name)
                or (f"{self.name}.{name}" in BY_POSITION and [*real].index(name) == len(args))
            ):
                args.append(value)
            else:
                optional.append((name, value, real[name].default))
        for name, value, default in optional:
            is_default = is_same(value, default)
            is_forwarded = (
                own.is_open
                and name not in own.unread
                and not (own.takes_names and default is not Parameter.empty)
            )
            if name in own.defaults and name not in own.unread:
                # The stand-in may have another way to say that the argument is absent.
                if not (is_default and value is None and own.defaults[name] is not Parameter.empty):
                    options[name] = value
            elif is_default or (name in real and is_harmless(self.name, name)):
                continue
            elif is_forwarded and (is_general or name in by_name):
                options[name] = value
            else:
                raise Unsupported(
                    Reason(
                        f"The argument `{name}` of `{self.name}` is not supported.",
                        code="unsupported-argument",
                        subject=self.name,
                    ),
                    todo="Leave it out, or do what it does in a step of its own.",
                )
        return args, options


def _ordered_names(own: Parameters) -> list[str]:
    """The parameters whose places are certain. Of the optional ones, that is only scikit-learn's `y` after `X`."""
    leading = list(own.defaults)[:2]
    if leading == ["X", "y"] and own.required == ["X"] and "y" not in own.unread:
        return leading
    return own.required


def is_positional(real: Parameter) -> bool:
    """Whether a stand-in gets this argument by position, whatever it calls it."""
    is_required = real.kind is Parameter.POSITIONAL_OR_KEYWORD and real.default is Parameter.empty
    return is_required or real.kind is Parameter.POSITIONAL_ONLY


def is_same(value: object, default: object) -> bool:
    """Whether an argument equals a default. It never calls the `==` of a stand-in or an array."""
    if isinstance(value, list | tuple) and isinstance(default, list | tuple):
        return len(value) == len(default) and all(map(is_same, value, default))
    are_plain = all(isinstance(operand, str | int | float) for operand in (value, default))
    return value is default or (are_plain and value == default)


def _is_constant(value: object) -> bool:
    if isinstance(value, Mapping):
        return _is_constant(value.values())
    if isinstance(value, np.ndarray) and value.dtype == object:
        return _is_constant(value.tolist())
    if isinstance(value, list | tuple | ValuesView):
        return all(map(_is_constant, value))
    return not isinstance(value, Symbolic | Iterator)


def bound_attribute(value: Symbolic, name: str) -> Any:
    """What `.name` gives in the user's code."""
    return _bind(value, name, value.attribute(name))


def bound_method(value: Symbolic, name: str) -> Any:
    """The method that the user names by a string, as in `agg("sum")`."""
    return _bind(value, name, getattr(value, name))


def _bind(value: Symbolic, name: str, member: Function) -> object:
    if is_stand_in(member) and not hasattr(member, "binding") and (owners := real_owners(value)):
        return Binding(member, owners, name, value).as_function()
    return member


def bound_member(library: str, name: str, member: object) -> object:
    """A member of a library's stand-in, as the user's code gets it. It is the same object each time."""
    is_class = isinstance(member, type) and member.__module__.startswith(PACKAGE)
    return _bound_member(library, name, member) if is_class or is_stand_in(member) else member


@lru_cache(maxsize=1024)
def _bound_member(library: str, name: str, member: Function) -> object:
    owners = MODULES.get(library, f"{library}:")
    if not isinstance(member, type):
        return Binding(member, owners, name, is_real_on_constants=library in _REAL_ON_CONSTANTS).as_function()
    initialize = getattr_static(member, "__init__")

    def bound_initialize(self: object, /, *args: object, **options: object) -> None:
        Binding(partial(initialize, self), owners, name).call(args, options)

    return type(member.__name__, (member,), {"__init__": bound_initialize, "__module__": member.__module__})
