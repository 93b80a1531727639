// A mock of NVIDIA's driver library, with the calls of node/sandbox/src/gpu/check.py.
// The card is a file, and words in that file are its faults.

#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

enum { SUCCESS = 0, NO_DEVICE = 100, OPERATING_SYSTEM = 304, LAUNCH_FAILED = 719 };

static char card[1 << 16];

static int has_fault(const char *word) { return strstr(card, word) != NULL; }

// Like the real driver, it needs the shared devices and must be able to name its thread.
int cuInit(unsigned flags) {
    char name[64];
    snprintf(name, sizeof name, "/proc/self/task/%d/comm", getpid());
    if (write(open(name, O_WRONLY), "cuda", 4) != 4) return OPERATING_SYSTEM;
    if (open("/dev/nvidiactl", O_RDWR) < 0 || open("/dev/nvidia-uvm", O_RDWR) < 0) return NO_DEVICE;

    for (int minor = 0; minor < 2; minor++) {
        snprintf(name, sizeof name, "/dev/nvidia%d", minor);
        if (read(open(name, O_RDWR), card, sizeof card - 1) >= 0) return SUCCESS;
    }
    return NO_DEVICE;
}

int cuGetErrorName(int code, const char **name) {
    *name = code == LAUNCH_FAILED ? "CUDA_ERROR_LAUNCH_FAILED" : "CUDA_ERROR_UNKNOWN";
    return SUCCESS;
}

int cuDeviceGet(int *device, int index) { return SUCCESS; }
int cuDevicePrimaryCtxRetain(void **context, int device) { return SUCCESS; }
int cuCtxSetCurrent(void *context) { return SUCCESS; }
int cuModuleLoadData(void **module, const char *text) { return SUCCESS; }
int cuModuleGetFunction(void **kernel, void *module, const char *name) { return SUCCESS; }

int cuMemGetInfo_v2(uint64_t *free, uint64_t *total) {
    *total = 16ull << 30;
    *free = has_fault("full") ? 1ull << 30 : *total;
    return SUCCESS;
}

int cuMemAlloc_v2(void **buffer, size_t size) {
    *buffer = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    return *buffer == MAP_FAILED ? OPERATING_SYSTEM : SUCCESS;
}

int cuLaunchKernel(void *kernel, unsigned grid_x, unsigned grid_y, unsigned grid_z,
                   unsigned threads, unsigned block_y, unsigned block_z, unsigned shared,
                   void *stream, uint32_t ***parameters, void **extra) {
    if (has_fault("stalled")) sleep(19);
    uint32_t *squares = *parameters[0];
    for (unsigned index = 0; index < threads; index++) {
        squares[index] = index * index + has_fault("miscounts");
    }
    return has_fault("broken") ? LAUNCH_FAILED : SUCCESS;
}

int cuMemcpyDtoH_v2(void *to, const void *from, size_t size) {
    memcpy(to, from, size);
    return SUCCESS;
}
