//! A formula without helpers: each call is replaced by the helper's body, and every parameter of a
//! closure gets a new id.
//!
//! Worked example: `s.forall(|i| s[i].decision().is_some())` with
//! `fn decision(&self) -> Option<V> { self.decision }` becomes
//! `s.forall(|i| s[i].decision.is_some())`.
//!
//! A value that indexes a sequence of the state may panic where it is bound. It also stays there,
//! as a statement of a block.

use super::patterns::{self, Scope, and, option_of, select};
use crate::typed::{
    Arm, Constructor, Effects, Expr, Function, Lambda, Node, Pattern, Typed, Variable, VecOp,
};
use heardof_model::ir::Op;

/// The most nodes of a flat formula. Substitution can double the size at each `let` or call.
const MAX_NODES: usize = 20_000;
/// The most levels of a flat formula, over which the other passes recurse.
const MAX_DEPTH: usize = 400;

const DESTRUCTURES: &str = "it destructures a value of an unknown type";
const HAS_STATEMENTS: &str = "it has statements, which are not analysed";
const TOO_LARGE: &str = "it is too large to be analysed";

/// The flat form of a specification function, or why it has none.
pub(super) fn flat(typed: &Typed, function: &Function) -> Result<Expr, String> {
    Flattener { typed, next_id: u32::MAX, nodes: 0 }.body(function, &Scope::new())
}

struct Flattener<'a> {
    typed: &'a Typed,
    /// Counts down, since the ids of the typed program count up from 0.
    next_id: u32,
    nodes: usize,
}

fn depth(e: &Expr) -> usize {
    1 + e.children().into_iter().map(depth).max().unwrap_or(0)
}

/// Whether a condition has a `let` among its conjuncts.
fn has_pattern(condition: &Expr) -> bool {
    match &condition.node {
        Node::Op(Op::And, a, b) => has_pattern(a) || has_pattern(b),
        node => matches!(node, Node::LetCond(..)),
    }
}

fn indexes_state(e: &Expr) -> bool {
    e.any(&|e| {
        e.call_of(VecOp::At).or(e.call_of(VecOp::Slice)).is_some()
            && e.effects().contains(Effects::STATE)
    })
}

/// `result`, after those of the `bound` values that may panic in a cut.
fn after(mut bound: Vec<Expr>, result: Expr) -> Expr {
    bound.retain(indexes_state);
    if bound.is_empty() {
        return result;
    }
    let (ty, at) = (result.ty.clone(), result.at);
    bound.push(result);
    Expr::new(Node::Block(bound), ty, at)
}

impl Flattener<'_> {
    fn body(&mut self, function: &Function, scope: &Scope) -> Result<Expr, String> {
        let body = function
            .body
            .as_ref()
            .map_err(|native| format!("`{}` is native: {native}", function.name))?;
        self.expr(body, scope)
    }

    fn expr(&mut self, e: &Expr, scope: &Scope) -> Result<Expr, String> {
        self.nodes += 1;
        if self.nodes > MAX_NODES {
            return Err(TOO_LARGE.into());
        }
        let node = match &e.node {
            Node::Var(variable) => {
                let value = scope.get(variable).unwrap_or(e);
                value.walk(&mut |_| self.nodes += 1);
                return if depth(value) > MAX_DEPTH {
                    Err(TOO_LARGE.into())
                } else {
                    Ok(value.clone())
                };
            }
            Node::Call(callee, args) => {
                let function = self.typed.function(*callee);
                let values = self.all(args, scope)?;
                let arguments = function.params.iter().cloned().zip(values.clone()).collect();
                return Ok(after(values, self.body(function, &arguments)?));
            }
            Node::Block(items) => return self.block(e, items, scope),
            Node::Match(value, arms) => return self.arms(value, arms, scope),
            Node::LetCond(..) => return self.condition(e, &mut scope.clone()),
            Node::Op(..) if has_pattern(e) => return self.condition(e, &mut scope.clone()),
            Node::If(condition, then, otherwise) if has_pattern(condition) => {
                let mut inner = scope.clone();
                let test = self.condition(condition, &mut inner)?;
                let then = self.expr(then, &inner)?;
                return Ok(select(self.counted(test)?, then, self.expr(otherwise, scope)?));
            }
            Node::Set(..) | Node::Let(..) => return Err(HAS_STATEMENTS.into()),
            Node::Builtin(op, _) if op.effects().contains(Effects::ASSIGNS) => {
                return Err(HAS_STATEMENTS.into());
            }
            Node::Builtin(op, args) => Node::Builtin(*op, self.all(args, scope)?),
            Node::Lambda(closure) => Node::Lambda(self.closure(closure, scope)?),
            Node::Nat(_) | Node::Bool(_) | Node::Unit => e.node.clone(),
            Node::Field(of, member) => Node::Field(self.boxed(of, scope)?, member.clone()),
            Node::Index(system, i) => {
                Node::Index(self.boxed(system, scope)?, self.boxed(i, scope)?)
            }
            Node::Op(op, a, b) => Node::Op(*op, self.boxed(a, scope)?, self.boxed(b, scope)?),
            Node::Not(inner) => Node::Not(self.boxed(inner, scope)?),
            Node::Tuple(items) => Node::Tuple(self.all(items, scope)?),
            Node::If(c, a, b) => {
                Node::If(self.boxed(c, scope)?, self.boxed(a, scope)?, self.boxed(b, scope)?)
            }
            Node::Construct(constructor, fields, base) => {
                let fields = fields
                    .iter()
                    .map(|(member, value)| Ok((member.clone(), self.expr(value, scope)?)));
                let fields = fields.collect::<Result<Vec<_>, String>>()?;
                if let (Constructor::Some, [(_, value)]) = (constructor, &fields[..])
                    && let Some(option) = option_of(value)
                {
                    return Ok(option.clone());
                }
                Node::Construct(
                    *constructor,
                    fields,
                    base.as_ref().map(|base| self.boxed(base, scope)).transpose()?,
                )
            }
            Node::For(_) => return Err("it has a loop".into()),
        };
        Ok(Expr::new(node, e.ty.clone(), e.at))
    }

    /// Counts an expression that has copies of others, or will be copied.
    fn counted(&mut self, e: Expr) -> Result<Expr, String> {
        e.walk(&mut |_| self.nodes += 1);
        if self.nodes > MAX_NODES || depth(&e) > MAX_DEPTH { Err(TOO_LARGE.into()) } else { Ok(e) }
    }

    fn bind(&mut self, pattern: &Pattern, value: &Expr, scope: &mut Scope) -> Result<Expr, String> {
        self.counted(patterns::bind(self.typed, pattern, value, scope).ok_or(DESTRUCTURES)?)
    }

    /// A condition, whose patterns add their variables to `scope`.
    fn condition(&mut self, e: &Expr, scope: &mut Scope) -> Result<Expr, String> {
        match &e.node {
            Node::Op(Op::And, a, b) => {
                Ok(and(self.condition(a, scope)?, self.condition(b, scope)?))
            }
            Node::LetCond(pattern, value) => {
                let value = self.expr(value, scope)?;
                let test = self.bind(pattern, &value, scope)?;
                Ok(after(vec![value], test))
            }
            _ => self.expr(e, scope),
        }
    }

    /// A `match` is exhaustive, so its last arm needs no test.
    fn arms(&mut self, value: &Expr, arms: &[Arm], scope: &Scope) -> Result<Expr, String> {
        let value = self.expr(value, scope)?;
        let mut rest = None;
        for Arm { pat, guard, body } in arms.iter().rev() {
            let mut scope = scope.clone();
            let mut test = self.bind(pat, &value, &mut scope)?;
            if let Some(guard) = guard {
                test = and(test, self.condition(guard, &mut scope)?);
            }

            let body = self.expr(body, &scope)?;
            rest = Some(match rest {
                Some(rest) => self.counted(select(test, body, rest))?,
                None => body,
            });
        }
        Ok(after(vec![value], rest.ok_or(DESTRUCTURES)?))
    }

    fn boxed(&mut self, e: &Expr, scope: &Scope) -> Result<Box<Expr>, String> {
        self.expr(e, scope).map(Box::new)
    }

    fn all(&mut self, es: &[Expr], scope: &Scope) -> Result<Vec<Expr>, String> {
        es.iter().map(|e| self.expr(e, scope)).collect()
    }

    /// A helper may be inlined inside its own closure, as an argument, so each copy gets its own
    /// variables.
    fn closure(&mut self, closure: &Lambda, scope: &Scope) -> Result<Lambda, String> {
        let (mut scope, mut params) = (scope.clone(), vec![]);
        for (pattern, ty) in &closure.params {
            let name = pattern
                .variables()
                .first()
                .map_or_else(|| "_".into(), |variable| variable.name.clone());
            let fresh = Variable { id: self.next_id, name };
            self.next_id -= 1;
            self.bind(
                pattern,
                &Expr::new(Node::Var(fresh.clone()), ty.clone(), closure.body.at),
                &mut scope,
            )?;
            params.push((Pattern::Bind(fresh), ty.clone()));
        }
        Ok(Lambda { params, body: self.boxed(&closure.body, &scope)? })
    }

    /// Replaces each variable of a `let` by its value.
    fn block(&mut self, block: &Expr, items: &[Expr], scope: &Scope) -> Result<Expr, String> {
        let Some((last, before)) = items.split_last() else {
            return Ok(Expr::new(Node::Unit, block.ty.clone(), block.at));
        };
        let (mut scope, mut bound) = (scope.clone(), vec![]);
        for item in before {
            let Node::Let(pattern, value) = &item.node else { return Err(HAS_STATEMENTS.into()) };
            let value = self.expr(value, &scope)?;
            self.bind(pattern, &value, &mut scope)?;
            bound.push(value);
        }
        Ok(after(bound, self.expr(last, &scope)?))
    }
}
