//! Reads the memory limits that the machine and cgroups impose on this process and its children.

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
        let machine = |name| Some(number(&proc.join("meminfo"), name)?.saturating_mul(1_024));
        let mut memory =
            Self { limit: machine("MemTotal:")?, available: machine("MemAvailable:")? };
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
                memory.restrict(&groups.join(names.dir).join(group), &names);
            }
        }
        Some(memory)
    }

    fn restrict(&mut self, group: &Path, names: &Names) {
        let read = |file| number(&group.join(file), "");
        let cache = names.cache.iter().filter_map(|name| number(&group.join("memory.stat"), name));
        let used = read(names.usage).unwrap_or(0).saturating_sub(cache.sum());
        let [limit, throttled] =
            [names.limit, "memory.high"].map(|file| read(file).unwrap_or(u64::MAX));
        self.limit = self.limit.min(limit);
        self.available = self.available.min(limit.min(throttled).saturating_sub(used));
    }
}

/// Parses the number in the first line of `file` that starts with `name`.
fn number(file: &Path, name: &str) -> Option<u64> {
    let text = read_system(file)?;
    text.lines().find_map(|line| line.strip_prefix(name))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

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
        }
    }
}
