//! Scripts about voting.
