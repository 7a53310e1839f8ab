"""What statements are written with: constants, formulas and predicates, and what they mean for cells."""
