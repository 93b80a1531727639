# Print an optspec for argparse to handle cmd's options that are independent of any subcommand.
function __fish_ganglion_global_optspecs
    string join \n home= json v/verbose q/quiet h/help V/version
end

function __fish_ganglion_needs_command
    # Figure out if the current invocation already has a command.
    set -l cmd (commandline -opc)
    set -e cmd[1]
    argparse -s (__fish_ganglion_global_optspecs) -- $cmd 2>/dev/null
    or return
    if set -q argv[1]
        # Also print the command, so this can be used to figure out what it is.
        echo $argv[1]
        return 1
    end
    return 0
end

function __fish_ganglion_using_subcommand
    set -l cmd (__fish_ganglion_needs_command)
    test -z "$cmd"
    and return 1
    contains -- $cmd[1] $argv
end

complete -c ganglion -n "__fish_ganglion_needs_command" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_needs_command" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_needs_command" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_needs_command" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_needs_command" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_needs_command" -s V -l version -d 'Print version'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "new" -d 'Create a subnet project: a validator, a miner and a testnet file'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "keys" -d 'Create, import and list hotkeys and coldkeys'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "subnet" -d 'Create and check manifests; show and revise a subnet\'s parameters'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "join" -d 'Join a subnet by its invitation, and mine, validate or observe'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "package" -d 'Read the subnet\'s code, and allow a node to run it'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "model" -d 'Download the subnet\'s language model'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "init" -d 'Create a node\'s data directory'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "run" -d 'Run a node'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "service" -d 'Run a node as a systemd service'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "testnet" -d 'Run and control a complete subnet on this machine'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "register" -d 'Register a hotkey, paying with proof of work or from a balance'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "submit" -d 'Enter a model or a program into a competition'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "submission" -d 'Show a submission\'s status, or download it'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "record" -d 'Publish, delete and list participants\' records'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "set-weights" -d 'Give a validator the weight vector that it publishes'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "subtensor" -d 'Serve the subnet to Bittensor\'s clients, as a chain would'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "deregister" -d 'Deregister a hotkey and release its uid'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "serve" -d 'Change a hotkey\'s role, or renew a validator\'s task-seed chain'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "rotate" -d 'Replace the hotkey of a uid'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "link" -d 'Let a node\'s key act for the hotkey of a Bittensor wallet'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "wallet" -d 'Show a coldkey\'s balance, stake and pending amounts'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "stake" -d 'Stake a coldkey\'s balance on one of its validators'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "unstake" -d 'Return stake to its coldkey\'s balance'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "transfer" -d 'Transfer balance to another coldkey'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "delegate" -d 'Delegate stake to a validator'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "undelegate" -d 'Withdraw delegated stake'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "take" -d 'Set a validator\'s commission on delegated stake'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "restake" -d 'Stake a validator\'s pay automatically'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "admit" -d 'Approve the admission of a validator'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "operation" -d 'Show whether a signed operation took effect'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "task" -d 'Send tasks to the subnet\'s miners'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "chat" -d 'Chat with a subnet\'s model'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "api-key" -d 'Create, list and revoke the API keys of a node\'s gateway'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "gateway" -d 'Authorise, revoke and list the gateways that miners serve'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "receipt" -d 'Verify a miner\'s receipt for a gateway\'s response'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "status" -d 'Show the state of a node and its subnet'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "rounds" -d 'Show a node\'s recent task rounds, and why it lost score'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "metagraph" -d 'Show all participants and their rewards in the last epoch'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "leaderboard" -d 'Show the leader, its challengers and the queue of submissions'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "epoch" -d 'List, explain, prove and replay certified epochs'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "anchor" -d 'Inspect and manage the anchoring of epochs to other chains'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "registry" -d 'Show the participants registered on an external chain'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "verify" -d 'Verify a proof offline, without a node or keys'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "snapshot" -d 'List, export and import state snapshots'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "db" -d 'Inspect, verify, export and import a node\'s data'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "recover" -d 'Diagnose and repair a node\'s data'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "doctor" -d 'Diagnose node problems and suggest fixes'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "explain" -d 'Explain an error code and how to fix the error'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "peers" -d 'List a node\'s peers'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "seats" -d 'Show the validators\' seats, heartbeats and admission'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "earnings" -d 'Total a period\'s pay by coldkey, and divide a sponsor\'s prize'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "weights" -d 'Show the weights that counted in an epoch'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "config" -d 'Show a node\'s configuration'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "yuma" -d 'Run and check test vectors of Yuma Consensus'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "worker" -d 'Test a model before it mines, or run a built-in worker'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "reference" -d 'Print a generated reference page'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "completions" -d 'Print a shell completion script'
complete -c ganglion -n "__fish_ganglion_needs_command" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand new" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand new" -l competition -d 'Create a competition: miners submit a program or model, and the best one is paid'
complete -c ganglion -n "__fish_ganglion_using_subcommand new" -l episodes -d 'Create a competition whose submissions act step by step, in a simulator or with tools'
complete -c ganglion -n "__fish_ganglion_using_subcommand new" -l bittensor -d 'Create a Bittensor subnet, whose neurons run on a testnet without a chain'
complete -c ganglion -n "__fish_ganglion_using_subcommand new" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand new" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand new" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand new" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -f -a "new" -d 'Create a key from a new recovery phrase'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -f -a "import" -d 'Create a key file from a phrase, a secret seed or a development account'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -f -a "show" -d 'Show a key\'s address, public key and peer id'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -f -a "list" -d 'List all keys'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -f -a "seed-tail" -d 'Print the tail of a validator\'s task-seed chain, for the manifest or for registering'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -f -a "export" -d 'Print a key\'s secret seed, to back it up or to use it as an ed25519 key in Substrate\'s tools'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -f -a "history" -d 'Move a hotkey\'s signing history (slashing-protection data) to another machine'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and not __fish_seen_subcommand_from new import show list seed-tail export history help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -l role -d 'Kind of key' -r -f -a "hotkey\t'Signs messages on a running node'
coldkey\t'Owns stake and balance; keep it off the node'"
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -l name -d 'Name of the key: the file is HOME/keys/{hotkeys,coldkeys}/NAME.json' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -l words -d 'Number of words in the phrase, 12 or 24' -r -f -a "12\t''
24\t''"
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -l force -d 'Replace an existing key of that name'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -l no-password -d 'Store the key unencrypted'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from new" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l role -d 'Kind of key' -r -f -a "hotkey\t'Signs messages on a running node'
coldkey\t'Owns stake and balance; keep it off the node'"
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l name -d 'Name of the key: the file is HOME/keys/{hotkeys,coldkeys}/NAME.json' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l mnemonic-file -d 'File with a phrase or a 0x seed, optionally followed by //hard//steps and ///passphrase; - for standard input' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l uri -d 'Account of the public development phrase, such as //Alice' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l force -d 'Replace an existing key of that name'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l no-password -d 'Store the key unencrypted'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l dev -d 'Allow a development account, whose secret is public'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from import" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from show" -l role -d 'Kind of key, if a hotkey and a coldkey share the name [default: all]' -r -f -a "hotkey\t'Signs messages on a running node'
coldkey\t'Owns stake and balance; keep it off the node'"
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from show" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from show" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from show" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from list" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from list" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from list" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from seed-tail" -l index -d 'Index of the task-seed chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from seed-tail" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from seed-tail" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from seed-tail" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from seed-tail" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from seed-tail" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from seed-tail" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from export" -l role -d 'Kind of key' -r -f -a "hotkey\t'Signs messages on a running node'
coldkey\t'Owns stake and balance; keep it off the node'"
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from export" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from export" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from export" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from export" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from export" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from export" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from history" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from history" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from history" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from history" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from history" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from history" -f -a "export" -d 'Export a stopped node\'s signing history, and disable signing on that node'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from history" -f -a "import" -d 'Import a signing history; the node signs nothing at or below its watermark'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from history" -f -a "reinstate" -d 'Re-enable signing on a node whose history was exported'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from history" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from help" -f -a "new" -d 'Create a key from a new recovery phrase'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from help" -f -a "import" -d 'Create a key file from a phrase, a secret seed or a development account'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from help" -f -a "show" -d 'Show a key\'s address, public key and peer id'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from help" -f -a "list" -d 'List all keys'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from help" -f -a "seed-tail" -d 'Print the tail of a validator\'s task-seed chain, for the manifest or for registering'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from help" -f -a "export" -d 'Print a key\'s secret seed, to back it up or to use it as an ed25519 key in Substrate\'s tools'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from help" -f -a "history" -d 'Move a hotkey\'s signing history (slashing-protection data) to another machine'
complete -c ganglion -n "__fish_ganglion_using_subcommand keys; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "new" -d 'Write a manifest with every setting and its description'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "show" -d 'Check a manifest and show its schedule, stake and rules'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "id" -d 'Print the subnet id of a manifest'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "invite" -d 'Print the line with which others join a running subnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "entry" -d 'Print one participant\'s table for a manifest'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "parameters" -d 'Show a running subnet\'s parameters and who can change each'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "revise" -d 'Propose new parameters for a running subnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "revisions" -d 'Show pending revisions and the stake that has approved them'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "approve" -d 'Approve a revision for a member of the committee'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "withdraw" -d 'Withdraw a revision with the key that proposed it'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "relaunch" -d 'Write the manifest of a halted subnet\'s successor'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "verify-successor" -d 'Check a successor\'s manifest against this node\'s copy of the parent'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "switch" -d 'Move a node from a halted subnet to its successor, and run it'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and not __fish_seen_subcommand_from new show id invite entry parameters revise revisions approve withdraw relaunch verify-successor switch help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l name -d 'Name of the subnet' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l out -d 'Output file; - for standard output [default: NAME.toml]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l genesis-in -d 'Time from now to the first epoch' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l genesis-time -d 'When the first epoch begins, such as 2026-01-31T12:00:00Z' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l epoch-length -d 'Time from one epoch close to the next, 2s to 24h' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l participants -d 'File with `[[validator]]`, `[[miner]]` and `[[account]]` tables, as `subnet entry` prints them; may be given more than once' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l owner -d 'Coldkey that receives the owner\'s share of the emission: an address, or the name of a local key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l task -d 'The task type: a built-in one, or any name of a-z, 0-9 and -' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l scorer -d 'How answers are scored [default: TASK-scorer; TASK-fidelity for chat and embeddings]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l liquid-alpha-consensus-mode -d 'Which consensus liquid alpha uses: current, previous or auto. Without this flag it is current and cannot be revised' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l least-stake -d 'Let miners serve only validators with this share of the stake, such as 0.02, and their gateways. Without it, a miner can pass its tasks to the others' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l package -d 'Project with a ganglion.toml, whose code and description every node fetches' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l rules -d 'Version of the ledger\'s rules. Release 0.2.0 knows only 1 [default: 1, with --public 2]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l notice -d 'Time from a revision\'s approval to its effect [with --public: 2d]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l voting -d 'Time to vote on a revision; needs --rules 2 [with --public: 7d]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l unbonding -d 'Time for which withdrawn stake stays locked [with --public: 2d]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l immunity -d 'Time for which a newcomer is protected from replacement [with --public: 12h]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l absence -d 'Time without a heartbeat after which a validator loses its seat; 0s is never [with --public: 6h]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l batch-size -d 'Tasks that one validator sends to every miner in a round [default: 64, or the pack\'s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l max-input-bytes -d 'Largest input of one task, such as 200000, 500KB or 5MiB [default: 64KiB]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l max-output-bytes -d 'Largest answer to one task [default: 64KiB]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l param -d 'A task parameter for the workers: a string, integer, boolean, TOML array or table; repeatable' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l answer-time -d 'Time for a miner to answer all tasks of all validators [default: 3s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l scoring-time -d 'Time for a validator to score all answers [default: 1s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l margin -d 'How far a challenger\'s weight must exceed the leader\'s; implies --leader [default: 0.02]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l hold -d 'Epochs for which it must do so, or with --external-weights evaluations; implies --leader [default: 48, or 3]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l burn -d 'Share of the miners\' pay to destroy, such as 0.25' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l burn-uid -d 'Uid that validators weigh in order to burn, such as the owner\'s' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l time-limit -d 'Time for one submission to load and to answer all tasks of a round [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l load-time -d 'Separate time for a submission to load; needs --rules 2' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l max-steps -d 'Make each task an episode of at most this many actions; needs --rules 2' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l environment-time -d 'The environment\'s time for one submission\'s episodes in a round' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l max-submission-bytes -d 'Largest packed submission [default: 256MiB]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l cores -d 'Cores that a submission sees and can use, or 0 for all; needs --rules 2 [then by default: 1]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l emission -d 'Units paid out per epoch [default: so that miners need 90 days to earn a third of the stake]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l halving-epochs -d 'Halve the emission every so many epochs' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l absence-epochs -d 'Epochs without a heartbeat after which a validator loses its seat; 0 is never' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l registry-netuid -d 'Take participants and stake from this subnet of a subtensor chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l registry-genesis -d 'Hash of that chain\'s block 0' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l registry-every -d 'Blocks between two readings of the registry' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l force -d 'Replace an existing file'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l marking -d 'Add cross-marking, in which validators check each other\'s scores. Its factors are only published until you set enforce = true'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l public -d 'Use the defaults for a real launch: --rules 2, --least-stake 0.02, and the durations below'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l leader -d 'Pay only the best miner, until a challenger beats it by a margin for long enough'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l external-weights -d 'Have validators\' own programs set the weights, in place of rounds'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l links -d 'Let nodes act for the sr25519 hotkeys of Bittensor wallets'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l competition -d 'Have miners submit a file that validators run in a sandbox; implies --leader'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l keep-loaded -d 'Let submissions stay loaded between rounds'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l no-entry-limit -d 'Let a new validator receive a third or more of the committee\'s stake'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l approval -d 'Admit new validators only if over 2/3 of the committee\'s stake approves'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from new" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from show" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from show" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from show" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from show" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from show" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from show" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from show" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from id" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from id" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from id" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from id" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from id" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -l address -d 'Where others dial this node (HOST:PORT), or any node (a multiaddr with /p2p/); can be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -l checkpoint -d 'Cut for newcomers to trust, no later than the peers\' newest snapshot' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -l no-checkpoint -d 'Leave the checkpoint out: newcomers verify every certificate since genesis'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from invite" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -l role -d 'Role of the participant' -r -f -a "validator\t'Creates tasks, scores answers and votes'
miner\t'Runs a model'"
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -l hotkey -d 'Name of its hotkey, or path of the file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -l coldkey -d 'Its coldkey: an ed25519 address (Bittensor wallets are sr25519), or the name or path of a key file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -l stake -d 'Stake of a validator, in units' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -l index -d 'Index of the hotkey\'s task-seed chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -l force -d 'Accept the address of a local hotkey as the coldkey'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from entry" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -l changed -d 'Show only parameters that have changed since genesis'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from parameters" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l params -d 'Replace all task params with the contents of this TOML file' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l param -d 'Set one task param, such as model=org/name or limits.tokens=256; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l unset-param -d 'Remove one task param; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l package -d 'Upgrade the subnet\'s package to this project, a directory with a ganglion.toml' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l effective -d 'Epoch in which the changes take effect [default: the earliest allowed]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l hotkey -d 'Node key that signs instead of a coldkey, in a subnet that follows a chain under rules = 2' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revise" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revisions" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revisions" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revisions" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revisions" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revisions" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revisions" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revisions" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revisions" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from revisions" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l hotkey -d 'Node key that signs instead of a coldkey, in a subnet that follows a chain under rules = 2' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from approve" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l hotkey -d 'Node key that signs instead of a coldkey, in a subnet that follows a chain under rules = 2' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from withdraw" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -l without -d 'A validator that is gone: its uid, its hotkey\'s address, or a local key name; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -l out -d 'Output file' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -l genesis-time -d 'When the first epoch may begin [default: as soon as enough validators have moved]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -l force -d 'Write it even if the subnet does not look halted, or no validator is named'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from relaunch" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from verify-successor" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from verify-successor" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from verify-successor" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from verify-successor" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from verify-successor" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from verify-successor" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from verify-successor" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -l no-run -d 'Move a stopped node without running it'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -l force -d 'Move even if the parent does not look halted'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -l unverified -d 'Move even if this node\'s last cut is not the one that the successor continues'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from switch" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "new" -d 'Write a manifest with every setting and its description'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "show" -d 'Check a manifest and show its schedule, stake and rules'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "id" -d 'Print the subnet id of a manifest'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "invite" -d 'Print the line with which others join a running subnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "entry" -d 'Print one participant\'s table for a manifest'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "parameters" -d 'Show a running subnet\'s parameters and who can change each'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "revise" -d 'Propose new parameters for a running subnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "revisions" -d 'Show pending revisions and the stake that has approved them'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "approve" -d 'Approve a revision for a member of the committee'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "withdraw" -d 'Withdraw a revision with the key that proposed it'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "relaunch" -d 'Write the manifest of a halted subnet\'s successor'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "verify-successor" -d 'Check a successor\'s manifest against this node\'s copy of the parent'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "switch" -d 'Move a node from a halted subnet to its successor, and run it'
complete -c ganglion -n "__fish_ganglion_using_subcommand subnet; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l stake -d 'Wait until the coldkey has funds, then raise its stake on this validator to UNITS' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l submit -d 'Enter this file or directory into the subnet\'s competition' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l name -d 'Display name to publish, at most 64 bytes' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l coldkey -d 'Coldkey that receives the rewards: an address, or the name of a local key [default: the local coldkey, created if there is none]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l allow-code -d 'Run the subnet\'s code without asking: the package with this digest, or `all` versions of it [default: `$GANGLION_ALLOW_CODE`]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l max-price -d 'Maximum price, in units [default: 1.5 times the current price]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l threads -d 'Threads for the proof of work [default: all cores]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l node -d 'Name of the node; its data is stored in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l manifest -d 'The subnet\'s manifest [default: subnet.toml in the data directory]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l hotkey -d 'Name of the hotkey, or path of its file [default: default]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l password-file -d 'File with the hotkey\'s password in its first line' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l listen -d 'Multiaddr to listen on; may be repeated [default: /ip4/127.0.0.1/tcp/7800]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l external -d 'Multiaddr to advertise to peers; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l nat -d 'Whether peers can dial this node: auto, behind or none [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l relay -d 'Whether to relay connections for peers behind NAT: auto, on or off [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l bootnode -d 'Multiaddr with /p2p/PEER of a bootstrap node; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l api -d 'Where to serve the HTTP API and /metrics [default: 127.0.0.1:7880]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l log-level -d 'Log filter, such as `debug` or `ganglion_p2p=trace` [default: info]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l log-format -d 'Log format: pretty or json [default: pretty]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l worker -d 'Built-in worker [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l worker-command -d 'Program to run as the worker, such as \'python3 miner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l worker-startup-timeout -d 'How long the worker may take to load its model [default: 15m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l worker-url -d 'A running model server to use as the worker, such as `http://127.0.0.1:8080`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l worker-api-key-file -d 'File with that server\'s API key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l worker-model -d 'The model to request from that server [default: the subnet\'s, or its only one]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l worker-concurrency -d 'Requests that this server works on at once [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l call-time-limit -d 'Longest time for a user\'s call [default: 10m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l gateway -d 'Where to serve only the OpenAI routes, for exposure to others' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l gateway-queue-time -d 'How long a call waits for a miner that is not busy [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l gateway-stall-timeout -d 'How long a miner may take for each token [default: 1m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l api-host -d 'Host name under which the whole API may be called; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l cors-origin -d 'Origin of a web page that may call the OpenAI routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l audit-gateway -d 'Gateway through which a validator also sends probes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l audit-token-file -d 'File with the secret that a validator shares with its audit gateways' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l explorer -d 'Where to serve only the explorer, for a reverse proxy' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l explorer-host -d 'Host name under which the explorer is published; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l explorer-playground -d 'Whether the published explorer has a playground: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l max-connections -d 'Maximum number of peer connections [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l metrics-uids -d 'Maximum number of uids with per-uid metrics [default: 256]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l checkpoint -d 'Trusted cut for joining from a peer\'s snapshot' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l archive -d 'Whether to keep the items of every epoch: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l history-epochs -d 'Epochs whose results are kept: auto, all or a number [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l snapshot-every -d 'Epochs between state snapshots; 0 disables them [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l package-worker -d 'Run this program of the subnet\'s package as the worker: validator or miner' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l confine-packages -d 'Whether to confine also packages that do not declare it [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l package-path -d 'File or directory that a confined package may use; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l runner-command -d 'Program that loads a submission in a competition, such as \'python3 runner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l runner-path -d 'File or directory that the runner may read; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l sandbox-command -d 'Your own sandbox, to which the runner\'s command is appended [default: bubblewrap]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l host-leader -d 'Whether to answer tasks with the leading submission: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l submission-quota -d 'Disk space for other miners\' submissions, such as 200GiB [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l gateway-host -d 'Host name that opens only the gateway\'s routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l audit-calls -d 'Whether users\' calls are sampled to judge miners [default: true]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l require-checkpoint -d 'Whether skipping epochs after a long absence needs a checkpoint [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l metrics -d 'Address of a listener for metrics and health alone, such as 0.0.0.0:9780' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l mine -d 'Mine, with the subnet\'s own miner unless another worker is set'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l validate -d 'Validate, with the subnet\'s own validator unless another worker is set'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l no-password -d 'Store a new coldkey unencrypted'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -s y -l yes -d 'Register without asking; this does not allow any code to run'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l burn -d 'Pay for the registration from the coldkey\'s balance instead of doing proof of work'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l skip-self-test -d 'Register even if the model server fails `ganglion worker self-test --quick`'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l once -d 'Apply --stake and --submit only when they have changed, for a command that runs at every start'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l no-run -d 'Create the keys and the node, and do not start it'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand join" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -f -a "show" -d 'Show the subnet\'s package and its pending upgrades'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -f -a "download" -d 'Download a package to read it. Nothing in it is run'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -f -a "allow" -d 'Let a node install and run a package'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -f -a "withdraw" -d 'Withdraw the consent to a package, and stop its code'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -f -a "pack" -d 'Show what a project\'s package contains, and its digest'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -f -a "check" -d 'Install a project\'s package as a new node would, and try its programs'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and not __fish_seen_subcommand_from show download allow withdraw pack check help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from show" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from show" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from show" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from show" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from show" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from show" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from show" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -s o -l output -l out -d 'Directory to create [default: package-DIGEST, shortened]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from download" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from allow" -l node -d 'Name of the node' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from allow" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from allow" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from allow" -l all -d 'Allow the package in force and every upgrade'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from allow" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from allow" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from allow" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from allow" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from withdraw" -l node -d 'Name of the node' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from withdraw" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from withdraw" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from withdraw" -l all -d 'Withdraw every consent, including that to the package in force'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from withdraw" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from withdraw" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from withdraw" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from withdraw" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from pack" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from pack" -l save -d 'Store the archive in HOME/packages, where this machine\'s nodes find it'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from pack" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from pack" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from pack" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from pack" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from check" -l manifest -d 'Take the task, its parameters and its schedule from a manifest' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from check" -l testnet -d 'Take them from a testnet file [default: DIR/testnet.toml, if it exists]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from check" -l rounds -d 'Rounds to play' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from check" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from check" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from check" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from check" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from check" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from help" -f -a "show" -d 'Show the subnet\'s package and its pending upgrades'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from help" -f -a "download" -d 'Download a package to read it. Nothing in it is run'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from help" -f -a "allow" -d 'Let a node install and run a package'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from help" -f -a "withdraw" -d 'Withdraw the consent to a package, and stop its code'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from help" -f -a "pack" -d 'Show what a project\'s package contains, and its digest'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from help" -f -a "check" -d 'Install a project\'s package as a new node would, and try its programs'
complete -c ganglion -n "__fish_ganglion_using_subcommand package; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and not __fish_seen_subcommand_from download help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and not __fish_seen_subcommand_from download help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and not __fish_seen_subcommand_from download help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and not __fish_seen_subcommand_from download help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and not __fish_seen_subcommand_from download help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and not __fish_seen_subcommand_from download help" -f -a "download" -d 'Download the model\'s file, check its digest, and print how to serve it'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and not __fish_seen_subcommand_from download help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -l dir -d 'Directory for the file [default: HOME/models/DIGEST]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -l url -d 'Download the same file from here instead' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -l ollama -d 'Write and print a Modelfile for Ollama, instead of the command for llama-server'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from download" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from help" -f -a "download" -d 'Download the model\'s file, check its digest, and print how to serve it'
complete -c ganglion -n "__fish_ganglion_using_subcommand model; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l role -d 'Role that the hotkey is going to register in; the worker starts in it [default: miner]' -r -f -a "miner\t'Runs a model and answers tasks'
validator\t'Creates tasks, scores answers and sets weights; votes if it has stake'"
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l node -d 'Name of the node; its data is stored in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l manifest -d 'The subnet\'s manifest [default: subnet.toml in the data directory]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l hotkey -d 'Name of the hotkey, or path of its file [default: default]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l password-file -d 'File with the hotkey\'s password in its first line' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l listen -d 'Multiaddr to listen on; may be repeated [default: /ip4/127.0.0.1/tcp/7800]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l external -d 'Multiaddr to advertise to peers; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l nat -d 'Whether peers can dial this node: auto, behind or none [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l relay -d 'Whether to relay connections for peers behind NAT: auto, on or off [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l bootnode -d 'Multiaddr with /p2p/PEER of a bootstrap node; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l api -d 'Where to serve the HTTP API and /metrics [default: 127.0.0.1:7880]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l log-level -d 'Log filter, such as `debug` or `ganglion_p2p=trace` [default: info]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l log-format -d 'Log format: pretty or json [default: pretty]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l worker -d 'Built-in worker [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l worker-command -d 'Program to run as the worker, such as \'python3 miner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l worker-startup-timeout -d 'How long the worker may take to load its model [default: 15m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l worker-url -d 'A running model server to use as the worker, such as `http://127.0.0.1:8080`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l worker-api-key-file -d 'File with that server\'s API key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l worker-model -d 'The model to request from that server [default: the subnet\'s, or its only one]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l worker-concurrency -d 'Requests that this server works on at once [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l call-time-limit -d 'Longest time for a user\'s call [default: 10m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l gateway -d 'Where to serve only the OpenAI routes, for exposure to others' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l gateway-queue-time -d 'How long a call waits for a miner that is not busy [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l gateway-stall-timeout -d 'How long a miner may take for each token [default: 1m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l api-host -d 'Host name under which the whole API may be called; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l cors-origin -d 'Origin of a web page that may call the OpenAI routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l audit-gateway -d 'Gateway through which a validator also sends probes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l audit-token-file -d 'File with the secret that a validator shares with its audit gateways' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l explorer -d 'Where to serve only the explorer, for a reverse proxy' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l explorer-host -d 'Host name under which the explorer is published; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l explorer-playground -d 'Whether the published explorer has a playground: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l max-connections -d 'Maximum number of peer connections [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l metrics-uids -d 'Maximum number of uids with per-uid metrics [default: 256]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l checkpoint -d 'Trusted cut for joining from a peer\'s snapshot' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l archive -d 'Whether to keep the items of every epoch: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l history-epochs -d 'Epochs whose results are kept: auto, all or a number [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l snapshot-every -d 'Epochs between state snapshots; 0 disables them [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l package-worker -d 'Run this program of the subnet\'s package as the worker: validator or miner' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l confine-packages -d 'Whether to confine also packages that do not declare it [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l package-path -d 'File or directory that a confined package may use; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l runner-command -d 'Program that loads a submission in a competition, such as \'python3 runner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l runner-path -d 'File or directory that the runner may read; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l sandbox-command -d 'Your own sandbox, to which the runner\'s command is appended [default: bubblewrap]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l host-leader -d 'Whether to answer tasks with the leading submission: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l submission-quota -d 'Disk space for other miners\' submissions, such as 200GiB [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l gateway-host -d 'Host name that opens only the gateway\'s routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l audit-calls -d 'Whether users\' calls are sampled to judge miners [default: true]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l require-checkpoint -d 'Whether skipping epochs after a long absence needs a checkpoint [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l metrics -d 'Address of a listener for metrics and health alone, such as 0.0.0.0:9780' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l force -d 'Replace node.toml and the manifest of an existing directory; its store is kept'
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand init" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l allow-code -d 'Record the consent to run the subnet\'s package with this digest, or `all` versions of it [default: `$GANGLION_ALLOW_CODE`]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l behaviour -d 'Misbehave deliberately (testnet nodes only)' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l node -d 'Name of the node; its data is stored in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l manifest -d 'The subnet\'s manifest [default: subnet.toml in the data directory]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l hotkey -d 'Name of the hotkey, or path of its file [default: default]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l password-file -d 'File with the hotkey\'s password in its first line' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l listen -d 'Multiaddr to listen on; may be repeated [default: /ip4/127.0.0.1/tcp/7800]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l external -d 'Multiaddr to advertise to peers; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l nat -d 'Whether peers can dial this node: auto, behind or none [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l relay -d 'Whether to relay connections for peers behind NAT: auto, on or off [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l bootnode -d 'Multiaddr with /p2p/PEER of a bootstrap node; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l api -d 'Where to serve the HTTP API and /metrics [default: 127.0.0.1:7880]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l log-level -d 'Log filter, such as `debug` or `ganglion_p2p=trace` [default: info]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l log-format -d 'Log format: pretty or json [default: pretty]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l worker -d 'Built-in worker [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l worker-command -d 'Program to run as the worker, such as \'python3 miner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l worker-startup-timeout -d 'How long the worker may take to load its model [default: 15m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l worker-url -d 'A running model server to use as the worker, such as `http://127.0.0.1:8080`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l worker-api-key-file -d 'File with that server\'s API key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l worker-model -d 'The model to request from that server [default: the subnet\'s, or its only one]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l worker-concurrency -d 'Requests that this server works on at once [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l call-time-limit -d 'Longest time for a user\'s call [default: 10m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l gateway -d 'Where to serve only the OpenAI routes, for exposure to others' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l gateway-queue-time -d 'How long a call waits for a miner that is not busy [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l gateway-stall-timeout -d 'How long a miner may take for each token [default: 1m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l api-host -d 'Host name under which the whole API may be called; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l cors-origin -d 'Origin of a web page that may call the OpenAI routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l audit-gateway -d 'Gateway through which a validator also sends probes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l audit-token-file -d 'File with the secret that a validator shares with its audit gateways' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l explorer -d 'Where to serve only the explorer, for a reverse proxy' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l explorer-host -d 'Host name under which the explorer is published; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l explorer-playground -d 'Whether the published explorer has a playground: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l max-connections -d 'Maximum number of peer connections [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l metrics-uids -d 'Maximum number of uids with per-uid metrics [default: 256]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l checkpoint -d 'Trusted cut for joining from a peer\'s snapshot' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l archive -d 'Whether to keep the items of every epoch: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l history-epochs -d 'Epochs whose results are kept: auto, all or a number [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l snapshot-every -d 'Epochs between state snapshots; 0 disables them [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l package-worker -d 'Run this program of the subnet\'s package as the worker: validator or miner' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l confine-packages -d 'Whether to confine also packages that do not declare it [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l package-path -d 'File or directory that a confined package may use; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l runner-command -d 'Program that loads a submission in a competition, such as \'python3 runner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l runner-path -d 'File or directory that the runner may read; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l sandbox-command -d 'Your own sandbox, to which the runner\'s command is appended [default: bubblewrap]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l host-leader -d 'Whether to answer tasks with the leading submission: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l submission-quota -d 'Disk space for other miners\' submissions, such as 200GiB [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l gateway-host -d 'Host name that opens only the gateway\'s routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l audit-calls -d 'Whether users\' calls are sampled to judge miners [default: true]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l require-checkpoint -d 'Whether skipping epochs after a long absence needs a checkpoint [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l metrics -d 'Address of a listener for metrics and health alone, such as 0.0.0.0:9780' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l init -d 'Create the data directory if it is missing, for example on a new container volume'
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l exit-with-stdin -d 'Stop when standard input ends, as a child process of a test network does'
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand run" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and not __fish_seen_subcommand_from install uninstall help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and not __fish_seen_subcommand_from install uninstall help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and not __fish_seen_subcommand_from install uninstall help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and not __fish_seen_subcommand_from install uninstall help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and not __fish_seen_subcommand_from install uninstall help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and not __fish_seen_subcommand_from install uninstall help" -f -a "install" -d 'Turn a stopped node into a service that starts now and at every boot'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and not __fish_seen_subcommand_from install uninstall help" -f -a "uninstall" -d 'Stop and remove a node\'s service; its data and keys stay'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and not __fish_seen_subcommand_from install uninstall help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -l name -d 'The service is called ganglion-NAME [default: the node\'s name]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -l env -d 'Further variable of this shell that the service gets, through a private file; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -l password-file -d 'File with the hotkey\'s password [default: the node\'s setting, or a prompt]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -l print -d 'Print the unit, and change nothing'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from install" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from uninstall" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from uninstall" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from uninstall" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from uninstall" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from uninstall" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from uninstall" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from uninstall" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from help" -f -a "install" -d 'Turn a stopped node into a service that starts now and at every boot'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from help" -f -a "uninstall" -d 'Stop and remove a node\'s service; its data and keys stay'
complete -c ganglion -n "__fish_ganglion_using_subcommand service; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "up" -d 'Start a subnet of real nodes and show its progress until Ctrl-C'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "status" -d 'Show the status of a running testnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "stop" -d 'Stop a node'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "start" -d 'Start a stopped node again'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "add-miner" -d 'Add a miner with a model of your own, registered while the subnet runs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "load" -d 'Keep a running testnet busy with random operations, signed with its own keys'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "logs" -d 'Show the log of a node or its neuron, or of all'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "down" -d 'Stop a running testnet from another terminal'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "export" -d 'Write a testnet as manifests for Docker Compose or Kubernetes'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "keys" -d 'Generate a manifest, keys and addresses for a testnet that other tools start'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and not __fish_seen_subcommand_from up status stop start add-miner load logs down export keys help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -l validators -d 'Number of validators [default: 4]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -l miners -d 'Number of miners; the five built-in models are assigned in rotation [default: 5]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -l epoch-length -d 'Time from one epoch to the next, 2s to 24h; replaces the file\'s times [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -l epochs -d 'Stop after N certified epochs, with a verdict [default: as many as the file\'s load needs, else none]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -l genesis-in -d 'Time from the start of the nodes to the first epoch [default: as long as the workers need, 15s or more]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -l dir -d 'Directory of the testnet' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -l learner -d 'Add a miner that starts weak and learns from its rewards'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from up" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from status" -l dir -d 'Directory of the testnet' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from status" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from status" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from status" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from status" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from stop" -l dir -d 'Directory of the testnet' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from stop" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from stop" -l kill -d 'Kill it at once, as a crash would'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from stop" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from stop" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from stop" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from stop" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from start" -l dir -d 'Directory of the testnet' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from start" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from start" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from start" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from start" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from start" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from add-miner" -l command -d 'The program and its arguments, quoted as for a shell' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from add-miner" -l name -d 'Name of the miner [default: added-1, added-2, ...]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from add-miner" -l dir -d 'Directory of the testnet' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from add-miner" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from add-miner" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from add-miner" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from add-miner" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from add-miner" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from load" -l operations -d 'Operations in each epoch' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from load" -l epochs -d 'Number of epochs' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from load" -l seed -d 'Seed for the random operations' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from load" -l dir -d 'Directory of the testnet' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from load" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from load" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from load" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from load" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from load" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -l process -d 'Show only the output of the node\'s process with this name' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -l lines -d 'Number of most recent lines to show' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -l dir -d 'Directory of the testnet' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -l neuron -d 'Show the output of the node\'s Bittensor neuron and its other processes instead'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -s f -l follow -d 'Keep printing new lines until Ctrl-C; with --json, one object per line'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from logs" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from down" -l dir -d 'Directory of the testnet' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from down" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from down" -l purge -d 'Remove its keys, logs and data too'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from down" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from down" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from down" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from down" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -l compose -d 'Write a Compose project into this new directory' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -l kubernetes -d 'Write Kubernetes manifests into this new directory' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -l image -d 'Name of the image to build; its tag is the start of the subnet id' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -l base-image -d 'Debian or Ubuntu image with Python to build on [default: the official Python image]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -l genesis-in -d 'Time from now to the first epoch; nodes may also start later' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from export" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -l out -d 'Output directory; must be new' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -l validators -d 'Number of validators [default: 4]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -l miners -d 'Number of miners [default: 5]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -l epoch-length -d 'Time from one epoch to the next, 2s to 24h [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -l genesis-in -d 'Time from now to the first epoch; all validators should be running by then' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -l uid -d 'User that owns the hotkey files and runs the nodes [default: you, or 65532 for root]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from keys" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "up" -d 'Start a subnet of real nodes and show its progress until Ctrl-C'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "status" -d 'Show the status of a running testnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "stop" -d 'Stop a node'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "start" -d 'Start a stopped node again'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "add-miner" -d 'Add a miner with a model of your own, registered while the subnet runs'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "load" -d 'Keep a running testnet busy with random operations, signed with its own keys'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "logs" -d 'Show the log of a node or its neuron, or of all'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "down" -d 'Stop a running testnet from another terminal'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "export" -d 'Write a testnet as manifests for Docker Compose or Kubernetes'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "keys" -d 'Generate a manifest, keys and addresses for a testnet that other tools start'
complete -c ganglion -n "__fish_ganglion_using_subcommand testnet; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l hotkey -d 'Hotkey to register, which signs the work: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l coldkey -d 'Coldkey that owns the hotkey and receives its rewards: an address, or the name of a local key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l role -d 'Role of the hotkey' -r -f -a "miner\t'Runs a model and answers tasks'
validator\t'Creates tasks, scores answers and sets weights; votes if it has stake'"
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l seed-index -d 'Index of the validator\'s task-seed chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l max-price -d 'Maximum price, in units [default: 1.5 times the current price]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l threads -d 'Threads for the proof of work [default: all cores]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l hotkey-password-file -d 'File with the hotkey\'s password, if it differs from the coldkey\'s' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l burn -d 'Pay from the coldkey\'s balance instead of doing proof of work'
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -s y -l yes -d 'Do not ask before naming a coldkey that has no account yet'
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand register" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l hotkey -d 'Key file of the node\'s hotkey: a name or a path [default: the local key with its address]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l coldkey -d 'Coldkey that receives the rewards, if the hotkey has to be registered: an address or a name [default: the local coldkey named like the hotkey, or `default`, or the only one]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l threads -d 'Threads for the proof of work [default: all cores]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l give-up-lead -d 'Replace a leading submission: its lead and its pay end at once (needs rules = 2)'
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l dry-run -d 'Check the submission and show its files and cost, without sending or signing anything'
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l no-wait -d 'Return once the record is certified; the node must stay online until validators have fetched it'
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -s y -l yes -d 'Do not ask before naming a coldkey that has no account yet'
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand submit" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and not __fish_seen_subcommand_from status download help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and not __fish_seen_subcommand_from status download help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and not __fish_seen_subcommand_from status download help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and not __fish_seen_subcommand_from status download help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and not __fish_seen_subcommand_from status download help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and not __fish_seen_subcommand_from status download help" -f -a "status" -d 'Show a submission\'s place or verdict, and what each validator says of it'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and not __fish_seen_subcommand_from status download help" -f -a "download" -d 'Download a submission, by default the leader\'s, and verify it against the ledger'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and not __fish_seen_subcommand_from status download help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from status" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from status" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from status" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from status" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from status" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from status" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from status" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from status" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -s o -l output -l out -d 'Where to put it; must not exist' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -l timeout -d 'Give up if nothing arrives for this long' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from download" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from help" -f -a "status" -d 'Show a submission\'s place or verdict, and what each validator says of it'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from help" -f -a "download" -d 'Download a submission, by default the leader\'s, and verify it against the ledger'
complete -c ganglion -n "__fish_ganglion_using_subcommand submission; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and not __fish_seen_subcommand_from set delete list help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and not __fish_seen_subcommand_from set delete list help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and not __fish_seen_subcommand_from set delete list help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and not __fish_seen_subcommand_from set delete list help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and not __fish_seen_subcommand_from set delete list help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and not __fish_seen_subcommand_from set delete list help" -f -a "set" -d 'Publish a value under a name, such as a display name or an address'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and not __fish_seen_subcommand_from set delete list help" -f -a "delete" -d 'Delete one of a hotkey\'s records'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and not __fish_seen_subcommand_from set delete list help" -f -a "list" -d 'List the records of all participants, or of one'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and not __fish_seen_subcommand_from set delete list help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l hotkey -d 'Hotkey that signs: the name of a local key, or the path of its file [default: the node\'s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from set" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l hotkey -d 'Hotkey that signs: the name of a local key, or the path of its file [default: the node\'s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from delete" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from list" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from list" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from list" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from list" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from list" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from list" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from list" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from help" -f -a "set" -d 'Publish a value under a name, such as a display name or an address'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from help" -f -a "delete" -d 'Delete one of a hotkey\'s records'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the records of all participants, or of one'
complete -c ganglion -n "__fish_ganglion_using_subcommand record; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -l file -d 'JSON file with the vector; - is standard input' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -l valid-for -d 'Epochs after the current one in which it is still published [default: those of 24 hours]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand set-weights" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l listen -d 'Loopback address to serve on; port 0 picks a free one' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l netuid -d 'The subnet\'s number [default: the first one that a client names]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l tempo -d 'Blocks per epoch; all neurons of a subnet need the same' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l hotkey -d 'Key to act for, for a miner without a node: its name or file [default: the node\'s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l aliases -d 'JSON object from addresses in the ledger to those that clients see instead' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l loopback -d 'Accept axons only on loopback, as in a testnet; without this, never there'
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l until-stdin-closes -d 'Stop when standard input is closed'
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand subtensor" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l hotkey -d 'Hotkey that signs and holds the uid: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand deregister" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l hotkey -d 'Hotkey that signs and holds a uid: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l role -d 'New role [default: the current role]' -r -f -a "miner\t'Runs a model and answers tasks'
validator\t'Creates tasks, scores answers and sets weights; votes if it has stake'"
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l seed-index -d 'Index of the validator\'s task-seed chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand serve" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l from -d 'The current hotkey: an address, or the name of a local key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l to -d 'The new hotkey: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l hotkey-password-file -d 'File with the hotkey\'s password, if it differs from the coldkey\'s' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand rotate" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l wallet -d 'Name of the Bittensor wallet; without it, the links are listed' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l wallet-hotkey -d 'Name of the hotkey in that wallet' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l wallet-path -d 'Directory of Bittensor\'s wallets [default: ~/.bittensor/wallets]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l wallet-password-file -d 'File with the password of an encrypted wallet hotkey in its first line' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l hotkey -d 'Key to link: the name of a local hotkey, or the path of its file [default: the node\'s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l role -d 'Role to serve in afterwards' -r -f -a "miner\t'Runs a model and answers tasks'
validator\t'Creates tasks, scores answers and sets weights; votes if it has stake'"
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l seed-index -d 'Index of the validator\'s task-seed chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l revoke -d 'End the link; any local hotkey can sign this together with the wallet'
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l list -d 'List the subnet\'s links'
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l dry-run -d 'Check the link without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; repeat the command to set the role'
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand link" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -l from -d 'Show unbonding entries from this release epoch on' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -l long -d 'Show full addresses'
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand wallet" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l hotkey -d 'Hotkey that holds the stake: an address, or the name of a local key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand stake" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l hotkey -d 'Hotkey that holds the stake: an address, or the name of a local key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand unstake" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l to -d 'Recipient: an address, or the name of a local coldkey' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -s y -l yes -d 'Do not ask before naming a coldkey that has no account yet'
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand transfer" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l hotkey -d 'Hotkey that holds the stake: an address, or the name of a local key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand delegate" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l hotkey -d 'Hotkey that holds the stake: an address, or the name of a local key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand undelegate" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l hotkey -d 'Hotkey owned by the coldkey: an address, or the name of a local key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand take" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l hotkey -d 'Hotkey owned by the coldkey: an address, or the name of a local key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand restake" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l coldkey -d 'Coldkey that signs: the name of a local key, or the path of its file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand admit" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -l resend -d 'Submit the recorded operation again and wait for its outcome; it cannot take effect twice'
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -l forget -d 'Delete the record of the operation without asking a node; the operation may still take effect'
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand operation" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and not __fish_seen_subcommand_from submit help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and not __fish_seen_subcommand_from submit help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and not __fish_seen_subcommand_from submit help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and not __fish_seen_subcommand_from submit help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and not __fish_seen_subcommand_from submit help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and not __fish_seen_subcommand_from submit help" -f -a "submit" -d 'Send a task to well-ranked miners and show their answers'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and not __fish_seen_subcommand_from submit help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l input -d 'The task as JSON' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l file -d 'File with the task as JSON, - for standard input' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l sample -d 'Send a sample: one of a validator\'s latest tasks, or one that comes with a built-in task; a random one unless its number is given' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l miners -d 'Number of top-ranked miners to ask, 1 to 16' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l timeout -d 'How long to wait, 100ms to 10m' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from submit" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from help" -f -a "submit" -d 'Send a task to well-ranked miners and show their answers'
complete -c ganglion -n "__fish_ganglion_using_subcommand task; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l system -d 'Instructions for the model' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l temperature -d '0 for the likeliest answer, up to 2 [default: 1]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l max-tokens -d 'Longest answer, in tokens' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l api-key-file -d 'File with the gateway\'s API key [default: `OPENAI_API_KEY`, if it is a Ganglion key]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand chat" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -l node -d 'Name of the node' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -f -a "create" -d 'Create a key and print it; only its hash is stored'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -f -a "list" -d 'List the keys with their limits and usage'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -f -a "revoke" -d 'Revoke a key'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and not __fish_seen_subcommand_from create list revoke help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from create" -l rate -d 'Requests per minute [default: no limit]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from create" -l concurrency -d 'Requests at once [default: no limit]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from create" -l node -d 'Name of the node' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from create" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from create" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from create" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from create" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from create" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from create" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from list" -l node -d 'Name of the node' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from list" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from list" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from list" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from list" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from revoke" -l node -d 'Name of the node' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from revoke" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from revoke" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from revoke" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from revoke" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from revoke" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from revoke" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from help" -f -a "create" -d 'Create a key and print it; only its hash is stored'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the keys with their limits and usage'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from help" -f -a "revoke" -d 'Revoke a key'
complete -c ganglion -n "__fish_ganglion_using_subcommand api-key; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and not __fish_seen_subcommand_from authorise revoke list help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and not __fish_seen_subcommand_from authorise revoke list help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and not __fish_seen_subcommand_from authorise revoke list help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and not __fish_seen_subcommand_from authorise revoke list help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and not __fish_seen_subcommand_from authorise revoke list help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and not __fish_seen_subcommand_from authorise revoke list help" -f -a "authorise" -d 'Let nodes call miners in a validator\'s name'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and not __fish_seen_subcommand_from authorise revoke list help" -f -a "revoke" -d 'End a validator\'s authorisation of gateways'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and not __fish_seen_subcommand_from authorise revoke list help" -f -a "list" -d 'List the validators and gateways that miners serve'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and not __fish_seen_subcommand_from authorise revoke list help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l hotkey -d 'Validator\'s hotkey: the name of a local key, or the path of its file [default: the node\'s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from authorise" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l hotkey -d 'Validator\'s hotkey: the name of a local key, or the path of its file [default: the node\'s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l nonce -d 'Nonce of the operation [default: the signer\'s next free nonce]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l password-file -d 'File with the password in its first line, also `GANGLION_PASSWORD_FILE`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l dry-run -d 'Check the operation without signing it; show which rule fails, if any, and when it will pass'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l force -d 'Send the operation even if the check fails; this uses up its nonce'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l no-wait -d 'Print the operation\'s id and do not wait for the cut; `ganglion operation ID` shows the outcome'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from revoke" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from list" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from list" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from list" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from list" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from list" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from list" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from list" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from help" -f -a "authorise" -d 'Let nodes call miners in a validator\'s name'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from help" -f -a "revoke" -d 'End a validator\'s authorisation of gateways'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the validators and gateways that miners serve'
complete -c ganglion -n "__fish_ganglion_using_subcommand gateway; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and not __fish_seen_subcommand_from verify help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and not __fish_seen_subcommand_from verify help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and not __fish_seen_subcommand_from verify help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and not __fish_seen_subcommand_from verify help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and not __fish_seen_subcommand_from verify help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and not __fish_seen_subcommand_from verify help" -f -a "verify" -d 'Check that a miner signed this response to this request'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and not __fish_seen_subcommand_from verify help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from verify" -l request -d 'The request\'s JSON body' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from verify" -l response -d 'The response\'s body: JSON, or the whole event stream' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from verify" -l subnet -d 'Also require this subnet id' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from verify" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from verify" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from verify" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from verify" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from verify" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from help" -f -a "verify" -d 'Check that a miner signed this response to this request'
complete -c ganglion -n "__fish_ganglion_using_subcommand receipt; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -l ready -d 'Only check whether the node is ready; the exit code is 1 if not'
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -l live -d 'Only check whether the node\'s process responds; restart it if not'
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand status" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -l limit -d 'How many rounds to show, newest first' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand rounds" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -l long -d 'Show full addresses, coldkeys, delegation and immunity'
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand metagraph" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -l long -d 'Show all rows, full hotkeys and commitments, and each validator\'s comparison'
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand leaderboard" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -f -a "list" -d 'List recent epochs'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -f -a "show" -d 'Show one epoch: its cut, its certificate and its rewards'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -f -a "prove" -d 'Write a proof of one row that anyone can check with `ganglion verify`'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -f -a "replay" -d 'Re-execute an epoch and compare every stage with the stored result'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -f -a "export" -d 'Export all rows that an epoch\'s roots commit to'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -f -a "diff" -d 'Find the first stage and row in which an epoch differs from another node\'s'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and not __fish_seen_subcommand_from list show prove replay export diff help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -l from -d 'List in ascending order from this epoch instead of the most recent ones' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -l limit -d 'Number of epochs, 1 to 100' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -l explain -d 'Explain how each reward was calculated'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -l from-checkpoint -d 'Start from this epoch\'s cut, whose id the verifier must trust; 0 is genesis' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -l dir -d 'Read a stopped node\'s data directory instead of querying a running node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from prove" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -l dir -d 'Read a stopped node\'s data directory instead of querying a running node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from replay" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -l dir -d 'Read a stopped node\'s data directory instead of querying a running node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from export" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -l with -d 'API of another node, such as 10.0.0.2:7880, or a file from `ganglion epoch export`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -l dir -d 'Read a stopped node\'s data directory instead of querying a running node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from diff" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from help" -f -a "list" -d 'List recent epochs'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from help" -f -a "show" -d 'Show one epoch: its cut, its certificate and its rewards'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from help" -f -a "prove" -d 'Write a proof of one row that anyone can check with `ganglion verify`'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from help" -f -a "replay" -d 'Re-execute an epoch and compare every stage with the stored result'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from help" -f -a "export" -d 'Export all rows that an epoch\'s roots commit to'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from help" -f -a "diff" -d 'Find the first stage and row in which an epoch differs from another node\'s'
complete -c ganglion -n "__fish_ganglion_using_subcommand epoch; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -f -a "status" -d 'Show anchoring progress and problems'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -f -a "list" -d 'List pending anchors and the last 100 finalized ones'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -f -a "retry" -d 'Retry pending anchors now, and resume anchoring after a rejection'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -f -a "find" -d 'Find an epoch\'s anchors and compare them with this node\'s cuts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -f -a "witnesses" -d 'List this node\'s copies of other nodes\' anchor logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -f -a "accuse" -d 'Submit a conflicting certified cut; if the proof is valid, the node freezes'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -f -a "deploy" -d 'Deploy the anchor contract on an EVM chain; one contract serves all subnets and publishers'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and not __fish_seen_subcommand_from status list retry find witnesses accuse deploy help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from status" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from status" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from status" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from status" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from status" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from status" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from status" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from status" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from list" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from list" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from list" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from list" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from list" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from list" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from list" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from retry" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from retry" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from retry" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from retry" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from retry" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from retry" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from retry" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from retry" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from retry" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from find" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from find" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from find" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from find" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from find" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from find" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from find" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from find" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from find" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from witnesses" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from witnesses" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from witnesses" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from witnesses" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from witnesses" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from witnesses" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from witnesses" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from witnesses" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from witnesses" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from accuse" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from accuse" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from accuse" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from accuse" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from accuse" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from accuse" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from accuse" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from accuse" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from accuse" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -l rpc -d 'RPC URL of a chain node' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -l chain-id -d 'Chain id' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -l key-file -d 'File with the secp256k1 key that pays, 64 hexadecimal digits, mode 0600' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -l fee-cap -d 'Maximum fee per unit of gas, in gwei' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -l tip-floor -d 'Lowest tip per unit of gas, in wei, if the chain\'s node suggests less' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from deploy" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from help" -f -a "status" -d 'Show anchoring progress and problems'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from help" -f -a "list" -d 'List pending anchors and the last 100 finalized ones'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from help" -f -a "retry" -d 'Retry pending anchors now, and resume anchoring after a rejection'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from help" -f -a "find" -d 'Find an epoch\'s anchors and compare them with this node\'s cuts'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from help" -f -a "witnesses" -d 'List this node\'s copies of other nodes\' anchor logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from help" -f -a "accuse" -d 'Submit a conflicting certified cut; if the proof is valid, the node freezes'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from help" -f -a "deploy" -d 'Deploy the anchor contract on an EVM chain; one contract serves all subnets and publishers'
complete -c ganglion -n "__fish_ganglion_using_subcommand anchor; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and not __fish_seen_subcommand_from show status help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and not __fish_seen_subcommand_from show status help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and not __fish_seen_subcommand_from show status help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and not __fish_seen_subcommand_from show status help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and not __fish_seen_subcommand_from show status help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and not __fish_seen_subcommand_from show status help" -f -a "show" -d 'Read a subtensor subnet\'s participants and their digest at a finalized block'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and not __fish_seen_subcommand_from show status help" -f -a "status" -d 'Show the registry block that the subnet last adopted and the one this node last read'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and not __fish_seen_subcommand_from show status help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -l rpc -d 'RPC URL of a chain node that you trust' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -l genesis -d 'Genesis hash of the chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -l netuid -d 'Netuid of the subnet on that chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -l every -d 'Read the latest finalized block whose height is a multiple of this' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -l height -d 'Read the block at this height instead' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -l proven -d 'A hotkey proven with a signature or a link: an address, or the name of a key file' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from status" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from status" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from status" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from status" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from status" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from status" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from status" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from status" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from status" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from help" -f -a "show" -d 'Read a subtensor subnet\'s participants and their digest at a finalized block'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from help" -f -a "status" -d 'Show the registry block that the subnet last adopted and the one this node last read'
complete -c ganglion -n "__fish_ganglion_using_subcommand registry; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l checkpoint -d 'Trust this cut, given by its epoch and id' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l genesis -d 'Trust the genesis of this manifest' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l anchor -d 'Also verify an anchor, from the output of `ganglion anchor find EPOCH --json`' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l anchor-rpc -d 'RPC URL of a chain node that you trust' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l anchor-chain-id -d 'Chain id of an EVM chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l anchor-contract -d 'Address of the anchor contract on the EVM chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l anchor-blocks -d 'Treat an anchor as final after this many blocks, if the EVM node does not report finality' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l anchor-genesis -d 'Genesis hash of a Substrate chain' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand verify" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and not __fish_seen_subcommand_from list export import help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and not __fish_seen_subcommand_from list export import help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and not __fish_seen_subcommand_from list export import help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and not __fish_seen_subcommand_from list export import help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and not __fish_seen_subcommand_from list export import help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and not __fish_seen_subcommand_from list export import help" -f -a "list" -d 'List the snapshots that a node has stored'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and not __fish_seen_subcommand_from list export import help" -f -a "export" -d 'Write a snapshot to a file'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and not __fish_seen_subcommand_from list export import help" -f -a "import" -d 'Initialize a new node from a snapshot file'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and not __fish_seen_subcommand_from list export import help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l node -d 'Name of the node; its data is stored in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l manifest -d 'The subnet\'s manifest [default: subnet.toml in the data directory]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l hotkey -d 'Name of the hotkey, or path of its file [default: default]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l password-file -d 'File with the hotkey\'s password in its first line' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l listen -d 'Multiaddr to listen on; may be repeated [default: /ip4/127.0.0.1/tcp/7800]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l external -d 'Multiaddr to advertise to peers; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l nat -d 'Whether peers can dial this node: auto, behind or none [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l relay -d 'Whether to relay connections for peers behind NAT: auto, on or off [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l bootnode -d 'Multiaddr with /p2p/PEER of a bootstrap node; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l api -d 'Where to serve the HTTP API and /metrics [default: 127.0.0.1:7880]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l log-level -d 'Log filter, such as `debug` or `ganglion_p2p=trace` [default: info]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l log-format -d 'Log format: pretty or json [default: pretty]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l worker -d 'Built-in worker [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l worker-command -d 'Program to run as the worker, such as \'python3 miner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l worker-startup-timeout -d 'How long the worker may take to load its model [default: 15m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l worker-url -d 'A running model server to use as the worker, such as `http://127.0.0.1:8080`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l worker-api-key-file -d 'File with that server\'s API key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l worker-model -d 'The model to request from that server [default: the subnet\'s, or its only one]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l worker-concurrency -d 'Requests that this server works on at once [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l call-time-limit -d 'Longest time for a user\'s call [default: 10m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l gateway -d 'Where to serve only the OpenAI routes, for exposure to others' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l gateway-queue-time -d 'How long a call waits for a miner that is not busy [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l gateway-stall-timeout -d 'How long a miner may take for each token [default: 1m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l api-host -d 'Host name under which the whole API may be called; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l cors-origin -d 'Origin of a web page that may call the OpenAI routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l audit-gateway -d 'Gateway through which a validator also sends probes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l audit-token-file -d 'File with the secret that a validator shares with its audit gateways' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l explorer -d 'Where to serve only the explorer, for a reverse proxy' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l explorer-host -d 'Host name under which the explorer is published; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l explorer-playground -d 'Whether the published explorer has a playground: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l max-connections -d 'Maximum number of peer connections [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l metrics-uids -d 'Maximum number of uids with per-uid metrics [default: 256]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l checkpoint -d 'Trusted cut for joining from a peer\'s snapshot' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l archive -d 'Whether to keep the items of every epoch: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l history-epochs -d 'Epochs whose results are kept: auto, all or a number [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l snapshot-every -d 'Epochs between state snapshots; 0 disables them [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l epoch -d 'Epoch of the snapshot [default: the latest available]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l out -d 'The file to write' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l node -d 'Name of the node; its data is stored in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l manifest -d 'The subnet\'s manifest [default: subnet.toml in the data directory]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l hotkey -d 'Name of the hotkey, or path of its file [default: default]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l password-file -d 'File with the hotkey\'s password in its first line' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l listen -d 'Multiaddr to listen on; may be repeated [default: /ip4/127.0.0.1/tcp/7800]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l external -d 'Multiaddr to advertise to peers; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l nat -d 'Whether peers can dial this node: auto, behind or none [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l relay -d 'Whether to relay connections for peers behind NAT: auto, on or off [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l bootnode -d 'Multiaddr with /p2p/PEER of a bootstrap node; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l api -d 'Where to serve the HTTP API and /metrics [default: 127.0.0.1:7880]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l log-level -d 'Log filter, such as `debug` or `ganglion_p2p=trace` [default: info]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l log-format -d 'Log format: pretty or json [default: pretty]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l worker -d 'Built-in worker [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l worker-command -d 'Program to run as the worker, such as \'python3 miner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l worker-startup-timeout -d 'How long the worker may take to load its model [default: 15m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l worker-url -d 'A running model server to use as the worker, such as `http://127.0.0.1:8080`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l worker-api-key-file -d 'File with that server\'s API key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l worker-model -d 'The model to request from that server [default: the subnet\'s, or its only one]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l worker-concurrency -d 'Requests that this server works on at once [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l call-time-limit -d 'Longest time for a user\'s call [default: 10m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l gateway -d 'Where to serve only the OpenAI routes, for exposure to others' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l gateway-queue-time -d 'How long a call waits for a miner that is not busy [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l gateway-stall-timeout -d 'How long a miner may take for each token [default: 1m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l api-host -d 'Host name under which the whole API may be called; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l cors-origin -d 'Origin of a web page that may call the OpenAI routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l audit-gateway -d 'Gateway through which a validator also sends probes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l audit-token-file -d 'File with the secret that a validator shares with its audit gateways' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l explorer -d 'Where to serve only the explorer, for a reverse proxy' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l explorer-host -d 'Host name under which the explorer is published; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l explorer-playground -d 'Whether the published explorer has a playground: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l max-connections -d 'Maximum number of peer connections [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l metrics-uids -d 'Maximum number of uids with per-uid metrics [default: 256]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l checkpoint -d 'Trusted cut for joining from a peer\'s snapshot' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l archive -d 'Whether to keep the items of every epoch: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l history-epochs -d 'Epochs whose results are kept: auto, all or a number [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l snapshot-every -d 'Epochs between state snapshots; 0 disables them [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l force -d 'Replace the file if it exists'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from export" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l node -d 'Name of the node; its data is stored in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l manifest -d 'The subnet\'s manifest [default: subnet.toml in the data directory]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l hotkey -d 'Name of the hotkey, or path of its file [default: default]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l password-file -d 'File with the hotkey\'s password in its first line' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l listen -d 'Multiaddr to listen on; may be repeated [default: /ip4/127.0.0.1/tcp/7800]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l external -d 'Multiaddr to advertise to peers; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l nat -d 'Whether peers can dial this node: auto, behind or none [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l relay -d 'Whether to relay connections for peers behind NAT: auto, on or off [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l bootnode -d 'Multiaddr with /p2p/PEER of a bootstrap node; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l api -d 'Where to serve the HTTP API and /metrics [default: 127.0.0.1:7880]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l log-level -d 'Log filter, such as `debug` or `ganglion_p2p=trace` [default: info]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l log-format -d 'Log format: pretty or json [default: pretty]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l worker -d 'Built-in worker [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l worker-command -d 'Program to run as the worker, such as \'python3 miner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l worker-startup-timeout -d 'How long the worker may take to load its model [default: 15m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l worker-url -d 'A running model server to use as the worker, such as `http://127.0.0.1:8080`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l worker-api-key-file -d 'File with that server\'s API key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l worker-model -d 'The model to request from that server [default: the subnet\'s, or its only one]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l worker-concurrency -d 'Requests that this server works on at once [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l call-time-limit -d 'Longest time for a user\'s call [default: 10m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l gateway -d 'Where to serve only the OpenAI routes, for exposure to others' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l gateway-queue-time -d 'How long a call waits for a miner that is not busy [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l gateway-stall-timeout -d 'How long a miner may take for each token [default: 1m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l api-host -d 'Host name under which the whole API may be called; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l cors-origin -d 'Origin of a web page that may call the OpenAI routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l audit-gateway -d 'Gateway through which a validator also sends probes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l audit-token-file -d 'File with the secret that a validator shares with its audit gateways' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l explorer -d 'Where to serve only the explorer, for a reverse proxy' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l explorer-host -d 'Host name under which the explorer is published; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l explorer-playground -d 'Whether the published explorer has a playground: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l max-connections -d 'Maximum number of peer connections [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l metrics-uids -d 'Maximum number of uids with per-uid metrics [default: 256]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l checkpoint -d 'Trusted cut for joining from a peer\'s snapshot' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l archive -d 'Whether to keep the items of every epoch: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l history-epochs -d 'Epochs whose results are kept: auto, all or a number [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l snapshot-every -d 'Epochs between state snapshots; 0 disables them [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from import" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the snapshots that a node has stored'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "export" -d 'Write a snapshot to a file'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "import" -d 'Initialize a new node from a snapshot file'
complete -c ganglion -n "__fish_ganglion_using_subcommand snapshot; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -f -a "info" -d 'Summarize a data directory: epochs, sizes, signing watermark and quarantined files'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -f -a "verify" -d 'Cross-check all files of a stopped node and report any damage'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -f -a "compact" -d 'Migrate the data of an older release, and shrink the state database of a stopped node'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -f -a "export" -d 'Write the certified epochs of a stopped node to one file, for a backup'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -f -a "import" -d 'Import certified epochs from an archive, verifying and executing each'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and not __fish_seen_subcommand_from info verify compact export import help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from info" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from info" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from info" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from info" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from info" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from info" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from info" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from verify" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from verify" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from verify" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from verify" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from verify" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from verify" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from verify" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from compact" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from compact" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from compact" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from compact" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from compact" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from compact" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from compact" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from export" -l out -d 'The file to write; - for standard output, which moves the report to standard error' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from export" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from export" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from export" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from export" -l force -d 'Replace the file if it exists'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from export" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from export" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from export" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from export" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from import" -l checkpoint -d 'Trusted cut of the snapshot at the start of the archive' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from import" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from import" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from import" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from import" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from import" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from import" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from import" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from help" -f -a "info" -d 'Summarize a data directory: epochs, sizes, signing watermark and quarantined files'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from help" -f -a "verify" -d 'Cross-check all files of a stopped node and report any damage'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from help" -f -a "compact" -d 'Migrate the data of an older release, and shrink the state database of a stopped node'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from help" -f -a "export" -d 'Write the certified epochs of a stopped node to one file, for a backup'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from help" -f -a "import" -d 'Import certified epochs from an archive, verifying and executing each'
complete -c ganglion -n "__fish_ganglion_using_subcommand db; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand recover" -l clear-fork -d 'Quarantine a damaged fork proof to unfreeze the node. Use only if no other node knows of the fork' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand recover" -l node -d 'Name of the node: its data is in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand recover" -l data-dir -d 'Directory of the node\'s data, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand recover" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand recover" -l dry-run -d 'Report problems and planned repairs without changing anything'
complete -c ganglion -n "__fish_ganglion_using_subcommand recover" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand recover" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand recover" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand recover" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l node -d 'Name of the node; its data is stored in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l manifest -d 'The subnet\'s manifest [default: subnet.toml in the data directory]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l hotkey -d 'Name of the hotkey, or path of its file [default: default]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l password-file -d 'File with the hotkey\'s password in its first line' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l listen -d 'Multiaddr to listen on; may be repeated [default: /ip4/127.0.0.1/tcp/7800]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l external -d 'Multiaddr to advertise to peers; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l nat -d 'Whether peers can dial this node: auto, behind or none [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l relay -d 'Whether to relay connections for peers behind NAT: auto, on or off [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l bootnode -d 'Multiaddr with /p2p/PEER of a bootstrap node; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l api -d 'Where to serve the HTTP API and /metrics [default: 127.0.0.1:7880]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l log-level -d 'Log filter, such as `debug` or `ganglion_p2p=trace` [default: info]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l log-format -d 'Log format: pretty or json [default: pretty]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l worker -d 'Built-in worker [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l worker-command -d 'Program to run as the worker, such as \'python3 miner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l worker-startup-timeout -d 'How long the worker may take to load its model [default: 15m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l worker-url -d 'A running model server to use as the worker, such as `http://127.0.0.1:8080`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l worker-api-key-file -d 'File with that server\'s API key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l worker-model -d 'The model to request from that server [default: the subnet\'s, or its only one]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l worker-concurrency -d 'Requests that this server works on at once [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l call-time-limit -d 'Longest time for a user\'s call [default: 10m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l gateway -d 'Where to serve only the OpenAI routes, for exposure to others' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l gateway-queue-time -d 'How long a call waits for a miner that is not busy [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l gateway-stall-timeout -d 'How long a miner may take for each token [default: 1m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l api-host -d 'Host name under which the whole API may be called; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l cors-origin -d 'Origin of a web page that may call the OpenAI routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l audit-gateway -d 'Gateway through which a validator also sends probes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l audit-token-file -d 'File with the secret that a validator shares with its audit gateways' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l explorer -d 'Where to serve only the explorer, for a reverse proxy' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l explorer-host -d 'Host name under which the explorer is published; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l explorer-playground -d 'Whether the published explorer has a playground: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l max-connections -d 'Maximum number of peer connections [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l metrics-uids -d 'Maximum number of uids with per-uid metrics [default: 256]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l checkpoint -d 'Trusted cut for joining from a peer\'s snapshot' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l archive -d 'Whether to keep the items of every epoch: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l history-epochs -d 'Epochs whose results are kept: auto, all or a number [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l snapshot-every -d 'Epochs between state snapshots; 0 disables them [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l package-worker -d 'Run this program of the subnet\'s package as the worker: validator or miner' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l confine-packages -d 'Whether to confine also packages that do not declare it [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l package-path -d 'File or directory that a confined package may use; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l runner-command -d 'Program that loads a submission in a competition, such as \'python3 runner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l runner-path -d 'File or directory that the runner may read; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l sandbox-command -d 'Your own sandbox, to which the runner\'s command is appended [default: bubblewrap]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l host-leader -d 'Whether to answer tasks with the leading submission: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l submission-quota -d 'Disk space for other miners\' submissions, such as 200GiB [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l gateway-host -d 'Host name that opens only the gateway\'s routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l audit-calls -d 'Whether users\' calls are sampled to judge miners [default: true]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l require-checkpoint -d 'Whether skipping epochs after a long absence needs a checkpoint [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l metrics -d 'Address of a listener for metrics and health alone, such as 0.0.0.0:9780' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l offline -d 'Skip the checks that contact other machines'
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l strict -d 'Treat warnings as failures'
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand doctor" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand explain" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand explain" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand explain" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand explain" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand explain" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -l long -d 'Show full addresses and peer ids'
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand peers" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand seats" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand seats" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand seats" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand seats" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand seats" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand seats" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand seats" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand seats" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand seats" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l from -d 'Start of the period, or `genesis`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l to -d 'End of the period, which is excluded; `now` is just after the node\'s last certified epoch' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l pool -d 'Prize to divide, in any currency: an equal part per epoch, split by the miners\' pay' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l csv -d 'Print one line of CSV per coldkey, and the summary on standard error'
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l no-names -d 'Leave out display names, the only part of a statement that can change later'
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand earnings" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -l uid -d 'Show only this validator\'s weights' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -l epoch -d 'Epoch number [default: the latest]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand weights" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and not __fish_seen_subcommand_from show help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and not __fish_seen_subcommand_from show help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and not __fish_seen_subcommand_from show help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and not __fish_seen_subcommand_from show help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and not __fish_seen_subcommand_from show help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and not __fish_seen_subcommand_from show help" -f -a "show" -d 'Print every setting with its value and where it comes from'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and not __fish_seen_subcommand_from show help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l node -d 'Name of the node; its data is stored in HOME/nodes/NAME' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l data-dir -d 'Data directory of the node, instead of HOME/nodes/NAME' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l manifest -d 'The subnet\'s manifest [default: subnet.toml in the data directory]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l hotkey -d 'Name of the hotkey, or path of its file [default: default]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l password-file -d 'File with the hotkey\'s password in its first line' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l listen -d 'Multiaddr to listen on; may be repeated [default: /ip4/127.0.0.1/tcp/7800]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l external -d 'Multiaddr to advertise to peers; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l nat -d 'Whether peers can dial this node: auto, behind or none [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l relay -d 'Whether to relay connections for peers behind NAT: auto, on or off [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l bootnode -d 'Multiaddr with /p2p/PEER of a bootstrap node; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l api -d 'Where to serve the HTTP API and /metrics [default: 127.0.0.1:7880]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l log-level -d 'Log filter, such as `debug` or `ganglion_p2p=trace` [default: info]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l log-format -d 'Log format: pretty or json [default: pretty]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l worker -d 'Built-in worker [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l worker-command -d 'Program to run as the worker, such as \'python3 miner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l worker-startup-timeout -d 'How long the worker may take to load its model [default: 15m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l worker-url -d 'A running model server to use as the worker, such as `http://127.0.0.1:8080`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l worker-api-key-file -d 'File with that server\'s API key' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l worker-model -d 'The model to request from that server [default: the subnet\'s, or its only one]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l worker-concurrency -d 'Requests that this server works on at once [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l call-time-limit -d 'Longest time for a user\'s call [default: 10m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l gateway -d 'Where to serve only the OpenAI routes, for exposure to others' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l gateway-queue-time -d 'How long a call waits for a miner that is not busy [default: 10s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l gateway-stall-timeout -d 'How long a miner may take for each token [default: 1m]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l api-host -d 'Host name under which the whole API may be called; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l cors-origin -d 'Origin of a web page that may call the OpenAI routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l audit-gateway -d 'Gateway through which a validator also sends probes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l audit-token-file -d 'File with the secret that a validator shares with its audit gateways' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l explorer -d 'Where to serve only the explorer, for a reverse proxy' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l explorer-host -d 'Host name under which the explorer is published; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l explorer-playground -d 'Whether the published explorer has a playground: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l max-connections -d 'Maximum number of peer connections [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l metrics-uids -d 'Maximum number of uids with per-uid metrics [default: 256]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l checkpoint -d 'Trusted cut for joining from a peer\'s snapshot' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l archive -d 'Whether to keep the items of every epoch: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l history-epochs -d 'Epochs whose results are kept: auto, all or a number [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l snapshot-every -d 'Epochs between state snapshots; 0 disables them [default: 128]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l package-worker -d 'Run this program of the subnet\'s package as the worker: validator or miner' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l confine-packages -d 'Whether to confine also packages that do not declare it [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l package-path -d 'File or directory that a confined package may use; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l runner-command -d 'Program that loads a submission in a competition, such as \'python3 runner.py\'' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l runner-path -d 'File or directory that the runner may read; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l sandbox-command -d 'Your own sandbox, to which the runner\'s command is appended [default: bubblewrap]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l host-leader -d 'Whether to answer tasks with the leading submission: true or false [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l submission-quota -d 'Disk space for other miners\' submissions, such as 200GiB [default: auto]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l gateway-host -d 'Host name that opens only the gateway\'s routes; may be repeated' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l audit-calls -d 'Whether users\' calls are sampled to judge miners [default: true]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l require-checkpoint -d 'Whether skipping epochs after a long absence needs a checkpoint [default: false]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l metrics -d 'Address of a listener for metrics and health alone, such as 0.0.0.0:9780' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from show" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from help" -f -a "show" -d 'Print every setting with its value and where it comes from'
complete -c ganglion -n "__fish_ganglion_using_subcommand config; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and not __fish_seen_subcommand_from run check help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and not __fish_seen_subcommand_from run check help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and not __fish_seen_subcommand_from run check help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and not __fish_seen_subcommand_from run check help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and not __fish_seen_subcommand_from run check help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and not __fish_seen_subcommand_from run check help" -f -a "run" -d 'Print each case\'s results: one JSON line with its id and the result of every step'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and not __fish_seen_subcommand_from run check help" -f -a "check" -d 'Compare every step with its expected result; exit 1 on the first difference'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and not __fish_seen_subcommand_from run check help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from run" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from run" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from run" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from run" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from run" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from check" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from check" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from check" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from check" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from check" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from help" -f -a "run" -d 'Print each case\'s results: one JSON line with its id and the result of every step'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from help" -f -a "check" -d 'Compare every step with its expected result; exit 1 on the first difference'
complete -c ganglion -n "__fish_ganglion_using_subcommand yuma; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -l url -d 'The model server of a worker that uses one, as in the setting `worker_url`' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -l api-key-file -d 'File with that server\'s API key' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -l model -d 'The model to request from that server' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -l concurrency -d 'Requests that this server works on at once' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -l scorer -d 'The scorer that model-server runs if its node is a validator' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -a "list" -d 'List the built-in workers'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -a "check" -d 'Measure a miner or a submission: against a validator of any task, or on the built-in task'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -a "calibrate" -d 'Measure an honest and a substituted model server, and propose a fidelity subnet\'s thresholds'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -a "self-test" -d 'Test a model server before it mines on a chat or embeddings subnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and not __fish_seen_subcommand_from list check calibrate self-test help" -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from list" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from list" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from list" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from list" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from list" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l draws -d 'Times each of the 297 images is shown, each time with a different shift and noise' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l validator -d 'Play rounds between this validator and the miner: a command quoted as for a shell, or a built-in scorer' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l manifest -d 'Take task, limits, parameters, validators and schedule from a manifest' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l testnet -d 'Take them from a testnet file' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l task -d 'The task type [default: the one that the workers name]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l validators -d 'Validators that each send a batch in every round [default: 4]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l rounds -d 'Rounds to play [default: 3, or fewer if they take more than 30 s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l batch-size -d 'Tasks that one validator sends to every miner in a round [default: 64, or the pack\'s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l max-input-bytes -d 'Largest input of one task, such as 200000, 500KB or 5MiB [default: 64KiB]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l max-output-bytes -d 'Largest answer to one task [default: 64KiB]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l param -d 'A task parameter for the workers: a string, integer, boolean, TOML array or table; repeatable' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l answer-time -d 'Time for a miner to answer all tasks of all validators [default: 3s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l scoring-time -d 'Time for a validator to score all answers [default: 1s]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l submission -d 'Evaluate this file or directory in the sandbox, as validators will' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l runner -d 'The program that loads the submission, quoted as for a shell; or give it after --' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l runner-path -d 'File or directory that the runner may read; may be repeated' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l sandbox-command -d 'Your own sandbox, to which the runner\'s command is appended [default: bubblewrap]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l scorer -d 'Check a validator\'s worker: equal seeds give equal tasks, the right answer scores best'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l leader -d 'Also evaluate the current leader on the same tasks; needs a running node'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from check" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l reference -d 'The validator\'s server, with the subnet\'s model' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l honest -d 'A server with the same model' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l substitute -d 'A server with a cheaper model' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l reference-model -d 'The model to request from the reference, if it has several' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l honest-model -d 'The model to request from the honest server' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l substitute-model -d 'The model to request from the substitute\'s server' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l prompts -d 'Prompts for each server' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l max-tokens -d 'Length of the answers [default: 48]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l seed -d 'Selects the prompts' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l param -d 'A task parameter to test instead of its default, such as `token_gap=800000`; repeatable' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l api-key-file -d 'File with the servers\' API key' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l embeddings -d 'Calibrate embeddings-fidelity instead of chat-fidelity'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from calibrate" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l url -d 'The server to test [default: the node\'s setting `worker_url`]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l api-key-file -d 'File with its API key' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l model -d 'The model to request from it' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l concurrency -d 'Requests that it works on at once' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l invitation -d 'Take the subnet\'s rules from the line that `ganglion subnet invite` printed' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l manifest -d 'Take them from a manifest' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l reference -d 'A server with the subnet\'s pinned model, as a validator runs it' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l reference-model -d 'The model to request from the reference' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l reference-api-key-file -d 'File with the reference\'s API key' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l prompts -d 'Answers that the reference verifies' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l api -d 'API address of the node, such as 127.0.0.1:7880 [default: the address of --node]' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l node -d 'Name of a local node; the API address is read from its configuration' -r
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l data-dir -d 'Data directory of a local node, instead of --node' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l api-token-file -d 'File with the API token, required to change the node\'s state [default: the local node\'s token]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l quick -d 'Send only a few short requests, as `ganglion join` does'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from self-test" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from help" -f -a "list" -d 'List the built-in workers'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from help" -f -a "check" -d 'Measure a miner or a submission: against a validator of any task, or on the built-in task'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from help" -f -a "calibrate" -d 'Measure an honest and a substituted model server, and propose a fidelity subnet\'s thresholds'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from help" -f -a "self-test" -d 'Test a model server before it mines on a chat or embeddings subnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand worker; and __fish_seen_subcommand_from help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand reference" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand reference" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand reference" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand reference" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand reference" -s h -l help -d 'Print help (see more with \'--help\')'
complete -c ganglion -n "__fish_ganglion_using_subcommand completions" -l home -d 'Directory of keys and nodes [default: ~/.ganglion]' -r -F
complete -c ganglion -n "__fish_ganglion_using_subcommand completions" -l json -d 'Print JSON for scripts'
complete -c ganglion -n "__fish_ganglion_using_subcommand completions" -s v -l verbose -d 'Log more detail; repeat for trace logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand completions" -s q -l quiet -d 'Log errors only'
complete -c ganglion -n "__fish_ganglion_using_subcommand completions" -s h -l help -d 'Print help'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "new" -d 'Create a subnet project: a validator, a miner and a testnet file'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "keys" -d 'Create, import and list hotkeys and coldkeys'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "subnet" -d 'Create and check manifests; show and revise a subnet\'s parameters'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "join" -d 'Join a subnet by its invitation, and mine, validate or observe'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "package" -d 'Read the subnet\'s code, and allow a node to run it'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "model" -d 'Download the subnet\'s language model'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "init" -d 'Create a node\'s data directory'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "run" -d 'Run a node'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "service" -d 'Run a node as a systemd service'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "testnet" -d 'Run and control a complete subnet on this machine'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "register" -d 'Register a hotkey, paying with proof of work or from a balance'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "submit" -d 'Enter a model or a program into a competition'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "submission" -d 'Show a submission\'s status, or download it'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "record" -d 'Publish, delete and list participants\' records'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "set-weights" -d 'Give a validator the weight vector that it publishes'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "subtensor" -d 'Serve the subnet to Bittensor\'s clients, as a chain would'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "deregister" -d 'Deregister a hotkey and release its uid'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "serve" -d 'Change a hotkey\'s role, or renew a validator\'s task-seed chain'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "rotate" -d 'Replace the hotkey of a uid'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "link" -d 'Let a node\'s key act for the hotkey of a Bittensor wallet'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "wallet" -d 'Show a coldkey\'s balance, stake and pending amounts'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "stake" -d 'Stake a coldkey\'s balance on one of its validators'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "unstake" -d 'Return stake to its coldkey\'s balance'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "transfer" -d 'Transfer balance to another coldkey'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "delegate" -d 'Delegate stake to a validator'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "undelegate" -d 'Withdraw delegated stake'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "take" -d 'Set a validator\'s commission on delegated stake'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "restake" -d 'Stake a validator\'s pay automatically'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "admit" -d 'Approve the admission of a validator'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "operation" -d 'Show whether a signed operation took effect'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "task" -d 'Send tasks to the subnet\'s miners'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "chat" -d 'Chat with a subnet\'s model'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "api-key" -d 'Create, list and revoke the API keys of a node\'s gateway'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "gateway" -d 'Authorise, revoke and list the gateways that miners serve'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "receipt" -d 'Verify a miner\'s receipt for a gateway\'s response'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "status" -d 'Show the state of a node and its subnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "rounds" -d 'Show a node\'s recent task rounds, and why it lost score'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "metagraph" -d 'Show all participants and their rewards in the last epoch'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "leaderboard" -d 'Show the leader, its challengers and the queue of submissions'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "epoch" -d 'List, explain, prove and replay certified epochs'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "anchor" -d 'Inspect and manage the anchoring of epochs to other chains'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "registry" -d 'Show the participants registered on an external chain'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "verify" -d 'Verify a proof offline, without a node or keys'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "snapshot" -d 'List, export and import state snapshots'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "db" -d 'Inspect, verify, export and import a node\'s data'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "recover" -d 'Diagnose and repair a node\'s data'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "doctor" -d 'Diagnose node problems and suggest fixes'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "explain" -d 'Explain an error code and how to fix the error'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "peers" -d 'List a node\'s peers'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "seats" -d 'Show the validators\' seats, heartbeats and admission'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "earnings" -d 'Total a period\'s pay by coldkey, and divide a sponsor\'s prize'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "weights" -d 'Show the weights that counted in an epoch'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "config" -d 'Show a node\'s configuration'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "yuma" -d 'Run and check test vectors of Yuma Consensus'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "worker" -d 'Test a model before it mines, or run a built-in worker'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "reference" -d 'Print a generated reference page'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "completions" -d 'Print a shell completion script'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and not __fish_seen_subcommand_from new keys subnet join package model init run service testnet register submit submission record set-weights subtensor deregister serve rotate link wallet stake unstake transfer delegate undelegate take restake admit operation task chat api-key gateway receipt status rounds metagraph leaderboard epoch anchor registry verify snapshot db recover doctor explain peers seats earnings weights config yuma worker reference completions help" -f -a "help" -d 'Print this message or the help of the given subcommand(s)'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from keys" -f -a "new" -d 'Create a key from a new recovery phrase'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from keys" -f -a "import" -d 'Create a key file from a phrase, a secret seed or a development account'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from keys" -f -a "show" -d 'Show a key\'s address, public key and peer id'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from keys" -f -a "list" -d 'List all keys'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from keys" -f -a "seed-tail" -d 'Print the tail of a validator\'s task-seed chain, for the manifest or for registering'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from keys" -f -a "export" -d 'Print a key\'s secret seed, to back it up or to use it as an ed25519 key in Substrate\'s tools'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from keys" -f -a "history" -d 'Move a hotkey\'s signing history (slashing-protection data) to another machine'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "new" -d 'Write a manifest with every setting and its description'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "show" -d 'Check a manifest and show its schedule, stake and rules'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "id" -d 'Print the subnet id of a manifest'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "invite" -d 'Print the line with which others join a running subnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "entry" -d 'Print one participant\'s table for a manifest'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "parameters" -d 'Show a running subnet\'s parameters and who can change each'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "revise" -d 'Propose new parameters for a running subnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "revisions" -d 'Show pending revisions and the stake that has approved them'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "approve" -d 'Approve a revision for a member of the committee'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "withdraw" -d 'Withdraw a revision with the key that proposed it'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "relaunch" -d 'Write the manifest of a halted subnet\'s successor'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "verify-successor" -d 'Check a successor\'s manifest against this node\'s copy of the parent'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from subnet" -f -a "switch" -d 'Move a node from a halted subnet to its successor, and run it'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from package" -f -a "show" -d 'Show the subnet\'s package and its pending upgrades'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from package" -f -a "download" -d 'Download a package to read it. Nothing in it is run'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from package" -f -a "allow" -d 'Let a node install and run a package'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from package" -f -a "withdraw" -d 'Withdraw the consent to a package, and stop its code'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from package" -f -a "pack" -d 'Show what a project\'s package contains, and its digest'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from package" -f -a "check" -d 'Install a project\'s package as a new node would, and try its programs'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from model" -f -a "download" -d 'Download the model\'s file, check its digest, and print how to serve it'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from service" -f -a "install" -d 'Turn a stopped node into a service that starts now and at every boot'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from service" -f -a "uninstall" -d 'Stop and remove a node\'s service; its data and keys stay'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "up" -d 'Start a subnet of real nodes and show its progress until Ctrl-C'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "status" -d 'Show the status of a running testnet'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "stop" -d 'Stop a node'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "start" -d 'Start a stopped node again'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "add-miner" -d 'Add a miner with a model of your own, registered while the subnet runs'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "load" -d 'Keep a running testnet busy with random operations, signed with its own keys'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "logs" -d 'Show the log of a node or its neuron, or of all'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "down" -d 'Stop a running testnet from another terminal'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "export" -d 'Write a testnet as manifests for Docker Compose or Kubernetes'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from testnet" -f -a "keys" -d 'Generate a manifest, keys and addresses for a testnet that other tools start'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from submission" -f -a "status" -d 'Show a submission\'s place or verdict, and what each validator says of it'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from submission" -f -a "download" -d 'Download a submission, by default the leader\'s, and verify it against the ledger'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from record" -f -a "set" -d 'Publish a value under a name, such as a display name or an address'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from record" -f -a "delete" -d 'Delete one of a hotkey\'s records'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from record" -f -a "list" -d 'List the records of all participants, or of one'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from task" -f -a "submit" -d 'Send a task to well-ranked miners and show their answers'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from api-key" -f -a "create" -d 'Create a key and print it; only its hash is stored'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from api-key" -f -a "list" -d 'List the keys with their limits and usage'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from api-key" -f -a "revoke" -d 'Revoke a key'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from gateway" -f -a "authorise" -d 'Let nodes call miners in a validator\'s name'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from gateway" -f -a "revoke" -d 'End a validator\'s authorisation of gateways'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from gateway" -f -a "list" -d 'List the validators and gateways that miners serve'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from receipt" -f -a "verify" -d 'Check that a miner signed this response to this request'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from epoch" -f -a "list" -d 'List recent epochs'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from epoch" -f -a "show" -d 'Show one epoch: its cut, its certificate and its rewards'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from epoch" -f -a "prove" -d 'Write a proof of one row that anyone can check with `ganglion verify`'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from epoch" -f -a "replay" -d 'Re-execute an epoch and compare every stage with the stored result'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from epoch" -f -a "export" -d 'Export all rows that an epoch\'s roots commit to'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from epoch" -f -a "diff" -d 'Find the first stage and row in which an epoch differs from another node\'s'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from anchor" -f -a "status" -d 'Show anchoring progress and problems'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from anchor" -f -a "list" -d 'List pending anchors and the last 100 finalized ones'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from anchor" -f -a "retry" -d 'Retry pending anchors now, and resume anchoring after a rejection'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from anchor" -f -a "find" -d 'Find an epoch\'s anchors and compare them with this node\'s cuts'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from anchor" -f -a "witnesses" -d 'List this node\'s copies of other nodes\' anchor logs'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from anchor" -f -a "accuse" -d 'Submit a conflicting certified cut; if the proof is valid, the node freezes'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from anchor" -f -a "deploy" -d 'Deploy the anchor contract on an EVM chain; one contract serves all subnets and publishers'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from registry" -f -a "show" -d 'Read a subtensor subnet\'s participants and their digest at a finalized block'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from registry" -f -a "status" -d 'Show the registry block that the subnet last adopted and the one this node last read'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "list" -d 'List the snapshots that a node has stored'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "export" -d 'Write a snapshot to a file'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from snapshot" -f -a "import" -d 'Initialize a new node from a snapshot file'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from db" -f -a "info" -d 'Summarize a data directory: epochs, sizes, signing watermark and quarantined files'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from db" -f -a "verify" -d 'Cross-check all files of a stopped node and report any damage'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from db" -f -a "compact" -d 'Migrate the data of an older release, and shrink the state database of a stopped node'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from db" -f -a "export" -d 'Write the certified epochs of a stopped node to one file, for a backup'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from db" -f -a "import" -d 'Import certified epochs from an archive, verifying and executing each'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from config" -f -a "show" -d 'Print every setting with its value and where it comes from'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from yuma" -f -a "run" -d 'Print each case\'s results: one JSON line with its id and the result of every step'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from yuma" -f -a "check" -d 'Compare every step with its expected result; exit 1 on the first difference'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from worker" -f -a "list" -d 'List the built-in workers'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from worker" -f -a "check" -d 'Measure a miner or a submission: against a validator of any task, or on the built-in task'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from worker" -f -a "calibrate" -d 'Measure an honest and a substituted model server, and propose a fidelity subnet\'s thresholds'
complete -c ganglion -n "__fish_ganglion_using_subcommand help; and __fish_seen_subcommand_from worker" -f -a "self-test" -d 'Test a model server before it mines on a chat or embeddings subnet'
