"""Acceptance scenarios that run real nodes with synthetic workers."""
