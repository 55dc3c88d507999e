//! Nothing but the library makes a signature, and nothing makes a key forget one.

use heardof_core::ir::Algorithm;
use std::path::Path;

const SOURCE: &str = include_str!("pass/signed.rs");
const SIGN: &str = "p.vote_for(value.clone(), ctx);";
const SEND: &str = "broadcast_some(&p.vote)";

fn read(source: &str) -> Result<Algorithm, String> {
    let load = |path: &Path| {
        if path == "main.rs" { Ok(source.into()) } else { Err(std::io::ErrorKind::NotFound.into()) }
    };
    let mut reading = heardof_reader::read(
        Path::new("main.rs"),
        &load,
        include_str!("../../language/src/problems.rs"),
    )
    .expect("it is in memory");
    reading
        .algorithms
        .pop()
        .map(|read| read.algorithm)
        .ok_or_else(|| format!("{:?}", reading.errors))
}

#[test]
#[ignore = "slow"]
fn every_way_around_the_library_is_refused() {
    let vote = "Vote { phase: ctx.phase(), value: p.input.clone() }";
    let cases = [
        (SIGN, "p.key = SigningKey::new();", "replaces the `SigningKey`"),
        (
            SIGN,
            "let old = p.clone(); p.vote_for(value.clone(), ctx); *p = SignedEcho { vote: \
             p.vote.clone(), ..old };",
            "replaces the",
        ),
        (
            SIGN,
            "let _old = std::mem::replace(&mut p.key, SigningKey::new());",
            "replaces the `SigningKey`",
        ),
        (
            SIGN,
            "let SignedEcho { key, .. } = p; *key = SigningKey::new();",
            "replaces the `SigningKey`",
        ),
        (SIGN, "let mut key = p.key.clone(); p.vote = Some(key.sign(VOTE, ctx));", "not a copy"),
        (
            SIGN,
            "let mut copy = p.clone(); copy.vote_for(value.clone(), ctx); p.vote = copy.vote;",
            "not a copy",
        ),
        (SIGN, "p.vote = Some(p.key.clone().sign(VOTE, ctx));", ""),
        (SIGN, "p.vote = Some(SigningKey::new().sign(VOTE, ctx));", ""),
        (
            SEND,
            "let mut key = p.key.clone(); let ctx = _ctx; broadcast(key.sign(VOTE, ctx))",
            "not a copy",
        ),
        (
            SIGN,
            "p.vote = Some(Signed { signer: ctx.coordinator(), heardof_value: VOTE });",
            "private",
        ),
        (SIGN, "p.certificate = Some(Certificate { heardof_value: VOTE });", "private"),
        (SIGN, "if let Some(vote) = &mut p.vote { vote.signer = ctx.coordinator(); }", "private"),
        (
            SIGN,
            "if let Some(Signed { signer, .. }) = &mut p.vote { *signer = ctx.coordinator(); }",
            "private",
        ),
        (SIGN, "p.key.heardof_signed = Set::new();", "private"),
        ("pub key:", "#[output] pub key:", "one field of the state"),
        (
            "pub f: usize,",
            "pub f: usize, pub genesis: Option<Signed<Vote<u64>>>,",
            "cannot have signatures",
        ),
        ("Faults::Byzantine", "Faults::Value", "value faults"),
        ("    fn faults(", "    #[native(\"why\")] fn faults(", "`#[native]`"),
    ];
    let wrong = cases.iter().filter_map(|(old, new, words)| {
        match read(&SOURCE.replacen(old, &new.replace("VOTE", vote), 1)) {
            Err(errors) if errors.contains(words) => None,
            other => Some(format!("{new}: {:?}", other.err())),
        }
    });
    assert_eq!(wrong.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn a_type_of_the_user_with_the_same_name_has_no_signatures() {
    let own = "#[derive(Data)] pub struct Certificate<T> { pub value: T }";
    let source = SOURCE
        .replace("{Certificate, Signed, SigningKey};", &format!("{{Signed, SigningKey}}; {own}"));
    let source = source.replace(
        "Certificate::of(vote.value(), mailbox, ctx)",
        "Some(Certificate { value: vote.value().clone() })",
    );
    let algorithm =
        read(&source.replace("certificate.value().value", "certificate.value.value")).unwrap();
    assert_eq!(
        algorithm.rounds.iter().map(|round| round.message.has_signatures()).collect::<Vec<_>>(),
        [false, true, false]
    );
}
