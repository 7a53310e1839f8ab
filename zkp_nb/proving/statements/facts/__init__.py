"""The prover's side of `circuits.facts`."""
