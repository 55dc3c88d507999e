//! The sorts of data: fields, structs, variants, and the patterns that take them apart.

use super::ordering::{ORDERING, REVERSE};
use super::standard::result_variant;
use super::ty::Ty;
use super::{Demand, Inference, Inferred};
use heardof_model::datum::Sort;
use heardof_model::ir::reserved::variant_field;
use heardof_model::ir::{Expr, Pat};
use heardof_model::standard::RESULT_VARIANTS;

const UNKNOWN_TYPE: &str = "if only bodies use the type, derive `Data`, avoid type parameters, \
                            and in a compiled crate use `#[pure] mod`";

impl<'a> Inference<'a> {
    pub(super) fn field(&mut self, of: &Ty, name: &'a str) -> Inferred<Ty> {
        if let Some((variant, field)) = variant_field(name) {
            if let Some(parts) = self.solver.resolve(of).as_result()
                && let Some(index) = RESULT_VARIANTS.iter().position(|name| *name == variant)
            {
                return Ok(parts[index].clone());
            }

            let is_enum = |name: &&str| matches!(self.structs.get(*name), Some(Sort::Enum(..)));
            let Some(owner) = self.solver.name(of).filter(is_enum) else {
                return self.field(of, field);
            };
            let (ty, fields) = self.variant_fields(&format!("{owner}::{variant}"))?;
            self.unify(of, &ty)?;
            let found = fields.into_iter().find(|(name, _)| name == field);
            return found.map_or_else(
                || self.fail(format!("`{variant}` has no field `{field}`")),
                |(_, ty)| Ok(ty),
            );
        }
        if let Some(ty) = self.solver.open_field(of, name) {
            return Ok(ty);
        }
        match self.solver.name(of).map_or_else(|| self.solver.resolve(of), Ty::Named) {
            ty if let Some(of) = ty.users_name() => match self.structs.get(of) {
                Some(Sort::Struct(_, fields)) if fields.iter().any(|(n, _)| *n == name) => {
                    Ok(fields
                        .iter()
                        .find(|(n, _)| *n == name)
                        .map(|(_, s)| Ty::of(s))
                        .unwrap_or(Ty::Unit))
                }
                _ => self.fail(format!("`{of}` has no field `{name}`")),
            },
            Ty::Tuple(items) => match name.parse::<usize>().ok().and_then(|k| items.get(k)) {
                Some(ty) => Ok(ty.clone()),
                None => self.fail(format!("a tuple of {} has no field `{name}`", items.len())),
            },
            Ty::Var(_) => self.fail(format!("a number has no field `{name}`")),
            other => self.fail(format!("{other} has no field `{name}`")),
        }
    }

    pub(super) fn structure(
        &mut self,
        name: &str,
        fields: &'a [(String, Expr)],
        base: Option<&'a Expr>,
    ) -> Inferred<Ty> {
        if name == REVERSE
            && !self.structs.contains_key(name)
            && let ([(_, key)], None) = (fields, base)
        {
            return self.expr(key);
        }

        let ty = if name == "Self" { self.own.state.clone() } else { self.named(name)? };
        for (field, e) in fields {
            let value = self.expr(e)?;
            let expected = self.field(&ty, field)?;
            self.unify(&value, &expected)?;
        }
        if let Some(base) = base {
            let base = self.expr(base)?;
            self.unify(&base, &ty)?;
        } else if let Ty::Named(of) = &ty
            && let Some(Sort::Struct(_, all)) = self.structs.get(*of)
        {
            let names: Vec<&str> = all.iter().map(|(name, _)| *name).collect();
            self.complete(of, &names, fields)?;
        }
        Ok(ty)
    }

    /// Every field has a value, and one.
    fn complete(&self, of: &str, names: &[&str], fields: &[(String, Expr)]) -> Inferred<()> {
        if let Some(name) = names.iter().find(|name| !fields.iter().any(|(f, _)| f == *name)) {
            return self.fail(format!("this `{of}` lacks the field `{name}`; write its value"));
        }
        match fields
            .iter()
            .enumerate()
            .find(|(k, (name, _))| fields[..*k].iter().any(|(n, _)| n == name))
        {
            Some((_, (name, _))) => {
                self.fail(format!("the field `{name}` appears twice; delete one of the two"))
            }
            None => Ok(()),
        }
    }

    fn named(&mut self, name: &str) -> Inferred<Ty> {
        match self.structs.get(name).cloned() {
            Some(sort) => Ok(self.constructed(&sort)),
            None => self
                .fail(format!("`{name}` is not a struct or enum of the algorithm; {UNKNOWN_TYPE}")),
        }
    }

    /// The enum and the sorts of the fields of a variant such as `Kind::A`.
    fn variant_fields(&mut self, name: &str) -> Inferred<(Ty, Vec<(String, Ty)>)> {
        if let Some(index) = result_variant(name, &self.structs) {
            let (ty, content) = self.result_with(index);
            return Ok((ty, vec![("0".to_string(), content)]));
        }

        let (of, variant) = name.split_once("::").unwrap_or((name, ""));
        if of == ORDERING {
            self.declare_ordering();
        }
        if let Some(sort @ Sort::Enum(_, variants)) = &self.structs.get(of).cloned()
            && let Some((_, fields)) = variants.iter().find(|(v, _)| *v == variant)
        {
            let ty = self.constructed(sort);
            let of_field = |name, sort| {
                self.solver
                    .open_field(&ty, &format!("{variant}::{name}"))
                    .unwrap_or_else(|| Ty::of(sort))
            };
            let fields = fields
                .iter()
                .map(|(name, sort)| (name.to_string(), of_field(name, sort)))
                .collect();
            return Ok((ty, fields));
        }
        self.fail(format!("`{name}` is not a variant of an enum of the algorithm; {UNKNOWN_TYPE}"))
    }

    pub(super) fn variant(&mut self, name: &str, fields: &'a [(String, Expr)]) -> Inferred<Ty> {
        let values = fields
            .iter()
            .map(|(f, e)| Ok((f.clone(), self.expr(e)?)))
            .collect::<Inferred<Vec<_>>>()?;
        match (name.split("::").next().unwrap_or(name), values.as_slice()) {
            ("None", _) => Ok(Ty::Option(Box::new(self.solver.fresh()))),
            ("Some", [(_, value)]) => {
                self.demand(Demand::Value, value);
                Ok(Ty::Option(Box::new(value.clone())))
            }
            (of @ ("Progress" | "Faults"), values) if !self.structs.contains_key(of) => {
                for (_, value) in values {
                    self.unify(value, &Ty::Nat)?;
                }
                Ok(if name.starts_with("Progress") { Ty::Progress } else { Ty::Faults })
            }
            _ => {
                let (ty, expected) = self.variant_fields(name)?;
                for (field, value) in &values {
                    match expected.iter().find(|(n, _)| n == field) {
                        Some((_, sort)) => self.unify(value, sort)?,
                        None => return self.fail(format!("`{name}` has no field `{field}`")),
                    }
                }
                let names: Vec<&str> = expected.iter().map(|(name, _)| name.as_str()).collect();
                self.complete(name, &names, fields)?;
                Ok(ty)
            }
        }
    }

    pub(super) fn pattern(&mut self, pat: &'a Pat, ty: &Ty) -> Inferred<()> {
        match pat {
            Pat::Wild => Ok(()),
            Pat::Bind(name) => {
                self.bind(name, ty.clone());
                Ok(())
            }
            Pat::At(name, pat) => {
                self.bind(name, ty.clone());
                self.pattern(pat, ty)
            }
            Pat::Nat(k) => {
                let number = self.literal(*k);
                self.demand(Demand::Pattern, &number);
                self.unify(ty, &number)
            }
            Pat::Bool(_) => self.unify(ty, &Ty::Bool),
            Pat::Tuple(pats) => {
                let items: Vec<Ty> = pats.iter().map(|_| self.solver.fresh()).collect();
                self.unify(ty, &Ty::Tuple(items.clone()))?;
                pats.iter().zip(&items).try_for_each(|(p, t)| self.pattern(p, t))
            }
            Pat::Or(pats) => self.alternatives(pats, ty),
            Pat::Variant(name, fields) => self.variant_pattern(name, fields, ty),
            Pat::Struct(name, fields) => {
                let of = if name == "Self" { self.own.state.clone() } else { self.named(name)? };
                self.unify(ty, &of)?;
                for (field, p) in fields {
                    let sort = self.field(&of, field)?;
                    self.pattern(p, &sort)?;
                }
                Ok(())
            }
        }
    }

    fn alternatives(&mut self, pats: &'a [Pat], ty: &Ty) -> Inferred<()> {
        let scope = self.vars.len();
        for (k, p) in pats.iter().enumerate() {
            let start = self.vars.len();
            self.pattern(p, ty)?;
            if k > 0 {
                // Every alternative binds the same names: unify them, keep the first set.
                let later = self.vars.split_off(start);
                let first = self.vars[scope..].to_vec();
                if let Some((name, _)) = first.iter().chain(&later).find(|(name, _)| {
                    [&first, &later].iter().any(|vars| vars.iter().all(|(n, _)| n != name))
                }) {
                    return self.fail(format!(
                        "`{name}` is not bound in all alternatives of this pattern"
                    ));
                }
                for (name, ty) in later {
                    let (binder, expected) = self.variable(name)?;
                    self.resolution.alternatives.insert(name.as_ptr(), binder.as_ptr());
                    self.unify(&expected, &ty)?;
                }
            }
        }
        Ok(())
    }

    fn variant_pattern(
        &mut self,
        name: &str,
        fields: &'a [(String, Pat)],
        ty: &Ty,
    ) -> Inferred<()> {
        let expected = match (name, fields) {
            ("None", _) => {
                let of = Ty::Option(Box::new(self.solver.fresh()));
                return self.unify(ty, &of);
            }
            ("Some", [(_, inner)]) => {
                let value = self.solver.fresh();
                self.unify(ty, &Ty::Option(Box::new(value.clone())))?;
                return self.pattern(inner, &value);
            }
            _ => {
                let (of, expected) = self.variant_fields(name)?;
                self.unify(ty, &of)?;
                expected
            }
        };
        for (field, p) in fields {
            match expected.iter().find(|(n, _)| n == field) {
                Some((_, sort)) => self.pattern(p, sort)?,
                None => return self.fail(format!("`{name}` has no field `{field}`")),
            }
        }
        Ok(())
    }
}
