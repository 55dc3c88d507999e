//! One round of the model on what the processes recorded. Every message and every state is compared
//! with its digest.
//!
//! Example: p0 heard p1 and the faulty p3. The message of p1 is computed from its state, and that
//! of p3 is taken from the forged ones.

use super::Recording;
use super::choices::recorded_seed;
use super::forged::Forged;
use crate::coverage::Coverage;
use heardof_core::mailbox::Tape;
use heardof_core::process::{Process, Progress, Round, RoundVisitor, Rounds, State};
use heardof_core::trace::{Mismatch, NO_DIGEST, What};
use heardof_core::value::{decode_all, digest_bytes};
use heardof_core::{Context, Mailbox, Outbox, Phase, Pid, System, Value};

/// What a process sees in a round that it recorded.
pub(super) fn context<P: Process>(
    recordings: &[Recording],
    parameters: &P::Parameters,
    round: usize,
    p: Pid,
) -> ContextOf<P> {
    let (n, phase) = (recordings.len(), Phase::new(round / P::Rounds::len()));
    let coordinator = P::coordinator(phase, n, parameters);
    let recording = &recordings[p.index()];
    Context::new(p, n, round, phase, coordinator, parameters.clone())
        .with_faults(P::faults(parameters))
        .with_coin(recording.coin(round))
        .with_request(recording.request(round))
}

type ContextOf<P> = Context<<P as State>::Parameters, <P as State>::Request>;

/// One round of the processes that recorded it, in place; what it covers.
pub(super) struct Step<'a, P: Process> {
    pub(super) system: &'a mut System<P>,
    pub(super) recordings: &'a [Recording],
    pub(super) parameters: &'a P::Parameters,
    /// The processes that have already read their coin.
    pub(super) tossed: &'a [Pid],
    pub(super) bytes: &'a mut Vec<u8>,
    pub(super) round: usize,
    pub(super) chooses: bool,
    pub(super) forged: &'a Forged,
}

/// What a process sends in a round.
struct Sent<M> {
    outbox: Outbox<M>,
    /// The digest of the message, if it is a broadcast.
    digest: Option<u64>,
    /// Whether it looked at its coin for it.
    tossed: bool,
    /// Whether it read a request for it.
    has_read: bool,
}

impl<P: Process> Step<'_, P> {
    fn digest<T: Value>(&mut self, value: &T) -> u64 {
        self.bytes.clear();
        value.encode(self.bytes);
        digest_bytes(self.bytes)
    }

    fn mismatch(&self, process: Pid, what: What, expected: String, found: u64) -> Mismatch {
        Mismatch { process, round: self.round, what, expected, found: format!("{found:016x}") }
    }

    /// The outbox of each correct process that some process heard.
    fn sent<R: Round<P>>(&mut self) -> Result<Vec<Option<Sent<R::Message>>>, Mismatch> {
        let (recordings, round) = (self.recordings, self.round);
        let mut sent: Vec<Option<Sent<R::Message>>> = recordings.iter().map(|_| None).collect();
        let records = Pid::all(recordings.len())
            .zip(recordings)
            .filter_map(|(p, recording)| Some((p, recording.rounds.get(round)?)));
        for (p, (q, found)) in
            records.flat_map(|(p, record)| record.heard.iter().map(move |heard| (p, heard)))
        {
            if self.forged.get(round, p, *q).is_some() {
                continue;
            }
            if self.forged.faulty.contains(q) {
                return Err(self.mismatch(
                    p,
                    What::Message(*q),
                    format!("a message that the faulty {q} sent in this round"),
                    *found,
                ));
            }
            if sent[q.index()].is_some() {
                continue;
            }
            let ends = recordings[q.index()].rounds.len();
            if ends < round {
                return Err(self.mismatch(
                    p,
                    What::Message(*q),
                    format!("nothing, because {q} has not left round {ends}"),
                    *found,
                ));
            }
            if self.system.states()[q.index()].halted() {
                return Err(self.mismatch(
                    p,
                    What::Message(*q),
                    format!("nothing, because {q} has halted"),
                    *found,
                ));
            }
            let context = context::<P>(recordings, self.parameters, round, *q);
            let outbox = R::send(&self.system.states()[q.index()], &context);
            let digest = if let Outbox::Broadcast(message) = &outbox {
                Some(self.digest(message))
            } else {
                None
            };
            sent[q.index()] = Some(Sent {
                outbox,
                digest,
                tossed: context.drew_coin(),
                has_read: context.consumed_request().is_some(),
            });
        }
        Ok(sent)
    }
}

impl<P: Process> RoundVisitor<P> for Step<'_, P> {
    type Output = Result<Coverage, Mismatch>;

    fn visit<R: Round<P>>(mut self, mailbox: &mut Mailbox<R::Message>) -> Self::Output {
        if let Some((process, from, expected)) =
            self.forged.inadmissible::<P, R::Message>(self.system)
        {
            return Err(Mismatch {
                process,
                round: self.round,
                what: What::Message(from),
                expected,
                found: "a forged message".into(),
            });
        }
        let (sent, mut covered) = (self.sent::<R>()?, Coverage::default());
        for (p, recording) in Pid::all(self.recordings.len()).zip(self.recordings) {
            let Some(record) = recording.rounds.get(self.round) else { continue };
            mailbox.clear();
            for (q, found) in &record.heard {
                if let Some(bytes) = self.forged.get(self.round, p, *q) {
                    mailbox.deliver(*q, decode_all(bytes).expect("only decoded messages are kept"));
                    continue;
                }
                let Some(Sent { outbox, digest, .. }) = &sent[q.index()] else {
                    unreachable!("`sent` covers every process that was heard")
                };
                let Some(message) = outbox.message_to(p) else {
                    return Err(self.mismatch(
                        p,
                        What::Message(*q),
                        format!("nothing, because {q} sends {p} nothing"),
                        *found,
                    ));
                };
                let expected = digest.unwrap_or_else(|| self.digest(message));
                if expected != *found {
                    return Err(self.mismatch(
                        p,
                        What::Message(*q),
                        format!("{expected:016x}"),
                        *found,
                    ));
                }
                mailbox.deliver(*q, message.clone());
            }
            let mut context = context::<P>(self.recordings, self.parameters, self.round, p);
            if R::may_block()
                && R::ready(&self.system.states()[p.index()], mailbox, &context) == Progress::Block
            {
                return Err(self.mismatch(
                    p,
                    What::State,
                    "none yet, because `ready` returns `Block`".into(),
                    record.state,
                ));
            }
            if self.chooses && record.state != NO_DIGEST {
                // The search copies its context, which would count as reading the request.
                let scratch = self::context::<P>(self.recordings, self.parameters, self.round, p);
                let seed = recorded_seed::<P, R>(
                    &self.system.states()[p.index()],
                    mailbox,
                    &scratch,
                    record.state,
                );
                context = context.with_choices(seed.map(Tape::seeded));
            }
            R::update(&mut self.system.parts_mut().0[p.index()], mailbox, &context);
            if record.state != NO_DIGEST {
                self.bytes.clear();
                self.system.states()[p.index()].encode(self.bytes);
                let expected = digest_bytes(self.bytes);
                if expected != record.state {
                    return Err(self.mismatch(
                        p,
                        What::State,
                        format!("{expected:016x}"),
                        record.state,
                    ));
                }
            }
            let tossed = || {
                context.drew_coin()
                    || self.tossed.contains(&p)
                    || sent[p.index()].as_ref().is_some_and(|sent| sent.tossed)
            };
            if record.coin.is_none() && tossed() {
                let (expected, found) =
                    ("a coin, because the algorithm reads it".into(), "none".into());
                return Err(Mismatch {
                    process: p,
                    round: self.round,
                    what: What::Coin,
                    expected,
                    found,
                });
            }
            let has_read = context.consumed_request().is_some()
                || sent[p.index()].as_ref().is_some_and(|sent| sent.has_read);
            covered.judged_rounds += 1;
            covered.requests_read += u64::from(has_read);
        }
        Ok(covered)
    }
}
