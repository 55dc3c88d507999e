//! Answers peers from the store, each within its [budget](super::budget). For example, a message
//! for an instance that has left the node is answered with its attestation and its decision.

use super::budget::Budget;
use super::message::{Holdings, MAX_INSTANCES, Message};
use super::record::Record;
use super::signer::Signer;
use heardof_core::Pid;
use heardof_node::InstanceId;
use heardof_node::disk::DiskError;
use heardof_node::disk::decisions::{Decisions, Found, Summary};
use std::ops::Range;

/// The answer to a fetch ends with the decision that reaches this many bytes.
const FETCH_BYTES: usize = 1 << 20;
/// A survey costs as much as this many bytes.
const SURVEY_BYTES: usize = 32 * 1024;

pub(super) enum Reply {
    Message(Message),
    /// The result of an instance, which travels like the decision of a node.
    Result(InstanceId, Record),
}

/// What a peer has asked for. Each kind has its own budget, so that none starves another.
#[derive(Clone, Default)]
struct Account {
    /// Its last fetch, until its budget allows the answer.
    fetch: Option<Vec<InstanceId>>,
    fetches: Budget,
    surveys: Budget,
    lookups: Budget,
}

pub(super) struct Supplier {
    /// By process.
    accounts: Vec<Account>,
    /// To be sent in this order.
    pub(super) replies: Vec<(Pid, Reply)>,
}

impl Supplier {
    pub(super) fn new(n: usize) -> Supplier {
        Supplier { accounts: vec![Account::default(); n], replies: vec![] }
    }

    pub(super) fn survey(
        &mut self,
        now: u64,
        q: Pid,
        (from, theirs): (InstanceId, Summary),
        store: &mut Decisions,
    ) -> Result<(), DiskError> {
        let budget = &mut self.accounts[q.index()].surveys;
        if !budget.allows(now) {
            return Ok(());
        }
        budget.spend(now, SURVEY_BYTES);

        let mut holdings = Holdings { from, floor: store.floor(), spans: vec![], recent: vec![] };
        if store.summary(from..=InstanceId::MAX)? != theirs {
            holdings.spans = store.spans(from)?;
            holdings.recent = store.recent().take(MAX_INSTANCES).collect();
        }
        self.replies.push((q, Reply::Message(Message::Holdings(holdings))));
        Ok(())
    }

    /// The record of an instance, if the peer may look it up. It is told if the instance is
    /// released.
    fn look_up(
        &mut self,
        now: u64,
        q: Pid,
        instance: InstanceId,
        store: &mut Decisions,
    ) -> Result<Option<Record>, DiskError> {
        let budget = &mut self.accounts[q.index()].lookups;
        if !budget.allows(now) {
            return Ok(None);
        }

        let record = read(store, instance, now, budget)?;
        if instance < store.floor().below {
            self.replies.push((q, Reply::Message(Message::Released(store.floor().below))));
        }
        Ok(record)
    }

    fn attest(&mut self, q: Pid, instance: InstanceId, record: &Record, signer: &Signer) {
        let mut attestation = record.attestation.clone();
        if record.is_decided {
            signer.sign_for_peers(instance, &mut attestation);
        }
        self.replies.push((q, Reply::Message(Message::Attest(instance, attestation))));
    }

    pub(super) fn inquire(
        &mut self,
        now: u64,
        q: Pid,
        instance: InstanceId,
        (store, signer): (&mut Decisions, &Signer),
    ) -> Result<(), DiskError> {
        if let Some(record) = self.look_up(now, q, instance, store)? {
            self.attest(q, instance, &record, signer);
        }
        Ok(())
    }

    /// Answers a peer that is still in the rounds of an instance. A `message` in one of the
    /// `last_rounds` of this process is merely late.
    pub(super) fn answer_straggler(
        &mut self,
        now: u64,
        q: Pid,
        (instance, message): (InstanceId, Option<u64>),
        last_rounds: impl Fn(u64) -> Range<u64>,
        (store, signer): (&mut Decisions, &Signer),
    ) -> Result<(), DiskError> {
        if let Some(record) = self.look_up(now, q, instance, store)?
            && !message.is_some_and(|round| last_rounds(record.round).contains(&round))
        {
            self.attest(q, instance, &record, signer);
            self.replies.push((q, Reply::Result(instance, record)));
        }
        Ok(())
    }

    pub(super) fn queue_fetch(&mut self, q: Pid, instances: Vec<InstanceId>) {
        self.accounts[q.index()].fetch = Some(instances);
    }

    /// Answers the fetches that the budgets allow.
    pub(super) fn serve_fetches(
        &mut self,
        now: u64,
        (store, signer): (&mut Decisions, &Signer),
    ) -> Result<(), DiskError> {
        for q in Pid::all(self.accounts.len()) {
            let Account { fetch, fetches: budget, .. } = &mut self.accounts[q.index()];
            let Some(instances) = fetch.take_if(|_| budget.allows(now)) else { continue };

            let mut records = vec![];
            let mut bytes = 0;
            for instance in instances {
                if let Some(record) = read(store, instance, now, budget)? {
                    bytes += record.state.len();
                    records.push((instance, record));
                }
                if bytes >= FETCH_BYTES {
                    break;
                }
            }

            let sent = records.iter().map(|(instance, _)| *instance).collect();
            self.replies.push((q, Reply::Message(Message::Serving(bytes as u64, sent))));
            for (instance, record) in records {
                self.attest(q, instance, &record, signer);
                self.replies.push((q, Reply::Result(instance, record)));
            }
        }
        Ok(())
    }
}

/// The record of an instance, if it is durable: a peer counts this process as one of its holders.
fn read(
    store: &mut Decisions,
    instance: InstanceId,
    now: u64,
    budget: &mut Budget,
) -> Result<Option<Record>, DiskError> {
    let found = if store.is_durable(instance) { store.get(instance)? } else { Found::Nothing };
    let bytes = if let Found::Record(bytes) = found { bytes } else { vec![] };
    budget.spend(now, bytes.len());
    Ok(Record::from_bytes(&bytes))
}
