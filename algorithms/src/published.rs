//! Published wrong variants, kept as test data: what our tools must find. Each is the original and a patch, which says what is wrong and
//! what the right version is. The type has the name of the file.

include!(concat!(env!("OUT_DIR"), "/published.rs"));
