//! What the adversary may do besides losing messages: alter received messages, or choose the
//! messages of Byzantine processes.
//!
//! With value faults, of the messages that a process hears in a round up to α are altered; with
//! Byzantine faults every message of certain processes, the same ones in every round, is whatever
//! the adversary likes, another for each receiver. What is heard instead is drawn from the
//! *forgeries* of the round: every value of the message's type within the bounds of the check
//! (words 0..values, as the inputs; counts up to n; all process ids; the phases explored; every
//! variant and combination of them), and whatever else the receiver is sent in this round. Types
//! that are not enumerated (strings, maps) leave only the latter. An altered message differs from
//! what was sent, and one may be made up where nothing was sent. Where a process calculates with a
//! received number, each of these messages is also forged with the ends of that number's type
//! (`extremes`). A message with signatures is forged only if they are valid (`signed`). Each
//! receiver also gets variants with numbers and lengths that matter to it (`step/tailored.rs`).
//!
//! Worked example: A(T, E, 1) with three processes that send 0, 0 and 1. A process that hears all
//! three has the mailbox {0, 0, 1} as sent, and {1, 0, 1}, {0, 1, 1}, {0, 0, 0} with one message
//! altered: three distinct ones, as the senders do not matter.
//!
//! Source: M. Biely, B. Charron-Bost, A. Gaillard, M. Hutle, A. Schiper, J. Widder: Tolerating
//! corrupted communication. PODC 2007, Section 2.

pub(crate) mod extremes;
pub(crate) mod signed;

use crate::error::CheckError;
use crate::limits::{MAX_SUCCESSORS, too_many};
use crate::predicate::set_of;
use crate::roles::Groups;
use crate::text::Facts;
use heardof_core::datum::{Bounds, EnumerationError};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::{Algorithm, Speaks, SpecKind};
use heardof_core::machine::Subject;
use heardof_core::{Datum, Faults, Machine, Pid, Set, Sort};
use signed::{Forger, TooMany};

/// The most forgeries of a round that are enumerated.
pub(crate) const FORGERIES_LIMIT: usize = 64;

/// What is fixed about faults during an exploration.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub struct Fault {
    /// At most so many of the messages that a process hears in a round are altered: α.
    pub alter: usize,
    /// The processes that do not follow the text, as a mask.
    pub byzantine: u64,
    /// For each round of the phase: the values that forged messages are drawn from, besides what
    /// the receiver is sent. Of messages with signatures these are the ones that need no signature
    /// of a correct process; each state adds the others that are valid in it.
    pub forgeries: Vec<Vec<Datum>>,
}

/// A message in a mailbox: its sender and its number.
pub type Heard = (usize, u32);

impl Fault {
    /// Whether messages only get lost.
    pub fn is_benign(&self) -> bool {
        self.alter == 0 && self.byzantine == 0
    }
}

/// Every choice of Byzantine processes, up to renaming of those outside `apart` within their
/// roles; the empty set first.
/// With value faults or benign faults there is one choice.
pub fn faults(
    machine: &dyn Machine,
    facts: &Facts,
    parameters: &Datum,
    bounds: &Bounds,
    apart: u64,
) -> Result<Vec<Fault>, CheckError> {
    let stuck = |why| CheckError::Stuck { function: "faults".into(), why };
    let n = bounds.n;
    match machine.faults(parameters).map_err(stuck)? {
        Faults::Benign | Faults::Value { .. } => {
            Ok(vec![with_byzantine(machine, facts, parameters, bounds, 0)?])
        }
        Faults::Byzantine { at_most } => {
            let told = apart | facts.never_renamed(n);
            let is_small = |set: &u64| set.count_ones() as usize <= at_most;
            let mut sets: Vec<u64> = subsets(told).filter(is_small).collect();
            for free in Groups::of(parameters, n).masks().map(|group| group & !told) {
                // Of interchangeable processes, the last ones are faulty.
                let last = || crate::hash::members(free).map(|p| free >> p << p).chain([0]);
                let larger = sets.iter().flat_map(|set| last().map(move |others| set | others));
                sets = larger.filter(is_small).collect();
            }

            let mut all = vec![Fault::default()];
            // Of a system without a process that follows the text nothing is said.
            for byzantine in
                sets.into_iter().filter(|set| (1..n as u32).contains(&set.count_ones()))
            {
                all.push(with_byzantine(machine, facts, parameters, bounds, byzantine)?);
            }
            all.sort_by_key(|fault| (fault.byzantine.count_ones(), fault.byzantine));
            Ok(all)
        }
    }
}

/// The faults of a system in which exactly the processes of this mask are Byzantine.
pub(crate) fn with_byzantine(
    machine: &dyn Machine,
    facts: &Facts,
    parameters: &Datum,
    bounds: &Bounds,
    byzantine: u64,
) -> Result<Fault, CheckError> {
    let model = machine
        .faults(parameters)
        .map_err(|why| CheckError::Stuck { function: "faults".into(), why })?;
    let alter = if let Faults::Value { at_most } = model { at_most.min(bounds.n) } else { 0 };
    let senders = alter + byzantine.count_ones() as usize;
    if senders == 0 {
        return Ok(Fault::default());
    }
    // These states have no keys: no correct process has signed.
    let (states, faulty) = (vec![Datum::Unit; bounds.n], set_of(byzantine));
    let forger = Forger {
        knowledge: signed::knowledge(machine, parameters, &states, &faulty),
        byzantine: &faulty,
        bounds,
    };
    Ok(Fault {
        alter,
        byzantine,
        forgeries: forgeries(machine.algorithm(), facts, &forger, senders)?,
    })
}

/// Whether a message can be forged with these parameters: the predicates of every round admit that
/// each process receives one forged message and all others as sent. (Predicates over a state are
/// assumed to admit it.)
pub fn possible(machine: &dyn Machine, parameters: &Datum, n: usize) -> Result<bool, CheckError> {
    let all: Set<Pid> = Pid::all(n).collect();
    let others: Set<Pid> = Pid::all(n.saturating_sub(1)).collect();
    let last = all.filter(|p| !others.contains(p));
    let (active, byzantine) = match machine.faults(parameters) {
        Ok(Faults::Value { at_most: 1.. }) => (all.clone(), Set::new()),
        Ok(Faults::Byzantine { at_most: 1.. }) => (others.clone(), last),
        Ok(_) => return Ok(false),
        Err(why) => return Err(CheckError::Stuck { function: "faults".into(), why }),
    };
    let heard = HeardOfData {
        safe: vec![others; n],
        active,
        byzantine,
        ..HeardOfData::benign(vec![all; n], 0, parameters.clone())
    };
    for (k, spec) in machine.algorithm().specs.iter().enumerate() {
        let stuck = |why| CheckError::Stuck { function: spec.name.clone(), why };
        if spec.kind == SpecKind::Safety
            && spec.speaks == Speaks::Heard
            && !machine.holds(k, Subject::Heard(&heard)).map_err(stuck)?
        {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The forgeries of each round, if the messages of so many `senders` may be forged at once.
fn forgeries(
    a: &Algorithm,
    facts: &Facts,
    forger: &Forger<'_>,
    senders: usize,
) -> Result<Vec<Vec<Datum>>, CheckError> {
    let bounds = forger.bounds;
    let of = |(k, round): (usize, &heardof_core::ir::Round)| {
        let what = || format!("forged messages of round {} with n = {}", round.name, bounds.n);
        let enumerated = if round.message.has_signatures() {
            match forger.values(&round.message) {
                Ok(values) if values.len() <= FORGERIES_LIMIT => Ok(values),
                Ok(values) => Err(EnumerationError::TooMany { count: values.len() as u128 }),
                Err(TooMany(count)) => Err(EnumerationError::TooMany { count }),
            }
        } else {
            round.message.try_enumerate(bounds, FORGERIES_LIMIT)
        };
        let values = match enumerated {
            Ok(values) => values,
            // Strings and maps are not forged; the other variants of such a message are.
            Err(EnumerationError::Unsupported)
                if size(&round.message, bounds) <= FORGERIES_LIMIT as u128 =>
            {
                round.message.enumerate(bounds)
            }
            Err(error) => {
                let count = if let EnumerationError::TooMany { count } = error {
                    count
                } else {
                    size(&round.message, bounds)
                };
                return Err(too_many(
                    what(),
                    count,
                    &format!("values of {}", round.message),
                    FORGERIES_LIMIT,
                ));
            }
        };
        let values = forger.with_extremes(values, &round.message, facts.extreme_sorts(k));
        match (values.len() as u128).saturating_pow(senders as u32) {
            mailboxes if mailboxes > MAX_SUCCESSORS as u128 => {
                Err(too_many(what(), mailboxes, "mailboxes", MAX_SUCCESSORS))
            }
            _ => Ok(values),
        }
    };
    a.rounds.iter().enumerate().map(of).collect()
}

/// How many values [`Sort::enumerate`] gives, without making them.
pub fn size(sort: &Sort, bounds: &Bounds) -> u128 {
    sort.count(bounds)
}

/// What forged messages are drawn from, in words; `None` where there are none.
pub(crate) fn drawn_from(a: &Algorithm, fault: &Fault) -> Option<String> {
    const SHOWN: usize = 8;
    if fault.is_benign() {
        return None;
    }
    let of = |(round, values): (&heardof_core::ir::Round, &Vec<Datum>)| {
        let mut names: Vec<String> = values.iter().take(SHOWN).map(Datum::to_string).collect();
        if values.len() > SHOWN {
            names.push(format!(".. ({} values)", values.len()));
        }
        if round.message.has_signatures() {
            names = vec![format!("each {} whose signatures are valid", round.message)];
            names.extend(
                round.message.any(&|part| *part == Sort::Text).then(|| "but no string".into()),
            );
        } else if !names.is_empty() && round.message.has_text_or_map() {
            names.push("but no string or map".into());
        }
        let names = if names.is_empty() {
            format!("no enumerated {}", round.message)
        } else {
            names.join(", ")
        };
        format!("in {} {names}", round.name)
    };
    let rounds: Vec<String> = a.rounds.iter().zip(&fault.forgeries).map(of).collect();
    Some(format!(
        "forged messages are drawn from these values and from what the receiver is sent: {}",
        rounds.join("; ")
    ))
}

/// Every subset of a mask, the empty one first.
pub(crate) fn subsets(mask: u64) -> impl Iterator<Item = u64> {
    let mut next = Some(0u64);
    std::iter::from_fn(move || {
        let this = next?;
        next = if this == mask { None } else { Some((this.wrapping_sub(mask)) & mask) };
        Some(this)
    })
}
