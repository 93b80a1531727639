//! Problems found in a file, and how they are shown to the user.

use std::fmt;

use crate::diagnostics::{Code, Diagnose, Diagnostic, Fault};

/// One problem in a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Line number, from 1.
    pub line: usize,
    /// The field's path, such as `hyperparameters.kappa`; empty for the file as a whole.
    pub field: String,
    /// The value's source text, if any.
    pub found: Option<String>,
    /// The rule that the value violates.
    pub rule: String,
    /// A hint on how to fix the problem.
    pub cure: String,
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: ", self.line)?;
        match (&self.field[..], &self.found) {
            ("", _) => {}
            (field, None) => write!(f, "{field}: ")?,
            (field, Some(found)) => write!(f, "{field} = {found}: ")?,
        }
        f.write_str(&self.rule)
    }
}

/// All problems in a file; never empty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problems {
    /// The file as the user named it.
    pub file: String,
    /// The problems, ordered by line.
    pub list: Vec<Problem>,
}

impl fmt::Display for Problems {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, problem) in self.list.iter().enumerate() {
            let newline = if index == 0 { "" } else { "\n" };
            write!(f, "{newline}{}:{problem}", self.file)?;
        }
        Ok(())
    }
}

impl std::error::Error for Problems {}

impl Diagnose for Problems {
    fn code(&self) -> Code {
        Code::FILE_RULES
    }

    fn fault(&self) -> Fault {
        Fault::Input
    }

    fn diagnostics(&self) -> Vec<Diagnostic> {
        let each = |problem: &Problem| {
            Diagnostic::new(self.code(), format!("{}:{problem}", self.file))
                .with_hint(&problem.cure)
        };
        self.list.iter().map(each).collect()
    }
}
