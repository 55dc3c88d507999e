//! Lists.

use super::numbers::{count, integer, is, range};
use super::reply::Reply;
use super::{Answer, Held, SYNTAX, Store, held, look};

/// `LEFT` or `RIGHT`.
fn is_left(word: &[u8]) -> Result<bool, &'static str> {
    if is(word, "LEFT") || is(word, "RIGHT") { Ok(is(word, "LEFT")) } else { Err(SYNTAX) }
}

/// An element of a list as Redis counts: from the end if it is negative.
fn element(at: i64, length: usize) -> Option<usize> {
    usize::try_from(if at < 0 { at.saturating_add(length as i64) } else { at })
        .ok()
        .filter(|at| *at < length)
}

/// Validates a time-out in seconds. The client's connection does the waiting.
pub(super) fn check_patience(time: &[u8]) -> Answer {
    match super::numbers::float(time) {
        Ok(time) if time < 0.0 => Err("-ERR timeout is negative\r\n"),
        Ok(time) if time < i64::MAX as f64 / 1000.0 => Ok(()),
        _ => Err("-ERR timeout is not a float or out of range\r\n"),
    }
}

type Words<'a, 'b> = &'b [&'a [u8]];

pub(super) const NO_KEYS: &str = "-ERR numkeys should be greater than 0\r\n";

/// `numkeys key .. rest`: the keys and the rest. `no_keys` is told if there are none.
pub(super) fn numbered<'a, 'b>(
    words: Words<'a, 'b>,
    no_keys: &'static str,
) -> Result<(Words<'a, 'b>, Words<'a, 'b>), &'static str> {
    let (number, rest) = words.split_first().ok_or(SYNTAX)?;
    let number = integer(number)
        .ok()
        .and_then(|number| usize::try_from(number).ok())
        .filter(|number| *number > 0);
    rest.split_at_checked(number.ok_or(no_keys)?).ok_or(SYNTAX)
}

/// `COUNT number`, or nothing: one.
pub(super) fn how_many(options: &[&[u8]]) -> Result<usize, &'static str> {
    match options {
        [] => Ok(1),
        [word, number] if is(word, "COUNT") => {
            let number = integer(number)
                .ok()
                .and_then(|number| usize::try_from(number).ok())
                .filter(|number| *number > 0);
            number.ok_or("-ERR count should be greater than 0\r\n")
        }
        _ => Err(SYNTAX),
    }
}

impl Store {
    pub(super) fn of_lists(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("LPUSH" | "RPUSH" | "LPUSHX" | "RPUSHX", [key, values @ ..]) => {
                if name.ends_with('X') && look!(self, key, List).is_none() {
                    out.number(0);
                    return Ok(());
                }
                let mut held = held!(self, key, List);
                values.iter().for_each(|value| held.push(name.starts_with('L'), value.to_vec()));
                out.count(held.len());
                self.watched.forget(key);
            }
            ("LPOP" | "RPOP", [key, most @ ..]) => self.pop_some(key, name == "LPOP", most, out)?,
            ("LLEN", [key]) => out.count(look!(self, key, List).map_or(0, |held| held.len())),
            ("LINDEX", [key, at]) => {
                let at = integer(at)?;
                out.maybe(
                    look!(self, key, List).and_then(|held| held.get(element(at, held.len())?)),
                );
            }
            ("LSET", [key, at, value]) => {
                if look!(self, key, List).is_none() {
                    return Err("-ERR no such key\r\n");
                }
                let at = integer(at)?;
                let mut held = held!(self, key, List);
                let at = element(at, held.len()).ok_or("-ERR index out of range\r\n")?;
                held.replace(at, value.to_vec());
                out.ok();
                self.watched.forget(key);
            }
            ("LRANGE", [key, from, to]) => {
                let (from, to) = (integer(from)?, integer(to)?);
                let held = look!(self, key, List);
                let range = range(from, to, held.map_or(0, |held| held.len()));
                out.list(range.len());
                held.into_iter()
                    .flat_map(|held| held.range(range.clone()))
                    .for_each(|bytes| out.bulk(bytes));
            }
            ("LTRIM", [key, from, to]) => {
                let (from, to) = (integer(from)?, integer(to)?);
                if look!(self, key, List).is_some() {
                    let mut held = held!(self, key, List);
                    let range = range(from, to, held.len());
                    held.trim(range);
                    drop(held);
                    self.watched.forget(key);
                    self.drop_empty(key);
                }
                out.ok();
            }
            ("LPOS", [key, value, options @ ..]) => self.places(key, value, options, out)?,
            ("RPOPLPUSH", [from, to]) => self.move_element((from, false), (to, true), out)?,
            ("LMOVE", [from, to, one, other]) => {
                self.move_element((from, is_left(one)?), (to, is_left(other)?), out)?
            }
            ("LREM" | "LINSERT", _) => return self.inside(name, words, out),
            _ => return self.wait_for_lists(name, words, out),
        }
        Ok(())
    }

    fn inside(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("LREM", [key, count, value]) => {
                let count = integer(count)?;
                let most = if count == 0 { usize::MAX } else { count.unsigned_abs() as usize };
                let mut gone = 0;
                if look!(self, key, List).is_some() {
                    gone = held!(self, key, List).remove_equal(value, count >= 0, most);
                }
                if gone > 0 {
                    self.watched.forget(key);
                    self.drop_empty(key);
                }
                out.count(gone);
            }
            ("LINSERT", [key, side, pivot, value]) => {
                let after = is(side, "AFTER");
                if !after && !is(side, "BEFORE") {
                    return Err(SYNTAX);
                }
                // -1: the pivot is missing, 0: the list is.
                let Some(held) = look!(self, key, List) else {
                    out.number(0);
                    return Ok(());
                };
                let Some(at) = held.iter().position(|held| held == pivot) else {
                    out.number(-1);
                    return Ok(());
                };
                let mut held = held!(self, key, List);
                held.insert(at + usize::from(after), value.to_vec());
                out.count(held.len());
                self.watched.forget(key);
            }
            _ => return Err(SYNTAX),
        }
        Ok(())
    }

    /// `LPOP` and `RPOP`: one element, or a list of some.
    fn pop_some(&mut self, key: &[u8], left: bool, most: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let most = match most {
            [] => None,
            [most] => Some(count(most)?),
            _ => return Err(super::WORDS),
        };
        match (look!(self, key, List), most) {
            (None, None) => out.nothing(),
            (None, Some(_)) => out.no_list(),
            (Some(_), None) => {
                out.maybe(held!(self, key, List).pop(left).as_ref());
                self.watched.forget(key);
                self.drop_empty(key);
            }
            (Some(_), Some(most)) => self.pop_list(key, left, most, out)?,
        }
        Ok(())
    }

    /// Takes elements of a list that is there.
    fn pop_list(&mut self, key: &[u8], left: bool, most: usize, out: &mut Reply<'_>) -> Answer {
        if most == 0 {
            out.list(0);
            return Ok(());
        }
        let mut held = held!(self, key, List);
        let most = most.min(held.len());
        out.list(most);
        (0..most).filter_map(|_| held.pop(left)).for_each(|element| out.bulk(&element));
        drop(held);
        self.watched.forget(key);
        self.drop_empty(key);
        Ok(())
    }

    /// Commands that take something as soon as there is something.
    fn wait_for_lists(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("BLPOP" | "BRPOP", [keys @ .., time]) => {
                check_patience(time)?;
                match self.first_with(keys, |held| matches!(held, Held::List(_)), out.again)? {
                    None => out.waits(),
                    Some(key) => {
                        out.list(2);
                        out.bulk(key);
                        out.maybe(held!(self, key, List).pop(name == "BLPOP").as_ref());
                        self.watched.forget(key);
                        self.drop_empty(key);
                    }
                }
            }
            ("BRPOPLPUSH" | "BLMOVE", [from, to, rest @ .., time]) => {
                let (left, to_left) = if let [one, other] = rest {
                    (is_left(one)?, is_left(other)?)
                } else {
                    (false, true)
                };
                check_patience(time)?;
                if self
                    .first_with(&[from], |held| matches!(held, Held::List(_)), out.again)?
                    .is_some()
                {
                    self.move_element((from, left), (to, to_left), out)?;
                } else if out.together {
                    out.nothing();
                } else {
                    out.waits();
                }
            }
            ("LMPOP" | "BLMPOP", words) => {
                let waits = name == "BLMPOP";
                let words = match words {
                    [time, rest @ ..] if waits => {
                        check_patience(time)?;
                        rest
                    }
                    words => words,
                };
                let (keys, rest) = numbered(words, NO_KEYS)?;
                let (side, options) = rest.split_first().ok_or(SYNTAX)?;
                let (left, most) = (is_left(side)?, how_many(options)?);
                match self.first_with(keys, |held| matches!(held, Held::List(_)), out.again)? {
                    None if waits => out.waits(),
                    None => out.no_list(),
                    Some(key) => {
                        out.list(2);
                        out.bulk(key);
                        self.pop_list(key, left, most, out)?;
                    }
                }
            }
            _ => return Err(SYNTAX),
        }
        Ok(())
    }

    /// `LPOS`: where a value is.
    fn places(&self, key: &[u8], value: &[u8], options: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let (mut rank, mut count, mut most) = (1, None, 0);
        for option in options.chunks(2) {
            let [name, number] = option else { return Err(SYNTAX) };
            let number = integer(number)?;
            match name {
                _ if is(name, "RANK") => rank = number,
                _ if is(name, "COUNT") => {
                    count = Some(
                        usize::try_from(number).map_err(|_| "-ERR COUNT can't be negative\r\n")?,
                    )
                }
                _ if is(name, "MAXLEN") => {
                    most =
                        usize::try_from(number).map_err(|_| "-ERR MAXLEN can't be negative\r\n")?
                }
                _ => return Err(SYNTAX),
            }
        }
        if rank == 0 {
            return Err("-ERR RANK can't be zero: use 1 to start from the first match, 2 from \
                        the second ... or use negative to start from the end of the list\r\n");
        }
        if rank == i64::MIN {
            return Err("-ERR value is out of range, value must between -9223372036854775807 and \
                        9223372036854775807\r\n");
        }
        let held = look!(self, key, List);
        let length = held.map_or(0, |held| held.len());
        let (seen, wanted) = (
            if most == 0 { length } else { most },
            count.map_or(1, |count| if count == 0 { usize::MAX } else { count }),
        );
        let place = |k: usize| if rank > 0 { k } else { length - 1 - k };
        let found = (0..length)
            .take(seen)
            .map(place)
            .filter(|at| held.and_then(|held| held.get(*at)).is_some_and(|it| it == value));
        let found: Vec<usize> = found.skip(rank.unsigned_abs() as usize - 1).take(wanted).collect();
        match (count, found.first()) {
            (Some(_), _) => {
                out.list(found.len());
                found.iter().for_each(|at| out.count(*at));
            }
            (None, Some(at)) => out.count(*at),
            (None, None) => out.nothing(),
        }
        Ok(())
    }

    /// From an end of a list to an end of another one.
    fn move_element(
        &mut self,
        (from, first): (&[u8], bool),
        (to, left): (&[u8], bool),
        out: &mut Reply<'_>,
    ) -> Answer {
        if look!(self, from, List).is_none() {
            out.nothing();
            return Ok(());
        }
        look!(self, to, List);
        let moved = held!(self, from, List).pop(first);
        if let Some(moved) = moved {
            out.bulk(&moved);
            held!(self, to, List).push(left, moved);
        }
        self.watched.forget(from);
        self.watched.forget(to);
        self.drop_empty(from);
        Ok(())
    }
}
