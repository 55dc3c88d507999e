//! What the value of a formula depends on: which fields of the local states, and what else of the
//! system.
//!
//! The checker caches a verdict under these alone, so states that differ only in other fields share
//! it.
//!
//! Example: `s.forall_pairs(|i, j| s[i].commit <= s[j].log.len())` reads `commit` of the first
//! process and `log` of the second. It is evaluated once for each commit index and log, whatever
//! the round and the other fields are.

use heardof_core::typed::{Effects, Expr, Function, Node, Pattern, Typed, Variable};
use std::collections::BTreeSet;

/// A set of fields of the state.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub(crate) struct Fields(u64);

impl Fields {
    /// No field.
    pub(crate) const NONE: Fields = Fields(0);
    /// The whole state.
    pub(crate) const ALL: Fields = Fields(u64::MAX);

    /// The field with this index in the declaration; the whole state if the index does not fit.
    fn only(index: usize) -> Fields {
        if index < 63 { Fields(1 << index) } else { Fields::ALL }
    }
    /// The fields for which `is_member` says so, in the order of the declaration.
    #[inline]
    pub(crate) fn of(is_member: impl IntoIterator<Item = bool>) -> Fields {
        let (mut all, mut bit) = (0, 1u64);
        for is_member in is_member {
            if is_member {
                all |= bit;
            }
            bit = bit << 1 | bit & 1 << 63;
        }
        Fields(all)
    }
    /// A hash below 256.
    #[inline]
    pub(crate) fn digest(self) -> usize {
        (self.0.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 56) as usize
    }
    /// Whether the sets have a field in common.
    #[inline]
    pub(crate) fn intersects(self, other: Fields) -> bool {
        self.0 & other.0 != 0
    }
    /// Whether the field with this index is in the set.
    pub(crate) fn contains(self, index: usize) -> bool {
        self.0 >> index.min(63) & 1 == 1
    }
    /// The fields of both sets.
    pub(crate) fn union(self, other: Fields) -> Fields {
        Fields(self.0 | other.0)
    }
}

/// What a formula depends on besides its fields, the number of processes and the parameters. Each
/// variant includes the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Scope {
    /// Nothing.
    Fields,
    /// The round, the coordinator, the kernel, and the ids of the processes that are its arguments.
    Round,
    /// The initial states.
    Everything,
}

/// What a formula reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Footprint {
    /// The fields of its first argument, and those of all other processes. Without arguments, both
    /// are the fields of any process.
    pub fields: [Fields; 2],
    /// What else.
    pub scope: Scope,
}

impl Footprint {
    /// That of a formula about which nothing is known.
    pub(crate) const EVERYTHING: Footprint =
        Footprint { fields: [Fields::ALL; 2], scope: Scope::Everything };

    /// The footprint of `body`, a formula over the processes `arguments`. An effect that is not
    /// listed here makes it `EVERYTHING`.
    pub(crate) fn of(typed: &Typed, body: &Expr, arguments: &[Variable]) -> Footprint {
        let timeless = Effects::STATE
            | Effects::QUANTIFIES
            | Effects::COUNTS
            | Effects::PARAMETERS
            | Effects::ASSIGNS
            | Effects::NUMBERING;
        let timed = Effects::ROUND | Effects::PHASE | Effects::COORDINATOR | Effects::PAST_KERNEL;
        if !(timeless | timed | Effects::INITIAL_STATE).contains(body.effects()) {
            return Footprint::EVERYTHING;
        }
        let is_argument =
            |e: &Expr| e.variable().is_some_and(|variable| arguments.contains(variable));
        let (mut mentions, mut lookups) = (0, 0);
        body.walk(&mut |e| {
            mentions += usize::from(is_argument(e));
            lookups += usize::from(looked_up(e).is_some_and(is_argument));
        });
        let scope = if body.effects().contains(Effects::INITIAL_STATE) {
            Scope::Everything
        } else if body.effects().intersects(timed) || mentions > lookups {
            Scope::Round
        } else {
            Scope::Fields
        };
        let fields = match arguments.first() {
            None => [fields_read(typed, body, &|e| looked_up(e).is_some()); 2],
            Some(first) => [true, false].map(|is_first| {
                fields_read(typed, body, &|e| {
                    looked_up(e)
                        .is_some_and(|process| (process.variable() == Some(first)) == is_first)
                })
            }),
        };
        Footprint { fields, scope }
    }

    /// That of two formulas together.
    pub(crate) fn union(self, other: Footprint) -> Footprint {
        Footprint {
            fields: [0, 1].map(|k| self.fields[k].union(other.fields[k])),
            scope: self.scope.max(other.scope),
        }
    }

    /// That of a formula over two processes which is evaluated in both orders.
    pub(crate) fn both_ways(self) -> Footprint {
        Footprint { fields: [self.fields[0].union(self.fields[1]); 2], ..self }
    }
}

/// What the functions of a round depend on besides their mailbox.
#[derive(Clone, Copy, Debug)]
pub(crate) struct RoundDependence {
    /// That of `send` and `halted`.
    pub send: Dependence,
    /// That of `update`.
    pub update: Dependence,
    /// That of `ready`.
    pub ready: Dependence,
    /// That of `update` and `ready`.
    pub both: Dependence,
    /// The fields that `update` may change.
    pub written: Fields,
}

/// What functions of a process depend on.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Dependence {
    /// The fields of the state that they read or write. All others stay as they are.
    pub fields: Fields,
    /// What they read of the context.
    pub effects: Effects,
}

impl RoundDependence {
    /// That of a round about which nothing is known.
    pub(crate) const EVERYTHING: RoundDependence = RoundDependence {
        send: Dependence::EVERYTHING,
        update: Dependence::EVERYTHING,
        ready: Dependence::EVERYTHING,
        both: Dependence::EVERYTHING,
        written: Fields::ALL,
    };

    /// That of each round of the phase.
    pub(crate) fn all(typed: &Typed) -> impl Iterator<Item = RoundDependence> {
        typed.rounds.iter().map(|round| {
            let send = Dependence::of(typed, typed.halted.iter().chain([&round.send]));
            let sends_call = Self::may_send_call(typed, &round.send).then_some(&round.send);
            let update = Dependence::of(typed, sends_call.into_iter().chain([&round.update]));
            let ready = Dependence::of(typed, &round.ready);
            let fields = update.fields.union(ready.fields);
            let both = Dependence { fields, effects: update.effects | ready.effects };
            RoundDependence { send, update, ready, both, written: written(&round.update) }
        })
    }

    /// Whether this `send` may decide that a request starts a call. The outcomes of `update` record
    /// that, and so depend on all that `send` does.
    fn may_send_call(typed: &Typed, send: &Function) -> bool {
        typed.source.linearizable().is_some() && send.effects().contains(Effects::REQUEST)
    }
}

impl Dependence {
    /// That of a function about which nothing is known.
    pub(crate) const EVERYTHING: Dependence =
        Dependence { fields: Fields::ALL, effects: Effects::ALL };

    /// That of functions whose first parameter is the state.
    fn of<'t>(typed: &Typed, functions: impl IntoIterator<Item = &'t Function>) -> Dependence {
        let mut all = Dependence { fields: Fields::NONE, effects: Effects::NONE };
        for function in functions {
            let (Ok(body), Some(state)) = (&function.body, function.params.first()) else {
                return Dependence::EVERYTHING;
            };
            if function.effects().contains(Effects::NATIVE) {
                return Dependence::EVERYTHING;
            }
            let fields = fields_read(typed, body, &|e| e.variable() == Some(state));
            all.fields = all.fields.union(fields);
            all.effects |= function.effects();
        }
        all
    }

    /// Whether the result may differ between processes with the same state and mailbox.
    pub(crate) fn reads_identity(self) -> bool {
        self.effects.intersects(Effects::OWN_ID | Effects::COORDINATOR)
    }
}

/// The fields of its first parameter that `update` assigns to. Helpers get copies, so their
/// changes return through an assignment in its body.
fn written(update: &Function) -> Fields {
    fn below(state: &Variable, place: &Expr) -> Fields {
        match &place.node {
            Node::Field(of, member) if of.variable() == Some(state) => Fields::only(member.index),
            Node::Field(of, _) => below(state, of),
            _ if place.mentions(state) => Fields::ALL,
            _ => Fields::NONE,
        }
    }

    let (Ok(body), Some(state)) = (&update.body, update.params.first()) else { return Fields::ALL };
    let mut fields =
        if body.effects().contains(Effects::NATIVE) { Fields::ALL } else { Fields::NONE };
    body.walk(&mut |e| {
        fields = fields.union(assigned(e).map_or(Fields::NONE, |p| below(state, p)))
    });
    fields
}

/// The place that the node itself changes.
pub(crate) fn assigned(e: &Expr) -> Option<&Expr> {
    match &e.node {
        Node::Set(place, _) => Some(place),
        Node::Builtin(op, args) if op.effects().contains(Effects::ASSIGNS) => args.first(),
        _ => None,
    }
}

/// The process `i` of `s[i]`.
fn looked_up(e: &Expr) -> Option<&Expr> {
    if let Node::Index(_, process) = &e.node { Some(process) } else { None }
}

/// The fields that `body` and its callees read of the expressions that satisfy `is_state`. A state
/// is followed through `let` and into helpers; any other use than the selection of a field reads
/// all of it.
pub(crate) fn fields_read(typed: &Typed, body: &Expr, is_state: &dyn Fn(&Expr) -> bool) -> Fields {
    let mut callees = vec![];
    body.walk(&mut |e| {
        callees.extend(if let Node::Call(callee, _) = e.node {
            Some(typed.function(callee))
        } else {
            None
        })
    });
    let bodies: Vec<&Expr> = typed.reachable(callees).into_iter().chain([body]).collect();
    // The ids of the variables that may hold such a state.
    let mut aliases = BTreeSet::new();
    loop {
        let is_tracked = |e: &Expr| {
            is_state(e) || e.variable().is_some_and(|variable| aliases.contains(&variable.id))
        };
        let (mut fields, mut found) = (Fields::NONE, aliases.clone());
        for body in &bodies {
            if is_tracked(body) {
                return Fields::ALL;
            }
            body.walk(&mut |e| {
                for (position, _) in
                    e.children().into_iter().enumerate().filter(|(_, child)| is_tracked(child))
                {
                    match &e.node {
                        Node::Field(_, member) => fields = fields.union(Fields::only(member.index)),
                        Node::Let(Pattern::Bind(variable), _) => found.extend([variable.id]),
                        Node::Call(callee, _) => {
                            found.extend([typed.function(*callee).params[position].id])
                        }
                        _ => fields = Fields::ALL,
                    }
                }
            });
        }
        if found == aliases {
            return fields;
        }
        aliases = found;
    }
}
