//! The roles in a cluster file.
//!
//! Example: `role = "Store"` for process 0 and `role = "Writer"` for process 1 give the parameter
//! `{p0: Store, p1: Writer}`.

use heardof_core::{Datum, Sort};
use std::collections::BTreeMap;

/// The entries `role`, by the id of their process.
#[derive(Clone, PartialEq, Debug, Default)]
pub(super) struct WrittenRoles(BTreeMap<usize, String>);

impl FromIterator<(usize, String)> for WrittenRoles {
    fn from_iter<I: IntoIterator<Item = (usize, String)>>(entries: I) -> Self {
        WrittenRoles(entries.into_iter().collect())
    }
}

impl WrittenRoles {
    /// Fails if a process has a role although none is expected, for this `reason`.
    pub(super) fn refuse(&self, reason: &str) -> Result<(), String> {
        self.0.first_key_value().map_or(Ok(()), |(id, role)| {
            Err(format!("process {id}: expected no role, because {reason}; found {role:?}"))
        })
    }

    /// The parameter of this `sort` for `n` processes.
    pub(super) fn value(&self, sort: &Sort, n: usize) -> Result<Datum, String> {
        let Some(role @ Sort::Enum(_, variants)) = sort.as_roles() else {
            return Err("expected roles that are the variants of an enum".into());
        };

        let read = |id: usize| {
            let written = self.0.get(&id);
            written.and_then(|text| Datum::parse(text, role).ok()).ok_or_else(|| {
                let known = Vec::from_iter(variants.iter().map(|(name, _)| format!("{name:?}")));
                let found = written.map_or("none".into(), |text| format!("{text:?}"));
                format!("process {id}: expected role = {}, found {found}", known.join(" or "))
            })
        };
        Ok(sort.assigning(&(0..n).map(read).collect::<Result<Vec<_>, _>>()?))
    }
}
