//! Records which branches of `send`, `update` and their helpers a program takes.
//!
//! [`Program::recording`] compiles a mark into each branch of an `if` or a `match`. For example,
//! after calls in which `p.leader` was always false, [`Branches::untaken`] has the [`Way::Then`] of
//! `if p.leader { .. }`, and none of the branches nested in it.

use super::Program;
use crate::ir::sorts::SortError;
use crate::ir::{Algorithm, Pos};
use crate::typed::{
    self, Builtin, ConsumerOp, Effects, Expr, Function, MailboxOp, Node, PanicOp, SetOp, Typed,
};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Whether a branch was taken. All threads share it.
#[derive(Clone, Default, Debug)]
pub struct Mark(Arc<AtomicBool>);

impl Mark {
    /// Whether it was set since the last call.
    pub fn take(&self) -> bool {
        self.0.swap(false, Ordering::Relaxed)
    }
    #[inline]
    pub(super) fn set(&self) {
        // A store in every call would make the threads contend for the cache line.
        if !self.is_set() {
            self.0.store(true, Ordering::Relaxed);
        }
    }
    #[inline]
    fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

/// The mark of each branch, by the address of its expression in the typed program.
pub type Marks = BTreeMap<*const Expr, Mark>;

/// One of the ways through an `if` or a `match`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Way {
    /// The condition is true.
    Then,
    /// The condition is false, whether or not an `else` is written.
    Else,
    /// An arm, counted from 0.
    Arm(usize),
}

/// A branch in the source.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Branch {
    /// The function that contains it.
    pub function: String,
    /// The round of that function, unless it is a helper.
    pub round: Option<String>,
    /// The position of the keyword `if` or `match`.
    pub at: Pos,
    /// Which way it is.
    pub way: Way,
    /// The index of the branch that contains it.
    parent: Option<usize>,
    mark: Mark,
}

/// The branches of a recording program.
#[derive(Debug, Default)]
pub struct Branches {
    all: Vec<Branch>,
    /// For each round, the marks that its `send` can set, and those that its `update` can set.
    of_rounds: Vec<[Vec<Mark>; 2]>,
    has_native: bool,
}

impl Program {
    /// The program of an algorithm, and the branches that it records.
    ///
    /// # Errors
    /// If the types of the algorithm do not fit.
    pub fn recording(algorithm: &Algorithm) -> Result<(Program, Branches), SortError> {
        Ok(Program::recording_typed(Arc::new(Typed::new(algorithm)?)))
    }

    /// The same for a typed program.
    pub fn recording_typed(typed: Arc<Typed>) -> (Program, Branches) {
        let mut branches = Branches::default();
        let marks = branches.collect(&typed);
        (Program::with_marks(typed, &marks, None), branches)
    }

    /// A program that sets these marks in all of its functions.
    pub fn marking(typed: Arc<Typed>, marks: &Marks) -> Program {
        Program::with_marks(typed, &Marks::new(), Some(marks))
    }
}

impl Branches {
    /// The branches that no call has taken, without those nested in such a branch.
    pub fn untaken(&self) -> impl Iterator<Item = &Branch> {
        self.all.iter().filter(|branch| {
            !branch.mark.is_set()
                && branch.parent.is_none_or(|parent| self.all[parent].mark.is_set())
        })
    }

    /// Whether a call of `send` in round `k` of the phase may take a new branch.
    pub fn is_send_open(&self, k: usize) -> bool {
        !self.of_rounds[k][0].iter().all(Mark::is_set)
    }

    /// Whether a call of `update` in round `k` of the phase may take a new branch.
    pub fn is_update_open(&self, k: usize) -> bool {
        !self.of_rounds[k][1].iter().all(Mark::is_set)
    }

    /// Whether a `send` or `update` is native or calls native code. Then its branches and those of
    /// all helpers are not recorded.
    pub fn has_native(&self) -> bool {
        self.has_native
    }

    fn collect(&mut self, typed: &Typed) -> Marks {
        let is_native = |function: &Function| function.effects().contains(Effects::NATIVE);
        let steps = || typed.rounds.iter().flat_map(|round| [&round.send, &round.update]);
        self.has_native = steps().any(is_native);
        let mut collector = Collector { typed, branches: vec![], marks: Marks::new() };
        for round in &typed.rounds {
            for function in
                [&round.send, &round.update].into_iter().filter(|function| !is_native(function))
            {
                collector.function(function, Some(round));
            }
        }
        let bodies = typed.reachable(steps());
        // Native code may call any helper.
        for helper in typed.helpers.iter().filter(|_| !self.has_native) {
            if contains_body(&bodies, helper) && !is_called_in_order(typed, &bodies, helper) {
                collector.function(helper, None);
            }
        }
        let marks_of = |function: &Function| {
            let mut found = vec![];
            for body in typed.reachable([function]).into_iter().filter(|_| !is_native(function)) {
                body.walk(&mut |e| {
                    found.extend(collector.marks.get(&std::ptr::from_ref(e)).cloned())
                });
            }
            found
        };
        self.of_rounds = typed
            .rounds
            .iter()
            .map(|round| [marks_of(&round.send), marks_of(&round.update)])
            .collect();
        self.all = collector.branches;
        collector.marks
    }
}

struct Collector<'a> {
    typed: &'a Typed,
    branches: Vec<Branch>,
    marks: Marks,
}

impl Collector<'_> {
    fn function(&mut self, function: &Function, round: Option<&typed::Round>) {
        if let Ok(body) = &function.body {
            self.expr(body, (&function.name, round.map(|round| round.name.as_str())), None);
        }
    }

    /// Collects the branches in `e`, which is part of the branch `parent` of a function and a
    /// round.
    fn expr(&mut self, e: &Expr, owner: (&str, Option<&str>), parent: Option<usize>) {
        let ways = ways(e);
        for child in e.children() {
            if applied_in_order(self.typed, e).iter().any(|part| std::ptr::eq(part, child)) {
                continue;
            }
            let way =
                ways.iter().find(|(_, body)| std::ptr::eq(*body, child) && !only_panics(body));
            let inner = way.map(|(way, _)| self.branch(child, owner, e.at, *way, parent));
            self.expr(child, owner, inner.or(parent));
        }
    }

    /// The index of a branch. A round that occurs twice in a phase has its branches once.
    fn branch(
        &mut self,
        body: &Expr,
        (function, round): (&str, Option<&str>),
        at: Pos,
        way: Way,
        parent: Option<usize>,
    ) -> usize {
        let is_same = |b: &Branch| {
            (b.at, b.way, b.function.as_str(), b.round.as_deref()) == (at, way, function, round)
        };
        let index = self.branches.iter().position(is_same).unwrap_or_else(|| {
            self.branches.push(Branch {
                function: function.into(),
                round: round.map(Into::into),
                at,
                way,
                parent,
                mark: Mark::default(),
            });
            self.branches.len() - 1
        });
        self.marks.insert(body, self.branches[index].mark.clone());
        index
    }
}

/// The branches of `e` itself.
fn ways(e: &Expr) -> Vec<(Way, &Expr)> {
    let is_literal = |e: &Expr| matches!(e.node, Node::Bool(_));
    match &e.node {
        // An expansion has no position. `assert!`, `matches!` and `unreachable!()` have no branches
        // that a run should take.
        _ if e.at == Pos::default() => vec![],
        Node::If(_, _, other) if other.call_of(PanicOp::Assertion).is_some() => vec![],
        Node::Match(_, arms)
            if arms.iter().all(|arm| {
                is_literal(&arm.body) && [e.at, Pos::default()].contains(&arm.body.at)
            }) =>
        {
            vec![]
        }
        Node::If(_, then, other) => vec![(Way::Then, then), (Way::Else, other)],
        // `broadcast_some` is translated to a `match` whose calls have its own position. The source
        // has no such arms.
        Node::Match(_, arms)
            if arms
                .iter()
                .all(|arm| matches!(arm.body.node, Node::Builtin(..)) && arm.body.at == e.at) =>
        {
            vec![]
        }
        Node::Match(_, arms) => {
            arms.iter().enumerate().map(|(k, arm)| (Way::Arm(k), &arm.body)).collect()
        }
        _ => vec![],
    }
}

/// Whether `e` begins with `panic!` or one of its relatives.
pub fn only_panics(e: &Expr) -> bool {
    match &e.node {
        Node::Block(statements) => statements.first().is_some_and(only_panics),
        _ => e.call_of(PanicOp::Reached).is_some(),
    }
}

/// The closure or the iterator of `e`, if `e` applies it in the order of process ids and stops at
/// the first result that decides. A run with renamed processes may then take other branches in it,
/// so they are not recorded.
fn applied_in_order<'a>(typed: &Typed, e: &'a Expr) -> &'a [Expr] {
    match &e.node {
        Node::Builtin(Builtin::Mailbox(MailboxOp::Any | MailboxOp::All), args) => &args[1..],
        Node::Builtin(Builtin::Set(SetOp::Any | SetOp::All), args)
            if typed.may_hold_pid(&args[0].ty) =>
        {
            &args[1..]
        }
        Node::Builtin(Builtin::Consumer(ConsumerOp::Any | ConsumerOp::All), args)
            if typed.follows_pids(&args[0]) =>
        {
            args
        }
        _ => &[],
    }
}

fn contains_body(bodies: &[&Expr], function: &Function) -> bool {
    function.body.as_ref().is_ok_and(|body| bodies.iter().any(|other| std::ptr::eq(*other, body)))
}

/// Whether a part that is [`applied_in_order`] in one of `bodies` calls `helper`, directly or not.
fn is_called_in_order(typed: &Typed, bodies: &[&Expr], helper: &Function) -> bool {
    let calls = |e: &Expr| matches!(e.node, Node::Call(callee, _) if contains_body(&typed.reachable([typed.function(callee)]), helper));
    bodies
        .iter()
        .any(|body| body.any(&|e| applied_in_order(typed, e).iter().any(|part| part.any(&calls))))
}
