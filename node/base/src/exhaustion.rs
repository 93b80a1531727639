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
    let is_quoted = |number: i32| {
        message.contains(&format!("(os error {number})"))
            || message.contains(&format!("Os {{ code: {number},"))
    };
    HINTS.into_iter().find_map(|(number, hint)| is_quoted(number).then_some(hint))
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;
    use crate::exit::Failure;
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
}
