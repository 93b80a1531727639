//! Diagnostics for user-facing errors: each has a stable code, a fault category and a hint.

pub mod code;
pub mod deprecated;
pub mod page;
mod table;
#[cfg(test)]
mod walk;

pub use code::Code;

/// Who has to act. The process exit code follows from it, see [`crate::exit`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Something was checked and does not hold.
    Check,
    /// What the subnet certified cannot be reproduced on this machine.
    Divergence,
    /// What the user typed or wrote is wrong.
    Input,
    /// The machine does not allow it: a port, a lock, permissions, space.
    Environment,
}

/// One error as it is told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnostic {
    /// Its kind.
    pub code: Code,
    /// What is wrong.
    pub sentence: String,
    /// What to do.
    pub cure: String,
}

impl Diagnostic {
    /// An error with the cure of its code.
    #[must_use]
    pub fn new(code: Code, sentence: impl Into<String>) -> Self {
        Self { code, sentence: sentence.into(), cure: code.hint().into() }
    }

    /// The same with a cure for this very case.
    #[must_use]
    pub fn with_hint(self, hint: impl Into<String>) -> Self {
        Self { cure: hint.into(), ..self }
    }
}

/// An error with a code, an addressee and a cure.
pub trait Diagnose: std::error::Error {
    /// Its kind.
    fn code(&self) -> Code;

    /// Who has to act.
    fn fault(&self) -> Fault;

    /// What to do about it: an imperative sentence, best with the exact command.
    fn hint(&self) -> String {
        self.code().hint().into()
    }

    /// It as one error.
    fn diagnostic(&self) -> Diagnostic {
        Diagnostic::new(self.code(), self.to_string()).with_hint(self.hint())
    }

    /// Every sentence with its code and cure; more than one only for errors that collect several.
    fn diagnostics(&self) -> Vec<Diagnostic> {
        vec![self.diagnostic()]
    }
}
