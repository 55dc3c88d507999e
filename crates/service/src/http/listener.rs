//! Accepts connections, secures them, and ends them in order. For example, after a stop each
//! connection sends the answer that it has, and closes.

use super::Backend;
use super::connections::{ConnectionId, Connections};
use super::guard::Guard;
use super::memory::Bodies;
use super::routes::{Routes, Task};
use crate::shell::{Failure, Replica};
use heardof_net::{Certificates, Protection};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use std::cell::{OnceCell, RefCell};
use std::convert::Infallible;
use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{self, AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::time::{Instant, interval, sleep, timeout};
use tokio_rustls::TlsAcceptor;

const MAX_CONNECTIONS: usize = 2048;
/// The limit on the request line and the headers.
const MAX_HEAD_BYTES: usize = 16 * 1024;
/// How long the rest of a refused request is read. Closing earlier would discard the refusal.
const LINGER: Duration = Duration::from_secs(1);
/// How long clients may take to read their last answers.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after a failed `accept`, and between checks of the last connections.
const PAUSE: Duration = Duration::from_millis(10);

/// The HTTP port of a replica. It needs a `LocalSet` of tokio.
pub(crate) struct Listener {
    socket: TcpListener,
    certificates: Option<Certificates>,
    routes: Rc<Routes>,
    /// The connections stop when it is dropped.
    running: watch::Sender<()>,
}

impl Listener {
    /// # Errors
    /// If the address is missing, unprotected or in use, or the certificate cannot be read.
    pub(crate) async fn bind(replica: &Replica, max_request_bytes: usize) -> Result<Self, Failure> {
        let Replica { config, http, is_insecure, .. } = replica;
        let address = http.as_ref().ok_or("--http is missing; --help shows an example")?;
        let guard =
            Guard::new(address, &config.secret, config.certificates.is_some(), *is_insecure)?;

        let protection = if *is_insecure { Protection::Waived } else { Protection::Required };
        let names = config.locations()?[config.me].certificate_names();
        let read = |folder| Certificates::of(folder, &names[0], protection);
        let certificates = config.certificates.as_deref().map(read).transpose()?;

        let socket = TcpListener::bind(address.to_string()).await;
        let socket = socket.map_err(|error| format!("--http {address}: cannot listen: {error}"))?;

        // The other half of the open files is for the journals and the peers.
        let files = heardof_net::clients::max_open_files().unwrap_or(usize::MAX);
        let routes = Rc::new(Routes {
            guard,
            max_request_bytes,
            backend: OnceCell::new(),
            connections: RefCell::new(Connections::new(MAX_CONNECTIONS.min(files / 2))),
            requests: RefCell::new(Bodies::new()),
            answers: RefCell::new(Bodies::new()),
            started: Instant::now(),
        });
        Ok(Listener { socket, certificates, routes, running: watch::Sender::new(()) })
    }

    /// Until now, requests were refused.
    pub(crate) fn attach(&self, backend: Box<dyn Backend>) {
        self.routes.backend.get_or_init(|| backend);
    }

    /// Serves connections until the future is dropped.
    pub(crate) async fn accept(&self) -> Infallible {
        let Routes { connections, started, .. } = &*self.routes;
        let mut seconds = interval(Duration::from_secs(1));
        loop {
            tokio::select! {
                _ = seconds.tick() => connections.borrow_mut().expire(started.elapsed()),
                accepted = self.socket.accept() => match accepted {
                    Ok((stream, _)) => {
                        connections.borrow_mut().add(started.elapsed(), |id| self.spawn(id, stream));
                        // A connection that was displaced closes before the next one opens.
                        tokio::task::yield_now().await;
                    }
                    // The client has left, or the process lacks descriptors for now.
                    Err(_) => sleep(PAUSE).await,
                },
            }
        }
    }

    /// Closes the port, and lets the open connections send their answers.
    pub(crate) async fn drain(self) {
        drop((self.socket, self.running));
        let closed = async {
            while !self.routes.connections.borrow().is_empty() {
                sleep(PAUSE).await;
            }
        };
        let _ = timeout(DRAIN_TIMEOUT, closed).await;
    }

    fn spawn(&self, id: ConnectionId, stream: TcpStream) -> Task {
        let tls = self.certificates.as_ref().map(|certificates| {
            TlsAcceptor::from(certificates.for_clients().expect("`bind` has read the files"))
        });
        let (routes, running) = (self.routes.clone(), self.running.subscribe());
        // Without the option, answers are only slower.
        let _ = stream.set_nodelay(true);

        let task = tokio::task::spawn_local(async move {
            let _place = Place(&routes, id);
            match tls {
                None => converse(stream, id, &routes, running).await,
                Some(tls) => {
                    if let Ok(stream) = tls.accept(stream).await {
                        converse(stream, id, &routes, running).await;
                    }
                }
            }
        });
        Task(task.abort_handle())
    }
}

/// Frees the place of a connection, also if the `Deserialize` of a command panics.
struct Place<'a>(&'a Routes, ConnectionId);

impl Drop for Place<'_> {
    fn drop(&mut self) {
        self.0.connections.borrow_mut().remove(self.1);
    }
}

/// Serves the requests of one connection. Its errors concern only its client.
async fn converse(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    id: ConnectionId,
    routes: &Routes,
    mut running: watch::Receiver<()>,
) {
    let service =
        service_fn(|request| async move { Ok::<_, Infallible>(routes.answer(id, request).await) });
    let mut options = http1::Builder::new();
    // A copy of an answer would escape the limit on unsent ones.
    options.writev(true);
    // `Connections` has the time-outs.
    options.half_close(true).max_buf_size(MAX_HEAD_BYTES).header_read_timeout(None);

    {
        let mut connection = pin!(options.serve_connection(TokioIo::new(&mut stream), service));
        tokio::select! {
            biased;
            _ = &mut connection => {}
            _ = running.changed() => {
                connection.as_mut().graceful_shutdown();
                let _ = connection.await;
                return;
            }
        }
    }
    let _ = timeout(LINGER, io::copy(&mut stream, &mut io::sink())).await;
}
