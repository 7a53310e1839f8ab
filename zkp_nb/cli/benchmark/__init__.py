"""`zkp bench`: the cases, and how they are measured."""
