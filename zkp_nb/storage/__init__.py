"""SQL databases, as the vault, the ledger and the server use them."""
