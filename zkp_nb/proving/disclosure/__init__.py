"""What may become public. `gate` decides it before anything is logged (docs/disclosure.md)."""
