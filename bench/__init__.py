"""Benchmarks and studies. Their results are in docs/MEASUREMENTS.md."""
