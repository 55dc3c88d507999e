//! What `ready` and `faults` answer, as values of the text.

use super::parts::narrow;
use super::value::{AnyValue, Bare};
use crate::process::{Faults, Progress};

pub(super) const BENIGN: u64 = 0;
pub(super) const VALUE: u64 = 1;
pub(super) const BYZANTINE: u64 = 2;

/// `Sync(0)`; those of more processes follow.
const SYNC: u64 = 3;

pub(super) fn of_progress(progress: Progress) -> AnyValue {
    AnyValue::nat(match progress {
        Progress::GoAhead => 0,
        Progress::Deadline => 1,
        Progress::Block => 2,
        // More processes than there can be are as many as that.
        Progress::Sync(k) => SYNC.saturating_add(k as u64),
    })
}

pub(super) fn progress(answer: &AnyValue) -> Option<Progress> {
    let Bare::Nat(k) = answer.bare else { return None };
    Some(match k {
        0 => Progress::GoAhead,
        1 => Progress::Deadline,
        2 => Progress::Block,
        _ => Progress::Sync(narrow(k - SYNC)),
    })
}

pub(super) fn faults(answer: &AnyValue) -> Option<Faults> {
    let Bare::Fields(parts) = &answer.bare else { return None };
    let [AnyValue { bare: Bare::Nat(kind), .. }, AnyValue { bare: Bare::Nat(at_most), .. }] =
        &**parts
    else {
        return None;
    };
    let at_most = narrow(*at_most);
    match *kind {
        BENIGN => Some(Faults::Benign),
        VALUE => Some(Faults::Value { at_most }),
        BYZANTINE => Some(Faults::Byzantine { at_most }),
        _ => None,
    }
}
