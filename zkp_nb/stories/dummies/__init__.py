"""Makes dummy files from real ones: the same shape, and no value but categories that many people share."""
