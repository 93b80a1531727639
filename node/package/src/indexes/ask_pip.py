"""Prints the settings in force for the options of `pip install` in its arguments, as JSON.

`pip config list` would not do: newer releases also print values that other files override.
"""

import contextlib
import importlib
import json
import sys
import sysconfig
from pathlib import Path

# A Python without pip may still have the wheel that `venv` installs.
bundled = Path(sysconfig.get_path("stdlib"), "ensurepip/_bundled")
for wheels in filter(None, [sysconfig.get_config_var("WHEEL_PKG_DIR"), bundled]):
    sys.path += map(str, Path(wheels).glob("pip-*.whl"))
pip = importlib.import_module("pip._internal.configuration")

settings = pip.Configuration(isolated=False)
settings.load()
options = {}
for section in ("global", "install", ":env:"):
    for name in sys.argv[1:]:
        with contextlib.suppress(pip.ConfigurationError):
            if value := settings.get_value(f"{section}.{name}"):
                options[name.replace("pypi-url", "index-url")] = value
print("\n" + json.dumps(options))
