"""Runs unmodified Bittensor neurons on Ganglion, and publishes agreed weights to subtensor."""

__version__ = "0.7.0"
