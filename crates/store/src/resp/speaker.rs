//! What is known of a connection: its transaction, what it watches and waits for, and which parts
//! of a long command have gone.

mod identity;

use super::admission::{Admission, Reservations, Ticket, Verdict, Write};
use super::figures::{info, store_of};
use super::{
    AGAIN, MAX_REQUEST, NEW, PART, SAYS, SEED, THREE, TOGETHER, UNTOUCHED, WAIT, WATCH_KEYS,
    put_bulk, put_request,
};
use crate::store::capacity::{is_reserved, parse_bytes, put_limit};
use crate::store::commands::{Command, CommandKind, Group, Growth, find, refusal};
use crate::store::forecast::{Basis, TOO_LARGE};
use crate::store::parts::{HEAD, part};
use heardof_log::{MAX_COMMAND, ReplicaHandle, Wait, Wake};
use std::time::Duration;

const OUT_OF_MEMORY: &str = "-OOM command not allowed when used memory > 'maxmemory'.";

/// A transaction without effect, which takes a place in the log.
const BARRIER: &[u8] = b"NT*1\r\n$4\r\nPING\r\n";
/// With so many bytes of answers that are sent at once, a connection has had its turn.
const MAX_SAID_BYTES: usize = 16 << 10;
/// What a `WATCH`, or a key for which a client waits, takes besides its bytes.
const ENTRY_BYTES: usize = 160;

/// What a connection has said so far.
#[derive(Clone, Default)]
pub struct Speaker {
    /// Requests since `MULTI`.
    together: Option<Together>,
    /// It has said the password.
    pub(super) known: bool,
    /// How many bytes it has sent without the password.
    pub(super) unauthenticated: usize,
    /// It speaks version 3.
    three: bool,
    watched: Vec<Watched>,
    watched_bytes: usize,
    /// How often it has asked, and was answered.
    asked: u64,
    answered: u64,
    /// How many commands are not answered.
    open: usize,
    /// What comes next has to wait until all are.
    holds: bool,
    /// What its last command is for, if that is no request of the client. Nothing follows it.
    errand: Option<Errand>,
    /// Its last command was a barrier, which is answered.
    is_current: bool,
    /// How many bytes were sent at once in this turn.
    said: usize,
    /// It has sent a [marked](NEW) command.
    has_marked: bool,
    name: Vec<u8>,
    /// A long request that has not come completely.
    pub(super) gathered: Option<super::Gathered>,
    /// One that has, and waits for its turn.
    pub(super) whole: Option<Vec<u8>>,
    /// A long command that has not gone completely.
    parts: Option<Parts>,
    waits: Option<Waits>,
}

/// Omits the requests, which may have the password.
impl std::fmt::Debug for Speaker {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Speaker").field("open", &self.open).finish_non_exhaustive()
    }
}

#[derive(Clone, Copy)]
enum Errand {
    /// See [`admission`](super::admission).
    Barrier(Ticket),
    Setting,
}

/// What lasts while a connection is read once.
pub(super) struct Turn {
    /// How many more requests it may submit.
    pub(super) room: usize,
    admission: Admission,
    is_current: bool,
}

/// What has become of a request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Done,
    /// It is to be offered again.
    Later,
}

/// Keys that it watches.
#[derive(Clone, Debug)]
struct Watched {
    /// The number of the question for their digest, and the answer.
    question: u64,
    digest: Option<[u8; 8]>,
    keys: Vec<u8>,
}

/// What a transaction is made of so far.
#[derive(Clone, Debug, Default)]
struct Together {
    requests: Vec<u8>,
    /// One of them was none.
    spoilt: bool,
    /// One of them needs random numbers.
    random: bool,
    /// The greatest of its writes.
    growth: Growth,
}

#[derive(Clone, Debug)]
struct Parts {
    number: u64,
    command: Vec<u8>,
    from: usize,
}

/// A command that waits until there is something to take.
#[derive(Clone, Debug)]
struct Waits {
    command: Vec<u8>,
    keys: Vec<Vec<u8>>,
    time: Option<Duration>,
    /// It has been tried, and there was nothing.
    in_vain: bool,
}

impl Waits {
    fn new(name: &str, words: &[&[u8]], request: &[u8]) -> Option<Waits> {
        let (keys, time) = match (name, words) {
            ("BLMPOP" | "BZMPOP", [_, time, number, rest @ ..]) => {
                (rest.get(..std::str::from_utf8(number).ok()?.parse().ok()?)?, time)
            }
            ("BRPOPLPUSH" | "BLMOVE", [_, _, .., time]) => (&words[1..2], time),
            (_, [_, keys @ .., time]) => (keys, time),
            _ => return None,
        };
        let time = std::str::from_utf8(time)
            .ok()?
            .parse()
            .ok()
            .and_then(|time| Duration::try_from_secs_f64(time).ok())?;
        let keys = keys.iter().map(|key| key.to_vec()).collect();
        Some(Waits {
            command: request.to_vec(),
            keys,
            time: Some(time).filter(|time| !time.is_zero()),
            in_vain: false,
        })
    }
}

impl Speaker {
    /// Has a command executed, in parts if it is too long for one.
    #[inline]
    fn submit(&mut self, command: &[u8], replica: &mut dyn ReplicaHandle) {
        if command.len() > MAX_COMMAND {
            self.parts =
                Some(Parts { number: replica.random(), command: command.to_vec(), from: 0 });
            return self.send_parts(replica);
        }
        self.open += 1;
        replica.submit(command);
    }

    /// As many parts as there is room for.
    fn send_parts(&mut self, replica: &mut dyn ReplicaHandle) {
        while let Some(parts) = &mut self.parts
            && replica.room() > 0
        {
            let mut command = vec![PART];
            parts.from = part(
                parts.number,
                &parts.command,
                parts.from,
                MAX_COMMAND - HEAD - 1,
                &mut command,
            );
            if parts.from == parts.command.len() {
                self.parts = None;
            }
            self.open += 1;
            replica.submit(&command);
        }
    }

    pub(super) fn has_parts(&self) -> bool {
        self.parts.is_some()
    }

    /// Whether no request is taken now.
    pub(super) fn is_busy(&mut self, replica: &mut dyn ReplicaHandle) -> bool {
        self.holds = false;
        self.send_parts(replica);
        self.has_parts() || self.waits.is_some() || self.errand.is_some()
    }

    pub(super) fn begin_turn(&mut self, room: usize) -> Turn {
        self.said = 0;
        let is_current = room > 0 && std::mem::take(&mut self.is_current);
        Turn { room, admission: Admission::default(), is_current }
    }

    pub(super) fn is_answered(&self) -> bool {
        self.open == 0
    }

    pub(super) fn has_said_enough(&self) -> bool {
        self.said > MAX_SAID_BYTES
    }

    pub(super) fn authenticate(&mut self, is_right: bool) {
        self.known = is_right;
        if is_right {
            self.unauthenticated = 0;
        }
    }

    /// The memory that its requests take until they are submitted.
    pub(super) fn buffered_bytes(&self) -> usize {
        let waits = |it: &Waits| 4 * it.command.len() + ENTRY_BYTES * it.keys.len();
        self.gathered.as_ref().map_or(0, super::Gathered::len)
            + self.whole.as_ref().map_or(0, Vec::len)
            + self.together.as_ref().map_or(0, |together| together.requests.len())
            + self.parts.as_ref().map_or(0, |parts| parts.command.len())
            + self.waits.as_ref().map_or(0, waits)
            + self.watched_bytes
    }

    /// Holds back or refuses a write for which the memory may not suffice. `None`: the request is to
    /// be executed. It is the first `length` bytes of the pipeline.
    #[inline]
    pub(super) fn check_memory(
        &mut self,
        words: &[&[u8]],
        (pipeline, length): (&[u8], usize),
        turn: &mut Turn,
        reservations: &mut Reservations,
        replica: &mut dyn ReplicaHandle,
    ) -> Option<Step> {
        let name = words.first()?;
        let is = |other: &str| name.eq_ignore_ascii_case(other.as_bytes());
        let (write, growth) = match &self.together {
            Some(together) if is("EXEC") && words.len() == 1 && !together.spoilt => {
                (Write::Transaction(&together.requests), together.growth)
            }
            Some(_) => return None,
            // What is asked most often is not looked for.
            None if is("GET") => return None,
            None if is("SET") && words.len() > 2 || is("INCR") && words.len() == 2 => {
                if turn.admission.admits_at_once(length) {
                    return None;
                }
                (Write::Request { length, pipeline }, Growth::Request)
            }
            None => {
                let command = find(name).filter(|it| it.takes(words.len()) && !it.is_read())?;
                (Write::Request { length, pipeline }, command.growth)
            }
        };
        if growth == Growth::None {
            return None;
        }

        let store = store_of(replica)?;
        let basis = match self.open {
            0 if turn.is_current => Basis::Current,
            0 => Basis::Applied,
            _ => Basis::Unknown,
        };
        let room = turn.room;
        let error = match turn.admission.decide((store, basis), reservations, (write, growth), room)
        {
            Verdict::Admit => return None,
            _ if store.is_renewal(words) => return None,
            Verdict::Wait => {
                self.errand = Some(Errand::Barrier(reservations.ticket()));
                self.submit(BARRIER, replica);
                return Some(Step::Later);
            }
            Verdict::OutOfMemory => OUT_OF_MEMORY,
            Verdict::TooLarge => TOO_LARGE.trim_end(),
        };

        if self.together.is_some() {
            self.end_transaction();
            let why = &error[1..];
            self.says(replica, &format!("-EXECABORT Transaction discarded because of: {why}"));
        } else {
            self.says(replica, error);
        }
        Some(Step::Done)
    }

    fn end_transaction(&mut self) -> (Option<Together>, Vec<Watched>) {
        self.watched_bytes = 0;
        (self.together.take(), std::mem::take(&mut self.watched))
    }

    /// Whether a request has to wait; `None`: the connection ends.
    pub(super) fn has_to_wait(
        &mut self,
        words: &[&[u8]],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<bool> {
        let Some(word) = words.first() else { return Some(false) };
        let is = |name: &str| word.eq_ignore_ascii_case(name.as_bytes());
        if is("QUIT") && self.open == 0 {
            replica.say(b"+OK\r\n");
            return None;
        }
        self.holds =
            is("QUIT") || is("EXEC") && self.watched.iter().any(|watched| watched.digest.is_none());
        Some(self.holds)
    }

    /// An answer that needs no command, in its place among the others.
    pub(super) fn says(&mut self, replica: &mut dyn ReplicaHandle, answer: &str) {
        self.reply(replica, &[answer.as_bytes(), b"\r\n"].concat());
    }

    fn says_bytes(&mut self, replica: &mut dyn ReplicaHandle, bytes: &[u8]) {
        let mut answer = vec![];
        put_bulk(&mut answer, bytes);
        self.reply(replica, &answer);
    }

    fn reply(&mut self, replica: &mut dyn ReplicaHandle, answer: &[u8]) {
        if self.open == 0 {
            self.said += answer.len();
            replica.say(answer);
        } else {
            self.submit(&[&[SAYS], answer].concat(), replica);
        }
    }

    pub(super) fn request(
        &mut self,
        word: &[u8],
        words: &[&[u8]],
        request: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) {
        // What is asked most often is not looked for.
        let is = |name: &str| word.eq_ignore_ascii_case(name.as_bytes());
        let is_plain = self.together.is_none() && !self.three && request.first() == Some(&b'*');
        if is_plain && (is("GET") || (is("SET") || is("INCR")) && self.has_marked) {
            return self.submit(request, replica);
        }
        let Some(command) = find(word).filter(|command| command.takes(words.len())) else {
            if let Some(together) = &mut self.together {
                together.spoilt = true;
            }
            return self.says(replica, &refusal(words).unwrap_or_default());
        };
        if command.group == Group::Locks && words[1..].iter().any(|name| is_reserved(name)) {
            self.together.iter_mut().for_each(|together| together.spoilt = true);
            return self.says(replica, "-ERR this name is reserved; use CONFIG SET maxmemory");
        }
        if command.name == "INFO" {
            let text = info(replica);
            if self.open == 0
                && self.together.is_none()
                && let Some(keys) = store_of(replica).map(|store| store.keyspace_section())
            {
                return self.says_bytes(replica, (text + &keys).as_bytes());
            }

            // The store appends the section on keys, in the order of the commands.
            let words = [b"INFO", text.as_bytes()];
            return self.execute_or_queue(command, &words, b"", replica);
        }

        if let Some(bytes) = new_limit(words).filter(|_| self.together.is_none()) {
            let mut command = vec![NEW, TOGETHER];
            put_limit(&mut command, bytes);
            self.errand = Some(Errand::Setting);
            self.submit(&command, replica);
        } else if command.group == Group::Connection {
            self.of_connection(command.name, words, replica);
        } else {
            self.execute_or_queue(command, words, request, replica);
        }
    }

    /// `request` has the words as the client has sent them, and is empty if they are rewritten.
    fn execute_or_queue(
        &mut self,
        command: &Command,
        words: &[&[u8]],
        request: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) {
        let length = || request.len().max(words.iter().map(|word| word.len()).sum());
        match &mut self.together {
            None => self.execute(command, words, request, replica),
            Some(together) if together.requests.len() + length() + 16 > MAX_REQUEST => {
                together.spoilt = true;
                self.says(replica, &format!("-ERR a transaction may have {MAX_REQUEST} bytes"));
            }
            Some(together) => {
                put_request(&mut together.requests, words);
                together.random |= command.kind == CommandKind::Random;
                if !command.is_read() {
                    together.growth = together.growth.max(command.growth);
                }
                self.says(replica, "+QUEUED");
            }
        }
    }

    fn execute(
        &mut self,
        command: &Command,
        words: &[&[u8]],
        request: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) {
        // A replica of 0.1.7 restricts its clients to the commands of 0.1.0 while the log has
        // writes but no mark. So the first write of a connection is marked, whatever it is.
        let is_marked =
            command.kind.is_marked() || command.kind != CommandKind::Reads && !self.has_marked;
        if request.first() == Some(&b'*')
            && !self.three
            && !is_marked
            && command.kind != CommandKind::Random
        {
            return self.submit(request, replica);
        }
        let mut whole = self.head(command.kind == CommandKind::Random, is_marked, replica);
        put_request(&mut whole, words);
        if command.kind == CommandKind::Waits {
            self.waits = Waits::new(command.name, words, &whole);
        }
        self.submit(&whole, replica);
    }

    /// What comes before a command.
    fn head(&mut self, random: bool, is_marked: bool, replica: &mut dyn ReplicaHandle) -> Vec<u8> {
        let mut head = if self.three { vec![THREE] } else { vec![] };
        if random {
            head.push(SEED);
            head.extend_from_slice(&replica.random().max(1).to_le_bytes());
        }
        head.extend(is_marked.then_some(NEW));
        self.has_marked |= is_marked;
        head
    }

    fn of_connection(&mut self, name: &str, words: &[&[u8]], replica: &mut dyn ReplicaHandle) {
        match (name, self.together.is_some()) {
            ("MULTI", false) => {
                self.together = Some(Together::default());
                self.says(replica, "+OK");
            }
            ("MULTI", true) => self.says(replica, "-ERR MULTI calls can not be nested"),
            ("EXEC", false) => self.says(replica, "-ERR EXEC without MULTI"),
            ("EXEC", true) => self.exec(replica),
            ("DISCARD", false) => self.says(replica, "-ERR DISCARD without MULTI"),
            ("DISCARD", true) => {
                self.end_transaction();
                self.says(replica, "+OK");
            }
            ("WATCH", true) => self.says(replica, "-ERR WATCH inside MULTI is not allowed"),
            ("WATCH", false) => {
                let mut keys = vec![];
                put_request(&mut keys, &words[1..]);
                self.asked += 1;
                self.submit(&[&[WATCH_KEYS], &keys[..]].concat(), replica);
                self.watched_bytes += ENTRY_BYTES + keys.len();
                self.watched.push(Watched { question: self.asked, digest: None, keys });
            }
            ("UNWATCH", false) => {
                self.end_transaction();
                self.says(replica, "+OK");
            }
            ("RESET", _) => {
                self.end_transaction();
                (self.three, self.known) = (false, false);
                self.name.clear();
                self.says(replica, "+RESET");
            }
            ("UNWATCH", true) => {
                // It would come too late to change anything.
                let echo = find(b"ECHO").expect("it is a command");
                self.execute_or_queue(echo, &[b"ECHO", b"OK"], b"", replica);
            }
            (_, true) => {
                if let Some(together) = &mut self.together {
                    together.spoilt = true;
                }
                self.says(replica, &format!("-ERR {name} is not allowed in transactions"));
            }
            (_, false) => self.client(&words[1..], replica),
        }
    }

    /// Has what came since `MULTI` done.
    fn exec(&mut self, replica: &mut dyn ReplicaHandle) {
        let (together, watched) = self.end_transaction();
        let together = together.unwrap_or_default();
        if together.spoilt {
            return self
                .says(replica, "-EXECABORT Transaction discarded because of previous errors.");
        }
        let mut command = self.head(together.random, true, replica);
        command.push(TOGETHER);
        for Watched { digest, keys, .. } in &watched {
            command.push(UNTOUCHED);
            command.extend_from_slice(&digest.unwrap_or_default());
            command.extend_from_slice(keys);
        }
        command.extend_from_slice(&together.requests);
        self.submit(&command, replica);
    }

    #[inline]
    pub(super) fn answer(
        &mut self,
        answer: &[u8],
        out: &mut Vec<u8>,
        reservations: &mut Reservations,
    ) {
        self.open = self.open.saturating_sub(1);
        if self.open == 0
            && let Some(errand) = self.errand.take()
        {
            return match errand {
                Errand::Barrier(ticket) => {
                    reservations.settle(ticket);
                    self.is_current = true;
                }
                Errand::Setting => out.extend_from_slice(b"+OK\r\n"),
            };
        }
        match answer {
            [PART] => {}
            [WAIT] => {
                if let Some(waits) = &mut self.waits {
                    waits.in_vain = true;
                }
            }
            [WATCH_KEYS, digest @ ..] => {
                self.answered += 1;
                if let Ok(at) = self.watched.binary_search_by_key(&self.answered, |it| it.question)
                {
                    self.watched[at].digest = digest.try_into().ok();
                }
                out.extend_from_slice(b"+OK\r\n");
            }
            _ => {
                if self.open == 0 {
                    self.waits = None;
                }
                out.extend_from_slice(answer);
            }
        }
    }

    pub(super) fn waits(&self) -> Option<Wait<'_>> {
        match &self.waits {
            Some(waits) if waits.in_vain => Some(Wait {
                names: waits.keys.iter().map(Vec::as_slice).collect(),
                time: waits.time,
            }),
            _ => ((self.holds || self.errand.is_some()) && self.open > 0).then(Wait::default),
        }
    }

    pub(super) fn wake(&mut self, why: Wake, replica: &mut dyn ReplicaHandle) {
        let Some(waits) = self.waits.as_mut().filter(|waits| waits.in_vain) else { return };
        match why {
            Wake::Ready => {
                waits.in_vain = false;
                let command = [&[AGAIN], &waits.command[..]].concat();
                self.submit(&command, replica);
            }
            Wake::Over => {
                self.waits = None;
                replica.say(if self.three { b"_\r\n" } else { b"*-1\r\n" });
            }
            Wake::Refused => {
                self.waits = None;
                replica.say(b"-UNBLOCKED client unblocked via CLIENT UNBLOCK\r\n");
            }
        }
    }
}

/// The bytes of `CONFIG SET maxmemory`.
fn new_limit(words: &[&[u8]]) -> Option<usize> {
    let [command @ .., bytes] = words else { return None };
    let expected: [&[u8]; 3] = [b"CONFIG", b"SET", b"maxmemory"];
    let is_equal = |(word, expected): (&&[u8], &[u8])| word.eq_ignore_ascii_case(expected);
    (command.len() == 3 && command.iter().zip(expected).all(is_equal))
        .then(|| parse_bytes(bytes))?
}
