//! The client: one TCP connection, on which a fixed number of commands is in flight at all times.

use anyhow::{Context, Result, ensure};
use peerbench::ASK_LEADER;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

const QUESTION_TIMEOUT: Duration = Duration::from_secs(1);
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);

/// When the client stops sending.
#[derive(Clone, Copy)]
pub enum Extent {
    Until(Instant),
    Commands(u64),
}

/// Asks a replica one of the questions of the protocol.
pub fn ask(address: SocketAddr, question: u64) -> io::Result<u64> {
    let socket = TcpStream::connect(address)?;
    socket.set_read_timeout(Some(QUESTION_TIMEOUT))?;
    exchange(&socket, question)
}

fn exchange(mut socket: &TcpStream, question: u64) -> io::Result<u64> {
    let mut reply = [0; 8];
    socket.write_all(&[&8u32.to_le_bytes()[..], &question.to_le_bytes()].concat())?;
    socket.read_exact(&mut reply)?;
    Ok(u64::from_le_bytes(reply))
}

pub struct Client {
    socket: TcpStream,
    bytes: usize,
    /// Makes every payload different.
    serial: u64,
    output: Vec<u8>,
    input: Vec<u8>,
}

impl Client {
    pub fn connect(replica: SocketAddr, bytes: usize) -> Result<Client> {
        let socket = TcpStream::connect(replica)?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(COMMAND_TIMEOUT))?;
        socket.set_write_timeout(Some(COMMAND_TIMEOUT))?;
        Ok(Client { socket, bytes, serial: 0, output: vec![], input: vec![0; 64 << 10] })
    }

    /// The reply of its replica to [`ASK_LEADER`].
    pub fn role(&self) -> Option<u64> {
        exchange(&self.socket, ASK_LEADER).ok()
    }

    /// Sends a window of commands, and within the extent a new one for each reply. Returns when all
    /// have a reply. `record` gets their latencies.
    pub fn run(
        &mut self,
        window: usize,
        extent: Extent,
        mut record: impl FnMut(Duration),
    ) -> Result<()> {
        let first = self.serial;
        let mut sent_at = vec![Some(Instant::now()); window];
        let mut in_flight = window;
        let mut filled = 0;
        (0..window as u64).for_each(|id| self.queue(id));

        while in_flight > 0 {
            self.socket.write_all(&self.output).context("cannot send commands")?;
            self.output.clear();
            let count = self
                .socket
                .read(&mut self.input[filled..])
                .context("the replica does not reply")?;
            ensure!(count > 0, "the replica has closed the connection");
            filled += count;

            let now = Instant::now();
            let used = filled / 8 * 8;
            for start in (0..used).step_by(8) {
                let id = u64::from_le_bytes(self.input[start..start + 8].try_into()?);
                let sent = sent_at.get_mut(id as usize).and_then(Option::take);
                record(now - sent.context("the replica has replied with an unknown id")?);

                let goes_on = match extent {
                    Extent::Until(end) => now < end,
                    Extent::Commands(count) => self.serial - first < count,
                };
                if goes_on {
                    sent_at[id as usize] = Some(now);
                    self.queue(id);
                } else {
                    in_flight -= 1;
                }
            }
            self.input.copy_within(used..filled, 0);
            filled -= used;
        }
        Ok(())
    }

    fn queue(&mut self, id: u64) {
        self.serial += 1;
        self.output.extend_from_slice(&(8 + self.bytes as u32).to_le_bytes());
        self.output.extend_from_slice(&id.to_le_bytes());
        self.output.extend_from_slice(&self.serial.to_le_bytes());
        self.output.resize(self.output.len() + self.bytes - 8, b'x');
    }
}
