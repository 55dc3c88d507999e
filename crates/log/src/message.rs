//! The messages that replicas and operators send to the client address of a replica, with their only
//! encoder and decoder. For example, `Message::AskReach { question: 7 }` is
//!
//! ```text
//!   length 4 │ kind 1 │ word 8 │ body
//!   9        │ 9      │ 7      │
//! ```
//!
//! A receiver splits off an [`Envelope`], checks its sender, and only then decodes it. Votes do not
//! come this way, but over the connections of [`heardof_net::serve`].

#[cfg(test)]
mod tests;

use crate::cluster::members::Members;
use crate::machine::programs::{Attestation, Query, Reply};
use crate::operation::Action;
use crate::progress::Heartbeat;
use crate::replica::{ForwardReason, Incarnations, MAX_RELAYED_BYTES, RunEnd};
use std::ops::Range;

/// The first byte of a connection between replicas: no protocol of clients begins with it.
pub(crate) const HELLO: u8 = 0;
/// The lengths that a message may announce.
pub(crate) const MIN_MESSAGE_BYTES: usize = 1 + 8;
pub(crate) const MAX_MESSAGE_BYTES: usize = 512 * 1024;
/// A longer command or answer begins with [pieces](Message::Piece).
pub(crate) const MAX_BODY_BYTES: usize = MAX_MESSAGE_BYTES - 64;
const _: () = assert!(2 * MAX_RELAYED_BYTES <= MAX_MESSAGE_BYTES, "relayed batches fit");

/// A request, or the answer to one.
#[derive(PartialEq, Eq, Debug)]
pub(crate) enum Message<'a> {
    /// The first message, if the replicas have a [secret](crate::secret).
    Challenge([u64; 2]),
    /// The second and the third one, with the nonce of the callee.
    Proof {
        nonce: [u64; 2],
        tag: [u8; 32],
    },
    /// What release 0.1.7 sends and expects instead. It ignores whether the sender has proofs.
    Secret {
        secret: &'a [u8],
        has_proofs: bool,
    },
    /// Question and answer have this form.
    Heartbeat(Box<Heartbeat>),

    /// Commands of the sender's clients.
    Forward {
        reason: ForwardReason,
        incarnation: u64,
        records: &'a [u8],
    },
    /// Encoded batches, to be offered to the algorithm of this segment.
    Carry {
        segment: u64,
        batches: &'a [u8],
    },

    /// For reads: before which slot may you have voted? Under an algorithm it asks for a marker.
    AskReach {
        question: u64,
    },
    /// The sender has voted in no slot from this one on.
    Reach {
        question: u64,
        slot: u64,
    },
    /// For reads under an algorithm: where do your committed entries end?
    Poll {
        question: u64,
    },
    /// Without a live run there is no end.
    PollReport {
        question: u64,
        end: Option<RunEnd>,
    },

    /// From a replica without stored votes: how far are you?
    AskPosition {
        incarnation: u64,
    },
    /// How far this process is.
    Position {
        process: u16,
        state: PeerState,
    },

    /// What was decided from this slot on?
    AskLog {
        slot: u64,
        asker: Asker,
    },
    /// One slot of the answer.
    Decided {
        slot: u64,
        batch: &'a [u8],
    },
    /// That was all from this slot on. `time` is that of the log, if it is known.
    LogEnd {
        slot: u64,
        time: Option<u64>,
    },
    /// The log does not go back so far, and the state can be had while it is written. `head` bytes
    /// precede the state of the machine.
    OfferStream {
        slot: u64,
        id: u64,
        head: u64,
    },
    /// Why the state cannot be copied now.
    NoCopy(&'a [u8]),
    /// Send these bytes of the stream with this id.
    AskParts {
        id: u64,
        range: Range<u64>,
    },
    /// An empty part says that the next one is being written.
    Part {
        id: u64,
        place: u64,
        bytes: &'a [u8],
    },
    /// These were all parts of a stream.
    StreamEnd {
        id: u64,
        length: u64,
        digest: u64,
    },

    /// Only between replicas that report their programs.
    Query(Query),
    Reply(Reply),
    /// The first bytes of the body of the next one.
    Piece(&'a [u8]),

    /// Which replicas are there? Any unknown word asks that, too.
    AskMembers,
    /// The members after what the sender has applied.
    Members(Members),
    /// Add or remove a member.
    ChangeMembers(&'a str),
    /// Do you know the store's commands of version 2? A member of 0.1.7 uses them only after all
    /// have answered, or one of them is in the log.
    AskVersion,
    /// The sender knows them.
    Version,
    /// The request of an operator.
    Operation(Action),
    /// Any other reply, such as `wait`. An operator's tool also sends its requests as plain text.
    Text(&'a str),
}

/// Who asks for the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Asker {
    /// It may have a part of the stream with this id.
    Behind { resumed: Option<u64> },
    /// The same, but it lacks the founding state, so slots are of no use.
    Stateless { resumed: Option<u64> },
    /// It needs the state of an authority, from this slot or a later one, in place of its own.
    Replacing { resumed: Option<u64> },
    /// The answer waits until there is a new slot.
    Learner,
}

/// What a replica answers to one that has started.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct PeerState {
    pub(crate) incarnation: u64,
    /// How many slots it has applied, if it remembers all its votes.
    pub(crate) applied: Option<u64>,
    /// The incarnations with which the log began, if it knows.
    pub(crate) first: Incarnations,
}

/// Which end of a connection has sent a message.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Side {
    /// It has opened the connection, and may only ask.
    Caller,
    /// The receiver has called it, and so believes its answers.
    Callee,
}

/// A message that is not decoded yet.
#[derive(Clone, Copy)]
pub(crate) struct Envelope<'a> {
    kind: u8,
    word: u64,
    body: &'a [u8],
}

/// The numbers 4 and 15 belong to releases before 0.1.7.
mod kind {
    pub(super) const PROPOSE: u8 = 1;
    pub(super) const ASK_LOG: u8 = 2;
    pub(super) const DECIDED: u8 = 3;
    pub(super) const ASK_POSITION: u8 = 5;
    pub(super) const POSITION: u8 = 6;
    pub(super) const TEXT: u8 = 7;
    pub(super) const SECRET: u8 = 8;
    pub(super) const ASK_REACH: u8 = 9;
    pub(super) const REACH: u8 = 10;
    pub(super) const LOG_END: u8 = 11;
    pub(super) const PASS_ON: u8 = 12;
    pub(super) const AFRESH: u8 = 13;
    pub(super) const LEAD: u8 = 14;
    pub(super) const ASK_PARTS: u8 = 16;
    pub(super) const PART: u8 = 17;
    pub(super) const OFFER_STREAM: u8 = 18;
    pub(super) const STREAM_END: u8 = 19;
    pub(super) const NO_COPY: u8 = 20;
    pub(super) const CARRY: u8 = 21;
    pub(super) const ASK_ANSWERS: u8 = 22;
    pub(super) const ANSWERS: u8 = 23;
    pub(super) const ASK_TRIAL: u8 = 24;
    pub(super) const TRIAL: u8 = 25;
    pub(super) const PASS: u8 = 40;
    pub(super) const OUTCOME: u8 = 41;
    pub(super) const DECLINED: u8 = 42;
    pub(super) const GROWTH: u8 = 43;
    pub(super) const PIECE: u8 = 44;
    pub(super) const CHALLENGE: u8 = 30;
    pub(super) const PROOF: u8 = 31;
}

/// The bodies that tell messages of one kind apart.
const BEHIND: &[u8] = &[1];
const LEARNER: &[u8] = &[2];
const STATELESS: u8 = 3;
const REPLACING: u8 = 4;
const POLL: &[u8] = &[1];
const VERSION: &str = "version-2";

/// The length that the first message announces, once that has arrived.
#[inline]
pub(crate) fn announced_length(bytes: &[u8]) -> Option<usize> {
    bytes.first_chunk().map(|length| u32::from_le_bytes(*length) as usize)
}

/// The first message without its length, if it is whole, and the bytes after it.
#[inline]
pub(crate) fn split(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    bytes.get(4..)?.split_at_checked(announced_length(bytes)?)
}

impl Message<'_> {
    pub(crate) fn to_bytes(&self) -> Vec<u8> {
        let mut out = vec![];
        self.encode(&mut out);
        out
    }

    pub(crate) fn encode(&self, out: &mut Vec<u8>) {
        match *self {
            Message::Challenge(nonce) => put(out, kind::CHALLENGE, &nonce, &[]),
            Message::Proof { nonce, tag } => put(out, kind::PROOF, &nonce, &tag),
            Message::Secret { secret, has_proofs } => {
                put(out, kind::SECRET, &[has_proofs.into()], secret)
            }
            Message::Heartbeat(ref beat) => put_text(out, &beat.to_string()),

            Message::Forward { reason, incarnation, records } => {
                let kind = match reason {
                    ForwardReason::Propose => kind::PROPOSE,
                    ForwardReason::Afresh => kind::AFRESH,
                    ForwardReason::PassOn | ForwardReason::Relayed => kind::PASS_ON,
                    ForwardReason::Lead => kind::LEAD,
                };
                put(out, kind, &[incarnation], records);
            }
            Message::Carry { segment, batches } => put(out, kind::CARRY, &[segment], batches),

            Message::AskReach { question } => put(out, kind::ASK_REACH, &[question], &[]),
            Message::Reach { question, slot } => put(out, kind::REACH, &[question, slot], &[]),
            Message::Poll { question } => put(out, kind::ASK_REACH, &[question], POLL),
            Message::PollReport { question, end } => {
                // No algorithm orders the segment that begins at slot 0.
                let RunEnd { segment, slot } = end.unwrap_or(RunEnd { segment: 0, slot: 0 });
                put(out, kind::REACH, &[question, slot, segment], &[]);
            }

            Message::AskPosition { incarnation } => {
                put(out, kind::ASK_POSITION, &[incarnation], &[])
            }
            Message::Position { process, ref state } => {
                let applied = state.applied.unwrap_or(u64::MAX).to_le_bytes();
                let body = [&process.to_le_bytes()[..], &applied, &state.first.to_bytes()].concat();
                put(out, kind::POSITION, &[state.incarnation], &body);
            }

            Message::AskLog { slot, asker } => {
                let (mark, resumed) = match asker {
                    Asker::Behind { resumed } => (BEHIND, resumed),
                    Asker::Stateless { resumed } => (&[STATELESS][..], resumed),
                    Asker::Replacing { resumed } => (&[REPLACING][..], resumed),
                    Asker::Learner => (LEARNER, None),
                };
                match resumed {
                    Some(id) => {
                        put(out, kind::ASK_LOG, &[slot], &[mark, &id.to_le_bytes()].concat())
                    }
                    None => put(out, kind::ASK_LOG, &[slot], mark),
                }
            }
            Message::Decided { slot, batch } => put(out, kind::DECIDED, &[slot], batch),
            Message::LogEnd { slot, time: None } => put(out, kind::LOG_END, &[slot], &[]),
            Message::LogEnd { slot, time: Some(time) } => {
                put(out, kind::LOG_END, &[slot, time], &[])
            }
            Message::OfferStream { slot, id, head } => {
                put(out, kind::OFFER_STREAM, &[slot, id, head], &[])
            }
            Message::NoCopy(why) => put(out, kind::NO_COPY, &[0], why),
            Message::AskParts { id, ref range } => {
                put(out, kind::ASK_PARTS, &[id, range.start, range.end], &[])
            }
            Message::Part { id, place, bytes } => put(out, kind::PART, &[id, place], bytes),
            Message::StreamEnd { id, length, digest } => {
                put(out, kind::STREAM_END, &[id, length, digest], &[])
            }

            Message::Query(ref query) => put_query(out, query),
            Message::Reply(ref reply) => put_reply(out, reply),
            Message::Piece(bytes) => put(out, kind::PIECE, &[0], bytes),

            Message::AskMembers => put_text(out, ""),
            Message::Members(ref members) => put_text(out, &members.to_string()),
            Message::AskVersion | Message::Version => put_text(out, VERSION),
            Message::Operation(ref action) => {
                put_text(out, &action.request().expect("only handles ask for the other actions"))
            }
            Message::ChangeMembers(text) | Message::Text(text) => put_text(out, text),
        }
    }
}

impl<'a> Envelope<'a> {
    /// Takes a message without its length. `None`: it is too short.
    #[inline]
    pub(crate) fn new(message: &'a [u8]) -> Option<Envelope<'a>> {
        let (&kind, mut body) = message.split_first()?;
        let word = take_word(&mut body)?;
        Some(Envelope { kind, word, body })
    }

    #[inline]
    pub(crate) fn is_authentication(&self) -> bool {
        matches!(self.kind, kind::CHALLENGE | kind::PROOF | kind::SECRET)
    }

    /// The text of a heartbeat, of the members, or of a reply.
    pub(crate) fn text(&self) -> Option<&'a str> {
        if self.kind == kind::TEXT { std::str::from_utf8(self.body).ok() } else { None }
    }

    #[inline]
    pub(crate) fn is_heartbeat(&self) -> bool {
        self.kind == kind::TEXT && Heartbeat::is_in(self.body)
    }

    /// An operator shows no credentials.
    #[inline]
    pub(crate) fn may_be_anonymous(&self) -> bool {
        self.kind == kind::TEXT
    }

    /// Whether it brings or offers slots of the sender's log.
    #[inline]
    pub(crate) fn has_history(&self) -> bool {
        matches!(self.kind, kind::DECIDED | kind::OFFER_STREAM)
    }

    /// `None`: it is malformed, or an answer from a caller.
    #[inline]
    pub(crate) fn decode(self, sender: Side) -> Option<Message<'a>> {
        let Envelope { kind, word, mut body } = self;
        let forward = |reason| Message::Forward { reason, incarnation: word, records: self.body };

        Some(match kind {
            kind::CHALLENGE => Message::Challenge([word, last_word(body)?]),
            kind::PROOF => {
                Message::Proof { nonce: [word, take_word(&mut body)?], tag: body.try_into().ok()? }
            }
            kind::SECRET => Message::Secret { secret: body, has_proofs: word != 0 },
            kind::TEXT => decode_text(self.text()?, sender),
            kind::PROPOSE => forward(ForwardReason::Propose),
            kind::AFRESH => forward(ForwardReason::Afresh),
            kind::PASS_ON => forward(ForwardReason::PassOn),
            kind::LEAD => forward(ForwardReason::Lead),
            kind::CARRY => Message::Carry { segment: word, batches: body },
            kind::ASK_REACH if body == POLL => Message::Poll { question: word },
            kind::ASK_REACH => Message::AskReach { question: word },
            kind::ASK_POSITION => Message::AskPosition { incarnation: word },
            kind::ASK_LOG => {
                let resumed = body.last_chunk().copied().map(u64::from_le_bytes);
                let asker = match body {
                    [] => return None,
                    LEARNER => Asker::Learner,
                    [STATELESS, ..] => Asker::Stateless { resumed },
                    [REPLACING, ..] => Asker::Replacing { resumed },
                    _ => Asker::Behind { resumed },
                };
                Message::AskLog { slot: word, asker }
            }
            kind::ASK_PARTS => {
                Message::AskParts { id: word, range: take_word(&mut body)?..last_word(body)? }
            }
            kind::ASK_ANSWERS => {
                Message::Query(Query::Answers { position: word, since: take_word(&mut body) })
            }
            kind::ASK_TRIAL => Message::Query(Query::Trial { ticket: word, command: body.into() }),
            kind::PASS => {
                let flags = take_word(&mut body)?;
                let [is_first, is_tagged] = [1, 2].map(|flag| flags & flag != 0);
                Message::Query(Query::Pass {
                    ticket: word,
                    is_first,
                    is_tagged,
                    command: body.into(),
                })
            }
            kind::PIECE => Message::Piece(body),

            // The other kinds are answers.
            _ if sender == Side::Caller => return None,
            kind::REACH => {
                let slot = take_word(&mut body)?;
                match take_word(&mut body) {
                    None => Message::Reach { question: word, slot },
                    Some(segment) => {
                        let end = (segment > 0).then_some(RunEnd { segment, slot });
                        Message::PollReport { question: word, end }
                    }
                }
            }
            kind::POSITION => {
                let (process, mut body) = body.split_first_chunk()?;
                let applied = Some(take_word(&mut body)?).filter(|applied| *applied != u64::MAX);
                let first = Incarnations::from_bytes(body)?;
                let state = PeerState { incarnation: word, applied, first };
                Message::Position { process: u16::from_le_bytes(*process), state }
            }
            kind::DECIDED => Message::Decided { slot: word, batch: body },
            kind::LOG_END => Message::LogEnd { slot: word, time: take_word(&mut body) },
            kind::OFFER_STREAM => Message::OfferStream {
                slot: word,
                id: take_word(&mut body)?,
                head: last_word(body)?,
            },
            kind::ANSWERS => {
                let term = take_word(&mut body)?;
                let answers = last_word(body)?;
                Message::Reply(Reply::Answers(Attestation { term, position: word, answers }))
            }
            kind::TRIAL => Message::Reply(Reply::Trial { ticket: word, refusal: body.into() }),
            kind::OUTCOME => {
                let index = take_word(&mut body)?;
                Message::Reply(Reply::Outcome { ticket: word, index, outcome: body.into() })
            }
            kind::DECLINED => {
                Message::Reply(Reply::Declined { ticket: word, is_final: last_word(body)? != 0 })
            }
            kind::GROWTH => {
                let since = take_word(&mut body)?;
                Message::Reply(Reply::Growth { position: word, since, sum: last_word(body) })
            }
            kind::NO_COPY => Message::NoCopy(body),
            kind::PART => Message::Part { id: word, place: take_word(&mut body)?, bytes: body },
            kind::STREAM_END => Message::StreamEnd {
                id: word,
                length: take_word(&mut body)?,
                digest: last_word(body)?,
            },
            _ => return None,
        })
    }
}

/// These messages share a kind, because every release answers any text, whereas an unknown kind
/// ends the connection.
fn decode_text(text: &str, sender: Side) -> Message<'_> {
    match sender {
        _ if let Some(beat) = Heartbeat::parse(text) => Message::Heartbeat(beat.into()),
        Side::Caller if let Some(action) = Action::parse(text) => Message::Operation(action),
        Side::Caller if text == VERSION => Message::AskVersion,
        Side::Caller if text.contains(' ') => Message::ChangeMembers(text),
        Side::Caller => Message::AskMembers,
        Side::Callee if text == VERSION => Message::Version,
        Side::Callee => Members::parse(text).map_or(Message::Text(text), Message::Members),
    }
}

#[inline]
fn put(out: &mut Vec<u8>, kind: u8, words: &[u64], rest: &[u8]) {
    let length = 1 + 8 * words.len() + rest.len();
    out.reserve(4 + length);
    out.extend_from_slice(&(length as u32).to_le_bytes());
    out.push(kind);
    words.iter().for_each(|word| out.extend_from_slice(&word.to_le_bytes()));
    out.extend_from_slice(rest);
}

fn put_query(out: &mut Vec<u8>, query: &Query) {
    match *query {
        Query::Pass { ticket, is_first, is_tagged, ref command } => {
            let flags = u64::from(is_first) + 2 * u64::from(is_tagged);
            put_long(out, kind::PASS, &[ticket, flags], command);
        }
        Query::Trial { ticket, ref command } => put_long(out, kind::ASK_TRIAL, &[ticket], command),
        Query::Answers { position, since } => {
            put(out, kind::ASK_ANSWERS, &[&[position], since.as_slice()].concat(), &[])
        }
    }
}

fn put_reply(out: &mut Vec<u8>, reply: &Reply) {
    match *reply {
        Reply::Outcome { ticket, index, ref outcome } => {
            put_long(out, kind::OUTCOME, &[ticket, index], outcome)
        }
        Reply::Declined { ticket, is_final } => {
            put(out, kind::DECLINED, &[ticket, is_final.into()], &[])
        }
        Reply::Trial { ticket, ref refusal } => put(out, kind::TRIAL, &[ticket], refusal),
        Reply::Growth { position, since, sum } => {
            put(out, kind::GROWTH, &[&[position, since], sum.as_slice()].concat(), &[])
        }
        Reply::Answers(Attestation { term, position, answers }) => {
            put(out, kind::ANSWERS, &[position, term, answers], &[])
        }
    }
}

fn put_long(out: &mut Vec<u8>, kind: u8, words: &[u64], mut body: &[u8]) {
    while body.len() > MAX_BODY_BYTES {
        Message::Piece(&body[..MAX_BODY_BYTES]).encode(out);
        body = &body[MAX_BODY_BYTES..];
    }
    put(out, kind, words, body);
}

fn put_text(out: &mut Vec<u8>, text: &str) {
    put(out, kind::TEXT, &[0], text.as_bytes());
}

#[inline]
fn take_word(bytes: &mut &[u8]) -> Option<u64> {
    let (word, rest) = bytes.split_first_chunk()?;
    *bytes = rest;
    Some(u64::from_le_bytes(*word))
}

#[inline]
fn last_word(bytes: &[u8]) -> Option<u64> {
    bytes.try_into().ok().map(u64::from_le_bytes)
}
