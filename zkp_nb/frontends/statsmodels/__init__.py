"""Stand-ins for the regressions of statsmodels."""
