//! Keeps a process out that has lost its state. For example, p1 restarts with an empty directory,
//! p0 answers that it has heard p1, and p1 never votes again.
//!
//! A process without durable state starts only when every peer has confirmed that it never heard
//! this process in a round. If f peers may lie, it cannot wait for the last f, and believes only
//! f + 1 witnesses. A process that is admitted by mistake counts as a faulty one.
//!
//! If all processes have the wrong directories, none has heard another. So a first start may also
//! need consent: that of the operator, or of f + 1 peers that have begun.

use heardof_core::{Pid, Set};

#[derive(Debug)]
pub(crate) struct Admission {
    /// Tells the answers to this incarnation from those to earlier ones.
    pub(crate) nonce: u64,
    /// The peers that have not confirmed yet.
    pub(crate) missing: Vec<Pid>,
    /// The peers that have heard an earlier incarnation.
    witnesses: Set<Pid>,
    /// How many peers may lie.
    pub(crate) faulty: usize,
    /// For each process, whether this one may have heard it in a round. A guarded node asks its
    /// roster instead, which survives a restart.
    pub(crate) heard: Vec<bool>,
    pub(crate) awaits_consent: bool,
}

impl Admission {
    pub(crate) fn new(me: Pid, n: usize, faulty: usize, nonce: u64) -> Admission {
        Admission {
            nonce,
            missing: Pid::all(n).filter(|q| *q != me).collect(),
            witnesses: Set::new(),
            faulty,
            heard: vec![false; n],
            awaits_consent: false,
        }
    }

    pub(crate) fn is_granted(&self) -> bool {
        self.missing.is_empty() && self.witness().is_none() && !self.awaits_consent
    }

    /// A peer that has heard an earlier incarnation, if enough say so.
    pub(crate) fn witness(&self) -> Option<Pid> {
        self.witnesses.first().copied().filter(|_| self.witnesses.len() > self.faulty)
    }

    /// Notes the answer of a peer that has not confirmed yet.
    pub(crate) fn answer(&mut self, from: Pid, has_heard: bool) {
        if has_heard {
            self.witnesses.insert(from);
            return;
        }
        self.missing.retain(|q| *q != from);
        if self.missing.len() <= self.faulty {
            self.missing.clear();
        }
    }

    /// The process has its state. Its records do not say whom it has heard, so it assumes
    /// everybody.
    pub(crate) fn recovered(&mut self) {
        self.missing.clear();
        self.heard.fill(true);
        self.awaits_consent = false;
    }
}
