"""Compiles each plotting call to a table and the description of its chart.

In an agreement, a call is confirmed only if all its arguments, and all later calls on its axes, are known. On an
author's own data, an unknown one is ignored, and the comparison with the library's chart decides. That comparison
shares none of this code: `running.drawings` reads what the library has drawn.
"""
