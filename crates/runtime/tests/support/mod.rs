//! A cluster on loopback, with a directory for each process.

use heardof_core::describe::Described;
use heardof_net::{ReservedAddresses, reserve_addresses};
use heardof_runtime::{Builder, Cluster, Error, Pending, Runtime, TransportKind};
use std::path::PathBuf;
use std::time::Duration;

pub struct Site {
    pub cluster: Cluster,
    pub directory: PathBuf,
    pub addresses: ReservedAddresses,
}

impl Site {
    pub fn new(name: &str, n: usize) -> Site {
        let directory = PathBuf::from(env!("CARGO_TARGET_TMPDIR"))
            .join(format!("runtime-{name}-{}", std::process::id()));
        let _ = std::fs::remove_dir_all(&directory);
        std::fs::create_dir_all(&directory).unwrap();
        let reserved = reserve_addresses(n).unwrap();
        let mut cluster = Cluster::local(name, TransportKind::Tcp, reserved.to_vec());
        (cluster.round_timeout, cluster.certificates) =
            (Duration::from_millis(20), directory.join("certificates"));
        Site { cluster, directory, addresses: reserved }
    }

    pub fn in_memory<P: Described>(&self, id: usize) -> Builder<P> {
        Runtime::builder(self.cluster.clone(), id).in_memory().on_event(|_| ())
    }

    pub fn on_disk<P: Described>(&self, id: usize) -> Builder<P> {
        self.in_memory(id).storage(self.directory.join(id.to_string())).new_cluster()
    }

    /// Starts all processes at once, as the first start needs.
    pub fn all<T>(&self, start: impl Fn(usize) -> Pending<T>) -> Vec<T> {
        all((0..self.cluster.n()).map(start).collect())
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

pub fn all<T>(pending: Vec<Pending<T>>) -> Vec<T> {
    pending.into_iter().map(|pending| pending.wait().unwrap()).collect()
}

#[track_caller]
pub fn assert_says<T>(pending: Pending<T>, words: &str) -> Error {
    let Err(error) = pending.wait() else { panic!("expected an error with `{words}`") };
    assert!(error.to_string().contains(words), "{error}");
    error
}
