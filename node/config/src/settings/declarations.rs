//! Every setting of a node, in the order of `node.toml`.
//!
//! A declaration gives a setting its key, its flag and its help. Its variable is `GANGLION_NAME`,
//! unless `env` names another. It is an `Option` or a `Vec` of one [kind of value](ValueKind).
//! Its `default` is TOML, and replaces `[default]` in the flag's help.
//!
//! With `value`, the setting is parsed into the field of its name in [`Values`], which needs no other
//! code. Settings that are judged together are parsed by the module of their topic.

use std::net::SocketAddr;
use std::path::PathBuf;

use ganglion_base::document::Field;

use super::resolve::{Resolver, boolean, number};
use super::table::{Setting, ValueKind, settings};

settings! {
    MANIFEST manifest: Option<Path> {
        unit "path", bounds "a readable file", default "\"subnet.toml\"",
        about "The subnet's manifest.",
        flag "manifest" = "FILE" in "Settings",
        help "The subnet's manifest [default: subnet.toml in the data directory]",
    }
    HOTKEY hotkey: Option<Text> {
        unit "name or path", bounds "a hotkey file", default "\"default\"",
        about "The key that signs this node's work: a name in HOME/keys/hotkeys, or the path of a \
            file.",
        flag "hotkey" = "NAME" in "Settings",
        help "Name of the hotkey, or path of its file [default]",
    }
    PASSWORD_FILE password_file: Option<Path> {
        unit "path", bounds "a file with mode 0600", default "",
        about "File whose first line is the hotkey's password. If unset and the key is encrypted, \
            the node prompts on the terminal, if there is one.",
        flag "password-file" = "FILE" in "Settings",
        help "File with the hotkey's password in its first line",
    }
    LISTEN listen: Vec<Text> {
        unit "multiaddr", bounds "1 to 8 TCP addresses", default "[\"/ip4/127.0.0.1/tcp/7800\"]",
        about "Addresses on which the node accepts peer connections. The default is reachable \
            from this machine only; use /ip4/0.0.0.0/tcp/7800 to accept remote peers. Port 0 \
            picks a free port.",
        flag "listen" = "ADDR" in "Network",
        help "Multiaddr to listen on; may be repeated [default]",
    }
    EXTERNAL external: Vec<Text> {
        unit "multiaddr", bounds "0 to 8 TCP addresses", default "[]",
        about "Addresses to advertise to peers if they differ from the listen addresses, for \
            example behind NAT or with a DNS name.",
        flag "external" = "ADDR" in "Network",
        help "Multiaddr to advertise to peers; may be repeated",
    }
    NAT nat: Option<Text> {
        unit "word", bounds "auto, behind or none", default "\"auto\"",
        about "Whether peers can dial this node. auto asks peers to dial back (public internet \
            only); behind assumes that they cannot and uses relays immediately; none assumes that \
            they can.",
        flag "nat" = "WORD" in "Network",
        help "Whether peers can dial this node: auto, behind or none [default]",
    }
    RELAY relay: Option<Text> {
        unit "word", bounds "auto, on or off", default "\"auto\"",
        about "Whether this node relays connections for the subnet's peers behind NAT. auto \
            relays while this node is directly reachable.",
        flag "relay" = "WORD" in "Network",
        help "Whether to relay connections for peers behind NAT: auto, on or off [default]",
    }
    DIAL_PRIVATE dial_private: Option<Text> {
        unit "word", bounds "true or false", default "\"false\"",
        about "Whether to dial every private address that peers advertise. Otherwise the node \
            dials those on its own networks, and the others only if a bootnode has a private \
            address. Hosting providers treat such dials as scans.",
        flag "dial-private" = "BOOL" in "Network"
            [num_args = 0..=1, default_missing_value = "true"],
        help "Whether to dial private addresses of other networks too [default]",
        value bool = boolean,
    }
    BOOTNODES bootnodes: Vec<Text> {
        unit "multiaddr with /p2p/PEER", bounds "0 to 32 addresses", default "[]",
        about "Nodes to contact for peer discovery on first start. Afterwards the node remembers \
            its peers.",
        flag "bootnode" = "ADDR" in "Network",
        help "Multiaddr with /p2p/PEER of a bootstrap node; may be repeated",
    }
    API api: Option<Text> {
        unit "address:port", bounds "an address of this machine", default "\"127.0.0.1:7880\"",
        about "Address of the HTTP API and /metrics. Routes that change node state require a \
            bearer token; anyone who can reach the address can read. Port 0 picks a free port.",
        flag "api" = "ADDR:PORT" in "Settings",
        help "Where to serve the HTTP API and /metrics [default]",
    }
    LOG_LEVEL log_level: Option<Text> {
        unit "filter",
        bounds "error, warn, info, debug, trace, or target=level pairs",
        default "\"info\"",
        about "Filter for the log on standard error.",
        env "GANGLION_LOG",
        flag "log-level" = "FILTER" in "Monitoring",
        help "Log filter, such as `debug` or `ganglion_p2p=trace` [default]",
    }
    LOG_FORMAT log_format: Option<Text> {
        unit "word", bounds "pretty or json", default "\"pretty\"",
        about "Log output format.",
        flag "log-format" = "FORMAT" in "Monitoring",
        help "Log format: pretty or json [default]",
    }
    WORKER worker: Option<Text> {
        unit "name", bounds "auto, or 1 to 64 characters from a-z, 0-9 and -", default "\"auto\"",
        about "Built-in worker: a miner's model or a validator's scorer. auto selects the scorer \
            named in the manifest.",
        flag "worker" = "NAME" in "Worker" [conflicts_with = "worker_command"],
        help "Built-in worker [default]",
    }
    WORKER_HOST worker_host: Option<Text> {
        unit "address", bounds "[USER@]HOST[:PORT]", default "",
        about "Machine on which worker_command runs, over SSH. The connection uses only \
            ssh/id_ed25519 and ssh/known_hosts in the data directory \
            (docs/guides/remote-workers.md).",
        flag "worker-host" = "[USER@]HOST[:PORT]" in "Worker",
        help "Run --worker-command on another machine, over SSH",
    }
    WORKER_COMMAND worker_command: Option<Command> {
        unit "command line", bounds "a program and its arguments", default "",
        about "Program to run as the worker instead of a built-in one. It exchanges \
            line-delimited JSON-RPC on standard input and output (docs/spec/worker.md).",
        flag "worker-command" = "COMMAND" in "Worker",
        help "Program to run as the worker, such as 'python3 miner.py'",
    }
    WORKER_STARTUP_TIMEOUT worker_startup_timeout: Option<Text> {
        unit "time", bounds "1s to 24h", default "\"15m\"",
        about "How long the worker may take to download and load its model before it is \
            restarted.",
        flag "worker-startup-timeout" = "TIME" in "Worker",
        help "How long the worker may take to load its model [default]",
    }
    WORKER_URL worker_url: Option<Url> {
        unit "URL", bounds "http://HOST:PORT or https://HOST, with an optional path", default "",
        about "A running server to use as the worker: a miner's model, or the reference model of \
            a validator's scorer. For chat and embeddings it must be OpenAI-compatible; for other \
            tasks each input is posted to the URL, and the response is the output.",
        flag "worker-url" = "URL" in "Worker",
        help "A running model server to use as the worker, such as `http://127.0.0.1:8080`",
    }
    WORKER_REFERENCES worker_references: Vec<Text> {
        unit "URLs", bounds "0 to 16, each TRACK=URL", default "[]",
        about "A validator's reference model for each track after the first, whose reference is \
            worker_url. A track without one is not scored. All get the key in \
            worker_api_key_file.",
        flag "worker-reference" = "TRACK=URL" in "Worker",
        help "A validator's reference model for one track; may be repeated",
    }
    WORKER_API_KEY_FILE worker_api_key_file: Option<Path> {
        unit "path", bounds "a readable file", default "",
        about "File whose first line is the API key of the server at worker_url.",
        flag "worker-api-key-file" = "FILE" in "Worker",
        help "File with that server's API key",
    }
    WORKER_MODEL worker_model: Option<Text> {
        unit "name", bounds "a model of that server", default "",
        about "The model to request from the server at worker_url. If unset, the subnet's model \
            if the server lists it, or else its only model. With several others, the worker does \
            not start.",
        flag "worker-model" = "NAME" in "Worker",
        help "The model to request from that server [default: the subnet's, or its only one]",
    }
    WORKER_CONCURRENCY worker_concurrency: Option<Text> {
        unit "requests", bounds "auto, or 1 to 1024", default "\"auto\"",
        about "Requests that the server at worker_url works on at once. A quarter of them (1 to \
            16) is reserved for scored tasks, so that users' calls cannot crowd those out. auto \
            asks llama-server for its slots, and assumes 1024 for other OpenAI-compatible servers \
            and 32 for the rest.",
        flag "worker-concurrency" = "COUNT" in "Worker",
        help "Requests that this server works on at once [default]",
    }
    PACKAGE_WORKER package_worker: Option<Text> {
        unit "word", bounds "validator or miner", default "",
        about "Runs this program of the subnet's package as the worker, once `ganglion package \
            allow` permits it, and follows upgrades. A registered node runs the program of its \
            role in the ledger.",
        flag "package-worker" = "ROLE" in "Worker",
        help "Run this program of the subnet's package as the worker: validator or miner",
    }
    CONFINE_PACKAGES confine_packages: Option<Text> {
        unit "word", bounds "true or false", default "\"false\"",
        about "Whether every package is confined, and none runs where that is impossible. \
            Otherwise only a package that declares itself `confined` is. Confined code cannot \
            open the node's key files.",
        flag "confine-packages" = "BOOL" in "Worker"
            [num_args = 0..=1, default_missing_value = "true"],
        help "Whether to confine every package, even one that does not ask for it [default]",
    }
    PACKAGE_PATHS package_paths: Vec<Text> {
        unit "paths", bounds "at most 32", default "[]",
        about "Further files and directories that a confined package may read and change, such as \
            a cache of models. A path with this node's keys, data or programs is refused.",
        flag "package-path" = "PATH" in "Worker",
        help "File or directory that a confined package may use; may be repeated",
    }
    PACKAGE_ENV package_env: Vec<Text> {
        unit "names", bounds "at most 256", default "[]",
        about "Variables of the node's environment that a confined package gets, such as \
            HF_TOKEN. Otherwise it gets only those that select languages, devices, threads, \
            certificates and proxies.",
        flag "package-env" = "NAME" in "Worker",
        help "Variable of this environment that a confined package gets; may be repeated",
    }
    TRIAL_ROUNDS trial_rounds: Option<Text> {
        unit "word", bounds "true or false", default "\"true\"",
        about "Whether a validator runs a test round of an approved upgrade before it takes \
            effect, if the node may run its code. The new validator and miner then run beside the \
            worker, and need memory of their own. With false, it does not compare its tasks with \
            the author's either.",
        flag "trial-rounds" = "BOOL" in "Worker"
            [num_args = 0..=1, default_missing_value = "true"],
        help "Whether a validator runs a test round of each upgrade before it takes effect \
            [default]",
    }
    TEST_DATA test_data: Option<Path> {
        unit "path", bounds "a directory or a file", default "",
        about "A validator's private test set, which only the scorer in force may read, as \
            `ctx.data`. Every package is then confined, where that is possible. Restart the node \
            after changing the files.",
        flag "test-data" = "PATH" in "Worker",
        help "A validator's private test set, which only the scorer reads",
    }
    RUNNER_COMMAND runner_command: Option<Command> {
        unit "command line", bounds "a program and its arguments", default "",
        about "In a competition, the worker that loads a submission. Validators and nodes that \
            host the leader need it. It runs in a sandbox (docs/spec/sandbox.md).",
        flag "runner-command" = "COMMAND" in "Competitions",
        help "Program that loads a submission in a competition, such as 'python3 runner.py'",
    }
    RUNNER_PATHS runner_paths: Vec<Text> {
        unit "paths", bounds "0 to 32 files or directories", default "[]",
        about "What the runner may read besides its interpreter and the files named in its \
            command. Every submission can read these too.",
        flag "runner-path" = "PATH" in "Competitions",
        help "File or directory that the runner may read; may be repeated",
    }
    SANDBOX_COMMAND sandbox_command: Option<Command> {
        unit "command line", bounds "a program and its arguments", default "",
        about "Your own sandbox, instead of bubblewrap. The runner's command is appended to it. \
            It must isolate the runner and limit its memory, processes and scratch space.",
        flag "sandbox-command" = "COMMAND" in "Competitions",
        help "Your own sandbox, to which the runner's command is appended [default: bubblewrap]",
    }
    GPU gpu: Option<Text> {
        unit "word",
        bounds "a device such as /dev/nvidia1, or a UUID from `nvidia-smi -L`",
        default "",
        about "The NVIDIA card that the built-in sandbox gives to submissions, if the competition \
            has gpu_memory. It is needed only on a machine with several.",
        flag "gpu" = "CARD" in "Competitions",
        help "The card that submissions get, such as /dev/nvidia1 or its UUID [default: the only \
            one]",
    }
    GPU_CHECK_COMMAND gpu_check_command: Option<Command> {
        unit "command line", bounds "a program and its arguments", default "",
        about "Your own check of the GPU, for a sandbox_command without NVIDIA's driver or \
            python3. It runs in the sandbox, gets the free bytes that the subnet needs as its \
            last argument, and must exit with 0.",
        flag "gpu-check-command" = "COMMAND" in "Competitions",
        help "Your own check of the GPU, which runs in the sandbox",
    }
    HOST_LEADER host_leader: Option<Text> {
        unit "word", bounds "true or false", default "\"false\"",
        about "Whether this node runs the leading submission in the sandbox, to answer POST \
            /v1/tasks and the playground.",
        flag "host-leader" = "BOOL" in "Competitions"
            [num_args = 0..=1, default_missing_value = "true"],
        help "Whether to answer tasks with the leading submission: true or false [default]",
        value bool = boolean,
    }
    HOST_TRACK host_track: Option<Text> {
        unit "word", bounds "the name of a track", default "",
        about "The track whose leader host_leader runs. Without it, that is the first active \
            track.",
        flag "host-track" = "NAME" in "Competitions",
        help "Track whose leader to host [default: the first]",
        value Option<String> = |text| super::competition::track(text).map(Some),
    }
    OFFER_LEADER offer_leader: Option<Text> {
        unit "word", bounds "true or false", default "\"false\"",
        about "Whether this node fetches each track's leading submission once it is public, and \
            lets the explorer's visitors download it. The node does not run it.",
        flag "offer-leader" = "BOOL" in "Competitions"
            [num_args = 0..=1, default_missing_value = "true"],
        help "Whether visitors may download the leading submission once it is public [default]",
        value bool = boolean,
    }
    SUBMISSION_QUOTA submission_quota: Option<Text> {
        unit "size", bounds "auto, or a size such as 200GiB", default "\"auto\"",
        about "Disk space for other miners' submissions. Each is stored both packed and unpacked. \
            If space is short, the leader and the entries on trial are kept first. auto is 64GiB, \
            or what the leader and the scheduled trials can need.",
        flag "submission-quota" = "SIZE" in "Competitions",
        help "Disk space for other miners' submissions, such as 200GiB [default]",
        value Option<u64> = super::competition::quota,
    }
    CALL_TIME_LIMIT call_time_limit: Option<Text> {
        unit "time", bounds "1s to 24h", default "\"10m\"",
        about "Longest time for a user's call, both at this node's gateway and at its worker.",
        flag "call-time-limit" = "TIME" in "Gateway",
        help "Longest time for a user's call [default]",
    }
    GATEWAY gateway: Option<Text> {
        unit "address:port", bounds "an address of this machine", default "",
        about "Address of a second listener that serves only the OpenAI routes, for exposure to \
            others. Off loopback it requires a key from `ganglion api-key create`.",
        flag "gateway" = "ADDR:PORT" in "Gateway",
        help "Where to serve only the OpenAI routes, for exposure to others",
    }
    GATEWAY_HOSTS gateway_hosts: Vec<Text> {
        unit "host names", bounds "0 to 32 names without a port", default "[]",
        about "Host names under which the gateway is published. On the API port too, these names \
            get only the gateway's routes, even if they are also in api_hosts.",
        flag "gateway-host" = "NAME" in "Gateway",
        help "Host name that opens only the gateway's routes; may be repeated",
    }
    GATEWAY_QUEUE_TIME gateway_queue_time: Option<Text> {
        unit "time", bounds "1s to 24h", default "\"10s\"",
        about "How long a call waits while all suitable miners are busy, before it fails with \
            status 429.",
        flag "gateway-queue-time" = "TIME" in "Gateway",
        help "How long a call waits for a miner that is not busy [default]",
    }
    GATEWAY_STALL_TIMEOUT gateway_stall_timeout: Option<Text> {
        unit "time", bounds "1s to 24h", default "\"1m\"",
        about "How long a miner may take for its first token, and for each further one. The wait \
            for a further token can be up to three times as long while its model server sends \
            keep-alives.",
        flag "gateway-stall-timeout" = "TIME" in "Gateway",
        help "How long a miner may take for each token [default]",
    }
    API_HOSTS api_hosts: Vec<Text> {
        unit "host names", bounds "0 to 32 names without a port", default "[]",
        about "Host names under which the whole API and the gateway may be called, besides \
            localhost and IP addresses. API keys do not protect the API, so put a public name in \
            gateway_hosts instead.",
        flag "api-host" = "NAME" in "Settings",
        help "Host name under which the whole API may be called; may be repeated",
    }
    CORS_ORIGINS cors_origins: Vec<Text> {
        unit "origins", bounds "0 to 32, such as https://app.example.org, or *", default "[]",
        about "Origins of the web pages that may call the OpenAI routes from a browser.",
        flag "cors-origin" = "ORIGIN" in "Gateway",
        help "Origin of a web page that may call the OpenAI routes; may be repeated",
    }
    AUDIT_GATEWAYS audit_gateways: Vec<Url> {
        unit "URLs", bounds "0 to 8 base URLs", default "[]",
        about "Gateways through which a validator also sends its probes. Run them yourself, under \
            unregistered hotkeys and at other addresses, so that miners take their calls for \
            users'.",
        flag "audit-gateway" = "URL" in "Gateway",
        help "Gateway through which a validator also sends probes; may be repeated",
    }
    AUDIT_TOKEN_FILE audit_token_file: Option<Path> {
        unit "path", bounds "a file whose first line has at least 16 characters", default "",
        about "File with a secret that a validator shares with its audit gateways. With this \
            secret, the validator can choose the miner that a probe goes to, and read a sample of \
            the gateway's calls.",
        flag "audit-token-file" = "FILE" in "Gateway",
        help "File with the secret that a validator shares with its audit gateways",
    }
    AUDIT_CALLS audit_calls: Option<Text> {
        unit "word", bounds "true or false", default "\"true\"",
        about "Whether a validator judges miners by a sample of the users' calls through its own \
            node and its audit gateways, and whether a gateway gives its validator that sample. \
            Sampled prompts and answers are kept only in memory, for about a minute, and may be \
            sent to the validator's reference model.",
        flag "audit-calls" = "BOOL" in "Gateway",
        help "Whether users' calls are sampled to judge miners [default]",
    }
    EXPLORER explorer: Option<Text> {
        unit "address:port", bounds "an address of this machine", default "",
        about "Address of a second listener that serves only the explorer and the read-only \
            routes it needs. Point a reverse proxy here. The API port serves the explorer in any \
            case.",
        flag "explorer" = "ADDR:PORT" in "Monitoring",
        help "Where to serve only the explorer, for a reverse proxy",
    }
    EXPLORER_HOSTS explorer_hosts: Vec<Text> {
        unit "host names", bounds "0 to 32 names without a port", default "[]",
        about "Host names under which the explorer is published. On the API port too, these names \
            get only the explorer and its read-only routes.",
        flag "explorer-host" = "NAME" in "Monitoring",
        help "Host name under which the explorer is published; may be repeated",
    }
    EXPLORER_PLAYGROUND explorer_playground: Option<Text> {
        unit "word", bounds "true or false", default "\"false\"",
        about "Whether visitors of the published explorer may send tasks and chat requests to \
            miners, as this node. API keys and their limits apply to both.",
        flag "explorer-playground" = "BOOL" in "Monitoring",
        help "Whether the published explorer has a playground: true or false [default]",
    }
    DOWNLOAD_RATE download_rate: Option<Text> {
        unit "size", bounds "0, or at least 1MiB", default "\"8MiB\"",
        about "Bytes per second that all of the explorer's downloads share. Keep it well below \
            this machine's upload bandwidth, which the node also needs for tasks and answers. 0 \
            turns the downloads off.",
        flag "download-rate" = "SIZE" in "Monitoring",
        help "Bytes per second for all of the explorer's downloads; 0 turns them off [default]",
    }
    MAX_CONNECTIONS max_connections: Option<Text> {
        unit "connections", bounds "4 to 4096", default "128",
        about "Maximum number of peer connections. Connections between a committee member and \
            another participant do not count towards it.",
        flag "max-connections" = "COUNT" in "Network",
        help "Maximum number of peer connections [default]",
        value u32 = |text| number(text, 4, 4_096),
    }
    METRICS metrics: Option<Text> {
        unit "address:port", bounds "an address of this machine", default "",
        about "Address of a second listener that serves only /metrics, /healthz and /readyz, \
            under any host name. Open this port to Prometheus instead of the API's; the files in \
            deploy/ use 9780.",
        flag "metrics" = "ADDR:PORT" in "Monitoring",
        help "Address of a listener for metrics and health alone, such as 0.0.0.0:9780",
        value Option<SocketAddr> = |text| super::serving::address(text).map(Some),
    }
    METRICS_UIDS metrics_uids: Option<Text> {
        unit "uids", bounds "0 to 4096", default "256",
        about "Maximum number of uids with per-uid metrics. The rest are omitted to limit the \
            number of time series.",
        flag "metrics-uids" = "COUNT" in "Monitoring",
        help "Maximum number of uids with per-uid metrics [default]",
        value u32 = |text| number(text, 0, 4_096),
    }
    CHECKPOINT checkpoint: Option<Text> {
        unit "EPOCH:CUTID or genesis", bounds "a cut that you trust", default "",
        about "Trusted cut (block) for joining from the peers' latest snapshot instead of syncing \
            every epoch. It also decides which history the node follows. A node that has another \
            cut for that epoch stops, and discards its history once a peer shows it this one. A \
            mistyped checkpoint therefore stops the node too. Get it from a trusted source; it \
            should be younger than half the unbonding period.",
        flag "checkpoint" = "EPOCH:CUTID" in "History",
        help "Trusted cut (block) for joining from a peer's snapshot",
    }
    PRUNE_LOG prune_log: Option<Text> {
        unit "word", bounds "auto, true or false", default "\"auto\"",
        about "Whether the node deletes a block and its certificate once both `history_epochs` \
            and the unbonding period have passed. It keeps the few that others need to verify the \
            history. auto is true for a new node, except in older subnets, and an archive node \
            never prunes.",
        flag "prune-log" = "WHEN" in "History"
            [num_args = 0..=1, default_missing_value = "true"],
        help "Whether old cuts and certificates are deleted: auto, true or false [default]",
    }
    REQUIRE_CHECKPOINT require_checkpoint: Option<Text> {
        unit "word", bounds "true or false", default "\"false\"",
        about "Whether the node needs a new `checkpoint` to continue from a snapshot after an \
            absence so long that its peers have pruned what it missed. Otherwise it verifies a \
            snapshot from its own last cut. With `archive`, or `history_epochs` set to all, it \
            always needs one.",
        flag "require-checkpoint" = "BOOL" in "History"
            [num_args = 0..=1, default_missing_value = "true"],
        help "Whether snapshot sync after a long absence needs a checkpoint [default]",
    }
    WAIT_IF_EMPTY wait_if_empty: Option<Text> {
        unit "word", bounds "true or false", default "\"true\"",
        about "Whether a validator that starts with an empty data directory, over ten minutes \
            after genesis, signs only once a peer has confirmed the last epoch. This keeps a \
            validator that has lost its disk from forking the subnet. If the subnet itself starts \
            that late, a founder whose hotkey `launch` or `founder` did not create needs \
            `ganglion keys history resume --yes`.",
        flag "wait-if-empty" = "BOOL" in "History"
            [num_args = 0..=1, default_missing_value = "true"],
        help "Whether a validator that starts late without data waits for a peer [default]",
    }
    TESTNET testnet: Option<Text> {
        unit "word", bounds "true or false", default "\"false\"",
        about "Whether the node's key is a testnet's throwaway key. `ganglion testnet` sets it. \
            It makes false the default of `wait_if_empty`. Unless that is set to true, a \
            validator that is a quorum by itself also does not wait for its peers after a \
            restart.",
    }
    ARCHIVE archive: Option<Text> {
        unit "word", bounds "true or false", default "\"false\"",
        about "Whether this is an archive node, which keeps every epoch's weights and \
            transactions, and offers them to peers. An archive also fetches the cuts and results \
            of epochs that it skipped.",
        flag "archive" = "BOOL" in "History",
        help "Whether to keep every epoch in full, as an archive node: true or false [default]",
    }
    HISTORY_EPOCHS history_epochs: Option<Text> {
        unit "epochs", bounds "auto, all, or 256 and more", default "\"auto\"",
        about "For how many epochs results, snapshots and witness log entries are kept. Payout \
            proofs and the explorer's charts need the results; `prune_log` applies it to cuts \
            too. auto is 10000, except in a data directory from before this setting existed, \
            where it is all. An archive keeps all.",
        flag "history-epochs" = "EPOCHS" in "History",
        help "Epochs whose results are kept: auto, all or a number [default]",
    }
    SNAPSHOT_EVERY snapshot_every: Option<Text> {
        unit "epochs", bounds "0 to 1000000; 0 keeps none", default "128",
        about "Interval between state snapshots, which are served to joining peers.",
        flag "snapshot-every" = "EPOCHS" in "History",
        help "Epochs between state snapshots; 0 disables them [default]",
        value u64 = |text| number(text, 0, 1_000_000).map(u64::from),
    }
    REGISTRY_RPC registry_rpc: Option<Url> {
        unit "URL", bounds "wss://HOST or ws://HOST:PORT", default "",
        about "RPC endpoint of the chain that registers the subnet's participants, if the \
            manifest names one. A committee member reports the registry it reads there; if unset, \
            the node relies on other members' reports.",
    }
    ANCHOR anchor: Option<Text> {
        unit "word", bounds "embedded, evm, substrate or none", default "\"embedded\"",
        about "Where certified epochs are anchored: in this node's signed log, in an EVM \
            contract, or on a Substrate chain. See docs/ANCHORS.md. Anchoring never delays an \
            epoch.",
    }
    ANCHOR_RPC anchor_rpc: Option<Url> {
        unit "URL",
        bounds "https://HOST or http://HOST:PORT of an EVM chain, wss://HOST or ws://HOST:PORT of \
            a Substrate chain",
        default "",
        about "RPC endpoint of the anchor chain. Use http:// and ws:// only for an endpoint on \
            this machine: unencrypted traffic to other hosts can be read and altered, and the \
            node logs a warning.",
    }
    ANCHOR_GENESIS anchor_genesis: Option<Text> {
        unit "hash", bounds "0x and 64 hexadecimal digits", default "",
        about "Genesis hash of the Substrate chain. An endpoint of a different chain is rejected.",
    }
    ANCHOR_PLACE anchor_place: Option<Text> {
        unit "word", bounds "remark, commitment or both", default "\"remark\"",
        about "How anchors are stored on a Substrate chain: in a remark, for a fee; in the \
            hotkey's commitment on a subtensor subnet, free if the hotkey is registered there; or \
            in both.",
    }
    ANCHOR_NETUID anchor_netuid: Option<Text> {
        unit "number", bounds "0 to 65535", default "",
        about "Netuid of the subtensor subnet that receives the commitments.",
    }
    ANCHOR_CHAIN_ID anchor_chain_id: Option<Text> {
        unit "number", bounds "1 to 4294967295", default "",
        about "EVM chain id. An endpoint of a different chain is rejected before any fee is paid.",
    }
    ANCHOR_CONTRACT anchor_contract: Option<Text> {
        unit "address", bounds "0x and 40 hexadecimal digits", default "",
        about "Address of the GanglionAnchor contract. One deployment serves all subnets and \
            publishers.",
    }
    ANCHOR_KEY_FILE anchor_key_file: Option<Path> {
        unit "path", bounds "a file with mode 0600", default "",
        about "File with the secp256k1 key that pays the fees, as 64 hexadecimal digits. If \
            unset, the node reads anchors but does not publish any. Fund the account only with \
            what anchoring needs.",
    }
    ANCHOR_FROM_BLOCK anchor_from_block: Option<Text> {
        unit "height", bounds "0 to 4294967295", default "0",
        about "Block in which the contract was deployed. No search for anchors goes below it.",
    }
    ANCHOR_FEE_CAP anchor_fee_cap: Option<Text> {
        unit "gwei", bounds "1 to 1000000", default "100",
        about "Maximum fee per unit of gas. While fees are higher, epochs are queued and later \
            anchored as one range.",
    }
    ANCHOR_FINALITY anchor_finality: Option<Text> {
        unit "word or blocks", bounds "finalized, or 1 to 100000", default "\"finalized\"",
        about "When an anchor is final: when the chain reports its block as finalized, or after \
            this many blocks.",
    }
    ANCHOR_EVERY anchor_every: Option<Text> {
        unit "epochs", bounds "1 to 4096", default "1",
        about "Number of pending epochs that triggers an anchor. One anchor covers all pending \
            epochs.",
    }
    ANCHOR_TAKEOVER anchor_takeover: Option<Text> {
        unit "seconds", bounds "1 to 86400", default "60",
        about "How long this node waits for each validator with more stake to publish an anchor, \
            before it does so itself. With 60, the third largest validator waits 120 seconds.",
    }
    ANCHOR_TIP_FLOOR anchor_tip_floor: Option<Text> {
        unit "wei", bounds "0 up to anchor_fee_cap; a gwei is 1000000000 wei", default "0",
        about "Lowest tip per unit of gas on an EVM chain. The node tips what the RPC endpoint \
            suggests, or this if it is more.",
    }
    ANCHOR_DAILY_BUDGET anchor_daily_budget: Option<Text> {
        unit "word or amount",
        bounds "none, or a whole number of the chain's smallest unit, such as wei or rao",
        default "\"none\"",
        about "Maximum that anchors may cost in any 24 hours. Once it is reached, epochs are \
            queued and later anchored as one range.",
    }
    ANCHOR_PUBLISHERS anchor_publishers: Vec<Text> {
        unit "addresses", bounds "0 to 256 EVM or SS58 addresses", default "[]",
        about "Accounts, besides its own, whose anchors this node relies on instead of paying. \
            List every validator that pays. If empty, any account's matching anchor counts.",
    }
}
