//! Whether a cluster with liars signs its batches, and with which keys. For example, p0 starts with
//! an empty directory, and two of its three peers have the same keys and no earlier data. Then the
//! cluster is *founded* with signatures, whatever the last peer claims to be.
//!
//! This is `signers 1`:
//!
//! ```text
//! after a heartbeat  1 | digest of the public keys u64 | is inherited u8
//! after a roster     1 | 0 (undecided), 1 (founded) or 2 (inherited) | option of the confirmed digest
//! ```

use heardof_core::value::{DecodeError, Value};
use heardof_core::{Pid, Set};

const FORMAT: u8 = 1;

/// How a cluster with liars has begun.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Provenance {
    /// This process has no data of its own, and has not heard enough peers.
    Undecided,
    /// n − f processes have begun with signed batches. The rest count as faulty if they have not.
    Founded,
    /// This process, or f + 1 peers, have begun without them.
    Inherited(KeySupport),
}

/// How many processes have the public keys of this one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum KeySupport {
    /// Fewer than n − f.
    Few,
    /// n − f have had them.
    Quorum,
    /// All have them now.
    All,
}

/// What a process says of itself in a heartbeat.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Stance {
    keys: u64,
    is_inherited: bool,
}

impl Stance {
    pub(super) fn encode(self, out: &mut Vec<u8>) {
        (FORMAT, self.keys, self.is_inherited).encode(out);
    }

    pub(super) fn decode(input: &mut &[u8]) -> Option<Stance> {
        let (FORMAT, keys, is_inherited) = Value::decode(input).ok()? else { return None };
        Some(Stance { keys, is_inherited })
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Beginning {
    Undecided,
    Founded,
    Inherited,
}

#[derive(Debug)]
pub(crate) struct Signers {
    n: usize,
    /// The digest of the public keys of this process. `None` unless it signs batches.
    keys: Option<u64>,
    /// The digest that n − f processes have had. The stream is verified with these keys for ever.
    confirmed: Option<u64>,
    beginning: Beginning,
    has_data: bool,
    /// The peers whose last heartbeat had the same keys.
    supporters: Set<Pid>,
    /// The peers that have begun without signed batches, or cannot verify them.
    heirs: Set<Pid>,
    /// The peers that were reported as lacking the keys.
    reported: Set<Pid>,
}

impl Signers {
    pub(super) fn new(n: usize) -> Signers {
        Signers {
            n,
            keys: None,
            confirmed: None,
            beginning: Beginning::Inherited,
            has_data: false,
            supporters: Set::new(),
            heirs: Set::new(),
            reported: Set::new(),
        }
    }

    /// Notes that the log of the node has a record.
    pub(super) fn note_data(&mut self) {
        self.has_data = true;
    }

    /// Reads what follows the roster in its record.
    pub(super) fn recover(&mut self, mut rest: &[u8]) -> Result<(), DecodeError> {
        self.note_data();
        if rest.is_empty() {
            return Ok(());
        }

        let (format, beginning, confirmed) = <(u8, u8, Option<u64>)>::decode(&mut rest)?;
        let all = [Beginning::Undecided, Beginning::Founded, Beginning::Inherited];
        let known = all.get(usize::from(beginning)).filter(|_| format == FORMAT);
        self.beginning = *known.ok_or(DecodeError::NotCanonical { of: "signers" })?;
        self.confirmed = confirmed;
        Ok(())
    }

    /// Appends nothing for a process that has never had to do with signed batches.
    pub(super) fn append_to_record(&self, record: &mut Vec<u8>) {
        if self.beginning != Beginning::Inherited || self.confirmed.is_some() {
            (FORMAT, self.beginning as u8, self.confirmed).encode(record);
        }
    }

    /// Sets the keys after recovery. Returns false if other ones were confirmed.
    pub(crate) fn declare(&mut self, keys: Option<u64>) -> bool {
        self.keys = keys;
        if keys.is_some() && !self.has_data {
            self.beginning = Beginning::Undecided;
        }
        self.confirmed.is_none() || self.confirmed == keys
    }

    pub(super) fn stance(&self) -> Option<Stance> {
        Some(Stance { keys: self.keys?, is_inherited: self.beginning == Beginning::Inherited })
    }

    /// Notes the stance of a peer. Returns whether the record has changed.
    pub(super) fn hear(&mut self, from: Pid, stance: Option<Stance>, faulty: usize) -> bool {
        let Some(keys) = self.keys else { return false };
        let before = (self.beginning, self.confirmed);
        include(&mut self.supporters, from, stance.is_some_and(|stance| stance.keys == keys));
        include(&mut self.heirs, from, stance.is_none_or(|stance| stance.is_inherited));

        let is_quorum = |peers: usize| peers + 1 + faulty >= self.n;
        if is_quorum(self.supporters.len()) {
            self.confirmed = Some(keys);
        }

        // n − f founders and f + 1 heirs would share a process.
        let founders = self.supporters.iter().filter(|q| !self.heirs.contains(q)).count();
        if self.beginning == Beginning::Undecided && self.heirs.len() > faulty {
            self.beginning = Beginning::Inherited;
        } else if self.beginning == Beginning::Undecided && is_quorum(founders) {
            self.beginning = Beginning::Founded;
        }
        (self.beginning, self.confirmed) != before
    }

    /// Whether `q`, which was just heard, lacks the keys. True at most once.
    pub(super) fn take_lack(&mut self, q: Pid) -> bool {
        let is_new =
            self.keys.is_some() && !self.supporters.contains(&q) && !self.reported.contains(&q);
        if is_new {
            self.reported.insert(q);
        }
        is_new
    }

    pub(crate) fn provenance(&self) -> Provenance {
        let support = match self.confirmed {
            None => KeySupport::Few,
            Some(_) if self.supporters.len() + 1 < self.n => KeySupport::Quorum,
            Some(_) => KeySupport::All,
        };
        match self.beginning {
            Beginning::Undecided => Provenance::Undecided,
            Beginning::Founded => Provenance::Founded,
            Beginning::Inherited => Provenance::Inherited(support),
        }
    }
}

fn include(set: &mut Set<Pid>, q: Pid, is_member: bool) {
    if is_member {
        set.insert(q);
    } else {
        set.remove(&q);
    }
}

#[cfg(test)]
mod tests {
    use super::KeySupport::{All, Few, Quorum};
    use super::Provenance::{Founded, Inherited, Undecided};
    use super::*;

    /// p0 of four after hearing p1, p2, ..: `n` is a new peer, `u` one with unsigned data, `e` one
    /// without keys, and `k` a new one with other keys.
    fn after(has_data: bool, peers: &str) -> Signers {
        let mut signers = Signers::new(4);
        signers.has_data = has_data;
        assert!(signers.declare(Some(7)));
        for (letter, q) in peers.chars().zip(1..) {
            let keys = if letter == 'k' { 8 } else { 7 };
            let stance = (letter != 'e').then_some(Stance { keys, is_inherited: letter == 'u' });
            signers.hear(Pid::new(q), stance, 1);
        }
        signers
    }

    #[test]
    fn one_peer_decides_nothing_and_prevents_no_founding() {
        for (has_data, peers, expected) in [
            (false, "n", Undecided),
            (false, "e", Undecided),
            (false, "nk", Undecided),
            (false, "nu", Undecided),
            (false, "enn", Founded),
            (false, "unn", Founded),
            (false, "knn", Founded),
            (false, "nee", Inherited(Few)),
            (false, "nuu", Inherited(All)),
            (true, "nn", Inherited(Quorum)),
            (true, "uue", Inherited(Quorum)),
            (true, "ukk", Inherited(Few)),
            (true, "uuu", Inherited(All)),
        ] {
            assert_eq!(after(has_data, peers).provenance(), expected, "{has_data} {peers}");
        }
    }

    #[test]
    fn a_restart_keeps_the_provenance_and_refuses_other_keys_once_they_are_confirmed() {
        for (has_data, peers, expected, accepts_others) in [
            (false, "", Undecided, true),
            (false, "nn", Founded, false),
            (true, "u", Inherited(Few), true),
            (true, "uuu", Inherited(Quorum), false),
        ] {
            let mut record = vec![];
            after(has_data, peers).append_to_record(&mut record);
            let mut restarted = Signers::new(4);
            restarted.recover(&record).unwrap();

            assert_eq!([None, Some(8)].map(|keys| restarted.declare(keys)), [accepts_others; 2]);
            assert!(restarted.declare(Some(7)));
            assert_eq!(restarted.provenance(), expected, "{has_data} {peers}");
        }
    }
}
