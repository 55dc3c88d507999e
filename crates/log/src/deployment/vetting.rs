//! Keeps a command out of the log if the program of a member cannot decode it. For example, the first
//! `Reset` of a new program goes to a member with the old one for a trial, and is refused.
//!
//! A trial is needed only for a command with a new *word*: a variant, or a field with a value, at its
//! place in the command.

use crate::machine::programs::{Peer, Query};
use crate::message::MAX_MESSAGE_BYTES;
use crate::program_id::ProgramId;
use std::collections::BTreeSet;

/// A longer command fits into no message, and gets no trial.
const MAX_COMMAND_BYTES: usize = MAX_MESSAGE_BYTES - 64;
/// A recursive type has ever more words.
const MAX_WORDS: usize = 1 << 16;
/// Commands wait so long after the start for the reports of the members, in milliseconds.
const SURVEY_TIMEOUT: u64 = 1000;

/// The words of an encoded command.
pub(crate) type Words = fn(&[u8]) -> BTreeSet<u64>;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Ruling {
    Admit,
    Wait,
    Refuse(String),
}

#[derive(Default)]
pub(crate) struct Vetting {
    /// When the replica has started, until it knows the programs of the members.
    unsurveyed_since: Option<u64>,
    words: Option<Words>,
    /// One member for each other program.
    strangers: Vec<Peer>,
    known: BTreeSet<(ProgramId, u64)>,
    trial: Option<Trial>,
    trials: u64,
}

struct Trial {
    program: ProgramId,
    command: Vec<u8>,
    words: BTreeSet<u64>,
    stage: Stage,
}

enum Stage {
    Due,
    Asked,
    Refused(String),
}

impl Vetting {
    pub(crate) fn new(words: Words, now: u64) -> Vetting {
        Vetting { unsurveyed_since: Some(now), words: Some(words), ..Vetting::default() }
    }

    #[inline]
    pub(crate) fn is_needed(&self) -> bool {
        !self.strangers.is_empty() || self.unsurveyed_since.is_some()
    }

    /// Takes the members that answer. A query that is still open is sent again.
    pub(crate) fn review(&mut self, own: ProgramId, peers: &[Peer], is_serving: bool, now: u64) {
        self.unsurveyed_since.take_if(|since| is_serving || now >= *since + SURVEY_TIMEOUT);

        self.strangers = peers.iter().filter(|peer| peer.report.id != own).cloned().collect();
        self.strangers.sort_by_key(|peer| peer.report.id);
        self.strangers.dedup_by_key(|peer| peer.report.id);

        if let Some(Trial { stage: stage @ Stage::Asked, .. }) = &mut self.trial {
            *stage = Stage::Due;
        }
    }

    /// Judges the oldest command that waits.
    pub(crate) fn judge(&mut self, command: &[u8]) -> Ruling {
        if self.unsurveyed_since.is_some() {
            return Ruling::Wait;
        }
        let Some(words) = self.words.filter(|_| command.len() <= MAX_COMMAND_BYTES) else {
            return Ruling::Admit;
        };

        let open = self.trial.take().filter(|trial| trial.command == command);
        if let Some(trial) = open
            && let Some(stranger) = self.stranger(trial.program)
        {
            if let Stage::Refused(why) = &trial.stage {
                let name = &stranger.name;
                return Ruling::Refuse(format!("the program of {name} cannot read it: {why}"));
            }
            self.trial = Some(trial);
            return Ruling::Wait;
        }

        let words = words(command);
        let knows_all =
            |id: &ProgramId| words.iter().all(|word| self.known.contains(&(*id, *word)));
        let mut programs = self.strangers.iter().map(|peer| peer.report.id);
        let Some(program) = programs.find(|id| !knows_all(id)) else { return Ruling::Admit };

        self.trials += 1;
        self.trial = Some(Trial { program, command: command.into(), words, stage: Stage::Due });
        Ruling::Wait
    }

    fn stranger(&self, program: ProgramId) -> Option<&Peer> {
        self.strangers.iter().find(|peer| peer.report.id == program)
    }

    pub(crate) fn ask(&mut self, send: &mut dyn FnMut(usize, Query<'_>)) {
        let due = self.trial.as_ref().filter(|trial| matches!(trial.stage, Stage::Due));
        let Some(stranger) = due.and_then(|trial| self.stranger(trial.program)) else { return };
        let who = stranger.who;

        if let Some(trial) = &mut self.trial {
            trial.stage = Stage::Asked;
            send(who, Query::Trial { number: self.trials, command: &trial.command });
        }
    }

    pub(crate) fn hear(&mut self, number: u64, refusal: &[u8]) {
        let Some(mut trial) = self.trial.take_if(|_| number == self.trials) else { return };
        if !refusal.is_empty() {
            trial.stage = Stage::Refused(String::from_utf8_lossy(refusal).into());
            self.trial = Some(trial);
            return;
        }

        // Only the words of this program go, so that a command for several programs gets through.
        if self.known.len() > MAX_WORDS {
            self.known.retain(|(program, _)| *program != trial.program);
        }
        self.known.extend(trial.words.iter().map(|word| (trial.program, *word)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::programs::{Origin, ProgramReport, Rank};

    #[test]
    fn a_word_needs_one_trial_at_each_other_program() {
        let peer = |(who, id)| {
            let id = ProgramId(id);
            let report = ProgramReport { id, term: 0, rank: Rank::Exact, origin: Origin::Unknown };
            Peer { who, name: format!("m{who}"), report }
        };
        let mut vetting = Vetting::new(|bytes| bytes.iter().map(|it| (*it).into()).collect(), 0);
        assert_eq!(vetting.judge(b"a"), Ruling::Wait);
        vetting.review(ProgramId(1), &[(1, 1), (2, 2), (3, 2), (4, 3)].map(peer), true, 0);

        // Member 4 does not know `x`.
        let mut propose = |command: &[u8]| {
            let mut asked = vec![];
            loop {
                let ruling = vetting.judge(command);
                if ruling != Ruling::Wait {
                    return (ruling, asked);
                }

                vetting.ask(&mut |who, _| asked.push(who));
                let is_unknown = asked.last() == Some(&4) && command.contains(&b'x');
                vetting.hear(vetting.trials, if is_unknown { b"no x" } else { b"" });
            }
        };

        let refusal = Ruling::Refuse("the program of m4 cannot read it: no x".into());
        assert_eq!(propose(b"ab"), (Ruling::Admit, vec![2, 4]));
        assert_eq!(propose(b"ba"), (Ruling::Admit, vec![]));
        assert_eq!(propose(b"ax"), (refusal.clone(), vec![2, 4]));
        assert_eq!(propose(b"x"), (refusal, vec![4]));
    }
}
