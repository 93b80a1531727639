//! Runs commands with the keys of a [`World`], against its API.

use ganglion::keys::KeyKind;
use serde_json::Value;

use super::run::{CommandOutput, Ganglion};
use super::world::{World, cold, hot};

/// Creates a home with an unencrypted hotkey `hN` and coldkey `cN` for each number N.
pub(crate) fn home(numbers: &[u8]) -> Ganglion {
    let ganglion = Ganglion::new();
    for number in numbers {
        ganglion.add_key(KeyKind::Hotkey, &format!("h{number}"), &hot(*number));
        ganglion.add_key(KeyKind::Coldkey, &format!("c{number}"), &cold(*number));
    }
    ganglion
}

pub(crate) fn run_against(ganglion: &Ganglion, world: &World, args: &[&str]) -> CommandOutput {
    ganglion.run_with(args, &[("GANGLION_API_URL", &world.api())], "")
}

pub(crate) fn ok(ganglion: &Ganglion, world: &World, args: &[&str]) -> String {
    let output = run_against(ganglion, world, args);
    assert_eq!(output.code, 0, "{args:?}: {output:?}");
    output.out
}

pub(crate) fn json(ganglion: &Ganglion, world: &World, args: &[&str]) -> Value {
    serde_json::from_str(&ok(ganglion, world, &[args, &["--json"]].concat())).unwrap()
}
