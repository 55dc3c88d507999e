//! Bugs to inject: plausible mistakes in a tool, which its tests have to find (`testing/canaries`).
//!
//! Where one belongs, the code asks whether it is there:
//! `section.round == self.round || injected(Bug::LateCounts) && ..`. The answer is the constant `false`,
//! except in the unit tests of the crate that asks, and with its feature `canaries`.
//! Only a crate outside the workspace may switch the feature on, for Cargo gives a crate the
//! features that any crate in the build requests; `xtask tidy` checks that.

/// Declares the bugs of a crate: `Bug`, `injected`, and with the feature `canaries` also `inject`.
/// A unit test sets the thread-local `INJECTED` instead.
///
/// ```text
/// heardof_core::bugs! {
///     /// A message of an earlier round counts in this one.
///     LateCounts "late-counts",
/// }
/// ```
#[macro_export]
macro_rules! bugs {
    ($($(#[doc = $doc:literal])* $bug:ident $name:literal,)*) => {
        /// A mistake.
        #[derive(Clone, Copy, PartialEq, Eq, Debug)]
        pub enum Bug { $($(#[doc = $doc])* $bug,)* }
        impl Bug {
            /// All of them.
            pub const ALL: &[Bug] = &[$(Bug::$bug),*];
        }
        #[cfg(feature = "canaries")]
        impl Bug {
            /// What it is called.
            pub fn name(self) -> &'static str {
                match self { $(Bug::$bug => $name),* }
            }
            /// What is wrong.
            pub fn says(self) -> &'static str {
                match self { $(Bug::$bug => concat!($($doc),*).trim_ascii_start(),)* }
            }
        }

        /// Whether this bug is there.
        #[cfg(not(any(test, feature = "canaries")))]
        #[inline(always)]
        pub(crate) const fn injected(_: Bug) -> bool {
            false
        }

        /// Known when this is compiled, so that nothing at run time can change it.
        #[cfg(not(any(test, feature = "canaries")))]
        const _: () = {
            let mut k = 0;
            while k < Bug::ALL.len() {
                assert!(!injected(Bug::ALL[k]));
                k += 1;
            }
        };

        #[cfg(all(test, not(feature = "canaries")))]
        thread_local! {
            /// The bug that a unit test has injected. Other tests run in other threads.
            pub(crate) static INJECTED: std::cell::Cell<Option<Bug>> =
                const { std::cell::Cell::new(None) };
        }

        /// Whether this bug is there.
        #[cfg(all(test, not(feature = "canaries")))]
        pub(crate) fn injected(bug: Bug) -> bool {
            INJECTED.get() == Some(bug)
        }

        #[cfg(feature = "canaries")]
        pub use injecting::{inject, injected};

        #[cfg(feature = "canaries")]
        mod injecting {
            use super::Bug;
            use std::sync::atomic::{AtomicUsize, Ordering};

            const NOTHING: usize = usize::MAX;
            static INJECTED: AtomicUsize = AtomicUsize::new(NOTHING);

            /// Injects a bug everywhere in this program, in the place of the last one.
            pub fn inject(bug: Option<Bug>) {
                INJECTED.store(bug.map_or(NOTHING, |bug| bug as usize), Ordering::Relaxed);
            }
            /// Whether this bug is there.
            pub fn injected(bug: Bug) -> bool {
                INJECTED.load(Ordering::Relaxed) == bug as usize
            }
        }
    };
}
