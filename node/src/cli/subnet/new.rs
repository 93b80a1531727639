//! `ganglion subnet new`: writes a manifest.

use std::path::{Path, PathBuf};

use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_base::files::Access;
use ganglion_config::manifest::{self, Genesis, ManifestError, parse_participants};
use ganglion_testnet::spec::{Flags, Spec};
use ganglion_types::{GenesisTracks, Manifest};
use serde::Serialize;

use crate::cli::steps::project::tested::{self, Tested};
use crate::cli::steps::subnet::drafting::{NewArgs, build};
use crate::cli::steps::subnet::{genesis_keys, safety, tracks};
use crate::cli::steps::voting::task_params;
use crate::cli::{Global, output};

pub(super) fn run(global: &Global, mut args: NewArgs) -> Result<(), Failure> {
    let load = |file: &Path| -> Result<Tested, Failure> {
        let spec = Spec::load(Some(file), &Flags::default())?;
        crate::cli::common::runtime::runtime()?.block_on(Tested::probed(
            global,
            &Default::default(),
            spec,
        ))
    };
    let tested = args.testnet.as_deref().map(load).transpose()?;
    let base = tested.as_ref().map(|tested| &tested.manifest);
    args.package = args.package.or_else(|| tested.as_ref()?.package());
    let genesis = new_genesis(&args, base)?;
    let mut manifest = build(global, &mut args, tested.as_ref(), genesis)?;

    if let Some(tested) = &tested {
        tested.fit_marking(&mut manifest);
        tested::report(&manifest);
    }
    genesis_keys::require_usable(global, &manifest)?;
    write(global, &manifest, args.out, args.force)?;

    if let Some((dir, params)) = args.package.zip(manifest.task.params.as_ref()) {
        let tracks = &manifest.extensions.tracks.tracks;
        task_params::warn_of_untested(&dir, params, tracks, "launch");
    }
    safety::note(&manifest, "");
    Ok(())
}

fn new_genesis(
    args: &NewArgs,
    base: Option<&Manifest>,
) -> Result<(Genesis, GenesisTracks), Failure> {
    let tested = base.map_or_default(|base| base.extensions.tracks.tracks.clone());
    let least_score = base.map_or(0, |base| base.hyperparameters.extensions.rewards.least_score);
    let tracks = tracks::changed(tested, &args.tracks, least_score)?;
    let mut tracks = GenesisTracks { tracks, ..GenesisTracks::default() };

    let mut genesis = Genesis::default();
    for path in &args.participants {
        let more = read_participants(path, &mut tracks)?;
        genesis.participants.extend(more.participants);
        genesis.accounts.extend(more.accounts);
    }
    genesis.accounts.sort_by_key(|account| account.0);
    Ok((genesis, tracks))
}

/// Reads a participants file. An empty one is rejected, because it usually means that
/// `subnet entry > FILE` failed.
fn read_participants(path: &Path, tracks: &mut GenesisTracks) -> Result<Genesis, Failure> {
    let text =
        ganglion_base::files::read_text(path, manifest::BYTES_MAX).map_err(ManifestError::from)?;
    let genesis = parse_participants(&path.display().to_string(), &text, tracks)?;
    if genesis == Genesis::default() {
        let message = format!("{} contains no participants or accounts", path.display());
        return Err(Failure::input(Code::FILE_RULES, message)
            .with_hint("Write it with `ganglion subnet entry`."));
    }
    Ok(genesis)
}

fn write(
    global: &Global,
    manifest: &Manifest,
    out: Option<PathBuf>,
    force: bool,
) -> Result<(), Failure> {
    let text = manifest::render(manifest);
    if out.as_ref().is_some_and(|out| out.as_os_str() == "-") {
        return print_manifest(global, &text);
    }
    let default = || PathBuf::from(format!("{}.toml", file_name(&manifest.name)));
    let path = out.unwrap_or_else(default);
    output::file(&path, Access::Shared, force)?.write(text.as_bytes())?;
    report_written(global, manifest, &path.display().to_string(), &text)
}

/// Parses the manifest that was just written, and reports the result. An invalid file is kept for
/// editing.
fn report_written(
    global: &Global,
    manifest: &Manifest,
    shown: &str,
    text: &str,
) -> Result<(), Failure> {
    let print_json = |subnet| {
        output::print_json(&output::tagged(
            "ganglion/manifest-file/1",
            FileJson { path: shown, subnet },
        ))
    };
    match manifest::parse(shown, text) {
        Ok(manifest) if global.json => print_json(Some(manifest.subnet_id().to_hex())),
        Ok(manifest) => output::print(&format!("{shown}\n{}\n", manifest.subnet_id())),
        Err(_) if manifest.participants.is_empty() => {
            output::note(&format!("Wrote {shown}; it has no participants yet."));
            output::note(&format!(
                "  help: Add the tables that `ganglion subnet entry` prints, then check it with \
                 `ganglion subnet show {}`.",
                ganglion_base::files::shell_word(shown)
            ));
            // Without participants the manifest is invalid, so it has no id.
            if global.json { print_json(None) } else { Ok(()) }
        }
        Err(problems) => {
            output::note(&format!("Wrote {shown}; it needs editing:"));
            Err(problems.into())
        }
    }
}

#[derive(Serialize)]
struct FileJson<'a> {
    path: &'a str,
    subnet: Option<String>,
}

fn print_manifest(global: &Global, text: &str) -> Result<(), Failure> {
    if global.json {
        return output::print_json(&output::tagged("ganglion/manifest-text/1", TextJson { text }));
    }
    output::print(text)
}

#[derive(Serialize)]
struct TextJson<'a> {
    text: &'a str,
}

fn file_name(name: &str) -> String {
    let plain = |c: char| if c.is_ascii_alphanumeric() || "._-".contains(c) { c } else { '-' };
    name.chars().map(plain).collect::<String>().trim_start_matches(['.', '-']).to_owned()
}
