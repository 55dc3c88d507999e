//! What only an instance with signatures does: it verifies the [evidence](crate::evidence) of what
//! it receives, and attaches evidence to what it sends or stores. Without faulty processes nothing
//! can be forged, so there is no evidence.
//!
//! Example: the leader of HotStuff verifies three votes, and sends their signatures along with its
//! certificate.

use super::{Instance, Turn};
use crate::evidence::{Evidence, EvidenceError, Signing};
use crate::shared::{Doing, Shared};
use heardof_core::process::{PooledVisitor, Process, Round, Rounds};
use heardof_core::value::Value;
use heardof_core::{Datum, Mailbox, Pid, Pool};

/// What a payload begins with.
enum Opened {
    /// A message, and the length of its encoding.
    Message(Datum, usize),
    /// Its sender was heard already.
    Duplicate,
    Malformed,
}

struct Open<'a> {
    from: Pid,
    payload: &'a [u8],
}

impl<P: Process> PooledVisitor<P> for Open<'_> {
    type Output = Opened;
    fn visit<R: Round<P>>(
        self,
        mailbox: &mut Mailbox<R::Message>,
        _: &mut Pool<R::Message>,
    ) -> Opened {
        if mailbox.has_heard(self.from) {
            return Opened::Duplicate;
        }
        let mut rest = self.payload;
        R::Message::decode(&mut rest).map_or(Opened::Malformed, |message| {
            Opened::Message(message.to_datum(), self.payload.len() - rest.len())
        })
    }
}

impl<P: Process> Instance<P> {
    /// Gives a new instance with faulty processes its store of signatures, if the algorithm has
    /// any.
    #[cold]
    #[inline(never)]
    pub(super) fn prepare_signatures(&mut self, shared: &Shared) {
        if let Some(Signing { statement, keys }) = shared.signing.as_deref() {
            let evidence = Evidence::new(
                &shared.config,
                self.id,
                self.faulty.into(),
                statement.clone(),
                keys.clone(),
            );
            self.extra.get_or_insert_default().evidence = Some(Box::new(evidence));
        }
    }

    /// The message in a payload of `round`, which belongs to this phase, without its evidence.
    /// `None` if it is lost, and counted.
    #[inline(never)]
    pub(super) fn verified<'a>(
        &mut self,
        turn: &mut Turn<'_, P>,
        from: Pid,
        round: u64,
        payload: &'a [u8],
    ) -> Option<&'a [u8]> {
        let Some(evidence) = self.extra.as_mut().and_then(|extra| extra.evidence.as_mut()) else {
            return Some(payload);
        };
        let (k, boxes, pools) =
            ((round % P::Rounds::len() as u64) as usize, &mut self.boxes, &mut *turn.pools);
        let length = turn.shared.run(Doing::Decode, || {
            match P::Rounds::visit_pooled(k, boxes, pools, Open { from, payload }) {
                Opened::Message(message, length) => {
                    Some(evidence.accept(round, &message, &payload[length..]).ok().map(|()| length))
                }
                Opened::Malformed => Some(None),
                Opened::Duplicate => None,
            }
        });
        turn.shared.counters.messages_duplicate += u64::from(length.is_none());
        turn.shared.counters.messages_malformed += u64::from(length == Some(None));
        Some(&payload[..length??])
    }

    /// Forgets the signatures that can no longer be sent, if there are many.
    pub(super) fn collect_signatures(&mut self) {
        if self.evidence().is_some_and(|evidence| evidence.has_grown()) {
            self.collect_all_signatures();
        }
    }

    /// The same in any case, for an instance that may never run again.
    #[inline(never)]
    pub(super) fn collect_all_signatures(&mut self) {
        if let Some(evidence) = self.extra.as_mut().and_then(|extra| extra.evidence.as_mut()) {
            evidence.collect(self.round, &self.state.to_datum());
        }
    }

    /// Frees the copies of bodies in the evidence, for an instance that may never run again.
    pub(super) fn shorten_statements(&mut self, shared: &Shared) {
        let evidence = self.extra.as_mut().and_then(|extra| extra.evidence.as_mut());
        if let Some((evidence, bodies)) = evidence.zip(shared.values.bodies.as_ref()) {
            evidence.shorten_with(bodies.hash);
        }
    }

    fn evidence(&self) -> Option<&Evidence> {
        self.extra.as_ref()?.evidence.as_deref()
    }

    /// Appends the evidence of the state to its durable record.
    pub(super) fn remember_signatures(&mut self, shared: &mut Shared, out: &mut Vec<u8>) {
        if let Some(evidence) = self.extra.as_mut().and_then(|extra| extra.evidence.as_mut()) {
            shared.run(Doing::Send, || evidence.attach(self.round, &self.state.to_datum(), out));
        }
    }

    /// Verifies the evidence in the durable record of the state.
    pub(crate) fn recover_signatures(
        &mut self,
        shared: &mut Shared,
        bytes: &[u8],
    ) -> Result<(), EvidenceError> {
        match self.extra.as_mut().and_then(|extra| extra.evidence.as_mut()) {
            Some(evidence) => shared
                .run(Doing::Init, || evidence.accept(self.round, &self.state.to_datum(), bytes)),
            None if bytes.is_empty() => Ok(()),
            None => Err(EvidenceError::Malformed),
        }
    }
}
