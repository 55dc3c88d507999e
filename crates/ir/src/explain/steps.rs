//! `init`, `send`, `update` and `ready` as pseudo-code; patterns and conditions.
//!
//! Worked example: `if let Some(v) = mailbox.from(ctx.coordinator()) { p.x = v; }` becomes
//!
//! ```text
//! if ⟨v⟩ is received from Coord(φ) then
//!     x_p := v
//! ```

use super::formula::{
    Case, Level, Meaning, Names, Notation, operands, parameters, pattern, symbol,
};
use super::layout::{Doc, cat, group, infix, separated, text, words};
use super::synthesized::{Shown, asserted, is_discarded};
use super::{INDENT, WIDTH};
use crate::typed::{
    Arm, Builtin, Constructor, Effects, Expr, Function, FunctionOp, Lambda, MailboxOp, MapOp, Node,
    Pattern, SetOp,
};
use heardof_model::ir::Op;

/// Lines of text, each no wider than [`WIDTH`] where it can be broken.
#[derive(Default)]
pub(super) struct Listing {
    pub(super) out: String,
}

impl Listing {
    pub(super) fn line(&mut self, indent: usize, doc: Doc) {
        self.out.push_str(&Doc::Group(Box::new(doc)).lines(indent * INDENT, WIDTH));
        self.out.push('\n');
    }
    pub(super) fn prose(&mut self, indent: usize, prose: &str) {
        self.out.push_str(&words(prose).lines(indent * INDENT, WIDTH));
        self.out.push('\n');
    }
    pub(super) fn blank(&mut self) {
        self.out.push('\n');
    }
}

fn bracketed(message: &str) -> String {
    if message.starts_with('⟨') { message.to_string() } else { format!("⟨{message}⟩") }
}

impl<'a> Notation<'a> {
    /// When `p` matches what is printed as `of`, and what the names in it then stand for.
    pub(super) fn matching(&self, p: &Pattern, of: &str) -> (Vec<Doc>, Names) {
        let mut found = (vec![], vec![]);
        self.matches(p, of, &mut found);
        found
    }

    fn matches(&self, p: &Pattern, of: &str, found: &mut (Vec<Doc>, Names)) {
        match p {
            Pattern::Wild => {}
            Pattern::Bind(name) => found.1.push((name.clone(), Meaning::Term(of.to_string()))),
            Pattern::At(name, p) => {
                found.1.push((name.clone(), Meaning::Term(of.to_string())));
                self.matches(p, of, found);
            }
            Pattern::Nat(k) => found.0.push(text(format!("{of} = {k}"))),
            Pattern::Bool(b) => {
                found.0.push(text(if *b { of.to_string() } else { format!("¬{of}") }))
            }
            Pattern::Tuple(ps) => {
                for (k, p) in ps.iter().enumerate() {
                    self.matches(p, &self.component(of, &k.to_string()), found);
                }
            }
            Pattern::Construct(Constructor::None, _) => found.0.push(text(format!("{of} = ⊥"))),
            Pattern::Construct(Constructor::Some, fields) => {
                found.0.push(text(format!("{of} ≠ ⊥")));
                fields.iter().for_each(|(_, p)| self.matches(p, of, found));
            }
            Pattern::Construct(constructor, fields) => {
                if !matches!(constructor, Constructor::Struct(_)) {
                    found.0.push(text(format!("{of} is {}", constructor.name())));
                }
                fields.iter().for_each(|(member, p)| {
                    self.matches(p, &format!("{of}.{}", member.name), found)
                });
            }
            Pattern::Or(ps) => {
                let each: Vec<(Vec<Doc>, Names)> =
                    ps.iter().map(|p| self.matching(p, of)).collect();
                found.1.extend(each.first().map(|(_, names)| names.clone()).unwrap_or_default());
                found.0.push(infix(each.into_iter().map(|(c, _)| infix(c, "∧")).collect(), "∨"));
            }
        }
    }

    /// A condition, and the notation behind it: `let` in a condition gives names.
    pub(super) fn condition(&self, e: &Expr) -> (Doc, Self) {
        let mut parts = vec![];
        operands(e, Op::And, &mut parts);
        let level = if parts.len() > 1 { Level::And } else { Level::Any };
        let (mut inner, mut conditions) = (self.clone(), vec![]);
        for part in parts {
            match &part.node {
                Node::LetCond(p, of) => {
                    let (condition, names) = inner.let_condition(p, of);
                    conditions.extend(condition);
                    inner.scope.extend(names);
                }
                _ => conditions.push(inner.at(part, level)),
            }
        }
        (infix(conditions, "and"), inner)
    }

    /// `let p = of` as a condition. What is asked of a mailbox is said in words.
    fn let_condition(&self, p: &Pattern, of: &Expr) -> (Vec<Doc>, Names) {
        if let (
            Pattern::Construct(Constructor::Some, fields),
            Node::Builtin(Builtin::Mailbox(op), args),
        ) = (p, &of.node)
            && let ([(_, p)], [mailbox, args @ ..]) = (fields.as_slice(), args.as_slice())
            && self.is_received(mailbox)
            && let Some(found) = self.received(p, *op, args)
        {
            return found;
        }
        let (definition, value) = self.once(of, stripped(p));
        let (conditions, names) = self.kept(self.matching(p, &value));
        let conditions: Vec<Doc> = definition.into_iter().chain(conditions).collect();
        (if conditions.is_empty() { vec![text("true")] } else { conditions }, names)
    }

    /// How to refer to the value of `of`, which `p` matches. An expression that assigns is printed
    /// once, in the definition of a name.
    fn once(&self, of: &Expr, p: &Pattern) -> (Option<Doc>, String) {
        let value = self.at(of, Level::Sum).flat();
        if !of.effects().contains(Effects::ASSIGNS) {
            return (None, value);
        }
        let name = if let Pattern::Bind(variable) = p {
            variable.name.to_string()
        } else {
            self.clone().reserve("it")
        };
        (Some(text(format!("{name} = {value}"))), name)
    }

    /// A name for a field is the field's old value: where the field is assigned the name must stay.
    fn kept(&self, (mut conditions, mut names): (Vec<Doc>, Names)) -> (Vec<Doc>, Names) {
        for (variable, meaning) in &mut names {
            if let Meaning::Term(of) = meaning
                && self.assigned.contains(of)
            {
                conditions.push(text(format!("{} = {of}", variable.name)));
                *meaning = Meaning::Term(variable.name.to_string());
            }
        }
        (conditions, names)
    }

    /// "⟨v⟩ is received from q" and the like, for `Some(p) = mailbox.op(args)`.
    fn received(&self, p: &Pattern, op: MailboxOp, args: &[Expr]) -> Option<(Vec<Doc>, Names)> {
        let said = |what: String, p: &Pattern| (vec![words(&what)], Meaning::by_name(p));
        let shown = pattern(p);
        match (op, args) {
            (MailboxOp::From, [q]) => Some(said(
                format!("{} is received from {}", bracketed(&shown), self.at(q, Level::Any).flat()),
                p,
            )),
            (_, []) => Some(said(format!("{shown} is {}", self.of_mailbox(op, args)?.1.flat()), p)),
            (MailboxOp::Pick | MailboxOp::MaxByKey | MailboxOp::MinByKey, [key]) => {
                let closure = key.closure()?;
                let (shown, mut names) = self.chosen(p, closure)?;
                let (shown, key) = (
                    bracketed(&shown),
                    self.with(names.clone()).at(&closure.body, Level::Any).flat(),
                );
                let what = match op {
                    MailboxOp::Pick if closure.body.node == Node::Bool(true) => {
                        format!("{shown} is one of the messages received")
                    }
                    MailboxOp::Pick => format!("{shown} is received with {key}"),
                    MailboxOp::MaxByKey => {
                        format!("{shown} is one of those received with the largest {key}")
                    }
                    _ => format!("{shown} is one of those received with the smallest {key}"),
                };
                let (conditions, own) = said(what, p);
                names.extend(own);
                Some((conditions, names))
            }
            _ => None,
        }
    }

    /// The message that `p` takes apart and the closure `l` looks at, printed once with the names
    /// of both; and what the names of the closure stand for.
    fn chosen(&self, p: &Pattern, l: &Lambda) -> Option<(String, Names)> {
        let (theirs, _) = l.params.first()?;
        match (stripped(p), theirs) {
            (Pattern::Tuple(mine), Pattern::Tuple(theirs)) if mine.len() == theirs.len() => {
                let mut names = vec![];
                let each = mine.iter().map(stripped).zip(theirs).map(|pair| match pair {
                    (Pattern::Wild, theirs) => pattern(theirs),
                    (mine, Pattern::Bind(name)) => {
                        names.push((name.clone(), Meaning::Term(pattern(mine))));
                        pattern(mine)
                    }
                    (mine, _) => pattern(mine),
                });
                let shown = format!("⟨{}⟩", each.collect::<Vec<_>>().join(", "));
                Some((shown, names))
            }
            (Pattern::Tuple(mine), Pattern::Bind(name)) => {
                let part = |(k, p): (usize, &Pattern)| match stripped(p) {
                    Pattern::Wild => self
                        .components
                        .get(k)
                        .cloned()
                        .unwrap_or_else(|| format!("{}.{k}", name.name)),
                    p => pattern(p),
                };
                let parts: Vec<String> = mine.iter().enumerate().map(part).collect();
                Some((
                    format!("⟨{}⟩", parts.join(", ")),
                    vec![(name.clone(), Meaning::Message(parts))],
                ))
            }
            (Pattern::Bind(mine), theirs) => {
                let (_, names) = self.matching(theirs, &mine.name);
                Some((mine.name.to_string(), names))
            }
            (Pattern::Wild, theirs) => Some((pattern(theirs), vec![])),
            _ => None,
        }
    }

    /// The arms of a `match` as cases, in order.
    pub(super) fn arms<'e>(&self, of: &Expr, arms: &'e [Arm]) -> Vec<Case<'a, 'e>> {
        let (mut definition, value) = self.once(of, &Pattern::Wild);
        let case = |arm: &'e Arm| {
            let (conditions, names) = match (&of.node, &arm.pat) {
                (Node::Tuple(es), Pattern::Tuple(ps))
                    if es.len() == ps.len() && !of.effects().contains(Effects::ASSIGNS) =>
                {
                    let mut found = (vec![], vec![]);
                    es.iter().zip(ps).for_each(|(e, p)| {
                        self.matches(p, &self.at(e, Level::Sum).flat(), &mut found)
                    });
                    found
                }
                _ => self.matching(&arm.pat, &value),
            };
            let (mut conditions, names) = self.kept((conditions, names));
            conditions.splice(0..0, definition.take());
            let inner = self.with(names);
            conditions.extend(arm.guard.as_ref().map(|g| inner.at(g, Level::And)));
            (
                if conditions.is_empty() { None } else { Some(infix(conditions, "and")) },
                inner,
                &arm.body,
            )
        };
        arms.iter().map(case).collect()
    }

    /// The cases of an `if`, with those of `else if` behind it.
    pub(super) fn branches<'e>(&self, e: &'e Expr, out: &mut Vec<Case<'a, 'e>>) {
        match &e.node {
            // `if !c { return; } rest`
            Node::If(c, nothing, rest)
                if let (Node::Not(c), Node::Unit) = (&c.node, &nothing.node)
                    && out.is_empty() =>
            {
                out.extend([
                    (Some(self.at(c, Level::Any)), self.clone(), &**rest),
                    (None, self.clone(), &**nothing),
                ]);
            }
            Node::If(c, a, b) => {
                let (condition, inner) = self.condition(c);
                out.push((Some(condition), inner, a));
                self.branches(b, out);
            }
            _ => out.push((None, self.clone(), e)),
        }
    }

    /// Prints a statement of `init` or `update`.
    pub(super) fn statement(&mut self, listing: &mut Listing, indent: usize, e: &Expr) {
        match &e.node {
            Node::Unit => {}
            Node::Block(es) => {
                let scope = self.scope.len();
                self.statements(listing, indent, es, es.len());
                self.scope.truncate(scope);
            }
            Node::If(..) if asserted(e).is_some() => listing.line(indent, self.at(e, Level::Any)),
            Node::For(repeated) => {
                let (head, mut inner) = self.chain_of(&repeated.source).head(&repeated.pattern);
                listing.line(indent, text(format!("for {head} do")));
                inner.statement(listing, indent + 1, &repeated.body);
                if let Some(until) = &repeated.until {
                    listing.line(
                        indent + 1,
                        cat([text("leave the loop if "), inner.at(until, Level::Any)]),
                    );
                }
            }
            Node::If(..) => {
                let mut cases = vec![];
                self.branches(e, &mut cases);
                print_cases(listing, indent, cases, &|listing, indent, inner, body| {
                    inner.statement(listing, indent, body)
                });
            }
            Node::Match(of, arms) => {
                let cases = self.arms(of, arms);
                print_cases(listing, indent, cases, &|listing, indent, inner, body| {
                    inner.statement(listing, indent, body)
                });
            }
            Node::Let(p, value) => {
                listing.line(
                    indent,
                    cat([text(format!("let {} := ", pattern(p))), self.at(value, Level::Any)]),
                );
                self.scope.extend(Meaning::by_name(p));
            }
            Node::Construct(Constructor::Struct(_), fields, base) => {
                for (member, value) in fields {
                    listing.line(
                        indent,
                        cat([
                            text(format!("{}_p := ", symbol(&member.name))),
                            self.at(value, Level::Any),
                        ]),
                    );
                }
                if let Some(base) = base {
                    listing.line(
                        indent,
                        cat([text("the other variables as in "), self.at(base, Level::Any)]),
                    );
                }
            }
            _ => listing.line(indent, self.at(e, Level::Any)),
        }
    }

    /// Prints the first `count` statements of a block.
    fn statements(&mut self, listing: &mut Listing, indent: usize, es: &[Expr], count: usize) {
        // The caller prints the last statement if it needs its value.
        let needed = &es[count..];
        for k in 0..count {
            if is_discarded(&es[k..])
                && !matches!(&es[k].node, Node::Let(Pattern::Bind(name), _) if needed.iter().any(|e| e.mentions(name)))
            {
                continue;
            }
            match self.shown(&es[k..]) {
                Shown::Hidden => {}
                Shown::As(statement) => listing.line(indent, statement),
                Shown::AsItIs => self.statement(listing, indent, &es[k]),
            }
        }
    }

    /// Prints the body of a helper as statements that end with its result.
    pub(super) fn procedure(&mut self, listing: &mut Listing, indent: usize, e: &Expr) {
        match &e.node {
            Node::Block(es) if let Some((last, first)) = es.split_last() => {
                self.statements(listing, indent, es, first.len());
                self.procedure(listing, indent, last);
            }
            // A helper with `&mut` parameters returns its result and their new values.
            Node::Tuple(parts)
                if let [Expr { node: Node::Unit, .. }, changed @ ..] = parts.as_slice() =>
            {
                let changed = changed.iter().map(|e| self.at(e, Level::Any)).collect();
                listing.line(indent, cat([text("return "), separated(changed, ",")]));
            }
            _ => listing.line(indent, cat([text("return "), self.at(e, Level::Any)])),
        }
    }

    /// Prints the body of a helper that only changes its parameters, without their return.
    pub(super) fn changes(&mut self, listing: &mut Listing, indent: usize, e: &Expr) {
        match &e.node {
            Node::Block(es) if let Some((last, first)) = es.split_last() => {
                self.statements(listing, indent, es, first.len());
                self.changes(listing, indent, last);
            }
            Node::Tuple(parts) => self.statement(listing, indent, &parts[0]),
            _ => self.statement(listing, indent, e),
        }
    }

    /// An operation that changes a set or a map, as an assignment.
    pub(super) fn mutation(&self, op: Builtin, args: &[Expr]) -> Option<Doc> {
        let (place, args) =
            args.split_first().filter(|_| op.effects().contains(Effects::ASSIGNS))?;
        let (place, term) =
            (self.at(place, Level::Sum).flat(), |e: &Expr| self.at(e, Level::Any).flat());
        Some(text(match (op, args) {
            (Builtin::Map(MapOp::Insert), [key, value]) => {
                format!("{place}({}) := {}", term(key), term(value))
            }
            (Builtin::Set(SetOp::Insert), [element]) => {
                format!("{place} := {place} ∪ {{{}}}", term(element))
            }
            (Builtin::Set(SetOp::Remove) | Builtin::Map(MapOp::Remove), [key]) => {
                format!("{place} := {place} ∖ {{{}}}", term(key))
            }
            _ => return None,
        }))
    }

    /// Prints what is sent. Sending nothing is not printed, as in the papers.
    pub(super) fn sending(&mut self, listing: &mut Listing, indent: usize, e: &Expr) {
        match &e.node {
            Node::If(..) => {
                let mut cases = vec![];
                self.branches(e, &mut cases);
                print_cases(
                    listing,
                    indent,
                    without_silence(cases),
                    &|listing, indent, inner, body| inner.sending(listing, indent, body),
                );
            }
            Node::Match(of, arms) => {
                let cases = without_silence(self.arms(of, arms));
                print_cases(listing, indent, cases, &|listing, indent, inner, body| {
                    inner.sending(listing, indent, body)
                });
            }
            Node::Block(es) => match es.split_last() {
                Some((last, first)) => {
                    self.statements(listing, indent, es, first.len());
                    self.sending(listing, indent, last);
                }
                None => listing.line(indent, text("send nothing")),
            },
            _ => listing.line(
                indent,
                self.sent(e).unwrap_or_else(|| cat([text("send as "), self.at(e, Level::Any)])),
            ),
        }
    }

    fn sent(&self, e: &Expr) -> Option<Doc> {
        let Node::Builtin(Builtin::Function(op), args) = &e.node else { return None };
        let message = |e: &Expr| match &e.node {
            Node::Unit => text("an empty message"),
            _ => text(bracketed(&self.at(e, Level::Any).flat())),
        };
        Some(match (op, args.as_slice()) {
            (FunctionOp::Silent, _) => text("send nothing"),
            (FunctionOp::Broadcast, [m]) => {
                cat([text("send "), message(m), text(" to all processes")])
            }
            (FunctionOp::To, [q, m]) => {
                cat([text("send "), message(m), text(" to "), self.at(q, Level::Any)])
            }
            (FunctionOp::ToAll, [set, m]) => {
                cat([text("send "), message(m), text(" to every q ∈ "), self.at(set, Level::Sum)])
            }
            (FunctionOp::Each, [set, each]) => {
                let closure = each.closure()?;
                let head = format!(
                    "to every {} ∈ {} send, unless it is ⊥,",
                    parameters(closure),
                    self.at(set, Level::Sum).flat()
                );
                group(vec![text(head), Doc::Line, self.body(closure, Level::Any)])
            }
            _ => return None,
        })
    }

    /// When the round is left: "Advance at once when ..; at the deadline otherwise."
    pub(super) fn advancing(&self, f: &Function) -> Doc {
        let Ok(body) = &f.body else { return text("Advance: native code.") };
        let mut cases = vec![];
        self.branches(body, &mut cases);
        let last = cases.len() - 1;
        let mut parts = vec![text("Advance ")];
        for (k, (condition, inner, body)) in cases.into_iter().enumerate() {
            parts.push(inner.leave(body));
            match condition {
                Some(c) => parts.extend([text(" when "), c, text(";"), Doc::Line]),
                None if k > 0 => parts.push(text(" otherwise.")),
                None => parts.push(text(if k == last { "." } else { ";" })),
            }
        }
        group(parts)
    }

    fn leave(&self, e: &Expr) -> Doc {
        match &e.node {
            Node::Construct(progress, fields, _) => match (progress, fields.as_slice()) {
                (Constructor::GoAhead, _) => text("at once"),
                (Constructor::Deadline, _) => text("at the deadline"),
                (Constructor::Block, _) => text("never"),
                (Constructor::Sync, [(_, k)]) => cat([
                    text("at the deadline, with "),
                    self.at(k, Level::Sum),
                    text(" processes known to be in this round,"),
                ]),
                _ => self.at(e, Level::Any),
            },
            _ => self.at(e, Level::Any),
        }
    }
}

/// `Some(p)` where only `p` is printed.
fn stripped(p: &Pattern) -> &Pattern {
    match p {
        Pattern::Construct(Constructor::Some, fields) => {
            fields.first().map_or(p, |(_, p)| stripped(p))
        }
        _ => p,
    }
}

/// Drops the cases at the end in which nothing is sent.
fn without_silence<'n, 'e>(mut cases: Vec<Case<'n, 'e>>) -> Vec<Case<'n, 'e>> {
    while cases.len() > 1
        && cases.last().is_some_and(|(_, _, body)| body.call_of(FunctionOp::Silent).is_some())
    {
        cases.pop();
    }
    cases
}

/// `if .. then` lines with what is done below them. A last case that does nothing is not printed.
fn print_cases<'n, 'e>(
    listing: &mut Listing,
    indent: usize,
    mut cases: Vec<Case<'n, 'e>>,
    print: &dyn Fn(&mut Listing, usize, &mut Notation<'n>, &'e Expr),
) {
    if cases.last().is_some_and(|(c, _, body)| c.is_none() && body.node == Node::Unit) {
        cases.pop();
    }
    // What follows an early `return`.
    if let [(Some(exit), _, Expr { node: Node::Unit, .. }), (None, inner, rest)] =
        cases.as_mut_slice()
    {
        listing.line(indent, cat([text("unless "), exit.clone(), text(" do")]));
        return print(listing, indent + 1, inner, rest);
    }
    for (k, (condition, mut inner, body)) in cases.into_iter().enumerate() {
        match (condition, k) {
            (Some(c), 0) => listing.line(indent, cat([text("if "), c, text(" then")])),
            (Some(c), _) => listing.line(indent, cat([text("else if "), c, text(" then")])),
            (None, 0) => {
                print(listing, indent, &mut inner, body);
                continue;
            }
            (None, _) => listing.line(indent, text("else")),
        }
        let before = listing.out.len();
        print(listing, indent + 1, &mut inner, body);
        if listing.out.len() == before {
            listing.line(indent + 1, text("do nothing"));
        }
    }
}
