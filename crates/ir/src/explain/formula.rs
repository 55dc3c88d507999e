//! Expressions as formulas.
//!
//! A [`Notation`] knows what the variables in scope stand for, so that `s[i].x` becomes `x_i` and
//! `mailbox.len()` becomes `|mb_p|`. Every expression is printed for a *level*: a formula that
//! binds weaker than its surroundings gets brackets.
//!
//! Worked example: `3 * mailbox.len() > 2 * ctx.n()` is a comparison; [`Notation::relation`] moves
//! the factor 3 to the other side, and the result is `|mb_p| > 2n/3`.

use super::layout::{Doc, cat, enclosed, group, infix, separated, text};
use super::synthesized::{Shown, asserted, written};
use crate::typed::{
    Builtin, Constructor, Effects, Expr, Function, Lambda, Member, Node, Pattern, Typed, Variable,
};
use crate::typed::{
    ContextOp, HeardOfOp, MailboxOp, MapOp, OptionOp, PhaseOp, SetOp, SystemOp, ValueOp, VecOp,
    WordOp,
};
use heardof_model::collections::BTREE;
use heardof_model::ir::Op;

/// How strongly a formula binds, weakest first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Level {
    /// Anything: quantifiers and implications too.
    Any,
    Or,
    And,
    /// A comparison or membership.
    Relation,
    Sum,
    Product,
    /// A name, a number, something in brackets.
    Atom,
}

/// What a variable of the text stands for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Meaning {
    /// The state of a process: the mark behind the field's name (`⁰`, `′`) and the index.
    State(&'static str, String),
    /// The mailbox that the process received.
    Mailbox,
    /// A system or heard-of sets, with the mark of their round.
    Round(&'static str),
    Parameters,
    /// A message whose components are printed so.
    Message(Vec<String>),
    /// Something printed as it is.
    Term(String),
    /// A temporary of an expansion: its value, which gets brackets where it needs them.
    Value(Level, String),
}

impl Meaning {
    /// The variables of a pattern, each printed by its name.
    pub(super) fn by_name(p: &Pattern) -> Names {
        p.variables()
            .into_iter()
            .map(|variable| (variable.clone(), Meaning::Term(written(variable))))
            .collect()
    }
}

/// Variables and what they stand for.
pub(super) type Names = Vec<(Variable, Meaning)>;

/// The notation inside one function.
#[derive(Clone, Debug)]
pub(super) struct Notation<'a> {
    pub(super) typed: &'a Typed,
    /// The names of the components of a message of this round, if it is a tuple of fields.
    pub(super) components: Vec<String>,
    /// The fields that the function assigns, as printed.
    pub(super) assigned: Vec<String>,
    pub(super) scope: Names,
}

/// A formula and how strongly it binds.
pub(super) type Formula = (Level, Doc);

pub(super) fn atom(s: impl Into<String>) -> Formula {
    (Level::Atom, text(s))
}

/// `name(a, b)`
pub(super) fn applied(name: &str, args: Vec<Doc>) -> Formula {
    (Level::Atom, group(vec![text(format!("{name}(")), separated(args, ","), text(")")]))
}

/// `a = b` with its operator; the negated operator is printed for `!(a = b)`.
type Relation = (Doc, &'static str, Doc);

fn negated(operator: &str) -> Option<&'static str> {
    const PAIRS: [(&str, &str); 6] =
        [("=", "≠"), ("<", "≥"), (">", "≤"), ("∈", "∉"), ("⊆", "⊈"), ("≼", "⋠")];
    PAIRS
        .iter()
        .find_map(|(a, b)| if *a == operator { Some(*b) } else { (*b == operator).then_some(*a) })
}

/// Greek letters for parameters that are called so, and typographic names as they are.
pub(super) fn symbol(name: &str) -> String {
    const GREEK: [(&str, &str); 4] =
        [("alpha", "α"), ("delta", "δ"), ("epsilon", "ε"), ("beta", "β")];
    GREEK.iter().find(|(n, _)| *n == name).map_or(name, |(_, g)| g).to_string()
}

impl<'a> Notation<'a> {
    /// The notation inside `function`, whose first parameters have these meanings.
    pub(super) fn inside(
        typed: &'a Typed,
        function: &Function,
        meanings: impl IntoIterator<Item = Meaning>,
    ) -> Self {
        Notation {
            typed,
            components: vec![],
            assigned: vec![],
            scope: function.params.iter().cloned().zip(meanings).collect(),
        }
    }

    /// The same notation with more names.
    pub(super) fn with(&self, names: impl IntoIterator<Item = (Variable, Meaning)>) -> Self {
        let mut inner = self.clone();
        inner.scope.extend(names);
        inner
    }

    /// Takes `name` for a bound variable, with primes if it is in use.
    pub(super) fn reserve(&mut self, name: &str) -> String {
        let mut name = name.to_string();
        while self
            .scope
            .iter()
            .any(|(_, meaning)| matches!(meaning, Meaning::Term(term) if *term == name))
        {
            name.push('\'');
        }
        self.scope.push((
            Variable { id: u32::MAX, name: name.as_str().into() },
            Meaning::Term(name.clone()),
        ));
        name
    }

    pub(super) fn meaning(&self, e: &Expr) -> Option<Meaning> {
        match &e.node {
            Node::Var(variable) => self
                .scope
                .iter()
                .rev()
                .find(|(known, _)| known == variable)
                .map(|(_, meaning)| meaning.clone()),
            Node::Index(system, i) if system.variable().is_some() => {
                Some(Meaning::State(self.mark(system), self.at(i, Level::Atom).flat()))
            }
            Node::Builtin(Builtin::System(SystemOp::Initially), args) => {
                Some(Meaning::State("⁰", self.at(args.get(1)?, Level::Atom).flat()))
            }
            Node::Builtin(
                Builtin::Context(ContextOp::Parameters)
                | Builtin::System(SystemOp::Parameters)
                | Builtin::HeardOf(HeardOfOp::Parameters),
                _,
            ) => Some(Meaning::Parameters),
            _ => None,
        }
    }

    /// The mark of the round of a system or of heard-of sets.
    pub(super) fn mark(&self, e: &Expr) -> &'static str {
        if let Some(Meaning::Round(mark)) = self.meaning(e) { mark } else { "" }
    }

    /// Whether `e` is the mailbox that the process received, and not one that it computed.
    pub(super) fn is_received(&self, e: &Expr) -> bool {
        self.meaning(e) == Some(Meaning::Mailbox)
    }

    /// `e` for surroundings that bind with `level`.
    pub(super) fn at(&self, e: &Expr, level: Level) -> Doc {
        let (own, doc) = self.formula(e);
        if own < level { enclosed("(", doc, ")") } else { doc }
    }

    pub(super) fn formula(&self, e: &Expr) -> Formula {
        if let Some((a, operator, b)) = self.relation(e) {
            // "The smallest heard-of set has more than" is "every heard-of set has more than".
            if let (">" | "≥", Some(set)) = (operator, a.flat().strip_prefix("min_p ")) {
                return quantifier("∀p", cat([text(format!("{set} {operator} ")), b]));
            }
            return (Level::Relation, group(vec![a, Doc::Line, text(format!("{operator} ")), b]));
        }
        match &e.node {
            Node::Nat(k) => atom(k.to_string()),
            Node::Bool(b) => atom(b.to_string()),
            Node::Unit => atom("⟨⟩"),
            Node::Var(variable) => match self.meaning(e) {
                Some(Meaning::Term(s)) => atom(s),
                Some(Meaning::Value(level, s)) => (level, text(s)),
                Some(Meaning::State(mark, i)) => atom(format!("state_{i}{mark}")),
                Some(Meaning::Message(parts)) => atom(format!("⟨{}⟩", parts.join(", "))),
                Some(Meaning::Mailbox) => atom("mb_p"),
                _ => atom(symbol(&written(variable))),
            },
            // A `BTreeSet` or `BTreeMap` is printed as its contents.
            Node::Field(of, _)
                if self.typed.sort(&of.ty).is_some_and(|sort| sort.as_btree().is_some()) =>
            {
                self.formula(of)
            }
            Node::Construct(Constructor::Struct(BTREE), fields, _) => self.formula(&fields[0].1),
            Node::Field(of, member) => self.field(of, &member.name),
            Node::Index(..) => match self.meaning(e) {
                Some(Meaning::State(mark, i)) => atom(format!("state_{i}{mark}")),
                _ => applied(
                    "state",
                    e.children().into_iter().map(|c| self.at(c, Level::Any)).collect(),
                ),
            },
            Node::Call(callee, args) => self.call(*callee, args),
            Node::Builtin(Builtin::Source(_) | Builtin::Adapter(_), _) => {
                (Level::Sum, self.chain_of(e).sequence())
            }
            Node::Builtin(Builtin::Word(WordOp::Cast), args) => self.converted(e, &args[0]),
            Node::Builtin(op, args) => match self.mutation(*op, args) {
                Some(assignment) => (Level::Any, assignment),
                None => self.builtin(*op, args),
            },
            Node::Op(Op::And, ..) => self.chain(e, Op::And, Level::And, "∧"),
            Node::Op(Op::Or, ..) => self.chain(e, Op::Or, Level::Or, "∨"),
            Node::Op(op, a, b) => self.arithmetic(*op, a, b),
            Node::Not(inner) => match self.relation(inner).map(|(a, op, b)| (a, negated(op), b)) {
                Some((a, Some(op), b)) => {
                    (Level::Relation, group(vec![a, Doc::Line, text(format!("{op} ")), b]))
                }
                _ => (Level::Relation, cat([text("¬"), self.at(inner, Level::Atom)])),
            },
            Node::Lambda(closure) => (
                Level::Any,
                cat([text(format!("{} ↦ ", parameters(closure))), self.body(closure, Level::Any)]),
            ),
            Node::Construct(constructor, fields, base) => {
                self.constructed(*constructor, fields, base.as_deref())
            }
            Node::Tuple(es) => (
                Level::Atom,
                enclosed(
                    "⟨",
                    separated(es.iter().map(|e| self.at(e, Level::Any)).collect(), ","),
                    "⟩",
                ),
            ),
            Node::If(..) if let Some(condition) = asserted(e) => {
                (Level::Any, cat([text("assert "), self.at(condition, Level::Any)]))
            }
            Node::If(..) => {
                let mut cases = vec![];
                self.branches(e, &mut cases);
                by_cases(cases)
            }
            Node::LetCond(..) => (Level::And, self.condition(e).0),
            Node::Match(of, arms) => by_cases(self.arms(of, arms)),
            Node::For(repeated) => {
                let (head, inner) = self.chain_of(&repeated.source).head(&repeated.pattern);
                let until = repeated
                    .until
                    .iter()
                    .map(|until| cat([text(" until "), inner.at(until, Level::Or)]));
                let parts = [
                    text(format!("for {head} do")),
                    Doc::Line,
                    inner.at(&repeated.body, Level::Atom),
                ];
                (Level::Any, group(parts.into_iter().chain(until).collect()))
            }
            Node::Block(es) => self.taken(es).unwrap_or_else(|| self.block(es)),
            Node::Let(p, e) => {
                (Level::Any, cat([text(format!("{} := ", pattern(p))), self.at(e, Level::Any)]))
            }
            Node::Set(place, e) => (Level::Any, self.assignment(place, e)),
        }
    }

    fn constructed(
        &self,
        constructor: Constructor,
        fields: &[(Member, Expr)],
        base: Option<&Expr>,
    ) -> Formula {
        match (constructor, fields) {
            (Constructor::Struct(name), _) => {
                let fields = fields.iter().map(|(member, e)| {
                    cat([text(format!("{}: ", member.name)), self.at(e, Level::Any)])
                });
                let base = base.map(|base| cat([text(".."), self.at(base, Level::Atom)]));
                (
                    Level::Atom,
                    group(vec![
                        text(format!("{name}{{")),
                        separated(fields.chain(base).collect(), ","),
                        text("}"),
                    ]),
                )
            }
            (Constructor::None, _) => atom("⊥"),
            // `Some(None)` is not `None`: the one place where the wrapper must be seen.
            (Constructor::Some, [(_, e)])
                if !matches!(
                    e.node,
                    Node::Construct(Constructor::None | Constructor::Some, ..)
                ) =>
            {
                self.formula(e)
            }
            (_, []) => atom(constructor.name()),
            _ => applied(
                constructor.name(),
                fields.iter().map(|(_, e)| self.at(e, Level::Any)).collect(),
            ),
        }
    }

    /// The last expression of a block whose other statements only name values, and the notation in
    /// which the names stand for these.
    pub(super) fn substituted<'e>(&self, es: &'e [Expr]) -> Option<(Self, &'e Expr)> {
        let ((last, before), mut inner) = (es.split_last()?, self.clone());
        for (k, e) in before.iter().enumerate() {
            let Node::Let(Pattern::Bind(name), value) = &e.node else { return None };
            is_stable(name, value, &es[k + 1..]).then(|| inner.name(name, value))?;
        }
        Some((inner, last))
    }

    /// From now on `name` is printed as `value`.
    pub(super) fn name(&mut self, name: &Variable, value: &Expr) {
        let (level, value) = self.formula(value);
        self.scope.push((name.clone(), Meaning::Value(level, value.flat())));
    }

    /// A block in a formula: names bound by `let` are replaced by what they stand for, unless that
    /// changes.
    fn block(&self, es: &[Expr]) -> Formula {
        let mut inner = self.clone();
        let mut parts = vec![];
        for (k, e) in es.iter().enumerate() {
            match &e.node {
                Node::Let(Pattern::Bind(name), value) if is_stable(name, value, &es[k + 1..]) => {
                    let value = inner.at(value, Level::Atom).flat();
                    inner.scope.push((name.clone(), Meaning::Term(value)));
                }
                _ if k + 1 == es.len() && parts.is_empty() => return inner.formula(e),
                _ => match inner.shown(&es[k..]) {
                    Shown::Hidden => {}
                    Shown::As(statement) => parts.push(statement),
                    Shown::AsItIs => parts.push(inner.at(e, Level::Any)),
                },
            }
        }
        (Level::Any, separated(parts, ";"))
    }

    fn chain(&self, e: &Expr, op: Op, level: Level, sign: &str) -> Formula {
        let mut parts = vec![];
        operands(e, op, &mut parts);
        // An operand that is the same connective would be flattened: what is left binds at least as
        // strongly as a relation, or gets brackets.
        let stronger = if level == Level::Or { Level::And } else { Level::Relation };
        (level, infix(parts.into_iter().map(|e| self.at(e, stronger)).collect(), sign))
    }

    fn arithmetic(&self, op: Op, a: &Expr, b: &Expr) -> Formula {
        if let (Op::Mul, Node::Nat(k)) = (op, &a.node) {
            return (Level::Product, text(times(*k, &self.at(b, Level::Atom).flat())));
        }
        let (level, sign, right) = match op {
            Op::Add => (Level::Sum, " + ", Level::Sum),
            Op::Sub => (Level::Sum, " − ", Level::Product),
            Op::Mul => (Level::Product, " · ", Level::Product),
            Op::Div => (Level::Product, " div ", Level::Atom),
            _ => (Level::Product, " mod ", Level::Atom),
        };
        (level, cat([self.at(a, level), text(sign), self.at(b, right)]))
    }

    fn field(&self, of: &Expr, name: &str) -> Formula {
        match self.meaning(of) {
            Some(Meaning::State(mark, i)) => atom(format!("{}_{i}{mark}", symbol(name))),
            Some(Meaning::Parameters) => atom(symbol(name)),
            Some(Meaning::Message(parts)) => {
                match name.parse::<usize>().ok().and_then(|k| parts.get(k)) {
                    Some(part) => atom(part.clone()),
                    None => atom(format!("⟨{}⟩.{name}", parts.join(", "))),
                }
            }
            _ => atom(self.component(&self.at(of, Level::Atom).flat(), name)),
        }
    }

    /// The component `name` of a value printed as `of`; components of messages are called as the
    /// fields that are sent.
    pub(super) fn component(&self, of: &str, name: &str) -> String {
        let known = name.parse::<usize>().ok().and_then(|k| self.components.get(k));
        match known {
            Some(component) if of.starts_with("mb_p(") => format!("{of}.{component}"),
            _ => format!("{of}.{name}"),
        }
    }

    /// Comparisons, and the methods that are one.
    pub(super) fn relation(&self, e: &Expr) -> Option<Relation> {
        use Builtin::{Context, Mailbox, Map, Phase, Set, Value};
        let term = |e: &Expr| self.at(e, Level::Sum);
        let (op, args) = match &e.node {
            Node::Op(op, a, b) => return self.comparison(*op, a, b),
            Node::Builtin(op, args) => (*op, args.as_slice()),
            _ => return None,
        };
        Some(match (op, args) {
            (Builtin::Option(op @ (OptionOp::IsSome | OptionOp::IsNone)), [option]) => {
                match (op, self.sender(option)) {
                    (OptionOp::IsSome, Some(q)) => (q, "∈", text("dom(mb_p)")),
                    (_, Some(q)) => (q, "∉", text("dom(mb_p)")),
                    (OptionOp::IsSome, None) => (term(option), "≠", text("⊥")),
                    (_, None) => (term(option), "=", text("⊥")),
                }
            }
            (Builtin::Option(OptionOp::Is), [option, value]) => (term(option), "=", term(value)),
            (Set(SetOp::Contains), [set, element]) => (term(element), "∈", term(set)),
            (Set(SetOp::IsSubset), [a, b]) => (term(a), "⊆", term(b)),
            (Builtin::Vec(VecOp::StartsWith), [whole, prefix]) => (term(prefix), "≼", term(whole)),
            (Value(ValueOp::Leq), [a, b]) => (term(a), "⊑", term(b)),
            (Mailbox(MailboxOp::IsEmpty), [mailbox]) if self.is_received(mailbox) => {
                (text("|mb_p|"), "=", text("0"))
            }
            (Mailbox(MailboxOp::IsEmpty) | Set(SetOp::IsEmpty) | Map(MapOp::IsEmpty), [of]) => {
                (term(of), "=", text("∅"))
            }
            (Context(ContextOp::IsCoordinator), _) => (text("p"), "=", text("Coord(φ)")),
            (Context(ContextOp::IsQuorum), [.., count]) => (term(count), ">", text("(n + f)/2")),
            (Phase(PhaseOp::IsFirst), [phase]) => (term(phase), "=", text("0")),
            _ => return None,
        })
    }

    /// `q` for `mailbox.from(q)`.
    fn sender(&self, e: &Expr) -> Option<Doc> {
        let [mailbox, sender] = e.call_of(MailboxOp::From)? else { return None };
        self.is_received(mailbox).then(|| self.at(sender, Level::Sum))
    }

    /// `a op b` with factors and summands of a cardinality on the left moved to the right:
    /// `3 * a > 2 * n` is `a > 2n/3`. Division is exact here, as in the papers.
    fn comparison(&self, op: Op, a: &Expr, b: &Expr) -> Option<Relation> {
        let sign = match op {
            Op::Eq => "=",
            Op::Ne => "≠",
            Op::Lt => "<",
            Op::Le => "≤",
            Op::Gt => ">",
            Op::Ge => "≥",
            _ => return None,
        };
        let ((k, x), (m, y)) = (factor(a), factor(b));
        if k > 1 {
            let y = self.at(y, Level::Atom).flat();
            let fraction = if m > 1 { format!("{}/{k}", times(m, &y)) } else { format!("{y}/{k}") };
            return Some((self.at(x, Level::Sum), sign, text(fraction)));
        }
        if is_round(a) {
            // Rounds are numbered from 1 in the papers, from 0 in the text.
            let later = match &b.node {
                Node::Nat(k) => text((k + 1).to_string()),
                _ => cat([self.at(b, Level::Sum), text(" + 1")]),
            };
            return Some((text("r"), sign, later));
        }
        if let Node::Op(Op::Add, x, t) = &a.node
            && is_cardinality(x)
            && !is_cardinality(t)
        {
            return Some((
                self.at(x, Level::Sum),
                sign,
                cat([self.at(b, Level::Sum), text(" − "), self.at(t, Level::Product)]),
            ));
        }
        Some((self.at(a, Level::Sum), sign, self.at(b, Level::Sum)))
    }
}

/// Whether `name` equals `value` wherever the statements `later` read it. A single assignment reads
/// before it writes.
pub(super) fn is_stable(name: &Variable, value: &Expr, later: &[Expr]) -> bool {
    let is_assigned = |e: &Expr, variable: &Variable| {
        e.any(&|e| {
            e.node.own_effects().contains(Effects::ASSIGNS)
                && e.children().first().is_some_and(|place| place.mentions(variable))
        })
    };
    let changes_value = |e: &Expr| {
        value.any(&|part| part.variable().is_some_and(|variable| is_assigned(e, variable)))
    };
    let is_single =
        |e: &Expr| !e.children().iter().any(|child| child.effects().contains(Effects::ASSIGNS));
    let readers = &later[..later.iter().rposition(|e| e.mentions(name)).map_or(0, |k| k + 1)];
    !value.effects().contains(Effects::ASSIGNS)
        && readers.iter().enumerate().all(|(k, e)| {
            !is_assigned(e, name) && (!changes_value(e) || k + 1 == readers.len() && is_single(e))
        })
}

/// `if a then b else c`
fn by_cases(mut cases: Vec<Case<'_, '_>>) -> Formula {
    if let [
        (Some(condition), _, Expr { node: Node::Bool(true), .. }),
        (None, _, Expr { node: Node::Bool(false), .. }),
    ] = cases.as_slice()
    {
        return (Level::And, condition.clone());
    }
    cases.pop_if(|(condition, _, body)| condition.is_none() && body.node == Node::Unit);
    let mut parts = vec![];
    for (k, (condition, inner, body)) in cases.into_iter().enumerate() {
        let body = inner.at(body, Level::Or);
        parts.extend(if k > 0 { vec![Doc::Line] } else { vec![] });
        parts.extend(match condition {
            Some(c) => vec![text(if k > 0 { "else if " } else { "if " }), c, text(" then "), body],
            None if k > 0 => vec![text("else "), body],
            None => vec![body],
        });
    }
    (Level::Any, group(parts))
}

/// The operands of a chain of one connective, left to right.
pub(super) fn operands<'e>(e: &'e Expr, op: Op, out: &mut Vec<&'e Expr>) {
    match &e.node {
        Node::Op(found, a, b) if *found == op => {
            operands(a, op, out);
            operands(b, op, out);
        }
        _ => out.push(e),
    }
}

/// `2n`, `2 · |S|`
fn times(k: u64, of: &str) -> String {
    if of.chars().all(char::is_alphanumeric) && !of.starts_with(|c: char| c.is_ascii_digit()) {
        format!("{k}{of}")
    } else {
        format!("{k} · {of}")
    }
}

/// The literal factor and the rest: `2 * n` is (2, n).
fn factor(e: &Expr) -> (u64, &Expr) {
    match &e.node {
        Node::Op(Op::Mul, k, x) => match (&k.node, &x.node) {
            (Node::Nat(k), _) => (*k, x),
            (_, Node::Nat(m)) => (*m, k),
            _ => (1, e),
        },
        _ => (1, e),
    }
}

fn is_round(e: &Expr) -> bool {
    use Builtin::{Context, HeardOf, System};
    matches!(
        e.node,
        Node::Builtin(
            Context(ContextOp::Round) | System(SystemOp::Round) | HeardOf(HeardOfOp::Round),
            _
        )
    )
}

fn is_cardinality(e: &Expr) -> bool {
    let Node::Builtin(op, _) = e.node else { return false };
    matches!(
        op,
        Builtin::Mailbox(MailboxOp::Len | MailboxOp::Count)
            | Builtin::Set(SetOp::Len | SetOp::Count)
            | Builtin::Map(MapOp::Len)
            | Builtin::System(SystemOp::Count)
            | Builtin::HeardOf(HeardOfOp::Count | HeardOfOp::MinLen)
    )
}

/// The value of `Some(value)`.
pub(super) fn some(e: &Expr) -> Option<&Expr> {
    if let Node::Construct(Constructor::Some, fields, _) = &e.node {
        fields.first().map(|(_, value)| value)
    } else {
        None
    }
}

/// `head: body`, broken behind the colon.
pub(super) fn quantifier(head: impl Into<String>, body: Doc) -> Formula {
    (Level::Any, group(vec![text(format!("{}:", head.into())), Doc::Line, body]))
}

/// The parameters of a closure: `i, j`.
pub(super) fn parameters(closure: &Lambda) -> String {
    closure.params.iter().map(|(p, _)| pattern(p)).collect::<Vec<_>>().join(", ")
}

/// A pattern; `Some` is not printed, `None` is ⊥.
pub(super) fn pattern(p: &Pattern) -> String {
    let list = |ps: Vec<String>| ps.join(", ");
    match p {
        Pattern::Wild => "_".into(),
        Pattern::Bind(variable) => written(variable),
        Pattern::At(variable, p) => format!("{} = {}", variable.name, pattern(p)),
        Pattern::Nat(k) => k.to_string(),
        Pattern::Bool(b) => b.to_string(),
        Pattern::Tuple(ps) => format!("⟨{}⟩", list(ps.iter().map(pattern).collect())),
        Pattern::Construct(constructor, fields) => match (constructor, fields.as_slice()) {
            (Constructor::Struct(name), _) => {
                format!(
                    "{name}{{{}}}",
                    list(
                        fields
                            .iter()
                            .map(|(member, p)| format!("{}: {}", member.name, pattern(p)))
                            .collect()
                    )
                )
            }
            (Constructor::None, _) => "⊥".into(),
            (Constructor::Some, [(_, p)]) => pattern(p),
            (_, []) => constructor.name().into(),
            _ => format!(
                "{}({})",
                constructor.name(),
                list(fields.iter().map(|(_, p)| pattern(p)).collect())
            ),
        },
        Pattern::Or(ps) => ps.iter().map(pattern).collect::<Vec<_>>().join(" or "),
    }
}

/// A case of a conditional: its condition (`None`: always), the notation behind it, and what is
/// done.
pub(super) type Case<'n, 'e> = (Option<Doc>, Notation<'n>, &'e Expr);
