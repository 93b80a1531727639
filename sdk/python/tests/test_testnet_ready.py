"""When `Testnet` counts as ready."""

import json
from pathlib import Path

import pytest

from ganglion_sdk import Testnet, TestnetError


def fake_binary(dir: Path, miner_starts: int) -> Path:
    """Writes a `ganglion` whose testnet has a running validator and a miner that is stopped."""
    nodes = [
        {
            "record": {"name": role, "role": role, "hotkey": role, "behaviour": {"is": "honest"}},
            "life": {"is": life},
            "starts": starts,
            "status": {"worker": "ready"} if life == "running" else None,
        }
        for role, life, starts in [("validator", "running", 1), ("miner", "stopped", miner_starts)]
    ]
    status, path = json.dumps({"testnet": {"nodes": nodes}}), dir / "ganglion"
    path.write_text(f"#!/bin/sh\n[ $2 = up ] && exec tail -f /dev/null\necho '{status}'\n")
    path.chmod(0o755)
    return path


def test_a_miner_that_was_stopped_after_submitting_is_not_awaited(tmp_path: Path) -> None:
    with Testnet(binary=fake_binary(tmp_path, miner_starts=1), timeout=0) as net:
        assert list(net.hotkeys) == ["validator", "miner"]


def test_a_node_that_has_not_started_yet_is_awaited(tmp_path: Path) -> None:
    with pytest.raises(TestnetError, match="did not become ready"):
        Testnet(binary=fake_binary(tmp_path, miner_starts=0), timeout=0).start()
