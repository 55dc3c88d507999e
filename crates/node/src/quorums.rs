//! The processes of which a long-lived instance needs a majority. For example, with three servers
//! and any number of clients, two servers suffice.

use heardof_core::Pid;

#[derive(Clone, Debug)]
pub(crate) struct Quorums {
    members: Vec<Pid>,
}

impl Quorums {
    pub(crate) fn of_all(n: usize) -> Quorums {
        Quorums { members: Pid::all(n).collect() }
    }

    pub(crate) fn of(members: &[Pid]) -> Quorums {
        assert!(members.is_sorted_by(|a, b| a < b), "no member counts twice");
        assert!(!members.is_empty(), "a majority has a member");
        Quorums { members: members.to_vec() }
    }

    pub(crate) fn members(&self) -> impl Iterator<Item = Pid> {
        self.members.iter().copied()
    }

    /// Whether `test` holds for more than half of the members.
    #[inline]
    pub(crate) fn has_majority(&self, test: impl Fn(Pid) -> bool) -> bool {
        2 * self.members().filter(|q| test(*q)).count() > self.members.len()
    }
}
