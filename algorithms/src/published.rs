//! Published wrong variants, kept as test data: what our tools must find. Each is the original and
//! a patch, which says what is wrong and what the right version is; one without an original in the
//! catalogue is a file of its own. The type has the name of the file.

include!(concat!(env!("OUT_DIR"), "/published.rs"));
