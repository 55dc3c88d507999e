//! Assignments to places inside collections and options, as assignments to a variable or its
//! fields.

use super::Expanded;
use super::build::{Site, is_plain};
use crate::injected_bug::{Bug, injected};
use crate::typed::{
    Arm, Builtin, Constructor, Effects, Expr, MapOp, Member, Node, PanicOp, Pattern, Ty, VecOp,
};
use heardof_model::Sort;
use heardof_model::ir::Pos;

/// The last step of a place.
enum Step<'e> {
    Field(&'e Expr),
    /// A sequence and an index.
    Element(&'e Expr, &'e Expr),
    /// A map and a key that it has.
    Entry(&'e Expr, &'e Expr),
    /// An option that is `Some`.
    Inside(&'e Expr),
    /// An enum that has this variant, and a field of the variant.
    Variant(&'e Expr, Constructor, &'e Member),
}

impl<'e> Step<'e> {
    fn of(place: &'e Expr) -> Option<Self> {
        Some(match &place.node {
            Node::Field(of, _) => Step::Field(of),
            Node::Match(of, arms) => match &arms.first()?.pat {
                Pattern::Construct(variant @ Constructor::Variant { .. }, fields)
                    if place.at == Pos::default()
                        && arms.last()?.body.call_of(PanicOp::Reached).is_some()
                        && arms.last()?.pat == Pattern::Wild =>
                {
                    Step::Variant(of, *variant, &fields.first()?.0)
                }
                _ => return None,
            },
            _ if let Some([sequence, index]) = place.call_of(VecOp::At) => {
                Step::Element(sequence, index)
            }
            _ => match place.call_of(PanicOp::Unwrap)? {
                [found] if let Some([map, key]) = found.call_of(MapOp::Get) => {
                    Step::Entry(map, key)
                }
                options => Step::Inside(options.first()?),
            },
        })
    }

    fn base(&self) -> &'e Expr {
        let (Step::Field(base)
        | Step::Element(base, _)
        | Step::Entry(base, _)
        | Step::Inside(base)
        | Step::Variant(base, ..)) = self;
        base
    }
}

/// The longest plain place that contains `place`.
fn plain_prefix(place: &Expr) -> Option<&Expr> {
    if is_plain(place) { Some(place) } else { plain_prefix(Step::of(place)?.base()) }
}

/// Whether both are places, and changing one may change the other.
pub(super) fn overlaps(a: &Expr, b: &Expr) -> bool {
    let contains = |outer: &Expr, inner: &Expr| inner.any(&|part| part == outer);
    plain_prefix(a).zip(plain_prefix(b)).is_some_and(|(a, b)| contains(a, b) || contains(b, a))
}

impl Site<'_> {
    /// The field number `index` of `of`, which has this variant with these fields.
    pub(in crate::typed) fn variant_field(
        &mut self,
        of: Expr,
        variant: Constructor,
        fields: &[(&str, Sort)],
        index: usize,
    ) -> Node {
        let field = |(index, (name, sort)): (usize, &(&str, Sort))| {
            (Member { index, name: name.to_string() }, Ty::of(sort))
        };
        let fields: Vec<(Member, Ty)> = fields.iter().enumerate().map(field).collect();
        let (member, (pattern, value)) =
            (fields[index].0.clone(), self.fresh(&fields[index].0.name, &fields[index].1));
        self.builder.variants.push((variant, fields));
        self.of_variant(of, Pattern::Construct(variant, vec![(member, pattern)]), value)
    }

    /// `match of { pat => body, _ => unreachable!() }`
    pub(super) fn of_variant(&mut self, of: Expr, pat: Pattern, body: Expr) -> Node {
        let other = Arm {
            pat: Pattern::Wild,
            guard: None,
            body: self.call_as(PanicOp::Reached, vec![], body.ty.clone()),
        };
        Node::Match(Box::new(of), vec![Arm { pat, guard: None, body }, other])
    }

    /// `of[key]`
    pub(super) fn element(&mut self, of: Expr, key: Expr) -> Expr {
        if of.ty.as_sequence().is_some() {
            return self.call(VecOp::At, [of, key]);
        }
        let found = self.call(MapOp::Get, [self.contents(of), key]);
        self.call(PanicOp::Unwrap, [found])
    }

    /// The place, with its indices and keys evaluated now.
    pub(super) fn stable(&mut self, place: Expr) -> Expanded {
        if is_plain(&place) {
            return Ok(place);
        }
        let step = Step::of(&place).ok_or(
            "this expression cannot change; change a variable, or a field or an element of one",
        )?;
        let base = self.stable(step.base().clone())?;
        Ok(match (step, &place.node) {
            (Step::Field(_), Node::Field(_, member)) => {
                self.node(Node::Field(Box::new(base), member.clone()), place.ty.clone())
            }
            (Step::Variant(..), Node::Match(_, arms)) => {
                Expr::new(Node::Match(Box::new(base), arms.clone()), place.ty.clone(), place.at)
            }
            (Step::Element(_, index), _) => {
                let index = self.bind(index.clone());
                self.call(VecOp::At, [base, index])
            }
            (Step::Entry(_, key), _) => {
                let key = self.bind(key.clone());
                let found = self.call(MapOp::Get, [base, key]);
                self.call(PanicOp::Unwrap, [found])
            }
            (Step::Field(_) | Step::Inside(_) | Step::Variant(..), _) => {
                self.call(PanicOp::Unwrap, [base])
            }
        })
    }

    /// `place = value` for a stable place. It may add statements before the one that it returns.
    pub(super) fn assign(&mut self, place: Expr, value: Expr) -> Expr {
        let Some(step) = Step::of(&place).filter(|_| !is_plain(&place)) else {
            return self.node(Node::Set(Box::new(place), Box::new(value)), Ty::Unit);
        };
        // The whole around the place is read and written back. The value may change another part
        // of that whole, so it is evaluated first.
        let assigns = value.effects().contains(Effects::ASSIGNS) && !injected(Bug::WriteBackFirst);
        let value = if assigns { self.bind(value) } else { value };

        let base = step.base().clone();
        match (step, &place.node) {
            (Step::Field(_), Node::Field(_, member)) => {
                let copy = self.bind(base.clone());
                let field = self
                    .node(Node::Field(Box::new(copy.clone()), member.clone()), place.ty.clone());
                self.run(self.node(Node::Set(Box::new(field), Box::new(value)), Ty::Unit));
                self.assign(base, copy)
            }
            (Step::Element(_, index), _) => {
                let changed = self.call(VecOp::With, [base.clone(), index.clone(), value]);
                self.assign(base, changed)
            }
            (Step::Variant(_, variant, changed), _) => {
                let known = self.builder.variants.iter().find(|(known, _)| *known == variant);
                let (mut patterns, mut fields) = (vec![], vec![]);
                for (member, ty) in known.map(|(_, fields)| fields.clone()).unwrap_or_default() {
                    let (pattern, old) = self.fresh(&member.name, &ty);
                    fields.push((
                        member.clone(),
                        if member == *changed { value.clone() } else { old },
                    ));
                    patterns.push((member, pattern));
                }
                let rebuilt = self.node(Node::Construct(variant, fields, None), base.ty.clone());
                let node =
                    self.of_variant(base.clone(), Pattern::Construct(variant, patterns), rebuilt);
                self.assign(base.clone(), Expr::new(node, base.ty, Pos::default()))
            }
            // Reading the place panics if it does not exist.
            (Step::Entry(_, key), _) => {
                self.run(place.clone());
                self.change(MapOp::Insert, base, &[key.clone(), value])
            }
            (Step::Field(_) | Step::Inside(_), _) => {
                self.run(place.clone());
                self.assign(base, self.some(value))
            }
        }
    }

    /// Applies a primitive that changes its receiver to a stable place.
    pub(super) fn change(&mut self, op: impl Into<Builtin>, place: Expr, args: &[Expr]) -> Expr {
        if is_plain(&place) {
            return self.call(op, std::iter::once(place).chain(args.iter().cloned()));
        }
        let copy = self.bind(place.clone());
        let changed = self.change(op, copy.clone(), args);
        self.run(changed);
        self.assign(place, copy)
    }

    /// Evaluates `result`, then assigns `value` to `place`; the whole has the value of `result`.
    pub(super) fn exchange(&mut self, result: Expr, place: Expr, value: Expr) -> Expr {
        let result = self.bind(result);
        let assignment = self.assign(place, value);
        self.run(assignment);
        result
    }
}
