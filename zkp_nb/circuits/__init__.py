"""Statements: what can be claimed about committed tables, as documents, sentences and programs.

Names are imported lazily: verifying a receipt needs only its kinds of statements, and no claims.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from zkp_nb.circuits.programs.program import Program, ProgramTooLarge
    from zkp_nb.circuits.statement import Statement, parse
    from zkp_nb.proving import claims
    from zkp_nb.proving.bound_table import BoundTable
    from zkp_nb.proving.claim import Claim
    from zkp_nb.proving.claims.arguments import col
    from zkp_nb.proving.inference.direct import infer
    from zkp_nb.proving.inference.origin import strongest
    from zkp_nb.proving.inference.paths import path
    from zkp_nb.proving.statements.conjunctions import conjunction

_HOMES = {
    "Claim": "claim",
    "Program": "programs.program",
    "ProgramTooLarge": "programs.program",
    "Statement": "statement",
    "BoundTable": "bound_table",
    "col": "arguments",
    "conjunction": "conjunctions",
    "infer": "inference.direct",
    "parse": "statement",
    "path": "inference.paths",
    "strongest": "inference.origin",
}

__all__ = [
    "BoundTable",
    "Claim",
    "Program",
    "ProgramTooLarge",
    "Statement",
    "claims",
    "col",
    "conjunction",
    "infer",
    "parse",
    "path",
    "strongest",
]


def __getattr__(name: str) -> Any:
    if name == "Subject":  # its name in the first release
        return __getattr__("BoundTable")
    if name not in _HOMES:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    value = globals()[name] = getattr(import_module(f"{__name__}.{_HOMES[name]}"), name)
    return value
