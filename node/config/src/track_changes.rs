//! The flags that add, change and retire tracks.

use ganglion_base::units::parse_millionths;
use ganglion_types::{Track, Tracks};

use crate::manifest::params::{self, Assignment, ParamError};

/// Changes to a subnet's tracks, as written on the command line.
#[derive(Clone, Debug, Default, PartialEq, Eq, clap::Args)]
#[group(id = "tracks", multiple = true)]
pub struct TrackChanges {
    /// Add a track or set its share of the pay, such as small=0.3; 0 retires it; may be repeated
    #[arg(long = "track", value_name = "NAME=SHARE")]
    pub track_shares: Vec<String>,
    /// Set the score below which a track's miners earn nothing; may be repeated
    #[arg(long, value_name = "NAME=SCORE")]
    pub track_least_score: Vec<String>,
    /// Set the number of tasks in a track's fixed test set; may be repeated
    #[arg(long, value_name = "NAME=TASKS")]
    pub track_test_size: Vec<String>,
    /// Set one task param of a track; may be repeated
    #[arg(long, value_name = "NAME:KEY=VALUE")]
    pub track_param: Vec<String>,
    /// Remove one task param of a track; may be repeated
    #[arg(long, value_name = "NAME:KEY")]
    pub unset_track_param: Vec<String>,
}

/// A change of tracks that cannot be made.
#[derive(Debug, thiserror::Error)]
pub enum TrackError {
    /// An argument does not have the given form.
    #[error("invalid change of a track {0:?}: expected {1}")]
    Form(String, &'static str),
    /// The track is not listed, and gets no share.
    #[error("there is no track {0:?}; a new one needs a share above 0")]
    Unknown(String),
    /// A param is invalid.
    #[error("invalid param of a track: {0}")]
    Param(#[from] ParamError),
    /// The result breaks this rule.
    #[error("tracks {0}")]
    Rule(&'static str),
}

impl TrackChanges {
    /// Returns whether there is any change.
    #[must_use]
    pub fn is_given(&self) -> bool {
        *self != Self::default()
    }

    /// Applies the changes. A new track starts with the subnet's `least_score`, which its own replaces.
    ///
    /// # Errors
    /// If a change or the result is invalid. `tracks` then has the changes up to that point.
    pub fn apply(&self, tracks: &mut Tracks, least_score: u32) -> Result<(), TrackError> {
        let old = tracks.clone();
        for text in &self.track_shares {
            let (name, share) = fraction(text)?;
            if share > 0 && tracks.id_of(name).is_none() {
                tracks.0.push(Track { name: name.into(), least_score, ..Track::default() });
            }
            find(tracks, name)?.share = share;
        }
        for text in &self.track_least_score {
            let (name, score) = fraction(text)?;
            find(tracks, name)?.least_score = score;
        }
        for text in &self.track_test_size {
            let (name, size) = count(text)?;
            find(tracks, name)?.test_size = size;
        }

        for text in &self.unset_track_param {
            let (name, key) = param(text)?;
            params::remove(&mut find(tracks, name)?.params, key)?;
        }
        for text in &self.track_param {
            let (name, assignment) = param(text)?;
            assignment.parse::<Assignment>()?.apply(&mut find(tracks, name)?.params)?;
        }

        if !tracks.follows(&old) {
            return Err(TrackError::Rule("that are retired cannot return; choose a new name"));
        }
        match tracks.violation() {
            Some(rule) if self.is_given() => Err(TrackError::Rule(rule)),
            _ => Ok(()),
        }
    }
}

fn find<'a>(tracks: &'a mut Tracks, name: &str) -> Result<&'a mut Track, TrackError> {
    let track = tracks.0.iter_mut().find(|track| track.name == name);
    track.ok_or_else(|| TrackError::Unknown(name.into()))
}

fn fraction(text: &str) -> Result<(&str, u32), TrackError> {
    text.split_once('=')
        .and_then(|(name, value)| Some((name.trim(), parse_millionths(value).ok()?)))
        .ok_or_else(|| TrackError::Form(text.into(), "NAME=DECIMAL from 0 to 1, as in small=0.3"))
}

fn count(text: &str) -> Result<(&str, u32), TrackError> {
    text.split_once('=')
        .and_then(|(name, value)| Some((name.trim(), value.trim().parse().ok()?)))
        .ok_or_else(|| TrackError::Form(text.into(), "NAME=NUMBER, as in small=5000"))
}

fn param(text: &str) -> Result<(&str, &str), TrackError> {
    text.split_once(':').ok_or_else(|| TrackError::Form(text.into(), "NAME: before the key"))
}
