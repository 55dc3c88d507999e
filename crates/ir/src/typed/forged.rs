//! Finds the numbers that can come from a forged message, and the operations that calculate with
//! them.
//!
//! With Byzantine or value faults every number in a mailbox may be any number of its type. This
//! analysis follows these numbers through variables, calls, collections and the state. It follows
//! data, not control: a count of messages is not forged, and neither is a counter that a message
//! advances. The exception is a range with a forged end, which decides how often a loop calculates.
//!
//! Example: after `p.best = p.best.max(*m); p.tick += 1;` the field `best` is forged and `tick` is
//! not. So `p.best + 1` is reported, in whichever function it stands.

use super::{
    AdapterOp, Bound, Builtin, Constructor, ConsumerOp, Effects, Expr, Function, FunctionOp,
    MailboxOp, NewOp, Node, Parameter, Pattern, PhaseOp, SourceOp, Ty, Type, Typed, WordOp,
};
use heardof_lean::LeanCollect;
use heardof_model::Sort;
use heardof_model::ir::Op;
use std::collections::{BTreeMap, BTreeSet};

/// The temporary variable that takes the argument of `Vec::with_capacity`.
pub(super) const CAPACITY: &str = "capacity";

/// The numbers of one sort in the messages of one round, by its index.
type Origins = BTreeSet<(usize, Sort)>;

/// Where forged numbers get to. It refers to the expressions of one [`Typed`], which must not be
/// moved or dropped.
#[derive(Default)]
pub struct ForgedNumbers {
    state: Taint,
    /// By the address of an expression: whether its first and its last operand may be forged.
    calculations: BTreeMap<usize, [bool; 2]>,
    /// The origins that a process calculates with.
    calculated: Origins,
    /// The origins that may decide the length of a range or of a new `Vec`.
    lengths: Origins,
    /// The addresses of the ranges, repetitions and capacities whose size may be forged.
    sizes: BTreeSet<usize>,
}

/// The origins of a value: of all of it, and in addition of each field. An option or a collection
/// has the taint of its contents, and a map that of a pair.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Taint {
    whole: Origins,
    parts: BTreeMap<usize, Taint>,
}

impl ForgedNumbers {
    /// Analyses `typed`. Nothing is forged if its faults are benign.
    pub fn of(typed: &Typed) -> ForgedNumbers {
        let forges = [Constructor::Byzantine, Constructor::ValueFaults]
            .into_iter()
            .any(|model| typed.constructs(&typed.faults, model));
        if !forges
            && !typed
                .faults
                .as_ref()
                .is_some_and(|faults| faults.effects().contains(Effects::NATIVE))
        {
            return ForgedNumbers::default();
        }
        let mut analysis = Analysis {
            typed,
            found: ForgedNumbers::default(),
            calls: BTreeMap::new(),
            repeats: Origins::new(),
        };
        while analysis.rounds() {}
        let of_processes = (analysis.found.calculated.clone(), analysis.found.lengths.clone());
        typed.specs.iter().for_each(|spec| _ = analysis.run(&spec.function, vec![]));
        (analysis.found.calculated, analysis.found.lengths) = of_processes;
        analysis.found
    }

    /// Whether any function, also of the specification, calculates with a forged number.
    pub fn has_calculations(&self) -> bool {
        !self.calculations.is_empty() || !self.sizes.is_empty()
    }

    /// Whether `e` turns a number that may be forged into that many items. Only a range,
    /// `vec![x; k]` and a capacity do: every other iterator runs over what is in memory.
    pub fn decides_size(&self, e: &Expr) -> bool {
        self.sizes.contains(&std::ptr::from_ref(e).addr())
    }

    /// If `e` calculates with a forged number: whether its first and its last operand may be
    /// forged.
    pub fn operands(&self, e: &Expr) -> Option<[bool; 2]> {
        self.calculations.get(&std::ptr::from_ref(e).addr()).copied()
    }

    /// The forged parts of the state.
    pub fn state(&self) -> &Taint {
        &self.state
    }

    /// The sorts of the numbers in the messages of a round whose extreme values are worth
    /// executing: a process calculates with them, and they decide no length, for which an execution
    /// would not end.
    pub fn extreme_sorts(&self, round: usize) -> Vec<Sort> {
        self.calculated
            .difference(&self.lengths)
            .filter(|(of, _)| *of == round)
            .map(|(_, sort)| sort.clone())
            .collect()
    }
}

impl Expr {
    /// The argument, if this statement is what `Vec::with_capacity` does with it.
    pub fn reserved_capacity(&self) -> Option<&Expr> {
        let Node::Let(Pattern::Bind(variable), capacity) = &self.node else { return None };
        (variable.name.strip_prefix('$') == Some(CAPACITY)).then_some(capacity)
    }
}

impl Taint {
    /// Whether some number in the value may be forged.
    pub fn is_forged(&self) -> bool {
        !self.whole.is_empty() || self.parts.values().any(Taint::is_forged)
    }

    /// The taint of a field of a struct or tuple.
    #[must_use]
    pub fn part(&self, index: usize) -> Taint {
        let mut part = self.parts.get(&index).cloned().unwrap_or_default();
        part.whole.extend(self.whole.iter().cloned());
        part
    }

    fn flat(whole: Origins) -> Taint {
        Taint { whole, parts: BTreeMap::new() }
    }

    fn record(parts: impl IntoIterator<Item = (usize, Taint)>) -> Taint {
        Taint {
            whole: Origins::new(),
            parts: parts.into_iter().filter(|(_, part)| part.is_forged()).lean_collect(),
        }
    }

    /// A forged message of a round, or a part of one.
    fn received(round: usize, sort: &Sort) -> Taint {
        let of = |sort: &Sort| Taint::received(round, sort);
        match sort {
            Sort::Nat | Sort::Word(_) | Sort::Phase => {
                Taint::flat(Origins::from([(round, sort.clone())]))
            }
            Sort::Unit | Sort::Bool | Sort::Text | Sort::Pid => Taint::default(),
            _ if let Some(element) = sort.as_sequence() => of(element),
            _ if let Some(contents) = sort.as_btree() => Taint::flat(of(contents).all()),
            Sort::Option(content) | Sort::Set(content) => of(content),
            Sort::Map(key, value) => Taint::record([(0, of(key)), (1, of(value))]),
            Sort::Tuple(sorts) => Taint::record(sorts.iter().map(of).enumerate()),
            Sort::Struct(_, fields) => {
                Taint::record(fields.iter().map(|(_, sort)| of(sort)).enumerate())
            }
            Sort::Enum(_, variants) => Taint::flat(
                variants
                    .iter()
                    .flat_map(|(_, fields)| fields)
                    .flat_map(|(_, s)| of(s).all())
                    .lean_collect(),
            ),
        }
    }

    fn all(&self) -> Origins {
        self.whole.iter().cloned().chain(self.parts.values().flat_map(Taint::all)).lean_collect()
    }

    fn join(&mut self, other: &Taint) {
        self.whole.extend(other.whole.iter().cloned());
        other
            .parts
            .iter()
            .for_each(|(index, part)| self.parts.entry(*index).or_default().join(part));
    }
}

/// The variables of a function, by id. Each has the taint of every value that it ever holds.
type Variables = BTreeMap<u32, Taint>;

/// The taints of the type variables of a signature.
#[derive(Clone, Default, PartialEq, Eq)]
struct Instance([Taint; 3]);

struct Analysis<'a> {
    typed: &'a Typed,
    found: ForgedNumbers,
    /// The results of helpers, by index, arguments and `repeats`.
    calls: BTreeMap<(usize, Vec<Taint>, Origins), Taint>,
    /// The origins that decide how often the current expression is evaluated.
    repeats: Origins,
}

impl Analysis<'_> {
    /// Analyses the functions of a process once. Returns whether more of the state is forged
    /// afterwards.
    fn rounds(&mut self) -> bool {
        let (typed, before) = (self.typed, self.found.state.clone());
        self.calls.clear();
        typed.halted.iter().for_each(|halted| _ = self.run(halted, vec![before.clone()]));
        for (k, round) in typed.rounds.iter().enumerate() {
            let arguments = vec![self.found.state.clone(), Taint::received(k, &round.message)];
            self.run(&round.send, arguments[..1].to_vec());
            round.ready.iter().for_each(|ready| _ = self.run(ready, arguments.clone()));
            let after = self.run(&round.update, arguments).1;
            self.found.state.join(&after);
        }
        self.found.state != before
    }

    /// The result of a function, and its first parameter afterwards. A native function may return
    /// any of its arguments.
    fn run(&mut self, function: &Function, arguments: Vec<Taint>) -> (Taint, Taint) {
        let Ok(body) = &function.body else {
            let any = Taint::flat(arguments.iter().flat_map(Taint::all).lean_collect());
            return (any.clone(), any);
        };
        let mut variables: Variables =
            function.params.iter().map(|param| param.id).zip(arguments).lean_collect();
        loop {
            let before = variables.clone();
            let result = self.eval(body, &mut variables);
            if variables == before {
                return (
                    result,
                    function
                        .params
                        .first()
                        .and_then(|first| variables.remove(&first.id))
                        .unwrap_or_default(),
                );
            }
        }
    }

    fn eval(&mut self, e: &Expr, variables: &mut Variables) -> Taint {
        let taint = self.eval_node(e, variables);
        // The type of an iterator or a closure does not tell what it yields.
        if matches!(e.ty, Ty::Bool | Ty::Pid) && !matches!(e.node, Node::Builtin(..)) {
            Taint::default()
        } else {
            taint
        }
    }

    fn eval_node(&mut self, e: &Expr, variables: &mut Variables) -> Taint {
        match &e.node {
            Node::Nat(_) | Node::Bool(_) | Node::Unit => Taint::default(),
            Node::Var(variable) => variables.get(&variable.id).cloned().unwrap_or_default(),
            Node::Field(of, member) => self.eval(of, variables).part(member.index),
            Node::Index(..) => {
                self.eval_all(e.children(), variables);
                self.found.state.clone()
            }
            Node::Call(callee, args) => {
                let key = (callee.index, self.eval_all(args, variables), self.repeats.clone());
                if !self.calls.contains_key(&key) {
                    let result = self.run(self.typed.function(*callee), key.1.clone()).0;
                    self.calls.insert(key.clone(), result);
                }
                self.calls[&key].clone()
            }
            Node::Builtin(op, args) => self.builtin(e, *op, args, variables),
            Node::Op(Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem, ..) => {
                let operands = self.eval_all(e.children(), variables);
                self.calculation(e, &operands)
            }
            Node::Op(..) | Node::Not(_) | Node::Lambda(_) | Node::If(..) => {
                self.either(e.children(), variables)
            }
            Node::Construct(constructor, fields, base) => {
                let fields: Vec<_> = fields
                    .iter()
                    .map(|(member, field)| (member.index, self.eval(field, variables)))
                    .collect();
                let mut record = self.either(base.as_deref(), variables);
                record.join(&Taint::record(fields));
                match constructor {
                    Constructor::Struct(_) => record,
                    Constructor::Some => record.part(0),
                    // The variants of an enum would share their indices.
                    _ => Taint::flat(record.all()),
                }
            }
            Node::Tuple(items) => {
                Taint::record(self.eval_all(items, variables).into_iter().enumerate())
            }
            Node::Match(of, arms) => {
                let value = self.eval(of, variables);
                arms.iter().for_each(|arm| bind(&arm.pat, &value, variables));
                self.either(
                    arms.iter().flat_map(|arm| arm.guard.iter().chain([&arm.body])),
                    variables,
                )
            }
            Node::Block(statements) => {
                self.eval_all(statements, variables).pop().unwrap_or_default()
            }
            Node::Let(pattern, value) | Node::LetCond(pattern, value) => {
                let value = self.eval(value, variables);
                if e.reserved_capacity().is_some() {
                    self.size(e, value.all());
                }
                bind(pattern, &value, variables);
                Taint::default()
            }
            Node::Set(place, value) => {
                assign(place, self.eval(value, variables), variables);
                Taint::default()
            }
            Node::For(repeated) => {
                let outside = self.repeats.clone();
                bind(&repeated.pattern, &self.eval(&repeated.source, variables), variables);
                self.eval_all(repeated.until.iter().chain([&repeated.body]), variables);
                self.repeats = outside;
                Taint::default()
            }
        }
    }

    fn eval_all<'e>(
        &mut self,
        expressions: impl IntoIterator<Item = &'e Expr>,
        variables: &mut Variables,
    ) -> Vec<Taint> {
        expressions.into_iter().map(|e| self.eval(e, variables)).collect()
    }

    /// The taint of a value that is one of these.
    fn either<'e>(
        &mut self,
        expressions: impl IntoIterator<Item = &'e Expr>,
        variables: &mut Variables,
    ) -> Taint {
        let mut result = Taint::default();
        self.eval_all(expressions, variables).iter().for_each(|taint| result.join(taint));
        result
    }

    /// Notes that `e` calculates with these operands, and returns the taint of its result.
    fn calculation(&mut self, e: &Expr, operands: &[Taint]) -> Taint {
        let origins: Origins =
            operands.iter().flat_map(Taint::all).chain(self.repeats.iter().cloned()).lean_collect();
        if !origins.is_empty() {
            let is_forged = |operand: Option<&Taint>| {
                !self.repeats.is_empty() || operand.is_some_and(Taint::is_forged)
            };
            let (first, last) = (is_forged(operands.first()), is_forged(operands.last()));
            let known = self.found.calculations.entry(std::ptr::from_ref(e).addr()).or_default();
            *known = [known[0] || first, known[1] || last];
            self.found.calculated.extend(origins.iter().cloned());
        }
        Taint::flat(origins)
    }

    /// Notes that these origins decide how many items `e` has.
    fn size(&mut self, e: &Expr, origins: Origins) {
        if !origins.is_empty() {
            self.found.sizes.insert(std::ptr::from_ref(e).addr());
            self.found.lengths.extend(origins);
        }
    }

    /// An operation of the table. Most are generic, so their signature tells where their arguments
    /// can get to.
    fn builtin(
        &mut self,
        e: &Expr,
        op: Builtin,
        args: &[Expr],
        variables: &mut Variables,
    ) -> Taint {
        let (signature, outside, mut instance) =
            (op.signature(), self.repeats.clone(), Instance::default());
        if op.effects().contains(Effects::OCCURRING_VALUES) {
            instance.0[0] = Taint::flat(self.found.state.all());
        }
        let parameters: Vec<Parameter> = signature
            .receiver
            .map(Parameter::Arg)
            .into_iter()
            .chain(signature.parameters.to_vec())
            .collect();
        // All further arguments are elements of the last parameter.
        let pairs = || {
            args.iter()
                .enumerate()
                .filter_map(|(k, arg)| Some((arg, *parameters.get(k).or(parameters.last())?)))
        };
        let mut operands = vec![];
        for (arg, parameter) in pairs() {
            match (parameter, arg.closure()) {
                // The closure of `fold` gets its own result.
                (Parameter::Closure(inputs, output), Some(closure)) => loop {
                    let taken: Vec<Taint> = inputs.iter().map(|input| instance.of(input)).collect();
                    closure
                        .params
                        .iter()
                        .zip(&taken)
                        .for_each(|((pattern, _), taint)| bind(pattern, taint, variables));
                    instance.bind(&output, &self.eval(&closure.body, variables));
                    if inputs.iter().map(|input| instance.of(input)).eq(taken) {
                        break;
                    }
                },
                (Parameter::Arg(ty) | Parameter::Array(ty) | Parameter::Closure(_, ty), _) => {
                    operands.push(self.eval(arg, variables));
                    instance.bind(&ty, &operands[operands.len() - 1]);
                }
            }
        }
        for bound in signature.bounds {
            if let Bound::Same(left, right) = bound {
                instance.bind(right, &instance.of(left));
            }
        }
        if let (Some(receiver), true) =
            (&signature.receiver, op.effects().contains(Effects::ASSIGNS))
        {
            assign(&args[0], instance.of(receiver), variables);
        }
        let result =
            self.result(e, op, &operands).unwrap_or_else(|| instance.of(&signature.result));
        if matches!(op, Builtin::Consumer(_)) {
            self.repeats = outside;
        }
        result
    }

    /// The taint of a result that does not follow from the signature.
    fn result(&mut self, e: &Expr, op: Builtin, operands: &[Taint]) -> Option<Taint> {
        let all = || operands.iter().flat_map(Taint::all).lean_collect::<Origins>();
        match op {
            Builtin::Word(WordOp::CountOnes) => None,
            Builtin::Word(_) | Builtin::Integer(_) | Builtin::Consumer(ConsumerOp::Sum) => {
                Some(self.calculation(e, operands))
            }
            Builtin::Function(FunctionOp::PhaseNew)
            | Builtin::Phase(PhaseOp::Number)
            | Builtin::Mailbox(MailboxOp::MeanRanked) => Some(Taint::flat(all())),
            // The rest of the chain, up to its consumer or to the end of its loop, is repeated that
            // often.
            Builtin::Source(SourceOp::Range | SourceOp::RangeInclusive) => {
                self.repeats.extend(all());
                self.size(e, all());
                None
            }
            // The position of an item can be as large as the length of its range.
            Builtin::Adapter(AdapterOp::Enumerate) => {
                let position = Taint::flat(self.repeats.clone());
                Some(Taint::record([(0, position), (1, operands[0].clone())]))
            }
            Builtin::New(NewOp::Repeat) => {
                self.size(e, operands[1].all());
                None
            }
            Builtin::Consumer(ConsumerOp::Count) => Some(Taint::flat(self.repeats.clone())),
            _ if op.signature().result == Type::Ref(&Type::State) => Some(self.found.state.clone()),
            _ => None,
        }
    }
}

impl Instance {
    /// Adds the taint of a value of type `ty` to the variables in `ty`.
    fn bind(&mut self, ty: &Type, taint: &Taint) {
        match Shape::of(ty) {
            Shape::Variable(index) => self.0[index].join(taint),
            Shape::Pair(parts) => parts
                .into_iter()
                .enumerate()
                .for_each(|(index, part)| self.bind(part, &taint.part(index))),
            Shape::Fixed => {}
        }
    }

    fn of(&self, ty: &Type) -> Taint {
        match Shape::of(ty) {
            Shape::Variable(index) => self.0[index].clone(),
            Shape::Pair(parts) => {
                Taint::record(parts.map(|part| self.of(part)).into_iter().enumerate())
            }
            Shape::Fixed => Taint::default(),
        }
    }
}

/// A type of a signature without the options and collections around it.
enum Shape {
    Variable(usize),
    Pair([&'static Type; 2]),
    Fixed,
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
            T::Map(first, second) | T::Pair(first, second) | T::BTreeMap(first, second) => {
                Shape::Pair([first, second])
            }
            T::Unit | T::Bool | T::Usize | T::U32 | T::Pid | T::Phase => Shape::Fixed,
            T::State | T::Parameters | T::Request | T::Context | T::System | T::HeardOf => {
                Shape::Fixed
            }
        }
    }
}

fn bind(pattern: &Pattern, value: &Taint, variables: &mut Variables) {
    match pattern {
        Pattern::Wild | Pattern::Nat(_) | Pattern::Bool(_) => {}
        Pattern::Bind(variable) => variables.entry(variable.id).or_default().join(value),
        Pattern::At(variable, inner) => {
            variables.entry(variable.id).or_default().join(value);
            bind(inner, value, variables);
        }
        Pattern::Tuple(items) => items
            .iter()
            .enumerate()
            .for_each(|(index, item)| bind(item, &value.part(index), variables)),
        Pattern::Construct(Constructor::Some, fields) => {
            fields.iter().for_each(|(_, content)| bind(content, value, variables))
        }
        Pattern::Construct(_, fields) => fields
            .iter()
            .for_each(|(member, field)| bind(field, &value.part(member.index), variables)),
        Pattern::Or(alternatives) => {
            alternatives.iter().for_each(|alternative| bind(alternative, value, variables))
        }
    }
}

/// Adds a taint to a variable, or to a chain of its fields.
fn assign(place: &Expr, value: Taint, variables: &mut Variables) {
    match &place.node {
        Node::Field(of, member) => assign(of, Taint::record([(member.index, value)]), variables),
        Node::Var(variable) => variables.entry(variable.id).or_default().join(&value),
        // A temporary value is not read again.
        _ => {}
    }
}
