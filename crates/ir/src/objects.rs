//! Splits the proof of an algorithm that is generic in a `Sequential` object.
//!
//! `Replicated<Lock, Op, bool>` is correct if two algorithms are:
//!
//! - the *general* one, in which objects, operations and answers are numbers, and the prover knows
//!   nothing of the function `apply`;
//! - the object *alone*, which applies any sequence of operations, and must not panic.
//!
//! An object with [`claims`] is an algorithm of its own, which takes the place of the second.
//!
//! The argument for soundness is in `docs/reasons/linearizability.md`.

pub mod claims;

use crate::adversary::uncalled;
use crate::components::generic::replace;
use crate::components::{function, standalone};
use crate::describe::members::called;
use crate::sorts::{self, Ty};
use crate::typed::{Effects, Typed};
use heardof_model::ir::{
    Algorithm, Component, Field, Function, Round, Sort, Speaks, SpecKind, SpecText, Surroundings,
};
use std::collections::BTreeSet;

/// The only field of an object, an operation or an answer of the general algorithm.
const NUMBER: &str = "heardof_number";
const WORD: Sort = Sort::Word("u64");
/// The bounds that let code only copy and compare values.
const PLAIN_BOUNDS: [&str; 3] = ["Value", "Ord", "Copy"];

/// A function of the general algorithm that the prover must take for any function of two numbers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum Unknown {
    /// The first object.
    First,
    /// The object after an operation.
    Next,
    /// The answer to an operation.
    Answer,
}

impl Unknown {
    const ALL: [Unknown; 3] = [Unknown::First, Unknown::Next, Unknown::Answer];

    /// The one that a helper is, or is a copy of.
    pub fn of(helper: &str) -> Option<Unknown> {
        let (_, name) = helper.rsplit_once("$objects::")?;
        Unknown::ALL.into_iter().find(|unknown| unknown.name() == name)
    }

    /// What formulas call it.
    pub fn name(self) -> &'static str {
        match self {
            Unknown::First => "first_object",
            Unknown::Next => "next_object",
            Unknown::Answer => "answer_of",
        }
    }

    /// Its result in executions. They use a register of the largest number, which answers with its
    /// old value.
    pub fn in_executions(self, object: i64, operation: i64) -> i64 {
        match self {
            Unknown::First => 0,
            Unknown::Next => object.max(operation),
            Unknown::Answer => object,
        }
    }

    /// The same as a helper. The cross-check compares the two.
    fn helper(self) -> Function {
        let body = match self {
            Unknown::First => "0",
            Unknown::Next => "(method max object operation)",
            Unknown::Answer => "object",
        };
        let text = function(&format!("(fn unknown (object operation) {body})"));
        let word = Ty::of(&WORD);
        uncalled(text, format!("$objects::{}", self.name()), &[word.clone(), word.clone()], &word)
    }

    fn call(self, operands: &str) -> String {
        format!("(call $objects::{} {operands})", self.name())
    }
}

/// The two algorithms whose proofs together prove an instance.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Split {
    /// The algorithm with an unknown object.
    pub general: Algorithm,
    /// The object without the algorithm.
    pub object: Algorithm,
}

/// `None` unless the algorithm has such a type parameter, and is well typed with numbers for it.
pub fn split(algorithm: &Algorithm) -> Option<Split> {
    let instance = Instance::of(algorithm)?;
    let typed = Typed::new(algorithm).ok()?;

    // The object alone covers only the objects that operations lead to.
    let has_object = |sort: &Sort| sort.any(&|part| part == instance.object);
    let has_other_objects = algorithm.faults.is_some()
        || [&algorithm.input, &algorithm.parameters].into_iter().any(has_object)
        || algorithm.request != *instance.operation && has_object(&algorithm.request);
    // The numbers would join the other values of their type.
    let ranges_over_values =
        typed.all_functions().any(|it| it.effects().contains(Effects::OCCURRING_VALUES));
    if has_other_objects || ranges_over_values {
        return None;
    }

    // The type of answers, such as `bool`, may have other uses. Then one field has to hold them all.
    let mut places = [None].into_iter().chain((0..algorithm.fields.len()).map(Some));
    let general = places.find_map(|field| instance.general(field))?;
    Some(Split { general, object: instance.alone()? })
}

/// The types of the object, if the algorithm has a type parameter `O: Sequential<Op, Answer>`.
pub fn signatures(algorithm: &Algorithm) -> Vec<claims::Signature<'_>> {
    let sort = |wanted: &str| {
        algorithm.generics.iter().find(|(name, ..)| name == wanted).map(|(.., sort)| sort)
    };
    let signature = |[object, operation, answer]: [&str; 3]| {
        let (object, operation, answer) = (sort(object)?, sort(operation)?, sort(answer)?);
        Some(claims::Signature { object, operation, answer })
    };
    object_parameters(algorithm).filter_map(signature).collect()
}

/// The names in each bound `O: Sequential<Op, Answer>`.
fn object_parameters(algorithm: &Algorithm) -> impl Iterator<Item = [&str; 3]> {
    algorithm.generics.iter().filter_map(|(name, bounds, _)| {
        let (_, arguments) = bounds.split(" + ").find_map(|it| it.split_once("Sequential<"))?;
        let (operation, answer) = arguments.strip_suffix('>')?.split_once(',')?;
        Some([name.as_str(), operation.trim(), answer.trim()])
    })
}

/// An algorithm with a type parameter `O: Sequential<Op, Answer>`.
struct Instance<'a> {
    algorithm: &'a Algorithm,
    /// The name of the object's type.
    name: &'static str,
    object: &'a Sort,
    operation: &'a Sort,
    answer: &'a Sort,
    /// The name of the type parameter for answers.
    answer_parameter: &'a str,
    /// The helpers that `apply` and `default` need, with these two.
    of_object: BTreeSet<String>,
    /// The helpers that the other functions need.
    of_algorithm: BTreeSet<String>,
}

impl<'a> Instance<'a> {
    fn of(algorithm: &'a Algorithm) -> Option<Instance<'a>> {
        let mut objects = object_parameters(algorithm);
        let (Some(parameters), None) = (objects.next(), objects.next()) else { return None };

        // Only distinct type parameters keep the algorithm from using a request or an answer as an
        // object, and an answer as an operation. The object alone covers none of that.
        if BTreeSet::from(parameters).len() < parameters.len() {
            return None;
        }

        let is_plain = |bound: &str| PLAIN_BOUNDS.contains(&bound) || bound.contains("Sequential<");
        let [object, operation, answer] = parameters.map(|wanted| {
            let (_, bounds, sort) = algorithm.generics.iter().find(|(name, ..)| name == wanted)?;
            bounds.split(" + ").all(is_plain).then_some(sort)
        });
        let name = Ty::of(object?).users_name()?;

        let own = [format!("{name}::apply"), format!("{name}::default")];
        let of_object = needed(
            algorithm,
            own.iter().map(|it| algorithm.function(it)).collect::<Option<_>>()?,
            &[],
        )?;
        let others = algorithm.all_functions().filter(|it| !of_object.contains(&it.name));
        Some(Instance {
            algorithm,
            name,
            object: object?,
            operation: operation?,
            answer: answer?,
            answer_parameter: parameters[2],
            of_algorithm: needed(algorithm, others.collect(), &own)?,
            of_object,
        })
    }

    /// The general algorithm, with answers everywhere or only in this field of the state.
    fn general(&self, answers_in: Option<usize>) -> Option<Algorithm> {
        let object = (self.object, numbered(self.object, self.name));
        let operation = (self.operation, numbered(self.operation, "AnyOperation"));
        let answer = (self.answer, numbered(self.answer, "AnyAnswer"));
        let pairs = [object, operation, answer];
        // Of two equal sorts, the first pair counts.
        let (_, answer) = pairs.iter().find(|(old, _)| *old == self.answer)?;

        let mut general = self.algorithm.clone();
        if let Some(k) = answers_in {
            let Algorithm { state: Sort::Struct(_, parts), fields, generics, .. } = &mut general
            else {
                return None;
            };
            let (.., parameter) = generics.iter_mut().find(|it| it.0 == self.answer_parameter)?;
            replace(vec![&mut parts[k].1, &mut fields[k].sort, parameter], &pairs);
        }
        replace(general.sorts_mut(), &pairs[..if answers_in.is_some() { 2 } else { 3 }]);

        // It is no instance of anything.
        for (_, bounds, _) in &mut general.generics {
            *bounds = bounds.replace("Sequential<", "AnyObject<");
        }
        general.functions.retain(|helper| self.of_algorithm.contains(&helper.name));
        general.functions.extend(self.unknown_members(Ty::of(answer).users_name()?));
        general.functions.extend(Unknown::ALL.map(Unknown::helper));

        sorts::infer_derived(&mut general, &[self.algorithm]).ok()?;
        Typed::new(&general).ok()?;
        (standalone_digests(&general)? == standalone_digests(self.algorithm)?).then_some(general)
    }

    /// `apply` and `default` of the general algorithm.
    fn unknown_members(&self, answer: &str) -> [Function; 2] {
        let name = self.name;
        let operands = format!("(field self {NUMBER}) (field operation {NUMBER})");
        let apply = format!(
            "(fn {name}::apply (self operation) (changing self (block \
             (let answer (struct {answer} (({NUMBER} {})))) \
             (set (field self {NUMBER}) {}) answer)))",
            Unknown::Answer.call(&operands),
            Unknown::Next.call(&operands),
        );
        let first = Unknown::First.call("0 0");
        let default = format!("(fn {name}::default () (struct {name} (({NUMBER} {first}))))");
        [function(&apply), function(&default)]
    }

    /// An algorithm whose processes apply their requests to an object each.
    fn alone(&self) -> Option<Algorithm> {
        let name = self.name;
        let update = "(fn update (p _mailbox ctx) \
                      (if (letc (pv Some ((0 operation))) (method request ctx)) \
                      (block (method apply (field p object) operation) (unit)) (unit)))";
        let round = Round {
            name: "Apply".into(),
            message: Sort::Unit,
            send: function("(fn send (_p _ctx) (call silent))"),
            update: function(update),
            ready: None,
            doc: String::new(),
        };
        let claim = SpecText {
            name: heardof_model::object::NEVER_PANICS.into(),
            kind: SpecKind::Property,
            speaks: Speaks::State,
            problem: None,
            doc: "Every operation is defined on every object that operations lead to.".into(),
            function: function("(fn never_panics (_s) true)"),
        };

        let locals = self.algorithm.local_types().chain([self.answer]);
        let helpers =
            self.algorithm.functions.iter().filter(|it| self.of_object.contains(&it.name));
        let field =
            Field { name: "object", sort: self.object.clone(), output: false, ghost: false };
        let mut alone = Algorithm {
            name: crate::describe::snake_case(name),
            type_name: format!("{name}Alone"),
            doc: String::new(),
            generics: vec![],
            own_types: locals.cloned().collect(),
            imported_types: vec![],
            state: Sort::Struct(
                heardof_model::datum::interned(&format!("{name}Alone")),
                vec![(field.name, field.sort.clone())],
            ),
            fields: vec![field],
            parameters: Sort::Unit,
            request: self.operation.clone(),
            input: Sort::Unit,
            transferable: false,
            init: function(&format!(
                "(fn init (_input _ctx) (struct Self ((object (call {name}::default)))))"
            )),
            halted: None,
            coordinator: None,
            faults: None,
            rounds: vec![round],
            functions: helpers.cloned().collect(),
            specs: vec![claim],
            problems: vec![],
            components: vec![],
            adversary: None,
            surroundings: Surroundings::default(),
        };

        sorts::infer_derived(&mut alone, &[self.algorithm]).ok()?;
        Typed::new(&alone).ok().map(|_| alone)
    }
}

/// A struct with one number in the place of `sort`. Written types may use the name of the latter.
fn numbered(sort: &Sort, otherwise: &'static str) -> Sort {
    Sort::Struct(Ty::of(sort).users_name().unwrap_or(otherwise), vec![(NUMBER, WORD)])
}

/// The names of the `pending` functions and of all that they call, except through `excluded`.
fn needed<'a>(
    algorithm: &'a Algorithm,
    mut pending: Vec<&'a Function>,
    excluded: &[String],
) -> Option<BTreeSet<String>> {
    let resolution = sorts::resolve(algorithm).ok()?;
    let mut names = BTreeSet::from_iter(pending.iter().map(|it| it.name.clone()));

    while let Some(caller) = pending.pop() {
        let mut callees = vec![];
        caller.body.iter().for_each(|it| it.walk(&mut |e| callees.extend(called(&resolution, e))));
        for callee in callees.into_iter().filter(|callee| !excluded.contains(callee)) {
            pending.extend(algorithm.function(&callee).filter(|_| names.insert(callee)));
        }
    }
    Some(names)
}

/// What identifies the proofs of its components.
fn standalone_digests(algorithm: &Algorithm) -> Option<Vec<u64>> {
    let digest = |component: &Component| Some(standalone(component, algorithm).ok()?.digest());
    algorithm.components.iter().map(digest).collect()
}
