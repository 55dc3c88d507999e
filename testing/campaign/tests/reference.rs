//! Writes the book's page of operations from the table. An operation is marked if the prover has no
//! formula for a sample call.
//!
//! `BLESS=1 cargo test -p heardof-campaign reference` writes the page anew.

use heardof_builtins::current::{
    Bound, Builtin, DURATION, Derived, DerivedOwner, Effects, ORDERING, Owner, Parameter,
    Signature, TIME, Type, U64, U128, as_result,
};
use heardof_campaign::reading::read;
use std::fmt::Write;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/book/src/operations.md");

const HEAD: &str = "# Operations

These are the functions and methods of [the Rust subset](rust-subset.md). `check`, `simulate` and
the node support all of them. `prove` covers a simple call of each, unless it is marked
\"no formula\"; its [limits](formulas.md#collections-and-loops) concern longer chains and loops. This
page is generated from the table in `crates/builtins`. It leaves out the operations that take a
range, such as `drain` and [`range`](rust-subset.md#ranges-of-keys).
";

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
        Type::Bool | Type::Usize | Type::U32 => format!("{ty:?}").to_lowercase(),
        Type::Pid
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
        _ if *ty == ORDERING => "Ordering".into(),
        _ if *ty == DURATION => "Duration".into(),
        _ if *ty == U64 => "u64".into(),
        _ if *ty == U128 => "u128".into(),
        _ if let Some([value, error]) = as_result(ty) => {
            format!("Result<{}, {}>", of(value), of(error))
        }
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
        ty if *ty == ORDERING => "ctx.n().cmp(&2)".into(),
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
        Parameter::Closure([_, _], ORDERING) => "|a, b| b.cmp(a)".into(),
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

#[test]
#[ignore = "slow"]
fn the_page_of_operations_is_current() {
    let (mut page, mut listed, mut refused) = (HEAD.to_string(), 0, vec![]);
    let primitive = || Builtin::ALL.iter().filter(|op| op.is_public());
    let derived = || Derived::ALL.iter().filter(|op| op.is_public());
    for (title, owners, derived_owners) in SECTIONS {
        let rows = primitive().filter(|op| owners.contains(&op.owner())).map(|op| op.signature());
        let mut rows: Vec<&Signature> = rows
            .chain(
                derived()
                    .filter(|op| derived_owners.contains(&op.owner()))
                    .map(|op| op.signature()),
            )
            .collect();
        rows.sort_by_key(|row| row.name);
        let _ = writeln!(page, "\n## {title}\n");
        for row in rows {
            listed += 1;
            match read(&sample(row)) {
                Ok(algorithm) => {
                    let is_covered = heardof_prove::lower::lower(&algorithm).uncovered.is_empty();
                    let mark = if is_covered { "" } else { " (no formula)" };
                    let _ = writeln!(page, "- `{}`{mark}", signature(row));
                }
                Err(error) => refused.push(format!("{title}: {}: {error}", row.name)),
            }
        }
    }
    assert!(refused.is_empty(), "{refused:#?}");
    assert_eq!(
        listed,
        primitive().count() + derived().count(),
        "a group of operations has no section"
    );
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(PAGE, &page).expect("the page is writable");
    }
    assert_eq!(
        std::fs::read_to_string(PAGE).expect(PAGE),
        page,
        "to accept: BLESS=1 cargo test -p heardof-campaign reference"
    );
}
