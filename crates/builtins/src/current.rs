//! All operations of the language. This module has no stable API.
//!
//! The root of the crate lacks the derived operations that are declared here, such as `correct`.

pub use crate::table::*;
pub use crate::{Bound, Effects, Parameter, Signature, Type};
pub use extended::*;

mod extended {
    derived! {
        of_vec {
            GetSliceInclusive "$get-slice-inclusive" (Arg(Usize), Arg(Usize)) -> Opt(&Seq(&A)), [], [];
        }
        groups {
            /// A method of `System`.
            System(StdSystem) on Some(Ref(&System)) => {
                Correct "correct" () -> Set(&Pid), [], [];
            }

            /// A method of `HeardOf`.
            HeardOf(StdHeardOf) on Some(Ref(&HeardOf)) => {
                Crashes "crashes" (Arg(Usize)) -> Bool, [], [];
            }
        }
    }
}
