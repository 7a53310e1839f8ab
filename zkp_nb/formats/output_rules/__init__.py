"""Rules of statistical disclosure control, proven by checks in a plan. See docs/specification/output-rules.md."""
