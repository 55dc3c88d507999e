//! Every limit of a node, with its unit. Each is hit by a test.

/// The longest frame, in bytes: what one UDP datagram can carry, with room to spare.
pub const MAX_FRAME: usize = 65_000;

/// How many messages a frame may hold: the sum of the counts of its sections. This bounds the work
/// that one frame can cause.
pub const MAX_MESSAGES_PER_FRAME: usize = 16_384;

/// The longest encoded message of an algorithm, in bytes. A longer one stops the instance with an
/// alarm: it could never be sent.
pub const MAX_MESSAGE: usize = 60_000;

/// How many rounds a message may be ahead of its receiver. Messages further ahead are dropped and
/// counted, so that a node does not try to catch up with a claim of round 2^60. The limit is 2^44
/// for a long-lived instance, and if processes may lie.
pub const MAX_ROUNDS_AHEAD: u64 = 1 << 16;

/// How many rounds an instance executes in one event; the rest follow on the next timer, which is
/// due at once.
pub const ROUNDS_PER_EVENT: usize = 64;

/// How many rounds every instance may execute in one event: a phase of most algorithms. Further
/// rounds come out of [`ROUNDS_TO_SHARE`], so that a frame for thousands of instances cannot make
/// each of them catch up a long way.
pub const ROUNDS_OF_ITS_OWN: usize = 4;

/// How many rounds instances execute in one call of the node beyond [`ROUNDS_OF_ITS_OWN`].
pub const ROUNDS_TO_SHARE: usize = 4096;

/// Recovery refuses this round and later ones: at one round per nanosecond it would take a century
/// to get there.
pub const MAX_ROUND: u64 = 1 << 62;

/// For how many rounds that may block an instance stores its sent messages, to resend them on
/// request. A peer further behind waits for the decision.
pub const HISTORY_ROUNDS: usize = 64;

/// How many messages of later phases an instance keeps for each sender. When there are more, that
/// of the farthest round is dropped. Those of the same phase need no limit: there is a place for
/// one of each sender in each round.
pub const EARLY_PER_SENDER: usize = 16;

/// How many bytes of messages of later phases an instance keeps for each sender. Policy as for
/// [`EARLY_PER_SENDER`].
pub const EARLY_BYTES_PER_SENDER: usize = 128 * 1024;

/// How many bytes of messages of later phases all instances of a node keep together, in equal
/// shares for the senders; a share is [`EARLY_BYTES_PER_SENDER`] at least. Policy as for
/// [`EARLY_PER_SENDER`], in the instance whose message comes last.
pub const EARLY_BYTES: usize = 64 * 1024 * 1024;

/// How many bytes of one sender a node [keeps](crate::Node::keep_unjoined_messages) for instances
/// that it has not joined. When there are more, the instance that was heard of first is dropped.
pub const UNJOINED_BYTES: usize = 64 * 1024 * 1024;

/// For how many such instances it keeps the messages of one sender. Policy as for
/// [`UNJOINED_BYTES`].
pub const UNJOINED_INSTANCES: usize = 4096;

/// How many messages and announcements of one sender it keeps for one such instance. Further ones are
/// dropped. This bounds the work when the instance starts.
pub const UNJOINED_SECTIONS: usize = 64;

/// How many bytes may be queued between two polls, for each destination and for broadcasts. A
/// message that does not fit is dropped and counted.
pub const MAX_LANE_BYTES: usize = 4 * 1024 * 1024;

/// The capacity, in bytes, that an emptied buffer retains. The rest is freed after a burst. A busy
/// log passes a megabyte in each turn, and would pay a page fault for each new page.
pub const MAX_ROOM: usize = 1280 * 1024;

/// How many requests of the application may wait at an instance.
pub const MAX_REQUESTS: usize = 1024;

/// The shortest time for which a driver sleeps, in nanoseconds. An earlier timer fires late.
pub(crate) const TIMER_RESOLUTION: u64 = 10_000_000;

/// How far round time-outs may grow, in multiples of the configured one.
pub const MAX_BACK_OFF: u64 = 32;

/// The longest encoded message of a node that [allows large
/// ones](crate::Node::allow_large_messages), in bytes. It also bounds the incomplete messages of
/// one peer together. A longer one stops the instance with an alarm.
pub const MAX_LARGE_MESSAGE: usize = 1 << 30;

/// How many large messages of one peer may be incomplete at once. Further ones are dropped.
pub const MAX_TRANSFERS_PER_PEER: usize = 256;

/// How long the transfer of a large message may stall, in nanoseconds, before the message counts as
/// lost. Each 10 MB add a second, up to six.
pub const TRANSFER_STALL: u64 = 1_000_000_000;

/// [`MAX_ROUNDS_AHEAD`] for an instance that is long-lived, and so may have been down for weeks, or
/// that follows only f + 1 processes. At 100 000 rounds a second, a cluster needs five years for
/// these.
pub(crate) const MAX_ROUNDS_BEHIND: u64 = 1 << 44;

/// A long-lived instance that lags by more rounds is not [ready](crate::Health::is_ready).
pub(crate) const FAR_BEHIND: u64 = 64;

/// After a request, a long-lived instance first rests for the round time-out divided by this. The
/// pause doubles with each phase.
pub(crate) const SHORTEST_REST_DIVISOR: u64 = 8;

/// The longest pause between two phases of a long-lived instance, in round time-outs.
pub const LONGEST_REST: u64 = 20;

/// The further pause of an instance that has a request and hears no majority, in round time-outs.
pub(crate) const REST_WITHOUT_MAJORITY: u64 = 200;

/// How many entries a service keeps of each collection in a ghost field.
pub const GHOST_ENTRIES: usize = 64;

/// A journal of fewer bytes is not replaced by a checkpoint.
pub const SHORTEST_JOURNAL: usize = 4096;

/// A journal is replaced by a checkpoint when it is this many times as long as the encoded state.
pub const JOURNAL_GROWTH: usize = 8;

/// In a recording of a long-lived instance, a state of more bytes is not digested after every
/// round.
pub(crate) const ALWAYS_DIGESTED: usize = 4096;

/// How many bytes of such a state are digested per round, on average.
pub(crate) const DIGESTED_PER_ROUND: usize = 256;

/// How often a [guarded](crate::Node::guard) node sends a heartbeat to each peer, in nanoseconds.
pub const HEARTBEAT_INTERVAL: u64 = 250_000_000;

/// After this many intervals without a heartbeat, a peer counts as unresponsive.
pub const MISSED_HEARTBEATS: u32 = (crate::lineage::SILENT / HEARTBEAT_INTERVAL) as u32;
