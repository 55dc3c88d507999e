//! The longest common subsequence of two texts.

use super::numbers::{integer, is};
use super::reply::Reply;
use super::{Answer, SYNTAX, Store, look};

/// How many pairs of characters are compared at most.
const MOST: usize = 1 << 26;

/// Where a part of both texts is: its first and last characters in each.
type Match = [(usize, usize); 2];

/// The subsequence, and the parts it is made of, from the end.
fn longest(a: &[u8], b: &[u8]) -> (Vec<u8>, Vec<Match>) {
    let width = b.len() + 1;
    let mut lengths = vec![0_u32; (a.len() + 1) * width];
    for i in 1..=a.len() {
        for j in 1..=b.len() {
            lengths[i * width + j] = if a[i - 1] == b[j - 1] {
                lengths[(i - 1) * width + j - 1] + 1
            } else {
                lengths[(i - 1) * width + j].max(lengths[i * width + j - 1])
            };
        }
    }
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
        } else if lengths[(i - 1) * width + j] > lengths[i * width + j - 1] {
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
