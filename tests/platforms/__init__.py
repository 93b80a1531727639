"""Other processors."""
