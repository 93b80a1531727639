//! Error codes for the node's HTTP API and its clients.

use crate::diagnostics::code::{Area, Code, area};

area! { API "API"
    API_ADDRESS "api-address" "The API address is invalid."
        "Use an address like http://127.0.0.1:7880.";
    API_UNREACHABLE "api-unreachable" "No node responds at the API address."
        "Start a node with `ganglion run` or a local subnet with `ganglion testnet up`, or select another node \
         with --api http://HOST:PORT.";
    API_FOREIGN "api-foreign" "The server at the API address is not a Ganglion node."
        "Give a node's API address with --api.";
    NODE_ANSWER "node-answer" "The node sent a response that this program cannot use."
        "Select a node of the same version with --api.";
    NO_SUCH_NODE "no-such-node" "The command names no node of this home."
        "Select one with --node, or give a node's address with --api.";
    NODE_NOT_STARTED "node-not-started" "The named node has not been started yet."
        "Start it with `ganglion run`, or select another node with --api.";
    BAD_REQUEST "bad-request" "The request's path, query or body is invalid."
        "Correct the request as the message describes; docs/API.md lists every route.";
    UNAUTHORIZED "unauthorized" "The request changes node state and lacks a valid bearer token."
        "Pass the node's api.token with --api-token-file, or run the command with --node on the node's machine as \
         the node's user.";
    NOT_FOUND "not-found" "The route, epoch, account or other resource does not exist."
        "Check what exists with `ganglion epoch list`, `ganglion metagraph` or docs/API.md.";
    GONE "gone" "The requested data exists in the subnet's history, but this node does not store it."
        "Query an archive node, which stores the items of every epoch: find one with `ganglion peers`, and select \
         it with --api.";
    PERIOD_OPEN "period-open"
        "The statement's period is not over, or the node does not have all of its epochs yet."
        "Wait for the first epoch after the period, or use --to now and a --from before the last epoch; \
         `ganglion status` shows whether the node is behind or the subnet is halted.";
    PERIOD_BEFORE_RELAUNCH "period-before-relaunch" "The statement's period starts before the subnet was relaunched."
        "Use --from genesis, and for the earlier epochs, --dir with the directory parent-ID in the node's data directory.";
    METHOD_NOT_ALLOWED "method-not-allowed" "The route does not support that method."
        "Use a method listed in the Allow header.";
    CONFLICT "conflict" "Another pending operation of the signer already has this nonce (sequence number)."
        "Omit --nonce to use the next free one, unless this is a retry: the other operation may be the first attempt.";
    TOO_LARGE "too-large" "The request body is too large."
        "Keep the body within the limit given in the message.";
    UNSUPPORTED_MEDIA_TYPE "unsupported-media-type" "The request body is not declared as JSON."
        "Send the header content-type: application/json.";
    WRONG_HOST "wrong-host" "The Host header does not name this node."
        "Use the node's IP address or localhost.";
    FORBIDDEN "forbidden" "The public explorer port does not serve this route."
        "Use the node's API address. Its operator can allow tasks and chat on the explorer port with the \
         setting explorer_playground.";
    API_KEY_REQUIRED "api-key-required" "Tasks and chat on this public explorer need a valid API key."
        "Ask the node's operator for a key from `ganglion api-key create`, and send it as a bearer token.";
    RATE_LIMITED "rate-limited" "The API key has used up its rate or its concurrency."
        "Wait for the time in the retry-after header, or ask the node's operator for a key with higher limits.";
    REFUSED "refused" "The operation violates a ledger rule."
        "Correct the problem named in the message; /v1/ops/check validates an operation without submitting it.";
    INTERNAL "internal" "The node cannot read its own data."
        "Read the node's log; `ganglion db verify` checks all its data once it is stopped.";
    UNAVAILABLE "unavailable" "The node is busy or stopping."
        "Try again in a moment.";
    LEADER_NOT_HOSTED "leader-not-hosted"
        "The node is not set up to answer tasks with the competition's leading submission."
        "Set host_leader and runner_command on this node, or use a node that has them.";
    GATEWAY_NOT_AUTHORISED "gateway-not-authorised" "The subnet's miners do not serve this node's calls."
        "Use a node that `ganglion gateway list` names, or ask a validator to authorise this one.";
    TIMEOUT "timeout" "The request timed out."
        "Try again, with a longer timeout if the request accepts one.";
}
