//! The rules of a lineage, as scripts. Program 1 is the reference from index 1 on.

use super::succession::{Decision, Succession};
use super::*;
use crate::machine::programs::{Origin, Peer, ProgramReport, ProgramSurvey};

fn takeover(previous: u64, program: u64) -> Takeover {
    Takeover { previous, program: ProgramId(program), hashes_answers: true, is_replayed: false }
}

/// Follows steps such as `execute 11 5` (an index and an answer) and `attest 11 5` (an index and the sum
/// of the answers). The replica begins with a snapshot of the first term, at index 10.
fn follow(program: u64, script: &str) -> Lineage {
    let id = ProgramId(program);
    let mut lineage = Lineage::new(Program { id, hashes_answers: true, accepts_changes: false });
    let mut last = 10;
    lineage.install(takeover(0, 1).term(None, 1, 0), last);

    for step in script.split(", ").filter(|step| !step.is_empty()) {
        let (verb, rest) = step.split_once(' ').unwrap_or((step, ""));
        let numbers = Vec::<u64>::from_iter(rest.split(' ').flat_map(str::parse));
        match (verb, &numbers[..]) {
            ("opened", &[recorded]) => lineage.end_replay(recorded),
            ("ready", []) => lineage.join(),
            ("unhashed", []) => lineage.program.hashes_answers = false,
            ("execute", &[index, answer]) => {
                last = index;
                lineage.add_answer(answer);
                if lineage.is_dependent() {
                    lineage.note_command(index, CommandId { incarnation: 7, number: index });
                }
            }
            ("attest", &[position, answers]) => {
                lineage.hear(Attestation { term: lineage.term_number(), position, answers })
            }
            ("takeover" | "own", &[index, program]) => {
                let term = takeover(lineage.term_number(), program).term(lineage.term(), index, 0);
                lineage.begin_term(term.expect("it is of this term"), verb == "own", last);
                last = index;
            }
            ("restore", []) => lineage.install(lineage.stored(), last),
            _ => panic!("{step} is no step"),
        }
        lineage.compare(last);
    }
    lineage
}

#[test]
fn another_program_shows_only_what_an_authority_has_confirmed() {
    use Access::{After, Closed, Open};
    use Fidelity::{CatchingUp, Compared, Differs, Exact, Replayed};

    for (program, script, expected) in [
        (1, "execute 11 5", (Exact, Open, false)),
        (2, "opened 10", (Exact, Open, false)),
        // Commands from before its start.
        (2, "execute 11 5", (Replayed, Closed, true)),
        (2, "opened 11, ready, execute 11 5", (Replayed, Closed, true)),
        (2, "opened 10, unhashed, execute 11 5", (Replayed, Closed, true)),
        (2, "opened 10, execute 11 5", (CatchingUp, Closed, false)),
        (2, "opened 10, execute 11 5, attest 11 5", (Compared, Open, false)),
        // New ones.
        (2, "ready, execute 11 5, execute 12 1", (Compared, After(12), false)),
        (2, "ready, execute 11 5, execute 12 1, attest 11 5", (Compared, After(12), false)),
        (2, "ready, execute 11 5, attest 12 6, execute 12 1", (Compared, Open, false)),
        (2, "ready, execute 11 5, attest 11 4", (Differs(11), Closed, false)),
        (2, "ready, unhashed, execute 11 5, attest 11 4", (Compared, Open, false)),
        (2, "ready, execute 11 5, attest 11 5, restore", (CatchingUp, Closed, false)),
        // Takeovers.
        (2, "execute 11 5, own 12 2", (Exact, Open, false)),
        (2, "ready, execute 11 5, attest 11 4, own 12 2", (Differs(11), Closed, false)),
        (1, "takeover 12 2", (Compared, After(12), false)),
        (2, "takeover 12 2, attest 12 0", (Compared, Open, true)),
        (2, "takeover 12 2, attest 12 9", (Replayed, Closed, true)),
        (2, "takeover 12 2, restore", (Replayed, Closed, true)),
    ] {
        let lineage = follow(program, script);
        let found = (lineage.fidelity(), lineage.access(), lineage.needs_copy());
        assert_eq!(found, expected, "program {program}: {script}");
    }
}

#[test]
fn a_replica_takes_over_only_for_a_majority_without_a_better_state() {
    use Decision::{TakeOver, Wait};
    use Rank::{Authority, Compared, Differs, Exact, Unchecked};

    let compared = "ready, execute 11 5";
    let replayed = "execute 11 5";
    // Of three members: the own past, the others that answer, the milliseconds since; the decision.
    for case @ (script, ranks, waited, expected) in [
        (compared, &[Compared][..], 0, TakeOver),
        (compared, &[], 99_000, Wait),
        (compared, &[Compared, Authority], 5000, Wait),
        (compared, &[Compared, Authority], 5001, TakeOver),
        (compared, &[Authority, Authority], 99_000, Wait),
        (compared, &[Exact], 9999, Wait),
        (compared, &[Exact], 10_000, TakeOver),
        (compared, &[Differs], 99_000, Wait),
        (replayed, &[Unchecked, Unchecked], 0, TakeOver),
        (replayed, &[Unchecked], 9999, Wait),
        (replayed, &[Unchecked], 10_000, TakeOver),
        (replayed, &[Unchecked, Authority], 99_000, Wait),
    ] {
        let peers = Vec::from_iter(ranks.iter().enumerate().map(|(who, rank)| {
            let id = ProgramId(if *rank == Authority { 1 } else { 2 });
            let report = ProgramReport { id, term: 1, rank: *rank, origin: Origin::Unknown };
            Peer { who, name: String::new(), report }
        }));
        let survey = ProgramSurvey {
            peers: &peers,
            members: 3,
            is_member: true,
            is_serving: true,
            ..ProgramSurvey::default()
        };

        let lineage = follow(2, script);
        let mut succession = Succession::default();
        succession.note_wait(lineage.question(11), 0);
        succession.review(&lineage, &survey, 0);
        assert_eq!(succession.review(&lineage, &survey, waited), expected, "{case:?}");
    }
}

#[test]
fn takeovers_keep_their_bytes() {
    let takeover = Takeover { is_replayed: true, ..takeover(7, 8) };
    let bytes = [7, 0, 0, 0, 0, 0, 0, 0, 8, 0, 0, 0, 0, 0, 0, 0, 1, 1];
    assert_eq!(takeover.to_bytes(), bytes);
    assert_eq!([&bytes[..], &bytes[1..]].map(Takeover::from_bytes), [Some(takeover), None]);
}
