"""The logical plan: a typed relational algebra that front ends produce and the statement `plan` proves.

It depends on no data and no proof system. Semantics are those of SQL; see docs/specification/plans.md.
"""
