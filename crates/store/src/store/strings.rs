//! Texts, and numbers written as texts.

use super::numbers::{decimal_sum, integer, is, old_sum, range, sum};
use super::reply::Reply;
use super::{Answer, Held, LONGEST, NO_TIME, SYNTAX, Store, TOO_LONG, WORDS, held, look};

/// What the options of `SET` and `GETEX` say.
#[derive(Default)]
struct Options<'a> {
    new: bool,
    old: bool,
    get: bool,
    /// The key expires when it did before.
    keeps: bool,
    persists: bool,
    /// The word before a time, and the time.
    time: Option<(&'a [u8], &'a [u8])>,
}

impl<'a> Options<'a> {
    fn read(mut words: &[&'a [u8]]) -> Result<Options<'a>, &'static str> {
        let mut options = Options::default();
        while let Some((word, rest)) = words.split_first() {
            words = rest;
            let lasts = options.keeps || options.persists || options.time.is_some();
            match word {
                _ if is(word, "NX") && !options.old => options.new = true,
                _ if is(word, "XX") && !options.new => options.old = true,
                _ if is(word, "GET") => options.get = true,
                _ if is(word, "KEEPTTL") && !lasts => options.keeps = true,
                _ if is(word, "PERSIST") && !lasts => options.persists = true,
                _ if !lasts && ["EX", "PX", "EXAT", "PXAT"].iter().any(|name| is(word, name)) => {
                    let (time, rest) = rest.split_first().ok_or(SYNTAX)?;
                    (options.time, words) = (Some((*word, *time)), rest);
                }
                _ => return Err(SYNTAX),
            }
        }
        Ok(options)
    }
}

impl Store {
    pub(super) fn of_strings(
        &mut self,
        name: &str,
        words: &[&[u8]],
        out: &mut Reply<'_>,
    ) -> Answer {
        match (name, words) {
            ("GET", [key]) => out.maybe(look!(self, key, Text)),
            ("SET", [key, value, options @ ..]) => self.set(key, value, options, out)?,
            ("SETEX", [key, time, value]) => self.set(key, value, &[b"EX", time], out)?,
            ("PSETEX", [key, time, value]) => self.set(key, value, &[b"PX", time], out)?,
            ("SETNX", [key, value]) => {
                let there = self.keys.contains(key);
                if !there {
                    self.put(key, value);
                }
                out.flag(!there);
            }
            ("GETSET", [key, value]) => {
                out.maybe(look!(self, key, Text));
                self.keys.persist(key);
                self.put(key, value);
            }
            ("GETDEL", [key]) => {
                out.maybe(look!(self, key, Text));
                self.remove(key);
            }
            ("GETEX", [key, options @ ..]) => self.get_and_expire(key, options, out)?,
            ("MGET", keys) => {
                out.list(keys.len());
                for key in keys {
                    out.maybe(
                        if let Some(Held::Text(held)) = self.keys.get(key).map(|held| &**held) {
                            Some(held)
                        } else {
                            None
                        },
                    );
                }
            }
            ("MSET" | "MSETNX", pairs) => {
                let (pairs, []) = pairs.as_chunks::<2>() else { return Err(WORDS) };
                let may = name == "MSET" || pairs.iter().all(|[key, _]| !self.keys.contains(key));
                for [key, value] in pairs.iter().filter(|_| may) {
                    self.keys.persist(key);
                    self.put(key, value);
                }
                if name == "MSET" { out.ok() } else { out.flag(may) }
            }
            ("INCR", [key]) => self.add(key, 1, out)?,
            ("DECR", [key]) => self.add(key, -1, out)?,
            ("INCRBY", [key, by]) => self.add(key, integer(by)?, out)?,
            ("DECRBY", [key, by]) => self.add(
                key,
                integer(by)?.checked_neg().ok_or("-ERR decrement would overflow\r\n")?,
                out,
            )?,
            _ => return self.of_parts(name, words, out),
        }
        Ok(())
    }

    /// What is asked of parts of texts, and less often.
    fn of_parts(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("INCRBYFLOAT", [key, by]) => {
                let sum = if out.new { decimal_sum } else { old_sum };
                let sum = sum(look!(self, key, Text).map_or(b"0", Vec::as_slice), by)?;
                out.bulk(&sum);
                self.put(key, &sum);
            }
            ("APPEND", [key, value]) => {
                let mut held = held!(self, key, Text);
                if held.len() + value.len() > LONGEST {
                    return Err(TOO_LONG);
                }
                held.extend_from_slice(value);
                out.count(held.len());
                self.watched.forget(key);
            }
            ("STRLEN", [key]) => out.count(look!(self, key, Text).map_or(0, Vec::len)),
            ("GETRANGE" | "SUBSTR", [key, from, to]) => {
                let (from, to) = (integer(from)?, integer(to)?);
                let held = look!(self, key, Text).map_or(&[][..], Vec::as_slice);
                // An end before the text is its first character, unless it is before the start that
                // was said.
                let to =
                    if from < 0 && to < from { i64::MIN } else { to.max(-(held.len() as i64)) };
                out.bulk(&held[range(from, to, held.len())]);
            }
            ("SETRANGE", [key, at, part]) => {
                let at =
                    usize::try_from(integer(at)?).map_err(|_| "-ERR offset is out of range\r\n")?;
                if part.is_empty() {
                    out.count(look!(self, key, Text).map_or(0, Vec::len));
                    return Ok(());
                }
                look!(self, key, Text);
                if at.saturating_add(part.len()) > LONGEST {
                    return Err(TOO_LONG);
                }
                let mut held = held!(self, key, Text);
                let length = held.len().max(at + part.len());
                held.resize(length, 0);
                held[at..at + part.len()].copy_from_slice(part);
                out.count(held.len());
                self.watched.forget(key);
            }
            ("LCS", [one, other, options @ ..]) => self.common(one, other, options, out)?,
            _ => return Err(WORDS),
        }
        Ok(())
    }

    /// When a key expires that is to last so long, or until then.
    fn until(&self, (word, time): (&[u8], &[u8])) -> Result<u64, &'static str> {
        let unit = if word[0].eq_ignore_ascii_case(&b'E') { 1000 } else { 1 };
        let from = if word.len() > 2 { self.clock_offset } else { self.now as i64 };
        let until = integer(time)?
            .checked_mul(unit)
            .filter(|time| *time > 0)
            .and_then(|time| time.checked_add(from));
        until.map(|until| until.max(0) as u64).ok_or(NO_TIME)
    }

    /// `SET` with its options.
    fn set(&mut self, key: &[u8], value: &[u8], options: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let options = Options::read(options)?;
        if options.persists {
            return Err(SYNTAX);
        }
        let until = options.time.map(|time| self.until(time)).transpose()?;
        let there = self.keys.contains(key);
        let may = if options.new { !there } else { there || !options.old };
        match options.get {
            true => out.maybe(look!(self, key, Text)),
            false if may => out.ok(),
            false => out.nothing(),
        }
        if may {
            if !options.keeps {
                self.keys.persist(key);
            }
            self.put(key, value);
            if let Some(until) = until {
                self.expire_at(key, until);
            }
        }
        Ok(())
    }

    fn get_and_expire(&mut self, key: &[u8], options: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let options = Options::read(options)?;
        if options.new || options.old || options.get || options.keeps {
            return Err(SYNTAX);
        }
        let held = look!(self, key, Text);
        out.maybe(held);
        if held.is_some() {
            match options.time.map(|time| self.until(time)).transpose()? {
                Some(until) => self.expire_at(key, until),
                None if options.persists && self.keys.persist(key) => self.watched.forget(key),
                None => {}
            }
        }
        Ok(())
    }

    pub(super) fn add(&mut self, key: &[u8], by: i64, out: &mut Reply<'_>) -> Answer {
        let sum = sum(look!(self, key, Text).map_or(Ok(0), |held| integer(held))?, by)?;
        self.put(key, sum.to_string().as_bytes());
        out.number(sum);
        Ok(())
    }
}
