"""What a receipt makes public, read from the receipt alone (docs/disclosure.md)."""
