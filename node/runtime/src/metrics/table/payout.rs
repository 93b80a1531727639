//! Metrics for burned pay, the leader rule and tracks.

use ganglion_types::TRACKS_MAX;

use super::{Label, Metric, Section, Since, Unit, at_most, counter, gauge};

const UID: Unit = Unit::Of("uid");
const EPOCHS: Unit = Unit::Of("epochs");
const RULE: Since = Since::Where("with the leader rule");
const LEADER: Since = Since::Where("while there is a leader");
const CHALLENGER: Since = Since::Where("while there is a challenger");
const TRACKS: Since = Since::Where("with tracks");
const TRACK: &[Label] = &[at_most("track", TRACKS_MAX, "the tracks that are not retired")];

const METRICS: &[Metric] = &[
    counter("ganglion_payout_burned_rao_total", Unit::Rao, "Miners' pay that was burned")
        .since(Since::Where("first epoch with a burn or the leader rule")),
    counter(
        "ganglion_payout_uncounted_epochs_total",
        EPOCHS,
        "Epochs in which half of the stake or more brought no new evaluation",
    )
    .since(Since::Where("first epoch with the leader rule")),
    gauge("ganglion_payout_leader_uid", UID, "Uid of the leader").since(LEADER),
    gauge("ganglion_payout_leader_epochs", EPOCHS, "Age of its lead").since(LEADER),
    gauge("ganglion_payout_margin_ratio", Unit::Ratio, "Lead that a challenger must exceed")
        .since(LEADER),
    gauge("ganglion_payout_hold_epochs", EPOCHS, "The parameter payout.hold, in counted epochs")
        .since(RULE),
    gauge("ganglion_payout_challenger_uid", UID, "Uid of the foremost challenger")
        .since(CHALLENGER),
    gauge(
        "ganglion_payout_challenger_lead",
        Unit::Of("fraction"),
        "Its lead over the leader; negative if it is behind",
    )
    .since(Since::Where("while there are both")),
    gauge("ganglion_payout_challenger_epochs", EPOCHS, "Counted epochs of its streak or trial")
        .since(CHALLENGER),
    gauge(
        "ganglion_payout_queue_length",
        Unit::Of("submissions"),
        "Submissions that are queued or on trial",
    )
    .since(Since::Where("in a competition")),
    gauge("ganglion_payout_own_leading", Unit::Flag, "1 while this node's uid is the leader")
        .since(Since::Where("with the leader rule and a uid")),
    gauge(
        "ganglion_payout_own_challenge_epochs",
        EPOCHS,
        "Counted epochs of this miner's streak or trial",
    )
    .since(Since::Where("while it has one")),
    gauge("ganglion_track_share", Unit::Ratio, "A track's share of the miners' pay")
        .by(TRACK)
        .since(TRACKS),
    gauge("ganglion_track_paid_ratio", Unit::Ratio, "Part of that pay that it last received")
        .by(TRACK)
        .since(TRACKS)
        .note("The rest of its share was burned."),
    gauge("ganglion_track_miners", Unit::Of("miners"), "Miners on a track").by(TRACK).since(TRACKS),
    gauge(
        "ganglion_track_scoring_stake_ratio",
        Unit::Ratio,
        "Share of the stake that has not stopped scoring a track",
    )
    .by(TRACK)
    .since(Since::Where("while it has something to score")),
    gauge("ganglion_track_leader_uid", UID, "Uid of a track's leader").by(TRACK).since(LEADER),
];

pub(super) const PAYOUT: Section = Section {
    title: "Leader rule",
    text: "These describe a subnet with [`[payout]`](spec/competitions.md) or [tracks](spec/tracks.md); other subnets have none of them. A gauge is absent while it has no value. With tracks, the `payout` gauges of the leader and the challenger describe the default track, and `own` ones the miner's track; an epoch is uncounted if it counted for no track.",
    metrics: METRICS,
};
