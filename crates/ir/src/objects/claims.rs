//! Translates a `Sequential` object and its claims into an ordinary algorithm. The reader and the
//! compiled code both come here.
//!
//! The algorithm has one process, which takes one step of the object in each round. If the object
//! has `advance`, a request is the time that has elapsed and an optional operation:
//!
//! ```text
//! time += elapsed;
//! object.advance(time);
//! if let Some(operation) = operation { answer = object.apply(operation) }
//! ```
//!
//! So the time never goes back, and is a slow-growing number, for which the proof leaves at least 48
//! bits. Without `advance`, a request is an operation. Ghost fields keep the last step for the claims.
//!
//! `heardof_language::__private::alone` is the same algorithm in Rust, and `prove` compares the two.

use crate::components::function;
use crate::describe::{
    Contained, DescribeError, Passage, RoundSource, SpecSource, Texts, assemble, snake_case,
};
use crate::sorts::Ty;
use heardof_model::declarations::Declarations;
use heardof_model::ir::text::parse_functions;
use heardof_model::ir::{
    Algorithm, Boundary, Expr, ExprNode, Field, Function, Pos, Sort, Speaks, SpecKind, SpecText,
};
use heardof_model::object::{
    Claim, Implementation, NEVER_PANICS, ONE_OBJECT, STATE, STEP, Subject,
};
use heardof_model::{Datum, Value};
use std::sync::Arc;

/// Stands for `None` as the result of `due`, in [`asking_due`].
pub const NEVER: u64 = u64::MAX;

/// The object as the receiver of a method with `&mut self`.
const CHANGED: &str = r#"(ascribe ".&mut" (field p object))"#;
/// What follows the name of a property in that of its invariant.
const INDUCTIVE: &str = "_inductive";
const TIME: Sort = Sort::Word("u64");

/// The types of `impl Sequential<Operation, Answer> for Object`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Signature<'a> {
    /// The object.
    pub object: &'a Sort,
    /// Its operations.
    pub operation: &'a Sort,
    /// Its answers.
    pub answer: &'a Sort,
}

/// The state of the algorithm of an object.
#[derive(Clone, Copy, Debug)]
pub struct Snapshot<'a> {
    /// The object.
    pub object: &'a Datum,
    /// What `advance` has last received, if the object has it.
    pub time: Option<u64>,
    /// The operation of the last round and its answer, if there was one.
    pub call: Option<(&'a Datum, &'a Datum)>,
}

/// The algorithm of the compiled object `O`.
///
/// # Errors
/// If the tools cannot read one of its functions.
pub fn describe<O: Value, Op: Value, A: Value>() -> Result<Algorithm, DescribeError> {
    let mut declarations = Declarations::default();
    [O::declare, Op::declare, A::declare].iter().for_each(|declare| declare(&mut declarations));

    let (object, operation, answer) = (&O::sort(), &Op::sort(), &A::sort());
    Signature { object, operation, answer }.describe(&declarations)
}

impl<'a> Signature<'a> {
    /// That of the algorithm of an object.
    pub fn of(algorithm: &'a Algorithm) -> Option<Signature<'a>> {
        let field = |name| Some(&algorithm.fields.iter().find(|field| field.name == name)?.sort);
        match (field("object")?, field("operation")?, field("answer")?) {
            (object, Sort::Option(operation), Sort::Option(answer)) if algorithm.is_object() => {
                Some(Signature { object, operation, answer })
            }
            _ => None,
        }
    }

    /// The name of the object's type.
    pub fn name(self) -> &'static str {
        Ty::of(self.object).users_name().unwrap_or_default()
    }

    /// The algorithm of a compiled object, whose types have made these declarations.
    ///
    /// # Errors
    /// If the tools cannot read one of its functions.
    pub fn describe(self, declarations: &Declarations) -> Result<Algorithm, DescribeError> {
        let name = self.name();
        let missing = || DescribeError::Missing { of: name.into(), function: "apply" };
        let implementation = *declarations.objects.get(name).ok_or_else(missing)?;
        let claims = declarations.claims.get(name).map_or(&[][..], Vec::as_slice);

        let texts = self.texts(implementation, claims);
        let mut algorithm = assemble(texts, declarations, &Contained::default())?;
        algorithm.surroundings.0 = implementation.surroundings.lines().map(String::from).collect();
        Ok(algorithm)
    }

    /// What [`assemble`] makes the algorithm of.
    pub fn texts(self, implementation: Implementation, claims: &[Claim]) -> Texts {
        let is_timed = implementation.has_advance;
        let optional = |sort: &Sort| Sort::Option(Box::new(sort.clone()));
        let field = |name, sort, ghost| Field { name, sort, output: false, ghost };

        let mut fields = vec![field("object", self.object.clone(), false)];
        let mut request = self.operation.clone();
        if is_timed {
            fields.extend([field("time", TIME, false), field("before", self.object.clone(), true)]);
            request =
                Sort::Struct(STEP, vec![("elapsed", TIME), ("operation", optional(&request))]);
        }
        fields.push(field("operation", optional(self.operation), true));
        fields.push(field("answer", optional(self.answer), true));

        let round = RoundSource {
            name: "Step".into(),
            message: Sort::Unit,
            source: passage(format!(
                "(fn send (_p _ctx) (call silent)) {}",
                update(implementation)
            )),
            doc: String::new(),
        };
        let claims = claims.iter().map(|claim| lifted(self.name(), claim, is_timed));
        Texts {
            name: snake_case(self.name()),
            type_name: STATE.into(),
            doc: String::new(),
            process: passage(init(is_timed)),
            rounds: vec![round],
            sources: vec![],
            specs: implicit().into_iter().chain(claims).collect(),
            generics: vec![],
            state: Sort::Struct(
                STATE,
                fields.iter().map(|it| (it.name, it.sort.clone())).collect(),
            ),
            fields,
            parameters: Sort::Unit,
            request,
            input: Sort::Unit,
            transferable: false,
            problems: vec![],
        }
    }
}

/// Whether this is the algorithm of an object with `advance`.
pub fn is_timed(algorithm: &Algorithm) -> bool {
    algorithm.is_object() && matches!(algorithm.request, Sort::Struct(STEP, _))
}

/// The algorithm of an object as it is proved: each property of states is also an invariant, so that
/// the proof of a step may assume it.
pub fn with_inductive_properties(algorithm: &Algorithm) -> Algorithm {
    let is_of_states = |spec: &&SpecText| {
        spec.kind == SpecKind::Property && spec.speaks == Speaks::State && spec.name != NEVER_PANICS
    };
    let invariant = |property: &SpecText| {
        let name = format!("{}{INDUCTIVE}", property.name);
        let function = Function { name: name.clone(), ..property.function.clone() };
        SpecText { name, kind: SpecKind::Invariant(Boundary::Phase), function, ..property.clone() }
    };

    let mut extended = algorithm.clone();
    extended.specs.extend(algorithm.specs.iter().filter(is_of_states).map(invariant));
    extended
}

/// Whether a function in the specification of an object only serves the translation.
pub fn is_implicit(algorithm: &Algorithm, name: &str) -> bool {
    let repeated = name.strip_suffix(INDUCTIVE).and_then(|name| algorithm.spec(name));
    name == ONE_OBJECT
        || repeated.is_some_and(|it| it.kind == SpecKind::Property && it.speaks == Speaks::State)
}

/// The algorithm whose round only stores the result of `due` as the time. `None` unless the object
/// has `advance` and `due`.
pub fn asking_due(algorithm: &Algorithm) -> Option<Algorithm> {
    let calls_due = |e: &Expr| matches!(&e.node, ExprNode::Method(name, ..) if name == "due");
    let round = algorithm.rounds.first().filter(|_| is_timed(algorithm))?;
    round.update.body.as_ref().ok().filter(|body| body.any(&calls_due))?;

    let mut asking = algorithm.clone();
    asking.rounds[0].update = function(&format!(
        "(fn update (p _mailbox _ctx) \
         (set (field p time) (method unwrap_or (method due (field p object)) {NEVER})))"
    ));
    Some(asking)
}

/// The request of an object with `advance`.
pub fn step(elapsed: u64, operation: Option<Datum>) -> Datum {
    let parts = vec![Datum::Nat(elapsed), operation.map_or(Datum::NONE, Datum::some)];
    Datum::Struct(STEP, &["elapsed", "operation"], Arc::new(parts))
}

/// The elapsed time and the operation in the request of any object.
pub fn split_request(request: &Datum) -> (u64, Option<&Datum>) {
    match request {
        Datum::Struct(STEP, _, parts)
            if let [Datum::Nat(elapsed), Datum::Option(operation)] = parts.as_slice() =>
        {
            (*elapsed, operation.as_deref())
        }
        operation => (0, Some(operation)),
    }
}

impl<'a> Snapshot<'a> {
    /// `None` if the state is that of another algorithm.
    pub fn of(state: &'a Datum) -> Option<Snapshot<'a>> {
        let optional = |name| match state.field(name)? {
            Datum::Option(value) => value.as_deref(),
            _ => None,
        };
        let time = match state.field("time") {
            Some(Datum::Nat(time)) => Some(*time),
            _ => None,
        };
        let call = optional("operation").zip(optional("answer"));
        Some(Snapshot { object: state.field("object")?, time, call })
    }
}

fn passage(text: String) -> Passage {
    Passage { text: text.into(), helpers: vec![] }
}

fn init(is_timed: bool) -> String {
    let timed = if is_timed { "(time 0) (before (call $default))" } else { "" };
    format!(
        "(fn init (_input _ctx) (struct Self ((object (call $default)) {timed} \
         (operation (variant None ())) (answer (variant None ())))))"
    )
}

/// Every reachable object begins a round, so calling `due` there shows that it never panics.
fn update(Implementation { has_advance, has_due, .. }: Implementation) -> String {
    let due = if has_due { "(let _due (method due (field p object)))" } else { "" };
    let remember = if has_advance { "(set (field p before) (field p object))" } else { "" };
    let apply = |operation: &str| {
        format!(
            "(if (letc (pv Some ((0 operation))) {operation}) (block {remember} \
             (let answer (method apply {CHANGED} operation)) \
             (set (field p operation) (variant Some ((0 operation)))) \
             (set (field p answer) (variant Some ((0 answer)))) (unit)) (unit))"
        )
    };

    let if_asked = |then: &str| {
        format!(
            "(if (letc (pv Some ((0 step))) (method request ctx)) (block {then} (unit)) (unit))"
        )
    };
    let step = match has_advance {
        true => format!(
            "{} {remember} (method advance {CHANGED} (field p time)) {}",
            if_asked("(set (field p time) (op + (field p time) (field step elapsed)))"),
            if_asked(&apply("(field step operation)")),
        ),
        false => apply("(method request ctx)"),
    };
    format!(
        "(fn update (p _mailbox ctx) (block {due} (set (field p operation) (variant None ())) \
         (set (field p answer) (variant None ())) {step} (unit)))"
    )
}

/// The functions that the specification of every object has.
fn implicit() -> [SpecSource; 2] {
    let spec = |name: &str, kind, speaks, rest: &str| SpecSource {
        name: name.into(),
        kind,
        speaks,
        source: passage(format!("(fn {name} {rest})")),
        problem: None,
        doc: String::new(),
    };
    [
        spec(ONE_OBJECT, SpecKind::Resilience, Speaks::Size, "(n _parameters) (op == n 1)"),
        // The conditions of every proof exclude panics. This is the claim that needs no more.
        spec(NEVER_PANICS, SpecKind::Property, Speaks::State, "(_s) true"),
    ]
}

/// A claim as a function of systems. It calls the claim itself, which is a helper.
///
/// A round with an operation shows only its `apply`. The `advance` before it is also a round of its
/// own, so the claims see that step and its result there.
fn lifted(owner: &str, claim: &Claim, is_timed: bool) -> SpecSource {
    let Claim { name, kind, subject, .. } = claim;
    let (speaks, parameters, now) = match subject {
        Subject::State => (Speaks::State, "s", "s"),
        _ => (Speaks::Step, "old new", "new"),
    };
    let new = |field: &str| format!("(field (index {now} i) {field})");
    let old = if is_timed { new("before") } else { "(field (index old i) object)".into() };

    let mut arguments = match subject {
        Subject::State => vec![new("object")],
        Subject::Step => vec![old, new("object")],
        Subject::Operation => vec![old, new("object"), "operation".into()],
        Subject::Answer => vec![old, new("object"), "operation".into(), "answer".into()],
    };
    arguments.extend(claim.reads_time.then(|| if is_timed { new("time") } else { "0".into() }));

    let Pos { line, column } = place(claim);
    let mut body = format!("(call@{line}:{column} {owner}::{name} {})", arguments.join(" "));
    if *subject != Subject::State && !(*subject == Subject::Step && is_timed) {
        let without_operation = *kind != SpecKind::Sometimes;
        for field in ["answer", "operation"] {
            let condition = format!("(letc (pv Some ((0 {field}))) {})", new(field));
            body = format!("(if {condition} {body} {without_operation})");
        }
    }

    let body = format!("(method@{line}:{column} forall {now} (lam (i) {body}))");
    let helpers = claim.texts.iter().map(|text| text.clone().into()).collect();
    SpecSource {
        name: name.to_string(),
        kind: kind.clone(),
        speaks,
        source: Passage { text: format!("(fn {name} ({parameters}) {body})").into(), helpers },
        problem: None,
        doc: claim.doc.clone(),
    }
}

/// The first position in the body of a claim.
fn place(claim: &Claim) -> Pos {
    let functions = claim.texts.last().and_then(|text| parse_functions(text).ok());
    let mut at = Pos::default();
    for body in functions.iter().flatten().flat_map(|function| &function.body) {
        body.walk(&mut |e| at = if at == Pos::default() { e.at } else { at });
    }
    at
}
