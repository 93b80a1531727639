//! The system calls that a runner may not make: those that hold memory where the watcher cannot see
//! it, reach outside the namespaces, or open large parts of the kernel that no model needs.

use libc::{
    BPF_ABS, BPF_ALU, BPF_AND, BPF_JEQ, BPF_JGE, BPF_JMP, BPF_LD, BPF_RET, BPF_W, ENOSYS,
    SECCOMP_RET_ALLOW, SECCOMP_RET_ERRNO, c_int, c_long,
};

use crate::error::MachineFault;

/// These appear not to exist, so libraries fall back to older ways.
const MISSING: &[c_long] = &[
    // Memory outside any process.
    libc::SYS_memfd_create,
    libc::SYS_memfd_secret,
    libc::SYS_shmget,
    libc::SYS_msgget,
    libc::SYS_semget,
    libc::SYS_mq_open,
    libc::SYS_vmsplice,
    libc::SYS_splice,
    libc::SYS_io_setup,
    libc::SYS_io_uring_setup,
    // Quotas and keys that the node's user shares.
    libc::SYS_inotify_add_watch,
    libc::SYS_fanotify_init,
    libc::SYS_add_key,
    libc::SYS_request_key,
    libc::SYS_keyctl,
    // New namespaces. A filter cannot read the flags of clone3.
    libc::SYS_unshare,
    libc::SYS_setns,
    libc::SYS_clone3,
    // Control of the sandbox's init, and access to the kernel.
    libc::SYS_ptrace,
    libc::SYS_process_vm_writev,
    libc::SYS_pidfd_getfd,
    libc::SYS_bpf,
    libc::SYS_perf_event_open,
    libc::SYS_userfaultfd,
    libc::SYS_syslog,
];

/// Offsets in `seccomp_data`. Arguments are read by their low half.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const ARGUMENTS: u32 = 16;
/// On x86-64, numbers from here on belong to another calling convention.
const X32: u32 = 0x4000_0000;

#[derive(Default)]
struct Program(Vec<u8>);

impl Program {
    /// Appends an instruction. A jump skips `yes` or `no` instructions.
    fn push(&mut self, code: u32, value: u32, yes: u8, no: u8) {
        self.0.extend((code as u16).to_ne_bytes());
        self.0.extend([yes, no]);
        self.0.extend(value.to_ne_bytes());
    }

    fn load(&mut self, offset: u32) {
        self.push(BPF_LD | BPF_W | BPF_ABS, offset, 0, 0);
    }

    fn fail(&mut self, errno: c_int) {
        self.push(BPF_RET, SECCOMP_RET_ERRNO | errno as u32, 0, 0);
    }

    /// Fails `call` depending on whether the `mask` bits of an argument equal `value`.
    fn fail_if(&mut self, call: c_long, test: (u32, c_int, c_int), equal: bool, errno: c_int) {
        let (argument, mask, value) = test;
        self.load(NUMBER);
        self.push(BPF_JMP | BPF_JEQ, call as u32, 0, 4);
        self.load(ARGUMENTS + 8 * argument);
        self.push(BPF_ALU | BPF_AND, mask as u32, 0, 0);
        self.push(BPF_JMP | BPF_JEQ, value as u32, u8::from(!equal), u8::from(equal));
        self.fail(errno);
    }
}

/// The filter, as a format from which `printf` writes its bytes.
pub(super) fn printf_format(is_pinned: bool) -> Result<String, MachineFault> {
    let architecture = match std::env::consts::ARCH {
        "x86_64" => 0xc000_003e,
        "aarch64" => 0xc000_00b7,
        other => return Err(MachineFault::Sandbox(format!("it does not support {other}"))),
    };
    let mut program = Program::default();
    program.load(ARCHITECTURE);
    program.push(BPF_JMP | BPF_JEQ, architecture, 1, 0);
    program.fail(ENOSYS);
    program.load(NUMBER);
    program.push(BPF_JMP | BPF_JGE, X32, 0, 1);
    program.fail(ENOSYS);
    for call in MISSING {
        program.push(BPF_JMP | BPF_JEQ, *call as u32, 0, 1);
        program.fail(ENOSYS);
    }
    program.fail_if(libc::SYS_clone, (0, libc::CLONE_NEWUSER, 0), false, libc::EPERM);
    // Some families, such as vsock, ignore network namespaces.
    for call in [libc::SYS_socket, libc::SYS_socketpair] {
        program.fail_if(call, (0, !0, libc::AF_UNIX), false, libc::EACCES);
    }
    // Reported as a success: the watcher assumes the default buffer size.
    program.fail_if(libc::SYS_setsockopt, (2, !0, libc::SO_SNDBUF), true, 0);
    // Such pages outlive their mapping. A file in /dev/shm does the same job and counts as scratch.
    let shared = libc::MAP_SHARED | libc::MAP_ANONYMOUS;
    program.fail_if(libc::SYS_mmap, (3, shared, shared), true, libc::EPERM);
    if is_pinned {
        // Reported as a success, because some thread pools end the process otherwise.
        program.fail_if(libc::SYS_sched_setaffinity, (0, 0, 0), true, 0);
    }
    program.push(BPF_RET, SECCOMP_RET_ALLOW, 0, 0);
    Ok(program.0.iter().map(|byte| format!("\\{byte:03o}")).collect())
}
