"""Relations under construction, for the front ends of all dataframe libraries."""
