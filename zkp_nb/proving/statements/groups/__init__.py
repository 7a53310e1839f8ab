"""States aggregates of groups, grouped tables and pivot tables."""
