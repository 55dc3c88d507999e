//! The entry `barrier` of a cluster file: the roles whose majority forms the round barrier.
//!
//! Example: with `barrier = "Server"`, two of three servers suffice for a call, whatever the clients
//! do.

use heardof_core::{Datum, Pid, roles};
use serde::Deserialize;

/// The roles that the file names.
#[derive(Clone, PartialEq, Debug, Deserialize)]
#[serde(untagged, expecting = "expected a role such as \"Server\", or a list of roles")]
pub(super) enum BarrierRoles {
    One(String),
    Several(Vec<String>),
}

impl BarrierRoles {
    /// The processes that have these roles in `parameters`, in the order of their ids.
    pub(super) fn members(&self, parameters: &Datum, n: usize) -> Result<Vec<Pid>, String> {
        let names = match self {
            BarrierRoles::One(name) => std::slice::from_ref(name),
            BarrierRoles::Several(names) => names,
        };
        let role_of = |q| roles::role_of(parameters, q).map(Datum::to_string);
        let assigned = Pid::all(n).map(role_of).collect::<Option<Vec<_>>>();
        let assigned = assigned.ok_or("expected no barrier, because the algorithm has no roles")?;

        let unknown = names.iter().find(|name| !assigned.contains(name));
        if unknown.is_some() || names.is_empty() {
            let mut known = Vec::from_iter(assigned.iter().map(|name| format!("{name:?}")));
            known.sort();
            known.dedup();
            let found = unknown.map_or("none".into(), |name| format!("{name:?}"));
            let known = known.join(" or ");
            return Err(format!("barrier: expected the role of a process, {known}; found {found}"));
        }
        Ok(Pid::all(n).filter(|q| names.contains(&assigned[q.index()])).collect())
    }
}
