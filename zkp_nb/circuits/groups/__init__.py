"""Statements about groups of rows: published aggregates, grouped tables and pivot tables."""
