//! The specification: communication predicates, properties, invariants by boundary, the ladder of
//! progress, definitions.

use super::calls::{is_constant, is_inlined, is_of_state, short_name};
use super::formula::{Level, Notation};
use super::layout::{Doc, cat, text};
use super::steps::Listing;
use super::{of_helper, of_spec, round_number};
use crate::typed::{Effects, Function, Node, Typed};
use heardof_model::ir::{Boundary, SpecKind, SpecText};
use std::collections::BTreeSet;

/// The body of a function as a formula.
pub(super) fn function_body(notation: &Notation<'_>, f: &Function) -> Doc {
    match &f.body {
        Ok(body) => notation.at(body, Level::Any),
        Err(reason) => text(format!("native code: {reason}")),
    }
}

/// The formula of a specification function of `typed.source`.
pub(super) fn body(typed: &Typed, spec: &SpecText) -> Doc {
    let index = typed
        .source
        .specs
        .iter()
        .position(|known| std::ptr::eq(known, spec))
        .expect("it is borrowed from this algorithm");
    let rank = matches!(spec.kind, SpecKind::Rank { .. }).then(|| typed.specs[index].written());
    let function = rank.as_ref().unwrap_or(&typed.specs[index].function);
    function_body(&of_spec(typed, spec, function), function)
}

/// `name: formula`, with the documentation above it.
fn entry(listing: &mut Listing, indent: usize, typed: &Typed, spec: &SpecText) {
    listing.line(indent, text(format!("{}:", spec.name)));
    if !spec.doc.is_empty() {
        listing.prose(indent + 1, &format!("“{}”", spec.doc));
    }
    listing.line(indent + 1, body(typed, spec));
}

fn joined(names: &[String]) -> String {
    match names {
        [] => String::new(),
        [one] => one.clone(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

pub(super) fn specification(listing: &mut Listing, typed: &Typed) {
    restart_limits(listing, typed);
    predicates(listing, typed);
    good_phases(listing, typed);
    fairness(listing, typed);
    properties(listing, typed);
    sometimes(listing, typed);
    invariants(listing, typed);
    lemmas(listing, typed);
    ladder(listing, typed);
    ranks(listing, typed);
}

fn of_kind(typed: &Typed, test: impl Fn(&SpecKind) -> bool) -> Vec<&SpecText> {
    typed.source.specs.iter().filter(|s| test(&s.kind)).collect()
}

fn restart_limits(listing: &mut Listing, typed: &Typed) {
    if typed.source.restart_limits().next().is_some() {
        listing.line(0, text("Limits on restarts, in the state after each restart:"));
        typed.source.restart_limits().for_each(|(_, spec)| entry(listing, 1, typed, spec));
        listing.blank();
    }
}

fn predicates(listing: &mut Listing, typed: &Typed) {
    let safety = of_kind(typed, |k| *k == SpecKind::Safety);
    if safety.is_empty() {
        listing.line(
            0,
            text(
                "Communication predicate for safety: none; any messages may be missing in any \
                 round",
            ),
        );
        listing.blank();
        return;
    }
    let basis = if typed.blocks_in_every_round() {
        "enforced by waiting in every round"
    } else {
        "assumed of the network"
    };
    listing.line(0, text(format!("Communication predicate for safety, in every round ({basis}):")));
    safety.into_iter().for_each(|spec| entry(listing, 1, typed, spec));
    listing.blank();
}

fn good_phases(listing: &mut Listing, typed: &Typed) {
    let liveness = of_kind(typed, |k| matches!(k, SpecKind::Liveness { .. }));
    grouped(
        listing,
        typed,
        "Communication predicate for liveness, a good phase:",
        liveness,
        |spec| {
            let SpecKind::Liveness { rounds, stage } = &spec.kind else { return in_rounds(&[]) };
            let place = in_rounds(rounds);
            match stage {
                _ if spec.kind.is_eventually_always() => {
                    format!("{place}, in every phase from some phase on")
                }
                Some(stage) => format!("{place}, for stage {stage}"),
                None => place,
            }
        },
    );
}

fn fairness(listing: &mut Listing, typed: &Typed) {
    let fair = of_kind(typed, |kind| matches!(kind, SpecKind::Fair { .. }));
    grouped(listing, typed, "Fairness, each in infinitely many phases:", fair, |spec| {
        let SpecKind::Fair { rounds, .. } = &spec.kind else { return in_rounds(&[]) };
        in_rounds(rounds) + for_each(spec)
    });

    let goals = of_kind(typed, |kind| *kind == SpecKind::TerminationOfEach);
    grouped(listing, typed, "Termination:", goals, |spec| {
        format!("again and again{}", for_each(spec))
    });
}

fn ranks(listing: &mut Listing, typed: &Typed) {
    let ranks = of_kind(typed, |kind| matches!(kind, SpecKind::Rank { .. }));
    grouped(listing, typed, "Ranks:", ranks, |spec| match &spec.kind {
        SpecKind::Rank { goal, .. } => format!("of {goal}{}", for_each(spec)),
        _ => String::new(),
    });
}

fn for_each(spec: &SpecText) -> &'static str {
    if spec.kind.is_for_each() { ", for each process at its own time" } else { "" }
}

fn in_rounds(rounds: &[String]) -> String {
    match rounds {
        [] => "in every round".to_string(),
        rounds => format!("in {}", joined(rounds)),
    }
}

/// A section with a heading for each `place`.
fn grouped(
    listing: &mut Listing,
    typed: &Typed,
    title: &str,
    specs: Vec<&SpecText>,
    place: impl Fn(&SpecText) -> String,
) {
    if specs.is_empty() {
        return;
    }
    listing.line(0, text(title));
    let mut groups: Vec<(String, Vec<&SpecText>)> = vec![];
    for spec in specs {
        let head = place(spec);
        match groups.iter_mut().find(|(h, _)| *h == head) {
            Some((_, specs)) => specs.push(spec),
            None => groups.push((head, vec![spec])),
        }
    }
    for (head, specs) in groups {
        listing.line(1, text(format!("{head}:")));
        specs.into_iter().for_each(|spec| entry(listing, 2, typed, spec));
    }
    listing.blank();
}

fn properties(listing: &mut Listing, typed: &Typed) {
    for problem in &typed.source.problems {
        listing.line(0, text(format!("Problem: {problem}")));
        let claimed = |s: &&SpecText| {
            s.problem.as_ref() == Some(problem)
                && matches!(s.kind, SpecKind::Property | SpecKind::Termination)
        };
        typed.source.specs.iter().filter(claimed).for_each(|spec| entry(listing, 1, typed, spec));
        listing.blank();
    }
    let own = |s: &&SpecText| {
        let listed = s.problem.as_ref().is_some_and(|p| typed.source.problems.contains(p));
        !listed && matches!(s.kind, SpecKind::Property | SpecKind::Termination)
    };
    let own: Vec<&SpecText> = typed.source.specs.iter().filter(own).collect();
    if !own.is_empty() {
        listing.line(0, text("Properties"));
        own.into_iter().for_each(|spec| entry(listing, 1, typed, spec));
        listing.blank();
    }
}

fn sometimes(listing: &mut Listing, typed: &Typed) {
    if typed.source.sometimes().next().is_some() {
        listing.line(0, text("In some run"));
        typed.source.sometimes().for_each(|(_, spec)| entry(listing, 1, typed, spec));
        listing.blank();
    }
}

fn lemmas(listing: &mut Listing, typed: &Typed) {
    let lemmas = of_kind(typed, |k| matches!(k, SpecKind::Lemma { .. }));
    grouped(listing, typed, "Lemmas:", lemmas, |spec| match &spec.kind {
        SpecKind::Lemma { rounds } => in_rounds(rounds),
        _ => in_rounds(&[]),
    });
}

fn invariants(listing: &mut Listing, typed: &Typed) {
    let first: Vec<String> = typed.source.rounds.iter().take(1).map(|r| r.name.clone()).collect();
    let mut groups: Vec<(Vec<String>, Vec<&SpecText>)> = vec![];
    let mut always = vec![];
    for spec in &typed.source.specs {
        let SpecKind::Invariant(boundary) = &spec.kind else { continue };
        let rounds = match boundary {
            Boundary::Always => {
                always.push(spec);
                continue;
            }
            Boundary::Phase => first.clone(),
            Boundary::Before(rounds) => rounds.clone(),
        };
        match groups.iter_mut().find(|(r, _)| *r == rounds) {
            Some((_, specs)) => specs.push(spec),
            None => groups.push((rounds, vec![spec])),
        }
    }
    if always.is_empty() && groups.is_empty() {
        return;
    }
    let place = |name: &String| typed.source.rounds.iter().position(|r| r.name == *name);
    groups.sort_by_key(|(rounds, _)| rounds.iter().map(place).collect::<Vec<_>>());
    listing.line(0, text("Invariants"));
    if !always.is_empty() {
        listing.line(1, text("always:"));
        always.into_iter().for_each(|spec| entry(listing, 2, typed, spec));
    }
    for (rounds, specs) in groups {
        let number = |name: &String| match place(name) {
            Some(k) if typed.source.rounds.len() > 1 => {
                format!("{name} (r = {})", round_number(&typed.source, k))
            }
            _ => name.clone(),
        };
        listing.line(
            1,
            text(format!("before {}:", joined(&rounds.iter().map(number).collect::<Vec<_>>()))),
        );
        specs.into_iter().for_each(|spec| entry(listing, 2, typed, spec));
    }
    listing.blank();
}

fn ladder(listing: &mut Listing, typed: &Typed) {
    let stages = of_kind(typed, |k| matches!(k, SpecKind::Progress { .. }));
    let stage_of =
        |s: &SpecText| if let SpecKind::Progress { stage, .. } = s.kind { stage } else { 0 };
    let last = stages.iter().map(|s| stage_of(s)).max().unwrap_or(0);
    if last == 0 {
        return;
    }
    let phases =
        if last == 1 { "one good phase".to_string() } else { format!("{last} good phases") };
    listing.line(0, text(format!("Progress: {phases} at most")));
    for stage in 1..=last {
        let from =
            if stage == 1 { "the invariants".to_string() } else { format!("stage {}", stage - 1) };
        listing.line(1, text(format!("stage {stage}, from {from} by one good phase:")));
        for spec in stages.iter().filter(|s| stage_of(s) == stage) {
            let SpecKind::Progress { before, .. } = &spec.kind else { continue };
            let place = if before.is_empty() {
                "at its end".to_string()
            } else {
                format!("before {}", joined(before))
            };
            listing.line(2, text(format!("{place}, {}:", spec.name)));
            if !spec.doc.is_empty() {
                listing.prose(3, &format!("“{}”", spec.doc));
            }
            listing.line(3, body(typed, spec));
        }
    }
    listing.blank();
}

/// Helpers that are not printed where they are called.
pub(super) fn definitions(listing: &mut Listing, typed: &Typed) {
    let mut called = BTreeSet::new();
    for body in typed.all_functions().filter_map(|f| f.body.as_ref().ok()) {
        body.walk(&mut |e| {
            if let Node::Call(callee, _) = e.node {
                called.insert(callee.index);
            }
        });
    }
    let components = &typed.source.components;
    let is_of = |f: &Function, separator: &str| {
        components.iter().any(|inner| f.name.starts_with(&format!("{}{separator}", inner.name)))
    };
    // The listing names what the user wrote for a component, and omits the generated code.
    let defined: Vec<&Function> = called
        .into_iter()
        .map(|index| &typed.helpers[index])
        .filter(|f| is_of(f, "::") || !is_of(f, ".") && !is_inlined(typed, f))
        .collect();
    if defined.is_empty() {
        return;
    }
    listing.line(0, text("Definitions"));
    for f in defined {
        let params: Vec<&str> = f.params.iter().map(|param| &*param.name).collect();
        let name = short_name(typed, f);
        let head = match params.as_slice() {
            [] if is_constant(name) => name.to_string(),
            [_] if is_of_state(typed, f) => format!("{name}_p"),
            [_, rest @ ..] if is_of_state(typed, f) => format!("{name}_p({})", rest.join(", ")),
            _ => format!("{name}({})", params.join(", ")),
        };
        match &f.body {
            Ok(body) if body.effects().contains(Effects::ASSIGNS) => {
                listing.line(1, text(format!("{head}:")));
                of_helper(typed, f).procedure(listing, 2, body);
            }
            _ => listing
                .line(1, cat([text(format!("{head} = ")), function_body(&of_helper(typed, f), f)])),
        }
    }
    listing.blank();
}

/// The signs that a reader may not know, as far as the listing uses them.
pub(super) fn legend(listing: &mut Listing) {
    const SIGNS: [(&str, &str); 13] = [
        ("⊥", "⊥: no value"),
        ("mb_p", "mb_p: the messages that p received in this round, by sender; dom(mb_p) ⊆ HO(p)"),
        ("⁰", "x⁰: the value at the start"),
        ("′", "x′: the value one round later"),
        ("coin_", "coin_p: the coin of p in this round"),
        ("choose(", "choose(S): an arbitrary element of S, chosen anew each time; ⊥ if S is empty"),
        ("K(<r)", "K(<r): the processes that all processes heard in every earlier round"),
        ("∈ K\n", "K: the kernel of this round, ∩ HO(p)"),
        (
            "Seq(",
            "Seq(S): the finite sequences over S; positions start at 0, and s[a..b] ends before b",
        ),
        (" ++ ", "s ++ t: the concatenation"),
        ("take_out(", "take_out(x): the value of x; x becomes ⊥"),
        ("≼", "s ≼ t: s is a prefix of t"),
        ("state_", "state_p: all variables of p"),
    ];
    let known: Vec<&str> = SIGNS
        .iter()
        .filter(|(sign, _)| listing.out.contains(sign))
        .map(|(_, what)| *what)
        .collect();
    if !known.is_empty() {
        listing.line(0, text("Notation"));
        known.into_iter().for_each(|what| listing.prose(1, what));
    }
}
