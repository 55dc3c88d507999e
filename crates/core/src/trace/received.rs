//! The messages in a recording. The model cannot compute what a faulty process sent, so format 4
//! has every message before its round:
//!
//! ```text
//! message 2 p3 Some(7) #..
//! round 2 state 9ae16a3b2f90404f coin - heard p0:c3b4..,p3:07ff.. request - #..
//! ```

use super::{HEADER_LINES, Trace, TraceError, pid, sealed, unsealed};
use crate::signatures::{Claim, Knowledge};
use crate::{Datum, Pid, Set, Sort};
use std::collections::BTreeMap;

/// A message that a process has received from another.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Received {
    /// Its round.
    pub round: usize,
    /// Its sender.
    pub from: Pid,
    /// The message, as text.
    pub text: String,
}

impl Received {
    /// The message `text` of a round and a sender.
    pub fn new(round: usize, from: Pid, text: String) -> Received {
        Received { round, from, text }
    }

    /// Its line in a recording, with checksum and line end.
    pub fn line(&self) -> String {
        sealed(&format!("message {} {} {}", self.round, self.from, self.text))
    }

    pub(super) fn parse(line: &str) -> Option<Received> {
        let mut parts = line.strip_prefix("message ")?.splitn(3, ' ');
        Some(Received {
            round: parts.next()?.parse().ok()?,
            from: pid(parts.next()?)?,
            text: parts.next()?.to_string(),
        })
    }
}

/// The messages of a run that the model cannot compute, and the processes that have no recording
/// because they are faulty.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Forgeries {
    faulty: Set<Pid>,
    /// By round, receiver and sender.
    messages: BTreeMap<(usize, Pid, Pid), String>,
}

impl Forgeries {
    /// No messages yet of these faulty processes.
    pub fn of(faulty: Set<Pid>) -> Forgeries {
        Forgeries { faulty, messages: BTreeMap::new() }
    }

    /// Reads the recordings of a run, each as source and text. If they have messages, a process
    /// that was heard and has no recording counts as faulty.
    ///
    /// # Errors
    /// Those of [`Trace::parse`].
    pub fn parse(recordings: &[(String, String)]) -> Result<(Vec<Trace>, Forgeries), TraceError> {
        let traces = recordings
            .iter()
            .map(|(source, text)| Trace::parse(source, text))
            .collect::<Result<Vec<_>, _>>()?;
        let (recorded, mut forgeries): (Set<Pid>, _) =
            (traces.iter().map(|trace| trace.header.id).collect(), Forgeries::default());
        for (trace, (_, text)) in traces.iter().zip(recordings) {
            let messages =
                text.lines().skip(HEADER_LINES).filter(|line| line.starts_with("message "));
            // After a recovery a round is recorded again, and its last lines count.
            for received in messages
                .filter_map(unsealed)
                .filter_map(Received::parse)
                .filter(|one| !recorded.contains(&one.from))
            {
                forgeries.faulty.insert(received.from);
                forgeries.insert(trace.header.id, received);
            }
        }
        Ok((traces, forgeries))
    }

    /// Adds a process that is known to be faulty, whether or not it was heard.
    pub fn add_faulty(&mut self, process: Pid) {
        self.faulty.insert(process);
    }

    /// Adds a message that `to` has received from a faulty process, or in altered form from a
    /// correct one.
    pub fn insert(&mut self, to: Pid, received: Received) {
        self.messages.insert((received.round, to, received.from), received.text);
    }

    /// The faulty processes.
    pub fn faulty(&self) -> &Set<Pid> {
        &self.faulty
    }

    /// The forged or altered message that `to` has received from `from`, as text.
    pub fn get(&self, round: usize, to: Pid, from: Pid) -> Option<&str> {
        self.messages.get(&(round, to, from)).map(String::as_str)
    }
}

/// For tools: what the model expects instead, if no faulty one of `n` processes can send `message`.
/// `knowledge` is that before the round, and is needed only if the sort has signatures.
pub fn inadmissible(
    message: &Datum,
    sort: &Sort,
    n: usize,
    knowledge: &Knowledge<'_>,
) -> Option<String> {
    let mut is_outside = false;
    message.occurrences(sort, &Sort::Pid, &mut |id| {
        is_outside |= matches!(id, Datum::Pid(p) if p.index() >= n)
    });
    if is_outside {
        return Some(format!("a message with process ids below {n}"));
    }
    Claim::all_in(message).into_iter().find(|claim| !knowledge.supports(*claim)).map(|claim| {
        match claim {
            Claim::Signed(signer, statement) => {
                format!("nothing, because {signer} has not signed {statement}")
            }
            Claim::Certified(statement) => {
                format!("nothing, because no quorum has signed {statement}")
            }
        }
    })
}
