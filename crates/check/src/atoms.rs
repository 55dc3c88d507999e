//! The *atoms* of a formula: its largest parts that read the states of at most two processes.
//!
//! A formula sees the state only through its atoms. So two systems in which every atom has the
//! same value for all processes get the same verdict, however else they differ.
//!
//! Example: `ho.count(|i| ho.of(i).contains(&c) && s[i].rank() <= s[c].rank())`, where `c` is the
//! coordinator, has the one atom `s[i].rank() <= s[c].rank()`. With three processes it admits at
//! most eight different sets of heard-of assignments, whatever the logs are.

use crate::footprint::{Fields, assigned, fields_read};
use crate::inline::fresh;
use heardof_core::ir::Speaks;
use heardof_core::program::Fragment;
use heardof_core::typed::{
    Builtin, Effects, Expr, Function, HeardOfOp, Node, Pattern, SystemOp, Ty, Typed, Variable,
};
use heardof_core::{Program, Sort};
use std::collections::{BTreeMap, BTreeSet};

/// The most nodes that the analysis visits. Helpers that call each other twice have exponentially
/// many.
const MAX_NODES: usize = 20_000;

/// With more atoms, looking them up costs as much as evaluating the formula.
const MAX_ATOMS: usize = 24;

/// What the nodes of an atom may do besides looking up a state.
const ALLOWED: Effects =
    TIMED.union(Effects::PARAMETERS).union(Effects::NUMBERING).union(Effects::ASSIGNS);
const TIMED: Effects = Effects::ROUND.union(Effects::PHASE);

/// A part of a formula, as a function of at most two processes.
pub(crate) struct Atom {
    /// Its code, which takes the systems of the formula.
    pub code: Fragment,
    /// The sort of its value.
    pub sort: Sort,
    /// Its one or two processes.
    pub arguments: Vec<Argument>,
    /// The one or two states that it reads.
    pub lookups: Vec<Lookup>,
    /// It reads the round or the phase.
    pub is_timed: bool,
    /// It uses a process for more than to look up a state.
    pub reads_ids: bool,
}

/// The processes that an argument of an atom can be.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Argument {
    /// Those that follow the text. No other process has a state.
    Any,
    /// The coordinator of the system with this number.
    Coordinator(usize),
}

/// `s[i]` in an atom.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lookup {
    /// The number of `s` among the systems of the formula.
    pub system: usize,
    /// The number of `i` among the arguments.
    pub argument: usize,
    /// The fields that are read.
    pub fields: Fields,
}

/// The atoms of the specification functions with these numbers; `None` if they read current states
/// in a way that atoms cannot describe. Initial states are not covered.
pub(crate) fn atoms(program: &Program, specs: &[usize]) -> Option<Vec<Atom>> {
    let typed = program.typed();
    let mut finder = Finder {
        typed,
        budget: MAX_NODES,
        assigned: BTreeSet::new(),
        quantified: BTreeSet::new(),
        found: vec![],
    };

    let mut has_two_systems = false;
    for spec in specs.iter().map(|spec| &typed.specs[*spec]) {
        if spec.function.effects().intersects(Effects::NATIVE | Effects::OCCURRING_VALUES) {
            return None;
        }
        let systems = match spec.speaks {
            Speaks::State | Speaks::StateHeard => 1,
            Speaks::Step => 2,
            Speaks::Heard | Speaks::HeardTwice | Speaks::Size => 0,
        };
        has_two_systems |= systems == 2;

        let at = spec.function.body.as_ref().ok()?.at;
        let arguments = (0..systems).map(|k| Some(Expr::new(Node::Var(system(k)), Ty::System, at)));
        finder.function(&spec.function, arguments.collect())?;
    }

    let speaks = if has_two_systems { Speaks::Step } else { Speaks::State };
    finder
        .found
        .iter()
        .map(|(arguments, body)| compiled(program, speaks, arguments, body))
        .collect()
}

fn argument(k: usize) -> Variable {
    fresh(16 + k as u32)
}

fn system(k: usize) -> Variable {
    fresh(18 + k as u32)
}

fn coordinator(k: usize) -> Variable {
    fresh(20 + k as u32)
}

/// The number `k` for which `e` is the variable `family(k)`.
fn number_in(family: fn(usize) -> Variable, e: &Expr) -> Option<usize> {
    let id = e.variable()?.id;
    (0..2).find(|k| family(*k).id == id)
}

fn compiled(
    program: &Program,
    speaks: Speaks,
    arguments: &[Argument],
    body: &Expr,
) -> Option<Atom> {
    let typed = program.typed();
    let mut lookups = vec![];
    for state in states(body) {
        let Node::Index(of, process) = &state.node else { return None };
        lookups.push(Lookup {
            system: number_in(system, of)?,
            argument: number_in(argument, process)?,
            fields: fields_read(typed, body, &|e| e == state),
        });
    }

    let (mut mentions, mut indices) = (0, 0);
    body.walk(&mut |e| {
        mentions += usize::from(number_in(argument, e).is_some());
        indices += usize::from(matches!(e.node, Node::Index(..)));
    });

    let variables: Vec<Variable> = (0..arguments.len()).map(argument).collect();
    Some(Atom {
        code: Fragment::new(program, speaks, &[system(0), system(1)], &variables, body),
        sort: typed.sort(&body.ty)?,
        arguments: arguments.to_vec(),
        lookups,
        is_timed: body.effects().intersects(TIMED),
        reads_ids: mentions > indices,
    })
}

/// The distinct expressions `s[i]` in `e`.
fn states(e: &Expr) -> Vec<&Expr> {
    let mut found = vec![];
    e.walk(&mut |e| {
        if matches!(e.node, Node::Index(..)) && !found.contains(&e) {
            found.push(e);
        }
    });
    found
}

/// Goes through formulas and their helpers.
///
/// A *path* is a system, a process, a state, a field of a state, or a constant such as the phase or
/// the size of a role. Whether its evaluation panics does not depend on any state. A variable that
/// is bound to a path is replaced by it, so that `let` and helpers hide no atom.
struct Finder<'a> {
    typed: &'a Typed,
    budget: usize,
    /// The ids of the variables that some assignment changes.
    assigned: BTreeSet<u32>,
    /// The ids of the variables that range over the processes that follow the text.
    quantified: BTreeSet<u32>,
    found: Vec<(Vec<Argument>, Expr)>,
}

impl Finder<'_> {
    /// Covers the body of a function, some of whose arguments are paths.
    fn function(&mut self, function: &Function, paths: Vec<Option<Expr>>) -> Option<()> {
        let body = function.body.as_ref().ok()?;
        body.walk(&mut |e| self.note_variables(e));

        let mut aliases = BTreeMap::new();
        for (parameter, path) in function.params.iter().zip(paths) {
            match path {
                Some(path) if self.assigned.contains(&parameter.id) => self.cover(&path)?,
                Some(path) => drop(aliases.insert(parameter.id, path)),
                None => {}
            }
        }

        // Children come in the order of evaluation, so a `let` is seen before its uses.
        let body = body.clone().rewritten(&mut |e| {
            self.budget = self.budget.saturating_sub(1);
            if let Node::Let(pattern, value) = &e.node {
                let pairs = bindings(pattern, value).into_iter();
                let pairs = pairs.filter_map(|(pattern, value)| {
                    Some((self.alias(pattern, value)?.id, value.clone()))
                });
                aliases.extend(pairs);
            }
            e.variable().and_then(|v| aliases.get(&v.id).cloned()).unwrap_or_else(|| named(e))
        });
        self.cover(&body)
    }

    fn note_variables(&mut self, e: &Expr) {
        if let Some(place) = assigned(e) {
            place.walk(&mut |e| self.assigned.extend(e.variable().map(|variable| variable.id)));
        }
        if let Node::Builtin(op @ (Builtin::System(_) | Builtin::HeardOf(_)), args) = &e.node
            && op.effects().contains(Effects::QUANTIFIES)
        {
            let params = args.iter().filter_map(Expr::closure).flat_map(|f| &f.params);
            let processes = params.filter(|(_, ty)| *ty == Ty::Pid);
            let variables = processes.flat_map(|(pattern, _)| pattern.variables());
            self.quantified.extend(variables.map(|variable| variable.id));
        }
    }

    /// The variable that `let pattern = value` makes another name of a path.
    fn alias<'p>(&self, pattern: &'p Pattern, value: &Expr) -> Option<&'p Variable> {
        let Pattern::Bind(variable) = pattern else { return None };
        (!self.assigned.contains(&variable.id) && self.is_path(value)).then_some(variable)
    }

    fn is_path(&self, e: &Expr) -> bool {
        match &e.node {
            Node::Var(_) => number_in(system, e).is_some() || self.is_process(e),
            Node::Index(of, process) => {
                number_in(system, of).is_some()
                    && (self.is_process(process) || self.is_constant(process))
            }
            Node::Field(of, _) if self.is_path(of) => true,
            // A variable for a process can be the argument of an atom, and its value cannot.
            _ => e.ty != Ty::Pid && self.is_constant(e),
        }
    }

    /// Whether `e` is a value that depends only on the parameters and the round.
    fn is_constant(&self, e: &Expr) -> bool {
        ALLOWED.without(Effects::ASSIGNS).contains(e.effects())
            && self.is_value(e)
            && free_variables(e).iter().all(|variable| number_in(system, variable).is_some())
    }

    /// Whether `e` has a value of some sort, which is all that it gives to the code around it.
    fn is_value(&self, e: &Expr) -> bool {
        e.closure().is_none()
            && e.ty.as_iterator().is_none()
            && self.typed.sort(&e.ty).is_some()
            && !binds_outwards(e)
    }

    /// Whether `e` is a variable that always stands for the same process within its scope.
    fn is_process(&self, e: &Expr) -> bool {
        e.ty == Ty::Pid && e.variable().is_some_and(|v| !self.assigned.contains(&v.id))
    }

    /// Finds atoms that contain every state that `e` reads.
    fn cover(&mut self, e: &Expr) -> Option<()> {
        self.budget = self.budget.checked_sub(1)?;
        if !e.effects().contains(Effects::STATE) {
            return Some(());
        }
        if let Some(atom) = self.atom(e) {
            return self.add(atom);
        }
        if let Some((state, process)) = of_any_process(e) {
            self.add((vec![Argument::Any], state))?;
            return self.cover(process);
        }

        match &e.node {
            Node::Index(..) => None,
            Node::Let(pattern, value) => {
                bindings(pattern, value).into_iter().try_for_each(|(pattern, value)| {
                    if self.alias(pattern, value).is_some() { Some(()) } else { self.cover(value) }
                })
            }
            Node::Call(callee, args) => {
                let mut paths = vec![];
                for arg in args {
                    let is_path = self.is_path(arg);
                    if !is_path {
                        self.cover(arg)?;
                    }
                    paths.push(is_path.then(|| arg.clone()));
                }
                self.function(self.typed.function(*callee), paths)
            }
            _ => e.children().into_iter().try_for_each(|child| self.cover(child)),
        }
    }

    fn add(&mut self, atom: (Vec<Argument>, Expr)) -> Option<()> {
        if !self.found.contains(&atom) {
            self.found.push(atom);
        }
        (self.found.len() <= MAX_ATOMS).then_some(())
    }

    /// `e` as a function of its processes, if it is an atom.
    fn atom(&self, e: &Expr) -> Option<(Vec<Argument>, Expr)> {
        let is_forbidden = |e: &Expr| {
            !matches!(e.node, Node::Index(..)) && !ALLOWED.contains(e.node.own_effects())
        };
        if !self.is_value(e) || e.any(&is_forbidden) {
            return None;
        }

        let free = free_variables(e);
        let processes: Vec<&Expr> =
            free.into_iter().filter(|v| number_in(system, v).is_none()).collect();
        if processes.len() > 2 || !processes.iter().all(|v| self.is_process(v)) {
            return None;
        }

        let is_direct = |state: &&Expr| {
            matches!(&state.node, Node::Index(of, process)
                if number_in(system, of).is_some() && processes.contains(&&**process))
        };
        let states = states(e);
        if states.len() > 2 || !states.iter().all(is_direct) {
            return None;
        }

        // A single process that is not tabulated has no state, so then the atom reads none. Beside
        // a second process it would read a state in a way that no table shows.
        let kind = |v: &&Expr| match number_in(coordinator, v) {
            Some(k) => Some(Argument::Coordinator(k)),
            None => (processes.len() == 1 || self.quantified.contains(&v.variable()?.id))
                .then_some(Argument::Any),
        };
        let arguments = processes.iter().map(kind).collect::<Option<_>>()?;
        let body = e.clone().rewritten(&mut |e| match processes.iter().position(|v| **v == e) {
            Some(k) => Expr::new(Node::Var(argument(k)), Ty::Pid, e.at),
            None => e,
        });
        Some((arguments, body))
    }
}

/// `e`, or a variable for it if it is the coordinator. Heard-of sets have that of the first system.
fn named(e: Expr) -> Expr {
    let of_system = e.call_of(SystemOp::Coordinator).and_then(|args| number_in(system, &args[0]));
    let of_heard = e.call_of(HeardOfOp::Coordinator).and_then(|args| args[0].variable()).map(|_| 0);
    match of_system.or(of_heard) {
        Some(k) => Expr::new(Node::Var(coordinator(k)), Ty::Pid, e.at),
        None => e,
    }
}

/// `let (a, b) = (x, y)` as two bindings.
fn bindings<'e>(pattern: &'e Pattern, value: &'e Expr) -> Vec<(&'e Pattern, &'e Expr)> {
    match (pattern, &value.node) {
        (Pattern::Tuple(patterns), Node::Tuple(values)) if patterns.len() == values.len() => {
            patterns.iter().zip(values).collect()
        }
        _ => vec![(pattern, value)],
    }
}

/// For `s[process].a.b`: the same fields of any process, and `process`.
fn of_any_process(e: &Expr) -> Option<(Expr, &Expr)> {
    let (node, process) = match &e.node {
        Node::Index(of, process) if number_in(system, of).is_some() => {
            let any = Expr::new(Node::Var(argument(0)), Ty::Pid, e.at);
            (Node::Index(of.clone(), Box::new(any)), &**process)
        }
        Node::Field(of, member) => {
            let (of, process) = of_any_process(of)?;
            (Node::Field(Box::new(of), member.clone()), process)
        }
        _ => return None,
    };
    Some((Expr::new(node, e.ty.clone(), e.at), process))
}

/// Whether `e` may bind a variable that is used after it. Its value would not show that.
fn binds_outwards(e: &Expr) -> bool {
    match &e.node {
        Node::Let(..) | Node::LetCond(..) => true,
        Node::Block(_) | Node::Lambda(_) | Node::If(..) | Node::For(_) => false,
        Node::Match(of, _) => binds_outwards(of),
        _ => e.children().into_iter().any(binds_outwards),
    }
}

/// The distinct variables that `e` mentions and does not bind.
fn free_variables(e: &Expr) -> Vec<&Expr> {
    let (mut bound, mut mentioned) = (vec![], vec![]);
    e.walk(&mut |e| match &e.node {
        Node::Var(_) if !mentioned.contains(&e) => mentioned.push(e),
        Node::Lambda(f) => bound.extend(f.params.iter().flat_map(|(p, _)| p.variables())),
        Node::Let(pattern, _) | Node::LetCond(pattern, _) => bound.extend(pattern.variables()),
        Node::Match(_, arms) => bound.extend(arms.iter().flat_map(|arm| arm.pat.variables())),
        Node::For(repeated) => bound.extend(repeated.pattern.variables()),
        _ => {}
    });
    mentioned.retain(|e| !e.variable().is_some_and(|variable| bound.contains(&variable)));
    mentioned
}
