//! The types of calls: users' functions by their signatures, built-in operations by their rows in
//! the table.

use super::pending::Use;
use super::standard::no_arithmetic;
use super::typing::Signature;
use super::{Arg, Callee, Demand, Inference, Inferred, MissingMember, ordering};
use crate::sorts::ty::Ty;
use heardof_builtins::{
    Bound, Builtin, Derived, DerivedOwner, ITERATOR_METHODS_OF_SET, Owner, Parameter, StdFunction,
    StdOption, StdResult, Type, missing,
};
use heardof_model::datum::interned;
use heardof_model::ir::Expr;

/// The groups of operations that a type has besides those of every value.
fn owners(receiver: &Ty) -> (&'static [Owner], Option<DerivedOwner>) {
    match receiver {
        _ if receiver.as_sequence().is_some() => (&[Owner::Vec], Some(DerivedOwner::Vec)),
        _ if receiver.as_iterator().is_some() => {
            (&[Owner::Adapter, Owner::Consumer], Some(DerivedOwner::Iterator))
        }
        _ if let Some(Ty::Set(_)) = receiver.as_btree() => (&[], Some(DerivedOwner::BTreeSet)),
        _ if receiver.as_btree().is_some() => (&[], Some(DerivedOwner::BTreeMap)),
        _ if receiver.as_result().is_some() => (&[], Some(DerivedOwner::Result)),
        _ if *receiver == Ty::DURATION => (&[], Some(DerivedOwner::Duration)),
        _ if *receiver == Ty::U128 => (&[], Some(DerivedOwner::Wide)),
        Ty::Context => (&[Owner::Context], None),
        Ty::System => (&[Owner::System], Some(DerivedOwner::System)),
        Ty::HeardOf => (&[Owner::HeardOf], Some(DerivedOwner::HeardOf)),
        Ty::Mailbox(_) => (&[Owner::Mailbox], Some(DerivedOwner::Mailbox)),
        Ty::Option(_) => (&[Owner::Option], Some(DerivedOwner::Option)),
        Ty::Set(_) => (&[Owner::Set], Some(DerivedOwner::Set)),
        Ty::Map(..) => (&[Owner::Map], Some(DerivedOwner::Map)),
        Ty::Nat | Ty::Word(_) => (&[Owner::Integer, Owner::Word], Some(DerivedOwner::Integer)),
        Ty::Phase => (&[Owner::Phase], None),
        Ty::Pid => (&[Owner::Pid], None),
        Ty::Named(ordering::ORDERING) => (&[], Some(DerivedOwner::Ordering)),
        Ty::Bool => (&[], Some(DerivedOwner::Bool)),
        Ty::Var(_)
        | Ty::Unit
        | Ty::Text
        | Ty::Tuple(_)
        | Ty::Named(_)
        | Ty::Outbox(_)
        | Ty::Progress
        | Ty::Faults => (&[], None),
    }
}

/// The operation that `receiver.name(..)` calls.
fn operation(receiver: &Ty, name: &str) -> Option<Callee<'static>> {
    let find = |(primitive, derived): (&[Owner], Option<DerivedOwner>)| {
        let primitive =
            primitive.iter().find_map(|owner| Builtin::find(*owner, name)).map(Callee::Builtin);
        primitive.or_else(|| Derived::find(derived?, name).map(Callee::Derived))
    };
    // The `join` of a slice is not that of a semilattice.
    let has_own = name == "join" && receiver.as_sequence().is_some();
    find(owners(receiver)).or_else(|| {
        find((&[Owner::Value], Some(DerivedOwner::Value)))
            .filter(|_| receiver.is_value() && !has_own)
    })
}

/// A type of a signature, for one call. `own` gives the state, the parameters and the request of
/// the algorithm.
pub(crate) fn instance(ty: &Type, generics: &[Ty; 3], own: &dyn Fn(&Type) -> Ty) -> Ty {
    let boxed = |ty: &Type| Box::new(instance(ty, generics, own));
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
        Type::State | Type::Parameters | Type::Request => own(ty),
        Type::Context => Ty::Context,
        Type::System => Ty::System,
        Type::HeardOf => Ty::HeardOf,
        Type::Ref(ty) => *boxed(ty),
        Type::Opt(ty) => Ty::Option(boxed(ty)),
        Type::Set(ty) => Ty::Set(boxed(ty)),
        Type::Map(key, value) => Ty::Map(boxed(key), boxed(value)),
        Type::Mailbox(ty) => Ty::Mailbox(boxed(ty)),
        Type::Outbox(ty) => Ty::Outbox(boxed(ty)),
        Type::Ordering => Ty::Named(ordering::ORDERING),
        Type::Duration => Ty::DURATION,
        Type::U64 => Ty::Word("u64"),
        Type::U128 => Ty::U128,
        Type::Result(value, error) => Ty::result(*boxed(value), *boxed(error)),
        Type::Unsigned(ty) => match *boxed(ty) {
            Ty::Word("i32") => Ty::Word("u32"),
            Ty::Word("i64") => Ty::Word("u64"),
            unsigned => unsigned,
        },
    }
}

/// The hint for a method of iterators without arguments, whose name a collection uses otherwise.
fn other_arity(receiver: &Ty, name: &str) -> Option<&'static str> {
    match (receiver, name) {
        (Ty::Mailbox(_), "count") => Some("write `len()`"),
        (Ty::Set(_), "count") => Some(
            "write `len()` for the number of distinct elements. `values()` and `map(..)` have \
             dropped equal ones; to count all, write `map.iter().filter(|(_, value)| ..).count()`",
        ),
        (Ty::Set(_), "min") => Some("write `first()`"),
        (Ty::Set(_), "max") => Some("write `last()`"),
        _ => None,
    }
}

/// The message for a method that a type lacks.
fn no_method(receiver: &Ty, name: &str) -> String {
    let subject = match receiver {
        _ if name.starts_with('$') => {
            return format!("this operator or range does not apply to `{receiver}`");
        }
        _ if receiver.as_iterator().is_some() => "an iterator has".to_string(),
        _ if receiver.as_sequence().or(receiver.as_btree()).is_some() => {
            format!("`{receiver}` has")
        }
        _ if receiver.as_result().is_some() => {
            return format!("a `Result` has no `{name}` in the subset; write a `match`");
        }
        _ if *receiver == Ty::DURATION => {
            return format!(
                "a `Duration` has no `{name}` in the subset; calculate with integers, as in \
                 `d * 3 / 2` or `d.as_millis() as u64`"
            );
        }
        _ if let Some(message) = no_arithmetic(receiver) => return message,
        Ty::Named(of) => {
            return format!(
                "{of} has no `{name}` that the tools can read; write it in a `#[pure] impl {of}`"
            );
        }
        Ty::Context => "a context has".into(),
        Ty::System => "a system has".into(),
        Ty::HeardOf => "heard-of sets have".into(),
        Ty::Mailbox(_) => "a mailbox has".into(),
        Ty::Option(_) => "an option has".into(),
        Ty::Set(_) => "a set has".into(),
        Ty::Map(..) => "a map has".into(),
        other => format!("{other} has"),
    };
    let is_of_iterators =
        operation(&Ty::iterator(Ty::Unit), name).is_some() && operation(receiver, "iter").is_some();
    let instead = match name {
        _ if let Some(hint) =
            owners(receiver).1.and_then(|owner| missing::hint(Some(owner), name)) =>
        {
            format!("; {hint}")
        }
        _ if is_of_iterators => format!("; write `.iter().{name}(..)`"),
        "keys" if matches!(receiver, Ty::Mailbox(_)) => "; write `senders()`".into(),
        "checked_div" => "; test the divisor with `if`".into(),
        "partial_cmp" => "; write `Some(a.cmp(&b))`".into(),
        _ if receiver.as_iterator().is_some() => " in the subset; write a `for` loop".into(),
        _ => String::new(),
    };
    format!("{subject} no `{name}`{instead}")
}

impl<'a> Inference<'a> {
    /// The type of the call `e`, which is `name(args)`.
    pub(super) fn call(&mut self, e: &'a Expr, name: &'a str, args: &[Arg]) -> Inferred<Ty> {
        let builtin = Builtin::function(name)
            .map(Callee::Builtin)
            .or_else(|| Derived::function(name).map(Callee::Derived));
        match builtin {
            Some(op) => self.builtin(e, op, None, args),
            None => self.user_function(e, name, None, args),
        }
    }

    /// The type of the call `e`, which is `receiver.name(args)`.
    pub(super) fn method(
        &mut self,
        e: &'a Expr,
        name: &'a str,
        receiver: &Ty,
        args: &[Arg],
    ) -> Inferred<Ty> {
        if let Some(of) = self.solver.name(receiver) {
            let inherent = format!("{of}::{name}");
            match self.methods.contains(&inherent) {
                // Whether rustc calls this method or that of `Ord` depends on the references, which
                // the IR has erased.
                true if matches!(name, "min" | "max" | "clamp") => {
                    return self.fail(format!(
                        "`{inherent}` has the name of a method of `Ord`; give it another name"
                    ));
                }
                true => return self.user_function(e, interned(&inherent), Some(receiver), args),
                false if self.methods.contains(name) => {
                    return self.user_function(e, name, Some(receiver), args);
                }
                false => {}
            }
        }
        if let Ty::Set(element) = receiver
            && ITERATOR_METHODS_OF_SET.contains(&name)
        {
            return self.method(e, name, &Ty::iterator((**element).clone()), args);
        }
        if let Some(help) = other_arity(receiver, name).filter(|_| args.is_empty()) {
            let receiver = self.solver.settled(receiver);
            return self.fail(format!(
                "a `{receiver}` is no iterator, so its `{name}` takes an argument; {help}"
            ));
        }
        match operation(if self.solver.is_integer(receiver) { &Ty::Nat } else { receiver }, name) {
            Some(op) => self.builtin(e, op, Some(receiver), args),
            None => {
                let receiver = self.solver.settled(receiver);
                if let Some(owner) = receiver.users_name() {
                    let member = MissingMember { owner: owner.into(), name: name.into() };
                    self.resolution.missing.push(member);
                }
                self.fail(no_method(&receiver, name))
            }
        }
    }

    fn builtin(
        &mut self,
        e: &'a Expr,
        op: Callee<'a>,
        receiver: Option<&Ty>,
        args: &[Arg],
    ) -> Inferred<Ty> {
        self.resolution.callees.insert(e, op);
        let row = match op {
            Callee::Builtin(op) => op.signature(),
            Callee::Derived(op) => op.signature(),
            Callee::Helper(name) => return self.user_function(e, name, receiver, args),
        };
        let name = row.name;
        if row.result == Type::Ordering
            || row.receiver == Some(Type::Ordering)
            || matches!(row.parameters, [Parameter::Closure(_, Type::Ordering)])
        {
            self.needs_ordering()?;
        }
        let generics = [(); 3].map(|()| self.solver.fresh());
        if let (Some(expected), Some(receiver)) = (&row.receiver, receiver) {
            self.unify(receiver, &self.instance(expected, &generics))?;
        }
        if let Callee::Derived(
            Derived::Function(StdFunction::Default)
            | Derived::Option(StdOption::UnwrapOrDefault)
            | Derived::Result(StdResult::UnwrapOrDefault),
        ) = op
        {
            self.needs_default(&generics[0]);
        }
        for (k, parameter) in row.parameters.iter().enumerate() {
            match (parameter, args.get(k)) {
                (Parameter::Arg(expected), _) => {
                    self.unify(&self.value(name, args, k)?, &self.instance(expected, &generics))?
                }
                (Parameter::Array(element), _) => {
                    (k..args.len()).try_for_each(|k| {
                        self.unify(&self.value(name, args, k)?, &self.instance(element, &generics))
                    })?;
                }
                (Parameter::Closure(expected, result), Some(Arg::Closure(params, body)))
                    if params.len() == expected.len() =>
                {
                    for (given, expected) in params.iter().zip(*expected).chain([(body, result)]) {
                        self.unify(given, &self.instance(expected, &generics))?;
                    }
                }
                (Parameter::Closure(expected, _), _) => {
                    return self.fail(format!(
                        "`{name}` needs a closure of {} as argument {}",
                        expected.len(),
                        k + 1
                    ));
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
                Bound::Known(ty) => {
                    self.ranged.push((self.instance(ty, &generics), self.function.clone(), self.at))
                }
                Bound::Number(ty) => {
                    let (ty, number) = (self.instance(ty, &generics), self.solver.number());
                    if !self.solver.unify(&ty, &number) {
                        return self
                            .fail(format!("`{}` is not a number", self.solver.settled(&ty)));
                    }
                    self.demand(Demand::Number, &ty);
                }
                Bound::Iterable(ty, item) | Bound::Collects(ty, item) => {
                    let what = if matches!(bound, Bound::Iterable(..)) {
                        Use::Iteration
                    } else {
                        Use::Collection
                    };
                    let found = self.used(&self.instance(ty, &generics), what)?;
                    self.unify(&found, &self.instance(item, &generics))?;
                }
                Bound::Same(a, b) => {
                    self.unify(&self.instance(a, &generics), &self.instance(b, &generics))?
                }
            }
        }
        Ok(self.instance(&row.result, &generics))
    }

    /// A type of a signature, for one call.
    fn instance(&self, ty: &Type, generics: &[Ty; 3]) -> Ty {
        let generics = generics.each_ref().map(|generic| self.solver.resolve(generic));
        instance(ty, &generics, &|own| match own {
            Type::State => self.own.state.clone(),
            Type::Parameters => self.own.parameters.clone(),
            _ => self.own.request.clone(),
        })
    }

    fn user_function(
        &mut self,
        e: &'a Expr,
        name: &'a str,
        receiver: Option<&Ty>,
        args: &[Arg],
    ) -> Inferred<Ty> {
        let Some(signature) = self.instantiate(name).or_else(|| self.signatures.get(name).cloned())
        else {
            return self.fail(format!("the tools cannot read `{name}`; write `#[pure]` on it"));
        };
        let Signature { params, result, .. } = signature.fresh(&mut self.solver);
        self.resolution.callees.insert(e, Callee::Helper(name));
        let args =
            (0..args.len()).map(|k| self.value(name, args, k)).collect::<Inferred<Vec<_>>>()?;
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
        self.fail(format!(
            "`{name}` takes {expected} argument{}, not {given}",
            if expected == 1 { "" } else { "s" }
        ))
    }
}
