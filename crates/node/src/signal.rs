//! Signals between nodes, outside the rounds. A signal is the payload of a
//! [`Here`](SectionKind::Here) section, which nodes without signals ignore. For example, `[3]` in
//! round 15 claims the phase that begins there.
//!
//! `signals 1` has the numbers 1 to 9, `signals 2` adds 20 to 24, `signals 3` 25 to 27, and
//! `signals 4` the rest. A node counts a signal with an unknown number as malformed, and handles
//! the rest of the frame. `signals 5` appends a load to pings and pongs, which earlier nodes take for
//! bits of processes that do not exist. `frontier 1` has the numbers 40 to 42.
//!
//! ```text
//! fragment  4 | kind u8 | total u32 | offset u32 | bytes
//! more      5 | offset u32
//! busy      9 | bytes u32
//! ping     20 | pinged at u64 | longest round trip u64 | a bit for each process that is reached
//!             | turn u64 | is waiting u8 | needs a turn u8 | is stuck u8
//! pong     21 | the same, with the time of the ping
//! relay    22 | receiver u16 | frame
//! relayed  23 | sender u16 | frame
//! receipt  24 | length u64
//! mark     25 | number u64
//! confirm  26 | number u64
//! delay    27 | length u64 | lasts u64                 in nanoseconds
//! keeper   33 | bytes                                  32 is the number of a heartbeat
//! entered  40
//! ask      41 | life u64 | number u64
//! reply    42 | the same, of the question
//! reads    48
//! packed   49 | is a decision u8 | packed payload
//! want     50 | is a decision u8
//! others    their number alone
//! ```

use crate::wire::{Section, SectionKind, put_section};
use heardof_core::Pid;
use heardof_core::value::{Value, decode_all};

/// The length of a fragment without its bytes.
pub(crate) const FRAGMENT_HEADER: usize = 1 + 1 + 4 + 4;
/// How many bytes a frame may grow when it is relayed.
pub(crate) const ENVELOPE: usize = 128;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Signal<'a> {
    /// The sender, which is in the section's round, asks for a `Position`.
    Probe,
    /// The sender has reached the section's round, and may rest before it.
    Position,
    /// The sender has a request for the phase that begins with the section's round.
    Claim,
    Fragment(Fragment<'a>),
    /// The sender has a large message up to `offset`, and asks for the next window. An offset
    /// beyond the end cancels the transfer.
    More {
        offset: u32,
    },
    /// The sender has no durable state, and asks whether it has taken part before. The section's
    /// round is a nonce.
    Introduce,
    /// The answer to `Introduce`: the sender has never heard the receiver in a round.
    NeverHeard,
    /// The answer to `Introduce`: the sender may have heard an earlier incarnation of the receiver.
    HeardBefore,
    /// The sender is about to handle a value of this size, and may be silent meanwhile.
    Busy {
        bytes: u32,
    },
    /// The sender measures the [link](crate::links), and asks for a `Pong`.
    Ping(LinkReport<'a>),
    Pong(LinkReport<'a>),
    /// The sender cannot reach `to`, and asks the receiver to pass this frame on.
    Relay {
        to: Pid,
        frame: &'a [u8],
    },
    /// The sender passes on a frame of `from`.
    Relayed {
        from: Pid,
        frame: &'a [u8],
    },
    /// The sender's stream has this many durable elements.
    Receipt {
        length: u64,
    },
    Flow(FlowSignal),
    /// For the [keeper](crate::keeper) of the receiver's finished instances.
    Keeper(&'a [u8]),
    Body(BodySignal<'a>),
    Frontier(FrontierSignal),
}

/// The signals of the [barrier](crate::barrier). The section's round is the frontier of the sender.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FrontierSignal {
    Entered,
    /// The sender asks for a `Reply`.
    Ask(Question),
    Reply(Question),
}

/// A process never repeats one, also not after a restart.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Question {
    pub(crate) life: u64,
    pub(crate) number: u64,
}

/// The signals about [bodies](crate::bodies). A `kind` is `Message` or `Decision`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum BodySignal<'a> {
    /// This incarnation of the sender accepts `Packed`.
    ReadsPacked,
    /// The payload of a section, with digests in the place of its bodies.
    Packed { kind: SectionKind, payload: &'a [u8] },
    /// The sender cannot expand a packed section, and asks for the whole one.
    Want { kind: SectionKind },
}

/// The signals of the [flow control](crate::flow). They travel in frames of their own.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum FlowSignal {
    /// The sender asks for a `Confirm` as soon as this signal arrives.
    Mark {
        number: u64,
    },
    Confirm {
        number: u64,
    },
    /// Bytes of the sender wait so long for a link. That holds for the time `lasts`, unless the
    /// sender announces another delay.
    Delay {
        length: u64,
        lasts: u64,
    },
}

/// The content of a ping or pong. Times are nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct LinkReport<'a> {
    /// On the clock of the process that has sent the ping.
    pub(crate) pinged_at: u64,
    pub(crate) longest_round_trip: u64,
    /// One bit for each process: whether the sender's link to it works. A [`Load`] may follow.
    pub(crate) reaches: &'a [u8],
}

/// What the sender of a ping or pong reports of itself.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) struct Load {
    /// How long its turns take; 0 if they are quick.
    pub(crate) turn: u64,
    /// It has waited for longer than the configured time-out.
    pub(crate) is_waiting: bool,
    /// It has a request or lags, so rounds have to hear it even if it is slow.
    pub(crate) needs_turn: bool,
    /// The timely members alone have not committed its request.
    pub(crate) is_stuck: bool,
}

impl Load {
    pub(crate) fn encode(self, out: &mut Vec<u8>) {
        (self.turn, self.is_waiting, self.needs_turn, self.is_stuck).encode(out);
    }
}

impl LinkReport<'_> {
    /// The load in a cluster of `n`. `None` for a sender of `signals 4` or earlier.
    pub(crate) fn load(&self, n: usize) -> Option<Load> {
        let mut bytes = self.reaches.get(n.div_ceil(8)..)?;
        let (turn, is_waiting, needs_turn, is_stuck) = Value::decode(&mut bytes).ok()?;
        Some(Load { turn, is_waiting, needs_turn, is_stuck })
    }
}

/// A part of the payload of a section that does not fit into a frame.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Fragment<'a> {
    /// `Message` or `Decision`.
    pub(crate) kind: SectionKind,
    pub(crate) total: u32,
    pub(crate) offset: u32,
    pub(crate) bytes: &'a [u8],
}

impl<'a> Signal<'a> {
    /// Unlike the variant, this function takes a report of any lifetime.
    pub(crate) fn ping(report: LinkReport<'_>) -> Signal<'_> {
        Signal::Ping(report)
    }

    pub(crate) fn pong(report: LinkReport<'_>) -> Signal<'_> {
        Signal::Pong(report)
    }

    pub(crate) fn encode(self, out: &mut Vec<u8>) {
        match self {
            Signal::Probe => out.push(1),
            Signal::Position => out.push(2),
            Signal::Claim => out.push(3),
            Signal::Fragment(Fragment { kind, total, offset, bytes }) => {
                (4_u8, kind == SectionKind::Decision, total, offset).encode(out);
                out.extend_from_slice(bytes);
            }
            Signal::More { offset } => (5_u8, offset).encode(out),
            Signal::Introduce => out.push(6),
            Signal::NeverHeard => out.push(7),
            Signal::HeardBefore => out.push(8),
            Signal::Busy { bytes } => (9_u8, bytes).encode(out),
            Signal::Receipt { length } => (24_u8, length).encode(out),
            Signal::Flow(FlowSignal::Mark { number }) => (25_u8, number).encode(out),
            Signal::Flow(FlowSignal::Confirm { number }) => (26_u8, number).encode(out),
            Signal::Flow(FlowSignal::Delay { length, lasts }) => (27_u8, length, lasts).encode(out),
            Signal::Keeper(bytes) => {
                out.push(33);
                out.extend_from_slice(bytes);
            }
            Signal::Frontier(FrontierSignal::Entered) => out.push(40),
            Signal::Frontier(FrontierSignal::Ask(it)) => (41_u8, it.life, it.number).encode(out),
            Signal::Frontier(FrontierSignal::Reply(it)) => (42_u8, it.life, it.number).encode(out),
            Signal::Body(BodySignal::ReadsPacked) => out.push(48),
            Signal::Body(BodySignal::Packed { kind, payload }) => {
                (49_u8, kind == SectionKind::Decision).encode(out);
                out.extend_from_slice(payload);
            }
            Signal::Body(BodySignal::Want { kind }) => {
                (50_u8, kind == SectionKind::Decision).encode(out)
            }
            Signal::Ping(report) | Signal::Pong(report) => {
                out.push(if matches!(self, Signal::Ping(_)) { 20 } else { 21 });
                (report.pinged_at, report.longest_round_trip).encode(out);
                out.extend_from_slice(report.reaches);
            }
            Signal::Relay { to: peer, frame } | Signal::Relayed { from: peer, frame } => {
                out.push(if matches!(self, Signal::Relay { .. }) { 22 } else { 23 });
                peer.encode(out);
                out.extend_from_slice(frame);
            }
        }
    }

    /// The signal as an encoded section that refers to no round.
    pub(crate) fn section(self) -> Vec<u8> {
        let mut payload = vec![];
        self.encode(&mut payload);

        let mut bytes = vec![];
        let kind = SectionKind::Here;
        put_section(
            &mut bytes,
            &Section { kind, instance: 0, count: 1, round: 0, payload: &payload },
        );
        bytes
    }

    pub(crate) fn decode(payload: &'a [u8]) -> Option<Signal<'a>> {
        Some(match *payload {
            [1] => Signal::Probe,
            [2] => Signal::Position,
            [3] => Signal::Claim,
            [4, ..] => {
                let mut bytes = &payload[1..];
                let (is_decision, total, offset) = Value::decode(&mut bytes).ok()?;
                let kind = if is_decision { SectionKind::Decision } else { SectionKind::Message };
                Signal::Fragment(Fragment { kind, total, offset, bytes })
            }
            [5, ..] => Signal::More { offset: decode_all(&payload[1..]).ok()? },
            [6] => Signal::Introduce,
            [7] => Signal::NeverHeard,
            [8] => Signal::HeardBefore,
            [9, ..] => Signal::Busy { bytes: decode_all(&payload[1..]).ok()? },
            [tag @ (20 | 21), ..] => {
                let mut reaches = &payload[1..];
                let (pinged_at, longest_round_trip) = Value::decode(&mut reaches).ok()?;
                let report = LinkReport { pinged_at, longest_round_trip, reaches };
                if tag == 20 { Signal::Ping(report) } else { Signal::Pong(report) }
            }
            [tag @ (22 | 23), ..] => {
                let mut frame = &payload[1..];
                let peer = Pid::decode(&mut frame).ok()?;
                if tag == 22 {
                    Signal::Relay { to: peer, frame }
                } else {
                    Signal::Relayed { from: peer, frame }
                }
            }
            [24, ..] => Signal::Receipt { length: decode_all(&payload[1..]).ok()? },
            [25, ..] => Signal::Flow(FlowSignal::Mark { number: decode_all(&payload[1..]).ok()? }),
            [26, ..] => {
                Signal::Flow(FlowSignal::Confirm { number: decode_all(&payload[1..]).ok()? })
            }
            [27, ..] => {
                let (length, lasts) = decode_all(&payload[1..]).ok()?;
                Signal::Flow(FlowSignal::Delay { length, lasts })
            }
            [33, ..] => Signal::Keeper(&payload[1..]),
            [40] => Signal::Frontier(FrontierSignal::Entered),
            [tag @ (41 | 42), ..] => {
                let (life, number) = decode_all(&payload[1..]).ok()?;
                let kind = if tag == 41 { FrontierSignal::Ask } else { FrontierSignal::Reply };
                Signal::Frontier(kind(Question { life, number }))
            }
            [48] => Signal::Body(BodySignal::ReadsPacked),
            [tag @ (49 | 50), flag @ (0 | 1), ref payload @ ..] => {
                let kind = if flag == 1 { SectionKind::Decision } else { SectionKind::Message };
                let packed = BodySignal::Packed { kind, payload };
                Signal::Body(if tag == 49 { packed } else { BodySignal::Want { kind } })
            }
            _ => return None,
        })
    }
}
