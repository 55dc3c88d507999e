//! The client: one TCP connection, on which a fixed number of commands is in flight at all times.

use anyhow::{Context, Result, ensure};
use hdrhistogram::Histogram;
use std::fmt;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::str::FromStr;
use std::time::{Duration, Instant};

const QUESTION_TIMEOUT: Duration = Duration::from_secs(1);
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);

/// The settings of one measurement.
#[derive(clap::Args)]
pub struct Load {
    leader: SocketAddr,
    window: usize,
    bytes: usize,
    milliseconds: u64,
    /// The process ids of the replicas.
    replicas: Vec<u32>,
}

/// The result of one measurement. Times are in microseconds.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Sample {
    pub per_second: f64,
    pub p50: f64,
    pub p99: f64,
    /// Of all replicas together, for one command.
    pub cpu: f64,
}

impl fmt::Display for Sample {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {} {}", self.per_second, self.p50, self.p99, self.cpu)
    }
}

impl FromStr for Sample {
    type Err = anyhow::Error;
    fn from_str(line: &str) -> Result<Sample> {
        let numbers: Vec<f64> =
            line.split_whitespace().map(str::parse).collect::<Result<_, _>>()?;
        let [per_second, p50, p99, cpu] =
            numbers.try_into().ok().context("expected four numbers from the client")?;
        Ok(Sample { per_second, p50, p99, cpu })
    }
}

/// Asks a replica one of the questions of the protocol.
pub fn ask(address: SocketAddr, question: u64) -> io::Result<u64> {
    let (mut socket, mut reply) = (TcpStream::connect(address)?, [0; 8]);
    socket.set_read_timeout(Some(QUESTION_TIMEOUT))?;
    socket.write_all(&[&8u32.to_le_bytes()[..], &question.to_le_bytes()].concat())?;
    socket.read_exact(&mut reply)?;
    Ok(u64::from_le_bytes(reply))
}

/// Warms up, and measures.
pub fn measure(load: &Load) -> Result<Sample> {
    let (mut client, duration) = (Client::connect(load)?, Duration::from_millis(load.milliseconds));
    let cpu_seconds = || load.replicas.iter().map(|id| cpu_seconds(*id)).sum::<Result<f64>>();
    client.run(duration / 3)?;
    client.latencies.reset();
    let (cpu_before, start) = (cpu_seconds()?, Instant::now());
    client.run(duration)?;
    let (seconds, commands) = (start.elapsed().as_secs_f64(), client.latencies.len() as f64);
    let [p50, p99] =
        [0.5, 0.99].map(|quantile| client.latencies.value_at_quantile(quantile) as f64 / 1e3);
    Ok(Sample {
        per_second: commands / seconds,
        p50,
        p99,
        cpu: (cpu_seconds()? - cpu_before) * 1e6 / commands,
    })
}

struct Client {
    socket: TcpStream,
    bytes: usize,
    /// When the command with each id was sent.
    sent_at: Vec<Instant>,
    /// Makes every payload different.
    serial: u64,
    output: Vec<u8>,
    input: Vec<u8>,
    filled: usize,
    /// In nanoseconds.
    latencies: Histogram<u64>,
}

impl Client {
    fn connect(load: &Load) -> Result<Client> {
        let socket = TcpStream::connect(load.leader)?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(COMMAND_TIMEOUT))?;
        socket.set_write_timeout(Some(COMMAND_TIMEOUT))?;
        let (sent_at, latencies) =
            (vec![Instant::now(); load.window], Histogram::new_with_bounds(1, 60_000_000_000, 3)?);
        let input = vec![0; 64 << 10];
        let mut client = Client {
            socket,
            bytes: load.bytes,
            sent_at,
            serial: 0,
            output: vec![],
            input,
            filled: 0,
            latencies,
        };
        (0..load.window as u64).for_each(|id| client.queue(id));
        Ok(client)
    }

    fn queue(&mut self, id: u64) {
        self.serial += 1;
        self.output.extend_from_slice(&(8 + self.bytes as u32).to_le_bytes());
        self.output.extend_from_slice(&id.to_le_bytes());
        self.output.extend_from_slice(&self.serial.to_le_bytes());
        self.output.resize(self.output.len() + self.bytes - 8, 0xA5);
    }

    /// Sends a new command for each reply, for so long.
    fn run(&mut self, duration: Duration) -> Result<()> {
        let end = Instant::now() + duration;
        loop {
            self.socket.write_all(&self.output).context("cannot send commands")?;
            self.output.clear();
            let count = self
                .socket
                .read(&mut self.input[self.filled..])
                .context("the leader does not reply")?;
            ensure!(count > 0, "the leader has closed the connection");
            self.filled += count;
            let (now, used) = (Instant::now(), self.filled / 8 * 8);
            for start in (0..used).step_by(8) {
                let id = u64::from_le_bytes(self.input[start..start + 8].try_into()?);
                let sent_at = self
                    .sent_at
                    .get_mut(id as usize)
                    .context("the leader has replied with an unknown id")?;
                self.latencies
                    .saturating_record((now - std::mem::replace(sent_at, now)).as_nanos() as u64);
                self.queue(id);
            }
            self.input.copy_within(used..self.filled, 0);
            self.filled -= used;
            if now >= end {
                return Ok(());
            }
        }
    }
}

/// The user and system time of a process, with all its threads.
fn cpu_seconds(process: u32) -> Result<f64> {
    let stat = std::fs::read_to_string(format!("/proc/{process}/stat"))?;
    // They are fields 14 and 15. Field 2, the name, may contain spaces.
    let (_, fields) = stat.rsplit_once(')').context("expected a name in /proc/PID/stat")?;
    let ticks: u64 =
        fields.split_whitespace().skip(11).take(2).map(str::parse::<u64>).sum::<Result<_, _>>()?;
    Ok(ticks as f64 / rustix::param::clock_ticks_per_second() as f64)
}
