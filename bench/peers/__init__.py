"""Compares the CPU time of an answer in Ganglion, Bittensor and FastAPI."""
