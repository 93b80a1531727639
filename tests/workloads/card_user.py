"""The runner of `gpu.py`: notes each turn on the mock card, and then runs the program it is given.

The card's file says with which submission it fails: `fails during WORD`, `fails after WORD`, or
`fails slowly WORD`, after which its checks pass too late.
"""

import os
import runpy
import sys
from pathlib import Path

CARD = Path("/dev/nvidia0")


def use_card(word: str) -> None:
    lines = CARD.read_text().splitlines()
    during, after, slowly = (f"fails {it} {word}" in lines for it in ("during", "after", "slowly"))
    with CARD.open("a") as card:
        card.write(f"ran {word}\n" + ("broken\n" if during or after else ""))
        card.write("stalled\n" if slowly else "")
    if during:
        sys.exit("the card has failed")


if __name__ == "__main__":
    if (submission := os.environ.get("GANGLION_SUBMISSION")) and CARD.exists():
        use_card(Path(submission).read_text())
    del sys.argv[0]
    runpy.run_path(sys.argv[0], run_name="__main__")
