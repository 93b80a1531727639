//! Keeps `test_size` in line with a project's test sets. A size that somebody has stated, in the
//! project or by a revision, is never replaced with a count.

use ganglion_base::exit::Failure;
use ganglion_play::TestSet;
use ganglion_types::Manifest;

use super::merge::{Merge, Versions};
use crate::cli::output;
use crate::cli::steps::project::lineup::{Project, set_test_size};

/// A count is an estimate, and a new size restarts the heat. So sizes count as equal if the smaller
/// is at least this share of the larger.
const SIMILAR_PERCENT: u64 = 80;

/// Returns the size that the competition, or the named track, has of its own.
pub(super) fn size_in(manifest: &Manifest, track: Option<&str>) -> u32 {
    let tracks = &manifest.extensions.tracks.tracks;
    match track {
        Some(name) => tracks.id_of(name).and_then(|id| tracks.get(id)).map_or(0, |it| it.test_size),
        None => manifest.hyperparameters.extensions.competition.map_or(0, |it| it.test_size),
    }
}

fn name_of(track: Option<&str>) -> String {
    track.map_or("competition.test_size".into(), |name| format!("tracks.{name}.test_size"))
}

/// Gives `decided` the competition's size that the project states, if the project has changed it.
pub(super) fn take_stated(
    merge: &mut Merge,
    project: &Project,
    launched: &Manifest,
    decided: &mut Manifest,
) {
    let Some(tested) = project.tested.as_ref().filter(|it| it.states("test_size")) else { return };
    let sizes = Versions { launched, own: &tested.manifest, current: &*decided }
        .map(|it| size_in(it, None));
    if decided.hyperparameters.extensions.has_heats()
        && merge.takes_own(&name_of(None), sizes.map(|size| Some(size.to_string())))
    {
        set_test_size(decided, &TestSet { track: None, size: sizes.own, is_unknown: false });
    }
}

/// Gives `decided` the size of each counted set that has changed. `launched` is missing unless
/// `launch` ran in this project, so that a size from `subnet new` counts as stated.
pub(super) fn take_counted(
    merge: &mut Merge,
    sets: &[TestSet],
    launched: Option<&Manifest>,
    decided: &mut Manifest,
) -> Result<(), Failure> {
    for set in sets {
        let track = set.track.as_deref();
        let name = name_of(track);
        let current = size_in(decided, track);
        let sizes = Versions {
            launched: launched.map_or(0, |it| size_in(it, track)),
            own: set.size,
            current,
        };
        let texts = sizes.map(|size| Some(size.to_string()));
        let is_inherited = track.is_some() && current == 0 && size_in(decided, None) > 0;
        if set.is_unknown || is_similar(set.size, current) || is_inherited {
            continue;
        }

        if merge.is_revised(&name, &texts) {
            output::note(&format!(
                "Note: {name} stays {current} as it was stated, although this run counted {}.",
                set.size
            ));
        } else {
            set.require_trusted()?;
            merge.take(&name, texts);
            set_test_size(decided, set);
        }
    }
    Ok(())
}

fn is_similar(one: u32, other: u32) -> bool {
    u64::from(one.min(other)) * 100 >= u64::from(one.max(other)) * SIMILAR_PERCENT
}

#[cfg(test)]
mod tests {
    use ganglion_testnet::spec::{Flags, Spec};

    use super::*;

    #[test]
    fn a_count_replaces_only_an_earlier_count_that_differs_clearly() {
        let manifest = |size: u32| {
            let text = format!("runner = 'r'\n[competition]\ntest_size = {size}");
            let spec = Spec::parse("t.toml", &text, &Flags::default()).unwrap();
            ganglion_testnet::genesis::base_manifest(&spec).unwrap()
        };
        for (current, size, proposed) in [
            (5_000, 5_400, Some(5_000)),
            (5_000, 9_000, Some(9_000)),
            (5_000, 0, Some(0)),
            (5_000, 300, None),
            (3_000, 9_000, Some(3_000)),
        ] {
            let mut merge = Merge::begin("/missing".as_ref());
            let mut decided = manifest(current);
            let sets = [TestSet { track: None, size, is_unknown: false }];
            let taken = take_counted(&mut merge, &sets, Some(&manifest(5_000)), &mut decided);
            assert_eq!(taken.ok().map(|()| size_in(&decided, None)), proposed, "{current} {size}");
        }
    }
}
