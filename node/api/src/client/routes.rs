//! One method for each route. `docs/API.md` describes them, and [`ApiError`] their failures.
//!
//! The event stream, the OpenAPI document and the downloads of whole archives are for browsers, and
//! have no method.

use std::fmt::Display;

use ganglion_types::submission::{INDEX_BYTES_MAX, PART_BYTES};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use serde_json::value::RawValue;
use ureq::http::Method;

use super::{ApiError, Client, JSON};
use crate::about::{NodeInfo, SubnetInfo};
use crate::account_history::{AccountHistory, Earnings};
use crate::competition::Leaderboard;
use crate::gateways::Gateways;
use crate::history::{EpochCut, ParticipantHistory, Payouts, RecentHistory, Signers};
use crate::invitation::InvitationReport;
use crate::links::Links;
use crate::own_weights::OwnWeights;
use crate::package::SubnetPackages;
use crate::rounds::Rounds;
use crate::seats::Seats;
use crate::shares::Shares;
use crate::submissions::{Holding, Records, SubmissionDetail, SubmissionReports, SubmissionTerms};
use crate::types::{
    Account, AnchorEntry, AnchorFound, AnchorStatus, EXCLUSIVE_NONCE, EpochDetail, EpochSummary,
    ForkSeen, IDEMPOTENCY_KEY, InForce, Metagraph, OpCheck, OpStatus, Peer, Ready, Registration,
    RegistryView, ReplayReport, Revisions, Score, StageRows, Stages, Status, SubmitOp, SubmittedOp,
    TaskSample, WitnessSeen,
};
use crate::{
    Explanation, Ledger, PackageReadme, PayeesReport, PrizePayReport, PrizesReport, ProofCut,
    StatementPage, StatementQuery, TracksReport,
};

/// Appends the parameters that have a value to a path.
fn with_query(path: String, parameters: &[(&str, Option<String>)]) -> String {
    let given = parameters.iter().filter_map(|(name, value)| Some((name, value.as_ref()?)));
    let query = url::form_urlencoded::Serializer::new(String::new()).extend_pairs(given).finish();
    if query.is_empty() { path } else { format!("{path}?{query}") }
}

/// Defines methods for `GET` routes. The arguments after `;` are optional query parameters.
macro_rules! reads {
    ($($name:ident($($part:ident: $of_part:ty),* $(; $($key:ident: $of_key:ty),+)?) -> $reply:ty = $path:literal;)+) => {$(
        #[doc = concat!("`GET ", $path, "`.")]
        pub fn $name(&self $(, $part: $of_part)* $($(, $key: Option<$of_key>)+)?) -> Result<$reply, ApiError> {
            let query = [$($((stringify!($key), $key.map(|value| value.to_string()))),+)?];
            self.get(&with_query(format!($path), &query))
        }
    )+};
}

impl Client {
    reads! {
        account(coldkey: impl Display; from: u64) -> Account = "/v1/accounts/{coldkey}";
        account_earnings(coldkey: impl Display) -> Earnings = "/v1/accounts/{coldkey}/earnings";
        account_history(coldkey: impl Display; from: u64, to: u64) -> AccountHistory
            = "/v1/accounts/{coldkey}/history";
        anchors() -> AnchorStatus = "/v1/anchors";
        anchor_entries(; from: u64, witness: &str) -> Vec<AnchorEntry> = "/v1/anchors/entries";
        find_anchors(epoch: u64) -> Vec<AnchorFound> = "/v1/anchors/find/{epoch}";
        anchor_witnesses() -> Vec<WitnessSeen> = "/v1/anchors/witnesses";
        competition(; track: &str) -> Leaderboard = "/v1/competition";
        epochs(; from: u64, limit: u64) -> Vec<EpochSummary> = "/v1/epochs";
        epoch(epoch: u64) -> EpochDetail = "/v1/epochs/{epoch}";
        epoch_cut(epoch: u64) -> EpochCut = "/v1/epochs/{epoch}/cut";
        explain_epoch(epoch: u64) -> Explanation = "/v1/epochs/{epoch}/explain";
        epoch_payouts(epoch: u64) -> Payouts = "/v1/epochs/{epoch}/payouts";
        proof(epoch: u64, hotkey: impl Display; from: u64, at: ProofCut, era: bool) -> Value
            = "/v1/epochs/{epoch}/proof/{hotkey}";
        replay_epoch(epoch: u64) -> ReplayReport = "/v1/epochs/{epoch}/replay";
        epoch_signers(epoch: u64) -> Signers = "/v1/epochs/{epoch}/signers";
        stages(epoch: u64) -> Stages = "/v1/epochs/{epoch}/stages";
        stage_rows(epoch: u64, stage: &str; after: &str, limit: usize) -> StageRows
            = "/v1/epochs/{epoch}/stages/{stage}";
        gateways() -> Gateways = "/v1/gateways";
        recent_history(; uids: &str, epochs: u64) -> RecentHistory = "/v1/history";
        invitation() -> InvitationReport = "/v1/invitation";
        ledger() -> Ledger = "/v1/ledger";
        links() -> Links = "/v1/links";
        metagraph() -> Metagraph = "/v1/metagraph";
        node() -> NodeInfo = "/v1/node";
        operation(id: impl Display; since: u64, until: u64) -> OpStatus = "/v1/ops/{id}";
        package() -> SubnetPackages = "/v1/package";
        package_readme(digest: &str) -> PackageReadme = "/v1/package/{digest}/readme";
        package_sample(digest: &str; track: &str) -> TaskSample = "/v1/package/{digest}/sample";
        parameters() -> InForce = "/v1/parameters";
        participant_history(participant: impl Display; from: u64, to: u64, points: u64)
            -> ParticipantHistory = "/v1/participants/{participant}/history";
        payees(; after: &str) -> PayeesReport = "/v1/payees";
        peers() -> Vec<Peer> = "/v1/peers";
        prizes() -> PrizesReport = "/v1/prizes";
        prize_pay(; coldkey: &str, uid: u16) -> PrizePayReport = "/v1/prizes/pay";
        records(; participant: &str, from: u16) -> Records = "/v1/records";
        registration() -> Registration = "/v1/registration";
        registry() -> RegistryView = "/v1/registry";
        revisions() -> Revisions = "/v1/revisions";
        rounds(; limit: u32) -> Rounds = "/v1/rounds";
        scores() -> Vec<Score> = "/v1/scores";
        seats() -> Seats = "/v1/seats";
        shares() -> Shares = "/v1/shares";
        status() -> Status = "/v1/status";
        submission_terms() -> SubmissionTerms = "/v1/submissions";
        submission(participant: impl Display) -> SubmissionDetail = "/v1/submissions/{participant}";
        submission_reports(participant: impl Display) -> SubmissionReports
            = "/v1/submissions/{participant}/reports";
        subnet() -> SubnetInfo = "/v1/subnet";
        sample_task(; number: u32, track: &str) -> TaskSample = "/v1/tasks/sample";
        tracks() -> TracksReport = "/v1/tracks";
        own_weights() -> OwnWeights = "/v1/weights";
    }

    #[cfg(feature = "consensus")]
    reads! {
        dump_epoch(epoch: u64) -> crate::dump::Dump = "/v1/epochs/{epoch}/dump";
    }

    /// `GET /v1/earnings`.
    pub fn earnings(&self, query: &StatementQuery) -> Result<StatementPage, ApiError> {
        let number = |value: Option<u64>| value.map(|value| value.to_string());
        // Older nodes refuse a parameter that they do not know, even if it is false.
        let switch = |value: Option<bool>| (value == Some(true)).then(|| "true".into());
        let parameters = [
            ("from_ms", number(query.from_ms)),
            ("to_ms", number(query.to_ms)),
            ("pool_rao", number(query.pool_rao)),
            ("page", number(query.page)),
            ("eras", switch(query.eras)),
            ("from_submission", switch(query.from_submission)),
        ];
        self.get(&with_query("/v1/earnings".into(), &parameters))
    }

    /// `GET /healthz`.
    pub fn live(&self) -> Result<(), ApiError> {
        self.get_text("/healthz").map(drop)
    }

    /// `GET /readyz`. A node that is not ready is not an error.
    pub fn readiness(&self) -> Result<Ready, ApiError> {
        // Such a node sends the usual body with status 503.
        let (status, body) = self.text(self.once(Method::GET, "/readyz", &[], &[])?)?;
        self.parse(status, &body).map_err(|_| self.refusal(status, &body))
    }

    /// `GET /metrics`.
    pub fn metrics(&self) -> Result<String, ApiError> {
        self.get_text("/metrics")
    }

    /// `GET /v1/package/{digest}/index`.
    pub fn package_index(&self, digest: &str) -> Result<Vec<u8>, ApiError> {
        self.download(&format!("/v1/package/{digest}/index"), INDEX_BYTES_MAX as u64)
    }

    /// `GET /v1/package/{digest}/parts/{part}`.
    pub fn package_part(&self, digest: &str, part: u32) -> Result<Vec<u8>, ApiError> {
        self.download(&format!("/v1/package/{digest}/parts/{part}"), PART_BYTES)
    }

    /// `GET /v1/submissions/{participant}/index`.
    pub fn submission_index(&self, participant: &str) -> Result<Vec<u8>, ApiError> {
        self.download(&format!("/v1/submissions/{participant}/index"), INDEX_BYTES_MAX as u64)
    }

    /// `GET /v1/submissions/{participant}/parts/{part}`.
    pub fn submission_part(&self, participant: &str, part: u32) -> Result<Vec<u8>, ApiError> {
        self.download(&format!("/v1/submissions/{participant}/parts/{part}"), PART_BYTES)
    }

    /// `POST /v1/submissions/{participant}/fetch`.
    pub fn fetch_submission(&self, participant: &str) -> Result<Holding, ApiError> {
        self.put(&format!("/v1/submissions/{participant}/fetch"), &serde_json::Map::new())
    }

    /// `POST /v1/uploads`.
    pub fn begin_upload(&self, index: &[u8]) -> Result<Holding, ApiError> {
        self.upload("/v1/uploads", index)
    }

    /// `POST /v1/uploads/{commitment}/parts/{part}`.
    pub fn upload_part(
        &self,
        commitment: &str,
        part: u32,
        bytes: &[u8],
    ) -> Result<Holding, ApiError> {
        self.upload(&format!("/v1/uploads/{commitment}/parts/{part}"), bytes)
    }

    /// `POST /v1/uploads/package`.
    pub fn begin_package_upload(&self, index: &[u8]) -> Result<Holding, ApiError> {
        self.upload("/v1/uploads/package", index)
    }

    /// `POST /v1/uploads/package/{digest}/parts/{part}`.
    pub fn upload_package_part(
        &self,
        digest: &str,
        part: u32,
        bytes: &[u8],
    ) -> Result<Holding, ApiError> {
        self.upload(&format!("/v1/uploads/package/{digest}/parts/{part}"), bytes)
    }

    /// `POST /v1/anchors/retry`.
    pub fn retry_anchors(&self) -> Result<AnchorStatus, ApiError> {
        self.put("/v1/anchors/retry", &serde_json::Map::new())
    }

    /// `POST /v1/forks`, with the content of a proof's file.
    pub fn report_fork(&self, proof: &RawValue) -> Result<ForkSeen, ApiError> {
        self.put("/v1/forks", &proof)
    }

    /// `POST /v1/ops/check`.
    pub fn check_operation(&self, op: &SubmitOp) -> Result<OpCheck, ApiError> {
        self.put("/v1/ops/check", op)
    }

    /// `POST /v1/ops`, once, because only the caller can tell what a refusal after a retry means.
    /// With `exclusive`, the node refuses a nonce that a pending operation uses.
    pub fn submit_operation(
        &self,
        op: &SubmitOp,
        idempotency_key: &str,
        exclusive: bool,
    ) -> Result<SubmittedOp, ApiError> {
        let exclusive = if exclusive { "true" } else { "false" };
        let headers = [JSON, (IDEMPOTENCY_KEY, idempotency_key), (EXCLUSIVE_NONCE, exclusive)];
        self.json(self.once(Method::POST, "/v1/ops", &headers, &self.encode(op)?)?)
    }

    /// `POST /v1/tasks`, once, because miners may already have worked on it. The caller's types
    /// say which of the optional fields it sends and reads.
    pub fn call_task<T: DeserializeOwned>(&self, call: &impl Serialize) -> Result<T, ApiError> {
        self.post("/v1/tasks", call)
    }

    /// `POST /v1/weights`.
    pub fn set_weights(&self, vector: &impl Serialize) -> Result<OwnWeights, ApiError> {
        self.put("/v1/weights", vector)
    }
}
