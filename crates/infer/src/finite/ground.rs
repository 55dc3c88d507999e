//! From formulas with quantifiers, functions and cardinalities to a circuit, for one size.
//!
//! A function is a table whose entries are inputs of the circuit, created when they are first read.
//! A set is a predicate with one more argument. The lattice is that of the subsets of a few
//! elements.
//!
//! Example: with n = 2, `x(coord)` is the entry `x(0)` if `coord = 0`, and otherwise the entry
//! `x(1)`.

use super::circuit::{Circuit, Linear, Wire};
use super::messages::messages;
use super::number::{Number, select};
use super::ranges::{Dimensions, Range, Size, subterms};
use heardof_logic::keys::Place;
use heardof_prove::lower::open::Open;
use heardof_prove::slice::{counts_values, is_image_size};
use heardof_prove::term::{Fun, Role, Sort, Term, TermNode, Var};
use rustc_hash::FxHashMap;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The most nodes of a circuit, and the most remembered subterms.
const MAX_NODES: usize = 2_000_000;
/// The most branches of all look-ups. Those in a set of messages add few nodes, but take time.
const MAX_BRANCHES: u64 = 20_000_000;
/// The most values that a sum can have.
const MAX_VALUES: usize = 256;
/// The most free variables of a subterm. Their values are the bytes of a `u128`.
const MAX_FREE_VARIABLES: usize = 16;

/// The arguments of a history before the parts of a message: the sender and the receiver.
const LINK: usize = 2;

/// A formula is too large for this size, or has a set as an argument or a variable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Unsupported;

type Grounded<T> = Result<T, Unsupported>;

#[derive(Clone, Debug)]
pub(super) enum Value {
    Truth(Wire),
    Number(Number),
    Unbounded(Rc<Linear>),
}

impl Value {
    fn constant(value: i64) -> Value {
        Value::Number(Number::constant(value))
    }
    /// A truth value is 0 or 1. The value must have bounds.
    pub(crate) fn number(&self) -> Number {
        match self {
            Value::Truth(wire) => Number::of_truth(*wire),
            Value::Number(number) => number.clone(),
            Value::Unbounded(_) => unreachable!("callers treat unbounded numbers first"),
        }
    }
    fn truth(&self) -> Wire {
        match self {
            Value::Truth(wire) => *wire,
            _ => self.number().at_least(1),
        }
    }

    fn is_unbounded(&self) -> bool {
        matches!(self, Value::Unbounded(_))
    }

    fn linear(&self, circuit: &mut Circuit) -> Linear {
        match self {
            Value::Unbounded(sum) => Linear::clone(sum),
            _ => Linear::of(circuit, &self.number()),
        }
    }
}

pub(super) struct Grounder<'a> {
    open: &'a Open,
    dimensions: &'a Dimensions,
    size: Size,
    pub circuit: Circuit,
    /// The entries that were read, by their arguments.
    pub tables: BTreeMap<Fun, BTreeMap<Vec<i64>, Value>>,
    bindings: FxHashMap<Var, i64>,
    known: FxHashMap<(Term, u128), Value>,
    /// While this wire is true, the size of an image that is not empty is an arbitrary number. It
    /// is constant unless an atom over two states counts values.
    pub opaque: Wire,
    /// The sizes of images by the wires of their members, which equal formulas share.
    images: BTreeMap<Vec<Wire>, Number>,
    /// What each set of sent messages can have, in ascending order.
    messages: BTreeMap<Fun, Rc<[Vec<i64>]>>,
    /// The quantifiers that were looked at.
    quantifiers: FxHashMap<Term, Rc<Quantifier>>,
    /// How many values were computed.
    pub computed: u64,
    /// How many branches the look-ups had.
    pub branches: u64,
}

/// The variables of a quantifier.
struct Quantifier {
    /// Those that are parts of a sent message, and all values that they have together.
    parts: Vec<Var>,
    values: BTreeSet<Vec<i64>>,
    others: Vec<Var>,
}

impl<'a> Grounder<'a> {
    pub(crate) fn new(open: &'a Open, dimensions: &'a Dimensions, size: Size) -> Self {
        let mut circuit = Circuit::new();
        let mut of_steps = open.atoms.iter().flatten().filter(|atom| atom.before.is_none());
        let has_laws = of_steps.any(|atom| counts_values(&open.terms, atom.after[0]));
        let opaque = if has_laws { circuit.input() } else { Wire::FALSE };

        let (tables, bindings, known, images) = Default::default();
        let mut grounder = Grounder {
            open,
            dimensions,
            size,
            circuit,
            tables,
            bindings,
            known,
            opaque,
            images,
            messages: BTreeMap::new(),
            quantifiers: FxHashMap::default(),
            computed: 0,
            branches: 0,
        };
        for &history in open.symbols.histories.keys() {
            let all = grounder.messages_of(history, 0);
            grounder.messages.extend(all.map(|all| (history, all.into())));
        }
        grounder
    }

    /// The messages of a history, with numbers up to `margin` beyond their ranges.
    pub(crate) fn messages_of(&self, history: Fun, margin: i64) -> Option<Vec<Vec<i64>>> {
        let (_, message) = self.open.symbols.histories.get(&history)?;
        let sorts = &self.open.terms.symbol(history).arguments;
        let parts = self.argument_ranges(history).zip(sorts).skip(LINK);
        let mut ranges = parts.map(|(range, sort)| {
            *range.start()..=range.end() + if sort.is_number() { margin } else { 0 }
        });
        messages(message, &mut ranges)
    }

    fn argument_ranges(&self, fun: Fun) -> impl Iterator<Item = Range> + use<'a> {
        let Grounder { open, dimensions, size, .. } = *self;
        let sorts = open.terms.symbol(fun).arguments.iter().enumerate();
        sorts.map(move |(k, sort)| dimensions.at(Place::Argument(fun, k), *sort, size))
    }

    pub(crate) fn bind(&mut self, variable: Var, value: i64) {
        self.bindings.insert(variable, value);
    }
    /// Frees the values of the subterms so far, and returns their number. Grounding one again gives
    /// the same wires.
    pub(crate) fn forget(&mut self) -> usize {
        std::mem::take(&mut self.known).len()
    }
    pub(crate) fn range(&self, variable: Var) -> Grounded<Range> {
        let sort = self.open.terms.variable_sort(variable);
        if sort.element().is_some() {
            Err(Unsupported)
        } else {
            Ok(self.dimensions.of_variable(variable, sort, self.size))
        }
    }
    pub(crate) fn truth(&mut self, formula: Term) -> Grounded<Wire> {
        Ok(self.value(formula)?.truth())
    }
    fn number(&mut self, term: Term) -> Grounded<Number> {
        let value = self.value(term)?;
        if value.is_unbounded() { Err(Unsupported) } else { Ok(value.number()) }
    }

    fn value(&mut self, term: Term) -> Grounded<Value> {
        let free = self.open.terms.free(term);
        if free.len() > MAX_FREE_VARIABLES
            || self.circuit.len() > MAX_NODES
            || self.known.len() > MAX_NODES
            || self.branches > MAX_BRANCHES
        {
            return Err(Unsupported);
        }
        let bound = free.iter().try_fold(0, |all: u128, variable| {
            Some(all << 8 | u128::from(*self.bindings.get(variable)? as u8))
        });
        let key = (term, bound.ok_or(Unsupported)?);
        if let Some(known) = self.known.get(&key) {
            return Ok(known.clone());
        }
        self.computed += 1;
        let value = self.compute(term)?;
        self.known.insert(key, value.clone());
        Ok(value)
    }

    fn compute(&mut self, term: Term) -> Grounded<Value> {
        let terms = &self.open.terms;
        Ok(match terms.node(term) {
            TermNode::Bool(value) => Value::Truth(Wire::constant(*value)),
            TermNode::Int(value) => Value::constant(*value),
            TermNode::Var(variable) => Value::constant(self.bindings[variable]),
            _ if self.open.symbols.no_process == Some(term) => Value::constant(0),
            TermNode::App(fun, arguments)
                if self.open.symbols.identities.contains(fun) && arguments.len() == 1 =>
            {
                self.value(arguments[0])?
            }
            TermNode::App(fun, arguments)
                if let Some(sum) = terms.sum(*fun).filter(|sum| sum.total == *fun)
                    && self.dimensions.is_wide() =>
            {
                let parameters = self.numbers(arguments)?;
                let keys = self.range(sum.key())?.map(Number::constant);
                let parts =
                    keys.map(|key| self.apply(sum.summand, &[&parameters[..], &[key]].concat()));
                let parts = Vec::from_iter(parts);
                self.add(&parts)?
            }
            TermNode::App(fun, arguments) => {
                let arguments = self.numbers(arguments)?;
                self.apply(*fun, &arguments)
            }
            TermNode::Not(formula) => Value::Truth(!self.truth(*formula)?),
            TermNode::And(parts) => {
                Value::Truth(self.all(parts.iter(), |this, part| this.truth(*part))?)
            }
            TermNode::Or(parts) => {
                Value::Truth(!self.all(parts.iter(), |this, part| Ok(!this.truth(*part)?))?)
            }
            TermNode::Ite(condition, then, otherwise) => match self.truth(*condition)? {
                Wire::TRUE => self.value(*then)?,
                Wire::FALSE => self.value(*otherwise)?,
                condition => {
                    let then = self.value(*then)?;
                    let otherwise = self.value(*otherwise)?;
                    self.select(vec![(condition, then), (!condition, otherwise)])
                }
            },
            TermNode::Eq(a, b) => Value::Truth(match (self.value(*a)?, self.value(*b)?) {
                (Value::Truth(a), Value::Truth(b)) => self.circuit.same(a, b),
                (x, y) if x.is_unbounded() || y.is_unbounded() => {
                    let both = [self.at_most(*a, *b)?, self.at_most(*b, *a)?];
                    self.circuit.and(both)
                }
                (a, b) => a.number().equals(&mut self.circuit, &b.number()),
            }),
            TermNode::Le(a, b) => Value::Truth(self.at_most(*a, *b)?),
            TermNode::Lt(a, b) => Value::Truth(!self.at_most(*b, *a)?),
            TermNode::Add(parts) => {
                let parts =
                    parts.iter().map(|part| self.value(*part)).collect::<Grounded<Vec<_>>>()?;
                self.add(&parts)?
            }
            TermNode::Mul(factor, number) => match self.value(*number)? {
                Value::Unbounded(sum) => {
                    Value::Unbounded(Linear::default().plus(*factor, &sum).into())
                }
                value => Value::Number(value.number().times(*factor)),
            },
            TermNode::Forall(variables, body) => {
                Value::Truth(self.quantify(term, variables, *body, true)?)
            }
            TermNode::Exists(variables, body) => {
                Value::Truth(!self.quantify(term, variables, *body, false)?)
            }
            TermNode::Member(element, set) => {
                let element = self.number(*element)?;
                Value::Truth(self.member(element, *set)?)
            }
            TermNode::Card(set) if is_image_size(terms, term) => {
                Value::Number(self.image_size(*set)?)
            }
            TermNode::Card(set) => {
                let members = self.members(*set)?;
                Value::Number(self.count(&members)?)
            }
            TermNode::Comprehension(..) => return Err(Unsupported),
        })
    }

    fn numbers(&mut self, terms: &[Term]) -> Grounded<Vec<Number>> {
        let is_set = |term: &Term| self.open.terms.sort(*term).element().is_some();
        if terms.iter().any(is_set) {
            Err(Unsupported)
        } else {
            terms.iter().map(|term| self.number(*term)).collect()
        }
    }
    fn at_most(&mut self, a: Term, b: Term) -> Grounded<Wire> {
        let sides = [self.value(a)?, self.value(b)?];
        if sides.iter().any(Value::is_unbounded) {
            let [a, b] = sides.map(|side| side.linear(&mut self.circuit));
            return Ok(a.at_most(&mut self.circuit, &b));
        }
        Ok(sides[0].number().at_most(&mut self.circuit, &sides[1].number()))
    }

    fn add(&mut self, parts: &[Value]) -> Grounded<Value> {
        if parts.iter().any(Value::is_unbounded) {
            let add = |sum: Linear, part: &Value| sum.plus(1, &part.linear(&mut self.circuit));
            return Ok(Value::Unbounded(parts.iter().fold(Linear::default(), add).into()));
        }
        Ok(Value::Number(self.sum(parts.iter().map(Value::number).collect())?))
    }
    fn sum(&mut self, parts: Vec<Number>) -> Grounded<Number> {
        let add = |sum: Number, part: Number| {
            Some(sum.plus(&mut self.circuit, &part)).filter(|sum| sum.values().len() <= MAX_VALUES)
        };
        parts.into_iter().try_fold(Number::constant(0), add).ok_or(Unsupported)
    }
    fn count(&mut self, wires: &[Wire]) -> Grounded<Number> {
        self.sum(wires.iter().copied().map(Number::of_truth).collect())
    }
    /// A conjunction, up to the first part that is false.
    fn all<T>(
        &mut self,
        parts: impl Iterator<Item = T>,
        mut wire: impl FnMut(&mut Self, T) -> Grounded<Wire>,
    ) -> Grounded<Wire> {
        let mut wires = vec![];
        for part in parts {
            match wire(self, part)? {
                Wire::FALSE => return Ok(Wire::FALSE),
                wire => wires.push(wire),
            }
        }
        Ok(self.circuit.and(wires))
    }
    /// As [`Self::for_all`], for the quantifier `term`. The parts of a sent message vary together.
    fn quantify(
        &mut self,
        term: Term,
        variables: &[Var],
        body: Term,
        value: bool,
    ) -> Grounded<Wire> {
        if self.messages.is_empty() {
            return self.for_all(variables, body, value);
        }
        let known = self.quantifiers.get(&term).cloned();
        let quantifier = known.unwrap_or_else(|| self.quantifier(variables, body).into());
        self.quantifiers.insert(term, quantifier.clone());

        let bound =
            quantifier.parts.iter().filter_map(|part| Some((*part, *self.bindings.get(part)?)));
        let outer = Vec::from_iter(bound);
        let result = self.all(quantifier.values.iter(), |this, values| {
            this.bindings.extend(quantifier.parts.iter().copied().zip(values.iter().copied()));
            this.for_all(&quantifier.others, body, value)
        });
        self.bindings.extend(outer);
        result
    }

    fn quantifier(&self, variables: &[Var], body: Term) -> Quantifier {
        let terms = &self.open.terms;
        let of_message = |term| {
            let TermNode::App(history, arguments) = terms.node(term) else { return None };
            let own = |(position, argument): (usize, &Term)| match terms.node(*argument) {
                TermNode::Var(part) if variables.contains(part) => Some((position, *part)),
                _ => None,
            };
            let (positions, parts): (Vec<_>, Vec<_>) =
                arguments.iter().skip(LINK).enumerate().filter_map(own).unzip();

            // With the margin, a step that would send a larger number is impossible.
            let all = self.messages_of(*history, 1).filter(|_| !parts.is_empty())?;
            let values = all.iter().map(|it| positions.iter().map(|k| it[*k]).collect()).collect();
            let others = variables.iter().copied().filter(|it| !parts.contains(it)).collect();
            Some(Quantifier { parts, values, others })
        };
        let plain =
            || Quantifier { parts: vec![], values: [vec![]].into(), others: variables.to_vec() };
        subterms(terms, &[body]).into_iter().find_map(of_message).unwrap_or_else(plain)
    }

    /// Whether `body` has this truth value for all values of the variables.
    fn for_all(&mut self, variables: &[Var], body: Term, value: bool) -> Grounded<Wire> {
        let Some((&variable, rest)) = variables.split_first() else {
            return Ok(self.truth(body)?.with(value));
        };
        self.all(self.range(variable)?, |this, bound| {
            this.binding(variable, bound, |this| this.for_all(rest, body, value))
        })
    }
    fn binding<T>(&mut self, variable: Var, value: i64, work: impl FnOnce(&mut Self) -> T) -> T {
        let outer = self.bindings.insert(variable, value);
        let result = work(self);
        self.bindings.extend(outer.map(|outer| (variable, outer)));
        result
    }

    fn member(&mut self, element: Number, set: Term) -> Grounded<Wire> {
        let TermNode::App(fun, arguments) = self.open.terms.node(set) else {
            return Err(Unsupported);
        };
        let mut arguments = self.numbers(arguments)?;
        arguments.push(element);
        Ok(self.apply(*fun, &arguments).truth())
    }
    fn members(&mut self, set: Term) -> Grounded<Vec<Wire>> {
        match (self.open.terms.node(set), self.open.terms.sort(set).element()) {
            (&TermNode::Comprehension(variable, body), _) => {
                self.instances(variable, self.range(variable)?, body)
            }
            (TermNode::App(fun, _), Some(sort)) => {
                let elements = self.dimensions.of_result(*fun, sort, self.size);
                elements.map(|value| self.member(Number::constant(value), set)).collect()
            }
            _ => Err(Unsupported),
        }
    }

    /// The wire of `body` for each of these values of a variable.
    fn instances(&mut self, variable: Var, values: Range, body: Term) -> Grounded<Vec<Wire>> {
        values.map(|value| self.binding(variable, value, |this| this.truth(body))).collect()
    }

    fn image_size(&mut self, image: Term) -> Grounded<Number> {
        let TermNode::Comprehension(variable, body) = *self.open.terms.node(image) else {
            return Err(Unsupported);
        };
        // The variable of an atom has no dimension. A value that no process can have adds no gate.
        let mut members = self.instances(variable, self.size.all_values(), body)?;
        members.retain(|member| *member != Wire::FALSE);
        if let Some(known) = self.images.get(&members) {
            return Ok(known.clone());
        }

        let mut size = self.count(&members)?;
        if self.opaque != Wire::FALSE {
            let arbitrary = Number::unknown(&mut self.circuit, 1..=self.size.n);
            let is_hidden = self.circuit.and([self.opaque, size.at_least(1)]);
            size = Number::select(&mut self.circuit, &[(is_hidden, arbitrary), (!is_hidden, size)]);
        }
        self.images.insert(members, size.clone());
        Ok(size)
    }

    fn select(&mut self, cases: Vec<(Wire, Value)>) -> Value {
        if cases.iter().all(|(_, value)| matches!(value, Value::Truth(_))) {
            let cases = Vec::from_iter(cases.iter().map(|(case, value)| (*case, value.truth())));
            return Value::Truth(select(&mut self.circuit, &cases));
        }
        if cases.iter().any(|(_, value)| value.is_unbounded()) {
            let mut result = cases[0].1.linear(&mut self.circuit);
            for (condition, value) in &cases[1..] {
                let value = value.linear(&mut self.circuit);
                result = Linear::choose(&mut self.circuit, *condition, value, result);
            }
            return Value::Unbounded(result.into());
        }
        let cases = Vec::from_iter(cases.iter().map(|(case, value)| (*case, value.number())));
        Value::Number(Number::select(&mut self.circuit, &cases))
    }

    fn apply(&mut self, fun: Fun, arguments: &[Number]) -> Value {
        let symbols = &self.open.symbols;
        match arguments {
            [] if self.open.terms.find("n") == Some(fun) => Value::constant(self.size.n),
            [] if let Some((_, least)) = symbols.large.filter(|(large, _)| *large == fun) => {
                Value::constant(least)
            }

            [a, b] if symbols.below == Some(fun) => {
                let each_bit = (0..self.size.lattice_bits()).map(|bit| {
                    let [in_a, in_b] = [a, b].map(|element| self.has_bit(element, bit));
                    self.circuit.or([!in_a, in_b])
                });
                let each_bit: Vec<Wire> = each_bit.collect();
                Value::Truth(self.circuit.and(each_bit))
            }
            _ => self.look_up(fun, arguments, &mut vec![]),
        }
    }
    fn has_bit(&mut self, element: &Number, bit: u32) -> Wire {
        let values = element.values().filter(|value| value >> bit & 1 == 1);
        let cases = Vec::from_iter(values.map(|value| self.circuit.and(element.bounds(value))));
        self.circuit.or(cases)
    }
    /// Chooses among the entries whose first arguments are `key`.
    fn look_up(&mut self, fun: Fun, arguments: &[Number], key: &mut Vec<i64>) -> Value {
        self.branches += 1;
        if !self.may_be_sent(fun, key) {
            return Value::Truth(Wire::FALSE);
        }
        let Some(argument) = arguments.get(key.len()) else { return self.entry(fun, key) };
        let mut cases = vec![];
        for value in argument.values() {
            key.push(value);
            let has_value = self.circuit.and(argument.bounds(value));
            cases.push((has_value, self.look_up(fun, arguments, key)));
            key.pop();
        }
        if argument.as_constant().is_some() { cases.swap_remove(0).1 } else { self.select(cases) }
    }

    /// False if `fun` is a history, and no message begins with these arguments.
    fn may_be_sent(&self, fun: Fun, key: &[i64]) -> bool {
        self.messages.get(&fun).zip(key.get(LINK..)).is_none_or(|(all, start)| {
            let next = all.partition_point(|message| message[..] < *start);
            all.get(next).is_some_and(|message| message.starts_with(start))
        })
    }

    /// One entry of a table. For a set, the last argument is the element.
    pub(crate) fn entry(&mut self, fun: Fun, key: &[i64]) -> Value {
        if let Some(known) = self.tables.get(&fun).and_then(|table| table.get(key)) {
            return known.clone();
        }
        let symbol = self.open.terms.symbol(fun);
        let value = if symbol.result == Sort::Bool || symbol.result.element().is_some() {
            let keys = self.argument_ranges(fun);
            let elements =
                symbol.result.element().map(|sort| self.dimensions.of_result(fun, sort, self.size));
            let is_in_range = self.messages.contains_key(&fun)
                || keys.chain(elements).zip(key).all(|(range, value)| range.contains(value));
            // Collections have no key outside of the ranges.
            let is_free = is_in_range || symbol.role == Role::Aggregate;
            Value::Truth(if is_free { self.circuit.input() } else { Wire::FALSE })
        } else if self.dimensions.is_unbounded(fun) {
            Value::Unbounded(Linear::unknown(&mut self.circuit).into())
        } else {
            let range = self.dimensions.of_result(fun, symbol.result, self.size);
            Value::Number(Number::unknown(&mut self.circuit, range))
        };
        self.tables.entry(fun).or_default().insert(key.to_vec(), value.clone());
        value
    }
}
