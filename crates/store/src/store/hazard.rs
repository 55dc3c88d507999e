//! Finds the commands in the log that may exhaust the memory, and names a command for its operator.
//! For example, release 0.1.7 lets a transaction of 365 `SETBIT` need 180 GB.
//!
//! Such a command is executed all the same, because other replicas may have executed it. The log
//! records it first, so that a recovery can skip it.

use super::Store;
use super::commands::{Growth, find};
use super::forecast::{Basis, Forecast, MAX_NEED};
use crate::encoding::{AGAIN, NEW, PART, Parsed, SEED, THREE, TOGETHER, UNCHANGED, UNTOUCHED};
use crate::encoding::{line, parse};
use std::borrow::Cow;

/// How many bytes of a name or a key a description shows.
const SHOWN_BYTES: usize = 64;

impl Store {
    /// Whether a command needs more memory than a client may ask for.
    pub(super) fn exceeds_need(&self, command: &[u8]) -> bool {
        let start = match command.split_first() {
            Some((&PART, part)) => self.parts.before_last(part).map_or(&[][..], |(start, _)| start),
            _ => command,
        };
        let (is_transaction, first) = without_marks(start);
        if !is_transaction && !is_unbounded(first) {
            return false;
        }

        let whole = self.whole(command);
        let (_, requests) = without_marks(&whole);
        let requests = without_conditions(requests);
        each(requests).any(is_unbounded)
            && Forecast::new(self, Basis::Current).add_all(requests) > Some(MAX_NEED)
    }

    /// The name and the first argument of its first request. Values stay out of the events.
    pub(super) fn summary(&self, command: &[u8]) -> String {
        let whole = self.whole(command);
        let (is_transaction, requests) = without_marks(&whole);
        let requests = without_conditions(requests);

        let notable = each(requests).find(|request| is_unbounded(request)).unwrap_or(requests);
        let words = if let Parsed::Request(words, _) = parse(notable) { words } else { vec![] };
        let shown = |word: &&[u8]| word[..word.len().min(SHOWN_BYTES)].escape_ascii().to_string();
        let start = Vec::from_iter(words.iter().take(2).map(shown)).join(" ");
        match is_transaction {
            true => format!("MULTI of {} requests, with {start}", each(requests).count()),
            false => start,
        }
    }

    /// The command that a last part completes, or else the command itself.
    fn whole<'a>(&self, command: &'a [u8]) -> Cow<'a, [u8]> {
        let last = command.strip_prefix(&[PART]).and_then(|part| self.parts.before_last(part));
        last.map_or(command.into(), |(start, end)| [start, end].concat().into())
    }
}

/// Whether the request at the start of these bytes may need more memory than its length.
fn is_unbounded(request: &[u8]) -> bool {
    let after_line = |bytes| line(bytes).map(|(_, length)| &bytes[length..]);
    let name = after_line(request).and_then(after_line).and_then(line);
    name.and_then(|(name, _)| find(name))
        .is_some_and(|command| command.growth > Growth::Request && !command.is_read())
}

/// The bytes from the start of each request on.
fn each(requests: &[u8]) -> impl Iterator<Item = &[u8]> {
    let rests = std::iter::successors(Some(requests), |rest| match parse(rest) {
        Parsed::Request(_, length) => Some(&rest[length..]),
        _ => None,
    });
    rests.take_while(|rest| !rest.is_empty())
}

/// Whether the command is a transaction, and what follows its marks.
fn without_marks(mut command: &[u8]) -> (bool, &[u8]) {
    loop {
        command = match command.split_first() {
            Some((&NEW | &THREE | &AGAIN, rest)) => rest,
            Some((&SEED, rest)) => rest.get(8..).unwrap_or_default(),
            Some((&TOGETHER, rest)) => return (true, rest),
            _ => return (false, command),
        };
    }
}

/// Skips the keys that a transaction watches.
fn without_conditions(mut requests: &[u8]) -> &[u8] {
    while let [UNCHANGED | UNTOUCHED, _, _, _, _, _, _, _, _, keys @ ..] = requests {
        requests = each(keys).nth(1).unwrap_or_default();
    }
    requests
}
