//! The credentials of an operator, and the connections that they open. For example,
//! `Access::of("sesame", None)` proves that secret to a replica, and never sends it.

use super::{exchange, explain, is_reconnecting, is_removed_name};
use crate::cluster::directory::identity_of_holder;
use crate::config::redacted;
use crate::message::{self, Envelope, HELLO, Message, Side};
use crate::secret;
use heardof_net::{Address, Channel, NetError, Protection, random_seed};
use std::fmt;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;

/// The credentials for admin requests.
#[derive(Clone, Default)]
pub struct Access {
    secret: String,
    /// None without TLS.
    certificates: Vec<heardof_net::Access>,
    /// The name in the certificate of the replica, if that is not its host.
    server: Option<String>,
}

impl fmt::Debug for Access {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Access")
            .field("secret", &redacted(&self.secret))
            .field("has_certificate", &!self.certificates.is_empty())
            .finish()
    }
}

impl Access {
    /// Takes the replicas' secret (empty if they have none) and, for TLS, a folder with the
    /// certificate of a replica or of an [operator](crate::Builder::operators). Of several
    /// certificates it uses the first one that is not of a removed member.
    ///
    /// # Errors
    /// If there is no certificate, or all users can read its key.
    pub fn of(secret: &str, certificates: Option<&Path>) -> Result<Access, NetError> {
        Access::load(secret, certificates, Protection::default())
    }

    /// For `heardof-store`, whose `--insecure` waives the protection.
    #[doc(hidden)]
    pub fn load(
        secret: &str,
        certificates: Option<&Path>,
        protection: Protection,
    ) -> Result<Access, NetError> {
        let certificates = certificates.map(|folder| heardof_net::Access::all(folder, protection));
        let certificates = certificates.transpose()?.unwrap_or_default();
        Ok(Access { secret: secret.into(), certificates, server: None })
    }

    pub(super) fn expecting(self, server: Option<String>) -> Access {
        Access { server, ..self }
    }

    /// Gives `work` a connection on which a request may follow. If the replica refuses the
    /// certificate, it does so again with the next one.
    pub(super) fn with_channel<T>(
        &self,
        address: &Address,
        patience: Duration,
        mut work: impl FnMut(Channel) -> io::Result<T>,
    ) -> io::Result<T> {
        let mut certificates =
            self.certificates.iter().map(|it| it.clone().expecting(self.server.clone())).peekable();
        loop {
            let channel = self.open(address, certificates.next().as_ref(), patience);
            match work(channel?) {
                Err(error) if is_removed_name(&error) && certificates.peek().is_some() => {}
                result => return result,
            }
        }
    }

    fn open(
        &self,
        address: &Address,
        certificate: Option<&heardof_net::Access>,
        patience: Duration,
    ) -> io::Result<Channel> {
        let explained = |error| explain(error, patience);
        let connect = || Channel::open(address, certificate, patience).map_err(explained);
        let begin = |mut channel: Channel, bytes: &[u8]| channel.send(bytes).map(|()| channel);

        let mut channel = connect()?;
        if self.secret.is_empty() {
            return begin(channel, &[HELLO]);
        }

        let nonce = [random_seed(), random_seed()];
        match exchange(&mut channel, &secret::challenge(nonce), patience) {
            Ok(answer) => begin(channel, &self.confirm(nonce, &answer)?),
            // Release 0.1.7 closes the connection, and needs the secret itself.
            Err(error) if is_reconnecting(&error) && self.is_replica(&channel) => {
                let second = Some(connect()?).filter(|second| self.is_replica(second));
                begin(second.ok_or(error)?, &secret::disclosure(&self.secret))
            }
            Err(error) if is_reconnecting(&error) => {
                let why = "the connection was closed; is this the client address of a running \
                           replica, and does it need TLS? If it runs 0.1.7, it needs the password \
                           in clear text: upgrade it first";
                Err(io::Error::new(ErrorKind::UnexpectedEof, why))
            }
            Err(error) => Err(explained(error)),
        }
    }

    fn confirm(&self, nonce: secret::Nonce, answer: &[u8]) -> io::Result<Vec<u8>> {
        let answer = message::split(answer)
            .and_then(|(first, _)| Envelope::new(first)?.decode(Side::Callee));
        let Some(answer @ Message::Proof { .. }) = answer else {
            return Err(io::Error::other(
                "the answer is not that of a replica; is this its client address?",
            ));
        };
        secret::confirm(&self.secret, nonce, &answer)
            .ok_or_else(|| io::Error::other("the replica has another password (secret), or none"))
    }

    /// Another service on the same host may have a certificate of the same authority.
    fn is_replica(&self, channel: &Channel) -> bool {
        let is_replica = |name: &String| {
            Some(name) == self.server.as_ref() || identity_of_holder(name).is_some()
        };
        channel.certified_names().iter().any(is_replica)
    }
}
