//! Copies functions of one algorithm into another, with the helpers that they call.
//!
//! Example: in a property of the component `Agree`, `s[i].decision()` becomes
//! `Agree.spec::decision(Agree.now(s, i))`. Each copy has its whole signature written out, so its
//! types do not depend on which callers are copied.

use super::substitution::{applied, rename, template};
use super::{error_at, texts};
use crate::sorts::{SortError, Ty, callable, written};
use crate::typed::{
    Builtin, ContextOp, Derived, FunctionOp, HeardOfOp, Resolution, StdFunction, StdOption,
    SystemOp,
};
use heardof_model::ir::ascription::{Ascription, Subject};
use heardof_model::ir::{Algorithm, Component, Expr, ExprNode, Function, Pat};

/// The variable for the key of a copy.
const KEY: &str = "$key";
/// The variable for the request of a component that has its own.
const OWN_REQUEST: &str = "$own_request";

/// Where the copy of a component's function is evaluated.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    /// In a round of the outer algorithm. In copies, a `Progress` is whether it is `GoAhead`.
    Round,
    /// The same, but an `Outbox` is the optional message for `$receiver`.
    Receiver,
    /// In the outer specification.
    Spec,
    /// `init` in the outer specification: the system and `$id` stand for the context.
    Initial,
}

/// A component and the algorithm around it.
#[derive(Clone, Copy)]
pub(crate) struct Embedding<'a> {
    pub(super) outer: &'a Algorithm,
    pub(super) component: &'a Component,
    /// The number of rounds in the flattened phase.
    pub(super) phase_length: usize,
}

/// What `ctx.request()` gives in the copies of a round that is executed twice.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Request {
    Given,
    Withheld,
}

pub(crate) struct Importer<'a> {
    source: &'a Algorithm,
    resolution: Resolution<'a>,
    /// `None` for direct calls, which keep their meaning.
    embedding: Option<Embedding<'a>>,
    /// `None` unless the copies serve to find the effect of a request.
    request: Option<Request>,
    pub(crate) functions: Vec<Function>,
}

impl<'a> Importer<'a> {
    pub(crate) fn new(
        source: &'a Algorithm,
        embedding: Option<Embedding<'a>>,
    ) -> Result<Self, SortError> {
        let resolution = Resolution::of(source)?;
        Ok(Importer { source, resolution, embedding, request: None, functions: vec![] })
    }

    /// An importer whose copies have names of their own, and may not see the request.
    pub(crate) fn with_request(source: &'a Algorithm, request: Request) -> Result<Self, SortError> {
        Ok(Importer { request: Some(request), ..Importer::new(source, None)? })
    }

    /// Copies a function of the source under a new name, unless that name is there already.
    pub(crate) fn import(
        &mut self,
        function: &Function,
        name: &str,
        mode: Mode,
    ) -> Result<(), SortError> {
        if self.functions.iter().any(|known| known.name == name) {
            return Ok(());
        }

        let mut copy = Function { name: name.into(), ..function.clone() };
        if let (Ok(original), Ok(body)) = (&function.body, &mut copy.body) {
            if self.reads_key(mode) {
                rename(&mut copy.params, body, KEY);
            }
            if self.passes_request(mode) {
                rename(&mut copy.params, body, OWN_REQUEST);
            }
            self.rewrite(original, body, mode)?;
            if self.source.rounds.iter().any(|round| std::ptr::eq(&round.update, function)) {
                let state = state_parameter(&mut copy.params);
                *body = match self.embedding {
                    Some(_) => template("(block #0 #1)", &[body, &state]),
                    None => template("(changing #1 (block #0 (unit)))", &[body, &state]),
                };
            } else {
                self.ascribe(body, Subject::Value, self.resolution.ty(original), mode);
            }

            for (position, param) in function.params.iter().enumerate() {
                self.ascribe(
                    body,
                    Subject::Parameter(position),
                    self.resolution.bound(param),
                    mode,
                );
            }
        }

        copy.params.extend(self.extra_parameters(mode));
        self.functions.push(copy);
        Ok(())
    }

    fn has_copies(&self) -> bool {
        self.embedding.is_some_and(|embedding| embedding.component.key.is_some())
    }

    /// Whether the copies of functions depend on the key. If the component has copies itself, its
    /// own key would hide it. Its `$receiver` is the same process as the outer one.
    fn reads_key(&self, mode: Mode) -> bool {
        let has_parameters =
            |e: Embedding<'_>| e.outer.function(&e.component.member("parameters")).is_some();
        self.has_copies()
            && (matches!(mode, Mode::Spec | Mode::Initial)
                || self.embedding.is_some_and(has_parameters))
    }

    /// Whether the copies of functions get the component's request as an argument.
    fn passes_request(&self, mode: Mode) -> bool {
        mode == Mode::Round && self.embedding.is_some_and(|e| e.component.has_own_requests(e.outer))
    }

    fn extra_parameters(&self, mode: Mode) -> Vec<String> {
        let own = match mode {
            _ if self.passes_request(mode) => Some(OWN_REQUEST),
            Mode::Round | Mode::Spec => None,
            Mode::Receiver => Some("$receiver"),
            Mode::Initial => Some("$id"),
        };
        own.into_iter().chain(self.has_copies().then_some(KEY)).map(String::from).collect()
    }

    fn ascribe(&self, e: &mut Expr, subject: Subject, ty: Option<&Ty>, mode: Mode) {
        if let Some(ty) = ty {
            e.node = Ascription::Type(subject, translated(&written(ty), mode)).around(e.clone());
        }
    }

    /// Changes `copy`, which is a clone of `original`. Only the original has types.
    fn rewrite(&mut self, original: &Expr, copy: &mut Expr, mode: Mode) -> Result<(), SortError> {
        for (from, to) in original.children().into_iter().zip(copy.children_mut()) {
            self.rewrite(from, to, mode)?;
        }
        self.rename_types(original, copy, mode);

        let operands = copy.children();
        let ty = self.resolution.ty(original).cloned().unwrap_or(Ty::Unit);
        let replacement = match self.resolution.derived(original) {
            Some(Derived::Function(StdFunction::Default)) => self.default(&ty, mode)?,
            Some(Derived::Option(StdOption::UnwrapOrDefault)) => template(
                "(match #0 (arm (pv Some ((0 $value))) $value) (arm (pv None ()) #1))",
                &[operands[0], &self.default(&ty, mode)?],
            ),
            _ if let Some(helper) = self.resolution.helper(original).map(String::from) => {
                self.call(&helper, &operands, mode)?
            }
            _ if self.request == Some(Request::Withheld)
                && self.resolution.builtin(original) == Some(ContextOp::Request.into()) =>
            {
                template("(method filter #0 (lam (_) false))", &[copy])
            }
            _ if mode == Mode::Receiver
                && let Some(Builtin::Function(op)) = self.resolution.builtin(original)
                && let Some(text) = for_receiver(op) =>
            {
                applied(&text, &operands)
            }
            _ if let Some(embedding) = self.embedding
                && let Some(text) = self.embedded(embedding, original, mode)? =>
            {
                applied(&text, &operands)
            }
            _ => return Ok(()),
        };

        // The text of the IR has no position for a leaf.
        let at = if replacement.children().is_empty() { replacement.at } else { copy.at };
        *copy = Expr { at, ..replacement };
        Ok(())
    }

    /// Replaces `Self` and type parameters, which mean something else in the outer algorithm.
    fn rename_types(&self, original: &Expr, copy: &mut Expr, mode: Mode) {
        let state = &self.source.type_name;
        match (&original.node, &mut copy.node) {
            (_, ExprNode::Ascribe(Ascription::Type(_, text), _)) => *text = translated(text, mode),
            (_, ExprNode::Struct(name, ..)) if name == "Self" => name.clone_from(state),
            (_, ExprNode::Let(pattern, _) | ExprNode::LetCond(pattern, _)) => {
                rename_self(pattern, state);
            }
            (_, ExprNode::Match(_, arms)) => {
                arms.iter_mut().for_each(|arm| rename_self(&mut arm.pat, state));
            }
            (ExprNode::Lambda(typed), ExprNode::Lambda(closure)) => {
                let types = self.resolution.parameters(typed);
                for ((pattern, text), ty) in closure.params.iter_mut().zip(types) {
                    rename_self(pattern, state);
                    text.iter_mut().for_each(|text| *text = written(ty));
                }
            }
            _ => {}
        }
    }

    fn call(&mut self, helper: &str, operands: &[&Expr], mode: Mode) -> Result<Expr, SortError> {
        let Some(function) = callable(self.source).find(|function| function.name == helper) else {
            return Err(error_at(&self.source.init, format!("the tools cannot read `{helper}`")));
        };
        let owner = self.embedding.map_or(&self.source.type_name, |e| &e.component.name);
        let group = match mode {
            Mode::Round if self.embedding.is_none() => "called",
            Mode::Round => "helper",
            Mode::Receiver => "receiver",
            Mode::Spec => "spec",
            Mode::Initial => "initial",
        };
        let variant = self.request.map_or(String::new(), |request| format!("{request:?}"));
        let name = format!("{owner}.{group}{variant}::{helper}");
        self.import(function, &name, mode)?;

        let extra = self.extra_parameters(mode).into_iter().map(ExprNode::Var).map(Expr::new);
        let arguments = operands.iter().copied().cloned().chain(extra);
        Ok(Expr::new(ExprNode::Call(name, arguments.collect())))
    }

    /// `Default::default()`, without a call of a function that the outer algorithm may share.
    fn default(&mut self, ty: &Ty, mode: Mode) -> Result<Expr, SortError> {
        match ty {
            _ if let Some(name) = ty.users_name() => {
                self.call(&format!("{name}::default"), &[], mode)
            }
            Ty::Tuple(parts) => {
                let parts = parts.iter().map(|part| self.default(part, mode));
                Ok(Expr::new(ExprNode::Tuple(parts.collect::<Result<_, _>>()?)))
            }
            _ => Ok(template("(call $default)", &[])),
        }
    }

    /// The template for an operation that has another form in the outer algorithm.
    fn embedded(
        &self,
        embedding: Embedding<'_>,
        e: &Expr,
        mode: Mode,
    ) -> Result<Option<String>, SortError> {
        let Embedding { outer, component, .. } = embedding;
        let state = |which| {
            format!("(call {}.{which} #0 #1 {})", component.name, texts::key_argument(component))
        };

        Ok(match (&e.node, self.resolution.builtin(e)) {
            (ExprNode::Index(of, _), _) if self.resolution.ty(of) == Some(&Ty::System) => {
                Some(state("now"))
            }
            (ExprNode::Variant(name, _), _)
                if self.has_copies() && self.resolution.ty(e) == Some(&Ty::Progress) =>
            {
                Some((name == "Progress::GoAhead").to_string())
            }
            (_, None) => None,
            (_, Some(op)) => match op {
                Builtin::System(SystemOp::Initially) => Some(state("first")),
                Builtin::Context(ContextOp::Parameters)
                | Builtin::System(SystemOp::Parameters)
                | Builtin::HeardOf(HeardOfOp::Parameters) => {
                    Some(texts::parameters(component, outer, "(method parameters #0)"))
                }
                Builtin::Context(ContextOp::Request) if self.passes_request(mode) => {
                    Some(OWN_REQUEST.into())
                }
                Builtin::Context(op) if mode == Mode::Initial => Some(embedding.at_start(op)?),
                Builtin::Context(ContextOp::Round)
                | Builtin::System(SystemOp::Round)
                | Builtin::HeardOf(HeardOfOp::Round) => embedding.round_number(mode),
                // A component's predicate is a goal, and the prover finds no witness for a set.
                Builtin::HeardOf(HeardOfOp::Uniform) => Some(
                    "(method forall_pairs #0 (lam ($p $q) \
                     (op == (method of #0 $p) (method of #0 $q))))"
                        .into(),
                ),
                _ => None,
            },
        })
    }
}

impl Embedding<'_> {
    /// The set of all processes of `system`, including Byzantine ones.
    pub(super) fn processes(self, system: &str) -> String {
        match self.outer.faults {
            None => format!("(method set {system} (lam (_) true))"),
            Some(_) => format!(
                "(method $to-set (method map (call $range 0 (method n {system})) \
                 (lam ($k) (call Pid::new $k))))"
            ),
        }
    }

    /// The number of the component's next round, if the phase has other rounds, too.
    fn round_number(self, mode: Mode) -> Option<String> {
        let rounds = &self.component.rounds;
        let others = self.phase_length - rounds.len();
        let phase = "(method number (method phase #0))";
        let skipped = format!("(op + (op * {others} {phase}) {})", rounds.start);
        let number = format!("(method saturating_sub (method round #0) {skipped})");

        // A specification is also evaluated before the earlier rounds of the phase.
        (others > 0).then(|| match mode {
            Mode::Spec => format!("(method max {number} (op * {} {phase}))", rounds.len()),
            _ => number,
        })
    }

    fn at_start(self, op: ContextOp) -> Result<String, SortError> {
        Ok(match op {
            ContextOp::Id => "$id".into(),
            ContextOp::N => "(method n #0)".into(),
            ContextOp::Round => "(ascribe \"usize\" 0)".into(),
            ContextOp::Phase => "(call Phase::new 0)".into(),
            ContextOp::Processes => self.processes("#0"),
            _ => {
                let inner = &self.component.algorithm;
                let message = format!(
                    "the `init` of the component `{}` calls `{}`; pass that value as its input",
                    inner.type_name,
                    Builtin::from(op).name()
                );
                return Err(error_at(&inner.init, message));
            }
        })
    }
}

/// The message for `$receiver`, if `op` builds an outbox.
fn for_receiver(op: FunctionOp) -> Option<String> {
    let is_member = "(method contains #0 $receiver)";
    Some(match op {
        FunctionOp::Silent => "(variant None ())".into(),
        FunctionOp::Broadcast => "(variant Some ((0 #0)))".into(),
        FunctionOp::To => "(method then_some (op == #0 $receiver) #1)".into(),
        FunctionOp::ToAll => format!("(method then_some {is_member} #1)"),
        FunctionOp::Each => {
            format!("(method and_then (method then_some {is_member} $receiver) #1)")
        }
        _ => return None,
    })
}

/// The first parameter of an `update`, which gets a name if it has none.
pub(crate) fn state_parameter(params: &mut [String]) -> Expr {
    if params[0] == "_" {
        params[0] = "$state".into();
    }
    Expr::new(ExprNode::Var(params[0].clone()))
}

/// The type that represents a written one in this mode.
fn translated(written: &str, mode: Mode) -> String {
    let bare = written.trim_start_matches(['&', ' ']);
    let (name, arguments) = bare.split_at(bare.find('<').unwrap_or(bare.len()));
    match (name, mode) {
        ("Outbox", Mode::Receiver) => format!("Option{arguments}"),
        ("Context", Mode::Initial) => "System".into(),
        _ => written.into(),
    }
}

fn rename_self(pattern: &mut Pat, state: &str) {
    match pattern {
        Pat::At(_, inner) => rename_self(inner, state),
        Pat::Tuple(parts) | Pat::Or(parts) => {
            parts.iter_mut().for_each(|part| rename_self(part, state));
        }
        Pat::Variant(name, fields) | Pat::Struct(name, fields) => {
            if name == "Self" {
                *name = state.into();
            }
            fields.iter_mut().for_each(|(_, part)| rename_self(part, state));
        }
        Pat::Wild | Pat::Bind(_) | Pat::Nat(_) | Pat::Bool(_) => {}
    }
}
