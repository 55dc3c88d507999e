//! Structured values over scalar terms: tuples, options and structs are taken apart before a solver
//! sees them.
//!
//! Worked example: `if c { Some(v) } else { None }` merges to an option whose `some` is `c` and
//! whose value is `v`; what the value is where `some` does not hold is never asked. An optional
//! phase or count is one number, −1 for `None`: the order `None < Some(0)` is that of the numbers.

pub(crate) mod keys;
mod map;
mod sequence;

pub(super) use map::{Map, Members};
pub(super) use sequence::{Piece, Sequence, is_place};

use super::nested::{NOT_BASIC, is_extended};
use super::reserved::{index, rank};
use super::substitute::{Substitution, as_terms, fresh, member};
use crate::term::{Sort, Term, Terms, Var};
use heardof_core::typed::Ty;
use std::collections::BTreeSet;

/// A value during evaluation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Value {
    Unit,
    /// A truth value, a number or a process.
    Scalar(Term),
    /// `value` is absent only in the literal `None`.
    Option {
        some: Term,
        value: Option<Box<Value>>,
    },
    /// An optional natural number or phase, −1 for `None`.
    Optional(Term),
    Tuple(Vec<Value>),
    Struct(&'static str, Vec<(&'static str, Value)>),
    /// The number of the variant, and the fields of each variant as far as they are known.
    Enum(&'static str, Term, Vec<Option<Vec<Value>>>),
    /// A set of numbers or processes; `None` is the literal empty set or map, of any sort.
    Set(Option<Term>),
    Sequence(Sequence),
    /// A map, or a set of anything but numbers and processes.
    Map(Map),
    /// A collection that has no formulas, and why. It can be moved and overwritten, but not read.
    Unknown(String),
    /// Whether the receiver asked about is sent something, and what.
    Outbox {
        sent: Term,
        message: Option<Box<Value>>,
    },
    /// `ready`: whether it blocks.
    Progress {
        blocks: Term,
    },
    Mailbox(Mailbox),
    /// What `faults` gives.
    Faults(Faults),
    Context,
    System(usize),
    Heard(usize),
}

/// `{ sender ↦ payload | guard }`; both speak of the sender.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Mailbox {
    pub(super) sender: Var,
    pub(super) guard: Term,
    pub(super) payload: Box<Value>,
}

/// How large a value is.
#[derive(Clone, Copy, Default, Debug)]
pub(super) struct ValueExtent {
    /// The number of its components.
    pub(super) parts: usize,
    /// The largest size of one of its terms.
    pub(super) size: u32,
    /// The largest depth of one of its terms.
    pub(super) depth: u32,
}

/// What does not fit; the caller knows the place.
pub(super) type Fit<T> = Result<T, String>;

impl Value {
    pub(super) fn none(terms: &mut Terms) -> Value {
        Value::Option { some: terms.bool(false), value: None }
    }
    /// `Some(value)`, which has the type `ty`.
    pub(super) fn some(terms: &mut Terms, ty: &Ty, value: Value) -> Value {
        match value {
            Value::Scalar(t) if is_natural(terms, ty, t) => Value::Optional(t),
            value => Value::Option { some: terms.bool(true), value: Some(Box::new(value)) },
        }
    }
    /// The option of the type `ty` that has `value` where `some` holds.
    pub(super) fn where_some(terms: &mut Terms, ty: &Ty, some: Term, value: Value) -> Value {
        match value {
            Value::Scalar(t) if is_natural(terms, ty, t) => {
                let none = terms.int(-1);
                Value::Optional(terms.ite(some, t, none))
            }
            value => Value::Option { some, value: Some(Box::new(value)) },
        }
    }
    /// The two parts of an option: whether it is there, and what it is then.
    pub(super) fn parts(&self, terms: &mut Terms) -> Option<(Term, Option<Value>)> {
        match self {
            Value::Option { some, value } => Some((*some, value.as_deref().cloned())),
            Value::Optional(t) => {
                let zero = terms.int(0);
                Some((terms.le(zero, *t), Some(Value::Scalar(*t))))
            }
            _ => None,
        }
    }
    /// A field of a struct or tuple, by its index in the declaration.
    pub(super) fn field(&self, index: usize) -> Fit<&Value> {
        let field = match self {
            Value::Struct(_, fields) => fields.get(index).map(|(_, value)| value),
            Value::Tuple(items) => items.get(index),
            _ => None,
        };
        field.ok_or_else(|| format!("{self:?} has no field {index}"))
    }
    /// As [`Value::field`], for an assignment.
    pub(super) fn field_mut(&mut self, index: usize) -> Fit<&mut Value> {
        let field = match self {
            Value::Struct(_, fields) => fields.get_mut(index).map(|(_, value)| value),
            Value::Tuple(items) => items.get_mut(index),
            _ => None,
        };
        field.ok_or_else(|| format!("the target of the assignment has no field {index}"))
    }
    /// The error if something else was expected.
    pub(super) fn is_not(&self, expected: &str) -> String {
        if let Value::Unknown(reason) = self {
            reason.clone()
        } else {
            format!("expected {expected}, found {self:?}")
        }
    }
    /// The terms and the values that it consists of.
    fn components(&self) -> (Option<Term>, Vec<&Value>) {
        match self {
            Value::Scalar(t) | Value::Optional(t) | Value::Progress { blocks: t } => {
                (Some(*t), vec![])
            }
            Value::Option { some: t, value } | Value::Outbox { sent: t, message: value } => {
                (Some(*t), value.as_deref().into_iter().collect())
            }
            Value::Mailbox(m) => (Some(m.guard), vec![&m.payload]),
            Value::Set(set) => (*set, vec![]),
            Value::Sequence(sequence) => {
                (Some(sequence.len), sequence.entry.as_deref().into_iter().collect())
            }
            Value::Map(map) => (Some(map.guard), vec![&map.payload]),
            Value::Tuple(items) => (None, items.iter().collect()),
            Value::Struct(_, fields) => (None, fields.iter().map(|(_, value)| value).collect()),
            Value::Enum(_, tag, variants) => {
                (Some(*tag), variants.iter().flatten().flatten().collect())
            }
            Value::Unit
            | Value::Unknown(_)
            | Value::Context
            | Value::Faults(_)
            | Value::System(_)
            | Value::Heard(_) => (None, vec![]),
        }
    }
    /// Whether it contains a sequence, a map or a set that is not a single term.
    pub(super) fn has_collection(&self) -> bool {
        matches!(self, Value::Sequence(_) | Value::Map(_) | Value::Set(None) | Value::Unknown(_))
            || self.components().1.into_iter().any(Value::has_collection)
    }
    /// The variables that it depends on.
    pub(super) fn free(&self, terms: &Terms) -> BTreeSet<Var> {
        let (term, inner) = self.components();
        let mut free: BTreeSet<Var> =
            inner.into_iter().flat_map(|value| value.free(terms)).collect();
        free.extend(term.into_iter().flat_map(|term| terms.free(term)));
        let own = match self {
            Value::Sequence(sequence) => std::slice::from_ref(&sequence.place),
            Value::Map(map) => &map.variables,
            Value::Mailbox(m) => std::slice::from_ref(&m.sender),
            _ => &[],
        };
        free.retain(|variable| !own.contains(variable));
        free
    }
    /// The value with terms in the place of variables that it depends on.
    pub(super) fn substituted(&self, terms: &mut Terms, binding: &[(Var, Term)]) -> Value {
        let mut substitution = Substitution::new(binding);
        self.map(&mut |t| substitution.apply(terms, t))
    }
    /// Adds the size of the value, written out, to `extent`.
    pub(super) fn measure(&self, terms: &Terms, extent: &mut ValueExtent) {
        crate::limit::step();
        extent.parts += 1;
        let (term, inner) = self.components();
        if let Some(term) = term.map(|term| terms.extent(term)) {
            (extent.size, extent.depth) =
                (extent.size.max(term.size), extent.depth.max(term.depth));
        }
        inner.into_iter().for_each(|value| value.measure(terms, extent));
    }
    /// The value with every term changed.
    pub(super) fn map(&self, f: &mut dyn FnMut(Term) -> Term) -> Value {
        let boxed = |value: &Option<Box<Value>>, f: &mut dyn FnMut(Term) -> Term| {
            value.as_ref().map(|v| Box::new(v.map(f)))
        };
        match self {
            Value::Scalar(t) => Value::Scalar(f(*t)),
            Value::Optional(t) => Value::Optional(f(*t)),
            Value::Option { some, value } => {
                Value::Option { some: f(*some), value: boxed(value, f) }
            }
            Value::Tuple(items) => Value::Tuple(items.iter().map(|v| v.map(f)).collect()),
            Value::Struct(name, fields) => {
                Value::Struct(name, fields.iter().map(|(n, v)| (*n, v.map(f))).collect())
            }
            Value::Enum(name, tag, variants) => {
                let tag = f(*tag);
                let variants = variants
                    .iter()
                    .map(|fields| fields.as_ref().map(|vs| vs.iter().map(|v| v.map(f)).collect()));
                Value::Enum(name, tag, variants.collect())
            }
            Value::Set(set) => Value::Set(set.map(f)),
            Value::Sequence(s) => Value::Sequence(Sequence {
                len: f(s.len),
                place: s.place,
                entry: boxed(&s.entry, f),
                origin: vec![],
            }),
            Value::Map(m) => Value::Map(Map::new(
                m.sort.clone(),
                m.variables.clone(),
                f(m.guard),
                m.payload.map(f),
            )),
            Value::Outbox { sent, message } => {
                Value::Outbox { sent: f(*sent), message: boxed(message, f) }
            }
            Value::Progress { blocks } => Value::Progress { blocks: f(*blocks) },
            Value::Mailbox(m) => Value::Mailbox(Mailbox {
                sender: m.sender,
                guard: f(m.guard),
                payload: Box::new(m.payload.map(f)),
            }),
            Value::Unit
            | Value::Unknown(_)
            | Value::Context
            | Value::Faults(_)
            | Value::System(_)
            | Value::Heard(_) => self.clone(),
        }
    }
}

/// Whether −1 can stand for `None` in an option of the type `option` with the content `t`. The sort
/// alone does not tell, because a substitution can leave a negative number with the sort of counts.
fn is_natural(terms: &Terms, option: &Ty, t: Term) -> bool {
    let is_unsigned = |content: &Ty| match content {
        Ty::Word(name) => name.starts_with('u'),
        other => matches!(other, Ty::Nat | Ty::Phase),
    };
    matches!(terms.sort(t), Sort::Int | Sort::Time)
        && matches!(option, Ty::Option(content) if is_unsigned(content))
}

/// `if c { a } else { b }`.
pub(super) fn merge(terms: &mut Terms, c: Term, a: Value, b: Value) -> Fit<Value> {
    if a == b {
        return Ok(a);
    }
    Ok(match (a, b) {
        (Value::Scalar(a), Value::Scalar(b)) => Value::Scalar(terms.ite(c, a, b)),
        (Value::Optional(a), Value::Optional(b)) => Value::Optional(terms.ite(c, a, b)),
        (Value::Optional(a), Value::Option { value: None, .. }) => {
            let none = terms.int(-1);
            Value::Optional(terms.ite(c, a, none))
        }
        (Value::Option { value: None, .. }, Value::Optional(b)) => {
            let none = terms.int(-1);
            Value::Optional(terms.ite(c, none, b))
        }
        (
            a @ (Value::Option { .. } | Value::Optional(_)),
            b @ (Value::Option { .. } | Value::Optional(_)),
        ) => {
            let ((a, va), (b, vb)) =
                (a.parts(terms).ok_or("not an option")?, b.parts(terms).ok_or("not an option")?);
            Value::Option {
                some: terms.ite(c, a, b),
                value: merge_parts(terms, c, va, vb)?.map(Box::new),
            }
        }
        (Value::Tuple(a), Value::Tuple(b)) if a.len() == b.len() => {
            Value::Tuple(merge_all(terms, c, a, b)?)
        }
        (Value::Struct(name, a), Value::Struct(other, b)) if name == other => {
            let names: Vec<&str> = a.iter().map(|(n, _)| *n).collect();
            let values = |fields: Vec<(_, Value)>| fields.into_iter().map(|(_, v)| v).collect();
            let merged = merge_all(terms, c, values(a), values(b))?;
            Value::Struct(name, names.into_iter().zip(merged).collect())
        }
        (Value::Enum(name, a, va), Value::Enum(other, b, vb)) if name == other => {
            let mut variants = vec![];
            for pair in va.into_iter().zip(vb) {
                variants.push(match pair {
                    (Some(a), Some(b)) => Some(merge_all(terms, c, a, b)?),
                    (a, b) => a.or(b),
                });
            }
            Value::Enum(name, terms.ite(c, a, b), variants)
        }
        (Value::Set(a), Value::Set(b)) => Value::Set(merge_sets(terms, c, a, b)),
        (Value::Sequence(a), Value::Sequence(b)) => {
            Value::Sequence(Sequence::merge(terms, c, &a, &b)?)
        }
        (Value::Map(a), Value::Map(b)) => Value::Map(Map::merge(terms, c, &a, &b)?),
        (Value::Map(a), Value::Set(None)) => Value::Map(a.only_if(terms, c)),
        (Value::Set(None), Value::Map(b)) => {
            let not_c = terms.not(c);
            Value::Map(b.only_if(terms, not_c))
        }
        (unknown @ Value::Unknown(_), _) | (_, unknown @ Value::Unknown(_)) => unknown,
        (Value::Outbox { sent: a, message: va }, Value::Outbox { sent: b, message: vb }) => {
            let message = merge_parts(terms, c, va.map(|v| *v), vb.map(|v| *v))?.map(Box::new);
            Value::Outbox { sent: either(terms, c, a, b), message }
        }
        (Value::Progress { blocks: a }, Value::Progress { blocks: b }) => {
            Value::Progress { blocks: either(terms, c, a, b) }
        }
        (Value::System(_) | Value::Heard(_) | Value::Mailbox(_) | Value::Faults(_), _) => {
            return Err("a choice between systems, mailboxes or fault models is unsupported".into());
        }
        (a, b) => return Err(format!("the branches of a choice differ in shape: {a:?} and {b:?}")),
    })
}

/// `if c { a } else { b }` between formulas, without `if` where a literal makes it needless.
pub(super) fn either(terms: &mut Terms, c: Term, a: Term, b: Term) -> Term {
    use crate::term::TermNode;
    match (terms.node(a).clone(), terms.node(b).clone()) {
        (TermNode::Bool(true), _) => terms.or([c, b]),
        (TermNode::Bool(false), _) => {
            let not_c = terms.not(c);
            terms.and([not_c, b])
        }
        (_, TermNode::Bool(true)) => terms.implies(c, a),
        (_, TermNode::Bool(false)) => terms.and([c, a]),
        _ => terms.ite(c, a, b),
    }
}

fn merge_parts(
    terms: &mut Terms,
    c: Term,
    a: Option<Value>,
    b: Option<Value>,
) -> Fit<Option<Value>> {
    match (a, b) {
        (Some(a), Some(b)) => merge(terms, c, a, b).map(Some),
        (a, b) => Ok(a.or(b)),
    }
}

fn merge_all(terms: &mut Terms, c: Term, a: Vec<Value>, b: Vec<Value>) -> Fit<Vec<Value>> {
    a.into_iter().zip(b).map(|(a, b)| merge(terms, c, a, b)).collect()
}

/// Sets are chosen between element by element.
fn merge_sets(terms: &mut Terms, c: Term, a: Option<Term>, b: Option<Term>) -> Option<Term> {
    let sort = terms.sort(a.or(b)?);
    let element = sort.element()?;
    let variable = terms.variable("e", element);
    let e = terms.var(variable);
    let mut inside = |set: Option<Term>| match set {
        Some(set) => terms.member(e, set),
        None => terms.bool(false),
    };
    let (in_a, in_b) = (inside(a), inside(b));
    let body = either(terms, c, in_a, in_b);
    Some(terms.comprehension(variable, body))
}

/// `a == b`.
pub(super) fn equal(terms: &mut Terms, a: &Value, b: &Value) -> Fit<Term> {
    Ok(match (a, b) {
        (Value::Unit, Value::Unit) => terms.bool(true),
        (Value::Scalar(a), Value::Scalar(b)) | (Value::Optional(a), Value::Optional(b)) => {
            terms.eq(*a, *b)
        }
        (Value::Option { .. } | Value::Optional(_), Value::Option { .. } | Value::Optional(_)) => {
            let ((a, va), (b, vb)) =
                (a.parts(terms).ok_or("not an option")?, b.parts(terms).ok_or("not an option")?);
            let same = terms.eq(a, b);
            let values = match (va, vb) {
                (Some(va), Some(vb)) => equal(terms, &va, &vb)?,
                _ => terms.bool(true),
            };
            let values = if is_true(terms, a) || is_true(terms, b) {
                values
            } else {
                terms.implies(a, values)
            };
            terms.and([same, values])
        }
        (Value::Tuple(a), Value::Tuple(b)) if a.len() == b.len() => {
            all_equal(terms, a.iter().zip(b))?
        }
        (Value::Struct(_, a), Value::Struct(_, b)) => {
            all_equal(terms, a.iter().zip(b).map(|((_, a), (_, b))| (a, b)))?
        }
        (Value::Enum(_, a, va), Value::Enum(_, b, vb)) => {
            let mut parts = vec![terms.eq(*a, *b)];
            for (k, pair) in va.iter().zip(vb).enumerate() {
                if let (Some(va), Some(vb)) = pair {
                    let number = terms.int(k as i64);
                    let this = terms.eq(*a, number);
                    let fields = all_equal(terms, va.iter().zip(vb))?;
                    parts.push(terms.implies(this, fields));
                }
            }
            terms.and(parts)
        }
        (Value::Set(Some(a)), Value::Set(Some(b))) => terms.eq(*a, *b),
        (Value::Set(Some(set)), Value::Set(None)) | (Value::Set(None), Value::Set(Some(set))) => {
            is_empty(terms, *set)
        }
        (Value::Set(None), Value::Set(None)) => terms.bool(true),
        (Value::Sequence(a), Value::Sequence(b)) => a.equal(terms, b)?,
        (Value::Map(a), Value::Map(b)) => a.equal(terms, b)?,
        (Value::Map(map), Value::Set(None)) | (Value::Set(None), Value::Map(map)) => {
            map.is_empty(terms)
        }
        (Value::Unknown(reason), _) | (_, Value::Unknown(reason)) => return Err(reason.clone()),
        _ => return Err(format!("cannot compare {a:?} with {b:?}")),
    })
}

pub(super) fn is_true(terms: &Terms, t: Term) -> bool {
    matches!(terms.node(t), crate::term::TermNode::Bool(true))
}

/// Whether a set has no element.
pub(super) fn is_empty(terms: &mut Terms, set: Term) -> Term {
    let element = terms.sort(set).element().unwrap_or(Sort::Process);
    let variable = terms.variable("e", element);
    let e = terms.var(variable);
    let inside = terms.member(e, set);
    let some = terms.exists(&[variable], inside);
    terms.not(some)
}

fn all_equal<'v>(
    terms: &mut Terms,
    pairs: impl Iterator<Item = (&'v Value, &'v Value)>,
) -> Fit<Term> {
    let parts = pairs.map(|(a, b)| equal(terms, a, b)).collect::<Fit<Vec<_>>>()?;
    Ok(terms.and(parts))
}

/// `a < b` in the derived order: lexicographic, `None` first, `false` first, variants as declared.
pub(super) fn less(terms: &mut Terms, a: &Value, b: &Value) -> Fit<Term> {
    Ok(match (a, b) {
        (Value::Unit, Value::Unit) => terms.bool(false),
        (Value::Scalar(x), Value::Scalar(y)) | (Value::Optional(x), Value::Optional(y)) => {
            match terms.sort(*x) {
                Sort::Bool => {
                    let not_x = terms.not(*x);
                    terms.and([not_x, *y])
                }
                sort if sort.is_number() => terms.lt(*x, *y),
                Sort::Process => {
                    let (x, y) = (index(terms, *x), index(terms, *y));
                    terms.lt(x, y)
                }
                sort => return Err(format!("elements of {sort} have no order in the prover")),
            }
        }
        (Value::Option { .. } | Value::Optional(_), Value::Option { .. } | Value::Optional(_)) => {
            let ((x, vx), (y, vy)) =
                (a.parts(terms).ok_or("not an option")?, b.parts(terms).ok_or("not an option")?);
            let none = terms.not(x);
            let first = terms.and([none, y]);
            let second = match (vx, vy) {
                (Some(vx), Some(vy)) => {
                    let below = less(terms, &vx, &vy)?;
                    terms.and([x, y, below])
                }
                _ => terms.bool(false),
            };
            terms.or([first, second])
        }
        (Value::Tuple(x), Value::Tuple(y)) if x.len() == y.len() => {
            first_difference(terms, x.iter().zip(y).collect())?
        }
        (Value::Struct(_, x), Value::Struct(_, y)) => {
            first_difference(terms, x.iter().zip(y).map(|((_, x), (_, y))| (x, y)).collect())?
        }
        (Value::Enum(_, x, vx), Value::Enum(_, y, vy)) => {
            let mut parts = vec![terms.lt(*x, *y)];
            for (k, pair) in vx.iter().zip(vy).enumerate() {
                if let (Some(vx), Some(vy)) = pair {
                    let number = terms.int(k as i64);
                    let (this, that) = (terms.eq(*x, number), terms.eq(*y, number));
                    let below = first_difference(terms, vx.iter().zip(vy).collect())?;
                    parts.push(terms.and([this, that, below]));
                }
            }
            terms.or(parts)
        }
        (Value::Sequence(x), Value::Sequence(y)) => x.less(terms, y)?,
        (Value::Unknown(reason), _) | (_, Value::Unknown(reason)) => return Err(reason.clone()),
        (Value::Set(_) | Value::Map(_), _) if !is_extended(terms) => return Err(NOT_BASIC.into()),
        (Value::Set(_) | Value::Map(_), _) => less_by_members(terms, a, b)?,
        _ => return Err(format!("cannot compare {a:?} with {b:?}")),
    })
}

/// The order of sets and maps, which is that of the ascending sequences of their members. The
/// least key at which they differ decides.
fn less_by_members(terms: &mut Terms, a: &Value, b: &Value) -> Fit<Term> {
    let template = match (a, b) {
        (Value::Map(map), _) | (_, Value::Map(map)) => map.variables.clone(),
        (Value::Set(Some(set)), _) | (_, Value::Set(Some(set))) => {
            vec![terms.variable("e", terms.sort(*set).element().ok_or("not a set")?)]
        }
        _ => return Ok(terms.bool(false)),
    };
    let first = AtKey::new(terms, &template, [a, b]);
    let other = AtKey::new(terms, &template, [a, b]);

    let is_earlier = less(terms, &other.rank, &first.rank)?;
    let same = other.payloads(terms, equal)?;
    let both = [terms.eq(other.has[0], other.has[1]), terms.implies(other.has[0], same)];
    let agree = terms.and(both);
    let body = terms.implies(is_earlier, agree);
    let is_first = terms.forall(&other.key, body);

    let is_later = less(terms, &first.rank, &other.rank)?;
    let [a_goes_on, b_goes_on] = other.has.map(|has| {
        let body = terms.and([has, is_later]);
        terms.exists(&other.key, body)
    });
    let [in_a, in_b] = first.has;
    let cases = [
        [in_a, in_b, first.payloads(terms, less)?],
        [in_a, terms.not(in_b), b_goes_on],
        [in_b, terms.not(in_a), terms.not(a_goes_on)],
    ];
    let cases = cases.map(|case| terms.and(case));
    let both = [terms.or(cases), is_first];
    let body = terms.and(both);
    let formula = terms.exists(&first.key, body);
    Ok(terms.renamed(formula))
}

/// Two sets or maps at the same fresh key.
struct AtKey {
    key: Vec<Var>,
    rank: Value,
    has: [Term; 2],
    payloads: Option<(Value, Value)>,
}

impl AtKey {
    fn new(terms: &mut Terms, template: &[Var], collections: [&Value; 2]) -> AtKey {
        let (key, _) = fresh(terms, template);
        let parts = as_terms(terms, &key);
        let [(in_a, a), (in_b, b)] = collections.map(|collection| match collection {
            Value::Map(map) => {
                let (has, payload) = map.at(terms, &parts);
                (has, Some(payload))
            }
            Value::Set(Some(set)) => (member(terms, parts[0], *set), None),
            _ => (terms.bool(false), None),
        });
        let ranks = parts.iter().map(|part| Value::Scalar(rank(terms, *part))).collect();
        AtKey { key, rank: Value::Tuple(ranks), has: [in_a, in_b], payloads: a.zip(b) }
    }

    fn payloads(
        &self,
        terms: &mut Terms,
        compare: fn(&mut Terms, &Value, &Value) -> Fit<Term>,
    ) -> Fit<Term> {
        let (a, b) = self.payloads.as_ref().unwrap_or(&(Value::Unit, Value::Unit));
        compare(terms, a, b)
    }
}

fn first_difference(terms: &mut Terms, pairs: Vec<(&Value, &Value)>) -> Fit<Term> {
    let (mut before, mut cases) = (vec![], vec![]);
    for (a, b) in pairs {
        let below = less(terms, a, b)?;
        let case = terms.and(before.iter().copied().chain([below]));
        cases.push(case);
        before.push(equal(terms, a, b)?);
    }
    Ok(terms.or(cases))
}

/// `a ≤ b`: of numbers as such, of anything else as `a < b ∨ a = b`.
pub(super) fn at_most(terms: &mut Terms, a: &Value, b: &Value) -> Fit<Term> {
    if let (Value::Scalar(x), Value::Scalar(y)) | (Value::Optional(x), Value::Optional(y)) = (a, b)
        && terms.sort(*x).is_number()
    {
        return Ok(terms.le(*x, *y));
    }
    let above = less(terms, b, a)?;
    Ok(terms.not(above))
}

/// Which faults there may be, and what the text calls their number.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Faults {
    Benign,
    /// At most so many of the messages that a process hears are altered.
    Value(Term),
    /// At most so many processes are faulty.
    Byzantine(Term),
}
