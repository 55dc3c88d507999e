//! Local types: structs and enums that occur in no state, message, input, parameter or request.
//!
//! [`Algorithm`] is frozen, so each is an entry of `generics` with a reserved name. For example,
//! `enum Step { Go, Stay }` is `("$local", "", Sort::Enum("Step", ..))`.

use super::{Algorithm, Sort};

/// The name of such an entry.
pub const LOCAL: &str = "$local";
/// The name of an entry that stores a component. The first line of its text is a digest.
pub const COMPONENT: &str = "$component";
/// The name of the entry that declares late messages and restarts.
pub const ADVERSARY: &str = "$adversary";
/// The name of [`Process::restart`](crate::Process::restart) among the helpers.
pub const RESTART: &str = "$process::restart";
/// The name of the helper that exists if an algorithm overrides `Linearizable::is_refusal`.
pub const REFUSES: &str = "$calls::refuses";

impl Algorithm {
    /// The text of the entry [`ADVERSARY`], if it declares late messages or restarts.
    pub fn adversary(&self) -> Option<&str> {
        self.generics.iter().find(|(name, ..)| name == ADVERSARY).map(|(_, text, _)| text.as_str())
    }

    /// The type parameters among `generics`.
    pub fn type_parameters(&self) -> impl Iterator<Item = &(String, String, Sort)> {
        self.generics.iter().filter(|(name, ..)| !name.starts_with('$'))
    }

    /// The local types.
    pub fn local_types(&self) -> impl Iterator<Item = &Sort> {
        self.generics.iter().filter(|(name, ..)| name == LOCAL).map(|(.., sort)| sort)
    }

    /// The sorts that contain every struct and enum of the algorithm.
    pub fn declared_sorts(&self) -> Vec<&Sort> {
        let mut sorts = vec![&self.state, &self.parameters, &self.input, &self.request];
        sorts.extend(self.rounds.iter().map(|round| &round.message));
        sorts.extend(self.local_types());
        sorts
    }
}
