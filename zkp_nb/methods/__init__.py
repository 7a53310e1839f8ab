"""Methods: compiles a script without its data, and checks the result against the script."""
