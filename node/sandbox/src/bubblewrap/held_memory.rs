//! Measures the memory that no process's own figures show: shared memory, and what a GPU's driver
//! has pinned or allocated. It stays in use after it is unmapped.
//!
//! The kernel keeps these figures only for control groups, and most nodes may not create one. So this
//! reads those of the node's own group, or else of the machine. Other programs move them too, which
//! is why the watcher blames a submission only for what its end releases.

use std::path::{Path, PathBuf};

use super::watcher::{field, text};

/// Where the figures are read.
#[derive(Clone, Debug)]
pub(super) enum Gauge {
    /// A control group of version 2 that accounts memory.
    Group(PathBuf),
    /// A `/proc`.
    Machine(PathBuf),
}

impl Gauge {
    /// Returns the narrowest gauge that covers this process and its children.
    pub(super) fn narrowest() -> Self {
        let groups = text("/proc/self/cgroup".as_ref());
        let own = groups.lines().find_map(|line| line.strip_prefix("0::/"));
        let own = own.map(|path| Path::new("/sys/fs/cgroup").join(path));
        own.filter(|dir| dir.join("memory.current").exists())
            .map_or_else(Self::machine, Self::Group)
    }

    pub(super) fn machine() -> Self {
        Self::Machine("/proc".into())
    }

    /// Returns the bytes in use, less processes' private memory and caches that can be dropped.
    pub(super) fn read(&self) -> u64 {
        match self {
            Self::Group(dir) => {
                let current = field(&text(&dir.join("memory.current")), "").unwrap_or(0);
                let stat = text(&dir.join("memory.stat"));
                let others = sum(&stat, &["anon ", "file ", "slab_reclaimable ", "swapcached "]);
                (current + sum(&stat, &["shmem "])).saturating_sub(others)
            }
            Self::Machine(proc) => {
                let info = text(&proc.join("meminfo"));
                let others = [
                    "MemFree:",
                    "AnonPages:",
                    "Cached:",
                    "Buffers:",
                    "KReclaimable:",
                    "SwapCached:",
                ];
                let kib = sum(&info, &["MemTotal:", "Shmem:"]).saturating_sub(sum(&info, &others));
                // Each CPU keeps a list of free pages, which `MemFree` lacks and which can hold gigabytes.
                let zones = text(&proc.join("zoneinfo"));
                let listed = zones.lines().filter_map(|line| field(line.trim_start(), "count:"));
                (kib << 10).saturating_sub(listed.sum::<u64>() * rustix::param::page_size() as u64)
            }
        }
    }
}

/// Returns whether less than a tenth of the machine's memory is available.
pub(super) fn is_memory_short() -> bool {
    let info = text("/proc/meminfo".as_ref());
    sum(&info, &["MemAvailable:"]) < sum(&info, &["MemTotal:"]) / 10
}

fn sum(text: &str, names: &[&str]) -> u64 {
    names.iter().filter_map(|name| field(text, name)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dir_with(files: [(&str, &str); 2]) -> tempfile::TempDir {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in files {
            std::fs::write(dir.path().join(name), text).unwrap();
        }
        dir
    }

    #[test]
    fn a_group_holds_its_shared_and_its_unmapped_memory() {
        let stat =
            "anon 1000\nfile 530\nshmem 30\nfile_mapped 9\nanon_thp 9\nslab_reclaimable 20\n";
        let dir = dir_with([("memory.current", "1557\n"), ("memory.stat", stat)]);
        assert_eq!(Gauge::Group(dir.path().into()).read(), 37);
    }

    #[test]
    fn the_free_pages_of_each_cpu_are_not_held() {
        let info = "MemTotal: 9000 kB\nMemFree: 4000 kB\nCached: 1300 kB\nShmem: 300 kB\n\
                    AnonPages: 2000 kB\n";
        let zones =
            "  pagesets\n    cpu: 0\n      count: 2\n      high: 9\n    cpu: 1\n      count: 1\n";
        let dir = dir_with([("meminfo", info), ("zoneinfo", zones)]);
        let listed = 3 * rustix::param::page_size() as u64;
        assert_eq!(Gauge::Machine(dir.path().into()).read(), (2_000 << 10) - listed);
    }
}
