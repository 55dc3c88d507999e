//! The variables in scope at a node, and the types and operations that inference found.

use heardof_core::Sort;
use heardof_core::ir::{Algorithm, Expr, ExprNode, Function, Pat};
use heardof_core::typed::{Builtin, ContextOp, Derived, PanicOp, Resolution, Ty, source};

/// Which function is mutated.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Part {
    /// `init(input, ctx)`
    Init,
    /// `halted(self)`
    Halted,
    /// `coordinator(phase, n, parameters)`
    Coordinator,
    /// `send(p, ctx)` of round `k`
    Send(usize),
    /// `update(p, mailbox, ctx)` of round `k`
    Update(usize),
    /// Helper number `k`
    Helper(usize),
}

/// The function that is mutated and the names in scope at the node looked at.
///
/// Queries take nodes of the original algorithm, not copies.
pub(crate) struct Scope<'a> {
    /// The algorithm.
    pub algorithm: &'a Algorithm,
    resolution: &'a Resolution<'a>,
    /// Which function.
    pub part: Part,
    /// The function.
    pub function: &'a Function,
    /// The variables, innermost last. Each name is borrowed from the place that binds it.
    pub vars: Vec<&'a str>,
}

impl<'a> Scope<'a> {
    /// The scope at the start of a function.
    pub(crate) fn new(
        algorithm: &'a Algorithm,
        resolution: &'a Resolution<'a>,
        part: Part,
        function: &'a Function,
    ) -> Self {
        Scope {
            algorithm,
            resolution,
            part,
            function,
            vars: function.params.iter().map(String::as_str).collect(),
        }
    }

    /// The variables that can be written here, outermost first, with their types.
    fn visible(&self) -> impl Iterator<Item = (&'a str, &'a Ty)> {
        let unshadowed = self
            .vars
            .iter()
            .enumerate()
            .filter(|(k, name)| **name != "_" && !self.vars[k + 1..].contains(name));
        unshadowed.filter_map(|(_, name)| Some((*name, self.resolution.bound(name)?)))
    }

    /// The state of the process, if it can be written here.
    fn process(&self) -> Option<&'a str> {
        let first = self
            .function
            .params
            .first()
            .filter(|_| matches!(self.part, Part::Send(_) | Part::Update(_) | Part::Halted))?;
        self.visible().map(|(name, _)| name).find(|name| std::ptr::eq(*name, first.as_str()))
    }

    /// Whether `e` is the state of the process.
    pub(crate) fn is_process(&self, e: &Expr) -> bool {
        matches!(&e.unascribed().node, ExprNode::Var(name) if Some(name.as_str()) == self.process())
    }

    /// Whether the mailbox `e` is a parameter of the function, and not one that the function
    /// computed.
    pub(crate) fn is_received(&self, e: &Expr) -> bool {
        let ExprNode::Var(name) = &e.unascribed().node else { return false };
        self.vars
            .iter()
            .rposition(|var| var == name)
            .is_some_and(|k| k < self.function.params.len())
    }

    /// A call of `op` on the context, if there is one here.
    pub(crate) fn context(&self, op: ContextOp) -> Option<Expr> {
        let (name, _) = self.visible().find(|(_, ty)| **ty == Ty::Context)?;
        Some(Expr::new(source::call(op, [variable(name)])))
    }

    /// The type of an expression.
    pub(crate) fn ty(&self, e: &Expr) -> Option<&'a Ty> {
        self.resolution.ty(e)
    }

    /// The sort of an expression that is a value.
    pub(crate) fn sort(&self, e: &Expr) -> Option<Sort> {
        self.resolution.sort(self.ty(e)?)
    }

    /// The built-in operation that an expression calls.
    pub(crate) fn builtin(&self, e: &Expr) -> Option<Builtin> {
        self.resolution.builtin(e.unascribed())
    }

    /// The derived operation that an expression calls.
    pub(crate) fn derived(&self, e: &Expr) -> Option<Derived> {
        self.resolution.derived(e.unascribed())
    }

    /// Whether `e` calls a helper.
    pub(crate) fn calls_helper(&self, e: &Expr) -> bool {
        self.resolution.helper(e).is_some()
    }

    /// Whether `e` is an `assert!`. It belongs to the specification.
    pub(crate) fn is_assertion(&self, e: &Expr) -> bool {
        matches!(&e.node, ExprNode::If(_, _, otherwise) if self.builtin(otherwise) == Some(PanicOp::Assertion.into()))
    }

    /// The places that `e` itself assigns or changes.
    pub(crate) fn assigned<'e>(&self, e: &'e Expr) -> Vec<&'e Expr> {
        self.resolution.changed(e).into_iter().map(Expr::unascribed).collect()
    }

    /// Whether `e` is `Some(..)`.
    pub(crate) fn is_some(&self, e: &Expr) -> bool {
        matches!((&e.unascribed().node, self.ty(e)), (ExprNode::Variant(_, fields), Some(Ty::Option(_))) if !fields.is_empty())
    }

    /// Brings the names of a pattern into scope.
    pub(crate) fn bind(&mut self, pat: &'a Pat) {
        match pat {
            Pat::Wild | Pat::Nat(_) | Pat::Bool(_) => {}
            Pat::Bind(name) => self.vars.push(name),
            Pat::At(name, pat) => {
                self.vars.push(name);
                self.bind(pat);
            }
            Pat::Or(pats) => pats.iter().take(1).for_each(|p| self.bind(p)),
            Pat::Tuple(pats) => pats.iter().for_each(|p| self.bind(p)),
            Pat::Variant(_, fields) | Pat::Struct(_, fields) => {
                fields.iter().for_each(|(_, p)| self.bind(p))
            }
        }
    }

    /// Expressions of sort `wanted` that can be written here: variables, fields of the state,
    /// numbers and process ids of the context.
    pub(crate) fn candidates(&self, wanted: &Sort) -> Vec<ExprNode> {
        let fits =
            self.visible().filter(|(_, ty)| self.resolution.sort(ty).as_ref() == Some(wanted));
        let mut found: Vec<ExprNode> = fits.map(|(name, _)| variable(name).node).collect();
        if let Some(p) = self.process() {
            let fields = self.algorithm.fields.iter().filter(|f| f.sort == *wanted && !f.ghost);
            found
                .extend(fields.map(|f| ExprNode::Field(Box::new(variable(p)), f.name.to_string())));
        }
        if let (Some(parameters), Sort::Struct(_, fields)) =
            (self.context(ContextOp::Parameters), &self.algorithm.parameters)
        {
            let fields = fields.iter().filter(|(_, sort)| sort == wanted);
            found.extend(
                fields.map(|(name, _)| {
                    ExprNode::Field(Box::new(parameters.clone()), name.to_string())
                }),
            );
        }
        let queries: &[ContextOp] = match wanted {
            Sort::Nat => &[ContextOp::N, ContextOp::Round],
            Sort::Pid => &[ContextOp::Id],
            Sort::Phase => &[ContextOp::Phase],
            _ => &[],
        };
        found.extend(queries.iter().filter_map(|op| Some(self.context(*op)?.node)));
        found
    }
}

/// The variable with this name.
pub(super) fn variable(name: &str) -> Expr {
    Expr::new(ExprNode::Var(name.to_string()))
}
