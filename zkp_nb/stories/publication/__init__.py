"""An author who holds the data publishes a notebook in one action, by playing the parties of the first three steps."""
