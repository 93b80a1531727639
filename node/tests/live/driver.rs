//! Tests stall detection for the driver thread.

use std::sync::Arc;
use std::time::Duration;

use ganglion::keys::KeyPair;
use ganglion::node::{Resumed, resume};
use ganglion::view::View;
use ganglion_consensus::ledger::State;
use ganglion_p2p as p2p;
use ganglion_runtime::driver::clock::Clock;
use ganglion_runtime::driver::host::{NodeHost, Parts, Rest};
use ganglion_runtime::driver::{self, Driver};
use ganglion_runtime::metrics::DriverMetrics;
use ganglion_storage::Store;
use ganglion_types::Hyperparameters;
use tokio::sync::mpsc;

use crate::support::polling::until;
use crate::support::world;

#[tokio::test(flavor = "multi_thread")]
async fn view_reports_stalled_driver() {
    let manifest = Arc::new(world::manifest(&[10], 1, Hyperparameters::default()));
    let (subnet, observer) = (manifest.subnet_id(), KeyPair::from_seed(&[77; 32]));
    let dir = tempfile::tempdir().unwrap();
    Store::init(dir.path(), *subnet.as_bytes()).unwrap();
    let Resumed { store, participant, .. } = resume(dir.path(), &manifest, &observer).unwrap();
    let config = p2p::Config::new(observer.signing_key().clone(), subnet);
    let (network, _events) = p2p::start(config).await.unwrap();
    let view = View::new(observer.hotkey(), State::genesis(manifest).unwrap());
    let ((_records, records), (jobs, _jobs)) = (mpsc::channel(1), mpsc::channel(1));
    let clock = Clock::start();
    let rest = Rest {
        records,
        network,
        jobs,
        view: view.clone(),
        metrics: DriverMetrics::new(0),
        clock,
        runtime: tokio::runtime::Handle::current(),
        snapshot_every: 0,
        archive: false,
    };
    let host = NodeHost::new(Parts { store, rest });
    assert_eq!(view.still(), Duration::ZERO, "the driver has not started");
    let (driver, inputs) = Driver::channel();
    let running =
        std::thread::spawn(move || driver::run(participant, host, &inputs, clock, &false.into()).1);

    // Holding the view's lock blocks the driver.
    let still = || view.still() > Duration::from_secs(2);
    view.update(|_| until("a stalled driver", still));
    until("a resumed driver", || view.still() < Duration::from_secs(1));
    driver.stop();
    running.join().unwrap().unwrap();
}
