//! Runs a command on a pseudo-terminal.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::process::{Child, Command};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Instant;

use ganglion_watchdog::WATCHDOG;
use rustix::fs::{Mode, OFlags};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};

/// A command whose three streams are a terminal. Dropping it kills the command.
pub(crate) struct Terminal {
    child: Child,
    keyboard: File,
    output: Receiver<Vec<u8>>,
    screen: Vec<u8>,
}

impl Terminal {
    pub(crate) fn start(mut command: Command) -> Self {
        let master = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY).unwrap();
        rustix::io::fcntl_setfd(&master, rustix::io::FdFlags::CLOEXEC).unwrap();
        grantpt(&master).and_then(|()| unlockpt(&master)).unwrap();
        let name = ptsname(&master, Vec::new()).unwrap();
        let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;
        let open = || rustix::fs::open(name.as_c_str(), flags, Mode::empty()).unwrap();
        let child = command.stdin(open()).stdout(open()).stderr(open()).spawn().unwrap();

        let keyboard = File::from(master);
        let mut reader = keyboard.try_clone().unwrap();
        let (sender, output) = mpsc::sync_channel(1_024);
        std::thread::spawn(move || {
            let mut buffer = [0; 4_096];
            // Reading fails once the command has closed the terminal.
            while let Ok(count @ 1..) = reader.read(&mut buffer) {
                let _ = sender.send(buffer[..count].to_vec());
            }
        });
        Self { child, keyboard, output, screen: Vec::new() }
    }

    /// Returns what has been read so far.
    pub(crate) fn screen(&self) -> String {
        String::from_utf8_lossy(&self.screen).into()
    }

    /// Reads more output, and returns false at its end.
    fn read(&mut self, deadline: Instant) -> bool {
        match self.output.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
            Ok(bytes) => self.screen.extend(bytes),
            Err(RecvTimeoutError::Disconnected) => return false,
            Err(RecvTimeoutError::Timeout) => panic!("timed out:\n{}", self.screen()),
        }
        true
    }

    pub(crate) fn until(&mut self, text: &str) {
        let deadline = Instant::now() + WATCHDOG;
        while !self.screen().contains(text) {
            assert!(self.read(deadline), "it ended without {text:?}:\n{}", self.screen());
        }
    }

    pub(crate) fn answer(&mut self, question: &str, answer: &str) {
        self.until(question);
        writeln!(self.keyboard, "{answer}").unwrap();
    }

    /// Waits for the command's end, and returns its exit code.
    pub(crate) fn finish(&mut self) -> Option<i32> {
        let deadline = Instant::now() + WATCHDOG;
        while self.read(deadline) {}
        self.child.wait().unwrap().code()
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
