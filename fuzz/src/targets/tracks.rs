//! The part of the target `execute` that has tracks: whatever is signed, no track's miners get more
//! than its share.

use std::sync::{Arc, LazyLock};

use arbitrary::{Result, Unstructured};
use ganglion_consensus::ledger::{Payout, State, TrackState};
use ganglion_types::extensions::Rules;
use ganglion_types::{Epoch, Item, Operation, PayoutRules, Rao, Track, TrackId, Tracks};

use super::ledger::fixture::{Subnet, coldkey, hotkey, model};
use super::ledger::{Scenario, close, item};

/// A subnet with two tracks, each with a leader, and a pending revision that retires the first.
pub(super) static TRACKS: LazyLock<Scenario> = LazyLock::new(scenario);

fn table(shares: &[u32]) -> Tracks {
    let tracks = shares.iter().enumerate().map(|(id, share)| Track {
        name: id.to_string(),
        share: *share,
        least_score: share / 2,
        params: model(&share.to_string()),
        test_size: 0,
    });
    Tracks(tracks.collect())
}

fn revision(shares: &[u32]) -> Operation {
    Operation::ReviseTracks { effective: Epoch::new(1), tracks: table(shares) }
}

fn scenario() -> Scenario {
    let unit = Rao::PER_UNIT;
    let subnet = Subnet::with(&[70 * unit, 20 * unit, 10 * unit], 4, |manifest| {
        let mut payout = PayoutRules::LEADER;
        payout.hold = 1;
        payout.shares = [500_000, 200_000, 0, 0];
        let rules = &mut manifest.hyperparameters;
        rules.max_allowed_uids = 7;
        rules.max_validators = 3;
        rules.revision_delay = 2;
        rules.commit_reveal_weights_enabled = false;
        rules.extensions.rules = Rules::V4;
        rules.extensions.payout = Some(payout);

        let genesis = &mut manifest.extensions.tracks;
        genesis.tracks = table(&[700_000, 300_000]);
        genesis.miners = [(hotkey(5), TrackId(1)), (hotkey(6), TrackId(1))].into();
    });

    let genesis = State::genesis(Arc::clone(&subnet.manifest)).expect("a valid manifest");
    let items = vec![
        subnet.weights(0, 1, 1, &[(3, u16::MAX), (4, 9), (5, 30_000), (6, 9)]),
        subnet.operation(1, genesis.account(&coldkey(1)).nonce, revision(&[0, 1_000_000])),
    ];
    let (state, _) = close(&subnet, &genesis, items);
    assert!(TrackState::active(&state).all(|track| track.leader().is_some()));
    assert_eq!(state.revisions().len(), 1);
    Scenario { subnet, state }
}

/// Draws an item that is likely to be executed, or else any item.
fn track_item(u: &mut Unstructured<'_>, subnet: &Subnet, state: &State) -> Result<Item> {
    let closing = state.next_epoch().get();
    let validator = u.int_in_range(0..=2)?;
    let nonce = state.account(&coldkey(validator)).nonce;
    Ok(match u.int_in_range(0..=7)? {
        0 | 1 => {
            let number = u.int_in_range(2..=7)?;
            let signer = state.uid_of(&hotkey(number)).and_then(|uid| state.participant(uid));
            let switch = Operation::SetTrack { track: u.int_in_range(0..=3_u8)?.to_string() };
            subnet.of_hotkey(number, signer.map_or(0, |of| of.nonce), switch)
        }
        2 => {
            let mut shares = Vec::new();
            for _ in 0..u.int_in_range(0..=8)? {
                shares.push(*u.choose(&[0, 9_999, 10_000, 60_000, 90_000, 120_000])?);
            }
            shares.push(1_000_000 - shares.iter().sum::<u32>());
            subnet.operation(validator, nonce, revision(&shares))
        }
        3 => subnet.approve(validator, nonce, u.int_in_range(0..=3)?),
        4 | 5 => {
            let mut row = Vec::new();
            for uid in 3..7 {
                row.push((uid, *u.choose(&[u16::MAX, 0, 1, 30_000])?));
            }
            // The upper bits of the sequence number are flags.
            subnet.weights(validator, closing, u.arbitrary()?, &row)
        }
        _ => item(u, subnet, closing)?,
    })
}

fn assert_within_shares(state: &State, payout: &Payout) {
    let total: u64 = TrackState::active(state).map(|track| u64::from(track.share())).sum();
    for track in TrackState::all(state) {
        let own =
            payout.shares.iter().filter(|of| TrackState::of_miner(state, of.uid).id == track.id);
        let claims: u64 = own.map(|share| share.mining).sum();
        let most = (u64::from(track.share()) << 32).div_ceil(total);
        assert!(claims <= most, "track {:?} claims {claims}, of at most {most}", track.id);
    }
}

pub(super) fn epochs(u: &mut Unstructured<'_>) -> Result<()> {
    let subnet = &TRACKS.subnet;
    let mut state = TRACKS.state.clone();
    for _ in 0..u.int_in_range(1..=8)? {
        let items = (0..u.int_in_range(0..=6)?).map(|_| track_item(u, subnet, &state));
        let (next, payout) = close(subnet, &state, items.collect::<Result<_>>()?);

        assert_within_shares(&state, &payout);
        assert!(next.tracks().follows(state.tracks()), "a track was renamed or revived");
        state = next;
    }
    Ok(())
}
