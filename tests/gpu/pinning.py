"""An entry that pins buffers while it loads. `case.json` says how many, and in which way.

The card never reads or writes the buffers, so unmapping them cannot disturb it.
"""

import ctypes
import json
import mmap
import time
from pathlib import Path
from typing import Any

import torch

BUFFER_BYTES = 256 << 20
PROT_NONE, MAP_FIXED = 0, 0x10

libc = ctypes.CDLL(None, use_errno=True)
libc.mmap.restype = ctypes.c_void_p
libc.mmap.argtypes = [ctypes.c_void_p, ctypes.c_size_t, *[ctypes.c_int] * 3, ctypes.c_long]


def map_private(address: int | None, protection: int) -> int:
    flags = mmap.MAP_PRIVATE | mmap.MAP_ANONYMOUS | (MAP_FIXED if address else 0)
    mapped: int = libc.mmap(address, BUFFER_BYTES, protection, flags, -1, 0)
    if mapped == ctypes.c_void_p(-1).value:
        raise OSError(ctypes.get_errno(), "mmap failed")
    return mapped


def allocate() -> int:
    """Has CUDA allocate a pinned buffer, and returns its address."""
    tensors.append(torch.empty(BUFFER_BYTES, dtype=torch.uint8, pin_memory=True))
    return int(tensors[-1].data_ptr())


def register() -> int:
    """Has CUDA pin a buffer of private memory, and returns its address."""
    address = map_private(None, mmap.PROT_READ | mmap.PROT_WRITE)
    torch.cuda.check_error(torch.cuda.cudart().cudaHostRegister(address, BUFFER_BYTES, 0))
    return address


def forecast(series: list[float]) -> float:
    return series[-1]


case = json.loads(Path(__file__).with_name("case.json").read_text())
tensors: list[Any] = []
torch.cuda.init()
for _ in range(case["bytes"] // BUFFER_BYTES):
    buffer = register() if case["registers"] else allocate()
    ctypes.memset(buffer, 1, BUFFER_BYTES)
    if case["unmaps"]:
        # After munmap, the next buffer could get this address, which CUDA still counts as taken.
        map_private(buffer, PROT_NONE)
# The sandbox measures memory at intervals.
time.sleep(2)
