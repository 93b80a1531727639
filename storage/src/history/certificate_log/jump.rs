//! Continues the log at a later epoch, and finds the gaps that this leaves.

use std::ops::RangeInclusive;
use std::sync::PoisonError;

use super::scan::last_epoch;
use super::segment::{HEADER_BYTES, SegmentFile, SegmentHeader, encode_record, path_of};
use super::{BUNDLE_BYTES_MAX, CertificateLog, CertificateReader, Logged, Segment, Shared};
use crate::error::StoreError;
use crate::files::disk::write_atomic;

impl CertificateLog {
    /// Durably starts a segment with the record of any later epoch. The file appears together with
    /// its record, so a crash leaves the log either unchanged or continued.
    pub(crate) fn jump(&mut self, epoch: u64, record: &Logged) -> Result<(), StoreError> {
        self.sync()?;
        let Some(last) = self.last() else {
            return self.append(epoch, record).and_then(|()| self.sync());
        };
        if epoch <= last {
            return Err(StoreError::OutOfOrder { epoch, expected: last + 1 });
        }
        let bytes = record.bytes().len();
        let max = BUNDLE_BYTES_MAX;
        if bytes > max {
            return Err(StoreError::TooLarge { what: "a certified cut", bytes, max });
        }

        let active = self.active.header;
        // Only the last segment may be empty, so an empty one is replaced.
        let (ordinal, link) = if self.end == HEADER_BYTES as u64 {
            (active.ordinal, active.link)
        } else {
            (active.ordinal + 1, self.last_hash)
        };
        let header =
            SegmentHeader { ordinal, link, end: [0; 32], jumps: active.jumps.saturating_add(1) };
        let Shared { disk, dir, subnet, .. } = self.shared.as_ref();
        let (mut bytes, header_hash) = header.encode(subnet);
        let (encoded, hash) =
            encode_record(&header_hash, HEADER_BYTES as u64, &header_hash, epoch, record);
        bytes.extend(encoded);

        let path = path_of(dir, ordinal);
        let file = write_atomic(disk.as_ref(), &path, &bytes, |_| Ok(()));
        let file = file.map_err(StoreError::io(&path))?;
        disk.sync_dir(dir).map_err(StoreError::io(dir))?;

        let mut segment = Segment { ordinal, range: None, last_cut: None, jumps: header.jumps };
        segment.push(epoch, matches!(record, Logged::Whole(_)));
        self.shared.change(|segments| {
            segments.pop_if(|last| last.ordinal == ordinal);
            segments.push(segment);
        });
        self.active = SegmentFile { file, header, header_hash };
        self.last_hash = hash;
        self.end = bytes.len() as u64;
        Ok(())
    }
}

impl CertificateReader {
    /// Whether a snapshot sync skipped this epoch.
    pub(crate) fn is_skipped(&self, epoch: u64) -> bool {
        self.range().is_some_and(|(first, last)| (first..=last).contains(&epoch))
            && self.0.segment_of(epoch).is_none()
    }

    /// The runs of epochs between snapshot syncs, oldest first.
    pub(crate) fn runs(&self) -> Vec<RangeInclusive<u64>> {
        let segments = self.0.segments.read().unwrap_or_else(PoisonError::into_inner);
        let runs = segments.chunk_by(|left, right| left.jumps == right.jumps).filter_map(|run| {
            let (first, _) = run.first()?.range?;
            Some(first..=last_epoch(run)?)
        });
        runs.collect()
    }
}
