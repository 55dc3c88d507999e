//! Prints the source IR as Rust, for descriptions of mutants and for inferred invariants:
//! `3 * mailbox.len() > 2 * ctx.n()`.
//!
//! Written types are omitted.

use heardof_core::ir::{Expr, ExprNode, Lambda, Pat};
use heardof_core::typed::{Builtin, Owner, Parameter, Type};

/// `e` as Rust would have it, on one line, without references.
pub fn surface(e: &Expr) -> String {
    with_references(e, 0, &|_| None)
}

/// `e` as the operand of an operator of this [strength](heardof_core::ir::Op::strength), with the
/// `&`, `*` and `as_ref` that the IR erases. They follow from the signatures of the operations,
/// which `operation` supplies for each method call.
pub fn with_references(
    e: &Expr,
    strength: u8,
    operation: &dyn Fn(&Expr) -> Option<Builtin>,
) -> String {
    Printer { operation, references: vec![] }.at(e, strength)
}

/// The operator that a reserved name stands for.
pub(super) fn operator(name: &str) -> Option<&'static str> {
    const OPERATORS: [(&str, &str); 7] = [
        ("$and", "&"),
        ("$or", "|"),
        ("$xor", "^"),
        ("$shl", "<<"),
        ("$shr", ">>"),
        ("$range", ".."),
        ("$range-inclusive", "..="),
    ];
    OPERATORS.iter().find(|(reserved, _)| *reserved == name).map(|(_, sign)| *sign)
}

#[derive(Clone)]
struct Printer<'a> {
    operation: &'a dyn Fn(&Expr) -> Option<Builtin>,
    /// The variables in scope that are references.
    references: Vec<String>,
}

impl Printer<'_> {
    fn at(&self, e: &Expr, outer: u8) -> String {
        match &e.node {
            ExprNode::Nat(k) => k.to_string(),
            ExprNode::Bool(b) => b.to_string(),
            ExprNode::Unit => "()".into(),
            ExprNode::Var(name) if self.references.contains(name) => format!("*{name}"),
            ExprNode::Var(name) => name.clone(),
            ExprNode::Field(of, name) => format!("{}.{name}", self.at(of, 7)),
            ExprNode::Index(s, i) => format!("{}[{}]", self.at(s, 7), self.at(i, 0)),
            ExprNode::Call(name, _) | ExprNode::Method(name, ..)
                if let Some(text) = self.reserved(name, &e.children(), outer) =>
            {
                text
            }
            ExprNode::Call(name, args) => format!("{name}({})", self.list(args)),
            ExprNode::Method(name, of, args) => match (self.operation)(e) {
                Some(op) => self.method(op, of, args),
                None => format!("{}.{name}({})", self.at(of, 7), self.list(args)),
            },
            ExprNode::Op(op, a, b) => {
                let own = op.strength();
                // A right operand of the same strength needs brackets, a left one does not.
                let text = format!("{} {} {}", self.at(a, own), op.symbol(), self.at(b, own + 1));
                if own < outer { format!("({text})") } else { text }
            }
            ExprNode::Not(e) => format!("!{}", self.at(e, 6)),
            ExprNode::Lambda(l) => {
                let params: Vec<String> = l.params.iter().map(|(p, _)| pattern(p)).collect();
                format!("|{}| {}", params.join(", "), self.at(&l.body, 0))
            }
            ExprNode::Struct(name, fields, base) => {
                let fields = fields.iter().map(|(f, e)| format!("{f}: {}", self.at(e, 0)));
                let base = base.iter().map(|b| format!("..{}", self.at(b, 0)));
                format!("{name} {{ {} }}", fields.chain(base).collect::<Vec<_>>().join(", "))
            }
            ExprNode::Variant(name, fields) => match fields.first() {
                None => name.clone(),
                Some((first, _)) if first == "0" => {
                    format!("{name}({})", self.list(fields.iter().map(|(_, e)| e)))
                }
                Some(_) => {
                    let fields: Vec<String> =
                        fields.iter().map(|(f, e)| format!("{f}: {}", self.at(e, 0))).collect();
                    format!("{name} {{ {} }}", fields.join(", "))
                }
            },
            ExprNode::Tuple(es) => format!("({})", self.list(es)),
            ExprNode::If(c, _, b) if matches!(&b.node, ExprNode::Call(name, _) if name == "$assertion") =>
            {
                format!("assert!({});", self.at(c, 0))
            }
            ExprNode::If(c, a, b) if b.node == ExprNode::Unit => {
                format!("if {} {}", self.at(c, 0), self.body(a))
            }
            ExprNode::If(c, a, b) if matches!(b.node, ExprNode::If(..)) => {
                format!("if {} {} else {}", self.at(c, 0), self.body(a), self.at(b, 0))
            }
            ExprNode::If(c, a, b) => {
                format!("if {} {} else {}", self.at(c, 0), self.body(a), self.body(b))
            }
            ExprNode::LetCond(p, e) => format!("let {} = {}", pattern(p), self.at(e, 3)),
            ExprNode::Match(of, arms) => {
                let arm = |arm: &heardof_core::ir::Arm| {
                    let guard = arm
                        .guard
                        .as_ref()
                        .map_or(String::new(), |g| format!(" if {}", self.at(g, 0)));
                    format!("{}{guard} => {}", pattern(&arm.pat), self.at(&arm.body, 0))
                };
                format!(
                    "match {} {{ {} }}",
                    self.at(of, 0),
                    arms.iter().map(arm).collect::<Vec<_>>().join(", ")
                )
            }
            ExprNode::Block(_) => self.body(e),
            ExprNode::Ascribe(_, inner) | ExprNode::Changing(_, inner) => self.at(inner, outer),
            ExprNode::For { source, body, until } => {
                self.repetition(source, body, until.as_deref())
            }
            ExprNode::Let(p, e) => format!("let {} = {};", pattern(p), self.at(e, 0)),
            ExprNode::Set(place, e) => format!("{} = {};", self.at(place, 0), self.at(e, 0)),
        }
    }

    fn repetition(&self, source: &Expr, body: &Expr, until: Option<&Expr>) -> String {
        let ExprNode::Lambda(closure) = &body.node else {
            unreachable!("inference has found the closure of the loop")
        };
        let item = pattern(&closure.params[0].0);
        let exit = until.map_or(String::new(), |until| format!(" until {}", self.at(until, 0)));
        format!("for {item} in {} {}{exit}", self.at(source, 0), self.body(&closure.body))
    }

    /// The syntax that a call with a reserved name stands for.
    fn reserved(&self, name: &str, operands: &[&Expr], outer: u8) -> Option<String> {
        let enclosed = |text: String| if outer > 0 { format!("({text})") } else { text };
        let range = |ends: &[&Expr]| {
            format!(
                "{}..{}",
                self.at(ends[0], 1),
                ends.get(1).map_or(String::new(), |end| self.at(end, 1))
            )
        };
        Some(match (name, operands) {
            ("$range" | "$range-inclusive", [a, b]) => {
                enclosed(format!("{}{}{}", self.at(a, 1), operator(name)?, self.at(b, 1)))
            }
            (_, [a, b]) if let Some(sign) = operator(name) => {
                enclosed(format!("{} {sign} {}", self.at(a, 6), self.at(b, 6)))
            }
            ("$slice" | "$slice-from", [of, ends @ ..]) => {
                format!("{}[{}]", self.at(of, 7), range(ends))
            }
            ("$get-slice" | "$get-slice-from", [of, ends @ ..]) => {
                format!("{}.get({})", self.at(of, 7), range(ends))
            }
            ("$get-slice-inclusive", [of, start, last]) => {
                format!("{}.get({}..={})", self.at(of, 7), self.at(start, 6), self.at(last, 6))
            }
            ("$drain" | "$drain-from", [of, ends @ ..]) => {
                format!("{}.drain({})", self.at(of, 7), range(ends))
            }
            ("$cast", [of]) => enclosed(format!("{} as _", self.at(of, 6))),
            ("$vec", _) => format!("vec![{}]", self.list(operands.iter().copied())),
            ("$repeat", [element, len]) => {
                format!("vec![{}; {}]", self.at(element, 0), self.at(len, 0))
            }
            ("$default", _) => "Default::default()".into(),
            ("$panic" | "$assertion", _) => "panic!()".into(),
            _ => return None,
        })
    }

    /// A built-in method, with the references that its signature requires.
    fn method(&self, op: Builtin, receiver: &Expr, args: &[Expr]) -> String {
        let parameters = op.signature().parameters;
        // An option is borrowed, so that its closure does not move the value out of the state.
        let borrows = op.owner() == Owner::Option
            && parameters.iter().any(|parameter| matches!(parameter, Parameter::Closure(..)));
        let argument = |(k, arg): (usize, &Expr)| match (parameters.get(k), &arg.node) {
            (Some(Parameter::Arg(Type::Ref(_))), ExprNode::Var(name))
                if self.references.contains(name) =>
            {
                name.clone()
            }
            (Some(Parameter::Arg(Type::Ref(_))), _) => format!("&{}", self.at(arg, 6)),
            (Some(Parameter::Closure(types, _)), ExprNode::Lambda(closure)) => {
                self.closure(closure, types, borrows)
            }
            _ => self.at(arg, 0),
        };
        let args: Vec<String> = args.iter().enumerate().map(argument).collect();
        format!(
            "{}{}.{}({})",
            self.at(receiver, 7),
            if borrows { ".as_ref()" } else { "" },
            op.name(),
            args.join(", ")
        )
    }

    fn closure(&self, closure: &Lambda, types: &[Type], is_borrowed: bool) -> String {
        let (mut inner, mut params) = (self.clone(), vec![]);
        for ((p, written), ty) in closure.params.iter().zip(types) {
            let name = pattern(p);
            inner.references.retain(|outer| *outer != name);
            inner
                .references
                .extend((is_borrowed || matches!(ty, Type::Ref(_))).then(|| name.clone()));
            params.push(
                written.as_ref().map_or(name.clone(), |written| format!("{name}: {written}")),
            );
        }
        format!("|{}| {}", params.join(", "), inner.at(&closure.body, 0))
    }

    fn list<'e>(&self, es: impl IntoIterator<Item = &'e Expr>) -> String {
        es.into_iter().map(|e| self.at(e, 0)).collect::<Vec<_>>().join(", ")
    }

    /// `{ a; b }`
    fn body(&self, e: &Expr) -> String {
        match &e.node {
            ExprNode::Unit => "{}".into(),
            ExprNode::Block(es) => {
                format!("{{ {} }}", es.iter().map(|e| self.at(e, 0)).collect::<Vec<_>>().join(" "))
            }
            _ => format!("{{ {} }}", self.at(e, 0)),
        }
    }
}

fn pattern(p: &Pat) -> String {
    let many = |ps: &[Pat], separator| ps.iter().map(pattern).collect::<Vec<_>>().join(separator);
    match p {
        Pat::Wild => "_".into(),
        Pat::Bind(name) => name.clone(),
        Pat::At(name, p) => format!("{name} @ {}", pattern(p)),
        Pat::Nat(k) => k.to_string(),
        Pat::Bool(b) => b.to_string(),
        Pat::Tuple(ps) => format!("({})", many(ps, ", ")),
        Pat::Or(ps) => many(ps, " | "),
        Pat::Variant(name, fields) if fields.is_empty() => name.clone(),
        Pat::Variant(name, fields) if fields[0].0 == "0" => {
            format!(
                "{name}({})",
                fields.iter().map(|(_, p)| pattern(p)).collect::<Vec<_>>().join(", ")
            )
        }
        Pat::Variant(name, fields) | Pat::Struct(name, fields) => {
            let fields: Vec<String> =
                fields.iter().map(|(f, p)| format!("{f}: {}", pattern(p))).collect();
            format!("{name} {{ {} }}", fields.join(", "))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::ir::text::parse_expr;

    #[test]
    fn as_rust_would_have_it() {
        let table = [
            (
                "(op > (op * 3 (method len mailbox)) (op * 2 (method n ctx)))",
                "3 * mailbox.len() > 2 * ctx.n()",
            ),
            ("(op && (op || a b) (not (op == c d)))", "(a || b) && !(c == d)"),
            ("(op - a (op - b c))", "a - (b - c)"),
            (
                "(if (letc (pv Some ((0 v))) (method min mailbox)) (set (field p x) v) (unit))",
                "if let Some(v) = mailbox.min() { p.x = v; }",
            ),
            ("(if a b (if c d (unit)))", "if a { b } else if c { d }"),
            (
                "(match o (arm (pv Some ((0 v))) g v) (arm _ (variant None ())))",
                "match o { Some(v) if g => v, _ => None }",
            ),
            (
                "(block (let k 1) (set (field p x) (tuple k (unit))))",
                "{ let k = 1; p.x = (k, ()); }",
            ),
            (
                "(struct Self ((x input) (d (variant Some ((0 (struct Q ((a 1)) q)))))))",
                "Self { x: input, d: Some(Q { a: 1, ..q }) }",
            ),
            ("(op * (ascribe \"u8\" (op + a 1)) b)", "(a + 1) * b"),
            ("(method count (call $range 0 (op + k 1)))", "(0..k + 1).count()"),
            ("(method $slice v a (method len (method $slice-from w 1)))", "v[a..w[1..].len()]"),
            (
                "(op == (method $and (op + a 1) (method $shl 1 k)) (method $cast b))",
                "((a + 1) & (1 << k)) == (b as _)",
            ),
            (
                "(call $vec (call $default) (call $repeat 0 n))",
                "vec![Default::default(), vec![0; n]]",
            ),
            (
                "(changing v (for v (lam (x) (if x (unit) (call $assertion))) done))",
                "for x in v { assert!(x); } until done",
            ),
            ("(call to q (index s i))", "to(q, s[i])"),
        ];
        for (text, expected) in table {
            assert_eq!(surface(&parse_expr(text).unwrap()), expected);
        }
    }
}
