//! What the source says about an expression beyond its value: written types, and the marks that the
//! translation leaves for assembly. Inference reads both; the typed program contains neither.
//!
//! | text | meaning |
//! |---|---|
//! | `(ascribe "u8" e)` | `e` has the type `u8` |
//! | `(ascribe-variable x "u8" e)` | the variable `x` has the type `u8` |
//! | `(ascribe-variable 0 "u8" e)` | the first parameter has the type `u8` |
//! | `(ascribe-variable closure-0 "u8" e)` | the same of the closure whose body this is |
//! | `(ascribe ".clone" e)` | a [`Mark`] |

use super::{Algorithm, Expr, ExprNode};
use std::fmt;

/// The first part of an [`ExprNode::Ascribe`].
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Ascription {
    /// A type, as Rust spells it.
    Type(Subject, String),
    /// It is present only until the algorithm is assembled.
    Mark(Mark),
}

/// What has a written type.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Subject {
    /// The expression inside the ascription.
    Value,
    /// A variable in scope.
    Variable(String),
    /// The parameter of the function at this position.
    Parameter(usize),
    /// The same for the closure whose body this is.
    ClosureParameter(usize),
}

/// What the source does with the marked expression `e`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Mark {
    /// It applies an operation that has no effect in the IR.
    Erased {
        /// The name of the method, such as `clone`, or `*`.
        operation: String,
        /// Whether only the user's code can define it for a struct or an enum.
        is_never_standard: bool,
    },
    /// `e;`, whose type is `()`.
    Statement,
    /// The operand `e` is a place that the call may change.
    Changeable,
    /// The operand `e` is a mutable reference, which the call must not change.
    Unchangeable,
    /// The operand `e` is a mutable reference to a mutable reference.
    Nested,
    /// The place `e` must not change here: the IR has read it, and Rust has not.
    ReadLater,
    /// `e` is an array literal.
    Array,
    /// `e` may be the default of a type parameter.
    GenericDefault,
    /// `e` is the error that a `?` passes to `From::from`.
    Propagated,
    /// `e` is the result of a `+=` or the like whose right side runs first, as it does for integers
    /// only.
    RightFirst,
    /// `e` is a pair of the body, and of the same with the code that the body leaves out.
    Complete,
    /// `e` is the literal with this number in both of these bodies.
    Literal(usize),
    /// In the body `e`, the parameter at this position may be a mutable reference.
    Opaque(usize),
    /// The parameter at this position may point to a mutable reference.
    OpaquePointee(usize),
}

/// The marks without data, and their texts behind the dot.
const PLAIN_MARKS: [(Mark, &str); 10] = [
    (Mark::Statement, ";"),
    (Mark::Changeable, "&mut"),
    (Mark::Unchangeable, "&mut-part"),
    (Mark::Nested, "nested"),
    (Mark::ReadLater, "read-later"),
    (Mark::Array, "array"),
    (Mark::GenericDefault, "generic-default"),
    (Mark::Propagated, "?"),
    (Mark::RightFirst, "right-first"),
    (Mark::Complete, "complete"),
];

impl Ascription {
    /// The written type of the expression itself.
    pub fn of_value(written: impl Into<String>) -> Ascription {
        Ascription::Type(Subject::Value, written.into())
    }

    /// The node that states it around `inner`.
    pub fn around(self, inner: Expr) -> ExprNode {
        ExprNode::Ascribe(self, Box::new(inner))
    }

    /// The ascription with this text. `None` for a mark that does not exist.
    pub(super) fn parse(subject: Subject, text: &str) -> Option<Ascription> {
        let Some(name) = text.strip_prefix('.') else {
            return Some(Ascription::Type(subject, text.into()));
        };

        let plain = PLAIN_MARKS.iter().find(|(_, text)| *text == name);
        let mark = match (subject, name) {
            (Subject::Parameter(position), "opaque") => Mark::Opaque(position),
            (Subject::Parameter(position), "opaque-pointee") => Mark::OpaquePointee(position),
            (Subject::Value, _) if let Some((mark, _)) = plain => mark.clone(),
            (Subject::Value, _) if let Some(number) = name.strip_prefix("literal-") => {
                Mark::Literal(number.parse().ok()?)
            }
            (Subject::Value, _) => Mark::Erased {
                operation: name.trim_end_matches('!').into(),
                is_never_standard: name.ends_with('!'),
            },
            _ => return None,
        };
        Some(Ascription::Mark(mark))
    }

    /// The inverse of [`Ascription::parse`].
    pub(super) fn text(&self) -> (Subject, String) {
        let (subject, name) = match self {
            Ascription::Type(subject, written) => return (subject.clone(), written.clone()),
            Ascription::Mark(Mark::Opaque(k)) => (Subject::Parameter(*k), "opaque".into()),
            Ascription::Mark(Mark::OpaquePointee(k)) => {
                (Subject::Parameter(*k), "opaque-pointee".into())
            }
            Ascription::Mark(Mark::Literal(number)) => {
                (Subject::Value, format!("literal-{number}"))
            }
            Ascription::Mark(Mark::Erased { operation, is_never_standard }) => {
                (Subject::Value, operation.clone() + if *is_never_standard { "!" } else { "" })
            }
            Ascription::Mark(mark) => {
                let plain = PLAIN_MARKS.iter().find(|(plain, _)| plain == mark);
                (Subject::Value, plain.expect("the other marks have no data").1.into())
            }
        };
        (subject, format!(".{name}"))
    }
}

impl Subject {
    /// The subject of `ascribe-variable` with this text.
    pub(super) fn parse(text: &str) -> Subject {
        match (text.parse(), text.strip_prefix("closure-").map(str::parse)) {
            (Ok(position), _) => Subject::Parameter(position),
            (_, Some(Ok(position))) => Subject::ClosureParameter(position),
            _ => Subject::Variable(text.into()),
        }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Subject::Value => Ok(()),
            Subject::Variable(name) => f.write_str(name),
            Subject::Parameter(position) => write!(f, "{position}"),
            Subject::ClosureParameter(position) => write!(f, "closure-{position}"),
        }
    }
}

impl Expr {
    /// The expression inside the ascriptions around it, if any.
    pub fn unascribed(&self) -> &Expr {
        if let ExprNode::Ascribe(_, inner) = &self.node { inner.unascribed() } else { self }
    }

    /// Whether it is an [`ExprNode::Ascribe`].
    pub fn is_ascription(&self) -> bool {
        matches!(self.node, ExprNode::Ascribe(..))
    }

    /// The mark that it is, and the marked expression.
    pub fn mark(&self) -> Option<(&Mark, &Expr)> {
        match &self.node {
            ExprNode::Ascribe(Ascription::Mark(mark), inner) => Some((mark, inner)),
            _ => None,
        }
    }

    /// Whether this mark is among the ascriptions around it.
    pub fn has_mark(&self, wanted: &Mark) -> bool {
        let ExprNode::Ascribe(ascription, inner) = &self.node else { return false };
        matches!(ascription, Ascription::Mark(mark) if mark == wanted) || inner.has_mark(wanted)
    }

    /// Removes the ascriptions in it for which `is_removed` holds.
    pub fn remove_ascriptions(&mut self, is_removed: &dyn Fn(&Ascription) -> bool) {
        self.walk_mut(&mut |e| {
            while let ExprNode::Ascribe(ascription, inner) = &mut e.node
                && is_removed(ascription)
            {
                *e = std::mem::replace(inner, Expr::new(ExprNode::Unit));
            }
        });
    }
}

/// Replaces each mark by its expression. `have_values` says of each [`Mark::Statement`], in order,
/// whether its expression has a value.
pub fn remove_marks(algorithm: &mut Algorithm, have_values: &[bool]) {
    let mut have_values = have_values.iter();
    for body in algorithm.bodies_mut() {
        body.walk_mut(&mut |e| {
            while let Some((mark, inner)) = e.mark() {
                let has_value = *mark == Mark::Statement && have_values.next() == Some(&true);
                let unit = Expr { node: ExprNode::Unit, at: e.at };
                *e = if has_value {
                    Expr { node: ExprNode::Block(vec![inner.clone(), unit]), at: e.at }
                } else {
                    inner.clone()
                };
            }
        });
    }
}

/// The algorithm without its written types; `None` if it has none.
pub fn erased(algorithm: &Algorithm) -> Option<Algorithm> {
    let mut bodies = algorithm.all_functions().flat_map(|f| &f.body);
    if !bodies.any(|body| body.any(&Expr::is_ascription)) {
        return None;
    }

    let mut erased = algorithm.clone();
    erased.bodies_mut().for_each(|body| body.remove_ascriptions(&|_| true));
    Some(erased)
}
