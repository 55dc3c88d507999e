//! The algorithms as `prove`, `certify` and `simulate` work on them: with the parameters that
//! `--param` fixes.
//!
//! Example: `prove --param f=1` proves the algorithm with one more `#[resilience]` function,
//! `parameters.f == 1`. So the assumption is listed, cross-checked and certified like any other,
//! and a certificate that needs it is rejected without it.

use crate::Failure;
use crate::check::parameters;
use crate::registry::Entry;
use heardof_core::ir::{Algorithm, Expr, ExprNode, Function, Op, Speaks, SpecKind, SpecText};
use heardof_core::typed::{FunctionOp, NewOp, source};
use heardof_core::{Datum, Interpreted, Sort};
use serde_json::{Value, json};

/// One entry for each of `entries` if `given` fixes parameters, else none.
pub(crate) fn for_simulation(entries: &[&Entry], given: &[String]) -> Result<Vec<Entry>, Failure> {
    with_parameters(entries, given, |algorithm, _| Ok(algorithm.clone()))
}

/// As [`for_simulation`], and each specification assumes the fixed parameters.
pub(crate) fn for_proof(entries: &[&Entry], given: &[String]) -> Result<Vec<Entry>, Failure> {
    with_parameters(entries, given, assuming)
}

/// The `derived` entries if there are some, else the original ones.
pub(crate) fn or_original<'a>(derived: &'a [Entry], entries: Vec<&'a Entry>) -> Vec<&'a Entry> {
    if derived.is_empty() { entries } else { derived.iter().collect() }
}

/// The start of the name of the `#[resilience]` function that states the values of `--param`.
pub(crate) const FIXED_PARAMETERS: &str = "fixed_parameters";

/// The field `fixed_parameters` of `--json`.
pub(crate) fn fixed_json(entry: &Entry) -> Value {
    Value::Object(
        entry
            .fixed()
            .iter()
            .map(|(name, value)| (name.clone(), json!(value.to_string())))
            .collect(),
    )
}

type Fixed = [(String, Datum)];

fn with_parameters(
    entries: &[&Entry],
    given: &[String],
    text: fn(&Algorithm, &Fixed) -> Result<Algorithm, Failure>,
) -> Result<Vec<Entry>, Failure> {
    let one = |entry: &&Entry| {
        let fixed = parameters(&*entry.machine, given)?;
        if let Some((_, (name, _))) = fixed
            .iter()
            .enumerate()
            .find(|(k, (name, _))| fixed[..*k].iter().any(|(other, _)| other == name))
        {
            return Err(Failure::usage(format!(
                "--param {name}: expected one value, found several"
            )));
        }
        Ok(entry.derive(Interpreted::new(text(entry.machine.algorithm(), &fixed)?), fixed))
    };
    entries.iter().filter(|_| !given.is_empty()).map(one).collect()
}

/// `algorithm` with a `#[resilience]` function that equates each fixed parameter with its value.
fn assuming(algorithm: &Algorithm, fixed: &Fixed) -> Result<Algorithm, Failure> {
    let mut body = Expr::new(ExprNode::Bool(true));
    for (name, value) in fixed {
        let why = "formulas have no literals for process ids, strings, maps and `BTreeSet`; leave \
                   it out, and the proof covers every value";
        let literal = field_sort(&algorithm.parameters, name).and_then(|sort| literal(value, sort));
        let literal =
            literal.ok_or_else(|| Failure::usage(format!("--param {name}={value}: {why}")))?;
        let read = Expr::new(ExprNode::Field(
            Box::new(Expr::new(ExprNode::Var("parameters".into()))),
            name.clone(),
        ));
        body = operation(Op::And, body, operation(Op::Eq, read, literal));
    }
    let mut name = FIXED_PARAMETERS.to_string();
    while algorithm.spec(&name).is_some() || algorithm.function(&name).is_some() {
        name.push('_');
    }
    let function = Function {
        name: name.clone(),
        params: vec!["n".into(), "parameters".into()],
        body: Ok(body),
    };
    let mut assuming = algorithm.clone();
    assuming.specs.push(SpecText {
        name,
        kind: SpecKind::Resilience,
        speaks: Speaks::Size,
        problem: None,
        doc: String::new(),
        function,
    });
    Ok(assuming)
}

fn operation(op: Op, left: Expr, right: Expr) -> Expr {
    Expr::new(ExprNode::Op(op, Box::new(left), Box::new(right)))
}

fn field_sort<'a>(sort: &'a Sort, name: &str) -> Option<&'a Sort> {
    let Sort::Struct(_, fields) = sort else { return None };
    fields.iter().find(|(field, _)| *field == name).map(|(_, sort)| sort)
}

/// An expression for `value`, if there is one.
fn literal(value: &Datum, sort: &Sort) -> Option<Expr> {
    let number = |k: u64| Expr::new(ExprNode::Nat(k));
    let fields = |sorts: &[(&str, Sort)], values: &[Datum]| -> Option<Vec<(String, Expr)>> {
        sorts
            .iter()
            .zip(values)
            .map(|((name, sort), value)| Some((name.to_string(), literal(value, sort)?)))
            .collect()
    };
    Some(Expr::new(match (value, sort) {
        (Datum::Unit, _) => ExprNode::Unit,
        (Datum::Bool(truth), _) => ExprNode::Bool(*truth),
        (Datum::Nat(k), _) => ExprNode::Nat(*k),
        (Datum::Int(k @ 0..), _) => ExprNode::Nat(k.unsigned_abs()),
        // The magnitude of the least number is outside its type.
        (Datum::Int(k), _) => {
            operation(
                Op::Sub,
                operation(Op::Sub, number(0), number(k.unsigned_abs() - 1)),
                number(1),
            )
            .node
        }
        (Datum::Phase(phase), _) => {
            source::call(FunctionOp::PhaseNew, [number(phase.number() as u64)])
        }
        (Datum::Option(None), _) => source::option(None),
        (Datum::Option(Some(inner)), Sort::Option(sort)) => {
            source::option(Some(literal(inner, sort)?))
        }
        (Datum::Tuple(items), Sort::Tuple(sorts)) => ExprNode::Tuple(
            items
                .iter()
                .zip(sorts)
                .map(|(item, sort)| literal(item, sort))
                .collect::<Option<_>>()?,
        ),
        (Datum::Set(items), Sort::Set(sort)) => source::call(
            FunctionOp::SetOf,
            items.iter().map(|item| literal(item, sort)).collect::<Option<Vec<_>>>()?,
        ),
        (Datum::Struct(_, _, items), Sort::Map(_, sort)) => source::call(
            NewOp::Vec,
            items.iter().map(|item| literal(item, sort)).collect::<Option<Vec<_>>>()?,
        ),
        (Datum::Struct(_, _, values), Sort::Struct(name, sorts)) if !sort.is_of_std() => {
            ExprNode::Struct(name.to_string(), fields(sorts, values)?, None)
        }
        (Datum::Variant(index, variant, _, values), Sort::Enum(name, variants)) => {
            ExprNode::Variant(
                format!("{name}::{variant}"),
                fields(&variants.get(*index as usize)?.1, values)?,
            )
        }
        _ => return None,
    }))
}
