//! What several sorted sets have together, in any, or in the first alone. Sets take part with
//! scores of 1.

use super::lists::numbered;
use super::numbers::{float, integer, is};
use super::ranked::Entry;
use super::reply::Reply;
use super::sets::limit;
use super::sorted::{Sorted, put_entries};
use super::{Answer, Held, SYNTAX, Store, WRONG_TYPE};
use std::sync::Arc;

/// What comes of several scores.
#[derive(Clone, Copy)]
enum Aggregate {
    Sum,
    Least,
    Greatest,
}

impl Aggregate {
    fn of(self, one: f64, other: f64) -> f64 {
        match self {
            Aggregate::Sum => number(one + other),
            Aggregate::Least => one.min(other),
            Aggregate::Greatest => one.max(other),
        }
    }
}

/// Infinity less infinity, and infinity times nothing, are nothing.
fn number(score: f64) -> f64 {
    if score.is_nan() { 0.0 } else { score }
}

struct Sources<'a> {
    held: Vec<Option<&'a Held>>,
    weights: Vec<f64>,
    aggregate: Aggregate,
    scores: bool,
}

impl Sources<'_> {
    /// Members of a source with their scores.
    fn members(&self, source: usize) -> Box<dyn Iterator<Item = (&[u8], f64)> + '_> {
        let weight = self.weights[source];
        match self.held[source] {
            Some(Held::Sorted(held)) => Box::new(
                held.scores.iter().map(move |(member, score)| (member, number(score * weight))),
            ),
            Some(Held::Set(held)) => Box::new(held.names().map(move |member| (member, weight))),
            _ => Box::new(std::iter::empty()),
        }
    }

    /// The members of all sources with their scores. Only the smallest source is traversed.
    fn common(&self) -> impl Iterator<Item = (&[u8], f64)> {
        let smallest = (0..self.held.len()).min_by_key(|source| self.length(*source));
        smallest.into_iter().flat_map(|source| self.members(source)).filter_map(|(member, _)| {
            let mut scores = (0..self.held.len()).map(|source| self.score(source, member));
            let first = scores.next()??;
            let score =
                scores.try_fold(first, |sum, score| Some(self.aggregate.of(sum, score?)))?;
            Some((member, score))
        })
    }

    fn score(&self, source: usize, member: &[u8]) -> Option<f64> {
        match self.held[source]? {
            Held::Sorted(held) => {
                held.scores.get(member).map(|score| number(score * self.weights[source]))
            }
            Held::Set(held) => held.get(member).map(|()| self.weights[source]),
            _ => None,
        }
    }

    fn length(&self, source: usize) -> usize {
        match self.held[source] {
            Some(Held::Sorted(held)) => held.scores.len(),
            Some(Held::Set(held)) => held.len(),
            _ => 0,
        }
    }

    fn combined(&self, name: &str) -> Sorted {
        let mut sorted = Sorted::default();
        if name.starts_with("ZI") {
            self.common().for_each(|(member, score)| _ = sorted.put(member, score));
        } else if name.starts_with("ZU") {
            for (member, score) in (0..self.held.len()).flat_map(|source| self.members(source)) {
                match sorted.scores.get_mut(member) {
                    Some(before) => *before = self.aggregate.of(*before, score),
                    None => _ = sorted.scores.insert(member, score),
                }
            }
            sorted.scores.iter().for_each(|(member, score)| sorted.ranked.insert(*score, member));
        } else {
            for (member, score) in self.members(0) {
                if (1..self.held.len()).all(|source| self.score(source, member).is_none()) {
                    sorted.put(member, score);
                }
            }
        }
        sorted
    }
}

impl Store {
    /// `numkeys key .. WEIGHTS weight .. AGGREGATE SUM|MIN|MAX WITHSCORES`, and the same with a key
    /// for the result before it.
    pub(super) fn combine(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let (to, words) = match words {
            [to, words @ ..] if name.ends_with("STORE") => (Some(*to), words),
            words => (None, words),
        };
        integer(words.first().ok_or(SYNTAX)?)?;
        let (keys, options) =
            numbered(words, "-ERR at least 1 input key is needed for '@' command\r\n")?;
        if name == "ZINTERCARD" {
            let most = limit(options)?;
            out.count(self.sources(name, keys, &[])?.common().take(most).count());
            return Ok(());
        }
        let sources = self.sources(name, keys, options)?;
        let (sorted, scores) = (sources.combined(name), sources.scores);
        match to {
            Some(to) => self.put_sorted(to, sorted, out),
            None => {
                let entries: Vec<&Entry> = sorted.ranked.range(0..sorted.ranked.len()).collect();
                put_entries(&entries, scores, out);
            }
        }
        Ok(())
    }

    fn sources(
        &self,
        name: &str,
        keys: &[&[u8]],
        mut options: &[&[u8]],
    ) -> Result<Sources<'_>, &'static str> {
        let mut held = vec![];
        for key in keys {
            let found: Option<&Arc<Held>> = self.keys.get(key);
            if found.is_some_and(|held| !matches!(**held, Held::Set(_) | Held::Sorted(_))) {
                return Err(WRONG_TYPE);
            }
            held.push(found.map(|held| &**held));
        }
        let mut sources = Sources {
            weights: vec![1.0; held.len()],
            held,
            aggregate: Aggregate::Sum,
            scores: false,
        };
        while let Some((word, rest)) = options.split_first() {
            options = rest;
            match (word, rest) {
                (word, rest)
                    if is(word, "WEIGHTS")
                        && !name.starts_with("ZD")
                        && rest.len() >= keys.len() =>
                {
                    for (weight, word) in sources.weights.iter_mut().zip(rest) {
                        *weight =
                            float(word).map_err(|_| "-ERR weight value is not a float\r\n")?;
                    }
                    options = &rest[keys.len()..];
                }
                (word, [how, rest @ ..]) if is(word, "AGGREGATE") && !name.starts_with("ZD") => {
                    sources.aggregate = match how {
                        _ if is(how, "SUM") => Aggregate::Sum,
                        _ if is(how, "MIN") => Aggregate::Least,
                        _ if is(how, "MAX") => Aggregate::Greatest,
                        _ => return Err(SYNTAX),
                    };
                    options = rest;
                }
                (word, _) if is(word, "WITHSCORES") && !name.ends_with("STORE") => {
                    sources.scores = true
                }
                _ => return Err(SYNTAX),
            }
        }
        Ok(sources)
    }
}
