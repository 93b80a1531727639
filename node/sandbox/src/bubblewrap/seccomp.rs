//! The seccomp filter. It blocks system calls that allocate memory which the watcher cannot see,
//! reach outside the namespaces, or expose large parts of the kernel that no model needs.

use libc::{
    BPF_ABS, BPF_ALU, BPF_AND, BPF_JEQ, BPF_JGE, BPF_JMP, BPF_LD, BPF_RET, BPF_W, EACCES, ENOSYS,
    EPERM, SECCOMP_RET_ALLOW, SECCOMP_RET_ERRNO, SIGCONT, c_int, c_long,
};

use crate::error::MachineFault;
use crate::spec::{Limits, Subnet};

/// System calls that fail with `ENOSYS`, so that libraries fall back to older alternatives.
const BLOCKED_SYSCALLS: &[c_long] = &[
    // These allocate memory that is not accounted to any process.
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
    // These use quotas and keyrings that are shared with the node's user.
    libc::SYS_inotify_add_watch,
    libc::SYS_fanotify_init,
    libc::SYS_add_key,
    libc::SYS_request_key,
    libc::SYS_keyctl,
    // These create or enter namespaces. `clone3` is blocked because a filter cannot read its flags.
    libc::SYS_unshare,
    libc::SYS_setns,
    libc::SYS_clone3,
    // These could control the sandbox's init, or expose kernel internals.
    libc::SYS_ptrace,
    libc::SYS_process_vm_writev,
    libc::SYS_pidfd_getfd,
    libc::SYS_bpf,
    libc::SYS_perf_event_open,
    libc::SYS_userfaultfd,
    libc::SYS_syslog,
];

/// Field offsets in `seccomp_data`. Only the low 32 bits of an argument are read.
const NUMBER: u32 = 0;
const ARCHITECTURE: u32 = 4;
const ARGUMENTS: u32 = 16;
/// On x86-64, system call numbers from this value up belong to the x32 ABI.
const X32: u32 = 0x4000_0000;
/// Constants of the kernel that `libc` lacks on some targets.
const CSIGNAL: c_int = 0xff;
const F_SETSIG: c_int = 10;
const MADV_PAGEOUT: c_int = 21;
const SO_RESERVE_MEM: c_int = 73;
const SOCK_TYPE_MASK: c_int = 0xf;

/// Compares the `mask` bits of an argument with `value`.
#[derive(Clone, Copy)]
struct Test {
    argument: u32,
    mask: c_int,
    value: c_int,
    is_equal: bool,
}

const fn is(argument: u32, value: c_int) -> Test {
    Test { argument, mask: !0, value, is_equal: true }
}

const fn is_not(argument: u32, value: c_int) -> Test {
    Test { is_equal: false, ..is(argument, value) }
}

impl Test {
    const fn masked(self, mask: c_int) -> Self {
        Self { mask, ..self }
    }
}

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

    /// Appends a rule that fails `call` with `errno` if its arguments match all `tests`.
    fn fail_if(&mut self, call: c_long, tests: &[Test], errno: c_int) {
        let mut rest = 3 * tests.len() as u8 + 1;
        self.load(NUMBER);
        self.push(BPF_JMP | BPF_JEQ, call as u32, 0, rest);
        for test in tests {
            rest -= 3;
            self.load(ARGUMENTS + 8 * test.argument);
            self.push(BPF_ALU | BPF_AND, test.mask as u32, 0, 0);
            let (yes, no) = if test.is_equal { (0, rest) } else { (rest, 0) };
            self.push(BPF_JMP | BPF_JEQ, test.value as u32, yes, no);
        }
        self.fail(errno);
    }

    /// Allows only Unix sockets and optionally TCP, because some families, such as vsock, ignore
    /// network namespaces.
    fn restrict_sockets(&mut self, has_tcp: bool) {
        let other = is_not(0, libc::AF_UNIX);
        self.fail_if(libc::SYS_socketpair, &[other], EACCES);
        if !has_tcp {
            self.fail_if(libc::SYS_socket, &[other], EACCES);
        }
        for tests in [
            &[other, is_not(0, libc::AF_INET), is_not(0, libc::AF_INET6)][..],
            &[other, is_not(1, libc::SOCK_STREAM).masked(SOCK_TYPE_MASK)],
            &[other, is_not(2, 0), is_not(2, libc::IPPROTO_TCP)],
        ] {
            self.fail_if(libc::SYS_socket, tests, EACCES);
        }
        // Make buffer resizing a successful no-op, because the watcher assumes the default sizes.
        for option in [libc::SO_SNDBUF, libc::SO_RCVBUF, SO_RESERVE_MEM] {
            self.fail_if(libc::SYS_setsockopt, &[is(1, libc::SOL_SOCKET), is(2, option)], 0);
        }
        // Block kernel TLS, which allocates additional buffers.
        let upper_layer = [is(1, libc::IPPROTO_TCP), is(2, libc::TCP_ULP)];
        self.fail_if(libc::SYS_setsockopt, &upper_layer, libc::ENOENT);
    }

    /// Refuses every way to send `SIGCONT`, or to have the kernel send it later. The kernel also
    /// sends it to an orphaned process group, but only when a process exits, which a stopped one cannot.
    fn forbid_continuing(&mut self) {
        for (call, tests) in [
            (libc::SYS_kill, &[is(1, SIGCONT)][..]),
            (libc::SYS_tkill, &[is(1, SIGCONT)]),
            (libc::SYS_tgkill, &[is(2, SIGCONT)]),
            (libc::SYS_rt_sigqueueinfo, &[is(1, SIGCONT)]),
            (libc::SYS_rt_tgsigqueueinfo, &[is(2, SIGCONT)]),
            (libc::SYS_pidfd_send_signal, &[is(1, SIGCONT)]),
            (libc::SYS_fcntl, &[is(1, F_SETSIG), is(2, SIGCONT)]),
            (libc::SYS_prctl, &[is(0, libc::PR_SET_PDEATHSIG), is(1, SIGCONT)]),
            (libc::SYS_clone, &[is(0, SIGCONT).masked(CSIGNAL)]),
        ] {
            self.fail_if(call, tests, EPERM);
        }
        // Block POSIX timers, because a filter cannot read their signal. `alarm`, `setitimer` and
        // `timerfd` still work.
        self.fail_if(libc::SYS_timer_create, &[], ENOSYS);
    }
}

/// Builds the filter, encoded as a `printf` format string of octal escapes.
pub(super) fn printf_format(
    limits: &Limits,
    subnet: &Subnet,
    has_tcp: bool,
) -> Result<String, MachineFault> {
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
    for call in BLOCKED_SYSCALLS {
        program.push(BPF_JMP | BPF_JEQ, *call as u32, 0, 1);
        program.fail(ENOSYS);
    }
    program.fail_if(libc::SYS_clone, &[is_not(0, 0).masked(libc::CLONE_NEWUSER)], EPERM);
    program.restrict_sockets(has_tcp);
    if subnet.keep_loaded {
        program.forbid_continuing();
    }
    // Block shared anonymous mappings, whose pages outlive the mapping. A file in `/dev/shm` serves
    // the same purpose and counts as scratch space. CUDA needs them, so with a GPU they are measured.
    if limits.has_gpu() {
        // Shared memory that was sent to swap would escape that measurement.
        program.fail_if(libc::SYS_madvise, &[is(2, MADV_PAGEOUT)], 0);
        program.fail_if(libc::SYS_process_madvise, &[], ENOSYS);
    } else {
        let shared = libc::MAP_SHARED | libc::MAP_ANONYMOUS;
        program.fail_if(libc::SYS_mmap, &[is(3, shared).masked(shared)], EPERM);
    }
    if subnet.cores > 0 {
        // Make affinity changes a successful no-op, because some thread pools abort if the call
        // fails.
        program.fail_if(libc::SYS_sched_setaffinity, &[], 0);
    }
    program.push(BPF_RET, SECCOMP_RET_ALLOW, 0, 0);
    Ok(program.0.iter().map(|byte| format!("\\{byte:03o}")).collect())
}
