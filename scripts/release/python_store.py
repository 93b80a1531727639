#!/usr/bin/env python3
"""Write an AnswerStore with a released SDK, for sdk/python/tests/test_release.py.

Usage: python_store.py SDK_DIR OUT_DIR
"""

import importlib
import sys


def main() -> None:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.path.insert(0, sys.argv[1])
    sdk = importlib.import_module("ganglion_sdk")
    store = sdk.AnswerStore(sys.argv[2])
    # The first answer is settled in epoch 50, and the second stays pending.
    for epoch, answer in ((48, 0.5), (50, 0.25)):
        ctx = sdk.Context(subnet="ab" * 32, epoch=epoch, miner_uid=1, miner_hotkey="a")
        store.add(ctx, "task", answer, due=epoch + 2)
        store.settle(ctx, [sdk.RegisteredMiner(1, "a")], lambda stored: stored.answer)
    store.close()


if __name__ == "__main__":
    main()
