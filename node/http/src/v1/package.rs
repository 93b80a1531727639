//! `/v1/package` and `/v1/uploads/package`: the subnet's package, its upgrades and their bytes.

use axum::body::Body;
use axum::extract::rejection::{PathRejection, QueryRejection};
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::{Extension, Json};
use ganglion_api::PackageReadme;
use ganglion_api::package::SubnetPackages;
use ganglion_api::submissions::Holding;
use ganglion_api::types::TaskSample;
use ganglion_runtime::package::Packages;
use ganglion_types::Digest;
use ganglion_types::package::{BYTES_MAX, PackageId};
use ganglion_types::submission::{INDEX_BYTES_MAX, PART_BYTES, SubmissionIndex};
use ganglion_worker::track_input;
use serde::Deserialize;
use utoipa::IntoParams;

use super::submissions::BINARY;
use super::tasks::find_track;
use super::uploads::read_binary;
use crate::access::Access;
use crate::{ApiError, App, Shared};

pub(super) fn no_package() -> ApiError {
    ApiError::not_found("this subnet has no package")
}

fn store(app: &App) -> Result<&Packages, ApiError> {
    app.context.packages.as_ref().ok_or_else(|| {
        match app.context.view.state().task_params().and_then(PackageId::of) {
            Some(_) => ApiError::unavailable("the node is still joining the subnet"),
            None => no_package(),
        }
    })
}

fn digest(text: &str) -> Result<Digest, ApiError> {
    Digest::from_hex(text)
        .ok_or_else(|| ApiError::bad_request("invalid digest: expected 64 hex digits"))
}

fn binary(bytes: Option<Vec<u8>>) -> Result<impl IntoResponse, ApiError> {
    let absent = || ApiError::not_found("this node does not hold that part of the package");
    Ok(([(header::CONTENT_TYPE, BINARY)], bytes.ok_or_else(absent)?))
}

/// The subnet's package and its pending upgrades, with their installation state on this node.
#[utoipa::path(
    get, path = "/package", operation_id = "package", tag = "subnet",
    responses((status = 200, description = "The packages.", body = SubnetPackages))
)]
pub(crate) async fn get(
    State(app): Shared,
    Extension(access): Extension<Access>,
) -> Result<Json<SubnetPackages>, ApiError> {
    let mut packages = store(&app)?.status();
    if packages.all().next().is_none() {
        return Err(no_package());
    }
    if access.is_public() {
        // An installer's output may contain paths and the address of a private index.
        let pending = packages.upcoming.iter_mut().chain(&mut packages.proposed);
        for package in
            packages.current.iter_mut().chain(pending.map(|upgrade| &mut upgrade.package))
        {
            package.problem = package.problem.take().map(|_| "details are not published".into());
        }
    }
    Ok(Json(packages))
}

/// The README of a package that this node holds.
#[utoipa::path(
    get, path = "/package/{digest}/readme", operation_id = "package_readme", tag = "subnet",
    params(
        (
            "digest" = String, Path, pattern = "^(0x)?[0-9a-fA-F]{64}$",
            description = "The package's digest."
        ),
    ),
    responses((status = 200, description = "Its text.", body = PackageReadme))
)]
pub(crate) async fn readme(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    let digest = digest(&path?.0)?;
    let readme = app.read(move |app| Ok(store(app)?.readme(digest))).await?;
    let json = readme.ok_or_else(|| ApiError::not_found("this node does not hold that package"))?;

    // The digest fixes the README and its pictures, but another release may render them differently.
    let tag = format!("\"{}-{}\"", digest.to_hex(), env!("CARGO_PKG_VERSION"));
    let caching = [(header::ETAG, format!("W/{tag}")), (header::CACHE_CONTROL, "no-cache".into())];
    let known = headers.get(header::IF_NONE_MATCH).and_then(|tags| tags.to_str().ok());
    if known.is_some_and(|tags| tags.contains(&tag)) {
        return Ok((StatusCode::NOT_MODIFIED, caching).into_response());
    }
    Ok((caching, [(header::CONTENT_TYPE, "application/json")], json).into_response())
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct TrackQuery {
    /// A track's name; by default the first that is not retired.
    pub(super) track: Option<String>,
}

/// The input in a package's `sample.json`. Unlike `/v1/tasks/sample`, this asks no other node.
#[utoipa::path(
    get, path = "/package/{digest}/sample", operation_id = "package_sample", tag = "subnet",
    params(
        (
            "digest" = String, Path, pattern = "^(0x)?[0-9a-fA-F]{64}$",
            description = "The package's digest."
        ),
        TrackQuery,
    ),
    responses((status = 200, description = "The input.", body = TaskSample))
)]
pub(crate) async fn sample(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
    query: Result<Query<TrackQuery>, QueryRejection>,
) -> Result<Json<TaskSample>, ApiError> {
    let digest = digest(&path?.0)?;
    let Query(query) = query?;
    app.read(move |app| {
        let state = app.context.view.state();
        let track = find_track(&state, query.track.as_deref())?;

        let input = store(app)?.sample_input(digest).and_then(|all| track_input(all, track.name()));
        let input = input.and_then(|input| serde_json::from_slice(&input).ok());
        let input = input.ok_or_else(|| ApiError::not_found("this node has no such sample"))?;
        Ok(Json(TaskSample { number: 0, count: 1, input }))
    })
    .await
}

/// The index of a package that this node holds: its size and the hashes of its parts.
#[utoipa::path(
    get, path = "/package/{digest}/index", operation_id = "package_index", tag = "subnet",
    params(
        (
            "digest" = String, Path, pattern = "^(0x)?[0-9a-fA-F]{64}$",
            description = "The package's digest."
        ),
    ),
    responses((
        status = 200, description = "See docs/spec/packages.md.",
        body = String, content_type = "application/octet-stream"
    ))
)]
pub(crate) async fn index(
    State(app): Shared,
    path: Result<Path<String>, PathRejection>,
) -> Result<impl IntoResponse, ApiError> {
    let digest = digest(&path?.0)?;
    binary(store(&app)?.content(digest, None).await)
}

/// One part of a package that this node holds. In order, the parts form a tar archive.
#[utoipa::path(
    get, path = "/package/{digest}/parts/{part}", operation_id = "package_part", tag = "subnet",
    params(
        (
            "digest" = String, Path, pattern = "^(0x)?[0-9a-fA-F]{64}$",
            description = "The package's digest."
        ),
        ("part" = u32, Path, maximum = 4_294_967_295u32, description = "The part's number, from 0.")
    ),
    responses((
        status = 200, description = "At most 512 KiB.",
        body = String, content_type = "application/octet-stream"
    ))
)]
pub(crate) async fn part(
    State(app): Shared,
    path: Result<Path<(String, u32)>, PathRejection>,
) -> Result<impl IntoResponse, ApiError> {
    let Path((text, number)) = path?;
    let digest = digest(&text)?;
    binary(store(&app)?.content(digest, Some(number)).await)
}

/// Begins or resumes the upload of a package. The node serves it, and does not run it.
#[utoipa::path(
    post, path = "/uploads/package", operation_id = "begin_package_upload", tag = "subnet",
    security(("token" = [])),
    request_body(
        content = String, content_type = "application/octet-stream",
        description = "The index of the package's archive; see docs/spec/packages.md."
    ),
    responses((status = 200, description = "Its digest, and where to resume.", body = Holding))
)]
pub(crate) async fn begin_upload(
    State(app): Shared,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Holding>, ApiError> {
    let bytes = read_binary(&headers, body, INDEX_BYTES_MAX).await?;
    let index = SubmissionIndex::from_bytes(&bytes)
        .map_err(|error| ApiError::bad_request(format!("invalid index: {error}")))?;
    if index.size() > BYTES_MAX {
        return Err(ApiError::bad_request(format!("a package has at most {BYTES_MAX} bytes")));
    }
    Ok(Json(store(&app)?.begin_upload(index).await?))
}

/// Stores the next part of a package. Sending a part again changes nothing.
#[utoipa::path(
    post, path = "/uploads/package/{digest}/parts/{part}", operation_id = "upload_package_part",
    tag = "subnet", security(("token" = [])),
    params(
        (
            "digest" = String, Path, pattern = "^(0x)?[0-9a-fA-F]{64}$",
            description = "The package's digest."
        ),
        ("part" = u32, Path, maximum = 4_294_967_295u32, description = "The part's number, from 0.")
    ),
    request_body(
        content = String, content_type = "application/octet-stream",
        description = "512 KiB of the archive, or its rest."
    ),
    responses((status = 200, description = "How much the node holds now.", body = Holding))
)]
pub(crate) async fn upload_part(
    State(app): Shared,
    path: Result<Path<(String, u32)>, PathRejection>,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Holding>, ApiError> {
    let bytes = read_binary(&headers, body, PART_BYTES as usize).await?;
    let Path((text, number)) = path?;
    let digest = digest(&text)?;
    Ok(Json(store(&app)?.upload_part(digest, number, bytes.into()).await?))
}
