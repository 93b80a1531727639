//! The emission that `subnet new` chooses, and what `subnet show` says of it.

use crate::support::process::subnet_of_two;
use crate::support::run::Ganglion;

const DAY_MS: u64 = 86_400_000;

#[test]
fn fits_emission_to_90_days_and_warns_if_larger() {
    let home = Ganglion::new();
    subnet_of_two(&home, "10s");
    let show = |flags: &str| {
        let new = "subnet new --name s --no-preset --force --participants v.toml";
        home.ok(&format!("{new} {flags}").split_whitespace().collect::<Vec<_>>());
        let shown = home.json(&["subnet", "show", "s.toml"]);
        let is_warned = shown["warnings"].to_string().contains("the emission is large");
        (shown["rewards"]["miners_earn_a_third_in_ms"].as_u64(), is_warned)
    };
    let (fitted, is_warned) = show("");
    assert!((90 * DAY_MS..99 * DAY_MS).contains(&fitted.unwrap()) && !is_warned, "{fitted:?}");
    // With a stake of 100, miners need 50 to reach a third, and they get half of the emission.
    assert_eq!(show("--emission 10"), (Some(100_000), true));
    assert_eq!(show("--emission 10 --burn 0.5"), (Some(200_000), true));
    assert_eq!(show("--emission 10 --halving-epochs 8"), (Some(120_000), true));
    assert_eq!(show("--emission 10 --halving-epochs 5"), (None, false));
    assert_eq!(show("--emission 10 --approval"), (Some(100_000), false));
}
