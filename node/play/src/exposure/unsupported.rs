//! Only Linux reports opened files.

#[derive(Debug)]
pub(super) enum Opens {}

impl Opens {
    pub(super) fn watch(_: &std::path::Path, _: &[String]) -> Option<Self> {
        None
    }

    pub(super) fn take(&self) -> Vec<usize> {
        match *self {}
    }
}
