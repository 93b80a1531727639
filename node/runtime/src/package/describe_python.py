"""Prints this interpreter's version and directories as one line of JSON."""

import importlib
import json
import os
import site
import sys

paths = [sys.prefix, sys.base_prefix, *sys.path]
try:
    sdk = os.path.realpath(importlib.import_module("ganglion_sdk").__path__[0])
except Exception:  # A package need not use the SDK.
    sdk = ""
found = {"minor": sys.version_info.minor, "executable": sys.executable, "paths": paths}
print("\n" + json.dumps({**found, "sdk": sdk or None, "user_base": site.getuserbase()}))
