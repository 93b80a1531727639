//! Task types that ship with the node, each behind the [`Pack`] trait, and their workers.
//!
//! The workers run as child processes like any other (`ganglion worker NAME`), so a model that hangs
//! or crashes does not affect the node.

use std::io::{BufReader, stdin, stdout};
use std::path::Path;

use self::digits::classify::{Centroid, Knn, LogReg, Majority};
use self::digits::scorer::Scorer;
use self::digits::workers::{LearningMiner, Miner};
use self::digits::{Mlp, TASK};
use ganglion_base::diagnostics::{Code, Diagnose, Fault};
use ganglion_worker::Role;
use ganglion_worker::serve::{Worker, serve};

pub mod calibrate;
mod chat;
pub mod digits;
mod embeddings;
#[cfg(feature = "fuzzing")]
pub mod fuzzing;
mod pack;
pub mod self_test;
mod served;

pub use digits::Accuracy;
pub use pack::{DEFAULT_PACK, Learner, PACKS, Pack, Sample, default_task, pack, pack_of};
pub use served::{MODEL_SERVER, ServerOptions, model_name, probes_per_epoch};

/// A worker that comes with the node.
#[derive(Clone, Copy, Debug)]
pub struct Builtin {
    /// The name used in `builtin = "NAME"` and `ganglion worker NAME`.
    pub name: &'static str,
    /// Whether the worker is for miners or validators.
    pub role: Role,
    /// The task type that the worker serves.
    pub task: &'static str,
    /// A one-line description.
    pub about: &'static str,
    /// The constructor, or `None` for the workers that may use a model server.
    make: Option<fn() -> Box<dyn Worker>>,
}

/// The workers of the digits task; miners from the weakest to the strongest.
pub const BUILTINS: [Builtin; 7] = [
    miner("digits-majority", "baseline: always the most common digit", || {
        Box::new(Miner::new("digits-majority", || Ok(Box::new(Majority::train()))))
    }),
    miner("digits-centroid", "nearest mean image of 200 examples", || {
        Box::new(Miner::new("digits-centroid", || Ok(Box::new(Centroid::train()))))
    }),
    miner("digits-logreg", "multinomial logistic regression (smartcore)", || {
        Box::new(Miner::new("digits-logreg", || Ok(Box::new(LogReg::train()?))))
    }),
    miner("digits-mlp", "perceptron 64-48-10, trained by gradient descent", || {
        Box::new(Miner::new("digits-mlp", || Ok(Box::new(Mlp::train()))))
    }),
    miner("digits-knn", "3 nearest neighbours of 4,000 images (smartcore)", || {
        Box::new(Miner::new("digits-knn", || Ok(Box::new(Knn::train()?))))
    }),
    miner("digits-learner", "starts weak and learns from each epoch's rewards", || {
        Box::new(LearningMiner::default())
    }),
    Builtin {
        name: "digits-scorer",
        role: Role::Validator,
        task: TASK,
        about: "draws shifted, noisy digits and scores the right label",
        make: Some(|| Box::new(Scorer)),
    },
];

const fn miner(name: &'static str, about: &'static str, make: fn() -> Box<dyn Worker>) -> Builtin {
    Builtin { name, role: Role::Miner, task: TASK, about, make: Some(make) }
}

/// Returns every built-in worker.
pub fn builtins() -> impl Iterator<Item = &'static Builtin> {
    BUILTINS.iter().chain(&served::WORKERS)
}

/// The error for a name that matches no built-in worker.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("there is no built-in worker {name:?}; available: {}", names())]
pub struct UnknownBuiltin {
    /// The requested name.
    pub name: String,
}

fn names() -> String {
    builtins().map(|builtin| builtin.name).collect::<Vec<_>>().join(", ")
}

/// Looks up a built-in worker by name.
///
/// # Errors
/// Returns [`UnknownBuiltin`], whose message lists the valid names.
pub fn builtin(name: &str) -> Result<&'static Builtin, UnknownBuiltin> {
    let found = builtins().find(|builtin| builtin.name == name);
    found.ok_or_else(|| UnknownBuiltin { name: name.to_owned() })
}

/// Returns the command line of a built-in worker, given the path of the `ganglion` binary.
///
/// # Errors
/// Fails if no built-in worker has this name.
pub fn builtin_command(ganglion: &Path, name: &str) -> Result<Vec<String>, UnknownBuiltin> {
    let builtin = builtin(name)?;
    Ok(vec![ganglion.to_string_lossy().into_owned(), "worker".to_owned(), builtin.name.to_owned()])
}

impl Diagnose for UnknownBuiltin {
    fn code(&self) -> Code {
        Code::WORKER_UNKNOWN
    }

    fn fault(&self) -> Fault {
        Fault::Input
    }
}

/// An error that stops a built-in worker before its stdin closes.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// No built-in worker has the given name.
    #[error(transparent)]
    Unknown(#[from] UnknownBuiltin),
    /// Reading stdin or writing stdout failed.
    #[error("the connection to the node broke: {0}")]
    Io(#[from] std::io::Error),
}

impl Diagnose for RunError {
    fn code(&self) -> Code {
        match self {
            Self::Unknown(unknown) => unknown.code(),
            Self::Io(_) => Code::WORKER_PIPE,
        }
    }

    fn fault(&self) -> Fault {
        match self {
            Self::Unknown(unknown) => unknown.fault(),
            Self::Io(_) => Fault::Environment,
        }
    }
}

/// Runs a built-in worker, which answers calls on stdin and stdout until stdin closes. Nothing else
/// may write to stdout meanwhile.
///
/// `server` is the worker's model server. `scorer` names the scorer that [`MODEL_SERVER`] runs if
/// its node is a validator. Each of `references` is a track's reference model, as `TRACK=URL`.
///
/// # Errors
/// Fails if the name is unknown, or on an I/O error on stdin or stdout.
pub fn run(
    name: &str,
    server: Option<ServerOptions>,
    scorer: Option<&str>,
    references: Vec<String>,
) -> Result<(), RunError> {
    match builtin(name)?.make {
        Some(make) => Ok(serve(make().as_mut(), BufReader::new(stdin().lock()), stdout().lock())?),
        None if name == MODEL_SERVER => {
            Ok(served::run(server, references, scorer.unwrap_or(name))?)
        }
        None => Ok(served::run(server, references, name)?),
    }
}

/// Like [`run`], without references. A program that embeds a node calls this for `worker NAME`.
///
/// # Errors
/// As [`run`].
pub fn run_with(
    name: &str,
    server: Option<ServerOptions>,
    scorer: Option<&str>,
) -> Result<(), RunError> {
    run(name, server, scorer, Vec::new())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_unique_and_unknown_ones_list_them() {
        let mut names = BUILTINS.map(|builtin| builtin.name).to_vec();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), BUILTINS.len());
        let error = builtin("digits-nope").expect_err("unknown").to_string();
        assert!(error.contains("digits-knn"), "{error}");
    }

    #[test]
    fn command_is_the_binary_and_its_subcommand() {
        let command = builtin_command(Path::new("/bin/ganglion"), "digits-mlp").expect("known");
        assert_eq!(command, ["/bin/ganglion", "worker", "digits-mlp"]);
    }
}
