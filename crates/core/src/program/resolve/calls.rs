//! Calls of free functions, and of helpers and methods that the text has itself.

use super::{Binding, Param, Resolved, Resolver, Term, wrong};
use crate::ir::sorts::Ty;
use crate::ir::{Expr, ExprNode, Function};
use crate::program::code::{Code, Method, Send, Test};
use crate::program::value::{AnyValue, Bare};

impl<'a> Resolver<'a> {
    pub(super) fn call(&mut self, name: &str, args: &'a [Expr]) -> Resolved<Term> {
        let send = |send| Term::Code(Code::Send(Box::new(send)));
        Ok(match name {
            "broadcast" => send(Send::Broadcast(self.value(args, 0)?)),
            "silent" => send(Send::Silent),
            "to" => send(Send::To(self.value(args, 0)?, self.value(args, 1)?)),
            "to_all" => send(Send::ToAll(self.value(args, 0)?, self.value(args, 1)?)),
            "each" => send(Send::Each(self.value(args, 0)?, self.lambda(args, 1)?)),
            "implies" => {
                let (premise, conclusion) = (self.arg(args, 0)?, self.arg(args, 1)?);
                let (premise, conclusion) = (self.test(premise), self.test(conclusion));
                Term::Test(if self.total.test(&conclusion) {
                    Test::Or(Box::new((Test::Not(Box::new(premise)), conclusion)))
                } else {
                    Test::Implies(Box::new((premise, conclusion)))
                })
            }
            "Set::new" => Term::Code(Code::Value(AnyValue::set(vec![]))),
            "Set::of" => Term::method(Method::SetOf(args.iter().map(|e| self.code(e)).collect())),
            "Map::new" => Term::Code(Code::Value(AnyValue::bare(Bare::Map([].into())))),
            "Map::on" => Term::method(Method::MapOn(self.value(args, 0)?, self.lambda(args, 1)?)),
            "Phase::new" => Term::method(Method::PhaseNew(self.number(args, 0)?)),
            _ => self.helper(name, args.iter().collect())?,
        })
    }

    /// A helper or method of the text. One that only reads a field is read in place.
    pub(super) fn helper(&mut self, name: &str, args: Vec<&'a Expr>) -> Resolved<Term> {
        let algorithm = self.algorithm;
        let Some(function) = algorithm.function(name) else { return wrong(format!("unknown function `{name}`")) };
        if let (Some(fields), [only]) = (path(function), args.as_slice()) {
            let mut code = self.code(only);
            for (of, field) in fields {
                code = self.project(code, &self.ty(of), field)?;
            }
            return Ok(Term::Code(code));
        }
        let (mut params, mut given) = (vec![], vec![]);
        for e in args {
            let param = match (self.known(e), self.ty(e)) {
                (Some(Binding::MadeMailbox(_)), _) | (None, Ty::Mailbox(_)) => Param::MadeMailbox,
                (Some(known), _) => Param::Known(known),
                _ => Param::Value,
            };
            given.extend((!matches!(param, Param::Known(_))).then(|| self.code(e)));
            params.push(param);
        }
        let sees_system = params.iter().any(|param| matches!(param, Param::Known(Binding::System(_))));
        let helper = self.instance(function, params);
        // What helpers do is not looked into.
        self.looks_back |= sees_system;
        Ok(Term::Code(Code::Call(helper, given.into())))
    }

    /// The number of a helper that is called with such arguments.
    fn instance(&mut self, function: &'a Function, params: Vec<Param>) -> usize {
        if let Some(k) = self.called.iter().position(|(name, known)| *name == function.name && *known == params) {
            return k;
        }
        let k = self.helpers.len();
        self.helpers.push(None);
        self.called.push((&function.name, params.clone()));
        let routine = self.routine(function, &params);
        self.helpers[k] = Some(routine);
        k
    }
}

/// The fields that a function of one argument reads of it, from the outside to the inside, each with what it is read of; `None` if it does more.
fn path(function: &Function) -> Option<Vec<(&Expr, &str)>> {
    let [param] = function.params.as_slice() else { return None };
    let (mut e, mut fields) = (function.body.as_ref().ok()?, vec![]);
    loop {
        match &e.node {
            ExprNode::Field(of, name) => {
                fields.push((&**of, name.as_str()));
                e = of;
            }
            ExprNode::Block(es) if es.len() == 1 => e = &es[0],
            ExprNode::Var(name) if name == param => {
                fields.reverse();
                return Some(fields);
            }
            _ => return None,
        }
    }
}
