"""Frames as people type them after a magic: `loans`, `train test`, `folds[0]`, `df.dropna()`."""

from __future__ import annotations

import ast
from collections.abc import Mapping, Sequence
from types import ModuleType
from typing import Final

_MAX_NAME: Final = 100


def read_frames(words: Sequence[str]) -> list[str]:
    """The expression of each frame. Words that form one expression, such as `a + b`, are one frame."""
    line = " ".join(words)
    match _parsed(line):
        case None:
            return [word.removesuffix(",") for word in words]
        case ast.Tuple(elts=parts):
            return [ast.get_source_segment(line, each) or "" for each in parts]
    return [line]


def is_claim(word: str, variables: Mapping[str, object]) -> bool:
    """Whether a word is meant as a claim, `mean("age")` or `zkp.mean("age")`, and not as a frame, `df.dropna()`."""
    match _parsed(word):
        case None:
            return "(" in word
        case ast.Call(func=ast.Name()):
            return True
        case ast.Call(func=ast.Attribute(value=ast.Name(id=owner))):
            held = variables.get(owner)
            return held is None or (isinstance(held, ModuleType) and held.__name__.startswith("zkp_nb"))
    return False


def public_name(text: str) -> str | None:
    """The default name of a frame's dataset. Names are public, so an expression with literals gives none."""
    match node := _parsed(text):
        case ast.Name() | ast.Subscript(value=ast.Name(), slice=ast.Constant()):
            return text
    if (
        node is None
        or len(text) > _MAX_NAME
        or any(isinstance(each, ast.Constant) for each in ast.walk(node))
    ):
        return None
    return text


def variables_in(text: str) -> list[str]:
    """The variables that an expression reads."""
    node = _parsed(text)
    return [
        *dict.fromkeys(each.id for each in (ast.walk(node) if node else ()) if isinstance(each, ast.Name))
    ]


def _parsed(text: str) -> ast.expr | None:
    try:
        return ast.parse(text, mode="eval").body
    except SyntaxError, ValueError:
        return None
