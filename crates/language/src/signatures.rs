//! Signed values and quorum certificates, for algorithms with Byzantine faults.
//!
//! A process signs with the [`SigningKey`] in its state. There is no function to verify: the node
//! drops every message with an invalid signature, and checker and prover let faulty processes send
//! only what they could sign or have seen.
//!
//! ```
//! # extern crate heardof_language as heardof;
//! use heardof::prelude::*;
//! use heardof::signatures::{Certificate, Signed, SigningKey};
//!
//! // Three of four processes vote for 7, and one of them may be faulty.
//! let ctx = |p| Context::<()>::new(p, 4, 0, Phase::new(0), Pid::new(0), ()).with_faults(Faults::Byzantine { at_most: 1 });
//! let votes: Mailbox<Signed<u64>> = Pid::all(3).map(|p| (p, SigningKey::new().sign(7, &ctx(p)))).collect();
//! assert!(Certificate::of(&7, &votes, &ctx(Pid::new(0))).is_some());
//! assert!(Certificate::of(&8, &votes, &ctx(Pid::new(0))).is_none());
//! ```

heardof_model::signatures_library!();
