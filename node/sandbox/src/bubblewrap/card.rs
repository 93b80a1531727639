//! Finds an NVIDIA card, and says what CUDA needs in a sandbox.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use ganglion_base::files::read_system;

use super::Arguments;
use super::mounts::MountPlan;
use crate::error::MachineFault;
use crate::gpu::HUNG_AFTER;

const DEVICE_PREFIX: &str = "/dev/nvidia";
/// The devices that all cards share. They give no access to a card whose own device is missing.
const DRIVER_DEVICES: [&str; 3] = ["/dev/nvidiactl", "/dev/nvidia-uvm", "/dev/nvidia-uvm-tools"];
const DRIVER_MODULES: [&str; 2] = ["/sys/module/nvidia", "/sys/module/nvidia_uvm"];
const DRIVER_LIBRARIES: [&str; 2] = ["libcuda.so", "libnvidia-"];
const DESCRIPTIONS: &str = "/proc/driver/nvidia/gpus";

/// An NVIDIA card of this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Card {
    pub(super) device: PathBuf,
    /// The driver's description. Only a setting that names a UUID needs it.
    uuid: Option<String>,
}

impl Card {
    /// Returns the card that the setting `gpu` names, or the only one.
    pub(super) async fn find(name: Option<String>) -> Result<Self, MachineFault> {
        // These calls enter the driver, which may hang.
        let search = tokio::task::spawn_blocking(move || Self::search(name.as_deref()));
        let found = tokio::time::timeout(HUNG_AFTER, search).await.ok().and_then(Result::ok);
        found.unwrap_or_else(|| Err("its driver does not answer".into())).map_err(MachineFault::Gpu)
    }

    fn search(name: Option<&str>) -> Result<Self, String> {
        ganglion_worker::create_gpu_devices();
        let descriptions: Vec<_> = entries(DESCRIPTIONS.as_ref())
            .filter_map(|dir| read_system(dir.join("information")))
            .collect();
        let mut cards: Vec<_> =
            entries("/dev".as_ref()).filter_map(|device| Self::at(device, &descriptions)).collect();
        cards.sort_by(|one, other| one.device.cmp(&other.device));
        choose(&cards, name).cloned()
    }

    fn at(device: PathBuf, descriptions: &[String]) -> Option<Self> {
        let minor = device.to_str()?.strip_prefix(DEVICE_PREFIX)?;
        minor.parse::<u8>().ok()?;
        let own = descriptions.iter().find(|text| value(text, "Device Minor:") == Some(minor));
        let uuid = own.and_then(|text| value(text, "GPU UUID:")).map(String::from);
        Some(Self { device, uuid })
    }

    /// Adds the driver's files, and returns the runner's `LD_LIBRARY_PATH` if the driver is found
    /// through that variable, as in many containers.
    pub(super) fn show_driver(mounts: &mut MountPlan) -> Option<OsString> {
        let searched = std::env::var_os("LD_LIBRARY_PATH").unwrap_or_default();
        let dirs: Vec<_> = std::env::split_paths(&searched)
            .filter(|dir| dir.is_absolute() && dir.join("libcuda.so.1").exists())
            .collect();
        let libraries = dirs.iter().flat_map(|dir| entries(dir));
        let libraries = libraries.chain(ganglion_worker::registered_libraries()).filter(|path| {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            DRIVER_LIBRARIES.iter().any(|start| name.starts_with(start))
        });
        for path in libraries.chain(DRIVER_MODULES.map(PathBuf::from)) {
            mounts.show(&path);
        }
        std::env::join_paths(dirs).ok().filter(|path| !path.is_empty())
    }

    /// Passes the card through. CUDA fails unless it can name its threads in `/proc`, so that stays
    /// writable, except for the kernel's settings and for the memory of the sandbox's init.
    pub(super) fn mount(&self, all: &mut Arguments) {
        all.options("--dev-bind").add([&self.device, &self.device]);
        for device in DRIVER_DEVICES {
            all.add(["--dev-bind-try", device, device]);
        }
        all.options("--ro-bind /proc/sys /proc/sys --ro-bind-try /proc/pressure /proc/pressure");
        all.options("--tmpfs /proc/1 --remount-ro /proc/1");
    }
}

fn choose<'a>(cards: &'a [Card], name: Option<&str>) -> Result<&'a Card, String> {
    let describe = |card: &Card| {
        let uuid = card.uuid.as_ref().map_or_default(|uuid| format!(" ({uuid})"));
        format!("{}{uuid}", card.device.display())
    };
    let list = || cards.iter().map(describe).collect::<Vec<_>>().join(", ");
    match (cards, name) {
        ([], _) => Err("the competition needs an NVIDIA card, and this machine has none".into()),
        ([only], None) => Ok(only),
        (_, None) => Err(format!("the setting gpu must name one of {}", list())),
        (_, Some(name)) => cards
            .iter()
            .find(|card| card.device == Path::new(name) || card.uuid.as_deref() == Some(name))
            .ok_or_else(|| format!("the setting gpu names {name}, but there is only {}", list())),
    }
}

fn entries(dir: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    dir.read_dir().into_iter().flatten().flatten().map(|entry| entry.path())
}

fn value<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(name)).map(str::trim)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_card_needs_a_name_only_beside_others() {
        let descriptions = ["Model: \t X\nGPU UUID: \t GPU-b\nDevice Minor: \t 1\n".to_owned()];
        let devices = ["0", "1", "ctl", "-uvm", "-caps"].map(|end| format!("/dev/nvidia{end}"));
        let cards: Vec<_> =
            devices.iter().filter_map(|path| Card::at(path.into(), &descriptions)).collect();

        assert_eq!(choose(&cards[..1], None), Ok(&cards[0]));
        assert_eq!(choose(&cards, Some("/dev/nvidia0")), Ok(&cards[0]));
        assert_eq!(choose(&cards, Some("GPU-b")), Ok(&cards[1]));
        for name in [None, Some("/dev/nvidiactl")] {
            let why = choose(&cards, name).unwrap_err();
            assert!(why.ends_with(" /dev/nvidia0, /dev/nvidia1 (GPU-b)"), "{why}");
        }
        assert!(choose(&[], None).unwrap_err().contains("has none"));
    }
}
