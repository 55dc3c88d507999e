//! The hidden functions that stand beside the functions of `Duration`, as if these had `#[pure]`.
//!
//! Example: for `Duration::from_secs(1)` a macro names
//! `Duration::__heardof_pure_from_secs_of_Duration`. rustc finds it here only if the type is that of
//! std.

use super::probes::text;
use heardof_model::spec::Source;

macro_rules! twins {
    ($($name:ident $twin:ident)*) => {
        /// Declares each function as a native one without a reason. Assembly removes these.
        #[allow(non_snake_case, missing_docs)]
        pub trait DurationTwins {
            $(fn $twin() -> Source {
                text(concat!("(native Duration::", stringify!($name), " () \"\")"))
            })*
        }
    };
}

twins! {
    ZERO __heardof_pure_ZERO_of_Duration
    MAX __heardof_pure_MAX_of_Duration
    new __heardof_pure_new_of_Duration
    from_hours __heardof_pure_from_hours_of_Duration
    from_mins __heardof_pure_from_mins_of_Duration
    from_secs __heardof_pure_from_secs_of_Duration
    from_millis __heardof_pure_from_millis_of_Duration
    from_micros __heardof_pure_from_micros_of_Duration
    from_nanos __heardof_pure_from_nanos_of_Duration
}

impl DurationTwins for std::time::Duration {}
