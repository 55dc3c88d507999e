//! [`Interpreted`] and [`evaluate`]: the evaluator ([`Program`]) behind a constructor that cannot
//! fail.

use crate::datum::Datum;
use crate::ir::ascription::Ascription;
use crate::ir::sorts::SortError;
use crate::ir::{Algorithm, Expr, Function, Speaks, widths};
use crate::machine::{Compiled, Machine, Moment, Stuck, Subject};
use crate::mailbox::Tape;
use crate::mailbox::{Mailbox, Outbox};
use crate::process::{Faults, Progress};
use crate::program::{Fragment, Program};
use crate::typed::Resolution;
use crate::typed::Typed;
use crate::{Phase, Pid};
use std::sync::Arc;
use std::sync::OnceLock;

/// The IR of an algorithm as a [`Machine`]. If its types do not fit, every step is stuck with
/// [`Stuck::Sort`].
#[derive(Clone, Debug)]
pub struct Interpreted {
    program: Result<Program, (Algorithm, SortError)>,
    wide: OnceLock<Option<Algorithm>>,
}

impl Interpreted {
    /// The machine of an algorithm.
    pub fn new(algorithm: Algorithm) -> Self {
        Interpreted {
            program: Program::new(&algorithm).map_err(|error| (algorithm, error)),
            wide: OnceLock::new(),
        }
    }

    /// The machine that interprets the typed program of another one. **No stable API.**
    #[doc(hidden)]
    pub fn of(machine: &dyn Machine) -> Self {
        let program = machine
            .typed_program()
            .map(Program::of_typed)
            .map_err(|error| (machine.algorithm().clone(), error));
        Interpreted { program, wide: OnceLock::new() }
    }

    /// The form of the algorithm in which calculations name their integer type ([`widths`]).
    /// [`evaluate`] takes parts of this one.
    #[expect(deprecated, reason = "this function promises that form")]
    pub fn text(&self) -> &Algorithm {
        self.wide
            .get_or_init(|| widths::with_widths(self.algorithm()).ok().flatten())
            .as_ref()
            .unwrap_or(self.algorithm())
    }

    /// The evaluator.
    ///
    /// # Errors
    /// If the types of the algorithm do not fit.
    pub fn program(&self) -> Result<&Program, Stuck> {
        self.program.as_ref().map_err(|(_, error)| Stuck::Sort(error.to_string()))
    }
}

impl Machine for Interpreted {
    fn typed_program(&self) -> Result<Arc<Typed>, SortError> {
        self.program.as_ref().map_err(|(_, error)| error.clone())?.typed_program()
    }
    fn algorithm(&self) -> &Algorithm {
        self.program.as_ref().map_or_else(|(algorithm, _)| algorithm, Machine::algorithm)
    }
    fn init(&self, input: &Datum, at: &Moment<'_>) -> Result<Datum, Stuck> {
        self.program()?.init(input, at)
    }
    fn halted(&self, state: &Datum) -> Result<bool, Stuck> {
        self.program()?.halted(state)
    }
    fn coordinator(&self, phase: Phase, n: usize, parameters: &Datum) -> Result<Pid, Stuck> {
        self.program()?.coordinator(phase, n, parameters)
    }
    fn faults(&self, parameters: &Datum) -> Result<Faults, Stuck> {
        self.program()?.faults(parameters)
    }
    fn send(&self, k: usize, state: &Datum, at: &Moment<'_>) -> Result<Outbox<Datum>, Stuck> {
        self.program()?.send(k, state, at)
    }
    fn update(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        self.program()?.update(k, state, mailbox, at)
    }
    fn restart(
        &self,
        state: &Datum,
        choices: Option<&Arc<Tape>>,
        at: &Moment<'_>,
    ) -> Result<Datum, Stuck> {
        self.program()?.restart(state, choices, at)
    }
    fn ready(
        &self,
        k: usize,
        state: &Datum,
        mailbox: &Mailbox<Datum>,
        at: &Moment<'_>,
    ) -> Result<Progress, Stuck> {
        self.program()?.ready(k, state, mailbox, at)
    }
    fn holds(&self, spec: usize, of: Subject<'_>) -> Result<bool, Stuck> {
        self.program()?.holds(spec, of)
    }
}

impl Compiled for Interpreted {
    fn digest_state(&self, state: &Datum) -> Result<u64, Stuck> {
        self.program()?.digest_state(state)
    }
    fn digest_message(&self, k: usize, message: &Datum) -> Result<u64, Stuck> {
        self.program()?.digest_message(k, message)
    }
}

/// Evaluates an expression of [`Interpreted::text`], such as a conjunct of a predicate. `names` are
/// the variables that stand for `subject`, and `values` the other free variables. Each call infers
/// types and compiles the expression.
pub fn evaluate<'a>(
    machine: &'a Interpreted,
    e: &'a Expr,
    subject: Subject<'a>,
    names: &[&'a str],
    values: &[(&'a str, Datum)],
) -> Result<Datum, Stuck> {
    let (speaks, subjects): (Speaks, &[&str]) = match subject {
        Subject::State(_) => (Speaks::State, &["System"]),
        Subject::Step(..) => (Speaks::Step, &["System", "System"]),
        Subject::Heard(_) => (Speaks::Heard, &["HeardOf"]),
        Subject::StateHeard(..) => (Speaks::StateHeard, &["System", "HeardOf"]),
        Subject::HeardTwice(..) => (Speaks::HeardTwice, &["HeardOf", "HeardOf"]),
        Subject::Size(n, parameters) => {
            let given = names
                .iter()
                .copied()
                .zip([Datum::nat(n), parameters.clone()])
                .chain(values.iter().cloned());
            return evaluate_with(
                machine,
                e,
                (Speaks::Size, subject),
                &[],
                &given.collect::<Vec<_>>(),
            );
        }
    };
    evaluate_with(
        machine,
        e,
        (speaks, subject),
        &names.iter().copied().zip(subjects.iter().copied()).collect::<Vec<_>>(),
        values,
    )
}

/// Adds `e` to the algorithm as a helper whose parameters have written types, and runs that.
fn evaluate_with(
    machine: &Interpreted,
    e: &Expr,
    (speaks, subject): (Speaks, Subject<'_>),
    subjects: &[(&str, &str)],
    values: &[(&str, Datum)],
) -> Result<Datum, Stuck> {
    let with_helper = |(result, unsigned, signed): (&str, &str, &str)| {
        let subjects = subjects.iter().map(|(name, ty)| (*name, ty.to_string()));
        let params: Vec<_> = subjects
            .chain(values.iter().map(|(name, value)| (*name, type_of(value, unsigned, signed))))
            .collect();
        let ascribe =
            |inner, variable, written| Expr::new(Ascription { variable, written }.around(inner));
        let body = params.iter().fold(ascribe(e.clone(), None, result), |body, (name, ty)| {
            ascribe(body, Some(name), ty)
        });
        let mut algorithm = machine.algorithm().clone();
        let params = params.iter().map(|(name, _)| name.to_string()).collect();
        algorithm.functions.push(Function {
            name: "the expression".into(),
            params,
            body: Ok(body),
        });
        algorithm
    };
    // A `Datum` does not know the width of its numbers: they are 64 bits wide unless the expression
    // demands otherwise.
    let widths =
        [("usize", "usize", "i64"), ("_", "usize", "i64"), ("_", "u64", "i64"), ("_", "_", "i64")];
    let algorithm = widths
        .into_iter()
        .map(with_helper)
        .find(|a| Resolution::of(a).is_ok())
        .unwrap_or_else(|| with_helper(("_", "_", "_")));
    let wrong = |error: SortError| Stuck::Sort(error.to_string());
    let (resolution, program) =
        (Resolution::of(&algorithm).map_err(wrong)?, Program::new(&algorithm).map_err(wrong)?);
    let index = algorithm.functions.len() - 1;
    let (written, typed) = (&algorithm.functions[index], &program.typed().helpers[index]);
    let body = typed.body.as_ref().map_err(|reason| Stuck::Native(reason.clone()))?;
    let sort = |ty: Option<&_>| {
        ty.and_then(|ty| resolution.sort(ty))
            .ok_or_else(|| Stuck::Sort("expected a plain value".into()))
    };
    let values = written.params[subjects.len()..]
        .iter()
        .zip(values)
        .map(|(name, (_, value))| Ok((sort(resolution.bound(name))?, value)));
    let (subjects, variables) = typed.params.split_at(subjects.len());
    let values: Vec<_> = values.collect::<Result<_, Stuck>>()?;
    Fragment::new(&program, speaks, subjects, variables, body).value(
        &program,
        subject,
        &values,
        &sort(Some(&body.ty))?,
    )
}

/// The Rust type of a value, with `_` where the value does not show it.
fn type_of(value: &Datum, unsigned: &str, signed: &str) -> String {
    let of = |part: Option<&Datum>| part.map_or("_".into(), |part| type_of(part, unsigned, signed));
    if let Some(elements) = value.as_sequence() {
        return format!("Vec<{}>", of(elements.first()));
    }
    if let Some(contents) = value.as_btree() {
        return format!("BTree{}", of(Some(contents)));
    }
    match value {
        Datum::Unit => "()".into(),
        Datum::Bool(_) => "bool".into(),
        Datum::Nat(_) => unsigned.into(),
        Datum::Int(_) => signed.into(),
        Datum::Text(_) => "String".into(),
        Datum::Pid(_) => "Pid".into(),
        Datum::Phase(_) => "Phase".into(),
        Datum::Tuple(items) => {
            format!("({})", items.iter().map(|item| of(Some(item)) + ",").collect::<String>())
        }
        Datum::Option(inner) => format!("Option<{}>", of(inner.as_deref())),
        Datum::Struct(name, ..) => name.to_string(),
        Datum::Variant(..) => "_".into(),
        Datum::Set(elements) => format!("Set<{}>", of(elements.first())),
        Datum::Map(entries) => {
            format!("Map<{}, {}>", of(entries.keys().next()), of(entries.values().next()))
        }
    }
}
