//! Visiting and changing trees: the only place that knows the children of every [`ExprNode`].

use super::{Expr, ExprNode};

impl Expr {
    /// The direct children, in the order of evaluation.
    pub fn children(&self) -> Vec<&Expr> {
        match &self.node {
            ExprNode::Nat(_) | ExprNode::Bool(_) | ExprNode::Unit | ExprNode::Var(_) => vec![],
            ExprNode::Field(e, _)
            | ExprNode::Not(e)
            | ExprNode::LetCond(_, e)
            | ExprNode::Let(_, e)
            | ExprNode::Ascribe(_, e) => vec![e],
            ExprNode::Index(a, b) | ExprNode::Op(_, a, b) | ExprNode::Set(a, b) => vec![a, b],
            ExprNode::Call(_, es) | ExprNode::Tuple(es) | ExprNode::Block(es) => {
                es.iter().collect()
            }
            ExprNode::Method(_, e, es) => std::iter::once(&**e).chain(es).collect(),
            ExprNode::Lambda(l) => vec![&l.body],
            ExprNode::For { source, body, until } => {
                [&**source, body].into_iter().chain(until.as_deref()).collect()
            }
            ExprNode::Changing(changed, body) => changed.iter().chain([&**body]).collect(),
            ExprNode::Struct(_, fs, base) => {
                fs.iter().map(|(_, e)| e).chain(base.as_deref()).collect()
            }
            ExprNode::Variant(_, fs) => fs.iter().map(|(_, e)| e).collect(),
            ExprNode::If(c, a, b) => vec![c, a, b],
            ExprNode::Match(e, arms) => std::iter::once(&**e)
                .chain(arms.iter().flat_map(|a| a.guard.iter().chain([&a.body])))
                .collect(),
        }
    }

    /// The direct children, to be changed.
    pub fn children_mut(&mut self) -> Vec<&mut Expr> {
        match &mut self.node {
            ExprNode::Nat(_) | ExprNode::Bool(_) | ExprNode::Unit | ExprNode::Var(_) => vec![],
            ExprNode::Field(e, _)
            | ExprNode::Not(e)
            | ExprNode::LetCond(_, e)
            | ExprNode::Let(_, e)
            | ExprNode::Ascribe(_, e) => vec![e],
            ExprNode::Index(a, b) | ExprNode::Op(_, a, b) | ExprNode::Set(a, b) => vec![a, b],
            ExprNode::Call(_, es) | ExprNode::Tuple(es) | ExprNode::Block(es) => {
                es.iter_mut().collect()
            }
            ExprNode::Method(_, e, es) => std::iter::once(&mut **e).chain(es).collect(),
            ExprNode::Lambda(l) => vec![&mut l.body],
            ExprNode::For { source, body, until } => {
                [&mut **source, body].into_iter().chain(until.as_deref_mut()).collect()
            }
            ExprNode::Changing(changed, body) => changed.iter_mut().chain([&mut **body]).collect(),
            ExprNode::Struct(_, fs, base) => {
                fs.iter_mut().map(|(_, e)| e).chain(base.as_deref_mut()).collect()
            }
            ExprNode::Variant(_, fs) => fs.iter_mut().map(|(_, e)| e).collect(),
            ExprNode::If(c, a, b) => vec![c, a, b],
            ExprNode::Match(e, arms) => std::iter::once(&mut **e)
                .chain(arms.iter_mut().flat_map(|a| a.guard.iter_mut().chain([&mut a.body])))
                .collect(),
        }
    }

    /// Calls `visit` on this node and every node below it, parents first.
    pub fn walk<'a>(&'a self, visit: &mut dyn FnMut(&'a Expr)) {
        visit(self);
        for child in self.children() {
            child.walk(visit);
        }
    }

    /// Calls `change` on this node and every node below it, parents first.
    pub fn walk_mut(&mut self, change: &mut dyn FnMut(&mut Expr)) {
        change(self);
        for child in self.children_mut() {
            child.walk_mut(change);
        }
    }

    /// Whether some node at or below this one satisfies `test`.
    pub fn any(&self, test: &dyn Fn(&Expr) -> bool) -> bool {
        test(self) || self.children().into_iter().any(|child| child.any(test))
    }
}
