//! Describes the fields that the optional tables had in release 0.2.0. The lengths of these arrays are
//! part of the API, so later parameters appear only in [`ganglion_types::Parameter::ALL`].

use ganglion_base::document::Field;

use crate::manifest::declared::{first, named};

pub(crate) const SHARES: Field = Field {
    key: "shares",
    unit: "list of decimals",
    bounds: "1 to 4 shares, not rising, at most 1 in all",
    default: "[1]",
    about: "Pay of the leader and of the last former leaders. The rest is split by incentive.",
    origin: "",
};

pub(super) const EXTERNAL: Field = Field {
    key: "external",
    unit: "true or false",
    bounds: "true or false",
    default: "false",
    about: "Whether validators' own programs set the weights, in place of rounds. Cannot be revised.",
    origin: "",
};

/// Fields of `[payout]`, all optional.
pub const PAYOUT: [Field; 8] = {
    let [burn, leader, margin, hold, floor, decay] = first("payout");
    [burn, named("payout.burn_uid"), leader, margin, hold, floor, decay, SHARES]
};

/// Fields of `[records]`, all optional.
pub const RECORDS: [Field; 1] = first("records");

/// Fields of `[competition]`, all optional.
pub const COMPETITION: [Field; 8] = first("competition");

/// A field of `[marking]`.
pub const EXCUSE_UNANSWERED: Field = named("marking.excuse_unanswered");

/// The name and the fields of each table.
pub const TABLES: [(&str, &[Field]); 8] = [
    ("payout", &PAYOUT),
    ("records", &RECORDS),
    ("competition", &COMPETITION),
    ("weights", &[EXTERNAL]),
    ("links", &first::<1>("links")),
    ("committee", &first::<3>("committee")),
    ("rewards", &first::<2>("rewards")),
    ("serving", &first::<1>("serving")),
];
