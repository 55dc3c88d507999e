//! When a link that carries nothing is dialled again. For example, a proxy stops forwarding on its
//! open connections, and closes none of them.
//!
//! Silence does not tell a dead connection from a paused process or a slow disk. So the driver opens
//! a *probe*, a second connection to the same peer, and keeps the link meanwhile.
//!
//! | the link | the probe | the link is |
//! |---|---|---|
//! | delivers any byte | is closed | kept |
//! | stays silent | is silent, too | kept, and probed again |
//! | stays silent | is answered | replaced |
//! | has never been answered | is not needed, for the link has nothing to lose | replaced after a growing time-out |
//!
//! On a narrow link, a question may wait behind a long upload. The receiver of those bytes therefore
//! sends something back at least once in each [`RECEIPT_INTERVAL`].

use crate::injected_bug::{Bug, injected};

/// The longest silence of a process that receives bytes. All times are nanoseconds.
pub const RECEIPT_INTERVAL: u64 = 400_000_000;
/// A link is probed when an answer is so late.
pub const OVERDUE: u64 = 1_000_000_000;
/// A peer that resumes answers on both connections, and the link may be so much slower.
const GRACE: u64 = 150_000_000;
/// How long a new connection may take for its first answer.
const FIRST_ANSWER_TIMEOUT: u64 = 2_000_000_000;
/// That time doubles so often while links, or probes, stay silent: the peer may only be slow.
const MAX_LINK_DOUBLINGS: u32 = 4;
const MAX_PROBE_DOUBLINGS: u32 = 2;

/// The rule for the links to one peer.
#[derive(Clone, Copy, Debug, Default)]
pub struct Redial {
    link: Link,
    doublings: u32,
}

/// What the driver has to do.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    /// Nothing.
    Keep,
    /// Open a probe, in place of any earlier one.
    Probe,
    /// Close the link. The next one looks the name of the peer up again.
    Replace,
}

/// Each state has the time at which it has begun.
#[derive(Clone, Copy, Debug, Default)]
enum Link {
    /// The peer owes no answer, or there is no link.
    #[default]
    Settled,
    New(u64),
    Waiting(u64),
    Probed(u64),
    /// The probe has been answered.
    Bypassed(u64),
    /// The peer is known to be elsewhere.
    Outdated,
}

impl Redial {
    /// A new link is open.
    pub fn note_call(&mut self, now: u64) {
        self.link = Link::New(now);
    }

    /// The wanted peer has identified itself on the link.
    pub fn note_peer(&mut self) {
        *self = Redial::default();
    }

    /// Bytes have left that the peer answers or confirms.
    pub fn note_question(&mut self, now: u64) {
        if matches!(self.link, Link::Settled) {
            self.link = Link::Waiting(now);
        }
    }

    /// Bytes have arrived on the link. On a new one, they may be from a stranger.
    #[inline]
    pub fn note_input(&mut self) {
        if !matches!(self.link, Link::New(_) | Link::Outdated) {
            *self = Redial::default();
        }
    }

    /// The peer has answered the probe.
    pub fn note_probe_answer(&mut self, now: u64) {
        if self.awaits_probe() {
            self.link = Link::Bypassed(now);
        }
    }

    /// Slowness does not explain the silence: for example, the peer has just called, or a probe was
    /// refused. The next attempt follows after the shortest time-out.
    pub fn hurry(&mut self) {
        self.doublings = 0;
    }

    /// The peer has another address than the link.
    pub fn note_move(&mut self) {
        *self = Redial { link: Link::Outdated, doublings: 0 };
    }

    /// Whether the peer has yet to identify itself on the link.
    pub fn is_new(&self) -> bool {
        matches!(self.link, Link::New(_))
    }

    /// Otherwise the driver closes its probe.
    pub fn awaits_probe(&self) -> bool {
        matches!(self.link, Link::Probed(_))
    }

    /// Whether a link that has worked has missed a receipt, so that this rule is about to judge it.
    pub fn is_in_doubt(&self, now: u64) -> bool {
        match self.link {
            Link::Waiting(since) => now > since + RECEIPT_INTERVAL,
            Link::Probed(_) | Link::Bypassed(_) => true,
            Link::Settled | Link::New(_) | Link::Outdated => false,
        }
    }

    /// Decides on an open link, after its input was read. Slow turns and transfers that the driver
    /// knows of explain a silence of `excused`.
    pub fn review(&mut self, now: u64, excused: u64) -> Step {
        let silence = |since: u64| now.saturating_sub(since).saturating_sub(excused);
        let timeout = FIRST_ANSWER_TIMEOUT << self.doublings;

        let step = match self.link {
            Link::Waiting(_) if injected(Bug::DeadLinkKept) => Step::Keep,
            Link::Waiting(since) if silence(since) >= OVERDUE => Step::Probe,
            Link::Probed(since) if silence(since) > timeout => {
                self.doublings = MAX_PROBE_DOUBLINGS.min(self.doublings + 1);
                Step::Probe
            }
            Link::New(since) if silence(since) > timeout => {
                self.doublings = MAX_LINK_DOUBLINGS.min(self.doublings + 1);
                Step::Replace
            }
            Link::Bypassed(since) if now >= since + GRACE => {
                self.doublings = 0;
                Step::Replace
            }
            Link::Outdated => Step::Replace,
            _ => Step::Keep,
        };

        match step {
            Step::Keep => {}
            Step::Probe => self.link = Link::Probed(now),
            Step::Replace => self.link = Link::Settled,
        }
        step
    }
}

#[cfg(test)]
mod tests {
    use super::Step::{Probe, Replace};
    use super::*;
    use Event::*;

    const TICK: u64 = 100_000_000;

    #[derive(Clone, Copy, Debug)]
    enum Event {
        Call,
        Peer,
        Input,
        ProbeAnswer,
        Hurry,
        Move,
    }

    /// The steps in the first 20 s of a link on which questions leave all the time, and which is
    /// dialled again at once. Times are tenths of a second.
    fn steps(events: &[(u64, Event)], excused: u64) -> Vec<(u64, Step)> {
        let mut redial = Redial::default();
        let step_at = |tick: u64| {
            let now = tick * TICK;
            for (_, event) in events.iter().filter(|(at, _)| *at == tick) {
                match event {
                    Call => redial.note_call(now),
                    Peer => redial.note_peer(),
                    Input => redial.note_input(),
                    ProbeAnswer => redial.note_probe_answer(now),
                    Hurry => redial.hurry(),
                    Move => redial.note_move(),
                }
            }

            redial.note_question(now);
            let step = redial.review(now, excused * TICK);
            if step == Replace {
                redial.note_call(now);
            }
            (tick, step)
        };
        (0..200).map(step_at).filter(|(_, step)| *step != Step::Keep).collect()
    }

    #[test]
    fn a_link_that_has_worked_is_replaced_only_if_a_probe_is_answered() {
        for (events, excused, expected) in [
            (&[][..], 0, &[(10, Probe), (31, Probe), (72, Probe), (153, Probe)][..]),
            (&[], 100, &[(110, Probe)]),
            (&[(11, ProbeAnswer)], 0, &[(10, Probe), (13, Replace), (34, Replace)]),
            (&[(11, ProbeAnswer), (12, Input)], 0, &[(10, Probe), (22, Probe)]),
            (&[(9, Input), (11, ProbeAnswer)], 0, &[(19, Probe)]),
            (&[(100, Hurry)], 0, &[(10, Probe), (31, Probe), (72, Probe), (100, Probe)]),
            (&[(3, Move), (3, Input)], 0, &[(3, Replace)]),
        ] {
            assert_eq!(steps(events, excused)[..expected.len()], *expected, "{events:?}");
        }
    }

    #[test]
    fn a_new_link_needs_the_answer_of_the_peer() {
        for (events, expected) in [
            (&[(0, Call), (1, Input)][..], &[(21, Replace), (62, Replace), (143, Replace)][..]),
            (&[(0, Call), (90, Hurry)], &[(21, Replace), (62, Replace), (90, Replace)]),
            (&[(0, Call), (1, Peer)], &[(11, Probe)]),
        ] {
            assert_eq!(steps(events, 0)[..expected.len()], *expected, "{events:?}");
        }
    }
}
