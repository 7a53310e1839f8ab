"""The prover's side of `circuits.partitions`."""
