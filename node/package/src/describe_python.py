"""Prints this interpreter's version and directories as one line of JSON."""

import contextlib
import importlib
import importlib.util
import json
import os
import site
import sys

paths = [sys.prefix, sys.base_prefix, *sys.path]
# A package need not use the SDK. One that cannot load is still found, so that it can say why.
with contextlib.suppress(Exception):
    importlib.import_module("ganglion_sdk")
spec = importlib.util.find_spec("ganglion_sdk")
places = list(spec.submodule_search_locations or []) if spec else []
sdk = os.path.realpath(places[0]) if places else ""
found = {"minor": sys.version_info.minor, "executable": sys.executable, "paths": paths}
print("\n" + json.dumps({**found, "sdk": sdk or None, "user_base": site.getuserbase()}))
