"""Makes statements from data: checks that they hold, computes their results and commits their witness tables.

Each module is the prover's side of the module of the same name in `zkp_nb.circuits`.
"""
