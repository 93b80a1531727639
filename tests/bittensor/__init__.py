"""Bittensor's own code against a testnet."""
