//! Error codes for packages and upgrades.

use crate::diagnostics::code::{Area, Code, area};

area! { PACKAGES "Packages"
    PACKAGE_PROJECT "package-project" "A project's ganglion.toml is missing or invalid."
        "Correct ganglion.toml; docs/spec/packages.md lists its fields.";
    PACKAGE_CONTENT "package-content" "A package's files cannot be packed or unpacked."
        "Correct the file, or leave it out with `include` or `exclude` in ganglion.toml.";
    TEST_DATA "test-data" "A private test set is missing, unusable, or about to be published."
        "Keep it outside the project, and name it with --test-data; see docs/guides/data.md.";
    PACKAGE_UNKNOWN "package-unknown" "The subnet has no package, or none with this digest."
        "List the current and the proposed packages with `ganglion package show`.";
    PACKAGE_TRANSFER "package-transfer"
        "A node does not have the package, cannot store it, or sent files that do not match its digest."
        "Check `ganglion package show` and the node's free disk space, then repeat the command.";
    PACKAGE_CONSENT "package-consent" "The record of the packages that a node may run is invalid."
        "Remove the file, then give the consent again with `ganglion package allow`.";
    UPGRADE_CONFLICT "upgrade-conflict"
        "The proposal does not fit the subnet's code, for example because it would undo a pending upgrade."
        "Wait until the pending upgrade is in force, or name the code to keep with --package: a revision of \
         the task params also fixes which code runs.";
    DEV_WARNING "dev-warning" "A project drew a warning from `ganglion dev --strict`."
        "Follow the advice of each warning, or omit --strict.";
    LEAST_SCORE "least-score"
        "With this `least_score`, a project's useless miner would earn alone, or its best miner would not earn."
        "Set a least_score between the scores of those two miners.";
    OTHER_TASKS "other-tasks" "This machine draws other tasks from a seed than the machine of the subnet's author."
        "Ask the author to round the inputs in make_task, and to run `ganglion propose`: the usual cause is \
         a float whose last digits depend on the processor or a library. Until then, use a machine like the author's.";
    UNCONFIRMED "unconfirmed" "A launch or a vote needs a confirmation that was not given."
        "Run the command on a terminal and answer its question, or add --yes.";
    FOUNDER_LINE "founder-line"
        "A founder's public keys (`ganglion-founder:...`) are mistyped, incomplete or given twice."
        "Copy the whole line again; `ganglion founder` prints it on that founder's machine.";
    LAUNCH_CONFLICT "launch-conflict"
        "The launch conflicts with the project's files, the founders' keys or an earlier launch."
        "Correct what the message names, and repeat the command.";
}
