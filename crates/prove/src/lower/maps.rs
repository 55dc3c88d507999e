//! The operations of `Map`, and those of sets of records, which are maps to `()`.

use super::eval::{Eval, Quantifier, closure, trouble};
use super::members::{Candidates, Side};
use super::substitute::{for_all, for_some};
use super::value::{Map, Members, Value, keys};
use super::world::Lowered;
use heardof_core::Sort as Data;
use heardof_core::ir::Pos;
use heardof_core::ir::sorts::Ty;
use heardof_core::typed::{Builtin, Expr, MapOp, SetOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_map(&mut self, e: &'a Expr, op: MapOp, args: &'a [Expr]) -> Lowered<Value> {
        let (at, receiver) = (e.at, self.eval(&args[0])?);
        Ok(match op {
            MapOp::Len => self.size_of(at, &receiver)?,
            MapOp::IsEmpty => self.has_no_member(at, &receiver)?,
            MapOp::Get => {
                let key = self.eval(&args[1])?;
                let Some(map) = self.as_map(at, receiver)? else {
                    return Ok(Value::none(self.terms()));
                };
                let found = self.world.lookup(&map, &key);
                let (some, payload) = self.fit(at, found)?;
                self.option_of(&e.ty, some, payload)
            }
            MapOp::Insert => self.change_key(at, args, true)?,
            MapOp::Remove => self.change_key(at, args, false)?,
            MapOp::Keys => self.image_of(e, &receiver, |_, entry| Ok(entry.key.clone()))?,
            MapOp::Values => self.image_of(e, &receiver, |_, entry| Ok(entry.payload.clone()))?,
            MapOp::Merge => {
                let other = self.eval(&args[1])?;
                self.united(at, receiver, other)?
            }
            MapOp::MaxKey => self.some_key(e, op.into(), &receiver, Some(Side::Largest))?,
        })
    }

    /// An operation of a set whose elements are not numbers or processes. `receiver` is the value
    /// of `args[0]`.
    pub(super) fn of_records(
        &mut self,
        e: &'a Expr,
        op: SetOp,
        receiver: Value,
        args: &'a [Expr],
    ) -> Lowered<Value> {
        let at = e.at;
        Ok(match op {
            SetOp::Len => self.size_of(at, &receiver)?,
            SetOp::IsEmpty => self.has_no_member(at, &receiver)?,
            SetOp::Contains => {
                let element = self.eval(&args[1])?;
                let Some(set) = self.as_map(at, receiver)? else {
                    return Ok(Value::Scalar(self.terms().bool(false)));
                };
                let found = self.world.lookup(&set, &element);
                let (inside, _) = self.fit(at, found)?;
                Value::Scalar(self.here(inside))
            }
            SetOp::Insert => self.change_key(at, args, true)?,
            SetOp::Remove => self.change_key(at, args, false)?,
            SetOp::Union => {
                let other = self.eval(&args[1])?;
                self.united(at, receiver, other)?
            }
            SetOp::Intersection | SetOp::Difference => {
                let other = self.eval(&args[1])?;
                self.restricted(at, receiver, other, op == SetOp::Intersection)?
            }
            SetOp::IsSubset => {
                let other = self.eval(&args[1])?;
                let outside = self.restricted(at, receiver, other, false)?;
                self.has_no_member(at, &outside)?
            }
            SetOp::Filter => self.over_records(at, Quantifier::Collect, &receiver, &args[1])?,
            SetOp::Any => self.over_records(at, Quantifier::Exists, &receiver, &args[1])?,
            SetOp::All => self.over_records(at, Quantifier::Forall, &receiver, &args[1])?,
            SetOp::Count => self.over_records(at, Quantifier::Count, &receiver, &args[1])?,
            SetOp::First => self.some_key(e, op.into(), &receiver, Some(Side::Smallest))?,
            SetOp::Map => self.mapped_set(e, &receiver, &args[1])?,
        })
    }

    /// The sort of the keys of a map, or of the elements of a set.
    pub(super) fn key_sort(&self, at: Pos, ty: &Ty) -> Lowered<Data> {
        match ty {
            Ty::Set(key) | Ty::Map(key, _) => self.data(at, key),
            other => trouble(at, format!("expected a set or a map, found {other}")),
        }
    }

    /// None for the literal empty one.
    fn as_map(&self, at: Pos, value: Value) -> Lowered<Option<Map>> {
        match value {
            Value::Map(map) => Ok(Some(map)),
            Value::Set(None) => Ok(None),
            other => trouble(at, other.is_not("a map or a set of records")),
        }
    }

    fn size_of(&mut self, at: Pos, collection: &Value) -> Lowered<Value> {
        Ok(Value::Scalar(match self.members(at, collection)? {
            Some(members) => self.how_many(at, &members.variables, members.guard)?,
            None => self.terms().int(0),
        }))
    }

    fn has_no_member(&mut self, at: Pos, collection: &Value) -> Lowered<Value> {
        let Some(map) = self.as_map(at, collection.clone())? else {
            return Ok(Value::Scalar(self.terms().bool(true)));
        };
        let empty = map.is_empty(self.terms());
        Ok(Value::Scalar(self.here(empty)))
    }

    /// The map with one entry, whose key has this sort.
    pub(super) fn single(
        &mut self,
        at: Pos,
        sort: &Data,
        key: &Value,
        payload: Value,
    ) -> Lowered<Value> {
        if let Err(reason) = keys::available_parts(self.terms(), sort) {
            return Ok(Value::Unknown(reason));
        }
        let key = self.world.coded(sort, key);
        let map = key.and_then(|key| Map::single(self.terms(), sort, &key, payload));
        self.fit(at, map).map(Value::Map)
    }

    /// Inserts or removes the key `args[1]` at the place `args[0]`.
    fn change_key(&mut self, at: Pos, args: &'a [Expr], inserts: bool) -> Lowered<Value> {
        let key = self.eval(&args[1])?;
        let payload = args.get(2).map_or(Ok(Value::Unit), |payload| self.eval(payload))?;
        // The place is read after the arguments, which may assign to it.
        let (old, sort) = (self.eval(&args[0])?, self.key_sort(at, &args[0].ty)?);
        let one = self.single(at, &sort, &key, payload)?;
        let new = if inserts {
            self.united(at, one, old)?
        } else {
            self.restricted(at, old, one, false)?
        };
        self.assign(&args[0], new)?;
        Ok(Value::Unit)
    }

    /// The entries of both; of a common key, that of `a`.
    pub(super) fn united(&mut self, at: Pos, a: Value, b: Value) -> Lowered<Value> {
        match (a, b) {
            (Value::Set(None), only) | (only, Value::Set(None)) => Ok(only),
            (unknown @ Value::Unknown(_), _) | (_, unknown @ Value::Unknown(_)) => Ok(unknown),
            (Value::Map(a), Value::Map(b)) => {
                let both = a.or(self.terms(), &b);
                self.fit(at, both).map(Value::Map)
            }
            (Value::Map(_), other) | (other, _) => {
                trouble(at, other.is_not("a map or a set of records"))
            }
        }
    }

    /// The entries of `a` whose keys `b` has, or those whose keys it lacks.
    fn restricted(&mut self, at: Pos, a: Value, b: Value, has: bool) -> Lowered<Value> {
        match (a, b) {
            (Value::Set(None), _) => Ok(Value::Set(None)),
            (a, Value::Set(None)) => Ok(if has { Value::Set(None) } else { a }),
            (unknown @ Value::Unknown(_), _) | (_, unknown @ Value::Unknown(_)) => Ok(unknown),
            (Value::Map(a), Value::Map(b)) => Ok(Value::Map(a.restricted(self.terms(), &b, has))),
            (Value::Map(_), other) | (other, _) => {
                trouble(at, other.is_not("a map or a set of records"))
            }
        }
    }

    fn over_records(
        &mut self,
        at: Pos,
        quantifier: Quantifier,
        set: &Value,
        test: &'a Expr,
    ) -> Lowered<Value> {
        let Some(set) = self.as_map(at, set.clone())? else {
            return self.over_elements(at, quantifier, None, test);
        };
        let Members { variables, guard, key, payload } = set.members(self.terms());
        let holds =
            self.about_member(&variables, guard, |eval| eval.test(at, closure(test)?, vec![key]))?;
        let terms = self.terms();
        let (each, both) = (terms.implies(guard, holds), terms.and([guard, holds]));
        Ok(match quantifier {
            Quantifier::Forall => Value::Scalar(for_all(terms, &variables, each)),
            Quantifier::Exists => Value::Scalar(for_some(terms, &variables, both)),
            Quantifier::Count => Value::Scalar(self.how_many(at, &variables, both)?),
            Quantifier::Collect => Value::Map(Map::new(set.sort, variables, both, payload)),
        })
    }

    /// The value of `e`, which is the set of what `element` returns for the members of a
    /// collection.
    fn image_of(
        &mut self,
        e: &Expr,
        of: &Value,
        element: impl FnOnce(&mut Self, &Members) -> Lowered<Value>,
    ) -> Lowered<Value> {
        let Some(members) = self.members(e.at, of)? else { return Ok(Value::Set(None)) };
        let element =
            self.about_member(&members.variables, members.guard, |eval| element(eval, &members))?;
        let sort = self.key_sort(e.at, &e.ty)?;
        self.set_from(e.at, &sort, &members.variables, members.guard, &element)
    }

    /// The value of `e`, which is `set.map(function)`.
    pub(super) fn mapped_set(
        &mut self,
        e: &Expr,
        set: &Value,
        function: &'a Expr,
    ) -> Lowered<Value> {
        self.image_of(e, set, |eval, member| {
            eval.apply(e.at, closure(function)?, vec![member.key.clone()])
        })
    }

    /// The value of `e`, which is `Map::on(keys, function)`.
    pub(super) fn map_on(
        &mut self,
        e: &Expr,
        keys: &'a Expr,
        function: &'a Expr,
    ) -> Lowered<Value> {
        let keys = self.eval(keys)?;
        let Some(members) = self.members(e.at, &keys)? else { return Ok(Value::Set(None)) };
        let apply =
            |eval: &mut Self| eval.apply(e.at, closure(function)?, vec![members.key.clone()]);
        let payload = self.about_member(&members.variables, members.guard, apply)?;
        let sort = self.key_sort(e.at, &e.ty)?;
        self.map_from(e.at, "on", &sort, &Members { payload, ..members }, None)
    }

    /// The key at an end of the order, or any key; `None` if there is none.
    pub(super) fn some_key(
        &mut self,
        e: &Expr,
        op: Builtin,
        collection: &Value,
        side: Option<Side>,
    ) -> Lowered<Value> {
        let at = e.at;
        let Some(Members { variables, guard, key, .. }) = self.members(at, collection)? else {
            return Ok(Value::none(self.terms()));
        };
        let chosen = self.choose(
            at,
            op.name(),
            Candidates { variables: &variables, guard, rank: side.map(|side| (&key, side)) },
        )?;
        let key = key.substituted(self.terms(), &chosen.binding);
        Ok(Value::where_some(self.terms(), &e.ty, chosen.some, key))
    }
}
