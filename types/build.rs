//! Compiles the published protobuf files into the wire types.

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let root = "../docs/spec/proto";
    let files = [
        "items.proto",
        "agreement.proto",
        "proofs.proto",
        "rpc.proto",
        "state.proto",
        "history.proto",
    ];
    for file in files {
        println!("cargo::rerun-if-changed={root}/{file}");
    }
    let descriptors = protox::compile(files, [root])?;
    let mut config = prost_build::Config::new();
    // prost does not derive `Eq` and `Hash` for messages with a repeated message field, but `Task`
    // and `ExtensionOp` must keep them.
    let task = ["Task", "TaskParams", "TaskParam", "TaskParamValue", "TaskParamArray"];
    let operation = ["ExtensionOp", "ByHotkey", "Revise", "ReviseTaskParams"];
    let tracks = ["ReviseTracks", "Tracks", "Track"];
    for message in task.into_iter().chain(operation).chain(tracks) {
        config.type_attribute(format!(".ganglion.v1.{message}"), "#[derive(Eq, Hash)]");
    }
    // These would make every request larger.
    for field in
        ["differences", "follow", "decided", "records", "milestones", "epoch_rows", "card", "notes"]
    {
        config.boxed(format!(".ganglion.v1.ExtensionRequest.{field}"));
    }
    config.btree_map(["."]).compile_fds(descriptors)?;
    Ok(())
}
