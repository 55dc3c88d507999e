//! Named event counters.

macro_rules! counters {
    ($($(#[doc = $doc:literal])* $name:ident,)*) => {
        /// Counters of a node. Nothing is dropped without one of them going up.
        #[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
        pub struct Counters { $($(#[doc = $doc])* pub $name: u64,)* }
        impl Counters {
            /// The sum of both.
            #[must_use]
            pub fn plus(self, other: Counters) -> Counters {
                Counters { $($name: self.$name + other.$name,)* }
            }
            /// Names and values.
            pub fn iter(&self) -> impl Iterator<Item = (&'static str, u64)> {
                [$((stringify!($name), self.$name)),*].into_iter()
            }
        }
    };
}

counters! {
    /// Frames accepted.
    frames_in,
    /// Frames passed to the driver.
    frames_out,
    /// Frames with an invalid length, magic number, checksum or section.
    frames_malformed,
    /// Frames of another version of the format.
    wrong_version,
    /// Frames of another cluster.
    wrong_cluster,
    /// Frames of another algorithm, or of another version of this one.
    wrong_fingerprint,
    /// Frames whose sender is not one of the n, is this process, or differs from the one that the
    /// transport reports.
    unknown_sender,
    /// Sections of an instance that the application does not join, each instance counted.
    unknown_instance,
    /// Sections of an instance that has finished and is forgotten.
    forgotten_instance,
    /// Instances not joined because the limit of live instances was reached.
    refused_instance,
    /// Instances started, here or by joining.
    started,
    /// Instances recovered after a crash.
    recovered,
    /// Instances that decided, in their own rounds or by receiving the decision.
    decided,
    /// Instances stopped by an alarm.
    stopped,
    /// Messages that cannot be decoded as the round's message type, or whose signatures or values
    /// are refused. They count as lost.
    messages_malformed,
    /// Messages of rounds already left.
    messages_late,
    /// Second messages of one sender in one round.
    messages_duplicate,
    /// Messages that claim a round too far ahead.
    messages_too_far_ahead,
    /// Early messages dropped because their sender exceeded its quota, in one instance or in the
    /// whole node.
    early_dropped,
    /// Outgoing messages dropped because their send queue is full, or because they do not fit into
    /// a frame.
    lane_full,
    /// Rounds executed.
    rounds,
    /// Rounds left at the deadline.
    rounds_by_deadline,
    /// Rounds left to catch up.
    rounds_by_catching_up,
    /// Rounds left although `ready` returned `Block`. Anything but 0 is a bug in the node.
    left_below_ready,
    /// Requests sent for missing messages.
    pulls_out,
    /// Missing messages sent again.
    pulls_answered,
    /// Requests for messages that are no longer stored.
    pulls_too_old,
    /// Decisions sent to stragglers and to processes not known to have finished.
    decisions_out,
    /// Decisions received that cannot be decoded.
    decisions_malformed,
    /// Decisions received that were already known or cannot be adopted.
    decisions_known,
    /// Panics of the algorithm.
    panics,
}
