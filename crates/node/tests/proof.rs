//! A proof record covers its source with other type arguments, and nothing else.

#[allow(unused)]
mod helper;
#[allow(unused)]
mod helper_edited;
#[allow(unused)]
mod method;
#[allow(unused)]
mod method_edited;
mod renamed;
mod supertrait;
mod written;

use heardof_algorithms::*;
use heardof_core::ir::text::parse_functions;
use heardof_core::ir::{Algorithm, Expr, ExprNode, Speaks, SpecKind, SpecText};
use heardof_core::{Datum, Described, Phase, Set, Sort, describe};
use heardof_node::proof::{Cause, FormatError, Record, Records, check};

/// `method_edited` stands for a later version of this crate, so its `max` counts for no other file.
fn source<P: Described>() -> Algorithm {
    let mut algorithm = describe::<P>().unwrap();
    algorithm.surroundings.0.retain(|declaration| !declaration.contains("method_edited.rs"));
    algorithm
}

/// The file after a successful proof, and after this change of the record.
fn recorded(algorithm: &Algorithm, change: impl FnOnce(&mut Record)) -> String {
    let mut record = Record::new(algorithm, "heardof prove a.rs --record".into());
    record.proved = algorithm.specs.iter().map(|spec| spec.name.clone()).collect();
    change(&mut record);

    let mut records = Records::default();
    records.insert(record);
    assert_eq!(Records::parse(records.to_string().as_bytes()).as_ref(), Ok(&records));
    records.to_string()
}

fn cause(algorithm: &Algorithm, file: impl AsRef<[u8]>) -> Option<Cause> {
    check(algorithm, &Datum::Unit, Some(file.as_ref()), "").err().map(|why| why.cause)
}

/// The records of the catalogue are from the reader, with numbers as values.
#[test]
#[ignore = "slow"]
fn the_catalogue_is_proved_with_any_type_arguments() {
    for algorithm in [
        source::<Raft<String>>(),
        source::<Raft<usize>>(),
        source::<StableLog<Option<u64>>>(),
        source::<LastVoting<bool>>(),
        source::<LastVoting<Phase>>(),
        source::<LastVoting<u8>>(),
        source::<Hotstuff<u32>>(),
        source::<Hotstuff<(String, u64)>>(),
        source::<LatticeAgreement<Set<String>>>(),
        source::<LatticeAgreement<Set<u8>>>(),
        source::<OrSet<u32>>(),
        source::<VectorVoting<String>>(),
        source::<VectorVoting<usize>>(),
        source::<OneStepConsensus<(u8, bool)>>(),
        source::<ConsensusCommit>(),
    ] {
        let arguments = &algorithm.generics;
        assert_eq!(check(&algorithm, &Datum::Unit, None, PROOFS), Ok(None), "{arguments:?}");
    }
}

#[test]
fn every_edit_but_a_comment_outdates_a_record() {
    fn truth() -> Result<Expr, String> {
        Ok(Expr::new(ExprNode::Bool(true)))
    }
    fn assumption() -> SpecText {
        SpecText {
            name: "few".into(),
            kind: SpecKind::Resilience,
            speaks: Speaks::Size,
            problem: None,
            doc: String::new(),
            function: parse_functions("(fn few (n q) (op < n 2))").unwrap().remove(0),
        }
    }

    let file = recorded(&source::<LastVoting<u64>>(), |_| ());
    let linked = source::<LastVoting<String>>();
    assert_eq!(cause(&Algorithm { doc: "Another.".into(), ..linked.clone() }, &file), None);

    let edits: [fn(&mut Algorithm); 7] = [
        |a| a.rounds[0].update.body = truth(),
        |a| a.rounds[0].ready = None,
        |a| a.specs[0].function.body = truth(),
        |a| a.specs.push(assumption()),
        |a| a.specs.last_mut().unwrap().kind = SpecKind::Initial,
        |a| a.fields[0].sort = Sort::Bool,
        |a| a.transferable ^= true,
    ];
    for (k, edit) in edits.into_iter().enumerate() {
        let mut edited = linked.clone();
        edit(&mut edited);
        assert_eq!(cause(&edited, &file), Some(Cause::Edited), "edit {k}");
    }
}

#[test]
fn an_earlier_record_is_outdated_only_if_the_prover_rewrites_its_algorithm() {
    for (algorithm, is_rewritten) in
        [(source::<ConsensusCommit>(), true), (source::<LastVoting<u64>>(), false)]
    {
        let is_outdated = |file: &str| {
            check(&algorithm, &Datum::Unit, Some(file.as_bytes()), "").unwrap().is_some()
        };
        let current = recorded(&algorithm, |_| ());
        let earlier = current.replace("proof 2", "proof 1").replace("prover 2\n", "");
        // The proof of another algorithm rewrites the file.
        let rewritten = Records::parse(earlier.as_bytes()).unwrap().to_string();

        assert!(!is_outdated(&current));
        assert_eq!([is_outdated(&earlier), is_outdated(&rewritten)], [is_rewritten; 2]);
    }
}

#[test]
fn the_specification_of_a_component_counts() {
    let mut algorithm = source::<ConsensusCommit>();
    let file = recorded(&algorithm, |_| ());

    let specs = &mut algorithm.components[0].algorithm.specs;
    specs.last_mut().unwrap().function.name.make_ascii_uppercase();
    assert_eq!(cause(&algorithm, &file), Some(Cause::Edited));
}

/// An algorithm `Counter<V>` whose field `count` has this type.
macro_rules! counter {
    ($module:ident, $count:ty) => {
        mod $module {
            use heardof::prelude::*;

            type Count = $count;

            #[derive(State)]
            pub struct Counter<V> {
                pub value: V,
                pub count: Count,
            }

            #[process]
            impl<V: Value> Process for Counter<V> {
                type Input = V;
                type Rounds = (Tick,);
                fn init(value: V, _ctx: &Context) -> Self {
                    Self { value, count: 0 }
                }
            }

            pub struct Tick;

            #[round]
            impl<V: Value> Round<Counter<V>> for Tick {
                type Message = ();
                fn send(_p: &Counter<V>, _ctx: &Context) -> Outbox<()> {
                    silent()
                }
                fn update(p: &mut Counter<V>, _mailbox: &Mailbox<()>, _ctx: &Context) {
                    p.count += 1;
                }
            }

            #[spec]
            impl<V: Value> Counter<V> {
                #[property]
                pub fn keeps(old: &System<Self>, new: &System<Self>) -> bool {
                    new.forall(|i| new[i].value == old[i].value)
                }
            }
        }
    };
}

counter!(wide, u64);
counter!(narrow, u8);

#[test]
fn a_narrowed_number_does_not_pass_for_the_type_argument() {
    let file = recorded(&source::<wide::Counter<u64>>(), |_| ());
    assert_eq!(cause(&source::<wide::Counter<u8>>(), &file), None);
    assert_eq!(cause(&source::<narrow::Counter<u8>>(), &file), Some(Cause::Edited));
    assert_eq!(cause(&source::<narrow::Counter<u64>>(), &file), Some(Cause::Edited));
}

#[test]
fn a_proof_with_few_values_covers_no_other_type() {
    let proved = source::<wide::Counter<bool>>();
    let file = recorded(&proved, |_| ());
    assert_eq!(cause(&proved, &file), None);
    assert_eq!(cause(&source::<wide::Counter<u8>>(), &file), Some(Cause::TypeArgument("V".into())));
}

#[test]
fn a_record_needs_every_property_and_the_linked_parameters() {
    let algorithm = source::<wide::Counter<u64>>();
    let failed = recorded(&algorithm, |record| record.proved.clear());
    assert_eq!(cause(&algorithm, failed), Some(Cause::Failed));
    let partial = recorded(&algorithm, |record| record.proved = vec!["other".into()]);
    assert_eq!(cause(&algorithm, partial), Some(Cause::Property("keeps".into())));

    let fixed = recorded(&algorithm, |record| record.parameters.push(("f".into(), "1".into())));
    for (f, expected) in [(1, None), (2, Some(Cause::Parameter("f=1".into())))] {
        let parameters = Datum::Struct("Faulty", &["f"], vec![Datum::Nat(f)].into());
        let checked = check(&algorithm, &parameters, Some(fixed.as_bytes()), "");
        assert_eq!(checked.err().map(|why| why.cause), expected);
    }
}

#[test]
fn a_file_is_read_as_editors_save_it_and_damage_is_refused() {
    let algorithm = source::<wide::Counter<u64>>();
    let file = recorded(&algorithm, |_| ());
    let windows = format!("\u{feff}{}", file.replace('\n', "\r\n"));
    assert_eq!(cause(&algorithm, &windows), None);
    for unit in [u16::to_le_bytes, u16::to_be_bytes] {
        assert_eq!(cause(&algorithm, Vec::from_iter(windows.encode_utf16().flat_map(unit))), None);
    }

    let next_line = FormatError::Line(file.lines().count() + 1);
    for (text, expected) in [
        (String::new(), Cause::NotListed),
        (file.replace("proof 2", "proof 3"), Cause::Unreadable(FormatError::Header)),
        (format!("<<<<<<< HEAD\n{file}"), Cause::Unreadable(FormatError::Line(1))),
        (format!("{file}unless n > 3\n"), Cause::Unreadable(next_line.clone())),
        (format!("{file}algorithm counter\n"), Cause::Unreadable(next_line)),
    ] {
        assert_eq!(cause(&algorithm, &text), Some(expected), "{text}");
    }
    for length in 0..file.trim_end().len() {
        assert_ne!(cause(&algorithm, &file[..length]), None, "{}", &file[..length]);
    }
}

/// The record that `prove` writes for this file.
fn proved(text: &str) -> String {
    let load = |path: &std::path::Path| match path.ends_with("a.rs") {
        true => Ok(text.into()),
        false => Err(std::io::ErrorKind::NotFound.into()),
    };
    let mut reading = heardof_reader::read("a.rs".as_ref(), &load, "").unwrap();
    assert_eq!(reading.errors, []);

    let mut algorithm = reading.algorithms.remove(0).algorithm;
    algorithm.surroundings.0.extend(heardof_reader::surroundings(&reading.files, &load).unwrap());
    recorded(&algorithm, |_| ())
}

#[test]
fn an_earlier_record_ignores_what_it_did_not_list() {
    assert_eq!(accepting_versions("/src/main.rs"), [1]);
    assert_eq!(accepting_versions("/src/server.rs"), [1, 2]);
}

/// The versions of `surroundings` that accept a new hiding function in this root.
fn accepting_versions(root: &str) -> Vec<u8> {
    let plain = source::<Raft<u64>>();
    let record = recorded(&plain, |_| ());

    let mut edited = plain.clone();
    let text = "#[process] impl Process for Raft {}";
    let load = |path: &std::path::Path| match path.to_str() {
        Some("/Cargo.toml") => Ok("bin = [{ name = 'x', path = 'src/server.rs' }]".into()),
        Some(path) if path == root => Ok("mod a; impl a::Rank { fn max() {} }".into()),
        _ => Err(std::io::ErrorKind::NotFound.into()),
    };
    let file = heardof_reader::File { path: "/src/a.rs".into(), text: text.into() };
    edited.surroundings.0.extend(heardof_reader::surroundings(&[file], &load).unwrap());

    let accepts = |version: &u8| {
        let record = record.replace("surroundings 3", &format!("surroundings {version}"));
        heardof_node::proof::check(&edited, &Datum::Unit, Some(record.as_bytes()), "").is_ok()
    };
    (1..=3).filter(accepts).collect()
}

#[test]
fn written_types_count_by_their_meaning() {
    let text = include_str!("proof/written.rs");
    let files =
        [proved(text), proved(&text.replace("u32", "u8")), proved(&text.replace("u32", "u64"))];
    for linked in [
        source::<written::Node<u64>>(),
        source::<written::Node<u32>>(),
        source::<written::Node<bool>>(),
        source::<written::Node<(String, Vec<u8>)>>(),
    ] {
        let causes = files.each_ref().map(|file| cause(&linked, file));
        assert_eq!(causes, [None, Some(Cause::Edited), Some(Cause::Edited)], "{}", linked.input);
    }
}

#[test]
fn ordinary_rust_that_captures_a_name_outdates_a_record() {
    for (text, same, edited, declaration) in [
        (
            include_str!("proof/helper.rs"),
            source::<helper::Node>(),
            source::<helper_edited::Node>(),
            "fn enough",
        ),
        (
            include_str!("proof/method.rs"),
            source::<method::Node>(),
            source::<method_edited::Node>(),
            "impl Ballot",
        ),
    ] {
        let file = proved(text);
        assert_eq!(cause(&same, &file), None);
        let found = cause(&edited, &file);
        assert!(
            matches!(&found, Some(Cause::Declaration(new)) if new.starts_with(declaration)),
            "{found:?}"
        );
        assert_eq!(same.fingerprint(), edited.fingerprint());
    }
}

#[test]
fn a_compared_default_counts_under_every_name() {
    for (proved, least, signed) in [
        (
            source::<renamed::Node<u64>>(),
            source::<renamed::Node<Set<bool>>>(),
            source::<renamed::Node<i64>>(),
        ),
        (
            source::<supertrait::Node<u64>>(),
            source::<supertrait::Node<Set<bool>>>(),
            source::<supertrait::Node<(i64, bool)>>(),
        ),
    ] {
        let file = recorded(&proved, |_| ());
        assert_eq!(cause(&least, &file), None);
        assert_eq!(cause(&signed, &file), Some(Cause::TypeArgument("V".into())));
    }
}

#[test]
#[ignore = "slow"]
fn the_records_of_0_1_4_cover_their_sources() {
    let file = include_str!("proof/0.1.4.proof");
    for algorithm in [
        source::<ConsensusCommit>(),
        source::<VectorVoting<String>>(),
        source::<PbftViewChange<u8>>(),
    ] {
        assert_eq!(cause(&algorithm, file), None, "{}", algorithm.name);
    }
}
