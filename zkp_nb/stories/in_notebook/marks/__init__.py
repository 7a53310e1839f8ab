"""Marks and publishing in a running notebook. `zkp_nb.stories.methods.marks` makes the marks.

The Jupyter extension imports `comm` between two cells, so that module must not import the compiler.
"""
