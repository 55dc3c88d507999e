//! What `--roles` means for an algorithm: a number of processes, and a value of its parameter.
//!
//! Example: `simulate wal.rs --roles Store=1,Writer=2` is `simulate wal.rs -n 3 --param
//! 'roles=[Store, Writer, Writer]'`. `check` fixes only the sizes, and explores every assignment
//! that has them.

use crate::Failure;
use crate::args::{Command, GivenRoles, Sizes};
use crate::registry::{Entry, Registry};
use heardof_check::run::role_sizes;
use heardof_core::ir::{Algorithm, schedule};
use heardof_core::{Datum, Sort, roles};
use heardof_explorer::parameters::constraint;

/// Turns `--roles` into `-n` and `--param`. Afterwards only `check`, `mutants` and `conform` read
/// the flag.
pub(crate) fn resolve(registry: &Registry, command: &mut Command) -> Result<(), Failure> {
    let parameter = |algorithms: &[String], given: &GivenRoles| {
        let [entry] = registry.named(algorithms)?[..] else {
            return Err(Failure::usage("--roles: expected one algorithm"));
        };
        let (name, assignment) = assignment(entry.machine.algorithm(), given)?;
        Ok(format!("{name}={assignment}"))
    };

    match command {
        Command::Check(args) if let Some(given) = args.roles.roles.clone() => {
            let parameter = parameter(&args.algorithms, &given)?;
            let n = size(&given, args.n.iter().all(|n| n.contains(&given.n())))?;
            args.n = Some(n..=n);
            if !given.has_sizes {
                args.roles.roles = None;
                args.parameters.push(parameter);
            }
        }
        Command::Simulate(args) if let Some(given) = args.roles.roles.clone() => {
            args.parameters.push(parameter(&args.algorithms, &given)?);
            let has_n = |sizes: &Sizes| sizes.parts.iter().any(|n| n.contains(&given.n()));
            let n = size(&given, args.n.iter().all(has_n))?;
            args.n = Some(Sizes { text: n.to_string(), parts: vec![n..=n] });
        }
        Command::Explore(args) if let Some(given) = args.roles.roles.clone() => {
            args.parameters.push(parameter(std::slice::from_ref(&args.algorithm), &given)?);
            args.n = Some(size(&given, args.n.is_none_or(|n| n == given.n()))?);
        }
        Command::Cluster(args) if let Some(given) = args.roles.roles.clone() => {
            args.parameters.push(parameter(std::slice::from_ref(&args.algorithm), &given)?);
            args.n = Some(given.n());
        }
        // The command itself reports an unknown algorithm.
        Command::Cluster(args)
            if args.n.is_none()
                && let Ok(entry) = registry.running(&args.algorithm) =>
        {
            args.n = Some(role_sizes(entry.machine.algorithm(), &[]).least().max(args.n()));
        }
        Command::Mutants(args) if let Some(given) = args.roles.roles.clone() => {
            let n = size(&given, args.n.iter().all(|n| n.contains(&given.n())))?;
            args.n = Some(n..=n);
        }
        Command::Conform(args) if let Some(given) = args.roles.roles.clone() => {
            let n = size(&given, args.n.iter().all(|n| n.contains(&given.n())))?;
            args.n = Some(n..=n);
        }
        _ => {}
    }
    Ok(())
}

/// The entry of `Options::parameters` that fixes the roles, or their sizes.
pub(crate) fn fixed(a: &Algorithm, given: &GivenRoles) -> Result<(String, Datum), Failure> {
    let (name, assignment) = assignment(a, given)?;
    if !given.has_sizes {
        return Ok((name.into(), assignment));
    }

    let sizes = assignment.as_roles().map(roles::sizes).expect("it has the sort of roles");
    Ok((roles::SIZES.into(), sizes))
}

/// The error for roles that `#[resilience]` does not admit.
pub(crate) fn excluded(entry: &Entry, GivenRoles { text, .. }: &GivenRoles) -> Failure {
    let constraint = constraint(entry.machine.algorithm());
    Failure::usage(format!("{} --roles {text}: expected parameters with {constraint}", entry.name))
}

/// The number of processes, if `-n` allows it.
fn size(given: &GivenRoles, is_allowed: bool) -> Result<usize, Failure> {
    let (text, n) = (&given.text, given.n());
    is_allowed.then_some(n).ok_or_else(|| {
        Failure::usage(format!("--roles {text} has {n} processes, which -n excludes; leave -n out"))
    })
}

/// The name of the parameter with the roles, and its value in the written order.
fn assignment(a: &Algorithm, given: &GivenRoles) -> Result<(&'static str, Datum), Failure> {
    let refused = |why: String| Failure::usage(format!("--roles {}: {why}", given.text));
    let found = roles::parameter(schedule::given_sort(a));
    let Some(((name, sort), role @ Sort::Enum(_, variants))) =
        found.zip(found.and_then(|(_, sort)| sort.as_roles()))
    else {
        return Err(refused(format!("{} has no `Roles` among its parameters", a.name)));
    };

    let mut each = vec![];
    for (text, size) in &given.runs {
        let value = Datum::parse(text, role).map_err(|_| {
            let known = Vec::from_iter(variants.iter().map(|(name, _)| *name)).join(", ");
            refused(format!("{} has no role `{text}`; it has {known}", a.name))
        })?;
        each.extend(std::iter::repeat_n(value, *size));
    }
    Ok((name, sort.assigning(&each)))
}
