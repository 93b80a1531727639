//! Tests of what visitors can download, with real stores behind the server.

mod leader;
mod package;
mod site;
