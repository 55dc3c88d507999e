//! Programs of `heardof-service`, as their clients and operators see them.

mod cluster;
mod jobs;
mod locks;
