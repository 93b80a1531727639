//! Tests that each run of a signing command takes effect exactly once, or reports that its outcome
//! is uncertain.

mod lost_replies;
mod parallel;
mod relay;

use std::net::SocketAddr;

use ganglion_types::{Hyperparameters, Rao};

use crate::support::polling::until;
use crate::support::run::{CommandOutput, Ganglion};
use crate::support::world::{World, coldkey};

/// Builds a subnet without emission, in which coldkeys 1 and 2 have 100 units each.
fn world() -> World {
    World::with(&[100], 2, Hyperparameters { emission: Rao::ZERO, ..Hyperparameters::default() })
}

/// Returns the units that coldkey 2 has received.
fn received(world: &World) -> u64 {
    world.view.state().account(&coldkey(2)).balance.get() / Rao::PER_UNIT - 100
}

fn run(home: &Ganglion, api: SocketAddr, args: &[&str]) -> CommandOutput {
    home.run(&[args, &["--api", &api.to_string()]].concat())
}

/// Transfers `amount` units from coldkey 1 to coldkey 2.
fn transfer(home: &Ganglion, api: SocketAddr, amount: &str, more: &[&str]) -> CommandOutput {
    let to = coldkey(2).to_string();
    run(home, api, &[&["transfer", amount, "--to", &to, "--coldkey", "c1"], more].concat())
}

/// Runs `count` commands concurrently. Closes the first epoch once `pooled` operations are pending,
/// and further epochs whenever the pool is not empty.
fn run_concurrently(
    world: &World,
    (count, pooled): (usize, usize),
    command: impl Fn(usize) -> CommandOutput + Sync,
) -> Vec<CommandOutput> {
    std::thread::scope(|scope| {
        let command = &command;
        let running: Vec<_> = (0..count).map(|n| scope.spawn(move || command(n))).collect();
        let finished = || running.iter().all(|thread| thread.is_finished());
        until("the first operations", || world.pooled().len() >= pooled || finished());
        until("the commands", || {
            if !world.pooled().is_empty() {
                world.close();
            }
            finished()
        });
        running.into_iter().map(|thread| thread.join().unwrap()).collect()
    })
}

/// Returns the first operation id in a text.
fn id_in(text: &str) -> &str {
    let mut words = text.split(|c: char| !c.is_ascii_hexdigit());
    words.find(|word| word.len() == 64).unwrap_or_else(|| panic!("no id in {text:?}"))
}
