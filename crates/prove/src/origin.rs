//! Where a hypothesis comes from. Its label, which certificates and explanations contain, is the
//! written form of that: `invariant anchored`. Only this module reads labels.

use std::fmt;

/// Where a hypothesis comes from, with the name of the function, round or symbol.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Origin<'a> {
    /// An invariant of the text.
    Invariant(&'a str),
    /// A lemma of the text.
    Lemma(&'a str),
    /// A predicate of every round.
    Safety(&'a str),
    /// A predicate of good phases.
    Liveness(&'a str),
    /// A stage of progress.
    Progress(&'a str),
    /// A constraint on n and the parameters.
    Resilience(&'a str),
    /// What a round changes.
    Round(&'a str),
    /// What a round leaves unchanged.
    Frame(&'a str),
    /// No process blocks in this round.
    Unblocked(&'a str),
    /// The range of a symbol.
    Sort(&'a str),
    /// A law of the order of lattices.
    Order(&'a str),
    /// The definition of an operation.
    Axiom(&'a str),
    /// A constraint on the first states.
    Initial(&'a str),
    /// How the kernel of the system changes in a round.
    Kernel,
    /// The bound on faults.
    Faults,
    /// What `init` returns.
    InitialStates,
    /// Anything else, with its whole label.
    Other(&'a str),
    /// The exact meaning of code that has a summary. Only counterexamples use it.
    Definition(&'a str),
    /// How the iterations of a loop follow each other. Few proofs need it.
    Iterations(&'a str),
    /// A limit on restarts, of the state after a round.
    RestartLimit(&'a str),
}

impl<'a> Origin<'a> {
    /// Whether the hypothesis only says what a symbol means, and so holds in every state.
    pub(crate) fn is_definition(self) -> bool {
        matches!(
            self,
            Origin::Axiom(_)
                | Origin::Definition(_)
                | Origin::Iterations(_)
                | Origin::Sort(_)
                | Origin::Order(_)
        )
    }
    pub(crate) fn of(label: &'a str) -> Origin<'a> {
        let named = [
            Origin::Invariant,
            Origin::Lemma,
            Origin::Safety,
            Origin::Liveness,
            Origin::Progress,
            Origin::Resilience,
            Origin::Round,
            Origin::Frame,
            Origin::Unblocked,
            Origin::Sort,
            Origin::Order,
            Origin::Axiom,
            Origin::Definition,
            Origin::Iterations,
            Origin::RestartLimit,
            Origin::Initial,
        ];
        let whole = [Origin::InitialStates, Origin::Kernel, Origin::Faults]
            .into_iter()
            .find(|origin| origin.words().0 == label);
        let named = || {
            named
                .into_iter()
                .find_map(|origin| label.strip_prefix(origin("").words().0).map(origin))
        };
        whole.or_else(named).unwrap_or(Origin::Other(label))
    }

    fn words(self) -> (&'static str, &'a str) {
        match self {
            Origin::Invariant(name) => ("invariant ", name),
            Origin::Lemma(name) => ("lemma ", name),
            Origin::Safety(name) => ("safety ", name),
            Origin::Liveness(name) => ("liveness ", name),
            Origin::Progress(name) => ("progress ", name),
            Origin::Resilience(name) => ("resilience ", name),
            Origin::Round(name) => ("round ", name),
            Origin::Frame(name) => ("frame ", name),
            Origin::Unblocked(name) => ("nobody blocks in ", name),
            Origin::Sort(name) => ("sort ", name),
            Origin::Order(name) => ("order ", name),
            Origin::Axiom(name) => ("axiom ", name),
            Origin::Definition(name) => ("definition of ", name),
            Origin::Iterations(name) => ("iterations of ", name),
            Origin::RestartLimit(name) => ("restart limit ", name),
            Origin::InitialStates => ("initial states", ""),
            Origin::Initial(name) => ("initial ", name),
            Origin::Kernel => ("round kernel", ""),
            Origin::Faults => ("faults", ""),
            Origin::Other(label) => ("", label),
        }
    }

    /// The name of the invariant, if it is one.
    pub fn invariant(self) -> Option<&'a str> {
        if let Origin::Invariant(name) = self { Some(name) } else { None }
    }

    /// The code that it defines, if that has a summary.
    pub(crate) fn summarised(self) -> Option<&'a str> {
        if let Origin::Definition(name) = self { Some(name) } else { None }
    }

    /// The name of the round, if it is a part of a round's relation.
    pub fn round(self) -> Option<&'a str> {
        if let Origin::Round(name) | Origin::Frame(name) = self { Some(name) } else { None }
    }
}

impl fmt::Display for Origin<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (kind, name) = self.words();
        write!(f, "{kind}{name}")
    }
}

#[cfg(test)]
mod tests {
    use super::Origin;

    #[test]
    fn a_label_is_read_as_it_was_written() {
        for origin in [
            Origin::Invariant("round"),
            Origin::Sort("a b"),
            Origin::Unblocked("Vote"),
            Origin::InitialStates,
            Origin::Initial("equal"),
            Origin::Kernel,
            Origin::Other("assertion 1"),
        ] {
            assert_eq!(Origin::of(&origin.to_string()), origin);
        }
    }
}
