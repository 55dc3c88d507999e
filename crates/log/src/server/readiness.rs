//! Whether a replica is ready: it follows the path of a command, and names the first obstacle. For
//! example, a majority that answers heartbeats is not enough if its votes do not arrive.

use crate::obstacle::Obstacle;
use crate::progress::{Progress, Role};
use heardof_node::lineage::is_majority;

/// How far the replica itself has come.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Stage {
    /// It does not know in which slots it may vote.
    Starting,
    Fetching,
    Joining,
    Serving,
    /// It serves through a member that reaches a majority.
    Relayed,
}

/// The members as this replica reaches them.
pub(super) struct Reach<'a> {
    members: &'a [Progress],
    /// The process ids of those whose frames do not pass.
    blocked: Vec<usize>,
}

impl<'a> Reach<'a> {
    pub(super) fn new(members: &'a [Progress], is_blocked: impl Fn(usize) -> bool) -> Reach<'a> {
        let voters = (0..members.len()).filter(|who| members[*who].votes());
        Reach { members, blocked: voters.filter(|who| is_blocked(*who)).collect() }
    }

    fn voters(&self) -> usize {
        self.members.iter().filter(|member| member.votes()).count()
    }

    pub(super) fn has_majority(&self) -> bool {
        is_majority(self.voters() - self.blocked.len(), self.members.len())
    }

    /// What keeps a command from reaching a majority, if anything.
    pub(super) fn obstacle(&self, stage: Stage) -> Option<Obstacle> {
        let is_silent = |member: &Progress| member.role == Role::Silent;
        let names = |is_named: &dyn Fn(&Progress) -> bool| {
            self.members.iter().filter(|member| is_named(member)).map(Progress::name).collect()
        };

        match stage {
            Stage::Fetching => Some(Obstacle::State),
            Stage::Relayed => None,
            Stage::Serving if self.has_majority() => None,
            _ if self.has_majority() => Some(Obstacle::Admission),
            Stage::Starting if self.members.iter().any(is_silent) => {
                Some(Obstacle::Start(names(&is_silent)))
            }
            _ if is_majority(self.voters(), self.members.len()) => {
                let blocked = self.blocked.iter().map(|who| self.members[*who].name());
                Some(Obstacle::PeerPorts(blocked.collect()))
            }
            _ => Some(Obstacle::Majority(names(&|member| !member.votes()))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Role::{Follower, Leader, Silent, Starting};

    #[test]
    fn the_first_obstacle_on_the_path_is_named() {
        let names = |ports: &[u16]| ports.iter().map(|port| format!("127.0.0.1:{port}")).collect();
        let all = [Leader, Follower, Follower];
        let two = [Leader, Follower, Silent];
        for (stage, roles, blocked, expected) in [
            (Stage::Serving, all, &[2][..], None),
            (Stage::Serving, two, &[2], None),
            (Stage::Serving, two, &[1], Some(Obstacle::PeerPorts(names(&[1])))),
            (Stage::Serving, all, &[1, 2], Some(Obstacle::PeerPorts(names(&[1, 2])))),
            (
                Stage::Serving,
                [Leader, Starting, Silent],
                &[],
                Some(Obstacle::Majority(names(&[1, 2]))),
            ),
            (
                Stage::Starting,
                [Starting, Starting, Silent],
                &[],
                Some(Obstacle::Start(names(&[2]))),
            ),
            (Stage::Relayed, [Leader, Silent, Silent], &[], None),
            (Stage::Joining, all, &[], Some(Obstacle::Admission)),
            (Stage::Fetching, all, &[], Some(Obstacle::State)),
        ] {
            let member = |(port, role)| Progress {
                identity: ([127, 0, 0, 1], port).into(),
                location: None,
                role,
                behind: None,
                program: None,
            };
            let members: Vec<Progress> = (0..).zip(roles).map(member).collect();
            let reach = Reach::new(&members, |who| blocked.contains(&who));
            assert_eq!(reach.obstacle(stage), expected, "{stage:?}, {roles:?}, {blocked:?}");
        }
    }
}
