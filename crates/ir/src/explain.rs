//! The printer in the papers' notation: what a reader of Charron-Bost & Schiper (2009) recognises.
//!
//! [`explain`] prints a whole algorithm from its text: state, initialization, `S_p^r` and `T_p^r`
//! of every round, communication predicates, properties, invariants and the ladder of progress.
//! [`explain_expr`] prints one formula, for reports.
//!
//! `formula`, `calls`, `sequences` and `chains` print expressions, `steps` functions of the
//! process, `sections` the specification, `layout` breaks lines.
//!
//! Worked example: the update of One-Third Rule is printed as
//!
//! ```text
//! T_p^r:
//!     if |mb_p| > 2n/3 and v is the smallest most often received value then
//!         if |{q : mb_p(q) = v}| > 2n/3 then
//!             decision_p := v
//!         x_p := v
//! ```

mod calls;
mod chains;
mod expansions;
mod formula;
mod layout;
mod sections;
mod sequences;
mod steps;
mod synthesized;

use crate::adversary;
use crate::sorts::SortError;
use crate::typed::{self, Constructor, Effects, Function, Node, Resolution, Ty, Typed};
use formula::{Level, Meaning, Notation, symbol};
use heardof_model::datum::Sort;
use heardof_model::ir::Component;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Round, Speaks, SpecKind, SpecText};
use layout::{cat, text};
use steps::Listing;

/// The widest line, in columns.
const WIDTH: usize = 110;
/// Columns of one step of indentation.
const INDENT: usize = 4;

/// The algorithm and its specification in the papers' notation, or the type error if it is
/// ill-typed.
pub fn explain(algorithm: &Algorithm) -> String {
    let typed = &match Typed::new(algorithm) {
        Ok(typed) => typed,
        Err(error) => {
            return format!(
                "Algorithm {} ({}) has a type error: {error}\n",
                algorithm.type_name, algorithm.name
            );
        }
    };
    let mut listing = Listing::default();
    header(&mut listing, typed);
    state(&mut listing, typed);
    initialization(&mut listing, typed);
    let embedded = &algorithm.components;
    for k in 0..typed.rounds.len() {
        match embedded.iter().find(|component| component.rounds.contains(&k)) {
            None => round(&mut listing, typed, k),
            Some(inner) if inner.rounds.start == k => component(&mut listing, algorithm, inner),
            Some(_) => {}
        }
    }
    restart(&mut listing, typed);
    sections::specification(&mut listing, typed);
    sections::definitions(&mut listing, typed);
    sections::legend(&mut listing);
    listing.out
}

/// Where an expression stands: it says what the variables in it mean.
#[derive(Clone, Copy, Debug)]
pub enum Place<'a> {
    /// In a function of the specification.
    Spec(&'a SpecText),
    /// In `update` of a round (or in another function with the same names).
    Round(&'a Round),
    /// Nowhere in particular: variables are printed by their names.
    Anywhere,
}

/// One expression of the text in the papers' notation, on one line. It may have free variables. If
/// one of its calls cannot be resolved, it is printed in the form of [`text`](heardof_model::ir::text).
pub fn explain_expr(algorithm: &Algorithm, place: Place<'_>, e: &Expr) -> String {
    fragment(algorithm, place, e).unwrap_or_else(|_| heardof_model::ir::text::print(e))
}

fn fragment(algorithm: &Algorithm, place: Place<'_>, e: &Expr) -> Result<String, SortError> {
    let (names, types) = match place {
        Place::Spec(spec) => (spec.function.params.as_slice(), parameter_types(algorithm, spec)?),
        Place::Round(round) => (
            round.update.params.as_slice(),
            vec![
                Ty::of(&algorithm.state),
                Ty::Mailbox(Box::new(Ty::of(&round.message))),
                Ty::Context,
            ],
        ),
        Place::Anywhere => ([].as_slice(), vec![]),
    };
    let (mut params, types): (Vec<String>, Vec<Ty>) = names.iter().cloned().zip(types).unzip();
    // Every other variable becomes a further parameter, which a binding inside the expression
    // shadows.
    e.walk(&mut |e| match &e.node {
        ExprNode::Var(name) if !params.contains(name) => params.push(name.clone()),
        _ => {}
    });
    let typed = &Typed::with_fragment(
        algorithm,
        &heardof_model::ir::Function { name: String::new(), params, body: Ok(e.clone()) },
        types,
    )?;
    let function = typed.helpers.last().expect("the fragment is the last helper");
    let notation = match place {
        Place::Spec(spec) => of_spec(typed, spec, function),
        Place::Round(round) => match typed.rounds.iter().find(|known| known.name == round.name) {
            Some(round) => of_update(typed, round, &round.update)
                .with(function.params.iter().cloned().zip([process(), Meaning::Mailbox])),
            None => Notation::inside(typed, function, [process(), Meaning::Mailbox]),
        },
        Place::Anywhere => Notation::inside(typed, function, []),
    };
    Ok(sections::function_body(&notation, function).flat())
}

/// The types of the parameters of a specification function.
fn parameter_types(algorithm: &Algorithm, spec: &SpecText) -> Result<Vec<Ty>, SortError> {
    let Some(helper) = algorithm.spec(&spec.name).filter(|known| known.kind == SpecKind::Helper)
    else {
        return Ok(super::sorts::spec_parameters(spec.speaks, &Ty::of(&algorithm.parameters)));
    };
    let resolution = Resolution::of(algorithm)?;
    // An unknown belongs to one run of inference.
    Ok(helper
        .function
        .params
        .iter()
        .map_while(|name| resolution.bound(name).filter(|ty| !ty.has_unknowns()).cloned())
        .collect())
}

/// Round `k` of the phase as a number of the papers: `4φ + 1`.
fn round_number(algorithm: &Algorithm, k: usize) -> String {
    match algorithm.rounds.len() {
        1 => format!("φ + {}", k + 1),
        len => format!("{len}φ + {}", k + 1),
    }
}

fn process() -> Meaning {
    Meaning::State("", "p".into())
}

/// The notation inside `update` or `ready` of a round.
fn of_update<'a>(typed: &'a Typed, round: &typed::Round, f: &Function) -> Notation<'a> {
    let mut notation = Notation::inside(typed, f, [process(), Meaning::Mailbox]);
    notation.components = components(round);
    if let Ok(body) = &f.body {
        let mut places = vec![];
        body.walk(&mut |e| {
            if let Node::Set(place, _) = &e.node {
                places.push(notation.at(place, Level::Any).flat());
            }
        });
        notation.assigned = places;
    }
    notation
}

/// The components of a message, called as the fields that are sent: ⟨x, ts⟩ for `(p.x, p.ts)`.
fn components(round: &typed::Round) -> Vec<String> {
    let mut found = vec![];
    if let Ok(body) = &round.send.body {
        body.walk(&mut |e| {
            if let (Node::Builtin(_, args), Ty::Outbox(_)) = (&e.node, &e.ty)
                && let Some(Node::Tuple(parts)) = args.last().map(|m| &m.node)
            {
                let names = parts.iter().enumerate().map(|(k, part)| match &part.node {
                    Node::Field(_, member) => member.name.clone(),
                    _ => k.to_string(),
                });
                found = names.collect();
            }
        });
    }
    found
}

/// The notation inside `f`, which has the parameters of `spec`.
fn of_spec<'a>(typed: &'a Typed, spec: &SpecText, f: &Function) -> Notation<'a> {
    match (&spec.kind, spec.speaks) {
        (SpecKind::Helper, _) => of_helper(typed, f),
        (_, Speaks::Size) => {
            Notation::inside(typed, f, [Meaning::Term("n".into()), Meaning::Parameters])
        }
        (_, Speaks::Step | Speaks::HeardTwice) => {
            Notation::inside(typed, f, [Meaning::Round(""), Meaning::Round("′")])
        }
        (_, Speaks::State | Speaks::Heard | Speaks::StateHeard) => Notation::inside(typed, f, []),
    }
}

/// The notation inside a helper. Of several systems, or several heard-of sets, each after the first
/// has one more prime.
fn of_helper<'a>(typed: &'a Typed, f: &Function) -> Notation<'a> {
    let mut notation = Notation::inside(typed, f, calls::is_of_state(typed, f).then(process));
    for ty in [Ty::System, Ty::HeardOf] {
        let has_type = |param: &&typed::Variable| {
            f.body
                .as_ref()
                .is_ok_and(|body| body.any(&|e| e.variable() == Some(param) && e.ty == ty))
        };
        notation.scope.extend(
            f.params.iter().filter(has_type).cloned().zip(["", "′", "″", "‴"].map(Meaning::Round)),
        );
    }
    notation
}

fn header(listing: &mut Listing, typed: &Typed) {
    let algorithm = &typed.source;
    listing.prose(0, &format!("Algorithm {} ({})", algorithm.type_name, algorithm.name));
    if !algorithm.doc.is_empty() {
        listing.prose(1, &algorithm.doc);
    }
    listing.blank();
    let per_phase = match algorithm.rounds.len() {
        1 => "one round a phase".to_string(),
        k => format!("{k} rounds a phase"),
    };
    listing.line(
        0,
        text(format!(
            "Processes: Π = {{0, .., n − 1}}; rounds r = 1, 2, ..; {per_phase}, phases φ = 0, 1, \
             .."
        )),
    );
    for (name, bounds, _) in algorithm.generics.iter() {
        let order = if bounds.contains("Ord") { ", totally ordered" } else { "" };
        listing.line(0, text(format!("Values: {name}{order}")));
    }
    if let Sort::Struct(_, fields) = &algorithm.parameters {
        let each: Vec<String> = fields
            .iter()
            .map(|(name, s)| format!("{} ∈ {}", symbol(name), sort(algorithm, s)))
            .collect();
        listing.line(0, text(format!("Parameters: {}", each.join(", "))));
    }
    for spec in algorithm.specs.iter().filter(|s| s.kind == SpecKind::Resilience) {
        let body = sections::body(typed, spec);
        listing.line(0, cat([text("Resilience: "), body, text(format!("   ({})", spec.name))]));
    }
    if typed.coordinator.is_some() || typed.visibly_has(typed.all_functions(), Effects::COORDINATOR)
    {
        listing.line(0, cat([text("Coordinator: Coord(φ) = "), coordinator(typed)]));
    }
    listing.line(0, cat([text("Faults: "), faults(typed)]));
    if adversary::has_late_messages(algorithm) {
        listing.prose(
            0,
            "Late messages: in place of a sender's current message, a mailbox may hold one that it \
             sent to this receiver in the same round of an earlier phase.",
        );
    }
    if algorithm.request != Sort::Unit {
        listing.line(
            0,
            text(format!("Requests: request_p ∈ {} ∪ {{⊥}}", sort(algorithm, &algorithm.request))),
        );
    }
    if algorithm.rounds.iter().any(|r| r.ready.is_none()) {
        listing.prose(
            0,
            "By default a process leaves a round when it has heard all processes, or at the \
             deadline.",
        );
    }
    listing.blank();
}

fn coordinator(typed: &Typed) -> layout::Doc {
    let Some(f) = &typed.coordinator else { return text("φ mod n") };
    sections::function_body(
        &Notation::inside(
            typed,
            f,
            [Meaning::Term("φ".into()), Meaning::Term("n".into()), Meaning::Parameters],
        ),
        f,
    )
}

fn faults(typed: &Typed) -> layout::Doc {
    const BENIGN: &str = "benign; messages are lost or late, processes crash";
    let Some(f) = &typed.faults else { return text(BENIGN) };
    let notation = Notation::inside(typed, f, [Meaning::Parameters]);
    let Ok(Node::Construct(model, fields, _)) = f.body.as_ref().map(|body| &body.node) else {
        return sections::function_body(&notation, f);
    };
    match (model, fields.as_slice()) {
        (Constructor::Benign, _) => text(BENIGN),
        (Constructor::ValueFaults, [(_, at_most)]) => {
            cat([text("values; |HO(p) ∖ SHO(p)| ≤ "), notation.at(at_most, Level::Any)])
        }
        (Constructor::Byzantine, [(_, at_most)]) => cat([
            text("Byzantine; at most "),
            notation.at(at_most, Level::Any),
            text(" processes send arbitrary messages"),
        ]),
        _ => sections::function_body(&notation, f),
    }
}

/// A sort as a set.
fn sort(algorithm: &Algorithm, s: &Sort) -> String {
    let inner = |s: &Sort| match s {
        Sort::Option(_) | Sort::Tuple(_) | Sort::Map(..) if s.as_sequence().is_none() => {
            format!("({})", sort(algorithm, s))
        }
        s => sort(algorithm, s),
    };
    let generic = algorithm
        .generics
        .iter()
        .find(|(_, _, of)| of == s && !matches!(s, Sort::Unit | Sort::Bool | Sort::Nat));
    if let Some((name, _, _)) = generic {
        return name.clone();
    }
    match s {
        Sort::Unit => "{⟨⟩}".into(),
        Sort::Bool => "{true, false}".into(),
        Sort::Nat | Sort::Phase => "ℕ".into(),
        Sort::Word(name) => (*name).into(),
        Sort::Text => "strings".into(),
        Sort::Pid => "Π".into(),
        Sort::Tuple(sorts) => sorts.iter().map(inner).collect::<Vec<_>>().join(" × "),
        Sort::Option(s) => format!("{} ∪ {{⊥}}", inner(s)),
        Sort::Set(s) => format!("2^{}", inner(s)),
        Sort::Map(_, element) if let Some(len) = s.array_len() => {
            format!("{}^{len}", inner(element))
        }
        Sort::Map(_, element) if s.as_sequence().is_some() => {
            format!("Seq({})", sort(algorithm, element))
        }
        Sort::Struct(..) if let Some(contents) = s.as_btree() => sort(algorithm, contents),
        Sort::Map(k, v) => format!("{} ⇀ {}", inner(k), inner(v)),
        _ if let Some([value, error]) = s.as_result() => {
            format!("Result({}, {})", sort(algorithm, value), sort(algorithm, error))
        }
        Sort::Struct(name, _) | Sort::Enum(name, _) => (*name).into(),
    }
}

fn state(listing: &mut Listing, typed: &Typed) {
    let algorithm = &typed.source;
    listing.line(0, text("State of p:"));
    for field in &algorithm.fields {
        let marks = [(field.output, "output"), (field.ghost, "ghost")];
        let marks: Vec<&str> =
            marks.iter().filter(|(set, _)| *set).map(|(_, mark)| *mark).collect();
        let marks =
            if marks.is_empty() { String::new() } else { format!("   ({})", marks.join(", ")) };
        listing.line(
            1,
            text(format!("{}_p ∈ {}{marks}", symbol(field.name), sort(algorithm, &field.sort))),
        );
    }
    if let Some(f) = &typed.halted {
        let body = sections::function_body(&Notation::inside(typed, f, [process()]), f);
        listing.line(1, cat([text("p halts when "), body]));
    }
    listing.blank();
}

fn initialization(listing: &mut Listing, typed: &Typed) {
    let algorithm = &typed.source;
    listing.line(
        0,
        text(format!("Initialization, from input_p ∈ {}:", sort(algorithm, &algorithm.input))),
    );
    match &typed.init.body {
        Ok(body) => Notation::inside(typed, &typed.init, [Meaning::Term("input_p".into())])
            .statement(listing, 1, body),
        Err(reason) => listing.prose(1, &format!("native code: {reason}")),
    }
    for spec in algorithm.specs.iter().filter(|s| s.kind == SpecKind::Initial) {
        listing.line(
            1,
            cat([text("where "), sections::body(typed, spec), text(format!("   ({})", spec.name))]),
        );
    }
    listing.blank();
}

/// The rounds of a component. Its own code has its own listing.
fn component(listing: &mut Listing, outer: &Algorithm, inner: &Component) {
    let Component { name, field, key, rounds, algorithm } = inner;
    let numbers = Vec::from_iter(rounds.clone().map(|k| round_number(outer, k))).join(", ");
    listing.line(0, text(format!("Rounds r = {numbers} ({name}):")));

    let copies = key.as_ref().map_or(String::new(), |_| format!(" for each of {name}::keys"));
    let mut prose = format!(
        "{field}_p runs a phase of {} (`{}@{field}`){copies}. It starts with {name}::input.",
        algorithm.type_name, outer.name
    );
    if outer.function(&inner.member("update")).is_some() {
        prose += &format!(" {name}::update follows each round.");
    }
    listing.prose(1, &prose);
    listing.blank();
}

fn round(listing: &mut Listing, typed: &Typed, k: usize) {
    let (round, doc) = (&typed.rounds[k], &typed.source.rounds[k].doc);
    listing
        .line(0, text(format!("Round r = {} ({}):", round_number(&typed.source, k), round.name)));
    if !doc.is_empty() {
        listing.prose(1, doc);
    }
    listing.line(1, text("S_p^r:"));
    match &round.send.body {
        Ok(body) => Notation::inside(typed, &round.send, [process()]).sending(listing, 2, body),
        Err(reason) => listing.prose(2, &format!("native code: {reason}")),
    }
    listing.line(1, text("T_p^r:"));
    match &round.update.body {
        Ok(body) if body.node == Node::Unit => listing.line(2, text("do nothing")),
        Ok(body) => of_update(typed, round, &round.update).statement(listing, 2, body),
        Err(reason) => listing.prose(2, &format!("native code: {reason}")),
    }
    if let Some(f) = &round.ready {
        listing.line(1, of_update(typed, round, f).advancing(f));
    }
    listing.blank();
}

fn restart(listing: &mut Listing, typed: &Typed) {
    let Some(function) = adversary::restart(typed) else { return };
    listing.line(0, text("Restart of p, after any round; ghost variables stay:"));
    match &function.body {
        Ok(body) => Notation::inside(typed, function, [process()]).changes(listing, 1, body),
        Err(reason) => listing.prose(1, &format!("native code: {reason}")),
    }
    listing.blank();
}
