//! `/v1/downloads`: the archives of the package and of the public leader, as attachments.
//!
//! Every caller gets the same answers, with or without the API token, and no request makes the node
//! fetch anything. Ranges and conditions are ignored, so each request takes the same checks.

use std::net::Ipv4Addr;
use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, Request, State};
use axum::http::{HeaderName, Method, header};
use axum::response::{IntoResponse, Response};
use ganglion_api::package::PackageState;
use ganglion_api::states::DownloadState;
use ganglion_api::{
    Download, Downloads, LeaderDownload, PackageDownload, Privacy, leading_submission,
};
use ganglion_consensus::ledger::{State as Ledger, Submission, TrackState};
use ganglion_types::Digest;
use ganglion_types::package::PackageId;

use super::package::{TrackQuery, no_package};
use super::submissions::BINARY;
use super::tasks::find_track;
use crate::download_limits::visitor_address;
use crate::{ApiError, App, Shared, guard};

/// Maximum number of characters that a subnet's or a track's name adds to a file name.
const NAME_CHARS_MAX: usize = 40;
const FETCHING_RETRY_SECONDS: u64 = 10;

/// What an archive contains. This names fixed bytes, so a download never continues with a later
/// package or leader.
#[derive(Clone, Debug)]
enum Content {
    Package(PackageId),
    Leader(Submission),
}

/// Why this node does not serve an archive.
#[derive(Debug)]
enum Obstacle {
    /// The text says until when.
    Private(String),
    DownloadsOff,
    LeaderNotOffered,
    Fetching,
    /// Waiting is unlikely to help. The text says why.
    Failed(String),
}

impl Obstacle {
    const fn state(&self) -> DownloadState {
        match self {
            Self::Private(_) => DownloadState::Private,
            Self::DownloadsOff | Self::LeaderNotOffered => DownloadState::NotOffered,
            Self::Fetching => DownloadState::Fetching,
            Self::Failed(_) => DownloadState::Failed,
        }
    }

    fn error(&self) -> ApiError {
        match self {
            Self::Private(until) => {
                ApiError::forbidden(format!("the leader's submission is {until}"))
                    .with_hint("Wait for its release. Until then, nobody can download it here.")
            }
            Self::DownloadsOff => ApiError::forbidden("this node offers no downloads").with_hint(
                "Join the subnet, and use `ganglion package download` or `ganglion submission \
                 download leader`. This node's download_rate is 0.",
            ),
            Self::LeaderNotOffered => ApiError::forbidden("this node does not offer the leader")
                .with_hint(
                    "Join the subnet and run `ganglion submission download leader`, or ask the \
                     node's operator to set offer_leader.",
                ),
            Self::Fetching => ApiError::busy("this node does not hold the whole archive yet")
                .with_hint("Try again later. If this lasts, the node's log says why.")
                .with_retry_after(FETCHING_RETRY_SECONDS),
            Self::Failed(reason) => ApiError::busy(format!("the archive is missing: {reason}"))
                .with_hint("Use another node, or tell this one's operator. Its log has details."),
        }
    }
}

impl Content {
    const fn size(&self) -> u64 {
        match self {
            Self::Package(id) => id.size,
            Self::Leader(row) => row.size,
        }
    }

    fn obstacle(&self, app: &App, state: &Ledger) -> Option<Obstacle> {
        if let Self::Leader(row) = self {
            let privacy = Privacy::of(state, row);
            if privacy.is_private {
                return Some(Obstacle::Private(privacy.describe()));
            }
        }
        if !app.downloads.allow_downloads() {
            return Some(Obstacle::DownloadsOff);
        }

        let is_held = match self {
            Self::Package(id) => {
                app.context.packages.as_ref().is_some_and(|store| store.holds(*id))
            }
            Self::Leader(_) if !offers_leader(app) => return Some(Obstacle::LeaderNotOffered),
            Self::Leader(row) => {
                let store = app.context.submissions.as_ref();
                store.is_some_and(|store| store.holding(row).held_bytes == row.size)
            }
        };
        (!is_held).then(|| self.failure(app).map_or(Obstacle::Fetching, Obstacle::Failed))
    }

    /// Why the node does not get an archive that it lacks, if its store knows.
    fn failure(&self, app: &App) -> Option<String> {
        match self {
            Self::Package(_) => {
                let current = app.context.packages.as_ref()?.status().current?;
                // The store's own text may contain a path, which visitors must not see.
                let reason = "the package is invalid, or the node cannot store it";
                (current.state == PackageState::Failed).then(|| reason.into())
            }
            Self::Leader(row) => app.context.submissions.as_ref()?.storage_problem(row),
        }
    }

    /// Reads a part, which the store verifies against its hash.
    async fn part(self, app: Arc<App>, number: u32) -> Option<Vec<u8>> {
        match self {
            Self::Package(id) => {
                app.context.packages.as_ref()?.content(id.digest, Some(number)).await
            }
            Self::Leader(row) => {
                let bytes = app.context.submissions.as_ref()?.part(&row, number).await?;
                // A revision can make the leader private again during a download.
                let is_private = Privacy::of(&app.context.view.state(), &row).is_private;
                (!is_private).then_some(bytes)
            }
        }
    }
}

/// Only a competition offers its package, because only its contestants need the files in advance.
fn offered_package(state: &Ledger) -> Result<PackageId, ApiError> {
    let id = state.task_params().and_then(PackageId::of).ok_or_else(no_package)?;
    if state.hyperparameters().extensions.competition.is_none() {
        return Err(ApiError::not_found("only a competition offers its package as a download")
            .with_hint("Join the subnet, and use `ganglion package download`."));
    }
    Ok(id)
}

fn offers_leader(app: &App) -> bool {
    app.downloads.allow_downloads()
        && app.context.submissions.as_ref().is_some_and(|store| store.offers_leader())
}

/// Joins `names` and the start of `digest`, as in `speech-package-1a2b3c4d.tar`. Others chose the
/// names, so only their ASCII letters and digits reach a header, a disk or a shell.
fn file_name(names: &[&str], digest: &Digest) -> String {
    let names = names.iter().map(|name| name.chars().take(NAME_CHARS_MAX).collect::<String>());
    let text = names.collect::<Vec<_>>().join(" ").to_ascii_lowercase();
    let words = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    format!("{}-{:.8}.tar", words.collect::<Vec<_>>().join("-"), digest.to_hex())
}

/// An archive that the certified state names, and whether this node serves it in that state.
#[derive(Debug)]
struct Archive {
    content: Content,
    file_name: String,
    obstacle: Option<Obstacle>,
}

impl Archive {
    fn package(app: &App, state: &Ledger, id: PackageId) -> Self {
        let content = Content::Package(id);
        let file_name = file_name(&[&state.manifest().name, "package"], &id.digest);
        Self { obstacle: content.obstacle(app, state), content, file_name }
    }

    fn leader(app: &App, state: &Ledger, track: TrackState<'_>) -> Option<Self> {
        let (uid, row) = leading_submission(state, track)?;
        let content = Content::Leader(row.clone());
        let label = format!("leader-uid{uid}");
        let names = [&state.manifest().name, track.name().unwrap_or_default(), &label];
        let file_name = file_name(&names, &row.commitment);
        Some(Self { obstacle: content.obstacle(app, state), content, file_name })
    }

    fn describe(self, url: String) -> Download {
        let obstacle = self.obstacle.as_ref();
        Download {
            state: obstacle.map_or(DownloadState::Ready, Obstacle::state),
            url: obstacle.is_none().then_some(url),
            file_name: self.file_name,
            bytes: self.content.size(),
            reason: obstacle.map(|obstacle| obstacle.error().to_string()),
        }
    }

    fn serve(self, app: &Arc<App>, request: &Request) -> Result<Response, ApiError> {
        let Self { content, file_name, obstacle } = self;
        if let Some(obstacle) = obstacle {
            return Err(obstacle.error());
        }

        let connection = guard::connection(request);
        let peer = connection.as_ref().map_or(Ipv4Addr::LOCALHOST.into(), |known| known.peer);
        let slot = app.downloads.admit(visitor_address(peer, request.headers()))?;

        let size = content.size();
        let body = if request.method() == Method::HEAD {
            Body::empty()
        } else {
            let app = Arc::clone(app);
            slot.stream(size, connection, move |number| {
                content.clone().part(Arc::clone(&app), number)
            })
        };
        let headers = [
            (header::CONTENT_TYPE, BINARY),
            (header::CONTENT_LENGTH, &size.to_string()),
            (header::CONTENT_DISPOSITION, &format!("attachment; filename=\"{file_name}\"")),
            (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            (header::ACCEPT_RANGES, "none"),
            // Otherwise nginx copies the archive to its own disk for each slow visitor.
            (HeaderName::from_static("x-accel-buffering"), "no"),
        ];
        Ok((headers, body).into_response())
    }
}

/// Forbids caching a response, including an error, because the next epoch can change it.
fn uncached(response: impl IntoResponse) -> Response {
    ([(header::CACHE_CONTROL, "no-store")], response).into_response()
}

fn describe_leader(app: &App, state: &Ledger, track: TrackState<'_>) -> Option<LeaderDownload> {
    let (uid, row) = leading_submission(state, track)?;
    let privacy = Privacy::of(state, row);
    let released_at = if privacy.is_private { privacy.released_at } else { None };
    let epochs_left = released_at.map(|epoch| epoch.saturating_sub(state.next_epoch().get()));
    let query = track.name().map_or_default(|name| format!("?track={name}"));

    Some(LeaderDownload {
        download: Archive::leader(app, state, track)?
            .describe(format!("v1/downloads/leader{query}")),
        track: track.name().map(String::from),
        uid: uid.get(),
        commitment: row.commitment.to_hex(),
        released_at,
        released_in_ms: epochs_left.map(|epochs| epochs.saturating_mul(state.timing().epoch_ms)),
    })
}

/// The package and the leaders: their files, and whether this node serves them right now.
#[utoipa::path(
    get, path = "/downloads", operation_id = "downloads", tag = "subnet",
    responses((status = 200, description = "The archives.", body = Downloads))
)]
pub(crate) async fn list(State(app): Shared) -> Response {
    let state = app.context.view.state();
    let package = offered_package(&state).ok().map(|id| PackageDownload {
        download: Archive::package(&app, &state, id).describe("v1/downloads/package".into()),
        digest: id.digest.to_hex(),
    });
    let leaders =
        TrackState::active(&state).filter_map(|track| describe_leader(&app, &state, track));
    let leaders = leaders.collect();
    uncached(Json(Downloads { package, offers_leader: offers_leader(&app), leaders }))
}

/// The archive of the package in force, as an attachment.
#[utoipa::path(
    get, path = "/downloads/package", operation_id = "download_package", tag = "subnet",
    responses((
        status = 200, description = "An uncompressed tar archive.",
        body = String, content_type = "application/octet-stream"
    ))
)]
pub(crate) async fn package(State(app): Shared, request: Request) -> Response {
    let state = app.context.view.state();
    let id = offered_package(&state);
    uncached(id.and_then(|id| Archive::package(&app, &state, id).serve(&app, &request)))
}

/// The archive of the leading submission, as an attachment, if it is public and this node has `offer_leader`.
#[utoipa::path(
    get, path = "/downloads/leader", operation_id = "download_leader", tag = "competition",
    params(TrackQuery),
    responses((
        status = 200, description = "An uncompressed tar archive. It is a stranger's code.",
        body = String, content_type = "application/octet-stream"
    ))
)]
pub(crate) async fn leader(
    State(app): Shared,
    query: Result<Query<TrackQuery>, QueryRejection>,
    request: Request,
) -> Response {
    let state = app.context.view.state();
    let serve = || -> Result<Response, ApiError> {
        let track = find_track(&state, query?.track.as_deref())?;
        let archive = Archive::leader(&app, &state, track);
        archive.ok_or_else(|| app.absent("no submission leads"))?.serve(&app, &request)
    };
    uncached(serve())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_name_has_only_letters_digits_and_hyphens() {
        let name = |subnet: &str| file_name(&[subnet, "", "package"], &Digest::new([0xab; 32]));
        assert_eq!(name("Speech to text"), "speech-to-text-package-abababab.tar");
        assert_eq!(name("-../a\"\r\n$(b).exe\u{202e}"), "a-b-exe-package-abababab.tar");
        assert_eq!(name("语音"), "package-abababab.tar");
        assert_eq!(name(&"x".repeat(300)), "x".repeat(40) + "-package-abababab.tar");
    }
}
