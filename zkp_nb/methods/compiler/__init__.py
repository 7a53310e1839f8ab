"""Compiles a script into the templates of its outputs. CPython runs it on stand-ins that hold no data.

`execution` runs the modules that `rewrite_statements` has turned into calls of `hooks`. `flow` and `loops` make
branches and loops on the data relational, and `outputs` turns the written tables into templates.
"""

from zkp_nb.methods.compiler.passes import compile_script

__all__ = ["compile_script"]
