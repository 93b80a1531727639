//! Measures a sandbox from outside, through its own `/proc`, and kills it when it exceeds a limit.
//!
//! Control groups would be exact, but most nodes are not allowed to create one.

use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd as _, OwnedFd};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use ganglion_base::lock;
use ganglion_base::units::show_bytes;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};

use super::gpu_watch::{Confined, GpuWatch};
use super::pause::{self, Stopped};
use crate::error::{Failure, Reason};
use crate::pipes::FirstFailure;
use crate::process::wait_until;
use crate::spec::{Limits, Usage};

const INTERVAL: Duration = Duration::from_millis(20);
const PAUSED_INTERVAL: Duration = Duration::from_millis(250);
/// Grace period for a memory excess that double counting could explain. A process that spawns a
/// program briefly shares its memory with the child.
const SPAWN_GRACE: Duration = Duration::from_millis(500);
const KILL_TIMEOUT: Duration = Duration::from_secs(10);
/// The kernel memory charged per socket, and per inode in the scratch space.
const SOCKET_BYTES: u64 = 512 << 10;
const INODE_BYTES: u64 = 1 << 10;
/// Socket limit that applies whatever the memory limit, because the kernel's TCP memory is a small
/// pool shared with the node.
const SOCKETS_MAX: u64 = 512;

/// Monitors a sandbox on its own thread. Dropping it kills all processes in the sandbox.
#[derive(Debug)]
pub(crate) struct Watcher {
    watched: Arc<Watched>,
    /// Dropping this sender ends the monitoring thread.
    _stop: SyncSender<()>,
}

#[derive(Debug)]
struct Watched {
    /// A pidfd of the sandbox's init. Killing it kills every process in its PID namespace.
    init: OwnedFd,
    proc: File,
    /// The statistics of the sandbox's sockets.
    sockstat: PathBuf,
    scratch: File,
    /// The scratch space that mount points use before the runner starts.
    scratch_at_start: u64,
    limits: Limits,
    first_failure: FirstFailure,
    history: Mutex<History>,
    /// While paused: the stopped threads, and the time of the last check.
    paused: Mutex<Option<(Stopped, Instant)>>,
    /// It stays locked from a kill to the verdict, which must be reported before the runner's exit is.
    gpu: Mutex<Option<GpuWatch>>,
}

#[derive(Debug, Default)]
struct History {
    peak: Usage,
    latest: Usage,
    round_start: Usage,
    round_peak: Usage,
    over_since: Option<Instant>,
    /// The highest naive memory sum that has triggered a precise measurement.
    naive_peak: u64,
}

impl Watcher {
    pub(super) fn attach(
        init: i32,
        limits: &Limits,
        first_failure: FirstFailure,
    ) -> io::Result<Self> {
        let pid = Pid::from_raw(init).ok_or(io::ErrorKind::InvalidInput)?;
        let root = PathBuf::from(format!("/proc/{init}/root"));
        let scratch = File::open(root.join("tmp"))?;
        let watched = Arc::new(Watched {
            init: pidfd_open(pid, PidfdFlags::empty())?,
            proc: File::open(root.join("proc"))?,
            sockstat: format!("/proc/{init}/net/sockstat").into(),
            scratch_at_start: used_bytes(&scratch)?,
            scratch,
            limits: *limits,
            first_failure,
            history: Mutex::default(),
            paused: Mutex::default(),
            gpu: Mutex::default(),
        });

        // Only the gate runs so far. If it cannot be measured, no limit could be enforced.
        let gate = match &watched.members()[..] {
            [gate] if gate.bytes > 0 => gate.dir.clone(),
            _ => return Err(io::Error::other("its processes are not visible")),
        };
        *lock(&watched.gpu) = limits.has_gpu().then(|| GpuWatch::new(&gate));

        // The thread ends when the watcher is dropped, which disconnects this channel.
        let (stop, stopped) = sync_channel(0);
        let shared = Arc::clone(&watched);
        std::thread::Builder::new().name("sandbox".into()).spawn(move || {
            while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                shared.tick();
                if shared.first_failure.get().is_some() {
                    return shared.kill();
                }
            }
        })?;
        Ok(Self { watched, _stop: stop })
    }

    /// Checks the limits now. Runs on a blocking thread, because a runner can make measuring slow.
    pub(crate) async fn measure(&self) {
        let watched = Arc::clone(&self.watched);
        let _ = tokio::task::spawn_blocking(move || watched.measure()).await;
    }

    /// Records the current usage as the baseline for this round's growth.
    pub(crate) fn begin_round(&self) {
        self.watched.history().begin_round();
    }

    /// Pauses the sandbox. Returns its memory use in bytes, or the reason why it cannot stay
    /// loaded.
    pub(crate) async fn pause(&self) -> Result<u64, &'static str> {
        let watched = Arc::clone(&self.watched);
        let paused = tokio::task::spawn_blocking(move || watched.pause()).await;
        paused.unwrap_or(Err("the node is stopping"))
    }

    /// Resumes the sandbox. Returns false if any of its threads ran or ended during the pause.
    pub(crate) async fn resume(&self) -> bool {
        let watched = Arc::clone(&self.watched);
        tokio::task::spawn_blocking(move || watched.resume()).await.unwrap_or(false)
    }

    pub(crate) fn peak(&self) -> Usage {
        self.watched.history().peak
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        self.watched.kill();
        wait_until(KILL_TIMEOUT, || self.watched.members().is_empty());
    }
}

impl Confined for Watched {
    fn private_bytes(&self) -> u64 {
        self.members().iter().map(|member| member.bytes).sum()
    }

    fn scratch_bytes(&self) -> u64 {
        used_bytes(&self.scratch).map_or(0, |used| used.saturating_sub(self.scratch_at_start))
    }

    fn kill(&self) {
        let _ = pidfd_send_signal(&self.init, Signal::KILL);
    }
}

impl Watched {
    fn history(&self) -> MutexGuard<'_, History> {
        lock(&self.history)
    }

    fn proc(&self) -> PathBuf {
        format!("/proc/self/fd/{}", self.proc.as_raw_fd()).into()
    }

    /// Reads the usage of every process except init.
    fn members(&self) -> Vec<ProcessUsage> {
        pause::processes(&self.proc()).iter().filter_map(|dir| ProcessUsage::read(dir)).collect()
    }

    fn paused(&self) -> MutexGuard<'_, Option<(Stopped, Instant)>> {
        lock(&self.paused)
    }

    fn tick(&self) {
        match &mut *self.paused() {
            None => self.measure(),
            Some((_, checked)) if checked.elapsed() < PAUSED_INTERVAL => {}
            Some((stopped, checked)) => {
                *checked = Instant::now();
                self.verify(stopped);
            }
        }
    }

    /// Fails the paused sandbox if one of its threads has ended or is running.
    fn verify(&self, stopped: &Stopped) {
        if Stopped::observe(&self.proc()).as_ref() != Some(stopped) {
            self.first_failure.report(Failure::new(Reason::Crashed, "it did not stay paused"));
        }
    }

    fn pause(&self) -> Result<u64, &'static str> {
        let stopped = pause::stop(&self.proc()).ok_or("its processes ended or did not stop")?;
        *self.paused() = Some((stopped, Instant::now()));
        self.measure();
        if self.first_failure.get().is_some() || !self.history().fits_another_round(&self.limits) {
            return Err("its memory, threads or files would outgrow their limit in another round");
        }
        let resident =
            |member: &ProcessUsage| field(&text(&member.dir.join("smaps_rollup")), "Pss_Anon:");
        let kib: u64 = self.members().iter().filter_map(resident).sum();
        Ok((kib << 10) + self.history().latest.scratch_bytes)
    }

    fn resume(&self) -> bool {
        if let Some((stopped, _)) = self.paused().take() {
            self.verify(&stopped);
        }
        if self.first_failure.get().is_some() {
            return false;
        }
        self.history().begin_round();
        pause::signal_all(&self.proc(), Signal::CONT);
        true
    }

    fn measure(&self) {
        let Limits { memory_bytes, processes, scratch_bytes, .. } = self.limits;
        let mut members = self.members();
        let sockets = field(&text(&self.sockstat), "sockets: used");
        let sockets_max = SOCKETS_MAX.max(2 * u64::from(processes));
        let buffers = sockets.unwrap_or(0) * SOCKET_BYTES;
        let total =
            |members: &[ProcessUsage]| buffers + members.iter().map(|m| m.bytes).sum::<u64>();

        // The naive sum counts shared pages once per process, and dividing them is slow. Unless the
        // sum may be over the limit or a new peak, the largest process stands for all.
        let naive_sum = total(&members);
        let is_estimate =
            members.len() > 1 && !self.history().needs_precise_sum(naive_sum, memory_bytes);
        if members.len() > 1 && !is_estimate {
            members.iter_mut().for_each(ProcessUsage::divide_shared_pages);
        }

        let largest = members.iter().map(|member| member.bytes).max().unwrap_or(0);
        let now = Usage {
            memory_bytes: if is_estimate { largest + buffers } else { total(&members) },
            processes: members.iter().map(|member| member.threads).sum(),
            scratch_bytes: self.scratch_bytes(),
        };
        let lower_bound = (now.memory_bytes - largest).max(largest + buffers);
        let memory = self.history().record(now, lower_bound, memory_bytes);

        let (reason, limit) = if now.processes > processes {
            (Reason::Processes, format!("{processes} processes and threads"))
        } else if memory > memory_bytes {
            (Reason::Memory, format!("{} of memory", show_bytes(memory_bytes)))
        } else if sockets > Some(sockets_max) {
            (Reason::Memory, format!("{sockets_max} sockets"))
        } else if now.scratch_bytes > scratch_bytes {
            (Reason::Scratch, format!("{} of scratch space", show_bytes(scratch_bytes)))
        } else {
            return self.measure_with_gpu(&members, memory);
        };
        self.fail(Failure::new(reason, format!("it exceeded the limit of {limit}")));
    }

    /// Applies the further rules of a sandbox with a GPU, whose processes have `own` bytes.
    fn measure_with_gpu(&self, members: &[ProcessUsage], own: u64) {
        let gpu = lock(&self.gpu);
        let (Some(gpu), None) = (gpu.as_ref(), self.first_failure.get()) else { return };
        let checked = members
            .iter()
            .try_for_each(|member| gpu.check_oom_score(&member.dir))
            .and_then(|()| gpu.check_memory(self, own, self.limits.memory_bytes));
        match checked {
            Ok(memory) => {
                let peak = &mut self.history().peak;
                peak.memory_bytes = peak.memory_bytes.max(memory);
            }
            Err(failure) => self.fail(failure),
        }
    }

    fn fail(&self, failure: Failure) {
        self.first_failure.report(failure);
        self.kill();
    }
}

impl History {
    const fn begin_round(&mut self) {
        self.round_start = self.latest;
        self.round_peak = self.latest;
    }

    /// Returns whether another round like the last would fit the limits, with a margin for growth.
    /// Leftovers from earlier rounds must not fail a submission that would pass in a fresh sandbox.
    fn fits_another_round(&self, limits: &Limits) -> bool {
        let fits = |of: fn(&Usage) -> u64, limit: u64| {
            let growth = of(&self.latest).saturating_sub(of(&self.round_start));
            of(&self.round_peak) + growth + growth / 2 <= limit
        };
        fits(|usage| usage.memory_bytes, limits.memory_bytes)
            && fits(|usage| usage.processes.into(), limits.processes.into())
            && fits(|usage| usage.scratch_bytes, limits.scratch_bytes)
    }

    /// Returns whether the naive sum over processes may be over the limit or a new peak, and so
    /// needs a precise measurement.
    fn needs_precise_sum(&mut self, naive_sum: u64, limit: u64) -> bool {
        let has_grown = naive_sum > self.naive_peak + self.naive_peak / 16;
        if has_grown {
            self.naive_peak = naive_sum;
        }
        has_grown || naive_sum > limit
    }

    /// Records a measurement, and returns the memory to charge. `lower_bound` is the usage if one
    /// process was counted twice.
    fn record(&mut self, now: Usage, lower_bound: u64, limit: u64) -> u64 {
        let is_over = now.memory_bytes > limit;
        self.over_since = is_over.then(|| self.over_since.unwrap_or_else(Instant::now));
        let is_recent = self.over_since.is_some_and(|since| since.elapsed() < SPAWN_GRACE);
        let memory = if is_recent && lower_bound <= limit { lower_bound } else { now.memory_bytes };
        self.latest = Usage { memory_bytes: memory, ..now };
        for peak in [&mut self.peak, &mut self.round_peak] {
            peak.memory_bytes = peak.memory_bytes.max(memory);
            peak.processes = peak.processes.max(now.processes);
            peak.scratch_bytes = peak.scratch_bytes.max(now.scratch_bytes);
        }
        memory
    }
}

/// A process in the sandbox.
struct ProcessUsage {
    /// The `/proc` directory of one of the process's live threads.
    dir: PathBuf,
    threads: u32,
    /// Anonymous memory, swap and page tables.
    bytes: u64,
    /// The part of `bytes` that is not shared after a fork.
    unshared_bytes: u64,
}

impl ProcessUsage {
    fn read(dir: &Path) -> Option<Self> {
        let first = Self::of_thread(dir.to_owned())?;
        if first.bytes > 0 || first.threads == 1 {
            return Some(first);
        }
        // The main thread has exited, so read the memory use from another thread.
        let threads = fs::read_dir(dir.join("task")).into_iter().flatten().flatten();
        let mut threads = threads.filter_map(|thread| Self::of_thread(thread.path()));
        threads.find(|thread| thread.bytes > 0).or(Some(first))
    }

    fn of_thread(dir: PathBuf) -> Option<Self> {
        let status = text(&dir.join("status"));
        let bytes = |name| field(&status, name).unwrap_or(0) << 10;
        Some(Self {
            dir,
            threads: field(&status, "Threads:")?.try_into().ok()?,
            bytes: bytes("RssAnon:") + bytes("VmSwap:") + bytes("VmPTE:") + bytes("HugetlbPages:"),
            unshared_bytes: bytes("VmPTE:") + bytes("HugetlbPages:"),
        })
    }

    /// Measures again with the proportional set size, which counts pages shared after a fork only
    /// once. This is slow, and the kernel may deny it.
    fn divide_shared_pages(&mut self) {
        let sums = text(&self.dir.join("smaps_rollup"));
        if let Some((resident, swapped)) = field(&sums, "Pss_Anon:").zip(field(&sums, "SwapPss:")) {
            self.bytes = ((resident + swapped) << 10) + self.unshared_bytes;
        } else if let Some(again) = Self::of_thread(self.dir.clone()) {
            self.bytes = again.bytes;
        }
    }
}

/// Reads a `/proc` file, or returns an empty string if the process has ended. Tolerates invalid
/// UTF-8, because a process chooses its own name.
pub(super) fn text(path: &Path) -> String {
    ganglion_base::files::read_system(path).unwrap_or_default()
}

pub(super) fn field(text: &str, name: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
}

fn used_bytes(dir: &File) -> io::Result<u64> {
    let usage = rustix::fs::fstatvfs(dir)?;
    let blocks = usage.f_blocks.saturating_sub(usage.f_bfree);
    Ok(blocks * usage.f_frsize + usage.f_files.saturating_sub(usage.f_ffree) * INODE_BYTES)
}
