//! Exchanges the [proofs of the secret](crate::secret) with other replicas. For example, a member that
//! restarts without the secret gets no heartbeat, no command and no vote.
//!
//! | what | waits until |
//! |---|---|
//! | all that is written to a link | the callee has proved the secret there |
//! | the frames with data for a member | it has sent a heartbeat after a proof |
//! | the frames of a member | its [log is compared](super::identity), which needs such a heartbeat |
//!
//! A replica of 0.1.7 needs the secret itself. It gets it only if it is known to be at the called
//! address: it has called with the secret, and has named that address. Without TLS, that call must be
//! recent. No member calls a learner, so that one relies on the member's certificate alone.

use crate::message::{HELLO, Message};
use crate::platform::network::Network;
use crate::secret::{self, Nonce, Tag, is_equal};
use heardof_core::Pid;
use heardof_net::{Address, ClientId, Endpoint, NetError, Waker};
use heardof_node::lineage::SILENT;
use heardof_node::wire::{self, SectionKind};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::ops::{Deref, DerefMut};

/// How many bytes of frames wait for one member. Further ones are dropped, as by a network.
const MAX_HELD_BYTES: usize = 64 << 10;

/// How many replicas of 0.1.7 are remembered.
const MAX_EARLIER: usize = 256;

/// What a caller has shown.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Trust {
    Unproved,
    /// It has to send this tag.
    Challenged(Tag),
    /// It knows the secret, or there is none.
    Proved,
    /// It has sent the secret, and runs 0.1.7.
    Disclosed,
}

impl Trust {
    pub(crate) fn is_established(self) -> bool {
        matches!(self, Trust::Proved | Trust::Disclosed)
    }
}

#[derive(Default)]
pub(super) struct Authentication {
    /// Empty: there is none.
    secret: String,
    /// The last one that was used: the run of this server, and a counter.
    nonce: Nonce,
    /// Each callee shows a certificate before it gets anything.
    has_tls: bool,
    is_learner: bool,
    challenges: BTreeMap<ClientId, Challenge>,
    /// The links that wait for the next write, with all that they are to send.
    confirmed: Vec<(ClientId, Vec<u8>)>,
    /// The client addresses of callers of 0.1.7, with the times of their last heartbeats.
    earlier: Vec<(Address, u64)>,
    /// By process id.
    members: Vec<Member>,
    released: VecDeque<(Pid, Vec<u8>)>,
}

/// The [`Authentication`] of a server. It is lent to the guard of each write, at the cost of a pointer.
pub(super) struct Lendable(Option<Box<Authentication>>);

const NOT_LENT: &str = "a write uses the authentication only through its guard";

impl Lendable {
    pub(super) fn new(authentication: Authentication) -> Lendable {
        Lendable(Some(Box::new(authentication)))
    }

    #[inline]
    pub(super) fn lend(&mut self) -> Lendable {
        Lendable(self.0.take())
    }
}

impl Deref for Lendable {
    type Target = Authentication;

    #[inline]
    fn deref(&self) -> &Authentication {
        self.0.as_ref().expect(NOT_LENT)
    }
}

impl DerefMut for Lendable {
    #[inline]
    fn deref_mut(&mut self) -> &mut Authentication {
        self.0.as_mut().expect(NOT_LENT)
    }
}

/// A link whose callee has not answered.
struct Challenge {
    nonce: Nonce,
    member: Option<Pid>,
    held: Vec<u8>,
}

#[derive(Clone, Default)]
struct Member {
    /// The run that has proved the secret.
    run: Option<u64>,
    has_ignored_challenge: bool,
    is_reported: bool,
    frames: Vec<Vec<u8>>,
    frame_bytes: usize,
}

/// The connections.
impl Authentication {
    pub(super) fn new(secret: &str, run: u64, n: usize, has_tls: bool, is_learner: bool) -> Self {
        Authentication {
            secret: secret.into(),
            nonce: [run, 0],
            has_tls,
            is_learner,
            members: vec![Member::default(); n],
            ..Authentication::default()
        }
    }

    /// That of a new caller.
    pub(super) fn first_trust(&self) -> Trust {
        if self.secret.is_empty() { Trust::Proved } else { Trust::Unproved }
    }

    /// Takes a message of a caller, and returns the answer to it, if it has one. `Err`: the
    /// connection is to be closed.
    pub(super) fn hear_caller(
        &mut self,
        trust: &mut Trust,
        message: &Message<'_>,
    ) -> Result<Option<Message<'static>>, ()> {
        *trust = match (*trust, message) {
            // Without a secret it answers too, so the caller learns that theirs differ.
            (Trust::Unproved | Trust::Proved, Message::Challenge(challenge)) => {
                let nonce = self.next_nonce();
                let (answer, expected) = secret::respond(&self.secret, *challenge, nonce);
                *trust = Trust::Challenged(expected);
                return Ok(Some(answer));
            }
            (Trust::Challenged(expected), Message::Proof { tag, .. })
                if is_equal(tag, &expected) =>
            {
                Trust::Proved
            }
            (Trust::Unproved, Message::Secret { secret, has_proofs })
                if is_equal(secret, self.secret.as_bytes()) =>
            {
                // Otherwise two upgraded replicas would take each other for earlier ones.
                if *has_proofs { Trust::Proved } else { Trust::Disclosed }
            }
            (Trust::Proved, Message::Secret { .. }) => Trust::Proved,
            _ => return Err(()),
        };
        Ok(None)
    }

    #[inline]
    pub(super) fn awaits_proof(&self, link: ClientId) -> bool {
        self.challenges.contains_key(&link)
    }

    /// Takes the first message on a link. Returns whether it proves the secret.
    pub(super) fn hear_callee(&mut self, link: ClientId, answer: &Message<'_>) -> bool {
        let Some(challenge) = self.challenges.get_mut(&link) else { return false };
        let Some(proof) = secret::confirm(&self.secret, challenge.nonce, answer) else {
            // A callee that answers is not of 0.1.7.
            challenge.member = None;
            return false;
        };

        self.confirmed.push((link, [&proof[..], &challenge.held].concat()));
        self.challenges.remove(&link);
        true
    }

    /// A replica has named its client address. Returns whether it is newly known to run 0.1.7.
    pub(super) fn note_caller(&mut self, trust: Trust, address: &Address, now: u64) -> bool {
        let was_known = self.is_earlier(address, now);
        self.earlier.retain(|(known, _)| known != address);
        if trust == Trust::Disclosed && self.earlier.len() < MAX_EARLIER {
            self.earlier.push((address.clone(), now));
        }
        !was_known && self.is_earlier(address, now)
    }

    /// It outlasts the connection: no member calls a removed replica, which still has to ask them.
    fn is_earlier(&self, address: &Address, now: u64) -> bool {
        let mut calls = self.earlier.iter().filter(|(known, _)| known == address);
        calls.any(|(_, heard_at)| self.has_tls || now < heard_at + SILENT)
    }

    pub(super) fn note_disconnect(&mut self, connection: ClientId) {
        if let Some(Challenge { member: Some(who), .. }) = self.challenges.remove(&connection) {
            self.members[who.index()].has_ignored_challenge = true;
        }
    }

    /// The network through which a server writes in this turn.
    #[inline]
    pub(super) fn guard<'a, N: Network>(
        &'a mut self,
        inner: &'a mut N,
        now: u64,
    ) -> Guarded<'a, N> {
        if !self.confirmed.is_empty() {
            self.confirmed.drain(..).for_each(|(link, bytes)| inner.send(link, &bytes));
        }
        Guarded { authentication: self, inner, now }
    }

    /// What a new link begins with.
    fn open(&mut self, link: ClientId, member: Option<Pid>, at: &Endpoint, now: u64) -> Vec<u8> {
        if self.secret.is_empty() {
            return vec![HELLO];
        }

        let has_called = at.address().is_some_and(|address| self.is_earlier(&address, now));
        let has_ignored = member.is_some_and(|who| {
            std::mem::take(&mut self.members[who.index()].has_ignored_challenge)
        });
        if has_called || has_ignored && self.has_tls && self.is_learner {
            return secret::disclosure(&self.secret);
        }

        let nonce = self.next_nonce();
        self.challenges.insert(link, Challenge { nonce, member, held: vec![] });
        secret::challenge(nonce)
    }

    fn next_nonce(&mut self) -> Nonce {
        self.nonce[1] += 1;
        self.nonce
    }
}

/// The frames.
impl Authentication {
    /// This run of a member has sent a heartbeat, which it can only do with the secret.
    pub(super) fn note_proof(&mut self, who: usize, run: u64) {
        let known = Member { run: Some(run), ..Member::default() };
        let before = std::mem::replace(&mut self.members[who], known);
        self.released.extend(before.frames.into_iter().map(|frame| (Pid::new(who), frame)));
    }

    /// Another process may be at the addresses of a member. Its frames wait again.
    pub(super) fn doubt(&mut self, who: usize) {
        self.members[who].run = None;
    }

    /// The same if this run, which sends frames, is not the one that has proved the secret.
    pub(super) fn meet(&mut self, who: usize, run: Option<u64>) {
        if run.is_some() && self.members.get(who).is_some_and(|member| member.run != run) {
            self.doubt(who);
        }
    }

    /// A link to a member has ended, so the frames that wait would come too late.
    pub(super) fn drop_frames(&mut self, who: usize) {
        self.members[who].frames.clear();
        self.members[who].frame_bytes = 0;
    }

    /// A member has answered with a wrong proof. Returns whether that is new.
    pub(super) fn note_mismatch(&mut self, who: usize) -> bool {
        self.doubt(who);
        !std::mem::replace(&mut self.members[who].is_reported, true)
    }

    /// The next frame that may leave. `poll` writes a new one, and returns its receiver.
    #[inline]
    pub(super) fn next_frame(
        &mut self,
        frame: &mut Vec<u8>,
        mut poll: impl FnMut(&mut Vec<u8>) -> Option<Pid>,
    ) -> Option<Pid> {
        if let Some((to, released)) = self.released.pop_front() {
            *frame = released;
            return Some(to);
        }

        loop {
            let to = poll(frame)?;
            let member = &mut self.members[to.index()];
            if member.run.is_some() || self.secret.is_empty() || is_sign_of_life(frame) {
                return Some(to);
            }
            if member.frame_bytes + frame.len() <= MAX_HELD_BYTES {
                member.frame_bytes += frame.len();
                member.frames.push(frame.clone());
            }
        }
    }
}

/// A hello or a keepalive has no data. Without them, a member whose heartbeats pass would seem to
/// have a broken peer address.
fn is_sign_of_life(frame: &[u8]) -> bool {
    wire::sections(frame)
        .all(|section| section.kind == SectionKind::Here && section.payload.is_empty())
}

/// A network that opens each link with a challenge, and holds back what is written until the proof.
pub(super) struct Guarded<'a, N> {
    authentication: &'a mut Authentication,
    inner: &'a mut N,
    now: u64,
}

impl<N: Network> Network for Guarded<'_, N> {
    fn call(&mut self, process: Pid, endpoint: &Endpoint) -> io::Result<ClientId> {
        let link = self.inner.call(process, endpoint)?;
        self.inner.send(link, &self.authentication.open(link, Some(process), endpoint, self.now));
        Ok(link)
    }

    fn call_named(&mut self, name: &str, endpoint: &Endpoint) -> io::Result<ClientId> {
        let link = self.inner.call_named(name, endpoint)?;
        self.inner.send(link, &self.authentication.open(link, None, endpoint, self.now));
        Ok(link)
    }

    #[inline]
    fn write(&mut self, client: ClientId, write: impl FnOnce(&mut Vec<u8>)) {
        match self.authentication.challenges.get_mut(&client) {
            Some(challenge) => write(&mut challenge.held),
            None => self.inner.write(client, write),
        }
    }

    fn bind(&mut self, me: Pid, address: Option<&Address>) -> Result<(), NetError> {
        self.inner.bind(me, address)
    }

    fn listen(&mut self, client: ClientId) {
        self.inner.listen(client);
    }

    fn cut(&mut self, client: ClientId) {
        self.inner.cut(client);
    }

    fn hang_up(&mut self, client: ClientId) {
        self.inner.hang_up(client);
    }

    fn reserve(&mut self) -> ClientId {
        self.inner.reserve()
    }

    fn waker(&self) -> io::Result<Waker> {
        self.inner.waker()
    }

    #[inline]
    fn overflow(&mut self) -> impl Iterator<Item = ClientId> {
        self.inner.overflow()
    }

    fn keep(&mut self, client: ClientId) {
        self.inner.keep(client);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBER: Option<Pid> = Some(Pid::new(1));

    fn at(port: u16) -> Endpoint {
        std::net::SocketAddr::from(([127, 0, 0, 1], port)).into()
    }

    fn discloses(authentication: &mut Authentication, port: u16, now: u64) -> bool {
        let opening = authentication.open(1, MEMBER, &at(port), now);
        authentication.note_disconnect(1);
        opening.ends_with(b"sesame")
    }

    #[test]
    fn the_secret_goes_only_to_where_a_replica_of_0_1_7_is() {
        let mut own = Authentication::new("sesame", 7, 2, false, true);
        assert_eq!([0, 1].map(|now| discloses(&mut own, 1, now)), [false; 2]);

        assert!(own.note_caller(Trust::Disclosed, &at(1).address().unwrap(), 0));
        let calls = [(1, 1), (2, 1), (1, SILENT)];
        assert_eq!(calls.map(|(port, now)| discloses(&mut own, port, now)), [true, false, false]);
        own.note_caller(Trust::Proved, &at(1).address().unwrap(), 1);
        assert!(!discloses(&mut own, 1, 1));

        let mut member = Authentication::new("sesame", 7, 2, true, false);
        assert_eq!([0, 1].map(|now| discloses(&mut member, 1, now)), [false; 2]);

        let mut learner = Authentication::new("sesame", 7, 2, true, true);
        assert_eq!([0, 1, 2].map(|now| discloses(&mut learner, 1, now)), [false, true, false]);
    }

    #[test]
    fn a_caller_is_trusted_after_the_right_proof_only() {
        let mut own = Authentication::new("sesame", 7, 2, false, true);
        let mut trust = own.first_trust();
        for wrong in [Message::AskMembers, Message::Secret { secret: b"other", has_proofs: false }]
        {
            assert_eq!(own.hear_caller(&mut trust, &wrong), Err(()));
        }

        let answer = own.hear_caller(&mut trust, &Message::Challenge([1, 2])).unwrap().unwrap();
        assert_eq!(own.hear_caller(&mut trust, &answer), Err(()), "its own proof is sent back");
        assert!(!trust.is_established());

        let tag = secret::respond("sesame", [1, 2], [7, 1]).1;
        assert_eq!(own.hear_caller(&mut trust, &Message::Proof { nonce: [7, 1], tag }), Ok(None));
        assert!(trust.is_established());
    }

    #[test]
    fn frames_wait_for_the_proof_of_their_receiver() {
        let mut own = Authentication::new("sesame", 7, 2, false, true);
        let send = |own: &mut Authentication, count: usize| {
            let mut receivers = std::iter::repeat_n(Pid::new(1), count);
            // Its first section is one empty message.
            let mut frame = vec![0; MAX_HELD_BYTES / 2];
            frame[wire::HEADER + 1] = 1;
            std::iter::from_fn(|| own.next_frame(&mut frame, |_| receivers.next())).count()
        };

        assert_eq!(send(&mut own, 3), 0);
        own.note_proof(1, 8);
        assert_eq!(send(&mut own, 1), 2 + 1);
        own.meet(1, Some(9));
        assert_eq!(send(&mut own, 1), 0);
    }
}
