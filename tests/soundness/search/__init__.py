"""A search for false statements that satisfy their programs. It evaluates programs over the field and makes no proofs.

`system` evaluates, `repair` solves for the cells that a forger is free to choose, `forger` mutates, and `target`
knows what is true.
"""
