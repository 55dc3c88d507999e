//! The rules of a lineage, as scripts. Program 1 is the reference from index 1 on.

use super::*;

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
