"""The statement `plan`: a table is the result of a logical plan. Specified in docs/specification/plans.md."""
