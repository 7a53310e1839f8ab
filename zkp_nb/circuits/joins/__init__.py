"""Statements about tables that were joined by a key."""
