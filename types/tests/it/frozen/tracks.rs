//! The encodings of rules 4, written out from the schema.

use ganglion_types::{Canonical as _, Epoch, Operation, Track, TrackFlags, TrackId, Tracks};

use super::Nested;

fn table(tracks: &[(&str, u32)]) -> Tracks {
    let track =
        |&(name, share): &(&str, u32)| Track { name: name.into(), share, ..Track::default() };
    Tracks(tracks.iter().map(track).collect())
}

#[test]
fn operations_on_tracks_keep_their_bytes() {
    let tracks = table(&[("a", 0), ("b", 1_000_000)]);
    let revise = Operation::ReviseTracks { effective: Epoch::new(7), tracks };
    for (op, bytes) in [
        (Operation::SetTrack { track: "b".into() }, &b"\x4a\x03\x0a\x01b"[..]),
        (revise, b"\x52\x12\x08\x07\x12\x0e\x0a\x03\x0a\x01a\x0a\x07\x0a\x01b\x10\xc0\x84\x3d"),
    ] {
        let op = Nested(op);
        assert_eq!(op.to_bytes(), bytes);
        assert_eq!(Nested::from_bytes(bytes, 99), Ok(op));
    }
}

#[test]
fn a_vote_to_revoke_keeps_its_bytes() {
    let op = Nested(Operation::Revoke { revision: 3 });
    assert_eq!(op.to_bytes(), b"\x5a\x02\x08\x03");
    assert_eq!(Nested::from_bytes(&op.to_bytes(), 99), Ok(op));
}

#[test]
fn flags_have_one_bit_per_active_track() {
    let tracks = table(&[("a", 0), ("b", 500_000), ("c", 500_000)]);
    let flags = TrackFlags { unscored: [TrackId(1)].into(), expired: [TrackId(2)].into() };
    assert_eq!(flags.to_bits(&tracks), 1 << 46 | 1 << 55);
    assert_eq!(TrackFlags::of(3 << 62 | 1 << 46 | 1 << 55 | 9, &tracks), flags);
}

#[test]
fn only_valid_tables_decode() {
    let decodes =
        |tracks: &[(&str, u32)]| Tracks::from_bytes(&table(tracks).to_bytes(), 999).is_ok();
    assert!(decodes(&[("a", 333_000), ("b", 333_000), ("c", 333_000)]));
    for invalid in [
        &[][..],
        &[("A", 1_000_000)],
        &[("a", 0), ("a", 1_000_000)],
        &[("a", 700_000), ("b", 200_000)],
        &[("a", 999_000), ("b", 1_000)],
        &[("a", u32::MAX), ("b", 1_000_001)],
        &["a", "b", "c", "d", "e", "f", "g", "h", "i"].map(|name| (name, 111_111)),
    ] {
        assert!(!decodes(invalid), "{invalid:?}");
    }
}
