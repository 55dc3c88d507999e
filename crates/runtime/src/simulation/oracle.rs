//! What must hold in every run. For example, a command that was acknowledged with the index 7 is
//! the eighth that each process applies, also after a restart.

use super::program::{Applied, JOINED, Request};
use crate::Error;
use std::collections::{BTreeMap, BTreeSet};

/// A request, and what is known of its fate.
struct Sent {
    request: Request,
    /// The number of the process that took it.
    process: u64,
    /// Its index in the history.
    index: Option<u64>,
    /// Its error has said that it has no effect.
    is_refused: bool,
}

#[derive(Default)]
pub(super) struct Oracle {
    /// By id.
    sent: Vec<Sent>,
    /// The indices and ids of the commands that any process has applied or acknowledged.
    history: Vec<(u64, u64)>,
    /// A faulty member may decide any value, and use up indices with commands that nobody can read.
    pub(super) has_liar: bool,
    /// For each host, the most commands that one of its processes has applied.
    shown: BTreeMap<usize, u64>,
    /// The hosts and the instances whose decisions they have reported.
    reported: BTreeSet<(usize, u64)>,
    /// For each process, the id of its last command in the history.
    last_ids: BTreeMap<u64, u64>,
    /// By instance.
    decisions: BTreeMap<u64, u64>,
}

impl Oracle {
    /// Numbers a request for this process.
    pub(super) fn send(&mut self, process: u64, bytes: u64, instance: u64) -> Request {
        let request = Request { id: self.sent.len() as u64, bytes, instance };
        self.sent.push(Sent { request, process, index: None, is_refused: false });
        request
    }

    /// Numbers a command of a faulty member. It may be executed once if it `is_valid`.
    pub(super) fn invent(&mut self, is_valid: bool) -> u64 {
        let id = self.send(u64::MAX - self.sent.len() as u64, 0, 0).id;
        self.sent[id as usize].is_refused = !is_valid;
        id
    }

    /// How many commands a host has shown, in any of its processes.
    pub(super) fn shown(&self, host: usize) -> u64 {
        self.shown.get(&host).copied().unwrap_or(0)
    }

    /// The instances whose decisions a host has reported.
    pub(super) fn reported(&self, host: usize) -> Vec<u64> {
        self.reported.range((host, 0)..(host + 1, 0)).map(|(_, instance)| *instance).collect()
    }

    /// The number of committed commands.
    pub(super) fn length(&self) -> u64 {
        self.history.len() as u64
    }

    /// The instances that have a decision.
    pub(super) fn decided(&self) -> Vec<u64> {
        self.decisions.keys().copied().collect()
    }

    /// A process that has applied `count` commands applies the next one.
    pub(super) fn applied(&mut self, host: usize, count: u64, applied: Applied) {
        let Applied { index, id, bytes } = applied;
        assert!(index == count || self.has_liar, "p{host} skips or repeats an index");
        self.shown.insert(host, self.shown(host).max(count + 1));
        let Some(sent) = self.sent.get_mut(id as usize) else {
            panic!("p{host} applies command {id}, which nobody has submitted")
        };
        assert_eq!(bytes, sent.request.bytes, "p{host} applies a changed command {id}");

        if let Some(known) = self.history.get(count as usize) {
            assert_eq!((index, id), *known, "p{host} has another command at the index {index}");
            return;
        }

        let last = self.history.last().map(|(index, _)| *index);
        assert!(last < Some(index), "p{host} repeats the index {index}");
        assert_eq!(sent.index, None, "command {id} is repeated at the index {index}");
        assert!(!sent.is_refused, "command {id} is executed although it was refused");
        let overtaker = self.last_ids.insert(sent.process, id).filter(|last| *last > id);
        assert_eq!(overtaker, None, "command {id} follows a later one of its process");
        sent.index = Some(index);
        self.history.push((index, id));
    }

    /// A process has acknowledged a command. It has called `apply` for it before.
    pub(super) fn acknowledged(&self, id: u64, index: u64) {
        let applied_at = self.sent[id as usize].index;
        assert_eq!(applied_at, Some(index), "command {id} is acknowledged with another index");
    }

    /// A process has answered a proposal.
    pub(super) fn decided_as(&mut self, host: usize, id: u64, decision: u64) {
        let instance = self.sent[id as usize].request.instance;
        let is_proposed = |sent: &Sent| sent.request.instance == instance && !sent.is_refused;
        assert!(
            self.has_liar
                || decision == JOINED
                || self.sent.get(decision as usize).is_some_and(is_proposed),
            "instance {instance} decides {decision}, which nobody has proposed for it"
        );

        let first = *self.decisions.entry(instance).or_insert(decision);
        assert_eq!(decision, first, "instance {instance} has two decisions");
        self.reported.insert((host, instance));
    }

    /// A process has answered a request with an error.
    pub(super) fn failed(&mut self, id: u64, error: &Error) {
        let sent = &mut self.sent[id as usize];
        sent.is_refused = error.is_not_executed();
        assert!(
            !sent.is_refused || sent.index.is_none(),
            "command {id} is executed, but its answer is: {error}"
        );
    }
}
