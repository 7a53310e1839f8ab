"""Floats in plans: fixed-point numbers with error bounds that the verifier computes."""
