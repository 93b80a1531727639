"""Runs a kernel on the first NVIDIA GPU, and checks its free memory.

The node runs this in an entry's sandbox. It needs only Python and the driver's own library.
Its argument is the free memory that the subnet needs, in bytes. If the card is unfit, it exits with
a line that says why.
"""

import ctypes
import sys

# Each thread writes the square of its index.
KERNEL = b"""
.version 6.0
.target sm_50
.address_size 64
.visible .entry squares(.param .u64 out) {
    .reg .b32 index, square;
    .reg .b64 base, address;
    ld.param.u64 base, [out];
    cvta.to.global.u64 base, base;
    mov.u32 index, %tid.x;
    mul.lo.u32 square, index, index;
    mad.wide.u32 address, index, 4, base;
    st.global.u32 [address], square;
    ret;
}
"""
THREADS = 256


def main() -> None:
    try:
        cuda = ctypes.CDLL("libcuda.so.1")
    except OSError as error:
        sys.exit(f"the NVIDIA driver's library does not load: {error}")

    def call(name: str, *arguments: object) -> None:
        code = getattr(cuda, name)(*arguments)
        if code:
            text = ctypes.c_char_p()
            cuda.cuGetErrorName(code, ctypes.byref(text))
            sys.exit(f"{name} failed with {(text.value or b'error').decode()} ({code})")

    device = ctypes.c_int()
    context = ctypes.c_void_p()
    call("cuInit", 0)
    call("cuDeviceGet", ctypes.byref(device), 0)
    call("cuDevicePrimaryCtxRetain", ctypes.byref(context), device)
    call("cuCtxSetCurrent", context)

    free = ctypes.c_size_t()
    total = ctypes.c_size_t()
    call("cuMemGetInfo_v2", ctypes.byref(free), ctypes.byref(total))
    needed = int(sys.argv[-1])
    if free.value < needed:
        sys.exit(
            f"{free.value >> 20} of its {total.value >> 20} MiB are free, "
            f"and the subnet needs {needed >> 20}"
        )

    module = ctypes.c_void_p()
    kernel = ctypes.c_void_p()
    call("cuModuleLoadData", ctypes.byref(module), KERNEL)
    call("cuModuleGetFunction", ctypes.byref(kernel), module, b"squares")

    squares = (ctypes.c_uint32 * THREADS)()
    size = ctypes.c_size_t(ctypes.sizeof(squares))
    buffer = ctypes.c_uint64()
    call("cuMemAlloc_v2", ctypes.byref(buffer), size)
    parameters = (ctypes.c_void_p * 1)(ctypes.addressof(buffer))
    call("cuLaunchKernel", kernel, 1, 1, 1, THREADS, 1, 1, 0, None, parameters, None)
    call("cuMemcpyDtoH_v2", squares, buffer, size)
    if list(squares) != [index * index for index in range(THREADS)]:
        sys.exit("a kernel computed a wrong result")


if __name__ == "__main__":
    main()
