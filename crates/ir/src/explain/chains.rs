//! Iterator chains as comprehensions.
//!
//! Worked example: `mailbox.values().filter(|t| *t > 0).count()` has the clauses `q ∈ dom(mb_p)`
//! and `mb_p(q) > 0`, and the item `mb_p(q)`. It is printed as `|{q ∈ dom(mb_p) : mb_p(q) > 0}|`.
//! An adapter that depends on positions, such as `take`, is a function of a sequence.

use super::formula::{
    Formula, Level, Meaning, Names, Notation, applied, atom, parameters, quantifier,
};
use super::layout::{Doc, cat, enclosed, group, infix, separated, text};
use crate::typed::{AdapterOp, Builtin, ConsumerOp, Expr, Lambda, Node, Pattern, SourceOp};

/// What an iterator yields, in terms of the variables of its generators.
#[derive(Clone, PartialEq)]
enum Item {
    Term(String),
    Tuple(Vec<Item>),
}

impl Item {
    fn text(&self) -> String {
        match self {
            Item::Term(term) => term.clone(),
            Item::Tuple(parts) => {
                format!("⟨{}⟩", parts.iter().map(Item::text).collect::<Vec<_>>().join(", "))
            }
        }
    }
}

/// An iterator as a comprehension.
pub(super) struct Chain<'a> {
    /// The collection, as long as no closure has named its items.
    unnamed: Option<String>,
    /// `k ∈ [0, n)`
    generators: Vec<String>,
    conditions: Vec<Formula>,
    item: Item,
    /// The notation in which the variables of the generators are taken.
    inner: Notation<'a>,
}

fn at((own, doc): &Formula, level: Level) -> Doc {
    if *own < level { enclosed("(", doc.clone(), ")") } else { doc.clone() }
}

impl<'a> Chain<'a> {
    fn over(collection: String, inner: &Notation<'a>) -> Self {
        Chain {
            unnamed: Some(collection),
            generators: vec![],
            conditions: vec![],
            item: Item::Tuple(vec![]),
            inner: inner.clone(),
        }
    }

    /// Variables in the shape of `pattern`, with its names unless they are in use.
    fn variables(&mut self, pattern: &Pattern) -> Item {
        let name = match pattern {
            Pattern::Tuple(parts) => {
                return Item::Tuple(parts.iter().map(|part| self.variables(part)).collect());
            }
            Pattern::Bind(variable) => variable.name.trim_start_matches('$'),
            _ => "e",
        };
        Item::Term(self.inner.reserve(name))
    }

    /// The notation in which `pattern` has matched the item.
    fn bind(&mut self, pattern: &Pattern) -> Notation<'a> {
        if let Some(collection) = self.unnamed.take() {
            self.item = self.variables(pattern);
            self.generators.push(format!("{} ∈ {collection}", self.item.text()));
        }
        self.inner.with(self.names(pattern, &self.item))
    }

    fn names(&self, pattern: &Pattern, item: &Item) -> Names {
        match (pattern, item) {
            (Pattern::Tuple(patterns), Item::Tuple(parts)) => {
                patterns.iter().zip(parts).flat_map(|(p, part)| self.names(p, part)).collect()
            }
            (Pattern::Bind(variable), Item::Tuple(parts)) => {
                vec![(variable.clone(), Meaning::Message(parts.iter().map(Item::text).collect()))]
            }
            _ => self.inner.matching(pattern, &item.text()).1,
        }
    }

    /// The body of a closure that is applied to the item.
    fn apply(&mut self, closure: &Lambda) -> Formula {
        self.bind(&closure.params[0].0).formula(&closure.body)
    }

    fn map(&mut self, closure: &Lambda) {
        fn item(notation: &Notation<'_>, e: &Expr) -> Item {
            match &e.node {
                Node::Tuple(parts) => {
                    Item::Tuple(parts.iter().map(|part| item(notation, part)).collect())
                }
                _ => Item::Term(notation.at(e, Level::Atom).flat()),
            }
        }
        self.item = item(&self.bind(&closure.params[0].0), &closure.body);
    }

    /// `[item : clauses]` with these brackets; the collection itself if nothing was done to its
    /// items.
    fn listed(&self, open: &str, close: &str) -> Doc {
        if let Some(collection) = &self.unnamed {
            return text(collection);
        }
        let item = self.item.text();
        let (head, generators) = match self.generators.as_slice() {
            [only] if only.starts_with(&format!("{item} ∈ ")) && !self.conditions.is_empty() => {
                (only.clone(), [].as_slice())
            }
            all => (item, all),
        };
        let clauses = generators
            .iter()
            .map(text)
            .chain(self.conditions.iter().map(|condition| at(condition, Level::Or)));
        enclosed(
            open,
            group(vec![text(format!("{head} :")), Doc::Line, separated(clauses.collect(), ",")]),
            close,
        )
    }

    pub(super) fn sequence(&self) -> Doc {
        self.listed("[", "]")
    }

    /// The head of a loop, such as `k ∈ [0, n)`, and the notation in its body.
    pub(super) fn head(mut self, pattern: &Pattern) -> (String, Notation<'a>) {
        // The body may assign what conditions and items mention, so only the items of a mailbox are
        // named by terms.
        if self.unnamed.is_none()
            && !(self.conditions.is_empty()
                && self.generators.len() == 1
                && self.item.text().contains("mb_p("))
        {
            self = Chain::over(self.sequence().flat(), &self.inner);
        }
        let inner = self.bind(pattern);
        (self.generators.join(", "), inner)
    }

    fn quantified(mut self, is_universal: bool, test: &Lambda) -> Formula {
        let test = self.apply(test);
        let conjunction =
            |parts: &[Formula]| infix(parts.iter().map(|part| at(part, Level::And)).collect(), "∧");
        let body = match (self.conditions.as_slice(), is_universal) {
            ([], _) => test.1,
            (conditions, true) => {
                group(vec![conjunction(conditions), Doc::Line, text("⇒ "), at(&test, Level::Or)])
            }
            (conditions, false) => conjunction(&[conditions, &[test]].concat()),
        };
        quantifier(
            format!("{}{}", if is_universal { "∀" } else { "∃" }, self.generators.join(", ")),
            body,
        )
    }

    fn count(mut self) -> Formula {
        // Senders and the numbers of a range are distinct, so they form a set.
        let counted = match self.generators.as_slice() {
            [only]
                if let Some((variable, range)) = only.split_once(" ∈ ")
                    && (range == "dom(mb_p)" || is_interval(range)) =>
            {
                self.item = Item::Term(variable.into());
                self.listed("{", "}")
            }
            _ => self.sequence(),
        };
        (Level::Atom, enclosed("|", counted, "|"))
    }
}

fn is_interval(collection: &str) -> bool {
    collection.starts_with('[') && collection.ends_with(')')
}

impl<'a> Notation<'a> {
    /// The comprehension of an iterator.
    pub(super) fn chain_of(&self, e: &Expr) -> Chain<'a> {
        match &e.node {
            Node::Builtin(Builtin::Source(op), args) => self.source(*op, args),
            Node::Builtin(Builtin::Adapter(op), args) => self.adapted(*op, args),
            Node::Block(es) if let Some((inner, last)) = self.substituted(es) => {
                inner.chain_of(last)
            }
            _ => Chain::over(self.at(e, Level::Atom).flat(), self),
        }
    }

    fn source(&self, op: SourceOp, args: &[Expr]) -> Chain<'a> {
        let term = |k: usize| self.at(&args[k], Level::Sum).flat();
        match op {
            SourceOp::Range => Chain::over(format!("[{}, {})", term(0), term(1)), self),
            SourceOp::RangeInclusive => Chain::over(format!("[{} .. {}]", term(0), term(1)), self),
            SourceOp::Option => Chain::over(format!("{{{}}} ∖ {{⊥}}", term(0)), self),
            SourceOp::Mailbox if self.is_received(&args[0]) => {
                let mut chain = Chain::over("dom(mb_p)".into(), self);
                let q = chain.inner.reserve(self.sender_name());
                (chain.unnamed, chain.generators) = (None, vec![format!("{q} ∈ dom(mb_p)")]);
                Chain {
                    item: Item::Tuple(vec![
                        Item::Term(q.clone()),
                        Item::Term(format!("mb_p({q})")),
                    ]),
                    ..chain
                }
            }
            SourceOp::Vec | SourceOp::Set | SourceOp::Map | SourceOp::Mailbox => {
                Chain::over(term(0), self)
            }
        }
    }

    fn adapted(&self, op: AdapterOp, args: &[Expr]) -> Chain<'a> {
        let mut chain = self.chain_of(&args[0]);
        match (op, args.last().and_then(Expr::closure)) {
            (AdapterOp::Map, Some(closure)) => chain.map(closure),
            (AdapterOp::Filter, Some(closure)) => {
                let condition = chain.apply(closure);
                chain.conditions.push(condition);
            }
            (AdapterOp::FilterMap, Some(closure)) => {
                chain.map(closure);
                chain
                    .conditions
                    .push((Level::Relation, text(format!("{} ≠ ⊥", chain.item.text()))));
            }
            (AdapterOp::FlatMap, Some(closure)) => {
                let items = chain.bind(&closure.params[0].0).chain_of(&closure.body).sequence();
                chain.unnamed = Some(items.flat());
                chain.bind(&Pattern::Wild);
            }
            _ => {
                let operands = std::iter::once(chain.sequence())
                    .chain(args[1..].iter().map(|arg| self.at(arg, Level::Any)));
                let sequence = match op {
                    AdapterOp::Chain => infix(operands.collect(), "++"),
                    _ => {
                        applied(
                            Builtin::from(op).name().trim_start_matches('$'),
                            operands.collect(),
                        )
                        .1
                    }
                };
                chain = Chain::over(sequence.flat(), self);
            }
        }
        chain
    }

    /// The end of a chain; `args` start with the iterator.
    pub(super) fn consumed(&self, op: ConsumerOp, args: &[Expr]) -> Formula {
        let mut chain = self.chain_of(&args[0]);
        match (op, args.last().and_then(Expr::closure)) {
            (ConsumerOp::All | ConsumerOp::Any, Some(test)) => {
                chain.quantified(op == ConsumerOp::All, test)
            }
            (ConsumerOp::Count, _) => chain.count(),
            (ConsumerOp::Next, _) => applied("first", vec![chain.sequence()]),
            (ConsumerOp::Sum, _) => applied("Σ", vec![chain.sequence()]),
            (ConsumerOp::ToVec, _) if chain.unnamed.is_none() => (Level::Atom, chain.sequence()),
            (ConsumerOp::ToVec | ConsumerOp::ToSet | ConsumerOp::ToMap, _) => {
                chain.bind(&Pattern::Wild);
                (
                    Level::Atom,
                    if op == ConsumerOp::ToVec { chain.sequence() } else { chain.listed("{", "}") },
                )
            }
            (ConsumerOp::MaxByKey | ConsumerOp::MinByKey, Some(key)) => {
                let (which, extreme) = if op == ConsumerOp::MaxByKey {
                    ("last", "largest")
                } else {
                    ("first", "smallest")
                };
                let head = atom(format!(
                    "the {which} {} ∈ {} with the {extreme}",
                    parameters(key),
                    chain.sequence().flat()
                ))
                .1;
                (Level::Any, cat([head, text(" "), self.body(key, Level::Sum)]))
            }
            _ => {
                let operands = std::iter::once(chain.sequence())
                    .chain(args[1..].iter().map(|arg| self.at(arg, Level::Any)));
                applied(Builtin::from(op).name(), operands.collect())
            }
        }
    }
}
