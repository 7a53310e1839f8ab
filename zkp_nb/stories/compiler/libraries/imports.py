"""Imports. The script's own modules are rewritten and run, and any other is a `Module`."""

from __future__ import annotations
import __future__

import ast
import os
import sys
from functools import lru_cache
from importlib.machinery import ModuleSpec, PathFinder
from importlib.util import find_spec, resolve_name
from pathlib import Path
from types import CodeType, ModuleType

from zkp_nb.frontends.python.script import SourceText, read_source
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.conventions.cut_points import mark_cut_points
from zkp_nb.stories.compiler.conventions.statement_marks import mark_statements
from zkp_nb.stories.compiler.libraries.modules import Module
from zkp_nb.stories.compiler.objects.values import Value
from zkp_nb.stories.compiler.rewriting.rewrite_statements import rewrite_module
from zkp_nb.stories.compiler.session import Stop, current
from zkp_nb.util.installed import is_installed


@lru_cache(maxsize=64)
def compile_code(
    code: str, file: str, marked: SourceText | None = None, *, has_cut_points: bool = False
) -> tuple[CodeType, frozenset[object]]:
    """The rewritten module, and the numbers and strings in it. For `marked`, see `statement_marks`."""
    tree = ast.parse(code, file)
    literals = (node.value for node in ast.walk(tree) if isinstance(node, ast.Constant))
    constants = frozenset(value for value in literals if isinstance(value, str | int | float))
    tree = mark_cut_points(tree) if has_cut_points else tree
    tree = mark_statements(tree, marked) if marked else tree
    # Annotations stay text, since most name classes that have no stand-in.
    flags = __future__.annotations.compiler_flag
    return compile(rewrite_module(tree), file, "exec", flags, dont_inherit=True), constants


def run_module(name: str, spec: ModuleSpec) -> ModuleType:
    """Runs a module of the script under a name."""
    session = current()
    module = session.code.modules[name] = ModuleType(name)
    vars(module).update(__builtins__=session.code.builtins, __package__=spec.parent, __file__=spec.origin)
    if spec.submodule_search_locations is not None:
        module.__path__ = [*spec.submodule_search_locations]
    if name == "__main__" or name not in sys.modules:
        sys.modules[name] = module  # `dataclass` and `typing` look for it there.
    if spec.origin is None:
        return module
    session.require_known_files()
    text = read_source(Path(spec.origin), session.script.folder)
    if name.partition(".")[0] in session.libraries.compiled:
        session.libraries.files.add(spec.origin)
    else:
        session.code.texts[spec.origin] = text
    is_marked = name == "__main__" and session.script.shown.is_on
    if not is_marked:
        session.problems += (magic_problem(text, line) for line in text.unknown_magics)
    if is_marked and session.script.is_copy:
        del module.__file__  # As in Jupyter. The copy's path would mislead the notebook.
    has_cut_points = is_marked and bool(session.cutter and session.cutter.marks_expressions)
    try:
        code, constants = compile_code(
            text.code, spec.origin, text if is_marked else None, has_cut_points=has_cut_points
        )
    except SyntaxError as error:
        cause = f"This is not valid Python: {error.msg}."
        session.problems.append(Problem(text.location(error.lineno or 1), cause, code="invalid-python"))
        raise Stop from None
    session.notes.constants |= constants
    exec(code, vars(module))  # noqa: S102 - the user asked to run it
    return module


def magic_problem(text: SourceText, line: int) -> Problem:
    """That of one of the `unknown_magics`."""
    cause = "This magic or shell command may change the result."
    return Problem(text.location(line), cause, "Write it in Python, or remove it.")


def find_local(name: str) -> ModuleSpec | None:
    """Where a module of the script is. It imports the packages around it."""
    session, (package, _, _) = current(), name.rpartition(".")
    if name.partition(".")[0] in session.libraries.compiled:
        spec = PathFinder.find_spec(
            name, vars(import_module(package)).get("__path__", []) if package else None
        )
        return spec if spec and str(spec.origin).endswith(".py") else None
    if package:
        parent = import_module(package)
        folders = vars(parent).get("__path__", [])
    else:
        inside = [entry for entry in sys.path if Path(entry).is_relative_to(session.script.folder)]
        folders = [entry for entry in session.code.search_path if isinstance(entry, str)] + inside
    folders = [os.path.abspath(folder) for folder in folders if "-packages" not in folder]
    spec = PathFinder.find_spec(name, folders) if folders and name != "zkp_nb" else None
    if spec and spec.origin is None:  # Any folder is a package, unless a library has its name.
        spec.submodule_search_locations = [
            os.path.join(folder, name.rpartition(".")[2]) for folder in folders
        ]
        return spec if package or not _is_library(name) else None
    return spec if spec and str(spec.origin).endswith(".py") and not is_installed(str(spec.origin)) else None


def _is_library(name: str) -> bool:
    spec = vars(sys.modules[name]).get("__spec__") if name in sys.modules else find_spec(name)
    return bool(spec and spec.origin) or name == "mpl_toolkits"


def import_module(name: str) -> Value:
    """The module with a dotted name."""
    session, (package, _, last) = current(), name.rpartition(".")
    spec = None if name in session.code.modules else find_local(name)
    if name in session.code.modules:
        return session.code.modules[name]
    if spec:
        module = run_module(name, spec)
        if package:
            setattr(session.code.modules[package], last, module)
        return module
    is_optional = flow.handler_of(ModuleNotFoundError) is not None
    if package in session.code.modules or (is_optional and not _is_library(name.partition(".")[0])):
        raise ModuleNotFoundError(f"No module named {name!r}")
    return Module(name)


def import_from(source: str, name: str) -> Value:
    """`from source import name`."""
    variables = sys._getframe(1).f_globals
    module = import_module(resolve_name(source, variables.get("__package__")))
    if isinstance(module, Module):
        if name != "*":
            return module.look_up(name)
        return variables.update({member: module.look_up(member) for member in module.public_names()})
    members = vars(module)
    if name != "*":
        return members[name] if name in members else import_module(f"{module.__name__}.{name}")
    names = members.get("__all__", [member for member in members if not member.startswith("_")])
    return variables.update({member: members[member] for member in names})
