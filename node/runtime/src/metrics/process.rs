//! Process metrics from the kernel and the async runtime, sampled at each scrape.

use std::fs;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use ganglion_base::files::read_system;
use metrics::gauge;

use super::text::Text;
use super::{float, float64};
use crate::status::memory::{children_bytes, memory_with_budget};

const MEMORY: &str = "ganglion_process_resident_memory_bytes";
const CPU: &str = "ganglion_process_cpu_seconds_total";
const FDS: &str = "ganglion_process_open_fds";
const FDS_MAX: &str = "ganglion_process_max_fds";
const UPTIME: &str = "ganglion_process_uptime_seconds";
const LIMIT: &str = "ganglion_process_memory_limit_bytes";
const AVAILABLE: &str = "ganglion_memory_available_bytes";
const BUDGET: &str = "ganglion_memory_budget_bytes";
const CHILDREN: &str = "ganglion_worker_memory_bytes";
const WORKERS: &str = "ganglion_runtime_workers";
const TASKS: &str = "ganglion_runtime_tasks";
const BUSY: &str = "ganglion_runtime_busy_seconds_total";

/// Returns the start of the uptime measurement, which the first call sets.
pub(super) fn started() -> Instant {
    static STARTED: OnceLock<Instant> = OnceLock::new();
    *STARTED.get_or_init(Instant::now)
}

/// Sets the process gauges.
pub(super) fn record() {
    gauge!(UPTIME).set(started().elapsed().as_secs_f64());
    let status = read_system("/proc/self/status").unwrap_or_default();
    if let Some(bytes) = resident_bytes(&status) {
        gauge!(MEMORY).set(bytes);
    }
    if let Ok(entries) = fs::read_dir("/proc/self/fd") {
        // Exclude the descriptor that is used to read this directory.
        gauge!(FDS).set(float(entries.count().saturating_sub(1)));
    }
    let limits = read_system("/proc/self/limits").unwrap_or_default();
    let files = limits.lines().find_map(|line| line.strip_prefix("Max open files"));
    if let Some(soft) = files.and_then(|both| both.split_whitespace().next()?.parse::<u32>().ok()) {
        gauge!(FDS_MAX).set(soft);
    }
    if let Some((memory, budget)) = memory_with_budget() {
        gauge!(BUDGET).set(float64(budget));
        gauge!(LIMIT).set(float64(memory.limit));
        gauge!(AVAILABLE).set(float64(memory.available));
        gauge!(CHILDREN).set(float64(children_bytes()));
    }
    if let Ok(runtime) = tokio::runtime::Handle::try_current() {
        gauge!(WORKERS).set(float(runtime.metrics().num_workers()));
        gauge!(TASKS).set(float(runtime.metrics().num_alive_tasks()));
    }
}

/// Writes the fractional counters directly, because the `metrics` crate supports only integer
/// counters.
pub(super) fn write(text: &mut Text) {
    let stat = read_system("/proc/self/stat").unwrap_or_default();
    if let Some(seconds) = cpu_seconds(&stat) {
        text.sample(CPU, "", seconds);
    }
    if let Ok(runtime) = tokio::runtime::Handle::try_current() {
        let metrics = runtime.metrics();
        let busy = (0..metrics.num_workers()).map(|at| metrics.worker_total_busy_duration(at));
        text.sample(BUSY, "", busy.sum::<Duration>().as_secs_f64());
    }
}

/// Parses a value such as `1234 kB` into bytes.
fn kib(text: &str) -> Option<f64> {
    let kib: u32 = text.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(f64::from(kib) * 1_024.0)
}

/// Parses the `VmRSS` line of `/proc/self/status` into bytes.
fn resident_bytes(status: &str) -> Option<f64> {
    kib(status.lines().find_map(|line| line.strip_prefix("VmRSS:"))?)
}

/// Returns user plus system CPU time from `/proc/self/stat`: fields 14 and 15, in hundredths of a
/// second. Field 2 is a parenthesised name that may contain any character.
fn cpu_seconds(stat: &str) -> Option<f64> {
    let (_, after_name) = stat.rsplit_once(')')?;
    let mut fields = after_name.split_ascii_whitespace().skip(11);
    let mut ticks = || fields.next()?.parse::<u32>().ok().map(f64::from);
    Some((ticks()? + ticks()?) / 100.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_proc_status_and_stat() {
        assert_eq!(resident_bytes("VmPeak: 9 kB\nVmRSS:\t   1234 kB\n"), Some(1_263_616.0));
        assert_eq!(resident_bytes("VmRSS: many kB"), None);
        let stat = "12 (a ) b) S 1 2 3 4 5 6 7 8 9 10 150 50 0 0 20 0";
        assert_eq!(cpu_seconds(stat), Some(2.0));
        assert_eq!(cpu_seconds("12 (a) S 1 2"), None);
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn reports_memory_descriptors_and_cpu_time() {
        use std::io::Read as _;
        use std::process::Stdio;

        let recorder = super::super::builder().unwrap().build_recorder();
        let handle = recorder.handle();

        // The shell stands for a worker. Its first line shows that it has started.
        let mut worker = std::process::Command::new("sh");
        worker.args(["-c", "echo; read line"]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut worker = worker.spawn().unwrap();
        worker.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        let text = metrics::with_local_recorder(&recorder, || super::super::render(&handle, &[]));
        worker.wait().unwrap();

        let value = |name: &str| -> f64 {
            let line = text.lines().find_map(|line| line.strip_prefix(name)).expect(name);
            line.trim().parse().unwrap()
        };
        assert!(value("ganglion_process_resident_memory_bytes ") > 1e6);
        assert!(value("ganglion_worker_memory_bytes ") > 0.0);
        let limit = value("ganglion_process_memory_limit_bytes ");
        assert!(value("ganglion_memory_available_bytes ") < limit);
        assert!(value("ganglion_process_open_fds ") >= 3.0);
        assert!(value("ganglion_process_cpu_seconds_total ") >= 0.0);
    }
}
