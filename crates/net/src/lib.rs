//! Processes of a real cluster: the node of `heardof-node` with sockets, a clock and a file for its
//! trace. This crate is internal, and has no stable API.
//!
//! ```text
//!   cluster.toml ──► [`Cluster`] ──┐                 ┌── transport: UDP, TCP or TLS, one readiness queue, no threads
//!   options, input ────────────────┼──► [`run`] ─────┼── monotonic clock, deadlines
//!   options, [`Service`] ──────────┴──► [`serve`] ───┼── log file: one write and one sync a turn, before what depends on it is sent
//!                                        one loop    └── trace file: one write a turn, before anything is sent
//! ```
//!
//! [`run`] takes one instance to its end, and [`run_long_lived`] serves one that has none.
//! [`serve`] runs many for an application that goes on.

mod address;
mod ask;
mod behaviour;
mod certificates;
pub mod clients;
mod clock;
pub mod cluster;
pub mod consent;
mod descriptors;
mod digest;
mod disk;
mod driver;
mod error;
pub mod files;
mod host;
mod keys;
mod listener;
mod load;
mod local;
mod lock;
mod probe;
mod protection;
mod queue;
mod random;
mod read_buffer;
mod refused;
mod serve;
mod stream;
mod tcp;
mod thread;
mod tls;
mod transport;
mod udp;

pub use address::{Address, Endpoint};
pub use ask::{Access, Channel};
pub use behaviour::behaviour;
pub use certificates::{Issuance, authority_key, issue_certificates, make_certificates};
pub use clients::{ClientId, Clients, FromClient, Waker};
pub use clock::{Deadline, boot_id, steady_time, unix_time};
pub use cluster::{Cluster, Recovery, TransportKind};
pub use descriptors::lacks_descriptors;
pub use digest::{hmac_sha256, sha256};
pub use disk::directory;
pub use driver::Impairment;
pub use driver::{
    Application, Ending, Event, Options, Outcome, Report, Session, Summary, run, run_long_lived,
};
pub use driver::{FaultyOptions, run_faulty};
pub use error::NetError;
pub use host::frame_header;
pub use keys::{SigningCost, signers_digest, signing_keys};
pub use keys::{public_keys, verify_signature};
pub use load::{Load, Measured, Workload, load};
pub use local::{ReservedAddresses, reserve_addresses};
pub use protection::{INSECURE_HINT, Protection};
pub use random::random_seed;
pub use refused::Remote;
pub use refused::{Refused, Why};
pub use serve::{Extensions, SHORTEST_SLEEP, ServeOptions, Served, Service, serve, serve_on};
pub use serve::{Serving, Setup};
pub use thread::{PolledNode, Scheduler, SharedThread};
pub use tls::{AUTHORITY, Certificates, Validity, anonymous_client, certificate_name, is_dns_name};
