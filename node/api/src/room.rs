//! The disk space that a competition's validator needs (`docs/spec/submissions.md`, "Storage").

use ganglion_types::Hyperparameters;

/// Number of replaced leaders per track whose archives are kept while there is space.
pub const FORMER_LEADERS_KEPT: usize = 3;

/// The space with which no entry can lack room for its turn, in bytes; 0 outside a competition.
///
/// With heats, that is an archive of the largest size for every uid, and the unpacked copies.
#[must_use]
pub fn least_room(rules: &Hyperparameters, tracks: usize) -> u64 {
    if rules.extensions.has_heats() {
        return most_room(rules, tracks);
    }
    let Some(table) = rules.extensions.competition else { return 0 };
    tracks as u64 * table.max_bytes * 2 * (u64::from(table.trials) + 1)
}

/// The space that a validator uses at most for the entries that it runs or is about to, in bytes.
#[must_use]
pub fn most_room(rules: &Hyperparameters, tracks: usize) -> u64 {
    let Some(table) = rules.extensions.competition else { return 0 };
    let unpacked = tracks as u64 * (2 * u64::from(table.trials) + 1);
    let copies = if rules.extensions.has_heats() {
        // Recent winners outlive their rows, and a few more entries are unpacked for their turns.
        u64::from(rules.max_allowed_uids) + unpacked + (tracks * FORMER_LEADERS_KEPT) as u64 + 3
    } else {
        2 * unpacked
    };
    copies * table.max_bytes
}
