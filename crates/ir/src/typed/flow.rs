//! Follows numbers through variables, calls, collections and messages. [`Rules`] say where they
//! originate, and what a calculation makes of them.
//!
//! Example: after `p.best = p.best.max(*m)`, the field `best` has the origins of the message besides
//! its own. The analysis follows data, not control.

use super::{
    Bound, Builtin, Constructor, Effects, Expr, Function, Node, Parameter, Pattern, Ty, Type, Typed,
};
use heardof_model::Sort;
use heardof_model::ir::Op;
use std::collections::{BTreeMap, BTreeSet};

/// The origins of a value: of all of it, and in addition of each field. An option or a collection
/// has the taint of its contents, and a map that of a pair.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Taint<O> {
    pub(crate) whole: BTreeSet<O>,
    pub(crate) parts: BTreeMap<usize, Taint<O>>,
}

/// What one analysis knows about numbers.
pub(crate) trait Rules {
    type Origin: Clone + Ord;
    /// What the taint of an expression depends on besides its variables. A loop or a consumer
    /// restores it.
    type Context: Clone + Ord;

    /// Whether the analysis follows the order of statements, and tells apart the variants of an
    /// enum, and the keys and values of a `BTreeMap`.
    const IS_PRECISE: bool;

    fn context(&self) -> Self::Context;
    fn restore(&mut self, context: Self::Context);
    /// The state of any process.
    fn state(&self) -> Taint<Self::Origin>;
    fn literal(&self, number: u64) -> Taint<Self::Origin>;
    /// What a built-in operation provides in this type, which has no type variable.
    fn provided(&self, ty: &Type) -> Taint<Self::Origin>;
    /// The result of a `#[native]` function.
    fn native(&self, arguments: &[Taint<Self::Origin>]) -> Taint<Self::Origin>;
    /// The result of an arithmetic operator.
    fn calculation(&mut self, e: &Expr, operands: &[Taint<Self::Origin>]) -> Taint<Self::Origin>;
    /// Notes that the values with this joint taint may be compared with each other.
    fn comparison(&mut self, _: &Taint<Self::Origin>) {}
    /// Notes that `e` reserves memory for this many items.
    fn capacity(&mut self, e: &Expr, items: &Taint<Self::Origin>);
    /// The result of a built-in operation, unless it follows from the signature. `operands` are the
    /// arguments that are no closures.
    fn result(
        &mut self,
        e: &Expr,
        op: Builtin,
        operands: &[Taint<Self::Origin>],
    ) -> Option<Taint<Self::Origin>>;
}

/// One analysis of a program.
pub(crate) struct Flow<'a, R: Rules> {
    typed: &'a Typed,
    pub(crate) rules: R,
    calls: Results<R::Origin, R::Context>,
    /// Whether the current expression is in a loop of its function.
    is_repeated: bool,
}

/// The result of each call that was analysed.
type Results<O, C> = BTreeMap<Call<O, C>, Taint<O>>;

/// The index of a helper, its arguments and their context.
type Call<O, C> = (usize, Vec<Taint<O>>, C);

/// The variables of a function, by id.
type Variables<O> = BTreeMap<u32, Taint<O>>;

/// The taints of the type variables of a signature.
struct Instance<O>([Taint<O>; 3]);

impl<O> Default for Taint<O> {
    fn default() -> Self {
        Taint { whole: BTreeSet::new(), parts: BTreeMap::new() }
    }
}

impl<O: Clone + Ord> Taint<O> {
    /// Whether no number in the value has an origin.
    pub fn is_empty(&self) -> bool {
        self.whole.is_empty() && self.parts.values().all(Taint::is_empty)
    }

    /// The taint of a field of a struct or tuple.
    #[must_use]
    pub fn part(&self, index: usize) -> Self {
        let mut part = self.parts.get(&index).cloned().unwrap_or_default();
        part.whole.extend(self.whole.iter().cloned());
        part
    }

    pub(crate) fn of(origin: O) -> Self {
        Taint::flat(BTreeSet::from([origin]))
    }

    pub(crate) fn flat(whole: BTreeSet<O>) -> Self {
        Taint { whole, parts: BTreeMap::new() }
    }

    pub(crate) fn record(parts: impl IntoIterator<Item = (usize, Self)>) -> Self {
        let parts = parts.into_iter().filter(|(_, part)| !part.is_empty());
        Taint { whole: BTreeSet::new(), parts: parts.collect() }
    }

    /// A value of `sort`. `origin` is called for each place of a number in it.
    pub(crate) fn of_sort<R: Rules>(sort: &Sort, origin: &mut dyn FnMut(&Sort) -> O) -> Self {
        if let Sort::Nat | Sort::Word(_) | Sort::Phase = sort {
            return Taint::of(origin(sort));
        }

        let mut of = |sort: &Sort| Taint::of_sort::<R>(sort, origin);
        match sort {
            _ if let Some(element) = sort.as_sequence() => of(element),
            _ if !R::IS_PRECISE
                && let Some(contents) = sort.as_btree() =>
            {
                Taint::flat(of(contents).all())
            }
            Sort::Option(content) | Sort::Set(content) => of(content),
            Sort::Map(key, value) => Taint::record([(0, of(key)), (1, of(value))]),
            Sort::Tuple(sorts) => Taint::record(sorts.iter().map(of).enumerate()),
            Sort::Struct(_, fields) => {
                Taint::record(fields.iter().map(|(_, sort)| of(sort)).enumerate())
            }
            Sort::Enum(_, variants) => {
                let mut all = Taint::default();
                for (index, (_, fields)) in variants.iter().enumerate() {
                    let fields = fields.iter().map(|(_, sort)| of(sort)).enumerate();
                    all.join(&Taint::record(fields).in_variant::<R>(index));
                }
                all
            }
            _ => Taint::default(),
        }
    }

    /// The origins of all parts.
    pub(crate) fn all(&self) -> BTreeSet<O> {
        self.whole.iter().cloned().chain(self.parts.values().flat_map(Taint::all)).collect()
    }

    /// The same parts with other origins.
    pub(crate) fn filter_map<T: Ord>(&self, map: &dyn Fn(&O) -> Option<T>) -> Taint<T> {
        let parts = self.parts.iter().map(|(index, part)| (*index, part.filter_map(map)));
        Taint { whole: self.whole.iter().filter_map(map).collect(), parts: parts.collect() }
    }

    pub(crate) fn join(&mut self, other: &Self) {
        self.whole.extend(other.whole.iter().cloned());
        for (index, part) in &other.parts {
            self.parts.entry(*index).or_default().join(part);
        }
    }

    /// The enum whose variant has these fields.
    fn in_variant<R: Rules>(self, index: usize) -> Self {
        if R::IS_PRECISE { Taint::record([(index, self)]) } else { Taint::flat(self.all()) }
    }
}

impl<'a, R: Rules> Flow<'a, R> {
    pub(crate) fn new(typed: &'a Typed, rules: R) -> Self {
        Flow { typed, rules, calls: BTreeMap::new(), is_repeated: false }
    }

    /// Analyses helpers anew, because the [state](Rules::state) has changed.
    pub(crate) fn forget_calls(&mut self) {
        self.calls.clear();
    }

    /// The origins of all results of the helper with this index.
    pub(crate) fn results_of(&self, helper: usize) -> BTreeSet<R::Origin> {
        let calls = self.calls.iter().filter(|((index, ..), _)| *index == helper);
        calls.flat_map(|(_, result)| result.all()).collect()
    }

    /// The result of a function, and its first parameter afterwards.
    pub(crate) fn run(
        &mut self,
        function: &Function,
        arguments: Vec<Taint<R::Origin>>,
    ) -> [Taint<R::Origin>; 2] {
        let Ok(body) = &function.body else {
            let any = self.rules.native(&arguments);
            return [any.clone(), any];
        };
        let mut variables: Variables<R::Origin> =
            function.params.iter().map(|param| param.id).zip(arguments).collect();

        let was_repeated = std::mem::replace(&mut self.is_repeated, !R::IS_PRECISE);
        let result = loop {
            let before = variables.clone();
            let result = self.eval(body, &mut variables);
            if R::IS_PRECISE || variables == before {
                break result;
            }
        };
        self.is_repeated = was_repeated;

        let first = function.params.first().and_then(|first| variables.remove(&first.id));
        [result, first.unwrap_or_default()]
    }

    fn eval(&mut self, e: &Expr, variables: &mut Variables<R::Origin>) -> Taint<R::Origin> {
        let taint = self.eval_node(e, variables);
        // The type of an iterator or a closure does not tell what it yields.
        if matches!(e.ty, Ty::Bool | Ty::Pid) && !matches!(e.node, Node::Builtin(..)) {
            Taint::default()
        } else {
            taint
        }
    }

    fn eval_node(&mut self, e: &Expr, variables: &mut Variables<R::Origin>) -> Taint<R::Origin> {
        match &e.node {
            Node::Nat(number) => self.rules.literal(*number),
            Node::Bool(_) | Node::Unit => Taint::default(),
            Node::Var(variable) => variables.get(&variable.id).cloned().unwrap_or_default(),
            Node::Field(of, member) => self.eval(of, variables).part(member.index),
            Node::Index(..) => {
                self.eval_all(e.children(), variables);
                self.rules.state()
            }
            Node::Call(callee, args) => {
                let arguments = self.eval_all(args, variables);
                let call = (callee.index, arguments, self.rules.context());
                if !self.calls.contains_key(&call) {
                    let [result, _] = self.run(self.typed.function(*callee), call.1.clone());
                    self.calls.insert(call.clone(), result);
                }
                self.calls[&call].clone()
            }
            Node::Builtin(op, args) => self.builtin(e, *op, args, variables),
            Node::Op(Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem, ..) => {
                let operands = self.eval_all(e.children(), variables);
                self.rules.calculation(e, &operands)
            }
            Node::Op(..) => {
                let operands = self.either(e.children(), variables);
                self.rules.comparison(&operands);
                operands
            }
            Node::Not(_) | Node::Lambda(_) | Node::If(..) => self.either(e.children(), variables),
            Node::Construct(constructor, fields, base) => {
                let mut parts = vec![];
                for (member, field) in fields {
                    parts.push((member.index, self.eval(field, variables)));
                }
                let mut record = self.either(base.as_deref(), variables);
                record.join(&Taint::record(parts));
                match constructor {
                    Constructor::Struct(_) => record,
                    Constructor::Some => record.part(0),
                    Constructor::Variant { index, .. } => record.in_variant::<R>(*index),
                    _ => Taint::flat(record.all()),
                }
            }
            Node::Tuple(items) => {
                Taint::record(self.eval_all(items, variables).into_iter().enumerate())
            }
            Node::Match(of, arms) => {
                let value = self.eval(of, variables);
                arms.iter().for_each(|arm| bind(&arm.pat, &value, variables));
                let parts = arms.iter().flat_map(|arm| arm.guard.iter().chain([&arm.body]));
                self.either(parts, variables)
            }
            Node::Block(statements) => {
                self.eval_all(statements, variables).pop().unwrap_or_default()
            }
            Node::Let(pattern, value) | Node::LetCond(pattern, value) => {
                let value = self.eval(value, variables);
                if e.reserved_capacity().is_some() {
                    self.rules.capacity(e, &value);
                }
                bind(pattern, &value, variables);
                Taint::default()
            }
            Node::Set(place, value) => {
                let value = self.eval(value, variables);
                if let Some(old) = place_in(place, variables) {
                    // In a loop taints only grow, so that its iteration ends.
                    if self.is_repeated { old.join(&value) } else { *old = value }
                }
                Taint::default()
            }
            Node::For(repeated) => {
                let outside = self.rules.context();
                bind(&repeated.pattern, &self.eval(&repeated.source, variables), variables);

                let was_repeated = std::mem::replace(&mut self.is_repeated, true);
                loop {
                    let before = variables.clone();
                    self.eval_all([&repeated.body].into_iter().chain(&repeated.until), variables);
                    if *variables == before {
                        break;
                    }
                }
                self.is_repeated = was_repeated;

                self.rules.restore(outside);
                Taint::default()
            }
        }
    }

    fn eval_all<'e>(
        &mut self,
        expressions: impl IntoIterator<Item = &'e Expr>,
        variables: &mut Variables<R::Origin>,
    ) -> Vec<Taint<R::Origin>> {
        expressions.into_iter().map(|e| self.eval(e, variables)).collect()
    }

    /// The taint of a value that is one of these. Each of them may not be evaluated.
    fn either<'e>(
        &mut self,
        expressions: impl IntoIterator<Item = &'e Expr>,
        variables: &mut Variables<R::Origin>,
    ) -> Taint<R::Origin> {
        let mut result = Taint::default();
        for e in expressions {
            let may_overwrite = !self.is_repeated && e.effects().contains(Effects::ASSIGNS);
            let before = if may_overwrite { variables.clone() } else { Variables::new() };
            result.join(&self.eval(e, variables));
            before.iter().for_each(|(id, taint)| variables.entry(*id).or_default().join(taint));
        }
        result
    }

    /// An operation of the table. Most are generic, so their signature tells where their arguments
    /// can get to.
    fn builtin(
        &mut self,
        e: &Expr,
        op: Builtin,
        args: &[Expr],
        variables: &mut Variables<R::Origin>,
    ) -> Taint<R::Origin> {
        let signature = op.signature();
        let outside = self.rules.context();
        let mut instance = Instance(Default::default());
        if op.effects().contains(Effects::OCCURRING_VALUES) {
            instance.0[0] = Taint::flat(self.rules.state().all());
        }

        let receiver = signature.receiver.map(Parameter::Arg);
        let parameters = Vec::from_iter(receiver.iter().chain(signature.parameters).copied());
        let mut operands = vec![];
        for (k, arg) in args.iter().enumerate() {
            // All further arguments are elements of the last parameter.
            let Some(parameter) = parameters.get(k).or(parameters.last()) else { break };
            match (parameter, arg.closure()) {
                // The closure of `fold` gets its own result.
                (Parameter::Closure(inputs, output), Some(closure)) => loop {
                    let taken = Vec::from_iter(inputs.iter().map(|ty| self.of(&instance, ty)));
                    for ((pattern, _), taint) in closure.params.iter().zip(&taken) {
                        bind(pattern, taint, variables);
                    }
                    instance.bind(output, &self.either([&*closure.body], variables));
                    if inputs.iter().map(|ty| self.of(&instance, ty)).eq(taken) {
                        break;
                    }
                },
                (Parameter::Arg(ty) | Parameter::Array(ty) | Parameter::Closure(_, ty), _) => {
                    operands.push(self.eval(arg, variables));
                    instance.bind(ty, &operands[operands.len() - 1]);
                }
            }
        }

        for bound in signature.bounds {
            if let Bound::Same(left, right) = bound {
                instance.bind(right, &self.of(&instance, left));
            }
        }
        if let Some(receiver) = &signature.receiver
            && op.effects().contains(Effects::ASSIGNS)
            && let Some(old) = place_in(&args[0], variables)
        {
            old.join(&self.of(&instance, receiver));
        }

        instance.0.iter().for_each(|values| self.rules.comparison(values));
        let result = self.rules.result(e, op, &operands);
        if matches!(op, Builtin::Consumer(_)) {
            self.rules.restore(outside);
        }
        result.unwrap_or_else(|| self.of(&instance, &signature.result))
    }

    /// The taint of a value of a type of the signature.
    fn of(&self, instance: &Instance<R::Origin>, ty: &Type) -> Taint<R::Origin> {
        match Shape::of(ty) {
            Shape::Variable(index) => instance.0[index].clone(),
            Shape::Pair(parts) => {
                Taint::record(parts.map(|part| self.of(instance, part)).into_iter().enumerate())
            }
            Shape::Fixed(Type::State) => self.rules.state(),
            Shape::Fixed(ty) => self.rules.provided(&ty),
        }
    }
}

impl<O: Clone + Ord> Instance<O> {
    /// Adds the taint of a value of type `ty` to the variables in `ty`.
    fn bind(&mut self, ty: &Type, taint: &Taint<O>) {
        match Shape::of(ty) {
            Shape::Variable(index) => self.0[index].join(taint),
            Shape::Pair(parts) => {
                for (index, part) in parts.into_iter().enumerate() {
                    self.bind(part, &taint.part(index));
                }
            }
            Shape::Fixed(_) => {}
        }
    }
}

/// A type of a signature without the options and collections around it.
enum Shape {
    Variable(usize),
    Pair([&'static Type; 2]),
    Fixed(Type),
}

impl Shape {
    fn of(ty: &Type) -> Shape {
        use Type as T;
        match ty {
            T::A => Shape::Variable(0),
            T::B => Shape::Variable(1),
            T::C => Shape::Variable(2),
            T::Ref(inner)
            | T::Opt(inner)
            | T::Set(inner)
            | T::Seq(inner)
            | T::Iter(inner)
            | T::BTreeSet(inner) => Shape::of(inner),
            T::Mailbox(inner) | T::Outbox(inner) | T::Unsigned(inner) => Shape::of(inner),
            T::Map(first, second)
            | T::Pair(first, second)
            | T::BTreeMap(first, second)
            | T::Result(first, second) => Shape::Pair([first, second]),
            T::Unit | T::Bool | T::Usize | T::U32 | T::Pid | T::Phase => Shape::Fixed(*ty),
            T::U64 | T::U128 | T::Duration | T::Ordering => Shape::Fixed(*ty),
            T::State | T::Parameters | T::Request | T::Context | T::System | T::HeardOf => {
                Shape::Fixed(*ty)
            }
        }
    }
}

fn bind<O: Clone + Ord>(pattern: &Pattern, value: &Taint<O>, variables: &mut Variables<O>) {
    match pattern {
        Pattern::Wild | Pattern::Nat(_) | Pattern::Bool(_) => {}
        Pattern::Bind(variable) => variables.entry(variable.id).or_default().join(value),
        Pattern::At(variable, inner) => {
            variables.entry(variable.id).or_default().join(value);
            bind(inner, value, variables);
        }
        Pattern::Tuple(items) => {
            for (index, item) in items.iter().enumerate() {
                bind(item, &value.part(index), variables);
            }
        }
        Pattern::Construct(Constructor::Some, fields) => {
            fields.iter().for_each(|(_, content)| bind(content, value, variables))
        }
        Pattern::Construct(constructor, fields) => {
            let record = match constructor {
                Constructor::Variant { index, .. } => &value.part(*index),
                _ => value,
            };
            for (member, field) in fields {
                bind(field, &record.part(member.index), variables);
            }
        }
        Pattern::Or(alternatives) => {
            alternatives.iter().for_each(|alternative| bind(alternative, value, variables))
        }
    }
}

/// The taint of a variable, or of a chain of its fields. `None` for a temporary value, which is not
/// read again.
fn place_in<'v, O>(place: &Expr, variables: &'v mut Variables<O>) -> Option<&'v mut Taint<O>> {
    match &place.node {
        Node::Field(of, member) => {
            Some(place_in(of, variables)?.parts.entry(member.index).or_default())
        }
        Node::Var(variable) => Some(variables.entry(variable.id).or_default()),
        _ => None,
    }
}
