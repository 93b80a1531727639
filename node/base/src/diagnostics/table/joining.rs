//! Error codes for invitations and `ganglion join`.

use crate::diagnostics::code::{Area, Code, area};

area! { JOINING "Joining"
    INVITATION_FORM "invitation-form" "The invitation is mistyped or incomplete."
        "Copy the whole line again, or ask for a new one: `ganglion subnet invite` prints it.";
    INVITATION_ADDRESS "invitation-address" "There is no address to put into an invitation, or one is invalid."
        "Give an address that others can dial, such as --address node.example.org:7800.";
    INVITERS_UNREACHABLE "inviters-unreachable" "No peer of the invitation sent the subnet's manifest."
        "Check this machine's network, then ask for a new invitation: any node of the subnet can print one.";
    MANIFEST_MISMATCH "manifest-mismatch" "A peer sent a manifest that does not match the invitation's subnet id."
        "Ask for an invitation from another node of the subnet. Nothing was stored or run.";
    JOIN_UNCONFIRMED "join-unconfirmed" "Joining needs a confirmation that was not given."
        "Run the command on a terminal and answer its question, or add the flag that the message names.";
    JOIN_WORKER "join-worker" "The worker does not start, so the hotkey was not registered."
        "Fix the worker, whose output is in the log above, and repeat the command.";
    JOIN_CONFLICT "join-conflict" "The flags of `join` do not fit the subnet or the existing node."
        "Correct the flag that the message names, or choose another node with --node.";
}
