//! `SORT`: the elements of a list or a set in order, or what keys hold whose names are made of
//! them.

use super::list::List;
use super::numbers::{float, integer, is};
use super::reply::Reply;
use super::{Answer, Held, SYNTAX, Store, WRONG_TYPE};
use std::cmp::Ordering;

#[derive(Default)]
pub(super) struct Options<'a> {
    by: Option<&'a [u8]>,
    get: Vec<&'a [u8]>,
    limit: Option<(i64, i64)>,
    descending: bool,
    as_text: bool,
    pub(super) to: Option<&'a [u8]>,
}

impl<'a> Options<'a> {
    pub(super) fn read(name: &str, mut words: &[&'a [u8]]) -> Result<Options<'a>, &'static str> {
        let mut options = Options::default();
        while let Some((word, rest)) = words.split_first() {
            words = match rest {
                [skip, most, rest @ ..] if is(word, "LIMIT") => {
                    options.limit = Some((integer(skip)?, integer(most)?));
                    rest
                }
                [pattern, rest @ ..] if is(word, "BY") => {
                    options.by = Some(pattern);
                    rest
                }
                [pattern, rest @ ..] if is(word, "GET") => {
                    options.get.push(pattern);
                    rest
                }
                [to, rest @ ..] if is(word, "STORE") && name == "SORT" => {
                    options.to = Some(to);
                    rest
                }
                rest if is(word, "ALPHA") => {
                    options.as_text = true;
                    rest
                }
                rest if is(word, "ASC") || is(word, "DESC") => {
                    options.descending = is(word, "DESC");
                    rest
                }
                _ => return Err(SYNTAX),
            };
        }
        Ok(options)
    }

    /// What is stored or returned for each element.
    pub(super) fn patterns(&self) -> &[&'a [u8]] {
        if self.get.is_empty() { &[b"#"] } else { &self.get }
    }

    /// How many elements it takes at most.
    pub(super) fn most_taken(&self) -> usize {
        self.places(usize::MAX).len()
    }

    /// The places of what is wanted.
    fn places(&self, length: usize) -> std::ops::Range<usize> {
        let Some((skip, most)) = self.limit else { return 0..length };
        let from = usize::try_from(skip).unwrap_or(0).min(length);
        from..usize::try_from(most).map_or(length, |most| from.saturating_add(most).min(length))
    }
}

/// A pattern that names a key by an element: `key_*` is a string, `key_*->field` a field of a hash.
pub(super) struct Lookup<'a> {
    before: &'a [u8],
    after: &'a [u8],
    field: Option<&'a [u8]>,
}

impl<'a> Lookup<'a> {
    /// `None` without a star.
    pub(super) fn new(pattern: &'a [u8]) -> Option<Lookup<'a>> {
        let star = pattern.iter().position(|byte| *byte == b'*')?;
        let (before, rest) = (&pattern[..star], &pattern[star + 1..]);
        let arrow = rest.windows(2).position(|two| two == b"->").filter(|at| at + 2 < rest.len());
        let after = &rest[..arrow.unwrap_or(rest.len())];
        Some(Lookup { before, after, field: arrow.map(|arrow| &rest[arrow + 2..]) })
    }

    pub(super) fn key(&self, element: &[u8]) -> Vec<u8> {
        [self.before, element, self.after].concat()
    }

    /// Whether some element may name this key.
    pub(super) fn matches(&self, key: &[u8]) -> bool {
        key.starts_with(self.before) && key.ends_with(self.after)
    }

    pub(super) fn value<'b>(&self, held: &'b Held) -> Option<&'b [u8]> {
        match (held, self.field) {
            (Held::Text(text), None) => Some(text),
            (Held::Hash(hash), Some(field)) => hash.get(field).map(Vec::as_slice),
            _ => None,
        }
    }
}

impl Store {
    /// What `SORT` finds at a key.
    pub(super) fn elements(&self, key: &[u8]) -> Result<Vec<&[u8]>, &'static str> {
        Ok(match self.keys.get(key).map(|held| &**held) {
            None => vec![],
            Some(Held::List(held)) => held.iter().map(Vec::as_slice).collect(),
            Some(Held::Set(held)) => held.names().collect(),
            Some(Held::Sorted(held)) => {
                held.ranked.range(0..held.ranked.len()).map(|(_, member)| &**member).collect()
            }
            Some(_) => return Err(WRONG_TYPE),
        })
    }

    pub(super) fn sort(
        &mut self,
        name: &str,
        key: &[u8],
        words: &[&[u8]],
        out: &mut Reply<'_>,
    ) -> Answer {
        let options = Options::read(name, words)?;
        // Without `STORE` it is a read.
        if options.to.is_none() && out.is_too_long() {
            return Ok(());
        }

        let mut elements = self.elements(key)?;
        // A name without a star is the same for all: they stay in their order.
        if options.by.is_none_or(|by| by.contains(&b'*')) {
            elements = self.in_order(elements, &options)?;
        } else if options.descending {
            elements.reverse();
        }
        let elements = &elements[options.places(elements.len())];
        let patterns = options.patterns();
        // There is a value for each pair of element and pattern, which can be far more than the
        // state holds. Look them up one by one.
        let values = elements
            .iter()
            .flat_map(|element| patterns.iter().map(|pattern| self.named(pattern, element)));
        let Some(to) = options.to else {
            out.list(elements.len().saturating_mul(patterns.len()));
            for value in values {
                match value {
                    _ if out.is_too_long() => break,
                    Some(value) => out.bulk(value),
                    None => out.nothing(),
                }
            }
            return Ok(());
        };
        let list: List = values.map(|value| value.unwrap_or_default().to_vec()).collect();
        out.count(list.len());
        self.remove(to);
        if !list.is_empty() {
            self.insert(to, Held::List(list));
            self.watched.forget(to);
        }
        Ok(())
    }

    fn in_order<'a>(
        &self,
        elements: Vec<&'a [u8]>,
        options: &Options<'_>,
    ) -> Result<Vec<&'a [u8]>, &'static str> {
        let mut weighed = vec![];
        for element in elements {
            let text = options.by.map_or(Some(element), |by| self.named(by, element));
            let number = match text {
                Some(text) if !options.as_text => float(text)
                    .map_err(|_| "-ERR One or more scores can't be converted into double\r\n")?,
                _ => 0.0,
            };
            weighed.push((number, text.filter(|_| options.as_text), element));
        }
        weighed.sort_by(|(number, text, element), (other, others, last)| {
            let order = number
                .partial_cmp(other)
                .unwrap_or(Ordering::Equal)
                .then_with(|| text.cmp(others))
                .then_with(|| element.cmp(last));
            if options.descending { order.reverse() } else { order }
        });
        Ok(weighed.into_iter().map(|(.., element)| element).collect())
    }

    /// What the key holds whose name is this one with the element for its star; `key_*->field` is a
    /// field of a hash, `#` the element itself.
    pub(super) fn named<'a>(&'a self, pattern: &[u8], element: &'a [u8]) -> Option<&'a [u8]> {
        if pattern == b"#" {
            return Some(element);
        }
        let lookup = Lookup::new(pattern)?;
        lookup.value(self.keys.get(&lookup.key(element))?)
    }
}
