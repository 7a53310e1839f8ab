"""A method in sentences, for the person who approves it. No id and no verdict depends on this wording.

`translation` turns a plan into `terms`, `rewrites` and `layout` remove its bookkeeping, `glossary` defines the
terms, and `sentences` writes each output in the words of `phrases`.
"""
