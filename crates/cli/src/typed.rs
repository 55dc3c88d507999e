//! Running and simulating, which need the types of an algorithm.

pub(crate) use heardof_drivers::typed::VALUES;
#[expect(deprecated, reason = "earlier programs import it from here")]
pub use heardof_drivers::typed::Wrong;
pub use heardof_drivers::typed::{Benched, Campaign, Of, Typed, Unsimulated, default_input};
