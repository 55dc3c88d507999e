//! The earlier name of [`heardof_log`], [`heardof_store`] and [`heardof_linear`] together. New
//! programs use those.

pub use heardof_linear as linear;
#[allow(deprecated)]
pub use heardof_log::{
    Answered, Batch, Begun, Disk, Embedded, Event, Figures, ForwardReason, Frozen, Incarnations,
    MAX_COMMAND, Member, Members, Past, Protocol, Replica, ReplicaHandle, Requests, Server, Setup,
    SnapshotReader, SnapshotWriter, StateMachine, TakePiece, VOTES, Vote, WINDOW, Wait, Wake,
    admin, batch, certificate_names, events,
    events::{self as news, News},
    fingerprint, join, journal, replica,
    replica::{Errand, Lives},
    run, server,
    server::{Desk, Front},
    snapshot,
};
pub use heardof_store::{Resp, Store, resp, store};

#[cfg(feature = "canaries")]
#[doc(hidden)]
pub mod planted {
    pub use heardof_log::injected_bug::{Bug, inject as plant, injected as planted};
    pub const ALL: [Bug; 12] = *Bug::ALL.first_chunk().expect("no bug was removed");
}
