//! The code that runs only under a condition.
//!
//! For example, `if a && b { .. }` has three branches: `b`, the block, and the missing `else`.

use crate::functions::Function;
use heardof_core::ir::{Op, Pos, adversary};
use heardof_core::program::branches::{Mark, Marks, only_panics};
use heardof_core::typed::{Expr, Node, PanicOp, Pattern, Ty, Typed};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// A piece of conditional code.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Branch {
    /// The function that contains it.
    pub function: String,
    /// The position of the construct that it belongs to.
    pub at: Pos,
    /// Which part of the construct it is.
    pub way: Way,
}

/// The kinds of conditional code.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Way {
    /// The body of a function.
    Function,
    /// The condition is true.
    Then,
    /// The condition is false.
    Else,
    /// An arm of a `match`, counted from 0.
    Arm(usize),
    /// The body of a loop.
    Loop,
    /// The body of a closure.
    Closure,
    /// The right operand of `&&` or `||`, or an argument that is evaluated on demand.
    Operand,
}

impl fmt::Display for Way {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Way::Function => f.write_str("the body"),
            Way::Then => f.write_str("the branch for a true condition"),
            Way::Else => f.write_str("the branch for a false condition"),
            Way::Arm(k) => write!(f, "arm {}", k + 1),
            Way::Loop => f.write_str("the body of the loop"),
            Way::Closure => f.write_str("the closure"),
            Way::Operand => f.write_str("the operand"),
        }
    }
}

pub(crate) struct Entry {
    pub(crate) branch: Branch,
    /// The index of the branch that contains it.
    pub(crate) parent: Option<usize>,
    pub(crate) mark: Mark,
}

/// The branches of the functions of an algorithm, and of the helpers that these call.
pub(crate) struct Branches<'a> {
    typed: &'a Typed,
    pub(crate) entries: Vec<Entry>,
    /// The index in `entries`, by the address of an expression.
    indices: BTreeMap<*const Expr, usize>,
}

/// The function whose branches are being collected.
struct Owner<'n> {
    name: &'n str,
    /// The translation copies some code. All copies are one branch.
    known: BTreeMap<(Pos, Way), usize>,
}

impl<'a> Branches<'a> {
    pub(crate) fn of(typed: &'a Typed, functions: &[Function<'a>]) -> Self {
        let mut branches = Branches { typed, entries: vec![], indices: BTreeMap::new() };
        let mut helpers = BTreeSet::new();
        for Function { name, body, .. } in functions {
            let Some(body) = body else { continue };
            let mut owner = Owner { name, known: BTreeMap::new() };
            let at = position(body).unwrap_or_default();
            let whole = branches.add(&mut owner, body, (at, Way::Function), None);
            branches.collect(&mut owner, body, Some(whole), &mut helpers);
        }
        branches
    }

    pub(crate) fn marks(&self) -> Marks {
        self.indices.iter().map(|(e, index)| (*e, self.entries[*index].mark.clone())).collect()
    }

    /// The program with `let _ = panic!();` at the start of each branch for which `line` has a line
    /// number. The prover continues behind that statement, and demands that it is not reached.
    pub(crate) fn with_panics(&self, line: &dyn Fn(usize) -> Option<u32>) -> Typed {
        let rewrite = |body: &Expr| {
            // The nodes of the copy have other addresses, but are visited in the same order.
            let mut indices = vec![];
            self.children_first(body, &mut indices);
            let mut indices = indices.into_iter();
            body.clone().rewritten(&mut |e| match indices.next().flatten().and_then(line) {
                Some(line) => after_panic(e, Pos { line, column: 1 }),
                None => e,
            })
        };

        let old = self.typed;
        let originals = [&old.init].into_iter().chain(&old.halted).chain(&old.coordinator);
        let originals = originals
            .chain(old.round_functions())
            .chain(&old.helpers)
            .chain(old.specs.iter().map(|spec| &spec.function));

        let mut new = old.clone();
        adversary::forget_declaration(&mut new.source);
        let of_rounds = new.rounds.iter_mut().flat_map(|round| {
            [&mut round.send, &mut round.update].into_iter().chain(&mut round.ready)
        });
        let copies = [&mut new.init].into_iter().chain(&mut new.halted).chain(&mut new.coordinator);
        let copies = copies
            .chain(of_rounds)
            .chain(&mut new.helpers)
            .chain(new.specs.iter_mut().map(|spec| &mut spec.function));

        for (copy, original) in copies.zip(originals) {
            copy.body = original.body.as_ref().map(rewrite).map_err(String::clone);
        }
        new
    }

    fn children_first(&self, e: &Expr, indices: &mut Vec<Option<usize>>) {
        e.children().into_iter().for_each(|child| self.children_first(child, indices));
        indices.push(self.indices.get(&std::ptr::from_ref(e)).copied());
    }

    fn collect(
        &mut self,
        owner: &mut Owner<'_>,
        e: &Expr,
        parent: Option<usize>,
        helpers: &mut BTreeSet<usize>,
    ) {
        if let Node::Call(callee, _) = e.node
            && helpers.insert(callee.index)
            && let helper = self.typed.function(callee)
            && let Ok(body) = &helper.body
        {
            let mut owner = Owner { name: &helper.name, known: BTreeMap::new() };
            self.collect(&mut owner, body, None, helpers);
        }

        let ways = ways(e);
        for child in e.children() {
            let way = ways.iter().find(|(_, body)| std::ptr::eq(*body, child));
            let place = way.and_then(|(way, _)| place(e, *way, child));
            let inner = place.map(|place| self.add(owner, child, place, parent));
            self.collect(owner, child, inner.or(parent), helpers);
        }
    }

    fn add(
        &mut self,
        owner: &mut Owner<'_>,
        body: &Expr,
        (at, way): (Pos, Way),
        parent: Option<usize>,
    ) -> usize {
        let index = *owner.known.entry((at, way)).or_insert_with(|| {
            let branch = Branch { function: owner.name.into(), at, way };
            self.entries.push(Entry { branch, parent, mark: Mark::default() });
            self.entries.len() - 1
        });
        self.indices.insert(body, index);
        index
    }
}

/// The children of `e` that run only under a condition.
fn ways(e: &Expr) -> Vec<(Way, &Expr)> {
    match &e.node {
        Node::If(_, then, other) => vec![(Way::Then, then), (Way::Else, other)],
        Node::Match(_, arms) => {
            arms.iter().enumerate().map(|(k, arm)| (Way::Arm(k), &arm.body)).collect()
        }
        Node::For(repeated) => vec![(Way::Loop, &repeated.body)],
        Node::Lambda(closure) => vec![(Way::Closure, &closure.body)],
        Node::Op(Op::And | Op::Or, _, right) if !binds(right) => vec![(Way::Operand, right)],
        _ => vec![],
    }
}

/// Whether a condition binds variables, which a block around it would hide.
fn binds(condition: &Expr) -> bool {
    match &condition.node {
        Node::LetCond(..) => true,
        Node::Op(Op::And, left, right) => binds(left) || binds(right),
        _ => false,
    }
}

/// How a report names the branch `body` of `e`. `None` if the source has no such branch, or if it
/// only panics.
fn place(e: &Expr, way: Way, body: &Expr) -> Option<(Pos, Way)> {
    match way {
        _ if only_panics(body) || body.call_of(PanicOp::Assertion).is_some() => None,
        Way::Operand | Way::Closure => Some((position(body)?, way)),
        // An expansion has no position, but may contain the user's code.
        _ if e.at == Pos::default() => Some((position(body)?, Way::Operand)),
        _ => Some((e.at, way)),
    }
}

fn position(e: &Expr) -> Option<Pos> {
    if e.at == Pos::default() { e.children().into_iter().find_map(position) } else { Some(e.at) }
}

fn after_panic(e: Expr, at: Pos) -> Expr {
    let panic = Expr::new(Node::Builtin(PanicOp::Reached.into(), vec![]), Ty::Unit, at);
    let statement = Expr::new(Node::Let(Pattern::Wild, Box::new(panic)), Ty::Unit, at);
    let ty = e.ty.clone();
    Expr::new(Node::Block(vec![statement, e]), ty, Pos::default())
}
