"""Methods: the computation that a reader approves. docs/specification/methods.md specifies them."""
