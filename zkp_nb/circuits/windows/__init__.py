"""Window functions: lags, running sums and ranks."""
