"""Checks what the files in deploy/ ask for to use a GPU. Devices, apt and Docker are imitated."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

DEPLOY = Path(__file__).resolve().parents[2] / "deploy"


def imitate(directory: Path, *programs: str) -> None:
    for name in programs:
        (directory / name).write_text(f'#!/bin/sh\necho {name} "$@" >&2')
        (directory / name).chmod(0o755)


def output(*words: str | Path, **env: str) -> str:
    return subprocess.check_output(words, env=os.environ | env, stderr=subprocess.STDOUT, text=True)


def test_the_image_gets_a_compiler_and_a_prepared_base_needs_no_network(tmp_path: Path) -> None:
    text = (DEPLOY / "join/Dockerfile").read_text().replace("\\\n", "")
    step = re.findall(r"(?m)^RUN (.*)", text)[0]
    imitate(tmp_path, "apt-get", "rm", "install")
    assert " g++" in output("/bin/sh", "-c", step, PATH=str(tmp_path))
    imitate(tmp_path, "bwrap", "tini")
    assert "apt-get" not in output("/bin/sh", "-c", step, PATH=str(tmp_path))


@pytest.mark.needs("kubectl")
def test_a_joining_pod_has_large_shared_memory(tmp_path: Path) -> None:
    overlay = shutil.copytree(DEPLOY / "kustomize", tmp_path / "copy") / "overlays/join"
    (overlay / "net").mkdir(exist_ok=True)
    (overlay / "net/join.env").write_text("GANGLION_ROLE=miner\n")
    pod = " ".join(output("kubectl", "kustomize", overlay).split())
    assert "mountPath: /dev/shm name: shm" in pod
    assert "medium: Memory sizeLimit: 2Gi name: shm" in pod


@pytest.mark.needs("bwrap")
def test_a_submission_gets_amds_devices_and_their_group(tmp_path: Path) -> None:
    imitate(tmp_path, "engine")
    host = "bwrap --bind / / --dev /dev --dir /dev/kfd --dir /dev/dri/renderD128"
    limits = {f"GANGLION_LIMIT_{name}": "1" for name in ("MEMORY", "SCRATCH", "PROCESSES", "CORES")}
    words = [f"{DEPLOY}/sandbox/gpu-container.sh", "--engine", f"{tmp_path}/engine"]
    words += ["--gpus", "amd", "image", "runner"]
    calls = output(*host.split(), *words, GANGLION_SUBMISSION_DIR="", **limits)
    assert f"--device /dev/kfd --device /dev/dri --group-add {os.getgid()} " in calls
    assert "--gpus" not in calls
