//! Signs the batches of this process where members may lie, and decides which batches of the stream
//! count. For example, a batch that names p1 but lacks its signature is skipped by every member.
//!
//! | a batch | counts |
//! |---|---|
//! | unsigned | before the first signed batch, valid or not. |
//! | an unsigned seal | the same, but not in a cluster that was [founded](Provenance) with signatures |
//! | an *introduction*: signed and empty | as the first one of its signer. Its origin becomes the signer's *salt* |
//! | any other signed one | if the signature covers that salt. So a batch of an earlier cluster with the same name and keys does not |
//! | an *announcement* | towards the [version](crate::versions) of the later commands |
//! | a signed seal | as a vote. The votes of f + 1 members seal the stream |
//!
//! ```text
//! signed text  "heardof batches 2" | cluster name | signer u16 | salt u64 | origin u64 | first u64 | command ..
//! ```

use crate::batch::RawBatch;
use crate::batcher::Batcher;
use crate::injected_bug::{Bug, injected};
use crate::versions::{Versions, Vocabulary};
use heardof_core::Pid;
use heardof_core::value::Value;
use heardof_log::Error;
use heardof_node::{Attempt, KeySupport, Keys, Provenance};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Signs and verifies the batches of one cluster.
#[derive(Clone)]
pub(crate) struct Pen {
    pub(crate) cluster: String,
    pub(crate) keys: Arc<dyn Keys>,
    /// Of the public keys.
    pub(crate) digest: u64,
}

impl Pen {
    /// # Panics
    /// Without the private key of `signer`.
    pub(crate) fn sign(&self, signer: Pid, salt: u64, batch: &RawBatch) -> RawBatch {
        let signature = self.keys.sign(signer, &self.text(signer, salt, batch));
        batch.signed(signer, &signature.expect("a process has its own key"))
    }

    fn verify(&self, signer: Pid, salt: u64, batch: &RawBatch) -> bool {
        let text = self.text(signer, salt, batch);
        batch.signature().is_some_and(|signature| self.keys.verify(signer, &text, signature))
    }

    fn text(&self, signer: Pid, salt: u64, batch: &RawBatch) -> Vec<u8> {
        let mut text = b"heardof batches 2".to_vec();
        self.cluster.encode(&mut text);
        (signer, salt, batch.origin, batch.first).encode(&mut text);
        text.extend_from_slice(batch.body());
        text
    }
}

/// What this process offers.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Offers {
    Nothing,
    /// Some members lack the keys to verify a signature.
    Unsigned,
    /// No command is signed before the introduction is in the stream. An unsigned copy of it could
    /// otherwise count too.
    Introduction,
    /// The version of this program.
    Announcement(u64),
    Signed,
}

/// Whether an unsigned cluster begins to sign before all members can verify.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Urgency {
    None,
    /// A member has forged a batch of this process.
    Forged,
    /// The application wants no unsigned batch.
    Required,
}

pub(crate) struct Notary {
    me: Pid,
    faulty: usize,
    /// Without one, why the keys cannot be read.
    pen: Result<Pen, String>,
    urgency: Urgency,
    provenance: Provenance,
    /// The durable batches that cannot be judged before more peers were heard.
    backlog: VecDeque<RawBatch>,
    /// The stream has had a signed batch.
    has_switched: bool,
    salts: BTreeMap<Pid, u64>,
    /// The members that have voted for the seal, in the order of the stream.
    voters: Vec<Pid>,
    /// The salt that this process proposes for itself, once it has offered it.
    own_salt: Option<u64>,
    versions: Versions,
    /// Of the next announcement.
    attempt: Attempt,
}

impl Notary {
    pub(crate) fn new(
        me: Pid,
        faulty: usize,
        pen: Result<Pen, String>,
        urgency: Urgency,
        versions: Versions,
    ) -> Self {
        Notary {
            me,
            faulty,
            pen,
            urgency,
            provenance: Provenance::Undecided,
            backlog: VecDeque::new(),
            has_switched: false,
            salts: BTreeMap::new(),
            voters: vec![],
            own_salt: None,
            versions,
            attempt: Attempt::First,
        }
    }

    /// Shows the digest of the keys to `declare`, which returns whether the cluster may have them.
    /// Returns why this process cannot sign, if so.
    pub(crate) fn begin(
        &self,
        declare: impl FnOnce(Option<u64>) -> bool,
    ) -> Result<Option<String>, Error> {
        let is_accepted = declare(self.pen.as_ref().ok().map(|pen| pen.digest));
        match &self.pen {
            Ok(_) if is_accepted => Ok(None),
            Ok(_) => Err(Error::Failed(
                "signers.pem has other keys than those with which this cluster signs its batches; \
                 restore the earlier signing keys"
                    .into(),
            )),
            Err(why) if is_accepted && self.urgency < Urgency::Required => Ok(Some(why.clone())),
            Err(why) => Err(lacks_keys(why)),
        }
    }

    pub(crate) fn offers(&self, batcher: &Batcher) -> Offers {
        let is_urgent = self.has_switched || self.urgency > Urgency::None;
        match self.provenance {
            _ if batcher.seal.is_committed() || !self.backlog.is_empty() => Offers::Nothing,
            _ if self.salts.contains_key(&self.me) => {
                self.versions.unannounced(self.me).map_or(Offers::Signed, Offers::Announcement)
            }
            Provenance::Undecided => Offers::Nothing,
            Provenance::Founded | Provenance::Inherited(KeySupport::All) => Offers::Introduction,
            Provenance::Inherited(KeySupport::Quorum) if is_urgent => Offers::Introduction,
            Provenance::Inherited(_) if self.urgency == Urgency::Required => Offers::Nothing,
            Provenance::Inherited(_) => Offers::Unsigned,
        }
    }

    /// The introduction, while this process [offers](Self::offers) it.
    pub(crate) fn introduction(&mut self, batcher: &mut Batcher) -> (RawBatch, Attempt) {
        let attempt = if self.own_salt.is_some() { Attempt::Retry } else { Attempt::First };
        let salt = *self.own_salt.get_or_insert_with(|| batcher.new_origin());
        let pen = self.pen.as_ref().expect("confirmed keys were read");
        (pen.sign(self.me, salt, &RawBatch::new(salt, 0, std::iter::empty())), attempt)
    }

    pub(crate) fn announcement(&mut self, version: u64) -> (RawBatch, Attempt) {
        let attempt = std::mem::replace(&mut self.attempt, Attempt::Retry);
        (self.present(&RawBatch::announcement(version)), attempt)
    }

    pub(crate) fn vocabulary(&self) -> Vocabulary {
        self.versions.own.clone()
    }

    /// A batch of this process as it is offered.
    pub(crate) fn present(&self, batch: &RawBatch) -> RawBatch {
        match (&self.pen, self.salts.get(&self.me)) {
            (Ok(pen), Some(salt)) => pen.sign(self.me, *salt, batch),
            _ => batch.clone(),
        }
    }

    /// Takes the next durable batches, and commits those that count. Returns whether it has judged
    /// any.
    pub(crate) fn commit(
        &mut self,
        provenance: Provenance,
        batches: Vec<RawBatch>,
        batcher: &mut Batcher,
    ) -> Result<bool, Error> {
        self.provenance = provenance;
        self.backlog.extend(batches);

        let before = self.backlog.len();
        let mut verdict = Ok(());
        while verdict.is_ok() && self.backlog.front().is_some_and(|next| self.can_judge(next)) {
            let batch = self.backlog.pop_front().expect("it was just seen");
            if !batcher.seal.is_committed() {
                verdict = self.judge(batch, batcher);
            }
        }
        verdict.map(|()| self.backlog.len() < before)
    }

    /// With keys that no quorum shares, this process could skip what the others count.
    fn can_judge(&self, batch: &RawBatch) -> bool {
        match self.provenance {
            Provenance::Undecided => false,
            Provenance::Inherited(KeySupport::Few) => batch.signer.is_none() || self.pen.is_err(),
            Provenance::Inherited(_) | Provenance::Founded => true,
        }
    }

    fn judge(&mut self, batch: RawBatch, batcher: &mut Batcher) -> Result<(), Error> {
        let counted = match batch.signer {
            Some(signer) => self.judge_signed(signer, batch, batcher)?,
            None => self.judge_unsigned(batch, batcher),
        };
        counted.map_or(Ok(()), |batch| {
            batcher.note_streamed(&batch);
            batcher.commit(vec![batch])
        })
    }

    fn judge_unsigned(&mut self, batch: RawBatch, batcher: &mut Batcher) -> Option<RawBatch> {
        if self.has_switched || batch.is_seal() && self.provenance == Provenance::Founded {
            return None;
        }
        if batcher.is_forged(&batch) {
            batcher.abandon_origin();
            self.urgency = self.urgency.max(Urgency::Forged);
        }
        Some(batch)
    }

    fn judge_signed(
        &mut self,
        signer: Pid,
        batch: RawBatch,
        batcher: &mut Batcher,
    ) -> Result<Option<RawBatch>, Error> {
        self.has_switched = true;
        let pen = self.pen.as_ref().map_err(|why| lacks_keys(why))?;

        let Some(salt) = self.salts.get(&signer) else {
            if batch.end == 0 && pen.verify(signer, batch.origin, &batch) {
                self.salts.insert(signer, batch.origin);
            }
            return Ok(None);
        };
        if !pen.verify(signer, *salt, &batch) && !injected(Bug::OriginTrusted) {
            return Ok(None);
        }
        if let Some(version) = batch.announced_version() {
            batcher.set_version(self.versions.announce(signer, version));
            return Ok(None);
        }
        if !batch.is_seal() {
            return Ok(Some(batch));
        }

        if !self.voters.contains(&signer) {
            self.voters.push(signer);
        }
        if signer == self.me {
            batcher.seal.note_vote();
        }
        let is_sealed = self.voters.len() > self.faulty || injected(Bug::OneSeals);
        Ok(is_sealed.then(|| RawBatch::seal(self.voters[0])))
    }
}

fn lacks_keys(why: &str) -> Error {
    Error::Failed(format!("the batches of this cluster have to be signed and verified: {why}"))
}

#[cfg(test)]
mod tests;
