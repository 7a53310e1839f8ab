"""The expressions of statements: constants, formulas and predicates, and their meaning for cells."""
