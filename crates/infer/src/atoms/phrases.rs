//! Operands that the program spells out: its guards, what it calculates, and the steps by which its
//! assignments advance a number.
//!
//! An expression counts if it reads only states, ids, constants and parameters. One that reads a
//! message does not, but its parts may.
//!
//! Example: `if p.step == 2 { p.log.push(v); p.term = seen + 1; }` gives `s[@].step == 2`,
//! `s[@].log.len() + 1` and `s[@].term + 1`.

use super::operand::{Operand, Root};
use super::sorts::Sorts;
use crate::rust;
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
/// The strength of an expression that needs no parentheses.
const TIGHT: u8 = u8::MAX;

/// The phrases of the rounds, of the specification and of their helpers.
pub(super) fn phrases(typed: &Typed, sorts: &Sorts) -> Vec<Operand> {
    let bodies = typed.reachable(typed.all_functions());
    let mut definitions = BTreeMap::new();
    for body in &bodies {
        body.walk(&mut |e| {
            if let Node::Let(Pattern::Bind(variable), value) = &e.node {
                definitions.insert(variable.id, &**value);
            }
        });
    }

    let program = Program { typed, sorts, definitions };
    let mut found: Vec<Operand> = vec![];
    for body in bodies {
        body.walk(&mut |e| {
            for new in program.calculation(e).into_iter().chain(program.assignment(e)) {
                if found.iter().all(|known| known.text != new.text) {
                    found.push(new);
                }
            }
        });
    }
    found
}

/// How a function without parameters is used: a constant by its name, any other by a call.
pub(super) fn constant(function: &Function) -> String {
    let name = &function.name;
    if last_segment(name).contains(char::is_lowercase) { format!("{name}()") } else { name.clone() }
}

pub(super) fn last_segment(path: &str) -> &str {
    path.rsplit("::").next().unwrap_or(path)
}

struct Program<'a> {
    typed: &'a Typed,
    sorts: &'a Sorts,
    /// By the id of a variable, the value that its `let` gives it.
    definitions: BTreeMap<u32, &'a Expr>,
}

impl Program<'_> {
    fn write(&self, e: &Expr) -> Option<String> {
        let mut writer = Writer { program: self, processes: vec![], nodes: 0 };
        Some(writer.write(e)?.0)
    }

    fn number_sort(&self, e: &Expr) -> Option<Sort> {
        self.typed.sort(&e.ty).filter(|sort| self.sorts.is_number(sort))
    }

    /// A comparison, an arithmetic result, or the result of a method of a number or an id.
    fn calculation(&self, e: &Expr) -> Option<Operand> {
        let is_calculated = match &e.node {
            Node::Op(op, ..) => !matches!(op, Op::And | Op::Or),
            Node::Builtin(op, _) => !matches!(op, Builtin::Context(_) | Builtin::System(_)),
            _ => false,
        };
        let sort = self.typed.sort(&e.ty).filter(|_| is_calculated)?;
        let text = self.write(e).filter(|text| text.contains('@') || text.contains("s."))?;

        match sort {
            Sort::Bool => Some(test(text)),
            Sort::Nat | Sort::Word(_) | Sort::Pid => Some(computed(text, sort)),
            _ => None,
        }
    }

    /// That a place has the value that is assigned to it, and the place plus each constant step.
    fn assignment(&self, e: &Expr) -> Vec<Operand> {
        let Node::Set(place, value) = &e.node else { return vec![] };
        let Some(text) = self.write(place).filter(|text| text.starts_with("s[@].")) else {
            return vec![];
        };
        if value.call_of(VecOp::Concat).is_some() {
            return vec![computed(format!("{text}.len() + 1"), Sort::Nat)];
        }
        let Some(sort) = self.number_sort(place) else { return vec![] };

        let mut found = vec![];
        if let Some(assigned) = self.write(value).filter(|assigned| !assigned.contains(&text)) {
            found.push(test(format!("{text} == {assigned}")));
        }
        value.walk(&mut |part| {
            if let Node::Op(Op::Add | Op::Sub, _, step) = &part.node
                && let Some(step) = self.write(step).filter(|step| !step.contains(['@', '$', ' ']))
            {
                found.push(computed(format!("{text} + {step}"), sort.clone()));
            }
        });
        found
    }
}

fn test(text: String) -> Operand {
    Operand::test(&text, name(&text), Root::Computed)
}

fn computed(text: String, sort: Sort) -> Operand {
    Operand::new(&text, name(&text), sort, Root::Computed)
}

/// `term_plus_1` for `s[@].term + 1`.
fn name(text: &str) -> String {
    let word = |token: &str| match token {
        "+" => "plus",
        "-" => "minus",
        "*" => "times",
        "/" => "over",
        "%" => "mod",
        "==" => "is",
        "!=" => "is_not",
        "<" => "below",
        "<=" => "at_most",
        ">" => "above",
        ">=" => "at_least",
        _ => "",
    };
    let tokens = text.split(|c: char| c.is_whitespace() || "()[].,&@$#:".contains(c));
    let words = tokens.filter(|token| !matches!(*token, "" | "s" | "r" | "parameters"));
    let words = words.map(|token| match word(token) {
        "" => token.trim_start_matches('!').to_lowercase(),
        word => word.into(),
    });

    let name = snake_case(&words.collect::<Vec<_>>().join("_"));
    if name.starts_with(char::is_alphabetic) { name } else { format!("value_{name}") }
}

/// Whom a state or an id in the program belongs to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Process {
    Own,
    Variable(u32),
}

/// Writes one expression as Rust.
struct Writer<'a> {
    program: &'a Program<'a>,
    /// Those that `@` and `$` stand for.
    processes: Vec<Process>,
    nodes: usize,
}

impl Writer<'_> {
    /// The text, and the strength of its outermost operator.
    fn write(&mut self, e: &Expr) -> Option<(String, u8)> {
        self.nodes += 1;
        if self.nodes > MAX_NODES {
            return None;
        }

        let typed = self.program.typed;
        let text = match &e.node {
            Node::Nat(number) => number.to_string(),
            Node::Var(_) if e.ty == Ty::of(&typed.source.state) => {
                format!("s[{}]", self.process(Process::Own)?)
            }
            Node::Var(variable) => match self.program.definitions.get(&variable.id) {
                Some(value) => return self.write(value),
                None if e.ty == Ty::Pid => self.process(Process::Variable(variable.id))?.into(),
                None => return None,
            },
            Node::Index(_, process) => format!("s[{}]", self.write(process)?.0),
            Node::Field(of, member) => {
                // The fields of collections and signatures are private.
                let sort = typed.sort(&of.ty)?;
                let is_public = sort.as_btree().is_none()
                    && sort.as_sequence().is_none()
                    && !is_hidden(&member.name);
                let name = rust::member(&member.name);
                let of = self.within(of, TIGHT)?;
                (is_public && !name.starts_with("heardof_")).then(|| format!("{of}.{name}"))?
            }
            Node::Call(callee, arguments) if arguments.is_empty() => {
                constant(typed.function(*callee))
            }
            Node::Construct(Constructor::Some, fields, _) if self.is_copy(e) => {
                format!("Some({})", self.write(&fields[0].1)?.0)
            }
            Node::Op(op, a, b) => {
                let strength = op.strength();
                let a = self.within(a, strength + u8::from(a.ty == Ty::Bool))?;
                let b = self.within(b, strength + 1)?;
                return Some((format!("{a} {} {b}", op.symbol()), strength));
            }
            Node::Builtin(op, arguments) => self.call(e, *op, arguments)?,
            _ => return None,
        };
        Some((text, TIGHT))
    }

    /// The text as an operand of an operator of this strength.
    fn within(&mut self, e: &Expr, strength: u8) -> Option<String> {
        let (text, own) = self.write(e)?;
        Some(if own < strength { format!("({text})") } else { text })
    }

    fn process(&mut self, process: Process) -> Option<&'static str> {
        if !self.processes.contains(&process) {
            self.processes.push(process);
        }
        let position = self.processes.iter().position(|known| *known == process)?;
        ["@", "$"].get(position).copied()
    }

    fn is_copy(&self, e: &Expr) -> bool {
        self.program.typed.sort(&e.ty).is_some_and(|sort| self.program.sorts.is_copy(&sort))
    }

    fn call(&mut self, e: &Expr, op: Builtin, arguments: &[Expr]) -> Option<String> {
        match op {
            Builtin::Context(ContextOp::Id) => return Some(self.process(Process::Own)?.into()),
            Builtin::New(NewOp::Pid) if let Node::Nat(index) = arguments[0].node => {
                return Some(format!("Pid::new({index})"));
            }
            Builtin::Context(_) | Builtin::System(_) => {
                let global = Builtin::find(Builtin::from(SystemOp::N).owner(), op.name())?;
                return (arguments.len() == 1).then(|| format!("s.{}()", global.name()));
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
        let receiver = self.within(receiver, TIGHT)?;
        let mut texts = vec![];
        for (argument, parameter) in rest.iter().zip(signature.parameters) {
            texts.push(match parameter {
                Parameter::Arg(Type::Ref(_)) => format!("&{}", self.within(argument, TIGHT)?),
                Parameter::Arg(_) if self.is_copy(argument) => self.write(argument)?.0,
                _ => return None,
            });
        }

        // A method of a literal has no type.
        let is_typed = !receiver.starts_with(|c: char| c.is_ascii_digit());
        is_typed.then(|| format!("{receiver}.{}({})", op.name(), texts.join(", ")))
    }
}
