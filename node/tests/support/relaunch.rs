//! A parent subnet, its nodes and its relaunch.

use std::path::PathBuf;

use ganglion::manifest;
use ganglion_types::{Hyperparameters, Manifest};

use crate::support::run::Ganglion;
use crate::support::world::{self, hot, secret, write_history};

pub(crate) fn parent() -> Manifest {
    let manifest = world::manifest(&[50, 30, 20], 2, Hyperparameters::default());
    Manifest { genesis_time: 1_700_000_000_000, ..manifest }
}

/// Returns a stopped node of validator 0 that has certified some epochs.
pub(crate) fn node(home: &Ganglion, name: &str, manifest: &Manifest, epochs: u64) -> PathBuf {
    let dir = empty_node(home, name, manifest);
    write_history(&dir, manifest, epochs, false);
    dir
}

pub(crate) fn empty_node(home: &Ganglion, name: &str, manifest: &Manifest) -> PathBuf {
    let file = home.file("parent.toml", &manifest::render(manifest), 0o600);
    let seed = home.file("seed", &secret(&hot(0)), 0o600);
    let import = ["keys", "import", "--name", "h0", "--mnemonic-file", &seed];
    home.ok(&[&import[..], &["--no-password", "--force"]].concat());
    let ports = ["--listen", "/ip4/127.0.0.1/tcp/0", "--api", "127.0.0.1:0"];
    let init = ["init", "--manifest", &file, "--hotkey", "h0", "--node", name];
    home.ok(&[&init[..], &ports].concat());
    home.path(&format!("home/nodes/{name}"))
}

/// Writes the successor without uid 1, and returns its path and id.
pub(crate) fn relaunch(home: &Ganglion, name: &str) -> (String, String) {
    let file = home.path(&format!("{name}.toml")).display().to_string();
    let written =
        home.json(&["subnet", "relaunch", "--without", "1", "--node", name, "--out", &file]);
    (file, written["subnet"].as_str().unwrap().to_owned())
}
