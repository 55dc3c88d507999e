//! The Rust examples of the book and of the README, as doc tests: `cargo test --doc -p heardof-cli`
//! compiles and runs each.
//!
//! The chapters stand here because this is the crate whose commands they show; it exists for doc
//! tests only.

/// One empty item a chapter, with the chapter as its documentation.
macro_rules! chapters {
    ($($name:ident = $file:literal;)+) => {
        $(#[doc = include_str!($file)] pub struct $name;)+
    };
}

chapters! {
    Readme = "../../../README.md";
    Introduction = "../../../docs/book/src/introduction.md";
    Install = "../../../docs/book/src/install.md";
    ARound = "../../../docs/book/src/a-round.md";
    OneThirdRule = "../../../docs/book/src/one-third-rule.md";
    Check = "../../../docs/book/src/check.md";
    Counterexample = "../../../docs/book/src/counterexample.md";
    Explore = "../../../docs/book/src/explore.md";
    Scenarios = "../../../docs/book/src/scenarios.md";
    Evidence = "../../../docs/book/src/evidence.md";
    Pictures = "../../../docs/book/src/pictures.md";
    Mutants = "../../../docs/book/src/mutants.md";
    Speed = "../../../docs/book/src/speed.md";
    Prove = "../../../docs/book/src/prove.md";
    Infer = "../../../docs/book/src/infer.md";
    WhenAProofFails = "../../../docs/book/src/when-a-proof-fails.md";
    Raft = "../../../docs/book/src/raft.md";
    Simulate = "../../../docs/book/src/simulate.md";
    Byzantine = "../../../docs/book/src/byzantine.md";
    Found = "../../../docs/book/src/found.md";
    New = "../../../docs/book/src/new.md";
    Service = "../../../docs/book/src/service.md";
    Run = "../../../docs/book/src/run.md";
    LongLived = "../../../docs/book/src/long-lived.md";
    Tls = "../../../docs/book/src/tls.md";
    Bench = "../../../docs/book/src/bench.md";
    Replicate = "../../../docs/book/src/replicate.md";
    StoreFailures = "../../../docs/book/src/store-failures.md";
    StoreDisks = "../../../docs/book/src/store-disks.md";
    StoreConfiguration = "../../../docs/book/src/store-configuration.md";
    StoreAccess = "../../../docs/book/src/store-access.md";
    StoreMonitoring = "../../../docs/book/src/store-monitoring.md";
    StoreUpgrade = "../../../docs/book/src/store-upgrade.md";
    StoreMembers = "../../../docs/book/src/store-members.md";
    StoreBackup = "../../../docs/book/src/store-backup.md";
    StoreLimits = "../../../docs/book/src/store-limits.md";
    StoreRedis = "../../../docs/book/src/store-redis.md";
    StateMachine = "../../../docs/book/src/state-machine.md";
    LogProtocol = "../../../docs/book/src/log-protocol.md";
    LogPerformance = "../../../docs/book/src/log-performance.md";
    Addresses = "../../../docs/book/src/addresses.md";
    Recovery = "../../../docs/book/src/recovery.md";
    Embed = "../../../docs/book/src/embed.md";
    LogEventLoop = "../../../docs/book/src/log-event-loop.md";
    StateOnDisk = "../../../docs/book/src/state-on-disk.md";
    Retries = "../../../docs/book/src/retries.md";
    Subscriptions = "../../../docs/book/src/subscriptions.md";
    TestKit = "../../../docs/book/src/test-kit.md";
    Operate = "../../../docs/book/src/operate.md";
    Errors = "../../../docs/book/src/errors.md";
    Catalogue = "../../../docs/book/src/catalogue.md";
    Language = "../../../docs/book/src/language.md";
    RustSubset = "../../../docs/book/src/rust-subset.md";
    Operations = "../../../docs/book/src/operations.md";
    Signatures = "../../../docs/book/src/signatures.md";
    YourOwnCrate = "../../../docs/book/src/your-own-crate.md";
    Exercise = "../../../docs/book/src/exercise.md";
    Glossary = "../../../docs/book/src/glossary.md";
}
