//! Decides a register in time n log n if each value that is seen has one writer.
//!
//! A write, the swaps that follow from it and the reads of their values form a *block*. Its order is
//! fixed, and no other write can come between. It spans a *zone* from its first end to its last start.
//! There is an order unless two blocks each have to precede the other [Gibbons, Korach, Testing shared
//! memories, SIAM Journal on Computing 26(4), 1997].
//!
//! Example: in `w1 0-1, w2 2-3, r1 4-5`, the block of 1 ends at 1 and starts at 4, around that of 2.

use crate::call::{Call, Distinct, NEVER};

/// The value of an [`Access`] that sees any, or writes none.
pub(crate) const NONE: u32 = u32::MAX;

/// What a call does. Values are numbered from 0, which is the initial one.
#[derive(Clone, Copy)]
pub(crate) struct Access {
    pub(crate) sees: u32,
    pub(crate) writes: u32,
}

/// The calls are refuted near this time.
pub(crate) struct Conflict(pub(crate) u64);

/// Fails if a call sees a value before any call has begun to write it.
pub(crate) fn check_written(calls: &[Call<Access>]) -> Result<(), Conflict> {
    let mut since = vec![NEVER; values(calls)];
    for call in calls.iter().filter(|call| call.action.writes != NONE) {
        let first = &mut since[call.action.writes as usize];
        *first = call.start.min(*first);
    }
    since[0] = 0;

    let seers = calls.iter().filter(|call| call.action.sees != NONE);
    let early = seers.filter(|call| call.end < since[call.action.sees as usize]);
    early.map(|call| call.end).min().map_or(Ok(()), |end| Err(Conflict(end)))
}

/// Lets the calls that see a value with several writers see any. That allows more orders. Returns
/// whether there is no such call.
pub(crate) fn relax(calls: &mut [Call<Access>]) -> bool {
    let mut writers = vec![0_usize; values(calls)];
    writers[0] = 1;
    for call in calls.iter().filter(|call| call.action.writes != NONE) {
        writers[call.action.writes as usize] += 1;
    }

    let mut is_exact = true;
    for Call { action, .. } in calls {
        if action.sees != NONE && writers[action.sees as usize] > 1 {
            action.sees = NONE;
            is_exact = false;
        }
    }
    is_exact
}

/// Some of the calls, as a history that allows each order of all of them: a call whose value has lost
/// its writer sees any.
pub(crate) fn subset(calls: &[Call<Access>], indices: &[usize]) -> Vec<Call<Access>> {
    let writes = indices.iter().map(|k| calls[*k].action.writes);
    let written = Distinct::of(writes.filter(|value| *value != NONE).chain([0]));
    let number = |value: u32| written.number(value).map_or(NONE, |number| number as u32);
    let renumbered = |call: &Call<Access>| {
        call.with(Access { sees: number(call.action.sees), writes: number(call.action.writes) })
    };
    indices.iter().map(|k| renumbered(&calls[*k])).collect()
}

/// Decides calls that are [relaxed](relax).
pub(crate) fn check(calls: &[Call<Access>]) -> Result<(), Conflict> {
    let mut values = vec![Value::default(); values(calls)];
    for (k, call) in calls.iter().enumerate().filter(|(_, call)| call.action.writes != NONE) {
        values[call.action.writes as usize].writer = k as u32;
    }
    let ends = ends(calls, &values)?;

    let mut heads = vec![];
    let mut swaps = 0;
    for (k, (call, &end)) in calls.iter().zip(&ends).enumerate().filter(|it| *it.1.1 != NEVER) {
        match call.action {
            Access { sees: NONE, writes: NONE } => {}
            Access { sees: NONE, .. } => heads.push(k),
            Access { sees, writes: NONE } => values[sees as usize].reads.add(Zone::of(call, end)),
            Access { sees, .. } => {
                let other = std::mem::replace(&mut values[sees as usize].swap, k as u32);
                if other != NONE {
                    return Err(Conflict(end.max(ends[other as usize])));
                }
                swaps += 1;
            }
        }
    }

    let mut blocks = Blocks { calls, ends: &ends, values: &values, swaps };
    let initial = blocks.follow(Zone::EMPTY, 0)?;
    let zones = heads.into_iter().map(|k| {
        let zone = Zone::of(&calls[k], ends[k]);
        // Nobody sees the initial value if it is written again.
        let value = calls[k].action.writes;
        if value == 0 { Ok(zone) } else { blocks.follow(zone, value) }
    });
    let zones = zones.collect::<Result<Vec<_>, _>>()?;

    // The other swaps see each other's values in a circle.
    if blocks.swaps > 0 {
        return Err(Conflict(NEVER));
    }
    if zones.iter().any(|zone| zone.first_end < initial.last_start) {
        return Err(Conflict(initial.its_end));
    }
    check_pairs(zones)
}

fn values(calls: &[Call<Access>]) -> usize {
    let named = calls.iter().flat_map(|call| [call.action.sees, call.action.writes]);
    named.filter(|value| *value != NONE).max().unwrap_or(0) as usize + 1
}

/// The ends of the calls. An unanswered write whose value is seen has taken effect by the end of that
/// call. The other ones keep [`NEVER`], and an order can do without them.
fn ends(calls: &[Call<Access>], values: &[Value]) -> Result<Vec<u64>, Conflict> {
    let mut ends = Vec::from_iter(calls.iter().map(|call| call.end));
    for call in calls.iter().filter(|call| call.is_answered()) {
        let mut seen = call.action.sees;
        while seen != NONE && seen != 0 {
            let writer = values[seen as usize].writer as usize;
            if calls.get(writer).is_none_or(|writer| call.end < writer.start) {
                return Err(Conflict(call.end));
            }
            if ends[writer] != NEVER {
                break;
            }
            ends[writer] = call.end;
            seen = calls[writer].action.sees;
        }
    }
    Ok(ends)
}

/// Fails if each of two zones has an end before a start of the other.
fn check_pairs(mut zones: Vec<Zone>) -> Result<(), Conflict> {
    zones.sort_unstable_by_key(|zone| zone.first_end);
    // For each zone, the one with the last start among it and the earlier ones.
    let mut latest: Vec<usize> = Vec::with_capacity(zones.len());
    let mut first = None;

    for (k, zone) in zones.iter().enumerate() {
        let previous = latest.last().copied().unwrap_or(k);
        if zone.first_end < zones[previous].last_start {
            let before = zones[..k].partition_point(|other| other.first_end < zone.last_start);
            let other = latest[..before].last().map(|other| zones[*other]);
            if let Some(other) = other.filter(|other| zone.first_end < other.last_start) {
                first = Some(zone.its_end.max(other.its_end).min(first.unwrap_or(NEVER)));
            }
        }
        latest.push(if zones[previous].last_start < zone.last_start { k } else { previous });
    }
    first.map_or(Ok(()), |near| Err(Conflict(near)))
}

#[derive(Clone, Copy)]
struct Zone {
    first_end: u64,
    last_start: u64,
    /// The end of the call with the last start.
    its_end: u64,
}

impl Zone {
    const EMPTY: Zone = Zone { first_end: NEVER, last_start: 0, its_end: 0 };

    fn of(call: &Call<Access>, end: u64) -> Zone {
        Zone { first_end: end, last_start: call.start, its_end: end }
    }

    fn add(&mut self, other: Zone) {
        self.first_end = self.first_end.min(other.first_end);
        if self.last_start < other.last_start {
            *self = Zone { first_end: self.first_end, ..other };
        }
    }

    /// Adds calls that have to follow all others.
    fn append(&mut self, later: Zone) -> Result<(), Conflict> {
        if later.first_end < self.last_start {
            return Err(Conflict(self.its_end));
        }
        self.add(later);
        Ok(())
    }
}

/// The calls of a value, as indices or [`NONE`].
#[derive(Clone)]
struct Value {
    writer: u32,
    /// The one that sees it and writes another.
    swap: u32,
    reads: Zone,
}

impl Default for Value {
    fn default() -> Value {
        Value { writer: NONE, swap: NONE, reads: Zone::EMPTY }
    }
}

struct Blocks<'a> {
    calls: &'a [Call<Access>],
    ends: &'a [u64],
    values: &'a [Value],
    /// How many swaps are in no block yet.
    swaps: usize,
}

impl Blocks<'_> {
    /// The zone of a block, from that of the write of its first value.
    fn follow(&mut self, mut zone: Zone, mut value: u32) -> Result<Zone, Conflict> {
        loop {
            let Value { swap, reads, .. } = self.values[value as usize];
            zone.append(reads)?;
            let Some(call) = self.calls.get(swap as usize) else { return Ok(zone) };

            zone.append(Zone::of(call, self.ends[swap as usize]))?;
            self.swaps -= 1;
            value = call.action.writes;
        }
    }
}
