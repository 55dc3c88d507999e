//! The committed records. A commit appends to the last segment, syncs it, and then replaces the
//! head. So a crash leaves the old state or the new one, and a start reads only the head and one
//! path of the index.
//!
//! A segment is removed when it has no record that is still needed. If the segments take more than
//! twice the room of these records, each commit moves some out of the oldest one. For example, one
//! decision with a very high number does not keep its segment for ever.

use super::Floor;
use super::head::{Head, HeadFile};
use super::link::{Link, Span, Summary, Usage};
use super::segments::{Batch, Segments};
use super::tree::{Change, Edit, Tree};
use crate::InstanceId;
use crate::disk::{Directory, DiskError};
use crate::storage::{Owner, Refusal};
use std::ops::RangeInclusive;

/// A segment of fewer bytes is continued.
const MIN_SEGMENT_BYTES: u64 = 1 << 20;
/// The same in a simulation, whatever its divisor: two nodes.
const MIN_SIMULATED_SEGMENT_BYTES: u64 = 4096;
/// Beyond that, a segment takes this part of all records, so that there are few files.
const SEGMENT_SHARE: u64 = 32;
/// How many bytes a commit moves out of the oldest segment, besides as many as it adds.
const CLEANED_BYTES: u64 = 1 << 20;

pub(super) struct Files {
    head: Head,
    head_file: HeadFile,
    tree: Tree,
    /// That of the instances from the floor on.
    usage: Usage,
    min_segment_bytes: u64,
    /// Only the segments before this one are cleaned, so that cleaning ends when the changes do.
    clean_before: u64,
}

impl Files {
    pub(super) fn open(directory: &Directory, owner: &Owner) -> Result<Files, DiskError> {
        let (head_file, head) = HeadFile::open(directory, owner)?;
        let mut files = Files {
            head,
            head_file,
            tree: Tree::new(Segments::new(directory, owner.process)),
            usage: Usage { bytes: 0, oldest: 0 },
            min_segment_bytes: (MIN_SEGMENT_BYTES / directory.size_divisor)
                .max(MIN_SIMULATED_SEGMENT_BYTES),
            clean_before: head.segment,
        };
        // The root is the last thing that was written, so this notices a truncated segment.
        head.root.map(|root| files.tree.children(&root)).transpose()?;
        files.remove_unused_segments()?;
        Ok(files)
    }

    pub(super) fn floor(&self) -> Floor {
        self.head.floor
    }

    pub(super) fn is_empty(&self) -> bool {
        self.head.root.is_none()
    }

    pub(super) fn refused(&self, why: &'static str) -> DiskError {
        DiskError::Refused { path: self.head_file.path(), refusal: Refusal::Damaged { at: 0, why } }
    }

    fn find(
        &mut self,
        instance: InstanceId,
        suffices: fn(&Link) -> bool,
    ) -> Result<Option<Link>, DiskError> {
        self.head.root.map_or(Ok(None), |root| self.tree.find(root, instance, suffices))
    }

    pub(super) fn contains(&mut self, instance: InstanceId) -> Result<bool, DiskError> {
        Ok(self.find(instance, |link| link.span.is_dense())?.is_some())
    }

    /// The record of an instance, or where it is damaged.
    pub(super) fn get(
        &mut self,
        instance: InstanceId,
    ) -> Result<Option<Result<Vec<u8>, DiskError>>, DiskError> {
        let Some(Link { place, .. }) = self.find(instance, |_| false)? else { return Ok(None) };
        let segments = &mut self.tree.segments;
        let bytes = segments.read(&place)?;
        Ok(Some(bytes.ok_or_else(|| segments.damaged(&place, "a decision is invalid"))))
    }

    fn measure(&mut self, range: RangeInclusive<u64>) -> Result<(Summary, Usage), DiskError> {
        let nothing = Ok((Summary::default(), Usage::NONE));
        self.head.root.map_or(nothing, |root| self.tree.measure(&root, &range))
    }

    pub(super) fn summary(&mut self, range: RangeInclusive<u64>) -> Result<Summary, DiskError> {
        Ok(self.measure(range)?.0)
    }

    pub(super) fn spans(&mut self, from: InstanceId) -> Result<Vec<Span>, DiskError> {
        let mut spans = vec![];
        self.head.root.map(|root| self.tree.spans(&root, from, &mut spans)).transpose()?;
        Ok(spans)
    }

    fn segment_bytes(&self) -> u64 {
        self.min_segment_bytes.max(self.usage.bytes / SEGMENT_SHARE)
    }

    /// Whether a commit without changes would move records.
    pub(super) fn needs_cleaning(&self) -> bool {
        let Usage { bytes, oldest } = self.usage;
        oldest < self.clean_before && self.head.end - oldest > 2 * (bytes + self.segment_bytes())
    }

    /// Raises the floor. Returns false if the disk has no room for the first head.
    pub(super) fn release(&mut self, floor: Floor) -> Result<bool, DiskError> {
        if !self.head_file.create()? {
            return Ok(false);
        }

        let root = self.head.root.filter(|root| root.span.last >= floor.below);
        let segment = if root.is_some() { self.head.segment } else { self.head.end };
        self.clean_before = segment;
        self.replace_head(Head { floor, root, segment, ..self.head })?;
        Ok(true)
    }

    /// Makes `changes` durable, which are sorted. Returns false if the disk is full.
    pub(super) fn commit(&mut self, changes: &[Change<'_>]) -> Result<bool, DiskError> {
        if !self.head_file.create()? {
            return Ok(false);
        }

        let Head { segment, end, .. } = self.head;
        let segment = if end - segment >= self.segment_bytes() { end } else { segment };
        if !changes.is_empty() {
            self.clean_before = segment;
        }

        let added: u64 = changes.iter().map(|change| change.bytes.len() as u64).sum();
        let cleaned = self.needs_cleaning().then_some(self.usage.oldest);
        // Cleaning needs room, so a commit that fails with it is tried without.
        for cleaned in cleaned.map(Some).into_iter().chain((!changes.is_empty()).then_some(None)) {
            let mut edit = Edit {
                batch: Batch::new(segment, end),
                floor: self.head.floor.below,
                cleaned,
                clean_until: end + 2 * added + CLEANED_BYTES,
            };
            let root = self.tree.update(self.head.root, changes, &mut edit)?;
            if self.tree.segments.append(&edit.batch)? {
                self.replace_head(Head { root, segment, end: edit.batch.end(), ..self.head })?;
                return Ok(true);
            }
            self.clean_before = 0;
        }
        Ok(changes.is_empty())
    }

    fn replace_head(&mut self, head: Head) -> Result<(), DiskError> {
        self.head = Head { sequence: head.sequence + 1, ..head };
        self.head_file.write(&self.head)?;
        self.remove_unused_segments()
    }

    /// A node is written after the records below it, so the oldest record decides.
    fn remove_unused_segments(&mut self) -> Result<(), DiskError> {
        let (_, usage) = self.measure(self.head.floor.below..=InstanceId::MAX)?;
        let oldest = usage.oldest.min(self.head.segment);
        let before = std::mem::replace(&mut self.usage, Usage { oldest, ..usage });
        if oldest > before.oldest { self.tree.segments.remove_before(oldest) } else { Ok(()) }
    }
}
