//! Tests an implementation against an algorithm, without I/O.
//!
//! A test is what one process is given in one run. Example: a broker gets `Produce` and then `End`,
//! and has to answer with the next epoch.
//!
//! | module | job |
//! |---|---|
//! | `case` | one test as a list of calls, and the model's reactions |
//! | `oracle` | the reactions that the model's choices allow |
//! | `mutants` | whether a test tells a mutant from the model |
//! | `goals` | what a suite has to cover |
//! | `suite` | selects runs from the checker's search |
//! | `protocol` | calls and answers as JSON lines |
//! | `tester` | runs the tests, and records what was compared |

mod case;
mod goals;
mod mutants;
mod oracle;
mod protocol;
mod suite;
mod tester;

pub use crate::outcomes::Part;
pub use case::{Call, Op, fields, with_ghosts};
pub use mutants::{Mutants, Survival};
pub use oracle::Coins;
pub use protocol::Malformed;
pub use suite::{Error, Observer, Suite, repeat_calls, sample_runs};
pub use tester::{Cause, Failed, Implementation, NoAnswer, Tally, Tester};
