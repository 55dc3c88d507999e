//! What the wall clocks of the other members show, by their answers to heartbeats. For example, an
//! answer with 12:00:00 that is read 2 s after its question means 12:00:00 to 12:00:02.
//!
//! The steady clock is read for each question and each answer. The time of the turn would be too
//! early, because messages are read after its sync.

use crate::cluster::log_time::Steady;
use crate::cluster::wall_time::WallTime;
use std::collections::BTreeMap;

/// By process id.
#[derive(Default)]
pub(in crate::server) struct Walls {
    asked_at: BTreeMap<usize, Steady>,
    shown: BTreeMap<usize, (WallTime, Steady)>,
}

impl Walls {
    pub(in crate::server) fn note_question(&mut self, who: usize, now: Steady) {
        self.asked_at.insert(who, now);
    }

    /// The last question is answered with this `time`. Returns how many nanoseconds old the answer
    /// is at most.
    pub(in crate::server) fn note_answer(
        &mut self,
        who: usize,
        time: u64,
        now: Steady,
    ) -> Option<u64> {
        let asked_at = self.asked_at.remove(&who)?;
        self.shown.insert(who, (WallTime::recent(time, now.millis_since(asked_at)), now));
        Some(now.nanos_since(asked_at))
    }

    pub(super) fn time_of(&self, who: usize, now: Steady) -> Option<WallTime> {
        let (time, at) = self.shown.get(&who)?;
        Some(time.shifted(now.millis_since(*at).cast_signed()))
    }
}
