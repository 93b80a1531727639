//! Signal handling for every command.
//!
//! By default SIGHUP, SIGINT, SIGQUIT and SIGTERM terminate the process, as for any Unix program. A
//! handler is still needed to restore the terminal after a password prompt, and because PID 1 in a
//! container has no default action.
//!
//! A command that needs a graceful shutdown calls [`intercept`]. The first SIGHUP, SIGINT or
//! SIGTERM is then a request to stop. SIGQUIT, a second Ctrl-C or the end of the grace period
//! forces the exit.
//!
//! A signal that was ignored at startup, as under `nohup`, stays ignored. The exception is a
//! script's background job: the shell ignores SIGINT there only to block Ctrl-C, so `kill -INT`
//! still works.

use std::ffi::c_int;
use std::fs::File;
use std::io::{self, IsTerminal as _};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::{Duration, Instant};

use ganglion_base::pause;
use rustix::termios::{self, LocalModes, OptionalActions, Termios};
use signal_hook::consts::{SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGXFSZ};
use signal_hook::iterator::SignalsInfo;
use signal_hook::iterator::exfiltrator::WithRawSiginfo;
use tokio::sync::watch;

/// Linux's `si_code` of a signal from the terminal.
const SI_KERNEL: c_int = 0x80;
/// Wrappers such as `timeout` deliver one signal twice. A repeat within this time is not a second Ctrl-C.
const DUPLICATE: Duration = Duration::from_millis(50);

/// The last signal, or 0. The handler itself writes it, so it is current when `raise` returns.
static RECEIVED: LazyLock<Arc<AtomicUsize>> = LazyLock::new(Arc::default);
static INTERCEPTED: OnceLock<Stop> = OnceLock::new();
/// Whether [`intercept_during`] has returned, so that signals end the process again.
static IS_RELEASED: AtomicBool = AtomicBool::new(false);
/// The controlling terminal and its mode at start.
static TERMINAL: OnceLock<(File, Termios)> = OnceLock::new();

/// A signal that asks the process to end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Signal(c_int);

impl Signal {
    /// Returns the signal's name, such as `SIGTERM`.
    pub(crate) fn name(self) -> &'static str {
        signal_hook::low_level::signal_name(self.0).unwrap_or("a signal")
    }

    /// Describes the signal for a user-facing message.
    pub(crate) const fn description(self) -> &'static str {
        match self.0 {
            SIGINT => "interrupted",
            SIGHUP => "terminal closed",
            _ => "terminated",
        }
    }

    /// Ends the process by this signal, so that a calling shell also stops its loop or script.
    pub(crate) fn exit(self) -> ! {
        restore_terminal();
        // The first process of a container cannot be killed by its own signal.
        if std::process::id() != 1 {
            let _ = signal_hook::low_level::emulate_default_handler(self.0);
        }
        signal_hook::low_level::exit(128 + self.0)
    }
}

/// Requests to stop, for a command that called [`intercept`].
#[derive(Debug)]
pub(crate) struct Stop {
    signal: watch::Sender<Option<Signal>>,
    grace: Duration,
}

impl Stop {
    /// Returns the signal that asked to stop, if one has arrived.
    pub(crate) fn received(&self) -> Option<Signal> {
        *self.signal.borrow()
    }

    /// Waits for a request to stop; returns at once if one has arrived.
    pub(crate) async fn requested(&self) -> Signal {
        let mut changes = self.signal.subscribe();
        loop {
            if let Some(signal) = self.received() {
                return signal;
            }
            // The sender is in `self`, so this cannot fail.
            let _ = changes.changed().await;
        }
    }
}

/// Turns subsequent signals into stop requests. The process is terminated `grace` after the first
/// one.
pub(crate) fn intercept(grace: Duration) -> &'static Stop {
    IS_RELEASED.store(false, Ordering::SeqCst);
    INTERCEPTED.get_or_init(|| Stop { signal: watch::Sender::new(None), grace })
}

/// Like [`intercept`], but only while `work` runs. It does not return if a stop was requested.
///
/// If the process intercepts signals already, as a running node does, its own shutdown ends it.
pub(crate) fn intercept_during<T>(grace: Duration, work: impl FnOnce(&Stop) -> T) -> T {
    let is_nested = interceptor().is_some();
    let stop = intercept(grace);
    let result = work(stop);
    IS_RELEASED.store(!is_nested, Ordering::SeqCst);

    match stop.received() {
        None => result,
        Some(signal) if !is_nested => signal.exit(),
        Some(_) => loop {
            pause(grace);
        },
    }
}

fn interceptor() -> Option<&'static Stop> {
    if IS_RELEASED.load(Ordering::SeqCst) { None } else { INTERCEPTED.get() }
}

/// Installs the handlers. After an error, signals keep their default actions.
pub(super) fn install() -> io::Result<()> {
    // Handling SIGXFSZ makes a write beyond the file size limit return an error instead of killing
    // the process.
    signal_hook::flag::register(SIGXFSZ, Arc::default())?;
    let mut signals = SignalsInfo::<WithRawSiginfo>::new([0; 0])?;
    let handle = signals.handle();
    let is_background_job = is_ignored(SIGINT) && is_ignored(SIGQUIT);
    save_terminal();
    std::thread::Builder::new().name("signals".into()).spawn(move || {
        let mut first = None;
        for info in signals.forever() {
            let is_ignored = is_background_job
                && info.si_signo == SIGINT
                && (info.si_code == SI_KERNEL || interceptor().is_none());
            if !is_ignored {
                handle_signal(Signal(info.si_signo), &mut first);
            }
        }
    })?;
    for signal in [SIGHUP, SIGINT, SIGQUIT, SIGTERM] {
        if !is_ignored(signal) {
            let number = signal.unsigned_abs() as usize;
            signal_hook::flag::register_usize(signal, Arc::clone(&RECEIVED), number)?;
            handle.add_signal(signal)?;
        }
    }
    if is_background_job { handle.add_signal(SIGINT) } else { Ok(()) }
}

/// Ends the process if a signal has arrived that no command intercepts. Ctrl-C at a password prompt
/// also makes the prompt fail, and that error must not win the race against the signal thread.
pub(super) fn exit_if_pending() {
    let signal = c_int::try_from(RECEIVED.load(Ordering::SeqCst)).unwrap_or(0);
    if signal != 0 && interceptor().is_none() {
        Signal(signal).exit();
    }
}

/// Requests a stop or exits the process. `first` records when the first stop request arrived.
fn handle_signal(signal: Signal, first: &mut Option<Instant>) {
    if signal.0 == SIGQUIT {
        signal.exit();
    }
    let Some(stop) = interceptor() else { signal.exit() };
    match first {
        Some(at) if signal.0 == SIGINT && at.elapsed() > DUPLICATE => signal.exit(),
        Some(_) => {}
        None => {
            let now = *first.insert(Instant::now());
            stop.signal.send_replace(Some(signal));
            let deadline = std::thread::Builder::new().spawn(move || {
                pause(stop.grace.saturating_sub(now.elapsed()));
                signal.exit()
            });
            // Without that thread the command still stops, only with no deadline.
            drop(deadline);
        }
    }
}

/// Returns whether this process ignores `signal`. Safe Rust cannot ask `sigaction`.
fn is_ignored(signal: c_int) -> bool {
    let status = ganglion_base::files::read_system("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|line| line.strip_prefix("SigIgn:"));
    match mask.and_then(|mask| u64::from_str_radix(mask.trim(), 16).ok()) {
        Some(mask) => (mask >> (signal - 1)) & 1 == 1,
        // Without /proc, test whether a child survives SIGHUP. Children inherit ignored signals.
        None if signal == SIGHUP => Command::new("/bin/sh")
            .args(["-c", "kill -s HUP $$"])
            .stdin(Stdio::null())
            .status()
            .is_ok_and(|status| status.success()),
        None => false,
    }
}

fn save_terminal() {
    // Passwords are asked for only if standard input is a terminal.
    if io::stdin().is_terminal()
        && let Ok(terminal) = File::open("/dev/tty")
        && let Ok(mode) = termios::tcgetattr(&terminal)
    {
        let _ = TERMINAL.set((terminal, mode));
    }
}

/// Restores the terminal mode after an interrupted password prompt. Leaves a mode set by a pager or
/// a foreground shell unchanged.
fn restore_terminal() {
    let Some((terminal, mode)) = TERMINAL.get() else { return };
    let off_at_prompt = LocalModes::ECHO | LocalModes::ICANON | LocalModes::ISIG;
    let at_prompt =
        termios::tcgetattr(terminal).is_ok_and(|now| !now.local_modes.intersects(off_at_prompt));
    if at_prompt && termios::tcgetpgrp(terminal) == Ok(rustix::process::getpgrp()) {
        // The part of a password that was typed must not reach the shell.
        let _ = termios::tcflush(terminal, termios::QueueSelector::IFlush);
        let _ = termios::tcsetattr(terminal, OptionalActions::Now, mode);
    }
}
