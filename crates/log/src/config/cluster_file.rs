//! The configuration in a cluster file. For example, process 0 of the cluster `demo` at `db:7400` is
//! the replica `p0@demo`, at `db:7400/votes` and `db:7400/log`, with a certificate for `p0.demo`.

use crate::cluster::directory::{holder, identity};
use crate::config::Config;
use heardof_core::{MAX_PROCESSES, Pid};
use heardof_net::{Address, Cluster, Endpoint, TransportKind};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

impl Config {
    /// Process `me` of a cluster file, with this data directory. It takes the addresses, the round
    /// time-out and, for TLS, the certificates. Both addresses of a replica share the port of its
    /// process, and its name is such as `p0@demo`.
    ///
    /// # Errors
    /// A message, if the file is invalid, lacks that process, or has the transport UDP.
    pub fn from_cluster_file(
        file: impl AsRef<Path>,
        me: usize,
        storage: impl Into<PathBuf>,
    ) -> Result<Config, String> {
        let cluster = Cluster::read(file.as_ref()).map_err(|error| error.to_string())?;
        cluster.process(me).map_err(|error| error.to_string())?;
        if cluster.transport == TransportKind::Udp {
            let problem = "expected transport = \"tcp\" or \"tls\", found \"udp\"";
            return Err(cluster.problem(problem.into()).to_string());
        }

        let addresses = |service: &str| -> Result<Vec<Address>, String> {
            let at = |id: usize| {
                let named = cluster.endpoints.get(id).and_then(Endpoint::address);
                let address = named.unwrap_or_else(|| cluster.addresses[id].into());
                let separator = if address.service().is_some() { '-' } else { '/' };
                format!("{address}{separator}{service}").parse()
            };
            (0..cluster.n()).map(at).collect()
        };
        let is_foreign = |c: char| !c.is_ascii_alphanumeric() && !"-._".contains(c);
        let name = cluster.name.replace(is_foreign, "-");
        Ok(Config {
            peer_addresses: addresses("votes")?,
            client_addresses: addresses("log")?,
            names: Pid::all(cluster.n()).map(|id| Some(format!("{id}@{name}"))).collect(),
            timeout: cluster.round_timeout,
            storage: Some(storage.into()),
            certificates: (cluster.transport == TransportKind::Tls).then_some(cluster.certificates),
            ..Config::new(me, vec![], vec![])
        })
    }

    /// The name in the certificate of a member.
    pub(crate) fn certificate_holder(&self, member: SocketAddr) -> String {
        self.process_name(member).unwrap_or_else(|| holder(member))
    }

    /// The name in the certificate at this client address, if that is not the host.
    pub(crate) fn certificate_holder_at(&self, clients: &Address) -> Option<String> {
        let location = self.locations().ok()?.into_iter().find(|at| at.clients == *clients)?;
        self.process_name(location.identity())
    }

    /// The name in the cluster file, if this configuration is from one.
    pub(crate) fn cluster_name(&self) -> Option<&str> {
        Some(self.names.get(self.me)?.as_ref()?.split_once('@')?.1)
    }

    /// The member may have joined after this replica has read its file.
    fn process_name(&self, member: SocketAddr) -> Option<String> {
        let cluster = self.cluster_name()?;
        let id =
            Pid::all(MAX_PROCESSES).find(|id| identity(&format!("{id}@{cluster}")) == member)?;
        Some(format!("{id}.{cluster}"))
    }
}
