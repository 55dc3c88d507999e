//! The bounds within which a check was exhaustive.
//!
//! Example: `n = 1..4 with 2 values: exhaustive for all rounds (n = 1..2), 5 phases (n = 3), 2
//! phases (n = 4)`.

/// What a check covers completely for one number of processes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Scope {
    /// The number of processes.
    pub n: usize,
    /// How many values an integer in an input, a request or a forged message takes.
    pub values: usize,
    /// The phases from the start of a run; `None`: runs of any length.
    pub phases: Option<usize>,
    /// Whether every admissible value of the parameters within the
    /// [`Cuts`](crate::cuts::Cuts) was finished.
    pub all_parameters: bool,
}

/// Reduces `scopes` to the sizes and phases that `others` cover too.
pub(crate) fn intersect(scopes: &mut Vec<Scope>, others: &[Scope]) {
    scopes.retain_mut(|scope| {
        let Some(other) = others.iter().find(|other| other.n == scope.n) else { return false };
        scope.phases = scope.phases.into_iter().chain(other.phases).min();
        true
    });
}

/// The sizes, values and phases of `scopes`, which are sorted by size; `None` if there is none.
pub fn describe(scopes: &[Scope]) -> Option<String> {
    let fewest = scopes.iter().map(|scope| scope.values).min()?;
    let most = scopes.iter().map(|scope| scope.values).max()?;
    let values = if fewest == most {
        counted(most, "value")
    } else if scopes.iter().all(|scope| scope.values == scope.n) {
        "n values".into()
    } else {
        format!("{fewest} to {most} values")
    };
    Some(format!("n = {} with {values}: exhaustive for {}", all_sizes(scopes), depths(scopes)))
}

/// `all rounds (n = 1..2), 5 phases (n = 3)`.
pub fn depths(scopes: &[Scope]) -> String {
    let groups: Vec<&[Scope]> = scopes
        .chunk_by(|a, b| (a.phases, a.all_parameters) == (b.phases, b.all_parameters))
        .collect();
    let depth = |group: &&[Scope]| {
        let phases = group[0].phases.map_or("all rounds".into(), |phases| counted(phases, "phase"));
        match (groups.len(), group[0].all_parameters) {
            (1, true) => phases,
            (_, true) => format!("{phases} (n = {})", sizes(group)),
            (_, false) => format!("{phases} (n = {}, only some parameters)", sizes(group)),
        }
    };
    groups.iter().map(depth).collect::<Vec<_>>().join(", ")
}

/// `1..3, 5`, or `3..3` for a single size.
pub fn all_sizes(scopes: &[Scope]) -> String {
    if let [only] = scopes { format!("{0}..{0}", only.n) } else { sizes(scopes) }
}

/// `1..3, 5`
fn sizes(scopes: &[Scope]) -> String {
    ranges(scopes.iter().map(|scope| scope.n as i128)).join(", ")
}

/// `1..3` and `5`, for ascending numbers.
pub(crate) fn ranges(numbers: impl Iterator<Item = i128>) -> Vec<String> {
    let range = |run: &[i128]| match run {
        [first, .., last] => format!("{first}..{last}"),
        _ => run[0].to_string(),
    };
    numbers.collect::<Vec<_>>().chunk_by(|a, b| a + 1 == *b).map(range).collect()
}

/// `1 phase`, `2 phases`
pub fn counted(count: usize, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_size_is_named_with_its_depth() {
        let of = |n, phases| Scope { n, values: 2, phases, all_parameters: true };
        for (scopes, expected) in [
            (vec![of(3, Some(1))], "n = 3..3 with 2 values: exhaustive for 1 phase"),
            (
                vec![of(1, None), of(2, None), of(4, None)],
                "n = 1..2, 4 with 2 values: exhaustive for all rounds",
            ),
            (
                vec![of(1, None), of(2, None), of(3, Some(5))],
                "n = 1..3 with 2 values: exhaustive for all rounds (n = 1..2), 5 phases (n = 3)",
            ),
            (
                vec![of(2, None), Scope { values: 3, all_parameters: false, ..of(3, None) }],
                "n = 2..3 with n values: exhaustive for all rounds (n = 2), all rounds (n = 3, \
                 only some parameters)",
            ),
        ] {
            assert_eq!(describe(&scopes).as_deref(), Some(expected));
        }
        assert_eq!(describe(&[]), None);
    }
}
