"""The scripts of the standard methods. `scripts/standard_editions.py` compiles them; nothing imports them."""
