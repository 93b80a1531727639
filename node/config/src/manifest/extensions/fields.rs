//! Describes the fields of the optional tables that no parameter declares.

use ganglion_base::document::Field;

/// The list that stands for the four shares of `[payout]`.
pub const SHARES: Field = Field {
    key: "shares",
    unit: "list of decimals",
    bounds: "1 to 4 shares, not rising, at most 1 in all",
    default: "[1]",
    about: "Pay of the leader and of the last former leaders. The rest is split by incentive.",
    origin: "",
};

/// The only field of `[weights]`.
pub const EXTERNAL: Field = Field {
    key: "external",
    unit: "true or false",
    bounds: "true or false",
    default: "false",
    about: "Whether validators' own programs set the weights, in place of rounds. Cannot be revised.",
    origin: "",
};
