//! The files that describe a subnet's package and the consent to run it (`docs/spec/packages.md`).

mod consent;
pub(crate) mod project;
mod requirements;
mod selection;

use std::path::{Path, PathBuf};

pub use consent::{Consent, Consents, allow, withdraw};
use ganglion_base::diagnostics::{Code, Diagnose, Diagnostic, Fault};
use ganglion_base::document::Problems;
use ganglion_base::files::FileError;
use ganglion_types::Digest;
pub use project::{FILE_NAME, Project, PythonVersion, SAMPLE_FILE};
pub use requirements::{NamedIndex, Requirements, without_own_packages};
pub use selection::Selection;

/// Returns the path at which nodes under `home` look for a package's archive before asking peers.
#[must_use]
pub fn saved_archive(home: &Path, digest: &Digest) -> PathBuf {
    home.join("packages").join(format!("{}.tar", digest.to_hex()))
}

/// A failure to read a project or the consent file.
#[derive(Debug, thiserror::Error)]
pub enum PackageError {
    /// A file cannot be read or written.
    #[error(transparent)]
    File(#[from] FileError),
    /// The directory has no `ganglion.toml`.
    #[error("{} has no {FILE_NAME}", .0.display())]
    NoProject(PathBuf),
    /// `ganglion.toml` is invalid.
    #[error(transparent)]
    Project(#[from] Problems),
    /// The project's files cannot be packaged.
    #[error("{0}")]
    Content(String),
    /// The consent file is damaged.
    #[error("invalid record of consent {}: {reason}", path.display())]
    Consent {
        /// The file.
        path: PathBuf,
        /// The parse error.
        reason: String,
    },
}

impl Diagnose for PackageError {
    fn code(&self) -> Code {
        match self {
            Self::File(error) => error.code(),
            Self::NoProject(_) => Code::PACKAGE_PROJECT,
            Self::Project(problems) => problems.code(),
            Self::Content(_) => Code::PACKAGE_CONTENT,
            Self::Consent { .. } => Code::PACKAGE_CONSENT,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::File(error) => error.fault(),
            _ => Fault::Input,
        }
    }

    fn hint(&self) -> String {
        match self {
            Self::NoProject(_) => {
                format!(
                    "Create it with a line such as: validator = \"python3 validator.py\". {FIELDS}"
                )
            }
            _ => self.code().hint().into(),
        }
    }

    fn diagnostics(&self) -> Vec<Diagnostic> {
        match self {
            Self::Project(problems) => problems.diagnostics(),
            _ => vec![self.diagnostic()],
        }
    }
}

const FIELDS: &str = "docs/spec/packages.md lists its fields.";
