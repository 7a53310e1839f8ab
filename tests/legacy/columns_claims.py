"""Claims that state the retired circuits of columns."""
