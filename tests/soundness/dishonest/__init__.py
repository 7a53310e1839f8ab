"""A prover that tries other results of a plan, for test_exactness.py."""
