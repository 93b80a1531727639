//! `ganglion testnet export`: writes a testnet as manifests, and says how to start them.

use std::path::PathBuf;

use clap::{ArgGroup, Args};
use ganglion_base::exit::Failure;
use ganglion_base::files::shell_word;
use ganglion_base::text::line;
use ganglion_base::units;
use ganglion_testnet::spec::{Flags, Spec, image_name};
use ganglion_testnet::{Export, Exported, Target, deployment};
use serde::Serialize;

use crate::cli::common::archive::LISTED_MAX;
use crate::cli::{Global, output};

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("target").required(true)))]
#[command(after_help = "\
Writes new keys, the manifest, Prometheus and Grafana, and the build context of one image. It has
this executable, Python, the package, and the files beside FILE without hidden files and secrets,
and installs their requirements.txt. Each [[service]] needs an `image`. Nothing is built or started.

The keys have no password; do not use them outside this testnet.

Examples:
  ganglion testnet export demo/testnet.toml --compose net
  ganglion testnet export demo/testnet.toml --kubernetes net --image registry.example.org/demo")]
pub(crate) struct ExportArgs {
    /// TOML file with nodes and rules; without it, the default nodes of `testnet up`
    file: Option<PathBuf>,
    /// Write a Compose project into this new directory
    #[arg(long, value_name = "DIR", group = "target")]
    compose: Option<PathBuf>,
    /// Write Kubernetes manifests into this new directory
    #[arg(long, value_name = "DIR", group = "target")]
    kubernetes: Option<PathBuf>,
    /// Name of the image to build; its tag is the start of the subnet id
    #[arg(long, value_name = "REPOSITORY", default_value = "ganglion-testnet", value_parser = repository)]
    image: String,
    /// Debian or Ubuntu image with Python to build on [default: the official Python image]
    #[arg(long, value_name = "IMAGE", value_parser = image_name)]
    base_image: Option<String>,
    /// Time from now to the first epoch; nodes may also start later
    #[arg(long, value_name = "DURATION", default_value = "1m", value_parser = units::parse_ms)]
    genesis_in: u64,
}

fn repository(text: &str) -> Result<String, String> {
    if text.rsplit('/').next().is_some_and(|last| last.contains([':', '@'])) {
        return Err("must have no tag, since the subnet id becomes the tag".into());
    }
    image_name(text)
}

#[derive(Serialize)]
struct Report {
    #[serde(flatten)]
    exported: Exported,
    dir: String,
    genesis_ms: u64,
}

pub(super) async fn run(global: &Global, args: ExportArgs) -> Result<(), Failure> {
    let spec = Spec::load(args.file.as_deref(), &Flags::default())?;
    let export = Export {
        spec: super::fitted(global, &Default::default(), spec).await?,
        target: if args.compose.is_some() { Target::Compose } else { Target::Kubernetes },
        dir: args.compose.or(args.kubernetes).unwrap_or_default(),
        genesis_ms: deployment::genesis_in(args.genesis_in),
        program: std::env::current_exe().map_err(anyhow::Error::new)?,
        repository: args.image,
        base_image: args.base_image,
        private: crate::cli::steps::project::publishing::hosts_with_data(global),
    };
    let mut exported = export.write()?;

    if args.file.is_none() && std::path::Path::new("testnet.toml").exists() {
        exported
            .warnings
            .push("this is the default testnet; name testnet.toml to export that file".into());
    }
    if !["docker", "podman"].into_iter().any(crate::cli::paths::has_program) {
        exported.warnings.push("this machine has no container engine: install Docker, or copy the directory to a machine with one".into());
    }

    let dir = export.dir.display().to_string();
    if global.json {
        let report = Report { exported, dir, genesis_ms: export.genesis_ms };
        return output::print_json(&output::tagged("ganglion/testnet-export/1", report));
    }
    for warning in &exported.warnings {
        output::note(&format!("Warning: {}.", line(warning)));
    }
    output::print(&format!(
        "subnet      {}\ngenesis     {}\n{}{}{}invitation  {}\n\nStart it:\n  cd {}\n{}",
        exported.subnet,
        units::show_time(export.genesis_ms),
        row("containers", &exported.containers),
        row("files", &exported.files),
        row("left out", &exported.left_out),
        exported.invitation,
        line(&shell_word(&dir)),
        commands(export.target, &exported),
    ))
}

fn row(heading: &str, names: &[String]) -> String {
    let (shown, rest) = names.split_at(names.len().min(LISTED_MAX));
    let shown = format!("{heading:11} {}", line(&shown.join(", ")));
    match rest.len() {
        _ if names.is_empty() => String::new(),
        0 => format!("{shown}\n"),
        more => format!("{shown} and {more} more\n"),
    }
}

fn commands(target: Target, Exported { images, name, explorer, .. }: &Exported) -> String {
    if target == Target::Compose {
        return "  docker compose build\n  docker compose up -d\n\
                The explorer is then at http://127.0.0.1:7880/, Prometheus on port 9090 and Grafana on 3000.\n".into();
    }
    let build = |(image, file): &(String, String)| {
        let how = if image.contains('/') {
            format!("docker push {image}")
        } else {
            format!(
                "kind load docker-image {image}  # or export with --image REGISTRY/NAME, and push"
            )
        };
        format!("  docker build -f image/{file} -t {image} image\n  {how}\n")
    };
    format!(
        "{}  kubectl apply -k .\n  kubectl -n {name} port-forward service/{explorer} 7880\n\
         The explorer is then at http://127.0.0.1:7880/.\n",
        images.iter().map(build).collect::<String>()
    )
}
