//! Finds arithmetic whose integer type is an artefact of inference.
//!
//! The main pass has one instance of each generic helper and struct, and rustc has one for each
//! use. This pass solves the algorithm again with one instance for each use. Its constraints are
//! among those of the main pass, so each integer gets the same type or none.
//!
//! Worked example: with `fn same<T>(x: T) -> T` and `same(p.q)` for `q: u64`, the main pass makes
//! `same(2) + 1` a `u64`. Here nothing decides it, so for rustc it is an `i32`, and the sum is
//! refused.

use super::resolution::Resolution;
use super::ty::{Open, OpenField};
use super::typing::Signature;
use super::written::Generics;
use super::{Inference, Inferred, SortError, Ty, callable};
use heardof_builtins::{Builtin, Owner};
use heardof_model::datum::Sort;
use heardof_model::declarations::Declarations;
use heardof_model::ir::ascription::Ascription;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function, Op, Pos};
use std::collections::BTreeMap;

/// How many instances of helpers are inferred. Their number can be exponential in the depth of the
/// calls.
const MAX_INSTANCES: usize = 20_000;

/// The state of this pass. It is empty in the main pass.
#[derive(Default)]
pub(super) struct Instances<'a> {
    /// The helpers that are inferred at each call.
    helpers: BTreeMap<&'a str, &'a Function>,
    /// The generic types: their fields that a type argument can give an integer type, each with its
    /// written type and its sort.
    types: BTreeMap<&'static str, Vec<(String, String, Ty)>>,
    /// The instances whose bodies are not inferred yet.
    waiting: Vec<(&'a Function, Signature)>,
    /// The unknown of each alias, by the address of its name. An alias is the same type in all
    /// instances.
    aliases: BTreeMap<*const u8, Ty>,
    /// Each arithmetic operation: its first operand with the type, the function and the place.
    arithmetic: Vec<(&'a Expr, Ty, String, Pos)>,
    is_active: bool,
}

/// Refuses arithmetic to which `main` gives another type than rustc may.
pub(super) fn check(
    algorithm: &Algorithm,
    main: &Resolution<'_>,
    declarations: &Declarations,
) -> Inferred<()> {
    let mut inference = Inference::new(algorithm);
    inference.instances.types = generic_types(&inference.structs, declarations);
    for function in callable(algorithm) {
        if !inference.has_fixed_integers(function, main)? {
            inference.instances.helpers.insert(&function.name, function);
        }
    }
    if inference.instances.helpers.is_empty() && inference.instances.types.is_empty() {
        return Ok(());
    }
    inference.instances.is_active = true;
    inference.all(algorithm)?;
    inference.all_instances()?;
    let is_undecided = |ty: &Ty| matches!(inference.solver.resolve(ty), Ty::Var(_));
    for (operand, ty, function, at) in &inference.instances.arithmetic {
        if let Some(assumed) = main.ty(operand).filter(|assumed| {
            is_undecided(ty) && is_integer(assumed) && **assumed != Ty::Word("i32")
        }) {
            let message = format!(
                "only another use of a generic helper or type makes this a `{assumed}`; write a \
                 suffix on the literal, such as `1{assumed}`"
            );
            return Err(SortError { function: function.clone(), at: *at, message });
        }
    }
    Ok(())
}

fn is_integer(ty: &Ty) -> bool {
    matches!(ty, Ty::Nat | Ty::Word(_))
}

/// The fields of a struct, or those of all variants of an enum as `Variant::field`.
fn fields(sort: &Sort) -> Vec<(String, &Sort)> {
    match sort {
        Sort::Struct(_, fields) => {
            fields.iter().map(|(name, sort)| (name.to_string(), sort)).collect()
        }
        Sort::Enum(_, variants) => variants
            .iter()
            .flat_map(|(variant, fields)| {
                fields.iter().map(move |(name, sort)| (format!("{variant}::{name}"), sort))
            })
            .collect(),
        _ => vec![],
    }
}

fn contains_integer(sort: &Sort) -> bool {
    match sort {
        Sort::Tuple(items) => items.iter().any(contains_integer),
        Sort::Option(item) | Sort::Set(item) => contains_integer(item),
        Sort::Map(key, value) => contains_integer(key) || contains_integer(value),
        _ => {
            is_integer(&Ty::of(sort))
                || fields(sort).into_iter().any(|(_, sort)| contains_integer(sort))
        }
    }
}

fn generic_types(
    structs: &BTreeMap<String, Sort>,
    declarations: &Declarations,
) -> BTreeMap<&'static str, Vec<(String, String, Ty)>> {
    let one = |sort: &Sort| {
        let Ty::Named(name) = Ty::of(sort) else { return None };
        let generic = declarations.generic_fields.get(name)?;
        let open = fields(sort).into_iter().filter(|(_, sort)| contains_integer(sort));
        let open: Vec<_> = open
            .filter_map(|(field, sort)| {
                Some((field.clone(), generic.get(&field)?.clone(), Ty::of(sort)))
            })
            .collect();
        (!open.is_empty()).then_some((name, open))
    };
    structs.values().filter_map(one).collect()
}

impl<'a> Inference<'a> {
    /// Whether the written signature of a helper decides every integer in its parameters and its
    /// result.
    fn has_fixed_integers(
        &mut self,
        function: &'a Function,
        main: &Resolution<'_>,
    ) -> Inferred<bool> {
        let Ok(body) = &function.body else { return Ok(true) };
        let signature = self.fresh_signature(function);
        self.vars =
            function.params.iter().map(String::as_str).zip(signature.params.clone()).collect();
        let mut inner = body;
        while let ExprNode::Ascribe(Ascription::Type(subject, written), next) = &inner.node {
            let written = self.written(written, Generics::Unknown)?;
            let ty = self.of_variable(subject)?.unwrap_or_else(|| signature.result.clone());
            self.unify(&ty, &written)?;
            inner = next;
        }
        let params = function.params.iter().map(|name| main.bound(name)).zip(&signature.params);
        Ok(params
            .chain([(main.ty(body), &signature.result)])
            .all(|(actual, written)| actual.is_some_and(|ty| self.decides(written, ty))))
    }

    /// Whether `written` is known wherever `actual` has an integer or a generic type.
    fn decides(&self, written: &Ty, actual: &Ty) -> bool {
        match self.solver.resolve(written) {
            unknown @ Ty::Var(_) => {
                let is_generic =
                    matches!(actual, Ty::Named(name) if self.instances.types.contains_key(name));
                !is_integer(actual)
                    && !is_generic
                    && actual.children().into_iter().all(|part| self.decides(&unknown, part))
            }
            known => known
                .children()
                .into_iter()
                .zip(actual.children())
                .all(|(written, actual)| self.decides(written, actual)),
        }
    }

    fn fresh_signature(&mut self, function: &Function) -> Signature {
        let params = function
            .params
            .iter()
            .map(|p| self.receiver(function, p).unwrap_or_else(|| self.solver.fresh()))
            .collect();
        Signature { generics: vec![], params, result: self.solver.fresh() }
    }

    /// The type of the parameter `name` if it is `self`, and has no type arguments that could
    /// differ between calls.
    fn receiver(&self, function: &Function, name: &str) -> Option<Ty> {
        let declared =
            self.signatures.get(&function.name)?.params.first().filter(|_| name == "self")?;
        let is_generic = function.name.contains("::")
            && !matches!(declared, Ty::Named(of) if !self.instances.types.contains_key(of));
        (!is_generic).then(|| declared.clone())
    }

    /// Whether this helper is inferred at its calls, and not by itself.
    pub(super) fn is_instantiated(&self, function: &Function) -> bool {
        self.instances
            .helpers
            .get(function.name.as_str())
            .is_some_and(|known| std::ptr::eq(*known, function))
    }

    /// The signature of a new instance of a helper; `None` if all its calls share one.
    pub(super) fn instantiate(&mut self, name: &str) -> Option<Signature> {
        let function = *self.instances.helpers.get(name)?;
        let signature = self.fresh_signature(function);
        self.instances.waiting.push((function, signature.clone()));
        Some(signature)
    }

    /// Infers the instances, and those that they call. A call whose receiver stays unknown decides
    /// nothing.
    fn all_instances(&mut self) -> Inferred<()> {
        let mut count = 0;
        loop {
            while let Some((function, Signature { params, result, .. })) =
                self.instances.waiting.pop()
            {
                self.one(function, params, result)?;
                count += 1;
                if count > MAX_INSTANCES {
                    self.at = function.body.as_ref().map_or(Pos::default(), |body| body.at);
                    return self.fail(format!(
                        "generic helpers have more than {MAX_INSTANCES} instances; write their \
                         integer types"
                    ));
                }
            }
            self.resolve_pending()?;
            if self.instances.waiting.is_empty() {
                return Ok(());
            }
        }
    }

    /// The type of a literal or a pattern of a struct or an enum. Fields of a generic type start as
    /// unknowns.
    pub(super) fn constructed(&mut self, sort: &Sort) -> Ty {
        let ty = Ty::of(sort);
        let Ty::Named(name) = ty else { return ty };
        let Some(generic) = self.instances.types.get(name) else { return ty };
        let mut unknowns = BTreeMap::new();
        let field = |(name, written, declared): &(String, String, Ty)| OpenField {
            name: name.clone(),
            ty: unknowns.entry(written.clone()).or_insert_with(|| self.solver.fresh()).clone(),
            declared: declared.clone(),
        };
        let fields = generic.iter().map(field).collect();
        self.solver.open(Open { name, fields })
    }

    /// Whether the name of a type parameter on a closure may be a helper's own, and so differ
    /// between instances.
    pub(super) fn is_in_instance(&self) -> bool {
        self.instances.helpers.contains_key(self.function.as_str())
    }

    /// The unknown for a written name that inference does not know.
    pub(super) fn unknown_name(&mut self, name: &str) -> Ty {
        let has_placeholder =
            name.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| word == "_");
        // Only the macros write `?`, behind a path in which they have replaced each type parameter
        // by `_`.
        if !self.instances.is_active || !name.ends_with('?') || has_placeholder {
            return self.solver.fresh();
        }
        self.instances.aliases.entry(name.as_ptr()).or_insert_with(|| self.solver.fresh()).clone()
    }

    /// Records `e`, whose parts were just inferred, if it is arithmetic.
    pub(super) fn note_arithmetic(&mut self, e: &'a Expr) {
        let operand = match &e.node {
            _ if !self.instances.is_active => return,
            ExprNode::Op(Op::Add | Op::Sub | Op::Mul | Op::Div | Op::Rem, operand, _) => &**operand,
            ExprNode::Method(name, operand, _)
                if [Owner::Integer, Owner::Word]
                    .into_iter()
                    .any(|owner| Builtin::find(owner, name).is_some()) =>
            {
                operand
            }
            ExprNode::Method(name, ..) if name == "sum" => e,
            ExprNode::Not(operand) => operand,
            _ => return,
        };
        if let Some(ty) = self.resolution.ty(operand) {
            self.instances.arithmetic.push((operand, ty.clone(), self.function.clone(), self.at));
        }
    }
}
