//! The index: a B-tree whose nodes are never overwritten. A commit appends the new records, and new
//! copies of the nodes above them. For example, among a million decisions that is about five nodes.
//!
//! A node is a sequence of [links](Link) in the order of their instances. Links below the floor may
//! point into removed segments. No search follows them, and the next copy of their node drops them.

use super::link::{Link, Place, Span, Summary, Usage};
use super::segments::{Batch, Segments};
use crate::InstanceId;
use crate::disk::DiskError;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

/// The most links in a node.
pub(super) const FANOUT: usize = 32;
/// How many nodes are cached: at most 350 KB.
const CACHED_NODES: usize = 128;
/// A record of fewer bytes moves together with its node. Otherwise each segment that is cleaned
/// could cause a new copy of every node.
const SMALL_RECORD: u32 = 4096;

/// A record to insert or to replace.
pub(super) struct Change<'a> {
    pub(super) instance: InstanceId,
    pub(super) is_decided: bool,
    pub(super) bytes: &'a [u8],
}

/// A commit that is being assembled.
pub(super) struct Edit {
    pub(super) batch: Batch,
    pub(super) floor: InstanceId,
    /// The records of this segment move into the batch, until it reaches the position
    /// `clean_until`.
    pub(super) cleaned: Option<u64>,
    pub(super) clean_until: u64,
}

impl Edit {
    fn cleans(&self, link: &Link) -> bool {
        Some(link.usage.oldest) <= self.cleaned && self.batch.end() < self.clean_until
    }

    /// Appends the fewest nodes of equal size that hold these links.
    fn pack(&mut self, links: &[Link]) -> Vec<Link> {
        let size = links.len().div_ceil(links.len().div_ceil(FANOUT));
        let node = |children: &[Link]| {
            let mut bytes = vec![];
            children.iter().for_each(|child| child.encode(&mut bytes));
            Link::of_node(children, self.batch.push(&bytes))
        };
        links.chunks(size).map(node).collect()
    }
}

pub(super) struct Tree {
    pub(super) segments: Segments,
    /// By position.
    cache: BTreeMap<u64, Arc<[Link]>>,
}

impl Tree {
    pub(super) fn new(segments: Segments) -> Tree {
        Tree { segments, cache: BTreeMap::new() }
    }

    pub(super) fn children(&mut self, node: &Link) -> Result<Arc<[Link]>, DiskError> {
        if let Some(children) = self.cache.get(&node.place.position) {
            return Ok(children.clone());
        }

        let bytes = self.segments.read(&node.place)?;
        let damaged = || self.segments.damaged(&node.place, "a part of the index is invalid");
        let mut input = bytes.as_deref().ok_or_else(damaged)?;
        let links = std::iter::from_fn(|| (!input.is_empty()).then(|| Link::decode(&mut input)));
        let children: Arc<[Link]> = links.collect::<Result<_, _>>().map_err(|_| damaged())?;

        if self.cache.len() >= CACHED_NODES {
            self.cache.clear();
        }
        self.cache.insert(node.place.position, children.clone());
        Ok(children)
    }

    /// Descends towards the record of an instance, and returns the first link that `suffices`.
    pub(super) fn find(
        &mut self,
        mut link: Link,
        instance: InstanceId,
        suffices: fn(&Link) -> bool,
    ) -> Result<Option<Link>, DiskError> {
        while (link.span.first..=link.span.last).contains(&instance) {
            if link.height == 0 || suffices(&link) {
                return Ok(Some(link));
            }
            let children = self.children(&link)?;
            link = children[children.partition_point(|child| child.span.last < instance)];
        }
        Ok(None)
    }

    /// The decided instances in a range, and the room that the range takes.
    pub(super) fn measure(
        &mut self,
        link: &Link,
        range: &RangeInclusive<InstanceId>,
    ) -> Result<(Summary, Usage), DiskError> {
        let Span { first, last, summary } = link.span;
        if range.contains(&first) && range.contains(&last) {
            return Ok((summary, link.usage));
        }

        let mut total = (Summary::default(), Usage::NONE);
        if first <= *range.end() && *range.start() <= last {
            for child in self.children(link)?.iter() {
                let (summary, usage) = self.measure(child, range)?;
                total = (total.0.with(summary), total.1.with(usage));
            }
        }
        Ok(total)
    }

    /// Appends spans with the decided instances from `from` on. The first one is dense.
    pub(super) fn spans(
        &mut self,
        link: &Link,
        from: InstanceId,
        out: &mut Vec<Span>,
    ) -> Result<(), DiskError> {
        let span = link.span;
        if span.last < from || span.summary.count == 0 {
            return Ok(());
        }
        if span.first >= from && (span.is_dense() || !out.is_empty()) {
            out.push(span);
            return Ok(());
        }
        self.children(link)?.iter().try_for_each(|child| self.spans(child, from, out))
    }

    /// Applies `changes`, which are sorted and not below the floor, and returns the new root. The
    /// old root has a record that is not below the floor.
    pub(super) fn update(
        &mut self,
        root: Option<Link>,
        changes: &[Change<'_>],
        edit: &mut Edit,
    ) -> Result<Option<Link>, DiskError> {
        let mut links = match root {
            Some(root) => self.updated_children(&root, changes, edit)?,
            None => merged(&[], changes, edit),
        };
        while links.len() > 1 || links.first().is_some_and(|link| link.height == 0) {
            links = edit.pack(&links);
        }
        Ok(links.pop())
    }

    fn updated_children(
        &mut self,
        node: &Link,
        mut changes: &[Change<'_>],
        edit: &mut Edit,
    ) -> Result<Vec<Link>, DiskError> {
        let children = self.children(node)?;
        let children = &children[children.partition_point(|child| child.span.last < edit.floor)..];
        if node.height == 1 {
            let records = self.cleaned(node, children, edit)?;
            return Ok(merged(&records, changes, edit));
        }

        let mut updated = vec![];
        for (k, child) in children.iter().enumerate() {
            let next = children.get(k + 1).map(|next| next.span.first);
            let is_own = |change: &Change<'_>| next.is_none_or(|next| change.instance < next);
            let (own, later) = changes.split_at(changes.partition_point(is_own));
            changes = later;

            if own.is_empty() && !edit.cleans(child) {
                updated.push(*child);
            } else {
                let links = self.updated_children(child, own, edit)?;
                updated.extend(edit.pack(&links));
            }
        }
        Ok(updated)
    }

    /// The `records` of a node, after those that are due have moved into the batch.
    fn cleaned(
        &mut self,
        node: &Link,
        records: &[Link],
        edit: &mut Edit,
    ) -> Result<Vec<Link>, DiskError> {
        let mut records = records.to_vec();
        if !edit.cleans(node) {
            return Ok(records);
        }

        for record in &mut records {
            if edit.cleans(record) || record.place.length < SMALL_RECORD {
                let place = match self.segments.read(&record.place)? {
                    Some(bytes) => edit.batch.push(&bytes),
                    // A damaged record stays damaged: no bytes have this checksum.
                    None => Place { checksum: 1, ..edit.batch.push(&[]) },
                };
                *record = Link::of_record(record.span.first, record.span.is_dense(), place);
            }
        }
        Ok(records)
    }
}

/// Appends the records of `changes`, and returns their links together with the other `records`.
fn merged(records: &[Link], changes: &[Change<'_>], edit: &mut Edit) -> Vec<Link> {
    let mut all: BTreeMap<_, _> = records.iter().map(|link| (link.span.first, *link)).collect();
    for Change { instance, is_decided, bytes } in changes {
        all.insert(*instance, Link::of_record(*instance, *is_decided, edit.batch.push(bytes)));
    }
    all.into_values().collect()
}
