//! The longest common subsequence of two texts.

use super::numbers::{integer, is};
use super::reply::Reply;
use super::{Answer, SYNTAX, Store, look};

/// How many pairs of characters are compared at most.
const MOST: usize = 1 << 26;

/// Where a part of both texts is: its first and last characters in each.
type Match = [(usize, usize); 2];

/// For each pair of positions one bit, in rows of `b.len()`: whether the subsequence of the texts
/// up to there is longer without the last character of `a` than without that of `b`.
fn directions(a: &[u8], b: &[u8]) -> Vec<u64> {
    let mut bits = vec![0; (a.len() * b.len()).div_ceil(64)];
    // By `MOST`, the shorter text has fewer than 2^13 characters.
    let mut row = vec![0_u16; if a.is_empty() { 0 } else { b.len() }];
    let mut at = 0;
    for one in a {
        let (mut diagonal, mut left) = (0, 0);
        for (other, above) in b.iter().zip(&mut row) {
            bits[at / 64] |= u64::from(*above > left) << (at % 64);
            left = if one == other { diagonal + 1 } else { left.max(*above) };
            diagonal = std::mem::replace(above, left);
            at += 1;
        }
    }
    bits
}

/// The subsequence, and the parts it is made of, from the end.
fn longest(a: &[u8], b: &[u8]) -> (Vec<u8>, Vec<Match>) {
    let bits = directions(a, b);
    let is_set = |at: usize| bits[at / 64] >> (at % 64) & 1 == 1;
    let (mut i, mut j, mut text, mut matches): (_, _, _, Vec<Match>) =
        (a.len(), b.len(), vec![], vec![]);
    while i > 0 && j > 0 {
        if a[i - 1] == b[j - 1] {
            (i, j) = (i - 1, j - 1);
            text.push(a[i]);
            match matches.last_mut().filter(|last| last[0].0 == i + 1 && last[1].0 == j + 1) {
                Some(last) => (last[0].0, last[1].0) = (i, j),
                None => matches.push([(i, i), (j, j)]),
            }
        } else if is_set((i - 1) * b.len() + j - 1) {
            i -= 1;
        } else {
            j -= 1;
        }
    }
    text.reverse();
    (text, matches)
}

impl Store {
    pub(super) fn common(
        &self,
        one: &[u8],
        other: &[u8],
        mut options: &[&[u8]],
        out: &mut Reply<'_>,
    ) -> Answer {
        let text = |key: &[u8]| Ok(look!(self, key, Text).map_or(&[][..], Vec::as_slice));
        let texts: Result<[&[u8]; 2], &'static str> =
            text(one).and_then(|one| Ok([one, text(other)?]));
        let [a, b] = texts.map_err(|_| "-ERR The specified keys must contain string values\r\n")?;
        let (mut length, mut places, mut lengths, mut least) = (false, false, false, 0);
        while let Some((word, rest)) = options.split_first() {
            options = rest;
            match word {
                _ if is(word, "LEN") => length = true,
                _ if is(word, "IDX") => places = true,
                _ if is(word, "WITHMATCHLEN") => lengths = true,
                _ if is(word, "MINMATCHLEN") => {
                    let (number, rest) = rest.split_first().ok_or(SYNTAX)?;
                    (least, options) = (integer(number)?.max(0) as usize, rest);
                }
                _ => return Err(SYNTAX),
            }
        }
        if length && places {
            return Err("-ERR If you want both the length and indexes, please just use IDX.\r\n");
        }
        if (a.len() + 1).saturating_mul(b.len() + 1) > MOST {
            return Err(
                "-ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len\r\n",
            );
        }
        let (text, matches) = longest(a, b);
        if length {
            out.count(text.len());
        } else if places {
            let size = |found: &Match| found[0].1 + 1 - found[0].0;
            let matches: Vec<&Match> =
                matches.iter().filter(|found| size(found) >= least).collect();
            out.map(2);
            out.bulk(b"matches");
            out.list(matches.len());
            for found in matches {
                out.list(2 + usize::from(lengths));
                for (from, to) in found {
                    out.list(2);
                    out.count(*from);
                    out.count(*to);
                }
                if lengths {
                    out.count(size(found));
                }
            }
            out.bulk(b"len");
            out.count(text.len());
        } else {
            out.bulk(&text);
        }
        Ok(())
    }
}
