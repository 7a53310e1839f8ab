"""Compiles what a script shows.

`hooks` wraps the compiler's hooks, and only observes: the script gets the same values with and without it.
`pieces` splits each shown value into fixed text, single values and tables, and `log` collects them. After each
top-level statement, `drafts` makes frames of what it has shown.
"""
