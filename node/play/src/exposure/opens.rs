//! Has the kernel report opened files, so that native libraries and any language are seen.

use std::collections::BTreeMap;
use std::mem::MaybeUninit;
use std::os::fd::OwnedFd;
use std::path::Path;

use rustix::fs::inotify::{self, CreateFlags, WatchFlags};

#[derive(Debug)]
pub(super) struct Opens {
    queue: OwnedFd,
    /// The position of each watch's file.
    positions: BTreeMap<i32, usize>,
}

impl Opens {
    /// Returns `None` if the user has no watches left.
    pub(super) fn watch(dir: &Path, files: &[String]) -> Option<Self> {
        let queue = inotify::init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK).ok()?;
        let mut positions = BTreeMap::new();
        for (at, name) in files.iter().enumerate() {
            positions
                .insert(inotify::add_watch(&queue, dir.join(name), WatchFlags::OPEN).ok()?, at);
        }
        Some(Self { queue, positions })
    }

    /// Returns the positions of the files that were opened since the last call.
    pub(super) fn take(&self) -> Vec<usize> {
        let mut buffer = [MaybeUninit::uninit(); 4_096];
        let mut events = inotify::Reader::new(&self.queue, &mut buffer);
        let mut opened = Vec::new();
        while let Ok(event) = events.next() {
            opened.extend(self.positions.get(&event.wd()));
        }
        opened
    }
}
