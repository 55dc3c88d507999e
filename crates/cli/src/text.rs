//! Algorithms that a program embeds as source, and reads on first use.

pub(crate) use heardof_drivers::text::Lazy;
pub use heardof_drivers::text::Text;
