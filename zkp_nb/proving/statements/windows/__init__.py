"""States window functions: lags, running sums and ranks."""
