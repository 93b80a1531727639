//! Error codes for the relaunch of a halted subnet.

use crate::diagnostics::code::{Area, Code, area};

area! { RELAUNCH "Relaunch"
    NOT_HALTED "not-halted" "The subnet does not look halted, or this node may lack its last epochs."
        "Check `ganglion status`, and let the node catch up. If the subnet is halted all the same, add --force.";
    NO_SUCCESSOR "no-successor" "The subnet cannot be relaunched without the named validators."
        "Give --without the hotkey or uid of each validator that is gone, and of no other.";
    SUCCESSOR_MISMATCH "successor-mismatch"
        "The manifest of the relaunched subnet does not continue from this node's last certified epoch."
        "Do not join it. Ask its author to compare the last epoch with yours, and to write it again.";
    SUCCESSOR_MOVE "successor-move" "The node could not be moved to the relaunched subnet (the successor)."
        "Correct what the message names, and run the command again: it resumes.";
    RELAUNCHED "relaunched"
        "The node has moved to a relaunched subnet (the successor), and no longer signs for this one."
        "Run the node in the directory above this one. `ganglion db` still reads this subnet's data.";
}
