"""What a step means: the flow of its rows and columns.

`model.Flow` has the dependencies of one step, which `catalogue` and `plans` read from its statement. It tells a copy
from a computed value, and a value from the choice of rows. Dependencies may be too many, never too few.
`relations.Relations` has the formulas of rows, order and columns across steps. The other modules reason about those.
"""
