"""The handover: a custodian inspects, reviews and signs tables, and an analyst adopts them."""
