//! Builds the extension of an algorithm. With late messages and restarts, `update` becomes
//!
//! ```text
//! let mut sent = p.$sent0;
//! for q in ctx.processes() { if let Some(m) = current(p, ctx, q) { sent.insert((q, m)); } }
//! <the written update>
//! p.$sent0 = sent;
//! if <a restart was chosen> { let mut left = p; restart(&mut left, ctx); <no ghosts> = left.*; }
//! ```
//!
//! Certificates of extended algorithms depend on these texts.

use super::declared::uncalled;
use super::extension::{self, DELAYED, RESTARTED};
use super::fields::mentions_field;
use super::steps::{Watchers, was};
use super::supported::history_sort;
use crate::components::function;
use crate::components::import::{Importer, Mode};
use crate::components::substitution::template;
use crate::sorts::{self, SortError, Ty};
use crate::typed::{self, Constructor, ContextOp, Effects, Node, Resolution, Typed};
use heardof_model::datum::interned;
use heardof_model::ir::reserved::RESTART;
use heardof_model::ir::text::parse_expr;
use heardof_model::ir::{
    Adversary, Algorithm, EVENTUALLY_ALWAYS, Expr, ExprNode, Field, Function, Sort, Speaks,
    SpecKind, SpecText,
};

/// A field that only generated code changes. It differs from the field of a node, so neither a round
/// nor a property may read it. They may read a `#[restarts]` field, which is therefore not filled:
/// it keeps what the written code assigns.
struct Filled {
    name: String,
    sort: Sort,
    /// The text of its first value.
    initial: &'static str,
}

struct Rewriter<'a> {
    typed: &'a Typed,
    declared: Adversary,
    filled: Vec<Filled>,
    watchers: Watchers,
}

pub(super) fn extended(
    typed: &Typed,
    declared: Adversary,
    watchers: Watchers,
) -> Result<Algorithm, SortError> {
    let filled = filled_fields(&typed.source, &declared, &watchers);
    let rewriter = Rewriter { typed, declared, filled, watchers };

    let mut algorithm = typed.source.clone();
    algorithm.components.clear();
    if rewriter.declared.is_late {
        add_current_messages(&mut algorithm, &typed.source)?;
    }

    let mut algorithm = rewriter.with_new_types(&algorithm)?;
    rewriter.init(&mut algorithm.init);
    for k in 0..algorithm.rounds.len() {
        rewriter.send(&mut algorithm, k);
        rewriter.update(&mut algorithm.rounds[k].update, k);
    }
    limit_only_restarts(&mut algorithm);
    add_calm_predicate(&mut algorithm, typed);

    sorts::infer_derived(&mut algorithm, &[&typed.source])?;
    if !rewriter.watchers.is_empty() {
        algorithm = rewriter.watchers.split(&algorithm)?;
        sorts::infer_derived(&mut algorithm, &[&typed.source])?;
    }
    Typed::new(&algorithm)?;
    Ok(algorithm)
}

fn filled_fields(algorithm: &Algorithm, declared: &Adversary, watchers: &Watchers) -> Vec<Filled> {
    let mut filled = vec![];
    let mut add = |name: String, sort, initial| filled.push(Filled { name, sort, initial });

    for (k, round) in algorithm.rounds.iter().enumerate().filter(|_| declared.is_late) {
        add(declared.history(algorithm, k), history_sort(&round.message), "(call Set::new)");
    }
    if declared.max_late.is_some() {
        add(DELAYED.into(), Sort::Word("u8"), "0");
    }
    if algorithm.restart_limits().next().is_some() {
        add(RESTARTED.into(), Sort::Bool, "false");
    }
    for Field { name, sort, .. } in algorithm.fields.iter().filter(|it| watchers.reads(it.name)) {
        add(was(name), Sort::Option(Box::new(sort.clone())), "(variant None ())");
    }
    filled
}

/// The helper `(p, ctx, receiver)` with the message that the written `send` of round `k` gives.
fn current(k: usize) -> String {
    format!("$adversary.current{k}::send")
}

fn add_current_messages(algorithm: &mut Algorithm, source: &Algorithm) -> Result<(), SortError> {
    let mut importer = Importer::new(source, None)?;
    for (k, round) in source.rounds.iter().enumerate() {
        importer.import(&round.send, &current(k), Mode::Receiver)?;
    }
    algorithm.functions.append(&mut importer.functions);
    Ok(())
}

/// The text of a part of the adversary's choices, or of `otherwise` if there are none.
fn chosen(ctx: &str, part: &str, otherwise: &str) -> String {
    format!(
        "(match (method request {ctx}) (arm (pv Some ((0 $choices))) (field $choices {part})) \
         (arm (pv None ()) {otherwise}))"
    )
}

impl Rewriter<'_> {
    fn hidden(&self) -> impl Iterator<Item = &Filled> {
        self.filled.iter().filter(|field| extension::is_hidden(&field.name))
    }

    /// The algorithm with the hidden fields in its state, and the choices in its requests.
    fn with_new_types(&self, algorithm: &Algorithm) -> Result<Algorithm, SortError> {
        let resolution = Resolution::of(algorithm)?;
        let mut result = algorithm.clone();
        for (function, original) in result.all_functions_mut().zip(algorithm.all_functions()) {
            if let (Ok(body), Ok(original)) = (&mut function.body, &original.body) {
                self.adapt(body, original, &resolution);
            }
        }

        for Filled { name, sort, .. } in self.hidden() {
            let name = interned(name);
            result.fields.push(Field { name, sort: sort.clone(), output: false, ghost: true });
            if let Sort::Struct(_, fields) = &mut result.state {
                fields.push((name, sort.clone()));
            }
        }

        let has_requests = self.typed.visibly_has(self.typed.all_functions(), Effects::REQUEST);
        result.request = extension::choices_sort(algorithm, &self.declared, has_requests);
        Ok(result)
    }

    /// Changes `e`, which is a clone of `original`. Only the original has types.
    fn adapt(&self, e: &mut Expr, original: &Expr, resolution: &Resolution<'_>) {
        for (child, original) in e.children_mut().into_iter().zip(original.children()) {
            self.adapt(child, original, resolution);
        }

        if resolution.builtin(original) == Some(ContextOp::Request.into()) {
            let text = "(method and_then #0 (lam ($choices) (field $choices request)))";
            *e = Expr { at: e.at, ..template(text, &[e]) };
        } else if let ExprNode::Struct(_, fields, None) = &mut e.node
            && resolution.ty(original) == Some(&Ty::of(&self.typed.source.state))
        {
            let initial =
                |field: &Filled| parse_expr(field.initial).expect("generated text parses");
            fields.extend(self.hidden().map(|field| (field.name.clone(), initial(field))));
        }
    }

    /// The filled fields start with their first values, whatever the written `init` gives them.
    fn init(&self, init: &mut Function) {
        let own = self.filled.iter().filter(|field| !extension::is_hidden(&field.name));
        let reset =
            |Filled { name, initial, .. }: &Filled| format!("(set (field $p {name}) {initial})");
        let resets: String = own.map(reset).collect();
        if !resets.is_empty() {
            wrap(init, &format!("(block (let $p #0) {resets} $p)"));
        }
    }

    fn send(&self, algorithm: &mut Algorithm, k: usize) {
        if !self.declared.is_late {
            return;
        }

        let history = self.declared.history(algorithm, k);
        let late = format!(
            "(method and_then (method request ctx) \
             (lam ($choices) (method get (field (field $choices late) {k}) $q)))"
        );
        let was_sent = format!("(method contains (field p {history}) (tuple $q $m))");
        let now = format!("(call {} p ctx $q)", current(k));
        let extended = function(&format!(
            "(fn send (p ctx) (call each (method processes ctx) (lam ($q) (block (let $now {now}) \
             (if (op && (letc (pv Some ((0 $m))) {late}) {was_sent}) (variant Some ((0 $m))) $now)))))"
        ));

        // The written function stays, because the types of its helpers may depend on it.
        let round = &mut algorithm.rounds[k];
        let original = std::mem::replace(&mut round.send, extended);
        let params = [Ty::of(&algorithm.state), Ty::Context];
        let outbox = Ty::Outbox(Box::new(Ty::of(&round.message)));
        let name = format!("$adversary.written{k}::send");
        algorithm.functions.push(uncalled(original, name, &params, &outbox));
    }

    fn update(&self, update: &mut Function, k: usize) {
        for (param, name) in update.params.iter_mut().zip(["$state", "$mailbox", "$ctx"]) {
            if param == "_" {
                *param = name.into();
            }
        }
        let (p, ctx) = (update.params[0].clone(), update.params[2].clone());

        // The checker caches results by the fields that a round touches, so it saves no more of
        // them than it must.
        let history = self.declared.is_late.then(|| self.declared.history(&self.typed.source, k));
        let may_change_all = self.may_change_filled(k);
        let saved = self.filled.iter().map(|field| field.name.as_str());
        let saved =
            Vec::from_iter(saved.filter(|f| may_change_all || history.as_deref() == Some(f)));

        let mut text = save(&p, &saved);
        if let Some(history) = &history {
            text += &format!(
                "(for (call $iter-set (method processes {ctx})) (lam ($q) \
                 (if (letc (pv Some ((0 $m))) (call {} {p} {ctx} $q)) \
                 (method insert $saved.{history} (tuple $q $m)) (unit))))",
                current(k)
            );
        }
        text += "(block #0 (unit))";
        text += &restore(&p, &saved);

        if self.declared.max_late.is_some() {
            let count = format!("(field {p} {DELAYED})");
            let more = chosen(&ctx, "delayed", "0");
            text += &format!("(set {count} (method saturating_add {count} {more}))");
        }
        if self.declared.may_restart {
            text += &self.restart(&p, &ctx);
        }
        wrap(update, &format!("(block {text} (unit))"));
    }

    /// Whether the written `update` of round `k` builds a new state, or names a filled field.
    fn may_change_filled(&self, k: usize) -> bool {
        let typed = self.typed;
        let is_filled = |name: &str| self.filled.iter().any(|field| field.name == name);
        let changes = |e: &typed::Expr| match e.node {
            Node::Construct(Constructor::Struct(name), ..) => {
                Ty::Named(name) == Ty::of(&typed.source.state)
            }
            _ => mentions_field(typed, e, &is_filled),
        };
        typed.reachable([&typed.rounds[k].update]).into_iter().any(|body| body.any(&changes))
    }

    /// The statements that restart `p` if that was chosen. `restart` gets a copy with empty
    /// histories, so that the round does not depend on those of the other rounds.
    fn restart(&self, p: &str, ctx: &str) -> String {
        let algorithm = &self.typed.source;
        let is_copied = |name: &&str| self.filled.iter().all(|field| field.name != *name);
        let copied = algorithm.fields.iter().map(|field| field.name).filter(is_copied);
        let mut fields: String =
            copied.map(|name| format!("({name} (field {p} {name}))")).collect();
        for Filled { name, initial, .. } in &self.filled {
            fields += &format!("({name} {initial})");
        }

        let mut restart =
            format!("(let $left (struct Self ({fields}))) (call {RESTART} $left {ctx})");
        let mut forget = String::new();
        for field in algorithm.fields.iter().filter(|field| self.watchers.reads(field.name)) {
            forget += &format!("(set (field {p} {}) (variant None ()))", was(field.name));
            restart += &remember(p, field);
        }
        for Field { name, .. } in algorithm.fields.iter().filter(|field| !field.ghost) {
            restart += &format!("(set (field {p} {name}) (field $left {name}))");
        }
        for counter in &self.declared.counters {
            restart += &format!("(set (field {p} {counter}) (op + (field {p} {counter}) 1))");
        }

        let is_chosen = chosen(ctx, "restart", "false");
        let mut text = format!("{forget}(if {is_chosen} (block {restart} (unit)) (unit))");
        if self.filled.iter().any(|field| field.name == RESTARTED) {
            text += &format!("(set (field {p} {RESTARTED}) {is_chosen})");
        }
        text
    }
}

/// The statement that keeps the value of a field before `$left` overwrites it. A restart without an
/// effect should leave the same state as none, but a comparison of collections would put a quantifier
/// into the formula of the round.
fn remember(p: &str, Field { name, sort, ghost, .. }: &Field) -> String {
    let keep = format!("(set (field {p} {}) (variant Some ((0 (field {p} {name})))))", was(name));
    match *ghost || sort.any(&|part| matches!(part, Sort::Set(_) | Sort::Map(..))) {
        true => keep,
        false => format!(
            "(if (op != (field {p} {name}) (field $left {name})) (block {keep} (unit)) (unit))"
        ),
    }
}

fn save(p: &str, fields: &[&str]) -> String {
    fields.iter().map(|field| format!("(let $saved.{field} (field {p} {field}))")).collect()
}

fn restore(p: &str, fields: &[&str]) -> String {
    fields.iter().map(|field| format!("(set (field {p} {field}) $saved.{field})")).collect()
}

/// Puts the body of `function` into `text`, in the place of `#0`.
fn wrap(function: &mut Function, text: &str) {
    if let Ok(body) = &mut function.body {
        *body = Expr { at: body.at, ..template(text, &[body]) };
    }
}

/// Makes each limit true unless a process has just restarted. So it excludes no run of a node.
fn limit_only_restarts(algorithm: &mut Algorithm) {
    for spec in algorithm.specs.iter_mut().filter(|spec| spec.kind == SpecKind::RestartLimit) {
        let params = &mut spec.function.params;
        if params[0] == "_" {
            params[0] = "$system".into();
        }

        let s = &params[0];
        // Reports show this variable.
        let i = if s == "i" { "j" } else { "i" };
        let none =
            format!("(method forall {s} (lam ({i}) (not (field (index {s} {i}) {RESTARTED}))))");
        wrap(&mut spec.function, &format!("(op || {none} #0)"));
    }
}

/// Adds the predicate that good phases have neither late messages nor restarts.
fn add_calm_predicate(algorithm: &mut Algorithm, typed: &Typed) {
    if !algorithm.specs.iter().any(|spec| matches!(spec.kind, SpecKind::Liveness { .. })) {
        return;
    }

    let stage = algorithm.has_consecutive_good_phases().then_some(EVENTUALLY_ALWAYS);
    algorithm.specs.push(SpecText {
        name: "no_late_message_or_restart".into(),
        kind: SpecKind::Liveness { rounds: vec![], stage },
        speaks: Speaks::Heard,
        problem: None,
        doc: "No message of a good phase is late, and no process restarts in it.".into(),
        function: extension::calm(),
    });

    // Good phases are calm anyway, so only a predicate of the phases between them adds anything.
    let demanding =
        typed.specs.iter().filter(|it| it.kind.is_eventually_always() && it.demands_calm());
    for spec in demanding.filter(|_| stage.is_none()) {
        algorithm.specs.push(SpecText {
            name: format!("{}.is_calm", spec.name),
            kind: spec.kind.clone(),
            speaks: Speaks::Heard,
            problem: None,
            doc: "From some phase on, no message is late, and no process restarts.".into(),
            function: extension::calm(),
        });
    }
}
