"""States facts about tables: sums, dispersion, bounds, keys and schema."""
