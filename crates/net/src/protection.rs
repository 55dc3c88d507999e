//! What a process demands before it serves: TLS beyond loopback, and secrets that other users cannot
//! read. For example, a key with the mode 0644 is refused unless `HEARDOF_INSECURE=1` is set.

use crate::{Address, NetError};
use std::path::Path;

/// The key of an authority that may have more to sign.
pub(crate) const AUTHORITY_KEY: &str = "ca.key";

/// The last part of each refusal.
pub const INSECURE_HINT: &str =
    "To accept the risk, use --insecure, `Builder::insecure` or HEARDOF_INSECURE=1";

const READABLE: &str = "all users can read this secret; run `chmod o-rwx` on it. In Kubernetes, \
                        give its volume `defaultMode: 0440`, and the pod an `fsGroup`. Under \
                        systemd, pass it with `LoadCredential=`";

/// Whether a process refuses settings that expose its data or its secrets.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Protection {
    /// It does not start with them.
    Required,
    /// The user has accepted the risk.
    Waived,
}

/// [`Required`](Protection::Required), unless the environment has `HEARDOF_INSECURE=1`.
impl Default for Protection {
    fn default() -> Protection {
        let is_waived = std::env::var_os("HEARDOF_INSECURE").is_some_and(|value| value == "1");
        if is_waived { Protection::Waived } else { Protection::Required }
    }
}

impl Protection {
    /// The first of these addresses that needs protection.
    pub fn first_exposed<'a>(
        self,
        addresses: impl IntoIterator<Item = &'a Address>,
    ) -> Option<&'a Address> {
        addresses.into_iter().find(|address| self == Protection::Required && !address.is_loopback())
    }

    /// Checks the mode of a file with a password or a private key.
    ///
    /// # Errors
    /// If all users can read it. A missing file is left to its reader.
    pub fn check_secret(self, path: &Path) -> Result<(), NetError> {
        self.refuse_if(is_readable_by_all(path), path, READABLE)
    }

    /// Checks the directory with the certificate of a process.
    ///
    /// # Errors
    /// If it has the key of the authority.
    pub(crate) fn check_directory(self, directory: &Path) -> Result<(), NetError> {
        let key = directory.join(AUTHORITY_KEY);
        let why = "whoever reads the authority's key can act as any member; move it out of this \
                   directory, and keep it offline";
        self.refuse_if(key.exists(), &key, why)
    }

    fn refuse_if(self, is_exposed: bool, path: &Path, why: &str) -> Result<(), NetError> {
        if is_exposed && self == Protection::Required {
            let why = format!("{why}. {INSECURE_HINT}");
            return Err(NetError::Certificate { path: path.into(), why });
        }
        Ok(())
    }
}

/// The directories above the file do not count: a copy or a mount leaves their protection behind.
#[cfg(unix)]
fn is_readable_by_all(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    std::fs::metadata(path).is_ok_and(|it| it.is_file() && it.permissions().mode() & 0o004 != 0)
}

#[cfg(not(unix))]
fn is_readable_by_all(_: &Path) -> bool {
    false
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Cluster, TransportKind};
    use heardof_core::Pid;

    #[test]
    fn beyond_loopback_a_cluster_needs_tls() {
        for (address, is_local) in [
            ("127.0.0.2:2", true),
            ("[::1]:2", true),
            ("[::ffff:127.0.0.1]:2", true),
            ("LocalHost:2", true),
            ("localhost.example:2", false),
            ("0.0.0.0:2", false),
            ("[::]:2", false),
            ("192.0.2.1:2", false),
            ("db:2", false),
        ] {
            let is_accepted = |transport, protection| {
                let text = format!(
                    "cluster = 'c'\ntransport = '{transport}'\nprocess = [{{ id = 0, address = \
                     '127.0.0.1:1' }}, {{ id = 1, address = '{address}' }}]"
                );
                let mut cluster = Cluster::parse("cluster.toml", &text).unwrap();
                cluster.protection = protection;
                cluster.check_transport().is_ok()
            };

            let found = ["udp", "tcp", "tls"].map(|it| is_accepted(it, Protection::Required));
            assert_eq!(found, [is_local, is_local, true], "{address}");
            assert!(is_accepted("tcp", Protection::Waived), "{address}");
        }
    }

    #[test]
    #[cfg(unix)]
    fn a_process_does_not_start_with_exposed_keys() {
        use crate::tls::{Tls, certificate_files};
        use std::fs::{self, Permissions};
        use std::os::unix::fs::PermissionsExt;

        let me = Pid::new(0);
        let mut cluster = Cluster::local("c", TransportKind::Tls, vec![([127, 0, 0, 1], 1).into()]);
        let directory = crate::disk::tests::folder("exposed-keys");
        cluster.certificates = directory.join("keys");
        crate::make_certificates(&cluster).unwrap();
        let start = |cluster: &Cluster| {
            let tls = Tls::open(cluster, me, &Default::default());
            tls.and_then(|_| crate::signing_keys(cluster, me)).err().map(|error| error.to_string())
        };
        let mut waived = cluster.clone();
        waived.protection = Protection::Waived;

        let key = certificate_files(&cluster, me).1;
        for file in [key.with_extension("sign"), key] {
            for (mode, is_refused) in [(0o644, true), (0o404, true), (0o440, false)] {
                fs::set_permissions(&file, Permissions::from_mode(mode)).unwrap();
                let has_remedy = start(&cluster).map(|why| why.contains(READABLE));
                assert_eq!(has_remedy, is_refused.then_some(true), "{file:?} {mode:o}");
                assert_eq!(start(&waived), None);
            }
        }

        fs::write(cluster.certificates.join(AUTHORITY_KEY), "").unwrap();
        assert!(start(&cluster).unwrap().contains("ca.key: whoever reads"));
        assert_eq!(start(&waived), None);
        fs::remove_dir_all(directory).unwrap();
    }
}
