"""Makes the method of a script. `pipeline` has the steps in their order."""
