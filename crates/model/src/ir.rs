//! The intermediate representation (IR): an algorithm as data.
//!
//! The attributes `#[process]`, `#[round]`, `#[spec]`, `#[problem]` and `#[pure]` write, next to
//! the untouched Rust item, the same item as text in the form of [`text`].
//! `describe` parses these texts, infers sorts and returns one
//! [`Algorithm`]. The tools resolve it to a typed program, and read that. Only its [`encoding`] is
//! frozen.
//!
//! The IR is plain data: `Eq`, `Hash`, and what [`text::print`] prints parses back to the same
//! tree.
//!
//! Worked example. The Rust line
//!
//! ```text
//! if 2 * mailbox.len() > ctx.n() { p.vote = Some(v.clone()); }
//! ```
//!
//! is the tree (positions, `@line:column`, are kept on every list)
//!
//! ```text
//! (if@7:9 (op > (op * 2 (method len mailbox)) (method n ctx)) (set (field p vote) (variant Some v)) (unit))
//! ```

pub mod ascription;
mod bare;
mod component;
pub mod encoding;
mod faults;
mod linearizable;
pub mod reserved;
#[cfg(test)]
mod sample;
mod surroundings;
pub mod text;
mod walk;

pub use crate::datum::{Datum, Sort};
pub use component::Component;
pub use faults::Adversary;
pub use surroundings::Surroundings;

use crate::object::Mark;
use ascription::Ascription;
use std::fmt;

/// Where a construct stands in the user's file. `line` is 1-based, `column` 1-based, both 0 when
/// unknown.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, Default)]
pub struct Pos {
    /// 1-based line.
    pub line: u32,
    /// 1-based column.
    pub column: u32,
}

impl fmt::Display for Pos {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}, column {}", self.line, self.column)
    }
}

/// An expression with its place.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Expr {
    /// What it is.
    pub node: ExprNode,
    /// Where it stands.
    pub at: Pos,
}

/// Binary operators; comparison and equality are on values of one sort, arithmetic on numbers of
/// one word.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Op {
    /// `+`
    Add,
    /// `-`; of unsigned words defined only where the left side is at least the right side
    Sub,
    /// `*`
    Mul,
    /// `/`, towards zero
    Div,
    /// `%`
    Rem,
    /// `==`
    Eq,
    /// `!=`
    Ne,
    /// `<`
    Lt,
    /// `<=`
    Le,
    /// `>`
    Gt,
    /// `>=`
    Ge,
    /// `&&`, left to right
    And,
    /// `||`, left to right
    Or,
}

impl Op {
    /// All operators with their spelling.
    pub const ALL: [(Op, &'static str); 13] = [
        (Op::Add, "+"),
        (Op::Sub, "-"),
        (Op::Mul, "*"),
        (Op::Div, "/"),
        (Op::Rem, "%"),
        (Op::Eq, "=="),
        (Op::Ne, "!="),
        (Op::Lt, "<"),
        (Op::Le, "<="),
        (Op::Gt, ">"),
        (Op::Ge, ">="),
        (Op::And, "&&"),
        (Op::Or, "||"),
    ];
    /// The Rust spelling.
    pub fn symbol(self) -> &'static str {
        Op::ALL.iter().find(|(op, _)| *op == self).expect("every operator is in ALL").1
    }
    /// How strongly Rust binds it, weakest first.
    pub fn strength(self) -> u8 {
        match self {
            Op::Or => 1,
            Op::And => 2,
            Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge => 3,
            Op::Add | Op::Sub => 4,
            Op::Mul | Op::Div | Op::Rem => 5,
        }
    }
    /// The operator spelled `symbol`.
    pub fn from_symbol(symbol: &str) -> Option<Op> {
        Op::ALL.iter().find(|(_, s)| *s == symbol).map(|(op, _)| *op)
    }
}

/// The kinds of expression. References, dereferences, `clone` and `as_ref` are already erased:
/// values are values.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum ExprNode {
    /// A natural number.
    Nat(u64),
    /// `true`, `false`.
    Bool(bool),
    /// `()`.
    Unit,
    /// A variable: a parameter of the function, or bound by `let`, a pattern or a closure.
    Var(String),
    /// `e.name`, or `e.0` for tuples.
    Field(Box<Expr>, String),
    /// `s[i]`: the local state of process `i`.
    Index(Box<Expr>, Box<Expr>),
    /// A call of a free function: `broadcast`, `implies`, `Set::new`, or a `#[pure]` helper.
    Call(String, Vec<Expr>),
    /// A method call: receiver first.
    Method(String, Box<Expr>, Vec<Expr>),
    /// A binary operator.
    Op(Op, Box<Expr>, Box<Expr>),
    /// `!e`.
    Not(Box<Expr>),
    /// A closure.
    Lambda(Lambda),
    /// `Name { f: e, ..base }`; `Self` stays `Self`.
    Struct(String, Vec<(String, Expr)>, Option<Box<Expr>>),
    /// An enum value: `Some(e)`, `None`, `Progress::Block`, `Kind::A(e)`; struct-like variants name
    /// their fields.
    Variant(String, Vec<(String, Expr)>),
    /// `(a, b)`.
    Tuple(Vec<Expr>),
    /// `if c { a } else { b }`; inside `c`, `ExprNode::LetCond` may be a conjunct.
    If(Box<Expr>, Box<Expr>, Box<Expr>),
    /// `let pat = e` as a condition: true when it matches, and then binds.
    LetCond(Pat, Box<Expr>),
    /// `match e { .. }`.
    Match(Box<Expr>, Vec<Arm>),
    /// Statements, then the value of the last.
    Block(Vec<Expr>),
    /// `let pat = e;` visible to the rest of the block.
    Let(Pat, Box<Expr>),
    /// `place = e`: the place is a variable or a chain of fields.
    Set(Box<Expr>, Box<Expr>),
    /// `for pattern in source { .. }`.
    For {
        /// What the loop iterates over.
        source: Box<Expr>,
        /// A closure of the item.
        body: Box<Expr>,
        /// The loop ends after an iteration after which this holds.
        until: Option<Box<Expr>>,
    },
    /// The body of a function, behind the variables of its `&mut` parameters.
    Changing(Vec<Expr>, Box<Expr>),
    /// An expression with a written type or a mark. Its value is that of the expression.
    Ascribe(Ascription, Box<Expr>),
}

/// `|p1, p2| body`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Lambda {
    /// The parameters with the type written on them, if any.
    pub params: Vec<(Pat, Option<String>)>,
    /// The body.
    pub body: Box<Expr>,
    /// The sorts of the parameters, filled in by `sorts`; empty in freshly parsed text, not
    /// printed.
    pub sorts: Vec<Sort>,
}

/// `pat if guard => body`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Arm {
    /// The pattern.
    pub pat: Pat,
    /// The guard.
    pub guard: Option<Expr>,
    /// The body.
    pub body: Expr,
}

/// A pattern.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Pat {
    /// `_`, `..`
    Wild,
    /// A name.
    Bind(String),
    /// `name @ pat`
    At(String, Box<Pat>),
    /// A number.
    Nat(u64),
    /// `true`, `false`.
    Bool(bool),
    /// `(a, b)`.
    Tuple(Vec<Pat>),
    /// `Some(p)`, `None`, `Kind::A(p)`, with field names for struct-like variants (positional
    /// fields are "0", "1", ..).
    Variant(String, Vec<(String, Pat)>),
    /// `Name { f: p, .. }`.
    Struct(String, Vec<(String, Pat)>),
    /// `p | q`.
    Or(Vec<Pat>),
}

/// A function of the text.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Function {
    /// Its name.
    pub name: String,
    /// The names of its parameters; `_` where unnamed. Mutable ones (`p` in `update`) need no mark:
    /// the interpreter returns them.
    pub params: Vec<String>,
    /// Its body, or the reason why it is outside the subset (`#[native("reason")]`).
    pub body: Result<Expr, String>,
}

impl Function {
    /// The positions of its `&mut` parameters.
    pub fn changed_parameters(&self) -> Vec<usize> {
        let body = self.body.as_ref().map(|body| &body.unascribed().node);
        let Ok(ExprNode::Changing(changed, _)) = body else { return vec![] };

        let position = |e: &Expr| match &e.unascribed().node {
            ExprNode::Var(used) => self.params.iter().position(|name| name == used),
            _ => None,
        };
        changed.iter().filter_map(position).collect()
    }
}

/// A field of the process state.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Field {
    /// Its name.
    pub name: &'static str,
    /// Its sort.
    pub sort: Sort,
    /// Marked `#[output]`.
    pub output: bool,
    /// Marked `#[ghost]`.
    pub ghost: bool,
}

/// A round of the phase.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Round {
    /// The name of the round type.
    pub name: String,
    /// What is sent.
    pub message: Sort,
    /// `send(p, ctx)`.
    pub send: Function,
    /// `update(p, mailbox, ctx)`.
    pub update: Function,
    /// `ready(p, mailbox, ctx)`; `None`: the default.
    pub ready: Option<Function>,
    /// Its documentation.
    pub doc: String,
}

/// What a marked specification function is.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum SpecKind {
    /// `#[initial] fn(s)`: constrains all inputs together.
    Initial,
    /// `#[resilience] fn(n, &Q)`: constrains the parameters.
    Resilience,
    /// `#[safety]`: a communication predicate of every round.
    Safety,
    /// `#[property]`: over one state or over (old, new).
    Property,
    /// `#[lemma(..)]`: over (old, new), proved of these rounds (empty: of every round) and then
    /// known to what is proved of them.
    Lemma {
        /// The rounds it speaks of.
        rounds: Vec<String>,
    },
    /// `#[invariant(..)]`: a conjunct of the inductive invariant, before the first round of a phase
    /// unless it says otherwise.
    Invariant(Boundary),
    /// `#[liveness(..)]`: a communication predicate of the good phase; `rounds` empty: every round;
    /// `stage` `None`: every stage.
    Liveness {
        /// The rounds it speaks of.
        rounds: Vec<String>,
        /// The stage of the ladder whose good phase it belongs to, or [`EVENTUALLY_ALWAYS`].
        stage: Option<usize>,
    },
    /// `#[progress(stage = k)]`, or a waypoint inside the good phase with `before(..)`.
    Progress {
        /// The stage, from 1.
        stage: usize,
        /// The rounds before which it holds; empty: at the end of the phase.
        before: Vec<String>,
    },
    /// `#[termination]`: what the last stage must imply.
    Termination,
    /// `#[termination]` with a process: each process reaches it, not all at the same time.
    TerminationOfEach,
    /// `#[fair(..)]`: it holds in these rounds of infinitely many phases, whatever the other
    /// predicates do.
    Fair {
        /// The rounds it speaks of; empty: every round.
        rounds: Vec<String>,
        /// Whether it takes a process, and so is a separate assumption for each.
        is_for_each: bool,
    },
    /// `#[rank(goal)]`: it never rises until the goal holds, and falls under a fair event.
    Rank {
        /// The name of a `#[termination]` function.
        goal: String,
        /// Whether it takes the process of the goal.
        is_for_each: bool,
    },
    /// `#[sometimes]`: some reachable state, or some step, has to satisfy it.
    Sometimes,
    /// `#[restart_limit]`: a restart leads only to states that satisfy it.
    RestartLimit,
    /// No mark. Only these functions of the specification can be called.
    Helper,
}

/// The stage of `#[liveness(eventually_always)]`. Stages count from 1, so this one stands for the
/// phases between good ones: from some phase on, the predicate holds in these, too.
pub const EVENTUALLY_ALWAYS: usize = 0;

impl SpecKind {
    /// The name of the attribute; empty for a helper.
    pub fn mark(&self) -> &'static str {
        match self {
            SpecKind::Initial => "initial",
            SpecKind::Resilience => "resilience",
            SpecKind::Safety => "safety",
            SpecKind::Property => "property",
            SpecKind::Lemma { .. } => "lemma",
            SpecKind::Invariant(_) => "invariant",
            SpecKind::Liveness { .. } => "liveness",
            SpecKind::Progress { .. } => "progress",
            SpecKind::Termination | SpecKind::TerminationOfEach => "termination",
            SpecKind::Fair { .. } => "fair",
            SpecKind::Rank { .. } => "rank",
            SpecKind::Sometimes => "sometimes",
            SpecKind::RestartLimit => "restart_limit",
            SpecKind::Helper => "",
        }
    }

    /// Whether it is a `#[termination]`, with or without a process.
    pub fn is_goal(&self) -> bool {
        matches!(self, SpecKind::Termination | SpecKind::TerminationOfEach)
    }

    /// Whether the written function takes a process. Its text quantifies over that process.
    pub fn is_for_each(&self) -> bool {
        match self {
            SpecKind::Fair { is_for_each, .. } | SpecKind::Rank { is_for_each, .. } => *is_for_each,
            kind => *kind == SpecKind::TerminationOfEach,
        }
    }

    /// Whether it is a `#[liveness]` predicate that holds in every phase from some phase on.
    pub fn is_eventually_always(&self) -> bool {
        matches!(self, SpecKind::Liveness { stage: Some(EVENTUALLY_ALWAYS), .. })
    }

    /// Whether it is a `#[liveness]` predicate of `round` in a good phase of `stage`; with
    /// [`EVENTUALLY_ALWAYS`], in a phase between them.
    pub fn constrains(&self, stage: usize, round: &str) -> bool {
        let SpecKind::Liveness { rounds, stage: own } = self else { return false };
        let in_stage =
            own.map_or(stage != EVENTUALLY_ALWAYS, |own| own == stage || own == EVENTUALLY_ALWAYS);
        in_stage && (rounds.is_empty() || rounds.iter().any(|name| name == round))
    }
}

impl From<Mark> for SpecKind {
    fn from(mark: Mark) -> SpecKind {
        match mark {
            Mark::Invariant => SpecKind::Invariant(Boundary::Phase),
            Mark::Property => SpecKind::Property,
            Mark::Sometimes => SpecKind::Sometimes,
        }
    }
}

/// What a specification function speaks of: its signature, which the text does not show.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Speaks {
    /// `(s)`: one state.
    State,
    /// `(old, new)`: a state and the state one round later.
    Step,
    /// `(ho)`: the heard-of sets of a round.
    Heard,
    /// `(s, ho)`: the state before a round and its heard-of sets.
    StateHeard,
    /// `(before, now)`: the heard-of sets of a round and of the next.
    HeardTwice,
    /// `(n, parameters)`: the number of processes and the parameters.
    Size,
}

/// The round boundaries at which an invariant holds.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Boundary {
    /// Before the first round of each phase.
    Phase,
    /// Before every round.
    Always,
    /// Before the named rounds.
    Before(Vec<String>),
}

/// A function of the specification.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct SpecText {
    /// Its name.
    pub name: String,
    /// What it is.
    pub kind: SpecKind,
    /// What it speaks of.
    pub speaks: Speaks,
    /// The problem it comes from (`Consensus`), if not the algorithm's own.
    pub problem: Option<String>,
    /// Its documentation.
    pub doc: String,
    /// Its text.
    pub function: Function,
}

/// A whole algorithm as data.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Algorithm {
    /// The name in snake case: `last_voting`.
    pub name: String,
    /// The name of the state type: `LastVoting`.
    pub type_name: String,
    /// The documentation of the state type.
    pub doc: String,
    /// Type parameters: name, bounds as written, the sort they were instantiated with.
    pub generics: Vec<(String, String, Sort)>,
    /// The structs and enums that only the bodies of its own functions use.
    pub own_types: Vec<Sort>,
    /// Those that only the code of other algorithms inside it uses.
    pub imported_types: Vec<Sort>,
    /// The sort of the state.
    pub state: Sort,
    /// Its fields.
    pub fields: Vec<Field>,
    /// The sort of the parameters (`Unit` for none).
    pub parameters: Sort,
    /// The sort of requests (`Unit` for none).
    pub request: Sort,
    /// The sort of the input.
    pub input: Sort,
    /// Whether a process that has halted passes on its outputs:
    /// [`Process::TRANSFERABLE`](crate::Process::TRANSFERABLE).
    pub transferable: bool,
    /// `init(input, ctx)`.
    pub init: Function,
    /// `halted(self)`.
    pub halted: Option<Function>,
    /// `coordinator(phase, n, parameters)`.
    pub coordinator: Option<Function>,
    /// `faults(parameters)`.
    pub faults: Option<Function>,
    /// The rounds of a phase.
    pub rounds: Vec<Round>,
    /// Methods of the state named in the text (`proposal`, `decision`), and `#[pure]` helpers, by
    /// name.
    pub functions: Vec<Function>,
    /// The specification.
    pub specs: Vec<SpecText>,
    /// The problems it claims to solve.
    pub problems: Vec<String>,
    /// The algorithms inside it, in the order of the phase.
    pub components: Vec<Component>,
    /// `None` unless it mentions late messages or restarts.
    pub adversary: Option<Adversary>,
    /// The ordinary Rust around it.
    pub surroundings: Surroundings,
}

impl Algorithm {
    /// The helper or method called `name`.
    pub fn function(&self, name: &str) -> Option<&Function> {
        self.functions.iter().find(|f| f.name == name)
    }
    /// The specification function called `name`.
    pub fn spec(&self, name: &str) -> Option<&SpecText> {
        self.specs.iter().find(|s| s.name == name)
    }
    /// The functions that are marked `#[sometimes]`, each with its index in [`Algorithm::specs`].
    pub fn sometimes(&self) -> impl Iterator<Item = (usize, &SpecText)> {
        self.specs.iter().enumerate().filter(|(_, spec)| spec.kind == SpecKind::Sometimes)
    }
    /// The same for `#[restart_limit]`.
    pub fn restart_limits(&self) -> impl Iterator<Item = (usize, &SpecText)> {
        self.specs.iter().enumerate().filter(|(_, spec)| spec.kind == SpecKind::RestartLimit)
    }
    /// Whether it has a `#[fair]` function.
    pub fn has_fairness(&self) -> bool {
        self.specs.iter().any(|spec| matches!(spec.kind, SpecKind::Fair { .. }))
    }
    /// Whether every phase is good from some phase on: it has `#[liveness]` predicates, all are
    /// `eventually_always`, and no function is `#[fair]`.
    pub fn has_consecutive_good_phases(&self) -> bool {
        let mut predicates = self
            .specs
            .iter()
            .filter(|spec| matches!(spec.kind, SpecKind::Liveness { .. } | SpecKind::Fair { .. }))
            .peekable();
        predicates.peek().is_some() && predicates.all(|spec| spec.kind.is_eventually_always())
    }
    /// Whether the tools have derived it from a `Sequential` object.
    pub fn is_object(&self) -> bool {
        self.type_name == crate::object::STATE
    }
    /// Whether it uses `heardof::signatures`.
    pub fn has_signatures(&self) -> bool {
        self.rounds
            .iter()
            .map(|round| &round.message)
            .chain([&self.state])
            .any(Sort::has_signatures)
    }
    /// Every function of the text: process, rounds, helpers, specification.
    pub fn all_functions(&self) -> impl Iterator<Item = &Function> {
        std::iter::once(&self.init)
            .chain(&self.halted)
            .chain(&self.coordinator)
            .chain(&self.faults)
            .chain(
                self.rounds.iter().flat_map(|r| [&r.send, &r.update].into_iter().chain(&r.ready)),
            )
            .chain(&self.functions)
            .chain(self.specs.iter().map(|s| &s.function))
    }
    /// The same, to be changed.
    pub fn all_functions_mut(&mut self) -> impl Iterator<Item = &mut Function> {
        std::iter::once(&mut self.init)
            .chain(&mut self.halted)
            .chain(&mut self.coordinator)
            .chain(&mut self.faults)
            .chain(
                self.rounds
                    .iter_mut()
                    .flat_map(|r| [&mut r.send, &mut r.update].into_iter().chain(&mut r.ready)),
            )
            .chain(&mut self.functions)
            .chain(self.specs.iter_mut().map(|s| &mut s.function))
    }
    /// The bodies of those that are not native, to be changed.
    pub fn bodies_mut(&mut self) -> impl Iterator<Item = &mut Expr> {
        self.all_functions_mut().flat_map(|function| &mut function.body)
    }
    /// The structs and enums that occur in no state, message, input, parameter or request.
    pub fn local_types(&self) -> impl Iterator<Item = &Sort> {
        self.own_types.iter().chain(&self.imported_types)
    }
    /// The sorts that contain every struct and enum of the algorithm.
    pub fn declared_sorts(&self) -> Vec<&Sort> {
        let mut sorts = vec![&self.state, &self.parameters, &self.input, &self.request];
        sorts.extend(self.rounds.iter().map(|round| &round.message));
        sorts.extend(self.local_types());
        sorts
    }
    /// Every sort outside the functions, also those of its components, to be changed.
    pub fn sorts_mut(&mut self) -> Vec<&mut Sort> {
        let mut sorts =
            vec![&mut self.state, &mut self.parameters, &mut self.request, &mut self.input];
        sorts.extend(self.generics.iter_mut().map(|(.., sort)| sort));
        sorts.extend(self.own_types.iter_mut().chain(&mut self.imported_types));
        sorts.extend(self.fields.iter_mut().map(|field| &mut field.sort));
        sorts.extend(self.rounds.iter_mut().map(|round| &mut round.message));
        for Component { key, algorithm, .. } in &mut self.components {
            sorts.extend(key);
            sorts.extend(algorithm.sorts_mut());
        }
        sorts
    }
}

impl Expr {
    /// An expression at no particular place.
    pub fn new(node: ExprNode) -> Expr {
        Expr { node, at: Pos::default() }
    }
}
