"""The import of the SDK in a Python that is too old."""

import ast
import runpy
import sys
from pipes import SDK

import pytest


def test_an_old_python_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    path = SDK / "ganglion_sdk/__init__.py"
    ast.parse(path.read_text(), feature_version=(3, 7))
    expected = r"needs Python 3\.10 or later, but .* is Python 3\.9\.18$"
    with pytest.raises(ImportError, match=expected), monkeypatch.context() as patch:
        patch.setattr(sys, "version_info", (3, 9, 18))
        patch.setattr(sys, "version", "3.9.18 (main)")
        runpy.run_path(str(path))
