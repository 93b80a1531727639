//! Deprecated aliases that keep the names of release 0.1.0 available.
#![allow(deprecated, reason = "this file defines the deprecated names")]

use std::path::Path;

use crate::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use crate::document::Section;
use crate::exit::Failure;
use crate::files::{Access, FileError, write_atomic};

/// Former name of [`Diagnostic`].
#[deprecated(note = "renamed to `Diagnostic`")]
pub type Told = Diagnostic;

/// Former name of [`Diagnose`]. It is a trait of its own, because programs implement its methods by
/// name. Every [`Diagnose`] implements it.
#[deprecated(note = "use `Diagnose`")]
pub trait Curable: std::error::Error {
    /// See [`Diagnose::code`].
    fn code(&self) -> Code;

    /// See [`Diagnose::fault`].
    fn fault(&self) -> Fault;

    /// See [`Diagnose::hint`].
    fn cure(&self) -> String {
        self.code().hint().into()
    }

    /// See [`Diagnose::diagnostic`].
    fn told(&self) -> Diagnostic {
        Diagnostic::new(self.code(), self.to_string()).with_hint(self.cure())
    }

    /// See [`Diagnose::diagnostics`].
    fn each(&self) -> Vec<Diagnostic> {
        vec![self.told()]
    }
}

impl<E: Diagnose> Curable for E {
    fn code(&self) -> Code {
        Diagnose::code(self)
    }

    fn fault(&self) -> Fault {
        Diagnose::fault(self)
    }

    fn cure(&self) -> String {
        self.hint()
    }

    fn told(&self) -> Diagnostic {
        self.diagnostic()
    }

    fn each(&self) -> Vec<Diagnostic> {
        self.diagnostics()
    }
}

/// Converts any [`Diagnose`]. The bound is the older trait, so that errors which implement only that
/// one convert too.
impl<E: Curable> From<E> for Failure {
    fn from(error: E) -> Self {
        Self::from_diagnostics(error.fault(), error.each())
    }
}

impl Code {
    /// Former name of [`Self::hint`].
    #[deprecated(note = "renamed to `hint`")]
    #[must_use]
    pub const fn cure(self) -> &'static str {
        self.hint()
    }
}

impl Diagnostic {
    /// Former name of [`Self::with_hint`].
    #[deprecated(note = "renamed to `with_hint`")]
    #[must_use]
    pub fn cured(self, hint: impl Into<String>) -> Self {
        self.with_hint(hint)
    }
}

impl Failure {
    /// Former name of [`Self::with_hint`].
    #[deprecated(note = "renamed to `with_hint`")]
    #[must_use]
    pub fn cured(self, hint: impl Into<String>) -> Self {
        self.with_hint(hint)
    }
}

impl Section<'_> {
    /// Former name of [`Self::is_table`].
    #[deprecated(note = "renamed to `is_table`")]
    #[must_use]
    pub fn holds_table(&self, key: &str) -> bool {
        self.is_table(key)
    }
}

/// Former name of [`write_atomic`].
#[deprecated(note = "renamed to `write_atomic`")]
pub fn write_whole(
    path: &Path,
    bytes: &[u8],
    access: Access,
    replace: bool,
) -> Result<(), FileError> {
    write_atomic(path, bytes, access, replace)
}

#[cfg(test)]
mod tests {
    use super::{Code, Curable, Failure, Fault};
    use crate::files::FileError;

    #[derive(Debug, thiserror::Error)]
    #[error("broken")]
    struct Old;

    impl Curable for Old {
        fn code(&self) -> Code {
            Code::USAGE
        }

        fn fault(&self) -> Fault {
            Fault::Input
        }

        fn cure(&self) -> String {
            "Try again.".into()
        }
    }

    #[test]
    fn an_error_written_against_the_old_trait_keeps_its_hint() {
        assert_eq!(Failure::from(Old).render(), "error[usage]: broken\n  help: Try again.\n");
    }

    #[test]
    fn the_old_method_returns_the_specific_hint_of_our_errors() {
        let error = FileError::TooOpen { path: "secret".into(), mode: 0o644 };
        assert!(error.cure().contains("chmod 600 secret"), "{}", error.cure());
    }
}
