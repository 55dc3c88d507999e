//! Gives symbols the names of the algorithm's fields, variants and constants, for display only.
//!
//! For example, `len_of_log_(i)` is shown as `log′(i).len()`, `role(i) = 2` as
//! `role(i) = Role::Leader`, and `pid_7` as `BROKER`.

use crate::lower::Lowering;
use crate::lower::record::{Fact, Leaf, Meaning, Reserved, Selector, Whole, key_parts};
use crate::origin::Origin;
use crate::term::{Fun, Notation, Term, TermNode, Terms};
use heardof_core::Sort as Data;
use heardof_core::datum::shown_field;
use heardof_core::ir::adversary::Extension;
use heardof_core::ir::{Algorithm, Expr, ExprNode, Function};

/// Sets the notation of every symbol that is a part of a value of the algorithm, or a constant
/// process.
pub fn set(lowering: &mut Lowering, algorithm: &Algorithm) {
    for (fun, meaning) in &lowering.record.meanings {
        if let Meaning::Part { of, path, leaf } = meaning
            && let Some(notation) = of_part(algorithm, *of, path, *leaf)
        {
            lowering.problem.terms.set_notation(*fun, notation);
        }
    }

    let terms = &mut lowering.problem.terms;
    for Fact { about, label, formula } in &lowering.record.facts {
        if Origin::of(label) == Origin::Axiom("pid")
            && let Some(index) = defined_index(terms, *about, *formula)
            && terms.free(index).is_empty()
        {
            let notation = of_process(algorithm, terms, index);
            terms.set_notation(*about, notation);
        }
    }
}

/// The k of `index_of(process(..)) = k` in the axiom of a `Pid::new`.
fn defined_index(terms: &Terms, process: Fun, axiom: Term) -> Option<Term> {
    let is_index = |term| match terms.node(term) {
        TermNode::App(fun, arguments) if terms.find(&Reserved::Index.name()) == Some(*fun) => {
            matches!(terms.node(arguments[0]), TermNode::App(inner, _) if *inner == process)
        }
        _ => false,
    };
    match terms.node(axiom) {
        TermNode::Forall(_, body) => defined_index(terms, process, *body),
        TermNode::Or(parts) => parts.iter().find_map(|part| defined_index(terms, process, *part)),
        TermNode::Eq(a, b) if is_index(*a) => Some(*b),
        TermNode::Eq(a, b) if is_index(*b) => Some(*a),
        _ => None,
    }
}

/// The first constant of the algorithm that is this process, or else `Pid::new(index)`.
fn of_process(algorithm: &Algorithm, terms: &Terms, index: Term) -> Notation {
    let is_index = |k: u64| i64::try_from(k).is_ok_and(|k| *terms.node(index) == TermNode::Int(k));
    let is_process = |function: &&Function| match definition(function).map(|body| &body.node) {
        Some(ExprNode::Call(name, arguments)) if name == "Pid::new" => {
            arguments.first().and_then(|argument| number(algorithm, argument)).is_some_and(is_index)
        }
        _ => false,
    };
    let constant = algorithm.functions.iter().find(is_process);

    let template = match constant {
        Some(constant) => constant.name.clone(),
        None => format!("Pid::new({})", terms.display(index)),
    };
    Notation { template, is_constant: true, ..Notation::default() }
}

/// The body of a function that is a constant.
fn definition(function: &Function) -> Option<&Expr> {
    function.body.as_ref().ok().filter(|_| function.params.is_empty())
}

/// The value of a literal, or of a constant that is defined by one.
fn number(algorithm: &Algorithm, expr: &Expr) -> Option<u64> {
    let expr = match &expr.node {
        ExprNode::Call(name, _) => definition(algorithm.function(name)?)?,
        _ => expr,
    };
    if let ExprNode::Nat(k) = expr.node { Some(k) } else { None }
}

fn of_part(algorithm: &Algorithm, of: Whole, path: &[Selector], leaf: Leaf) -> Option<Notation> {
    let applied =
        |name: &str, primes, arity| format!("{name}{}({})", "′".repeat(primes), holes(arity));
    let request = Data::Option(Box::new(algorithm.request.clone()));
    let (mut text, mut sort, path) = match (of, path, &algorithm.parameters) {
        (Whole::State { copy }, [Selector::Field(k), rest @ ..], _) => {
            let field = algorithm.fields.get(*k)?;
            (applied(&field_label(algorithm, field.name), copy, 1), &field.sort, rest)
        }
        (Whole::Parameters, [Selector::Field(k), rest @ ..], Data::Struct(_, fields)) => {
            let (name, sort) = fields.get(*k)?;
            let is_numbered = name.as_bytes().first().is_some_and(u8::is_ascii_digit);
            (if is_numbered { format!("parameters.{name}") } else { (*name).into() }, sort, rest)
        }
        (Whole::Parameters, _, sort) => ("parameters".into(), sort, path),
        (Whole::Input, ..) => (applied("input", 0, 1), &algorithm.input, path),
        (Whole::Request { step }, ..) if Extension::of(algorithm).is_some() => {
            let (name, sort, rest) = choice(algorithm, path)?;
            (applied(&name, step, 1), sort, rest)
        }
        (Whole::Request { step }, ..) => (applied("request", step, 1), &request, path),
        (Whole::Forged { round, step }, ..) => {
            (applied("forged", step, 2), &algorithm.rounds.get(round)?.message, path)
        }
        _ => return None,
    };

    for (k, selector) in path.iter().enumerate() {
        let is_test = leaf == Leaf::IsPresent && k + 1 == path.len();
        let (suffix, inner) = select(sort, selector, is_test)?;
        text += &suffix;
        sort = inner;
    }

    let mut notation = Notation::default();
    match (leaf, sort) {
        (Leaf::IsSome, _) => text += ".is_some()",
        (Leaf::Length, _) => text += ".len()",
        (Leaf::OptionalNumber, _) => notation.is_optional = true,
        (Leaf::Tag, Data::Enum(name, variants)) => {
            let name = if sort.as_result().is_some() { "Result" } else { name };
            for (variant, fields) in variants {
                let fields = if fields.is_empty() { "" } else { "(..)" };
                notation.variants.push(format!("{name}::{variant}{fields}"));
            }
        }
        _ => {}
    }
    notation.template = text;
    Some(notation)
}

/// What reports call a field. A hidden history is named after its round.
pub(crate) fn field_label(algorithm: &Algorithm, field: &str) -> String {
    let Some(hidden) = field.strip_prefix('$') else { return field.into() };
    let position = |extension: Extension| extension.histories().iter().position(|h| h == field);
    match Extension::of(algorithm).and_then(position) {
        Some(k) => format!("sent_in_{}", algorithm.rounds[k].name),
        None => {
            hidden.strip_prefix("was_").map_or(hidden.into(), |it| format!("{it}_before_restart"))
        }
    }
}

/// The name and the sort of the adversary's choice that `path` leads into, and the rest of the path.
fn choice<'a, 'p>(
    algorithm: &'a Algorithm,
    path: &'p [Selector],
) -> Option<(String, &'a Data, &'p [Selector])> {
    let (Data::Struct(_, parts), [Selector::Content, Selector::Field(k), rest @ ..]) =
        (&algorithm.request, path)
    else {
        return Some(("choices".into(), &algorithm.request, path));
    };

    Some(match (parts.get(*k)?, rest) {
        (("late", Data::Tuple(rounds)), [Selector::Field(round), rest @ ..]) => {
            (format!("late_in_{}", algorithm.rounds.get(*round)?.name), rounds.get(*round)?, rest)
        }
        ((name, sort), _) => ((*name).into(), sort, rest),
    })
}

/// The text that selects a part of a value, and the sort of the part. With `is_test`, the text
/// tests for a key instead.
fn select<'a>(sort: &'a Data, selector: &Selector, is_test: bool) -> Option<(String, &'a Data)> {
    let key = |sort| match key_parts(sort).ok()?.len() {
        1 => Some(holes(1)),
        parts => Some(format!("({})", holes(parts))),
    };
    Some(match (selector, sort) {
        (Selector::Field(_), _) if let Some(inner) = sort.as_btree() => (String::new(), inner),
        (Selector::Field(_), Data::Struct(_, fields)) if sort.as_roles().is_some() => {
            (String::new(), &fields.first()?.1)
        }
        (Selector::Field(k), Data::Tuple(sorts)) => (format!(".{k}"), sorts.get(*k)?),
        (Selector::Field(k), Data::Struct(_, fields)) => {
            let (name, inner) = fields.get(*k)?;
            (format!(".{}", shown_field(name)), inner)
        }
        (Selector::Content, Data::Option(inner)) => (String::new(), inner),
        (Selector::VariantField { variant, field }, Data::Enum(_, variants)) => {
            let (variant, fields) = variants.get(*variant)?;
            let (name, inner) = fields.get(*field)?;
            (format!(".{variant}.{name}"), inner)
        }
        (Selector::Place, Data::Map(_, entry)) => (format!("[{}]", Notation::POSITION), entry),
        (Selector::Key(of), Data::Set(_)) => (format!(".contains({})", key(of)?), sort),
        (Selector::Key(of), _) if is_test => (format!(".contains_key({})", key(of)?), sort),
        (Selector::Key(of), Data::Map(_, payload)) => (format!("[{}]", key(of)?), payload),
        _ => return None,
    })
}

/// The places of so many arguments.
fn holes(count: usize) -> String {
    vec![Notation::ARGUMENT.to_string(); count].join(", ")
}
