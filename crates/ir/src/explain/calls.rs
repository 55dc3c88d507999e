//! Calls as formulas: quantifiers, cardinalities, sets, options and mailbox queries.
//!
//! An operation that has no notation here is printed as `name(receiver, arguments)`.

use super::formula::{
    Formula, Level, Meaning, Notation, applied, atom, parameters, quantifier, some,
};
use super::layout::{Doc, cat, enclosed, group, separated, text};
use crate::typed::{Builtin, Callee, Constructor, Effects, Expr, Function, Lambda, Node, Typed};
use crate::typed::{
    ContextOp, FunctionOp, HeardOfOp, IntegerOp, MailboxOp, MapOp, OptionOp, PhaseOp, PidOp, SetOp,
    SystemOp, ValueOp,
};

/// Methods of at most this many nodes are printed where they are called; larger ones are defined
/// once.
const MAX_INLINED_NODES: usize = 6;

/// The sign of a quantifier over processes, values or phases, and the range that follows its
/// variables.
fn quantifier_sign(op: Builtin) -> Option<(&'static str, &'static str)> {
    Some(match op {
        Builtin::System(SystemOp::Forall | SystemOp::ForallPairs | SystemOp::ForallValue) => {
            ("∀", "")
        }
        Builtin::HeardOf(HeardOfOp::Forall | HeardOfOp::ForallPairs) => ("∀", ""),
        Builtin::System(SystemOp::Exists | SystemOp::ExistsValue)
        | Builtin::HeardOf(HeardOfOp::Exists) => ("∃", ""),
        Builtin::System(SystemOp::ForallPhase) => ("∀", " ≤ φ"),
        Builtin::System(SystemOp::ExistsPhase) => ("∃", " ≤ φ"),
        _ => return None,
    })
}

/// `{of : such}`
fn comprehension(of: impl Into<String>, such: Doc) -> Doc {
    enclosed("{", group(vec![text(format!("{} :", of.into())), Doc::Line, such]), "}")
}

fn cardinality(set: Doc) -> Formula {
    (Level::Atom, enclosed("|", set, "|"))
}

/// Whether a helper is printed where it is called.
pub(super) fn is_inlined(typed: &Typed, function: &Function) -> bool {
    let mut size = 0;
    function.body.iter().for_each(|body| body.walk(&mut |_| size += 1));
    is_of_state(typed, function)
        && (1..=MAX_INLINED_NODES).contains(&size)
        && !function.effects().contains(Effects::ASSIGNS)
}

fn has_receiver(function: &Function) -> bool {
    function.params.first().is_some_and(|first| &*first.name == "self")
}

/// Whether a helper is a method of the state.
pub(super) fn is_of_state(typed: &Typed, function: &Function) -> bool {
    has_receiver(function)
        && function
            .name
            .rsplit_once("::")
            .is_none_or(|(owner, _)| owner == typed.source.state.to_string())
}

/// The name of a helper; that of a method without its type, unless another helper is called so.
pub(super) fn short_name<'t>(typed: &Typed, function: &'t Function) -> &'t str {
    fn last(name: &str) -> &str {
        name.rsplit_once("::").map_or(name, |(_, last)| last)
    }
    let namesakes =
        typed.helpers.iter().filter(|other| last(&other.name) == last(&function.name)).count();
    if has_receiver(function) && namesakes == 1 { last(&function.name) } else { &function.name }
}

/// Whether a helper without parameters has the name of a constant.
pub(super) fn is_constant(name: &str) -> bool {
    name.rsplit("::").next().is_some_and(|last| !last.contains(char::is_lowercase))
}

impl Notation<'_> {
    /// The body of a closure whose parameters are printed by their names.
    pub(super) fn body(&self, closure: &Lambda, level: Level) -> Doc {
        self.with(closure.params.iter().flat_map(|(p, _)| Meaning::by_name(p)))
            .at(&closure.body, level)
    }

    /// The body of a closure of one parameter, applied to something printed as `to`.
    fn applied_to(&self, closure: &Lambda, to: &str, level: Level) -> Doc {
        // A closure's pattern always matches, so its conditions are not printed.
        self.with(closure.params.iter().take(1).flat_map(|(p, _)| self.matching(p, to).1))
            .at(&closure.body, level)
    }

    fn all(&self, args: &[Expr]) -> Vec<Doc> {
        args.iter().map(|e| self.at(e, Level::Any)).collect()
    }

    /// A call of a helper. A short method of a state is replaced by its body.
    pub(super) fn call(&self, callee: Callee, args: &[Expr]) -> Formula {
        let function = self.typed.function(callee);
        let name = short_name(self.typed, function);
        let receiver = args.split_first().filter(|_| is_of_state(self.typed, function));
        let Some((Some(Meaning::State(mark, i)), args)) =
            receiver.map(|(state, args)| (self.meaning(state), args))
        else {
            return if args.is_empty() && is_constant(name) {
                atom(name)
            } else {
                applied(name, self.all(args))
            };
        };
        match &function.body {
            Ok(body) if is_inlined(self.typed, function) => {
                let terms = args.iter().map(|e| Meaning::Term(self.at(e, Level::Atom).flat()));
                Notation::inside(
                    self.typed,
                    function,
                    std::iter::once(Meaning::State(mark, i)).chain(terms),
                )
                .formula(body)
            }
            _ => applied(&format!("{name}_{i}{mark}"), self.all(args)),
        }
    }

    /// A built-in operation; `args` start with the receiver if it has one.
    pub(super) fn builtin(&self, op: Builtin, args: &[Expr]) -> Formula {
        let special = match (op, args) {
            (Builtin::Function(op), _) => self.of_function(op, args),
            (Builtin::New(op), _) => Some(self.of_new(op, args)),
            (Builtin::Panic(op), _) => Some(self.of_panic(op, args)),
            (Builtin::Vec(op), [of, args @ ..]) => self.of_sequence(op, of, args),
            (Builtin::Word(op), [of, args @ ..]) => self.of_word(op, of, args),
            (Builtin::Consumer(op), _) => Some(self.consumed(op, args)),
            (Builtin::Mailbox(op), [mailbox, args @ ..]) if self.is_received(mailbox) => {
                self.of_mailbox(op, args)
            }
            (Builtin::Context(_) | Builtin::System(_) | Builtin::HeardOf(_), [of, args @ ..]) => {
                self.of_environment(op, self.mark(of), args)
            }
            (Builtin::Option(op), [option, args @ ..]) => self.of_option(op, option, args),
            (_, [of, args @ ..]) => {
                self.of_collection(op, of, args).or_else(|| self.of_scalar(op, of, args))
            }
            (_, []) => None,
        };
        special.unwrap_or_else(|| applied(op.name().trim_start_matches('$'), self.all(args)))
    }

    fn of_function(&self, op: FunctionOp, args: &[Expr]) -> Option<Formula> {
        Some(match (op, args) {
            (FunctionOp::Implies, [a, b]) => (
                Level::Any,
                group(vec![self.at(a, Level::Or), Doc::Line, text("⇒ "), self.at(b, Level::Or)]),
            ),
            (FunctionOp::SetNew | FunctionOp::MapNew, _) => atom("∅"),
            (FunctionOp::SetOf, _) => {
                (Level::Atom, enclosed("{", separated(self.all(args), ","), "}"))
            }
            (FunctionOp::MapOn, [keys, value]) => {
                let closure = value.closure()?;
                let (key, value, keys) = (
                    parameters(closure),
                    self.body(closure, Level::Any),
                    self.at(keys, Level::Sum),
                );
                (
                    Level::Atom,
                    group(vec![
                        text(format!("[{key} ↦ ")),
                        value,
                        text(format!(" : {key} ∈ ")),
                        keys,
                        text("]"),
                    ]),
                )
            }
            (FunctionOp::PhaseNew, [k]) => self.formula(k),
            _ => return None,
        })
    }

    /// Queries of a context, a system or heard-of sets. `mark` tells the later of two rounds from
    /// the earlier.
    fn of_environment(&self, op: Builtin, mark: &str, args: &[Expr]) -> Option<Formula> {
        use Builtin::{Context, HeardOf, System};
        if let [Expr { node: Node::Lambda(closure), .. }] = args {
            return self.quantified(op, closure);
        }
        Some(match (op, args) {
            (Context(ContextOp::N) | System(SystemOp::N) | HeardOf(HeardOfOp::N), _) => atom("n"),
            (
                Context(ContextOp::Round) | System(SystemOp::Round) | HeardOf(HeardOfOp::Round),
                _,
            ) => (Level::Sum, text("r − 1")),
            (
                Context(ContextOp::Phase) | System(SystemOp::Phase) | HeardOf(HeardOfOp::Phase),
                _,
            ) => atom("φ"),
            (
                Context(ContextOp::Coordinator)
                | System(SystemOp::Coordinator)
                | HeardOf(HeardOfOp::Coordinator),
                _,
            ) => atom("Coord(φ)"),
            (
                Context(ContextOp::Parameters)
                | System(SystemOp::Parameters)
                | HeardOf(HeardOfOp::Parameters),
                _,
            ) => atom(format!("parameters{mark}")),
            (Context(ContextOp::Id), _) => atom("p"),
            (Context(ContextOp::Coin), _) => atom("coin_p"),
            (Context(ContextOp::Request), _) => atom("request_p"),
            (Context(ContextOp::Processes), _) => atom("Π"),
            (Context(ContextOp::ChooseFrom), [_]) => applied("choose", self.all(args)),
            (System(SystemOp::Kernel), _) => atom(format!("K(<r){mark}")),
            (System(SystemOp::Initially), [i]) => {
                atom(format!("state_{}⁰", self.at(i, Level::Atom).flat()))
            }
            (HeardOf(HeardOfOp::Of), [p]) => {
                atom(format!("HO{mark}({})", self.at(p, Level::Any).flat()))
            }
            (HeardOf(HeardOfOp::Safe), [p]) => {
                atom(format!("SHO{mark}({})", self.at(p, Level::Any).flat()))
            }
            (HeardOf(HeardOfOp::Coin), [p]) => {
                atom(format!("coin{mark}_{}", self.at(p, Level::Atom).flat()))
            }
            (HeardOf(HeardOfOp::Kernel), _) => atom(format!("K{mark}")),
            (HeardOf(HeardOfOp::SecureKernel), _) => atom(format!("SK{mark}")),
            (HeardOf(HeardOfOp::KernelBefore), _) => atom(format!("K(<r){mark}")),
            (HeardOf(HeardOfOp::Uniform), _) => {
                quantifier("∀p, q", text(format!("HO{mark}(p) = HO{mark}(q)")))
            }
            (HeardOf(HeardOfOp::IsCalm), _) => atom(format!("calm{mark}")),
            (HeardOf(HeardOfOp::MinLen), _) => atom(format!("min_p |HO{mark}(p)|")),
            _ => return None,
        })
    }

    /// An operation that ranges over the processes, values or phases of a system.
    fn quantified(&self, op: Builtin, closure: &Lambda) -> Option<Formula> {
        let variables = parameters(closure);
        let set = || comprehension(&variables, self.body(closure, Level::Any));
        Some(match op {
            Builtin::System(SystemOp::Set) => (Level::Atom, set()),
            Builtin::System(SystemOp::Count) | Builtin::HeardOf(HeardOfOp::Count) => {
                cardinality(set())
            }
            Builtin::System(SystemOp::Image) => (Level::Atom, self.image(closure)),
            Builtin::System(SystemOp::Join) => (
                Level::Atom,
                cat([
                    text("⨆"),
                    comprehension(
                        self.body(closure, Level::Atom).flat(),
                        text(format!("{variables} ∈ Π")),
                    ),
                ]),
            ),
            _ => {
                let (sign, range) = quantifier_sign(op)?;
                let (head, body) =
                    (format!("{sign}{variables}{range}"), self.body(closure, Level::Any));
                // A quantifier directly inside a quantifier stays on its line: `∃v: ∃t ≤ φ:`.
                let is_nested = matches!(closure.body.node, Node::Builtin(inner, _) if quantifier_sign(inner).is_some());
                if is_nested {
                    (Level::Any, cat([text(head + ": "), body]))
                } else {
                    quantifier(head, body)
                }
            }
        })
    }

    fn image(&self, closure: &Lambda) -> Doc {
        let inner = self.with(closure.params.iter().flat_map(|(p, _)| Meaning::by_name(p)));
        let flat = |e: &Expr| inner.at(e, Level::Sum).flat();
        if let Node::If(condition, then, otherwise) = &closure.body.node
            && let (Some(value), Node::Construct(Constructor::None, ..)) =
                (some(then), &otherwise.node)
        {
            return comprehension(flat(value), inner.at(condition, Level::Any));
        }
        match some(&closure.body) {
            Some(value) => comprehension(flat(value), text(format!("{} ∈ Π", parameters(closure)))),
            None => {
                comprehension(flat(&closure.body), text(format!("{} ≠ ⊥", flat(&closure.body))))
            }
        }
    }

    /// A query of the mailbox that the process received; `args` follow the receiver.
    pub(super) fn of_mailbox(&self, op: MailboxOp, args: &[Expr]) -> Option<Formula> {
        Some(match (op, args) {
            (_, [Expr { node: Node::Lambda(closure), .. }]) => {
                return self.over_messages(op, closure);
            }
            (MailboxOp::Len, _) => atom("|mb_p|"),
            (MailboxOp::Senders, _) => atom("dom(mb_p)"),
            (MailboxOp::From, [q]) => atom(format!("mb_p({})", self.at(q, Level::Any).flat())),
            (MailboxOp::Min, _) => atom("the smallest value received"),
            (MailboxOp::Max, _) => atom("the largest value received"),
            (MailboxOp::MostOften, _) => atom("the smallest most often received value"),
            (MailboxOp::MostOftenLargest, _) => atom("the largest most often received value"),
            (MailboxOp::Ranked, [k]) => atom(format!(
                "the value of rank {} (from 0) received",
                self.at(k, Level::Atom).flat()
            )),
            (MailboxOp::MeanRanked, [first, step, count]) => {
                let [first, step, count] =
                    [first, step, count].map(|e| self.at(e, Level::Atom).flat());
                atom(format!(
                    "the mean of the {count} values received of ranks {first}, {first} + {step}, \
                     .. (from 0)"
                ))
            }
            _ => return None,
        })
    }

    /// A name for the sender of a message that nothing in scope has.
    pub(super) fn sender_name(&self) -> &'static str {
        let taken = |name: &str| {
            self.scope.iter().any(|(_, m)| matches!(m, Meaning::Term(t) if t == name || t.contains(&format!("({name})"))))
        };
        ["q", "q′", "q″"].into_iter().find(|name| !taken(name)).unwrap_or("q‴")
    }

    /// A quantifier, set or count over the senders of the mailbox.
    fn over_messages(&self, op: MailboxOp, closure: &Lambda) -> Option<Formula> {
        let q = self.sender_name();
        let body = |level| self.applied_to(closure, &format!("mb_p({q})"), level);
        let chosen = |how: &str| {
            (
                Level::Atom,
                group(vec![text(format!("some mb_p({q}) {how}")), Doc::Line, body(Level::Any)]),
            )
        };
        let folded = |sign: &str| {
            (
                Level::Atom,
                cat([
                    text(sign),
                    comprehension(body(Level::Atom).flat(), text(format!("{q} ∈ dom(mb_p)"))),
                ]),
            )
        };
        Some(match op {
            MailboxOp::Count => cardinality(comprehension(q, body(Level::Any))),
            MailboxOp::Any => quantifier(format!("∃{q} ∈ dom(mb_p)"), body(Level::Any)),
            MailboxOp::All => quantifier(format!("∀{q} ∈ dom(mb_p)"), body(Level::Any)),
            MailboxOp::Pick => chosen("with"),
            MailboxOp::MaxByKey => chosen("with the largest"),
            MailboxOp::MinByKey => chosen("with the smallest"),
            MailboxOp::Join => folded("⨆"),
            MailboxOp::Merge => folded("⋃"),
            MailboxOp::Map => (
                Level::Atom,
                enclosed(
                    "[",
                    group(vec![text(format!("{q} ↦")), Doc::Line, body(Level::Any)]),
                    "]",
                ),
            ),
            _ => return None,
        })
    }

    /// Sets, maps, lattices, and mailboxes that the algorithm computed.
    fn of_collection(&self, op: Builtin, of: &Expr, args: &[Expr]) -> Option<Formula> {
        use Builtin::{Mailbox, Map, Set, Value};
        let whole = |level| self.at(of, level);
        let binary = |sign: &str, other: &Expr| {
            (Level::Sum, cat([whole(Level::Product), text(sign), self.at(other, Level::Product)]))
        };
        if let [Expr { node: Node::Lambda(closure), .. }] = args {
            let range = || format!("{} ∈ {}", parameters(closure), whole(Level::Sum).flat());
            let body = || self.body(closure, Level::Any);
            return Some(match op {
                Set(SetOp::Any) | Mailbox(MailboxOp::Any) => {
                    quantifier(format!("∃{}", range()), body())
                }
                Set(SetOp::All) | Mailbox(MailboxOp::All) => {
                    quantifier(format!("∀{}", range()), body())
                }
                Set(SetOp::Count) | Mailbox(MailboxOp::Count) => {
                    cardinality(comprehension(range(), body()))
                }
                Set(SetOp::Filter) => (Level::Atom, comprehension(range(), body())),
                Set(SetOp::Map) => (
                    Level::Atom,
                    comprehension(self.body(closure, Level::Sum).flat(), text(range())),
                ),
                _ => return None,
            });
        }
        Some(match (op, args) {
            (Set(SetOp::Len) | Map(MapOp::Len) | Mailbox(MailboxOp::Len), _) => {
                cardinality(whole(Level::Any))
            }
            (Set(SetOp::Union) | Map(MapOp::Merge), [other]) => binary(" ∪ ", other),
            (Set(SetOp::Intersection), [other]) => binary(" ∩ ", other),
            (Set(SetOp::Difference), [other]) => binary(" ∖ ", other),
            (Value(ValueOp::Join), [other]) => binary(" ⊔ ", other),
            (Set(SetOp::First), _) => applied("min", vec![whole(Level::Any)]),
            (Map(MapOp::MaxKey), _) => applied("max dom", vec![whole(Level::Any)]),
            (Map(MapOp::Keys), _) => applied("dom", vec![whole(Level::Any)]),
            (Map(MapOp::Values), _) => applied("ran", vec![whole(Level::Any)]),
            (Map(MapOp::Get), [key]) => {
                applied(&whole(Level::Atom).flat(), vec![self.at(key, Level::Any)])
            }
            _ => return None,
        })
    }

    /// Phases, process ids and integers.
    fn of_scalar(&self, op: Builtin, of: &Expr, args: &[Expr]) -> Option<Formula> {
        let whole = |level| self.at(of, level);
        let modulo = |dividend: Doc, n: &Expr| {
            (Level::Product, cat([dividend, text(" mod "), self.at(n, Level::Atom)]))
        };
        let minus =
            |other: &Expr| cat([whole(Level::Sum), text(" − "), self.at(other, Level::Product)]);
        Some(match (op, args) {
            (Builtin::Phase(PhaseOp::Number) | Builtin::Pid(PidOp::Index), _) => self.formula(of),
            (Builtin::Phase(PhaseOp::AnyProcess), _) => atom("any process"),
            (Builtin::Phase(PhaseOp::Rotate), [n]) => modulo(whole(Level::Product), n),
            (Builtin::Phase(PhaseOp::RotateFrom), [first, n]) => modulo(
                text(format!(
                    "({} + {})",
                    self.at(first, Level::Sum).flat(),
                    whole(Level::Sum).flat()
                )),
                n,
            ),
            (Builtin::Pid(PidOp::Successor), [n]) => {
                modulo(text(format!("({} + 1)", whole(Level::Sum).flat())), n)
            }
            // A signed difference saturates at the bounds of its type, not at 0.
            (Builtin::Integer(IntegerOp::SaturatingSub), [other]) if !self.is_signed(of) => {
                applied("max", vec![minus(other), text("0")])
            }
            (Builtin::Integer(IntegerOp::AbsDiff), [other]) => cardinality(minus(other)),
            _ => return None,
        })
    }

    fn is_signed(&self, e: &Expr) -> bool {
        self.typed.sort(&e.ty).and_then(|sort| sort.range()).is_some_and(|range| *range.start() < 0)
    }

    fn of_option(&self, op: OptionOp, option: &Expr, args: &[Expr]) -> Option<Formula> {
        let value = self.at(option, Level::Sum).flat();
        let inner =
            |closure: &Expr, level| Some(self.applied_to(closure.closure()?, &value, level));
        let or_else = |then: Doc, other: Doc| {
            (
                Level::Any,
                group(vec![
                    text(format!("if {value} ≠ ⊥ then ")),
                    then,
                    Doc::Line,
                    text("else "),
                    other,
                ]),
            )
        };
        Some(match (op, args) {
            (OptionOp::IsSomeAnd, [test]) => (
                Level::And,
                group(vec![
                    text(format!("{value} ≠ ⊥")),
                    Doc::Line,
                    text("∧ "),
                    inner(test, Level::Relation)?,
                ]),
            ),
            (OptionOp::IsNoneOr, [test]) => (
                Level::Or,
                group(vec![
                    text(format!("{value} = ⊥")),
                    Doc::Line,
                    text("∨ "),
                    inner(test, Level::And)?,
                ]),
            ),
            (OptionOp::Filter, [test]) => {
                let condition =
                    cat([text(format!("if {value} ≠ ⊥ ∧ ")), inner(test, Level::Relation)?]);
                (
                    Level::Any,
                    group(vec![
                        condition,
                        text(format!(" then {value}")),
                        Doc::Line,
                        text("else ⊥"),
                    ]),
                )
            }
            (OptionOp::Map | OptionOp::AndThen, [then]) => {
                or_else(inner(then, Level::Or)?, text("⊥"))
            }
            (OptionOp::MapOr, [other, then]) => {
                or_else(inner(then, Level::Or)?, self.at(other, Level::Any))
            }
            (OptionOp::UnwrapOr | OptionOp::Or, [other]) => {
                or_else(text(&value), self.at(other, Level::Any))
            }
            _ => return None,
        })
    }
}
