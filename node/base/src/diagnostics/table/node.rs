//! Error codes for node startup and shutdown, and for the findings of `ganglion doctor`.

use crate::diagnostics::code::{Area, Code, area};

area! { NODE "Node startup and shutdown"
    NOT_INITIALISED "not-initialised" "The node's data directory is not initialised."
        "Create it with `ganglion init --manifest FILE --hotkey NAME --data-dir DIR`.";
    ALREADY_INITIALISED "already-initialised" "The data directory is already initialised and was not overwritten."
        "Choose another directory with --data-dir.";
    DATA_LOCKED "data-locked" "Another process has locked the data directory."
        "Stop the process that locked it (a service with `sudo systemctl stop`), or give this node its own data directory.";
    OTHER_SUBNET "other-subnet" "The data directory belongs to a different subnet than the manifest."
        "Use the manifest that the data directory was created with, or a new data directory.";
    NEWER_FORMAT "newer-format" "The data directory was written by a newer release."
        "Run the newer release: the format cannot be downgraded.";
    DAMAGED "damaged" "The node's data on disk is damaged."
        "Run `ganglion recover --dry-run` to see the damage and the planned repair; omit the flag to carry it \
         out.";
    NO_ROOM "no-room" "The disk is full or read-only."
        "Free disk space or remount the disk read-write, and start the node again.";
    DISK_FAILING "disk-failing" "The disk reported an I/O error other than lack of space."
        "Check the system log for device errors (`dmesg`). Start the node once the disk is reliable, or from a \
         complete copy of the data directory on another disk (never run both): it verifies all data it reads, and \
         signs consistently with its agreement log. `ganglion db verify` reports damage, and `ganglion recover` \
         repairs it.";
    STORE_FAILED "store-failed" "The node's store failed for a reason other than damaged data or a disk error."
        "Start the node again; if it fails the same way, add -v, which logs everything, and read the log.";
    RESTART_FAILED "restart-failed" "The node cannot restart from its stored state."
        "Run `ganglion recover --dry-run` to see the problem and the planned repair.";
    NO_SNAPSHOT "no-snapshot" "The database is lost, and no local snapshot can replace it."
        "Run `ganglion recover`: it quarantines the remaining files, and the node syncs again from peers. Set \
         `checkpoint` in node.toml: it shortens the sync, and is required once peers have pruned the first \
         epochs.";
    JOIN_FAILED "join-failed" "The node could not join from a peer's snapshot."
        "Use a newer checkpoint, or remove `checkpoint` to sync every epoch from genesis.";
    RETIRED "retired" "The node's slashing-protection data was exported, so its key may be signing elsewhere."
        "Run the key on the node that imported the data. If it was never imported, run `ganglion keys history \
         reinstate --yes` with this node's --node or --data-dir.";
    NETWORK_START "network-start" "The node's peer-to-peer network failed to start."
        "Correct the address or number in the message; docs/SETTINGS.md gives its format and range.";
    API_PORT "api-port" "The node cannot listen on its API address."
        "Stop the process that listens there, or set another address with --api.";
    TOKEN_FORM "token-form" "The API token file does not contain a valid token."
        "Put a valid token in the file, or remove it: the node creates one at startup.";
    CANNOT_REPRODUCE "cannot-reproduce" "The node computed a result that differs from the certified one."
        "Keep a copy of the data directory. `ganglion epoch replay EPOCH --dir DIR` re-executes all epochs. If it \
         passes, the tables were damaged, and `ganglion recover --data-dir DIR` rebuilds them from the \
         certificate log. If it also differs, this program has a bug: compare with `ganglion epoch diff EPOCH \
         --dir DIR --with API`, update the program, and report the row.";
    DRIVER_STOPPED "driver-stopped" "The node stopped because it could not continue safely."
        "If another process signs with this hotkey, stop one of the two for good (docs/recovery/signing.md). \
         Otherwise keep the data directory and the log, and compare this epoch with another node's.";
    TASK_ENDED "task-ended" "An internal task of the node ended unexpectedly."
        "Read the log, and start the node again; -v logs everything.";
    NODE_HAS_EPOCHS "node-has-epochs" "A snapshot cannot be imported into a node that already has epochs."
        "Import into a new data directory created by `ganglion init`. If the key has signed here, move its \
         slashing-protection data before the first start: `ganglion keys history export` here, `import` there.";
}

area! { DOCTOR "Doctor findings"
    NODE_HINDERED "node-hindered" "The doctor found at least one error."
        "Follow the hint below each error, and run the command again.";
    DOCTOR_WARNINGS "doctor-warnings" "The doctor found warnings, which count as a failure in strict mode."
        "Follow the hint below each warning, and run the command again.";
    KEY_SHARED "key-shared" "Another local node can sign with the same hotkey in this subnet."
        "Give each node its own hotkey. To move a key, run `ganglion keys history export` on the old node first.";
    KEY "key" "The node's hotkey cannot be used."
        "Put the hotkey file at that path, or select another with --hotkey. `ganglion keys list` shows the \
         available keys.";
    KEY_PASSWORD "key-password" "The hotkey is encrypted, and its password must be entered by hand."
        "Set password_file to a file with mode 0600 that contains the password, so that the node can start \
         unattended.";
    DATA "data" "The data directory cannot be inspected."
        "Give this user read access and run `ganglion doctor` again; for a running node, run it as the user who \
         started the node.";
    MUTE "mute" "The node is not signing, because the record of its earlier signatures is incomplete."
        "Leave it running: signing resumes automatically once epochs are certified without it. Never copy an \
         older data directory over this one to shorten the wait.";
    FORKED "forked" "Validators have certified two different blocks (cuts) for one epoch, so the node is frozen."
        "Keep the data directory: it contains the proof. Agree with the other operators on how to proceed.";
    DISK_FULL "disk-full" "The data directory's disk is almost full."
        "Free disk space: a node that cannot write does not sign. It resumes automatically once there is space.";
    DISK_LOW "disk-low" "The data directory's disk is low on space."
        "Free disk space, or move the data directory to a larger disk while the node is stopped.";
    READ_ONLY "read-only" "The file system of the data directory is mounted read-only."
        "Remount it read-write: `mount -o remount,rw`. If the system made it read-only, the system log shows why \
         (`dmesg`).";
    DISK_NETWORK "disk-network" "The data directory is on a network file system."
        "Use a local disk: signed messages must be durable before they are sent, and two machines must never open \
         the same data directory.";
    DISK_MEMORY "disk-memory" "The data directory is in memory and will be lost when the machine restarts."
        "Use a disk. A validator that loses the record of its votes stops signing until it can no longer \
         contradict one of them.";
    DISK_CONTAINER "disk-container" "The data directory will be lost when its container is removed."
        "Mount a volume there: deploy/compose.yaml and deploy/kustomize show how.";
    NOT_WRITABLE "not-writable" "This user cannot write to the data directory."
        "Make the user that runs the node its owner (`chown -R USER DIR`), and run the doctor as that user.";
    DIRECTORY_OPEN "directory-open" "Other users can modify the node's files."
        "Run: chmod go-w DIR";
    MEMORY "memory" "The machine or container is low on memory."
        "Stop other processes, raise the container's limit, or use a machine with more memory.";
    OPEN_FILES "open-files" "The open-file limit is lower than the node may need."
        "Raise the limit: `ulimit -n 8192`, LimitNOFILE=8192 in a systemd unit, or lower max_connections.";
    CLOCK "clock" "The machine's clock is behind the latest certified time."
        "Enable clock synchronisation: `timedatectl set-ntp true`, or chrony.";
    CLOCK_FREE "clock-free" "The machine's clock is not synchronised."
        "Enable clock synchronisation: `timedatectl set-ntp true`, or chrony.";
    HELD "held" "A process has locked the data directory and does not respond."
        "Stop it with SIGTERM, or with SIGKILL if it still runs after ten seconds: nothing it signed is lost. \
         Then start the node again.";
    OTHER_NODE "other-node" "A different node responds at this node's API address."
        "Give each node on this machine its own address: --api 127.0.0.1:PORT.";
    VERSION "version" "The running node's version differs from the installed one."
        "Restart the node to run the installed version.";
    NOT_READY "not-ready" "The node is not ready to perform its role."
        "Run `ganglion status` for details; the node's log shows the cause.";
    NOT_WELL "not-well" "The node is performing its role, but a problem may interrupt it."
        "Run `ganglion status` for details; the node's log shows the cause.";
    STAKE_CONCENTRATED "stake-concentrated" "One uid has so much stake that no epoch can be certified without it."
        "Delegate more stake to other validators with `ganglion delegate`, or change the manifest before genesis.";
    API_OPEN "api-open" "The API is reachable from other machines."
        "Restrict access with a firewall, or listen on loopback only: --api 127.0.0.1:7880.";
    API_HOST_OPEN "api-host-open"
        "The gateway's host name is in `api_hosts`, so the whole API accepts requests for it."
        "Put the name in gateway_hosts instead of api_hosts; it then opens only the gateway's routes.";
    LISTEN_LOOPBACK "listen-loopback"
        "The node listens on loopback only, but its bootnodes are on other machines."
        "Listen on all interfaces: --listen /ip4/0.0.0.0/tcp/7800.";
    EXTERNAL_PRIVATE "external-private" "The advertised address is not public."
        "Give the address at which other nodes can reach this machine.";
    NAT "nat" "The machine has only a private network address."
        "Forward or open the node's port for faster transfers; it also works without. If the outside number \
         differs, advertise it: --external /ip4/PUBLIC/tcp/PORT. `ganglion status` shows how peers reach the node.";
    HIDDEN "hidden" "Peers cannot connect to the node, and it has no relay."
        "Forward or open the node's port, or enable relaying on a public node of the subnet.";
    PEERS_UNREACHABLE "peers-unreachable" "The node cannot connect to validators whose tasks it should answer."
        "If `ganglion status` lists them as missing, they are offline. Otherwise open or forward this node's port, \
         and allow its outbound connections.";
    PORT_TAKEN "port-taken"
        "Another process listens on one of this node's addresses, or two settings use the same port."
        "Stop the process that listens there, or set another address with --listen.";
    ADDRESS_FOREIGN "address-foreign" "The listen address does not belong to this machine."
        "Use an address of this machine (`ip address`) or 0.0.0.0; set the advertised address with --external.";
    PORT_FORBIDDEN "port-forbidden" "This user is not permitted to listen on that port."
        "Use port 1024 or higher, or grant this user permission to bind the port.";
    NO_BOOTNODES "no-bootnodes" "The node has no bootnodes and no known peers."
        "Add a running node: --bootnode /ip4/ADDRESS/tcp/PORT/p2p/PEER. `ganglion status` on that node shows its \
         address.";
    BOOTNODE_UNREACHABLE "bootnode-unreachable" "A bootnode does not respond."
        "Check that it is running and accepts remote connections, its host name and port, and any firewalls in \
         between.";
    BOOTNODE_OTHER_SUBNET "bootnode-other-subnet" "A bootnode or peer runs another subnet or protocol version."
        "Compare the ids that `ganglion subnet show` prints on both machines. If this node's manifest is the wrong one, \
         set up a new node with `ganglion join`; otherwise correct its bootnodes.";
    SUBNET_HALTED "subnet-halted" "The subnet certifies no epochs."
        "Ask the operators of the missing validators to start their nodes; `ganglion status` names them.";
    NOTICE "notice" "The node reports a condition that needs its operator."
        "Follow the notice's text; `ganglion status` lists all notices.";
    BOOTNODE_STRANGER "bootnode-stranger" "A different peer responds at a bootnode's address."
        "Ask its operator for the full address, including /p2p/ and the peer id: the node there has a different \
         key or subnet.";
}
