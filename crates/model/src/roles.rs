//! Roles as the tools see them.
//!
//! `heardof::roles` is written in the language, so every tool sees a parameter with a map from
//! processes to variants. The map is recognised by the reserved name of its field. It has an entry
//! for each process and no other: what makes parameters builds only such maps, what reads them from
//! a user calls [`misfit`], and the prover assumes it.
//!
//! Example: with n = 3 and `enum Role { Store, Writer }`, one assignment is
//! `{p0: Store, p1: Writer, p2: Writer}`, and its sizes are `{Store: 1, Writer: 2}`.

mod library;

use crate::Pid;
use crate::datum::{Datum, Sort};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The file that has the source of `heardof::roles` as the body of a macro.
pub const LIBRARY: &str = include_str!("roles/library.rs");

/// The field of `RoleAssignment`, which has the map.
pub const MAP_FIELD: &str = "heardof_roles";

/// The field of `Roles`, which has a `RoleAssignment`.
pub const PARAMETER: &str = "roles";

/// The name under which the [`sizes`] of the roles are fixed like a parameter. No field has a space
/// in its name.
pub const SIZES: &str = "role sizes";

/// The functions of the library.
const FUNCTIONS: [&str; 5] =
    ["Roles::of", "Roles::is", "Roles::members", "Roles::count", "Roles::only"];

/// The role of each process.
pub type Assignment = BTreeMap<Datum, Datum>;

/// Whether the function of this name is one of the library's, in an algorithm with these
/// parameters.
pub fn is_library(function: &str, parameters: &Sort) -> bool {
    let is_roles =
        |sort: &Sort| matches!(sort, Sort::Struct("Roles", _)) && sort.as_roles().is_some();
    FUNCTIONS.contains(&function) && parameters.any(&is_roles)
}

/// The name and the sort of the parameter that has the roles.
pub fn parameter(parameters: &Sort) -> Option<(&'static str, &Sort)> {
    let Sort::Struct(_, fields) = parameters else { return None };
    fields.iter().find(|(_, sort)| sort.as_roles().is_some()).map(|(name, sort)| (*name, sort))
}

/// The assignment in `parameters`, or in one of them.
pub fn assignment(parameters: &Datum) -> Option<&Assignment> {
    let Datum::Struct(_, _, fields) = parameters else { return None };
    parameters.as_roles().or_else(|| fields.iter().find_map(assignment))
}

/// The role of `process` in `parameters`.
pub fn role_of(parameters: &Datum, process: Pid) -> Option<&Datum> {
    assignment(parameters)?.get(&Datum::Pid(process))
}

/// `parameters` in which the processes have these roles, in the order of their ids.
pub fn reassigned(parameters: &Datum, roles: &[Datum]) -> Datum {
    let Datum::Struct(name, names, fields) = parameters else { return parameters.clone() };
    let fields = match names {
        [MAP_FIELD] => vec![map_of(roles)],
        _ => fields.iter().map(|field| reassigned(field, roles)).collect(),
    };
    Datum::Struct(name, names, Arc::new(fields))
}

/// The map from each role that some process has to the number of such processes.
pub fn sizes(assignment: &Assignment) -> Datum {
    let mut sizes: BTreeMap<&Datum, usize> = BTreeMap::new();
    for role in assignment.values() {
        *sizes.entry(role).or_default() += 1;
    }
    Datum::map(sizes.into_iter().map(|(role, size)| (role.clone(), Datum::nat(size))).collect())
}

/// Why the roles in `parameters` are not those of `n` processes. `None` if they are, or if there
/// are no roles.
pub fn misfit(parameters: &Datum, n: usize) -> Option<String> {
    let assignment = assignment(parameters)?;
    if let Some(process) = Pid::all(n).find(|p| !assignment.contains_key(&Datum::Pid(*p))) {
        return Some(format!("{process} has no role"));
    }
    assignment.keys().nth(n).map(|process| format!("there is no process {process}"))
}

fn map_of(roles: &[Datum]) -> Datum {
    Datum::map(Pid::all(roles.len()).map(Datum::Pid).zip(roles.iter().cloned()).collect())
}

impl Sort {
    /// The sort of a role, if it is a `Roles` or its contents.
    pub fn as_roles(&self) -> Option<&Sort> {
        let Sort::Struct(_, fields) = self else { return None };
        match fields.as_slice() {
            [(MAP_FIELD, Sort::Map(key, role))] if **key == Sort::Pid => Some(role),
            [(PARAMETER, contents @ Sort::Struct(_, inner))]
                if matches!(inner.as_slice(), [(MAP_FIELD, _)]) =>
            {
                contents.as_roles()
            }
            _ => None,
        }
    }

    /// Whether it has a `Roles` inside.
    pub fn has_roles(&self) -> bool {
        self.any(&|part| part.as_roles().is_some())
    }

    /// As [`Sort::any`], without the roles of these parameters.
    pub fn any_besides_roles(&self, test: &dyn Fn(&Sort) -> bool) -> bool {
        match self {
            _ if self.as_roles().is_some() => false,
            Sort::Struct(_, fields) => {
                test(self) || fields.iter().any(|(_, field)| field.any_besides_roles(test))
            }
            _ => self.any(test),
        }
    }

    /// The value of this sort of roles in which the processes have `roles`, in the order of their
    /// ids.
    pub fn assigning(&self, roles: &[Datum]) -> Datum {
        self.around_roles(map_of(roles))
    }

    /// One value of this sort of roles for each choice of their sizes.
    pub(crate) fn sorted_assignments(&self, roles: &[Datum], n: usize) -> Vec<Datum> {
        sorted_lists(roles, n).iter().map(|list| self.assigning(list)).collect()
    }

    /// The length of [`Sort::sorted_assignments`] for so many roles. It saturates.
    pub(crate) fn count_assignments(roles: u128, n: usize) -> u128 {
        if roles == 0 {
            return 0;
        }
        // C(n + roles - 1, n), in which every partial product is a binomial coefficient.
        let longer = |count: u128, k: u128| Some(count.checked_mul(roles.checked_add(k - 1)?)? / k);
        (1..=n as u128).try_fold(1, longer).unwrap_or(u128::MAX)
    }

    /// The value of this sort of roles that has `map`.
    pub(crate) fn around_roles(&self, map: Datum) -> Datum {
        let Sort::Struct(name, fields) = self else { return map };
        let names: &[&str] = if fields[0].0 == MAP_FIELD { &[MAP_FIELD] } else { &[PARAMETER] };
        Datum::Struct(name, names, Arc::new(vec![fields[0].1.around_roles(map)]))
    }
}

impl Datum {
    /// The assignment, if it is a `Roles` or its contents.
    pub fn as_roles(&self) -> Option<&Assignment> {
        let Datum::Struct(_, names, fields) = self else { return None };
        match (*names, fields.as_slice()) {
            ([MAP_FIELD], [Datum::Map(assignment)]) => Some(assignment),
            ([PARAMETER], [contents @ Datum::Struct(_, [MAP_FIELD], _)]) => contents.as_roles(),
            _ => None,
        }
    }
}

/// One list of `n` of these `roles` for each choice of their sizes: the sorted one.
fn sorted_lists(roles: &[Datum], n: usize) -> Vec<Vec<Datum>> {
    match roles {
        [] => vec![],
        [only] => vec![vec![only.clone(); n]],
        [first, others @ ..] => {
            let with_first = |size: usize| {
                let rests = sorted_lists(others, n - size).into_iter();
                rests.map(move |rest| [vec![first.clone(); size], rest].concat())
            };
            (0..=n).rev().flat_map(with_first).collect()
        }
    }
}

/// A random list of `n` roles. In half of the lists one role has all but a few processes, because
/// `#[resilience]` often asks for a small role.
pub(crate) fn draw(role: &Sort, n: usize, below: &mut dyn FnMut(u64) -> u64) -> Option<Vec<Datum>> {
    if below(2) == 0 {
        return (0..n).map(|_| role.draw(n, below)).collect();
    }

    let variants = if let Sort::Enum(_, variants) = role { variants.len() } else { 1 };
    let mut roles = vec![role.draw(n, below)?; n];
    for _ in 0..below(2 * variants as u64 + 1) {
        let process = below(n.max(1) as u64) as usize;
        *roles.get_mut(process)? = role.draw(n, below)?;
    }
    Some(roles)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Bounds;
    use std::collections::BTreeSet;

    fn sort(variants: &[&'static str]) -> Sort {
        let role = Sort::Enum("Role", variants.iter().map(|name| (*name, vec![])).collect());
        let map = Sort::Map(Box::new(Sort::Pid), Box::new(role));
        Sort::Struct("Roles", vec![(PARAMETER, Sort::Struct("Contents", vec![(MAP_FIELD, map)]))])
    }

    #[test]
    fn the_enumeration_has_each_choice_of_sizes_once_and_in_order() {
        for (variants, n, count) in [(1, 3, 1), (2, 1, 2), (2, 4, 5), (3, 4, 15), (0, 2, 0)] {
            let sort = sort(&["A", "B", "C"][..variants]);
            let bounds = Bounds { n, values: 2, phases: 1, nat: n };
            let all = sort.try_enumerate(&bounds, 100).expect("they are few");
            let distinct: BTreeSet<Datum> = all.iter().filter_map(assignment).map(sizes).collect();

            assert_eq!(
                (all.len(), distinct.len(), sort.count(&bounds)),
                (count, count, count as _)
            );
            assert!(all.is_sorted() && all.iter().all(|roles| misfit(roles, n).is_none()));
        }
    }

    #[test]
    fn roles_are_read_as_a_list_or_as_they_are_displayed() {
        let sort = sort(&["A", "B"]);
        for text in ["[B, A]", "{p1: A, p0: B}", "Roles { roles: [B, A] }"] {
            let roles = Datum::parse(text, &sort).expect("the text is an assignment");
            assert_eq!(roles.to_string(), "{p0: B, p1: A}");
        }
        for text in ["[C]", "{p0: A, p0: B}", "A"] {
            assert!(Datum::parse(text, &sort).is_err(), "{text}");
        }
    }

    #[test]
    fn an_assignment_fits_one_number_of_processes() {
        let misfit_of = |text, n| misfit(&Datum::parse(text, &sort(&["A"])).expect("it parses"), n);
        assert_eq!(misfit_of("[A, A]", 2), None);
        assert_eq!(misfit_of("[A, A]", 1).as_deref(), Some("there is no process p1"));
        assert_eq!(misfit_of("{p0: A, p2: A}", 2).as_deref(), Some("p1 has no role"));
    }
}
