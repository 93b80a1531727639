use super::*;

#[test]
fn a_projects_tracks_keep_the_subnets_order() {
    let table = |all: &[(&str, u32)]| {
        let track = |(name, share): &(&str, u32)| Track {
            name: (*name).into(),
            share: *share,
            ..Track::default()
        };
        Tracks(all.iter().map(track).collect())
    };
    let current = table(&[("a", 500_000), ("b", 500_000)]);
    let merged = of_project(&current, &table(&[("c", 300_000), ("b", 700_000)]));
    assert_eq!(merged, table(&[("a", 0), ("b", 700_000), ("c", 300_000)]));
    assert!(merged.follows(&current));
}
