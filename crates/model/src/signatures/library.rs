//! The source of `heardof::signatures`. It is a macro, so that `heardof` compiles and the reader of
//! files parses one text.

/// The items of `heardof::signatures`.
#[macro_export]
#[allow(clippy::crate_in_macro_def, reason = "only `heardof` expands it")]
macro_rules! signatures_library {
    () => {
        use crate::language::*;

        /// The signing key of a process, as a field of its state. It remembers the statements that
        /// the process has signed.
        #[derive(Data)]
        pub struct SigningKey<T: Ord> {
            heardof_signed: Set<T>,
        }

        /// A statement with the signature of one process. Every value of this type is valid.
        #[derive(Data)]
        pub struct Signed<T> {
            signer: Pid,
            heardof_value: T,
        }

        /// A statement with the signatures of a quorum: see `Context::is_quorum`. Every value of
        /// this type is valid.
        #[derive(Data)]
        pub struct Certificate<T> {
            heardof_value: T,
        }

        #[pure]
        impl<T: Value + Ord> SigningKey<T> {
            /// A key that has signed nothing, for `init`.
            #[allow(
                clippy::new_without_default,
                reason = "a default would let `mem::take` reset the key"
            )]
            pub fn new() -> Self {
                Self { heardof_signed: Set::new() }
            }
            /// Signs `statement` as this process. Call it in `update`, and send the result in a
            /// later round.
            pub fn sign<Q, C>(&mut self, statement: T, ctx: &Context<Q, C>) -> Signed<T> {
                self.heardof_signed.insert(statement.clone());
                Signed { signer: ctx.id(), heardof_value: statement }
            }
            /// The statements that the process has signed.
            pub fn signed(&self) -> &Set<T> {
                &self.heardof_signed
            }
            /// Whether the process has ever signed `statement`.
            pub fn has_signed(&self, statement: &T) -> bool {
                self.heardof_signed.contains(statement)
            }
        }

        #[pure]
        impl<T: Value> Signed<T> {
            /// The process that has signed.
            pub fn signer(&self) -> Pid {
                self.signer
            }
            /// The statement.
            pub fn value(&self) -> &T {
                &self.heardof_value
            }
        }

        #[pure]
        impl<T: Value> Certificate<T> {
            /// A certificate of `statement`, if a quorum of senders have each sent their own
            /// signature of it.
            pub fn of<Q, C>(
                statement: &T,
                mailbox: &Mailbox<Signed<T>>,
                ctx: &Context<Q, C>,
            ) -> Option<Self> {
                let signers = mailbox.senders().filter(|q| {
                    mailbox
                        .from(*q)
                        .is_some_and(|m| m.signer == *q && m.heardof_value == *statement)
                });
                if ctx.is_quorum(signers.len()) {
                    Some(Self { heardof_value: statement.clone() })
                } else {
                    None
                }
            }
            /// The statement.
            pub fn value(&self) -> &T {
                &self.heardof_value
            }
        }
    };
}
