//! The traits behind which the operating system is. The simulation implements them too, and so runs
//! the code that ships: for example, `env.files` is a simulated volume there.

pub(crate) mod environment;
pub(crate) mod fenced;
pub(crate) mod flag_file;
pub(crate) mod fs;
pub(crate) mod network;
