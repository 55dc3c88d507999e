//! A fixed role for each process, from an enum of the algorithm.
//!
//! [`Roles`] is the parameters of the algorithm, or one field of them. `#[resilience]` constrains
//! the sizes of the roles, and a cluster file assigns them.
//!
//! ```
//! # extern crate heardof_language as heardof;
//! use heardof::prelude::*;
//! use heardof::roles::Roles;
//!
//! #[derive(Data, Copy)]
//! pub enum Role {
//!     Store,
//!     Writer,
//! }
//!
//! # fn main() {
//! let roles = Roles::new([Role::Writer, Role::Store, Role::Writer]);
//! assert_eq!(roles.only(Role::Store), Pid::new(1));
//! assert_eq!(roles.count(Role::Writer), 2);
//! # }
//! ```

heardof_model::roles_library!();

/// The roles of p0, p1 and so on. It is for the program around an algorithm.
impl<R: Value> FromIterator<R> for Roles<R> {
    fn from_iter<I: IntoIterator<Item = R>>(roles: I) -> Self {
        let entries = roles.into_iter().enumerate().map(|(index, role)| (Pid::new(index), role));
        Roles { roles: RoleAssignment { heardof_roles: entries.collect() } }
    }
}

impl<R: Value> Roles<R> {
    /// The roles of p0, p1 and so on, for the program around an algorithm: for example, as the
    /// parameters of a log's ordering.
    pub fn new(roles: impl IntoIterator<Item = R>) -> Self {
        Roles::from_iter(roles)
    }
}
