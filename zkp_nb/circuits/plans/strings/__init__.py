"""String functions of plans: transducers that run on the opened hashes. See docs/specification/strings.md."""
