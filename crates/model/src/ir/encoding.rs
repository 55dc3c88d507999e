//! The bytes that fingerprints and digests hash. Recordings, node logs and frames contain those
//! hashes, so this format is frozen.
//!
//! It looks like Rust's `Debug` output, but every name and field is spelled out here: renaming a
//! type or adding a field changes nothing. What the first IR lacked is written in its terms: a loop
//! as `Call("$for", ..)`, a component as a type parameter `$component`, and so on.

use super::ascription::Subject;
use super::{
    Adversary, Algorithm, Arm, Boundary, Component, Expr, ExprNode, Field, Function, Lambda, Op,
    Pat, Pos, Round, Sort, Speaks, SpecKind, SpecText,
};

/// The encoding of `value`.
pub fn canonical(value: &dyn Encode) -> String {
    let mut out = String::new();
    value.encode(&mut out);
    out
}

/// A part of the IR that has a frozen encoding.
pub trait Encode {
    /// Appends the encoding to `out`.
    fn encode(&self, out: &mut String);
}

fn list<'a>(
    out: &mut String,
    open: &str,
    items: impl IntoIterator<Item = &'a dyn Encode>,
    close: &str,
) {
    out.push_str(open);
    for (k, item) in items.into_iter().enumerate() {
        out.push_str(if k == 0 { "" } else { ", " });
        item.encode(out);
    }
    out.push_str(close);
}

/// `Name` or `Name(a, b)`
fn variant(out: &mut String, name: &str, parts: &[&dyn Encode]) {
    out.push_str(name);
    if !parts.is_empty() {
        list(out, "(", parts.iter().copied(), ")");
    }
}

/// `Name { a: 1, b: 2 }`
fn record(out: &mut String, name: &str, fields: &[(&str, &dyn Encode)]) {
    out.push_str(name);
    for (k, (field, value)) in fields.iter().enumerate() {
        out.extend([if k == 0 { " { " } else { ", " }, field, ": "]);
        value.encode(out);
    }
    out.push_str(" }");
}

/// `Call("name", [a, b])`
fn call<'a>(out: &mut String, name: &str, operands: impl IntoIterator<Item = &'a Expr>) {
    variant(out, "Call", &[&name, &Vec::from_iter(operands)]);
}

/// What precedes a written type in the name of its call. The places of proof records count these
/// bytes.
pub fn ascription_prefix(subject: &Subject) -> String {
    match subject {
        Subject::Value => "in ".into(),
        variable => format!("{variable} in "),
    }
}

/// The function of a mark that the encoding has as a helper carries that mark in its name.
fn marked_function(spec: &SpecText) -> Function {
    let prefix = match spec.kind {
        SpecKind::Sometimes => "sometimes:",
        SpecKind::RestartLimit => "restart_limit:",
        _ => "",
    };
    Function { name: format!("{prefix}{}", spec.function.name), ..spec.function.clone() }
}

/// The type parameters, and what is written as further ones.
fn generics(algorithm: &Algorithm) -> Vec<(String, String, Sort)> {
    let local = |sort: &Sort| ("$local".into(), String::new(), sort.clone());
    let adversary = |own| ("$adversary".into(), adversary_lines(own, algorithm), Sort::Unit);
    let component = |component: &Component| {
        let digest = format!("{:x}", component.algorithm.digest());
        ("$component".into(), digest, component_sorts(component))
    };

    let mut all = algorithm.generics.clone();
    all.extend(algorithm.adversary.as_ref().map(adversary));
    all.extend(algorithm.own_types.iter().map(local));
    all.extend(algorithm.components.iter().map(component));
    all.extend(algorithm.imported_types.iter().map(local));
    all
}

fn adversary_lines(adversary: &Adversary, algorithm: &Algorithm) -> String {
    let Adversary { is_late, max_late, may_restart, histories, counters } = adversary;
    let mut lines = vec![];
    lines.extend(is_late.then(|| "late".to_string()));
    lines.extend(max_late.map(|count| format!("at-most {count}")));
    lines.extend(may_restart.then(|| "restart".to_string()));
    lines.extend(algorithm.restart_limits().next().map(|_| "limit".to_string()));

    let histories = histories.iter().map(|(round, field)| (field, format!("sent {round} {field}")));
    let counters = counters.iter().map(|field| (field, format!("restarts {field}")));
    let mut fields = Vec::from_iter(histories.chain(counters));
    fields.sort();
    lines.extend(fields.into_iter().map(|(_, line)| line));
    lines.join("\n")
}

fn component_sorts(Component { key, algorithm, .. }: &Component) -> Sort {
    let mut sorts = Vec::from_iter(key.clone());
    sorts.extend(generics(algorithm).into_iter().map(|(.., sort)| sort));
    sorts.push(algorithm.state.clone());
    sorts.extend(algorithm.fields.iter().map(|field| field.sort.clone()));
    sorts.extend([&algorithm.parameters, &algorithm.request, &algorithm.input].map(Sort::clone));
    sorts.extend(algorithm.rounds.iter().map(|round| round.message.clone()));
    Sort::Tuple(sorts)
}

macro_rules! encode {
    ($([$($generic:ident),*] $ty:ty: |$this:pat_param, $out:ident| $body:expr;)*) => {$(
        impl<$($generic: Encode),*> Encode for $ty {
            fn encode(&self, $out: &mut String) {
                let $this = self;
                $body;
            }
        }
    )*};
}

encode! {
    [] bool: |b, out| out.push_str(&b.to_string());
    [] u32: |k, out| out.push_str(&k.to_string());
    [] u64: |k, out| out.push_str(&k.to_string());
    [] usize: |k, out| out.push_str(&k.to_string());
    [] &str: |text, out| out.push_str(&format!("{text:?}"));
    [] String: |text, out| text.as_str().encode(out);
    [] &Expr: |e, out| (**e).encode(out);
    [T] Box<T>: |inner, out| (**inner).encode(out);
    [T] Vec<T>: |items, out| list(out, "[", items.iter().map(|item| item as &dyn Encode), "]");
    [A, B] (A, B): |(a, b), out| variant(out, "", &[a, b]);
    [A, B, C] (A, B, C): |(a, b, c), out| variant(out, "", &[a, b, c]);
    [A, B, C, D, E] (A, B, C, D, E): |(a, b, c, d, e), out| variant(out, "", &[a, b, c, d, e]);
    [T] Option<T>: |option, out| match option {
        Some(value) => variant(out, "Some", &[value]),
        None => variant(out, "None", &[]),
    };
    [T, E] Result<T, E>: |result, out| match result {
        Ok(value) => variant(out, "Ok", &[value]),
        Err(error) => variant(out, "Err", &[error]),
    };

    [] Pos: |at, out| record(out, "Pos", &[("line", &at.line), ("column", &at.column)]);
    [] Expr: |e, out| record(out, "Expr", &[("node", &e.node), ("at", &e.at)]);
    [] Lambda: |l, out| record(out, "Lambda", &[("params", &l.params), ("body", &l.body), ("sorts", &l.sorts)]);
    [] Arm: |arm, out| record(out, "Arm", &[("pat", &arm.pat), ("guard", &arm.guard), ("body", &arm.body)]);
    [] Function: |f, out| record(out, "Function", &[("name", &f.name), ("params", &f.params), ("body", &f.body)]);
    [] Field: |f, out| record(out, "Field", &[("name", &f.name), ("sort", &f.sort), ("output", &f.output), ("ghost", &f.ghost)]);
    [] Round: |r, out| record(out, "Round", &[
        ("name", &r.name), ("message", &r.message), ("send", &r.send), ("update", &r.update), ("ready", &r.ready), ("doc", &r.doc),
    ]);
    [] SpecText: |s, out| record(out, "SpecText", &[
        ("name", &s.name), ("kind", &s.kind), ("speaks", &s.speaks), ("problem", &s.problem), ("doc", &s.doc), ("function", &marked_function(s)),
    ]);
    [] Algorithm: |a, out| record(out, "Algorithm", &[
        ("name", &a.name), ("type_name", &a.type_name), ("doc", &a.doc), ("generics", &generics(a)), ("state", &a.state),
        ("fields", &a.fields), ("parameters", &a.parameters), ("request", &a.request), ("input", &a.input), ("init", &a.init),
        ("halted", &a.halted), ("coordinator", &a.coordinator), ("faults", &a.faults), ("rounds", &a.rounds),
        ("functions", &a.functions), ("specs", &a.specs), ("problems", &a.problems),
    ]);

    [] Sort: |sort, out| match sort {
        Sort::Unit => variant(out, "Unit", &[]),
        Sort::Bool => variant(out, "Bool", &[]),
        Sort::Nat => variant(out, "Nat", &[]),
        Sort::Word(name) => variant(out, "Word", &[name]),
        Sort::Text => variant(out, "Text", &[]),
        Sort::Pid => variant(out, "Pid", &[]),
        Sort::Phase => variant(out, "Phase", &[]),
        Sort::Tuple(items) => variant(out, "Tuple", &[items]),
        Sort::Option(inner) => variant(out, "Option", &[inner]),
        Sort::Set(element) => variant(out, "Set", &[element]),
        Sort::Map(key, value) => variant(out, "Map", &[key, value]),
        Sort::Struct(name, fields) => variant(out, "Struct", &[name, fields]),
        Sort::Enum(name, variants) => variant(out, "Enum", &[name, variants]),
    };
    [] ExprNode: |node, out| match node {
        ExprNode::Nat(k) => variant(out, "Nat", &[k]),
        ExprNode::Bool(b) => variant(out, "Bool", &[b]),
        ExprNode::Unit => variant(out, "Unit", &[]),
        ExprNode::Var(name) => variant(out, "Var", &[name]),
        ExprNode::Field(of, name) => variant(out, "Field", &[of, name]),
        ExprNode::Index(of, index) => variant(out, "Index", &[of, index]),
        ExprNode::Call(name, args) => variant(out, "Call", &[name, args]),
        ExprNode::Method(name, of, args) => variant(out, "Method", &[name, of, args]),
        ExprNode::Op(op, a, b) => variant(out, "Op", &[op, a, b]),
        ExprNode::Not(e) => variant(out, "Not", &[e]),
        ExprNode::Lambda(closure) => variant(out, "Lambda", &[closure]),
        ExprNode::Struct(name, fields, base) => variant(out, "Struct", &[name, fields, base]),
        ExprNode::Variant(name, fields) => variant(out, "Variant", &[name, fields]),
        ExprNode::Tuple(items) => variant(out, "Tuple", &[items]),
        ExprNode::If(c, a, b) => variant(out, "If", &[c, a, b]),
        ExprNode::LetCond(pat, e) => variant(out, "LetCond", &[pat, e]),
        ExprNode::Match(e, arms) => variant(out, "Match", &[e, arms]),
        ExprNode::Block(statements) => variant(out, "Block", &[statements]),
        ExprNode::Let(pat, e) => variant(out, "Let", &[pat, e]),
        ExprNode::Set(place, e) => variant(out, "Set", &[place, e]),
        ExprNode::For { source, body, until } => call(out, "$for", [&**source, body].into_iter().chain(until.as_deref())),
        ExprNode::Changing(changed, body) => call(out, "$mut", changed.iter().chain([&**body])),
        ExprNode::Ascribe(ascription, inner) => {
            let (subject, text) = ascription.text();
            call(out, &(ascription_prefix(&subject) + &text), [&**inner])
        }
    };
    [] Pat: |pat, out| match pat {
        Pat::Wild => variant(out, "Wild", &[]),
        Pat::Bind(name) => variant(out, "Bind", &[name]),
        Pat::At(name, inner) => variant(out, "At", &[name, inner]),
        Pat::Nat(k) => variant(out, "Nat", &[k]),
        Pat::Bool(b) => variant(out, "Bool", &[b]),
        Pat::Tuple(items) => variant(out, "Tuple", &[items]),
        Pat::Variant(name, fields) => variant(out, "Variant", &[name, fields]),
        Pat::Struct(name, fields) => variant(out, "Struct", &[name, fields]),
        Pat::Or(alternatives) => variant(out, "Or", &[alternatives]),
    };
    [] Op: |op, out| out.push_str(match op {
        Op::Add => "Add", Op::Sub => "Sub", Op::Mul => "Mul", Op::Div => "Div", Op::Rem => "Rem", Op::And => "And", Op::Or => "Or",
        Op::Eq => "Eq", Op::Ne => "Ne", Op::Lt => "Lt", Op::Le => "Le", Op::Gt => "Gt", Op::Ge => "Ge",
    });
    [] SpecKind: |kind, out| match kind {
        SpecKind::Initial => variant(out, "Initial", &[]),
        SpecKind::Resilience => variant(out, "Resilience", &[]),
        SpecKind::Safety => variant(out, "Safety", &[]),
        SpecKind::Property => variant(out, "Property", &[]),
        SpecKind::Lemma { rounds } => record(out, "Lemma", &[("rounds", rounds)]),
        SpecKind::Invariant(boundary) => variant(out, "Invariant", &[boundary]),
        SpecKind::Liveness { rounds, stage } => record(out, "Liveness", &[("rounds", rounds), ("stage", stage)]),
        SpecKind::Progress { stage, before } => record(out, "Progress", &[("stage", stage), ("before", before)]),
        SpecKind::Termination => variant(out, "Termination", &[]),
        SpecKind::TerminationOfEach => variant(out, "TerminationOfEach", &[]),
        SpecKind::Fair { rounds, is_for_each } => record(out, "Fair", &[("rounds", rounds), ("is_for_each", is_for_each)]),
        SpecKind::Rank { goal, is_for_each } => record(out, "Rank", &[("goal", goal), ("is_for_each", is_for_each)]),
        SpecKind::Sometimes | SpecKind::RestartLimit | SpecKind::Helper => variant(out, "Helper", &[]),
    };
    [] Speaks: |speaks, out| out.push_str(match speaks {
        Speaks::State => "State", Speaks::Step => "Step", Speaks::Heard => "Heard", Speaks::StateHeard => "StateHeard",
        Speaks::HeardTwice => "HeardTwice", Speaks::Size => "Size",
    });
    [] Boundary: |boundary, out| match boundary {
        Boundary::Phase => variant(out, "Phase", &[]),
        Boundary::Always => variant(out, "Always", &[]),
        Boundary::Before(rounds) => variant(out, "Before", &[rounds]),
    };
}
