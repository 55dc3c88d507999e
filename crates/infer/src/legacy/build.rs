//! Formulas over a system `s`, as the attributes would have read them from Rust.

use heardof_core::ir::{Expr, ExprNode, Lambda, Op, Pat};
use heardof_core::typed::{Builtin, FunctionOp, Owner, SystemOp, source};

#[inline]
pub fn var(name: &str) -> Expr {
    Expr::new(ExprNode::Var(name.into()))
}
#[inline]
pub fn nat(k: u64) -> Expr {
    Expr::new(ExprNode::Nat(k))
}
#[inline]
pub fn method(op: impl Into<Builtin>, of: Expr, arguments: impl IntoIterator<Item = Expr>) -> Expr {
    Expr::new(source::call(op, std::iter::once(of).chain(arguments)))
}
/// The operation that [`method`] built. Templates call methods of the system `s` and of options
/// only.
#[inline]
pub fn operation(e: &Expr) -> Option<Builtin> {
    let ExprNode::Method(name, receiver, _) = &e.node else { return None };
    Builtin::find(if receiver.node == s().node { Owner::System } else { Owner::Option }, name)
}
#[inline]
pub fn op(op: Op, a: Expr, b: Expr) -> Expr {
    Expr::new(ExprNode::Op(op, Box::new(a), Box::new(b)))
}
#[inline]
pub fn eq(a: Expr, b: Expr) -> Expr {
    op(Op::Eq, a, b)
}
#[inline]
pub fn or(a: Expr, b: Expr) -> Expr {
    op(Op::Or, a, b)
}
/// All of them, at least one, from left to right.
#[inline]
pub fn and(parts: impl IntoIterator<Item = Expr>) -> Expr {
    let all = parts.into_iter().reduce(|a, b| op(Op::And, a, b));
    all.expect("a conjunction of templates has a part")
}
#[inline]
pub fn not(e: Expr) -> Expr {
    Expr::new(ExprNode::Not(Box::new(e)))
}
#[inline]
pub fn implies(a: Expr, b: Expr) -> Expr {
    Expr::new(source::call(FunctionOp::Implies, [a, b]))
}
#[inline]
pub fn some(e: Expr) -> Expr {
    Expr::new(source::option(Some(e)))
}
/// `|a, b| body`, where the parameters may have a type written on them.
#[inline]
pub fn lambda(names: &[&str], ty: Option<String>, body: Expr) -> Expr {
    let params = names.iter().map(|name| (Pat::Bind(name.to_string()), ty.clone())).collect();
    Expr::new(ExprNode::Lambda(Lambda { params, body: Box::new(body), sorts: vec![] }))
}
/// `s`
#[inline]
pub fn s() -> Expr {
    var("s")
}
/// `s.op()`
#[inline]
pub fn of_s(op: SystemOp) -> Expr {
    method(op, s(), [])
}
/// `s[i].field`
#[inline]
pub fn at(i: Expr, field: &str) -> Expr {
    let state = Expr::new(ExprNode::Index(Box::new(s()), Box::new(i)));
    Expr::new(ExprNode::Field(Box::new(state), field.into()))
}
/// `s.initially(j).field`
#[inline]
pub fn first(j: Expr, field: &str) -> Expr {
    Expr::new(ExprNode::Field(Box::new(method(SystemOp::Initially, s(), [j])), field.into()))
}
/// `s.forall(|i| body)`, `s.exists(|j| body)`, `s.count(|j| body)`
#[inline]
pub fn over(quantifier: SystemOp, i: &str, body: Expr) -> Expr {
    method(quantifier, s(), [lambda(&[i], None, body)])
}
/// `s.forall(|i| body)`
#[inline]
pub fn forall(body: Expr) -> Expr {
    over(SystemOp::Forall, "i", body)
}
/// `s.forall_pairs(|i, j| body)`
#[inline]
pub fn pairs(body: Expr) -> Expr {
    method(SystemOp::ForallPairs, s(), [lambda(&["i", "j"], None, body)])
}
/// `many * s.count(|j| body) > of * s.n()`
#[inline]
pub fn more_than((many, of): (u64, u64), j: &str, body: Expr) -> Expr {
    let times = |k: u64, e: Expr| if k == 1 { e } else { op(Op::Mul, nat(k), e) };
    op(Op::Gt, times(many, over(SystemOp::Count, j, body)), times(of, of_s(SystemOp::N)))
}
