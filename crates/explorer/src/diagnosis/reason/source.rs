//! A part of a formula in Rust's notation, with processes in the place of their variables.
//!
//! Example: `s[i].log[..common]` is printed as `p0.log[..common]`, and in a property of steps
//! `old[i].term` as `old[p0].term`.

use super::scope::Scope;
use heardof_core::collections::BTREE;
use heardof_core::ir::Op;
use heardof_core::ir::adversary::{before_restart, overwritten};
use heardof_core::typed::{
    Builtin, Constructor, ConsumerOp, Expr, MapOp, NewOp, Node, PanicOp, Pattern, SourceOp,
    SystemOp, Variable, VecOp, WordOp,
};

/// Stands for statements and branches.
pub(super) const ELIDED: &str = "…";

pub(super) fn source(scope: &Scope<'_>, e: &Expr) -> String {
    Printer { scope, temporaries: vec![] }.text(e)
}

/// The same in parentheses, unless it can be a receiver.
pub(super) fn atom(scope: &Scope<'_>, e: &Expr) -> String {
    Printer { scope, temporaries: vec![] }.atom(e)
}

/// Whether an expansion has introduced the variable.
pub(super) fn is_temporary(variable: &Variable) -> bool {
    variable.name.starts_with('$')
}

pub(super) fn pattern(part: &Pattern) -> String {
    let list = |parts: Vec<&Pattern>, separator| {
        Vec::from_iter(parts.into_iter().map(pattern)).join(separator)
    };
    match part {
        Pattern::Wild => "_".into(),
        Pattern::Bind(variable) | Pattern::At(variable, _) => name(variable),
        Pattern::Nat(k) => k.to_string(),
        Pattern::Bool(truth) => truth.to_string(),
        Pattern::Tuple(parts) => format!("({})", list(parts.iter().collect(), ", ")),
        Pattern::Or(parts) => list(parts.iter().collect(), " | "),
        Pattern::Construct(constructor, parts) if parts.is_empty() => constructor.name().into(),
        Pattern::Construct(constructor, parts) => {
            let parts = parts.iter().map(|(_, part)| part).collect();
            format!("{}({})", constructor.name(), list(parts, ", "))
        }
    }
}

fn name(variable: &Variable) -> String {
    variable.name.trim_start_matches('$').into()
}

pub(super) fn operator(op: Op) -> &'static str {
    Op::ALL.iter().find(|(known, _)| *known == op).map_or(ELIDED, |(_, text)| text)
}

fn precedence(op: Op) -> u8 {
    match op {
        Op::Or => 0,
        Op::And => 1,
        Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge => 2,
        Op::Add | Op::Sub => 3,
        Op::Mul | Op::Div | Op::Rem => 4,
    }
}

struct Printer<'a> {
    scope: &'a Scope<'a>,
    /// The variables of the enclosing blocks, with their definitions.
    temporaries: Vec<(Variable, String)>,
}

impl Printer<'_> {
    fn text(&mut self, e: &Expr) -> String {
        match &e.node {
            Node::Nat(k) => k.to_string(),
            Node::Bool(truth) => truth.to_string(),
            Node::Unit => "()".into(),
            Node::Var(variable) => self.variable(variable),
            Node::Field(of, _) if of.ty.as_btree().is_some() => self.text(of),
            Node::Field(of, member) => match member.name.strip_prefix("$was_") {
                Some(field) => format!("{}.{field}_before_restart", self.atom(of)),
                None => format!("{}.{}", self.atom(of), member.name),
            },
            Node::Index(system, index) => match self.scope.pid(index) {
                Some(p) if self.scope.is_of_step() => format!("{}[{p}]", self.atom(system)),
                Some(p) => p.to_string(),
                None => format!("{}[{}]", self.atom(system), self.text(index)),
            },
            Node::Call(..) if let Some(state) = self.scope.viewed(e) => self.view(e, state),
            Node::Call(callee, arguments) => {
                let function = self.scope.typed().function(*callee);
                let name = function.name.rsplit("::").next().unwrap_or(ELIDED);
                match function.params.first() {
                    None if !name.contains(char::is_lowercase) => name.into(),
                    Some(first) if &*first.name == "self" => self.method(name, arguments),
                    _ => format!("{name}({})", self.list(arguments)),
                }
            }
            Node::Builtin(op, arguments) => self.builtin(*op, arguments),
            Node::Op(op, a, b) => {
                let left = self.operand(a, precedence(*op));
                format!("{left} {} {}", operator(*op), self.operand(b, precedence(*op) + 1))
            }
            Node::Not(inner) => format!("!{}", self.atom(inner)),
            Node::Lambda(closure) => {
                let parameters = Vec::from_iter(closure.params.iter().map(|(it, _)| pattern(it)));
                format!("|{}| {}", parameters.join(", "), self.text(&closure.body))
            }
            Node::Construct(Constructor::Struct(BTREE), fields, _) => self.text(&fields[0].1),
            Node::Construct(constructor, fields, None) if fields.is_empty() => {
                constructor.name().into()
            }
            Node::Construct(constructor, fields, None) => {
                let values = Vec::from_iter(fields.iter().map(|(_, value)| self.text(value)));
                format!("{}({})", constructor.name(), values.join(", "))
            }
            Node::Tuple(parts) => format!("({})", self.list(parts)),
            Node::LetCond(part, of) => format!("let {} = {}", pattern(part), self.text(of)),
            Node::Block(statements) => self.block(statements),
            _ => ELIDED.into(),
        }
    }

    fn variable(&self, variable: &Variable) -> String {
        let own = self.temporaries.iter().rfind(|(known, _)| known == variable).map(|(_, it)| it);
        let alias = own.or_else(|| self.scope.binding(variable)?.alias.as_ref());
        alias.cloned().unwrap_or_else(|| name(variable))
    }

    /// A state as a property of steps sees it, if the process may have restarted.
    fn view(&mut self, view: &Expr, state: &Expr) -> String {
        let is_earlier =
            self.scope.value(state).zip(self.scope.value(view)).is_some_and(|(now, seen)| {
                let fields = overwritten(&now);
                let earlier = before_restart(&now);
                fields.first().is_some_and(|(field, _)| seen.field(field) == earlier.field(field))
            });
        let text = self.text(state);
        if is_earlier { format!("before_restart({text})") } else { text }
    }

    fn block(&mut self, statements: &[Expr]) -> String {
        let Some((last, definitions)) = statements.split_last() else { return "()".into() };
        for statement in definitions {
            let Node::Let(Pattern::Bind(variable), value) = &statement.node else {
                return ELIDED.into();
            };
            let text = self.atom(value);
            self.temporaries.push((variable.clone(), text));
        }
        self.text(last)
    }

    fn builtin(&mut self, op: Builtin, arguments: &[Expr]) -> String {
        match (op, arguments) {
            (Builtin::Panic(PanicOp::Unwrap), [option])
                if let Some([map, key]) = option.call_of(MapOp::Get) =>
            {
                format!("{}[{}]", self.atom(map), self.text(key))
            }
            (Builtin::Panic(PanicOp::Unwrap), _) => self.method("unwrap", arguments),
            (Builtin::Vec(VecOp::At), [of, index]) => {
                format!("{}[{}]", self.atom(of), self.text(index))
            }
            (Builtin::Vec(VecOp::Slice), [of, from, to]) => {
                let sequence = self.atom(of);
                let from = if from.node == Node::Nat(0) { String::new() } else { self.text(from) };
                let to = Some(self.text(to)).filter(|to| *to != format!("{sequence}.len()"));
                format!("{sequence}[{from}..{}]", to.unwrap_or_default())
            }
            (Builtin::Source(op @ (SourceOp::Range | SourceOp::RangeInclusive)), [from, to]) => {
                let dots = if op == SourceOp::Range { ".." } else { "..=" };
                format!("({}{dots}{})", self.text(from), self.text(to))
            }
            (Builtin::Source(_), _) => self.method("iter", arguments),
            (Builtin::Consumer(ConsumerOp::ToVec | ConsumerOp::ToSet | ConsumerOp::ToMap), _) => {
                self.method("collect", arguments)
            }
            (Builtin::System(SystemOp::Initially), [_, process]) => {
                format!("initially({})", self.text(process))
            }
            (Builtin::Word(WordOp::Cast), [number]) => self.atom(number),
            (Builtin::New(NewOp::Vec), _) => format!("[{}]", self.list(arguments)),
            (Builtin::Function(_) | Builtin::New(_) | Builtin::Panic(_), _) => {
                format!("{}({})", op.name().trim_start_matches('$'), self.list(arguments))
            }
            _ => self.method(&op.name().trim_start_matches('$').replace('-', "_"), arguments),
        }
    }

    fn method(&mut self, name: &str, arguments: &[Expr]) -> String {
        let Some((receiver, others)) = arguments.split_first() else { return ELIDED.into() };
        format!("{}.{name}({})", self.atom(receiver), self.list(others))
    }

    fn list(&mut self, parts: &[Expr]) -> String {
        Vec::from_iter(parts.iter().map(|part| self.text(part))).join(", ")
    }

    fn atom(&mut self, e: &Expr) -> String {
        self.operand(e, u8::MAX)
    }

    /// In parentheses, if its operator has less than this precedence.
    fn operand(&mut self, e: &Expr, least: u8) -> String {
        let mut result = e;
        while let Node::Block(statements) = &result.node
            && let Some(last) = statements.last()
        {
            result = last;
        }

        let text = self.text(e);
        match result.node {
            Node::Op(op, ..) if precedence(op) < least => format!("({text})"),
            _ => text,
        }
    }
}
