//! Terminal output of a testnet: progress notes, epoch summaries and the live table.

use std::io::{self, IsTerminal as _, Write};
use std::time::{Duration, Instant};

use ganglion_base::text;

/// Interval between progress messages when output goes to a file or pipe.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);

/// The output mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Show {
    /// For a terminal: summary lines, with a table redrawn in place below them.
    Live,
    /// For a file or pipe: summary lines only, with progress on standard error.
    Lines,
    /// Everything on standard error, because standard output is for one JSON object.
    Quiet,
}

impl Show {
    /// Selects the mode from the `--json` flag and whether standard output is a terminal.
    #[must_use]
    pub fn choose(json: bool) -> Self {
        match (json, io::stdout().is_terminal()) {
            (true, _) => Self::Quiet,
            (false, true) => Self::Live,
            (false, false) => Self::Lines,
        }
    }
}

/// Returns how many characters fit on a line of standard output, or `usize::MAX` for a file or
/// pipe.
#[must_use]
pub fn width() -> usize {
    terminal_size::terminal_size_of(io::stdout())
        .map_or(usize::MAX, |(width, _)| usize::from(width.0).saturating_sub(1))
}

/// Writes the testnet's output. Text may quote workers and peers, so control characters are
/// escaped. Write errors are ignored.
pub struct Screen {
    show: Show,
    data: Box<dyn Write + Send>,
    progress: Box<dyn Write + Send>,
    /// Number of table lines on screen, which the next redraw erases.
    drawn: usize,
    /// When progress was last written to a file or pipe.
    reported: Instant,
}

impl std::fmt::Debug for Screen {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Screen({:?})", self.show)
    }
}

impl Screen {
    /// Creates a screen that writes to standard output and standard error.
    #[must_use]
    pub fn new(show: Show) -> Self {
        Self {
            show,
            data: Box::new(io::stdout()),
            progress: Box::new(io::stderr()),
            drawn: 0,
            reported: Instant::now(),
        }
    }

    /// Prints a progress message or warning.
    pub fn note(&mut self, line: &str) {
        let line = &text::lines(line);
        match self.show {
            Show::Live => self.print_above_table(line),
            Show::Lines | Show::Quiet => drop(writeln!(self.progress, "{line}")),
        }
    }

    /// Prints a warning on standard error, in every mode.
    pub(crate) fn warn(&mut self, line: &str) {
        let up = self.erase_table();
        let _ = write!(self.data, "{up}").and_then(|()| self.data.flush());
        self.drawn = 0;
        let _ = writeln!(self.progress, "warning: {}", text::lines(line));
    }

    /// Returns whether the live table is shown.
    #[must_use]
    pub fn is_live(&self) -> bool {
        self.show == Show::Live
    }

    /// Shows the progress of a slow step: redrawn in place on a terminal, otherwise printed every
    /// ten seconds.
    pub fn progress(&mut self, lines: &str) {
        if self.is_live() {
            self.table(lines);
        } else if self.reported.elapsed() >= PROGRESS_INTERVAL {
            self.reported = Instant::now();
            let _ = write!(self.progress, "{}", text::lines(lines));
        }
    }

    /// Prints a summary line about an epoch.
    pub fn sentence(&mut self, line: &str) {
        let line = &text::lines(line);
        match self.show {
            Show::Live => self.print_above_table(line),
            Show::Lines => {
                let _ = writeln!(self.data, "{line}").and_then(|()| self.data.flush());
            }
            Show::Quiet => drop(writeln!(self.progress, "{line}")),
        }
    }

    /// Redraws the live table. Does nothing unless the output is a terminal.
    pub fn table(&mut self, text: &str) {
        if !self.is_live() || text.is_empty() {
            return;
        }
        let height = terminal_size::terminal_size().map_or(50, |(_, height)| usize::from(height.0));
        let width = width();
        // Truncate to the terminal's size, since lines that wrap or scroll cannot be redrawn in
        // place.
        let lines: Vec<String> = text::lines(text)
            .lines()
            .take(height.saturating_sub(2).max(1))
            .map(|line| line.chars().take(width).collect())
            .collect();
        let up = self.erase_table();
        let _ = writeln!(self.data, "{up}{}", lines.join("\n")).and_then(|()| self.data.flush());
        self.drawn = lines.len();
    }

    /// Keeps the current table on screen, so that later output appears below it.
    pub fn leave(&mut self) {
        self.drawn = 0;
    }

    fn print_above_table(&mut self, line: &str) {
        let up = self.erase_table();
        let _ = writeln!(self.data, "{up}{line}").and_then(|()| self.data.flush());
        self.drawn = 0;
    }

    /// Returns the escape sequence that moves the cursor to the start of the table and erases it.
    fn erase_table(&self) -> String {
        match self.drawn {
            0 => String::new(),
            lines => format!("\x1b[{lines}A\x1b[J"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use super::*;

    #[derive(Clone, Default)]
    struct Buffer(Arc<Mutex<Vec<u8>>>);

    impl Write for Buffer {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().unwrap().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    fn shown(show: Show) -> (String, String) {
        let data = Buffer::default();
        let progress = Buffer::default();
        let mut screen = Screen {
            show,
            data: Box::new(data.clone()),
            progress: Box::new(progress.clone()),
            drawn: 0,
            reported: Instant::now(),
        };
        screen.note("note");
        screen.table("a\nb\n");
        screen.sentence("sentence");
        screen.table("c\n");
        screen.leave();
        screen.note("end");
        let text = |buffer: Buffer| String::from_utf8(buffer.0.lock().unwrap().clone()).unwrap();
        (text(data), text(progress))
    }

    #[test]
    fn live_mode_redraws_the_table_below_summaries() {
        let (data, progress) = shown(Show::Live);
        assert_eq!(data, "note\na\nb\n\x1b[2A\x1b[Jsentence\nc\nend\n");
        assert_eq!(progress, "");
    }

    #[test]
    fn line_mode_omits_the_table_and_quiet_mode_leaves_stdout_empty() {
        assert_eq!(shown(Show::Lines), ("sentence\n".into(), "note\nend\n".into()));
        assert_eq!(shown(Show::Quiet), (String::new(), "note\nsentence\nend\n".into()));
    }
}
