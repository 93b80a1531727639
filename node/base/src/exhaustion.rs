//! Recognises errors that mean that a resource of the machine has run out.
//!
//! Any operation can fail this way, and libraries often pass the error on only as text or in a
//! panic. The operating system's error number is therefore read from the message.

const EAGAIN: i32 = if cfg!(target_os = "linux") { 11 } else { 35 };
const ENOMEM: i32 = 12;
const ENFILE: i32 = 23;
const EMFILE: i32 = 24;
const EFBIG: i32 = 27;
const ENOSPC: i32 = 28;
const EDQUOT: i32 = if cfg!(target_os = "linux") { 122 } else { 69 };

const HINTS: [(i32, &str); 7] = [
    (
        EAGAIN,
        "Raise the limit on processes and threads (`ulimit -u`, TasksMax in a systemd unit, a \
         container's pids limit), or free memory.",
    ),
    (ENOMEM, "Free memory, or raise its limit (`ulimit -v`, MemoryMax in a systemd unit)."),
    (
        ENFILE,
        "Raise the system's limit on open files (`sysctl fs.file-max`), or stop other programs.",
    ),
    (
        EMFILE,
        "Raise the limit on open files: `ulimit -n 8192`, or LimitNOFILE=8192 in a systemd unit.",
    ),
    (
        EFBIG,
        "Raise the limit on file sizes: `ulimit -f unlimited`, or LimitFSIZE in a systemd unit.",
    ),
    (
        ENOSPC,
        "Free disk space or inodes, and try again; `df -h` and `df -i` show which has run out.",
    ),
    (EDQUOT, "Free disk space or raise this user's disk quota, and try again."),
];

/// Returns a hint if `message` quotes an operating system error about an exhausted resource.
#[must_use]
pub fn hint_for_exhaustion(message: &str) -> Option<&'static str> {
    HINTS.into_iter().find_map(|(number, hint)| quotes(message, number).then_some(hint))
}

/// Returns the line of `text` in which this program or a child reports that it could not write or
/// open a file for want of space or descriptors.
pub(crate) fn line_about_files(text: &str) -> Option<&str> {
    text.lines()
        .find(|line| [ENOSPC, EDQUOT, EFBIG, EMFILE, ENFILE].iter().any(|n| quotes(line, *n)))
}

/// Looks for the error number in the forms of Rust and of Python.
fn quotes(message: &str, number: i32) -> bool {
    [format!("(os error {number})"), format!("Os {{ code: {number},"), format!("[Errno {number}]")]
        .iter()
        .any(|form| message.contains(form))
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;
    use crate::diagnostics::Code;
    use crate::exit::{Exit, Failure};
    use crate::files::FileError;

    #[test]
    fn a_hint_names_the_resource_instead_of_the_usual_cause() {
        for (number, remedy) in [(EMFILE, "ulimit -n"), (ENOSPC, "inodes"), (13, "permissions")] {
            let source = io::Error::from_raw_os_error(number);
            let failure = Failure::from(FileError::Io { verb: "write", path: "a".into(), source });
            assert!(failure.render().contains(remedy) && failure.json().contains(remedy));
        }
        let panic = format!("failed to spawn: {:?}", io::Error::from_raw_os_error(EAGAIN));
        assert!(hint_for_exhaustion(&panic).unwrap().contains("threads"));
    }

    #[test]
    fn a_full_disk_is_not_blamed_on_the_input_unless_it_is_the_disk_of_another() {
        let full = io::Error::from_raw_os_error(ENOSPC).to_string();
        for cause in [&full, "OSError: [Errno 28] No space left on device"] {
            let failure = Failure::check(Code::PACKAGE_CONTENT, cause).with_hint("Correct it.");
            let failure = failure.or_machine_fault();
            assert!(failure.has_code(Code::FILE_UNUSABLE) && failure.exit() == Exit::Environment);
            assert!(failure.render().contains("help: Free disk space"), "{failure:?}");

            for code in [Code::SUBMISSION_FAILED, Code::NODE_ANSWER, Code::NOBODY_ANSWERED] {
                let quoted = Failure::check(code, cause);
                assert_eq!(quoted.clone().or_machine_fault(), quoted);
            }
        }
    }
}
