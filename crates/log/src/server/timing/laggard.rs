//! How long a replica has been much slower than a majority. For example, a leader hands over when
//! its syncs have been slow for a second. After a single stall it keeps the lead.

/// It is lastingly slow after so many turns and so many configured time-outs in a row.
const LASTING_TURNS: u64 = 6;
const LASTING_TIMEOUTS: u64 = 20;
/// It is slow after that time, or after so many turns. Before, the others may only have reached
/// the same slow command later.
const SLOW_TURNS: u64 = 2;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Pace {
    Timely,
    Slow,
    LastinglySlow,
}

#[derive(Default)]
pub(super) struct Laggard {
    /// The time since which it is slow, and the count of slow turns then.
    since: Option<(u64, u64)>,
}

impl Laggard {
    /// `slow_turns`: their count, if the detector finds this replica slow at present.
    pub(super) fn update(&mut self, now: u64, configured: u64, slow_turns: Option<u64>) -> Pace {
        let Some(slow_turns) = slow_turns else {
            self.since = None;
            return Pace::Timely;
        };

        let (began, earlier_turns) = *self.since.get_or_insert((now, slow_turns));
        let is_long = (now - began) / LASTING_TIMEOUTS >= configured;
        match (is_long, slow_turns.saturating_sub(earlier_turns)) {
            (true, LASTING_TURNS..) => {
                // A hand-over takes some turns, and is repeated only if it has failed.
                self.since = Some((began, slow_turns));
                Pace::LastinglySlow
            }
            (true, _) | (_, SLOW_TURNS..) => Pace::Slow,
            _ => Pace::Timely,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Pace::{LastinglySlow, Slow, Timely};
    use super::*;

    #[test]
    fn only_many_slow_turns_over_a_long_time_cost_the_lead() {
        for (steps, expected) in [
            (&[(0, Some(1)), (20, Some(7))][..], LastinglySlow),
            (&[(0, Some(1)), (19, Some(2))], Timely),
            (&[(0, Some(1)), (999, Some(1))], Slow),
            (&[(0, Some(1)), (19, Some(99))], Slow),
            (&[(0, Some(1)), (10, None), (20, Some(7))], Timely),
            (&[(0, Some(1)), (20, Some(7)), (21, Some(8))], Slow),
        ] {
            let mut laggard = Laggard::default();
            let last = steps.iter().fold(Timely, |_, (now, turns)| laggard.update(*now, 1, *turns));
            assert_eq!(last, expected, "{steps:?}");
        }
    }
}
