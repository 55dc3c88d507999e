//! The source of `heardof::roles`. It is a macro, so that `heardof` compiles and the reader of files
//! parses one text.

/// The items of `heardof::roles`.
#[macro_export]
#[allow(clippy::crate_in_macro_def, reason = "only `heardof` expands it")]
macro_rules! roles_library {
    () => {
        use crate::language::*;

        /// The role of each process: the parameters of an algorithm, or one field of them. `R` is
        /// an enum without fields.
        #[derive(Data)]
        pub struct Roles<R> {
            roles: RoleAssignment<R>,
        }

        /// The contents of `Roles`. With it, `#[parameters(Roles<R>)]` is a struct with the one
        /// parameter `roles`.
        #[doc(hidden)]
        #[derive(Data)]
        pub struct RoleAssignment<R> {
            heardof_roles: Map<Pid, R>,
        }

        #[pure]
        impl<R: Value> Roles<R> {
            /// The role of `process`.
            ///
            /// # Panics
            /// If the system has no such process.
            pub fn of(&self, process: Pid) -> R {
                self.roles.heardof_roles[&process].clone()
            }
            /// Whether `process` has this role.
            pub fn is(&self, process: Pid, role: R) -> bool {
                self.roles.heardof_roles.get(&process) == Some(&role)
            }
            /// The processes with this role, also halted and Byzantine ones.
            pub fn members(&self, role: R) -> Set<Pid> {
                let all = &self.roles.heardof_roles;
                all.keys().filter(|process| all.get(process) == Some(&role))
            }
            /// The number of processes with this role.
            pub fn count(&self, role: R) -> usize {
                self.members(role).len()
            }
            /// The process with this role.
            ///
            /// # Panics
            /// Unless there is exactly one.
            pub fn only(&self, role: R) -> Pid {
                let members = self.members(role);
                assert!(members.len() == 1, "`only` needs a role with exactly one process");
                *members.first().unwrap()
            }
        }
    };
}
