//! Scans of keys, and of the fields and members that a key holds.

use super::numbers::{integer, is};
use super::pattern::is_like;
use super::reply::Reply;
use super::{Answer, Held, SYNTAX, Store, WRONG_TYPE};
use std::borrow::Cow;

/// How many elements a scan looks at, if it does not say.
const SOME: usize = 10;

struct Scan<'a> {
    from: u64,
    pattern: Option<&'a [u8]>,
    count: usize,
    kind: Option<&'a [u8]>,
}

impl<'a> Scan<'a> {
    fn read(from: &[u8], options: &[&'a [u8]]) -> Result<Scan<'a>, &'static str> {
        let from = std::str::from_utf8(from)
            .ok()
            .and_then(|from| from.parse().ok())
            .ok_or("-ERR invalid cursor\r\n")?;
        let mut scan = Scan { from, pattern: None, count: SOME, kind: None };
        for option in options.chunks(2) {
            match option {
                [name, value] if is(name, "MATCH") => {
                    scan.pattern = Some(*value).filter(|pattern| *pattern != b"*")
                }
                [name, value] if is(name, "TYPE") => scan.kind = Some(*value),
                [name, value] if is(name, "COUNT") => {
                    scan.count = usize::try_from(integer(value)?)
                        .ok()
                        .filter(|count| *count > 0)
                        .ok_or(SYNTAX)?;
                }
                _ => return Err(SYNTAX),
            }
        }
        Ok(scan)
    }

    fn fits(&self, name: &[u8]) -> bool {
        self.pattern.is_none_or(|pattern| is_like(pattern, name))
    }
}

impl Store {
    pub(super) fn scan(&self, from: &[u8], options: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let scan = Scan::read(from, options)?;
        let mut found = vec![];
        let next = self.keys.scan(scan.from, scan.count, |key, held| {
            let fits = scan.fits(key) && scan.kind.is_none_or(|kind| is(kind, &held.kind()[1..]));
            found.extend(fits.then_some(key));
        });
        out.list(2);
        out.bulk(next.to_string().as_bytes());
        out.all(found.into_iter());
        Ok(())
    }

    /// `kind`: as `TYPE` says it.
    pub(super) fn scan_held(
        &self,
        kind: &str,
        key: &[u8],
        from: &[u8],
        options: &[&[u8]],
        out: &mut Reply<'_>,
    ) -> Answer {
        let scan = Scan::read(from, options)?;
        if scan.kind.is_some() {
            return Err(SYNTAX);
        }
        let mut found: Vec<Cow<'_, [u8]>> = vec![];
        let held = self.keys.get(key).map(|held| &**held);
        if held.is_some_and(|held| held.kind() != kind) {
            return Err(WRONG_TYPE);
        }
        let next = match held {
            Some(Held::Set(held)) => held.scan(scan.from, scan.count, |member, ()| {
                found.extend(scan.fits(member).then(|| member.into()))
            }),
            Some(Held::Hash(held)) => held.scan(scan.from, scan.count, |field, value| {
                if scan.fits(field) {
                    found.extend([field.into(), value.into()]);
                }
            }),
            Some(Held::Sorted(held)) => held.scores.scan(scan.from, scan.count, |member, score| {
                if scan.fits(member) {
                    let mut text = vec![];
                    super::numbers::put_score(&mut text, *score);
                    found.extend([member.into(), text.into()]);
                }
            }),
            _ => 0,
        };
        out.list(2);
        out.bulk(next.to_string().as_bytes());
        out.all(found.into_iter());
        Ok(())
    }
}
