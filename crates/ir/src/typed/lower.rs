//! Builds the typed tree from the IR and the result of inference.

use super::expand::{self, Builder, Expanded};
use super::tree::{Arm, Callee, Constructor, Expr, Lambda, Loop, Member, Node, Pattern, Variable};
use super::{
    Derived, Function, Owner, Resolution, Round, Spec, StdFunction, StdHeardOf, StdOption,
    StdResult, StdSystem, Ty, Type, Typed,
};
use crate::sorts::ordering::REVERSE;
use crate::sorts::resolution::{self, Binder};
use crate::sorts::standard::result_variant;
use crate::sorts::{SortError, callable};
use heardof_model::Sort;
use heardof_model::ir::reserved;
use heardof_model::ir::{self, ExprNode, Pat, Pos};
use std::collections::{BTreeMap, BTreeSet};

type Lowered<T> = Result<T, SortError>;

/// How deep expressions may nest, counted through calls. Every tool recurses over the tree.
const MAX_DEPTH: usize = 400;

/// How many computed systems or heard-of sets may be operands of an expression and those around it.
/// Each doubles the evaluator's code.
const MAX_COMPUTED_SUBJECTS: usize = 10;

enum Helper {
    Waiting,
    InProgress,
    /// With the depth of its body.
    Done(Function, usize),
}

struct Lowering<'a> {
    source: &'a ir::Algorithm,
    resolution: &'a Resolution<'a>,
    callable: Vec<&'a ir::Function>,
    by_name: BTreeMap<&'a str, usize>,
    helpers: Vec<Helper>,
    variables: BTreeMap<Binder, Variable>,
    /// The variables that are assigned as a whole.
    assigned: BTreeSet<Binder>,
    /// Those, and the variables of which a part changes.
    changed: BTreeSet<Binder>,
    builder: Builder,
    function: &'a str,
    at: Pos,
    depth: usize,
    deepest: usize,
}

pub(super) fn algorithm<'a>(
    source: &'a ir::Algorithm,
    resolution: &'a Resolution<'a>,
) -> Lowered<Typed> {
    let (mut assigned, mut changed) = (BTreeSet::new(), BTreeSet::new());
    let mut numbers = resolution.literals.clone();
    for body in source.all_functions().filter_map(|f| f.body.as_ref().ok()) {
        body.walk(&mut |e| {
            for place in resolution.changed(e) {
                place.walk(&mut |part| {
                    changed.extend(resolution.uses.get(&std::ptr::from_ref(part)).copied())
                });
            }
            if let ExprNode::Set(place, _) = &e.node {
                assigned.extend(resolution.uses.get(&std::ptr::from_ref(&**place)).copied());
            }
            let is_arithmetic = crate::sorts::calculates(resolution, e)
                || resolution.builtin(e).is_some_and(|op| op.owner() == Owner::Integer);
            numbers.extend(resolution.ty(e).filter(|_| is_arithmetic).cloned());
        });
    }
    let callable: Vec<_> = callable(source).chain(resolution.fragment).collect();
    let mut this = Lowering {
        source,
        resolution,
        by_name: callable.iter().enumerate().map(|(k, f)| (f.name.as_str(), k)).collect(),
        helpers: callable.iter().map(|_| Helper::Waiting).collect(),
        callable,
        variables: BTreeMap::new(),
        assigned,
        changed,
        builder: Builder::default(),
        function: "",
        at: Pos::default(),
        depth: 0,
        deepest: 0,
    };
    let helpers =
        (0..this.helpers.len()).map(|k| this.helper(k).cloned()).collect::<Lowered<_>>()?;
    let mut rounds = vec![];
    for ir::Round { name, message, send, update, ready, .. } in &source.rounds {
        let (send, update, ready) =
            (this.function(send)?, this.function(update)?, this.optional(ready)?);
        rounds.push(Round { name: name.clone(), message: message.clone(), send, update, ready });
    }
    let mut specs = vec![];
    for ir::SpecText { name, kind, speaks, function, .. } in &source.specs {
        specs.push(Spec {
            name: name.clone(),
            kind: kind.clone(),
            speaks: *speaks,
            function: this.function(function)?,
        });
    }
    let (init, halted) = (this.function(&source.init)?, this.optional(&source.halted)?);
    let (coordinator, faults) =
        (this.optional(&source.coordinator)?, this.optional(&source.faults)?);
    let ordered = this
        .builder
        .ordered
        .iter()
        .filter_map(|ty| resolution.sort(ty))
        .chain(resolution.ordered.iter().cloned());
    numbers.extend(this.builder.numbers);
    // These are structs. Their expansions have noted the numbers inside.
    numbers.retain(|ty| *ty != Ty::DURATION && *ty != Ty::U128);
    Ok(Typed {
        source: source.clone(),
        init,
        halted,
        coordinator,
        faults,
        rounds,
        helpers,
        specs,
        ordered: ordered.collect::<BTreeSet<Sort>>().into_iter().collect(),
        numbers: numbers.iter().filter_map(|ty| resolution.sort(ty)).collect(),
        structs: resolution.structs.clone(),
        forwarding_terminates: Default::default(),
    })
}

impl<'a> Lowering<'a> {
    fn error(&self, message: impl Into<String>) -> SortError {
        SortError { function: self.function.into(), at: self.at, message: message.into() }
    }

    fn reach(&mut self, depth: usize) -> Lowered<()> {
        self.deepest = self.deepest.max(depth);
        if depth > MAX_DEPTH {
            Err(self.error(format!("expressions and calls nest more than {MAX_DEPTH} levels deep")))
        } else {
            Ok(())
        }
    }

    /// A helper is lowered before its callers, which need its effects.
    fn helper(&mut self, index: usize) -> Lowered<&Function> {
        if matches!(self.helpers[index], Helper::Waiting) {
            self.helpers[index] = Helper::InProgress;
            let outer = std::mem::replace(&mut self.deepest, self.depth);
            let function = self.function(self.callable[index])?;
            self.helpers[index] =
                Helper::Done(function, std::mem::replace(&mut self.deepest, outer) - self.depth);
        }
        if let Helper::Done(_, depth) = self.helpers[index] {
            self.reach(self.depth + depth)?;
        }
        match &self.helpers[index] {
            Helper::Done(function, _) => Ok(function),
            _ => Err(self.error(format!(
                "`{}` is recursive, which is outside the subset",
                self.callable[index].name
            ))),
        }
    }

    fn optional(&mut self, function: &'a Option<ir::Function>) -> Lowered<Option<Function>> {
        function.as_ref().map(|function| self.function(function)).transpose()
    }

    fn function(&mut self, function: &'a ir::Function) -> Lowered<Function> {
        let outer = std::mem::replace(&mut self.function, &function.name);
        let params: Vec<Variable> = function.params.iter().map(|name| self.bind(name)).collect();
        let body = match &function.body {
            Ok(body) => {
                // The result of `update` is its first parameter.
                let is_update =
                    self.source.rounds.iter().any(|round| std::ptr::eq(&round.update, function));
                Ok(self
                    .body(&params.iter().skip(usize::from(is_update)).collect::<Vec<_>>(), body)?)
            }
            Err(reason) => Err(reason.clone()),
        };
        if let Ok(body) = &body
            && computed_subjects(body, &params) > MAX_COMPUTED_SUBJECTS
        {
            let message = format!(
                "more than {MAX_COMPUTED_SUBJECTS} nested uses of a computed system; pass it to a \
                 `#[pure] fn`"
            );
            return Err(SortError { at: body.at, ..self.error(message) });
        }
        self.function = outer;
        Ok(Function { name: function.name.clone(), params, body })
    }

    fn bind(&mut self, name: &str) -> Variable {
        let mut binder = name.as_ptr();
        while let Some(first) = self.resolution.alternatives.get(&binder) {
            binder = *first;
        }
        let variable = self.builder.variable(name);
        self.variables.entry(binder).or_insert(variable).clone()
    }

    /// The body of a function or closure. Each of `params` that it changes is copied to a new
    /// variable first, so the tools can rely on parameters being constant.
    fn body(&mut self, params: &[&Variable], e: &'a ir::Expr) -> Lowered<Expr> {
        let is_changed_parameter = |binder: &&Binder| {
            self.variables.get(*binder).is_some_and(|variable| params.contains(&variable))
        };
        let binders: Vec<Binder> =
            self.changed.iter().filter(is_changed_parameter).copied().collect();
        let mut originals: Vec<(Variable, Binder)> =
            binders.into_iter().map(|binder| (self.variables[&binder].clone(), binder)).collect();
        originals.sort();
        let mut statements = vec![];
        for (original, binder) in &originals {
            let copy = self.builder.variable(&original.name);
            self.variables.insert(*binder, copy.clone());
            let value = Expr::new(
                Node::Var(original.clone()),
                self.resolution.binders[binder].clone(),
                self.at,
            );
            statements.push(Expr::new(
                Node::Let(Pattern::Bind(copy), Box::new(value)),
                Ty::Unit,
                self.at,
            ));
        }
        let body = self.expr(e)?;
        self.variables.extend(originals.into_iter().map(|(original, binder)| (binder, original)));
        if statements.is_empty() {
            return Ok(body);
        }
        let (ty, at) = (body.ty.clone(), body.at);
        statements.push(body);
        Ok(Expr::new(Node::Block(statements), ty, at))
    }

    fn expr(&mut self, e: &'a ir::Expr) -> Lowered<Expr> {
        let (e, outer) = (e.unascribed(), self.at);
        if e.at != Pos::default() {
            self.at = e.at;
        }
        self.depth += 1;
        self.reach(self.depth)?;
        let node = self.node(e)?;
        let ty = match &node {
            Node::Lambda(closure) => closure.body.ty.clone(),
            _ => self
                .resolution
                .ty(e)
                .ok_or_else(|| self.error("this expression has no type"))?
                .clone(),
        };
        let is_synthesized = matches!((&e.node, &node), (ExprNode::Field(..), Node::Match(..)));
        let expanded = self
            .expanded(e, Expr::new(node, ty, if is_synthesized { Pos::default() } else { e.at }))?;
        (self.at, self.depth) = (outer, self.depth - 1);
        Ok(expanded)
    }

    /// `plain` is `e` with its parts lowered. The result has only primitives, and assigns only to
    /// variables and their fields.
    fn expanded(&mut self, e: &'a ir::Expr, plain: Expr) -> Lowered<Expr> {
        let expanded: Expanded = match (self.resolution.derived(e), plain.node) {
            // No process hears a halted one, so claims about the correct ones would leave it out.
            (
                Some(
                    op @ (Derived::System(StdSystem::Correct)
                    | Derived::HeardOf(StdHeardOf::Crashes)),
                ),
                _,
            ) if self.source.halted.is_some() => Err(format!(
                "`{}` cannot tell a halted process from a crashed one; delete `halted`, and \
                     let a process that has finished send `silent()`",
                op.name()
            )),
            (Some(op), Node::Tuple(mut operands)) => {
                if matches!(
                    op,
                    Derived::Function(StdFunction::Default)
                        | Derived::Option(StdOption::UnwrapOrDefault)
                        | Derived::Result(StdResult::UnwrapOrDefault)
                ) {
                    operands.push(self.default(&plain.ty)?);
                }
                self.builder.at(self.at).derived(op, operands, &plain.ty)
            }
            (_, Node::Tuple(parts)) if matches!(e.node, ExprNode::Changing(..)) => {
                Ok(self.builder.at(self.at).with_new_values(parts))
            }
            (_, Node::Call(callee, args)) => {
                let changed = self.callable[callee.index].changed_parameters();
                self.builder.at(e.at).helper_call(callee, args, &changed, plain.ty)
            }
            (_, node) => self.builder.at(self.at).primitive(Expr::new(node, plain.ty, plain.at)),
        };
        expanded.map_err(|message| self.error(message))
    }

    /// `Default::default()`
    fn default(&mut self, ty: &Ty) -> Lowered<Expr> {
        let node = match ty {
            Ty::Tuple(items) => {
                Node::Tuple(items.iter().map(|item| self.default(item)).collect::<Lowered<_>>()?)
            }
            Ty::Named(name)
                if let Some(index) =
                    self.by_name.get(format!("{name}::default").as_str()).copied() =>
            {
                Node::Call(Callee { index, effects: self.helper(index)?.effects() }, vec![])
            }
            _ => {
                let empty = self.builder.at(self.at).empty(ty);
                return empty.ok_or_else(|| {
                    self.error(format!(
                        "the tools know no default value of `{ty}`; write the value"
                    ))
                });
            }
        };
        Ok(Expr::new(node, ty.clone(), self.at))
    }

    fn repetition(
        &mut self,
        written: &'a ir::Expr,
        body: &'a ir::Expr,
        until: Option<&'a ir::Expr>,
    ) -> Lowered<Node> {
        let ExprNode::Lambda(body) = &body.node else {
            unreachable!("inference has found the closure of the loop")
        };
        let source = self.expr(written)?;
        let source =
            self.builder.at(self.at).iterate(source).map_err(|message| self.error(message))?;
        let Lambda { mut params, body } = self.closure(body)?;
        // For other chains the translation checks this. It does not know that this one is lazy.
        if written.any(&|e| self.iterates_over_set(e)) && expand::changes_capture(&body, &source) {
            return Err(self.error(
                "the loop changes a value that a closure of its iterator reads; `collect` first",
            ));
        }
        let until = until.map(|until| self.expr(until)).transpose()?;
        Ok(Node::For(Box::new(Loop { pattern: params.remove(0).0, source, body: *body, until })))
    }

    fn boxed(&mut self, e: &'a ir::Expr) -> Lowered<Box<Expr>> {
        self.expr(e).map(Box::new)
    }

    fn all(&mut self, es: impl IntoIterator<Item = &'a ir::Expr>) -> Lowered<Vec<Expr>> {
        es.into_iter().map(|e| self.expr(e)).collect()
    }

    fn node(&mut self, e: &'a ir::Expr) -> Lowered<Node> {
        Ok(match &e.node {
            ExprNode::Nat(k) => Node::Nat(*k),
            ExprNode::Bool(b) => Node::Bool(*b),
            ExprNode::Unit => Node::Unit,
            ExprNode::Var(name) => {
                let variable = self
                    .resolution
                    .uses
                    .get(&std::ptr::from_ref(e))
                    .and_then(|binder| self.variables.get(binder));
                Node::Var(
                    variable.ok_or_else(|| self.error(format!("`{name}` is not bound")))?.clone(),
                )
            }
            ExprNode::Field(of, name) => self.field(of, name)?,
            ExprNode::Index(system, process) => {
                Node::Index(self.boxed(system)?, self.boxed(process)?)
            }
            ExprNode::For { source, body, until } => {
                self.repetition(source, body, until.as_deref())?
            }
            ExprNode::Changing(..) => Node::Tuple(self.all(e.children())?),
            ExprNode::Ascribe(_, inner) => self.node(inner)?,
            ExprNode::Call(name, _) | ExprNode::Method(name, ..) => self.call(e, name)?,
            ExprNode::Op(op, a, b) => Node::Op(*op, self.boxed(a)?, self.boxed(b)?),
            ExprNode::Not(inner) => Node::Not(self.boxed(inner)?),
            ExprNode::Lambda(closure) => Node::Lambda(self.closure(closure)?),
            ExprNode::Struct(name, fields, None)
                if name == REVERSE && !self.resolution.structs.contains_key(name) =>
            {
                self.construct((expand::REVERSED, vec!["0"]), fields, None)?
            }
            ExprNode::Struct(name, fields, base) => {
                self.construct(self.structure(name)?, fields, base.as_deref())?
            }
            ExprNode::Variant(name, fields) => self.construct(self.variant(name)?, fields, None)?,
            ExprNode::Tuple(items) => Node::Tuple(self.all(items)?),
            ExprNode::If(c, a, b) => Node::If(self.boxed(c)?, self.boxed(a)?, self.boxed(b)?),
            ExprNode::LetCond(pat, of) => Node::LetCond(self.pattern(pat)?, self.boxed(of)?),
            ExprNode::Match(of, arms) => Node::Match(
                self.boxed(of)?,
                arms.iter().map(|arm| self.arm(arm)).collect::<Lowered<_>>()?,
            ),
            ExprNode::Block(statements) => self.block(statements)?,
            ExprNode::Let(pat, value) => Node::Let(self.pattern(pat)?, self.boxed(value)?),
            ExprNode::Set(place, value) => Node::Set(self.boxed(place)?, self.boxed(value)?),
        })
    }

    fn field(&mut self, of: &'a ir::Expr, name: &str) -> Lowered<Node> {
        let (of, mut name) = (self.boxed(of)?, name);
        if let Some((variant, field)) = reserved::variant_field(name) {
            if let Some(Sort::Enum(owner, variants)) = self.resolution.sort(&of.ty)
                && let Some(index) = variants.iter().position(|(name, _)| *name == variant)
            {
                let (name, fields) = &variants[index];
                let wanted =
                    self.member(&fields.iter().map(|(name, _)| *name).collect::<Vec<_>>(), field)?;
                return Ok(self.builder.at(self.at).variant_field(
                    *of,
                    Constructor::Variant { of: owner, index, name },
                    fields,
                    wanted.index,
                ));
            }
            name = field;
        }
        let member = match (&of.ty, name.parse()) {
            (Ty::Tuple(_), Ok(index)) => Member { index, name: name.into() },
            (ty, _) => match self
                .structure(&ty.to_string())
                .and_then(|(_, names)| self.member(&names, name))
            {
                // The printer reads only the name.
                Err(_) if self.resolution.fragment.is_some() => {
                    Member { index: 0, name: name.into() }
                }
                member => member?,
            },
        };
        Ok(Node::Field(of, member))
    }

    /// Whether `e` calls a method of iterators on a `Set`.
    fn iterates_over_set(&self, e: &ir::Expr) -> bool {
        let ExprNode::Method(_, receiver, _) = &e.node else { return false };
        let primitive = self.resolution.builtin(e).map(|op| op.signature());
        let row = primitive.or(self.resolution.derived(e).map(Derived::signature));
        row.is_some_and(|row| matches!(row.receiver, Some(Type::Iter(_))))
            && matches!(self.resolution.ty(receiver), Some(Ty::Set(_)))
    }

    fn call(&mut self, e: &'a ir::Expr, name: &str) -> Lowered<Node> {
        let mut args = self.all(e.children())?;
        if self.iterates_over_set(e) {
            let items = self.builder.at(self.at).set_as_iterator(
                args.remove(0),
                name,
                self.resolution.ty(e),
            );
            args.insert(0, items.map_err(|message| self.error(message))?);
        }
        match self.resolution.callees.get(&std::ptr::from_ref(e)) {
            Some(resolution::Callee::Builtin(op)) => Ok(Node::Builtin(*op, args)),
            // `expanded` takes the operands from here.
            Some(resolution::Callee::Derived(_)) => Ok(Node::Tuple(args)),
            Some(resolution::Callee::Helper(name)) => {
                let index = self.by_name[name];
                Ok(Node::Call(Callee { index, effects: self.helper(index)?.effects() }, args))
            }
            None => Err(self.error(format!("the call of `{name}` is not resolved"))),
        }
    }

    fn closure(&mut self, closure: &'a ir::Lambda) -> Lowered<Lambda> {
        let typed = closure.params.iter().zip(self.resolution.parameters(closure));
        let params: Vec<(Pattern, Ty)> = typed
            .map(|((pat, _), ty)| Ok((self.pattern(pat)?, ty.clone())))
            .collect::<Lowered<_>>()?;
        let body = self.body(
            &params.iter().flat_map(|(pattern, _)| pattern.variables()).collect::<Vec<_>>(),
            &closure.body,
        )?;
        Ok(Lambda { params, body: Box::new(body) })
    }

    fn arm(&mut self, arm: &'a ir::Arm) -> Lowered<Arm> {
        let pat = self.pattern(&arm.pat)?;
        Ok(Arm {
            pat,
            guard: arm.guard.as_ref().map(|guard| self.expr(guard)).transpose()?,
            body: self.expr(&arm.body)?,
        })
    }

    fn block(&mut self, statements: &'a [ir::Expr]) -> Lowered<Node> {
        let mut kept = vec![];
        for (k, statement) in statements.iter().enumerate() {
            match self.alias(statement).filter(|_| k + 1 < statements.len()) {
                Some((binder, variable)) => drop(self.variables.insert(binder, variable)),
                None => kept.push(self.expr(statement)?),
            }
        }
        Ok(Node::Block(kept))
    }

    /// `let t = s;` where `s` is not a value but something that the function queries: the binder of
    /// `t`, and `s`.
    fn alias(&self, statement: &ir::Expr) -> Option<(Binder, Variable)> {
        let ExprNode::Let(Pat::Bind(name), value) = &statement.node else { return None };
        let value = value.unascribed();
        let original = self.resolution.uses.get(&std::ptr::from_ref(value))?;
        let is_queried = matches!(
            self.resolution.ty(value)?,
            Ty::Context | Ty::System | Ty::HeardOf | Ty::Mailbox(_)
        );
        let is_constant =
            !self.assigned.contains(original) && !self.assigned.contains(&name.as_ptr());
        Some((
            name.as_ptr(),
            self.variables.get(original).filter(|_| is_queried && is_constant)?.clone(),
        ))
    }

    fn construct(
        &mut self,
        (constructor, names): Shape,
        fields: &'a [(String, ir::Expr)],
        base: Option<&'a ir::Expr>,
    ) -> Lowered<Node> {
        let fields: Vec<_> = fields
            .iter()
            .map(|(name, e)| Ok((self.member(&names, name)?, self.expr(e)?)))
            .collect::<Lowered<_>>()?;
        if base.is_none() && fields.len() != names.len() {
            return Err(self.error(format!(
                "{} fields expected, found {}",
                names.len(),
                fields.len()
            )));
        }
        Ok(Node::Construct(constructor, fields, base.map(|base| self.boxed(base)).transpose()?))
    }

    fn pattern(&mut self, pat: &Pat) -> Lowered<Pattern> {
        Ok(match pat {
            Pat::Wild => Pattern::Wild,
            Pat::Bind(name) => Pattern::Bind(self.bind(name)),
            Pat::At(name, inner) => Pattern::At(self.bind(name), Box::new(self.pattern(inner)?)),
            Pat::Nat(k) => Pattern::Nat(*k),
            Pat::Bool(b) => Pattern::Bool(*b),
            Pat::Tuple(parts) => {
                Pattern::Tuple(parts.iter().map(|part| self.pattern(part)).collect::<Lowered<_>>()?)
            }
            Pat::Or(parts) => {
                Pattern::Or(parts.iter().map(|part| self.pattern(part)).collect::<Lowered<_>>()?)
            }
            Pat::Variant(name, fields) => self.destructure(self.variant(name)?, fields)?,
            Pat::Struct(name, fields) => self.destructure(self.structure(name)?, fields)?,
        })
    }

    fn destructure(
        &mut self,
        (constructor, names): Shape,
        fields: &[(String, Pat)],
    ) -> Lowered<Pattern> {
        let fields =
            fields.iter().map(|(name, part)| Ok((self.member(&names, name)?, self.pattern(part)?)));
        Ok(Pattern::Construct(constructor, fields.collect::<Lowered<_>>()?))
    }

    fn member(&self, names: &[&str], name: &str) -> Lowered<Member> {
        let index = names
            .iter()
            .position(|known| *known == name)
            .ok_or_else(|| self.error(format!("there is no field `{name}`")))?;
        Ok(Member { index, name: name.into() })
    }

    fn structure(&self, name: &str) -> Lowered<Shape> {
        match if name == "Self" {
            Some(&self.source.state)
        } else {
            self.resolution.structs.get(name)
        } {
            Some(Sort::Struct(name, fields)) => {
                Ok((Constructor::Struct(name), fields.iter().map(|(name, _)| *name).collect()))
            }
            _ => Err(self.error(format!("`{name}` is not a struct"))),
        }
    }

    fn variant(&self, path: &str) -> Lowered<Shape> {
        if let Some(index) = result_variant(path, &self.resolution.structs) {
            return Ok((expand::result_constructor(index), vec!["0"]));
        }
        if let Some((of, variant)) = path.split_once("::")
            && let Some(Sort::Enum(of, variants)) = self.resolution.structs.get(of)
            && let Some(index) = variants.iter().position(|(name, _)| *name == variant)
        {
            let (name, fields) = &variants[index];
            return Ok((
                Constructor::Variant { of, index, name },
                fields.iter().map(|(name, _)| *name).collect(),
            ));
        }
        Ok(match path {
            "None" => (Constructor::None, vec![]),
            "Some" => (Constructor::Some, vec!["0"]),
            "Progress::GoAhead" => (Constructor::GoAhead, vec![]),
            "Progress::Deadline" => (Constructor::Deadline, vec![]),
            "Progress::Block" => (Constructor::Block, vec![]),
            "Progress::Sync" => (Constructor::Sync, vec!["0"]),
            "Faults::Benign" => (Constructor::Benign, vec![]),
            "Faults::Value" => (Constructor::ValueFaults, vec!["at_most"]),
            "Faults::Byzantine" => (Constructor::Byzantine, vec!["at_most"]),
            _ => return Err(self.error(format!("`{path}` is not a variant"))),
        })
    }
}

/// The most systems and heard-of sets, other than `params`, that are operands along one path down
/// from `e`.
fn computed_subjects(e: &Expr, params: &[Variable]) -> usize {
    let is_computed = |operand: &Expr| {
        matches!(operand.ty, Ty::System | Ty::HeardOf)
            && !operand.variable().is_some_and(|v| params.contains(v))
    };
    let children = e.children();
    let has_operands = matches!(e.node, Node::Index(..) | Node::Call(..) | Node::Builtin(..));
    let own = children.iter().filter(|child| has_operands && is_computed(child)).count();
    own + children.into_iter().map(|child| computed_subjects(child, params)).max().unwrap_or(0)
}

/// A constructor and the names of its fields.
type Shape = (Constructor, Vec<&'static str>);
