//! Every algorithm written once, each file with its specification and invariants. The catalogue
//! makes a program of them.

pub mod abd;
pub mod ate;
pub mod ben_or;
pub mod bosco;
pub mod bracha_broadcast;
pub mod byzantine_ben_or;
pub mod chandra_toueg;
pub mod coordinated_uniform_voting;
pub mod eager_broadcast;
pub mod eig_byz;
pub mod failure_detector;
pub mod flood_min;
pub mod flood_set;
pub mod flooding_commit;
pub mod game_of_life;
pub mod hotstuff;
pub mod k_set_collect;
pub mod k_set_early_stopping;
pub mod k_set_flood_min;
pub mod k_set_smallest;
pub mod kafka_replication;
pub mod last_voting;
pub mod lattice_agreement;
pub mod leader_election;
pub mod midpoint;
pub mod multi_paxos;
pub mod new_algorithm;
pub mod newcomer;
pub mod one_third_rule;
pub mod or_set;
pub mod pbft_normal;
pub mod pbft_view_change;
pub mod phase_king;
pub mod published;
pub mod raft;
pub mod raft_membership;
pub mod recover_by_quorum;
pub mod segment_chain;
pub mod select_mean;
pub mod short_last_voting;
pub mod simple_coordinated_voting;
pub mod slot_voting;
pub mod stable_log;
pub mod tendermint;
pub mod terminating_broadcast;
pub mod theta_clock;
pub mod three_phase_commit;
pub mod token_ring;
pub mod two_phase_commit;
pub mod uniform_voting;
pub mod ute;
pub mod vector_consensus;
pub mod viewstamped_replication;
pub mod zab;

pub use abd::Abd;
pub use ate::Ate;
pub use ben_or::BenOr;
pub use bosco::Bosco;
pub use bracha_broadcast::BrachaBroadcast;
pub use byzantine_ben_or::ByzantineBenOr;
pub use chandra_toueg::ChandraToueg;
pub use coordinated_uniform_voting::CoordinatedUniformVoting;
pub use eager_broadcast::EagerBroadcast;
pub use eig_byz::EigByz;
pub use failure_detector::FailureDetector;
pub use flood_min::FloodMin;
pub use flood_set::FloodSet;
pub use flooding_commit::FloodingCommit;
pub use game_of_life::GameOfLife;
pub use hotstuff::Hotstuff;
pub use k_set_collect::KSetCollect;
pub use k_set_early_stopping::KSetEarlyStopping;
pub use k_set_flood_min::KSetFloodMin;
pub use k_set_smallest::KSetSmallest;
pub use kafka_replication::KafkaReplication;
pub use last_voting::LastVoting;
pub use lattice_agreement::LatticeAgreement;
pub use leader_election::LeaderElection;
pub use midpoint::Midpoint;
pub use multi_paxos::MultiPaxos;
pub use new_algorithm::NewAlgorithm;
pub use one_third_rule::OneThirdRule;
pub use or_set::OrSet;
pub use pbft_normal::PbftNormal;
pub use pbft_view_change::PbftViewChange;
pub use phase_king::PhaseKing;
pub use raft::Raft;
pub use raft_membership::RaftMembership;
pub use recover_by_quorum::RecoverByQuorum;
pub use segment_chain::SegmentChain;
pub use select_mean::SelectMean;
pub use short_last_voting::ShortLastVoting;
pub use simple_coordinated_voting::SimpleCoordinatedVoting;
pub use slot_voting::SlotVoting;
pub use stable_log::StableLog;
pub use tendermint::Tendermint;
pub use terminating_broadcast::TerminatingBroadcast;
pub use theta_clock::ThetaClock;
pub use three_phase_commit::ThreePhaseCommit;
pub use token_ring::TokenRing;
pub use two_phase_commit::TwoPhaseCommit;
pub use uniform_voting::UniformVoting;
pub use ute::Ute;
pub use vector_consensus::VectorConsensus;
pub use viewstamped_replication::ViewstampedReplication;
pub use zab::Zab;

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
