//! Keeps a process out that has lost its state. For example, p1 restarts with an empty directory, p0 answers that it has heard p1, and p1
//! never votes again.
//!
//! A process without durable state starts only when every peer has confirmed that it never heard this process in a round.

use heardof_core::Pid;

#[derive(Debug)]
pub(crate) struct Admission {
    /// Tells the answers to this incarnation from those to earlier ones.
    pub(crate) nonce: u64,
    /// The peers that have not confirmed yet.
    pub(crate) missing: Vec<Pid>,
    /// A peer that has heard an earlier incarnation.
    pub(crate) witness: Option<Pid>,
    /// For each process, whether this one may have heard it in a round.
    pub(crate) heard: Vec<bool>,
}

impl Admission {
    pub(crate) fn new(me: Pid, n: usize, nonce: u64) -> Admission {
        Admission { nonce, missing: Pid::all(n).filter(|q| *q != me).collect(), witness: None, heard: vec![false; n] }
    }

    pub(crate) fn is_granted(&self) -> bool {
        self.missing.is_empty() && self.witness.is_none()
    }

    /// The process has its state. Its records do not say whom it has heard, so it assumes everybody.
    pub(crate) fn recovered(&mut self) {
        self.missing.clear();
        self.heard.fill(true);
    }
}
