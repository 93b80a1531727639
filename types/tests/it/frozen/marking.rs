//! Cross-marking.

use ganglion_types::marking::{Lines, Marks, Sample, tag};
use ganglion_types::{
    Body, Canonical as _, CutId, Digest, Marking, Sheet, TaskSeed, Uid, WeightReveal,
};

use super::{EPOCH, digest, hotkey, item_line, line, manifest, signed};
use crate::vectors::Line;

fn sheet() -> Sheet {
    let lines = |scores: &[u8], seed| Lines {
        scores: scores.to_vec(),
        tags: [20, 21].map(|root| tag(&digest(seed), &digest(root))).into(),
    };
    Sheet {
        miners: vec![Uid::new(7), Uid::new(300)],
        own: Some(lines(&[250, 0, 125, 255, 255, 255, 1, 249], 4)),
        service: vec![250, 200],
        marks: vec![Marks { author: Uid::new(2), seed: digest(5), lines: lines(&[0, 250], 5) }],
        reset: true,
    }
}

/// Encodes a sample as each author's uid followed by the indices of its selected tasks.
fn sample() -> Vec<u8> {
    let sample = Sample::new(&CutId::new([1; 32]), &digest(2));
    let selections = sample.select((0..10).map(Uid::new), 5, 64).into_iter();
    let numbers =
        selections.flat_map(|selection| [vec![selection.author.index()], selection.tasks].concat());
    numbers.map(|number| number as u8).collect()
}

pub(super) fn lines() -> Vec<Line> {
    let (signer, sheet) = (hotkey(1), sheet());
    let root = Sheet::root(&sheet.to_bytes());
    let reveal = WeightReveal {
        signer,
        mechid: 0,
        epoch: EPOCH,
        seq: 131,
        committer: signer,
        entries: Vec::new(),
        score_root: root,
        salt: digest(6),
        task_preimage: digest(3),
        sheet: sheet.to_bytes(),
    };
    let seed = TaskSeed { signer, epoch: EPOCH, seed: digest(4) };
    let mut manifest = manifest();
    manifest.hyperparameters.marking =
        Some(Marking { enforce: true, service_factors: true, ..Marking::for_batch(64) });
    let id = Digest::new(*manifest.subnet_id().as_bytes());
    vec![
        line("sheet", &sheet, Some(root)),
        item_line("item/weight_reveal/sheet", &signed(Body::WeightReveal(reveal))),
        item_line("item/task_seed", &signed(Body::TaskSeed(seed))),
        line("manifest/marking", &manifest, Some(id)),
        Line::new("marking/sample", sample(), &[]),
    ]
}
