// Types of release 64a8e2b that had grown by release 3beb3b8f, with what they gained. Both lists are
// closed: later additions go in `additions.rs`.
permit! { $ since_64a8e2b => since_3beb3b8f;
    ganglion::api::ExplainedRow: marking;
    ganglion::api::types::InForce: task_params, task_params_genesis;
    ganglion::api::types::MetagraphRow: marking;
    ganglion::api::types::ResultRow: marking;
    ganglion::api::types::RevisionRow: task_params;
    ganglion::api::types::Status: worker_log, reserves_nonces;
    ganglion::api::types::TaskAnswer: output_json, caller, nonce;
    ganglion::config::ConfigArgs: worker_startup_timeout, worker_url, worker_api_key_file,
        worker_model, worker_concurrency, call_time_limit, gateway, gateway_queue_time,
        gateway_stall_timeout, api_hosts, cors_origins, audit_gateways, audit_token_file, explorer,
        explorer_hosts, explorer_playground, history_epochs;
    ganglion::node::NodeError: Setting;
    ganglion::testnet::behaviour::Behaviour: TwoFaced, Closed, MarkGuesser, HalfScorer,
        MajorityVoter, Ring, Framer;
    ganglion::testnet::measure::Metric: PaidPerStake, Factor;
    ganglion::testnet::observe::NodeView: problems, obstacle;
    ganglion::testnet::report::Report: problems;
    ganglion::testnet::report::RowReport: score, factor, marking_status;
    ganglion::testnet::spec::Model: Url;
    ganglion::testnet::spec::Spec: phases, task, worker_startup_ms, services, marking_line;
    ganglion::testnet::spec::SpecError: NoWorker;
    ganglion::testnet::up::UpError: Spec, Worker, Service, Interrupted;
    ganglion::worker::WorkerError: Throttled;
    ganglion::worker::WorkerSpec: hotkey, params, prepare, payloads;
    ganglion::worker::protocol::Hello: hotkey, params, max_input_bytes, max_output_bytes,
        max_line_bytes;
    ganglion::worker::protocol::Response: hotkey;
    ganglion_consensus::ledger::Commit: marks;
    ganglion_consensus::ledger::Inadmissible: NoTaskParams, RegistrySize, Sheet;
    ganglion_consensus::ledger::ResultRow: marking;
    ganglion_consensus::ledger::Revision: task_params;
    ganglion_consensus::ledger::Table: Marking;
    ganglion_subnet::Behaviour: MarkGuesser, HalfScorer, MajorityVoter, Ring, Framer;
    ganglion_subnet::Commit: weights;
    ganglion_subnet::Input: Fetched, Redrawn, ServiceFactors;
    ganglion_subnet::Job: Fetch, Redraw, Mark;
    ganglion_subnet::Report: Work;
    ganglion_types::Body: TaskSeed;
    ganglion_types::Hyperparameters: liquid_alpha_consensus_mode, registry_max_uids, marking;
    ganglion_types::Kind: TaskSeed;
    ganglion_types::Operation: ReviseTaskParams;
    ganglion_types::Payload: Bundle;
    ganglion_types::TaskSpec: max_input_bytes, max_output_bytes, params;
    ganglion_types::WeightReveal: sheet;

    // Generated from the protobuf files.
    ganglion_types::proto::CommitRow: marks;
    ganglion_types::proto::Hyperparameters: liquid_alpha_consensus_mode, registry_max_uids, marking;
    ganglion_types::proto::ResultRow: marking;
    ganglion_types::proto::RevisionRow: task_params;
    ganglion_types::proto::Task: max_input_bytes, max_output_bytes, params;
    ganglion_types::proto::WeightReveal: sheet;
    ganglion_types::proto::payload::Source: Bundle;
    ganglion_types::proto::registry_op::Op: ReviseTaskParams;
    ganglion_types::proto::request::Request: Bundle, Sample;
    ganglion_types::proto::response::Response: Bundle, Sample;
}

// Additions between release 3beb3b8f and release aa083e49.
permit! { $ since_3beb3b8f => with_additions;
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
