//! What a component guarantees and requires, as functions of the outer specification.
//!
//! Example: the property `agreement` of copies becomes `Agree.agreement`, which states it for each
//! key. These functions have no mark, so only the prover gives them a role.

use super::import::{Embedding, Importer, Mode};
use super::substitution::template;
use super::{error_at, function, generic, texts};
use crate::sorts::{self, SortError, spec_parameters};
use crate::typed::{Effects, Ty, Typed};
use heardof_model::ir::{Algorithm, Component, Function, Speaks, SpecKind, SpecText};

/// The functions that [`with_contracts`] has added for one component, as indices of `specs`.
#[derive(Clone, Debug)]
pub struct Contract {
    /// The component.
    pub component: Component,
    /// No process has a state of the component.
    pub unstarted: usize,
    /// Every process has one, for exactly the keys.
    pub started: usize,
    /// True in every state in which `keys`, `parameters` and `input` do not panic.
    pub startable: usize,
    /// A round leaves the inputs unchanged.
    pub inputs: usize,
    /// The coordinator is the component's, if its proof needs that.
    pub coordinator: Option<usize>,
    /// All its assumptions, and the claims that the outer algorithm can use.
    pub clauses: Vec<Clause>,
}

/// A marked function of a component.
#[derive(Clone, Debug)]
pub struct Clause {
    /// Its index in the outer specification.
    pub spec: usize,
    /// The function in the component.
    pub original: SpecText,
}

impl Contract {
    /// The contracts of an algorithm. There are none unless it comes from [`with_contracts`].
    pub fn all(outer: &Algorithm) -> Vec<Contract> {
        let contract = |component: &Component| {
            let find = |id: &str| {
                let name = clause_name(component, id);
                outer.specs.iter().position(|spec| spec.function.name == name)
            };
            let clause = |(index, original): (usize, &SpecText)| {
                Some(Clause { spec: find(&index.to_string())?, original: original.clone() })
            };
            Some(Contract {
                unstarted: find("unstarted")?,
                started: find("started")?,
                startable: find("startable")?,
                inputs: find("inputs")?,
                coordinator: find("coordinator"),
                clauses: component.algorithm.specs.iter().enumerate().filter_map(clause).collect(),
                component: component.clone(),
            })
        };
        outer.components.iter().filter_map(contract).collect()
    }

    /// The helper that gives the component's fault model, unless that is benign.
    pub fn faults(&self) -> String {
        format!("{}.faults", self.component.name)
    }
}

/// The algorithm with the contracts of its components. The prover then assumes their claims, so
/// **the caller must also prove [`standalone`] of each**.
///
/// # Errors
/// If the outer algorithm cannot state an assumption of a component.
pub fn with_contracts(outer: &Algorithm) -> Result<Algorithm, SortError> {
    let mut extended = outer.clone();
    for component in outer.contracted_components() {
        let embedding = Embedding { outer, component, phase_length: outer.rounds.len() };
        let importer = Importer::new(&component.algorithm, Some(embedding))?;
        let mut writer = Writer { embedding, importer, specs: vec![] };
        writer.states()?;
        writer.environment()?;
        writer.marked_functions()?;

        extended.functions.append(&mut writer.importer.functions);
        extended.specs.append(&mut writer.specs);
    }

    if extended.specs.len() > outer.specs.len() {
        let inner = outer.components.iter().map(|component| &component.algorithm);
        sorts::infer_derived(&mut extended, &Vec::from_iter(inner.chain([outer])))?;
        Typed::new(&extended)?;
    }
    Ok(extended)
}

/// The result of [`with_contracts`], with a claim for everything that the prover assumes of a
/// component. An execution of it tests these assumptions.
pub fn with_claimed_contracts(contracted: &Algorithm) -> Algorithm {
    let mut claimed = contracted.clone();
    for Contract { component, started, inputs, clauses, .. } in Contract::all(contracted) {
        let rounds = contracted.rounds[component.rounds].iter().map(|round| round.name.clone());
        let of_steps = SpecKind::Lemma { rounds: rounds.collect() };

        let properties = clauses.iter().filter(|c| c.original.kind == SpecKind::Property);
        let kinds = properties.map(|Clause { spec, original }| match original.speaks {
            Speaks::Step => (*spec, of_steps.clone()),
            _ => (*spec, SpecKind::Property),
        });
        for (index, kind) in kinds.chain([(inputs, SpecKind::Property)]) {
            let spec = &mut claimed.specs[index];
            let system = if spec.speaks == Speaks::Step { "next" } else { "s" };
            let has_started =
                format!("(call {} {system})", contracted.specs[started].function.name);
            if let Ok(body) = &mut spec.function.body {
                *body = template(&format!("(op || (not {has_started}) #0)"), &[body]);
            }
            spec.kind = kind;
        }
    }
    claimed
}

/// How the proof of a component covers the coordinators of the outer algorithm.
#[derive(PartialEq, Eq)]
enum Coordinators {
    /// Both have the default, or the component reads none.
    Same,
    /// The component rotates, and is proved for arbitrary coordinators.
    Arbitrary,
    /// The outer algorithm must show that it has the component's.
    Fixed,
}

/// The algorithm whose proof justifies the contract of a component.
///
/// # Errors
/// If the component is ill-typed.
pub fn standalone(component: &Component, outer: &Algorithm) -> Result<Algorithm, SortError> {
    let mut algorithm = generic::with_numbers(component.algorithm.clone());
    if coordinators(component, outer)? == Coordinators::Arbitrary {
        let text = "(fn coordinator (phase n _) (method any_process phase n))";
        algorithm.coordinator = Some(function(text));
    }

    // The written `coordinator` may have decided the types of a helper.
    sorts::infer_derived(&mut algorithm, &[&component.algorithm])?;
    Ok(algorithm)
}

fn coordinators(component: &Component, outer: &Algorithm) -> Result<Coordinators, SortError> {
    let inner = Typed::new(&component.algorithm)?;
    let is_read = inner.all_functions().any(|f| f.effects().contains(Effects::COORDINATOR));
    // The specification of a nested component is not among these functions.
    let may_be_read = is_read || !component.algorithm.components.is_empty();

    Ok(match &inner.coordinator {
        _ if !may_be_read => Coordinators::Same,
        None if outer.coordinator.is_none() => Coordinators::Same,
        Some(own) if !own.effects().contains(Effects::NUMBERING) => Coordinators::Fixed,
        _ => Coordinators::Arbitrary,
    })
}

fn clause_name(component: &Component, id: &str) -> String {
    format!("{}.clause::{id}", component.name)
}

struct Writer<'a> {
    embedding: Embedding<'a>,
    importer: Importer<'a>,
    specs: Vec<SpecText>,
}

impl Writer<'_> {
    /// The component's current and initial states, and the clauses about its start.
    fn states(&mut self) -> Result<(), SortError> {
        let Embedding { outer, component, .. } = self.embedding;
        let Component { name, field, algorithm, .. } = component;
        let key = texts::key_argument(component);
        let input = |system: &str| format!("(call {name}::input (index {system} i) {key})");

        self.importer.import(&algorithm.init, &format!("{name}.start"), Mode::Initial)?;
        let first = format!("(call {name}.start {} s i {key})", input("s"));
        let now = texts::state_or(component, "(index s i)", &first);
        for (which, body) in [("first", &first), ("now", &now)] {
            let body = format!("(ascribe-variable s \"System\" {body})");
            self.add_helper(&format!("(fn {name}.{which} (s i {key}) {body})"));
        }

        let everywhere = |body: &str| format!("(method forall s (lam (i) {body}))");
        let stored = format!("(field (index s i) {field})");
        let [unstarted, started] = match component.key {
            None => [format!("(method is_none {stored})"), format!("(method is_some {stored})")],
            Some(_) => [
                format!("(method all (method keys {stored}) (lam (_) false))"),
                format!(
                    "(op && {} (method all (method keys {stored}) (lam (k) (method contains {} k))))",
                    self.for_all_keys(&format!("(method contains_key {stored} $key)")),
                    self.keys()
                ),
            ],
        };
        let doc = "The component's field is empty until its first round.";
        self.add("unstarted", "unstarted", doc, Speaks::State, &everywhere(&unstarted));
        self.add("started", "started", "", Speaks::State, &everywhere(&started));

        // The definedness of these clauses covers `keys`, `parameters` and `input`.
        let parameters = texts::parameters(component, outer, "(method parameters s)");
        let computed = everywhere(&format!("(block (let _ {}) true)", input("s")));
        let body = self.for_all_keys(&format!("(block (let _ {parameters}) {computed})"));
        self.add("startable", "startable", "", Speaks::State, &body);

        let same = everywhere(&format!("(op == {} {})", input("s"), input("next")));
        let body = self.for_all_keys(&format!("(block (let _ {parameters}) {same})"));
        let doc = "The result of `input` stays the same once the component has started.";
        self.add("inputs", "input_stays", doc, Speaks::Step, &body);
        Ok(())
    }

    /// Halting, the fault model and the coordinator.
    fn environment(&mut self) -> Result<(), SortError> {
        let Embedding { outer, component, .. } = self.embedding;
        let Component { name, algorithm: inner, .. } = component;
        if let Some(halted) = &outer.halted {
            let message = format!("a halted process skips the rounds of `{name}`; delete `halted`");
            return Err(error_at(halted, message));
        }

        if let Some(faults) = outer.faults.as_ref().or(inner.faults.as_ref())
            && component.key.is_some()
        {
            // A forged message may omit a key, so each copy would have its own heard-of sets.
            let message = format!("the copies `{name}` are proved only without `faults`");
            return Err(error_at(faults, message));
        }
        if let Some(faults) = &inner.faults {
            let call =
                self.call(faults, "faults", &texts::parameters(component, outer, "parameters"))?;
            let ty = Ty::of(&outer.parameters);
            let body = format!("(ascribe-variable 0 \"{ty}\" {call})");
            self.add_helper(&format!("(fn {name}.faults (parameters) {body})"));
        }

        if let Some(coordinator) = &inner.coordinator
            && coordinators(component, outer)? == Coordinators::Fixed
        {
            let parameters = texts::parameters(component, outer, "(method parameters s)");
            let arguments = format!("(method phase s) (method n s) {parameters}");
            let own = self.call(coordinator, "coordinator", &arguments)?;
            let body = self.for_all_keys(&format!("(op == (method coordinator s) {own})"));
            let doc = "Both algorithms have the same coordinator.";
            self.add("coordinator", "coordinator", doc, Speaks::State, &body);
        }
        Ok(())
    }

    fn marked_functions(&mut self) -> Result<(), SortError> {
        let Embedding { outer, component, phase_length } = self.embedding;
        let inner = &component.algorithm;
        let typed = Typed::new(inner)?;

        // The outer state has more values, and further rounds shrink the kernel.
        let mut differing = Effects::OCCURRING_VALUES;
        if component.rounds.len() < phase_length {
            differing |= Effects::PAST_KERNEL;
        }
        // During the rounds behind a component, it is already in its next phase.
        let mut differing_later = differing;
        if component.rounds.end < phase_length {
            differing_later |= Effects::ROUND | Effects::PHASE | Effects::COORDINATOR;
        }

        for (index, spec) in inner.specs.iter().enumerate() {
            let effects = typed.specs[index].function.effects();
            match spec.kind {
                // It rests on fairness, for which a contract has no clause.
                SpecKind::Termination if inner.has_fairness() => continue,
                SpecKind::Property | SpecKind::Termination => {
                    if effects.intersects(differing_later) {
                        continue;
                    }
                }
                SpecKind::Initial
                | SpecKind::Resilience
                | SpecKind::Safety
                | SpecKind::Liveness { .. } => {
                    if effects.intersects(differing) {
                        return Err(self.unstatable(spec));
                    }
                }
                SpecKind::Invariant(_)
                | SpecKind::Lemma { .. }
                | SpecKind::Progress { .. }
                | SpecKind::TerminationOfEach
                | SpecKind::Fair { .. }
                | SpecKind::Rank { .. }
                | SpecKind::Sometimes
                | SpecKind::RestartLimit
                | SpecKind::Helper => continue,
            }

            let parameters = texts::parameters(component, outer, "(method parameters s)");
            let (speaks, arguments) = match spec.speaks {
                Speaks::Size => (Speaks::State, format!("(method n s) {parameters}")),
                Speaks::State => (Speaks::State, "s".into()),
                Speaks::Step => (Speaks::Step, "s next".into()),
                Speaks::Heard => (Speaks::StateHeard, "ho".into()),
                Speaks::StateHeard => (Speaks::StateHeard, "s ho".into()),
                Speaks::HeardTwice => return Err(self.unstatable(spec)),
            };
            let id = index.to_string();
            let call = self.call(&spec.function, &id, &arguments)?;
            self.add(&id, &spec.name, &spec.doc, speaks, &self.for_all_keys(&call));
        }
        Ok(())
    }

    fn unstatable(&self, spec: &SpecText) -> SortError {
        let message = format!(
            "this assumption of `{}` is native, or depends on earlier rounds or on the values that \
             occur, which differ in the outer algorithm; call its rounds directly",
            self.embedding.component.name
        );
        error_at(&spec.function, message)
    }

    /// Imports a function, and returns the text of a call.
    fn call(&mut self, f: &Function, id: &str, arguments: &str) -> Result<String, SortError> {
        let component = self.embedding.component;
        let name = format!("{}.original::{id}", component.name);
        self.importer.import(f, &name, Mode::Spec)?;
        Ok(format!("(call {name} {arguments} {})", texts::key_argument(component)))
    }

    fn keys(&self) -> String {
        let keys = self.embedding.component.member("keys");
        format!("(call {keys} {} (method parameters s))", self.embedding.processes("s"))
    }

    fn for_all_keys(&self, body: &str) -> String {
        match self.embedding.component.key {
            Some(_) => format!("(method all {} (lam ($key) {body}))", self.keys()),
            None => body.into(),
        }
    }

    fn add_helper(&mut self, text: &str) {
        self.importer.functions.push(function(text));
    }

    fn add(&mut self, id: &str, name: &str, doc: &str, speaks: Speaks, body: &str) {
        let component = self.embedding.component;
        let params = match speaks {
            Speaks::Step => "s next",
            Speaks::StateHeard => "s ho",
            _ => "s",
        };
        let mut body = body.to_string();
        for (position, ty) in spec_parameters(speaks, &Ty::Unit).iter().enumerate() {
            body = format!("(ascribe-variable {position} \"{ty}\" {body})");
        }

        self.specs.push(SpecText {
            name: format!("{}.{name}", component.name),
            kind: SpecKind::Helper,
            speaks,
            problem: None,
            doc: doc.into(),
            function: function(&format!("(fn {} ({params}) {body})", clause_name(component, id))),
        });
    }
}
