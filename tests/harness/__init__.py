"""Helpers for the end-to-end tests and benchmarks. They need no installed package.

A program outside pytest puts the repository's root on `sys.path` before it imports from here.
"""

from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[2]
