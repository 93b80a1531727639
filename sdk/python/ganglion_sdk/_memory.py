"""Keeps the C allocator from returning the memory of large payloads after every call."""

# glibc's initial threshold: it takes smaller blocks from the heap anyway.
_LARGE_BYTES = 128 << 10
# glibc ignores a freed block of 32 MiB or more.
_BLOCK_BYTES_MAX = 31 << 20
# A payload exists in several forms at once: as bytes, as JSON text, and as a value.
_COPIES = 8

_block_bytes = 0


def expect(payload_bytes: int) -> None:
    """Lets later payloads of this size reuse the memory of earlier ones.

    glibc gives the free end of its heap back to the kernel once that is twice as large as the
    largest block that was ever freed. The copies of one payload exceed that, so each call would
    fault all their pages in again, which costs more than parsing them. Freeing one larger block
    raises the limit; see "dynamic mmap threshold" in mallopt(3). The block is never touched, so
    it takes no memory, and it has no effect on other allocators.
    """
    global _block_bytes
    wanted = min(_COPIES * payload_bytes, _BLOCK_BYTES_MAX)
    if payload_bytes >= _LARGE_BYTES and wanted > _block_bytes:
        _block_bytes = wanted
        try:
            bytes(wanted)
        except MemoryError:  # A limit on the address space must not fail a call that fits.
            return
