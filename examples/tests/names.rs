//! Every public item of release 0.1.0 still has its path. This test fails by not compiling; no
//! name may be removed from it.
#![allow(deprecated, unused_imports)]

macro_rules! exported {
    ($($($module:ident)::+ { $($name:ident)* })*) => {$(
        const _: () = { use $($module)::+::{$($name as _),*}; };
    )*};
}

exported! {
    heardof { cli core prelude problems }
    heardof::prelude { ApproximateAgreement AtomicCommit ByzantineBroadcast ByzantineConsensus Consensus Context Data Election Faults
        HeardOf JoinSemilattice KSetAgreement LatticeAgreement Mailbox Map OptionExt Outbox Phase Pid Process Progress ReliableBroadcast
        Round Set State System Then Value broadcast broadcast_some each implies native problem process pure round silent spec to to_all }
    heardof::problems { ApproximateAgreement AtomicCommit ByzantineBroadcast ByzantineConsensus Consensus Election KSetAgreement
        LatticeAgreement ReliableBroadcast }
    heardof_algorithms { Ate BenOr Bosco BrachaBroadcast ByzantineBenOr ChandraToueg CoordinatedUniformVoting EagerBroadcast EigByz
        FailureDetector FloodMin FloodSet FloodingCommit GameOfLife KSetCollect KSetEarlyStopping KSetFloodMin KSetSmallest LastVoting
        LatticeAgreement LeaderElection Midpoint NewAlgorithm OneThirdRule PbftNormal PbftViewChange PhaseKing RecoverByQuorum SelectMean
        ShortLastVoting SimpleCoordinatedVoting SlotVoting TerminatingBroadcast ThetaClock ThreePhaseCommit TokenRing TwoPhaseCommit
        UniformVoting Ute VectorConsensus ViewstampedReplication Zab ate ben_or bosco bracha_broadcast byzantine_ben_or chandra_toueg
        coordinated_uniform_voting eager_broadcast eig_byz failure_detector flood_min flood_set flooding_commit game_of_life k_set_collect
        k_set_early_stopping k_set_flood_min k_set_smallest last_voting lattice_agreement leader_election midpoint new_algorithm newcomer
        one_third_rule pbft_normal pbft_view_change phase_king published recover_by_quorum select_mean short_last_voting
        simple_coordinated_voting slot_voting terminating_broadcast theta_clock three_phase_commit token_ring two_phase_commit
        uniform_voting ute vector_consensus viewstamped_replication zab }
    heardof_algorithms::ate { Ate Exchange Thresholds }
    heardof_algorithms::ben_or { BenOr Report Vote }
    heardof_algorithms::bosco { Bosco Exchange Faulty }
    heardof_algorithms::bracha_broadcast { BrachaBroadcast Echo Initial Ready Sending }
    heardof_algorithms::byzantine_ben_or { ByzantineBenOr Faulty Report Vote }
    heardof_algorithms::chandra_toueg { ChandraToueg Decide Estimate Propose Reply }
    heardof_algorithms::coordinated_uniform_voting { Agree CoordinatedUniformVoting Lead Vote }
    heardof_algorithms::eager_broadcast { EagerBroadcast Relay Sender }
    heardof_algorithms::eig_byz { EigByz Faulty Relay Tell }
    heardof_algorithms::failure_detector { Beat FailureDetector Patience }
    heardof_algorithms::flood_min { Crashes Flood FloodMin }
    heardof_algorithms::flood_set { Crashes Flood FloodSet }
    heardof_algorithms::flooding_commit { Crashes Flood FloodingCommit }
    heardof_algorithms::game_of_life { GameOfLife Generation Torus around near }
    heardof_algorithms::k_set_collect { Bound Collect KSetCollect }
    heardof_algorithms::k_set_early_stopping { Bounds Flood KSetEarlyStopping }
    heardof_algorithms::k_set_flood_min { Bounds Flood KSetFloodMin }
    heardof_algorithms::k_set_smallest { Bound Exchange KSetSmallest }
    heardof_algorithms::last_voting { Acknowledge Collect Decide LastVoting Leader Propose }
    heardof_algorithms::lattice_agreement { LatticeAgreement Propose }
    heardof_algorithms::leader_election { Crashes Flood LeaderElection }
    heardof_algorithms::midpoint { Exchange Midpoint Range }
    heardof_algorithms::new_algorithm { Agree Collect NewAlgorithm Vote }
    heardof_algorithms::newcomer { OtrForgetsDecision OtrHalf OtrNoQuorum otr_forgets_decision otr_half otr_no_quorum }
    heardof_algorithms::newcomer::otr_forgets_decision { Exchange OtrForgetsDecision WHY }
    heardof_algorithms::newcomer::otr_half { Exchange OtrHalf WHY }
    heardof_algorithms::newcomer::otr_no_quorum { Exchange OtrNoQuorum WHY }
    heardof_algorithms::one_third_rule { Exchange OneThirdRule }
    heardof_algorithms::pbft_normal { Commit PbftNormal PrePrepare Prepare View }
    heardof_algorithms::pbft_view_change { Commit NewView Past PbftViewChange Prepare Report }
    heardof_algorithms::phase_king { Exchange Faulty King PhaseKing }
    heardof_algorithms::published { AteLowThreshold BenOrSilentHeard BenOrTwoVotes ByzantineBenOrLemma8 KSetFloodMinEarly LastVotingAnyValue
        LastVotingDeafFollowers LastVotingForgetsTimestamp LastVotingNoMajority LastVotingPublished LatticeAgreementHalf OtrForgetfulStage
        OtrVacuous OtrWeakMostOften ShortLastVotingSlow TwoPhaseCommitPublished TwoPhaseCommitTimeout ate_low_threshold ben_or_silent_heard
        ben_or_two_votes byzantine_ben_or_lemma_8 k_set_flood_min_early last_voting_any_value last_voting_deaf_followers
        last_voting_forgets_timestamp last_voting_no_majority last_voting_published lattice_agreement_half otr_forgetful_stage otr_vacuous
        otr_weak_most_often short_last_voting_slow two_phase_commit_published two_phase_commit_timeout }
    heardof_algorithms::published::ate_low_threshold { AteLowThreshold Exchange Thresholds WHY }
    heardof_algorithms::published::ben_or_silent_heard { BenOrSilentHeard Report Vote WHY }
    heardof_algorithms::published::ben_or_two_votes { BenOrTwoVotes Report Vote WHY }
    heardof_algorithms::published::byzantine_ben_or_lemma_8 { ByzantineBenOrLemma8 Faulty Report Vote WHY }
    heardof_algorithms::published::k_set_flood_min_early { Bounds Flood KSetFloodMinEarly WHY }
    heardof_algorithms::published::last_voting_any_value { Acknowledge Collect Decide LastVotingAnyValue Leader Propose WHY }
    heardof_algorithms::published::last_voting_deaf_followers { Acknowledge Collect Decide LastVotingDeafFollowers Leader Propose WHY }
    heardof_algorithms::published::last_voting_forgets_timestamp { Acknowledge Collect Decide LastVotingForgetsTimestamp Leader Propose WHY
        }
    heardof_algorithms::published::last_voting_no_majority { Acknowledge Collect Decide LastVotingNoMajority Leader Propose WHY }
    heardof_algorithms::published::last_voting_published { Acknowledge Collect Decide LastVotingPublished Leader Propose WHY }
    heardof_algorithms::published::lattice_agreement_half { LatticeAgreementHalf Propose WHY }
    heardof_algorithms::published::otr_forgetful_stage { Exchange OtrForgetfulStage WHY }
    heardof_algorithms::published::otr_vacuous { Exchange OtrVacuous WHY }
    heardof_algorithms::published::otr_weak_most_often { Exchange OtrWeakMostOften WHY }
    heardof_algorithms::published::short_last_voting_slow { Collect Propose ShortLastVotingSlow Spread WHY }
    heardof_algorithms::published::two_phase_commit_published { Manager Outcome Prepare TwoPhaseCommitPublished Votes WHY }
    heardof_algorithms::published::two_phase_commit_timeout { Manager Outcome Prepare TwoPhaseCommitTimeout Votes WHY }
    heardof_algorithms::recover_by_quorum { Disk RecoverByQuorum Tell }
    heardof_algorithms::select_mean { Exchange Range SelectMean }
    heardof_algorithms::short_last_voting { Acknowledge Collect Propose ShortLastVoting }
    heardof_algorithms::simple_coordinated_voting { Lead SimpleCoordinatedVoting Vote }
    heardof_algorithms::slot_voting { Acknowledge Collect Decide Leader Propose SlotVoting }
    heardof_algorithms::terminating_broadcast { Delivery Flood Sending TerminatingBroadcast }
    heardof_algorithms::theta_clock { Faulty ThetaClock Tick }
    heardof_algorithms::three_phase_commit { Acknowledge Outcome Prepare ThreePhaseCommit Votes }
    heardof_algorithms::token_ring { Pass TokenRing }
    heardof_algorithms::two_phase_commit { Manager Outcome Prepare TwoPhaseCommit Votes }
    heardof_algorithms::uniform_voting { Agree UniformVoting Vote }
    heardof_algorithms::ute { Bounds Propose Ute Vote }
    heardof_algorithms::vector_consensus { Exchange VectorConsensus }
    heardof_algorithms::viewstamped_replication { Commit DoViewChange PrepareOk StartView ViewstampedReplication }
    heardof_algorithms::zab { Acknowledge Commit Discover Synchronise Zab }
    heardof_catalogue { newcomer published registry }
    heardof_certify { Accepted Rejected Solver SolverProgram check check_condition check_directory }
    heardof_check { CheckError Counterexample Figures InductionFigures InductionReport Options Progress Report Round Sifted Values Violation
        check check_until counterexample fault induct induction mutants options run sift }
    heardof_check::counterexample { Concrete Counterexample Round }
    heardof_check::fault { FORGERIES_LIMIT Fault Heard drawn_from faults possible size }
    heardof_check::induct { InductionFigures InductionReport LIMIT induction }
    heardof_check::mutants { Judgement Kill KillKind Matrix MatrixOptions Mutant Reasons ReasonsError Row Survivors default_every_n
        default_sizes generate judge_goals run_matrix surface }
    heardof_check::options { CheckError MAX_N Options Values configurations parameters }
    heardof_check::run { Figures Progress Report Violation check check_until pids }
    heardof_check::sift { Sifted sift }
    heardof_cli { Failure Registry Verdict bench main registry typed }
    heardof_cli::bench { Benched bench }
    heardof_cli::registry { Entry Registry }
    heardof_cli::typed { Campaign Of Typed Unsimulated Wrong default_input }
    heardof_core { Bounds Context Datum Described Faults HeardOf Interpreted JoinSemilattice MAX_PROCESSES Machine Mailbox Map Native
        OptionExt Outbox Phase Pid Pool PooledVisitor Process Progress Round RoundVisitor Rounds Set Sort State System Then Value broadcast
        broadcast_some context datum describe each heard_of implies ir lockstep machine mailbox process silent spec system to to_all trace
        value }
    heardof_core::context { Coin Context }
    heardof_core::datum { Bounds Datum LARGEST_POWER_SET Sort Variant product }
    heardof_core::describe { DescribeError Described MethodsOf ProcessText RoundSource RoundText RoundTexts Source describe snake_case }
    heardof_core::heard_of { HeardOf HeardOfData }
    heardof_core::ir { Algorithm Arm Boundary Datum Expr Field Function Kind Lambda Node Op Pat Pos Round Sort Speaks SpecText explain
        interp sorts text transfer }
    heardof_core::ir::explain { Place explain explain_expr }
    heardof_core::ir::interp { Interpreted evaluate }
    heardof_core::ir::sorts { SortError infer ordered }
    heardof_core::ir::text { TextError parse_expr parse_functions print print_function }
    heardof_core::ir::transfer { Transfer transfers }
    heardof_core::lockstep { Choice Observed context observe step }
    heardof_core::machine { Compiled Interpreted Machine Moment Native Stuck Subject }
    heardof_core::mailbox { Mailbox Outbox POOLED_MESSAGES Pool Tape broadcast broadcast_some each silent to to_all }
    heardof_core::process { Faults PooledVisitor Process Progress Round RoundVisitor Rounds State Then }
    heardof_core::spec { IntoSpec OfSize One Signature Spec SpecFn Specified Two }
    heardof_core::system { System SystemData }
    heardof_core::trace { End HEADER_LINES Header Mismatch Outcome Predicate Record Replay ReplayError RoundRecord Sending Trace TraceError
        VERSION What algorithm_name fingerprint replay replay_on }
    heardof_core::value { DecodeError JoinSemilattice OptionExt Value decode_all digest digest_bytes encoded implies take }
    heardof_infer { Drawn InferError LARGEST_EXPLORED LARGEST_SEARCHED Left MOST_STATES PHASES Property Report Settings arena candidate
        houdini infer select surface templates vocabulary }
    heardof_infer::arena { Arena Counterexample Stage }
    heardof_infer::candidate { Candidate Item bare candidates cost item_of merged name_of source with_items }
    heardof_infer::houdini { fixpoint }
    heardof_infer::select { Choice select }
    heardof_infer::surface { body line }
    heardof_infer::templates { Filled TEMPLATES Template }
    heardof_infer::vocabulary { Vocabulary }
    heardof_net { AUTHORITY Access ClientId Clients Cluster Ending FromClient Load Measured NetError News Options Outcome Recovery Refused
        SHORTEST_SLEEP ServeOptions Served Service Subject TransportKind Why ask certificate_files certificate_name clients cluster
        frame_header free_addresses garbage issue_certificates load make_certificates run serve unix_time }
    heardof_net::clients { ClientId Clients ENOUGH_TO_READ FromClient MAX_CLIENTS MOST_UNUSED TOO_MUCH_FOR_ALL TOO_MUCH_TO_READ place }
    heardof_net::cluster { AUTHENTIC_LINKS CERTIFICATES Cluster DEFAULT_ROUND_TIMEOUT MAX_ROUND_TIMEOUT Recovery duration }
    heardof_net::garbage { Garbage KINDS throw }
    heardof_node { Alarm App Config Counters Engine Hosted InstanceId Join Monitor NoApp Node Output ProposeError RecoverError Seen
        StartError Status Steady Timing Together limits storage wire }
    heardof_node::limits { EARLY_BYTES EARLY_BYTES_PER_SENDER EARLY_PER_SENDER HISTORY_ROUNDS MAX_BACK_OFF MAX_FRAME MAX_LANE_BYTES
        MAX_MESSAGE MAX_MESSAGES_PER_FRAME MAX_REQUESTS MAX_ROOM MAX_ROUND MAX_ROUNDS_AHEAD ROUNDS_OF_ITS_OWN ROUNDS_PER_EVENT
        ROUNDS_TO_SHARE }
    heardof_node::storage { Entry HEADER Log Owner Recovered Refusal create recover }
    heardof_node::wire { CHECKSUM Frame HEADER Header Kind MAGIC SECTION_HEADER Section Sections VERSION WireError crc32 decode frame hello
        names put_section sections }
    heardof_prove { canonical certificate clause clock condition explain finite ground lower minimal prove refutation sexp slice smtlib
        solve solver term vacuity ways }
    heardof_prove::canonical { text }
    heardof_prove::certificate { Proof condition write }
    heardof_prove::clause { Clause Clauses Definition Source }
    heardof_prove::clock { Stopwatch }
    heardof_prove::condition { Condition Hypothesis Kind Problem }
    heardof_prove::explain { Explanation Step explain }
    heardof_prove::finite { Element MOST_ENTRIES MOST_MEMBERS_FOR_SUBSETS MOST_NUMBERS MOST_TERMS Model Obstacle Outcome Sizes Table broken
        core evaluate from_zero search }
    heardof_prove::finite::broken { Broken MOST_CHOICES broken }
    heardof_prove::finite::core { core }
    heardof_prove::finite::evaluate { MOST_STEPS Obstacle holds }
    heardof_prove::ground { Engine Fact Figures Lemma Options Outcome Why lp needed needed_parts }
    heardof_prove::ground::lp { Bound Row integers minimise }
    heardof_prove::lower { lower }
    heardof_prove::minimal { minimise }
    heardof_prove::prove { Method Proof Settings Verdict prove prove_each }
    heardof_prove::refutation { Explanation Replay explain replay }
    heardof_prove::sexp { DEPTH Kind Malformed Place Sexp read }
    heardof_prove::slice { Slice }
    heardof_prove::smtlib { Assertion LARGEST_NUMBER MOST_TERMS NEGATED_CONCLUSION Script Status Unreadable read read_one write }
    heardof_prove::smtlib::write { Untranslated Writer declaration integer name sort }
    heardof_prove::solve { Hypotheses Prover Refutation Settings SolveError Solved Verdict ground quantified solve solve_with }
    heardof_prove::solve::ground { Ground }
    heardof_prove::solve::quantified { Quantified refute }
    heardof_prove::solver { Answer Brand Choice LONGEST_ANSWER Options Solver SolverError Version locate }
    heardof_prove::term { Facts Fun Node Role Sort Symbol Term Terms Var Wording }
    heardof_prove::vacuity { Consistency consistency }
    heardof_prove::ways { Way Ways }
    heardof_sim { Chance Choices Failure Judged Kind Plan Swarm Tally Weather What campaign faults judged oracle plan run shrink traces }
    heardof_sim::campaign { Choices Failure Judged Possible Tally What campaign judged shrink }
    heardof_sim::faults { Fired Kind MS OF_DISKS Weather Window windows }
    heardof_sim::oracle { Bound Findings Oracle Recording }
    heardof_sim::plan { Plan Swarm }
    heardof_sim::run { Outcome Task recordings run }
    heardof_smr { Answered Batch Begun Desk Disk Errand Figures Front Lives MAX_COMMAND Member Members News Past Replica Resp Server Setup
        StateMachine Store VOTES Vote WINDOW admin batch certificate_names fingerprint join journal linear news replica resp run server
        store }
    heardof_smr::admin { Access join members remove }
    heardof_smr::batch { Batch MAX_COMMAND Record Records put_command put_origin }
    heardof_smr::journal { Journal Write read_snapshot write_snapshot }
    heardof_smr::linear { Object Operation broken }
    heardof_smr::news { Level News date }
    heardof_smr::replica { Answered Begun CLOCK Errand FORWARDED Lives MOST Past QUIET RETAINED Replica VOTES Vote WINDOW }
    heardof_smr::resp { MAX_WORDS MOST_AT_ONCE Parsed Resp SAYS Speaker THREE TOGETHER UNCHANGED WATCH parse put_bulk put_request }
    heardof_smr::server { Desk Figures Front Parts Server }
    heardof_smr::store { Store }
}
