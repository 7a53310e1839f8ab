"""The table that a method of version 3 has for a chart.

It can differ from the picture, so it is never published. It only decides which sources a method has; see
`methods.making.stable_sources`. These rules are frozen, faults included.
"""
