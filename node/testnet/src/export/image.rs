//! Writes the build context of the nodes' image, which extends `deploy/join` with the project and
//! its package.
//!
//! The running executable is copied into the image, because compiling there would need a clone, and
//! might give another version. The exporting machine must therefore run Linux on the containers'
//! processor.

use std::path::Path;

use ganglion_base::exit::Failure;
use ganglion_base::{files, source_of};
use ganglion_config::package::{Requirements, without_own_packages};
use ganglion_package::Packed;
use serde_json::json;

use super::output::Output;
use super::project::{PROJECT_DIR, Project};
use super::{Export, unsupported};

const DOCKERFILE: &str = include_str!("../../../../deploy/join/Dockerfile");
const ENTRYPOINT: &str = include_str!("../../../../deploy/join/entrypoint.sh");
const START: &str = include_str!("start.sh");
/// The minor version of Python 3 in [`DOCKERFILE`].
const PYTHON_MINOR: u8 = 12;
const PIP_INSTALL: &str = "/opt/venv/bin/python3 -I -m pip install --no-input --no-cache-dir -r";
const REQUIREMENTS_BYTES_MAX: u64 = 4 << 20;

pub(super) fn write(
    export: &Export,
    out: &Output,
    project: &Project,
    package: Option<&Packed>,
) -> Result<(), Failure> {
    for file in &project.listing.files {
        out.copy(&source_of(project.dir.join(file)), &format!("image/project/{file}"))?;
    }

    let python = package
        .and_then(|packed| packed.project.python)
        .filter(|version| !version.accepts(PYTHON_MINOR));
    let minor = python.map_or(PYTHON_MINOR, |version| version.minor);
    let base = export
        .base_image
        .clone()
        .unwrap_or_else(|| format!("docker.io/library/python:3.{minor}-slim-trixie"));

    let common = DOCKERFILE.find("\nFROM ").map_or(DOCKERFILE, |at| &DOCKERFILE[at..]);
    let mut text = format!("ARG RUNTIME={base}\n{common}\nCOPY testnet /opt/testnet\n");
    if project.is_used_by_nodes && !project.listing.files.is_empty() {
        text += &format!("COPY project {PROJECT_DIR}\nWORKDIR {PROJECT_DIR}\n");
        text += &installation(export, out, project, package)?;
    }

    if let Some(package) = package {
        let archive = package.parts().map(|(_, part)| part).collect::<Vec<_>>().concat();
        let name = format!("image/testnet/packages/{}.tar", package.id().digest.to_hex());
        out.public(&name, &archive)?;
    }

    out.public("image/Dockerfile", &text)?;
    out.public("image/entrypoint.sh", ENTRYPOINT)?;
    out.public("image/testnet/start.sh", START)?;
    out.copy(&export.program, "image/ganglion")
}

/// Returns the Dockerfile instructions that install the package's Python requirements, and the
/// `requirements.txt` next to the testnet file.
fn installation(
    export: &Export,
    out: &Output,
    project: &Project,
    package: Option<&Packed>,
) -> Result<String, Failure> {
    let of_package = export
        .spec
        .package
        .as_ref()
        .zip(package.and_then(|packed| packed.project.requirements.as_deref()));
    let beside =
        project.dir.join("requirements.txt").exists().then_some((&project.dir, "requirements.txt"));
    let mut steps = Vec::new();
    for (dir, file) in
        of_package.map(|(source, file)| (&source.dir, file)).into_iter().chain(beside)
    {
        let name = project.relative(&dir.join(file), file)?;
        let base = project.relative(dir, file)?;
        let text = files::read_text(&dir.join(file), REQUIREMENTS_BYTES_MAX)?;
        // Drop requirements on Ganglion's SDK, which the executable provides.
        out.public(&format!("image/project/{name}"), &without_own_packages(&text))?;
        let copy = out.path().join("image/project").join(&base);
        let requirements = Requirements::read(&copy, file)
            .check()
            .map_err(|error| unsupported("the requirements", &error.to_string()))?;
        for path in requirements.local_paths(&copy) {
            project.relative(&dir.join(path), file)?;
        }

        let dir = Path::new(PROJECT_DIR).join(base);
        let mut pip = format!("{PIP_INSTALL} {}", files::shell_word(file));
        if let Some([checked, rest]) = requirements.split_by_hashes(&dir) {
            let stem = format!("testnet/requirements/{name}");
            out.public(&format!("image/{stem}.checked"), &checked)?;
            out.public(&format!("image/{stem}.rest"), &rest)?;
            let step = format!("{PIP_INSTALL} {}", files::shell_word(&format!("/opt/{stem}")));
            pip += &format!(" || ({step}.checked --no-deps && {step}.rest)");
        }
        steps.push(format!("RUN {}\n", json!(["env", "-C", dir, "sh", "-c", pip])));
    }
    steps.dedup();
    if steps.is_empty() {
        return Ok(String::new());
    }
    Ok(format!(
        "USER 0:0\nRUN python3 -m venv --system-site-packages /opt/venv\n{}\
         RUN find /var/lib/ganglion -mindepth 1 -delete\nUSER 65532:65532\nENV PATH=/opt/venv/bin:$PATH\n",
        steps.concat()
    ))
}
