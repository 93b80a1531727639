"""Checks what the files in deploy/ ask for to use a GPU. Devices, apt and Docker are imitated.

Usage: gpu_files.py    needs kubectl and bubblewrap
"""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

DEPLOY = Path(__file__).resolve().parents[2] / "deploy"


class GpuFiles(unittest.TestCase):
    def setUp(self) -> None:
        self.work = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def imitate(self, *programs: str) -> None:
        for name in programs:
            (self.work / name).write_text(f'#!/bin/sh\necho {name} "$@" >&2')
            (self.work / name).chmod(0o755)

    def output(self, *words: str | Path, **env: str) -> str:
        return subprocess.check_output(
            words, env=os.environ | env, stderr=subprocess.STDOUT, text=True
        )

    def test_the_image_gets_a_compiler_and_a_prepared_base_needs_no_network(self) -> None:
        text = (DEPLOY / "join/Dockerfile").read_text().replace("\\\n", "")
        step = re.findall(r"(?m)^RUN (.*)", text)[0]
        self.imitate("apt-get", "rm", "install")
        self.assertIn(" g++", self.output("/bin/sh", "-c", step, PATH=str(self.work)))
        self.imitate("bwrap", "tini")
        self.assertNotIn("apt-get", self.output("/bin/sh", "-c", step, PATH=str(self.work)))

    def test_a_joining_pod_has_large_shared_memory(self) -> None:
        overlay = shutil.copytree(DEPLOY / "kustomize", self.work / "copy") / "overlays/join"
        (overlay / "net").mkdir(exist_ok=True)
        (overlay / "net/join.env").write_text("GANGLION_ROLE=miner\n")
        pod = " ".join(self.output("kubectl", "kustomize", overlay).split())
        self.assertIn("mountPath: /dev/shm name: shm", pod)
        self.assertIn("medium: Memory sizeLimit: 2Gi name: shm", pod)

    def test_a_submission_gets_amds_devices_and_their_group(self) -> None:
        self.imitate("engine")
        host = "bwrap --bind / / --dev /dev --dir /dev/kfd --dir /dev/dri/renderD128"
        limits = {
            f"GANGLION_LIMIT_{name}": "1" for name in ("MEMORY", "SCRATCH", "PROCESSES", "CORES")
        }
        words = [f"{DEPLOY}/sandbox/gpu-container.sh", "--engine", f"{self.work}/engine"]
        words += ["--gpus", "amd", "image", "runner"]
        calls = self.output(*host.split(), *words, GANGLION_SUBMISSION_DIR="", **limits)
        self.assertIn(f"--device /dev/kfd --device /dev/dri --group-add {os.getgid()} ", calls)
        self.assertNotIn("--gpus", calls)


if __name__ == "__main__":
    unittest.main()
