"""Compiles each plotting call to a table and the description of its chart.

A call is confirmed only if all its arguments, and all later calls on its axes, are known. The self-check shares
none of this code: `running.drawings` reads what the library has drawn.
"""
