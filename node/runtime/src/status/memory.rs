//! Reads the memory limits that the machine and cgroups impose on this process and its children.

use std::collections::BTreeMap;
use std::iter::successors;
use std::path::Path;

use ganglion_base::files::read_system;

/// The file and field names of one cgroup version.
struct Names {
    dir: &'static str,
    limit: &'static str,
    usage: &'static str,
    /// The lines of `memory.stat` for cached files, which the kernel can reclaim.
    cache: [&'static str; 2],
}

const V1: Names = Names {
    dir: "memory",
    limit: "memory.limit_in_bytes",
    usage: "memory.usage_in_bytes",
    cache: ["total_active_file ", "total_inactive_file "],
};
const V2: Names = Names {
    dir: "",
    limit: "memory.max",
    usage: "memory.current",
    cache: ["active_file ", "inactive_file "],
};

/// The memory limit and available memory in bytes, excluding swap.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Memory {
    /// The lowest of the machine's total memory and all cgroup limits.
    pub limit: u64,
    /// Memory that is free or used only by the page cache.
    pub available: u64,
}

impl Memory {
    /// Reads the current values. Returns `None` on a system without `/proc/meminfo`.
    pub fn read() -> Option<Self> {
        Self::read_from(Path::new("/proc"), Path::new("/sys/fs/cgroup"))
    }

    fn read_from(proc: &Path, groups: &Path) -> Option<Self> {
        Some(Self::read_with_budget(proc, groups)?.0)
    }

    fn read_with_budget(proc: &Path, groups: &Path) -> Option<(Self, u64)> {
        let machine = |name| Some(number(&proc.join("meminfo"), name)?.saturating_mul(1_024));
        let mut memory =
            Self { limit: machine("MemTotal:")?, available: machine("MemAvailable:")? };
        let mut budget = memory.limit;
        // cgroup v2 has a single line, `0::/path`; v1 has one line per controller.
        for line in read_system(proc.join("self/cgroup")).unwrap_or_default().lines() {
            let (names, path) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
                [_, "", path] => (V2, path),
                [_, list, path] if list.split(',').any(|controller| controller == "memory") => {
                    (V1, path)
                }
                _ => continue,
            };
            // The limits of ancestor cgroups apply too. In a container, only the root cgroup may be
            // visible.
            for group in Path::new(path.trim_start_matches('/')).ancestors() {
                budget = budget.min(memory.restrict(&groups.join(names.dir).join(group), &names));
            }
        }
        Some((memory, budget))
    }

    /// Applies one cgroup's limits, and returns how much it may use without being throttled.
    fn restrict(&mut self, group: &Path, names: &Names) -> u64 {
        let read = |file| number(&group.join(file), "");
        let cache = names.cache.iter().filter_map(|name| number(&group.join("memory.stat"), name));
        let used = read(names.usage).unwrap_or(0).saturating_sub(cache.sum());
        let [limit, throttled] =
            [names.limit, "memory.high"].map(|file| read(file).unwrap_or(u64::MAX));
        self.limit = self.limit.min(limit);
        self.available = self.available.min(limit.min(throttled).saturating_sub(used));
        limit.min(throttled)
    }
}

/// Reads the current values, and the budget against which `available` is measured. That is below
/// the limit if the kernel throttles a cgroup earlier, as with systemd's `MemoryHigh`.
pub(crate) fn memory_with_budget() -> Option<(Memory, u64)> {
    Memory::read_with_budget(Path::new("/proc"), Path::new("/sys/fs/cgroup"))
}

/// Returns the memory of this process's largest child, together with its descendants. Mapped files do
/// not count, since a second process would share them.
#[must_use]
pub fn largest_child_bytes() -> u64 {
    largest_child(Path::new("/proc"), std::process::id().into())
}

/// Returns the memory of all of this process's descendants: its worker, and sandboxed submissions.
/// Mapped files do not count, since the kernel can reclaim them.
pub(crate) fn children_bytes() -> u64 {
    by_child(Path::new("/proc"), std::process::id().into()).into_values().sum()
}

fn largest_child(proc: &Path, own: u64) -> u64 {
    by_child(proc, own).into_values().max().unwrap_or(0)
}

/// Returns the memory of each child of the process `own`, together with its descendants.
fn by_child(proc: &Path, own: u64) -> BTreeMap<u64, u64> {
    let mut all = BTreeMap::new();
    for entry in proc.read_dir().into_iter().flatten().flatten() {
        let Some(pid) = entry.file_name().to_str().and_then(|name| name.parse::<u64>().ok()) else {
            continue;
        };
        let status = read_system(entry.path().join("status")).unwrap_or_default();
        let [parent, kib] = ["PPid:", "RssAnon:"].map(|name| number_in(&status, name));
        all.extend(parent.zip(kib).map(|values| (pid, values)));
    }

    let mut by_child = BTreeMap::<u64, u64>::new();
    for (pid, (_, kib)) in &all {
        // Reused ids could form a cycle.
        let mut line = successors(Some(*pid), |pid| Some(all.get(pid)?.0)).take(all.len());
        if let Some(child) = line.find(|pid| all.get(pid).is_some_and(|it| it.0 == own)) {
            *by_child.entry(child).or_default() += kib * 1_024;
        }
    }
    by_child
}

/// Parses the number in the first line of `file` that starts with `name`.
fn number(file: &Path, name: &str) -> Option<u64> {
    number_in(&read_system(file)?, name)
}

fn number_in(text: &str, name: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_child_counts_with_its_descendants() {
        let proc = tempfile::tempdir().unwrap();
        for (pid, parent, kib) in [(5, 1, 900), (6, 5, 1), (7, 6, 30), (8, 5, 20), (9, 1, 800)] {
            let dir = proc.path().join(pid.to_string());
            std::fs::create_dir(&dir).unwrap();
            std::fs::write(dir.join("status"), format!("PPid:\t{parent}\nRssAnon:\t{kib} kB\n"))
                .unwrap();
        }
        assert_eq!(largest_child(proc.path(), 5), 31 * 1_024);
        assert_eq!(by_child(proc.path(), 5), [(6, 31 * 1_024), (8, 20 * 1_024)].into());
    }

    #[test]
    fn strictest_cgroup_limit_applies() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(Memory::read_from(dir.path(), dir.path()), None);
        for (file, text, limit, available) in [
            ("meminfo", "MemTotal:  10 kB\nMemAvailable: 5 kB\n", 10_240, 5_120),
            ("self/cgroup", "0::/a/b\n", 10_240, 5_120),
            ("a/b/memory.max", "max\n", 10_240, 5_120),
            ("a/memory.max", "4000\n", 4_000, 4_000),
            ("a/memory.current", "3000\n", 4_000, 1_000),
            ("a/memory.stat", "shmem 9\ninactive_file 200\nactive_file 30\n", 4_000, 1_230),
            ("a/memory.high", "2000\n", 4_000, 0),
            ("self/cgroup", "5:cpu,memory:/c\n1:pids:/c\n", 10_240, 5_120),
            ("memory/memory.limit_in_bytes", "8000\n", 8_000, 5_120),
            ("memory/memory.usage_in_bytes", "7000\n", 8_000, 1_000),
        ] {
            let path = dir.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
            let memory = Memory::read_from(dir.path(), dir.path());
            assert_eq!(memory, Some(Memory { limit, available }), "after {file}");
            let budget = Memory::read_with_budget(dir.path(), dir.path()).unwrap().1;
            assert_eq!(budget, if file == "a/memory.high" { 2_000 } else { limit }, "after {file}");
        }
    }
}
