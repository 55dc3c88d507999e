//! The catalogue: the algorithms as the program `heardof` knows them, a row each. They are texts
//! here, which the program reads. Compiled are only those that `bench` puts under load.
//! This crate is internal, and has no stable API.

use heardof::prelude::Pid;
use heardof_cli::{Benched, Catalogue, Registry, Text};
use heardof_language::PROBLEMS;

pub use heardof_algorithms::{
    LastVoting, OneThirdRule, SlotVoting, last_voting, one_third_rule, slot_voting,
};

/// The algorithm of a file.
macro_rules! text {
    ($name:literal) => {
        Text::new($name, heardof_algorithms::text($name))
    };
}

/// A wrong variant, with its name on the command line.
macro_rules! wrong {
    ($name:literal, $folder:ident::$file:ident) => {
        Text::new(
            $name,
            heardof_algorithms::text(concat!(stringify!($folder), "/", stringify!($file))),
        )
        .wrong(heardof_algorithms::$folder::$file::WHY)
    };
}

/// Why some mutants of an algorithm survive.
macro_rules! reasons {
    ($name:literal) => {
        include_str!(concat!("../testdata/mutants/", $name, ".txt"))
    };
}

/// The algorithms.
const ALGORITHMS: &[Text] = &[
    text!("one_third_rule").reasons(reasons!("one_third_rule")),
    text!("last_voting").reasons(reasons!("last_voting")),
    text!("slot_voting").reasons(reasons!("slot_voting")),
    text!("uniform_voting").reasons(reasons!("uniform_voting")),
    text!("ben_or").reasons(reasons!("ben_or")),
    text!("flood_min").reasons(reasons!("flood_min")),
    text!("two_phase_commit").reasons(reasons!("two_phase_commit")),
    text!("ate").reasons(reasons!("ate")),
    text!("ute").reasons(reasons!("ute")),
    text!("byzantine_ben_or").reasons(reasons!("byzantine_ben_or")),
    text!("k_set_flood_min").reasons(reasons!("k_set_flood_min")),
    text!("lattice_agreement").reasons(reasons!("lattice_agreement")),
    text!("short_last_voting").reasons(reasons!("short_last_voting")),
    text!("chandra_toueg").reasons(reasons!("chandra_toueg")),
    text!("new_algorithm").reasons(reasons!("new_algorithm")),
    text!("coordinated_uniform_voting").reasons(reasons!("coordinated_uniform_voting")),
    text!("simple_coordinated_voting").reasons(reasons!("simple_coordinated_voting")),
    text!("viewstamped_replication").reasons(reasons!("viewstamped_replication")),
    text!("zab"),
    text!("flood_set").reasons(reasons!("flood_set")),
    text!("leader_election").reasons(reasons!("leader_election")),
    text!("terminating_broadcast").reasons(reasons!("terminating_broadcast")),
    text!("eager_broadcast").reasons(reasons!("eager_broadcast")),
    text!("three_phase_commit").reasons(reasons!("three_phase_commit")),
    text!("flooding_commit").reasons(reasons!("flooding_commit")),
    text!("midpoint").reasons(reasons!("midpoint")),
    text!("select_mean").gap(
        "`mean_ranked` has no exact formula; checked for n = 2..6, of the largest with every \
         behaviour of one process",
    ),
    text!("bosco").reasons(reasons!("bosco")),
    text!("phase_king").reasons(reasons!("phase_king")),
    text!("bracha_broadcast").reasons(reasons!("bracha_broadcast")),
    text!("pbft_normal").reasons(reasons!("pbft_normal")),
    text!("pbft_view_change"),
    text!("tendermint"),
    text!("hotstuff"),
    text!("token_ring").reasons(reasons!("token_ring")).gap(
        "the prover leaves a count of tokens unknown; checked for n = 1..4 from every state that \
         has one token, and from all others",
    ),
    text!("k_set_collect"),
    text!("k_set_smallest"),
    text!("k_set_early_stopping"),
    text!("eig_byz").gap(
        "it has no inductive invariant yet; checked for n = 1..4 with every behaviour of one \
         process",
    ),
    text!("vector_consensus")
        .gap("the prover leaves conditions unknown; checked for n = 1..3 under all losses"),
    text!("theta_clock"),
    text!("failure_detector"),
    text!("recover_by_quorum"),
    text!("game_of_life").gap(
        "the prover leaves the rules unknown; checked for n = 1..9 from every first generation",
    ),
    text!("raft"),
    text!("stable_log"),
    text!("segment_chain"),
    text!("forced_seal"),
    text!("multi_paxos"),
    text!("abd"),
    text!("or_set"),
    text!("consensus_commit"),
    text!("vector_voting"),
    text!("one_step_consensus"),
    text!("raft_membership").gap(
        "it has no inductive invariant yet; checked for n = 4 and five terms under all losses",
    ),
    text!("kafka_replication").gap(
        "it has no inductive invariant yet; checked for n = 3 and seven epochs under all losses",
    ),
];

/// Published wrong variants.
const PUBLISHED: &[Text] = &[
    wrong!("abd_no_write_back", published::abd_no_write_back),
    wrong!("abd_reused_tag", published::abd_reused_tag),
    wrong!("ate_low_threshold", published::ate_low_threshold),
    wrong!("ben_or_silent_heard", published::ben_or_silent_heard),
    wrong!("ben_or_two_votes", published::ben_or_two_votes),
    wrong!("byzantine_ben_or_lemma8", published::byzantine_ben_or_lemma_8),
    wrong!("forced_seal_forgotten_freeze", published::forced_seal_forgotten_freeze),
    wrong!("forced_seal_majority", published::forced_seal_majority),
    wrong!("forced_seal_partial_read", published::forced_seal_partial_read),
    wrong!("forced_seal_stale_cancel", published::forced_seal_stale_cancel),
    wrong!("forced_seal_timeout", published::forced_seal_timeout),
    wrong!("hotstuff_unchecked_step", published::hotstuff_unchecked_step),
    wrong!("ibft_deadlock", published::ibft_deadlock),
    wrong!("ibft_small_quorum", published::ibft_small_quorum),
    wrong!("k_set_flood_min_early", published::k_set_flood_min_early),
    wrong!("kafka_high_watermark", published::kafka_high_watermark),
    wrong!("last_voting_any_value", published::last_voting_any_value),
    wrong!("last_voting_deaf_followers", published::last_voting_deaf_followers),
    wrong!("last_voting_forgets_timestamp", published::last_voting_forgets_timestamp),
    wrong!("last_voting_no_majority", published::last_voting_no_majority),
    wrong!("last_voting_published", published::last_voting_published),
    wrong!("lattice_agreement_half", published::lattice_agreement_half),
    wrong!("multi_paxos_any_vote", published::multi_paxos_any_vote),
    wrong!("multi_paxos_half", published::multi_paxos_half),
    wrong!("or_set_common_element", published::or_set_common_element),
    wrong!("otr_forgetful_stage", published::otr_forgetful_stage),
    wrong!("otr_vacuous", published::otr_vacuous),
    wrong!("otr_weak_most_often", published::otr_weak_most_often),
    wrong!("raft_figure8", published::raft_figure_8),
    wrong!("raft_membership_early_change", published::raft_membership_early_change),
    wrong!("raft_no_previous_term", published::raft_no_previous_term),
    wrong!("raft_stale_candidate", published::raft_stale_candidate),
    wrong!("segment_chain_after_seal", published::segment_chain_after_seal),
    wrong!("segment_chain_deleted_vote", published::segment_chain_deleted_vote),
    wrong!("segment_chain_early_start", published::segment_chain_early_start),
    wrong!("short_last_voting_slow", published::short_last_voting_slow),
    wrong!("tendermint_stale_polka", published::tendermint_stale_polka),
    wrong!("two_phase_commit_published", published::two_phase_commit_published),
    wrong!("two_phase_commit_timeout", published::two_phase_commit_timeout),
    wrong!("zyzzyva", published::zyzzyva),
];

/// The mistakes of newcomers.
const NEWCOMER: &[Text] = &[
    wrong!("otr_forgets_decision", newcomer::otr_forgets_decision),
    wrong!("otr_half", newcomer::otr_half),
    wrong!("otr_no_quorum", newcomer::otr_no_quorum),
];

const GENERIC: &[Text] = &[text!("replicated")];

const DEMOS: &[&str] = &[
    "check one_third_rule -n 1..7 --shallow",
    "check last_voting -n 1..4 --shallow",
    "prove one_third_rule",
    "cluster one_third_rule -n 4 --transport udp --loss 0.2 --kill 3@50ms",
    "cluster last_voting -n 3 --transport tcp --kill 0@0ms --html heardof-demo.html",
];

/// The algorithms as the program `heardof` knows them.
pub fn registry() -> Registry {
    let catalogue = Catalogue {
        problems: PROBLEMS,
        algorithms: ALGORITHMS,
        generic: GENERIC,
        wrong: &[PUBLISHED, NEWCOMER],
        listing: include_str!("../testdata/list.txt"),
        ways: include_str!("../testdata/ways.txt"),
        demos: DEMOS,
        benched: benched(),
    };
    Registry::from(catalogue).built_like(|zero| zero - 1)
}

/// Only the published wrong variants.
pub fn published() -> Registry {
    Catalogue { problems: PROBLEMS, wrong: &[PUBLISHED], ..Catalogue::default() }.into()
}

/// Those that `bench` puts under load, with values of 16 bytes.
fn benched() -> Vec<Benched> {
    type Value = (u64, u64);
    const LEADER: &[(&str, &str)] = &[("first", "p0"), ("shortcut", "true")];
    fn input(instance: u64, me: Pid) -> Value {
        (instance.wrapping_mul(0x2545_f491_4f6c_dd1d), me.index() as u64)
    }
    fn digest(decision: &Option<Value>) -> u64 {
        decision.map_or(0, |(a, b)| a ^ b)
    }

    vec![
        Benched::new::<SlotVoting<Value>>("slot_voting", LEADER, input, |p| digest(&p.decision)),
        #[cfg(not(debug_assertions))]
        Benched::new::<LastVoting<Value>>("last_voting", LEADER, input, |p| digest(&p.decision)),
        #[cfg(not(debug_assertions))]
        Benched::new::<OneThirdRule<Value>>("one_third_rule", &[], input, |p| digest(&p.decision)),
        #[cfg(not(debug_assertions))]
        Benched::new::<heardof_algorithms::Hotstuff<Value>>("hotstuff", &[], input, |p| {
            digest(&p.decision)
        }),
    ]
}
