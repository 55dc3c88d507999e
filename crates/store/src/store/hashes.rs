//! Hashes.

use super::numbers::{decimal_sum, integer, is, old_sum, sum};
use super::reply::Reply;
use super::{Answer, SYNTAX, Store, WORDS, held, look};
use crate::store::table::Table;

impl Store {
    pub(super) fn of_hashes(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("HSET" | "HMSET", [key, pairs @ ..]) => {
                let (pairs, []) = pairs.as_chunks::<2>() else { return Err(WORDS) };
                let mut held = held!(self, key, Hash);
                let new = pairs
                    .iter()
                    .filter(|[field, value]| held.insert(field, value.to_vec()).is_none())
                    .count();
                self.watched.forget(key);
                if name == "HSET" { out.count(new) } else { out.ok() }
            }
            ("HSETNX", [key, field, value]) => {
                let there = look!(self, key, Hash).is_some_and(|held| held.contains(field));
                if !there {
                    held!(self, key, Hash).insert(field, value.to_vec());
                    self.watched.forget(key);
                }
                out.flag(!there);
            }
            ("HGET", [key, field]) => {
                out.maybe(look!(self, key, Hash).and_then(|held| held.get(field)))
            }
            ("HMGET", [key, fields @ ..]) => {
                let held = look!(self, key, Hash);
                out.list(fields.len());
                fields.iter().for_each(|field| out.maybe(held.and_then(|held| held.get(field))));
            }
            ("HDEL", [key, fields @ ..]) => {
                let mut gone = 0;
                if look!(self, key, Hash).is_some() {
                    let mut held = held!(self, key, Hash);
                    gone = fields.iter().filter(|field| held.remove(field).is_some()).count();
                }
                if gone > 0 {
                    self.watched.forget(key);
                    self.drop_empty(key);
                }
                out.count(gone);
            }
            ("HLEN", [key]) => out.count(look!(self, key, Hash).map_or(0, Table::len)),
            ("HEXISTS", [key, field]) => {
                out.flag(look!(self, key, Hash).is_some_and(|held| held.contains(field)))
            }
            ("HSTRLEN", [key, field]) => out
                .count(look!(self, key, Hash).and_then(|held| held.get(field)).map_or(0, Vec::len)),
            ("HINCRBY", [key, field, by]) => {
                let by = integer(by)?;
                let now = look!(self, key, Hash).and_then(|held| held.get(field));
                let new = sum(
                    now.map_or(Ok(0), |held| {
                        integer(held).map_err(|_| "-ERR hash value is not an integer\r\n")
                    })?,
                    by,
                )?;
                held!(self, key, Hash).insert(field, new.to_string().into_bytes());
                self.watched.forget(key);
                out.number(new);
            }
            ("HINCRBYFLOAT", [key, field, by]) => {
                let now = look!(self, key, Hash).and_then(|held| held.get(field));
                if now.is_some_and(|now| super::numbers::float(now).is_err()) {
                    return Err("-ERR hash value is not a float\r\n");
                }
                let sum = if out.new { decimal_sum } else { old_sum };
                let new = sum(now.map_or(b"0", Vec::as_slice), by)?;
                out.bulk(&new);
                held!(self, key, Hash).insert(field, new);
                self.watched.forget(key);
            }
            ("HGETALL", [key]) => {
                let held = look!(self, key, Hash);
                out.map(held.map_or(0, Table::len));
                for (field, value) in held.iter().flat_map(|held| held.iter()) {
                    out.bulk(field);
                    out.bulk(value);
                }
            }
            ("HKEYS" | "HVALS", [key]) => {
                let held = look!(self, key, Hash);
                out.list(held.map_or(0, Table::len));
                let all = held.iter().flat_map(|held| held.iter());
                all.for_each(|(field, value)| {
                    out.bulk(if name == "HKEYS" { field } else { value })
                });
            }
            ("HSCAN", [key, from, options @ ..]) => {
                self.scan_held("+hash", key, from, options, out)?
            }
            ("HRANDFIELD", [key]) => {
                let random = out.random();
                match look!(self, key, Hash).and_then(|held| held.pick(random)) {
                    Some((field, _)) => out.bulk(field),
                    None => out.nothing(),
                }
            }
            ("HRANDFIELD", [key, count, options @ ..]) => {
                let chosen =
                    random_elements(look!(self, key, Hash), count, options, "WITHVALUES", out)?;
                put_chosen(&chosen, !options.is_empty(), out, |value, out| out.bulk(value));
            }
            _ => return Err(SYNTAX),
        }
        Ok(())
    }
}

/// So many random elements: different ones, or, if the number is negative, each time any.
pub(super) fn random_elements<'a, V: Clone>(
    held: Option<&'a Table<V>>,
    count: &[u8],
    options: &[&[u8]],
    with: &str,
    out: &mut Reply<'_>,
) -> Result<Vec<(&'a [u8], &'a V)>, &'static str> {
    let count = integer(count)?;
    if options.len() > 1 || options.first().is_some_and(|word| !is(word, with)) {
        return Err(SYNTAX);
    }
    // Twice as many words as this have to be countable.
    if count.unsigned_abs() > i64::MAX as u64 / 2 {
        return Err("-ERR value is out of range\r\n");
    }
    let Some(held) = held else { return Ok(vec![]) };
    let most = count.unsigned_abs() as usize;
    if count >= 0 {
        return Ok(held.choose(most, || out.random()));
    }
    if most > MOST {
        return Err("-ERR value is out of range: at most 1048576 elements, if each may come \
                    several times\r\n");
    }
    if out.is_too_long() {
        // The reply will be discarded, but a later `SPOP` in the same transaction depends on the
        // state of the generator.
        out.skip_random(most as u64);
        return Ok(vec![]);
    }
    Ok(held.pick_many(most, || out.random()))
}

/// How many elements are drawn that may be the same.
const MOST: usize = 1 << 20;

/// Elements, or pairs of them and what belongs to them.
pub(super) fn put_chosen<V>(
    chosen: &[(&[u8], &V)],
    pairs: bool,
    out: &mut Reply<'_>,
    put: impl Fn(&V, &mut Reply<'_>),
) {
    if !pairs {
        return out.all(chosen.iter().map(|(name, _)| name));
    }
    out.pairs(chosen.len());
    for (name, value) in chosen {
        out.pair();
        out.bulk(name);
        put(value, out);
    }
}
