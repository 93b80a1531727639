//! Stubs for systems other than Linux, which have no bubblewrap and need the setting
//! `sandbox_command`.

use crate::error::MachineFault;
use crate::gpu::GpuUser;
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

    pub(crate) fn claim_gpu(&self, _: &Settings, _: GpuUser) -> Result<Claim, MachineFault> {
        Err(needs_linux())
    }

    pub(crate) fn release_gpu(&self) {}
}

fn needs_linux() -> MachineFault {
    MachineFault::Sandbox("bubblewrap needs Linux; set sandbox_command".into())
}

#[derive(Debug)]
pub(crate) enum Claim {}

impl Claim {
    pub(crate) fn card_name(&self) -> String {
        match *self {}
    }
}

/// Without abstract sockets, programs that share a `sandbox_command` do not take turns.
#[derive(Debug)]
pub(crate) struct Reservation;

impl Reservation {
    pub(crate) const fn take(_: &str) -> std::io::Result<Option<Self>> {
        Ok(Some(Self))
    }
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
