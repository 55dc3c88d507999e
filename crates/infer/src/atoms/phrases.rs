//! Operands that the program spells out: its guards, what it calculates, and the steps by which its
//! assignments advance a number.
//!
//! An expression counts if it reads only states, ids, constants and parameters. One that reads a
//! message does not, but its parts may.
//!
//! Example: `if p.step == 2 { p.log.push(v); p.term = seen + 1; }` gives `s[@].step == 2`,
//! `s[@].log.len() + 1` and `s[@].term + 1`.

use super::distinct;
use super::operand::{Form, Operand, Root};
use super::program::nodes;
use super::sorts::Sorts;
use super::vocabulary::{Vocabulary, last_segment};
use crate::term::{self, OTHER, OWN, S, Term, call, number, path, some, state};
use heardof_core::Sort;
use heardof_core::describe::snake_case;
use heardof_core::ir::Op;
use heardof_core::ir::adversary::is_hidden;
use heardof_core::typed::{
    Builtin, Constructor, ContextOp, Effects, Expr, Function, NewOp, Node, Parameter, Pattern,
    SystemOp, Ty, Type, Typed, VecOp,
};
use std::collections::BTreeMap;

/// The most nodes of a phrase, after its variables are replaced by their definitions.
const MAX_NODES: usize = 40;

/// The phrases of the rounds, of the specification and of their helpers.
pub(super) fn phrases(Vocabulary { typed, sorts, bodies, .. }: &Vocabulary<'_>) -> Vec<Operand> {
    let mut definitions = BTreeMap::new();
    for e in nodes(bodies) {
        if let Node::Let(Pattern::Bind(variable), value) = &e.node {
            definitions.insert(variable.id, &**value);
        }
    }

    let program = Program { typed, sorts, definitions };
    let phrases = |e| program.calculation(e).into_iter().chain(program.assignment(e));
    distinct(nodes(bodies).into_iter().flat_map(phrases))
}

/// How a function without parameters is used: a constant by its name, any other by a call.
pub(super) fn constant(function: &Function) -> Term {
    let name = &function.name;
    if last_segment(name).contains(char::is_lowercase) { call(name, &[]) } else { path(name) }
}

struct Program<'a> {
    typed: &'a Typed,
    sorts: &'a Sorts,
    /// By the id of a variable, the value that its `let` gives it.
    definitions: BTreeMap<u32, &'a Expr>,
}

impl Program<'_> {
    fn write(&self, e: &Expr) -> Option<Term> {
        Writer { program: self, processes: vec![], nodes: 0 }.write(e)
    }

    /// A comparison, an arithmetic result, or the result of a method of a number or an id.
    fn calculation(&self, e: &Expr) -> Option<Operand> {
        let is_calculated = match &e.node {
            Node::Op(op, ..) => !matches!(op, Op::And | Op::Or),
            Node::Builtin(op, _) => !matches!(op, Builtin::Context(_) | Builtin::System(_)),
            _ => false,
        };
        let sort = self.typed.sort(&e.ty).filter(|_| is_calculated)?;
        let is_global = |it: &Term| it.parts().first() == Some(&S) && !it.is(&term::Node::Index);
        let term = self.write(e).filter(|it| it.mentions(&OWN) || it.count(&is_global) > 0)?;
        let is_id =
            |it: &Term| it.is(&term::Node::Call("Pid::new".into())) || *it == S.get("coordinator");

        match sort {
            // The comparison of ids says the same, however the program names that process.
            Sort::Bool if term.parts().iter().any(is_id) && term.parts().contains(&OWN) => None,
            Sort::Bool => Some(test(term)),
            Sort::Nat | Sort::Word(_) | Sort::Pid => Some(computed(term, sort)),
            _ => None,
        }
    }

    /// That a place has the value that is assigned to it, and the place plus each constant step.
    fn assignment(&self, e: &Expr) -> Vec<Operand> {
        let Node::Set(place, value) = &e.node else { return vec![] };
        let Some(own) = self.write(place).filter(|it| it.mentions(&state(&OWN))) else {
            return vec![];
        };
        if value.call_of(VecOp::Concat).is_some() {
            return vec![computed(own.get("len").plus(&number(1)), Sort::Nat)];
        }
        let sort = self.typed.sort(&place.ty).filter(|sort| self.sorts.is_number(sort));
        let Some(sort) = sort else { return vec![] };

        let assigned = self.write(value).filter(|assigned| !assigned.mentions(&own));
        let mut found = Vec::from_iter(assigned.map(|assigned| test(own.equals(&assigned))));
        let is_operation = |it: &Term| matches!(it.node(), Some((term::Node::Op(_), _)));
        value.walk(&mut |part| {
            if let Node::Op(Op::Add | Op::Sub, _, step) = &part.node
                && let Some(step) = self.write(step)
                && !step.mentions(&OWN)
                && step.count(&is_operation) == 0
            {
                found.push(computed(own.plus(&step), sort.clone()));
            }
        });
        found
    }
}

fn test(term: Term) -> Operand {
    Operand { form: Form::Test, ..computed(term, Sort::Bool) }
}

fn computed(term: Term, sort: Sort) -> Operand {
    let name = snake_case(&words(&term).join("_"));
    let name = if name.starts_with(char::is_alphabetic) { name } else { format!("value_{name}") };
    Operand::new(term, name, sort, Root::Computed)
}

/// `term`, `plus` and `1` for `s[@].term + 1`.
pub(super) fn words(it: &Term) -> Vec<String> {
    use term::Node::{Call, Field, Method, Number, Path};
    /// In the order of [`Op::ALL`].
    const OPERATORS: &str =
        "plus minus times over mod is is_not below at_most above at_least and or";

    let (position, word) = match it.node().map(|(node, _)| node) {
        Some(Number(value)) => (0, Some(value.to_string())),
        Some(Path(path) | Call(path)) => (0, Some(last_segment(path).to_lowercase())),
        Some(Field(name) | Method(name)) => (1, (name != "parameters").then(|| name.clone())),
        Some(term::Node::Op(op)) => (1, OPERATORS.split(' ').nth(*op as usize).map(String::from)),
        _ => (0, None),
    };
    let (before, after) = it.parts().split_at(position);
    before.iter().flat_map(words).chain(word).chain(after.iter().flat_map(words)).collect()
}

/// Whom a state or an id in the program belongs to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Process {
    Own,
    Variable(u32),
}

/// Turns one expression into a term.
struct Writer<'a> {
    program: &'a Program<'a>,
    /// Those that `@` and `$` stand for.
    processes: Vec<Process>,
    nodes: usize,
}

impl Writer<'_> {
    fn write(&mut self, e: &Expr) -> Option<Term> {
        self.nodes += 1;
        if self.nodes > MAX_NODES {
            return None;
        }

        let typed = self.program.typed;
        Some(match &e.node {
            Node::Nat(value) => number(*value),
            Node::Var(_) if e.ty == Ty::of(&typed.source.state) => {
                state(&self.process(Process::Own)?)
            }
            Node::Var(variable) => match self.program.definitions.get(&variable.id) {
                Some(value) => self.write(value)?,
                None if e.ty == Ty::Pid => self.process(Process::Variable(variable.id))?,
                None => return None,
            },
            Node::Index(_, process) => state(&self.write(process)?),
            Node::Field(of, member) => {
                // The fields of collections and signatures are private.
                let sort = typed.sort(&of.ty)?;
                let is_public = sort.as_btree().is_none()
                    && sort.as_sequence().is_none()
                    && !is_hidden(&member.name)
                    && !member.name.starts_with("heardof_");
                is_public.then_some(self.write(of)?.field(&member.name))?
            }
            Node::Call(callee, arguments) if arguments.is_empty() => {
                constant(typed.function(*callee))
            }
            Node::Construct(Constructor::Some, fields, _) if self.is_copy(e) => {
                some(&self.write(&fields[0].1)?)
            }
            Node::Op(op, a, b) => self.write(a)?.op(*op, &self.write(b)?),
            Node::Builtin(op, arguments) => self.call(e, *op, arguments)?,
            _ => return None,
        })
    }

    fn process(&mut self, process: Process) -> Option<Term> {
        if !self.processes.contains(&process) {
            self.processes.push(process);
        }
        let position = self.processes.iter().position(|known| *known == process)?;
        [OWN, OTHER].get(position).cloned()
    }

    fn is_copy(&self, e: &Expr) -> bool {
        self.program.typed.sort(&e.ty).is_some_and(|sort| self.program.sorts.is_copy(&sort))
    }

    fn call(&mut self, e: &Expr, op: Builtin, arguments: &[Expr]) -> Option<Term> {
        match op {
            Builtin::Context(ContextOp::Id) => return self.process(Process::Own),
            Builtin::Context(ContextOp::IsCoordinator) => {
                return Some(self.process(Process::Own)?.equals(&S.get("coordinator")));
            }
            Builtin::New(NewOp::Pid) if let Node::Nat(index) = arguments[0].node => {
                return Some(call("Pid::new", &[&number(index)]));
            }
            Builtin::Context(_) | Builtin::System(_) => {
                let global = Builtin::find(Builtin::from(SystemOp::N).owner(), op.name())?;
                return (arguments.len() == 1).then(|| S.get(global.name()));
            }
            _ => {}
        }

        // The typed program does not show references, so only a copy is known to be no reference.
        let signature = op.signature();
        let is_method = signature.receiver.is_some() && !op.name().starts_with('$');
        let is_copied = matches!(e.ty, Ty::Bool | Ty::Nat | Ty::Word(_) | Ty::Pid);
        if !is_method || !is_copied || !self.is_copy(e) || op.effects().contains(Effects::TIE) {
            return None;
        }

        let (receiver, rest) = arguments.split_first()?;
        let receiver = self.write(receiver)?;
        let mut terms = vec![];
        for (argument, parameter) in rest.iter().zip(signature.parameters) {
            terms.push(match parameter {
                Parameter::Arg(Type::Ref(_)) => self.write(argument)?.reference(),
                Parameter::Arg(_) if self.is_copy(argument) => self.write(argument)?,
                _ => return None,
            });
        }

        // A method of a literal has no type.
        let is_typed = !matches!(receiver.node(), Some((term::Node::Number(_), _)));
        is_typed.then(|| receiver.method(op.name(), &Vec::from_iter(&terms)))
    }
}
