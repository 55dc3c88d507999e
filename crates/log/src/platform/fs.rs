//! The file system of a replica, which is that of a node. For example, `OsFiles` creates files that
//! only their owner can read.

pub(crate) use heardof_net::files::OsFiles;
pub(crate) use heardof_node::disk::{
    File, FileSystem, HeldLock, Lock, Mode, parent_directory as parent,
};
