"""SQL in notebooks: `zkp.sql`, and the tables that queries in the code read."""
