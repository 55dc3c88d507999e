//! A digest of what an algorithm computes. For example, renaming a local variable changes the
//! fingerprint, but not this digest.
//!
//! It covers the types of state and messages, and the typed functions that a process executes.
//! Variables and helpers are numbered in the order of their first use. A `ready` counts only if it
//! can block: any other one just selects among the heard-of sets that the model allows.
//!
//! The typed program is not frozen, so the digest may differ between releases. A data directory
//! [renews](crate::disk) it at every start.

use heardof_core::ir::typed::{
    Constructor, Effects, Expr, Function, Node, Pattern, Typed, Variable,
};
use heardof_core::value::digest_bytes;
use std::collections::BTreeMap;
use std::fmt::Debug;

/// Equal for two texts only if either can continue a run of the other.
pub fn behaviour(typed: &Typed) -> u64 {
    let mut digest = Digest { typed, hash: 0, variables: BTreeMap::new(), helpers: vec![] };
    let source = &typed.source;
    digest.add(&(&source.state, &source.fields, &source.parameters));
    digest.add(&(&source.request, &source.input, typed.rounds.len()));
    source.local_types().for_each(|sort| digest.add(sort));

    let mut roots = vec![Some(&typed.init)];
    roots.extend([&typed.halted, &typed.coordinator, &typed.faults].map(Option::as_ref));
    for round in &typed.rounds {
        let may_block =
            |ready: &&Function| is_native(ready) || typed.constructs([*ready], Constructor::Block);
        digest.add(&round.message);
        roots.extend([Some(&round.send), Some(&round.update)]);
        roots.push(round.ready.as_ref().filter(may_block));
    }

    // Code without a translation may call any helper, by its name.
    if roots.iter().flatten().copied().any(is_native) {
        digest.helpers.extend(0..source.functions.len());
        source.functions.iter().for_each(|helper| digest.add(&helper.name));
    }

    for root in roots {
        digest.add(&root.is_some());
        root.inspect(|root| digest.function(root));
    }
    let mut done = 0;
    while let Some(index) = digest.helpers.get(done) {
        digest.function(&typed.helpers[*index]);
        done += 1;
    }
    digest.hash
}

fn is_native(function: &Function) -> bool {
    function.effects().contains(Effects::NATIVE)
}

struct Digest<'a> {
    typed: &'a Typed,
    hash: u64,
    /// The number of each variable of the current function.
    variables: BTreeMap<u32, usize>,
    /// The indices of the helpers that were called so far.
    helpers: Vec<usize>,
}

impl Digest<'_> {
    fn add(&mut self, part: &dyn Debug) {
        self.hash = digest_bytes(format!("{:016x} {part:?}", self.hash).as_bytes());
    }

    fn function(&mut self, function: &Function) {
        self.variables.clear();
        self.add(&("fn", function.params.len()));
        function.params.iter().for_each(|parameter| self.variable(parameter));
        match &function.body {
            Ok(body) => body.walk(&mut |e| self.node(e)),
            Err(reason) => self.add(&("native", reason)),
        }
    }

    fn variable(&mut self, variable: &Variable) {
        let next = self.variables.len();
        let number = *self.variables.entry(variable.id).or_insert(next);
        self.add(&("variable", number));
    }

    /// Adds all of `e` but its children. Their number makes the order of the walk unambiguous.
    fn node(&mut self, e: &Expr) {
        self.add(&(std::mem::discriminant(&e.node), e.children().len(), self.typed.sort(&e.ty)));
        match &e.node {
            Node::Nat(number) => self.add(number),
            Node::Bool(value) => self.add(value),
            Node::Var(variable) => self.variable(variable),
            Node::Field(_, member) => self.add(member),
            Node::Builtin(op, _) => self.add(op),
            Node::Op(op, ..) => self.add(op),
            Node::Call(callee, _) => {
                if !self.helpers.contains(&callee.index) {
                    self.helpers.push(callee.index);
                }
                self.add(&self.helpers.iter().position(|index| *index == callee.index));
            }
            Node::Lambda(closure) => {
                closure.params.iter().for_each(|(pattern, _)| self.pattern(pattern));
            }
            Node::Construct(constructor, fields, _) => {
                self.add(constructor);
                fields.iter().for_each(|(member, _)| self.add(member));
            }
            Node::Let(pattern, _) | Node::LetCond(pattern, _) => self.pattern(pattern),
            Node::For(repeated) => self.pattern(&repeated.pattern),
            Node::Match(_, arms) => {
                for arm in arms {
                    self.pattern(&arm.pat);
                    self.add(&arm.guard.is_some());
                }
            }
            Node::Unit
            | Node::Index(..)
            | Node::Not(_)
            | Node::Tuple(_)
            | Node::If(..)
            | Node::Block(_)
            | Node::Set(..) => {}
        }
    }

    fn pattern(&mut self, pattern: &Pattern) {
        self.add(&("pattern", std::mem::discriminant(pattern)));
        match pattern {
            Pattern::Wild | Pattern::Nat(_) | Pattern::Bool(_) => self.add(pattern),
            Pattern::Bind(variable) => self.variable(variable),
            Pattern::At(variable, inner) => {
                self.variable(variable);
                self.pattern(inner);
            }
            Pattern::Tuple(parts) | Pattern::Or(parts) => {
                self.add(&parts.len());
                parts.iter().for_each(|part| self.pattern(part));
            }
            Pattern::Construct(constructor, fields) => {
                self.add(&(constructor, fields.len()));
                for (member, part) in fields {
                    self.add(member);
                    self.pattern(part);
                }
            }
        }
    }
}
