"""The values that a script has during compilation, and the operations on them."""
