//! Draws the system of an episode: its parameters, its coordinators and its faulty processes.
//!
//! Example: an episode of Tendermint has n = 7 and f = 2, and p1 and p4 are Byzantine.

use super::weights;
use crate::options::{CheckError, Options};
use crate::random::Random;
use crate::run::batch::Batch;
use crate::run::cases::{Size, admissible, systems};
use heardof_core::Pid;
use heardof_core::ir::schedule;

/// One of so many systems has any sizes of the roles. The others fill the roles best.
const ANY_ROLES: usize = 6;

/// The work for listing one value of the parameters, or one choice of faulty processes.
const WORK_PER_CANDIDATE: u64 = 3_000;

/// Which numbers the parameters have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Numbers {
    /// Those of the exhaustive levels.
    Enumerated,
    /// Also larger [`weights`].
    Varied,
}

/// A random system. It has fewer phases if its parameters or forged messages, which may contain
/// phases, are too many.
pub(super) fn system(
    batch: Batch<'_>,
    n: usize,
    phases: usize,
    numbers: Numbers,
    random: &mut Random,
) -> Result<Option<Size>, CheckError> {
    for phases in std::iter::successors(Some(phases), |phases| Some(phases * 2 / 3))
        .take_while(|phases| *phases > 0)
    {
        let options = &Options { phases: Some(phases), ..batch.options.clone() };
        let drawn = admissible(batch.machine, batch.facts, options, n).and_then(|all| {
            batch.signals.spend(WORK_PER_CANDIDATE * all.len() as u64);
            let has_roles = batch.machine.algorithm().parameters.has_roles();
            let is_typical = has_roles && !random.one_in(ANY_ROLES);
            let all = if is_typical { batch.facts.sizes.preferred(all) } else { all };
            let Some(mut parameters) = late_one(all, random) else { return Ok(vec![]) };
            if numbers == Numbers::Varied {
                parameters = weights::varied(batch, &parameters, n, random).unwrap_or(parameters);
            }
            if schedule::is_scheduled(batch.machine.algorithm()) {
                parameters = schedule::with_schedule(
                    schedule::given(&parameters),
                    &coordinators(n, phases, random),
                );
            }
            systems(batch.machine, batch.facts, options, n, &parameters)
        });
        match drawn {
            Ok(all) => {
                batch.signals.spend(WORK_PER_CANDIDATE * all.len() as u64);
                return Ok(late_one(all, random));
            }
            Err(CheckError::TooLarge { .. }) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(None)
}

/// The coordinators of `phases` and of the phase after them. Many bugs need a stable leader, so
/// most sequences change it rarely.
fn coordinators(n: usize, phases: usize, random: &mut Random) -> Vec<Pid> {
    let (mean_tenure, mut current) = (*random.pick(&[1, 3, 10, 100]), random.below(n));
    let next = |_| {
        if random.below(mean_tenure) == 0 {
            current = random.below(n);
        }
        Pid::new(current)
    };
    (0..=phases).map(next).collect()
}

/// The later of two random items: later parameters and systems usually have more faults.
fn late_one<T>(items: Vec<T>, random: &mut Random) -> Option<T> {
    let count = items.len().max(1);
    items.into_iter().nth(random.below(count).max(random.below(count)))
}
