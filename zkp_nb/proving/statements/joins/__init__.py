"""States that tables were joined by a key."""
