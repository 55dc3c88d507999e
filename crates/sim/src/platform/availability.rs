//! A run in which the conditions change, judged as a client would. For example, all disks stall for
//! 20 s and recover, the leader dies, and the others have to answer as if there had been no stall.
//!
//! | module | is |
//! |---|---|
//! | `cluster` | what a simulated world provides |
//! | `episode` | the random schedule |
//! | `links` | the shapes of broken links |
//! | `present` | the present conditions, and the deadlines that follow from them |
//! | `judge` | the clients, and what must hold for them |
//! | `script` | the steps of each episode |

mod cluster;
mod episode;
mod judge;
mod links;
mod present;
mod script;

pub use cluster::{Cluster, Death, Outcome, Routing};
pub use episode::{EVENTS, ODD_EVENTS};
pub use script::{run, run_beside_odd_member};
