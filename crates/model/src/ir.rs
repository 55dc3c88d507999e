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

mod algorithm;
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
pub use algorithm::Algorithm;
pub use component::Component;
pub use faults::Adversary;
pub use surroundings::Surroundings;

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
            SpecKind::Termination => "termination",
            SpecKind::Sometimes => "sometimes",
            SpecKind::RestartLimit => "restart_limit",
            SpecKind::Helper => "",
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

impl Expr {
    /// An expression at no particular place.
    pub fn new(node: ExprNode) -> Expr {
        Expr { node, at: Pos::default() }
    }
}
