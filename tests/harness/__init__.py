"""Helpers for the end-to-end tests and benchmarks. They need no installed package.

A script puts the repository's root on `sys.path`, and then imports from `tests.harness`.
"""

from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
