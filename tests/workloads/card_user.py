"""The runner of `gpu.py`: notes each turn on the mock card, and then runs the program it is given.

The card's file says with which submission it fails: `fails during WORD` or `fails after WORD`.
"""

import os
import runpy
import sys
from pathlib import Path

CARD = Path("/dev/nvidia0")


def use_card(word: str) -> None:
    lines = CARD.read_text().splitlines()
    during, after = (f"fails {when} {word}" in lines for when in ("during", "after"))
    with CARD.open("a") as card:
        card.write(f"ran {word}\n" + ("broken\n" if during or after else ""))
    if during:
        sys.exit("the card has failed")


if __name__ == "__main__":
    if (submission := os.environ.get("GANGLION_SUBMISSION")) and CARD.exists():
        use_card(Path(submission).read_text())
    del sys.argv[0]
    runpy.run_path(sys.argv[0], run_name="__main__")
