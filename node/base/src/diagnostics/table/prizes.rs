//! Error codes for prizes and payout notes.

use crate::diagnostics::code::{Area, Code, area};

area! { PRIZES "Prizes"
    PAYEE_REFUSED "payee-refused" "A payout address, or the signed note that names one, cannot be used."
        "Copy the address from your wallet, and give its chain too, as in 8453:0x3F9a...";
    NO_REFEREE "no-referee"
        "The node is not set up as a referee, which reports earnings to a prize's contract, or its referee \
         files cannot be used."
        "Run `ganglion prize referee --rpc URL` on the node's machine, as the user that runs the node.";
    PRIZE_TERMS "prize-terms" "A prize's terms are invalid or risky."
        "Read about the terms in `ganglion prize create --help`, and change the one that the message names.";
    PRIZE_REFUSED "prize-refused" "The address is not a prize contract of this subnet that this node can use."
        "Ask the sponsor for the prize's address and chain, and compare `ganglion prize show`.";
}
