//! The connections at the client address of a replica: those of clients, and those with other
//! replicas.
//!
//! [`Clients`] implements this with sockets, and documents the methods. The simulation has its own
//! implementation.

use heardof_core::Pid;
use heardof_net::{Address, ClientId, Clients, Endpoint, NetError, Waker};
use std::io;

pub(crate) trait Network {
    fn bind(&mut self, me: Pid, address: Option<&Address>) -> Result<(), NetError>;
    fn call(&mut self, process: Pid, endpoint: &Endpoint) -> io::Result<ClientId>;
    fn call_named(&mut self, name: &str, endpoint: &Endpoint) -> io::Result<ClientId>;
    fn write(&mut self, client: ClientId, write: impl FnOnce(&mut Vec<u8>));
    fn listen(&mut self, client: ClientId);
    fn cut(&mut self, client: ClientId);
    fn hang_up(&mut self, client: ClientId);
    fn reserve(&mut self) -> ClientId;
    fn waker(&self) -> io::Result<Waker>;
    fn overflow(&mut self) -> impl Iterator<Item = ClientId>;
    fn keep(&mut self, client: ClientId);

    fn send(&mut self, client: ClientId, bytes: &[u8]) {
        self.write(client, |out| out.extend_from_slice(bytes));
    }
}

impl Network for Clients {
    fn bind(&mut self, me: Pid, address: Option<&Address>) -> Result<(), NetError> {
        Clients::bind(self, me, address)
    }

    fn call(&mut self, process: Pid, endpoint: &Endpoint) -> io::Result<ClientId> {
        self.call_at(process, endpoint)
    }

    fn call_named(&mut self, name: &str, endpoint: &Endpoint) -> io::Result<ClientId> {
        Clients::call_named(self, name, endpoint)
    }

    #[inline]
    fn write(&mut self, client: ClientId, write: impl FnOnce(&mut Vec<u8>)) {
        Clients::write(self, client, write);
    }

    fn listen(&mut self, client: ClientId) {
        Clients::listen(self, client);
    }

    fn cut(&mut self, client: ClientId) {
        Clients::cut(self, client);
    }

    fn hang_up(&mut self, client: ClientId) {
        Clients::hang_up(self, client);
    }

    fn reserve(&mut self) -> ClientId {
        Clients::reserve(self)
    }

    fn waker(&self) -> io::Result<Waker> {
        Clients::waker(self)
    }

    #[inline]
    fn overflow(&mut self) -> impl Iterator<Item = ClientId> {
        self.allow_overflow();
        Clients::overflow(self)
    }

    fn keep(&mut self, client: ClientId) {
        Clients::keep(self, client);
    }
}
