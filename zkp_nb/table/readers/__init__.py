"""Readers of data files, one module per family of formats. `zkp_nb.table.files` chooses among them.

The rule (docs/supported.md): an ordinary file gives the same table as a clean one, an ambiguous one is refused with the
option that settles it, and whatever is left out or assumed is said in a note. No message holds a cell value.
"""
