//! Which claims of a specification hold of the asynchronous system, too, and which in lock-step
//! only.
//!
//! No process can tell an asynchronous run from a lock-step one: each goes through the same states,
//! only not at the same time. So at any moment the states of an asynchronous run are a *cut* of a
//! lock-step run, with process i in the state that it has there at some round r_i. A claim that
//! holds of every lock-step state holds of every cut if
//!
//! * it speaks of **each process by itself**: of its state, of the first states, of fields never
//!   assigned; or
//! * it speaks of **outputs that stay**: fields that never change once set. At the latest of the
//!   rounds r_i every output of the cut is set to the same, and perhaps others are as well; so a
//!   claim that stays true when outputs are taken back is true of the cut. (Termination, that *in
//!   the end* something is so, has to stay true when outputs are added.) A *stream*, a sequence
//!   that only grows, is such an output element by element: in the cut it is a prefix of its value
//!   in lock-step. So are sets and maps that only grow.
//!
//! And where outputs are handed on, what a process is told may be the outputs of another. A claim
//! that relies on whose they are, or on who has them, transfers only if nothing is handed on
//! (`TRANSFERABLE`).
//!
//! Everything else holds in lock-step only, as far as the text tells. That a field never changes
//! once set is what a property of two states says, such as `irrevocability`; it has to be proved,
//! and so have the claims themselves.
//!
//! An operation without a rule here is judged by its effects: the result is unknown unless it reads
//! nothing that changes in a run.
//!
//! Passes: `flat` puts helpers in their place, replaces patterns with the help of `patterns`, and
//! renames closures' parameters apart; `trend` finds
//! what a formula does when outputs are set, with the help of `conditions` and `growing`; `handed`
//! and `owners` find what handing outputs on may break; [`Typed::transfers`] combines them.
//!
//! Worked example:
//! `s.forall_pairs(|i, j| implies(s[i].decision().is_some() && s[j].decision().is_some(),
//! s[i].decision() == s[j].decision()))` is flattened to a formula over the field `decision`. A
//! decision that is set in the cut has the same value in lock-step: the left side can only become
//! true, and where it is true in the cut both decisions are fixed. So agreement transfers.
//! `s.forall_pairs(|i, j| s[i].x == s[j].x)` does not: `x` changes, and the two may be in different
//! rounds.

mod conditions;
mod flat;
mod growing;
mod handed;
mod lock_step;
mod owners;
mod patterns;
#[cfg(test)]
mod tests;
mod trend;

pub use lock_step::LockStepOnly;

use crate::adversary::about_histories;
use crate::typed::{
    Builtin, Constructor, Effects, Expr, Function, Node, Pattern, Spec, SystemOp, Ty, Typed,
    Variable,
};
use handed::{Alternative, alternatives};
use heardof_model::ir::{Boundary, Op, Speaks, SpecKind, SpecText};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The key of [`Transfer::Outputs`] for the answers of a `Linearizable` algorithm, which are in no
/// field.
const ANSWERS: &str = "$answers";

/// Where a claim holds, and why.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Transfer {
    /// In the asynchronous system, too: it speaks of each process by itself.
    Local,
    /// In the asynchronous system, too: it speaks of outputs that never change once set.
    Outputs {
        /// The outputs, each with the property that says so. For a collection that only grows,
        /// `each element: ` precedes that name.
        once: BTreeMap<String, String>,
    },
    /// In lock-step only.
    LockStep {
        /// What it speaks of that differs.
        reason: String,
    },
}

impl Transfer {
    /// Whether it holds of the asynchronous system.
    pub fn holds(&self) -> bool {
        !matches!(self, Transfer::LockStep { .. })
    }
}

impl fmt::Display for Transfer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Transfer::Local => f.write_str("transfers: it refers to each process separately"),
            Transfer::Outputs { once } if once.contains_key(ANSWERS) => {
                f.write_str("transfers: the node orders the rounds of operations as in real time")
            }
            Transfer::Outputs { once } => {
                let outputs: Vec<String> =
                    once.iter().map(|(field, by)| format!("`{field}` ({by})")).collect();
                write!(
                    f,
                    "transfers: it refers to fields that never change once set: {}",
                    outputs.join(", ")
                )
            }
            Transfer::LockStep { reason } => write!(f, "in lock-step only: {reason}"),
        }
    }
}

fn is_claim(kind: &SpecKind) -> bool {
    matches!(kind, SpecKind::Property | SpecKind::Termination | SpecKind::Invariant(_))
}

/// Whether the commands forward the outputs of a finished process, and a process that receives them
/// has terminated.
pub fn forwarding_terminates(typed: &Typed) -> bool {
    *typed
        .forwarding_terminates
        .get_or_init(|| typed.forwards_outputs() && typed.outputs_decide_termination())
}

impl Typed {
    /// What becomes of every property, of termination, and of every invariant, in the order of the
    /// specification.
    pub fn transfers(&self) -> Vec<(&SpecText, Transfer)> {
        self.transfers_in(&Reading::new(self))
    }

    fn transfers_in(&self, reading: &Reading<'_>) -> Vec<(&SpecText, Transfer)> {
        let about_histories = about_histories(self);
        let transfer = |spec: &Spec| match about_histories.contains(&spec.name) {
            true => Transfer::LockStep { reason: "a node leaves `#[sent]` fields empty".into() },
            false => reading.transfer(spec),
        };

        let specs = self.source.specs.iter().zip(&self.specs);
        specs
            .filter(|(text, _)| is_claim(&text.kind))
            .map(|(text, spec)| (text, transfer(spec)))
            .collect()
    }

    /// The names of the properties that can be asked of what applications are told, which is the
    /// outputs and not the rest of a state. They hold of it if they hold in lock-step, unless
    /// processes are told outputs that are not theirs.
    pub fn properties_of_outputs(&self) -> Vec<String> {
        let reading = Reading::new(self).without_forwarding();
        let is_told = |spec: &&Spec| {
            let Ok(body) = flat::flat(self, &spec.function) else { return false };
            spec.kind == SpecKind::Property
                && reading.transfer(spec).holds()
                && handed::reads_only_outputs(&reading, &body)
        };
        self.specs.iter().filter(is_told).map(|spec| spec.name.clone()).collect()
    }

    /// Whether the outputs of one process may be forwarded to another. False if a claim transfers
    /// to what applications see without forwarding, but not with it.
    pub fn forwards_outputs(&self) -> bool {
        let with = Reading::new(self);
        let without = with.clone().without_forwarding();
        let mut claims = self.specs.iter().filter(|spec| is_claim(&spec.kind));
        self.source.transferable
            && !claims.any(|spec| without.transfer(spec).holds() && !with.transfer(spec).holds())
    }
}

/// What the whole algorithm says of the fields.
#[derive(Clone)]
struct Reading<'a> {
    typed: &'a Typed,
    /// The fields that no `update` assigns.
    constant: BTreeSet<&'static str>,
    /// The fields that never change once set, each with the property that says so.
    once: BTreeMap<String, String>,
    /// The sequences, sets and maps that only grow, each with the property that says so.
    growing: BTreeMap<String, String>,
    /// The outputs that are handed on.
    forwarded: BTreeSet<&'static str>,
    /// The outputs that are handed on although nothing says that they are equal.
    unequal: BTreeSet<&'static str>,
}

impl<'a> Reading<'a> {
    fn new(typed: &'a Typed) -> Self {
        let state = Ty::of(&typed.source.state);
        let fields = typed.source.fields.iter().map(|f| f.name);
        let constant = fields
            .filter(|f| !typed.rounds.iter().any(|r| assigns(&r.update, &state, f)))
            .collect();
        let (mut once, mut growing) = (BTreeMap::new(), BTreeMap::new());
        for spec in
            typed.specs.iter().filter(|s| s.kind == SpecKind::Property && s.speaks == Speaks::Step)
        {
            let Ok(body) = flat::flat(typed, &spec.function) else { continue };
            once.extend(set_once(spec, &body).map(|field| (field, spec.name.clone())));
            growing.extend(
                growing::declared(spec, &body)
                    .into_iter()
                    .map(|field| (field.to_string(), spec.name.clone())),
            );
        }
        Reading {
            typed,
            constant,
            once,
            growing,
            forwarded: handed::forwarded(typed),
            unequal: handed::unequal(typed),
        }
    }

    fn without_forwarding(self) -> Self {
        Reading { forwarded: BTreeSet::new(), unequal: BTreeSet::new(), ..self }
    }

    fn transfer(&self, spec: &Spec) -> Transfer {
        if self.typed.source.linearizable().is_some_and(|k| self.typed.specs[k].name == spec.name) {
            let lies = [Constructor::Byzantine, Constructor::ValueFaults];
            return match lies.iter().any(|kind| self.typed.constructs(&self.typed.faults, *kind)) {
                true => Transfer::LockStep { reason: "a member may lie about its round".into() },
                false => Transfer::Outputs { once: [(ANSWERS.into(), spec.name.clone())].into() },
            };
        }

        let body = match flat::flat(self.typed, &spec.function) {
            Ok(body) => body,
            Err(reason) => return Transfer::LockStep { reason },
        };
        let one_round = self.typed.rounds.len() == 1;
        let everywhere = match &spec.kind {
            SpecKind::Invariant(Boundary::Before(_)) => one_round,
            SpecKind::Invariant(Boundary::Phase) => one_round,
            _ => true,
        };
        let trend = trend::of_formula(self, &body);
        let once = || Transfer::Outputs { once: self.outputs(&body) };
        let own_rounds = match (&spec.kind, spec.speaks) {
            (SpecKind::Termination, Speaks::State) if trend.grows => once(),
            (SpecKind::Property | SpecKind::Invariant(_), Speaks::State | Speaks::Step)
                if self.is_local(&body) =>
            {
                Transfer::Local
            }
            (SpecKind::Property | SpecKind::Invariant(_), Speaks::State)
                if trend.shrinks && everywhere =>
            {
                once()
            }
            (SpecKind::Property | SpecKind::Invariant(_), Speaks::State) if trend.shrinks => {
                Transfer::LockStep {
                    reason: "it holds before some rounds of a phase, and processes may be in \
                             different ones"
                        .into(),
                }
            }
            (_, Speaks::Step) => Transfer::LockStep {
                reason: "it refers to a round that several processes take at once".into(),
            },
            _ => Transfer::LockStep { reason: self.reason(&body) },
        };
        if !own_rounds.holds() {
            return own_rounds;
        }
        let (unequal, owned) =
            (handed::relied_on(self, spec, &body), owners::relied_on(self, spec, &body));
        let cause = if !unequal.is_empty() {
            format!("no property states that {} is the same at all processes", quoted(unequal))
        } else if owned.iter().any(|output| !self.unequal.contains(output)) {
            format!("it depends on which processes have {}", quoted(owned))
        } else {
            return own_rounds;
        };
        Transfer::LockStep {
            reason: format!(
                "{cause}, and a late process may be sent the output of another. The commands do \
                 not forward it; for a driver of your own write `const TRANSFERABLE: bool = false`"
            ),
        }
    }
}

fn quoted(names: BTreeSet<&str>) -> String {
    names.into_iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

/// Whether `update` may assign this field of the state. Helpers cannot: they assign to their own
/// variables only.
fn assigns(update: &Function, state: &Ty, field: &str) -> bool {
    fn touches(place: &Expr, state: &Ty, field: &str) -> bool {
        match &place.node {
            Node::Field(of, member) if of.ty == *state => member.name == field,
            Node::Field(of, _) => touches(of, state, field),
            Node::Var(_) => place.ty == *state,
            _ => true,
        }
    }
    let Ok(body) = &update.body else { return true };
    body.any(&|e| match &e.node {
        Node::Set(place, _) => touches(place, state, field),
        Node::Builtin(op, args) if op.effects().contains(Effects::ASSIGNS) => {
            args.first().is_none_or(|place| touches(place, state, field))
        }
        _ => false,
    })
}

/// The field of which `new.forall(|i| implies(old[i].f.is_some(), new[i].f == old[i].f))` says that
/// it never changes once set; or `old[i].f.is_none() || ..`, which is the same.
fn set_once(spec: &Spec, body: &Expr) -> Option<String> {
    let [old, new] = spec.function.params.as_slice() else { return None };
    let (_, [i], body) = applied(body, SystemOp::Forall)?;
    let of = |e: &Expr, system: &Variable| {
        Read::of(e)
            .filter(|read| read.system == system && read.process.variable() == Some(i))
            .map(|read| read.field.to_string())
    };
    let [Alternative::Unset(before, _), Alternative::Equal(a, b)] = alternatives(body, true)[..]
    else {
        return None;
    };
    let field = of(before, old)?;
    let fits = |a: &Expr, b: &Expr| {
        of(a, new).as_ref() == Some(&field) && of(b, old).as_ref() == Some(&field)
    };
    (fits(a, b) || fits(b, a)).then_some(field)
}

/// The receiver, the closure's parameters and its body, if `e` is `receiver.op(|a, ..| body)`.
fn applied<const N: usize>(
    e: &Expr,
    op: impl Into<Builtin>,
) -> Option<(&Expr, [&Variable; N], &Expr)> {
    let [receiver, Expr { node: Node::Lambda(closure), .. }] = e.call_of(op)? else { return None };
    let params = closure.params.iter().map(|(pattern, _)| {
        if let Pattern::Bind(variable) = pattern { Some(variable) } else { None }
    });
    Some((receiver, params.collect::<Option<Vec<_>>>()?.try_into().ok()?, &closure.body))
}

/// Whether an operation gives the same result for the same arguments at every moment of a run.
fn is_timeless(op: Builtin) -> bool {
    (Effects::PARAMETERS
        | Effects::INITIAL_STATE
        | Effects::QUANTIFIES
        | Effects::COUNTS
        | Effects::NUMBERING)
        .contains(op.effects())
}

/// The arguments of an operation, without the system that it queries.
fn value_arguments(op: Builtin, args: &[Expr]) -> &[Expr] {
    match (op, args) {
        (Builtin::System(_), [system, rest @ ..]) if system.variable().is_some() => rest,
        _ => args,
    }
}

/// `s[i].f`
#[derive(Clone, Copy)]
struct Read<'e> {
    system: &'e Variable,
    process: &'e Expr,
    field: &'e str,
}

impl Read<'_> {
    fn of(e: &Expr) -> Option<Read<'_>> {
        let Node::Field(state, member) = &e.node else { return None };
        let Node::Index(system, process) = &state.node else { return None };
        Some(Read { system: system.variable()?, process, field: &member.name })
    }
}

/// A place where a formula looks at the state.
enum Look<'e> {
    /// A field that may change.
    Field(Read<'e>),
    /// A field that no `update` assigns.
    Constant(Read<'e>),
    /// A whole state, or a system as such.
    Whole,
    /// An operation that depends on the moment.
    Moment(Builtin),
}

impl Reading<'_> {
    /// Shows where a flat formula looks at the state.
    fn looks<'e>(&self, e: &'e Expr, see: &mut dyn FnMut(Look<'e>)) {
        if let Some(read) = Read::of(e) {
            see(if self.constant.contains(read.field) {
                Look::Constant(read)
            } else {
                Look::Field(read)
            });
            return self.looks(read.process, see);
        }
        match &e.node {
            Node::Builtin(op, args) => {
                if !is_timeless(*op) {
                    see(Look::Moment(*op));
                }
                value_arguments(*op, args).iter().for_each(|arg| self.looks(arg, see));
            }
            Node::Var(_) if e.ty == Ty::System => see(Look::Whole),
            _ => e.children().into_iter().for_each(|child| self.looks(child, see)),
        }
    }

    /// Whether the formula is a conjunction of claims about one process each.
    fn is_local(&self, e: &Expr) -> bool {
        match (&e.node, applied(e, SystemOp::Forall)) {
            (Node::Op(Op::And, a, b), _) => self.is_local(a) && self.is_local(b),
            (_, Some((system, [i], body))) if system.variable().is_some() => {
                self.speaks_of(body, Some(i))
            }
            _ => self.speaks_of(e, None),
        }
    }

    /// Whether all that changes in the formula are fields of the process `only`.
    fn speaks_of(&self, e: &Expr, only: Option<&Variable>) -> bool {
        let mut alone = true;
        self.looks(e, &mut |look| {
            alone &= match look {
                Look::Constant(_) => true,
                Look::Field(read) => only.is_some() && read.process.variable() == only,
                Look::Whole | Look::Moment(_) => false,
            };
        });
        alone
    }

    /// The outputs that a formula reads.
    fn outputs(&self, e: &Expr) -> BTreeMap<String, String> {
        let mut found = BTreeMap::new();
        self.looks(e, &mut |look| {
            if let Look::Field(Read { field, .. }) = look {
                let by =
                    self.once.get(field).cloned().or_else(|| {
                        self.growing.get(field).map(|by| format!("each element: {by}"))
                    });
                found.extend(by.map(|by| (field.to_string(), by)));
            }
        });
        found
    }

    fn reads_growing(&self, e: &Expr) -> bool {
        e.any(&|e| Read::of(e).is_some_and(|read| self.growing.contains_key(read.field)))
    }

    /// Why a formula that is not local may tell a cut from a lock-step state.
    fn reason(&self, e: &Expr) -> String {
        let (mut moments, mut changing, mut growing, mut whole) =
            (BTreeSet::new(), BTreeSet::new(), BTreeSet::new(), false);
        self.looks(e, &mut |look| match look {
            Look::Moment(op) => drop(moments.insert(op.name())),
            Look::Field(Read { field, .. }) if self.growing.contains_key(field) => {
                growing.insert(field);
            }
            Look::Field(Read { field, .. }) if !self.once.contains_key(field) => {
                changing.insert(field);
            }
            Look::Field(_) | Look::Constant(_) => {}
            Look::Whole => whole = true,
        });
        if !moments.is_empty() {
            format!("it refers to one moment for all processes: {}", quoted(moments))
        } else if whole {
            "it compares whole states of processes that may be in different rounds".into()
        } else if !changing.is_empty() {
            format!("it compares {} of processes that may be in different rounds", quoted(changing))
        } else if !growing.is_empty() {
            format!(
                "it may depend on how far {} has grown, which differs between processes in \
                 different rounds",
                quoted(growing)
            )
        } else {
            "an output that is not set yet may make it false".into()
        }
    }
}
