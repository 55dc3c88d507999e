//! Sorted sets: members with a score each.

use super::footprint::Footprint;
use super::hashes::{put_chosen, random_elements};
use super::lists::{NO_KEYS, check_patience, how_many, numbered};
use super::numbers::{count, float, is};
use super::ranges::{Query, by_bytes, by_place, by_score};
use super::ranked::{Entry, Ranked};
use super::reply::Reply;
use super::table::Table;
use super::{Answer, Held, SYNTAX, Store, WORDS, held, look};

#[derive(Clone, PartialEq, Debug, Default)]
pub(super) struct Sorted {
    pub(super) scores: Table<f64>,
    pub(super) ranked: Ranked,
}

// Scores are never "not a number".
impl Eq for Sorted {}

/// Each member is stored twice.
impl Footprint for Sorted {
    fn footprint(&self) -> usize {
        2 * self.scores.footprint()
    }
}

impl Sorted {
    /// Its score before comes back.
    pub(super) fn put(&mut self, member: &[u8], score: f64) -> Option<f64> {
        let before = self.scores.insert(member, score);
        if before == Some(score) {
            return before;
        }
        if let Some(before) = before {
            self.ranked.remove(before, member);
        }
        self.ranked.insert(score, member);
        before
    }

    pub(super) fn remove(&mut self, member: &[u8]) -> bool {
        let score = self.scores.remove(member);
        if let Some(score) = score {
            self.ranked.remove(score, member);
        }
        score.is_some()
    }
}

/// What `ZADD` is to do with members that are there, or are not.
#[derive(Default)]
struct Options {
    new: bool,
    old: bool,
    greater: bool,
    less: bool,
    changed: bool,
    add: bool,
}

impl Options {
    /// What follows the options comes back, too.
    fn read<'a, 'b>(mut words: &'b [&'a [u8]]) -> Result<(Options, &'b [&'a [u8]]), &'static str> {
        let mut options = Options::default();
        while let Some((word, rest)) = words.split_first() {
            match word {
                _ if is(word, "NX") => options.new = true,
                _ if is(word, "XX") => options.old = true,
                _ if is(word, "GT") => options.greater = true,
                _ if is(word, "LT") => options.less = true,
                _ if is(word, "CH") => options.changed = true,
                _ if is(word, "INCR") => options.add = true,
                _ => break,
            }
            words = rest;
        }
        if words.is_empty() || !words.len().is_multiple_of(2) {
            return Err(SYNTAX);
        }
        if options.new && options.old {
            return Err("-ERR XX and NX options at the same time are not compatible\r\n");
        }
        if options.greater && (options.less || options.new) || options.less && options.new {
            return Err("-ERR GT, LT, and/or NX options at the same time are not compatible\r\n");
        }
        if options.add && words.len() > 2 {
            return Err("-ERR INCR option supports a single increment-element pair\r\n");
        }
        Ok((options, words))
    }

    fn allow(&self, before: Option<f64>, score: f64) -> bool {
        match before {
            None => !self.old,
            Some(before) => {
                !(self.new || self.greater && score <= before || self.less && score >= before)
            }
        }
    }
}

impl Store {
    pub(super) fn of_sorted(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("ZADD", [key, rest @ ..]) => self.add_scores(key, rest, out)?,
            ("ZINCRBY", [key, by, member]) => self.add_scores(key, &[b"INCR", by, member], out)?,
            ("ZREM", [key, members @ ..]) => {
                let mut gone = 0;
                if look!(self, key, Sorted).is_some() {
                    let mut held = held!(self, key, Sorted);
                    gone = members.iter().filter(|member| held.remove(member)).count();
                }
                if gone > 0 {
                    self.watched.forget(key);
                    self.drop_empty(key);
                }
                out.count(gone);
            }
            ("ZCARD", [key]) => {
                out.count(look!(self, key, Sorted).map_or(0, |held| held.ranked.len()))
            }
            ("ZSCORE", [key, member]) => {
                out.maybe_score(
                    look!(self, key, Sorted).and_then(|held| held.scores.get(member)).copied(),
                );
            }
            ("ZMSCORE", [key, members @ ..]) => {
                let held = look!(self, key, Sorted);
                out.list(members.len());
                members.iter().for_each(|member| {
                    out.maybe_score(held.and_then(|held| held.scores.get(member)).copied())
                });
            }
            ("ZRANK" | "ZREVRANK", [key, member]) => {
                let rank = look!(self, key, Sorted).and_then(|held| {
                    let rank = held.ranked.rank(*held.scores.get(member)?, member);
                    Some(if name == "ZRANK" { rank } else { held.ranked.len() - 1 - rank })
                });
                match rank {
                    Some(rank) => out.count(rank),
                    None => out.nothing(),
                }
            }
            ("ZCOUNT" | "ZLEXCOUNT", [key, from, to]) => {
                let (none, held) = (Ranked::default(), look!(self, key, Sorted));
                let ranked = held.map_or(&none, |held| &held.ranked);
                out.count(
                    if name == "ZCOUNT" {
                        by_score(ranked, from, to)?
                    } else {
                        by_bytes(ranked, from, to)?
                    }
                    .len(),
                );
            }
            ("ZPOPMIN" | "ZPOPMAX", [key, most @ ..]) => {
                self.pop_scores(key, name == "ZPOPMIN", most, out)?
            }
            ("ZMPOP" | "BZMPOP" | "BZPOPMIN" | "BZPOPMAX", _) => {
                self.wait_for_sorted(name, words, out)?
            }
            ("ZSCAN", [key, from, options @ ..]) => {
                self.scan_held("+zset", key, from, options, out)?
            }
            ("ZRANDMEMBER", [key]) => {
                let random = out.random();
                match look!(self, key, Sorted).and_then(|held| held.scores.pick(random)) {
                    Some((member, _)) => out.bulk(member),
                    None => out.nothing(),
                }
            }
            ("ZRANDMEMBER", [key, count, options @ ..]) => {
                let held = look!(self, key, Sorted).map(|held| &held.scores);
                let chosen = random_elements(held, count, options, "WITHSCORES", out)?;
                put_chosen(&chosen, !options.is_empty(), out, |score, out| out.score(*score));
            }
            _ if name.contains("RANGE") => self.ranges(name, words, out)?,
            _ => self.combine(name, words, out)?,
        }
        Ok(())
    }

    fn ranges(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("ZRANGESTORE", [to, key, from, end, options @ ..]) => {
                let query = Query::read(name, from, end, options)?;
                let mut sorted = Sorted::default();
                // What is wrong with the range is to be told, also if there is nothing.
                let none = Ranked::default();
                let ranked = look!(self, key, Sorted).map_or(&none, |held| &held.ranked);
                query
                    .find(ranked)?
                    .into_iter()
                    .for_each(|(score, member)| _ = sorted.put(member, *score));
                self.put_sorted(to, sorted, out);
            }
            ("ZREMRANGEBYRANK" | "ZREMRANGEBYSCORE" | "ZREMRANGEBYLEX", [key, from, to]) => {
                let find = match name {
                    "ZREMRANGEBYRANK" => by_place,
                    "ZREMRANGEBYSCORE" => by_score,
                    _ => by_bytes,
                };
                let (none, held) = (Ranked::default(), look!(self, key, Sorted));
                let ranked = held.map_or(&none, |held| &held.ranked);
                let gone: Vec<Box<[u8]>> = ranked
                    .range(find(ranked, from, to)?)
                    .map(|(_, member)| member.clone())
                    .collect();
                out.count(gone.len());
                if !gone.is_empty() {
                    let mut held = held!(self, key, Sorted);
                    gone.iter().for_each(|member| _ = held.remove(member));
                    drop(held);
                    self.watched.forget(key);
                    self.drop_empty(key);
                }
            }
            (_, [key, from, to, options @ ..]) => {
                let query = Query::read(name, from, to, options)?;
                let none = Ranked::default();
                let ranked = look!(self, key, Sorted).map_or(&none, |held| &held.ranked);
                put_entries(&query.find(ranked)?, query.scores, out);
            }
            _ => return Err(SYNTAX),
        }
        Ok(())
    }

    fn add_scores(&mut self, key: &[u8], words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let (options, pairs) = Options::read(words)?;
        let scores = pairs
            .chunks(2)
            .map(|pair| Ok((float(pair[0])?, pair[1])))
            .collect::<Result<Vec<_>, &'static str>>()?;
        if look!(self, key, Sorted).is_none() && options.old {
            if options.add {
                out.nothing()
            } else {
                out.number(0)
            }
            return Ok(());
        }
        let mut held = held!(self, key, Sorted);
        let (mut new, mut changed, mut last) = (0, 0, None);
        for (score, member) in scores {
            let before = held.scores.get(member).copied();
            let score = if options.add { before.unwrap_or(0.0) + score } else { score };
            if score.is_nan() {
                return Err("-ERR resulting score is not a number (NaN)\r\n");
            }
            if options.allow(before, score) {
                held.put(member, score);
                new += usize::from(before.is_none());
                changed += usize::from(before != Some(score));
                last = Some(score);
            }
        }
        drop(held);

        match options.add {
            true => out.maybe_score(last),
            false => out.count(if options.changed { changed } else { new }),
        }
        if changed > 0 {
            self.watched.forget(key);
        }
        self.drop_empty(key);
        Ok(())
    }

    /// Takes members from an end.
    fn take_scores(
        &mut self,
        key: &[u8],
        lowest: bool,
        most: usize,
    ) -> Result<Vec<Entry>, &'static str> {
        if look!(self, key, Sorted).is_none() {
            return Ok(vec![]);
        }
        let mut held = held!(self, key, Sorted);
        let (length, most) = (held.ranked.len(), most.min(held.ranked.len()));
        let taken: Vec<Entry> = match lowest {
            true => held.ranked.range(0..most).cloned().collect(),
            false => held.ranked.range(length - most..length).rev().cloned().collect(),
        };
        taken.iter().for_each(|(_, member)| _ = held.remove(member));
        drop(held);
        if !taken.is_empty() {
            self.watched.forget(key);
            self.drop_empty(key);
        }
        Ok(taken)
    }

    fn pop_scores(
        &mut self,
        key: &[u8],
        lowest: bool,
        most: &[&[u8]],
        out: &mut Reply<'_>,
    ) -> Answer {
        let wanted = match most {
            [] => None,
            [most] => Some(count(most)?),
            _ => return Err(WORDS),
        };
        let taken = self.take_scores(key, lowest, wanted.unwrap_or(1))?;
        match (wanted, &taken[..]) {
            (None, [(score, member)]) => {
                out.list(2);
                out.bulk(member);
                out.score(*score);
            }
            _ => put_entries(&taken.iter().collect::<Vec<_>>(), true, out),
        }
        Ok(())
    }

    fn wait_for_sorted(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("BZPOPMIN" | "BZPOPMAX", [keys @ .., time]) => {
                check_patience(time)?;
                let Some(key) =
                    self.first_with(keys, |held| matches!(held, Held::Sorted(_)), out.again)?
                else {
                    out.waits();
                    return Ok(());
                };
                for (score, member) in self.take_scores(key, name == "BZPOPMIN", 1)? {
                    out.list(3);
                    out.bulk(key);
                    out.bulk(&member);
                    out.score(score);
                }
            }
            (_, words) => {
                let words = match words {
                    [time, rest @ ..] if name == "BZMPOP" => {
                        check_patience(time)?;
                        rest
                    }
                    words => words,
                };
                let (keys, rest) = numbered(words, NO_KEYS)?;
                let (side, options) = rest.split_first().ok_or(SYNTAX)?;
                if !is(side, "MIN") && !is(side, "MAX") {
                    return Err(SYNTAX);
                }
                let most = how_many(options)?;
                match self.first_with(keys, |held| matches!(held, Held::Sorted(_)), out.again)? {
                    None if name == "BZMPOP" => out.waits(),
                    None => out.no_list(),
                    Some(key) => {
                        let taken = self.take_scores(key, is(side, "MIN"), most)?;
                        out.list(2);
                        out.bulk(key);
                        out.list(taken.len());
                        for (score, member) in taken {
                            out.list(2);
                            out.bulk(&member);
                            out.score(score);
                        }
                    }
                }
            }
        }
        Ok(())
    }

    /// Puts a sorted set at a key, whatever was there; one without members is none.
    pub(super) fn put_sorted(&mut self, key: &[u8], sorted: Sorted, out: &mut Reply<'_>) {
        out.count(sorted.ranked.len());
        self.remove(key);
        if !sorted.scores.is_empty() {
            self.insert(key, Held::Sorted(sorted.into()));
            self.watched.forget(key);
        }
    }
}

/// Members, perhaps with their scores.
pub(super) fn put_entries(entries: &[&Entry], scores: bool, out: &mut Reply<'_>) {
    if !scores {
        return out.all(entries.iter().map(|(_, member)| member));
    }
    out.pairs(entries.len());
    for (score, member) in entries {
        out.pair();
        out.bulk(member);
        out.score(*score);
    }
}
