"""Prizes on a chain."""
