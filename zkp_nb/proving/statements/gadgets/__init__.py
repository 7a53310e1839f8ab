"""The prover's side of `circuits.gadgets`."""
