//! The rules of a lineage, as scripts. Program 1 is the reference from index 1 on.

use super::succession::{Decision, Succession};
use super::*;
use crate::machine::programs::{Details, Peer, ProgramReport, ProgramSurvey};
use crate::program_id::ProgramStatus;

fn term(index: u64, program: u64, version: u16) -> ProgramTerm {
    let takeover = Takeover { previous: 0, program: ProgramId(program), is_replayed: false };
    Takeover::read(&takeover.to_bytes(), version, index).expect("it was just written").1
}

/// Follows steps such as `log 11 5` (an index and an answer) and `sum 11 5` (what an authority has
/// answered up to that index). The replica has program 2, and a snapshot at index 10.
fn follow(script: &str) -> (Rank, Access) {
    let mut lineage = Lineage::new(ProgramId(2), false, false);
    let mut last = 10;
    lineage.install(Some(term(1, 1, Takeover::VERSION)), last);

    for step in script.split(", ") {
        let (verb, rest) = step.split_once(' ').unwrap_or((step, ""));
        match (verb, &Vec::<u64>::from_iter(rest.split(' ').flat_map(str::parse))[..]) {
            ("earlier", []) => lineage.install(Some(term(1, 1, 0)), last),
            ("consent", []) => lineage.has_consent = true,
            ("closed", []) => lineage.was_closed = true,
            ("all-closed", []) => lineage.were_all_closed = true,
            ("joined", []) => {
                lineage.has_joined = true;
                lineage.meet_authority();
            }
            ("hand-over", &[index]) => lineage.hand_over(term(index, 2, 1), last),
            ("sum", &[position, sum]) => {
                let reply = Reply::Growth { position, since: 10, sum: Some(sum) };
                if lineage.compare(&reply) != Some(Comparison::Equal(position)) {
                    lineage.discard();
                }
            }
            (occasion, &[index, answer]) => {
                let occasion = match occasion {
                    "stored" => Occasion::Stored,
                    "journal" => Occasion::Journal,
                    _ => Occasion::Log,
                };
                lineage.meet_command(occasion, last);
                lineage.add_answer(index, CommandId { incarnation: 7, number: index }, answer);
                last = index;
            }
            _ => panic!("{step} is no step"),
        }
    }
    (lineage.rank(), lineage.access(last))
}

#[test]
fn only_a_state_of_the_reference_program_counts() {
    use Access::{After, Closed, Open};

    for (script, expected) in [
        ("hand-over 11", (Rank::Authority, Open)),
        ("joined, log 11 5", (Rank::Cache, After(11))),
        ("joined, log 11 5, log 12 1, sum 12 6", (Rank::Cache, Open)),
        ("joined, log 11 5, sum 11 4", (Rank::Cache, Closed)),
        ("joined, log 11 5, sum 11 5, hand-over 12", (Rank::Cache, Open)),
        ("journal 11 5", (Rank::Cache, Closed)),
        ("consent, journal 11 5", (Rank::Replayed, Closed)),
        ("consent, stored 11 5", (Rank::Cache, Closed)),
        ("consent, journal 11 5, joined", (Rank::Cache, Closed)),
        ("earlier, journal 11 5", (Rank::Replayed, Closed)),
        ("earlier, journal 11 5, hand-over 12, journal 13 1", (Rank::Cache, Closed)),
        ("closed, log 11 5", (Rank::Cache, Closed)),
        ("closed, log 11 5, all-closed", (Rank::Replayed, Closed)),
    ] {
        assert_eq!(follow(script), expected, "{script}");
    }
}

/// The report of a member that has joined this term, and has stored its state.
fn report(program: u64, term: u64) -> ProgramReport {
    let status = ProgramStatus { id: ProgramId(program), reference: None, differences: 0 };
    let rank = if program == 1 { Rank::Authority } else { Rank::Exact };
    let details = Details { has_joined: true, is_stored: true, ..Details::default() };
    ProgramReport { status, term, rank, details: Some(details) }
}

/// What an authority with program 1 decides in term 5, and whether it holds its commands.
fn review(succession: &mut Succession, peers: [ProgramReport; 2]) -> (Decision, bool) {
    let mut lineage = Lineage::new(ProgramId(1), false, false);
    lineage.install(Some(term(5, 1, Takeover::VERSION)), 10);

    let peers = Vec::from_iter((1..).zip(peers).map(|(who, report)| Peer { who, report }));
    let survey = ProgramSurvey {
        peers,
        members: 3,
        is_member: true,
        is_serving: true,
        ..Default::default()
    };
    let decision = succession.review(&lineage, (&report(1, 5), &survey), false, 0);
    (decision, succession.needs_renewal(&lineage, &survey))
}

#[test]
fn a_member_renews_the_term_once_after_a_rollback() {
    let peers = [report(1, 5), report(2, 5)];
    let mut succession = Succession::new(Some(ProgramId(2)));
    assert_eq!(review(&mut succession, peers), (Decision::HandOver(ProgramId(1)), true));

    let earlier_release = ProgramReport { details: None, ..report(2, 5) };
    assert_eq!(review(&mut succession, [report(1, 5), earlier_release]), (Decision::Wait, false));

    succession.note_term();
    assert_eq!(review(&mut succession, peers), (Decision::Wait, false));
}

#[test]
fn only_reports_of_the_present_term_count_for_a_hand_over() {
    let decide = |term| review(&mut Succession::new(None), [report(2, 5), report(2, term)]).0;
    assert_eq!(decide(5), Decision::HandOver(ProgramId(2)));
    assert_eq!(decide(1), Decision::Wait);
}
