//! Every algorithm written once, each file with its specification and invariants. The catalogue
//! makes a program of them.

// A composed algorithm names its components as a user does, so a copy of its file works anywhere.
extern crate self as heardof_algorithms;

#[doc(inline)]
pub use heardof_algorithms_log::{
    PROOFS, Raft, SlotVoting, StableLog, raft, slot_voting, stable_log,
};

// The program `heardof` links these too. Of the others it needs only the texts.
pub mod hotstuff;
pub mod last_voting;
pub mod newcomer;
pub mod one_third_rule;
pub mod published;

#[cfg(not(minimal))]
pub mod abd;
#[cfg(not(minimal))]
pub mod ate;
#[cfg(not(minimal))]
pub mod ben_or;
#[cfg(not(minimal))]
pub mod bosco;
#[cfg(not(minimal))]
pub mod bracha_broadcast;
#[cfg(not(minimal))]
pub mod byzantine_ben_or;
#[cfg(not(minimal))]
pub mod chandra_toueg;
#[cfg(not(minimal))]
pub mod consensus_commit;
#[cfg(not(minimal))]
pub mod coordinated_uniform_voting;
#[cfg(not(minimal))]
pub mod eager_broadcast;
#[cfg(not(minimal))]
pub mod eig_byz;
#[cfg(not(minimal))]
pub mod failure_detector;
#[cfg(not(minimal))]
pub mod flood_min;
#[cfg(not(minimal))]
pub mod flood_set;
#[cfg(not(minimal))]
pub mod flooding_commit;
#[cfg(not(minimal))]
pub mod forced_seal;
#[cfg(not(minimal))]
pub mod game_of_life;
#[cfg(not(minimal))]
pub mod k_set_collect;
#[cfg(not(minimal))]
pub mod k_set_early_stopping;
#[cfg(not(minimal))]
pub mod k_set_flood_min;
#[cfg(not(minimal))]
pub mod k_set_smallest;
#[cfg(not(minimal))]
pub mod kafka_replication;
#[cfg(not(minimal))]
pub mod lattice_agreement;
#[cfg(not(minimal))]
pub mod leader_election;
#[cfg(not(minimal))]
pub mod midpoint;
#[cfg(not(minimal))]
pub mod multi_paxos;
#[cfg(not(minimal))]
pub mod new_algorithm;
#[cfg(not(minimal))]
pub mod one_step_consensus;
#[cfg(not(minimal))]
pub mod or_set;
#[cfg(not(minimal))]
pub mod pbft_normal;
#[cfg(not(minimal))]
pub mod pbft_view_change;
#[cfg(not(minimal))]
pub mod phase_king;
#[cfg(not(minimal))]
pub mod raft_membership;
#[cfg(not(minimal))]
pub mod recover_by_quorum;
#[cfg(not(minimal))]
pub mod replicated;
#[cfg(not(minimal))]
pub mod segment_chain;
#[cfg(not(minimal))]
pub mod select_mean;
#[cfg(not(minimal))]
pub mod short_last_voting;
#[cfg(not(minimal))]
pub mod simple_coordinated_voting;
#[cfg(not(minimal))]
pub mod tendermint;
#[cfg(not(minimal))]
pub mod terminating_broadcast;
#[cfg(not(minimal))]
pub mod theta_clock;
#[cfg(not(minimal))]
pub mod three_phase_commit;
#[cfg(not(minimal))]
pub mod token_ring;
#[cfg(not(minimal))]
pub mod two_phase_commit;
#[cfg(not(minimal))]
pub mod uniform_voting;
#[cfg(not(minimal))]
pub mod ute;
#[cfg(not(minimal))]
pub mod vector_consensus;
#[cfg(not(minimal))]
pub mod vector_voting;
#[cfg(not(minimal))]
pub mod viewstamped_replication;
#[cfg(not(minimal))]
pub mod zab;

pub use hotstuff::Hotstuff;
pub use last_voting::LastVoting;
pub use one_third_rule::OneThirdRule;

#[cfg(not(minimal))]
pub use {
    abd::Abd, ate::Ate, ben_or::BenOr, bosco::Bosco, bracha_broadcast::BrachaBroadcast,
    byzantine_ben_or::ByzantineBenOr, chandra_toueg::ChandraToueg,
    consensus_commit::ConsensusCommit, coordinated_uniform_voting::CoordinatedUniformVoting,
    eager_broadcast::EagerBroadcast, eig_byz::EigByz, failure_detector::FailureDetector,
    flood_min::FloodMin, flood_set::FloodSet, flooding_commit::FloodingCommit,
    forced_seal::ForcedSeal, game_of_life::GameOfLife, k_set_collect::KSetCollect,
    k_set_early_stopping::KSetEarlyStopping, k_set_flood_min::KSetFloodMin,
    k_set_smallest::KSetSmallest, kafka_replication::KafkaReplication,
    lattice_agreement::LatticeAgreement, leader_election::LeaderElection, midpoint::Midpoint,
    multi_paxos::MultiPaxos, new_algorithm::NewAlgorithm, one_step_consensus::OneStepConsensus,
    or_set::OrSet, pbft_normal::PbftNormal, pbft_view_change::PbftViewChange,
    phase_king::PhaseKing, raft_membership::RaftMembership, recover_by_quorum::RecoverByQuorum,
    replicated::Replicated, segment_chain::SegmentChain, select_mean::SelectMean,
    short_last_voting::ShortLastVoting, simple_coordinated_voting::SimpleCoordinatedVoting,
    tendermint::Tendermint, terminating_broadcast::TerminatingBroadcast, theta_clock::ThetaClock,
    three_phase_commit::ThreePhaseCommit, token_ring::TokenRing, two_phase_commit::TwoPhaseCommit,
    uniform_voting::UniformVoting, ute::Ute, vector_consensus::VectorConsensus,
    vector_voting::VectorVoting, viewstamped_replication::ViewstampedReplication, zab::Zab,
};

include!(concat!(env!("OUT_DIR"), "/texts.rs"));

/// The text of a file: `last_voting`, or `published/last_voting_no_majority` for a wrong variant.
///
/// # Panics
/// If there is no such file; in a constant, the build fails.
pub const fn text(name: &str) -> &'static str {
    let mut k = 0;
    while k < TEXTS.len() {
        if same(TEXTS[k].0.as_bytes(), name.as_bytes()) {
            return TEXTS[k].1;
        }
        k += 1;
    }
    panic!("no file of algorithms has this name")
}

/// Equality, for constants.
const fn same(a: &[u8], b: &[u8]) -> bool {
    let mut k = 0;
    while k < a.len() && k < b.len() && a[k] == b[k] {
        k += 1;
    }
    k == a.len() && k == b.len()
}
