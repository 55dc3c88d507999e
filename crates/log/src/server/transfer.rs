//! Streams the state from one replica to another.
//!
//! ```text
//!   source    state ──► a thread writes parts ──► connection       as far as they were asked for, and a little ahead
//!   receiver  connection ──► a thread reads parts ──► state        it replaces the own one when all of it has come, with the right digest
//! ```
//!
//! The state is written, sent and read concurrently, so no replica holds all of its bytes. They are
//! those of [`Replica::snapshot`]. The state at the source is frozen: after a lost connection it is
//! written again, and sent from the receiver's position.

use crate::disk::StateCopy;
use crate::machine::programs::Bequest;
use crate::machine::{FaultCell, InnerMachine, SnapshotReader, SnapshotWriter};
use crate::message::Message;
use crate::platform::environment::{Environment, Job, Worker, lock};
use crate::replica::Replica;
use crate::snapshot::{PART, extend_checksum};
use heardof_net::ClientId;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, SyncSender, TryRecvError, channel, sync_channel};
use std::sync::{Mutex, PoisonError};

/// After so long without a part the same replica is called anew, and then another one, in
/// nanoseconds.
pub(super) const SILENT: u64 = 1_000_000_000;
/// A receiver that takes nothing for so long loses its frozen state, in nanoseconds.
pub(super) const STALL_TIMEOUT: u64 = 60_000_000_000;
/// About how many bytes of parts go from one thread to another at once.
const PIECE: usize = 512 << 10;
/// How many pieces are written ahead.
const AHEAD: usize = 8;
/// How many bytes may be on their way, from the connection to the thread that reads them.
const UNDER_WAY: u64 = 16 << 20;
/// A connection with so many bytes to be sent gets no more for now.
const MAX_UNSENT_BYTES: usize = 1 << 20;

/// Room for a piece: that of an earlier one, so that the system has no new memory to clear.
fn room(spare: &Receiver<Vec<u8>>) -> Vec<u8> {
    let mut piece = spare.try_recv().unwrap_or_default();
    piece.clear();
    piece
}

/// A frozen state that replicas may ask for.
#[derive(Clone)]
pub(crate) struct StateSource {
    /// The first slot that is not applied in it.
    pub slot: u64,
    /// No other frozen state has the same.
    pub id: u64,
    /// How many bytes come before the state of the machine.
    head: u64,
    state: SnapshotWriter,
    /// Why the state could not be written.
    pub fault: FaultCell,
}

impl StateSource {
    pub(crate) fn new<S: InnerMachine>(replica: &Replica<S>, id: u64) -> StateSource {
        let fault = FaultCell::default();
        StateSource {
            slot: replica.snapshot_slot(),
            id,
            head: replica.snapshot_head().len() as u64,
            state: replica.writer(&fault),
            fault,
        }
    }

    pub(crate) fn of_bequest(
        Bequest { slot, head, state, fault }: Bequest,
        id: u64,
    ) -> StateSource {
        let length = head.len() as u64;
        let state = Arc::new(move |take: &mut crate::TakePiece<'_>| take(&head) && state(take));
        StateSource { slot, id, head: length, state, fault }
    }

    /// For a backup, whose receiver needs no offer.
    pub(crate) fn of_writer(state: SnapshotWriter, fault: FaultCell, id: u64) -> StateSource {
        StateSource { slot: 0, id, head: 0, state, fault }
    }

    /// What a replica is told that asks for the log and needs this state.
    pub(crate) fn offer(&self) -> Vec<u8> {
        Message::OfferStream { slot: self.slot, id: self.id, head: self.head }.to_bytes()
    }

    /// Writes the messages with all parts from a place on. With each piece comes the place after
    /// it.
    fn write(&self, from: u64, pieces: &SyncSender<(u64, Vec<u8>)>, spare: &Receiver<Vec<u8>>) {
        let (mut place, mut digest, mut rest, mut out) = (0, 0, vec![], room(spare));
        let mut put = |part: &[u8], out: &mut Vec<u8>| {
            digest = extend_checksum(digest, part);
            if place >= from {
                Message::Part { id: self.id, place, bytes: part }.encode(out);
            }
            place += part.len() as u64;
            // Sending fails if the state is no longer needed.
            out.len() < PIECE || pieces.send((place, std::mem::replace(out, room(spare)))).is_ok()
        };
        let mut take = |mut bytes: &[u8]| {
            if !rest.is_empty() {
                let (first, more) = bytes.split_at(bytes.len().min(PART as usize - rest.len()));
                rest.extend_from_slice(first);
                bytes = more;
                if rest.len() == PART as usize {
                    if !put(&rest, &mut out) {
                        return false;
                    }
                    rest.clear();
                }
            }
            let (parts, last) = bytes.as_chunks::<{ PART as usize }>();
            rest.extend_from_slice(last);
            parts.iter().all(|part| put(part, &mut out))
        };
        if (self.state)(&mut take) && (rest.is_empty() || put(&rest, &mut out)) {
            Message::StreamEnd { id: self.id, length: place, digest }.encode(&mut out);
            // As above.
            let _ = pieces.send((u64::MAX, out));
        }
    }
}

/// A frozen state on its way to a replica.
pub(crate) struct StateSender {
    /// Which state.
    pub id: u64,
    /// The connection that requested it.
    pub to: ClientId,
    /// What it has asked for ends here, and what it was sent.
    asked: u64,
    pub sent: u64,
    pieces: Mutex<Receiver<(u64, Vec<u8>)>>,
    /// Pieces that were sent, to be used again.
    spare: Sender<Vec<u8>>,
    /// The writer has stopped before the end.
    pub has_failed: bool,
}

impl StateSender {
    pub(crate) fn new(
        env: &Environment,
        source: &StateSource,
        to: ClientId,
        range: &Range<u64>,
    ) -> StateSender {
        let (sender, pieces) = sync_channel(env.system.queue_length(AHEAD));
        let (spare, spares) = channel();
        let (source, id, from) = (source.clone(), source.id, range.start);
        env.spawn(move || source.write(from, &sender, &spares));
        StateSender {
            id,
            to,
            asked: range.end,
            sent: from,
            pieces: pieces.into(),
            spare,
            has_failed: false,
        }
    }

    /// The receiver asks for more. False: not for what follows.
    pub(crate) fn goes_on(&mut self, range: &Range<u64>) -> bool {
        let goes_on = range.start == self.asked;
        self.asked = if goes_on { range.end } else { self.asked };
        goes_on
    }

    /// Appends what is written and was asked for. Whether that was anything.
    pub(crate) fn put(&mut self, out: &mut Vec<u8>) -> bool {
        let before = out.len();
        while self.waits() && out.len() < MAX_UNSENT_BYTES {
            let next = unlocked(&mut self.pieces).try_recv();
            self.has_failed = next == Err(TryRecvError::Disconnected);
            let Ok((place, piece)) = next else { break };
            assert!(place > self.sent, "the pieces of a state are sent in order");
            out.extend_from_slice(&piece);
            self.sent = place;
            // The writer needs no buffer once it has finished.
            let _ = self.spare.send(piece);
        }
        out.len() > before
    }

    pub(crate) fn has_sent_all(&self) -> bool {
        self.sent == u64::MAX
    }

    /// Says that the next part is being written, which may take long: an empty one.
    pub(crate) fn is_there(&self, out: &mut Vec<u8>) {
        Message::Part { id: self.id, place: self.sent, bytes: &[] }.encode(out);
    }

    /// Whether something was asked for and not sent.
    pub(crate) fn waits(&self) -> bool {
        self.sent < self.asked
    }
}

/// What a background thread has read of a state.
pub(crate) struct Received {
    /// What came before the state of the machine.
    pub head: Vec<u8>,
    pub reader: Box<dyn SnapshotReader>,
    /// The reader has taken everything. If not, the digest shows whether the transfer or the state
    /// machine is at fault.
    pub is_readable: bool,
    /// The same bytes on the disk, if they are wanted there and have found room.
    pub copy: Option<StateCopy>,
    digest: u64,
}

/// How far a [`StateReceiver`] has come.
enum Stage {
    Receiving(Box<dyn Worker>),
    /// All parts have come, with this digest. The job finishes when they are read.
    Reading(Job<()>, u64),
    /// Only while the stage is being replaced.
    Ended,
}

/// A state on its way from another replica.
pub(crate) struct StateReceiver {
    /// As in its [source](StateSource).
    pub slot: u64,
    pub id: u64,
    /// How many bytes have come, how many of them are read, and where it ends what was asked for.
    came: u64,
    read: Arc<AtomicU64>,
    asked: u64,
    piece: Vec<u8>,
    /// How many bytes come before the state of the machine.
    head: u64,
    stage: Stage,
    received: Arc<Mutex<Option<Received>>>,
    /// Why this replica cannot store the state.
    pub fault: FaultCell,
    /// Pieces that are read, to be used again.
    spare: (Sender<Vec<u8>>, Mutex<Receiver<Vec<u8>>>),
}

impl Received {
    fn put(&mut self, piece: &[u8], head: u64) {
        self.digest = piece.chunks(PART as usize).fold(self.digest, extend_checksum);
        let (first, more) =
            piece.split_at((head - self.head.len() as u64).min(piece.len() as u64) as usize);
        self.head.extend_from_slice(first);
        self.is_readable = self.is_readable
            && catch_unwind(AssertUnwindSafe(|| self.reader.put(more))).unwrap_or(false);
    }
}

impl StateReceiver {
    /// `head`: how many bytes come before the state of the machine.
    pub(crate) fn new(
        env: &Environment,
        slot: u64,
        id: u64,
        head: u64,
        reader: Box<dyn SnapshotReader>,
    ) -> StateReceiver {
        let (spares, spare) = channel();
        let received = Arc::new(Mutex::new(Some(Received {
            head: vec![],
            reader,
            is_readable: true,
            copy: None,
            digest: 0,
        })));
        let (read, stage) = (Arc::default(), Stage::Receiving(env.system.worker()));
        StateReceiver {
            slot,
            id,
            came: 0,
            read,
            asked: 0,
            piece: vec![],
            head,
            stage,
            received,
            fault: FaultCell::default(),
            spare: (spares, spare.into()),
        }
    }

    pub(crate) fn store_in(&self, copy: Option<StateCopy>) {
        if let Some(received) = &mut *lock(&self.received) {
            received.copy = copy;
        }
    }

    /// The next range to ask for, if there is room for it.
    pub(crate) fn wants(&mut self) -> Option<Range<u64>> {
        let read = self.read.load(Ordering::Relaxed);
        assert!(read <= self.came, "only bytes that have arrived are read");
        let to = read + UNDER_WAY;
        let is_wanted = !self.has_all() && to >= self.asked + UNDER_WAY / 4;
        is_wanted.then(|| std::mem::replace(&mut self.asked, to)..to)
    }

    /// What was asked for and has not come is lost, and to be asked for again.
    pub(crate) fn ask_again(&mut self) {
        self.asked = self.came;
    }

    /// A part has come. Whether it was the next one.
    pub(crate) fn put(&mut self, id: u64, place: u64, part: &[u8]) -> bool {
        let is_next = (id, place) == (self.id, self.came) && !self.has_all();
        if is_next {
            self.came += part.len() as u64;
            self.piece.extend_from_slice(part);
            if self.piece.len() >= PIECE {
                self.pass_on(false);
            }
        }
        is_next
    }

    fn pass_on(&mut self, is_last: bool) {
        let Stage::Receiving(worker) = &self.stage else { return };
        let piece = std::mem::replace(&mut self.piece, room(unlocked(&mut self.spare.1)));
        let (received, read, spares, head) =
            (self.received.clone(), self.read.clone(), self.spare.0.clone(), self.head);
        let fault = self.fault.clone();
        worker.submit(Box::new(move || {
            if let Some(received) = &mut *lock(&received) {
                received.put(&piece, head);
                received.copy.take_if(|copy| copy.put(&piece, is_last).is_err());
                if let Some(why) = received.reader.storage_failure(is_last) {
                    fault.set(why);
                }
            }
            read.fetch_add(piece.len() as u64, Ordering::Relaxed);
            // An error: the transfer was given up.
            let _ = spares.send(piece);
        }));
    }

    /// So many bytes were all, with this digest.
    pub(crate) fn ends(&mut self, id: u64, length: u64, digest: u64) {
        if (id, length) == (self.id, self.came) && !self.has_all() {
            self.pass_on(true);
            if let Stage::Receiving(worker) = std::mem::replace(&mut self.stage, Stage::Ended) {
                self.stage = Stage::Reading(Job::on(worker, || ()), digest);
            }
        }
    }

    pub(crate) fn received_bytes(&self) -> u64 {
        self.came
    }

    /// Whether nothing more comes.
    pub(crate) fn has_all(&self) -> bool {
        !matches!(self.stage, Stage::Receiving(_))
    }

    /// Whether something was asked for and has not come.
    pub(crate) fn waits(&self) -> bool {
        self.came < self.asked && !self.has_all()
    }

    /// Whether everything is read.
    pub(crate) fn is_over(&self) -> bool {
        matches!(&self.stage, Stage::Reading(job, _) if job.is_finished())
    }

    /// What was read; `None` if it differs from what was sent.
    pub(crate) fn into_state(self) -> Option<Received> {
        let Stage::Reading(job, digest) = self.stage else { return None };
        assert!(self.piece.is_empty(), "the reader has got every part");
        job.join().ok()?;
        lock(&self.received).take().filter(|received| received.digest == digest)
    }
}

/// Receivers are in a mutex only so that a `Server` is `Sync`.
fn unlocked<T>(receiver: &mut Mutex<T>) -> &T {
    receiver.get_mut().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::{Batch, put_command};
    use crate::machine::Plain;
    use crate::message::{Envelope, Side};
    use heardof_core::Pid;

    /// A replica that has applied so many slots, with a command each.
    fn replica<S: InnerMachine + Default>(
        slots: u64,
        command: impl Fn(u64) -> Vec<u8>,
    ) -> Replica<S> {
        let mut replica = Replica::new(Pid::new(0), 3, 1, S::default());
        for slot in 0..slots {
            let mut records = vec![];
            put_command(&mut records, slot as u32 % 50, 1 + slot as u32 / 50, &command(slot));
            replica.learn(slot, Batch::new(7, slot, None, 1000, &records));
        }
        replica
    }

    /// What comes of the state of a replica at another one, if the connection ends after each so
    /// many messages, and one byte of that part is changed.
    fn arrives<S: InnerMachine + Default>(
        replica: &Replica<S>,
        breaks: usize,
        changed: Option<usize>,
    ) -> Option<Replica<S>> {
        let source = StateSource::new(replica, 17);
        let offer = source.offer();
        let word = |bytes: &[u8], k: usize| {
            u64::from_le_bytes(bytes[8 * k..8 * k + 8].try_into().expect("eight bytes"))
        };
        assert_eq!((word(&offer[5..], 0), word(&offer[5..], 1)), (replica.applied(), 17));
        let mut receiver = StateReceiver::new(
            &Environment::os(),
            source.slot,
            17,
            word(&offer[5..], 2),
            S::default().snapshot_reader(),
        );
        let (mut count, mut sender) = (0, None);
        while !receiver.has_all() {
            if let Some(range) = receiver.wants() {
                let goes_on =
                    sender.as_mut().is_some_and(|sender: &mut StateSender| sender.goes_on(&range));
                sender = if goes_on {
                    sender
                } else {
                    Some(StateSender::new(&Environment::os(), &source, 5, &range))
                };
            }
            let mut out = vec![];
            sender.as_mut().expect("it was asked").put(&mut out);
            let mut rest = &mut out[..];
            while let Some((length, more)) = rest.split_first_chunk_mut::<4>() {
                let (message, more) = more.split_at_mut(u32::from_le_bytes(*length) as usize);
                (rest, count) = (more, count + 1);
                let (id, place) = (word(&message[1..], 0), word(&message[1..], 1));
                let decoded = Envelope::new(message).and_then(|it| it.decode(Side::Callee));
                if let Some(Message::StreamEnd { id, length, digest }) = decoded {
                    receiver.ends(id, length, digest);
                    continue;
                }
                if changed == Some(count) {
                    message[message.len() / 2] ^= 1;
                }
                assert!(!receiver.put(id + 1, place, &message[17..]), "a part of another state");
                assert!(receiver.put(id, place, &message[17..]), "the next part");
                assert!(!receiver.put(id, place, &message[17..]), "it has come before");
                assert!(
                    receiver.put(id, place + message.len() as u64 - 17, &[]),
                    "the source is there"
                );
                if count % breaks == 0 {
                    // The rest is lost.
                    sender = None;
                    receiver.ask_again();
                    break;
                }
            }
        }
        let Received { head, reader, is_readable, .. } = receiver.into_state()?;
        let mut other = Replica::new(Pid::new(1), 3, 2, S::default());
        other.adopt(&head, reader, is_readable).map(|_| other)
    }

    #[test]
    fn a_state_arrives_whole_while_it_is_written() {
        let plain: Replica<Plain> = replica(300, |slot| vec![slot as u8; 20_000]);
        let mut whole = Replica::new(Pid::new(1), 3, 2, Plain::default());
        whole.restore(&plain.snapshot()).expect("a snapshot");
        for breaks in [usize::MAX, 100, 7] {
            let arrived = arrives(&plain, breaks, None).expect("a state");
            assert!(
                arrived.machine() == plain.machine() && arrived.applied() == 300,
                "the connection ends after {breaks} parts"
            );
            assert!(arrived.snapshot() == whole.snapshot(), "with the sessions");
        }
        let empty = arrives(&replica::<Plain>(1, |_| vec![]), 1, None).expect("a state");
        assert_eq!((empty.applied(), empty.machine().0.len()), (1, 0));
    }

    #[test]
    fn a_state_with_a_changed_byte_is_refused() {
        let plain: Replica<Plain> = replica(300, |slot| vec![slot as u8; 20_000]);
        for changed in [1, 2, 50, 97] {
            assert!(arrives(&plain, usize::MAX, Some(changed)).is_none(), "part {changed}");
        }
    }
}
