//! Everything that an algorithm file imports: `use heardof::prelude::*;`

pub use crate::language::*;
pub use crate::problems::*;
