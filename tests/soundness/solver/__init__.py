"""Checks compiled gadgets with the SMT solver cvc5; see README.md."""
