//! What specification functions speak of, borrowed from where it is.

use super::code::Domain;
use super::step::{Step, TextProcess, wrong};
use super::value::AnyValue;
use crate::heard_of::HeardOfData;
use crate::semantics::Stuck;
use crate::semantics::of_process;
use crate::{HeardOf, Phase, Pid, Set, System};

/// A system between two rounds.
#[derive(Clone, Copy)]
pub(super) struct Snapshot<'a> {
    pub(super) now: &'a [TextProcess],
    /// The first states; empty for a function that does not look at them.
    pub(super) first: &'a [TextProcess],
    pub(super) round: usize,
    pub(super) parameters: &'a AnyValue,
    pub(super) kernel: &'a Set<Pid>,
    pub(super) byzantine: &'a Set<Pid>,
}

impl<'a> Snapshot<'a> {
    pub(super) fn of(system: &'a System<TextProcess>) -> Snapshot<'a> {
        Snapshot {
            now: system.states(),
            first: system.first_states(),
            round: system.round(),
            parameters: &system.parameters().0,
            kernel: system.kernel(),
            byzantine: crate::system::byzantine_of(system),
        }
    }

    /// The state of a process.
    #[inline]
    pub(super) fn state(&self, first: bool, p: Pid) -> Step<&'a AnyValue> {
        if !self.byzantine.is_empty() && self.byzantine.contains(&p) {
            return Err(Box::new(Stuck::Panic(format!("{p} is Byzantine: it has no state"))));
        }
        let states = if first { self.first } else { self.now };
        Ok(&of_process(states, p)?.0)
    }
}

/// The heard-of sets of a round.
#[derive(Clone, Copy)]
pub(super) struct HeardIn<'a> {
    pub(super) sets: &'a HeardOfData,
    pub(super) parameters: &'a AnyValue,
}

impl<'a> HeardIn<'a> {
    pub(super) fn of(heard: &'a HeardOf<TextProcess>) -> HeardIn<'a> {
        HeardIn { sets: crate::heard_of::data_of(heard), parameters: &heard.parameters().0 }
    }
}

/// What a function speaks of, by the order of its arguments.
#[derive(Clone, Copy, Default)]
pub(super) struct Subjects<'a> {
    pub(super) systems: [Option<Snapshot<'a>>; 2],
    pub(super) heard: [Option<HeardIn<'a>>; 2],
}

impl<'a> Subjects<'a> {
    #[inline]
    pub(super) fn system(&self, k: usize) -> Step<&Snapshot<'a>> {
        self.systems[k].as_ref().map_or_else(|| wrong("no system here"), Ok)
    }
    pub(super) fn heard(&self, k: usize) -> Step<HeardIn<'a>> {
        self.heard[k].map_or_else(|| wrong("no heard-of sets here"), Ok)
    }
    pub(super) fn processes(&self, domain: Domain) -> Step<Processes<'a>> {
        Ok(match domain {
            Domain::System(k) => {
                let system = self.system(k)?;
                let Snapshot { round, parameters, .. } = *system;
                Processes {
                    n: system.now.len(),
                    round,
                    parameters,
                    left_out: Some(system.byzantine),
                    active: None,
                }
            }
            Domain::Heard(k) => {
                let HeardIn { sets, parameters } = self.heard(k)?;
                Processes {
                    n: sets.heard.len(),
                    round: sets.round,
                    parameters,
                    left_out: None,
                    active: Some(&sets.active),
                }
            }
        })
    }
}

/// The processes that a function goes through, and what it knows of all of them.
pub(super) struct Processes<'a> {
    pub(super) n: usize,
    pub(super) round: usize,
    pub(super) parameters: &'a AnyValue,
    /// Those that do not follow the text.
    left_out: Option<&'a Set<Pid>>,
    /// Those that heard-of sets speak of.
    active: Option<&'a Set<Pid>>,
}

impl<'a> Processes<'a> {
    #[inline]
    pub(super) fn iter(&self) -> impl Iterator<Item = Pid> + use<'a> {
        let (left_out, active) = (self.left_out.filter(|set| !set.is_empty()), self.active);
        Pid::all(self.n).filter(move |p| {
            left_out.is_none_or(|set| !set.contains(p)) && active.is_none_or(|set| set.contains(p))
        })
    }
    pub(super) fn phase(&self, rounds: usize) -> Phase {
        Phase::new(self.round / rounds)
    }
}
