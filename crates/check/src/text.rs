//! Static analysis of an algorithm's state space: whether the round number matters, which processes are distinguished, and what a state
//! must record.
//!
//! Worked example: LastVoting's state holds no process id, yet its processes are not interchangeable, because `ctx.coordinator()` is
//! asked and `coordinator` depends on the phase. So [`Facts::told_apart`] at round r names the coordinators of the phases from r on, and
//! only the others are renamed.
//!
//! A `#[native]` function has no IR and may read anything: then rounds are distinguished and no process is renamed.

use crate::injected_bug::{Bug, injected};
use heardof_core::ir::sorts::ordered;
use heardof_core::ir::widths::counts_in_words;
use heardof_core::ir::{Algorithm, Boundary, Expr, ExprNode, Function, Pat, Speaks, SpecKind};
use heardof_core::machine::Stuck;
use heardof_core::{Datum, Machine, Phase, Pid, Sort};

/// The facts.
#[derive(Clone, Debug)]
pub struct Facts {
    /// Some function reads the round, the phase, or a coordinator that changes with it.
    pub uses_round: bool,
    /// Some function reads the coordinator.
    pub uses_coordinator: bool,
    /// Some predicate or invariant reads the kernel of earlier rounds.
    pub uses_kernel: bool,
    /// Why processes may not be renamed at all, if so.
    pub asymmetric: Option<String>,
    /// No specification function looks at the first and the current state of the same process: they may be renamed independently.
    pub split: bool,
    /// Moreover only the set of first states matters, not how often each occurs.
    pub first_as_set: bool,
    /// A function that is evaluated at a phase boundary reads the coordinator of the next phase.
    leader_at_boundary: bool,
    /// Some function other than `coordinator` asks for `ctx.id()`.
    uses_id: bool,
    /// Some function other than `coordinator` reads a parameter that holds a process id.
    names_parameters: bool,
    /// A process may look at what the application asks for.
    pub asks: bool,
}

/// Functions without a text, by name: what they read is not known.
struct Unread {
    /// Of a process. What `halted` sees is the state, and `coordinator`, `faults` and `ready` are not asked in a round.
    process: Option<String>,
    /// Of the specification, parameters aside.
    spec: Option<String>,
}

impl Unread {
    fn of(a: &Algorithm) -> Unread {
        let native = |f: &&Function| f.body.is_err();
        let rounds = a.rounds.iter().flat_map(|r| [(r, &r.send), (r, &r.update)]);
        let round = rounds.filter(|(_, f)| native(f)).map(|(r, f)| format!("{} of {}", f.name, r.name)).next();
        // A helper may be called from anywhere.
        let helper = a.functions.iter().find(native).map(|f| f.name.clone());
        let init = Some(&a.init).filter(native).map(|f| f.name.clone());
        let specs = a.specs.iter().filter(|s| s.kind != SpecKind::Resilience).map(|s| &s.function);
        let spec = specs.into_iter().find(native).map(|f| f.name.clone());
        Unread { process: init.or(round).or(helper.clone()), spec: spec.or(helper) }
    }
    fn any(&self) -> Option<&String> {
        self.process.as_ref().or(self.spec.as_ref())
    }
}

/// Every node of every function but `coordinator`.
fn nodes<'a>(a: &'a Algorithm, visit: &mut dyn FnMut(&'a Function, &'a Expr)) {
    for f in a.all_functions().filter(|f| f.name != "coordinator" || !std::ptr::eq(*f, a.coordinator.as_ref().unwrap_or(&a.init))) {
        if let Ok(body) = &f.body {
            body.walk(&mut |e| visit(f, e));
        }
    }
}

fn calls(a: &Algorithm, names: &[&str]) -> bool {
    let mut found = false;
    nodes(a, &mut |_, e| found |= matches!(&e.node, ExprNode::Method(m, ..) if names.contains(&m.as_str())));
    found
}

fn mentions(e: &Expr, var: &str) -> bool {
    e.any(&|e| matches!(&e.node, ExprNode::Var(v) if v == var))
}

impl Facts {
    /// The facts about `a`, whose sorts are inferred.
    pub fn of(a: &Algorithm) -> Facts {
        let unread = Unread::of(a);
        let uses_coordinator = unread.any().is_some() || calls(a, &["coordinator", "is_coordinator"]);
        let varies = match &a.coordinator {
            None => true,
            Some(f) => f.body.as_ref().map_or(true, |body| f.params.first().is_some_and(|phase| mentions(body, phase))),
        };
        let split = unread.spec.is_none() && (first_apart(a) || injected(Bug::FirstApart));
        Facts {
            // A counter in the state may grow in every round, and then there is no end of states.
            uses_round: unread.any().is_some()
                || calls(a, &["round", "phase", "exists_phase", "forall_phase"])
                || (uses_coordinator && varies)
                || a.state.any(&|sort| matches!(sort, Sort::Nat | Sort::Phase))
                || counts_in_words(a).unwrap_or(true),
            uses_coordinator,
            uses_kernel: unread.spec.is_some() || uses_kernel(a),
            asymmetric: unread.any().map(|name| format!("`{name}` is native and may use process ids")).or_else(|| asymmetric(a)),
            split,
            first_as_set: split && a.specs.iter().all(|s| s.function.body.as_ref().is_ok_and(first_only_quantified)),
            leader_at_boundary: leader_at_boundary(a),
            uses_id: calls(a, &["id"]),
            names_parameters: names_parameters(a),
            asks: unread.process.is_some() || calls(a, &["request"]),
        }
    }

    /// Whether a process can tell its own message from the others'.
    pub fn knows_itself(&self) -> bool {
        self.uses_id
    }

    /// The processes that the text can tell apart from `round` on, up to the last of `phases`, as a mask. All, if renaming is off.
    pub fn told_apart(&self, machine: &dyn Machine, n: usize, parameters: &Datum, round: usize, phases: usize) -> Result<u64, Stuck> {
        if self.asymmetric.is_some() {
            return Ok((1 << n) - 1);
        }
        let rounds = machine.algorithm().rounds.len();
        let mut mask = 0;
        if self.uses_coordinator {
            // After the last round, the coordinator of the phase to come matters only to what is looked at there.
            for phase in round / rounds..phases + usize::from(self.leader_at_boundary) {
                mask |= 1 << machine.coordinator(Phase::new(phase), n, parameters)?.index();
            }
        }
        if self.names_parameters {
            named(parameters, &mut |p| mask |= 1 << p.index());
        }
        Ok(mask)
    }
}

/// Calls `f` on every process id in a value.
pub fn named(d: &Datum, f: &mut dyn FnMut(Pid)) {
    match d {
        Datum::Pid(p) => f(*p),
        Datum::Tuple(items) | Datum::Struct(_, _, items) | Datum::Variant(_, _, _, items) => items.iter().for_each(|d| named(d, f)),
        Datum::Option(Some(d)) => named(d, f),
        Datum::Set(items) => items.iter().for_each(|d| named(d, f)),
        Datum::Map(items) => items.iter().for_each(|(k, v)| {
            named(k, f);
            named(v, f);
        }),
        _ => {}
    }
}

fn leader_at_boundary(a: &Algorithm) -> bool {
    let asks = |e: &Expr| matches!(&e.node, ExprNode::Method(m, ..) if m == "coordinator");
    let first = |rounds: &[String]| a.rounds.first().is_some_and(|r| rounds.contains(&r.name));
    let due = |kind: &SpecKind| match kind {
        SpecKind::Property | SpecKind::Lemma { .. } | SpecKind::Initial | SpecKind::Termination | SpecKind::Helper => true,
        SpecKind::Invariant(Boundary::Phase | Boundary::Always) => true,
        SpecKind::Invariant(Boundary::Before(rounds)) => first(rounds),
        SpecKind::Progress { before, .. } => before.is_empty() || first(before),
        SpecKind::Safety | SpecKind::Liveness { .. } | SpecKind::Resilience => false,
    };
    let specs = a.specs.iter().filter(|s| due(&s.kind)).map(|s| &s.function);
    specs.chain(&a.functions).any(|f| f.body.as_ref().is_ok_and(|b| b.any(&asks)))
}

fn uses_kernel(a: &Algorithm) -> bool {
    let in_spec = |kind: &SpecKind, f: &Function| {
        let Ok(body) = &f.body else { return false };
        let predicate = matches!(kind, SpecKind::Safety | SpecKind::Liveness { .. });
        let system = if predicate && f.params.len() == 1 { None } else { f.params.first() };
        body.any(&|e| match &e.node {
            ExprNode::Method(m, of, _) if m == "kernel" => !predicate || matches!(&of.node, ExprNode::Var(v) if Some(v) == system),
            ExprNode::Method(m, ..) => m == "kernel_before",
            _ => false,
        })
    };
    let in_helper = a.functions.iter().any(|f| in_spec(&SpecKind::Helper, f));
    in_helper || a.specs.iter().any(|s| in_spec(&s.kind, &s.function))
}

fn asymmetric(a: &Algorithm) -> Option<String> {
    if injected(Bug::Renamed) {
        return None;
    }
    let holds_pid = |sort: &Sort| sort.any(&|s| *s == Sort::Pid);
    let sorts = [("state", &a.state), ("input", &a.input), ("request", &a.request)];
    let sorts = sorts.into_iter().chain(a.rounds.iter().map(|r| (r.name.as_str(), &r.message)));
    if let Some((what, _)) = sorts.into_iter().find(|(_, s)| holds_pid(s)) {
        return Some(format!("process ids occur in the {what}"));
    }
    for name in ["index", "successor", "rotate", "rotate_from"] {
        if calls(a, &[name]) {
            return Some(format!("`{name}` distinguishes processes"));
        }
    }
    match ordered(a) {
        Ok(sorts) if sorts.iter().any(holds_pid) => Some("process ids are compared by order".into()),
        Ok(_) => None,
        Err(_) => Some("the sorts of the algorithm could not be inferred".into()),
    }
}

/// Whether the text reads a parameter that holds a process id: `ctx.parameters()` other than by a field that holds none.
fn names_parameters(a: &Algorithm) -> bool {
    let holds_pid = |sort: &Sort| sort.any(&|s| *s == Sort::Pid);
    if !holds_pid(&a.parameters) {
        return false;
    }
    let harmless = |field: &String| match &a.parameters {
        Sort::Struct(_, fields) => fields.iter().any(|(name, sort)| name == field && !holds_pid(sort)),
        _ => false,
    };
    let is_parameters = |e: &Expr| matches!(&e.node, ExprNode::Method(m, ..) if m == "parameters");
    let (mut read, mut read_harmlessly) = (0, 0);
    nodes(a, &mut |_, e| {
        read += usize::from(is_parameters(e));
        read_harmlessly += usize::from(matches!(&e.node, ExprNode::Field(of, field) if is_parameters(of) && harmless(field)));
    });
    read > read_harmlessly
}

/// Whether no formula relates the initial and the current state of the same process. A process whose initial state is read is then bound by
/// a quantifier over the system and used for nothing else (as an index, in `i == j`, as an element of a set); and no system is passed on,
/// for example to a helper, whose reads would have to be followed.
fn first_apart(a: &Algorithm) -> bool {
    let asks = |body: &Expr| body.any(&|e| matches!(&e.node, ExprNode::Method(m, ..) if m == "initially"));
    let bodies = a.specs.iter().map(|s| &s.function).chain(&a.functions).filter_map(|f| f.body.as_ref().ok());
    if !bodies.into_iter().any(asks) {
        return true;
    }
    let specs = a.specs.iter().filter_map(|s| Some((systems(s.speaks, &s.function.params), s.function.body.as_ref().ok()?)));
    specs.into_iter().all(|(systems, body)| !gives_away(body, systems) && only_first(body, systems))
}

/// Which parameters of a specification function are systems.
fn systems(speaks: Speaks, params: &[String]) -> &[String] {
    let count = match speaks {
        Speaks::State | Speaks::StateHeard => 1,
        Speaks::Step => 2,
        Speaks::Heard | Speaks::HeardTwice | Speaks::Size => 0,
    };
    &params[..count.min(params.len())]
}

/// Whether a system is used other than by asking it something.
fn gives_away(e: &Expr, systems: &[String]) -> bool {
    let is_system = |e: &Expr| variable(e).is_some_and(|v| systems.iter().any(|s| s == v));
    match &e.node {
        ExprNode::Method(_, of, args) if is_system(of) => args.iter().any(|arg| gives_away(arg, systems)),
        ExprNode::Index(of, at) if is_system(of) => gives_away(at, systems),
        _ => is_system(e) || e.children().into_iter().any(|child| gives_away(child, systems)),
    }
}

fn only_first(body: &Expr, systems: &[String]) -> bool {
    let (mut firsts, mut apart) = (vec![], true);
    // How often each name is bound, and how often of it by a quantifier over all processes.
    let (mut bound, mut ranging) = (vec![], vec![]);
    body.walk(&mut |e| match &e.node {
        ExprNode::Method(m, _, args) if m == "initially" => match args.first().and_then(variable) {
            Some(v) => firsts.push(v),
            None => apart = false,
        },
        ExprNode::Method(m, of, args) if ["forall", "exists", "forall_pairs", "count", "image", "join"].contains(&m.as_str()) => {
            let of_system = variable(of).is_some_and(|v| systems.iter().any(|s| s == v));
            if let (true, Some(Expr { node: ExprNode::Lambda(l), .. })) = (of_system, args.first()) {
                l.params.iter().for_each(|(p, _)| names(p, &mut ranging));
            }
        }
        ExprNode::Lambda(l) => l.params.iter().for_each(|(p, _)| names(p, &mut bound)),
        ExprNode::Let(p, _) | ExprNode::LetCond(p, _) => names(p, &mut bound),
        ExprNode::Match(_, arms) => arms.iter().for_each(|arm| names(&arm.pat, &mut bound)),
        _ => {}
    });
    let mentions = |v: &str| {
        let mut count = 0;
        body.walk(&mut |e| count += usize::from(variable(e) == Some(v)));
        count
    };
    let times = |names: &[&str], v: &str| names.iter().filter(|w| **w == v).count();
    apart && firsts.iter().all(|v| mentions(v) == times(&firsts, v) && times(&ranging, v) == times(&bound, v))
}

/// The names that a pattern binds.
pub fn names<'a>(pat: &'a Pat, found: &mut Vec<&'a str>) {
    match pat {
        Pat::Wild | Pat::Nat(_) | Pat::Bool(_) => {}
        Pat::Bind(name) => found.push(name),
        Pat::At(name, pat) => {
            found.push(name);
            names(pat, found);
        }
        Pat::Tuple(pats) | Pat::Or(pats) => pats.iter().for_each(|pat| names(pat, found)),
        Pat::Variant(_, fields) | Pat::Struct(_, fields) => fields.iter().for_each(|(_, pat)| names(pat, found)),
    }
}

fn variable(e: &Expr) -> Option<&str> {
    match &e.node {
        ExprNode::Var(v) => Some(v),
        _ => None,
    }
}

/// Whether `initially` occurs only under `exists`, `forall` and `forall_pairs`, for which multiplicity does not matter.
fn first_only_quantified(body: &Expr) -> bool {
    !body.any(&|e| {
        let counted = matches!(&e.node, ExprNode::Method(m, ..) if ["count", "set", "image", "join"].contains(&m.as_str()));
        counted && e.any(&|e| matches!(&e.node, ExprNode::Method(m, ..) if m == "initially"))
    })
}
