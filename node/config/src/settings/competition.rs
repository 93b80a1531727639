//! Settings of a node in a competition subnet.

use std::path::PathBuf;

use ganglion_types::extensions::is_record_name;

use super::declarations::{GPU, GPU_CHECK_COMMAND, RUNNER_COMMAND, RUNNER_PATHS, SANDBOX_COMMAND};
use super::resolve::Resolver;

/// The competition settings. Field names match the keys in `node.toml`. An unset command is empty.
#[derive(Clone, Debug, Default)]
#[allow(missing_docs, reason = "the settings table describes them")]
pub struct CompetitionSettings {
    pub runner_command: Vec<String>,
    pub runner_paths: Vec<PathBuf>,
    pub sandbox_command: Vec<String>,
    pub gpu: GpuSettings,
}

/// The settings for a competition that needs a GPU.
#[derive(Clone, Debug, Default)]
pub struct GpuSettings {
    /// The setting `gpu`.
    pub card: Option<String>,
    /// The setting `gpu_check_command`.
    pub check_command: Vec<String>,
}

impl Resolver<'_> {
    pub(super) fn gpu(&mut self) -> GpuSettings {
        GpuSettings {
            card: self.single(&GPU, card),
            check_command: self.command(&GPU_CHECK_COMMAND),
        }
    }

    pub(super) fn competition(&mut self) -> CompetitionSettings {
        CompetitionSettings {
            runner_command: self.command(&RUNNER_COMMAND),
            runner_paths: self.paths(&RUNNER_PATHS, 32),
            sandbox_command: self.command(&SANDBOX_COMMAND),
            gpu: self.gpu(),
        }
    }
}

/// Refuses a bare index, because CUDA, `nvidia-smi` and the devices each number cards differently.
fn card(name: &str) -> Result<String, String> {
    let is_valid = name.starts_with("/dev/nvidia") || name.starts_with("GPU-");
    is_valid.then(|| name.into()).ok_or_else(|| format!("must be {}", GPU.field.bounds))
}

pub(super) fn track(name: &str) -> Result<String, String> {
    is_record_name(name).then(|| name.into()).ok_or_else(|| "must be the name of a track".into())
}

/// `None` is `auto`.
pub(super) fn quota(text: &str) -> Result<Option<u64>, String> {
    match text {
        "auto" => Ok(None),
        size => ganglion_base::units::parse_size(size).map(Some).map_err(|error| error.to_string()),
    }
}
