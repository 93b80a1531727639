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
    PACKAGE_TRANSFER "package-transfer" "A node does not hold a package, cannot store it, or sent other bytes."
        "Check `ganglion package show` and the node's free disk space, then repeat the command.";
    PACKAGE_CONSENT "package-consent" "The record of the packages that a node may run is invalid."
        "Remove the file, then give the consent again with `ganglion package allow`.";
    UPGRADE_CONFLICT "upgrade-conflict" "A revision of the task params would undo an upgrade or remove the package."
        "Wait until the pending revision is in force or has lapsed, or name the package with --package.";
    DEV_WARNING "dev-warning" "A project drew a warning from `ganglion dev --strict`."
        "Follow the advice of each warning, or omit --strict.";
    UNCONFIRMED "unconfirmed" "A launch or a vote needs a confirmation that was not given."
        "Run the command on a terminal and answer its question, or add --yes.";
    FOUNDER_LINE "founder-line" "A founder's line is mistyped, incomplete or given twice."
        "Copy the whole line again; `ganglion founder` prints it on that founder's machine.";
    LAUNCH_CONFLICT "launch-conflict" "A launch does not fit the project, the founders or an earlier launch."
        "Correct what the message names, and repeat the command.";
}
