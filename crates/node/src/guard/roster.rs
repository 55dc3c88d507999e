//! The identity of a cluster: the *life* of each process, a random number that stands for its data
//! directory. For example, p0 has heard p2 in life 7, so it refuses a p2 with life 9.
//!
//! The roster is a record of the node's log. This is `roster 1`:
//!
//! ```text
//! record  magic "HOJOURN1" | 0 u64 | roster        (or the roster alone)
//! roster  1 | count u16 | life ..
//! life    0 (never heard) | 1 (perhaps heard, without a number) | 2 number u64
//! ```
//!
//! To the [journal](crate::journal), the record is an obsolete entry of generation 0.

use crate::journal::MAGIC;
use crate::lineage::Founders;
use heardof_core::Pid;
use heardof_core::value::{DecodeError, Value, digest_bytes};

const FORMAT: u8 = 1;
const RECORD_PREFIX: &[u8] = [MAGIC, [0; 8]].as_flattened();

/// What a process knows about the data directory of a member.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Life {
    /// The member is not known to have taken part in a round.
    Unheard,
    /// It may have taken part while it or this process had no guard.
    Unnumbered,
    Numbered(u64),
}

impl Life {
    pub(super) fn number(self) -> Option<u64> {
        if let Life::Numbered(number) = self { Some(number) } else { None }
    }
}

/// Why two processes do not belong together.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Mismatch {
    OtherCluster,
    /// This one of the two has taken part with another data directory.
    LostState(Pid),
}

/// The lives as `owner` knows them. Its own is always numbered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Roster {
    owner: Pid,
    lives: Vec<Life>,
}

impl Roster {
    pub(super) fn new(owner: Pid, n: usize, life: u64) -> Roster {
        let mut lives = vec![Life::Unheard; n];
        lives[owner.index()] = Life::Numbered(life);
        Roster { owner, lives }
    }

    pub(super) fn life(&self, q: Pid) -> Life {
        self.lives[q.index()]
    }

    /// Records a life, unless `q` has a numbered one. Returns whether the roster has changed.
    pub(super) fn learn(&mut self, q: Pid, life: Life) -> bool {
        let known = &mut self.lives[q.index()];
        let is_new = known.number().is_none() && life != Life::Unheard && life != *known;
        if is_new {
            *known = life;
        }
        is_new
    }

    pub(super) fn is_complete(&self) -> bool {
        self.lives.iter().all(|life| life.number().is_some())
    }

    /// A digest of all lives, once they are known.
    pub(super) fn identity(&self) -> Option<u64> {
        self.is_complete().then(|| digest_bytes(&self.to_bytes()))
    }

    /// Whether nothing shows yet to which cluster its owner belongs.
    fn is_blank(&self) -> bool {
        self.lives.iter().filter(|life| **life != Life::Unheard).count() == 1
    }

    fn founders(&self) -> Founders {
        let numbers = self.lives.iter().filter_map(|life| life.number());
        Founders(if self.is_blank() { vec![] } else { numbers.collect() })
    }

    /// Compares the rosters of two processes. Each of `faulty` liars may have told them different
    /// lives.
    pub(super) fn admit(&self, theirs: &Roster, faulty: usize) -> Result<(), Mismatch> {
        let differs = |q: &Pid| {
            let numbers = self.life(*q).number().zip(theirs.life(*q).number());
            numbers.is_some_and(|(here, there)| here != there)
        };
        let replaced = [self.owner, theirs.owner].into_iter().find(differs);
        let differences = Pid::all(self.lives.len()).filter(differs).count();

        // Without a difference, disjoint lists are those of two parts that have not met yet.
        let is_suspicious = replaced.is_some() || differences > faulty;
        if is_suspicious && self.founders().exclude(&theirs.founders()) {
            return Err(Mismatch::OtherCluster);
        }
        replaced.map_or(Ok(()), |q| Err(Mismatch::LostState(q)))
    }

    pub(super) fn to_record(&self) -> Vec<u8> {
        [RECORD_PREFIX, &self.to_bytes()].concat()
    }

    /// The roster at the start of a record, and the rest of the record.
    pub(super) fn from_record(
        owner: Pid,
        n: usize,
        record: &[u8],
    ) -> Result<(Roster, &[u8]), DecodeError> {
        let mut rest = record.strip_prefix(RECORD_PREFIX).unwrap_or(record);
        Ok((Roster::decode(owner, n, &mut rest)?, rest))
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let mut out = vec![FORMAT];
        (self.lives.len() as u16).encode(&mut out);
        for life in &self.lives {
            match *life {
                Life::Unheard => out.push(0),
                Life::Unnumbered => out.push(1),
                Life::Numbered(number) => (2_u8, number).encode(&mut out),
            }
        }
        out
    }

    pub(super) fn decode(owner: Pid, n: usize, input: &mut &[u8]) -> Result<Roster, DecodeError> {
        let (format, count) = <(u8, u16)>::decode(input)?;
        if format != FORMAT {
            return Err(DecodeError::BadTag { of: "the format of a roster", found: format });
        }

        let life = |_| match u8::decode(input)? {
            0 => Ok(Life::Unheard),
            1 => Ok(Life::Unnumbered),
            2 => u64::decode(input).map(Life::Numbered),
            found => Err(DecodeError::BadTag { of: "a life in a roster", found }),
        };
        let lives = (0..count).map(life).collect::<Result<Vec<_>, _>>()?;
        if lives.len() != n || lives[owner.index()].number().is_none() {
            return Err(DecodeError::NotCanonical { of: "roster" });
        }
        Ok(Roster { owner, lives })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A letter is a number, `?` an unnumbered life, and `-` none.
    fn roster(owner: usize, text: &str) -> Roster {
        let life = |letter| match letter {
            b'-' => Life::Unheard,
            b'?' => Life::Unnumbered,
            letter => Life::Numbered(u64::from(letter)),
        };
        Roster { owner: Pid::new(owner), lives: text.bytes().map(life).collect() }
    }

    #[test]
    fn both_processes_reach_the_same_verdict() {
        let lost = Err(Mismatch::LostState(Pid::new(1)));
        let foreign = Err(Mismatch::OtherCluster);
        for (first, second, faulty, expected) in [
            ("abcd", "abcd", 0, Ok(())),
            ("a-cd", "-b--", 0, Ok(())),
            ("a-c-", "-b-d", 0, Ok(())),
            ("a???", "?b??", 0, Ok(())),
            ("abcd", "abxd", 0, Ok(())),
            ("a-c-", "-bx-", 1, Ok(())),
            ("a-c-", "-bx-", 0, foreign),
            ("abcd", "wxyz", 1, foreign),
            ("abcd", "?x??", 0, foreign),
            ("abcd", "-x--", 0, lost),
            ("abcd", "-xc-", 0, lost),
        ] {
            let pair = [roster(0, first), roster(1, second)];
            let verdicts = [0, 1].map(|k| pair[k].admit(&pair[1 - k], faulty));
            assert_eq!(verdicts, [expected; 2], "{first} {second}");

            for record in [pair[1].to_record(), pair[1].to_bytes()] {
                assert_eq!(
                    Roster::from_record(Pid::new(1), 4, &record),
                    Ok((pair[1].clone(), &[][..]))
                );
            }
        }
    }
}
