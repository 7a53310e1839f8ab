"""The prover's side of `circuits.plans`."""
