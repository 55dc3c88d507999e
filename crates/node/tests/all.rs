//! The tests of the node that know it from outside.

#![allow(unreachable_pub, reason = "a program exports nothing")]

mod byzantine;
#[path = "../examples/hostile/campaign.rs"]
mod campaign;
mod cluster;
mod guard;
mod hostile;
#[path = "support/many.rs"]
mod interleaved;
mod latency;
mod long_lived;
mod many;
mod monitor;
#[path = "../examples/hostile/mutate.rs"]
mod mutate;
mod pace;
mod proof;
mod rations;
#[path = "../examples/hostile/record.rs"]
mod record;
mod recovery;
mod rotation;
mod rounds;
mod signatures;
mod silence;
mod support;
#[path = "support/timed.rs"]
mod timed;
mod timely;
