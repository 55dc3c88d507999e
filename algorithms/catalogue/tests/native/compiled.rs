//! The algorithms, compiled: the descriptions of all, and the machines of a sample, for those take
//! minutes to compile. With `--features every-algorithm` it is the machines of all.

use heardof::prelude::Set;
use heardof_algorithms::newcomer::*;
use heardof_algorithms::published::*;
use heardof_algorithms::*;
use heardof_core::ir::Algorithm;
use heardof_core::machine::{Compiled, Native};
use heardof_core::{Described, describe};

fn described<P: Described>() -> Algorithm {
    describe::<P>().unwrap_or_else(|error| panic!("{error}"))
}

fn machine<P: Described>() -> Box<dyn Compiled> {
    Box::new(Native::<P>::new().unwrap_or_else(|error| panic!("{error}")))
}

macro_rules! algorithms {
    ($described:ident, $machines:ident: $($sample:ty),+; $($other:ty),+ $(,)?) => {
        /// The description of each.
        pub fn $described() -> Vec<Algorithm> {
            vec![$(described::<$sample>(),)+ $(described::<$other>()),+]
        }
        /// Those of the sample, or all.
        pub fn $machines() -> Vec<Box<dyn Compiled>> {
            #[cfg(not(feature = "every-algorithm"))]
            return vec![$(machine::<$sample>()),+];
            #[cfg(feature = "every-algorithm")]
            vec![$(machine::<$sample>(),)+ $(machine::<$other>()),+]
        }
    };
}

algorithms! {
    right_descriptions, right_machines:
        OneThirdRule<u64>,
        LastVoting<u64>,
        UniformVoting<u64>,
        BenOr,
        FloodMin<u64>,
        TwoPhaseCommit,
        ByzantineBenOr,
        LatticeAgreement<Set<u64>>,
        Midpoint,
        TerminatingBroadcast<u64>,
        TokenRing,
        Tendermint<u64>,
        VectorConsensus<u64>;
        SlotVoting<u64>,
        Ate<u64>,
        Ute<u64>,
        KSetFloodMin<u64>,
        ShortLastVoting<u64>,
        ChandraToueg<u64>,
        NewAlgorithm<u64>,
        CoordinatedUniformVoting<u64>,
        SimpleCoordinatedVoting<u64>,
        ViewstampedReplication<u64>,
        Zab<Set<u64>>,
        FloodSet<Set<u64>>,
        LeaderElection<u64>,
        EagerBroadcast<u64>,
        ThreePhaseCommit,
        FloodingCommit,
        SelectMean,
        Bosco<u64>,
        PhaseKing<u64>,
        BrachaBroadcast<u64>,
        PbftNormal<u64>,
        PbftViewChange<u64>,
        Hotstuff<u64>,
        KSetCollect<u64>,
        KSetSmallest<u64>,
        KSetEarlyStopping<u64>,
        EigByz<u64>,
        ThetaClock,
        FailureDetector,
        RecoverByQuorum<u64>,
        GameOfLife,
        Raft<u64>,
        StableLog<u64>,
        SegmentChain<u64>,
        ForcedSeal,
        MultiPaxos<u64>,
        Abd,
        OrSet<u64>,
        RaftMembership,
        KafkaReplication,
        ConsensusCommit,
        VectorVoting<u64>,
        OneStepConsensus<u64>,
}

algorithms! {
    wrong_descriptions, wrong_machines:
        LastVotingNoMajority<u64>,
        LatticeAgreementHalf<Set<u64>>,
        OtrHalf<u64>;
        AbdNoWriteBack,
        AbdReusedTag,
        AteLowThreshold<u64>,
        BenOrSilentHeard,
        BenOrTwoVotes,
        ByzantineBenOrLemma8,
        ForcedSealForgottenFreeze,
        ForcedSealMajority,
        ForcedSealPartialRead,
        ForcedSealStaleCancel,
        ForcedSealTimeout,
        HotstuffUncheckedStep<u64>,
        IbftDeadlock<u64>,
        IbftSmallQuorum<u64>,
        KSetFloodMinEarly<u64>,
        KafkaHighWatermark,
        LastVotingAnyValue<u64>,
        LastVotingDeafFollowers<u64>,
        LastVotingForgetsTimestamp<u64>,
        LastVotingPublished<u64>,
        MultiPaxosAnyVote<u64>,
        MultiPaxosHalf<u64>,
        OrSetCommonElement<u64>,
        OtrForgetfulStage<u64>,
        OtrVacuous<u64>,
        OtrWeakMostOften<u64>,
        RaftFigure8<u64>,
        RaftMembershipEarlyChange,
        RaftNoPreviousTerm<u64>,
        RaftStaleCandidate<u64>,
        SegmentChainAfterSeal<u64>,
        SegmentChainDeletedVote<u64>,
        SegmentChainEarlyStart<u64>,
        ShortLastVotingSlow<u64>,
        TendermintStalePolka<u64>,
        TwoPhaseCommitPublished,
        TwoPhaseCommitTimeout,
        Zyzzyva<u64>,
        OtrForgetsDecision<u64>,
        OtrNoQuorum<u64>,
}
