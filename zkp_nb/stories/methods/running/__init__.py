"""Runs a real script, and captures the tables that it reads and writes."""
