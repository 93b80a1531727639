"""Sets a subnet's certified shares as a validator's weights on subtensor."""

from .cli import main

__all__ = ["main"]
