//! Everything that a release stored still opens, and the interfaces of 0.7.0 still exist.
//!
//! The fixtures are in `tests/fixtures/release`. Removals and changes fail, and additions pass.
//! The target `live` checks that the recorded subnets continue.

mod embedding;
mod extensions;
mod features;
mod interfaces;
mod roles;
mod rules_2;
mod rules_3;
mod rules_4;
mod rules_5;
mod stored;

use serde_json::{Value, json};

use crate::support::release::differences;

#[test]
fn additions_pass_and_other_changes_are_reported() {
    let recorded = json!({"a": [{"b": "<number>"}], "c": [1, 2], "d": "x"});
    let check = |today: Value| differences("", &recorded, &today);
    assert!(check(json!({"a": [{}, {"b": 7, "e": 0}], "c": [1, 2], "d": "x", "f": 0})).is_empty());
    assert_eq!(
        check(json!({"a": [{"b": "7"}], "c": [2, 1]})),
        [r#".a[0].b was "<number>" and is "7""#, ".c was [1,2] and is [2,1]", ".d is missing"]
    );
    assert_eq!(
        check(json!({"a": [], "c": [1, 2], "d": "y"})),
        [".a[0] is missing", r#".d was "x" and is "y""#]
    );
}
