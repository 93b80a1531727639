//! Error codes for invitations, `ganglion join` and the commands that follow it.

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
    MODEL_SOURCE "model-source"
        "The subnet does not say where to download its model, or which hash the file must have."
        "Ask the subnet's operators for the file; they can publish it with the task params weights_url and weights_sha256.";
    MODEL_DOWNLOAD "model-download" "The model cannot be downloaded."
        "Repeat the command to resume, or give a mirror with --url. A gated model on Hugging Face needs HF_TOKEN.";
    MODEL_DIGEST "model-digest" "The file's hash differs from that of the model that the subnet requires."
        "Ask the subnet's operators for the right file, and give its address with --url.";
    SERVICE_CONFLICT "service-conflict"
        "A systemd service cannot be installed for this node as requested, or the node has none."
        "Check the node's name and state; `systemctl list-unit-files 'ganglion*'` lists the services.";
    SERVICE_MANAGER "service-manager" "The machine has no systemd, or a command for it failed."
        "Use an account that may run sudo, or give the output of `ganglion service install --print` to an administrator.";
    SERVICE_FAILED "service-failed" "A node's service does not start."
        "Correct the cause, and start the service again. `sudo journalctl -u 'ganglion*'` has its log.";
    EXECUTABLE_OLD "executable-old"
        "The running node was started from a different executable than the one now installed."
        "Restart the node or its service.";
    RESTORE_REFUSED "restore-refused"
        "Restoring the backup would overwrite data, or could make a validator vote twice in an epoch and be \
         slashed."
        "Add --wait-for-peer. If every node has lost its data, restore them all that way, then run `ganglion keys history resume --yes` on one validator.";
}
