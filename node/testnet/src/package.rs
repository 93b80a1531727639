//! `package` in a testnet file: the project that the subnet publishes, so that others can join it.

use std::path::PathBuf;

use ganglion_base::diagnostics::Diagnose as _;
use ganglion_base::document::{Field, Notes, Problem, Problems, Section, take};
use ganglion_config::package::PackageError;
use ganglion_package::Packed;
use ganglion_types::Manifest;

use crate::layout::Layout;
use crate::setup::SetupError;
use crate::spec::Spec;

const PACKAGE: Field = Field {
    key: "package",
    unit: "path",
    bounds: "a directory with a ganglion.toml",
    default: "",
    about: "The project that becomes the subnet's package.",
    origin: "",
};

const INSTALL: Field = Field {
    key: "install",
    unit: "true or false",
    bounds: "true or false",
    default: "false",
    about: "Whether commands start with the package's requirements and confinement.",
    origin: "",
};

/// The package's project directory, and the line of the testnet file that names it.
#[derive(Clone, Debug)]
pub(crate) struct PackageSource {
    pub(crate) dir: PathBuf,
    pub(crate) install: bool,
    line: usize,
}

impl PackageSource {
    pub(crate) fn read(notes: &mut Notes, root: &mut Section<'_>) -> Option<Self> {
        let dir = root.read(notes, &PACKAGE, take::text);
        let install = root.read(notes, &INSTALL, take::boolean).unwrap_or_default();
        if install && dir.is_none() {
            notes.broken(INSTALL.key, "needs a package".into(), "Add package = \".\".".into());
        }
        Some(Self { dir: dir?.into(), install, line: notes.line_of(PACKAGE.key) })
    }

    /// Adds the package's id to the manifest, and saves its archive in the testnet's home for the
    /// nodes to load.
    pub(crate) fn publish(
        &self,
        spec: &Spec,
        layout: &Layout,
        manifest: &mut Manifest,
    ) -> Result<(), SetupError> {
        let saved = Packed::of(&self.dir).and_then(|all| {
            layout.note_package(&all.id().digest)?;
            all.save(layout.dir()).map(|_| all.id())
        });
        let id = saved.map_err(|error| match error {
            PackageError::File(error) => SetupError::File(error),
            PackageError::Project(problems) => SetupError::Manifest(problems),
            error => {
                let field = PACKAGE.key.into();
                let rule = error.to_string();
                let cure = error.hint();
                let list = vec![Problem { line: self.line, field, found: None, rule, cure }];
                SetupError::Manifest(Problems { file: spec.file.clone().unwrap_or_default(), list })
            }
        })?;
        id.put_into(manifest.task.params.get_or_insert_default());
        Ok(())
    }
}
