//! `ganglion model download`: downloads the subnet's model and prints the commands that serve it.

mod servers;

use std::fs;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::{self, Access, FileError, shell_word};
use ganglion_base::text::line;
use serde::Serialize;

use self::servers::SLOTS;
use super::steps::joining::setup;
use super::steps::subnet::model::{Model, chosen_track, track_params};
use super::steps::subnet::tracks;
use crate::cli::common::api::ApiArgs;
use crate::cli::common::progress::ProgressLine;
use crate::cli::{Global, output, paths};

#[derive(Debug, Subcommand)]
pub(crate) enum ModelCommand {
    /// Download the model's file, check its digest, and print how to serve it
    #[command(after_help = "\
The subnet names the file in its task params weights_url and weights_sha256. An invitation or a
manifest has their values at genesis; a running node has those in force. Repeat the command to
resume. For Hugging Face it uses HF_TOKEN and HF_ENDPOINT. It starts no server.

Examples:
  ganglion model download LINE
  ganglion model download LINE --ollama
  ganglion model download --node m1 --dir /srv/llm")]
    Download(DownloadArgs),
}

#[derive(Debug, Args)]
pub(crate) struct DownloadArgs {
    /// An invitation, or the file of a manifest [default: the subnet of the running node]
    #[arg(value_name = "LINE|FILE")]
    subnet: Option<PathBuf>,
    /// The track whose model to download [default: the node's, or else the first]
    #[arg(long, value_name = "NAME")]
    track: Option<String>,
    /// Directory for the file [default: HOME/models/DIGEST]
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// Download the same file from here instead
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Write and print a Modelfile for Ollama, instead of the command for llama-server
    #[arg(long)]
    ollama: bool,
    #[command(flatten)]
    api: ApiArgs,
}

fn find(global: &Global, args: &DownloadArgs) -> Result<Model, Failure> {
    let model = if let Some(subnet) = &args.subnet {
        Model::of(&setup::manifest_in(subnet)?, args.track.as_deref())?
    } else {
        let response = args.api.client(global).and_then(|client| Ok(client.subnet()?));
        let info = response
            .map_err(|failure| failure.with_hint("Give the invitation, or start the node."))?;
        let client = args.api.client(global)?;
        let track = chosen_track(&client, args.track.as_deref())?;
        let params = track_params(info.task_params, &tracks::in_force(&client)?, track.as_deref())?;
        Model::new(&info.task, params, track)
    };
    model.ok_or_else(|| {
        Failure::input(
            Code::MODEL_SOURCE,
            "the subnet has no language model: its task is neither chat nor embeddings",
        )
        .with_hint("Run `ganglion join LINE` to see what it needs.")
    })
}

#[derive(Serialize)]
struct Report<'a> {
    model: &'a str,
    file: &'a Path,
    sha256: &'a str,
    downloaded: bool,
    llama_server: Vec<String>,
    modelfile: Option<String>,
    warnings: &'a [&'a str],
}

pub(crate) fn run(
    global: &Global,
    ModelCommand::Download(args): &ModelCommand,
) -> Result<(), Failure> {
    let model = find(global, args)?;
    let (url, digest) = model.source(args.url.as_deref())?;
    let modelfile = servers::modelfile(&model);
    if args.ollama && modelfile.is_none() {
        let message =
            "cannot write a Modelfile: the system prompt has three quotes or a control character";
        return Err(Failure::check(Code::MODEL_SOURCE, message)
            .with_hint("Omit --ollama, and use llama-server."));
    }

    let dir = args
        .dir
        .clone()
        .unwrap_or_else(|| global.home().path().join(format!("models/{digest:.12}")));
    let dir = PathBuf::from(ganglion_config::paths::absolute_text(&dir)?);
    let file = dir.join(format!("{}.gguf", model.safe_name()));
    let split = model.split_warning(args.url.as_deref());
    if let Some(warning) = split {
        output::note(&format!("Warning: {warning}"));
    }
    if !file.exists() {
        output::note(&line(&format!("Getting {} from {url}", model.name)));
    }
    let downloaded = in_directory(&dir, || {
        crate::download::fetch(&url, &digest, &file, &mut ProgressLine::new())
    })?;

    let command = servers::llama_server(&model, &file);
    let modelfile_path = file.with_extension("Modelfile");
    if args.ollama
        && let Some(text) = &modelfile
    {
        write_modelfile(&modelfile_path, text)?;
    }
    let (program, origin) =
        if args.ollama { ("ollama", "ollama.com") } else { ("llama-server", "llama.cpp") };
    if !paths::has_program(program) {
        output::note(&format!(
            "Warning: {program} is not on the PATH. Install it from {origin} or conda-forge."
        ));
    }

    if global.json {
        let report = Report {
            model: &model.name,
            file: &file,
            sha256: &digest,
            downloaded,
            llama_server: command,
            modelfile,
            warnings: split.as_slice(),
        };
        return output::print_json(&output::tagged("ganglion/model/1", report));
    }
    let steps = if split.is_some() {
        "It is one part of a split model, and cannot be served alone.".into()
    } else {
        serving_steps(args, &model, &command, &modelfile_path)
    };
    output::print(&format!("{} has the pinned digest.\n\n{steps}\n", file.display()))
}

fn serving_steps(
    args: &DownloadArgs,
    model: &Model,
    command: &[String],
    modelfile_path: &Path,
) -> String {
    let mut invitation = args
        .subnet
        .as_deref()
        .and_then(setup::as_invitation)
        .map_or_else(|| "LINE".into(), shell_word);
    invitation.extend(model.track.iter().map(|track| format!(" --track {}", shell_word(track))));
    let name = model.safe_name();
    let modelfile_path = shell_word(&modelfile_path.to_string_lossy());
    let modelfile = if args.ollama { servers::modelfile(model) } else { None };
    match modelfile {
        Some(text) => format!(
            "Its Modelfile:\n  {}\n\nServe it, and join from another terminal:\n  \
             OLLAMA_NUM_PARALLEL={SLOTS} OLLAMA_KEEP_ALIVE=-1 ollama serve\n  ollama create {name} -f {modelfile_path}\n  \
             ganglion join {invitation} --worker-url http://127.0.0.1:11434 --worker-model {name} --worker-concurrency {SLOTS}",
            text.trim_end().replace('\n', "\n  ")
        ),
        None => format!(
            "Serve it, and join from another terminal:\n  {}\n  ganglion join {invitation} --worker-url http://127.0.0.1:8080",
            ganglion_base::words::join(command)
        ),
    }
}

/// Creates `dir` and runs `work`. On failure, removes the new directories that are still empty.
fn in_directory<T>(dir: &Path, work: impl FnOnce() -> Result<T, Failure>) -> Result<T, Failure> {
    let new: Vec<&Path> = dir.ancestors().take_while(|above| !above.exists()).collect();
    fs::create_dir_all(dir).map_err(|source| FileError::Io {
        verb: "create",
        path: dir.into(),
        source,
    })?;
    work().inspect_err(|_| drop(new.iter().try_for_each(fs::remove_dir)))
}

/// Writes the Modelfile unless one exists, because the operator may have added a template to it.
fn write_modelfile(path: &Path, text: &str) -> Result<(), Failure> {
    match files::read_system(path) {
        None => files::write_atomic(path, text.as_bytes(), Access::Shared, false)?,
        Some(own) if own != text => output::note(&format!(
            "Warning: {} differs from this Modelfile, and was kept.",
            path.display()
        )),
        Some(_) => {}
    }
    Ok(())
}
