//! The book's page of operations has an entry with a meaning for each operation, and no others.
//! Heardof's own operations have examples, which are doc tests of `testing/book`.
//!
//! An entry looks like ``- `len() -> usize`: The number of elements.`` It is marked if the prover
//! has no formula for a sample call.

use heardof_builtins::{
    Bound, Builtin, Derived, DerivedOwner, Effects, Owner, Parameter, Signature, TIME, Type,
};
use heardof_campaign::reading::read;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/book/src/operations.md");

/// The sections for the libraries that are written in the language, with their sources.
const LIBRARIES: [(&str, &str); 2] = [
    ("`Roles<R>`", heardof_core::roles::LIBRARY),
    ("Signatures", heardof_core::signatures::LIBRARY),
];

/// Heardof's own operations need an example: those of these sections, and [`OWN_NAMES`].
const OWN_SECTIONS: [&str; 11] = [
    "Functions",
    "`Context`",
    "`Mailbox<A>`",
    "`Set<A>`",
    "`Map<A, B>`",
    "`Pid`",
    "`Phase`",
    "`System`, in specifications",
    "`HeardOf`, in communication predicates",
    "`Roles<R>`",
    "Signatures",
];
const OWN_NAMES: [&str; 4] = ["broadcast_some", "is", "join", "leq"];

/// The sections of the operations that `crates/syntax` rewrites, so that they have no row.
const REWRITTEN_SECTIONS: [&str; 4] =
    ["Shorthands", "Copies and references", "Ranges", "Mutable references"];

/// Calls of those operations, on the state of [`REWRITING`].
const REWRITTEN_CALLS: [&str; 23] = [
    "p.x = p.option.expect(\"why\") + p.result.expect_err(\"why\");",
    "p.vec.iter_mut().for_each(|x| *x = 0);",
    "p.vec = std::iter::empty().chain(std::iter::once(p.x)).collect();",
    "p.vec = std::iter::repeat_n(p.x, 2).collect();",
    "p.x = std::cmp::max(p.x, std::cmp::min(p.y, 2));",
    "p.x = Default::default();",
    "p.x = Some(p.vec.clone()).as_deref().map_or(0, |slice| slice[0]);",
    "p.option = p.option.as_ref().cloned().or(p.vec.first().copied());",
    "let y: &u64 = p.y.borrow(); p.x = y.to_owned();",
    "p.x = p.vec.drain(0..1).sum();",
    "p.x = p.vec.get(0..1).map_or(0, |slice| slice[0]);",
    "p.x = p.map.range(0..2).map(|(_, x)| *x).sum();",
    "p.map.entry(0).and_modify(|x| *x = 1).or_insert(0);",
    "*p.map.entry(0).or_default() = 1; *p.map.entry(1).or_insert_with(|| 0) = 1;",
    "p.vec.append(&mut vec![1]);",
    "if let Some(x) = p.option.as_mut() { *x = 1; }",
    "p.vec.as_mut_slice()[0] = 1;",
    "*p.vec.first_mut().unwrap() = 1; *p.vec.last_mut().unwrap() = 1;",
    "if let Some(x) = p.map.get_mut(&0) { *x = 1; }",
    "*p.option.get_or_insert(0) = 1; *p.option.get_or_insert_with(|| 0) = 1;",
    "for x in p.map.values_mut() { *x = 1; }",
    "p.x = std::mem::replace(&mut p.y, 1); std::mem::swap(&mut p.x, &mut p.y);",
    "p.x = std::mem::take(&mut p.y);",
];

/// An algorithm whose `update` has a `CALL`.
const REWRITING: &str = "use heardof::prelude::*; use std::borrow::Borrow;
    use std::collections::BTreeMap;
    #[derive(State)] pub struct Case {
        pub x: u64, pub y: u64, pub option: Option<u64>, pub result: Result<u64, u64>,
        pub vec: Vec<u64>, pub map: BTreeMap<u64, u64>,
    }
    #[process] impl Process for Case {
        type Input = u64; type Rounds = (First,);
        fn init(x: u64, _: &Context) -> Self {
            Self { x, y: x, option: None, result: Ok(x), vec: vec![], map: BTreeMap::new() }
        }
    }
    pub struct First;
    #[round] impl Round<Case> for First {
        type Message = u64;
        fn send(p: &Case, _: &Context) -> Outbox<u64> { broadcast_some(&p.option) }
        fn update(p: &mut Case, _: &Mailbox<u64>, _: &Context) { CALL }
    }
    #[spec] impl Case {
        #[property] pub fn equal(s: &System<Self>) -> bool { s.forall(|i| s[i].x == s[i].y) }
    }";

/// The sections: their titles, and their groups of primitive and of derived operations.
const SECTIONS: [(&str, &[Owner], &[DerivedOwner]); 20] = [
    ("Functions", &[Owner::Function, Owner::New], &[DerivedOwner::Function]),
    ("`Context`", &[Owner::Context], &[]),
    ("`Mailbox<A>`", &[Owner::Mailbox], &[DerivedOwner::Mailbox]),
    ("`Vec<A>`, slices and arrays", &[Owner::Vec], &[DerivedOwner::Vec]),
    ("Iterators over `A`", &[Owner::Adapter, Owner::Consumer], &[DerivedOwner::Iterator]),
    ("`Set<A>`", &[Owner::Set], &[DerivedOwner::Set]),
    ("`Map<A, B>`", &[Owner::Map], &[DerivedOwner::Map]),
    ("`BTreeSet<A>`", &[], &[DerivedOwner::BTreeSet]),
    ("`BTreeMap<A, B>`", &[], &[DerivedOwner::BTreeMap]),
    ("`Option<A>`", &[Owner::Option], &[DerivedOwner::Option]),
    ("`Result<A, B>`", &[], &[DerivedOwner::Result]),
    ("`Duration`", &[], &[DerivedOwner::NewDuration, DerivedOwner::Duration]),
    ("`bool`", &[], &[DerivedOwner::Bool]),
    ("Integers `A`", &[Owner::Integer, Owner::Word], &[DerivedOwner::Integer]),
    ("Every ordered value or semilattice `A`", &[Owner::Value], &[DerivedOwner::Value]),
    ("`Ordering`", &[], &[DerivedOwner::Ordering]),
    ("`Pid`", &[Owner::Pid], &[]),
    ("`Phase`", &[Owner::Phase], &[]),
    ("`System`, in specifications", &[Owner::System], &[DerivedOwner::System]),
    ("`HeardOf`, in communication predicates", &[Owner::HeardOf], &[DerivedOwner::HeardOf]),
];

/// The type in Rust, with these names for `A`, `B` and `C`.
fn written(ty: &Type, generics: &[String; 3]) -> String {
    let of = |ty| written(ty, generics);
    match ty {
        Type::A => generics[0].clone(),
        Type::B => generics[1].clone(),
        Type::C => generics[2].clone(),
        Type::Unit => "()".into(),
        Type::Bool | Type::Usize | Type::U32 | Type::U64 | Type::U128 => {
            format!("{ty:?}").to_lowercase()
        }
        Type::Pid
        | Type::Duration
        | Type::Ordering
        | Type::Phase
        | Type::State
        | Type::Parameters
        | Type::Request
        | Type::Context
        | Type::System
        | Type::HeardOf => {
            format!("{ty:?}")
        }
        Type::Ref(Type::Seq(element)) => format!("&[{}]", of(element)),
        Type::Ref(inner) => format!("&{}", of(inner)),
        Type::Opt(inner) => format!("Option<{}>", of(inner)),
        Type::Set(inner) => format!("Set<{}>", of(inner)),
        Type::Seq(inner) => format!("Vec<{}>", of(inner)),
        Type::BTreeSet(inner) => format!("BTreeSet<{}>", of(inner)),
        Type::Mailbox(inner) => format!("Mailbox<{}>", of(inner)),
        Type::Outbox(inner) => format!("Outbox<{}>", of(inner)),
        Type::Iter(inner) => format!("impl Iterator<Item = {}>", of(inner)),
        Type::Result(value, error) => format!("Result<{}, {}>", of(value), of(error)),
        Type::Unsigned(inner) => format!("unsigned {}", of(inner)),
        Type::Pair(a, b) => format!("({}, {})", of(a), of(b)),
        Type::Map(key, value) => format!("Map<{}, {}>", of(key), of(value)),
        Type::BTreeMap(key, value) => format!("BTreeMap<{}, {}>", of(key), of(value)),
    }
}

/// `generics`, with each type parameter that a bound determines replaced by what `bounded` makes of
/// the bound and its other type.
fn with_bounds(
    row: &Signature,
    mut generics: [String; 3],
    bounded: impl Fn(&Bound, String) -> String,
) -> [String; 3] {
    for bound in row.bounds {
        if let Bound::Iterable(ty, other) | Bound::Collects(ty, other) | Bound::Same(ty, other) =
            bound
            && let Some(k) =
                [Type::A, Type::B, Type::C].iter().position(|parameter| parameter == ty)
        {
            generics[k] = bounded(bound, written(other, &generics));
        }
    }
    generics
}

fn signature(row: &Signature) -> String {
    let generics =
        with_bounds(row, ["A", "B", "C"].map(String::from), |bound, other| match bound {
            Bound::Iterable(..) => format!("impl IntoIterator<Item = {other}>"),
            Bound::Collects(..) => format!("impl FromIterator<{other}>"),
            _ => other,
        });
    let parameter = |parameter: &Parameter| match parameter {
        Parameter::Arg(ty) => written(ty, &generics),
        Parameter::Array(ty) => format!("[{}; N]", written(ty, &generics)),
        Parameter::Closure(inputs, result) => {
            let inputs: Vec<String> = inputs.iter().map(|ty| written(ty, &generics)).collect();
            format!("Fn({}) -> {}", inputs.join(", "), written(result, &generics))
        }
    };
    let receiver = row.effects.contains(Effects::ASSIGNS).then(|| "&mut self".to_string());
    let parameters: Vec<String> =
        receiver.into_iter().chain(row.parameters.iter().map(parameter)).collect();
    let result = if row.result == Type::Unit {
        String::new()
    } else {
        format!(" -> {}", written(&row.result, &generics))
    };
    format!("{}{result}", called(row, &parameters.join(", ")))
}

/// The name as users write it, with the arguments unless it is a constant.
fn called(row: &Signature, arguments: &str) -> String {
    let name = row.name.trim_start_matches(TIME);
    if name.ends_with(char::is_uppercase) { name.into() } else { format!("{name}({arguments})") }
}

/// An algorithm that calls the operation on fields of its state. The reader erases references, so
/// the source needs none.
fn sample(row: &Signature) -> String {
    let first = match row.name {
        _ if row.bounds.contains(&Bound::Lattice(Type::A)) => "Set<Pid>",
        "choose_from" => "Pid",
        _ if row.receiver == Some(Type::A) || row.name == "sum" => "usize",
        _ => "u64",
    };
    let second = if row.bounds.contains(&Bound::Lattice(Type::B)) { "Set<Pid>" } else { "u64" };
    let generics =
        with_bounds(row, [first, second, "u64"].map(String::from), |bound, other| match bound {
            Bound::Same(..) => other,
            _ => format!("Vec<{other}>"),
        });
    let state = if matches!(row.receiver, Some(Type::Ref(Type::System | Type::HeardOf))) {
        "s[s.coordinator()]"
    } else {
        "p"
    };
    let mut fields: Vec<String> = vec![];
    let mut value = |ty: &Type| match if let Type::Ref(inner) = ty { inner } else { ty } {
        Type::Context => "ctx".to_string(),
        Type::System => "s".into(),
        Type::Ordering => "ctx.n().cmp(&2)".into(),
        Type::HeardOf => "ho".into(),
        Type::Mailbox(_) => "mailbox".into(),
        Type::Iter(_) if matches!(row.name, "contains" | "is_empty") => "(0..2u64)".into(),
        ty => {
            let (stored, call) =
                if let Type::Iter(item) = ty { (&Type::Seq(item), ".iter()") } else { (ty, "") };
            fields.push(written(stored, &generics));
            format!("{state}.f{}{call}", fields.len() - 1)
        }
    };
    let receiver = row.receiver.map(|ty| value(&ty) + ".").unwrap_or_default();
    let argument = |parameter: &Parameter| match parameter {
        Parameter::Arg(ty) => value(ty),
        Parameter::Array(ty) => format!("[{}]", value(ty)),
        Parameter::Closure([_, _], Type::Ordering) => "|a, b| b.cmp(a)".into(),
        Parameter::Closure(inputs, result) => {
            let inputs = if row.bounds.contains(&Bound::Known(Type::A)) {
                "_: &u64".into()
            } else {
                vec!["_"; inputs.len()].join(", ")
            };
            format!("|{inputs}| {}", value(result))
        }
    };
    let arguments: Vec<String> = row.parameters.iter().map(argument).collect();
    let call = receiver + &called(row, &arguments.join(", "));
    let statement = match row.result {
        Type::Iter(_) => format!("let _ = {call}.any(|_| true);"),
        Type::Unit
        | Type::Mailbox(_)
        | Type::Unsigned(_)
        | Type::U64
        | Type::U128
        | Type::Duration
        | Type::Ordering
        | Type::Result(..)
        | Type::Ref(Type::State | Type::Parameters)
        | Type::Opt(Type::Ref(Type::Request)) => {
            format!("let _ = {call};")
        }
        ty => format!("let _: {} = {call};", written(&ty, &generics)),
    };
    let [mut process, mut update, mut spec] = [const { String::new() }; 3];
    let mut send = "silent()".to_string();
    match row.receiver {
        _ if matches!(row.result, Type::Outbox(_)) => send = call,
        _ if row.effects.contains(Effects::ANY_COORDINATOR) => {
            process = format!(
                "fn coordinator(phase: Phase, n: usize, _: &()) -> Pid {{ phase.{}(n) }}",
                row.name
            );
        }
        Some(Type::Ref(Type::System)) => {
            spec =
                format!("#[property] pub fn claim(s: &System<Self>) -> bool {{ {statement} true }}")
        }
        // It may only be a conjunct of an assumption of liveness.
        _ if row.name == "is_calm" => {
            spec = format!("#[liveness] pub fn network(ho: &HeardOf<Self>) -> bool {{ {call} }}");
        }
        Some(Type::Ref(Type::HeardOf)) => {
            spec = format!(
                "#[safety] pub fn network(s: &System<Self>, ho: &HeardOf<Self>) -> bool {{ \
                 {statement} true }}"
            );
        }
        _ => update = statement,
    }
    let declared: String =
        fields.iter().enumerate().map(|(k, ty)| format!("pub f{k}: {ty}, ")).collect();
    let copied: String = (0..fields.len()).map(|k| format!("f{k}: input.f{k}, ")).collect();
    let message = &generics[0];
    format!(
        "use heardof::prelude::*; use std::collections::{{BTreeMap, BTreeSet}};
        use std::time::Duration;
        #[derive(Data)] pub struct Start {{ {declared} pub last: bool }}
        #[derive(State)] pub struct Case {{ {declared} pub last: bool }}
        #[process] impl Process for Case {{
            type Input = Start; type Rounds = (First,);
            fn init(input: Start, _: &Context) -> Self {{ Self {{ {copied} last: true }} }}
            {process}
        }}
        pub struct First;
        #[round] impl Round<Case> for First {{
            type Message = {message};
            fn send(p: &Case, ctx: &Context) -> Outbox<{message}> {{ {send} }}
            fn update(p: &mut Case, mailbox: &Mailbox<{message}>, ctx: &Context) {{ {update} }}
        }}
        #[spec] impl Case {{ #[invariant] pub fn kept(s: &System<Self>) -> bool {{ s.forall(|i| \
         s[i].last) }} {spec} }}"
    )
}

/// A line of the page's lists, with its continuation.
struct Entry {
    signature: String,
    has_formula: bool,
    meaning: String,
}

impl Entry {
    fn name(&self) -> &str {
        self.signature.split(['(', ' ']).next().unwrap_or_default()
    }

    /// Whether `code` calls the operation.
    fn is_called_in(&self, code: &str) -> bool {
        let is_method = self.signature.contains("self");
        let name = if is_method { self.name().rsplit(':').next() } else { Some(self.name()) };

        let is_word = |character: char| character.is_alphanumeric() || character == '_';
        code.match_indices(name.unwrap_or_default()).any(|(start, name)| {
            !code[..start].ends_with(is_word) && code[start + name.len()..].starts_with('(')
        })
    }
}

struct Section {
    title: String,
    entries: Vec<Entry>,
    /// The lines that a reader sees.
    example: String,
}

fn page() -> Vec<Section> {
    let text = std::fs::read_to_string(PAGE).expect(PAGE).replace("\r\n", "\n");
    let section = |text: &str| {
        let (title, rest) = text.split_once('\n').expect("a section has a body");
        let (list, example) = rest.split_once("```rust\n").unwrap_or((rest, ""));
        let list = list.replace("\n  ", " ");
        let visible = example.lines().filter(|line| !line.starts_with(['#', '/']));

        Section {
            title: title.into(),
            entries: list.lines().filter_map(entry).collect(),
            example: Vec::from_iter(visible).join("\n"),
        }
    };
    text.split("\n## ").skip(1).map(section).collect()
}

fn entry(line: &str) -> Option<Entry> {
    let (signature, rest) = line.strip_prefix("- `")?.split_once('`')?;
    let (mark, meaning) = rest.split_once(':').unwrap_or((rest, ""));
    let has_formula = mark != " (no formula)";
    Some(Entry { signature: signature.into(), has_formula, meaning: meaning.trim().into() })
}

fn entries<'a>(page: &'a [Section], title: &str) -> &'a [Entry] {
    &page.iter().find(|section| section.title == title).expect(title).entries
}

/// The public rows of these groups, by name.
fn rows(owners: &[Owner], derived_owners: &[DerivedOwner]) -> Vec<&'static Signature> {
    let primitive = Builtin::ALL.iter().filter(|op| op.is_public() && owners.contains(&op.owner()));
    let derived =
        Derived::ALL.iter().filter(|op| op.is_public() && derived_owners.contains(&op.owner()));

    let mut rows = Vec::from_iter(primitive.map(|op| op.signature()));
    rows.extend(derived.map(|op| op.signature()));
    rows.sort_by_key(|row| row.name);
    rows
}

#[test]
fn every_row_of_the_table_has_its_entry() {
    let page = page();
    let mut listed = 0;
    for (title, owners, derived_owners) in SECTIONS {
        let expected = Vec::from_iter(rows(owners, derived_owners).into_iter().map(signature));
        let found = Vec::from_iter(entries(&page, title).iter().map(|it| it.signature.clone()));

        let missing = Vec::from_iter(expected.iter().filter(|it| !found.contains(it)));
        assert!(missing.is_empty(), "operations.md, {title}: add entries for {missing:#?}");
        assert_eq!(found, expected, "operations.md, {title}");
        listed += found.len();
    }

    let primitive = Builtin::ALL.iter().filter(|op| op.is_public()).count();
    let derived = Derived::ALL.iter().filter(|op| op.is_public()).count();
    assert_eq!(listed, primitive + derived, "a group of operations has no section");
}

#[test]
fn every_function_of_a_library_has_its_entry() {
    let page = page();
    for (title, source) in LIBRARIES {
        let declared = source.split("pub fn ").skip(1).map(|rest| rest.split(['(', '<']).next());
        let listed = entries(&page, title).iter().map(|entry| entry.name().rsplit(':').next());
        let mut declared = Vec::from_iter(declared.flatten());
        let mut listed = Vec::from_iter(listed.flatten());

        declared.sort();
        listed.sort();
        assert_eq!(listed, declared, "operations.md, {title}");
    }
}

#[test]
fn every_entry_has_a_meaning_and_ours_have_an_example() {
    let mut findings = vec![];
    for Section { title, entries, example } in page() {
        for entry in entries {
            let name = entry.name();
            let is_of_std = name.starts_with("BTree") || name.starts_with("Vec::");
            let is_own = OWN_SECTIONS.contains(&&*title) && !is_of_std || OWN_NAMES.contains(&name);

            if !entry.meaning.ends_with('.') {
                findings.push(format!("{title}: `{name}` has no sentence with its meaning"));
            }
            if is_own && !entry.is_called_in(&example) {
                findings.push(format!("{title}: the example does not call `{name}`"));
            }
        }
    }

    assert!(findings.is_empty(), "operations.md: {findings:#?}");
}

#[test]
fn the_listed_operations_without_a_row_are_accepted() {
    for call in REWRITTEN_CALLS {
        assert_eq!(read(&REWRITING.replace("CALL", call)).err(), None, "{call}");
    }

    let page = page();
    let calls = REWRITING.to_string() + &REWRITTEN_CALLS.join("\n");
    for entry in REWRITTEN_SECTIONS.iter().flat_map(|title| entries(&page, title)) {
        assert!(entry.is_called_in(&calls), "`REWRITTEN_CALLS` lacks `{}`", entry.name());
    }
}

#[test]
#[ignore = "slow"]
fn the_operations_without_a_formula_are_marked() {
    let page = page();
    let mut findings = vec![];
    for (title, owners, derived_owners) in SECTIONS {
        for (row, entry) in rows(owners, derived_owners).into_iter().zip(entries(&page, title)) {
            let is_covered = read(&sample(row)).map(|algorithm| {
                heardof_prove::lower::lower(&algorithm, std::time::Duration::MAX)
                    .problem
                    .uncovered
                    .is_empty()
            });
            if is_covered != Ok(entry.has_formula) {
                findings
                    .push(format!("{title}: does `{}` have a formula: {is_covered:?}", row.name));
            }
        }
    }

    assert!(findings.is_empty(), "operations.md: {findings:#?}");
}
