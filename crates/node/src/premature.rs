//! Keeps the frames that arrive before the node can accept them. Only a node that assumes synchrony
//! does so, because for all others any message may be lost.
//!
//! Example: the first message of p2 overtakes its first heartbeat. The guard does not know p2 yet, so
//! the message waits here until the heartbeat has arrived.

use crate::guard::is_heartbeat_or_stamp;
use crate::wire::{self, Section, SectionKind, Sections};
use heardof_core::Pid;

/// A peer that waits for this process sends only the frames of a few rounds.
const MAX_FRAMES_PER_PEER: usize = 16;

/// What a frame waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Obstacle {
    /// The guard has yet to accept its sender.
    Guard,
    /// This process has yet to be admitted. It has handled the signals of the frame.
    Admission,
}

/// The frames in the order of their arrival.
#[derive(Debug, Default)]
pub(crate) struct Premature(Vec<Held>);

#[derive(Debug)]
pub(crate) struct Held {
    pub(crate) from: Pid,
    obstacle: Obstacle,
    sections: Vec<u8>,
}

impl Held {
    pub(crate) fn sections(&self) -> Sections<'_> {
        Sections::of_checked(&self.sections)
    }
}

impl Premature {
    /// Keeps what the node has not handled of a frame. The stamp stays, so that the guard judges the
    /// frame as if the network had delayed it.
    #[cold]
    pub(crate) fn hold(&mut self, from: Pid, sections: Sections<'_>, obstacle: Obstacle) {
        let is_unhandled = |section: &Section<'_>| match obstacle {
            Obstacle::Guard => !is_heartbeat_or_stamp(section),
            Obstacle::Admission => section.kind != SectionKind::Here,
        };
        if !sections.clone().any(|section| is_unhandled(&section)) {
            return;
        }

        let own = Vec::from_iter((0..self.0.len()).filter(|k| self.0[*k].from == from));
        if own.len() == MAX_FRAMES_PER_PEER {
            self.0.remove(own[0]);
        }

        let mut kept = vec![];
        for section in sections.filter(|it| is_unhandled(it) || is_heartbeat_or_stamp(it)) {
            wire::put_section(&mut kept, &section);
        }
        self.0.push(Held { from, obstacle, sections: kept });
    }

    /// The first frame whose obstacle is gone, as its position for [`take`](Premature::take).
    #[inline]
    pub(crate) fn find(&self, obstacle_of: impl Fn(Pid) -> Option<Obstacle>) -> Option<usize> {
        self.0.iter().position(|held| obstacle_of(held.from) != Some(held.obstacle))
    }

    pub(crate) fn take(&mut self, position: usize) -> Held {
        self.0.remove(position)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(sections: &[(SectionKind, u64)]) -> Vec<u8> {
        let mut bytes = vec![];
        for (kind, round) in sections.iter().copied() {
            let section = Section { kind, instance: 0, count: 1, round, payload: &[] };
            wire::put_section(&mut bytes, &section);
        }
        bytes
    }

    #[test]
    fn it_keeps_the_unhandled_sections_of_the_latest_frames_of_each_peer() {
        let [p, q] = [0, 1].map(Pid::new);
        let signal = frame(&[(SectionKind::Here, 0)]);
        let mut premature = Premature::default();
        premature.hold(p, Sections::of_checked(&signal), Obstacle::Admission);
        assert_eq!(premature.find(|_| None), None);

        premature.hold(q, Sections::of_checked(&signal), Obstacle::Guard);
        for round in 0..100 {
            let bytes = frame(&[(SectionKind::Here, 0), (SectionKind::Ask, round)]);
            premature.hold(p, Sections::of_checked(&bytes), Obstacle::Admission);
        }

        assert_eq!(premature.find(|_| Some(Obstacle::Admission)), Some(0));
        assert_eq!(premature.take(0).from, q);
        assert_eq!(premature.find(|_| Some(Obstacle::Admission)), None);

        let rounds = Vec::from_iter(premature.take(0).sections().map(|section| section.round));
        assert_eq!(rounds, [100 - MAX_FRAMES_PER_PEER as u64]);
    }
}
