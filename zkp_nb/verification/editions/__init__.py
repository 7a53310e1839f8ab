"""What a reader works out about the editions of a publication (docs/specification/register.md)."""
