"""The prover's side of `circuits.models`."""
