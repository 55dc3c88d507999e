//! A part of a formula as an expression of the explorer. It has no free variable: each is replaced
//! by its definition or its value.
//!
//! Example: `s[i].log[..common]` is printed as `p0.log[..p0.commit]`, and in a property of steps
//! `old[i].term` as `old[p0].term`.

use super::code::{Code, Level, listed, type_name, variant_path};
use super::scope::Scope;
use crate::expression::BEFORE_RESTART;
use heardof_core::collections::BTREE;
use heardof_core::ir::adversary::{BETWEEN, is_hidden, overwritten};
use heardof_core::ir::{Op, schedule};
use heardof_core::typed::{
    Arm, Builtin, Constructor, ConsumerOp, Expr, FunctionOp, MapOp, NewOp, Node, PanicOp, Pattern,
    SourceOp, Ty, Variable, VecOp, WordOp,
};
use heardof_core::{Datum, Pid};

/// `None` if it has statements, or a value that cannot be written.
pub(super) fn source(scope: &Scope<'_>, e: &Expr) -> Option<Code> {
    Printer { scope, temporaries: vec![] }.code(e)
}

/// Whether an expansion has introduced the variable.
pub(super) fn is_temporary(variable: &Variable) -> bool {
    variable.name.starts_with('$')
}

pub(super) fn pattern(part: &Pattern) -> String {
    match part {
        Pattern::Wild => "_".into(),
        Pattern::Bind(variable) => name(variable),
        Pattern::At(variable, inner) => format!("{} @ ({})", name(variable), pattern(inner)),
        Pattern::Nat(k) => k.to_string(),
        Pattern::Bool(truth) => truth.to_string(),
        Pattern::Tuple(parts) => format!("({})", listed(parts.iter().map(pattern))),
        Pattern::Or(parts) => Vec::from_iter(parts.iter().map(pattern)).join(" | "),
        Pattern::Construct(Constructor::None, _) => "None".into(),
        Pattern::Construct(constructor, parts) => {
            let fields = parts.iter().map(|(member, part)| (member.name.as_str(), pattern(part)));
            let mut fields = Vec::from_iter(fields);
            let is_positional = fields.iter().enumerate().all(|(k, it)| it.0 == k.to_string());
            if is_positional && !fields.is_empty() {
                return Code::constructed(&path(*constructor), &fields).text;
            }

            // The pattern need not name all fields.
            fields.push(("", "..".into()));
            let field = |(name, part): &(&str, String)| match name.is_empty() || name == part {
                true => part.clone(),
                false => format!("{name}: {part}"),
            };
            format!("{} {{ {} }}", path(*constructor), listed(fields.iter().map(field)))
        }
    }
}

fn name(variable: &Variable) -> String {
    let name = variable.name.trim_start_matches('$').replace(|c: char| !c.is_alphanumeric(), "_");
    if name.starts_with(|c: char| !c.is_numeric()) { name } else { format!("x{name}") }
}

fn path(constructor: Constructor) -> String {
    match constructor {
        Constructor::Variant { of, name, .. } => variant_path(of, name),
        other => type_name(other.name()).into(),
    }
}

struct Printer<'a> {
    scope: &'a Scope<'a>,
    /// The variables of the enclosing blocks, with their definitions.
    temporaries: Vec<(Variable, Code)>,
}

impl Printer<'_> {
    fn code(&mut self, e: &Expr) -> Option<Code> {
        Some(match &e.node {
            Node::Nat(k) => Code::atom(k.to_string()),
            Node::Bool(truth) => Code::atom(truth.to_string()),
            Node::Unit => Code::atom("()"),
            Node::Var(variable) => self.variable(variable)?,
            Node::Field(of, member) => self.field(e, of, &member.name)?,
            Node::Index(system, index) => self.code(system)?.followed_by(self.index(index)?),
            Node::Call(callee, _) if let Some(state) = self.scope.viewed(e) => {
                self.view(self.scope.typed().function(*callee).name == BETWEEN, state)?
            }
            Node::Call(callee, arguments) => {
                let function = self.scope.typed().function(*callee);
                let name = function.name.rsplit("::").next()?;
                match function.params.first() {
                    Some(first) if &*first.name == "self" => self.method(name, arguments)?,
                    None if !name.contains(char::is_lowercase) => Code::atom(&function.name),
                    _ => Code::atom(format!("{}({})", function.name, self.list(arguments)?)),
                }
            }
            Node::Builtin(op, arguments) => self.builtin(*op, arguments, &e.ty)?,
            Node::Op(op, a, b) => {
                let (_, sign) = Op::ALL.iter().find(|(known, _)| known == op)?;
                Code::binary(&self.code(a)?, (sign, Level::of(*op)), &self.code(b)?)
            }
            Node::Not(inner) => self.negated(inner)?,
            Node::Lambda(closure) => {
                let parameters = listed(closure.params.iter().map(|(it, _)| pattern(it)));
                Code::new(Level::Open, format!("|{parameters}| {}", self.code(&closure.body)?))
            }
            Node::Construct(Constructor::Struct(BTREE), fields, _) => self.code(&fields[0].1)?,
            Node::Construct(constructor, fields, base) => {
                let mut all = vec![];
                for (member, value) in fields {
                    all.push((member.name.as_str(), self.code(value)?.text));
                }
                if let Some(base) = base {
                    all.push(("", format!("..{}", self.code(base)?)));
                }
                Code::constructed(&path(*constructor), &all)
            }
            Node::Tuple(parts) => Code::atom(format!("({})", self.list(parts)?)),
            Node::If(condition, then, otherwise) => {
                let (condition, then) = (self.code(condition)?.at(Level::Or), self.code(then)?);
                let text =
                    format!("if {condition} {{ {then} }} else {{ {} }}", self.code(otherwise)?);
                Code::new(Level::Open, text)
            }
            Node::LetCond(part, of) => {
                let of = self.code(of)?.at(Level::Comparison);
                Code::new(Level::Comparison, format!("let {} = {of}", pattern(part)))
            }
            Node::Match(of, arms) => self.matching(of, arms)?,
            Node::Block(statements) => self.block(statements)?,
            Node::Let(..) | Node::Set(..) | Node::For(_) => return None,
        })
    }

    fn variable(&self, variable: &Variable) -> Option<Code> {
        if let Some((_, code)) = self.temporaries.iter().rfind(|(known, _)| known == variable) {
            return Some(code.clone());
        }
        match self.scope.binding(variable) {
            Some(binding) => binding.code.clone(),
            None => Some(Code::atom(
                self.scope.system_name(variable).map_or(name(variable), From::from),
            )),
        }
    }

    fn field(&mut self, e: &Expr, of: &Expr, name: &str) -> Option<Code> {
        let algorithm = &self.scope.typed().source;
        let is_schedule =
            schedule::is_scheduled(algorithm) && of.ty == Ty::of(&algorithm.parameters);
        if is_schedule || of.ty.as_btree().is_some() {
            return self.code(of);
        } else if is_hidden(name) {
            return None;
        }

        // A part of a written value is written itself.
        let whole = self.code(of);
        if let Some(value) = of.variable().and_then(|it| self.scope.binding(it)).map(|it| &it.value)
            && whole == self.scope.literal(value, &of.ty)
        {
            return self.scope.literal(&self.scope.value(e)?, &e.ty);
        }

        let whole = whole?;
        let processes = Pid::all(self.scope.system.now.len());
        let process = processes.map(|p| p.to_string()).find(|p| whole.text == format!("s[{p}]"));
        Some(process.map_or(whole, Code::atom).followed_by(format_args!(".{name}")))
    }

    /// `[p0]`, if the process is known.
    fn index(&mut self, process: &Expr) -> Option<String> {
        Some(match self.scope.pid(process) {
            Some(p) => format!("[{p}]"),
            None => format!("[{}]", self.code(process)?),
        })
    }

    /// A state as a property of steps sees it, if the process may have restarted.
    fn view(&mut self, is_before_restart: bool, state: &Expr) -> Option<Code> {
        let Node::Index(_, process) = &state.node else { return None };
        let has_changed = |state: &Datum| !overwritten(state).is_empty();
        let has_restarted = match self.scope.pid(process) {
            Some(p) => has_changed(&self.scope.system.now[p.index()]),
            None => self.scope.system.now.iter().any(has_changed),
        };

        match is_before_restart && has_restarted {
            true => Some(Code::atom(BEFORE_RESTART).followed_by(self.index(process)?)),
            false => self.code(state),
        }
    }

    fn negated(&mut self, inner: &Expr) -> Option<Code> {
        Some(Code::new(Level::Prefix, format!("!{}", self.code(inner)?.at(Level::Prefix))))
    }

    fn matching(&mut self, of: &Expr, arms: &[Arm]) -> Option<Code> {
        let of = self.code(of)?.at(Level::Or);
        let mut cases = vec![];
        for Arm { pat, guard, body } in arms {
            let guard = match guard {
                Some(guard) => format!(" if {}", self.code(guard)?),
                None => String::new(),
            };
            cases.push((pattern(pat) + &guard, self.code(body)?.text));
        }

        Some(match &cases[..] {
            [(case, yes), (rest, no)] if [yes, rest, no] == ["true", "_", "false"] => {
                Code::atom(format!("matches!({of}, {case})"))
            }
            _ => {
                let arms = listed(cases.iter().map(|(case, body)| format!("{case} => {body}")));
                Code::new(Level::Open, format!("match {of} {{ {arms} }}"))
            }
        })
    }

    fn block(&mut self, statements: &[Expr]) -> Option<Code> {
        let Some((last, definitions)) = statements.split_last() else {
            return Some(Code::atom("()"));
        };

        let mut lets = String::new();
        for statement in definitions {
            let Node::Let(part, value) = &statement.node else { return None };
            let code = self.code(value)?;
            match part {
                Pattern::Bind(variable) => self.temporaries.push((variable.clone(), code)),
                _ => lets += &format!("let {} = {code}; ", pattern(part)),
            }
        }

        let last = self.code(last)?;
        Some(if lets.is_empty() {
            last
        } else {
            Code::new(Level::Open, format!("{{ {lets}{last} }}"))
        })
    }

    fn builtin(&mut self, op: Builtin, arguments: &[Expr], ty: &Ty) -> Option<Code> {
        let mut bits = |sign| {
            Some(Code::binary(&self.typed(&arguments[0])?, sign, &self.code(&arguments[1])?))
        };
        Some(match (op, arguments) {
            (Builtin::Word(WordOp::And), _) => bits(("&", Level::BitAnd))?,
            (Builtin::Word(WordOp::Or), _) => bits(("|", Level::BitOr))?,
            (Builtin::Word(WordOp::Xor), _) => bits(("^", Level::BitXor))?,
            (Builtin::Word(WordOp::ShiftLeft), _) => bits(("<<", Level::Shift))?,
            (Builtin::Word(WordOp::ShiftRight), _) => bits((">>", Level::Shift))?,
            (Builtin::Word(WordOp::Not), [number]) => self.negated(number)?,
            (Builtin::Word(WordOp::Cast), [number]) => {
                Code::new(Level::Cast, format!("{} as {ty}", self.typed(number)?.at(Level::Cast)))
            }
            (Builtin::Panic(PanicOp::Unwrap), [option])
                if let Some([of, key]) = option.call_of(MapOp::Get) =>
            {
                self.code(of)?.followed_by(format_args!("[{}]", self.code(key)?))
            }
            (Builtin::Panic(PanicOp::Reached), _) => Code::atom("panic!()"),
            (Builtin::Vec(VecOp::At), [of, index]) => {
                self.code(of)?.followed_by(format_args!("[{}]", self.code(index)?))
            }
            (Builtin::Vec(VecOp::Slice), [of, from, to]) => {
                let sequence = self.code(of)?;
                let from = Some(self.code(from)?.text).filter(|from| from != "0");
                let to = Some(self.code(to)?).filter(|to| *to != sequence.followed_by(".len()"));
                let to = to.map(|to| to.text).unwrap_or_default();
                sequence.followed_by(format_args!("[{}..{to}]", from.unwrap_or_default()))
            }
            (
                Builtin::Source(op @ (SourceOp::Range | SourceOp::RangeInclusive)),
                [from, to, ..],
            ) => {
                let dots = if op == SourceOp::Range { ".." } else { "..=" };
                Code::new(Level::Open, format!("{}{dots}{}", self.code(from)?, self.code(to)?))
            }
            (Builtin::Source(_), _) => self.method("iter", arguments)?,
            (Builtin::Consumer(ConsumerOp::ToVec), _) => {
                self.method("collect::<Vec<_>>", arguments)?
            }
            (Builtin::Consumer(ConsumerOp::ToSet), _) => {
                self.method("collect::<Set<_>>", arguments)?
            }
            (Builtin::Consumer(ConsumerOp::ToMap), _) => {
                self.method("collect::<Map<_, _>>", arguments)?
            }
            (Builtin::New(NewOp::Vec), _) => Code::atom(format!("vec![{}]", self.list(arguments)?)),
            (Builtin::New(NewOp::Repeat), [item, count]) => {
                Code::atom(format!("vec![{}; {}]", self.code(item)?, self.code(count)?))
            }
            (Builtin::Function(FunctionOp::SetOf), _) => {
                Code::atom(format!("Set::of([{}])", self.list(arguments)?))
            }
            (Builtin::Function(_) | Builtin::New(_), _) => {
                Code::atom(format!("{}({})", op.name(), self.list(arguments)?))
            }
            _ => self.method(&op.name().trim_start_matches('$').replace('-', "_"), arguments)?,
        })
    }

    /// With the type behind a number, where nothing else tells it.
    fn typed(&mut self, e: &Expr) -> Option<Code> {
        let code = self.code(e)?;
        let is_bare = code.text.parse::<i128>().is_ok();
        Some(if is_bare { Code::new(code.level, format!("{code}{}", e.ty)) } else { code })
    }

    fn method(&mut self, name: &str, arguments: &[Expr]) -> Option<Code> {
        let (receiver, others) = arguments.split_first()?;
        Some(self.typed(receiver)?.followed_by(format_args!(".{name}({})", self.list(others)?)))
    }

    fn list(&mut self, parts: &[Expr]) -> Option<String> {
        parts.iter().map(|part| self.code(part)).collect::<Option<Vec<_>>>().map(listed)
    }
}
