//! Settings of a node in a competition subnet.

use std::path::PathBuf;

use ganglion_types::extensions::is_record_name;

use super::resolve::Resolver;
use super::table::{Setting, ValueKind, setting};

pub(super) const RUNNER_COMMAND: Setting = setting!(
    "runner_command",
    "GANGLION_RUNNER_COMMAND",
    false,
    "command line",
    "a program and its arguments",
    "",
    "In a competition, the worker that loads a submission. Validators and nodes that host the leader \
     need it. It runs in a sandbox (docs/spec/sandbox.md)."
)
.of_kind(ValueKind::Command);
pub(super) const RUNNER_PATHS: Setting = setting!(
    "runner_paths",
    "GANGLION_RUNNER_PATHS",
    true,
    "paths",
    "0 to 32 files or directories",
    "[]",
    "What the runner may read besides its interpreter and the files named in its command. Every \
     submission can read these too."
);
pub(super) const SANDBOX_COMMAND: Setting = setting!(
    "sandbox_command",
    "GANGLION_SANDBOX_COMMAND",
    false,
    "command line",
    "a program and its arguments",
    "",
    "Your own sandbox, instead of bubblewrap. The runner's command is appended to it. It must isolate \
     the runner and limit its memory, processes and scratch space."
)
.of_kind(ValueKind::Command);
pub(super) const GPU: Setting = setting!(
    "gpu",
    "GANGLION_GPU",
    false,
    "word",
    "a device such as /dev/nvidia1, or a UUID from `nvidia-smi -L`",
    "",
    "The NVIDIA card that the built-in sandbox gives to submissions, if the competition has \
     gpu_memory. It is needed only on a machine with several."
);
pub(super) const GPU_CHECK_COMMAND: Setting = setting!(
    "gpu_check_command",
    "GANGLION_GPU_CHECK_COMMAND",
    false,
    "command line",
    "a program and its arguments",
    "",
    "Your own check of the GPU, for a sandbox_command without NVIDIA's driver or python3. It runs in \
     the sandbox, gets the free bytes that the subnet needs as its last argument, and must exit with 0."
)
.of_kind(ValueKind::Command);
pub(super) const HOST_LEADER: Setting = setting!(
    "host_leader",
    "GANGLION_HOST_LEADER",
    false,
    "word",
    "true or false",
    "\"false\"",
    "Whether this node runs the leading submission in the sandbox, to answer POST /v1/tasks and the \
     playground."
);
pub(super) const HOST_TRACK: Setting = setting!(
    "host_track",
    "GANGLION_HOST_TRACK",
    false,
    "word",
    "the name of a track",
    "",
    "The track whose leader host_leader runs. Without it, that is the first active track."
);
pub(super) const OFFER_LEADER: Setting = setting!(
    "offer_leader",
    "GANGLION_OFFER_LEADER",
    false,
    "word",
    "true or false",
    "\"false\"",
    "Whether this node fetches each track's leading submission once it is public, and lets the \
     explorer's visitors download it. The node does not run it."
);
pub(super) const SUBMISSION_QUOTA: Setting = setting!(
    "submission_quota",
    "GANGLION_SUBMISSION_QUOTA",
    false,
    "size",
    "auto, or a size such as 200GiB",
    "\"auto\"",
    "Disk space for other miners' submissions. Each is stored both packed and unpacked. If space \
     is short, the leader and the entries on trial are kept first. auto is 64GiB, or what the \
     leader and the scheduled trials can need."
);

/// The competition settings. Field names match the keys in `node.toml`. An unset command is empty.
#[derive(Clone, Debug, Default)]
#[allow(missing_docs, reason = "the settings table describes them")]
pub struct CompetitionSettings {
    pub runner_command: Vec<String>,
    pub runner_paths: Vec<PathBuf>,
    pub sandbox_command: Vec<String>,
    pub gpu: GpuSettings,
    pub host_leader: bool,
    pub host_track: Option<String>,
    pub offer_leader: bool,
    /// Bytes; `None` is `auto`.
    pub submission_quota: Option<u64>,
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
        let boolean = |text: &str| text.parse().map_err(|_| "must be true or false".to_owned());
        CompetitionSettings {
            runner_command: self.command(&RUNNER_COMMAND),
            runner_paths: self.paths(&RUNNER_PATHS, 32),
            sandbox_command: self.command(&SANDBOX_COMMAND),
            gpu: self.gpu(),
            host_leader: self.single(&HOST_LEADER, boolean).unwrap_or_default(),
            host_track: self.single(&HOST_TRACK, track),
            offer_leader: self.single(&OFFER_LEADER, boolean).unwrap_or_default(),
            submission_quota: self.single(&SUBMISSION_QUOTA, quota).flatten(),
        }
    }
}

/// Refuses a bare index, because CUDA, `nvidia-smi` and the devices each number cards differently.
fn card(name: &str) -> Result<String, String> {
    let is_valid = name.starts_with("/dev/nvidia") || name.starts_with("GPU-");
    is_valid.then(|| name.into()).ok_or_else(|| format!("must be {}", GPU.field.bounds))
}

fn track(name: &str) -> Result<String, String> {
    is_record_name(name).then(|| name.into()).ok_or_else(|| "must be the name of a track".into())
}

fn quota(text: &str) -> Result<Option<u64>, String> {
    match text {
        "auto" => Ok(None),
        size => ganglion_base::units::parse_size(size).map(Some).map_err(|error| error.to_string()),
    }
}
