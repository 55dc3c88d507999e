//! Algorithms that show what none of the library does.

pub mod early_commit;
pub mod primary_copy;
pub mod successors;
pub mod tosses;
pub mod uniform_voting_keeps_vote;

pub use early_commit::EarlyCommit;
pub use primary_copy::PrimaryCopy;
pub use successors::Successors;
pub use tosses::Tosses;
pub use uniform_voting_keeps_vote::UniformVotingKeepsVote;
