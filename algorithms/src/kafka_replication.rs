//! The replication of one Kafka partition, with truncation by leader epoch.
//!
//! Differences from Kafka:
//!
//! - An epoch is a phase, and the controller makes the coordinator its leader. The leader appends
//!   one record, which is its epoch.
//! - All replicas stay in the in-sync set.
//! - The leader broadcasts its log, and each follower looks up the answers to its requests for
//!   offsets and records there. A follower that would need a second truncation waits for the next
//!   epoch.

use heardof::prelude::*;

/// A broker after [KIP-101](https://github.com/apache/kafka/pull/2808) and its
/// [correction](https://github.com/apache/kafka/pull/4882).
#[derive(State)]
pub struct KafkaReplication {
    /// The epoch of the record at each offset.
    pub log: Vec<Phase>,
    /// The high watermark: this broker knows that all replicas have the records before this offset.
    pub watermark: usize,
    /// It has truncated its log for the current leader.
    pub fetching: bool,
    /// The records that it has acknowledged to producers.
    #[ghost]
    pub acknowledged: Vec<Phase>,
}

#[process]
impl Process for KafkaReplication {
    type Input = ();
    type Rounds = (Truncate, Fetch, Advance);
    fn init(_input: (), _ctx: &Context) -> Self {
        Self { log: Vec::new(), watermark: 0, fetching: false, acknowledged: Vec::new() }
    }
}

/// The offset of the first record after `epoch`, or the length of the log.
#[pure]
pub fn end_of(log: &[Phase], epoch: Option<&Phase>) -> usize {
    log.iter().position(|other| Some(other) > epoch).unwrap_or(log.len())
}

/// Followers remove the records that the new leader does not have.
pub struct Truncate;
/// Followers append the records that they lack, and learn the high watermark.
pub struct Fetch;
/// The leader acknowledges what all replicas have. Followers learn of it only with their next
/// fetch.
pub struct Advance;

#[round]
impl Round<KafkaReplication> for Truncate {
    type Message = Vec<Phase>;
    fn send(p: &KafkaReplication, ctx: &Context) -> Outbox<Vec<Phase>> {
        if ctx.is_coordinator() { broadcast(p.log.clone()) } else { silent() }
    }
    fn update(p: &mut KafkaReplication, mailbox: &Mailbox<Vec<Phase>>, ctx: &Context) {
        if ctx.is_coordinator() {
            p.log.push(ctx.phase());
            p.fetching = true;
        } else if let Some(leader) = mailbox.from(ctx.coordinator()) {
            let end = end_of(leader, p.log.last());
            let epoch = leader[..end].last();
            p.log.truncate(end.min(end_of(&p.log, epoch)));
            p.fetching = p.log.is_empty() || p.log.last() == epoch;
        }
    }
}

#[round]
impl Round<KafkaReplication> for Fetch {
    type Message = (Vec<Phase>, usize);
    fn send(p: &KafkaReplication, ctx: &Context) -> Outbox<Self::Message> {
        if ctx.is_coordinator() { broadcast((p.log.clone(), p.watermark)) } else { silent() }
    }
    fn update(p: &mut KafkaReplication, mailbox: &Mailbox<Self::Message>, ctx: &Context) {
        if p.fetching
            && let Some((log, watermark)) = mailbox.from(ctx.coordinator())
            && let Some(records) = log.get(p.log.len()..)
        {
            p.log.extend_from_slice(records);
            p.watermark = *watermark;
        }
    }
}

#[round]
impl Round<KafkaReplication> for Advance {
    type Message = usize;
    fn send(p: &KafkaReplication, ctx: &Context) -> Outbox<usize> {
        if p.fetching { to(ctx.coordinator(), p.log.len()) } else { silent() }
    }
    fn update(p: &mut KafkaReplication, mailbox: &Mailbox<usize>, ctx: &Context) {
        if mailbox.len() == ctx.n()
            && let Some(&shortest) = mailbox.min()
            && shortest > p.watermark
        {
            p.watermark = shortest;
            p.acknowledged = p.log[..shortest].to_vec();
        }
        p.fetching = false;
    }
}

#[spec]
impl KafkaReplication {
    /// The leader has every acknowledged record.
    #[property]
    pub fn durability(s: &System<Self>) -> bool {
        s.forall(|i| s[s.coordinator()].log.starts_with(&s[i].acknowledged))
    }
}
