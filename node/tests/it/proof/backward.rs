//! Backward proofs in both verifiers.

use ganglion_runtime::proofs::Claim;
use ganglion_types::extensions::Rules;

use super::*;
use crate::support::world::coldkey;
use crate::verifiers::Verifiers;

/// Eleven epochs in eras of four.
fn subnet_with_eras() -> World {
    let world = World::changed(&[30, 30, 30], 2, |manifest| {
        manifest.hyperparameters.extensions.rules = Rules::V3;
        manifest.hyperparameters.extensions.rewards.era_epochs = 4;
    });
    for epoch in 1..=11 {
        (0..3).for_each(|number| world.weigh(number, &[(3, u16::MAX), (4, 1_000 * epoch)]));
        world.close();
    }
    world
}

fn payout(world: &World, epoch: u64, at: u64) -> Value {
    world.client().get_value(&format!("/v1/epochs/{epoch}/proof/{}?at={at}", hotkey(3))).unwrap()
}

#[test]
fn every_cut_proves_every_earlier_payout() {
    let world = subnet_with_eras();
    for at in 1..=11 {
        for epoch in 1..=at {
            let file = BackwardProof::parse(payout(&world, epoch, at).to_string().as_bytes());
            let claim = file.unwrap().verify(checkpoint(&world, at)).unwrap();
            let Claim::Payout { epoch: proven, row, .. } = claim else { panic!("{claim:?}") };
            assert_eq!((proven.get(), row), (epoch, proof(&world, epoch, epoch, 3).row));
        }
    }
    let forward = world.client().get_value(&format!("/v1/epochs/5/proof/{}", hotkey(3))).unwrap();
    assert_eq!((&forward["schema"], forward.get("header")), (&json!("ganglion/proof/1"), None));
}

#[test]
fn an_impossible_proof_names_its_cause() {
    let world = subnet_with_eras();
    for (epoch, key, query, cause) in [
        (5, hotkey(3).to_string(), "at=4", "earlier cut"),
        (5, hotkey(3).to_string(), "at=12", "does not have the cut"),
        (5, hotkey(3).to_string(), "at=anchored", "no final anchor"),
        (5, hotkey(3).to_string(), "at=soon", "invalid at"),
        (5, hotkey(3).to_string(), "at=9&from=1", "cannot be used"),
        (0, hotkey(3).to_string(), "at=9", "not among the certified"),
        (5, hotkey(8).to_string(), "at=9", "has no row"),
        (5, coldkey(8).to_string(), "era=true", "not paid"),
        (9, coldkey(3).to_string(), "era=true", "still open"),
    ] {
        let error = world.client().get_value(&format!("/v1/epochs/{epoch}/proof/{key}?{query}"));
        assert!(error.unwrap_err().to_string().contains(cause), "{query}: {cause}");
    }
}

pub(super) fn check_files(verifiers: Verifiers) {
    let world = subnet_with_eras();
    let good = payout(&world, 2, 11);
    let other = payout(&world, 7, 10);
    let pay = world.client().get_value(&format!("/v1/epochs/2/proof/{}?era=true", coldkey(3)));
    let mut files = Files::new();
    let mut add = |name: &str, file: &Value, code| {
        files.insert(name.into(), (file.to_string().into_bytes(), code));
    };
    let with = |pointer: &str, value: &Value| {
        let mut file = good.clone();
        *file.pointer_mut(pointer).unwrap() = value.clone();
        file
    };
    add("a closed era", &good, None);
    add("the open era", &payout(&world, 9, 11), None);
    add("an era's pay", &pay.unwrap(), None);
    let mut own = payout(&world, 11, 11);
    add("the checkpoint itself", &own, None);
    own["claim"] = own["header"].clone();
    add("the header as a claim", &own, Some("merkle"));
    add("another checkpoint", &other, Some("checkpoint"));
    add(
        "another cut",
        &with("/checkpoint/cut", &other["checkpoint"]["cut"]),
        Some("checkpoint_cut"),
    );
    add("another subnet", &with("/subnet", &json!("11".repeat(32))), Some("subnet"));
    for (step, if_missing) in
        [("header", "json"), ("era", "merkle"), ("epoch", "merkle"), ("claim", "json")]
    {
        for (name, part, value, code) in [
            ("another row", "/row", other[step]["row"].clone(), "merkle"),
            ("another path", "/merkle", other[step]["merkle"].clone(), "merkle"),
            ("no hex", "/row", json!("0G"), "hex"),
            ("a long row", "/row", json!("00".repeat(4_097)), "encoding"),
            ("no path", "/merkle", json!(""), "encoding"),
            ("null", "", Value::Null, "json"),
            ("a list", "", json!([good[step]["row"], good[step]["merkle"]]), "json"),
        ] {
            add(&format!("{step}: {name}"), &with(&format!("/{step}{part}"), &value), Some(code));
        }
        let mut file = good.clone();
        file.as_object_mut().unwrap().remove(step);
        add(&format!("{step}: missing"), &file, Some(if_missing));
    }
    assert_verdicts(&files, checkpoint(&world, 11), "backward", verifiers);
}
