//! The reads that wait, and the commands behind them. For example, a write that follows a read in
//! its session is held until that read is answered.
//!
//! ```text
//!   fresh ── a question begins ──► asked ── it is answered ──► the held commands are submitted again
//! ```

use crate::batch::{Record, Records, put_command};

/// Each list consists of records.
#[derive(Debug, Default)]
pub(crate) struct ReadQueue {
    /// Reads that have come since the last question.
    fresh: Vec<u8>,
    /// Reads that wait for the answers to the question, or for the log.
    asked: Vec<u8>,
    /// The log was idle when their question began, so they cannot rely on its clock.
    is_clock_stale: bool,
    /// Other commands that follow a read in their session.
    held: Vec<u8>,
    /// What waits, by session.
    sessions: Vec<Waits>,
    barriers: Barriers,
}

/// A read without a command. When it has passed, this replica has applied every command that was
/// answered anywhere before its request. It is valid only in the epoch of its request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Barrier(u64);

/// The last barrier in each stage.
#[derive(Debug, Default)]
struct Barriers {
    requested: Barrier,
    asked: Barrier,
    passed: Barrier,
}

/// How many commands of a session wait.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
struct Waits {
    reads: u32,
    held: u32,
}

impl Waits {
    const NONE: Waits = Waits { reads: 0, held: 0 };
}

/// The sessions and the commands in a list.
pub(super) fn commands(list: &[u8]) -> impl Iterator<Item = (u32, &[u8])> {
    Records(list).filter_map(|record| match record {
        Record::Command { session, bytes, .. } => Some((session, bytes)),
        Record::Origin(_) => None,
    })
}

impl ReadQueue {
    /// Whether a read or a barrier waits.
    #[inline]
    pub(crate) fn wait(&self) -> bool {
        !self.fresh.is_empty()
            || !self.asked.is_empty()
            || self.barriers.requested > self.barriers.passed
    }

    /// The length of all that waits.
    #[inline]
    pub(crate) fn bytes(&self) -> usize {
        self.fresh.len() + self.asked.len() + self.held.len()
    }

    /// Whether one waits for the present question.
    #[inline]
    pub(super) fn is_asking(&self) -> bool {
        !self.asked.is_empty() || self.barriers.asked > self.barriers.passed
    }

    #[inline]
    pub(super) fn has_session(&self, session: u32) -> bool {
        self.sessions.get(session as usize).is_some_and(|waits| *waits != Waits::NONE)
    }

    /// Takes a read, or any command of a session that waits here.
    #[inline]
    pub(super) fn push(&mut self, session: u32, command: &[u8], is_read: bool) {
        if self.sessions.len() <= session as usize {
            self.sessions.resize(session as usize + 1, Waits::NONE);
        }

        let waits = &mut self.sessions[session as usize];
        let list = if is_read && waits.held == 0 {
            waits.reads += 1;
            &mut self.fresh
        } else {
            waits.held += 1;
            &mut self.held
        };
        put_command(list, session, 0, command);
    }

    pub(crate) fn request_barrier(&mut self) -> Barrier {
        self.barriers.requested.0 += 1;
        self.barriers.requested
    }

    pub(crate) fn has_passed(&self, barrier: Barrier) -> bool {
        barrier <= self.barriers.passed
    }

    /// Assigns the fresh reads and barriers to the next question.
    pub(super) fn ask(&mut self, is_clock_stale: bool) {
        assert!(!self.is_asking(), "one question is open at a time");
        std::mem::swap(&mut self.fresh, &mut self.asked);
        self.is_clock_stale = is_clock_stale;
        self.barriers.asked = self.barriers.requested;
    }

    /// Whether the question has reads that cannot rely on the clock of the log.
    pub(super) fn lacks_time(&self) -> bool {
        self.is_clock_stale && !self.asked.is_empty()
    }

    /// The question is answered.
    pub(super) fn pass_barriers(&mut self) {
        let Barriers { requested, asked, passed } = self.barriers;
        assert!(self.is_asking(), "reads are answered after their question");
        assert!(passed <= asked, "barriers pass in order");
        assert!(asked <= requested, "a question covers only barriers that precede it");

        self.barriers.passed = asked;
    }

    /// Removes the reads of the question, in their order.
    pub(super) fn drain_asked(&mut self, mut take: impl FnMut(u32, &[u8])) {
        for (session, read) in commands(&self.asked) {
            take(session, read);
            self.sessions[session as usize].reads -= 1;
        }
        self.asked.clear();
    }

    /// The same, followed by the fresh ones.
    pub(super) fn drain_all(&mut self, take: impl FnMut(u32, &[u8])) {
        self.asked.append(&mut self.fresh);
        self.drain_asked(take);
    }

    /// Removes the held [`commands`].
    pub(super) fn take_held(&mut self) -> Vec<u8> {
        if !self.held.is_empty() {
            self.sessions.iter_mut().for_each(|waits| waits.held = 0);
        }
        std::mem::take(&mut self.held)
    }

    pub(super) fn forget(&mut self, session: u32) {
        if !self.has_session(session) {
            return;
        }

        self.sessions[session as usize] = Waits::NONE;
        for list in [&mut self.fresh, &mut self.asked, &mut self.held] {
            let all = std::mem::take(list);
            let others = commands(&all).filter(|(of, _)| *of != session);
            others.for_each(|(of, command)| put_command(list, of, 0, command));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_question_covers_the_earlier_reads_that_follow_no_write() {
        // `r1` and `w1` are a read and a write of session 1, `x1` its end, and `?` the question.
        for (events, answered, held) in [
            ("r1 r2 r1 ?", "r1r2r1", ""),
            ("r1 ? r2", "r1", ""),
            ("r1 w1 r1 r2 ?", "r1r2", "w1r1"),
            ("r1 w1 r2 w2 ? x1", "r2", "w2"),
            ("r1 w1 x1 r1 ?", "r1", ""),
            ("?", "", ""),
        ] {
            let mut queue = ReadQueue::default();
            let early = queue.request_barrier();
            for event in events.split(' ').map(str::as_bytes) {
                match *event {
                    [b'x', session] => queue.forget(session.into()),
                    [kind, session] => queue.push(session.into(), event, kind == b'r'),
                    _ => queue.ask(false),
                }
            }
            let late = queue.request_barrier();
            queue.pass_barriers();
            assert!(queue.has_passed(early) && !queue.has_passed(late), "{events}");

            let mut reads = vec![];
            queue.drain_asked(|_, read| reads.extend_from_slice(read));
            let rest: Vec<u8> =
                commands(&queue.take_held()).flat_map(|(_, command)| command.to_vec()).collect();
            assert_eq!((reads, rest), (answered.into(), held.into()), "{events}");
            assert!(!queue.has_session(b'1'.into()), "{events}");
        }
    }
}
