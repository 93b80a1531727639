"""Acceptance scenarios that run real nodes with synthetic workers. Start them with run.py."""
