//! Executes the log on a typed state. For example, the [`machine`] joins the parts of a command,
//! looks up its request id, and passes it to the [`executor`] of a state in memory or on disk.

pub(crate) mod bare;
mod completed;
mod contents;
pub(crate) mod entries;
pub(crate) mod executor;
mod founding;
mod head;
mod in_memory;
pub(crate) mod machine;
mod on_disk;
mod snapshot;
mod warnings;
