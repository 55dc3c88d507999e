//! A key-value store that speaks as Redis does: strings, counters, bits, hashes, lists, sets,
//! sorted sets, and locks.
//!
//! Its state depends on its commands alone, and on the clock of the log, by which keys expire.
//! Random numbers come with the command that needs them.

mod bits;
pub(crate) mod capacity;
mod combine;
pub(crate) mod commands;
mod common;
mod dump;
mod footprint;
pub(crate) mod forecast;
mod hashes;
mod hazard;
mod keys;
mod keyspace;
mod list;
mod lists;
mod locks;
mod numbers;
pub(crate) mod parts;
mod pattern;
mod ranges;
mod ranked;
mod reply;
mod scan;
mod server;
mod sets;
mod snapshot;
mod sorted;
mod sorting;
mod strings;
mod table;
mod watched;

use crate::encoding::{
    AGAIN, NEW, PART, Parsed, SAYS, SEED, THREE, TOGETHER, UNCHANGED, UNTOUCHED, WAIT, WATCH,
    WATCH_KEYS, parse,
};
use commands::{CommandKind, Group, Growth, find, refusal};
use forecast::{Basis, Forecast, MAX_NEED, TOO_LARGE};
use heardof_log::{Frozen, FrozenDigest, SnapshotReader, SnapshotWriter, StateMachine};
use keyspace::Keyspace;
use list::List;
use locks::Locks;
use numbers::{integer, is};
use parts::Parts;
use reply::{Executed, MAX_REPLY_BYTES, Reply};
use sorted::Sorted;
use std::any::Any;
use std::sync::Arc;
use table::Table;
use watched::Watched;

type Bytes = Vec<u8>;

/// What a key holds.
#[derive(Clone, PartialEq, Debug)]
enum Held {
    Text(Bytes),
    Hash(Table<Bytes>),
    List(List),
    Set(Table<()>),
    Sorted(Box<Sorted>),
}

/// The store.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Store {
    keys: Keyspace,
    locks: Locks,
    watched: Watched,
    parts: Parts,
    /// The log has had a [marked](NEW) command. Snapshots record that, because a replica of 0.1.7
    /// otherwise restricts its clients to the commands of 0.1.0.
    is_marked: bool,
    /// What the clock of the log shows.
    now: u64,
    /// How far that is ahead of the wall clocks. Clients give and get absolute times by those.
    clock_offset: i64,
    /// Keys that got a list or a sorted set since the last check for blocked clients, if any are
    /// blocked. Not part of the replicated state.
    appeared: Appeared,
}

// No score of a sorted set is NaN.
impl Eq for Store {}

/// Keys at which something to take has appeared. All are equal: they say nothing of the state.
#[derive(Clone, Debug, Default)]
struct Appeared(Option<Vec<Bytes>>);

impl PartialEq for Appeared {
    fn eq(&self, _: &Appeared) -> bool {
        true
    }
}

/// An answer, or what is wrong; `@` in it stands for the name of the command.
type Answer = Result<(), &'static str>;

const WRONG_TYPE: &str = "-WRONGTYPE Operation against a key holding the wrong kind of value\r\n";
const NOT_A_NUMBER: &str = "-ERR value is not an integer or out of range\r\n";
const NOT_DECIMAL: &str = "-ERR value is not a valid float\r\n";
const SYNTAX: &str = "-ERR syntax error\r\n";
const WORDS: &str = "-ERR wrong number of arguments for '@' command\r\n";
const NO_TIME: &str = "-ERR invalid expire time in '@' command\r\n";
const TOO_LONG: &str = "-ERR string exceeds maximum allowed size (proto-max-bulk-len)\r\n";

/// How long a text may become: a snapshot with a longer one could not be read.
const LONGEST: usize = 512 << 20;

/// How many expired keys, and how many ended leases or locks, a turn of the replica frees.
const RECLAIMED_PER_TURN: usize = 1024;
/// The same for a tick of the log's clock. A replay has no turns.
const RECLAIMED_PER_TICK: usize = 64;

/// The collection of a key, new if there is none; an error if it holds another type. Call
/// [`Watched::forget`] after changing it.
macro_rules! held {
    ($store:expr, $key:expr, $kind:ident) => {{
        match $store.keys.get($key).map(|held| &**held) {
            None => $store.insert($key, crate::store::Held::$kind(Default::default())),
            Some(crate::store::Held::$kind(_)) => {}
            Some(_) => return Err(crate::store::WRONG_TYPE),
        }
        let edit = $store.keys.edit($key, |held| match held {
            crate::store::Held::$kind(held) => Some(held),
            _ => None,
        });
        edit.ok_or(crate::store::WRONG_TYPE)?
    }};
}

/// The same, if there is one.
macro_rules! look {
    ($store:expr, $key:expr, $kind:ident) => {
        match $store.keys.get($key).map(|held| &**held) {
            None => None,
            Some(crate::store::Held::$kind(held)) => Some(held),
            Some(_) => return Err(crate::store::WRONG_TYPE),
        }
    };
}

use {held, look};

impl Store {
    /// Executes one request.
    fn request(&mut self, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        // What is asked most often is not looked for.
        match words {
            [name, key] if is(name, "GET") => {
                out.maybe(look!(self, *key, Text));
                return Ok(());
            }
            [name, key, value] if is(name, "SET") => {
                self.keys.persist(key);
                self.put(key, value);
                out.ok();
                return Ok(());
            }
            [name, key] if is(name, "INCR") => return self.add(key, 1, out),
            _ => {}
        }
        let Some((name, arguments)) = words.split_first() else { return Err(SYNTAX) };
        let Some(command) = find(name).filter(|command| command.takes(words.len())) else {
            out.line(&refusal(words).unwrap_or_default());
            return Ok(());
        };
        let name = command.name;
        if !out.new && matches!(command.kind, CommandKind::New | CommandKind::Waits) {
            out.line("-ERR unknown command");
            return Ok(());
        }
        // A read whose reply is discarded has no effect, except on the random numbers of the rest
        // of its transaction.
        let draws_numbers = command.kind == CommandKind::Random && out.together;
        if out.is_too_long() && command.is_read() && !draws_numbers {
            return Ok(());
        }
        // A read changes nothing, so it may fail here. A write is refused before it enters the log.
        if command.growth == Growth::Sources
            && command.is_read()
            && Forecast::new(self, Basis::Current).derive(name, arguments) > MAX_NEED
        {
            return Err(TOO_LARGE);
        }
        match command.group {
            Group::Strings => self.of_strings(name, arguments, out),
            Group::Bits => self.of_bits(name, arguments, out),
            Group::Keys => self.of_keys(name, arguments, out),
            Group::Hashes => self.of_hashes(name, arguments, out),
            Group::Lists => self.of_lists(name, arguments, out),
            Group::Sets => self.of_sets(name, arguments, out),
            Group::Sorted => self.of_sorted(name, arguments, out),
            Group::Locks => self.locks.request(name, arguments, out),
            Group::Server | Group::Connection => server::request(self, name, arguments, out),
        }
    }

    /// The replicated state of now. A copy costs nothing.
    fn frozen(&self) -> Store {
        Store {
            keys: self.keys.frozen(),
            locks: self.locks.frozen(),
            watched: self.watched.clone(),
            parts: self.parts.clone(),
            is_marked: self.is_marked,
            ..Store::default()
        }
    }

    /// Puts a text at a key, whatever was there.
    #[inline]
    fn put(&mut self, key: &[u8], value: &[u8]) {
        self.watched.forget(key);
        self.keys.put(key, value);
    }

    /// Puts anything at a key, whatever was there.
    fn insert(&mut self, key: &[u8], held: impl Into<Arc<Held>>) {
        let held = held.into();
        if let (Some(appeared), Held::List(_) | Held::Sorted(_)) = (&mut self.appeared.0, &*held) {
            appeared.push(key.to_vec());
        }
        self.keys.insert(key, held);
    }

    /// A collection without elements is none.
    fn drop_empty(&mut self, key: &[u8]) {
        if self.keys.get(key).is_some_and(|held| held.is_empty()) {
            self.remove(key);
        }
    }

    /// The first of these keys that holds the right type. A retry after blocking skips keys of
    /// other types instead of failing.
    fn first_with<'a>(
        &self,
        keys: &[&'a [u8]],
        fits: fn(&Held) -> bool,
        again: bool,
    ) -> Result<Option<&'a [u8]>, &'static str> {
        for key in keys {
            match self.keys.get(key) {
                Some(held) if fits(held) => return Ok(Some(key)),
                Some(_) if !again => return Err(WRONG_TYPE),
                _ => {}
            }
        }
        Ok(None)
    }

    /// One request of a command, and how long it is.
    fn answer(&mut self, request: &[u8], out: &mut Reply<'_>) -> usize {
        let Parsed::Request(words, length) = parse(request) else {
            out.raw(SYNTAX.as_bytes());
            return request.len();
        };
        let before = out.position();
        if let Err(why) = self.request(&words, out) {
            out.rewind(before);
            if why.contains("'@'") {
                let name = String::from_utf8_lossy(words[0]).to_lowercase();
                out.raw(why.replace('@', &name).as_bytes());
            } else {
                out.raw(why.as_bytes());
            }
        }
        length
    }

    /// Requests that are one command: nothing happens between them, or they do not happen, because
    /// what they depend on has changed.
    fn together(&mut self, mut requests: &[u8], out: &mut Reply<'_>) {
        while let Some((mark @ (&UNCHANGED | &UNTOUCHED), rest)) = requests.split_first() {
            let Some((digest, keys)) = rest.split_first_chunk::<8>() else {
                return out.line("-ERR syntax error");
            };
            let Parsed::Request(words, length) = parse(keys) else {
                return out.line("-ERR syntax error");
            };
            let now = if *mark == UNCHANGED {
                Some(self.digest_keys(&words))
            } else {
                self.watched.digest(&words)
            };
            if now != Some(u64::from_le_bytes(*digest)) {
                return out.no_list();
            }
            requests = &keys[length..];
        }
        (out.together, out.again) = (true, false);
        let mut count = 0;
        while !requests.is_empty() {
            let length = self.answer(requests, out);
            (requests, count) = (&requests[length..], count + 1);
        }
        out.wrap_in_list(count);
    }

    /// Executes a whole command. A reply of more than `limit` bytes is replaced by an error; the
    /// effect on the state is the same.
    fn execute(&mut self, command: &[u8], answer: &mut Vec<u8>, limit: usize) {
        let mut out = Reply::with_limit(answer, limit);
        self.dispatch(command, &mut out);
        let is_transaction = out.together;
        out.finish(|| match is_transaction {
            true => Executed::Transaction,
            false if self.is_read(command) => Executed::Read,
            false => Executed::Write,
        });
    }

    /// Reads the marks at the start of a command, and executes the requests that follow them.
    fn dispatch(&mut self, mut command: &[u8], out: &mut Reply<'_>) {
        out.new = false;
        loop {
            match command.split_first() {
                Some((&NEW, rest)) => (out.new, self.is_marked, command) = (true, true, rest),
                Some((&THREE, rest)) => (out.three, command) = (true, rest),
                Some((&AGAIN, rest)) => (out.again, command) = (true, rest),
                Some((&SEED, rest)) => {
                    let Some((seed, rest)) = rest.split_first_chunk() else {
                        return out.line("-ERR syntax error");
                    };
                    (out.seed, command) = (u64::from_le_bytes(*seed), rest);
                }
                Some((&SAYS, says)) => return out.raw(says),
                Some((mark @ (&WATCH | &WATCH_KEYS), keys)) => {
                    let words =
                        if let Parsed::Request(words, _) = parse(keys) { words } else { vec![] };
                    let digest = if *mark == WATCH {
                        self.digest_keys(&words)
                    } else {
                        self.watched.watch(self.now, &words, &self.keys)
                    };
                    out.raw(&[*mark]);
                    return out.raw(&digest.to_le_bytes());
                }
                Some((&TOGETHER, requests)) => return self.together(requests, out),
                _ => {
                    self.answer(command, out);
                    if out.written() == [WAIT] {
                        // What appears from now on is not to be missed.
                        self.appeared.0.get_or_insert_default();
                    }
                    return;
                }
            }
        }
    }
}

impl StateMachine for Store {
    fn is_read(&self, command: &[u8]) -> bool {
        let mut command = command;
        loop {
            command = match command.split_first() {
                Some((&THREE | &NEW, rest)) => rest,
                Some((&SEED, rest)) => rest.get(8..).unwrap_or_default(),
                _ => break,
            };
        }
        if command.first() != Some(&b'*') {
            return command.first() == Some(&SAYS);
        }
        // `*2\r\n$3\r\nGET\r\n..`
        let name =
            command.split(|byte| *byte == b'\n').nth(2).and_then(|line| line.strip_suffix(b"\r"));
        name.is_some_and(|name| {
            !is(name, "SET") && !is(name, "INCR") && find(name).is_some_and(|it| it.is_read())
        })
    }

    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        let Some((&PART, part)) = command.split_first() else {
            return self.execute(command, answer, MAX_REPLY_BYTES);
        };
        match self.parts.put(self.now, part) {
            Ok(None) => answer.push(PART),
            Ok(Some(whole)) => self.execute(&whole, answer, MAX_REPLY_BYTES),
            Err(why) => answer.extend_from_slice(why.as_bytes()),
        }
    }

    fn apply_unanswered(&mut self, command: &[u8], scratch: &mut Vec<u8>) {
        let mut out = Reply::discarded(scratch);
        match command.split_first() {
            Some((&PART, part)) => {
                let whole = self.parts.put(self.now, part).unwrap_or_default();
                whole.inspect(|whole| self.dispatch(whole, &mut out));
            }
            _ => self.dispatch(command, &mut out),
        }
    }

    fn reclaim(&mut self) -> bool {
        self.keys.reclaim(RECLAIMED_PER_TURN);
        self.locks.reclaim(RECLAIMED_PER_TURN);
        self.is_reclaiming()
    }

    fn view(&self) -> Option<&dyn Any> {
        Some(self)
    }

    #[inline]
    fn allows_skips(&self) -> bool {
        true
    }

    #[inline]
    fn is_hazardous(&self, command: &[u8]) -> bool {
        // `SET` and `GET` end at the first condition.
        !matches!(command, [b'*', _, _, _, b'$', b'3', b'\r', ..]) && self.exceeds_need(command)
    }

    fn describe(&self, command: &[u8]) -> String {
        self.summary(command)
    }

    fn begin_history(&mut self, now: u64) {
        self.locks.skip_lost_numbers(now);
    }

    fn time(&mut self, now: u64) {
        self.now = now;
        self.keys.time(now);
        self.keys.reclaim(RECLAIMED_PER_TICK);
        self.locks.time(now);
        self.locks.reclaim(RECLAIMED_PER_TICK);
        self.watched.time(now);
        self.parts.time(now);
    }

    fn clock_offset(&mut self, offset: i64) {
        self.clock_offset = offset;
    }

    fn appeared(&mut self, listens: bool) -> Vec<Bytes> {
        let appeared = self.appeared.0.take().unwrap_or_default();
        self.appeared.0 = listens.then(Vec::new);
        appeared
    }

    fn digest(&self) -> Option<FrozenDigest> {
        let frozen = self.frozen();
        Some(Box::new(move || frozen.digest_data()))
    }

    fn snapshot(&self, out: &mut Vec<u8>) {
        self.write(out);
    }

    fn freeze(&self) -> Frozen {
        let frozen = self.frozen();
        Box::new(move |out| frozen.write(out))
    }

    fn restore(&mut self, snapshot: &[u8]) -> bool {
        self.read(snapshot)
    }

    fn snapshot_writer(&self) -> SnapshotWriter {
        let frozen = self.frozen();
        Arc::new(move |take| frozen.write_pieces(take))
    }

    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        Store::reader()
    }

    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        self.become_read(reader)
    }
}

#[cfg(test)]
mod tests;
