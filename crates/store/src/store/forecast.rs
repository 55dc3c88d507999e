//! An upper bound for the memory that requests need beyond their own length, computed without
//! executing them. For example, `SETBIT k 8000000 1` needs a megabyte unless `k` is that long.
//!
//! A forecast follows a sequence of requests, such as a transaction, and keeps a bound for each key
//! that they name. A random test compares it with the real growth of every command.

use super::commands::{Command, Growth, find};
use super::footprint::{ELEMENT, NODE};
use super::lists::numbered;
use super::ranges::Query;
use super::sorting::{Lookup, Options};
use super::{Held, LONGEST, SYNTAX, Store, bits, integer};
use crate::encoding::{Parsed, parse};
use std::collections::{BTreeMap, BTreeSet};

/// How many bytes a request or a transaction may need: enough for the longest string.
pub(crate) const MAX_NEED: usize = LONGEST;
pub(crate) const TOO_LARGE: &str = "-ERR the request may need more than 512 MB of memory, which is \
                                    the limit; nothing was done\r\n";

/// What a request may add besides its arguments: a new collection, or the digits of a sum.
const REQUEST_BYTES: usize = 2 * (NODE + ELEMENT);
/// So many `GET` patterns of a `SORT` are compared with all keys, if its elements are unknown.
const MAX_SEARCHED_PATTERNS: usize = 16;

/// How well the state is known to which the requests will be applied.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Basis {
    /// Earlier writes of their client are not applied yet.
    Unknown,
    /// The replica may lag.
    Applied,
    /// The replica has just applied a command that their client has submitted.
    Current,
}

pub(crate) struct Forecast<'a> {
    store: &'a Store,
    basis: Basis,
    changes: BTreeMap<&'a [u8], Change>,
    /// A bound for what the requests so far add to all values.
    added: usize,
}

/// What the requests so far may have done to a key.
#[derive(Clone, Copy, Default)]
struct Change {
    /// A bound for the growth of its [weight](Forecast::weight).
    growth: usize,
    /// Up to this length its string is counted already; `None`: up to its length in the state.
    counted_length: Option<usize>,
}

impl<'a> Forecast<'a> {
    pub(crate) fn new(store: &'a Store, basis: Basis) -> Forecast<'a> {
        Forecast { store, basis, changes: BTreeMap::new(), added: 0 }
    }

    /// The need of the next request, in bytes. `None`: it needs a better basis.
    pub(crate) fn add(&mut self, command: &Command, arguments: &[&'a [u8]]) -> Option<usize> {
        let need = match command.growth {
            // A read fails by itself, when it is executed.
            _ if command.is_read() => return Some(0),
            Growth::None => return Some(0),
            Growth::Request => self.write(command.name, arguments),
            Growth::Stated => self.extend(command.name, arguments),
            Growth::Sources if self.basis < Basis::Current => return None,
            Growth::Sources => self.derive(command.name, arguments),
        };
        self.added = self.added.saturating_add(need);
        Some(need)
    }

    /// The same for all requests of a transaction. It stops once they exceed [`MAX_NEED`].
    pub(crate) fn add_all(&mut self, mut requests: &'a [u8]) -> Option<usize> {
        let mut need = 0_usize;
        while need <= MAX_NEED
            && let Parsed::Request(words, length) = parse(requests)
        {
            requests = &requests[length..];
            let command = words.first().and_then(|name| find(name));
            if let Some(command) = command.filter(|command| command.takes(words.len())) {
                need = need.saturating_add(self.add(command, &words[1..])?);
            }
        }
        Some(need)
    }

    /// The need of a request that builds a result from the values of keys.
    pub(super) fn derive(&mut self, name: &str, arguments: &[&'a [u8]]) -> usize {
        let (target, weight) = self.result(name, arguments).unwrap_or_default();
        // The request may fail, and leave the earlier value.
        target.inspect(|target| self.grow_to(target, weight));

        let is_set = match name {
            "COPY" => {
                let is_unchanged = !self.changes.contains_key(arguments[0]);
                is_unchanged && matches!(self.held(arguments[0]), Some(Held::Set(_)))
            }
            _ => name.starts_with('S') && !name.starts_with("SORT"),
        };
        if is_set { weight.div_ceil(2) } else { weight }
    }

    /// Any argument may be a key that receives all the others.
    fn write(&mut self, name: &str, arguments: &[&'a [u8]]) -> usize {
        match (name, arguments) {
            ("RENAME" | "RENAMENX", [from, to]) => {
                self.grow_to(to, self.weight(from));
                self.changes.entry(from).or_default().counted_length = Some(0);
            }
            ("RPOPLPUSH" | "BRPOPLPUSH" | "LMOVE" | "BLMOVE", [from, to, ..]) => {
                self.grow(to, self.weight(from));
            }
            _ => {
                let weight = REQUEST_BYTES + weigh(arguments);
                arguments.iter().for_each(|key| self.grow(key, weight));
                self.added = self.added.saturating_add(weight);
            }
        }
        0
    }

    fn extend(&mut self, name: &str, arguments: &[&'a [u8]]) -> usize {
        let (key, length) = match (name, arguments) {
            ("RESTORE", [key, _, dump, ..]) => {
                let weight = weigh_dump(dump);
                self.grow_to(key, weight);
                return weight;
            }
            ("SETRANGE", [key, at, part]) if !part.is_empty() => {
                let at = integer(at).ok().and_then(|at| usize::try_from(at).ok());
                let length = at.map(|at| at.saturating_add(part.len()));
                (key, length.filter(|length| *length <= LONGEST).unwrap_or(0))
            }
            ("SETBIT" | "BITFIELD", [key, rest @ ..]) => (key, bits::written_length(name, rest)),
            _ => return 0,
        };

        // A request that has deleted the string meanwhile has freed as much.
        let stored = match self.held(key) {
            Some(Held::Text(text)) if self.basis > Basis::Unknown => text.len(),
            _ => 0,
        };
        self.grow_to(key, ELEMENT + length);
        let counted = self.changes.entry(key).or_default().counted_length.get_or_insert(stored);
        let need = length.saturating_sub(*counted);
        *counted += need;
        need
    }

    /// The key that gets the result, and its weight. `None`: the request is malformed.
    fn result(&self, name: &str, arguments: &[&'a [u8]]) -> Option<(Option<&'a [u8]>, usize)> {
        let (target, rest) = match (name, arguments) {
            ("COPY", [from, to, ..]) => return Some((Some(to), self.weight(from))),
            ("BITOP", [_, to, keys @ ..]) => {
                return Some((Some(to), keys.iter().map(|key| self.weight(key)).max()?));
            }
            ("SORT" | "SORT_RO", [key, options @ ..]) => {
                let options = Options::read(name, options).ok()?;
                let stored = options.to.map_or(0, |_| self.sorted(key, &options));
                return Some((options.to, stored.max(self.weight(key))));
            }
            ("ZRANGESTORE", [to, key, from, end, options @ ..]) => {
                let query = Query::read(name, from, end, options).ok()?;
                return Some((Some(to), self.range(key, &query)));
            }
            (_, [to, rest @ ..]) if name.ends_with("STORE") => (Some(*to), rest),
            _ => (None, arguments),
        };

        let keys = if name.starts_with('Z') { numbered(rest, SYNTAX).ok()?.0 } else { rest };
        let weights = BTreeSet::from_iter(keys).into_iter().map(|key| self.weight(key));
        let weight = match name {
            _ if name.contains("INTER") => weights.min()?,
            _ if name.contains("DIFF") => self.weight(keys.first()?),
            _ => weights.fold(0, usize::saturating_add),
        };
        Some((target, weight))
    }

    fn range(&self, key: &[u8], query: &Query<'_>) -> usize {
        match self.held(key) {
            Some(Held::Sorted(held)) if !self.changes.contains_key(key) => {
                let entries = held.ranked.range(query.places(&held.ranked).unwrap_or_default());
                let members = entries.map(|(_, member)| 2 * (ELEMENT + member.len()));
                REQUEST_BYTES + members.sum::<usize>()
            }
            _ => self.weight(key),
        }
    }

    /// The list that a `SORT` stores. It has a value for each pair of element and pattern.
    fn sorted(&self, key: &[u8], options: &Options<'_>) -> usize {
        let patterns = options.patterns();
        let taken = options.most_taken();
        if self.changes.contains_key(key) {
            let weight = self.weight(key);
            let values = patterns.iter().enumerate().map(|(k, pattern)| match *pattern {
                b"#" => weight,
                _ if k >= MAX_SEARCHED_PATTERNS => usize::MAX,
                _ => taken.min(weight / ELEMENT).saturating_mul(ELEMENT + self.longest(pattern)),
            });
            return values.fold(ELEMENT, usize::saturating_add);
        }

        // The order is unknown, so a `LIMIT` may take the longest values.
        let elements = self.store.elements(key).unwrap_or_default();
        let pairs =
            elements.iter().flat_map(|it| patterns.iter().map(move |pattern| (pattern, it)));
        let (mut sum, mut longest, mut bound) = (0_usize, 0, 0);
        for (count, (pattern, element)) in pairs.enumerate() {
            if bound > MAX_NEED || count > MAX_NEED / ELEMENT {
                return usize::MAX;
            }

            let name = Lookup::new(pattern).map(|lookup| lookup.key(element));
            let change = name.and_then(|name| self.changes.get(&name[..]));
            let stored = self.store.named(pattern, element).map_or(0, <[u8]>::len);
            let value = (ELEMENT + stored).saturating_add(change.map_or(0, |it| it.growth));
            sum = sum.saturating_add(value);
            longest = longest.max(value);
            bound = sum.min(longest.saturating_mul(taken).saturating_mul(patterns.len()));
        }
        bound.saturating_add(ELEMENT)
    }

    /// The longest value that a pattern of `SORT` can name.
    fn longest(&self, pattern: &[u8]) -> usize {
        let Some(lookup) = Lookup::new(pattern) else { return 0 };
        let stored = self.store.keys.iter().filter(|(key, _)| lookup.matches(key));
        let length = stored.filter_map(|(_, held)| Some(lookup.value(held)?.len())).max();
        let changed = self.changes.iter().filter(|(key, _)| lookup.matches(key));
        let growth = changed.map(|(_, change)| change.growth).max();
        length.unwrap_or(0).saturating_add(growth.unwrap_or(0)).min(LONGEST)
    }

    fn held(&self, key: &[u8]) -> Option<&'a Held> {
        self.store.keys.get(key).map(|held| &**held)
    }

    /// A bound for the size of the value at a key. A set counts twice, like the sorted set that it
    /// may become.
    fn weight(&self, key: &[u8]) -> usize {
        let growth = self.changes.get(key).map_or(0, |change| change.growth);
        let all = self.store.used_bytes().saturating_add(self.added);
        self.stored_weight(key).saturating_add(growth).min(all.saturating_mul(2))
    }

    fn stored_weight(&self, key: &[u8]) -> usize {
        self.held(key).map_or(0, |held| held.size() << u8::from(matches!(held, Held::Set(_))))
    }

    fn grow(&mut self, key: &'a [u8], weight: usize) {
        let change = self.changes.entry(key).or_default();
        change.growth = change.growth.saturating_add(weight);
    }

    /// The key may get another value of this weight.
    fn grow_to(&mut self, key: &'a [u8], weight: usize) {
        let change = self.changes.entry(key).or_default();
        change.growth = change.growth.max(weight);
    }
}

/// Each word may become a member of a sorted set.
fn weigh(words: &[&[u8]]) -> usize {
    words.iter().map(|word| 2 * (ELEMENT + word.len())).sum()
}

/// A [dump](super::dump) consists of requests, which a trailer follows.
fn weigh_dump(mut dump: &[u8]) -> usize {
    let mut weight = REQUEST_BYTES;
    while dump.starts_with(b"*")
        && let Parsed::Request(words, length) = parse(dump)
    {
        weight += weigh(&words);
        dump = &dump[length..];
    }

    // An inline request has a word in every two bytes.
    weight + dump.len() * (ELEMENT + 2)
}
