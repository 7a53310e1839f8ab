"""One circuit for several plans, in which their common steps are proven once (specification, shared circuits)."""
