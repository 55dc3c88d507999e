//! What the instances of a run may be started with: inputs, parameters and faulty members.
//!
//! Example: `Choices::<OneThirdRule<u64>>::all(&[3, 4], 2)` draws the inputs of three or four
//! processes from 0 and 1.

use crate::adversary::Liars;
use crate::chance::Chance;
use crate::conditions::Condition;
use crate::faults::{FaultKind, FaultPlan};
use crate::injected_bug::{Bug, injected};
use crate::liveness::promises_outputs;
use crate::plan::{Plan, Swarm};
use crate::requests;
use crate::rotation::Rotation;
use crate::run::{ProgressTest, Setup, Task};
use crate::task::is_true;
use crate::told::first;
use heardof_core::history::Object;
use heardof_core::process::{Faults, Process, State};
use heardof_core::spec::{Spec, Specified};
use heardof_core::typed::Typed;
use heardof_core::{Bounds, Datum, Map, Pid, Set, Sort, System, Value, ir};
use heardof_node::faulty::Lie;
use heardof_node::operations::served_object;
use heardof_node::{LongLived, Node};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

/// What instances may be started with: for each number of processes the inputs and the parameters.
pub struct Choices<P: Specified> {
    /// By number of processes: inputs and parameters, at least one of each. A number that is not
    /// there is not simulated.
    pub of_size: Map<usize, Possible<P>>,
    /// What has to hold of the inputs of all processes together.
    initial: Vec<Spec<P>>,
    passes_on: bool,
    may_rotate: bool,
    pub(crate) promises_outputs: bool,
    /// The settings of the nodes, if the algorithm is long-lived.
    pub(crate) long_lived: Option<LongLived>,
    rounds: usize,
    /// By number of processes: what requests are drawn from. Empty if the algorithm reads none.
    pub(crate) requests: BTreeMap<usize, Vec<P::Request>>,
    /// The lies that runs may have.
    lies: Vec<Lie>,
    pub(crate) progress: Option<ProgressTest>,
    /// The object of a `Linearizable` algorithm, if a node can serve it without liars.
    object: Option<Arc<Object>>,
}

/// How often inputs are drawn anew that an instance must not begin with.
const DRAWS: usize = 10_000;

/// The share of runs with lies that have no other fault, in thousandths.
const TIMELY: u32 = 200;
const TIMELY_IF_SYNCHRONOUS: u32 = 700;

/// The share of runs with lies in which no process crashes for good or forgets a decision, in
/// thousandths.
const WITHOUT_EXCUSES: u32 = 800;

/// The most inputs, and the most parameters, that are listed for one number of processes.
pub const MAX_CHOICES: u128 = 1 << 21;

/// How many rounds the first instance of a long-lived algorithm runs under faults, unless
/// [`Choices::with_rounds`] gives another number.
pub const DEFAULT_ROUNDS: usize = 100;

/// Inputs and parameters.
pub type Possible<P> = (Vec<<P as Process>::Input>, Vec<<P as State>::Parameters>);

impl<P: Specified> Choices<P> {
    /// All inputs and admissible parameters, where a word has so many values. Sizes and parameters
    /// are left out for which no inputs are found that satisfy `#[initial]`, and sizes with more
    /// than [`MAX_CHOICES`] inputs or parameters.
    pub fn all(sizes: &[usize], values: usize) -> Choices<P> {
        Choices::with_parameters(sizes, values, &[])
    }
    /// As [`Choices::all`], with these values for some fields of the parameters. A size that lacks
    /// a process that they name is left out.
    pub fn with_parameters(
        sizes: &[usize],
        values: usize,
        fixed: &[(String, Datum)],
    ) -> Choices<P> {
        Choices::listed(sizes, values, fixed, &[])
    }
    /// As [`Choices::with_parameters`], with only the parameters that tolerate the most Byzantine
    /// processes. Each run has as many faulty members or altered messages as its parameters allow,
    /// with some of these lies.
    pub fn with_lies(
        sizes: &[usize],
        values: usize,
        fixed: &[(String, Datum)],
        lies: &[Lie],
    ) -> Choices<P> {
        let mut choices = Choices::listed(sizes, values, fixed, lies);
        let most_tolerant = |(n, (inputs, parameters)): (&usize, &Possible<P>)| {
            let bound = |q: &P::Parameters| byzantine(P::faults(q));
            let most = parameters.iter().map(bound).max();
            (
                *n,
                (
                    inputs.clone(),
                    parameters.iter().filter(|q| Some(bound(q)) == most).cloned().collect(),
                ),
            )
        };
        choices.of_size = choices.of_size.iter().map(most_tolerant).collect();
        choices
    }
    fn listed(
        sizes: &[usize],
        values: usize,
        fixed: &[(String, Datum)],
        lies: &[Lie],
    ) -> Choices<P> {
        let open = open_parameters(&P::Parameters::sort(), fixed);
        let of = |wanted: ir::SpecKind| Spec::<P>::of(&|kind| *kind == wanted);
        let (resilience, initial) = (of(ir::SpecKind::Resilience), of(ir::SpecKind::Initial));
        let mut of_size = Map::new();
        for n in sizes.iter().collect::<Set<_>>().iter().map(|n| **n) {
            let bounds = Bounds { n, values, phases: 1, nat: n };
            if [&P::Input::sort(), &open].iter().any(|sort| sort.count(&bounds) > MAX_CHOICES) {
                continue;
            }
            let inputs: Vec<P::Input> = P::Input::sort()
                .enumerate(&bounds)
                .iter()
                .filter_map(P::Input::from_datum)
                .collect();
            let parameters = with_fixed(open.enumerate(&bounds), fixed, n);
            let mut parameters: Vec<P::Parameters> =
                parameters.iter().filter_map(P::Parameters::from_datum).collect();
            parameters.retain(|q| {
                resilience.iter().all(|spec| is_true(|| spec.run.of_size(n, q).unwrap_or(true)))
            });
            parameters.retain(|parameters| {
                let start = Start { initial: &initial, n, inputs: &inputs, parameters };
                !inputs.is_empty()
                    && (initial.is_empty()
                        || start
                            .faulty(Liars::draw(0, n, P::faults(parameters), lies).members)
                            .is_some())
            });
            if !parameters.is_empty() {
                of_size.insert(n, (inputs, parameters));
            }
        }
        let text = Typed::of::<P>();
        let long_lived =
            text.as_ref().filter(|text| text.lifetime().is_long_lived()).map(LongLived::of_typed);
        let requests = match text.as_ref().is_some_and(Typed::reads_requests) {
            true => of_size.keys().iter().map(|n| (*n, requests::pool(*n))).collect(),
            false => BTreeMap::new(),
        };
        Choices {
            of_size,
            initial,
            passes_on: true,
            may_rotate: false,
            promises_outputs: promises_outputs::<P>(text.as_ref()),
            long_lived,
            rounds: DEFAULT_ROUNDS,
            requests,
            lies: lies.to_vec(),
            progress: None,
            object: text.and_then(|text| served_object(&text, Faults::Benign).ok().flatten()),
        }
    }
    /// Forwards outputs to stragglers only if the algorithm's properties state that outputs are
    /// equal, or do not depend on it. Rotates the first coordinator in some runs, if the algorithm
    /// allows that.
    pub fn heeding_text(self) -> Choices<P> {
        // An algorithm whose IR cannot be read is refused when it is registered.
        let typed = Typed::of::<P>();
        let may_rotate = typed.as_ref().is_some_and(Node::<P>::allows_rotation);
        let passes_on =
            typed.is_none_or(|typed| typed.forwards_outputs()) || injected(Bug::AlwaysPassedOn);
        Choices { passes_on, may_rotate, ..self }
    }
    /// Runs the first instance of a long-lived algorithm for this many rounds under faults. Its
    /// other instances run for a few phases.
    #[must_use]
    pub fn with_rounds(self, rounds: usize) -> Choices<P> {
        Choices { rounds, ..self }
    }

    /// Gives each run of a long-lived algorithm one more instance, which tests its progress under
    /// one of these conditions, or under none. If an output is a `Vec` with the requests, every
    /// request at a connected member must commit, and every such member must catch up.
    #[must_use]
    pub fn with_progress(self, conditions: &[Condition]) -> Choices<P> {
        let progress = Typed::of::<P>().and_then(|typed| ProgressTest::of(&typed, conditions));
        Choices { progress, ..self }
    }

    /// The plan of a seed. A run with lies has fewer other faults: most of these would excuse the
    /// correct processes, or violate synchrony.
    pub fn plan(&self, swarm: &Swarm, seed: u64) -> Plan {
        let (mut plan, mut chance) = (swarm.plan(seed), Chance::of(seed, 9203));
        if self.lies.is_empty() || self.liars(&plan).lies.is_empty() {
            return plan;
        }
        if chance.permille(if swarm.synchronous { TIMELY_IF_SYNCHRONOUS } else { TIMELY }) {
            plan.weather = FaultPlan::default();
        }
        if chance.permille(WITHOUT_EXCUSES) {
            (plan.weather, plan.remembers) = (plan.weather.with(FaultKind::Crash, 0), plan.slots);
        }
        plan
    }

    /// What the processes of a run propose.
    ///
    /// # Panics
    /// If there are no inputs for the plan's number of processes.
    pub fn task(&self, plan: &Plan) -> Task<P> {
        let ((start, mut chance), faulty) = (self.start(plan), self.liars(plan).members);
        let mut draw =
            || (0..plan.n).map(|_| chance.of_these(start.inputs).clone()).collect::<Vec<_>>();
        let one = |_| {
            let drawn = (0..DRAWS).map(|_| draw()).find(|inputs| start.admits(inputs, &faulty));
            drawn
                .or_else(|| start.some_inputs(&faulty))
                .expect("parameters without inputs are left out")
        };
        Task {
            inputs: (0..plan.slots).map(one).collect(),
            parameters: start.parameters.clone(),
            told: RefCell::default(),
        }
    }

    /// Who lies in a run.
    ///
    /// # Panics
    /// As [`Choices::task`].
    pub fn liars(&self, plan: &Plan) -> Liars {
        let start = self.start(plan).0;
        let liars = Liars::draw(plan.seed, plan.n, P::faults(start.parameters), &self.lies);
        if liars.members.is_empty() || self.initial.is_empty() {
            return liars;
        }
        let listed = || {
            start.faulty(Liars::draw(0, plan.n, P::faults(start.parameters), &self.lies).members)
        };
        let members = start
            .faulty(liars.members)
            .or_else(listed)
            .expect("parameters without inputs are left out");
        if members.is_empty() { Liars::default() } else { Liars { members, ..liars } }
    }

    /// The parameters of a run, and the sequence that its inputs are drawn from.
    fn start(&self, plan: &Plan) -> (Start<'_, P>, Chance) {
        let mut chance = Chance::of(plan.seed, 9000);
        let (inputs, parameters) = self
            .of_size
            .get(&plan.n)
            .expect("sizes are taken from those that there is something for");
        let mut drawn = chance.of_these(parameters);
        // Few parameters tolerate altered messages, so half of the runs draw from these alone.
        if self.lies.contains(&Lie::Alter)
            && matches!(P::faults(drawn), Faults::Value { .. })
            && chance.permille(500)
        {
            let tolerant: Vec<&P::Parameters> =
                parameters.iter().filter(|q| tolerated(P::faults(q)) > 0).collect();
            drawn = tolerant.get(chance.below(tolerant.len() as u64) as usize).unwrap_or(&drawn);
        }
        (Start { initial: &self.initial, n: plan.n, inputs, parameters: drawn }, chance)
    }

    pub(crate) fn setup(&self, plan: &Plan) -> Setup<'_, P> {
        let requests = self.requests.get(&plan.n).map_or(&[][..], Vec::as_slice);
        Setup {
            passes_on: self.passes_on,
            rotation: if self.may_rotate { Rotation::of(plan) } else { Rotation::Nowhere },
            promises_outputs: self.promises_outputs,
            long_lived: self.long_lived,
            rounds: self.rounds,
            requests,
            liars: self.liars(plan),
            object: self.object.clone(),
        }
    }
}

/// The sort of the parameters with `()` in the place of each fixed field: what is left to
/// enumerate.
pub fn open_parameters(sort: &Sort, fixed: &[(String, Datum)]) -> Sort {
    let mut open = sort.clone();
    if let Sort::Struct(_, fields) = &mut open {
        fields
            .iter_mut()
            .filter(|(field, _)| fixed.iter().any(|(name, _)| name == field))
            .for_each(|(_, sort)| *sort = Sort::Unit);
    }
    open
}

/// Each of `open` with the fixed fields; none if these name a process beyond `n`, or leave one
/// without a role.
fn with_fixed(open: Vec<Datum>, fixed: &[(String, Datum)], n: usize) -> Vec<Datum> {
    let exists = |value: &Datum| {
        value.rename(&|p| Pid::new(p.index() % n.max(1))) == *value
            && heardof_core::roles::misfit(value, n).is_none()
    };
    let set = |d: Datum| {
        fixed.iter().try_fold(d, |d, (name, value)| {
            d.with_field(name, value.clone()).filter(|_| exists(value))
        })
    };
    open.into_iter().filter_map(set).collect()
}

/// The first states that `#[initial]` allows for one size and one value of the parameters.
struct Start<'a, P: Specified> {
    initial: &'a [Spec<P>],
    n: usize,
    /// What the input of a process is drawn from.
    inputs: &'a [P::Input],
    parameters: &'a P::Parameters,
}

impl<P: Specified> Start<'_, P> {
    /// Whether the inputs of the correct processes satisfy `#[initial]`.
    fn admits(&self, inputs: &[P::Input], faulty: &Set<Pid>) -> bool {
        let first = || {
            System::start(first(inputs, self.parameters), self.parameters.clone())
                .without(faulty.clone())
        };
        self.initial
            .iter()
            .all(|spec| is_true(|| spec.run.of_state(None, &first()).unwrap_or(true)))
    }

    /// Inputs that satisfy `#[initial]`, always the same. Equal ones come first: among many
    /// processes they are never drawn.
    fn some_inputs(&self, faulty: &Set<Pid>) -> Option<Vec<P::Input>> {
        let mut chance = Chance::of(0, 9001);
        let drawn =
            (0..DRAWS).map(|_| (0..self.n).map(|_| chance.of_these(self.inputs).clone()).collect());
        self.inputs
            .iter()
            .map(|input| vec![input.clone(); self.n])
            .chain(drawn)
            .find(|inputs| self.admits(inputs, faulty))
    }

    /// Faulty members with which some inputs satisfy `#[initial]`: those `wanted`, or a rotation of
    /// them, or none.
    fn faulty(&self, wanted: Set<Pid>) -> Option<Set<Pid>> {
        let rotations = (0..if wanted.is_empty() { 0 } else { self.n })
            .map(|by| wanted.map(|p| Pid::new((p.index() + by) % self.n)));
        rotations.chain([Set::new()]).find(|faulty| self.some_inputs(faulty).is_some())
    }
}

/// How many processes may be faulty, or how many messages to one may be altered in a round.
pub fn tolerated(faults: Faults) -> usize {
    match faults {
        Faults::Benign => 0,
        Faults::Value { at_most } | Faults::Byzantine { at_most } => at_most,
    }
}

/// How many processes may be Byzantine.
pub fn byzantine(faults: Faults) -> usize {
    if let Faults::Byzantine { at_most } = faults { at_most } else { 0 }
}
