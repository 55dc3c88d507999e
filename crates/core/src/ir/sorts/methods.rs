//! The types of calls: users' functions by their signatures, built-in operations by their rows in the table.

use super::typing::Signature;
use super::{Arg, Callee, Demand, Inference, Inferred};
use crate::ir::Expr;
use crate::ir::sorts::ty::Ty;
use heardof_builtins::{Bound, Builtin, Owner, Parameter, Type};

/// The group of operations that a type has besides those of every value.
fn owner(receiver: &Ty) -> Option<Owner> {
    Some(match receiver {
        Ty::Context => Owner::Context,
        Ty::System => Owner::System,
        Ty::HeardOf => Owner::HeardOf,
        Ty::Mailbox(_) => Owner::Mailbox,
        Ty::Option(_) => Owner::Option,
        Ty::Set(_) => Owner::Set,
        Ty::Map(..) => Owner::Map,
        Ty::Nat | Ty::Word(_) => Owner::Integer,
        Ty::Phase => Owner::Phase,
        Ty::Pid => Owner::Pid,
        Ty::Var(_) | Ty::Unit | Ty::Bool | Ty::Text | Ty::Tuple(_) | Ty::Named(_) | Ty::Outbox(_) | Ty::Progress | Ty::Faults => {
            return None;
        }
    })
}

impl<'a> Inference<'a> {
    /// The type of the call `e`, which is `name(args)`.
    pub(super) fn call(&mut self, e: &'a Expr, name: &'a str, args: &[Arg]) -> Inferred<Ty> {
        match Builtin::find(Owner::Function, name) {
            Some(op) => self.builtin(e, op, None, args),
            None => self.user_function(e, name, None, args),
        }
    }

    /// The type of the call `e`, which is `receiver.name(args)`.
    pub(super) fn method(&mut self, e: &'a Expr, name: &'a str, receiver: &Ty, args: &[Arg]) -> Inferred<Ty> {
        if self.solver.name(receiver).is_some() && self.methods.contains(name) {
            return self.user_function(e, name, Some(receiver), args);
        }
        let own = owner(receiver).and_then(|owner| Builtin::find(owner, name));
        match own.or_else(|| Builtin::find(Owner::Value, name).filter(|_| receiver.is_value())) {
            Some(op) => self.builtin(e, op, Some(receiver), args),
            None => self.fail(match receiver {
                Ty::Context => format!("a context has no `{name}`"),
                Ty::System => format!("a system has no `{name}`"),
                Ty::HeardOf => format!("heard-of sets have no `{name}`"),
                Ty::Mailbox(_) => format!("a mailbox has no `{name}`"),
                Ty::Option(_) => format!("an option has no `{name}`"),
                Ty::Set(_) => format!("a set has no `{name}`"),
                Ty::Map(..) => format!("a map has no `{name}`"),
                other => format!("{other} has no `{name}`"),
            }),
        }
    }

    fn builtin(&mut self, e: &'a Expr, op: Builtin, receiver: Option<&Ty>, args: &[Arg]) -> Inferred<Ty> {
        self.resolution.callees.insert(e, Callee::Builtin(op));
        let (row, name) = (op.signature(), op.name());
        let generics = [(); 3].map(|()| self.solver.fresh());
        if let (Some(expected), Some(receiver)) = (&row.receiver, receiver) {
            self.unify(receiver, &self.instance(expected, &generics))?;
        }
        for (k, parameter) in row.parameters.iter().enumerate() {
            match (parameter, args.get(k)) {
                (Parameter::Arg(expected), _) => self.unify(&self.value(name, args, k)?, &self.instance(expected, &generics))?,
                (Parameter::Array(element), _) => {
                    (k..args.len()).try_for_each(|k| self.unify(&self.value(name, args, k)?, &self.instance(element, &generics)))?;
                }
                (Parameter::Closure(expected, result), Some(Arg::Closure(params, body))) if params.len() == expected.len() => {
                    for (given, expected) in params.iter().zip(*expected).chain([(body, result)]) {
                        self.unify(given, &self.instance(expected, &generics))?;
                    }
                }
                (Parameter::Closure(expected, _), _) => {
                    return self.fail(format!("`{name}` needs a closure of {} as argument {}", expected.len(), k + 1));
                }
            }
        }
        if !matches!(row.parameters, [.., Parameter::Array(_)]) {
            self.arity(name, row.parameters.len(), args.len())?;
        }
        for bound in row.bounds {
            match bound {
                Bound::Ordered(ty) => self.demand(Demand::Order, &self.instance(ty, &generics)),
                Bound::Lattice(ty) => self.demand(Demand::Join, &self.instance(ty, &generics)),
                Bound::Storable(ty) => self.demand(Demand::Value, &self.instance(ty, &generics)),
                Bound::Known(ty) => self.ranged.push((self.instance(ty, &generics), self.function.clone(), self.at)),
                Bound::Number(_) | Bound::Iterable(..) | Bound::Collects(..) => return self.fail("no inference"),
                Bound::Same(a, b) => self.unify(&self.instance(a, &generics), &self.instance(b, &generics))?,
            }
        }
        Ok(self.instance(&row.result, &generics))
    }

    /// A type of a signature, for one call.
    fn instance(&self, ty: &Type, generics: &[Ty; 3]) -> Ty {
        let boxed = |ty: &Type| Box::new(self.instance(ty, generics));
        match ty {
            Type::A => generics[0].clone(),
            Type::B => generics[1].clone(),
            Type::C => generics[2].clone(),
            Type::Unit => Ty::Unit,
            Type::Bool => Ty::Bool,
            Type::Usize => Ty::Nat,
            Type::U32 => Ty::Word("u32"),
            Type::Seq(ty) => Ty::sequence(*boxed(ty)),
            Type::Iter(ty) => Ty::iterator(*boxed(ty)),
            Type::Pair(a, b) => Ty::Tuple(vec![*boxed(a), *boxed(b)]),
            Type::BTreeSet(ty) => Ty::btree(Ty::Set(boxed(ty))),
            Type::BTreeMap(key, value) => Ty::btree(Ty::Map(boxed(key), boxed(value))),
            Type::Pid => Ty::Pid,
            Type::Phase => Ty::Phase,
            Type::State => self.own.state.clone(),
            Type::Parameters => self.own.parameters.clone(),
            Type::Request => self.own.request.clone(),
            Type::Context => Ty::Context,
            Type::System => Ty::System,
            Type::HeardOf => Ty::HeardOf,
            Type::Ref(ty) => *boxed(ty),
            Type::Opt(ty) => Ty::Option(boxed(ty)),
            Type::Set(ty) => Ty::Set(boxed(ty)),
            Type::Map(key, value) => Ty::Map(boxed(key), boxed(value)),
            Type::Mailbox(ty) => Ty::Mailbox(boxed(ty)),
            Type::Outbox(ty) => Ty::Outbox(boxed(ty)),
            Type::Unsigned(ty) => match self.solver.resolve(&boxed(ty)) {
                Ty::Word("i32") => Ty::Word("u32"),
                Ty::Word("i64") => Ty::Word("u64"),
                unsigned => unsigned,
            },
        }
    }

    fn user_function(&mut self, e: &'a Expr, name: &'a str, receiver: Option<&Ty>, args: &[Arg]) -> Inferred<Ty> {
        let Some(signature) = self.instantiate(name).or_else(|| self.signatures.get(name).cloned()) else {
            return self.fail(format!("the tools cannot read `{name}`; write `#[pure]` on it"));
        };
        let Signature { params, result, .. } = signature.fresh(&mut self.solver);
        self.resolution.callees.insert(e, Callee::Helper(name));
        let args = (0..args.len()).map(|k| self.value(name, args, k)).collect::<Inferred<Vec<_>>>()?;
        let given: Vec<Ty> = receiver.cloned().into_iter().chain(args).collect();
        self.arity(name, params.len(), given.len())?;
        for (param, ty) in params.iter().zip(&given) {
            self.unify(param, ty)?;
        }
        Ok(result)
    }

    fn value(&self, name: &str, args: &[Arg], k: usize) -> Inferred<Ty> {
        match args.get(k) {
            Some(Arg::Value(ty)) => Ok(ty.clone()),
            _ => self.fail(format!("`{name}` needs a value as argument {}", k + 1)),
        }
    }

    fn arity(&self, name: &str, expected: usize, given: usize) -> Inferred<()> {
        if expected == given {
            return Ok(());
        }
        self.fail(format!("`{name}` takes {expected} argument{}, not {given}", if expected == 1 { "" } else { "s" }))
    }
}
