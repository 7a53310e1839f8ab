"""Data flow between tables: what each value, and the choice of rows, depends on through all steps.

`statements.lineage` only tells which columns an unproven one affects. An audit must also tell a copy from a computed
value, and a value from the choice of rows. Dependencies may be too many, never too few.
"""
