//! The messages of replicas at each other's addresses for clients:
//! `length 4 │ kind 1 │ word 8 │ rest`.
//!
//! Votes do not come this way, but over the connections of [`heardof_net::serve`].

/// The first byte of a connection between replicas: no protocol of clients begins with it.
pub(super) const HELLO: u8 = 0;

/// The last byte of a learner's [`ASK`](kind::ASK): the answer waits until there is a new slot.
pub(super) const FOLLOW: u8 = 2;

/// The last byte of a [`REACH`](kind::REACH) that is a [poll](super::polls).
pub(super) const POLL: u8 = 1;

/// The kinds of messages, with the rest of the body.
pub(crate) mod kind {
    /// `incarnation 8 │ records`: to be proposed.
    pub const COMMANDS: u8 = 1;
    /// `slot 8 │ 1`: what was decided from there on? Replicas of earlier versions leave out the
    /// last byte: they understand no [`STREAM`]. The `id 8` of an interrupted stream may follow.
    pub const ASK: u8 = 2;
    /// `slot 8 │ batch`
    pub const DECIDED: u8 = 3;
    /// `length of all 8 │ place 8 │ bytes`: a part of a snapshot, as the version before has sent
    /// it. It is still understood.
    pub const SNAPSHOT: u8 = 4;
    /// `incarnation 8`: how far are you?
    pub const WHERE: u8 = 5;
    /// `incarnation 8 │ process 2 │` the [state](crate::server::startup::PeerState) of a replica,
    /// for one that starts
    pub const HERE: u8 = 6;
    /// `0 8 │ text`: which replicas are there? See [`crate::admin`]. Or a
    /// [heartbeat](crate::progress).
    pub const MEMBERS: u8 = 7;
    /// `0 8 │ secret`: the first message, if the replicas have a secret.
    pub const SECRET: u8 = 8;
    /// `question 8`: before which slot may you have voted? For reads. In the segment of an
    /// algorithm, the receiver also offers a barrier, unless [`POLL`](super::POLL) follows.
    pub const REACH: u8 = 9;
    /// `question 8 │ slot 8`. The answer to a poll adds `segment 8`, which is 0 without a live run.
    pub const REACHED: u8 = 10;
    /// `slot 8 │ time 8`: that was all, or nothing is known from there on; and the time of the log,
    /// if it is known.
    pub const NOTHING: u8 = 11;
    /// `incarnation 8 │ records`: for the leader, which the sender does not reach.
    pub const PASS_ON: u8 = 12;
    /// `incarnation 8 │ records`: to be proposed instead of what was sent before.
    pub const AFRESH: u8 = 13;
    /// `process 8`: this replica has all the clients, and asks to lead.
    pub const LEAD: u8 = 14;
    /// `slot 8 │` [which snapshot](crate::snapshot::SnapshotId) there is: the log does not go back
    /// so far. Nothing after the slot: it is being written.
    pub const OFFER: u8 = 15;
    /// `digest 8 │ from 8 │ to 8`: send these parts of the snapshot; or `id 8` of a state that is
    /// offered as a stream.
    pub const PARTS: u8 = 16;
    /// `digest 8 │ place 8 │ bytes`
    pub const PART: u8 = 17;
    /// `slot 8 │ id 8 │ length 8`: the log does not go back so far, and the state can be had while
    /// it is written. So many bytes come before that of the machine.
    pub const STREAM: u8 = 18;
    /// `id 8 │ length 8 │ digest 8`: these were all parts of a stream.
    pub const END: u8 = 19;
    /// `0 8 │ reason`: this replica cannot copy its state now. A replica of an earlier release closes
    /// the connection, and so turns to another one, too.
    pub const NO_COPY: u8 = 20;
    /// `segment 8 │ batches`: to be offered to the algorithm of that segment.
    pub const CARRY: u8 = 21;
}

pub(crate) fn frame(out: &mut Vec<u8>, kind: u8, parts: &[&[u8]]) {
    let length = 1 + parts.iter().map(|part| part.len()).sum::<usize>();
    out.extend_from_slice(&(length as u32).to_le_bytes());
    out.push(kind);
    parts.iter().for_each(|part| out.extend_from_slice(part));
}

/// What a connection with a replica begins with.
pub(crate) fn hello(secret: &str) -> Vec<u8> {
    let mut out = vec![HELLO];
    if !secret.is_empty() {
        frame(&mut out, kind::SECRET, &[&[0; 8], secret.as_bytes()]);
    }
    out
}

/// Whether two secrets are the same. How long it takes does not tell where they differ.
pub fn is_equal(one: &[u8], other: &[u8]) -> bool {
    one.len() == other.len()
        && one.iter().zip(other).fold(0, |differ, (a, b)| differ | (a ^ b)) == 0
}
