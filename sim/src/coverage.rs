//! The events that a long campaign must contain, so that it cannot pass without testing every rule.

use crate::report::Contests;

const REQUIRED: &[&str] = &[
    "attacks of a stranger",
    "backups restored",
    "conflicts found",
    "disks lost",
    "disks repaired",
    "disks restored from a copy",
    "empty starts that wait",
    "epochs counted",
    "epochs marked with excuses",
    "epochs that burn a uid's pay",
    "epochs with burned pay",
    "eras closed",
    "evaluations carried over",
    "former leaders paid",
    "histories of departed keys",
    "gateways served",
    "group commits",
    "halvings",
    "heartbeats",
    "histories without a quorum",
    "incidents after another",
    "incidents in a halt",
    "keys moved",
    "keys moved without their log",
    "leader failures skipped",
    "leaders made the burn uid",
    "leaders that submitted again",
    "leads won by a streak",
    "leads won by a trial",
    "links ended",
    "links forged",
    "links made",
    "links replaced",
    "links revoked",
    "links rotated",
    "marking revised",
    "marking switched off",
    "marking switched on",
    "marks compared",
    "members not served",
    "newcomers at the limit",
    "outages excused",
    "packages of the owner alone",
    "packages that were voted on",
    "payments restaked",
    "penalties of cheats",
    "records deleted",
    "records ended",
    "records set",
    "restaking switched off",
    "restores of every node",
    "restores of several nodes",
    "restores without an intact peer",
    "revisions to rules 2",
    "revisions to rules 4",
    "segments deleted",
    "sheets forged",
    "stake refused as not admitted",
    "submissions refused as frozen",
    "successors derived",
    "trials lost",
    "trials restarted by a revision",
    "trials restarted by rules 2",
    "trials won early",
    "uids pruned",
    "validators admitted",
    "validators left out",
    "validators resumed by command",
    "validators seated",
    "validators unseated",
    "vectors counted",
];

const REQUIRED_WITH_TRACKS: &[&str] = &[
    "averages below least_score",
    "epochs that pay only some tracks",
    "epochs that pay several tracks",
    "epochs with several leaders",
    "leads won by a streak",
    "marks compared",
    "successors derived",
    "switches",
    "switches of a leader",
    "switches refused on trial",
    "tracks added",
    "tracks expired as silent",
    "tracks expired as stale",
    "tracks gained",
    "tracks gained during a trial",
    "tracks kept in a void round",
    "tracks proposed by the owner",
    "returns of tracks' params",
    "tracks retired",
    "tracks reweighed",
    "tracks skipped by a minority",
    "tracks weighed by a minority",
    "tracks with new params",
    "trials lost",
    "uids pruned",
];

impl Contests {
    /// Returns the required events that have not occurred.
    #[must_use]
    pub fn missing(&self) -> Vec<&'static str> {
        REQUIRED.iter().copied().filter(|event| self.get(event) == 0).collect()
    }

    /// Returns the events that the seeds with tracks require, and that have not occurred.
    #[must_use]
    pub fn missing_with_tracks(&self) -> Vec<&'static str> {
        REQUIRED_WITH_TRACKS.iter().copied().filter(|event| self.get(event) == 0).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_is_missing_until_it_occurs() {
        let mut events = Contests::default();
        REQUIRED.iter().for_each(|event| events.count(event, usize::from(*event != "halvings")));
        assert_eq!(events.missing(), ["halvings"]);
    }
}
