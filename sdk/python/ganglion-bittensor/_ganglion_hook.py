"""Adapts a chain's clients when a neuron, or a Python process that it starts, imports them.

The wheel's `.pth` file imports this module in every process of its environment. It does nothing
unless the process descends from the launcher.

The SDK reads the environment and `sys.argv` while it is imported, so that must happen when the
neuron chooses. Python continues after an error at startup, and the neuron would then reach a real
chain: whatever can fail runs inside that import instead.
"""

import os
import sys

TYPE_CHECKING = False  # Importing `typing` would slow down every start.
if TYPE_CHECKING:
    from typing import Any

_VARIABLE = "GANGLION_BITTENSOR"
_MODULES = ("bittensor", "async_substrate_interface", "substrateinterface", "subprocess")
_ANCESTORS_MAX = 64
_ENVIRONMENT_BYTES_MAX = 1 << 23


def _inherited() -> str:
    """On Linux, finds the settings of a process whose environment was cleared."""
    pid, prefix = os.getppid(), f"{_VARIABLE}=".encode()
    try:
        for _ in range(_ANCESTORS_MAX):
            # Another user must not choose the chain, for example through sudo.
            if os.stat(f"/proc/{pid}").st_uid != os.geteuid():
                break
            with open(f"/proc/{pid}/environ", "rb") as file:
                for entry in file.read(_ENVIRONMENT_BYTES_MAX).split(b"\0"):
                    if entry.startswith(prefix):
                        return os.fsdecode(entry[len(prefix) :])
            with open(f"/proc/{pid}/stat", "rb") as file:
                pid = int(file.read(4096).rpartition(b")")[2].split()[1])
    except (OSError, ValueError, IndexError):
        pass
    return ""


def _pass_on(popen: "Any") -> None:
    """Adds the settings and the hook to every environment that this process gives a child."""
    import functools
    import json

    original = popen.__init__

    @functools.wraps(original)
    def init(*args: "Any", **kwargs: "Any") -> None:
        if kwargs.get("env") is not None:
            env = {os.fsdecode(name): value for name, value in kwargs["env"].items()}
            if env.setdefault(_VARIABLE, _SETTINGS) == _SETTINGS:
                settings = json.loads(_SETTINGS)
                path = os.fsdecode(env.get("PYTHONPATH", "")).split(os.pathsep)
                others = [one for one in path if one != settings["site"]] if path != [""] else []
                env["PYTHONPATH"] = os.pathsep.join([settings["site"], *others])
                if settings["endpoint"]:
                    env.setdefault("GANGLION_SUBTENSOR_URL", settings["endpoint"])
                kwargs["env"] = env
        original(*args, **kwargs)

    popen.__init__ = init


class _Finder:
    def find_spec(self, name: str, path: "Any", target: "Any" = None) -> "Any":
        # A target means a reload, and the classes are adapted already.
        if name not in _MODULES or target is not None:
            return None
        later = sys.meta_path[sys.meta_path.index(self) + 1 :]
        specs = (one.find_spec(name, path, target) for one in later if hasattr(one, "find_spec"))
        spec: Any = next(filter(None, specs), None)
        if spec is not None and spec.origin is not None:
            spec.loader = _Loader(spec.loader)
        return spec


class _Loader:
    def __init__(self, loader: "Any") -> None:
        self._loader = loader

    def __getattr__(self, name: str) -> "Any":
        return getattr(self._loader, name)

    def exec_module(self, module: "Any") -> None:
        module.__loader__ = module.__spec__.loader = self._loader
        self._loader.exec_module(module)
        if module.__name__ == "subprocess":
            _pass_on(module.Popen)
            return
        try:
            from ganglion_bittensor._adapt import adapt
        except ImportError as error:
            raise RuntimeError(
                f"cannot point {module.__name__} at Ganglion: {error}. "
                f"Install ganglion-bittensor for {sys.executable}"
            ) from error
        adapt(module, _SETTINGS)


_SETTINGS = os.environ[_VARIABLE] if _VARIABLE in os.environ else _inherited()
if _SETTINGS:
    sys.meta_path.insert(0, _Finder())
    if "subprocess" in sys.modules:
        _pass_on(sys.modules["subprocess"].Popen)
