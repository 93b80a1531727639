//! Released functions that only forward to a more general one.

use std::io;

use axum::Router;
use tokio::net::TcpListener;

use crate::{Context, Server};

/// Serves the API with default options; see [`Server::serve`].
///
/// # Errors
/// If the listener fails.
pub async fn serve(
    listener: TcpListener,
    context: Context,
    shutdown: impl Future<Output = ()> + Send + 'static,
) -> io::Result<()> {
    Server::new(context).serve(listener, shutdown).await
}

/// Like [`serve`], with [`extra` routes](Server::with_routes).
///
/// # Errors
/// If the listener fails.
pub async fn serve_with(
    listener: TcpListener,
    context: Context,
    extra: Router,
    shutdown: impl Future<Output = ()> + Send + 'static,
) -> io::Result<()> {
    Server::new(context).with_routes(extra).serve(listener, shutdown).await
}
