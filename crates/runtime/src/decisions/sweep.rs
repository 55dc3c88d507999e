//! Finds the decisions that a peer has and this process lacks, whatever their numbers. For example,
//! if the peer has all instances up to 9 999 and this process those up to 19, the first answer
//! shows that 20 to 275 are to be fetched next.
//!
//! A sweep moves a cursor from the floor upwards. The peer describes its decisions from the cursor
//! on in spans of growing size. An equal span is skipped, and a dense one names its instances. At
//! any other span the cursor stops, and the next answer describes its start in more detail.

use super::message::{Holdings, MAX_INSTANCES};
use heardof_node::InstanceId;
use heardof_node::disk::DiskError;
use heardof_node::disk::decisions::{Decisions, MAX_SPANS};

/// How many ranges one answer can make this process look up.
const MAX_LOOKUPS: usize = 4 * MAX_SPANS;

/// Adds to `missing` what the `holdings` show, up to [`MAX_INSTANCES`]. Returns where the sweep
/// continues, unless it is complete.
pub(super) fn compare(
    store: &mut Decisions,
    holdings: &Holdings,
    missing: &mut Vec<InstanceId>,
) -> Result<Option<InstanceId>, DiskError> {
    let floor = store.floor().below;
    let mut lookups = MAX_LOOKUPS;
    for span in holdings.spans.iter().filter(|span| span.last >= floor) {
        let first = span.first.max(floor);
        let next = if span.is_dense() {
            find_missing(store, (first, span.last), MAX_INSTANCES, &mut lookups, missing)?
        } else {
            (store.summary(first..=span.last)? != span.summary).then_some(first)
        };
        if next.is_some() {
            return Ok(next);
        }
    }

    // A later sweep finds those that do not fit.
    for instance in &holdings.recent {
        if missing.len() < MAX_INSTANCES
            && !missing.contains(instance)
            && !store.contains(*instance)?
        {
            missing.push(*instance);
        }
    }
    Ok(None)
}

/// The first instance of a range that this process has neither finished nor released.
pub(super) fn first_missing(
    store: &mut Decisions,
    (first, last): (InstanceId, InstanceId),
) -> Result<Option<InstanceId>, DiskError> {
    let mut missing = vec![];
    let first = first.max(store.floor().below);
    if first <= last {
        find_missing(store, (first, last), 1, &mut { MAX_LOOKUPS }, &mut missing)?;
    }
    Ok(missing.pop())
}

/// Bisects a range. Returns the first instance that it has not examined, if it reaches a limit.
fn find_missing(
    store: &mut Decisions,
    (first, last): (InstanceId, InstanceId),
    limit: usize,
    lookups: &mut usize,
    missing: &mut Vec<InstanceId>,
) -> Result<Option<InstanceId>, DiskError> {
    if missing.len() >= limit || *lookups == 0 {
        return Ok(Some(first));
    }

    *lookups -= 1;
    if first == last {
        missing.extend((!store.contains(first)?).then_some(first));
        return Ok(None);
    }
    if store.summary(first..=last)?.count > last - first {
        return Ok(None);
    }

    let middle = first.midpoint(last);
    match find_missing(store, (first, middle), limit, lookups, missing)? {
        None => find_missing(store, (middle + 1, last), limit, lookups, missing),
        stopped => Ok(stopped),
    }
}
