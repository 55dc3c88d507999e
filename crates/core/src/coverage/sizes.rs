//! The systems that the tools take by default: those that fill every role.
//!
//! Example: with the roles `Database`, `Server` and `Client`, and a `#[resilience]` that asks for
//! one database and one server, the least size is 3, although it admits 2. Two clients compete from
//! size 4 on.

use crate::ir::{Algorithm, schedule};
use crate::{Datum, Sort, roles};

/// After so many systems, one that fills the roles suffices. Many roles have too many assignments.
const MAX_SYSTEMS: usize = 800;

/// Which systems fill the roles of an algorithm, as far as its constraints allow. Without roles,
/// every system does.
#[derive(Clone, Debug, Default)]
pub struct Sizes {
    roles: Vec<&'static str>,
    /// The admitted sets of roles that no other one includes, each with its fewest processes.
    combinations: Vec<(Vec<&'static str>, usize)>,
    contended: usize,
}

impl Sizes {
    /// The largest size at which the tools look for a system that fills the roles.
    pub const MAX: usize = 12;

    /// `admitted` gives the parameters that the constraints admit for a number of processes.
    pub fn of(algorithm: &Algorithm, admitted: &dyn Fn(usize) -> Vec<Datum>) -> Sizes {
        let parameter = roles::parameter(schedule::given_sort(algorithm));
        let Some(Sort::Enum(_, variants)) = parameter.and_then(|(_, sort)| sort.as_roles()) else {
            return Sizes::default();
        };

        let roles = variants.iter().map(|(name, _)| *name).collect();
        let mut sizes = Sizes { roles, ..Sizes::default() };
        let mut systems = vec![];
        for n in 1..=Sizes::MAX {
            for parameters in admitted(n) {
                sizes.admit(n, &parameters);
                systems.push((n, parameters));
            }

            let is_filled = sizes.combinations().any(|filled| filled == sizes.roles);
            let has_pairs = n >= sizes.least() + sizes.roles.len();
            if is_filled && (has_pairs || systems.len() > MAX_SYSTEMS) {
                break;
            }
        }

        let ranked = systems.iter().rev().map(|(n, parameters)| (sizes.rank(parameters), *n));
        sizes.contended = ranked.max_by_key(|(rank, _)| *rank).map_or(0, |(_, n)| n);
        sizes
    }

    /// The fewest processes among which each role has two, unless it is limited to one.
    pub fn contended(&self) -> usize {
        self.contended.max(self.least())
    }

    /// The fewest processes that fill the roles.
    pub fn least(&self) -> usize {
        self.combinations.iter().map(|(_, n)| *n).max().unwrap_or(1)
    }

    /// Whether no admitted system has the roles of `parameters` and more.
    pub fn fills(&self, parameters: &Datum) -> bool {
        let own = self.roles_in(parameters);
        !self.combinations.iter().any(|(other, _)| *other != own && includes(other, &own))
    }

    /// Those of `all` that fill the roles best.
    pub fn preferred(&self, mut all: Vec<Datum>) -> Vec<Datum> {
        let best = all.iter().map(|parameters| self.rank(parameters)).max();
        all.retain(|parameters| Some(self.rank(parameters)) == best);
        all
    }

    /// The roles that some process has, in the order of their declaration.
    pub fn roles_in(&self, parameters: &Datum) -> Vec<&'static str> {
        let is_filled = |role: &usize| members(parameters, *role) > 0;
        (0..self.roles.len()).filter(is_filled).map(|k| self.roles[k]).collect()
    }

    /// The roles that no admitted system has.
    pub fn excluded(&self) -> Vec<&'static str> {
        let is_excluded = |role: &&str| self.combinations().all(|filled| !filled.contains(role));
        self.roles.iter().copied().filter(is_excluded).collect()
    }

    pub(super) fn combinations(&self) -> impl Iterator<Item = Vec<&'static str>> {
        self.combinations.iter().map(|(filled, _)| filled.clone())
    }

    fn rank(&self, parameters: &Datum) -> (bool, usize) {
        let up_to_two = (0..self.roles.len()).map(|role| members(parameters, role).min(2));
        (self.fills(parameters), up_to_two.sum())
    }

    fn admit(&mut self, n: usize, parameters: &Datum) {
        let own = self.roles_in(parameters);
        if !self.combinations.iter().any(|(other, _)| includes(other, &own)) {
            self.combinations.retain(|(other, _)| !includes(&own, other));
            self.combinations.push((own, n));
        }
    }
}

/// How many processes have the role with this index.
fn members(parameters: &Datum, role: usize) -> usize {
    let assigned = roles::assignment(parameters).into_iter().flat_map(|each| each.values());
    assigned
        .filter(|own| matches!(own, Datum::Variant(index, ..) if *index as usize == role))
        .count()
}

fn includes(larger: &[&str], smaller: &[&str]) -> bool {
    smaller.iter().all(|role| larger.contains(role))
}
