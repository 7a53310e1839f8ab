"""States model metrics and statistical tests."""
