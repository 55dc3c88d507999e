//! Wrong by mistakes that newcomers make, each one change away from the right text: what `prove`
//! answers must tell what to change. The book's chapter "When a proof fails" shows them. Each is
//! the original and a patch.

include!(concat!(env!("OUT_DIR"), "/newcomer.rs"));
