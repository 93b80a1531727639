//! Task params, payload limits and round format 2.

use ganglion_types::bundle::{BundleIndex, BundleIndexer};
use ganglion_types::{
    BatchOutputs, Body, Digest, Epoch, ItemId, Manifest, Operation, OutputBatch, ParamValue,
    Payload, RegistryOp, TaskBatch, TaskParams, TaskSpec, limits, task,
};

use super::{EPOCH, hotkey, item_line, line, manifest, signed};
use crate::vectors::Line;

/// Task params with one value of each type.
fn params() -> TaskParams {
    let limits = TaskParams([("strict".into(), ParamValue::Boolean(false))].into());
    let offsets = vec![ParamValue::Integer(-3), ParamValue::Integer(0)];
    let entries = [
        ("limits", ParamValue::Table(limits)),
        ("model", ParamValue::Text("größe-2".into())),
        ("offsets", ParamValue::Array(offsets)),
        ("threshold", ParamValue::Integer(750_000)),
    ];
    TaskParams(entries.map(|(key, value)| (key.to_owned(), value)).into())
}

/// The index of a two-part bundle whose payloads are out of task order, with one missing.
fn index() -> BundleIndex {
    let mut indexer = BundleIndexer::new(3);
    assert!(indexer.append(2, &vec![b'7'; limits::BUNDLE_PART_BYTES]));
    assert!(indexer.append(0, b"{\"label\":3}"));
    indexer.finish()
}

pub(super) fn lines() -> Vec<Line> {
    let (signer, mechid, epoch, seq, round) = (hotkey(1), 0, EPOCH, 130, 0);
    let revision = RegistryOp {
        signer: *signer.as_bytes(),
        nonce: 13,
        valid_until: Epoch::new(316),
        operation: Operation::ReviseTaskParams { effective: Epoch::new(310), params: params() },
    };
    let task = TaskSpec {
        max_input_bytes: Some(200_000),
        max_output_bytes: Some(5_000_000),
        params: Some(params()),
        ..TaskSpec::default()
    };
    let manifest = Manifest { task, ..manifest() };
    let index = index();
    assert_eq!(BundleIndex::from_bytes(&index.to_bytes()).as_ref(), Ok(&index));
    let inputs = vec![index.payload()];
    let tasks = TaskBatch { signer, mechid, epoch, seq, round, task: "digits".into(), inputs };
    let batches = vec![
        BatchOutputs { batch: ItemId::new([6; 32]), outputs: vec![index.payload()] },
        BatchOutputs {
            batch: ItemId::new([7; 32]),
            outputs: vec![Payload::Inline(b"3".to_vec()), Payload::EMPTY],
        },
    ];
    let root = task::output_root(&signer, &batches);
    let outputs = OutputBatch { signer, mechid, epoch, seq, round, batches };
    vec![
        line("task_params", &params(), None),
        item_line("item/registry_op/revise_task_params", &signed(Body::RegistryOp(revision))),
        line("manifest/task", &manifest, Some(Digest::new(*manifest.subnet_id().as_bytes()))),
        Line::new("bundle_index", index.to_bytes(), index.digest().as_bytes()),
        item_line("item/task_batch/bundle", &signed(Body::TaskBatch(tasks))),
        item_line("item/output_batch/bundle", &signed(Body::OutputBatch(outputs))),
        Line::new("hash/output_root/bundle", Vec::new(), root.as_bytes()),
    ]
}
