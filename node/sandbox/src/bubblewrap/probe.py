"""Prints where this interpreter and its packages are, separated by NUL bytes."""

import sys

# The working directory is not part of the installation.
sys.path[:] = [entry for entry in sys.path if entry]

import importlib.util  # noqa: E402
import os  # noqa: E402

found = [("executable", sys.executable), ("prefix", sys.prefix), ("prefix", sys.base_prefix)]
found += [("path", entry) for entry in sys.path]
sdk = importlib.util.find_spec("ganglion_sdk")
if sdk and sdk.origin:
    found.append(("sdk", os.path.dirname(sdk.origin)))
for kind, path in found:
    sys.stdout.buffer.write(os.fsencode(f"\0{kind}={os.path.abspath(path)}\0"))
