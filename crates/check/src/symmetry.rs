//! Finds the operations whose result changes when processes are renamed.
//!
//! Mailboxes and sets of process ids yield in the order of the ids. Renaming is sound only if no
//! result depends on that order. Whether a step panics is such a result, because `any` and `all`
//! stop at the first item that decides.
//!
//! Example: `mailbox.values().filter(..).count()` and
//! `for (_, m) in mailbox { p.x = p.x.max(*m); }` keep the symmetry. `mailbox.values().last()` and
//! `mailbox.any(|log| log[0] == 1)` do not.

mod idioms;
mod keys;
pub(crate) mod stored;

pub(crate) use idioms::without_idioms;

use crate::partial::{may_overflow, may_panic};
use heardof_core::ir::{Op, SpecKind};
use heardof_core::typed::{
    AdapterOp, Bound, Builtin, ConsumerOp, Effects, Expr, Function, HeardOfOp, Loop, MailboxOp,
    MapOp, Node, OptionOp, SetOp, SourceOp, SystemOp, Ty, Typed, ValueOp, WordOp,
};
use keys::{Path, path};
use std::collections::BTreeSet;

/// Operations that panic only in some algorithms.
#[derive(Clone, Copy)]
pub(crate) struct Panics {
    /// Sums and products in `usize`.
    pub(crate) overflows: bool,
    /// `s[id]`: an id that no quantifier binds may be that of a Byzantine process, which has no
    /// state.
    pub(crate) lookups: bool,
}

/// Why `roots`, or the functions that they call, tell processes apart.
pub(crate) fn broken_by(typed: &Typed, roots: &[&Function], panics: Panics) -> Option<String> {
    let mut reason = None;
    for body in typed.reachable(roots.iter().copied()) {
        body.walk(&mut |e| reason = reason.take().or_else(|| distinguishes(typed, e)));
    }
    let mut search = Search { typed, panics, ranging: ranging(typed), visited: BTreeSet::new() };
    let mut stops_early = |function: &&Function| {
        let spec = typed.specs.iter().find(|spec| std::ptr::eq(&spec.function, *function));
        let claimed = match spec.map(|spec| &spec.kind) {
            // A helper is looked at where it is called.
            Some(SpecKind::Helper) => return None,
            Some(SpecKind::Property | SpecKind::Invariant(_) | SpecKind::Lemma { .. }) => {
                Some(true)
            }
            _ => None,
        };
        search.stops_early(function.body.as_ref().ok()?, claimed)
    };
    let compares_pids =
        |e: &Expr| compared(e).is_some_and(|ty| typed.sort(ty).is_some() && typed.may_hold_pid(ty));
    // Only the prover evaluates a rank.
    let ranks = || typed.specs.iter().filter(|spec| matches!(spec.kind, SpecKind::Rank { .. }));
    let is_evaluated = |it: &&Function| !ranks().any(|rank| std::ptr::eq(&rank.function, *it));
    for body in typed.reachable(typed.all_functions().filter(is_evaluated)) {
        body.walk(&mut |e| {
            if reason.is_none() && compares_pids(e) {
                reason = Some(format!("process ids are compared by order{}", line(e)));
            }
        });
    }
    reason.or_else(|| roots.iter().find_map(&mut stops_early))
}

/// Why the node itself tells processes apart.
fn distinguishes(typed: &Typed, e: &Expr) -> Option<String> {
    let in_order =
        |what: &str| Some(format!("{what}{} depends on the order of process ids", line(e)));
    let follows_pids = || e.children().into_iter().any(|child| typed.follows_pids(child));
    match &e.node {
        Node::Builtin(Builtin::Source(SourceOp::Mailbox), _) => None,
        Node::Builtin(op, _) if op.effects().contains(Effects::NUMBERING) => {
            Some(format!("`{}`{} distinguishes processes", op.name(), line(e)))
        }
        Node::Builtin(Builtin::Consumer(ConsumerOp::ToMap), args)
            if keys::are_distinct(&args[0]) =>
        {
            None
        }
        Node::Builtin(op, _) if follows_pids() && !ignores_order(*op, &e.ty) => {
            in_order("an iterator")
        }
        Node::For(repeated) if follows_pids() && !commutes(repeated) => in_order("a loop"),
        _ => None,
    }
}

fn line(e: &Expr) -> String {
    if e.at.line == 0 { String::new() } else { format!(" in line {}", e.at.line) }
}

/// The type that the node compares by order, or an option of it. The order of a source matters only
/// to what consumes it.
fn compared(e: &Expr) -> Option<&Ty> {
    match &e.node {
        Node::Op(Op::Lt | Op::Le | Op::Gt | Op::Ge, left, _) => Some(&left.ty),
        Node::Builtin(Builtin::Source(_), _) => None,
        Node::Builtin(op, args)
            if op.signature().bounds.iter().any(|bound| matches!(bound, Bound::Ordered(_))) =>
        {
            Some(&args.last().filter(|key| key.closure().is_some()).unwrap_or(e).ty)
        }
        // The join of sets is their union. That of another lattice may be a maximum.
        Node::Builtin(op, args)
            if op.signature().bounds.iter().any(|bound| matches!(bound, Bound::Lattice(_))) =>
        {
            args.last().map(|operand| &operand.ty).filter(|ty| !matches!(ty, Ty::Set(_)))
        }
        _ => None,
    }
}

/// Whether an operation with this type of result gives the same value, or the same items, for every
/// order of its items.
fn ignores_order(op: Builtin, result: &Ty) -> bool {
    use {AdapterOp as A, ConsumerOp as C};
    match op {
        Builtin::Adapter(A::Map | A::Filter | A::FilterMap | A::Rev | A::Chain | A::FlatMap) => {
            true
        }
        Builtin::Consumer(C::All | C::Any | C::Count | C::Min | C::Max | C::ToSet) => true,
        Builtin::Consumer(C::Sum) => is_unsigned(result),
        _ => false,
    }
}

/// Whether a sum of this type overflows in every order or in none.
fn is_unsigned(ty: &Ty) -> bool {
    matches!(ty, Ty::Nat | Ty::Word("u8" | "u16" | "u32" | "u64"))
}

/// An update that commutes with others of its kind.
#[derive(PartialEq)]
enum Update {
    Add,
    Becomes(bool),
    Combine(Builtin),
    /// Changes the entry of a map whose key no other iteration has.
    OwnEntry,
}

/// What the body of a loop does.
#[derive(Default)]
struct Accesses {
    updates: Vec<(Path, Update)>,
    reads: Vec<Path>,
    /// What is different in each iteration.
    key: Option<Path>,
    /// The maps whose entry for `key` is read.
    entries_read: Vec<Path>,
}

/// Whether the iterations can be reordered: each place that the body assigns gets updates of one
/// kind, and is not read otherwise.
fn commutes(repeated: &Loop) -> bool {
    let key = keys::key(&repeated.source, &repeated.pattern);
    let mut accesses = Accesses { key, ..Accesses::default() };
    let overlap =
        |a: &Path, b: &Path| a.0 == b.0 && (a.1.starts_with(&b.1) || b.1.starts_with(&a.1));
    let is_accumulator = |accesses: &Accesses, own: &(Path, Update)| {
        let is_own_entry = |map: &Path| *map == own.0 && own.1 == Update::OwnEntry;
        !accesses.reads.iter().any(|read| overlap(read, &own.0))
            && accesses.entries_read.iter().all(|map| is_own_entry(map) || !overlap(map, &own.0))
            && accesses.updates.iter().all(|other| other == own || !overlap(&other.0, &own.0))
    };
    repeated.until.is_none()
        && accesses.statement(&repeated.source)
        && accesses.statement(&repeated.body)
        && accesses.updates.iter().all(|own| is_accumulator(&accesses, own))
}

impl Accesses {
    /// Records `e`; false if it has an assignment that is no [`Update`].
    fn statement(&mut self, e: &Expr) -> bool {
        if let Some(read) = path(e) {
            self.reads.push(read);
            return true;
        }
        let (place, update, operand) = match &e.node {
            Node::Builtin(
                Builtin::Map(op @ (MapOp::Get | MapOp::Insert | MapOp::Remove)),
                args,
            ) if self.key.is_some()
                && path(&args[1]) == self.key
                && let Some(map) = path(&args[0]) =>
            {
                match op {
                    MapOp::Get => self.entries_read.push(map),
                    _ => self.updates.push((map, Update::OwnEntry)),
                }
                return args[1..].iter().all(|arg| self.statement(arg));
            }
            Node::Builtin(op @ Builtin::Set(SetOp::Insert | SetOp::Remove), args) => {
                (&args[0], Update::Combine(*op), &args[1])
            }
            Node::Set(place, value) => match updated(place, value) {
                Some((update, operand)) => (&**place, update, operand),
                None => return false,
            },
            Node::Builtin(op, _) if op.effects().contains(Effects::ASSIGNS) => return false,
            _ => return e.children().into_iter().all(|child| self.statement(child)),
        };
        path(place).map(|place| self.updates.push((place, update))).is_some()
            && self.statement(operand)
    }
}

/// The kind of `place = value`, and the part of `value` that is combined with the old value.
fn updated<'e>(place: &Expr, value: &'e Expr) -> Option<(Update, &'e Expr)> {
    use Builtin::{Set, Value, Word};
    let update = match &value.node {
        Node::Bool(truth) => return Some((Update::Becomes(*truth), value)),
        Node::Op(Op::Add, ..) if is_unsigned(&value.ty) => Update::Add,
        Node::Builtin(
            op @ (Value(ValueOp::Min | ValueOp::Max | ValueOp::Join)
            | Set(SetOp::Union | SetOp::Intersection)),
            _,
        ) => Update::Combine(*op),
        Node::Builtin(
            op @ Word(WordOp::And | WordOp::Or | WordOp::Xor | WordOp::WrappingAdd),
            _,
        ) => Update::Combine(*op),
        _ => return None,
    };
    let [left, right] = value.children()[..] else { return None };
    let operand = [(left, right), (right, left)].into_iter().find(|(old, _)| *old == place)?.1;
    (!operand.effects().contains(Effects::ASSIGNS)).then_some((update, operand))
}

/// Looks for a quantifier over processes that may stop before an item for which it would panic.
struct Search<'a> {
    typed: &'a Typed,
    panics: Panics,
    /// The variables that range over correct processes.
    ranging: BTreeSet<u32>,
    visited: BTreeSet<(usize, Option<bool>)>,
}

impl Search<'_> {
    /// With `claimed`, every other value of `e` is a violation. So is a panic, and it does not
    /// matter which of them comes first.
    fn stops_early(&mut self, e: &Expr, claimed: Option<bool>) -> Option<String> {
        let children = e.children();
        let last = |value: Option<bool>| {
            (0..children.len()).map(|k| value.filter(|_| k + 1 == children.len())).collect()
        };
        let claims: Vec<Option<bool>> = match &e.node {
            Node::Op(op @ (Op::And | Op::Or), ..) => {
                vec![claimed.filter(|value| *value == (*op == Op::And)), claimed]
            }
            Node::Not(_) => vec![claimed.map(|value| !value)],
            Node::If(..) => vec![None, claimed, claimed],
            Node::Block(_) | Node::Lambda(_) => last(claimed),
            Node::Match(_, arms) => children
                .iter()
                .map(|child| {
                    claimed.filter(|_| arms.iter().any(|arm| std::ptr::eq(&arm.body, *child)))
                })
                .collect(),
            Node::Builtin(op, _) if let Some(neutral) = quantifier(*op) => {
                if claimed != Some(neutral)
                    && self.ranges_over_processes(*op, children[0])
                    && self.may_panic_for_an_item(e)
                {
                    return Some(format!(
                        "whether `{}`{} panics depends on the order of process ids",
                        op.name(),
                        line(e)
                    ));
                }
                last(claimed.filter(|value| *value == neutral))
            }
            Node::Call(callee, _) if self.visited.insert((callee.index, claimed)) => {
                let body = self.typed.function(*callee).body.as_ref().ok();
                if let Some(reason) = body.and_then(|body| self.stops_early(body, claimed)) {
                    return Some(reason);
                }
                last(None)
            }
            _ => last(None),
        };
        children.iter().zip(claims).find_map(|(child, claimed)| self.stops_early(child, claimed))
    }

    fn ranges_over_processes(&self, op: Builtin, receiver: &Expr) -> bool {
        match op {
            Builtin::Mailbox(_) => true,
            Builtin::Set(_) => self.typed.may_hold_pid(&receiver.ty),
            // The values of a system are visited in the order of the processes that hold them.
            _ => {
                op.effects().intersects(Effects::QUANTIFIES | Effects::OCCURRING_VALUES)
                    || self.typed.follows_pids(receiver)
            }
        }
    }

    /// Whether a closure in `quantifier` has a partial operation, or arithmetic that may fail for
    /// only some items: it reads the item, or is not always evaluated.
    fn may_panic_for_an_item(&self, quantifier: &Expr) -> bool {
        let mut bound = vec![];
        quantifier.walk(&mut |e| match &e.node {
            Node::Lambda(closure) => {
                bound.extend(closure.params.iter().flat_map(|(pattern, _)| pattern.variables()))
            }
            Node::Let(pattern, _) | Node::LetCond(pattern, _) => bound.extend(pattern.variables()),
            Node::Match(_, arms) => bound.extend(arms.iter().flat_map(|arm| arm.pat.variables())),
            Node::For(repeated) => bound.extend(repeated.pattern.variables()),
            _ => {}
        });
        let fails = |e: &Expr| match e.node {
            Node::Op(..) => may_panic(e) || self.panics.overflows && may_overflow(e),
            _ => e.call_of(MailboxOp::MeanRanked).is_some(),
        };
        let calculates = |e: &Expr| match e.node {
            Node::Call(callee, _) => self
                .typed
                .function(callee)
                .body
                .as_ref()
                .is_ok_and(|body| self.typed.reaches(body, &fails)),
            _ => fails(e),
        };
        let fails_for_some = |e: &Expr| {
            let is_failing =
                calculates(e) || conditional_parts(e).into_iter().any(|part| part.any(&calculates));
            is_failing && bound.iter().any(|variable| e.mentions(variable))
        };
        let is_partial = |e: &Expr| e.is_partial() || self.may_find_no_state(e);
        quantifier.any(&|e| {
            e.closure().is_some() && (self.typed.reaches(e, &is_partial) || e.any(&fails_for_some))
        })
    }

    /// Whether `e` looks up the state of a process that may be Byzantine.
    fn may_find_no_state(&self, e: &Expr) -> bool {
        let process = match (&e.node, e.call_of(SystemOp::Initially)) {
            (Node::Index(_, process), _) => &**process,
            (_, Some([_, process])) => process,
            _ => return false,
        };
        self.panics.lookups && process.variable().is_none_or(|p| !self.ranging.contains(&p.id))
    }
}

/// The variables that the quantifiers of `System` and `HeardOf` bind.
fn ranging(typed: &Typed) -> BTreeSet<u32> {
    let mut found = BTreeSet::new();
    for body in typed.reachable(typed.all_functions()) {
        body.walk(&mut |e| {
            if let Node::Builtin(op, args) = &e.node
                && op.effects().contains(Effects::QUANTIFIES)
            {
                let params = args.iter().filter_map(Expr::closure).flat_map(|test| &test.params);
                found.extend(params.flat_map(|(pattern, _)| pattern.variables()).map(|p| p.id));
            }
        });
    }
    found
}

/// The children of `e` that an evaluation of `e` may skip.
fn conditional_parts(e: &Expr) -> Vec<&Expr> {
    let children = e.children().into_iter();
    match e.node {
        Node::Op(Op::And | Op::Or, ..) | Node::If(..) | Node::Match(..) | Node::For(_) => {
            children.skip(1).collect()
        }
        // An adapter is lazy, so its consumer decides whether its closure is evaluated.
        _ => children
            .filter(|child| child.closure().is_some() || child.ty.as_iterator().is_some())
            .collect(),
    }
}

/// For an operation that stops at the first item that decides: the result of its closure with which
/// it goes on.
fn quantifier(op: Builtin) -> Option<bool> {
    use Builtin::{Consumer, HeardOf, Mailbox, Set, System};
    match op {
        System(
            SystemOp::Forall
            | SystemOp::ForallPairs
            | SystemOp::ForallPhase
            | SystemOp::ForallValue,
        ) => Some(true),
        HeardOf(HeardOfOp::Forall | HeardOfOp::ForallPairs)
        | Builtin::Option(OptionOp::IsNoneOr) => Some(true),
        Mailbox(MailboxOp::All) | Set(SetOp::All) | Consumer(ConsumerOp::All) => Some(true),
        System(SystemOp::Exists | SystemOp::ExistsPhase | SystemOp::ExistsValue) => Some(false),
        HeardOf(HeardOfOp::Exists) | Builtin::Option(OptionOp::IsSomeAnd) => Some(false),
        Mailbox(MailboxOp::Any) | Set(SetOp::Any) | Consumer(ConsumerOp::Any) => Some(false),
        _ => None,
    }
}
