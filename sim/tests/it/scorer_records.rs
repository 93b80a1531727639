//! The records of scorer failures that released versions have stored.

use ganglion_subnet::queue::Queue;
use serde_json::{Value, json};

/// Written by release 0.6.0, in the format that 0.7.0 has too. No field of uid 7 has its default value,
/// because a key that is no longer recognised would silently get that value.
const RELEASED: &str = include_str!("scorer-records-0.6.0.json");

fn imported(stored: &Value) -> Value {
    json!(Queue::new(serde_json::from_value(stored.clone()).unwrap()).accounts())
}

#[test]
fn suspensions_and_pauses_stay_and_slow_or_quarantined_miners_are_on_probation() {
    let mut stored: Value = serde_json::from_str(RELEASED).unwrap();
    stored["miners"]["8"]["slow_until"] = json!(70);
    let accounts = imported(&stored);

    assert_eq!(accounts["paused_until"], stored["paused_until"]);
    for (uid, probation_until) in [("7", 8), ("8", 70)] {
        for key in ["registered_at", "rounds", "is_suspect", "bar"] {
            assert_eq!(accounts["miners"][uid][key], stored["miners"][uid][key], "{key}");
        }
        assert_eq!(accounts["miners"][uid]["apart_until"], probation_until);
    }
    assert_eq!(imported(&accounts), accounts);
}
