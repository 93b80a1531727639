//! Bubblewrap exists only on Linux. Other systems need the setting `sandbox_command`.

use crate::error::MachineFault;
use crate::process::{Process, Submission};
use crate::spec::{Limits, Settings, Usage};

#[derive(Debug, Default)]
pub(crate) struct Bubblewrap;

impl Bubblewrap {
    pub(crate) async fn spawn(
        &self,
        _: &Settings,
        _: Option<&Submission>,
        _: &Limits,
        _: u16,
    ) -> Result<Process, MachineFault> {
        Err(MachineFault::Sandbox("bubblewrap needs Linux; set sandbox_command".into()))
    }

    pub(crate) fn forget_runner(&self) {}
}

#[derive(Debug)]
pub(crate) enum Watcher {}

impl Watcher {
    pub(crate) async fn measure(&self) {
        match *self {}
    }

    pub(crate) fn peak(&self) -> Usage {
        match *self {}
    }
}
