//! The declarations of ordinary Rust around an algorithm, such as `impl Ballot: fn max ( .. )`.
//!
//! [`Algorithm`] is frozen, so they are the lines of an entry of `generics`. Only proof records read
//! them: equality, digest and fingerprint are those of the algorithm alone.

use super::{Algorithm, Sort};
use std::collections::BTreeSet;
use std::hash::{Hash, Hasher};

const SURROUNDINGS: &str = "$surroundings";

impl Algorithm {
    /// The declarations that may decide what its names mean.
    pub fn surroundings(&self) -> impl Iterator<Item = &str> {
        let entries = self.generics.iter().filter(|(name, ..)| name == SURROUNDINGS);
        entries.flat_map(|(_, text, _)| text.lines())
    }

    /// Removes and returns them.
    pub fn take_surroundings(&mut self) -> BTreeSet<String> {
        let taken = self.surroundings().map(String::from).collect();
        self.generics.retain(|(name, ..)| name != SURROUNDINGS);
        taken
    }

    /// Adds to them.
    pub fn add_surroundings(&mut self, declarations: BTreeSet<String>) {
        if !declarations.is_empty() {
            let text = Vec::from_iter(declarations).join("\n");
            // No value has this sort, so no tool takes the entry for a type parameter.
            self.generics.push((SURROUNDINGS.into(), text, Sort::Tuple(vec![])));
        }
    }

    /// Everything but the surroundings.
    fn content(&self) -> impl Eq + Hash {
        let Algorithm {
            name,
            type_name,
            doc,
            generics,
            state,
            fields,
            parameters,
            request,
            input,
            transferable,
            init,
            halted,
            coordinator,
            faults,
            rounds,
            functions,
            specs,
            problems,
        } = self;
        let generics = Vec::from_iter(generics.iter().filter(|(name, ..)| name != SURROUNDINGS));
        (
            (name, type_name, doc, generics, state, fields, parameters, request, input),
            (transferable, init, halted, coordinator, faults, rounds, functions, specs, problems),
        )
    }
}

impl PartialEq for Algorithm {
    fn eq(&self, other: &Algorithm) -> bool {
        self.content() == other.content()
    }
}

impl Hash for Algorithm {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.content().hash(state);
    }
}
