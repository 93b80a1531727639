"""Benchmarks of real nodes. See docs/MEASUREMENTS.md."""
