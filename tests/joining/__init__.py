"""Joining by invitation."""
