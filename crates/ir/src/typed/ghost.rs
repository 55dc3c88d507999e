//! Finds `#[ghost]` fields that influence the behaviour of a process.
//!
//! A ghost field exists for the specification alone, so messages, other fields, `ready` and
//! `halted` must not depend on it. This analysis runs each function on abstract values that record
//! which ghost fields they depend on, through data and through control flow. It distinguishes the
//! fields of structs and tuples and the payload of `Some`, and follows calls.
//!
//! Example: in `if p.seen { p.x = 1; }` the new value of `x` depends on the ghost field `seen`, and
//! `Self { x: 1, ..p.clone() }` does not.

use super::forged::ForgedNumbers;
use super::total::Totality;
use super::{Builtin, Constructor, Effects, Expr, Function, Lambda, Node, Pattern, Ty, Typed};
use heardof_model::ir::reserved::RESTART;
use heardof_model::ir::{Op, Pos};
use std::collections::BTreeMap;
use std::fmt;
use std::rc::Rc;

/// A ghost field that influences something real.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Leak {
    /// The ghost field.
    pub ghost: &'static str,
    /// What depends on it.
    pub target: Target,
    /// Where the field is read.
    pub at: Pos,
}

/// What a ghost field must not influence.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Target {
    /// What is sent in this round.
    Messages(String),
    /// A field that is not a ghost, in `update` of a round or in `restart`.
    Field {
        /// The field.
        field: &'static str,
        /// The round.
        round: String,
    },
    /// `ready` of this round.
    Ready(String),
    /// `halted`
    Halted,
}

impl fmt::Display for Leak {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the ghost field `{}` influences ", self.ghost)?;
        match &self.target {
            Target::Messages(round) => write!(f, "the messages of {round}"),
            Target::Field { field, round } => write!(f, "the field `{field}` in {round}"),
            Target::Ready(round) => write!(f, "`ready` of {round}"),
            Target::Halted => f.write_str("`halted`"),
        }
    }
}

/// Every pair of a ghost field and a target that depends on it. A `#[native]` helper is assumed to
/// use all of its arguments; a `#[native]` function of a round is not analysed.
pub fn leaks(typed: &Typed) -> Vec<Leak> {
    let fields = &typed.source.fields;
    if !fields.iter().any(|field| field.ghost) {
        return vec![];
    }
    let state = Value::of_state(typed);
    let mut analysis = Analysis::new(typed);
    let mut found = vec![];
    let mut report = |sources: Sources, target: Target| {
        found.extend(sources.0.into_iter().map(|(k, at)| Leak {
            ghost: fields[k].name,
            target: target.clone(),
            at,
        }));
    };
    for round in &typed.rounds {
        let mut run = |function| analysis.method(function, &state);
        report(run(&round.send).0.all(), Target::Messages(round.name.clone()));
        let after = run(&round.update).1;
        for (k, field) in fields.iter().enumerate().filter(|(_, field)| !field.ghost) {
            report(
                after.part(k).all(),
                Target::Field { field: field.name, round: round.name.clone() },
            );
        }
        round
            .ready
            .iter()
            .for_each(|ready| report(run(ready).0.all(), Target::Ready(round.name.clone())));
    }
    if let Some(restart) = typed.helpers.iter().find(|function| function.name == RESTART) {
        // A helper returns its result, and then its `&mut` parameter.
        let after = analysis.method(restart, &state).0.part(1);
        for (k, field) in fields.iter().enumerate().filter(|(_, field)| !field.ghost) {
            let round = "`restart`".into();
            report(after.part(k).all(), Target::Field { field: field.name, round });
        }
    }
    typed
        .halted
        .iter()
        .for_each(|halted| report(analysis.method(halted, &state).0.all(), Target::Halted));
    found
}

/// The ghost fields on which no message, no panic and no other kind of field depends. `unbounded`
/// gives the numbers whose sums may overflow.
pub(crate) fn inert_among(
    typed: &Typed,
    is_needed: &dyn Fn(usize) -> bool,
    unbounded: impl FnOnce() -> ForgedNumbers,
) -> Vec<&'static str> {
    let fields = &typed.source.fields;
    let executed = || typed.round_functions().chain(&typed.halted);
    if !fields.iter().any(|field| field.ghost) || executed().any(|it| it.body.is_err()) {
        return vec![];
    }

    let state = Value::of_state(typed);
    let totality = Some(Totality::new(unbounded()));
    let mut analysis = Analysis { totality, ..Analysis::new(typed) };
    let mut needed = Sources::default();
    let mut next = Value::default();
    for function in executed() {
        let (result, after) = analysis.method(function, &state);
        needed = needed.union(&result.all());
        next = next.join(&after);
    }
    needed = needed.union(&analysis.panics);

    // A field is needed if a needed one depends on it.
    let is_exact =
        |k: usize, needed: &Sources| !fields[k].ghost || is_needed(k) || needed.0.contains_key(&k);
    for _ in fields {
        for k in 0..fields.len() {
            if is_exact(k, &needed) {
                needed = needed.union(&next.part(k).all());
            }
        }
    }
    (0..fields.len()).filter(|k| !is_exact(*k, &needed)).map(|k| fields[k].name).collect()
}

/// Ghost fields by index, each with the first place that reads it; the default position until it is
/// read.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Sources(BTreeMap<usize, Pos>);

impl Sources {
    fn union(mut self, other: &Sources) -> Sources {
        for (field, at) in &other.0 {
            let known = self.0.entry(*field).or_insert(*at);
            *known = if *known == Pos::default() { *at } else { *known };
        }
        self
    }

    fn read_at(mut self, at: Pos) -> Sources {
        self.0.values_mut().filter(|known| **known == Pos::default()).for_each(|known| *known = at);
        self
    }
}

/// What a value depends on: as a whole, and in addition for each of its parts.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Value {
    whole: Sources,
    /// By the index of the field. A part that is missing depends on nothing more.
    parts: Rc<BTreeMap<usize, Value>>,
}

impl Value {
    fn of(whole: Sources) -> Value {
        Value { whole, ..Value::default() }
    }

    /// Each ghost field depends on itself.
    fn of_state(typed: &Typed) -> Value {
        let ghosts = typed.source.fields.iter().enumerate().filter(|(_, field)| field.ghost);
        let own = |k| Value::of(Sources([(k, Pos::default())].into_iter().collect()));
        Value::record(ghosts.map(|(k, _)| (k, own(k))))
    }

    fn record(parts: impl IntoIterator<Item = (usize, Value)>) -> Value {
        Value {
            whole: Sources::default(),
            parts: Rc::new(
                parts.into_iter().filter(|(_, part)| *part != Value::default()).collect(),
            ),
        }
    }

    fn all(&self) -> Sources {
        self.parts.values().fold(self.whole.clone(), |sources, part| sources.union(&part.all()))
    }

    fn part(&self, index: usize) -> Value {
        self.parts.get(&index).cloned().unwrap_or_default().depending_on(&self.whole)
    }

    fn depending_on(self, sources: &Sources) -> Value {
        Value { whole: self.whole.union(sources), parts: self.parts }
    }

    /// A value that may be either of the two.
    fn join(&self, other: &Value) -> Value {
        let mut parts = BTreeMap::clone(&self.parts);
        for (index, part) in other.parts.iter() {
            parts
                .entry(*index)
                .and_modify(|own| *own = own.join(part))
                .or_insert_with(|| part.clone());
        }
        Value { whole: self.whole.clone().union(&other.whole), parts: Rc::new(parts) }
    }

    /// Replaces the part at the end of `path`.
    fn set(&mut self, path: &[usize], value: Value) {
        match path.split_first() {
            Some((index, rest)) => {
                Rc::make_mut(&mut self.parts).entry(*index).or_default().set(rest, value)
            }
            None => *self = value,
        }
    }
}

/// The variables of a function, by id.
type Variables = BTreeMap<u32, Value>;

struct Analysis<'a> {
    typed: &'a Typed,
    /// The results of helpers, by index and arguments.
    calls: BTreeMap<(usize, Vec<Value>), Value>,
    /// `None` if panics do not matter.
    totality: Option<Totality>,
    /// What decides whether the functions so far panic.
    panics: Sources,
}

impl<'a> Analysis<'a> {
    fn new(typed: &'a Typed) -> Self {
        Analysis { typed, calls: BTreeMap::new(), totality: None, panics: Sources::default() }
    }

    /// Whether the node itself panics for some operands.
    fn may_panic(&self, e: &Expr) -> bool {
        self.totality.as_ref().is_some_and(|totality| !totality.is_total(e))
    }

    /// Whether `e` or a function that it calls can panic.
    fn may_fail(&self, e: &Expr) -> bool {
        e.effects().contains(Effects::NATIVE) || self.typed.reaches(e, &|e| self.may_panic(e))
    }

    fn note_panic(&mut self, cause: &Sources) {
        self.panics = std::mem::take(&mut self.panics).union(cause);
    }

    /// The result of a function whose first parameter is the state, and the state afterwards.
    fn method(&mut self, function: &Function, state: &Value) -> (Value, Value) {
        let (Ok(body), Some(receiver)) = (&function.body, function.params.first()) else {
            return Default::default();
        };
        let mut variables = Variables::from([(receiver.id, state.clone())]);
        let result = self.eval(body, &mut variables, &Sources::default());
        (result, variables.remove(&receiver.id).unwrap_or_default())
    }

    /// The value of `e`. `control` decides whether `e` is evaluated at all, so every assignment in
    /// it depends on `control`.
    fn eval(&mut self, e: &Expr, variables: &mut Variables, control: &Sources) -> Value {
        match &e.node {
            Node::Nat(_) | Node::Bool(_) | Node::Unit => Value::default(),
            Node::Var(variable) => variables.get(&variable.id).cloned().unwrap_or_default(),
            Node::Field(of, member) => {
                let Value { whole, parts } = self.eval(of, variables, control).part(member.index);
                Value { whole: whole.read_at(e.at), parts }
            }
            Node::Call(callee, args) => {
                let args = args.iter().map(|arg| self.eval(arg, variables, control)).collect();
                if !control.0.is_empty() && self.may_fail(e) {
                    self.note_panic(control);
                }
                self.call(callee.index, args, e.at)
            }
            Node::Builtin(op, args) => {
                let result = self.operation(e, variables, control);
                match args.first() {
                    Some(receiver) if op.effects().contains(Effects::ASSIGNS) => {
                        assign(receiver, result, variables, control)
                    }
                    _ => result,
                }
            }
            Node::Op(Op::And | Op::Or, left, right) => {
                let (left, mut evaluated) =
                    (self.eval(left, variables, control).all(), variables.clone());
                let right = self.eval(right, &mut evaluated, &control.clone().union(&left));
                join(variables, &evaluated);
                Value::of(left.union(&right.all()))
            }
            Node::Op(..) | Node::Not(_) | Node::Index(..) | Node::Lambda(_) => {
                self.operation(e, variables, control)
            }
            Node::Construct(constructor, fields, base) => {
                let fields: Vec<_> = fields
                    .iter()
                    .map(|(member, field)| (member.index, self.eval(field, variables, control)))
                    .collect();
                let mut record = base
                    .as_ref()
                    .map(|base| self.eval(base, variables, control))
                    .unwrap_or_default();
                fields.into_iter().for_each(|(index, field)| record.set(&[index], field));
                if has_parts(*constructor) { record } else { Value::of(record.all().read_at(e.at)) }
            }
            Node::Tuple(items) => Value::record(
                items.iter().map(|item| self.eval(item, variables, control)).enumerate(),
            ),
            Node::If(condition, then, otherwise) => {
                let condition = self.eval(condition, variables, control).all();
                let (control, mut other) = (control.clone().union(&condition), variables.clone());
                let result = self
                    .branch(then, variables, &control, &condition)
                    .join(&self.branch(otherwise, &mut other, &control, &condition));
                join(variables, &other);
                result
            }
            Node::Match(of, arms) => {
                let value = self.eval(of, variables, control);
                let (mut result, mut after, mut condition) =
                    (Value::default(), Variables::new(), Sources::default());
                for arm in arms {
                    // An arm runs if it matches and the earlier ones do not.
                    condition = condition.union(&bind(&arm.pat, &value, variables, of.at));
                    if let Some(guard) = &arm.guard {
                        let guard =
                            self.eval(guard, variables, &control.clone().union(&condition)).all();
                        condition = condition.union(&guard);
                    }
                    let mut own = variables.clone();
                    result = result.join(&self.branch(
                        &arm.body,
                        &mut own,
                        &control.clone().union(&condition),
                        &condition,
                    ));
                    join(&mut after, &own);
                }
                *variables = after;
                result
            }
            Node::Block(statements) => statements
                .iter()
                .fold(Value::default(), |_, statement| self.eval(statement, variables, control)),
            Node::Let(pattern, value) | Node::LetCond(pattern, value) => {
                Value::of(bind(pattern, &self.eval(value, variables, control), variables, e.at))
            }
            Node::Set(place, value) => {
                assign(place, self.eval(value, variables, control), variables, control)
            }
            Node::For(repeated) => {
                // The source and the exit condition decide how often the body runs.
                let mut trips = self.eval(&repeated.source, variables, control).all().read_at(e.at);
                for variable in repeated.pattern.variables() {
                    variables.insert(variable.id, Value::of(trips.clone()));
                }
                loop {
                    let (before, mut after) =
                        ((variables.clone(), trips.clone()), variables.clone());
                    let inside = control.clone().union(&trips);
                    self.eval(&repeated.body, &mut after, &inside);
                    if let Some(until) = &repeated.until {
                        trips = trips.union(&self.eval(until, &mut after, &inside).all());
                    }
                    join(variables, &after);
                    if (&*variables, &trips) == (&before.0, &before.1) {
                        return Value::default();
                    }
                }
            }
        }
    }

    /// The value of a branch that `condition` selects. A statement has no value that could depend
    /// on the condition.
    fn branch(
        &mut self,
        e: &Expr,
        variables: &mut Variables,
        control: &Sources,
        condition: &Sources,
    ) -> Value {
        let value = self.eval(e, variables, control);
        if e.ty == Ty::Unit { Value::default() } else { value.depending_on(condition) }
    }

    /// A result that depends on all operands. The parameters of a closure depend on the operands
    /// before it.
    fn operation(&mut self, e: &Expr, variables: &mut Variables, control: &Sources) -> Value {
        let mut sources = Sources::default();
        for operand in e.children() {
            let value = match operand.closure() {
                Some(closure) => self.closure(closure, &sources, variables, control),
                None => self.eval(operand, variables, control),
            };
            sources = sources.union(&value.all().read_at(e.at));
        }

        // An iterator is lazy: what consumes it decides how often its closures run.
        let iterates =
            matches!(e.node, Node::Builtin(Builtin::Adapter(_) | Builtin::Consumer(_), _));
        if self.may_panic(e) || iterates && !sources.0.is_empty() && self.may_fail(e) {
            self.note_panic(&sources.clone().union(control));
        }
        Value::of(sources)
    }

    /// A closure runs any number of times, so it is evaluated until the variables that it assigns
    /// are stable.
    fn closure(
        &mut self,
        closure: &Lambda,
        operands: &Sources,
        variables: &mut Variables,
        control: &Sources,
    ) -> Value {
        for variable in closure.params.iter().flat_map(|(pattern, _)| pattern.variables()) {
            variables.insert(variable.id, Value::of(operands.clone()));
        }
        loop {
            let (before, mut after) = (variables.clone(), variables.clone());
            let result = self.eval(&closure.body, &mut after, &control.clone().union(operands));
            join(variables, &after);
            if *variables == before || !closure.body.effects().contains(Effects::ASSIGNS) {
                return result;
            }
        }
    }

    fn call(&mut self, index: usize, args: Vec<Value>, at: Pos) -> Value {
        let function = &self.typed.helpers[index];
        let sources =
            args.iter().fold(Sources::default(), |sources, arg| sources.union(&arg.all()));
        let (Ok(body), false) = (&function.body, sources.0.is_empty()) else {
            // Native code may panic for any argument.
            self.note_panic(&sources);
            return Value::of(sources.read_at(at));
        };
        let key = (index, args);
        if let Some(known) = self.calls.get(&key) {
            return known.clone();
        }
        let mut variables =
            function.params.iter().map(|param| param.id).zip(key.1.iter().cloned()).collect();
        let result = self.eval(body, &mut variables, &Sources::default());
        self.calls.insert(key, result.clone());
        result
    }
}

/// Whether the fields of a constructor are tracked one by one. The variants of an enum would share
/// their indices.
fn has_parts(constructor: Constructor) -> bool {
    matches!(constructor, Constructor::Struct(_) | Constructor::Some)
}

/// Binds the variables of `pattern`, and returns what decides whether it matches.
fn bind(pattern: &Pattern, value: &Value, variables: &mut Variables, at: Pos) -> Sources {
    let part = |index: usize| {
        let Value { whole, parts } = value.part(index);
        Value { whole: whole.read_at(at), parts }
    };
    let mut all = |parts: Vec<(&Pattern, Value)>, own: Sources| {
        parts.iter().fold(own, |sources, (pattern, value)| {
            sources.union(&bind(pattern, value, variables, at))
        })
    };
    match pattern {
        Pattern::Wild => Sources::default(),
        Pattern::Nat(_) | Pattern::Bool(_) => value.all(),
        Pattern::Bind(variable) => {
            variables.insert(variable.id, value.clone());
            Sources::default()
        }
        Pattern::At(variable, inner) => {
            variables.insert(variable.id, value.clone());
            bind(inner, value, variables, at)
        }
        Pattern::Tuple(items) => all(
            items.iter().enumerate().map(|(index, item)| (item, part(index))).collect(),
            Sources::default(),
        ),
        Pattern::Construct(constructor, fields) => {
            let variant = if matches!(constructor, Constructor::Struct(_)) {
                Sources::default()
            } else {
                value.whole.clone()
            };
            all(fields.iter().map(|(member, field)| (field, part(member.index))).collect(), variant)
        }
        Pattern::Or(alternatives) => {
            let (mut bound, mut condition) = (Variables::new(), Sources::default());
            for alternative in alternatives {
                let mut own = Variables::new();
                condition = condition.union(&bind(alternative, value, &mut own, at));
                join(&mut bound, &own);
            }
            variables
                .extend(bound.into_iter().map(|(id, value)| (id, value.depending_on(&condition))));
            condition
        }
    }
}

/// Assigns to a variable or to a chain of its fields. Returns the value of the statement.
fn assign(place: &Expr, value: Value, variables: &mut Variables, control: &Sources) -> Value {
    let (mut root, mut path) = (place, vec![]);
    while let Node::Field(of, member) = &root.node {
        path.insert(0, member.index);
        root = of;
    }
    if let Some(variable) = root.variable() {
        variables.entry(variable.id).or_default().set(&path, value.depending_on(control));
    }
    Value::default()
}

/// Joins the variables after one branch with those after another.
fn join(variables: &mut Variables, other: &Variables) {
    for (id, value) in other {
        variables
            .entry(*id)
            .and_modify(|own| *own = own.join(value))
            .or_insert_with(|| value.clone());
    }
}
