//! The pages whose Rust blocks rustdoc compiles. A test of the catalogue demands every chapter.

/// One empty item a chapter, with the chapter as its documentation.
macro_rules! chapters {
    ($($name:ident = $file:literal;)+) => {
        $(#[doc = include_str!($file)] pub struct $name;)+
    };
}

chapters! {
    Readme = "../../../README.md";
    ARound = "../../../docs/book/src/a-round.md";
    Addresses = "../../../docs/book/src/addresses.md";
    Assumptions = "../../../docs/book/src/assumptions.md";
    Availability = "../../../docs/book/src/availability.md";
    Bench = "../../../docs/book/src/bench.md";
    Byzantine = "../../../docs/book/src/byzantine.md";
    CarryOver = "../../../docs/book/src/carry-over.md";
    Catalogue = "../../../docs/book/src/catalogue.md";
    Check = "../../../docs/book/src/check.md";
    Choose = "../../../docs/book/src/choose.md";
    CommandLine = "../../../docs/book/src/command-line.md";
    Components = "../../../docs/book/src/components.md";
    Conformance = "../../../docs/book/src/conformance.md";
    Counter = "../../../docs/book/src/counter.md";
    Counterexample = "../../../docs/book/src/counterexample.md";
    DataLoss = "../../../docs/book/src/data-loss.md";
    Embed = "../../../docs/book/src/embed.md";
    Engines = "../../../docs/book/src/engines.md";
    Errors = "../../../docs/book/src/errors.md";
    Exercise = "../../../docs/book/src/exercise.md";
    Explore = "../../../docs/book/src/explore.md";
    Formulas = "../../../docs/book/src/formulas.md";
    Found = "../../../docs/book/src/found.md";
    Glossary = "../../../docs/book/src/glossary.md";
    Guarantees = "../../../docs/book/src/guarantees.md";
    Http = "../../../docs/book/src/http.md";
    Infer = "../../../docs/book/src/infer.md";
    InferSuite = "../../../docs/book/src/infer-suite.md";
    Install = "../../../docs/book/src/install.md";
    Introduction = "../../../docs/book/src/introduction.md";
    Judge = "../../../docs/book/src/judge.md";
    Language = "../../../docs/book/src/language.md";
    Ledger = "../../../docs/book/src/ledger.md";
    Linearizable = "../../../docs/book/src/linearizable.md";
    LockService = "../../../docs/book/src/lock-service.md";
    Liveness = "../../../docs/book/src/liveness.md";
    LogEventLoop = "../../../docs/book/src/log-event-loop.md";
    LogFailures = "../../../docs/book/src/log-failures.md";
    LogPerformance = "../../../docs/book/src/log-performance.md";
    LogProtocol = "../../../docs/book/src/log-protocol.md";
    LongLived = "../../../docs/book/src/long-lived.md";
    Loops = "../../../docs/book/src/loops.md";
    Model = "../../../docs/book/src/model.md";
    Mutants = "../../../docs/book/src/mutants.md";
    New = "../../../docs/book/src/new.md";
    Objects = "../../../docs/book/src/objects.md";
    Operations = "../../../docs/book/src/operations.md";
    Orderings = "../../../docs/book/src/orderings.md";
    Platforms = "../../../docs/book/src/platforms.md";
    Playground = "../../../docs/book/src/playground.md";
    ProofRecords = "../../../docs/book/src/proof-records.md";
    Prove = "../../../docs/book/src/prove.md";
    Raft = "../../../docs/book/src/raft.md";
    RealSystems = "../../../docs/book/src/real-systems.md";
    Recipes = "../../../docs/book/src/recipes.md";
    Recovery = "../../../docs/book/src/recovery.md";
    Replicate = "../../../docs/book/src/replicate.md";
    Retries = "../../../docs/book/src/retries.md";
    Run = "../../../docs/book/src/run.md";
    RuntimeDecisions = "../../../docs/book/src/runtime-decisions.md";
    RustSubset = "../../../docs/book/src/rust-subset.md";
    Rustc = "../../../docs/book/src/rustc.md";
    Scenarios = "../../../docs/book/src/scenarios.md";
    Service = "../../../docs/book/src/service.md";
    Signatures = "../../../docs/book/src/signatures.md";
    Simulate = "../../../docs/book/src/simulate.md";
    SlowResources = "../../../docs/book/src/slow-resources.md";
    Speed = "../../../docs/book/src/speed.md";
    Sqlite = "../../../docs/book/src/sqlite.md";
    SqliteRules = "../../../docs/book/src/sqlite-rules.md";
    StableLog = "../../../docs/book/src/stable-log.md";
    Safeguards = "../../../docs/book/src/safeguards.md";
    Sampling = "../../../docs/book/src/sampling.md";
    SignedBatches = "../../../docs/book/src/signed-batches.md";
    StateOnDisk = "../../../docs/book/src/state-on-disk.md";
    StoreAccess = "../../../docs/book/src/store-access.md";
    StoreBackup = "../../../docs/book/src/store-backup.md";
    StoreEvents = "../../../docs/book/src/store-events.md";
    StoreLimits = "../../../docs/book/src/store-limits.md";
    StoreMembers = "../../../docs/book/src/store-members.md";
    StoreMonitoring = "../../../docs/book/src/store-monitoring.md";
    StoreRedis = "../../../docs/book/src/store-redis.md";
    StoreUpgrade = "../../../docs/book/src/store-upgrade.md";
    Subscriptions = "../../../docs/book/src/subscriptions.md";
    TestKit = "../../../docs/book/src/test-kit.md";
    Testing = "../../../docs/book/src/testing.md";
    Tls = "../../../docs/book/src/tls.md";
    Tutorial = "../../../docs/book/src/tutorial.md";
    Versions = "../../../docs/book/src/versions.md";
    WhenAProofFails = "../../../docs/book/src/when-a-proof-fails.md";
    YourOwnCrate = "../../../docs/book/src/your-own-crate.md";
}
