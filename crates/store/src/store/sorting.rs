//! `SORT`: the elements of a list or a set in order, or what keys hold whose names are made of them.

use super::numbers::{float, integer, is};
use super::reply::Reply;
use super::{Answer, Bytes, Held, SYNTAX, Store, WRONG_TYPE};
use std::cmp::Ordering;
use std::collections::VecDeque;

#[derive(Default)]
struct Options<'a> {
    by: Option<&'a [u8]>,
    get: Vec<&'a [u8]>,
    limit: Option<(i64, i64)>,
    descending: bool,
    as_text: bool,
    to: Option<&'a [u8]>,
}

impl<'a> Options<'a> {
    fn read(name: &str, mut words: &[&'a [u8]]) -> Result<Options<'a>, &'static str> {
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

    /// The places of what is wanted.
    fn places(&self, length: usize) -> std::ops::Range<usize> {
        let Some((skip, most)) = self.limit else { return 0..length };
        let from = usize::try_from(skip).unwrap_or(0).min(length);
        from..usize::try_from(most).map_or(length, |most| from.saturating_add(most).min(length))
    }
}

impl Store {
    pub(super) fn sort(&mut self, name: &str, key: &[u8], words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let options = Options::read(name, words)?;
        let mut elements: Vec<Bytes> = match self.keys.get(key).map(|held| &**held) {
            None => vec![],
            Some(Held::List(held)) => held.iter().cloned().collect(),
            Some(Held::Set(held)) => held.names().map(<[u8]>::to_vec).collect(),
            Some(Held::Sorted(held)) => held.ranked.range(0..held.ranked.len()).map(|(_, member)| member.to_vec()).collect(),
            Some(_) => return Err(WRONG_TYPE),
        };
        // A name without a star is the same for all: they stay in their order.
        if options.by.is_none_or(|by| by.contains(&b'*')) {
            elements = self.in_order(elements, &options)?;
        } else if options.descending {
            elements.reverse();
        }
        let places = options.places(elements.len());
        let mut found: Vec<Option<Bytes>> = vec![];
        for element in elements.drain(places) {
            if options.get.is_empty() {
                found.push(Some(element));
            } else {
                found.extend(options.get.iter().map(|pattern| self.named(pattern, &element)));
            }
        }
        match options.to {
            None => {
                out.list(found.len());
                found.iter().for_each(|element| out.maybe(element.as_ref()));
            }
            Some(to) => {
                out.count(found.len());
                self.remove(to);
                if !found.is_empty() {
                    self.insert(to, Held::List(found.into_iter().map(Option::unwrap_or_default).collect::<VecDeque<_>>()));
                    self.changed(to);
                }
            }
        }
        Ok(())
    }

    fn in_order(&self, elements: Vec<Bytes>, options: &Options<'_>) -> Result<Vec<Bytes>, &'static str> {
        let weight = |element: &Bytes| options.by.map_or_else(|| Some(element.clone()), |by| self.named(by, element));
        let mut weighed = vec![];
        for element in elements {
            let text = weight(&element);
            let number = match &text {
                Some(text) if !options.as_text => float(text).map_err(|_| "-ERR One or more scores can't be converted into double\r\n")?,
                _ => 0.0,
            };
            weighed.push((number, text.filter(|_| options.as_text), element));
        }
        weighed.sort_by(|(number, text, element), (other, others, last)| {
            let order = number.partial_cmp(other).unwrap_or(Ordering::Equal).then_with(|| text.cmp(others)).then_with(|| element.cmp(last));
            if options.descending { order.reverse() } else { order }
        });
        Ok(weighed.into_iter().map(|(.., element)| element).collect())
    }

    /// What the key holds whose name is this one with the element for its star; `key_*->field` is a field of a hash, `#` the element itself.
    fn named(&self, pattern: &[u8], element: &[u8]) -> Option<Bytes> {
        if pattern == b"#" {
            return Some(element.to_vec());
        }
        let star = pattern.iter().position(|byte| *byte == b'*')?;
        let (before, after) = (&pattern[..star], &pattern[star + 1..]);
        let arrow = after.windows(2).position(|two| two == b"->").filter(|at| at + 2 < after.len());
        let key = [before, element, &after[..arrow.unwrap_or(after.len())]].concat();
        match (self.keys.get(&key).map(|held| &**held)?, arrow) {
            (Held::Text(text), None) => Some(text.clone()),
            (Held::Hash(hash), Some(arrow)) => hash.get(&after[arrow + 2..]).cloned(),
            _ => None,
        }
    }
}
