//! Patterns as tests and projections, which the other passes understand.
//!
//! Worked example: `match (a, b) { (Some(x), Some(y)) => x == y, _ => true }` becomes
//! `!(a.is_some() && b.is_some()) || a.Some.0 == b.Some.0`. A projection occurs only behind its test.

use crate::typed::{Constructor, Expr, Member, Node, OptionOp, Pattern, Ty, Typed, Variable};
use heardof_model::ir::{Op, Pos, Sort};
use std::collections::BTreeMap;

/// What the variables in scope stand for.
pub(super) type Scope = BTreeMap<Variable, Expr>;

/// The name of the projection of an option.
const PAYLOAD: &str = "Some.0";

/// The option whose value `e` is.
pub(super) fn option_of(e: &Expr) -> Option<&Expr> {
    match &e.node {
        Node::Field(option, member) if member.name == PAYLOAD => Some(option),
        _ => None,
    }
}

/// Binds the variables of `pattern` to the parts of `value`, and returns the condition under which
/// it matches. `None` if the type of a part is unknown.
pub(super) fn bind(
    typed: &Typed,
    pattern: &Pattern,
    value: &Expr,
    scope: &mut Scope,
) -> Option<Expr> {
    let mut test = boolean(Node::Bool(true));
    match pattern {
        Pattern::Wild => {}
        Pattern::Bind(variable) => drop(scope.insert(variable.clone(), value.clone())),
        Pattern::At(variable, inner) => {
            scope.insert(variable.clone(), value.clone());
            test = bind(typed, inner, value, scope)?;
        }
        Pattern::Bool(true) => test = value.clone(),
        Pattern::Bool(false) => test = not(value.clone()),
        Pattern::Nat(_) => test = opaque_test(pattern.clone(), value),
        Pattern::Tuple(parts) => {
            let Ty::Tuple(types) = &value.ty else { return parts.is_empty().then_some(test) };
            for (index, (part, ty)) in parts.iter().zip(types).enumerate() {
                let component = match &value.node {
                    Node::Tuple(components) => components[index].clone(),
                    _ => field(value, index, index.to_string(), ty.clone()),
                };
                test = and(test, bind(typed, part, &component, scope)?);
            }
        }
        Pattern::Construct(constructor, parts) => {
            let of_option = |op: OptionOp| boolean(Node::Builtin(op.into(), vec![value.clone()]));
            test = match constructor {
                Constructor::Struct(_) => test,
                Constructor::Some => of_option(OptionOp::IsSome),
                Constructor::None => of_option(OptionOp::IsNone),
                _ => opaque_test(Pattern::Construct(*constructor, vec![]), value),
            };
            for (member, part) in parts {
                let projected = projection(typed, value, *constructor, member)?;
                test = and(test, bind(typed, part, &projected, scope)?);
            }
        }
        Pattern::Or(alternatives) => {
            let (last, earlier) = alternatives.split_last()?;
            test = bind(typed, last, value, scope)?;
            for alternative in earlier.iter().rev() {
                let mut own = Scope::new();
                let matches = bind(typed, alternative, value, &mut own)?;
                for (variable, part) in own {
                    let otherwise = scope.remove(&variable)?;
                    scope.insert(variable, select(matches.clone(), part, otherwise));
                }
                test = or(matches, test);
            }
        }
    }
    Some(test)
}

fn projection(typed: &Typed, value: &Expr, of: Constructor, member: &Member) -> Option<Expr> {
    let in_variant = format!("{}.{}", of.name(), member.name);
    let (name, ty) = match (typed.sort(&value.ty)?, of) {
        (Sort::Option(inner), _) => (PAYLOAD.into(), Ty::of(&inner)),
        (Sort::Struct(_, fields), _) => (member.name.clone(), Ty::of(&fields.get(member.index)?.1)),
        (Sort::Enum(name, variants), Constructor::Variant { index, .. }) => {
            (format!("{name}::{in_variant}"), Ty::of(&variants.get(index)?.1.get(member.index)?.1))
        }
        _ => return None,
    };
    Some(field(value, member.index, name, ty))
}

fn field(value: &Expr, index: usize, name: String, ty: Ty) -> Expr {
    Expr::new(Node::Field(Box::new(value.clone()), Member { index, name }), ty, value.at)
}

/// A test of which the passes know only that it depends on `value` alone.
fn opaque_test(pattern: Pattern, value: &Expr) -> Expr {
    boolean(Node::LetCond(pattern, Box::new(value.clone())))
}

/// `if test { then } else { otherwise }`, with connectives if it is a condition.
pub(super) fn select(test: Expr, then: Expr, otherwise: Expr) -> Expr {
    match (&then.node, &otherwise.node) {
        _ if test.node == Node::Bool(true) => then,
        (Node::Bool(true), Node::Bool(false)) => test,
        (_, Node::Bool(true)) => or(not(test), then),
        (_, Node::Bool(false)) => and(test, then),
        (Node::Bool(true), _) => or(test, otherwise),
        (Node::Bool(false), _) => and(not(test), otherwise),
        _ if then.ty == Ty::Bool => and(or(not(test.clone()), then), or(test, otherwise)),
        _ => {
            let ty = then.ty.clone();
            Expr::new(Node::If(test.into(), then.into(), otherwise.into()), ty, Pos::default())
        }
    }
}

pub(super) fn and(a: Expr, b: Expr) -> Expr {
    match (&a.node, &b.node) {
        (Node::Bool(true), _) => b,
        (_, Node::Bool(true)) => a,
        _ => boolean(Node::Op(Op::And, a.into(), b.into())),
    }
}

fn or(a: Expr, b: Expr) -> Expr {
    boolean(Node::Op(Op::Or, a.into(), b.into()))
}

fn not(e: Expr) -> Expr {
    boolean(Node::Not(e.into()))
}

fn boolean(node: Node) -> Expr {
    Expr::new(node, Ty::Bool, Pos::default())
}
