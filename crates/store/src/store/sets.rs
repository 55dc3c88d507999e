//! Sets.

use super::hashes::{put_chosen, random_elements};
use super::lists::{NO_KEYS, numbered};
use super::numbers::{count, integer, is};
use super::reply::Reply;
use super::{Answer, Held, SYNTAX, Store, WORDS, held, look};
use crate::store::table::Table;

impl Store {
    pub(super) fn of_sets(&mut self, name: &str, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        match (name, words) {
            ("SADD", [key, members @ ..]) => {
                let mut held = held!(self, key, Set);
                let new = members.iter().filter(|member| held.insert(member, ()).is_none()).count();
                if new > 0 {
                    self.watched.forget(key);
                }
                out.count(new);
            }
            ("SREM", [key, members @ ..]) => out.count(self.remove_members(key, members)?),
            ("SPOP", [key, most @ ..]) => self.pop_members(key, most, out)?,
            ("SMOVE", [from, to, member]) => {
                let there = look!(self, from, Set).is_some_and(|held| held.contains(member));
                if look!(self, from, Set).is_some() {
                    look!(self, to, Set);
                }
                if there && from != to {
                    self.remove_members(from, &[member])?;
                    held!(self, to, Set).insert(member, ());
                    self.watched.forget(to);
                }
                out.flag(there);
            }
            ("SCARD", [key]) => out.count(look!(self, key, Set).map_or(0, Table::len)),
            ("SISMEMBER", [key, member]) => {
                out.flag(look!(self, key, Set).is_some_and(|held| held.contains(member)))
            }
            ("SMISMEMBER", [key, members @ ..]) => {
                let held = look!(self, key, Set);
                out.list(members.len());
                members
                    .iter()
                    .for_each(|member| out.flag(held.is_some_and(|held| held.contains(member))));
            }
            ("SMEMBERS", [key]) => put_members(look!(self, key, Set), out),
            ("SINTER" | "SUNION" | "SDIFF", keys) => {
                put_members(Some(&self.combined(name, keys)?), out)
            }
            ("SINTERCARD", words) => {
                let too_many = "-ERR Number of keys can't be greater than number of args\r\n";
                let (keys, options) = numbered(words, NO_KEYS)
                    .map_err(|why| if why == SYNTAX { too_many } else { why })?;
                let most = limit(options)?;
                out.count(common(&self.sets(keys)?).take(most).count());
            }
            ("SINTERSTORE" | "SUNIONSTORE" | "SDIFFSTORE", [to, keys @ ..]) => {
                let combined = self.combined(name, keys)?;
                out.count(combined.len());
                self.remove(to);
                if !combined.is_empty() {
                    self.insert(to, Held::Set(combined));
                    self.watched.forget(to);
                }
            }
            ("SRANDMEMBER", [key]) => {
                let random = out.random();
                match look!(self, key, Set).and_then(|held| held.pick(random)) {
                    Some((member, ())) => out.bulk(member),
                    None => out.nothing(),
                }
            }
            ("SRANDMEMBER", [key, count]) => {
                let chosen = random_elements(look!(self, key, Set), count, &[], "", out)?;
                put_chosen(&chosen, false, out, |(), _| ());
            }
            ("SSCAN", [key, from, options @ ..]) => {
                self.scan_held("+set", key, from, options, out)?
            }
            ("SRANDMEMBER", _) => return Err(SYNTAX),
            _ => return Err(WORDS),
        }
        Ok(())
    }

    fn remove_members(&mut self, key: &[u8], members: &[&[u8]]) -> Result<usize, &'static str> {
        if look!(self, key, Set).is_none() {
            return Ok(0);
        }
        let mut held = held!(self, key, Set);
        let gone = members.iter().filter(|member| held.remove(member).is_some()).count();
        drop(held);
        if gone > 0 {
            self.watched.forget(key);
            self.drop_empty(key);
        }
        Ok(gone)
    }

    /// `SPOP`: random members. Logs of release 0.1.0 have no random numbers: there the smallest
    /// ones went.
    fn pop_members(&mut self, key: &[u8], most: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let wanted = match most {
            [] => None,
            [most] => Some(count(most)?),
            _ => return Err(SYNTAX),
        };
        let chosen: Vec<Vec<u8>> = match look!(self, key, Set) {
            None => vec![],
            Some(held) if out.seed == 0 => {
                let mut all: Vec<&[u8]> = held.names().collect();
                all.sort_unstable();
                all.into_iter().take(wanted.unwrap_or(1)).map(<[u8]>::to_vec).collect()
            }
            Some(held) => held
                .choose(wanted.unwrap_or(1), || out.random())
                .into_iter()
                .map(|(member, ())| member.to_vec())
                .collect(),
        };
        self.remove_members(key, &chosen.iter().map(Vec::as_slice).collect::<Vec<_>>())?;
        if wanted.is_none() {
            out.maybe(chosen.first());
        } else {
            out.set(chosen.len());
            chosen.iter().for_each(|member| out.bulk(member));
        }
        Ok(())
    }

    fn sets(&self, keys: &[&[u8]]) -> Result<Vec<Option<&Table<()>>>, &'static str> {
        keys.iter().map(|key| Ok(look!(self, key, Set))).collect()
    }

    /// What is in all of these sets, in any, or in the first alone.
    fn combined(&self, name: &str, keys: &[&[u8]]) -> Result<Table<()>, &'static str> {
        let sets = self.sets(keys)?;
        if name.starts_with("SI") {
            return Ok(collected(common(&sets)));
        }

        let Some((first, rest)) = sets.split_first() else { return Ok(Table::default()) };
        let mut combined = first.cloned().unwrap_or_default();
        for set in rest.iter().flatten() {
            if name.starts_with("SU") {
                set.names().for_each(|member| _ = combined.insert(member, ()));
            } else if set.len() < combined.len() {
                set.names().for_each(|member| _ = combined.remove(member));
            } else {
                combined = collected(combined.names().filter(|member| !set.contains(member)));
            }
        }
        Ok(combined)
    }
}

/// The members of all these sets. Only the smallest one is traversed.
fn common<'a>(sets: &[Option<&'a Table<()>>]) -> impl Iterator<Item = &'a [u8]> {
    let smallest = sets.iter().min_by_key(|set| set.map_or(0, Table::len)).copied().flatten();
    let members = smallest.into_iter().flat_map(Table::names);
    members.filter(|member| sets.iter().all(|set| set.is_some_and(|set| set.contains(member))))
}

fn collected<'a>(members: impl Iterator<Item = &'a [u8]>) -> Table<()> {
    let mut set = Table::default();
    members.for_each(|member| _ = set.insert(member, ()));
    set
}

/// `LIMIT number`, or nothing; 0: all.
pub(super) fn limit(options: &[&[u8]]) -> Result<usize, &'static str> {
    match options {
        [] => Ok(usize::MAX),
        [word, number] if is(word, "LIMIT") => {
            match integer(number).ok().and_then(|number| usize::try_from(number).ok()) {
                Some(0) => Ok(usize::MAX),
                number => number.ok_or("-ERR LIMIT can't be negative\r\n"),
            }
        }
        _ => Err(SYNTAX),
    }
}

fn put_members(held: Option<&Table<()>>, out: &mut Reply<'_>) {
    out.set(held.map_or(0, Table::len));
    held.iter().flat_map(|held| held.names()).for_each(|member| out.bulk(member));
}
