//! Error codes for workers, test vectors and testnets.

use crate::diagnostics::code::{Area, Code, area};

area! { WORKERS "Workers and tasks"
    WORKER_UNNAMED "worker-unnamed" "No worker was specified."
        "List the built-in workers with `ganglion worker list`.";
    WORKER_UNKNOWN "worker-unknown" "There is no built-in worker of that name."
        "Set worker_command to the subnet's own program, or choose one of `ganglion worker list`.";
    WORKER_TASK "worker-task" "The worker does not support the subnet's task type."
        "List the built-in workers with `ganglion worker list`, or set worker_command to a program for this task.";
    WORKER_MISSING "worker-missing" "The worker's program was not found."
        "Set worker_command to the program's full path, or install the program.";
    WORKER_NOT_EXECUTABLE "worker-not-executable" "The worker's program is not executable."
        "Run: chmod +x PROGRAM";
    WORKER_SILENT "worker-silent" "The worker did not complete its startup handshake."
        "Answer the first line of standard input, `hello`, with one line of JSON on standard output, and print \
         everything else to standard error; see docs/spec/worker.md.";
    WORKER_SEED "worker-seed" "The worker generates different tasks from the same seed."
        "Derive all randomness from the seed: other validators audit tasks by regenerating them.";
    WORKER_FORK "worker-fork" "The scorer fails in a fork, and works without one."
        "Write @ganglion_sdk.score(shared=True) if the scorer needs a GPU, a thread or a \
         connection. Otherwise, load its models in @setup.";
    WORKER_FEATURE "worker-feature"
        "The worker uses `weigh` or `live_data`, which this subnet's rules do not allow."
        "Use `weigh` in a subnet without [marking], [competition] and tracks, and `live_data` in a \
         subnet without [marking]; see docs/spec/worker.md.";
    WORKER_SCORE "worker-score" "The worker scores the correct answer no higher than a missing one."
        "Score the correct answer above 0 and above a missing answer.";
    WORKER_SLOW "worker-slow" "A worker does not finish its part of a round in time."
        "Make the worker faster or raise its concurrency; or lower batch_size, or raise the answer time or \
         scoring time.";
    WORKER_ZERO "worker-zero" "Every answer of the miner scored 0."
        "Check that the miner's output has the shape that the scorer expects, and that the scorer reads \
         its secret correctly: JSON turns a dict's keys into strings.";
    WORKER_FAILED "worker-failed" "A call to the worker failed."
        "Read the worker's standard error; docs/spec/worker.md specifies each method's parameters and result.";
    SANDBOX "sandbox" "This machine has no working sandbox for submissions."
        "Install bubblewrap 0.5 or newer (`apt install bubblewrap`, or from conda-forge) and allow it to create user \
         namespaces, or set sandbox_command; see docs/spec/sandbox.md.";
    GPU "gpu" "The competition needs a GPU, and this machine has none that fits, works and is free."
        "Install NVIDIA's driver, let this user open /dev/nvidia*, and keep other programs off the card. Name one of \
         several with --gpu. Submitting needs no card. See docs/guides/gpu.md.";
    RUNNER "runner"
        "The runner, the program that loads submissions, is not set, or fails in the sandbox even without a \
         submission."
        "Set runner_command, install the packages that it imports, and list other files that it reads in \
         runner_paths. If the node runs as root, these files must be readable by all users.";
    EVALUATION_FILES "evaluation-files" "The files of an evaluation cannot be read or written."
        "Check the path, its permissions and the free disk space.";
    SUBMISSION_FAILED "submission-failed" "Validators would refuse the submission, or score it 0."
        "Correct what the message names; docs/spec/sandbox.md lists the rules and limits.";
    MODEL_SERVER "model-server" "A model server cannot be used."
        "Check that the server runs at that URL and that its API key is right. `ganglion worker self-test` examines a miner's server.";
    CALIBRATION "calibration"
        "Calibration found no scoring thresholds that accept the right model (--honest) and reject the \
         cheaper one (--substitute)."
        "Raise --prompts or --max-tokens, and check that the servers given as --honest and --reference run \
         the same model.";
    SELF_TEST "self-test" "The miner's model server failed a test, and would lose rewards on this subnet."
        "Correct what the message names, and run `ganglion worker self-test` again.";
    API_KEY_NAME "api-key-name" "The name of an API key is invalid, taken or unknown."
        "List the keys with `ganglion api-key list`.";
    API_KEY_FILE "api-key-file" "The file of API keys cannot be read or changed."
        "Restore api-keys.json in the data directory from a backup, or remove it and create the keys again.";
    CHAT_FAILED "chat-failed" "The gateway did not answer a chat request."
        "Check that the subnet's task type is chat and that it has miners, with `ganglion metagraph`.";
    RECEIPT_INVALID "receipt-invalid" "The miner's signed receipt is not valid for this request and response."
        "Give the request body as it was sent and the complete response as it was received.";
    WORKER_PIPE "worker-pipe" "The connection between a built-in worker and its node broke."
        "Read the node's log: the node restarts the worker unless it was stopped.";
    COMMAND_FORM "command-form" "The worker command is invalid."
        "Use the form --command 'python3 miner.py'.";
    TASK_TIMEOUT "task-timeout" "The task timeout is out of range."
        "Give a duration between 100ms and 10m, such as 5s.";
    TASK_MISSING "task-missing" "No task was given."
        "Give one with --input JSON or --file FILE, or use --sample.";
    TASK_FORM "task-form" "The task is not valid JSON."
        "Correct the task's JSON syntax.";
    TASK_OTHER "task-other" "No samples are available for the subnet's task."
        "Wait for a validator's first round, or give a task with --input or --file.";
    SAMPLE_UNKNOWN "sample-unknown" "No sample has that number."
        "Give a number in the range shown by --help, or omit it.";
    NOBODY_ANSWERED "nobody-answered" "No miner answered the task."
        "Read each miner's reason in the message. Try another input, or ask more miners with --miners.";
}

area! { VECTORS "Vectors"
    VECTORS_OPEN "vectors-open" "The vector file cannot be opened."
        "Check the path; `-` reads standard input.";
    VECTORS_CUT "vectors-cut" "The vector file is truncated or damaged."
        "Download or generate the file again.";
    VECTORS_LINE "vectors-line" "A line of the vector file is too long."
        "Put each case on a line of its own.";
    VECTORS_FORM "vectors-form" "A line of the vector file is not a valid case."
        "Write each line as one JSON object with `id`, `input` and `steps`, using only integers in range; \
         docs/spec/yuma.md lists every key.";
    VECTORS_STEP "vectors-step" "A step of a vector is malformed."
        "Fix the step; docs/spec/yuma.md lists every key.";
    VECTORS_STATE "vectors-state" "The epoch function rejects the state in a vector's step."
        "Lower the value: the specification defines no result beyond this bound.";
    VECTORS_EMPTY "vectors-empty" "The vector file contains no cases."
        "Give a file with one case on each line.";
    VECTORS_DIFFER "vectors-differ" "The epoch function's result differs from the vector's expected value."
        "Compare the two values; if the vector comes from this project, report it with the version.";
}

area! { TESTNETS "Testnets"
    TESTNET_RUNNING "testnet-running" "A testnet is already running in that directory."
        "Inspect it with `ganglion testnet status`, stop it with Ctrl-C in its terminal or with `ganglion testnet \
         down`, or start another with --dir.";
    TESTNET_FOREIGN "testnet-foreign" "The directory is not empty and does not contain a testnet."
        "Choose an empty or new directory with --dir.";
    TESTNET_SERVICE "testnet-service" "A service of the testnet did not get ready."
        "Run its command in a terminal; check that it listens on its port, or raise its startup_timeout.";
    TESTNET_ANVIL "testnet-anvil" "A testnet with `[chain]` needs the program anvil."
        "Install Foundry (https://getfoundry.sh), or run `npm install --global @foundry-rs/anvil@1.7.1`, and put \
         anvil on PATH.";
    TESTNET_CHAIN "testnet-chain" "The chain of a testnet did not start."
        "Check the port in [chain], and `anvil --version`: 1.7.1 is known to work.";
    TESTNET_MODEL "testnet-model" "A testnet model cannot be used for mining."
        "Test it separately with `ganglion worker check`.";
    TESTNET_NO_WORKER "testnet-no-worker" "A miner or validator of a testnet has no worker for the task."
        "Give its [[node]] a command: built-in workers serve only built-in tasks.";
    TESTNET_WORKER "testnet-worker" "A testnet worker failed to start."
        "Run its command in a terminal to see all of its output.";
    TESTNET_LAUNCHER "testnet-launcher" "The launcher of Bittensor neurons is not installed."
        "Activate the Python environment of your neurons, and run `pip install dist/bittensor/*.whl` for \
         Ganglion's wheels, or `pip install ./sdk/python/ganglion-bittensor` in its repository.";
    TESTNET_SCRIPT "testnet-script" "The script of a testnet's neuron does not exist."
        "Give its path from the directory of the testnet file, or write `-m MODULE`.";
    TESTNET_LINK "testnet-link" "The wallet of a testnet's neuron could not be linked."
        "Check that validators with over 2/3 of the stake run, and read `ganglion testnet logs`.";
    TESTNET_NODE_ENDED "testnet-node-ended" "A node exited while the testnet was starting."
        "Read its full log: `ganglion testnet logs NAME --lines 1000`.";
    TESTNET_NODE_SILENT "testnet-node-silent" "A testnet node does not respond."
        "Read its full log: `ganglion testnet logs NAME --lines 1000`.";
    TESTNET_SYSTEM "testnet-system" "The operating system refused a request of the testnet."
        "Check the resource named in the message: ports, processes, disk space or directory permissions.";
    TESTNET_FLAGS "testnet-flags" "A node-count flag conflicts with the nodes listed in the testnet file."
        "Omit the flag, or remove every node of that role from the file.";
    TESTNET_SHORT "testnet-short" "An assertion refers to an epoch beyond the end of the run."
        "Raise --epochs, or change the assertion's epochs.";
    TESTNET_NOT_RUNNING "testnet-not-running" "No testnet is running in that directory."
        "Start one with `ganglion testnet up` in another terminal, or select its directory with --dir.";
    TESTNET_REFUSED "testnet-refused" "The running testnet did not carry out the command."
        "Check its state with `ganglion testnet status`, and try again.";
    TESTNET_BROKEN "testnet-broken" "The running testnet did not respond."
        "Check the terminal in which it is running.";
    TESTNET_STATE "testnet-state" "The testnet's state file was edited or comes from another version."
        "Remove the directory, or choose another with --dir.";
    TESTNET_PORTS "testnet-ports" "No free port is available."
        "Stop processes that use many ports, and try again.";
    TESTNET_MISSING "testnet-missing" "There is no testnet in that directory."
        "Select its directory with --dir.";
    TESTNET_LINGERS "testnet-lingers" "The testnet is still running after a request to stop."
        "Check the terminal in which it was started.";
    TESTNET_NODE "testnet-node" "There is no node of that name in the testnet."
        "List the node names with `ganglion testnet status`.";
    TESTNET_FAILED "testnet-failed" "A testnet's assertion, node or neuron failed."
        "Read the failures in the report, and the logs of the nodes named: `ganglion testnet logs`.";
    TESTNET_JSON "testnet-json" "JSON output requires a run with a fixed number of epochs."
        "Add --epochs N; `ganglion testnet status --json` shows a running testnet.";
    HANDOUT_NOT_EMPTY "handout-not-empty" "The output directory for the deployment bundle is not empty."
        "Choose a new directory with --out; keys are never overwritten.";
    HANDOUT_DISHONEST "handout-dishonest"
        "A deployment bundle cannot include a deliberately faulty (Byzantine) node."
        "Run this file with `ganglion testnet up`, or remove `behaviour` from it.";
    HANDOUT_OWNER "handout-owner" "The owner of a file cannot be changed."
        "Run the command as root, or omit --uid and run the nodes as your own user.";
    EXPORT_UNSUPPORTED "export-unsupported" "A part of the testnet file cannot run in containers."
        "Correct the part that the message names, or run the file with `ganglion testnet up`; see docs/deploying/export-a-testnet.md.";
}
