"""Installs and runs LiteLLM's proxy."""

import json
import secrets
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from tests.harness.api import HOST, Json, free_port
from tests.harness.checks import CheckError, progress, wait_for

from . import wire
from .nginx import PLAIN_PREFIX
from .processes import CORES, serve

VERSION = "1.108.22"
PLAIN_MODEL = f"{wire.MODEL}-plain"

ENVIRONMENT = {
    "LITELLM_MODE": "PRODUCTION",
    "LITELLM_LOG": "ERROR",
    # These select bundled copies of files that LiteLLM would otherwise download.
    "LITELLM_LOCAL_MODEL_COST_MAP": "True",
    "LITELLM_LOCAL_ANTHROPIC_BETA_HEADERS": "True",
    "LITELLM_LOCAL_AUTOROUTER_PRESETS": "True",
    "LITELLM_LOCAL_BLOG_POSTS": "True",
    "LITELLM_LOCAL_POLICY_TEMPLATES": "True",
    "HF_HUB_OFFLINE": "1",
}
# Turns off uvicorn's line per request; the other targets write none either.
LOGGING = {
    "version": 1,
    "disable_existing_loggers": False,
    "handlers": {"stderr": {"class": "logging.StreamHandler"}},
    "loggers": {
        "uvicorn": {"handlers": ["stderr"], "level": "INFO"},
        "uvicorn.access": {"handlers": [], "level": "ERROR", "propagate": False},
    },
}


def install(cache: Path, version: str) -> Path:
    """Returns the `litellm` program of a virtual environment, which is created on first use."""
    venv = cache / f"litellm-{version}"
    marker = venv / "installed"
    if not marker.exists():
        progress(f"installing LiteLLM {version} into {venv} (once, about 600 MB)")
        package = f"litellm[proxy]=={version}"
        commands: list[list[str | Path]] = [
            [sys.executable, "-m", "venv", venv],
            [venv / "bin/python", "-m", "pip", "install", "--quiet", "--no-compile", package],
        ]
        for command in commands:
            if subprocess.run(command, stdout=sys.stderr).returncode != 0:
                raise CheckError(
                    f"cannot install {package}. Choose another release with --litellm-version, "
                    "or leave it out with --targets direct,nginx,ganglion"
                )
        marker.touch()
    return venv / "bin/litellm"


def _config(upstream_address: str, key: str) -> Json:
    def model(name: str, prefix: str) -> Json:
        base = f"http://{upstream_address}{prefix}/v1"
        params = {"model": f"openai/{wire.MODEL}", "api_base": base, "api_key": "unchecked"}
        return {"model_name": name, "litellm_params": params}

    return {
        "model_list": [model(wire.MODEL, ""), model(PLAIN_MODEL, PLAIN_PREFIX)],
        "litellm_settings": {"telemetry": False, "callbacks": [], "num_retries": 0},
        "general_settings": {
            "master_key": key,
            "disable_spend_logs": True,
            "disable_error_logs": True,
        },
    }


@contextmanager
def proxy(
    directory: Path, upstream_address: str, cache: Path, version: str
) -> Iterator[wire.Target]:
    """Runs one worker per core, with a master key and without database, cache or callbacks."""
    key, port = f"sk-{secrets.token_hex(16)}", free_port()
    # JSON is valid YAML.
    (directory / "litellm.yaml").write_text(json.dumps(_config(upstream_address, key)))
    (directory / "logging.json").write_text(json.dumps(LOGGING))
    options = {
        "--config": "litellm.yaml",
        "--log_config": "logging.json",
        "--host": HOST,
        "--port": port,
        "--num_workers": CORES,
        # Otherwise uvicorn replaces workers that are slow to start or saturated.
        "--timeout_worker_healthcheck": 120,
    }
    command = [str(install(cache, version)), *(f"{k}={v}" for k, v in options.items())]
    url = f"http://{HOST}:{port}{wire.ROUTE}"
    requests = {
        "stream": wire.Request(url, wire.request_body(True), key),
        "plain": wire.Request(url, wire.request_body(False, model=PLAIN_MODEL), key),
    }
    with serve("litellm", command, directory, ENVIRONMENT) as server:

        def all_workers_started() -> bool:
            return server.log.read_bytes().count(b"Application startup complete") >= CORES

        wait_for("LiteLLM's workers", all_workers_started, 240, alive=[server])
        server.wait_until_ready(requests["plain"].send, 60)
        yield wire.Target("litellm", requests, {"proxy": server.pid}, version)
