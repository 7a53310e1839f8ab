"""The clock, environment variables and the keyboard. Each is refused as a value, or listed as an input."""

from __future__ import annotations

import os

from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.objects.values import ABSENT, Foreign, Value
from zkp_nb.stories.compiler.session import current


def from_environment(name: str, real: Value = ABSENT) -> Foreign:
    """The clock or a setting of this machine."""
    reason = current().reason(
        f"`{name}` differs from run to run.",
        "Write the value in the script, or pass it as an argument.",
        code="clock" if name.startswith("time.") or name in ("now", "utcnow", "today") else "",
    )
    return Foreign(reason, real=real, name=name.rpartition(".")[2])


def get_variable(key: Value, default: Value = None) -> Value:
    """`os.getenv`. A variable that is set may hold a secret, so it never becomes a constant of a method."""
    session = current()
    if not isinstance(key, str) or session.environment.may_have_others:
        return from_environment("os.environ")
    if key in session.environment.variables:
        return flow.distribute(
            lambda value: default if value is ABSENT else value, session.environment.variables[key]
        )
    if key in os.environ:
        return from_environment(key, os.environ[key])
    session.notes.unset_variables.add(key)
    session.notes.assumptions.append(
        f"{session.location()} reads the variable {key}. The method takes it as not set."
    )
    return default


class Environment:
    """`os.environ`."""

    get = staticmethod(get_variable)

    def __getitem__(self, key: Value) -> Value:
        return from_environment("os.environ") if (value := get_variable(key)) is None else value

    def __setitem__(self, key: Value, value: Value) -> None:
        current().environment.variables[key] = value

    def __contains__(self, key: Value) -> bool:
        return get_variable(key) is not None

    def setdefault(self, key: Value, value: Value) -> Value:
        """As that of a dictionary."""
        is_set = isinstance(key, str) and key in os.environ
        return get_variable(key) if is_set else current().environment.variables.setdefault(key, value)

    def __getattr__(self, name: str) -> Foreign:
        if name.startswith("__"):
            raise AttributeError(name)
        current().environment.may_have_others |= name != "copy"
        return from_environment("os.environ")


def ask(prompt: Value = "") -> Value:
    """`input`. The user answers once, and the answer is a constant like an argument."""
    session = current()
    if flow.current_guard() is not True or any(join.is_barrier for join in session.control.stack):
        return from_environment("input")
    if session.environment.questions == len(session.environment.answers):
        try:
            session.environment.answers.append(
                input(prompt if isinstance(prompt, str) else f"{session.location()} asks: ")
            )
        except EOFError, OSError:
            return from_environment("input")
    session.environment.questions += 1
    session.notes.assumptions.append(f"{session.location()} asks a question. The method takes your answer.")
    return session.environment.answers[session.environment.questions - 1]
