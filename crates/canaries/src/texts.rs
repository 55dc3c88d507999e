//! Algorithms that show what none of the library does.

pub mod tosses;
pub mod uniform_voting_keeps_vote;

pub use tosses::Tosses;
pub use uniform_voting_keeps_vote::UniformVotingKeepsVote;
