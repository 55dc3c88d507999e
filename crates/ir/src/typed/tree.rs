//! The nodes of the typed program.

use crate::sorts::Ty;
use heardof_builtins::{Builtin, Effects};
use heardof_model::ir::{Op, Pos};
use std::sync::Arc;

/// An expression. Equality ignores positions.
#[derive(Clone, Debug)]
pub struct Expr {
    /// What it is.
    pub node: Node,
    /// Its type; for a closure that of its body. [`Ty::Var`] remains where no value can occur, as
    /// in an unused `None`.
    pub ty: Ty,
    /// Its position in the user's file.
    pub at: Pos,
    effects: Effects,
}

/// The kinds of expression.
#[derive(Clone, PartialEq, Debug)]
pub enum Node {
    /// An integer literal.
    Nat(u64),
    /// `true`, `false`
    Bool(bool),
    /// `()`
    Unit,
    /// A variable.
    Var(Variable),
    /// A field of a struct or tuple.
    Field(Box<Expr>, Member),
    /// `s[i]`
    Index(Box<Expr>, Box<Expr>),
    /// A call of a helper, or of a method of the state with the receiver first.
    Call(Callee, Vec<Expr>),
    /// A built-in operation. The arguments match its row, with the receiver first if it has one.
    /// Only the assertion of `range` has a further one, `()`.
    Builtin(Builtin, Vec<Expr>),
    /// A binary operator.
    Op(Op, Box<Expr>, Box<Expr>),
    /// `!e`
    Not(Box<Expr>),
    /// A closure, which is always an argument of a built-in operation.
    Lambda(Lambda),
    /// A struct or variant: the fields in evaluation order, and `..base`.
    Construct(Constructor, Vec<(Member, Expr)>, Option<Box<Expr>>),
    /// `(a, b)`
    Tuple(Vec<Expr>),
    /// `if c { a } else { b }`
    If(Box<Expr>, Box<Expr>, Box<Expr>),
    /// `let pattern = e` as a conjunct of a condition.
    LetCond(Pattern, Box<Expr>),
    /// `match e { .. }`
    Match(Box<Expr>, Vec<Arm>),
    /// Statements; the value is that of the last.
    Block(Vec<Expr>),
    /// `let pattern = e;`
    Let(Pattern, Box<Expr>),
    /// `place = e`
    Set(Box<Expr>, Box<Expr>),
    /// `for pattern in source { body }`
    For(Box<Loop>),
}

/// A loop over an iterator chain. Its body is the only repeated code that may assign to variables
/// around it.
#[derive(Clone, PartialEq, Debug)]
pub struct Loop {
    /// What each item is bound to.
    pub pattern: Pattern,
    /// The iterator.
    pub source: Expr,
    /// The body.
    pub body: Expr,
    /// Evaluated after each iteration; the loop ends if it holds. It is how `break` and `return`
    /// leave the loop.
    pub until: Option<Expr>,
}

/// A variable. Its id is unique in the algorithm.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub struct Variable {
    /// Its identity.
    pub id: u32,
    /// Its name, for printing.
    pub name: Arc<str>,
}

/// A field.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Member {
    /// Its index in the declaration.
    pub index: usize,
    /// Its name; `0`, `1`, .. if it is positional.
    pub name: String,
}

/// A function of the algorithm, as a call refers to it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Callee {
    /// Its index in [`Typed::helpers`](super::Typed::helpers).
    pub index: usize,
    pub(super) effects: Effects,
}

/// What builds a value, or takes it apart in a pattern.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Constructor {
    /// `None`
    None,
    /// `Some`
    Some,
    /// `Progress::GoAhead`
    GoAhead,
    /// `Progress::Deadline`
    Deadline,
    /// `Progress::Block`
    Block,
    /// `Progress::Sync`
    Sync,
    /// `Faults::Benign`
    Benign,
    /// `Faults::Value`
    ValueFaults,
    /// `Faults::Byzantine`
    Byzantine,
    /// A struct of the algorithm.
    Struct(&'static str),
    /// A variant of an enum of the algorithm.
    Variant {
        /// The enum.
        of: &'static str,
        /// The index of the variant in the declaration.
        index: usize,
        /// The name of the variant.
        name: &'static str,
    },
}

/// `|p, q| body`
#[derive(Clone, PartialEq, Debug)]
pub struct Lambda {
    /// The parameters with their types.
    pub params: Vec<(Pattern, Ty)>,
    /// The body.
    pub body: Box<Expr>,
}

/// `pat if guard => body`
#[derive(Clone, PartialEq, Debug)]
pub struct Arm {
    /// The pattern.
    pub pat: Pattern,
    /// The guard.
    pub guard: Option<Expr>,
    /// The body.
    pub body: Expr,
}

/// A pattern.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Pattern {
    /// `_`
    Wild,
    /// A name.
    Bind(Variable),
    /// `name @ pattern`
    At(Variable, Box<Pattern>),
    /// An integer literal.
    Nat(u64),
    /// `true`, `false`
    Bool(bool),
    /// `(a, b)`
    Tuple(Vec<Pattern>),
    /// A struct or variant, with some of its fields.
    Construct(Constructor, Vec<(Member, Pattern)>),
    /// `p | q`; all alternatives bind the same variables.
    Or(Vec<Pattern>),
}

impl Constructor {
    /// The name of the struct or variant, without that of its enum.
    pub fn name(self) -> &'static str {
        match self {
            Constructor::None => "None",
            Constructor::Some => "Some",
            Constructor::GoAhead => "GoAhead",
            Constructor::Deadline => "Deadline",
            Constructor::Block => "Block",
            Constructor::Sync => "Sync",
            Constructor::Benign => "Benign",
            Constructor::ValueFaults => "Value",
            Constructor::Byzantine => "Byzantine",
            Constructor::Struct(name) | Constructor::Variant { name, .. } => name,
        }
    }
}

impl PartialEq for Expr {
    fn eq(&self, other: &Expr) -> bool {
        self.ty == other.ty && self.node == other.node
    }
}

impl Node {
    /// The effects of the node itself, without those of its children.
    pub fn own_effects(&self) -> Effects {
        match self {
            Node::Builtin(op, _) => op.effects(),
            // A helper assigns to its own variables only.
            Node::Call(callee, _) => callee.effects.without(Effects::ASSIGNS),
            Node::Index(..) => Effects::STATE,
            Node::Set(..) => Effects::ASSIGNS,
            Node::Construct(Constructor::Block | Constructor::Sync, ..) => Effects::BLOCKS,
            Node::Nat(_)
            | Node::Bool(_)
            | Node::Unit
            | Node::Var(_)
            | Node::Field(..)
            | Node::Op(..)
            | Node::Not(_) => Effects::NONE,
            Node::Lambda(_)
            | Node::Construct(..)
            | Node::Tuple(_)
            | Node::If(..)
            | Node::Match(..)
            | Node::Block(_) => Effects::NONE,
            Node::Let(..) | Node::LetCond(..) | Node::For(_) => Effects::NONE,
        }
    }
}

/// The children of a node in evaluation order, shared or mutable.
macro_rules! children {
    ($node:expr, $iter:ident, $($mutable:tt)?) => {
        match $node {
            Node::Nat(_) | Node::Bool(_) | Node::Unit | Node::Var(_) => vec![],
            Node::Field(e, _) | Node::Not(e) | Node::LetCond(_, e) | Node::Let(_, e) => vec![&$($mutable)? **e],
            Node::Index(a, b) | Node::Op(_, a, b) | Node::Set(a, b) => vec![&$($mutable)? **a, b],
            Node::Call(_, es) | Node::Builtin(_, es) | Node::Tuple(es) | Node::Block(es) => es.$iter().collect(),
            Node::Lambda(closure) => vec![&$($mutable)? *closure.body],
            Node::Construct(_, fields, base) => fields.$iter().map(|(_, e)| e).chain(base.$iter().map(|e| &$($mutable)? **e)).collect(),
            Node::For(repeated) => {
                let Loop { source, body, until, .. } = &$($mutable)? **repeated;
                [source, body].into_iter().chain(until).collect()
            }
            Node::If(c, a, b) => vec![&$($mutable)? **c, a, b],
            Node::Match(e, arms) => {
                let parts = arms.$iter().flat_map(|Arm { guard, body, .. }| guard.$iter().chain([body]));
                std::iter::once(&$($mutable)? **e).chain(parts).collect()
            }
        }
    };
}

impl Expr {
    /// An expression, with the effects that follow from its parts.
    pub fn new(node: Node, ty: Ty, at: Pos) -> Expr {
        let mut e = Expr { effects: node.own_effects(), node, ty, at };
        e.effects |= e.children().into_iter().map(Expr::effects).collect();
        e
    }

    /// What evaluating it may read or do.
    pub fn effects(&self) -> Effects {
        self.effects
    }

    /// The direct children.
    pub fn children(&self) -> Vec<&Expr> {
        children!(&self.node, iter,)
    }

    /// Calls `visit` on this node and every node below it, parents first. Calls are not followed.
    pub fn walk<'a>(&'a self, visit: &mut dyn FnMut(&'a Expr)) {
        visit(self);
        self.children().into_iter().for_each(|child| child.walk(visit));
    }

    /// Whether some node at or below this one satisfies `test`. Calls are not followed.
    pub fn any(&self, test: &dyn Fn(&Expr) -> bool) -> bool {
        test(self) || self.children().into_iter().any(|child| child.any(test))
    }

    /// The expression with each node replaced by `replace`, children first.
    #[must_use]
    pub fn rewritten(mut self, replace: &mut dyn FnMut(Expr) -> Expr) -> Expr {
        let children: Vec<&mut Expr> = children!(&mut self.node, iter_mut, mut);
        for child in children {
            *child = std::mem::replace(child, Expr::new(Node::Unit, Ty::Unit, Pos::default()))
                .rewritten(replace);
        }
        replace(Expr::new(self.node, self.ty, self.at))
    }

    /// The variable that it is.
    pub fn variable(&self) -> Option<&Variable> {
        if let Node::Var(variable) = &self.node { Some(variable) } else { None }
    }

    /// Whether it mentions `variable`.
    pub fn mentions(&self, variable: &Variable) -> bool {
        self.any(&|e| e.variable() == Some(variable))
    }

    /// The arguments, with the receiver first, if it is a call of `op`.
    pub fn call_of(&self, op: impl Into<Builtin>) -> Option<&[Expr]> {
        match &self.node {
            Node::Builtin(called, args) if *called == op.into() => Some(args),
            _ => None,
        }
    }

    /// The closure that it is.
    pub fn closure(&self) -> Option<&Lambda> {
        if let Node::Lambda(closure) = &self.node { Some(closure) } else { None }
    }
}

impl Pattern {
    /// The variables that it binds.
    pub fn variables(&self) -> Vec<&Variable> {
        match self {
            Pattern::Wild | Pattern::Nat(_) | Pattern::Bool(_) => vec![],
            Pattern::Bind(variable) => vec![variable],
            Pattern::At(variable, inner) => {
                std::iter::once(variable).chain(inner.variables()).collect()
            }
            Pattern::Tuple(parts) => parts.iter().flat_map(Pattern::variables).collect(),
            Pattern::Construct(_, fields) => {
                fields.iter().flat_map(|(_, part)| part.variables()).collect()
            }
            Pattern::Or(alternatives) => {
                alternatives.first().map(Pattern::variables).unwrap_or_default()
            }
        }
    }
}
