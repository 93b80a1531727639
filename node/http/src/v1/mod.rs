//! Version 1 of the HTTP API, one file per resource.

pub(super) mod about;
pub mod account_history;
pub(super) mod accounts;
pub(super) mod anchors;
pub(super) mod competition;
mod downloads;
mod earnings;
pub(super) mod epochs;
pub(super) mod events;
pub(super) mod explain;
pub(super) mod forks;
pub(super) mod gateways;
pub(super) mod history;
pub(super) mod invitation;
mod lead_risks;
pub(super) mod ledger;
pub(super) mod links;
pub(super) mod metagraph;
pub(crate) mod openapi;
mod openapi_forms;
pub(super) mod ops;
pub(super) mod outcomes;
pub(super) mod package;
pub(super) mod parameters;
pub(super) mod payouts;
pub(super) mod peers;
mod prizes;
pub(super) mod proof;
pub(super) mod records;
pub(super) mod registration;
pub(super) mod registry;
pub(super) mod revisions;
pub(super) mod rounds;
pub(super) mod scores;
pub(super) mod seats;
pub(super) mod shares;
pub(super) mod signers;
pub(super) mod stages;
pub(crate) mod status;
pub(super) mod submissions;
pub(super) mod tasks;
pub(super) mod tracks;
pub(super) mod uploads;
pub(super) mod weights;

use std::sync::Arc;

use axum::Router;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::{App, token};

type Routes = OpenApiRouter<Arc<App>>;

/// Returns the routes that change node state and require the bearer token.
fn write_routes() -> Routes {
    OpenApiRouter::new()
        .routes(routes!(anchors::retry))
        .routes(routes!(forks::report))
        .routes(routes!(ops::submit))
        .routes(routes!(submissions::fetch))
        .routes(routes!(uploads::begin))
        .routes(routes!(uploads::part))
        .routes(routes!(package::begin_upload))
        .routes(routes!(package::upload_part))
        .routes(routes!(weights::set))
}

fn read_routes() -> Routes {
    OpenApiRouter::new()
        .routes(routes!(status::get))
        .routes(routes!(events::get))
        .routes(routes!(about::node))
        .routes(routes!(about::subnet))
        .routes(routes!(peers::get))
        .routes(routes!(invitation::get))
        .routes(routes!(metagraph::get))
        .routes(routes!(competition::get))
        .routes(routes!(tracks::get))
        .routes(routes!(epochs::list))
        .routes(routes!(epochs::show))
        .routes(routes!(epochs::cut))
        .routes(routes!(explain::get))
        .routes(routes!(payouts::get))
        .routes(routes!(signers::get))
        .routes(routes!(history::participant))
        .routes(routes!(history::recent))
        .routes(routes!(proof::get))
        .routes(routes!(stages::replay))
        .routes(routes!(stages::list))
        .routes(routes!(stages::rows))
        .routes(routes!(stages::dump))
        .routes(routes!(anchors::get))
        .routes(routes!(anchors::entries))
        .routes(routes!(anchors::witnesses))
        .routes(routes!(anchors::find))
        .routes(routes!(accounts::get))
        .routes(routes!(account_history::earnings))
        .routes(routes!(account_history::history))
        .routes(routes!(earnings::get))
        .routes(routes!(ledger::get))
        .routes(routes!(registry::get))
        .routes(routes!(registration::get))
        .routes(routes!(scores::get))
        .routes(routes!(ops::check))
        .routes(routes!(outcomes::get))
        .routes(routes!(package::get))
        .routes(routes!(package::readme))
        .routes(routes!(package::sample))
        .routes(routes!(package::index))
        .routes(routes!(package::part))
        .routes(routes!(downloads::list))
        .routes(routes!(downloads::package))
        .routes(routes!(downloads::leader))
        .routes(routes!(parameters::get))
        .routes(routes!(prizes::get))
        .routes(routes!(prizes::pay))
        .routes(routes!(prizes::payees))
        .routes(routes!(revisions::get))
        .routes(routes!(rounds::get))
        .routes(routes!(records::get))
        .routes(routes!(links::get))
        .routes(routes!(gateways::get))
        .routes(routes!(seats::get))
        .routes(routes!(shares::get))
        .routes(routes!(weights::get))
        .routes(routes!(submissions::terms))
        .routes(routes!(submissions::get))
        .routes(routes!(submissions::reports))
        .routes(routes!(submissions::index))
        .routes(routes!(submissions::part))
        .routes(routes!(tasks::call))
        .routes(routes!(tasks::sample))
        .routes(routes!(openapi::get))
}

/// Returns all routes with their annotations, from which [`openapi`] builds its document.
pub(super) fn documented() -> Routes {
    write_routes().merge(read_routes())
}

pub(super) fn router(app: &Arc<App>) -> Router<Arc<App>> {
    let check = axum::middleware::from_fn_with_state(Arc::clone(app), token::check);
    write_routes().route_layer(check).merge(read_routes()).into()
}
