"""From statements to programs: expressions, constraints and fractions, and the witness that proves them."""
