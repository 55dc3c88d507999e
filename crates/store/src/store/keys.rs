//! Keys, whatever they hold: when they expire, how they are called, which there are.

use super::numbers::{integer, is};
use super::pattern::is_like;
use super::reply::Reply;
use super::{Answer, NO_TIME, SYNTAX, Store};

/// On which conditions a key is to expire at another time than it does.
#[derive(Default)]
struct When {
    never: bool,
    ever: bool,
    later: bool,
    sooner: bool,
}

impl When {
    fn read(words: &[&[u8]]) -> Result<When, &'static str> {
        let mut when = When::default();
        for word in words {
            match word {
                _ if is(word, "NX") => when.never = true,
                _ if is(word, "XX") => when.ever = true,
                _ if is(word, "GT") => when.later = true,
                _ if is(word, "LT") => when.sooner = true,
                _ => return Err(SYNTAX),
            }
        }
        if when.never && (when.ever || when.later || when.sooner) {
            return Err("-ERR NX and XX, GT or LT options at the same time are not compatible\r\n");
        }
        if when.later && when.sooner {
            return Err("-ERR GT and LT options at the same time are not compatible\r\n");
        }
        Ok(when)
    }

    /// `now`: when it expires so far; what does not expire later than anything.
    fn holds(&self, now: Option<u64>, until: i64) -> bool {
        !(self.never && now.is_some()
            || self.ever && now.is_none()
            || self.later && now.is_none_or(|now| until <= now as i64)
            || self.sooner && now.is_some_and(|now| until >= now as i64))
    }
}

impl Store {
    pub(super) fn of_keys(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let now = self.now as i64;
        match (name, words) {
            ("EXPIRE", [key, time, when @ ..]) => {
                self.expires(key, (time, 1000), now, when, out)?
            }
            ("PEXPIRE", [key, time, when @ ..]) => self.expires(key, (time, 1), now, when, out)?,
            ("EXPIREAT", [key, time, when @ ..]) => {
                self.expires(key, (time, 1000), self.clock_offset, when, out)?
            }
            ("PEXPIREAT", [key, time, when @ ..]) => {
                self.expires(key, (time, 1), self.clock_offset, when, out)?
            }
            ("TTL" | "PTTL" | "EXPIRETIME" | "PEXPIRETIME", [key]) => {
                let from = if name.ends_with("TTL") { now } else { self.clock_offset };
                let left = self
                    .keys
                    .deadline(key)
                    .map(|until| until.saturating_sub_signed(from).min(i64::MAX as u64));
                let left = left.map(|left| if name.starts_with('P') { left } else { left.saturating_add(500) / 1000 } as i64);
                // -1: it lasts, -2: there is none.
                out.number(left.unwrap_or(if self.keys.contains(key) { -1 } else { -2 }));
            }
            ("PERSIST", [key]) => {
                let had_deadline = self.keys.persist(key);
                if had_deadline {
                    self.watched.forget(key);
                }
                out.flag(had_deadline);
            }
            ("DEL" | "UNLINK", keys) => {
                out.count(keys.iter().filter(|key| self.remove(key)).count())
            }
            ("EXISTS" | "TOUCH", keys) => {
                out.count(keys.iter().filter(|key| self.keys.contains(key)).count())
            }
            ("TYPE", [key]) => out.line(self.keys.get(key).map_or("+none", |held| held.kind())),
            ("RENAME" | "RENAMENX", [from, to]) => {
                if !self.keys.contains(from) {
                    return Err("-ERR no such key\r\n");
                }
                let may = name == "RENAME" || !self.keys.contains(to);
                if may && from != to {
                    self.copy(from, to);
                    self.remove(from);
                }
                if name == "RENAME" { out.ok() } else { out.flag(may) }
            }
            ("SORT" | "SORT_RO", [key, options @ ..]) => self.sort(name, key, options, out)?,
            ("DUMP", [key]) => self.dump(key, out),
            ("RESTORE", words) => self.undump(words, out)?,
            ("COPY", [from, to, options @ ..]) => self.copy_if(from, to, options, out)?,
            ("RANDOMKEY", []) => {
                let random = out.random();
                match self.keys.pick(random) {
                    Some(key) => out.bulk(key),
                    None => out.nothing(),
                }
            }
            _ => return self.of_all_keys(name, words, out),
        }
        Ok(())
    }

    fn of_all_keys(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("DBSIZE", []) => {
                self.keys.remember_count();
                out.count(self.keys.counts().0);
            }
            ("FLUSHALL" | "FLUSHDB", [] | [_]) => {
                if words.first().is_some_and(|word| !is(word, "ASYNC") && !is(word, "SYNC")) {
                    return Err(SYNTAX);
                }
                if !self.watched.is_empty() {
                    self.keys.names().for_each(|key| self.watched.forget(key));
                }
                self.keys.clear();
                out.ok();
            }
            ("KEYS", [pattern]) => {
                let found: Vec<&[u8]> =
                    self.keys.names().filter(|key| is_like(pattern, key)).collect();
                out.all(found.into_iter());
            }
            ("SCAN", [from, options @ ..]) => self.scan(from, options, out)?,
            ("MEMORY", [what, key, ..]) if is(what, "USAGE") => match self.keys.get(key) {
                Some(held) => out.count(key.len() + held.size()),
                None => out.nothing(),
            },
            // A copy is a value of its own: no key ever shows what happens to another one.
            ("OBJECT", [what, key]) if is(what, "REFCOUNT") => match self.keys.contains(key) {
                true => out.number(1),
                false => out.nothing(),
            },
            ("MEMORY" | "OBJECT", _) => {
                return Err("-ERR unknown subcommand, or a wrong number of arguments, for '@'\r\n");
            }
            _ => return Err(SYNTAX),
        }
        Ok(())
    }

    pub(super) fn remove(&mut self, key: &[u8]) -> bool {
        let was = self.keys.remove(key);
        if was {
            self.watched.forget(key);
        }
        was
    }

    /// Both hold the same until one of them changes.
    fn copy(&mut self, from: &[u8], to: &[u8]) {
        self.remove(to);
        if let Some(held) = self.keys.get(from).cloned() {
            self.insert(to, held);
            self.watched.forget(to);
        }
        if let Some(until) = self.keys.deadline(from) {
            self.expire_at(to, until);
        }
    }

    fn copy_if(
        &mut self,
        from: &[u8],
        to: &[u8],
        mut options: &[&[u8]],
        out: &mut Reply<'_>,
    ) -> Answer {
        let mut replaces = false;
        while let Some((word, rest)) = options.split_first() {
            options = rest;
            match (word, rest) {
                (word, _) if is(word, "REPLACE") => replaces = true,
                (word, [number, rest @ ..]) if is(word, "DB") => {
                    if integer(number)? != 0 {
                        return Err("-ERR DB index is out of range\r\n");
                    }
                    options = rest;
                }
                _ => return Err(SYNTAX),
            }
        }
        if from == to {
            return Err("-ERR source and destination objects are the same\r\n");
        }
        let may = self.keys.contains(from) && (replaces || !self.keys.contains(to));
        if may {
            self.copy(from, to);
        }
        out.flag(may);
        Ok(())
    }

    /// The key is gone from then on.
    pub(super) fn expire_at(&mut self, key: &[u8], until: u64) {
        if until <= self.now {
            self.remove(key);
        } else {
            self.keys.set_deadline(key, until);
            self.watched.forget(key);
        }
    }

    /// The key, if it is there, expires so many units after `from`: always, or if conditions hold.
    fn expires(
        &mut self,
        key: &[u8],
        (time, unit): (&[u8], i64),
        from: i64,
        when: &[&[u8]],
        out: &mut Reply<'_>,
    ) -> Answer {
        if let Some(word) =
            when.iter().find(|word| !["NX", "XX", "GT", "LT"].iter().any(|name| is(word, name)))
        {
            let word =
                String::from_utf8_lossy(&word[..word.len().min(64)]).replace(['\r', '\n'], " ");
            out.line(&format!("-ERR Unsupported option {word}"));
            return Ok(());
        }
        if !out.new && when.len() > 1 {
            return Err(SYNTAX);
        }
        let when = When::read(when)?;
        let until = integer(time)?
            .checked_mul(unit)
            .and_then(|after| after.checked_add(from))
            .ok_or(NO_TIME)?;
        let there = self.keys.contains(key) && when.holds(self.keys.deadline(key), until);
        if there {
            self.expire_at(key, until.max(0) as u64);
        }
        out.flag(there);
        Ok(())
    }
}
