//! What a restricted program needs from the machine before it can use a GPU's driver.

use std::path::{Path, PathBuf};
use std::process::Command;

/// CUDA has a set-user-id helper create its devices at their first use after a boot. A restricted
/// program could neither run that helper, nor open a device that appears later.
pub fn create_gpu_devices() {
    // Most machines lack these programs. On the others, CUDA reports a failure itself.
    if !Path::new("/dev/nvidiactl").exists() {
        let _ = Command::new("/usr/bin/nvidia-smi").arg("-L").output();
    }
    if !Path::new("/dev/nvidia-uvm").exists() {
        let _ = Command::new("/usr/bin/nvidia-modprobe").args(["-u", "-c=0"]).output();
    }
}

/// Returns the libraries in the loader's cache, among which are those of a GPU's driver.
#[must_use]
pub fn registered_libraries() -> Vec<PathBuf> {
    let cache = ganglion_base::files::read_bytes("/etc/ld.so.cache".as_ref(), 16 << 20);
    libraries_in(&cache.unwrap_or_default())
}

/// All formats of the cache have the paths as C strings.
fn libraries_in(cache: &[u8]) -> Vec<PathBuf> {
    let texts = cache.split(|byte| *byte == 0).filter_map(|text| str::from_utf8(text).ok());
    texts.filter(|text| text.starts_with('/') && text.contains(".so")).map(PathBuf::from).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_paths_of_a_cache_are_libraries() {
        let cache = b"glibc-ld.so.cache1.1\0/\x01\0libdrm.so.2\0/opt/gpu/lib/libdrm.so.2\0";
        assert_eq!(libraries_in(cache), [Path::new("/opt/gpu/lib/libdrm.so.2")]);
    }
}
