//! What the oracle is told about the lies in one instance.
//!
//! Example: the faulty p3 has no recording, so its message to p0 is kept as it was delivered.

use heardof_core::process::{Process, Round, RoundVisitor, Rounds};
use heardof_core::value::decode_all;
use heardof_core::{Datum, Mailbox, Pid, Set, Value};
use std::collections::BTreeMap;

/// The faulty processes of an instance, and the messages that the model cannot compute.
#[derive(Clone, Debug, Default)]
pub(crate) struct Forged {
    /// The faulty members. They have no recordings.
    pub(crate) faulty: Set<Pid>,
    /// The processes that properties and predicates do not cover: the faulty members, and perhaps
    /// crashed ones.
    pub(crate) byzantine: Set<Pid>,
    /// The encodings of forged and altered messages that were delivered, by round, receiver and
    /// sender.
    pub(crate) messages: BTreeMap<(usize, Pid, Pid), Vec<u8>>,
    /// Whether every message between correct processes arrived well within a round time-out.
    pub(crate) is_timely: bool,
}

impl Forged {
    pub(super) fn message<P: Process>(&self, round: usize, to: Pid, from: Pid) -> Option<Datum> {
        let decoder = Decoder(self.messages.get(&(round, to, from))?);
        Some(P::Rounds::visit(round % P::Rounds::len(), &mut Default::default(), decoder))
    }
}

struct Decoder<'a>(&'a [u8]);

impl<P: Process> RoundVisitor<P> for Decoder<'_> {
    type Output = Datum;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> Datum {
        decode_all::<R::Message>(self.0).expect("only decoded messages are kept").to_datum()
    }
}
