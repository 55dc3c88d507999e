//! From registered texts to one [`Algorithm`].

mod composed;
mod imported;
mod local;
pub(crate) mod members;
mod names;
mod pool;
mod references;
mod roles;
mod wrapped;

pub use composed::Contained;
pub use names::check_requirement_names;

use crate::adversary;
use crate::calls::provided::{self, Provided};
use crate::components::rounds::Declaration;
use crate::sorts::{MissingMember, SortError, bodies, dropped, missing};
use heardof_model::datum::Sort;
use heardof_model::declarations::Declarations;
use heardof_model::ir::text::TextError;
use heardof_model::ir::{self, Algorithm, Function, Pos, SpecText};
use heardof_model::ir::{Component, Surroundings};
use heardof_model::process::Rounds;
use heardof_model::spec::{Spec, Specified};
use heardof_model::value::Value;
use pool::TextReader;
use std::fmt;

pub use heardof_model::registration::*;
pub use heardof_model::spec::Source;

/// Why an algorithm has no description.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum DescribeError {
    /// A text does not parse: an error of the attributes, not of the user.
    Text {
        /// The item.
        of: String,
        /// What is wrong.
        error: TextError,
    },
    /// A function that the traits demand is not in the text.
    Missing {
        /// The item.
        of: String,
        /// The function.
        function: &'static str,
    },
    /// Two helpers or methods have one name, and calls name no more than that.
    Ambiguous {
        /// The name.
        function: String,
        /// Where the body of the one begins.
        first: Pos,
        /// Where the body of the other begins; the file may be another.
        second: Pos,
    },
    /// Helpers or methods that call each other in a circle.
    Cycle {
        /// The cycle: each function calls the next, and the last calls the first.
        functions: Vec<String>,
        /// Where the body of the first begins.
        at: Pos,
    },
    /// An algorithm is generic in an object that needs the time.
    Clock {
        /// The type of the object.
        object: String,
    },
    /// The sorts do not fit.
    Sort(SortError),
}

impl fmt::Display for DescribeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DescribeError::Text { of, error } => {
                write!(f, "the IR of {of} does not parse: {error}")
            }
            DescribeError::Missing { of, function } => write!(f, "{of} has no `{function}`"),
            DescribeError::Ambiguous { function, first, second } => {
                write!(
                    f,
                    "two functions are called `{function}`, {first} and {second}: give one of \
                     them another name"
                )
            }
            DescribeError::Cycle { functions, at } => {
                let calls: Vec<String> = functions
                    .iter()
                    .chain(functions.first())
                    .map(|name| format!("`{name}`"))
                    .collect();
                write!(
                    f,
                    "recursion, {at}: {}; write `#[native(\"why\")]` on one of them, or remove \
                     the recursion",
                    calls.join(" calls ")
                )
            }
            DescribeError::Clock { object } => write!(
                f,
                "`{object}` has `advance`, and an algorithm has no clock to call it; remove the \
                 algorithm from `cli!`, and run the object as a service on the log"
            ),
            DescribeError::Sort(error) => write!(f, "{error}"),
        }
    }
}

impl std::error::Error for DescribeError {}

/// `LastVoting` → `last_voting`
pub fn snake_case(name: &str) -> String {
    let mut out = String::new();
    for (k, c) in name.chars().enumerate() {
        if c.is_uppercase() && k > 0 {
            out.push('_');
        }
        out.extend(c.to_lowercase());
    }
    out
}

/// The algorithm `P` as data, with every sort inferred.
pub fn describe<P: Described>() -> Result<Algorithm, DescribeError> {
    if let Some(algorithm) = P::read() {
        return Ok(algorithm);
    }
    let spec = |spec: Spec<P>| SpecSource {
        speaks: spec.run.speaks(),
        name: spec.name.to_string(),
        kind: spec.kind,
        source: spec.source.into(),
        problem: spec.problem.map(str::to_string),
        doc: spec.doc.to_string(),
    };
    let generic =
        |(name, bounds, sort): (&str, &str, Sort)| (name.to_string(), bounds.to_string(), sort);
    let mut declarations = Declarations::default();
    let types = [
        P::declare,
        P::Parameters::declare,
        P::Request::declare,
        P::Input::declare,
        P::Rounds::declare_messages,
        P::declare_local_types,
    ];
    types.iter().for_each(|declare| declare(&mut declarations));

    let mut collector =
        composed::Collector { declarations, contained: Contained::default(), error: None };
    P::Rounds::visit_components(&mut collector);
    P::visit_called(&mut collector);
    collector.error.take().map_or(Ok(()), Err)?;

    let texts = Texts {
        name: snake_case(P::type_name()),
        type_name: P::type_name().to_string(),
        doc: P::doc().to_string(),
        process: P::source().into(),
        rounds: P::Rounds::texts(),
        sources: P::sources().into_iter().map(Passage::from).collect(),
        specs: P::specs().into_iter().map(spec).collect(),
        generics: P::generics().into_iter().map(generic).collect(),
        fields: P::fields(),
        state: P::sort(),
        parameters: P::Parameters::sort(),
        request: P::Request::sort(),
        input: P::Input::sort(),
        transferable: P::transferable(),
        problems: P::problems().into_iter().map(str::to_string).collect(),
    };
    collector.assemble(texts, P::heardof_surroundings())
}

/// What is known of `P` without its text: the sorts and the names. Every function is native.
pub fn outline<P: Specified>() -> Algorithm {
    let function = |name: &str| Function {
        name: name.to_string(),
        params: vec![],
        body: Err("its IR is not available".into()),
    };
    let round = |(name, message): (&str, Sort)| ir::Round {
        name: name.to_string(),
        message,
        send: function("send"),
        update: function("update"),
        ready: None,
        doc: String::new(),
    };
    let spec = |spec: Spec<P>| SpecText {
        name: spec.name.to_string(),
        speaks: spec.run.speaks(),
        kind: spec.kind,
        problem: None,
        doc: String::new(),
        function: function(spec.name),
    };
    let type_name = P::type_name();
    Algorithm {
        name: snake_case(type_name),
        type_name: type_name.to_string(),
        doc: String::new(),
        generics: vec![],
        state: P::sort(),
        fields: P::fields(),
        parameters: P::Parameters::sort(),
        request: P::Request::sort(),
        input: P::Input::sort(),
        transferable: P::transferable(),
        init: function("init"),
        halted: None,
        coordinator: None,
        faults: None,
        rounds: P::Rounds::names().into_iter().zip(P::Rounds::messages()).map(round).collect(),
        functions: vec![],
        specs: P::specs().into_iter().map(spec).collect(),
        problems: vec![],
        own_types: vec![],
        imported_types: vec![],
        components: vec![],
        adversary: None,
        surroundings: Surroundings::default(),
    }
}

/// What an algorithm says of itself, as its attributes wrote it or as a reader found it. Here its
/// types end: the rest is compiled once, not for each.
#[derive(Clone, Debug)]
pub struct Texts {
    /// The name of the algorithm: `last_voting`.
    pub name: String,
    /// The name of the state type: `LastVoting`.
    pub type_name: String,
    /// The documentation of the state type.
    pub doc: String,
    /// The functions of `impl Process`, as far as they are written.
    pub process: Passage,
    /// The rounds of a phase.
    pub rounds: Vec<RoundSource>,
    /// Methods that the problems ask for, and unmarked functions of the specification.
    pub sources: Vec<Passage>,
    /// The marked functions, those of the problems first.
    pub specs: Vec<SpecSource>,
    /// Generic parameters: name, bounds as written, sort.
    pub generics: Vec<(String, String, Sort)>,
    /// The fields of the state with their marks.
    pub fields: Vec<ir::Field>,
    /// The sort of the state.
    pub state: Sort,
    /// The sort of the parameters.
    pub parameters: Sort,
    /// The sort of requests.
    pub request: Sort,
    /// The sort of the input.
    pub input: Sort,
    /// Whether a process that has halted passes on its outputs.
    pub transferable: bool,
    /// The names of the problems.
    pub problems: Vec<String>,
}

/// A marked function of the specification.
#[derive(Clone, Debug)]
pub struct SpecSource {
    /// Its name.
    pub name: String,
    /// What it is.
    pub kind: ir::SpecKind,
    /// What it speaks of.
    pub speaks: ir::Speaks,
    /// Its text: one function.
    pub source: Passage,
    /// The problem it comes from, if not the algorithm's own.
    pub problem: Option<String>,
    /// Its documentation.
    pub doc: String,
}

/// One algorithm of these texts, with every sort inferred.
/// `declarations` is what the types say beyond their sorts, and `contained` has the algorithms
/// inside this one.
pub fn assemble(
    texts: Texts,
    declarations: &Declarations,
    contained: &Contained,
) -> Result<Algorithm, DescribeError> {
    let mut draft = draft(texts, declarations, contained)?;
    let imports = composed::add_stubs(&mut draft.algorithm, &contained.called)?;
    let mut algorithm = resolved(draft.algorithm, &draft.offered, declarations)?;
    composed::complete(&mut algorithm, &draft.components, imports, contained)?;
    // What the extension refuses is an error of the source.
    let extended = adversary::extended(&algorithm).map_err(DescribeError::Sort)?;
    extended.iter().try_for_each(check_requirement_names).map_err(DescribeError::Sort)?;
    Ok(algorithm)
}

/// The methods and defaults that these texts need, and that `declarations` lacks. The result is
/// empty if another error comes first; [`assemble`] reports that.
pub fn missing_members(
    texts: Texts,
    declarations: &Declarations,
    contained: &Contained,
) -> Vec<MissingMember> {
    let find = || -> Result<_, DescribeError> {
        let Draft { mut algorithm, offered, .. } = draft(texts, declarations, contained)?;
        composed::add_stubs(&mut algorithm, &contained.called)?;
        members::take_hidden(&mut algorithm);
        bodies::take_complete(&mut algorithm);
        resolve_names(&mut algorithm)?;

        let methods = missing::methods(&algorithm);
        if !methods.is_empty() {
            return Ok(methods);
        }

        members::keep_called(&mut algorithm, &offered)?;
        members::missing_defaults(&algorithm)
    };
    find().unwrap_or_default()
}

/// An algorithm whose names and sorts are not resolved yet.
struct Draft {
    algorithm: Algorithm,
    /// The members in its pool, which it may or may not call.
    offered: Vec<String>,
    components: Vec<Component>,
}

/// Parses the texts, and pools their helpers.
fn draft(
    texts: Texts,
    declarations: &Declarations,
    contained: &Contained,
) -> Result<Draft, DescribeError> {
    let type_name = texts.type_name;
    let mut reader = TextReader::new(type_name.clone());
    let mut process = reader.read(&texts.process)?;
    let mut take =
        |name: &str| process.iter().position(|f| f.name == name).map(|k| process.remove(k));
    let init =
        take("init").ok_or(DescribeError::Missing { of: type_name.clone(), function: "init" })?;
    let (halted, coordinator, faults) = (take("halted"), take("coordinator"), take("faults"));
    let is_late = take("LATE_MESSAGES").is_some();
    let restart = take("restart");
    let (rounds, declared) = phase(&mut reader, texts.rounds, &contained.components)?;
    let mut overridden = vec![];
    for (k, source) in texts.sources.iter().enumerate() {
        let functions = reader.read(source)?;
        if let Some(problem) = texts.problems.get(k) {
            overridden.extend(functions.iter().filter_map(|f| Provided::of(problem, &f.name)));
        }
        // The methods of the problems come first. Compiled code would run an overriding function,
        // and the prover would read the problem's.
        let of_problem = texts.specs.iter().filter(|spec| {
            spec.problem.is_some() && spec.problem.as_ref() == texts.problems.get(k)
        });
        if let Some(f) =
            functions.iter().find(|f| of_problem.clone().any(|spec| spec.name == f.name))
        {
            return Err(names::error(
                f,
                format!("`{}` overrides a marked function of the problem; delete it", f.name),
            ));
        }
        reader.add(functions)?;
    }
    let mut specs = vec![];
    for SpecSource { name, kind, speaks, source, problem, doc } in texts.specs {
        let function = reader.read(&source)?.pop();
        let function =
            function.ok_or(DescribeError::Missing { of: name.clone(), function: "body" })?;
        specs.push(wrapped::wrapped(SpecText { name, kind, speaks, problem, doc, function }));
    }
    let mut algorithm = Algorithm {
        name: texts.name,
        type_name,
        doc: texts.doc,
        generics: texts.generics,
        state: texts.state,
        fields: texts.fields,
        parameters: texts.parameters,
        request: texts.request,
        input: texts.input,
        transferable: texts.transferable,
        init,
        halted,
        coordinator,
        faults,
        rounds,
        functions: vec![],
        specs,
        problems: texts.problems,
        own_types: vec![],
        imported_types: vec![],
        components: vec![],
        adversary: None,
        surroundings: Surroundings::default(),
    };

    let restart = adversary::declare(&mut algorithm, is_late, restart, declarations);
    reader.add(Vec::from_iter(restart))?;
    reader.add(provided::helpers(&algorithm, &overridden))?;

    let mut components = vec![];
    for declaration in declared {
        let helpers = declaration.place(&mut algorithm, &mut components);
        reader.add(helpers.map_err(DescribeError::Sort)?)?;
    }
    let types = [declarations.local_types.clone(), contained.sorts()].concat();
    algorithm.own_types = local::missing(&algorithm, &types)?;
    let offered = members::add(&mut algorithm, reader, declarations)?;
    names::unplace_library(&mut algorithm);
    Ok(Draft { algorithm, offered, components })
}

/// An assembled algorithm with one more helper, which was translated from Rust and which nothing
/// calls.
pub fn with_helper(algorithm: &Algorithm, helper: Function) -> Result<Algorithm, DescribeError> {
    let mut extended = algorithm.clone();
    extended.functions.push(helper);

    bodies::take_complete(&mut extended);
    imported::qualify(&mut extended)?;
    members::spell_out_sequences(&mut extended)?;
    crate::sorts::infer_last_helper(&mut extended).map_err(DescribeError::Sort)?;
    Ok(extended)
}

/// Resolves the names of an algorithm, and infers its sorts. The `offered` functions stay only if
/// they are called.
fn resolved(
    mut algorithm: Algorithm,
    offered: &[String],
    declarations: &Declarations,
) -> Result<Algorithm, DescribeError> {
    let hidden = members::take_hidden(&mut algorithm);
    let complete = bodies::take_complete(&mut algorithm);
    resolve_names(&mut algorithm)?;
    if let Some(mut complete) = complete {
        // A name that stays unqualified makes the complete bodies untypable, which is allowed.
        let _ = imported::qualify(&mut complete);
        dropped::ascribe_literals(&mut algorithm, &complete, declarations)
            .map_err(DescribeError::Sort)?;
    }
    members::keep_called(&mut algorithm, offered)?;
    local::keep_used(&mut algorithm)?;
    let resolution = crate::sorts::resolve(&algorithm).map_err(DescribeError::Sort)?;
    pool::no_cycles(&algorithm.functions, &|e| members::called(&resolution, e))?;
    members::check(&algorithm, &resolution, &hidden)?;
    references::check(&algorithm, &resolution)?;
    crate::sorts::infer_lowered(&mut algorithm, declarations).map_err(DescribeError::Sort)?;
    // Every tool starts from the typed program, so its limits are errors of the source.
    crate::typed::Typed::new(&algorithm).map_err(DescribeError::Sort)?;
    Ok(algorithm)
}

/// The steps that inference relies on.
fn resolve_names(algorithm: &mut Algorithm) -> Result<(), DescribeError> {
    pool::no_cycles(&algorithm.functions, &pool::by_name)?;
    names::check(algorithm)?;
    roles::check(algorithm)?;
    imported::qualify(algorithm)?;
    members::spell_out_sequences(algorithm)
}

/// The algorithm's own rounds, and the declarations of its components.
fn phase(
    reader: &mut TextReader,
    sources: Vec<RoundSource>,
    components: &[Algorithm],
) -> Result<(Vec<ir::Round>, Vec<Declaration>), DescribeError> {
    let mut rounds = vec![];
    let mut declared = vec![];
    for (position, source) in sources.into_iter().enumerate() {
        let functions = reader.read(&source.source)?;
        let is_component = functions.iter().any(|function| function.name == "input");
        match components.get(declared.len()).filter(|_| is_component).cloned() {
            Some(algorithm) => {
                declared.push(Declaration { position, name: source.name, functions, algorithm });
            }
            None => rounds.push(round(source, functions)?),
        }
    }
    Ok((rounds, declared))
}

fn round(round: RoundSource, mut functions: Vec<Function>) -> Result<ir::Round, DescribeError> {
    let mut take = |name: &'static str| {
        functions.iter().position(|f| f.name == name).map(|k| functions.remove(k))
    };
    let missing = |function| DescribeError::Missing { of: round.name.clone(), function };
    Ok(ir::Round {
        name: round.name.clone(),
        message: round.message,
        send: take("send").ok_or(missing("send"))?,
        update: take("update").ok_or(missing("update"))?,
        ready: take("ready"),
        doc: round.doc,
    })
}
