//! A miner with default settings proves its pay from a trusted anchor.

use ganglion_chain::evm::{Evm, EvmFinality, EvmKey, EvmSettings};
use ganglion_chain::{Anchor, AnchorPayload, CutHead};
use ganglion_types::{CutId, Digest, Epoch, SubnetId};
use serde_json::{Value, json};

use super::evm::{Anvil, KEY};
use super::old_payout::{OTHER, PUBLISHER};
use crate::support::process::{Node, add_settings, subnet_of_two_with};
use crate::support::run::Ganglion;

/// The well-known key of the development account [`OTHER`].
const OTHER_KEY: &str = "59c6995e998f97a5a0044966f0945389dc9e86dae88c7a8412f4603b6b78690d";

fn mine(chain: &Anvil, blocks: u64) {
    let request = json!({"jsonrpc": "2.0", "id": 1, "method": "anvil_mine", "params": [blocks]});
    ganglion::api::Client::new(&chain.1).unwrap().post::<serde_json::Value>("/", &request).unwrap();
}

/// Anchors invented cuts of the epochs 1 to 4 from the account [`OTHER`].
fn invent_anchor(chain: &Anvil, contract: &str, subnet: SubnetId) {
    let settings = EvmSettings {
        rpc: chain.1.clone(),
        chain_id: 31_337,
        contract: ganglion::config::contract(contract).unwrap(),
        from_block: 0,
        fee_cap: u128::MAX,
        finality: EvmFinality::Finalized,
    };
    let evm: &dyn Anchor = &Evm::new(settings, EvmKey::from_hex(OTHER_KEY)).unwrap();
    let (cut, root) = (CutId::new([7; 32]), Digest::default());
    let head =
        CutHead { subnet, epoch: Epoch::new(4), cut, result_root: root, next_committee_root: root };
    let payload = AnchorPayload::new(&[cut; 4], &head).unwrap();

    tokio::runtime::Runtime::new().unwrap().block_on(async {
        evm.submit(&evm.prepare(&payload, &[], None).await.unwrap()).await.unwrap();
    });
    mine(chain, 4);
}

#[test]
fn only_a_trusted_final_anchor_of_the_same_cut_proves_pay() {
    let chain = Anvil::start();
    let home = Ganglion::new();
    subnet_of_two_with(&home, &["--epoch-length", "2s", "--rules", "3"]);
    let (_, api) = Node::init(&home, "v", "v", &[]);
    let key = home.file("anchor.key", KEY, 0o600);
    let run = |line: &str| home.run(&line.split(' ').collect::<Vec<_>>());
    let deploy = run(&format!("anchor deploy --rpc {} --chain-id 31337 --key-file {key}", chain.1));
    assert!(deploy.err.contains("Hourly") && !deploy.out.contains("anchor_every"), "{deploy:?}");
    add_settings(&home, &format!("{}anchor_key_file = '{key}'\nanchor_every = '3'\n", deploy.out));
    let contract = deploy.out.split('"').find(|word| word.starts_with("0x")).unwrap();

    let validator = Node::run(&home, "v", &api, &[]);
    validator.until("a final anchor", |node| node.anchored() >= 3);
    let cost = run("anchor status --node v").out;
    assert!(cost.contains("14400 anchors at anchor_every = 3, 1053 million gas"), "{cost}");
    let status = validator.get("/v1/status").unwrap();
    let (_, api) =
        Node::init(&home, "m", "m", &["--bootnode", status["listen"][0].as_str().unwrap()]);
    let miner = Node::run(&home, "m", &api, &[]);
    miner.until("its witness log", |node| node.anchored() >= validator.anchored().max(4));
    drop(validator);
    invent_anchor(
        &chain,
        contract,
        SubnetId::from_hex(status["subnet"].as_str().unwrap()).unwrap(),
    );

    let flags =
        format!("--anchor-rpc {} --anchor-chain-id 31337 --anchor-contract {contract}", chain.1);
    let prove = format!("epoch prove 2 m --node m {flags}");
    let verify = format!("verify proof.json --genesis s.toml {flags}");
    let (trusted, other) =
        (format!("--anchor-publisher {PUBLISHER}"), format!("--anchor-publisher {OTHER}"));
    let proof = run(&format!("{prove} {trusted}"));
    assert_eq!(proof.code, 0, "{proof:?}");
    home.file("proof.json", &proof.out, 0o600);
    let good = run(&format!("{verify} {other} {trusted} --json"));
    let report: Value = good.out.parse().unwrap_or_else(|_| panic!("{good:?}"));
    assert_eq!(report["anchor"]["publisher"], PUBLISHER.to_lowercase());

    assert!(run(&format!("verify proof.json {flags} {trusted}")).out.contains("your subnet"));

    home.file("witness.json", &run("anchor find 3 --node m --json").out, 0o600);
    home.file("inner.json", &run("epoch prove 2 m --node m --at 2").out, 0o600);
    home.file("fourth.json", &run("epoch prove 2 m --node m --at 4").out, 0o600);
    for (line, reason) in [
        (format!("{prove} {other}"), "anchored another cut"),
        (format!("{prove} {trusted} --at latest"), "Omit --at"),
        (format!("{prove} {trusted} --anchor-blocks 9999"), "not final yet"),
        (format!("{prove} {trusted}").replace("31337 ", "1 "), "31337"),
        (format!("{prove} {trusted}").replace(contract, OTHER), "not the contract"),
        (prove, "needs --anchor-publisher"),
        (format!("{verify} {trusted} --anchor-blocks 9999"), "not final yet"),
        (format!("{verify} {trusted} --anchor witness.json"), "witness log"),
        (format!("verify inner.json {flags} {trusted}"), "ends with the later epoch"),
        (format!("verify fourth.json {flags} {other}"), "does not name the proven cut"),
        (format!("verify proof.json {trusted}"), "--anchor-rpc"),
    ] {
        let refused = run(&line);
        let is_right = refused.code != 0 && refused.out.is_empty() && refused.err.contains(reason);
        assert!(is_right, "{line}: {refused:?}");
    }
}
