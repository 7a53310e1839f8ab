"""What only version 1 of the statement `plan`, and of the checksums of partitions, needs."""
