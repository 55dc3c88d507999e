//! One attempt at one replica. For example, a connection that cannot be opened has executed nothing,
//! and one that breaks after the request may have.

use super::retries::{Failure, Scope};
use crate::wire::{JSON, KEY, Outcome, Problem, SEQUENCE};
use heardof_log::{Address, RequestId};
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1::{self, SendRequest};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST, HeaderValue};
use hyper::{Request, StatusCode};
use hyper_util::rt::TokioIo;
use std::error::Error;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout_at};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::{self, ClientConfig, pki_types::ServerName};

const MAX_ANSWER_BYTES: usize = 1 << 30;

/// Dropping it closes the connection.
pub(super) type Connection = SendRequest<Full<Bytes>>;

/// What each attempt of a call sends.
pub(super) struct Message {
    pub(super) path: String,
    pub(super) id: Option<RequestId>,
    pub(super) json: Bytes,
}

pub(super) struct Server {
    /// `HOST:PORT`.
    address: String,
    tls: Option<(TlsConnector, ServerName<'static>)>,
    authorization: Option<HeaderValue>,
}

impl Server {
    pub(super) fn new(
        url: &str,
        tls: Option<&Arc<ClientConfig>>,
        password: Option<&str>,
    ) -> Result<Server, String> {
        let invalid = || format!("{url}: expected a URL such as http://127.0.0.1:8000");
        let (scheme, address) = url.trim_end_matches('/').split_once("://").ok_or_else(invalid)?;
        let address = address.parse::<Address>().ok().filter(|it| it.service().is_none());
        let address = address.ok_or_else(invalid)?;

        let tls = match (scheme, tls) {
            ("https", Some(tls)) => {
                let name = ServerName::try_from(address.host()).map_err(|_| invalid())?;
                Some((tls.clone().into(), name))
            }
            ("https", None) => {
                return Err(format!("{url}: expected the cluster's ca.pem as the `authority`"));
            }
            ("http", _) if password.is_some() && !address.is_loopback() => {
                return Err(format!("{url}: the password would travel in clear text; use https"));
            }
            ("http", _) => None,
            _ => return Err(invalid()),
        };

        let authorization = password.map(|it| HeaderValue::try_from(format!("Bearer {it}")));
        let authorization =
            authorization.transpose().map_err(|_| "expected a password of one line")?;
        Ok(Server { address: address.to_string(), tls, authorization })
    }

    /// Returns the body of a success, and the connection for the next attempt.
    pub(super) async fn attempt(
        &self,
        open: Option<Connection>,
        message: &Message,
        timeout: Duration,
    ) -> Result<(Bytes, Connection), Failure> {
        let deadline = Instant::now() + timeout;
        let too_late = |outcome| self.failure(outcome, Scope::Transient, "no answer in time");

        let connected = timeout_at(deadline, self.connect(open)).await;
        let mut connection =
            connected.map_err(|_| too_late(Outcome::NotExecuted))?.map_err(|error| {
                let is_tls = error.get_ref().is_some_and(|cause| cause.is::<rustls::Error>());
                let scope = if is_tls { Scope::Server } else { Scope::Transient };
                self.failure(Outcome::NotExecuted, scope, error)
            })?;

        let exchanged = timeout_at(deadline, self.exchange(&mut connection, message)).await;
        match exchanged.map_err(|_| too_late(Outcome::Unknown))? {
            Ok((StatusCode::OK, body)) => Ok((body, connection)),
            Ok((status, body)) => Err(self.rejection(status, &body)),
            Err(error) => Err(self.failure(Outcome::Unknown, Scope::Transient, error)),
        }
    }

    async fn connect(&self, open: Option<Connection>) -> io::Result<Connection> {
        // The server closes idle connections.
        if let Some(mut connection) = open
            && connection.ready().await.is_ok()
        {
            return Ok(connection);
        }

        let stream = TcpStream::connect(&self.address).await?;
        stream.set_nodelay(true)?;
        match &self.tls {
            Some((tls, name)) => handshake(tls.connect(name.clone(), stream).await?).await,
            None => handshake(stream).await,
        }
    }

    async fn exchange(
        &self,
        connection: &mut Connection,
        message: &Message,
    ) -> Result<(StatusCode, Bytes), Box<dyn Error + Send + Sync>> {
        let mut request =
            Request::post(&message.path).header(HOST, &self.address).header(CONTENT_TYPE, JSON);
        if let Some(id) = &message.id {
            request = request.header(KEY, &id.client).header(SEQUENCE, id.sequence);
        }
        if let Some(authorization) = &self.authorization {
            request = request.header(AUTHORIZATION, authorization);
        }

        let response = connection.send_request(request.body(message.json.clone().into())?).await?;
        let status = response.status();
        let body = Limited::new(response.into_body(), MAX_ANSWER_BYTES).collect().await?;
        Ok((status, body.to_bytes()))
    }

    fn rejection(&self, status: StatusCode, body: &[u8]) -> Failure {
        let failure = match serde_json::from_slice(body) {
            Ok(Problem { error, outcome }) => {
                let is_transient = matches!(status.as_u16(), 408 | 503 | 504);
                let scope = if is_transient { Scope::Transient } else { Scope::Everywhere };
                self.failure(outcome, scope, error)
            }
            // A proxy has answered, which cannot know what the replica has done.
            Err(_) => {
                let scope = if status.is_server_error() { Scope::Transient } else { Scope::Server };
                self.failure(Outcome::Unknown, scope, status)
            }
        };
        Failure { status: Some(status.as_u16()), ..failure }
    }

    fn failure(&self, outcome: Outcome, scope: Scope, why: impl std::fmt::Display) -> Failure {
        Failure { outcome, scope, status: None, why: format!("{}: {why}", self.address) }
    }
}

async fn handshake(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
) -> io::Result<Connection> {
    let (connection, driver) =
        http1::handshake(TokioIo::new(stream)).await.map_err(io::Error::other)?;
    tokio::spawn(driver);
    Ok(connection)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_never_travels_in_clear_text_beyond_loopback() {
        let error = |url| Server::new(url, None, Some("sesame")).err().unwrap_or_default();

        assert_eq!(["http://127.0.0.1:1", "http://localhost:1/"].map(error), ["", ""]);
        assert!(error("http://db1:1").ends_with("would travel in clear text; use https"));
        assert!(error("https://db1:1").contains("ca.pem"));
        assert!(error("db1:1").contains("expected a URL"));
    }
}
