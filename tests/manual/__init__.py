"""The manual's transcripts."""
