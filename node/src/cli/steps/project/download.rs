//! Downloads a subnet's package.

use std::path::Path;

use ganglion_api::Client;
use ganglion_api::package::{PackageState, PackageStatus};
use ganglion_base::diagnostics::Code;
use ganglion_base::exit::Failure;
use ganglion_types::package::BYTES_MAX;
use ganglion_types::submission::SubmissionIndex;

use crate::cli::common::archive::{Parts, exists, save};

/// Downloads a package from the node, verifies it, and unpacks it into the new directory `output`.
pub(crate) fn fetch(
    client: &Client,
    package: &PackageStatus,
    output: &Path,
) -> Result<(), Failure> {
    let index = index_of(client, package)?;
    if output.symlink_metadata().is_ok() {
        return Err(exists(output));
    }
    let fetch = |part| client.package_part(&package.digest, part);
    save(Parts::new(&fetch, &index, mismatch), output, |error| {
        let message = error.about("the package");
        if error.is_machine_fault() {
            return Failure::environment(Code::FILE_UNUSABLE, message);
        }
        Failure::check(Code::PACKAGE_CONTENT, message)
            .with_hint("Do not approve or allow this package.")
    })
}

/// Downloads the archive's index and verifies it against the package's digest.
fn index_of(client: &Client, package: &PackageStatus) -> Result<SubmissionIndex, Failure> {
    if package.state == PackageState::Fetching {
        let why = package.problem.as_ref().map_or_default(|why| format!(": {why}"));
        let message = format!("the node is still fetching the package{why}");
        return Err(Failure::check(Code::PACKAGE_TRANSFER, message));
    }
    let index = client.package_index(&package.digest)?;
    let is_right = |index: &SubmissionIndex| {
        index.digest().to_hex() == package.digest && index.size() <= BYTES_MAX
    };
    SubmissionIndex::from_bytes(&index).ok().filter(is_right).ok_or_else(mismatch)
}

fn mismatch() -> Failure {
    Failure::check(Code::PACKAGE_TRANSFER, "the node sent bytes that do not match the digest")
}
