//! Which refusals at the peer address are alarms. For example, after a change of the members a
//! replica refuses the frames of the last epoch, which needs no operator.
//!
//! | the sender | is reported |
//! |---|---|
//! | has the identity of this cluster, in any epoch | never |
//! | has no identity yet, or this replica has none | by the [heartbeats](super::identity), if it is foreign |
//! | has another identity, another version, or a certificate that is not valid | at once |
//! | is in the position of another member | if that lasts: positions change with the epoch, and addresses with a move |

use super::{Protocol, Server};
use crate::cluster::ClusterId;
use crate::cluster::members::ClusterNames;
use crate::events::Event;
use crate::machine::InnerMachine;
use heardof_core::Pid;
use heardof_core::value::digest_bytes;
use heardof_net::{Refused, Why};
use std::collections::BTreeSet;
use std::sync::OnceLock;
use std::time::Duration;

/// For so long the members may disagree on their positions and addresses.
pub(super) const CHANGE_PERIOD: Duration = Duration::from_secs(5);
/// The frames of so many earlier and later epochs are recognised.
const EPOCH_DISTANCE: u64 = 256;

/// The digests of all names that the frames of this cluster may have.
#[derive(Default)]
pub(super) struct OwnNames(OnceLock<BTreeSet<u64>>);

impl OwnNames {
    /// The identity and the epoch do not change while a server runs.
    fn contains(&self, id: ClusterId, epoch: u64, name: u64) -> bool {
        let digests = || {
            let near = epoch.saturating_sub(EPOCH_DISTANCE)..=epoch.saturating_add(EPOCH_DISTANCE);
            // A member with an empty directory begins in the first epoch.
            let names = near.chain([0]).map(|epoch| ClusterNames::new(epoch, id));
            let names = names.flat_map(|it| [it.without_identity, it.of_slots, it.of_segments]);
            names.map(|name| digest_bytes(name.as_bytes())).collect()
        };
        self.0.get_or_init(digests).contains(&name)
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Whether a frame under the cluster name with this digest may be from a member.
    pub(super) fn may_be_own_name(&self, name: u64) -> bool {
        match self.replica.charter() {
            Some(charter) => self.own_names.contains(charter.id, self.members.epoch, name),
            // Founders have the same name, so their configurations can be compared.
            None => name != digest_bytes(self.members.cluster().as_bytes()),
        }
    }

    /// Names the members as the operator does. The transport knows only their positions.
    pub(super) fn report_refusal(&self, refused: &Refused) {
        let name = |process: Pid| match self.members.list.get(process.index()) {
            Some(member) => self.peers.directory.name(member),
            None => format!("the member in position {}", process.index()),
        };
        let sender = refused.peer.map_or_else(|| format!("a sender at {}", refused.address), name);

        let why = match &refused.why {
            Why::Cluster { .. } | Why::Unknown => format!(
                "a replica of another cluster sends votes in the position of {sender}; check the \
                 peer addresses of both clusters"
            ),
            Why::Claims { claims } => format!("{sender} claims to be {}", name(*claims)),
            why => format!("{sender} {why}"),
        };
        self.events.emit(&Event::warn("refused").with("why", why));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::platform::environment::Environment;

    #[test]
    fn only_the_identity_of_another_cluster_is_foreign() {
        let [own, other] = [(); 2].map(|()| ClusterId::random(&*Environment::os().system));
        let names = OwnNames::default();
        let is_own = |name: &str| names.contains(own, 1000, digest_bytes(name.as_bytes()));

        for epoch in [0, 999, 1000, 1001] {
            for id in [own, other] {
                let ClusterNames { without_identity, of_slots, of_segments } =
                    ClusterNames::new(epoch, id);
                assert!(is_own(&without_identity));
                assert_eq!([is_own(&of_slots), is_own(&of_segments)], [id == own; 2]);
            }
        }
    }
}
