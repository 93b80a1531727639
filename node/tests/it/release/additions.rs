// Fields and variants added to released types since the newest release. Each breaks literals or
// exhaustive matches: read "Compatibility" in CONTRIBUTING.md first, and list it in CHANGELOG.md.
//
// The compiler reports one as "non-exhaustive patterns" or "pattern requires `..`". Write one line
// per type, beginning with the first path in the `shape!` call that it shows:
//
//     ganglion_types::Struct: field;
//     ganglion_types::Enum: Variant, OtherVariant;
//     ganglion_types::Enum::Variant: field;
permit! { $ with_additions => exhaustive;
    ganglion_consensus::ledger::Failure: Extension;
    ganglion_consensus::ledger::Inadmissible: Extension;
    ganglion_consensus::ledger::ResultHeader: extensions;
    ganglion_subnet::Input: Extension;
    ganglion_types::Hyperparameters: extensions;
    ganglion_types::Manifest: extensions;
    ganglion_types::Operation: Extension;
    ganglion_types::proto::Hyperparameters: extensions;
    ganglion_types::proto::Manifest: extensions;
    ganglion_types::proto::ResultHeader: extensions;
    ganglion_types::proto::registry_op::Op: Extension;
    ganglion_types::proto::request::Request: Extension;
    ganglion_types::proto::response::Response: Extension;
}
