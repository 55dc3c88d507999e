//! Ranges of sorted sets: by place, by score, or by the bytes of members that have the same score.

use super::numbers::{float, integer, is, range};
use super::ranked::{Entry, Ranked};
use super::{SYNTAX, numbers};
use std::ops::Range;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum By {
    Place,
    Score,
    Bytes,
}

/// What is wanted of a sorted set.
pub(super) struct Query<'a> {
    pub(super) by: By,
    pub(super) reverse: bool,
    pub(super) scores: bool,
    from: &'a [u8],
    to: &'a [u8],
    /// How many are left out, and how many follow at most; negative: none, and all.
    limit: Option<(i64, i64)>,
}

impl<'a> Query<'a> {
    /// The range of a command by its name: `ZRANGE` and `ZRANGESTORE` say the rest in their
    /// options.
    pub(super) fn read(
        name: &str,
        from: &'a [u8],
        to: &'a [u8],
        mut options: &[&[u8]],
    ) -> Result<Query<'a>, &'static str> {
        let by = match name {
            _ if name.ends_with("BYSCORE") => By::Score,
            _ if name.ends_with("BYLEX") => By::Bytes,
            _ => By::Place,
        };
        let says_all = matches!(name, "ZRANGE" | "ZRANGESTORE");
        let mut query = Query {
            by,
            reverse: name.starts_with("ZREVRANGE"),
            scores: false,
            from,
            to,
            limit: None,
        };
        while let Some((word, rest)) = options.split_first() {
            options = rest;
            match (word, rest) {
                (word, _) if is(word, "WITHSCORES") && name != "ZRANGESTORE" => query.scores = true,
                (word, _) if says_all && is(word, "BYSCORE") => query.by = By::Score,
                (word, _) if says_all && is(word, "BYLEX") => query.by = By::Bytes,
                (word, _) if says_all && is(word, "REV") => query.reverse = true,
                (word, [skip, most, rest @ ..]) if is(word, "LIMIT") => {
                    (query.limit, options) = (Some((integer(skip)?, integer(most)?)), rest);
                }
                _ => return Err(SYNTAX),
            }
        }
        if query.limit.is_some() && query.by == By::Place {
            return Err("-ERR syntax error, LIMIT is only supported in combination with either \
                        BYSCORE or BYLEX\r\n");
        }
        if query.scores && query.by == By::Bytes {
            return Err(
                "-ERR syntax error, WITHSCORES not supported in combination with BYLEX\r\n",
            );
        }
        if query.reverse && query.by != By::Place {
            (query.from, query.to) = (query.to, query.from);
        }
        Ok(query)
    }

    /// The places of what is wanted, of which there may be none.
    pub(super) fn places(&self, ranked: &Ranked) -> Result<Range<usize>, &'static str> {
        let length = ranked.len();
        let found = match self.by {
            By::Place => {
                let places = range(integer(self.from)?, integer(self.to)?, length);
                if self.reverse { length - places.end..length - places.start } else { places }
            }
            By::Score => by_score(ranked, self.from, self.to)?,
            By::Bytes => by_bytes(ranked, self.from, self.to)?,
        };
        let Some((skip, most)) = self.limit else { return Ok(found) };
        let Ok(skip) = usize::try_from(skip) else { return Ok(0..0) };
        let skip = skip.min(found.len());
        let most = usize::try_from(most)
            .map_or(found.len(), |most| most.min(found.len()))
            .min(found.len() - skip);
        Ok(if self.reverse {
            found.end - skip - most..found.end - skip
        } else {
            found.start + skip..found.start + skip + most
        })
    }

    /// What is wanted, in its order.
    pub(super) fn find<'b>(&self, ranked: &'b Ranked) -> Result<Vec<&'b Entry>, &'static str> {
        let found = ranked.range(self.places(ranked)?);
        Ok(if self.reverse { found.rev().collect() } else { found.collect() })
    }
}

/// `1.5`, or `(1.5` without what has just this score.
fn score(word: &[u8]) -> Result<(f64, bool), &'static str> {
    let (bare, open) = word.strip_prefix(b"(").map_or((word, false), |bare| (bare, true));
    float(bare).map(|score| (score, open)).map_err(|_| "-ERR min or max is not a float\r\n")
}

pub(super) fn by_score(
    ranked: &Ranked,
    from: &[u8],
    to: &[u8],
) -> Result<Range<usize>, &'static str> {
    let ((from, is_open), (to, ends_open)) = (score(from)?, score(to)?);
    let start = ranked.count(|(score, _)| if is_open { *score <= from } else { *score < from });
    let end = ranked.count(|(score, _)| if ends_open { *score < to } else { *score <= to });
    Ok(start..end.max(start))
}

pub(super) fn by_bytes(
    ranked: &Ranked,
    from: &[u8],
    to: &[u8],
) -> Result<Range<usize>, &'static str> {
    let place = |word: &[u8], is_end: bool| match word {
        b"-" => Ok(0),
        b"+" => Ok(ranked.len()),
        [b'[', bytes @ ..] if is_end => Ok(ranked.count(|(_, member)| **member <= *bytes)),
        [b'(', bytes @ ..] if !is_end => Ok(ranked.count(|(_, member)| **member <= *bytes)),
        [b'[' | b'(', bytes @ ..] => Ok(ranked.count(|(_, member)| **member < *bytes)),
        _ => Err("-ERR min or max not valid string range item\r\n"),
    };
    let (start, end) = (place(from, false)?, place(to, true)?);
    Ok(start..end.max(start))
}

/// Places from the first to the last, both included.
pub(super) fn by_place(
    ranked: &Ranked,
    from: &[u8],
    to: &[u8],
) -> Result<Range<usize>, &'static str> {
    Ok(numbers::range(integer(from)?, integer(to)?, ranked.len()))
}
