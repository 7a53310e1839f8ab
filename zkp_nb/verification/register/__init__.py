"""Whether a result is the current one of its agreement (docs/specification/register.md)."""
