//! A whole algorithm as data, and the ways to its functions and sorts.
//!
//! Example: `algorithm.function("Agree::input")` is the input of the component `Agree`.

use super::{
    Adversary, Component, Expr, Field, Function, Round, Sort, SpecKind, SpecText, Surroundings,
};

/// A whole algorithm as data.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Algorithm {
    /// The name in snake case: `last_voting`.
    pub name: String,
    /// The name of the state type: `LastVoting`.
    pub type_name: String,
    /// The documentation of the state type.
    pub doc: String,
    /// Type parameters: name, bounds as written, the sort they were instantiated with.
    pub generics: Vec<(String, String, Sort)>,
    /// The structs and enums that only the bodies of its own functions use.
    pub own_types: Vec<Sort>,
    /// Those that only the code of other algorithms inside it uses.
    pub imported_types: Vec<Sort>,
    /// The sort of the state.
    pub state: Sort,
    /// Its fields.
    pub fields: Vec<Field>,
    /// The sort of the parameters (`Unit` for none).
    pub parameters: Sort,
    /// The sort of requests (`Unit` for none).
    pub request: Sort,
    /// The sort of the input.
    pub input: Sort,
    /// Whether a process that has halted passes on its outputs:
    /// [`Process::TRANSFERABLE`](crate::Process::TRANSFERABLE).
    pub transferable: bool,
    /// `init(input, ctx)`.
    pub init: Function,
    /// `halted(self)`.
    pub halted: Option<Function>,
    /// `coordinator(phase, n, parameters)`.
    pub coordinator: Option<Function>,
    /// `faults(parameters)`.
    pub faults: Option<Function>,
    /// The rounds of a phase.
    pub rounds: Vec<Round>,
    /// Methods of the state named in the text (`proposal`, `decision`), and `#[pure]` helpers, by
    /// name.
    pub functions: Vec<Function>,
    /// The specification.
    pub specs: Vec<SpecText>,
    /// The problems it claims to solve.
    pub problems: Vec<String>,
    /// The algorithms inside it, in the order of the phase.
    pub components: Vec<Component>,
    /// `None` unless it mentions late messages or restarts.
    pub adversary: Option<Adversary>,
    /// The ordinary Rust around it.
    pub surroundings: Surroundings,
}

impl Algorithm {
    /// The helper or method called `name`.
    pub fn function(&self, name: &str) -> Option<&Function> {
        self.functions.iter().find(|f| f.name == name)
    }
    /// The specification function called `name`.
    pub fn spec(&self, name: &str) -> Option<&SpecText> {
        self.specs.iter().find(|s| s.name == name)
    }
    /// The functions that are marked `#[sometimes]`, each with its index in [`Algorithm::specs`].
    pub fn sometimes(&self) -> impl Iterator<Item = (usize, &SpecText)> {
        self.specs.iter().enumerate().filter(|(_, spec)| spec.kind == SpecKind::Sometimes)
    }
    /// The same for `#[restart_limit]`.
    pub fn restart_limits(&self) -> impl Iterator<Item = (usize, &SpecText)> {
        self.specs.iter().enumerate().filter(|(_, spec)| spec.kind == SpecKind::RestartLimit)
    }
    /// Whether every phase is good from some phase on: it has `#[liveness]` predicates, and all are
    /// `eventually_always`.
    pub fn has_consecutive_good_phases(&self) -> bool {
        let mut predicates = self
            .specs
            .iter()
            .filter(|spec| matches!(spec.kind, SpecKind::Liveness { .. }))
            .peekable();
        predicates.peek().is_some() && predicates.all(|spec| spec.kind.is_eventually_always())
    }
    /// Whether it uses `heardof::signatures`.
    pub fn has_signatures(&self) -> bool {
        self.rounds
            .iter()
            .map(|round| &round.message)
            .chain([&self.state])
            .any(Sort::has_signatures)
    }
    /// Every function of the text: process, rounds, helpers, specification.
    pub fn all_functions(&self) -> impl Iterator<Item = &Function> {
        std::iter::once(&self.init)
            .chain(&self.halted)
            .chain(&self.coordinator)
            .chain(&self.faults)
            .chain(
                self.rounds.iter().flat_map(|r| [&r.send, &r.update].into_iter().chain(&r.ready)),
            )
            .chain(&self.functions)
            .chain(self.specs.iter().map(|s| &s.function))
    }
    /// The same, to be changed.
    pub fn all_functions_mut(&mut self) -> impl Iterator<Item = &mut Function> {
        std::iter::once(&mut self.init)
            .chain(&mut self.halted)
            .chain(&mut self.coordinator)
            .chain(&mut self.faults)
            .chain(
                self.rounds
                    .iter_mut()
                    .flat_map(|r| [&mut r.send, &mut r.update].into_iter().chain(&mut r.ready)),
            )
            .chain(&mut self.functions)
            .chain(self.specs.iter_mut().map(|s| &mut s.function))
    }
    /// The bodies of those that are not native, to be changed.
    pub fn bodies_mut(&mut self) -> impl Iterator<Item = &mut Expr> {
        self.all_functions_mut().flat_map(|function| &mut function.body)
    }
    /// The structs and enums that occur in no state, message, input, parameter or request.
    pub fn local_types(&self) -> impl Iterator<Item = &Sort> {
        self.own_types.iter().chain(&self.imported_types)
    }
    /// The sorts that contain every struct and enum of the algorithm.
    pub fn declared_sorts(&self) -> Vec<&Sort> {
        let mut sorts = vec![&self.state, &self.parameters, &self.input, &self.request];
        sorts.extend(self.rounds.iter().map(|round| &round.message));
        sorts.extend(self.local_types());
        sorts
    }
    /// Every sort outside the functions, also those of its components, to be changed.
    pub fn sorts_mut(&mut self) -> Vec<&mut Sort> {
        let mut sorts =
            vec![&mut self.state, &mut self.parameters, &mut self.request, &mut self.input];
        sorts.extend(self.generics.iter_mut().map(|(.., sort)| sort));
        sorts.extend(self.own_types.iter_mut().chain(&mut self.imported_types));
        sorts.extend(self.fields.iter_mut().map(|field| &mut field.sort));
        sorts.extend(self.rounds.iter_mut().map(|round| &mut round.message));
        for Component { key, algorithm, .. } in &mut self.components {
            sorts.extend(key);
            sorts.extend(algorithm.sorts_mut());
        }
        sorts
    }
}
