//! Which process is a member, if several use its name. The one that answers at the known address
//! is, and a caller takes its place only when nothing answers there. For example, a copy of p1's
//! directory starts on another machine and calls p0. p0 asks p1, gets an answer, and so knows that
//! the caller is a copy.

use crate::injected_bug::{Bug, injected};
use heardof_node::lineage::SILENT;

/// A caller is a second process only if its heartbeats span so many nanoseconds. Those of an earlier
/// run may have been held up in the network, and then arrive together.
const MIN_OVERLAP: u64 = 150_000_000;

/// A process, as its heartbeats describe it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Presence {
    /// It changes with each start and each epoch.
    pub(crate) run: Option<u64>,
    /// The [number](super::standing::Standing::life) of its directory.
    pub(crate) life: Option<u64>,
}

/// A process that has called under the name of a member.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Caller {
    pub(crate) presence: Presence,
    /// It advertises the address at which the member is known.
    pub(crate) has_known_address: bool,
    pub(crate) arrived_at: u64,
    /// When its last heartbeat has arrived.
    pub(crate) heard_at: u64,
}

/// Why a caller is not accepted.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Doubt {
    /// The member may have restarted or moved, or may still answer.
    Unverified,
    /// The member has answered since, from another directory.
    Twin,
    /// The member has answered since, from a directory with the same number.
    Copy,
}

/// What has answered at the known address of a member.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Occupant {
    /// `None` until it answers on the present link.
    presence: Option<Presence>,
    /// It was alive after this time.
    verified_at: u64,
    /// From this time on, its silence means that it is gone.
    absent_at: u64,
}

impl Doubt {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Doubt::Unverified => "unverified",
            Doubt::Twin => "twin",
            Doubt::Copy => "copy",
        }
    }

    /// A reason of a later release stops no process.
    pub(crate) fn parse(word: &str) -> Doubt {
        let known = [Doubt::Twin, Doubt::Copy].into_iter().find(|doubt| doubt.name() == word);
        known.unwrap_or(Doubt::Unverified)
    }
}

impl Default for Occupant {
    fn default() -> Occupant {
        Occupant { presence: None, verified_at: 0, absent_at: SILENT }
    }
}

impl Occupant {
    /// `asked_at` is the time of the question, if the heartbeat answers one.
    pub(crate) fn note_answer(&mut self, presence: Presence, asked_at: Option<u64>, now: u64) {
        self.presence = Some(presence);
        self.verified_at = self.verified_at.max(asked_at.unwrap_or(0));
        self.absent_at = now + SILENT;
    }

    /// The end of a link that has worked shows nothing, for the next one may work again.
    pub(crate) fn note_disconnect(&mut self, now: u64) {
        if self.presence.take().is_none() {
            self.absent_at = self.absent_at.min(now);
        }
    }

    /// Whether the link leads to another run than this one.
    #[inline]
    pub(crate) fn is_other_than(&self, run: Option<u64>) -> bool {
        self.presence.is_some_and(|presence| presence.run != run) && !injected(Bug::RivalAccepted)
    }

    /// `None` if the caller is the member.
    pub(crate) fn judge(&self, caller: &Caller, is_answering: bool, now: u64) -> Option<Doubt> {
        let Some(member) = self.presence.filter(|_| is_answering) else {
            let is_free = caller.has_known_address || now >= self.absent_at;
            return (!is_free && !injected(Bug::RivalAccepted)).then_some(Doubt::Unverified);
        };

        // A run ends before the next one begins. So an answer to a later question shows two processes.
        match member.life {
            _ if !self.is_other_than(caller.presence.run) => None,
            _ if self.verified_at <= caller.arrived_at => Some(Doubt::Unverified),
            _ if caller.heard_at < caller.arrived_at + MIN_OVERLAP => Some(Doubt::Unverified),
            Some(life) if caller.presence.life == Some(life) => Some(Doubt::Copy),
            _ => Some(Doubt::Twin),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Doubt::{Copy, Twin, Unverified};
    use super::*;

    fn caller(run: u64, life: u64, has_known_address: bool) -> Caller {
        let presence = Presence { run: Some(run), life: Some(life) };
        Caller { presence, has_known_address, arrived_at: 10, heard_at: 10 + MIN_OVERLAP }
    }

    #[test]
    fn a_caller_never_displaces_a_member_that_answers() {
        // Run 1 has the directory 7.
        for case @ (run, life, asked_at, doubt) in [
            (1, 7, 11, None),
            (2, 7, 10, Some(Unverified)),
            (2, 7, 11, Some(Copy)),
            (2, 8, 11, Some(Twin)),
        ] {
            let mut occupant = Occupant::default();
            occupant.note_answer(caller(1, 7, true).presence, Some(asked_at), 12);

            for has_known_address in [false, true] {
                let found = occupant.judge(&caller(run, life, has_known_address), true, 12);
                assert_eq!(found, doubt, "{case:?}");
            }
        }
    }

    #[test]
    fn the_late_heartbeats_of_an_earlier_run_show_no_second_process() {
        let mut occupant = Occupant::default();
        occupant.note_answer(caller(2, 7, true).presence, Some(11), 12);

        let earlier = Caller { heard_at: 13, ..caller(1, 7, true) };
        assert_eq!(occupant.judge(&earlier, true, SILENT), Some(Unverified));
    }

    #[test]
    fn a_member_moves_only_when_its_address_is_found_empty() {
        for case @ (has_known_address, ended_links, now, doubt) in [
            (true, 1, 12, None),
            (false, 1, 12, Some(Unverified)),
            (false, 2, 12, None),
            (false, 0, 5 + SILENT, None),
        ] {
            let mut occupant = Occupant::default();
            occupant.note_answer(caller(1, 7, true).presence, Some(4), 5);
            (0..ended_links).for_each(|_| occupant.note_disconnect(11));

            let found = occupant.judge(&caller(2, 7, has_known_address), false, now);
            assert_eq!(found, doubt, "{case:?}");
        }
    }
}
