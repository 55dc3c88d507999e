//! Static analysis of an algorithm's state space: whether the round number matters, which processes
//! are distinguished, and what a state must record.
//!
//! Worked example: LastVoting's state holds no process id, yet its processes are not
//! interchangeable, because `ctx.coordinator()` is asked and `coordinator` depends on the phase. So
//! [`Facts::told_apart`] at round r names the coordinators of the phases from r on, and only the
//! others are renamed.
//!
//! If values hold process ids, or processes have roles, the caches tell all processes apart, and
//! only whole states are renamed: see [`Asymmetry::StoredIds`].
//!
//! A `#[native]` function has no IR and may read anything: then rounds are distinguished and no
//! process is renamed.

use crate::domain::{Constants, Widened, with_constants};
use crate::error::CheckError;
use crate::footprint::RoundDependence;
use crate::injected_bug::{Bug, injected};
use crate::inline::inlined;
use crate::partial::{has_large_numbers, may_overflow, may_panic};
use crate::phase_order::PhaseOrder;
use crate::symmetry::stored::{self, holds_pid};
use crate::symmetry::{Panics, broken_by, without_idioms};
use heardof_core::coverage::Sizes;
use heardof_core::ir::adversary::{self, Extension};
use heardof_core::ir::sorts::SortError;
use heardof_core::ir::{Algorithm, Boundary, Op, SpecKind, schedule};
use heardof_core::machine::Stuck;
use heardof_core::typed::forged::ForgedNumbers;
use heardof_core::typed::{
    Builtin, ConsumerOp, Effects, Expr, Function, Node, Pattern, Spec, SystemOp, Typed, Variable,
};
use heardof_core::{Bounds, Datum, Machine, Phase, Pid, Sort};
use std::sync::Arc;

/// Why a process cannot be known by its local state alone.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Asymmetry {
    /// Values hold process ids or processes have roles, but nothing depends on the order or the
    /// numbers of ids. Processes of one role may be renamed together with these ids.
    StoredIds,
    /// No process may be renamed, for this reason.
    Broken(String),
}

impl From<&str> for Asymmetry {
    fn from(reason: &str) -> Asymmetry {
        Asymmetry::Broken(reason.into())
    }
}

/// How an exhaustive check stores its states.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Engine {
    /// One row for each state.
    Rows,
    /// Decision diagrams, wherever they apply.
    Diagrams,
    /// The one that needs less work.
    Faster,
    /// Only decision diagrams, which also list their states if no new one appears.
    Closing,
}

/// What restricts the renaming of processes.
#[derive(Clone, Copy, Default, Debug)]
struct RenamingLimits {
    /// The processes that a constant names, as in `Pid::new(0)`, as a mask.
    constants: u64,
    /// Termination may be decided in phases after the explored ones, which other processes lead.
    has_later_leaders: bool,
    /// Some function other than `coordinator` reads a parameter that holds a process id.
    names_parameters: bool,
    /// A function that is evaluated at a phase boundary reads the coordinator of the next phase.
    leader_at_boundary: bool,
}

/// The facts.
#[derive(Clone, Debug)]
pub struct Facts {
    /// Some function reads the round, the phase, or a coordinator that changes with it.
    pub uses_round: bool,
    /// Some function reads the coordinator.
    pub uses_coordinator: bool,
    /// The adversary has choices that the text does not offer yet: see [`crate::coordinators::scheduled`].
    pub(crate) lacks_choices: bool,
    /// Some predicate or invariant reads the kernel of earlier rounds.
    pub uses_kernel: bool,
    /// Unless it is `None`, the key of a cache must contain the id of each process.
    pub asymmetric: Option<Asymmetry>,
    renaming: RenamingLimits,
    /// No specification function looks at the first and the current state of the same process: they
    /// may be renamed independently.
    pub split: bool,
    /// Moreover only the set of first states matters, not how often each occurs.
    pub first_as_set: bool,
    /// A result is reused for all states that agree on what the function reads. Only
    /// `--no-reduction` switches this off.
    pub shares_results: bool,
    /// Only tests, `--no-reduction` and a search for a fixpoint choose one.
    pub(crate) engine: Engine,
    /// The systems that fill the roles. A check sets them, because they depend on its options.
    pub(crate) sizes: Arc<Sizes>,
    /// Some function other than `coordinator` asks for `ctx.id()`.
    uses_id: bool,
    /// A process may look at what the application asks for.
    pub asks: bool,
    /// The rounds of the phase whose `ready` has an operation that can panic, as a mask.
    pub ready_may_panic: u64,
    /// For each round of the phase: the sorts of received numbers that a process calculates with.
    /// Their extreme values are forged.
    extreme_sorts: Vec<Vec<Sort>>,
    /// For each field of the state: whether the neighbours of its numbers are forged. They are not
    /// if the field stores forged numbers and no bound on the phases would end its growth.
    pub(crate) forges_neighbours: Vec<bool>,
    /// Some forged messages are tailored to their receiver.
    pub(crate) tailors: bool,
    /// A process reads the round or the phase.
    pub(crate) reads_time: bool,
    pub(crate) constants: Arc<Constants>,
    pub(crate) widened: Widened,
    /// With it, decision diagrams store phases by rank.
    pub(crate) phase_order: Option<PhaseOrder>,
    /// For each round of the phase, if the types fit.
    pub(crate) dependences: Arc<[RoundDependence]>,
}

/// The functions that runs evaluate, but for `coordinator`. A native `halted`, `faults` or
/// `#[resilience]` is left out, because its arguments give it nothing to read.
fn roots(typed: &Typed) -> impl Iterator<Item = &Function> {
    let rounds = typed
        .rounds
        .iter()
        .flat_map(|round| [&round.send, &round.update].into_iter().chain(&round.ready));
    let specs = typed
        .specs
        .iter()
        .filter(|spec| spec.kind != SpecKind::Resilience || spec.function.body.is_ok())
        .filter(|spec| !matches!(spec.kind, SpecKind::Rank { .. }));
    let others = typed.halted.iter().chain(&typed.faults).filter(|function| function.body.is_ok());
    std::iter::once(&typed.init).chain(rounds).chain(others).chain(specs.map(|spec| &spec.function))
}

impl Facts {
    /// The facts about `a`. If its types do not fit, they allow no reduction.
    pub fn of(a: &Algorithm) -> Facts {
        Facts::of_program(Typed::new(a).map(Arc::new))
    }

    /// A type error is not lost here: every step of such an algorithm is stuck with it.
    pub(crate) fn of_program(typed: Result<Arc<Typed>, SortError>) -> Facts {
        let Ok(typed) = typed else {
            return Facts::with(
                Effects::ALL,
                Some("the sorts of the algorithm could not be inferred".into()),
            );
        };
        let a = &typed.source;

        // Native code can only read what its arguments offer: a process sees no system, and a
        // specification no context.
        let is_spec = |f: &Function| typed.specs.iter().any(|spec| std::ptr::eq(&spec.function, f));
        let out_of_reach =
            |f| if is_spec(f) { Effects::OWN_ID | Effects::REQUEST } else { Effects::PAST_KERNEL };
        let effects: Effects =
            roots(&typed).map(|f| f.effects().without(out_of_reach(f))).collect();
        let forged = ForgedNumbers::of(&typed);
        let overflows = forged.has_calculations() || has_large_numbers(&typed);
        let (asymmetric, constants) = match symmetry(&typed, overflows) {
            Ok(None) => (None, 0),
            Ok(Some(constants)) => (Some(Asymmetry::StoredIds), constants),
            Err(reason) => (Some(Asymmetry::Broken(reason)), 0),
        };
        let mut facts = Facts::with(effects, asymmetric);
        let rotates =
            |f: &Function| f.body.as_ref().map_or(true, |body| body.mentions(&f.params[0]));
        // A counter or a `Vec` in the state may grow in every round, and then there is no end of
        // states.
        facts.uses_round |= (facts.uses_coordinator
            && typed.coordinator.as_ref().is_none_or(rotates))
            || a.state.any(&|sort| matches!(sort, Sort::Nat | Sort::Phase))
            || a.state.has_vec()
            || counts_in_wide_integers(&typed);
        if a.linearizable().is_some() {
            // Abandoned operations accumulate, too.
            facts.uses_round = true;
            facts.forbid_renaming("the history of the clients names their processes");
        }
        let looking_back =
            roots(&typed).filter(|f| is_spec(f) && f.effects().contains(Effects::INITIAL_STATE));
        let specs: Option<Vec<Expr>> =
            looking_back.map(|f| Some(inlined(&typed, f.body.as_ref().ok()?))).collect();
        facts.split = specs
            .as_ref()
            .is_some_and(|specs| specs.iter().all(first_apart) || injected(Bug::FirstApart));
        facts.first_as_set = facts.split && !specs.iter().flatten().any(counts_first_states);
        if facts.asymmetric == Some(Asymmetry::StoredIds)
            && facts.split
            && stored::reads_own_first_id(&typed, specs.as_deref().unwrap_or_default())
        {
            facts.forbid_renaming("the specification reads process ids in initial states");
        }
        let has_later_leaders = facts.uses_coordinator
            && typed.coordinator.as_ref().is_none_or(rotates)
            && a.specs.iter().any(|spec| spec.kind == SpecKind::Termination)
            && a.specs.iter().any(|spec| {
                matches!(spec.kind, SpecKind::Liveness { .. } | SpecKind::Progress { .. })
            });
        let names_parameters = names_parameters(&typed);
        let leader_at_boundary = leader_at_boundary(&typed);
        facts.renaming =
            RenamingLimits { constants, has_later_leaders, names_parameters, leader_at_boundary };
        facts.lacks_choices = typed.has_arbitrary_coordinator() || adversary::lacks_choices(a);
        facts.asks &= Extension::of(a).is_none_or(|extension| extension.has_requests());
        facts.extreme_sorts = (0..typed.rounds.len()).map(|k| forged.extreme_sorts(k)).collect();
        facts.forges_neighbours = (0..a.fields.len())
            .map(|field| facts.uses_round || forged.state().part(field).is_empty())
            .collect();
        facts.reads_time = typed
            .round_functions()
            .any(|f| f.effects().intersects(Effects::ROUND | Effects::PHASE));
        facts.dependences = RoundDependence::all(&typed).collect();
        facts.phase_order = PhaseOrder::of(&typed);
        facts.constants = Arc::new(Constants::of(&typed));
        facts.tailors = a.faults.is_some()
            && a.rounds.iter().any(|round| facts.constants.can_vary(&round.message));
        for (k, round) in typed.rounds.iter().enumerate() {
            let ready =
                round.ready.iter().filter(|ready| !ready.effects().contains(Effects::NATIVE));
            facts.ready_may_panic |= u64::from(
                typed
                    .reachable(ready)
                    .into_iter()
                    .any(|body| body.any(&|e| may_panic(e) || may_overflow(e))),
            ) << k;
        }
        facts
    }

    /// What follows from the effects alone.
    fn with(effects: Effects, asymmetric: Option<Asymmetry>) -> Facts {
        let uses_coordinator = effects.contains(Effects::COORDINATOR);
        Facts {
            uses_round: effects.intersects(Effects::ROUND | Effects::PHASE),
            uses_coordinator,
            lacks_choices: false,
            uses_kernel: effects.contains(Effects::PAST_KERNEL),
            asymmetric,
            renaming: RenamingLimits {
                names_parameters: effects.contains(Effects::PARAMETERS),
                leader_at_boundary: uses_coordinator,
                ..RenamingLimits::default()
            },
            split: false,
            first_as_set: false,
            shares_results: true,
            engine: Engine::Faster,
            sizes: Arc::default(),
            uses_id: effects.contains(Effects::OWN_ID),
            asks: effects.contains(Effects::REQUEST),
            ready_may_panic: 0,
            extreme_sorts: vec![],
            forges_neighbours: vec![],
            tailors: false,
            reads_time: false,
            constants: Arc::default(),
            widened: Widened::Nothing,
            phase_order: None,
            dependences: Arc::default(),
        }
    }

    /// Fails unless the machine is one that [`crate::coordinators::scheduled`] returns or leaves as it is.
    pub(crate) fn offer_all_choices(&self) -> Result<(), CheckError> {
        if !self.lacks_choices {
            return Ok(());
        }
        let what = "`any_process`, late messages or restarts here; pass the machine of \
                    `coordinators::scheduled`";
        Err(CheckError::Unsupported { what: what.into() })
    }

    /// The same facts for a check that goes beyond its bounds in one domain.
    pub(crate) fn with_widened(&self, widened: Widened) -> Facts {
        Facts { widened, ..self.clone() }
    }

    /// The same facts for a check with this engine.
    pub(crate) fn with_engine(self, engine: Engine) -> Facts {
        Facts { engine, ..self }
    }

    /// Switches every kind of renaming off. An earlier reason stays.
    pub(crate) fn forbid_renaming(&mut self, reason: &str) {
        if !matches!(self.asymmetric, Some(Asymmetry::Broken(_))) {
            self.asymmetric = Some(reason.into());
        }
    }

    /// The same facts, except that stored ids are not renamed.
    pub(crate) fn without_renamed_ids(mut self) -> Facts {
        if self.asymmetric.is_some() {
            self.forbid_renaming("stored process ids are not renamed");
        }
        self
    }

    /// Whether nothing but the coordinator tells processes with equal states apart.
    pub(crate) fn has_anonymous_processes(&self) -> bool {
        self.asymmetric.is_none() && !self.has_constant_ids() && !self.renaming.names_parameters
    }

    /// Whether a constant names a process.
    pub(crate) fn has_constant_ids(&self) -> bool {
        self.renaming.constants != 0
    }

    /// Of the parameters, schedules, Byzantine sets and inputs that differ by a renaming, only one
    /// is explored. No such renaming moves the processes of this mask.
    pub(crate) fn never_renamed(&self, n: usize) -> u64 {
        let RenamingLimits { constants, has_later_leaders, .. } = self.renaming;
        let all = (1 << n) - 1;
        match self.asymmetric {
            None => 0,
            // With later leaders, fewer configurations could leave termination unknown.
            Some(Asymmetry::StoredIds) if !has_later_leaders && constants & !all == 0 => constants,
            Some(_) => all,
        }
    }

    /// Whether two assignments of roles with the same sizes may differ by more than a renaming.
    pub(crate) fn orders_roles(&self, a: &Algorithm, n: usize) -> bool {
        // Every sequence of arbitrary coordinators is explored with each assignment.
        self.never_renamed(n) != 0
            || self.uses_coordinator && !schedule::is_scheduled(a)
            || holds_pid(schedule::given_sort(a))
    }

    /// The values of inputs or requests, given those within the bounds.
    pub(crate) fn widen(&self, values: Vec<Datum>, sort: &Sort, bounds: &Bounds) -> Vec<Datum> {
        match self.widened {
            Widened::Constants => with_constants(values, sort, &self.constants, bounds),
            Widened::Nothing | Widened::Parameters => values,
        }
    }

    /// The sorts of numbers whose extreme values are forged in round `k` of the phase.
    pub(crate) fn extreme_sorts(&self, k: usize) -> &[Sort] {
        self.extreme_sorts.get(k).map_or(&[], Vec::as_slice)
    }

    /// Whether a process can tell its own message from the others'.
    pub fn knows_itself(&self) -> bool {
        self.uses_id
    }

    /// How many phases have a coordinator that matters if `phases` are explored. After the last
    /// round, the coordinator of the phase to come matters only to what is looked at there.
    pub(crate) fn coordinated_phases(&self, phases: usize) -> usize {
        phases + usize::from(self.renaming.leader_at_boundary)
    }

    /// The processes that the text can tell apart from `round` on, up to the last of `phases`, as a
    /// mask. All, unless processes are known by their local states alone.
    pub fn told_apart(
        &self,
        machine: &dyn Machine,
        n: usize,
        parameters: &Datum,
        round: usize,
        phases: usize,
    ) -> Result<u64, Stuck> {
        if self.asymmetric.is_some() {
            return Ok((1 << n) - 1);
        }
        self.named_processes(machine, n, parameters, round, phases)
    }

    /// The processes that are not renamed in initial configurations, as a mask.
    pub(crate) fn fixed_at_start(
        &self,
        machine: &dyn Machine,
        n: usize,
        parameters: &Datum,
        phases: usize,
    ) -> Result<u64, Stuck> {
        if self.asymmetric == Some(Asymmetry::StoredIds) {
            return Ok(self.fixed_in_states(machine, n, parameters, phases) | self.never_renamed(n));
        }
        self.told_apart(machine, n, parameters, 0, if self.uses_round { phases } else { 1 })
    }

    /// The processes that are not renamed under [`Asymmetry::StoredIds`], as a mask.
    pub(crate) fn fixed_in_states(
        &self,
        machine: &dyn Machine,
        n: usize,
        parameters: &Datum,
        phases: usize,
    ) -> u64 {
        let all = (1 << n) - 1;
        let phases = if self.uses_round { phases } else { 1 };
        // A look-up of a process that does not exist panics, which the analysis does not expect. A
        // stuck `coordinator` is reported by the round that needs it.
        match self.named_processes(machine, n, parameters, 0, phases) {
            Ok(named) if named & !all == 0 => named,
            _ => all,
        }
    }

    /// The coordinators from `round` on, and the processes in constants and in parameters that are
    /// read.
    fn named_processes(
        &self,
        machine: &dyn Machine,
        n: usize,
        parameters: &Datum,
        round: usize,
        phases: usize,
    ) -> Result<u64, Stuck> {
        let bit = |p: Pid| 1 << p.index().min(u64::BITS as usize - 1);
        let rounds = machine.algorithm().rounds.len();
        let mut mask = self.renaming.constants;
        if self.uses_coordinator {
            for phase in round / rounds..self.coordinated_phases(phases) {
                mask |= bit(machine.coordinator(Phase::new(phase), n, parameters)?);
            }
        }
        if self.renaming.names_parameters {
            named(parameters, &mut |p| mask |= bit(p));
        }
        Ok(mask)
    }
}

/// Calls `f` on every process id in a value, except on those in an assignment of roles.
pub(crate) fn named(d: &Datum, f: &mut dyn FnMut(Pid)) {
    match d {
        _ if d.as_roles().is_some() => {}
        Datum::Pid(p) => f(*p),
        Datum::Tuple(items) | Datum::Struct(_, _, items) | Datum::Variant(_, _, _, items) => {
            items.iter().for_each(|d| named(d, f))
        }
        Datum::Option(Some(d)) => named(d, f),
        Datum::Set(items) => items.iter().for_each(|d| named(d, f)),
        Datum::Map(items) => items.iter().for_each(|(k, v)| {
            named(k, f);
            named(v, f);
        }),
        _ => {}
    }
}

/// Whether a process may count without a practical bound: it calculates in 32 bits or more.
fn counts_in_wide_integers(typed: &Typed) -> bool {
    let calculates = |e: &Expr| {
        matches!(
            e.node,
            Node::Op(Op::Add | Op::Sub | Op::Mul, ..)
                | Node::Builtin(Builtin::Word(_) | Builtin::Consumer(ConsumerOp::Sum), _)
        )
    };
    let is_wide = |sort: &Sort| matches!(sort, Sort::Word("u32" | "u64" | "i32" | "i64"));
    let grows =
        |e: &Expr| calculates(e) && typed.sort(&e.ty).is_some_and(|sort| sort.any(&is_wide));
    let steps = typed.rounds.iter().flat_map(|round| [&round.send, &round.update]);
    typed.reachable(steps.chain([&typed.init])).into_iter().any(|body| body.any(&grows))
}

fn leader_at_boundary(typed: &Typed) -> bool {
    let first = |rounds: &[String]| typed.rounds.first().is_some_and(|r| rounds.contains(&r.name));
    let due = |kind: &SpecKind| match kind {
        SpecKind::Property
        | SpecKind::Lemma { .. }
        | SpecKind::Initial
        | SpecKind::Termination
        | SpecKind::TerminationOfEach
        | SpecKind::Fair { .. }
        | SpecKind::Sometimes
        | SpecKind::RestartLimit
        | SpecKind::Helper => true,
        SpecKind::Invariant(Boundary::Phase | Boundary::Always) => true,
        SpecKind::Invariant(Boundary::Before(rounds)) => first(rounds),
        SpecKind::Progress { before, .. } => before.is_empty() || first(before),
        SpecKind::Safety
        | SpecKind::Liveness { .. }
        | SpecKind::Resilience
        | SpecKind::Rank { .. } => false,
    };
    typed
        .specs
        .iter()
        .any(|spec| due(&spec.kind) && spec.function.effects().contains(Effects::COORDINATOR))
}

/// `None` if processes are known by their local states alone. Otherwise ids must be renamed with
/// them, and the mask has the processes that constants name. An error is why nothing is renamed.
fn symmetry(typed: &Typed, overflows: bool) -> Result<Option<u64>, String> {
    if let Some(root) = roots(typed).find(|f| f.effects().contains(Effects::NATIVE)) {
        let round = typed
            .rounds
            .iter()
            .find(|round| [&round.send, &round.update].into_iter().any(|f| std::ptr::eq(f, root)));
        let name = match (
            typed.helpers.iter().find(|f| f.body.is_err()).filter(|_| root.body.is_ok()),
            round,
        ) {
            (Some(helper), _) => helper.name.clone(),
            (None, Some(round)) => format!("{} of {}", root.name, round.name),
            (None, None) => root.name.clone(),
        };
        return Err(format!("`{name}` is native and may use process ids"));
    }
    if injected(Bug::Renamed) {
        return Ok(None);
    }

    let reason = |typed: &Typed| {
        let panics = Panics { overflows, lookups: typed.faults.is_some() };
        broken_by(typed, &roots(typed).collect::<Vec<_>>(), panics)
    };
    // A local state does not tell the role of its process, so the caches need its id.
    let stores_ids = stored::stores_ids(&typed.source) || typed.source.parameters.has_roles();
    if !stores_ids && reason(typed).is_none() {
        return Ok(None);
    }

    // A formula that makes ids from numbers also ranges over Byzantine and halted processes.
    let makes_ids = |spec: &Spec| spec.function.effects().contains(Effects::NUMBERING);
    let (plain, constants) = without_idioms(typed);
    let has_ids = stores_ids || constants != 0 || typed.specs.iter().any(makes_ids);
    let of_domains = stored::broken_by_domains(&typed.source).filter(|_| has_ids);
    let of_functions = reason(&plain).filter(|_| !(has_ids && injected(Bug::OrderIgnored)));
    of_functions.or(of_domains).map_or(Ok(has_ids.then_some(constants)), Err)
}

/// Whether the algorithm reads a parameter that holds a process id: `parameters()` other than by a
/// field that holds none.
fn names_parameters(typed: &Typed) -> bool {
    let is_parameters = |e: &Expr| matches!(e.node, Node::Builtin(op, _) if op.effects().contains(Effects::PARAMETERS));
    let is_harmless = |e: &Expr| typed.sort(&e.ty).is_some_and(|sort| !holds_pid(&sort));
    let (mut read, mut read_harmlessly) = (0, 0);
    for body in typed.reachable(roots(typed)) {
        body.walk(&mut |e| {
            read += usize::from(is_parameters(e));
            read_harmlessly += usize::from(
                matches!(&e.node, Node::Field(of, _) if is_parameters(of) && is_harmless(e)),
            );
        });
    }
    holds_pid(&typed.source.parameters) && read > read_harmlessly
}

/// Whether a formula does not relate the initial and the current state of a process: every process
/// whose initial state it reads is bound by a quantifier over the system and used for nothing else,
/// and no helper reads an initial state.
fn first_apart(body: &Expr) -> bool {
    let (mut firsts, mut ranging, mut mentioned, mut is_apart) = (vec![], vec![], vec![], true);
    body.walk(&mut |e| match &e.node {
        Node::Builtin(Builtin::System(SystemOp::Initially), args) => {
            firsts.push(args[1].variable())
        }
        // The result of `set` contains the processes themselves.
        Node::Builtin(op @ Builtin::System(_), args)
            if op.effects().contains(Effects::QUANTIFIES) && *op != SystemOp::Set.into() =>
        {
            let params = args.iter().filter_map(Expr::closure).flat_map(|closure| &closure.params);
            ranging.extend(params.filter_map(|(pattern, _)| {
                if let Pattern::Bind(variable) = pattern { Some(variable) } else { None }
            }));
        }
        Node::Var(variable) => mentioned.push(Some(variable)),
        node => is_apart &= !node.own_effects().contains(Effects::INITIAL_STATE),
    });
    let times = |list: &[Option<&Variable>], variable| {
        list.iter().filter(|other| **other == Some(variable)).count()
    };
    is_apart
        && firsts.iter().all(|first| {
            first.is_some_and(|v| ranging.contains(&v) && times(&mentioned, v) == times(&firsts, v))
        })
}

/// Whether a formula reads initial states under a quantifier for which their multiplicity matters.
fn counts_first_states(body: &Expr) -> bool {
    body.any(&|e| {
        e.node.own_effects().contains(Effects::COUNTS)
            && e.effects().contains(Effects::INITIAL_STATE)
    })
}
