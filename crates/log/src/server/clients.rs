//! The side of a server that faces its clients: for example, how many commands each may have open.
//!
//! | module | has |
//! |---|---|
//! | `connections` | all connections, and how much each client may have under way |
//! | `embedded` | commands of the program that the replica is part of |
//! | `sessions` | the session of each client, and the commands of clients that have gone |
//! | `freshness` | whether the commands that another replica forwards are recent |
//! | `handle` | what a protocol may ask of the replica |
//! | `input`, `denial` | the limit on what all clients have sent; clients that are turned away |
//! | `waiting`, `wake` | clients that wait until there is something for them |

pub(super) mod connections;
mod denial;
pub(super) mod embedded;
pub(super) mod freshness;
pub(super) mod handle;
mod input;
pub(super) mod operators;
pub(super) mod sessions;
pub(super) mod waiting;
mod wake;
