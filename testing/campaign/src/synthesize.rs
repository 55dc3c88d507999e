//! Generates well-typed Rust algorithms from the table of built-in operations.
//!
//! The generator works from types: to produce a `bool` it may choose any row of the table whose
//! result unifies with `bool`, and then produces that row's receiver and arguments (`calls`). It
//! tracks references and what rustc can infer, so rustc accepts its output. This file generates the
//! items; `expression`, `patterns`, `statements` and `spec` generate their bodies.

mod calls;
mod expression;
mod patterns;
mod scope;
mod spec;
mod statements;

use crate::dice::Dice;
use crate::tree::{
    Binding, DataType, Integer, Item, Kind, Node, Part, Role, STATE_NAME, Slot, Source, Symbol, Ty,
    Variant, code, separated,
};
use expression::Inference::Expected;
use heardof_builtins::{Builtin, Effects, Owner};
use scope::Scope;
use std::collections::BTreeSet;
use std::rc::Rc;

/// What an algorithm is generated for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Profile {
    /// The comparison with compiled code: all types, extreme numbers, faults, every signature of a
    /// specification function.
    Broad,
    /// The model checker: few states, rare panics, and claims that depend on the communication
    /// predicate.
    Checkable,
}

/// Any run of this many consecutive seeds of the broad profile uses every operation.
pub const SEEDS_FOR_ALL_OPERATIONS: u64 = 24;
/// How often a seed is redrawn until it uses the operations that are assigned to it.
const MAX_ATTEMPTS: usize = 500;

/// The operations that this generator calls. The others are in the grammar of [`crate::ordinary`].
pub fn operations() -> impl Iterator<Item = Builtin> {
    let is_ordinary = |owner| {
        matches!(owner, Owner::Word | Owner::New | Owner::Vec | Owner::Adapter | Owner::Consumer)
    };
    Builtin::ALL
        .iter()
        .copied()
        .filter(move |operation| operation.is_public() && !is_ordinary(operation.owner()))
}

/// The algorithm of a seed, and the operations that were drawn for it.
pub fn synthesize(seed: u64, profile: Profile) -> (Source, BTreeSet<Builtin>) {
    let assigned = operations()
        .skip((seed % SEEDS_FOR_ALL_OPERATIONS) as usize)
        .step_by(SEEDS_FOR_ALL_OPERATIONS as usize);
    let wanted: BTreeSet<Builtin> =
        if profile == Profile::Broad { assigned.collect() } else { BTreeSet::new() };
    let mut generator = Generator::run(Dice::new(seed), profile, &wanted);
    for _ in 1..MAX_ATTEMPTS {
        if wanted.is_subset(&generator.used) {
            break;
        }
        generator = Generator::run(generator.dice, profile, &wanted);
    }
    (generator.source, generator.used)
}

struct Generator {
    dice: Dice,
    profile: Profile,
    source: Source,
    /// The types to draw from. A short list lets expressions find variables of their type.
    palette: Vec<Ty>,
    state: Ty,
    parameters: Ty,
    request: Ty,
    helpers: Vec<Helper>,
    /// Operations that are preferred until they are used.
    wanted: BTreeSet<Builtin>,
    used: BTreeSet<Builtin>,
}

#[derive(Clone)]
struct Helper {
    name: Symbol,
    parameters: Vec<Ty>,
    result: Ty,
}

impl Generator {
    fn run(dice: Dice, profile: Profile, wanted: &BTreeSet<Builtin>) -> Generator {
        let mut generator = Generator {
            dice,
            profile,
            source: Source::default(),
            palette: vec![],
            state: Ty::Unit,
            parameters: Ty::Unit,
            request: Ty::Unit,
            helpers: vec![],
            wanted: wanted.clone(),
            used: BTreeSet::new(),
        };
        generator.algorithm();
        generator
    }

    /// True with the probability, in percent, for this profile.
    fn chance(&mut self, broad: usize, checkable: usize) -> bool {
        self.dice.percent(if self.profile == Profile::Broad { broad } else { checkable })
    }

    fn algorithm(&mut self) {
        self.types();
        let flag = self.state_type();
        while self.helpers.len() < 2 && self.chance(30, 15) {
            self.helper();
        }
        let count = 1 + usize::from(self.chance(15, 25));
        let rounds: Vec<Symbol> = ["First", "Second"][..count]
            .iter()
            .map(|name| self.source.declare(*name, Kind::Type))
            .collect();
        self.process(&rounds, flag);
        for round in &rounds {
            self.round(*round, flag.filter(|_| Some(round) == rounds.last()));
        }
        self.spec(&rounds, flag);
    }

    fn item(&mut self, declares: Option<Symbol>, parts: Vec<Part>) {
        self.source.items.push(Item { declares, parts });
    }

    fn integer_type(&mut self) -> Ty {
        Ty::Integer(*self.dice.one_of(&Integer::STORABLE))
    }

    /// A type of the palette.
    fn data_type(&mut self) -> Ty {
        self.dice.one_of(&self.palette).clone()
    }

    /// Fills the palette and declares the data types.
    fn types(&mut self) {
        let integer = self.integer_type();
        self.palette = vec![Ty::Bool, integer.clone(), integer.clone(), integer.clone().option()];
        for (ty, broad, checkable) in
            [(Ty::USIZE, 50, 30), (Ty::Pid, 40, 10), (Ty::Phase, 20, 5), (Ty::Pid.set(), 30, 10)]
        {
            if self.chance(broad, checkable) {
                self.palette.push(ty);
            }
        }
        if self.chance(50, 10) {
            let other = self.integer_type();
            self.palette.push(other);
        }
        // Collections have few element types, so that the algorithms of a batch share their
        // instantiations.
        let byte = Ty::Integer(Integer::U8);
        let compound = [
            (Ty::Tuple(vec![integer.clone(), integer.clone()]), 15, 5),
            (Ty::Tuple(vec![Ty::Bool, integer.clone().option()]), 10, 5),
            (Ty::Bool.option().option(), 10, 5),
            (integer.clone().set(), 20, 5),
            (Ty::Map(Box::new(Ty::Pid), Box::new(byte.clone())), 10, 2),
            (Ty::Map(Box::new(byte), Box::new(Ty::Bool)), 10, 2),
        ];
        for (ty, broad, checkable) in compound {
            if self.chance(broad, checkable) {
                self.palette.push(ty);
            }
        }
        if self.chance(12, 15) {
            let variants = [
                ("Idle", vec![]),
                ("Count", vec![("", integer.clone())]),
                ("Vote", vec![("yes", Ty::Bool), ("by", integer.clone().option())]),
            ];
            let mode = self.declare_data("Mode", variants.into());
            self.palette.extend([mode.clone(), mode]);
        }
        if self.chance(8, 8) {
            let entry = self.declare_data(
                "Entry",
                vec![("", vec![("weight", integer.clone()), ("valid", Ty::Bool)])],
            );
            self.palette.extend([entry.clone(), entry]);
        }
        if self.chance(12, 12) {
            self.parameters = self.declare_data("Limits", vec![("", vec![("f", Ty::USIZE)])]);
        }
        if self.chance(20, 8) {
            self.request = if self.profile == Profile::Broad { integer } else { Ty::Bool };
        }
    }

    /// Declares an enum, or a struct if the only variant has the empty name. Fields with the empty
    /// name are positional.
    fn declare_data(&mut self, name: &str, shapes: Vec<(&str, Vec<(&str, Ty)>)>) -> Ty {
        let name = self.source.declare(name, Kind::Type);
        let mut declare =
            |name: &str, kind: Kind| (!name.is_empty()).then(|| self.source.declare(name, kind));
        let mut variants = vec![];
        for (variant, fields) in shapes {
            let fields =
                fields.into_iter().map(|(field, ty)| (declare(field, Kind::Field), ty)).collect();
            variants.push(Variant { name: declare(variant, Kind::Variant), fields });
        }
        let definition = |variant: &Variant| {
            let visibility = if variant.name.is_some() { "" } else { "pub " };
            let field = |(name, ty): &(Option<Symbol>, Ty)| {
                name.map_or_else(|| code![ty], |name| code![visibility, name, ": ", ty])
            };
            let fields = separated(variant.fields.iter().map(field), ", ");
            match (variant.name, variant.fields.first()) {
                (None, _) => fields,
                (Some(name), None) => code![name],
                (Some(name), Some((None, _))) => code![name, "(", fields, ")"],
                (Some(name), Some((Some(_), _))) => code![name, " { ", fields, " }"],
            }
        };
        let keyword = if variants[0].name.is_some() { "enum " } else { "struct " };
        let body = separated(variants.iter().map(definition), ", ");
        self.item(
            Some(name),
            code!["#[derive(Data)]\npub ", keyword, Part::Declare(name), " { ", body, " }\n"],
        );
        Ty::Data(Rc::new(DataType { name, variants }))
    }

    /// Declares the state. In the checkable profile it returns a field that starts false and
    /// records an observation of the mailbox.
    fn state_type(&mut self) -> Option<Symbol> {
        let name = self.source.declare(STATE_NAME, Kind::State);
        let count = 1 + self.dice.below(if self.profile == Profile::Broad { 3 } else { 2 });
        // The reader knows only the data types that occur in a state, a message, an input or the
        // parameters.
        let mut types: Vec<Ty> =
            self.palette.iter().filter(|ty| matches!(ty, Ty::Data(_))).cloned().collect();
        types.dedup();
        types.extend(self.type_for_wanted_mutation());
        while types.len() < count {
            types.push(self.data_type());
        }
        let mut fields: Vec<_> = types
            .into_iter()
            .zip(["a", "b", "c"])
            .map(|(ty, name)| (self.source.declare(name, Kind::Field), ty))
            .collect();
        let flag =
            (self.profile == Profile::Checkable).then(|| self.source.declare("seen", Kind::Field));
        fields.extend(flag.map(|flag| (flag, Ty::Bool)));
        let attribute = |name: &str, ty: &Ty| {
            if *ty == Ty::Unit { vec![] } else { code!["#[", name, "(", ty, ")]\n"] }
        };
        let attributes =
            code![attribute("parameters", &self.parameters), attribute("requests", &self.request)];
        let declared: Vec<Part> =
            fields.iter().flat_map(|(name, ty)| code!["pub ", *name, ": ", ty, ",\n"]).collect();
        let body = code![" {\n", declared, Part::Slot(Slot::Fields), "}\n"];
        self.item(
            Some(name),
            code!["#[derive(State)]\n", attributes, "pub struct ", Part::Declare(name), body],
        );
        let fields = fields.into_iter().map(|(name, ty)| (Some(name), ty)).collect();
        self.state =
            Ty::Data(Rc::new(DataType { name, variants: vec![Variant { name: None, fields }] }));
        flag
    }

    /// The parameter list of a function, and the scope of its body.
    fn signature(&mut self, parameters: &[(&str, Ty)]) -> (Vec<Part>, Scope) {
        let (mut scope, mut list) = (Scope::default(), vec![]);
        for (name, ty) in parameters {
            let symbol = self.bind(&mut scope, name, ty.clone(), Binding::Immutable);
            list.push(code![Part::Declare(symbol), ": ", ty]);
        }
        (separated(list, ", "), scope)
    }

    /// A function of a trait with a random body.
    fn function(
        &mut self,
        name: &str,
        parameters: &[(&str, Ty)],
        result: &Ty,
        depth: usize,
    ) -> Vec<Part> {
        let (list, scope) = self.signature(parameters);
        code![
            "fn ",
            name,
            "(",
            list,
            ") -> ",
            result,
            " {\n",
            self.value(&scope, result, Expected, depth),
            "\n}\n"
        ]
    }

    /// Marks a function as one that shrinking may remove.
    fn optional(&mut self, function: Vec<Part>) -> Node {
        self.source.node(Role::Function, Ty::Unit, false, function)
    }

    fn context(&self) -> (&'static str, Ty) {
        (
            "ctx",
            Ty::Context(Box::new(self.parameters.clone()), Box::new(self.request.clone()))
                .reference(),
        )
    }

    fn helper(&mut self) {
        let name = self.source.declare_fresh("helper", Kind::Helper);
        let mut parameters = vec![];
        for name in &["x", "y"][..1 + self.dice.below(2)] {
            let ty = if self.dice.percent(30) { self.integer_type() } else { self.data_type() };
            parameters.push((*name, if self.dice.percent(25) { ty.reference() } else { ty }));
        }
        let result = if self.dice.percent(40) { Ty::Bool } else { self.data_type() };
        let (list, scope) = self.signature(&parameters);
        let body = self.value(&scope, &result, Expected, 2);
        self.item(
            Some(name),
            code![
                "#[pure]\npub fn ",
                Part::Declare(name),
                "(",
                list,
                ") -> ",
                &result,
                " {\n",
                body,
                "\n}\n"
            ],
        );
        self.helpers.push(Helper {
            name,
            parameters: parameters.into_iter().map(|(_, ty)| ty).collect(),
            result,
        });
    }

    fn process(&mut self, rounds: &[Symbol], flag: Option<Symbol>) {
        let enumerable = [Ty::Unit, Ty::Bool, Ty::Bool, self.palette[1].clone()];
        let input = if self.profile == Profile::Broad {
            self.data_type()
        } else {
            self.dice.one_of(&enumerable).clone()
        };
        let (list, scope) = self.signature(&[("input", input.clone()), self.context()]);
        let mut parts =
            code!["#[process]\nimpl Process for ", STATE_NAME, " {\ntype Input = ", &input, ";\n"];
        parts.extend(code![
            "type Rounds = (",
            separated(rounds.iter().copied(), ", "),
            ",);\nfn init(",
            list,
            ") -> Self {\nSelf {\n"
        ]);
        let state = self.state.clone();
        for (field, ty) in state.fields() {
            let depth = usize::from(self.chance(70, 20));
            let value = if Some(field) == flag {
                code!["false"]
            } else {
                code![self.value(&scope, ty, Expected, depth)]
            };
            parts.extend(code![field, ": ", value, ",\n"]);
        }
        parts.extend(code![Part::Slot(Slot::Initializers), "}\n}\n"]);
        if self.chance(25, 6) {
            let mut scope = Scope::default();
            self.bind(&mut scope, "self", state.reference(), Binding::Receiver);
            let halted = code![
                "fn halted(&self) -> bool {\n",
                self.value(&scope, &Ty::Bool, Expected, 2),
                "\n}\n"
            ];
            parts.extend(code![self.optional(halted)]);
        }
        let parameters = ("parameters", self.parameters.clone().reference());
        if let Some(operation) = self.wanted_with(Effects::ANY_COORDINATOR) {
            self.used.insert(operation);
            let head =
                code!["fn coordinator(phase: Phase, n: usize, _: ", &parameters.1, ") -> Pid {\n"];
            parts.extend(code![self.optional(code![head, "phase.", operation.name(), "(n)\n}\n"])]);
        } else if self.chance(15, 5) {
            let coordinator = self.function(
                "coordinator",
                &[("phase", Ty::Phase), ("n", Ty::USIZE), parameters.clone()],
                &Ty::Pid,
                2,
            );
            parts.extend(code![self.optional(coordinator)]);
        }
        if self.chance(8, 0) {
            let (list, scope) = self.signature(&[parameters]);
            let (model, bound) = (
                *self.dice.one_of(&["Value", "Byzantine"]),
                self.value(&scope, &Ty::USIZE, Expected, 1),
            );
            let faults = code![
                "fn faults(",
                list,
                ") -> Faults {\nFaults::",
                model,
                " { at_most: ",
                bound,
                " }\n}\n"
            ];
            parts.extend(code![self.optional(faults)]);
        }
        self.item(None, code![parts, "}\n"]);
    }

    fn round(&mut self, name: Symbol, flag: Option<Symbol>) {
        let message = self.data_type();
        let (state, context) = (("p", self.state.clone().reference()), self.context());
        let mailbox = ("mailbox", Ty::Mailbox(Box::new(message.clone())).reference());
        let outbox = Ty::Outbox(Box::new(message.clone()));
        let send = if self.chance(0, 70) {
            // With a broadcast the mailbox shows the heard-of set, so the communication predicate
            // matters.
            let (list, scope) = self.signature(&[state.clone(), context.clone()]);
            code![
                "fn send(",
                list,
                ") -> ",
                &outbox,
                " {\nbroadcast(",
                self.value(&scope, &message, Expected, 1),
                ")\n}\n"
            ]
        } else {
            self.function("send", &[state.clone(), context.clone()], &outbox, 2)
        };
        let (list, mut scope) = self.signature(&[mailbox.clone(), context.clone()]);
        let p = self.bind(&mut scope, "p", state.1.clone(), Binding::Mutable);
        let observation =
            flag.map(|flag| code![self.observation(&scope, p, flag)]).unwrap_or_default();
        let body = code![
            observation,
            self.wanted_choice(&scope, p).unwrap_or_default(),
            self.statements(&scope, 2)
        ];
        let update = code![
            "fn update(",
            Part::Declare(p),
            ": &mut ",
            STATE_NAME,
            ", ",
            list,
            ") {\n",
            body,
            "}\n"
        ];
        let mut parts = code![
            "pub struct ",
            Part::Declare(name),
            ";\n\n#[round]\nimpl Round<",
            STATE_NAME,
            "> for ",
            Part::Declare(name)
        ];
        parts.extend(code![" {\ntype Message = ", &message, ";\n", send, update]);
        if self.chance(25, 8) {
            let ready = self.function("ready", &[state, mailbox, context], &Ty::Progress, 2);
            parts.extend(code![self.optional(ready)]);
        }
        self.item(Some(name), code![parts, "}\n"]);
    }
}

/// A constructor or a pattern of a variant, from the code for its fields.
fn variant_syntax(data: &DataType, variant: &Variant, fields: Vec<Vec<Part>>) -> Vec<Part> {
    let path = code![data.name, variant.name.map(|name| code!["::", name]).unwrap_or_default()];
    let named = variant.fields.iter().zip(fields).map(|((name, _), field)| {
        code![name.map(|name| code![name, ": "]).unwrap_or_default(), field]
    });
    match variant.fields.first() {
        None => path,
        Some((None, _)) => code![path, "(", separated(named, ", "), ")"],
        Some((Some(_), _)) => code![path, " { ", separated(named, ", "), " }"],
    }
}
