//! Runs a subnet of one validator in this process, and prints its first certified epochs.
//!
//! Run it with `cargo run --example embed`. `docs/guides/embed.md` explains it.
#![allow(clippy::print_stdout, reason = "the example prints its results")]

use anyhow::Result;
use ganglion::config::{self, ConfigArgs};
use ganglion::home::Home;
use ganglion::keys::KeyPair;
use ganglion::node::{self, Start};
use ganglion::view::View;
use ganglion_storage::Store;
use ganglion_subnet::Behaviour;
use ganglion_types::manifest::ManifestExtensions;
use ganglion_types::{GenesisParticipant, Hyperparameters, Manifest, Phases, Rao, Role, TaskSpec};
use tokio::sync::oneshot;

fn main() -> Result<()> {
    // The node starts a built-in worker by running this program again as `PROGRAM worker NAME`.
    let arguments: Vec<String> = std::env::args().collect();
    if let [_, command, name] = arguments.as_slice()
        && command == "worker"
    {
        return Ok(ganglion::models::run_with(name, None, None)?);
    }

    // A fixed key is for demonstration only. Load a real one with `KeyFile::load`.
    let hotkey = KeyPair::from_seed(&[1; 32]);
    let manifest = manifest(&hotkey);
    let dir = tempfile::tempdir()?;
    Store::init(dir.path(), *manifest.subnet_id().as_bytes())?;
    let flags = ConfigArgs {
        data_dir: Some(dir.path().into()),
        listen: vec!["/ip4/127.0.0.1/tcp/0".into()],
        api: Some("127.0.0.1:0".into()),
        ..ConfigArgs::default()
    };
    let config = config::resolve(&flags, &Home::new(Some(dir.path().into())), &|_| None)?;
    let start = Start { config, manifest, hotkey, behaviour: Behaviour::Honest };

    let (view_sender, view_receiver) = oneshot::channel();
    let routes = |context: &ganglion::http::Context| {
        let _ = view_sender.send(context.view.clone());
        ganglion::http::Router::new()
    };
    // The node stops when this future completes.
    let shutdown = async {
        if let Ok(view) = view_receiver.await {
            print_epochs(&view, 3).await;
        }
    };
    tokio::runtime::Runtime::new()?.block_on(node::run_with(start, routes, shutdown))?;
    Ok(())
}

/// Prints the latest certified epoch whenever it changes, until epoch `last`.
async fn print_epochs(view: &View, last: u64) {
    let mut certified = view.certified();
    while certified.changed().await.is_ok() {
        let (epoch, cut) = view.now().head();
        println!("epoch {epoch} certified: cut {cut}");
        if epoch.get() >= last {
            break;
        }
    }
}

/// Defines a subnet that starts now, with the built-in digits task and epochs of two seconds.
fn manifest(validator: &KeyPair) -> Manifest {
    Manifest {
        name: "embedded".into(),
        salt: [0; 16],
        genesis_time: ganglion::units::now_ms(),
        epoch_ms: 2_000,
        phases: Phases::default(),
        task: TaskSpec::default(),
        hyperparameters: Hyperparameters::default(),
        participants: vec![GenesisParticipant {
            hotkey: validator.hotkey(),
            coldkey: validator.coldkey(),
            role: Role::Validator,
            stake: Rao::new(100 * Rao::PER_UNIT),
            seed_tail: Some(validator.seed_chain_tail(0)),
        }],
        accounts: Vec::new(),
        owner: None,
        parent: None,
        extensions: ManifestExtensions::default(),
        registry: None,
    }
}
