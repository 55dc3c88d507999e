//! The bounds within which the checker judges mutants.
//!
//! Example: `bounds: 2 values; phases at least 3 (n = 1..3), 2 (n = 4..5)`.

use crate::registry::Entry;
use crate::{Failure, args, roles};
use heardof_check::mutants::goal_options;
use heardof_check::scope::counted;
use heardof_check::{CheckError, Options, check};
use heardof_core::Datum;
use heardof_core::ir::Algorithm;
use std::ops::RangeInclusive;

pub(crate) struct Bounds<'a> {
    original: &'a Algorithm,
    phases: Option<usize>,
    /// The parameter that `--roles` fixes.
    roles: Option<(String, Datum)>,
}

impl<'a> Bounds<'a> {
    /// Refuses roles that the constraints exclude, because every mutant would survive them.
    pub(crate) fn new(entry: &'a Entry, args: &args::Mutants) -> Result<Self, Failure> {
        let original = entry.machine.algorithm();
        let mut bounds = Bounds { original, phases: args.phases, roles: None };
        let Some(given) = &args.roles.roles else { return Ok(bounds) };

        bounds.roles = Some(roles::fixed(original, given)?);
        let glance = Options { limit_asked: Some(0), ..bounds.options(given.n()) };
        match check(&*entry.machine, &glance, &|_| {}) {
            Err(CheckError::NoParameters { .. }) => Err(roles::excluded(entry, given)),
            _ => Ok(bounds),
        }
    }

    pub(crate) fn options(&self, n: usize) -> Options {
        let parameters = self.roles.iter().cloned().collect();
        Options { parameters, ..goal_options(self.original, n, self.phases) }
    }

    /// A mutant with finitely many states gets all its phases, hence "at least".
    pub(crate) fn text(&self, sizes: RangeInclusive<usize>) -> String {
        let values = counted(self.options(*sizes.end()).values.count(*sizes.end()), "value");
        let phases = |n: usize| self.options(n).phases(self.original, n);
        let group = |sizes: &[usize]| match sizes {
            [first, .., last] => format!("{} (n = {first}..{last})", phases(*first)),
            _ => format!("{} (n = {})", phases(sizes[0]), sizes[0]),
        };

        let sizes = Vec::from_iter(sizes);
        let groups = Vec::from_iter(sizes.chunk_by(|a, b| phases(*a) == phases(*b)).map(group));
        let roles = match &self.roles {
            Some((_, roles)) => format!("; roles {roles}"),
            None if self.original.parameters.has_roles() => "; all admitted roles".into(),
            None => String::new(),
        };
        format!("{values}{roles}; phases at least {}", groups.join(", "))
    }
}
