"""Stand-ins for scikit-learn. What a transformer learns is an aggregate of the table that it was fitted on."""
