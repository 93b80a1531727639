//! Stubs for systems other than Linux, which have no bubblewrap and need the setting
//! `sandbox_command`.

use crate::error::MachineFault;
use crate::process::{Process, Submission};
use crate::spec::{Limits, Settings, Subnet, Usage};

#[derive(Debug, Default)]
pub(crate) struct Bubblewrap;

impl Bubblewrap {
    pub(crate) async fn spawn(
        &self,
        _: &Settings,
        _: Option<&Submission>,
        _: &Limits,
        _: &Subnet,
    ) -> Result<Process, MachineFault> {
        Err(needs_linux())
    }

    pub(crate) fn forget_runner(&self) {}
}

pub(crate) async fn gpu_device(_: &Settings) -> Result<std::path::PathBuf, MachineFault> {
    Err(needs_linux())
}

fn needs_linux() -> MachineFault {
    MachineFault::Sandbox("bubblewrap needs Linux; set sandbox_command".into())
}

#[derive(Debug)]
pub(crate) enum Watcher {}

impl Watcher {
    pub(crate) async fn measure(&self) {
        match *self {}
    }

    pub(crate) fn begin_round(&self) {
        match *self {}
    }

    pub(crate) async fn pause(&self) -> Result<u64, &'static str> {
        match *self {}
    }

    pub(crate) async fn resume(&self) -> bool {
        match *self {}
    }

    pub(crate) fn peak(&self) -> Usage {
        match *self {}
    }
}
