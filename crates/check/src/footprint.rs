//! What the value of a formula depends on: which fields of the local states, and what else of the
//! system.
//!
//! The checker caches a verdict under these alone, so states that differ only in other fields share
//! it.
//!
//! Example: `s.forall_pairs(|i, j| s[i].commit <= s[j].log.len())` reads `commit` of the first
//! process and `log` of the second. It is evaluated once for each commit index and log, whatever
//! the round and the other fields are.

use heardof_core::typed::{Effects, Expr, Node, Pattern, Typed, Variable};
use std::collections::BTreeSet;

/// A set of fields of the state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Fields(u64);

impl Fields {
    const NONE: Fields = Fields(0);
    /// The whole state.
    pub const ALL: Fields = Fields(u64::MAX);

    /// The field with this index in the declaration; the whole state if the index does not fit.
    fn only(index: usize) -> Fields {
        if index < 63 { Fields(1 << index) } else { Fields::ALL }
    }
    /// Whether the field with this index is in the set.
    pub fn contains(self, index: usize) -> bool {
        self.0 >> index.min(63) & 1 == 1
    }
    /// The fields of both sets.
    pub fn union(self, other: Fields) -> Fields {
        Fields(self.0 | other.0)
    }
}

/// What a formula depends on besides its fields, the number of processes and the parameters. Each
/// variant includes the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Scope {
    /// Nothing.
    Fields,
    /// The round, the coordinator, the kernel, and the ids of the processes that are its arguments.
    Round,
    /// The initial states and all fields.
    Everything,
}

/// What a formula reads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Footprint {
    /// The fields of its first argument, and those of all other processes. Without arguments, both
    /// are the fields of any process.
    pub fields: [Fields; 2],
    /// What else.
    pub scope: Scope,
}

impl Footprint {
    /// That of a formula about which nothing is known.
    pub const EVERYTHING: Footprint =
        Footprint { fields: [Fields::ALL; 2], scope: Scope::Everything };

    /// The footprint of `body`, a formula over the processes `arguments`. An effect that is not
    /// listed here makes it `EVERYTHING`.
    pub fn of(typed: &Typed, body: &Expr, arguments: &[Variable]) -> Footprint {
        let timeless = Effects::STATE
            | Effects::QUANTIFIES
            | Effects::COUNTS
            | Effects::PARAMETERS
            | Effects::ASSIGNS
            | Effects::NUMBERING;
        let timed = Effects::ROUND | Effects::PHASE | Effects::COORDINATOR | Effects::PAST_KERNEL;
        if !(timeless | timed).contains(body.effects()) {
            return Footprint::EVERYTHING;
        }
        let is_argument =
            |e: &Expr| e.variable().is_some_and(|variable| arguments.contains(variable));
        let (mut mentions, mut lookups) = (0, 0);
        body.walk(&mut |e| {
            mentions += usize::from(is_argument(e));
            lookups += usize::from(looked_up(e).is_some_and(is_argument));
        });
        let scope = if body.effects().intersects(timed) || mentions > lookups {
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
    pub fn union(self, other: Footprint) -> Footprint {
        Footprint {
            fields: [0, 1].map(|k| self.fields[k].union(other.fields[k])),
            scope: self.scope.max(other.scope),
        }
    }

    /// That of a formula over two processes which is evaluated in both orders.
    pub fn both_ways(self) -> Footprint {
        Footprint { fields: [self.fields[0].union(self.fields[1]); 2], ..self }
    }
}

/// The process `i` of `s[i]`.
fn looked_up(e: &Expr) -> Option<&Expr> {
    if let Node::Index(_, process) = &e.node { Some(process) } else { None }
}

/// The fields that `body` and its callees read of the expressions that satisfy `is_state`. A state
/// is followed through `let` and into helpers; any other use than the selection of a field reads
/// all of it.
fn fields_read(typed: &Typed, body: &Expr, is_state: &dyn Fn(&Expr) -> bool) -> Fields {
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
