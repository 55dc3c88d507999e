//! Calls of built-in operations, generated from their rows. No operation is named here.
//!
//! For the goal `Option<u8>`, the row `min(&Mailbox<A>) -> Option<&A>` unifies with `A = u8`
//! through the adapter `.cloned()`. The receiver then becomes the next goal.

use super::Generator;
use super::expression::Inference::{self, Expected, Open};
use super::scope::{Place, Scope};
use crate::tree::Part::Operand;
use crate::tree::{Integer, Node, Part, Symbol, Ty, code, separated};
use heardof_builtins::{Bound, Builtin, Effects, HeardOfOp, Owner, Parameter, Signature, Type};

/// The type parameters of a row, in order.
const VARIABLES: [Type; 3] = [Type::A, Type::B, Type::C];

/// The effects of the operations that are allowed in one place only.
const PLACED: Effects = Effects::CHOICE.union(Effects::ANY_COORDINATOR);
/// This operation is allowed only as a conjunct of a liveness predicate.
pub(super) const IS_CALM: Builtin = Builtin::HeardOf(HeardOfOp::IsCalm);

/// The types chosen for `VARIABLES`.
type Substitution = [Option<Ty>; 3];

/// How the result of a call becomes the goal.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Adapter {
    Identity,
    /// `&T` to `T`
    Dereference,
    /// `Option<&T>` to `Option<T>`
    Cloned,
}

#[derive(Clone)]
struct Instance {
    operation: Builtin,
    types: Substitution,
    adapter: Adapter,
}

impl Generator {
    /// A call with the result `goal`, if an operation can produce it here.
    pub(super) fn call(
        &mut self,
        scope: &Scope,
        goal: &Ty,
        inference: Inference,
        depth: usize,
    ) -> Option<Node> {
        let instance = self.choose(scope, goal, &|_| true)?;
        Some(self.adapted(scope, &instance, goal, inference, depth))
    }

    /// A call that ends the recursion: a question without arguments to a variable in scope, or the
    /// constructor of an outbox.
    pub(super) fn query(&mut self, scope: &Scope, goal: &Ty, inference: Inference) -> Option<Node> {
        let is_query = |operation: Builtin| {
            let row = operation.signature();
            matches!(row.result, Type::Outbox(_))
                || (reads_environment(row) && row.parameters.is_empty())
        };
        let instance = self
            .choose(scope, goal, &is_query)
            .filter(|instance| self.has_receiver(scope, instance.operation, &instance.types))?;
        Some(self.adapted(scope, &instance, goal, inference, 0))
    }

    /// A call of an operation that is declared to return a reference, here `goal`.
    pub(super) fn accessor(&mut self, scope: &Scope, goal: &Ty) -> Option<Node> {
        let instance = self.choose(scope, goal, &|operation| {
            matches!(operation.signature().result, Type::Ref(_))
        })?;
        Some(self.adapted(scope, &instance, goal, Open, 0))
    }

    /// A call of an operation that has this effect.
    pub(super) fn call_with_effect(
        &mut self,
        scope: &Scope,
        goal: &Ty,
        effect: Effects,
    ) -> Option<Node> {
        let instance =
            self.choose(scope, goal, &|operation| operation.effects().contains(effect))?;
        Some(self.adapted(scope, &instance, goal, Open, 0))
    }

    /// A call of an operation that this seed is to use and has not used yet.
    pub(super) fn wanted_call(
        &mut self,
        scope: &Scope,
        goal: &Ty,
        inference: Inference,
        depth: usize,
    ) -> Option<Node> {
        let missing: Vec<Builtin> = self.wanted.difference(&self.used).copied().collect();
        if missing.is_empty() {
            return None;
        }
        if let Some(instance) = self.choose(scope, goal, &|operation| missing.contains(&operation))
        {
            return Some(self.adapted(scope, &instance, goal, inference, depth.saturating_sub(1)));
        }
        // Few goals may have the type of the result, so a condition compares it with another value.
        let operation = (*goal == Ty::Bool && depth > 0).then(|| *self.dice.one_of(&missing))?;
        let types = self.complete(scope, operation, Substitution::default())?;
        let ty = match self.resolved(&operation.signature().result, &types) {
            Ty::Option(content) => content.referent().clone().option(),
            other => other.referent().clone(),
        };
        let instance = self
            .choose(scope, &ty, &|other| other == operation && ty.is_data())
            .filter(|_| ty != self.state)?;
        let (call, other) = (
            self.adapted(scope, &instance, &ty, Open, depth - 1),
            self.value(scope, &ty, Expected, 0),
        );
        Some(self.loose(goal, code![Operand(call), " < ", Operand(other)]))
    }

    /// The wanted operation with this effect.
    pub(super) fn wanted_with(&self, effect: Effects) -> Option<Builtin> {
        self.wanted.iter().copied().find(|operation| operation.effects().contains(effect))
    }

    /// A statement of `update` that assigns the result of a wanted choice to a field of the state
    /// `p`.
    pub(super) fn wanted_choice(&mut self, scope: &Scope, p: Symbol) -> Option<Vec<Part>> {
        let operation = self.wanted_with(Effects::CHOICE)?;
        let (field, ty) =
            self.state.fields().into_iter().next().map(|(field, ty)| (field, ty.clone()))?;
        let (goal, mut types) = (ty.option(), Substitution::default());
        self.unify(&operation.signature().result, &goal, &mut types).then_some(())?;
        let instance = Instance {
            operation,
            types: self.complete(scope, operation, types)?,
            adapter: Adapter::Identity,
        };
        let call = self.adapted(scope, &instance, &goal, Expected, 1);
        Some(code![
            p,
            ".",
            field,
            " = ",
            Operand(call),
            ".unwrap_or(",
            p,
            ".",
            field,
            ".clone());\n"
        ])
    }

    /// The type of a field on which a wanted operation that changes its receiver can be called.
    pub(super) fn type_for_wanted_mutation(&mut self) -> Option<Ty> {
        let operation =
            *self.wanted.iter().find(|operation| operation.effects().contains(Effects::ASSIGNS))?;
        let types =
            VARIABLES.map(|_| Some(self.dice.one_of(&[Ty::Pid, Ty::Integer(Integer::U8)]).clone()));
        Some(self.resolve(&operation.signature().receiver?, &types)?.referent().clone())
    }

    /// A statement that changes `place` by an operation, if its type has one.
    pub(super) fn mutation(
        &mut self,
        scope: &Scope,
        place: &Place,
        depth: usize,
    ) -> Option<Vec<Part>> {
        let receiver = place.ty.clone().reference();
        let mut instances = vec![];
        for &operation in
            Builtin::ALL.iter().filter(|operation| operation.effects().contains(Effects::ASSIGNS))
        {
            let mut types = Substitution::default();
            if operation
                .signature()
                .receiver
                .is_some_and(|declared| self.unify(&declared, &receiver, &mut types))
            {
                instances
                    .extend(self.complete(scope, operation, types).map(|types| (operation, types)));
            }
        }
        let (operation, types) =
            (!instances.is_empty()).then(|| self.dice.one_of(&instances).clone())?;
        self.used.insert(operation);
        let mut arguments = vec![];
        for parameter in operation.signature().parameters {
            arguments.push(match parameter {
                // A reference to a copy cannot point into the receiver.
                Parameter::Arg(Type::Ref(referent)) => {
                    let ty = self.resolved(referent, &types);
                    code!["&", Operand(self.value(scope, &ty, Expected, depth))]
                }
                other => self.argument(scope, other, &types, [true; 3], [false; 3], depth),
            });
        }
        Some(code![place.path.clone(), ".", operation.name(), "(", separated(arguments, ", "), ")"])
    }

    fn choose(
        &mut self,
        scope: &Scope,
        goal: &Ty,
        admits: &dyn Fn(Builtin) -> bool,
    ) -> Option<Instance> {
        let mut candidates = vec![];
        for operation in super::operations() {
            let row = operation.signature();
            let is_placed =
                operation == IS_CALM || row.effects.intersects(Effects::ASSIGNS | PLACED);
            if !admits(operation) || is_placed {
                continue;
            }
            let adapted = match (row.result, goal) {
                (Type::Ref(referent), _) if goal.is_data() => (*referent, Adapter::Dereference),
                (Type::Opt(Type::Ref(referent)), Ty::Option(_)) if goal.is_data() => {
                    (Type::Opt(referent), Adapter::Cloned)
                }
                (result, _) => (result, Adapter::Identity),
            };
            let mut types = Substitution::default();
            if self.unify(&adapted.0, goal, &mut types) {
                let weight = if reads_environment(row) { 4 } else { 1 };
                candidates.extend(std::iter::repeat_n(
                    Instance { operation, types, adapter: adapted.1 },
                    weight,
                ));
            }
        }
        while !candidates.is_empty() {
            let instance = self.dice.one_of(&candidates).clone();
            candidates.retain(|other| other.operation != instance.operation);
            // Numbering the processes switches symmetry reduction off, which most checked
            // algorithms should exercise.
            let is_rare =
                instance.operation.effects().contains(Effects::NUMBERING) && !self.chance(100, 10);
            if !is_rare
                && let Some(types) =
                    self.complete(scope, instance.operation, instance.types.clone())
            {
                return Some(Instance { types, ..instance });
            }
        }
        None
    }

    /// Chooses the type parameters that are still free; `None` if the bounds fail or an argument
    /// cannot be produced here.
    fn complete(
        &mut self,
        scope: &Scope,
        operation: Builtin,
        mut types: Substitution,
    ) -> Option<Substitution> {
        let row = operation.signature();
        for bound in row.bounds {
            if let Bound::Same(left, right) = bound {
                let right = self.resolve(right, &types)?;
                self.unify(left, &right, &mut types).then_some(())?;
            }
        }
        if let Some(receiver) = row.receiver {
            self.fit_receiver(scope, &receiver, &mut types);
        }
        for (k, variable) in
            VARIABLES.iter().enumerate().filter(|(_, variable)| row_mentions(row, variable))
        {
            let is_lattice = row.bounds.contains(&Bound::Lattice(*variable));
            let is_integer = operation.owner() == Owner::Integer && row.receiver == Some(*variable);
            let ty = types[k].take().unwrap_or_else(|| match () {
                () if is_lattice => {
                    self.dice.one_of(&[Ty::Pid, Ty::Integer(Integer::U8)]).clone().set()
                }
                () if is_integer => self.integer_type(),
                () => self.local_type(scope),
            });
            // Only the content of an option that is passed by value may be a reference.
            let may_borrow =
                matches!(row.receiver, Some(Type::Opt(content)) if content == variable);
            let is_data = ty.referent().is_data()
                && *ty.referent() != self.state
                && (may_borrow || !ty.borrows());
            let is_storable = !ty.any(
                &|ty| matches!(ty, Ty::Integer(integer) if Integer::UNSTORABLE.contains(integer)),
            );
            let fits =
                is_data && (is_storable || is_integer) && (!is_lattice || matches!(ty, Ty::Set(_)));
            (fits && (!is_integer || matches!(ty, Ty::Integer(_)))).then_some(())?;
            types[k] = Some(ty);
        }
        let arguments = row
            .parameters
            .iter()
            .map(|(Parameter::Arg(ty) | Parameter::Array(ty) | Parameter::Closure(_, ty))| ty);
        let is_producible = |declared: &Type| {
            self.resolve(declared, &types).is_some_and(|ty| self.can_produce(scope, &ty))
        };
        let is_possible = row.receiver.iter().chain(arguments).all(is_producible)
            && self.resolve(&row.result, &types).is_some();
        // A mailbox of another type is mapped from one in scope. To map it from a third one might
        // never end.
        let is_mapped = matches!(row.receiver, Some(Type::Ref(Type::Mailbox(_))))
            && !self.has_receiver(scope, operation, &types);
        let may_map = !matches!(row.result, Type::Mailbox(_)) && self.dice.percent(25);
        (is_possible && (!is_mapped || may_map)).then_some(types)
    }

    /// Whether a variable in scope can be the receiver, or none is needed.
    fn has_receiver(&self, scope: &Scope, operation: Builtin, types: &Substitution) -> bool {
        let receiver =
            operation.signature().receiver.map(|declared| self.resolved(&declared, types));
        receiver.is_none_or(|ty| self.variable_of(scope, |found| found == ty.referent()).is_some())
    }

    /// Prefers a receiver that the scope has: a place, or the option of a reference that a mailbox
    /// returns.
    fn fit_receiver(&mut self, scope: &Scope, receiver: &Type, types: &mut Substitution) {
        let declared = if let Type::Ref(referent) = receiver { referent } else { receiver };
        let mut offered: Vec<Ty> = self
            .places(scope)
            .into_iter()
            .map(|place| place.ty)
            .filter(|ty| *ty != self.state)
            .collect();
        let borrowed = |ty: &Ty| {
            if let Ty::Mailbox(element) | Ty::Set(element) = ty {
                Some((**element).clone().reference().option())
            } else {
                None
            }
        };
        offered.extend(offered.iter().filter_map(borrowed).collect::<Vec<_>>());
        if self
            .variable_of(scope, |ty| matches!(ty, Ty::Context(..) | Ty::System | Ty::HeardOf))
            .is_some()
        {
            offered.push(Ty::Pid.set());
        }
        let fitted = |ty: &Ty| {
            let mut fitted = types.clone();
            self.unify(declared, ty, &mut fitted).then_some(fitted)
        };
        let fitting: Vec<Substitution> = offered.iter().filter_map(fitted).collect();
        if !fitting.is_empty() && (matches!(declared, Type::Mailbox(_)) || self.dice.percent(80)) {
            *types = self.dice.one_of(&fitting).clone();
        }
    }

    fn adapted(
        &mut self,
        scope: &Scope,
        instance: &Instance,
        goal: &Ty,
        inference: Inference,
        depth: usize,
    ) -> Node {
        let call = self.instantiate(
            scope,
            instance,
            if instance.adapter == Adapter::Identity { inference } else { Open },
            depth,
        );
        match instance.adapter {
            Adapter::Identity => call,
            Adapter::Dereference => self.read(Place {
                path: code![Operand(call)],
                ty: goal.clone(),
                references: 1,
                binding: crate::tree::Binding::Immutable,
            }),
            Adapter::Cloned => {
                let method =
                    if goal.is_copy() && self.dice.percent(50) { ".copied()" } else { ".cloned()" };
                self.tight(goal, code![Operand(call), method])
            }
        }
    }

    fn instantiate(
        &mut self,
        scope: &Scope,
        Instance { operation, types, .. }: &Instance,
        inference: Inference,
        depth: usize,
    ) -> Node {
        self.used.insert(*operation);
        let row = operation.signature();
        let mut parts = match row.receiver.map(|declared| self.resolved(&declared, types)) {
            Some(Ty::Ref(referent)) => {
                code![Operand(self.receiver(scope, &referent, Open, depth)), "."]
            }
            Some(ty) => code![Operand(self.value(scope, &ty, Open, depth)), "."],
            None => vec![],
        };
        let mut known = VARIABLES
            .map(|variable| row.receiver.is_some_and(|receiver| mentions(&receiver, &variable)));
        // The context may determine a type later, unless the body of a closure needs it first.
        let is_closure_input = |variable: &Type| {
            row.parameters
                .iter()
                .any(|parameter| matches!(parameter, Parameter::Closure(inputs, _) if inputs.iter().any(|ty| mentions(ty, variable))))
        };
        let deferred = VARIABLES.map(|variable| {
            inference == Expected
                && mentions(&row.result, &variable)
                && !is_closure_input(&variable)
        });
        let mut arguments = vec![];
        for parameter in row.parameters {
            arguments.push(self.argument(scope, parameter, types, known, deferred, depth));
            known = std::array::from_fn(|k| {
                known[k] || (!deferred[k] && parameter_mentions(parameter, &VARIABLES[k]))
            });
        }
        parts.extend(code![row.name, "(", separated(arguments, ", "), ")"]);
        let call = self.tight(&self.resolved(&row.result, types), parts);
        let is_undetermined = (0..VARIABLES.len())
            .any(|k| mentions(&row.result, &VARIABLES[k]) && !known[k] && !deferred[k]);
        if is_undetermined { self.annotated(call) } else { call }
    }

    /// `known` are the type parameters that rustc has inferred so far, and `deferred` those that it
    /// will infer from the context.
    fn argument(
        &mut self,
        scope: &Scope,
        parameter: &Parameter,
        types: &Substitution,
        known: [bool; 3],
        deferred: [bool; 3],
        depth: usize,
    ) -> Vec<Part> {
        let (Parameter::Arg(declared)
        | Parameter::Array(declared)
        | Parameter::Closure(_, declared)) = parameter;
        let is_open = (0..VARIABLES.len())
            .any(|k| mentions(declared, &VARIABLES[k]) && !known[k] && !deferred[k]);
        let (ty, inference) =
            (self.resolved(declared, types), if is_open { Open } else { Expected });
        match parameter {
            // A declared `usize` is a rank, a count or the size of a ring. A loop up to a large one
            // would not end.
            Parameter::Arg(Type::Usize) if self.chance(30, 5) => {
                code![Operand(self.value(scope, &ty, Expected, depth)), " % 5"]
            }
            Parameter::Arg(Type::Usize) => {
                code![(self.dice.below(3) + usize::from(self.chance(60, 90))).to_string()]
            }
            Parameter::Arg(_) => code![self.value(scope, &ty, inference, depth)],
            Parameter::Array(_) => {
                let elements: Vec<Node> = (0..1 + self.dice.below(3))
                    .map(|_| self.value(scope, &ty, inference, depth))
                    .collect();
                code!["[", separated(elements, ", "), "]"]
            }
            Parameter::Closure(inputs, _) => {
                let (mut inner, start, mut patterns) =
                    (scope.clone(), self.source.all_symbols().last(), vec![]);
                for input in *inputs {
                    let ty = self.resolved(input, types);
                    let is_unknown =
                        (0..VARIABLES.len()).any(|k| mentions(input, &VARIABLES[k]) && !known[k]);
                    let annotation =
                        if is_unknown || self.dice.percent(8) { code![": ", &ty] } else { vec![] };
                    patterns.push(code![self.irrefutable(&mut inner, &ty, start), annotation]);
                }
                // A body without any operation would mostly ignore the parameters.
                let depth =
                    if depth == 0 && ty == Ty::Bool && self.dice.percent(45) { 1 } else { depth };
                code![
                    "|",
                    separated(patterns, ", "),
                    "| ",
                    self.value(&inner, &ty, inference, depth)
                ]
            }
        }
    }

    fn resolved(&self, declared: &Type, types: &Substitution) -> Ty {
        self.resolve(declared, types).expect("`complete` chose every type parameter")
    }

    fn resolve(&self, declared: &Type, types: &Substitution) -> Option<Ty> {
        let boxed = |inner: &Type| self.resolve(inner, types).map(Box::new);
        Some(match declared {
            Type::A => types[0].clone()?,
            Type::B => types[1].clone()?,
            Type::C => types[2].clone()?,
            Type::Unit => Ty::Unit,
            Type::Bool => Ty::Bool,
            Type::Usize => Ty::USIZE,
            Type::U32
            | Type::U64
            | Type::U128
            | Type::Duration
            | Type::Ordering
            | Type::Result(..)
            | Type::Seq(_)
            | Type::Iter(_)
            | Type::Pair(..)
            | Type::BTreeSet(_)
            | Type::BTreeMap(..) => return None,
            Type::Pid => Ty::Pid,
            Type::Phase => Ty::Phase,
            Type::State => self.state.clone(),
            Type::Parameters => self.parameters.clone(),
            Type::Request => self.request.clone(),
            Type::Context => self.context().1.referent().clone(),
            Type::System => Ty::System,
            Type::HeardOf => Ty::HeardOf,
            Type::Ref(inner) => Ty::Ref(boxed(inner)?),
            Type::Opt(inner) => Ty::Option(boxed(inner)?),
            Type::Set(inner) => Ty::Set(boxed(inner)?),
            Type::Map(key, value) => Ty::Map(boxed(key)?, boxed(value)?),
            Type::Mailbox(inner) => Ty::Mailbox(boxed(inner)?),
            Type::Outbox(inner) => Ty::Outbox(boxed(inner)?),
            Type::Unsigned(inner) => match self.resolve(inner, types)? {
                Ty::Integer(integer) => Ty::Integer(integer.unsigned()?),
                _ => return None,
            },
        })
    }

    /// Extends `types` so that `declared` becomes `ty`.
    fn unify(&self, declared: &Type, ty: &Ty, types: &mut Substitution) -> bool {
        if let Some(k) = VARIABLES.iter().position(|variable| variable == declared) {
            return types[k].get_or_insert_with(|| ty.clone()) == ty;
        }
        match (declared, ty) {
            (Type::Ref(declared), Ty::Ref(ty))
            | (Type::Opt(declared), Ty::Option(ty))
            | (Type::Set(declared), Ty::Set(ty))
            | (Type::Mailbox(declared), Ty::Mailbox(ty))
            | (Type::Outbox(declared), Ty::Outbox(ty)) => self.unify(declared, ty, types),
            (Type::Map(key, value), Ty::Map(key_ty, value_ty)) => {
                self.unify(key, key_ty, types) && self.unify(value, value_ty, types)
            }
            (Type::Unsigned(declared), Ty::Integer(unsigned)) => {
                // The size of the source stands in for a coin: unification has no generator of
                // random numbers.
                let mut sources = Integer::STORABLE
                    .into_iter()
                    .filter(|integer| integer.unsigned() == Some(*unsigned));
                let source = if self.source.symbols.len().is_multiple_of(2) {
                    sources.next()
                } else {
                    sources.next_back()
                };
                source.is_some_and(|integer| self.unify(declared, &Ty::Integer(integer), types))
            }
            _ => self.resolve(declared, types).as_ref() == Some(ty),
        }
    }
}

/// Whether the receiver is a parameter of the algorithm's functions, so that the result varies with
/// their arguments.
fn reads_environment(row: &Signature) -> bool {
    matches!(
        row.receiver,
        Some(Type::Ref(Type::Context | Type::System | Type::HeardOf | Type::Mailbox(_)))
    )
}

fn row_mentions(row: &Signature, variable: &Type) -> bool {
    row.receiver.iter().chain([&row.result]).any(|ty| mentions(ty, variable))
        || row.parameters.iter().any(|parameter| parameter_mentions(parameter, variable))
}

fn parameter_mentions(parameter: &Parameter, variable: &Type) -> bool {
    match parameter {
        Parameter::Arg(ty) | Parameter::Array(ty) => mentions(ty, variable),
        Parameter::Closure(inputs, result) => {
            inputs.iter().chain([result]).any(|ty| mentions(ty, variable))
        }
    }
}

fn mentions(ty: &Type, variable: &Type) -> bool {
    match ty {
        Type::Ref(inner)
        | Type::Opt(inner)
        | Type::Set(inner)
        | Type::Mailbox(inner)
        | Type::Outbox(inner)
        | Type::Unsigned(inner) => mentions(inner, variable),
        Type::Map(key, value) => mentions(key, variable) || mentions(value, variable),
        other => other == variable,
    }
}
