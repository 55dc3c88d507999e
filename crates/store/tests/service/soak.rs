//! Steady load for long: whether memory, disks and latency stay what they are.
//!
//! `SOAK=30 cargo test --release -p heardof-store --test service soak -- --include-ignored
//! --nocapture` goes on for thirty minutes, and draws what it sees.
//!
//! First it finds out how many commands a second the replicas take, if each of 32 connections sends
//! 16 and waits for the answers. Then it sends 80 % of it, or the share that `SHARE` says, on as
//! many connections, 16 commands at a time, whether others are answered or not. Half of them are
//! `SET`, with values of 100 bytes in 100 000 keys. Times are counted from when a command was to be
//! sent, whether it could be or not (no coordinated omission).
//!
//! Where other virtual machines take a part of the processors, the peak is so much lower, and 80 %
//! of it, too: otherwise that would soon be more than the replicas can do, and what is seen a
//! backlog. A latency says little about the replicas meanwhile, nor while others hold up the disk,
//! so both are drawn beside it.

use crate::cluster::{Client, Cluster, PATIENCE, folder, memory, now};
use heardof_test_support::deliberate_delay;
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::mpsc::{Receiver, Sender as Sent, channel};
use std::time::{Duration, Instant};

const CONNECTIONS: usize = 32;
const AT_ONCE: usize = 16;
const KEYS: u64 = 100_000;
/// There are so many points of the curves, or one every ten seconds.
const POINTS: u32 = 5;
const POINT: Duration = Duration::from_secs(10);

/// What was seen in one part of the time.
#[derive(Clone, Copy)]
struct Point {
    minutes: f64,
    /// Milliseconds.
    half: f64,
    most: f64,
    /// Megabytes.
    memory: f64,
    disk: f64,
    /// The slowest of the writes of 4 KB that this program itself makes meanwhile, in milliseconds.
    write: f64,
    /// Of the time that the processors were wanted, what other virtual machines had, in percent.
    stolen: f64,
}

/// The end of a connection that sends.
struct Sender {
    stream: TcpStream,
    random: SplitMix64,
    request: Vec<u8>,
}

/// The end that reads.
struct Reader {
    stream: TcpStream,
    answer: Vec<u8>,
    /// How many answers have been read beyond those that were asked for.
    lines: usize,
}

fn connect(address: SocketAddr, k: usize) -> io::Result<(Sender, Reader)> {
    let stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    let reader = Reader { stream: stream.try_clone()?, answer: vec![0; 64 * 1024], lines: 0 };
    Ok((Sender { stream, random: SplitMix64::seed_from_u64(k as u64), request: vec![] }, reader))
}

impl Sender {
    /// Several commands.
    fn send(&mut self) -> io::Result<()> {
        self.request.clear();
        for k in 0..AT_ONCE {
            let key = self.random.next_u64() % KEYS;
            if k % 2 == 0 {
                write!(
                    self.request,
                    "*3\r\n$3\r\nSET\r\n$9\r\nkey{key:06}\r\n$100\r\n{:0100}\r\n",
                    self.random.next_u64()
                )?;
            } else {
                write!(self.request, "*2\r\n$6\r\nSTRLEN\r\n$9\r\nkey{key:06}\r\n")?;
            }
        }
        self.stream.write_all(&self.request)
    }
}

impl Reader {
    /// All their answers.
    fn read(&mut self) -> io::Result<()> {
        while self.lines < AT_ONCE {
            let count = self.stream.read(&mut self.answer)?;
            if count == 0 || self.answer.starts_with(b"-") {
                return Err(io::Error::other(
                    String::from_utf8_lossy(&self.answer[..count]).into_owned(),
                ));
            }
            self.lines += self.answer[..count].iter().filter(|byte| **byte == b'\n').count();
        }
        self.lines -= AT_ONCE;
        Ok(())
    }
}

/// Commands a second that the replicas take, if each connection asks again at once.
fn peak(client_addresses: &[SocketAddr], how_long: Duration) -> io::Result<f64> {
    let end = now() + how_long;
    let work = |k: usize| {
        let ((mut sender, mut reader), mut count) =
            (connect(client_addresses[k % client_addresses.len()], k)?, 0);
        while now() < end {
            sender.send()?;
            reader.read()?;
            count += AT_ONCE;
        }
        io::Result::Ok(count)
    };
    std::thread::scope(|scope| {
        let all: Vec<_> = (0..CONNECTIONS).map(|k| scope.spawn(move || work(k))).collect();
        let counts = all
            .into_iter()
            .map(|one| one.join().expect("it does not panic"))
            .collect::<io::Result<Vec<usize>>>()?;
        Ok(counts.iter().sum::<usize>() as f64 / how_long.as_secs_f64())
    })
}

/// What the largest of these folders holds, in megabytes.
fn disk(folder: &Path) -> f64 {
    let of = |id: usize| {
        let files = std::fs::read_dir(folder.join(id.to_string())).into_iter().flatten().flatten();
        files.filter_map(|file| file.metadata().ok()).map(|data| data.len() as f64).sum::<f64>()
    };
    (0..3).map(of).fold(0.0, f64::max) / f64::from(1 << 20)
}

/// Writes 4 KB ten times a second until then; how long the slowest took until it was on the disk,
/// in milliseconds.
fn slowest_write(folder: &Path, until: Instant) -> io::Result<f64> {
    let (mut file, mut slowest) = (File::create(folder.join("probe"))?, 0.0f64);
    while now() < until {
        let start = now();
        file.rewind()?;
        file.write_all(&[1; 4096])?;
        file.sync_data()?;
        slowest = slowest.max(start.elapsed().as_secs_f64() * 1000.0);
        deliberate_delay(Duration::from_millis(100).min(until.saturating_duration_since(now())));
    }
    Ok(slowest)
}

/// Ticks that the processors worked, and those that they were wanted and elsewhere, since the
/// machine started (`man 5 proc_stat`).
fn processors() -> (f64, f64) {
    let text = std::fs::read_to_string("/proc/stat").expect("it is Linux");
    let ticks: Vec<f64> = text
        .lines()
        .next()
        .into_iter()
        .flat_map(str::split_whitespace)
        .filter_map(|tick| tick.parse().ok())
        .collect();
    let [user, nice, system, _idle, _disk, interrupts, soft_interrupts, stolen, ..] = ticks[..]
    else {
        panic!("{text}")
    };
    (user + nice + system + interrupts + soft_interrupts, stolen)
}

/// What part of the processors this machine has had since then, of what it wanted.
fn had((worked, elsewhere): (f64, f64)) -> f64 {
    let now = processors();
    let (worked, elsewhere) = (now.0 - worked, now.1 - elsewhere);
    worked.max(1.0) / (worked + elsewhere).max(1.0)
}

/// Sends so many commands a second until the end, if it has all of the processors, and as many less
/// as it has less; what was seen every ten seconds.
fn steady(cluster: &Cluster, rate: f64, how_long: Duration) -> io::Result<Vec<Point>> {
    let (client_addresses, folder) =
        (&cluster.client_addresses, cluster.storage.as_ref().expect("they have disks"));
    let each = POINT.min(how_long / POINTS);
    let (start, times) = (now(), Mutex::new(vec![]));
    let end = start + how_long;
    let every = (CONNECTIONS * AT_ONCE) as f64 / rate;
    // In thousandths.
    let part = AtomicU64::new(1000);
    // When commands are to be sent depends on no answer.
    let send = |mut sender: Sender, mut at: Instant, sent: Sent<Instant>| {
        while at < end {
            while let Some(early) = at.checked_duration_since(now()) {
                deliberate_delay(early);
            }
            sent.send(at).map_err(io::Error::other)?;
            sender.send()?;
            at += Duration::from_secs_f64(every * 1000.0 / part.load(Relaxed) as f64);
        }
        io::Result::Ok(())
    };
    let read = |mut reader: Reader, sent: Receiver<Instant>| {
        for at in sent {
            reader.read()?;
            times.lock().expect("nobody panics").push(at.elapsed().as_secs_f64() * 1000.0);
        }
        io::Result::Ok(())
    };
    let watch = || {
        while now() < end {
            let before = processors();
            deliberate_delay(Duration::from_millis(500));
            part.store((1000.0 * had(before)).max(50.0) as u64, Relaxed);
        }
    };
    let mut points = vec![];
    std::thread::scope(|scope| {
        let mut all = vec![];
        for k in 0..CONNECTIONS {
            let ((sender, reader), send, read) =
                (connect(client_addresses[k % client_addresses.len()], k)?, &send, &read);
            let ((sent, received), first) =
                (channel(), start + Duration::from_secs_f64(every * k as f64 / CONNECTIONS as f64));
            all.extend([
                scope.spawn(move || send(sender, first, sent)),
                scope.spawn(move || read(reader, received)),
            ]);
        }
        scope.spawn(watch);
        while now() < end {
            let before = processors();
            let write = slowest_write(folder, now() + each)?;
            let stolen = 100.0 * (1.0 - had(before));
            let mut seen = std::mem::take(&mut *times.lock().expect("nobody panics"));
            seen.sort_by(f64::total_cmp);
            let at = |share: f64| {
                seen.get((seen.len() as f64 * share) as usize).copied().unwrap_or(f64::NAN)
            };
            let minutes = start.elapsed().as_secs_f64() / 60.0;
            let memory = (0..3).map(|id| memory(cluster, id)).max().unwrap_or(0) as f64;
            let point = Point {
                minutes,
                half: at(0.5),
                most: at(0.99),
                memory,
                disk: disk(folder),
                write,
                stolen,
            };
            let Point { half, most, memory, disk, .. } = point;
            let rate = (seen.len() * AT_ONCE) as f64 / each.as_secs_f64();
            println!(
                "{minutes:6.1} min  {rate:8.0} a second  median {half:7.2} ms  p99 {most:7.2} ms  \
                 {memory:6.0} MB memory  {disk:6.0} MB disk  slowest write {write:7.2} ms  \
                 {stolen:4.1} % stolen"
            );
            points.push(point);
        }
        all.into_iter().try_for_each(|one| one.join().expect("it does not panic"))
    })?;
    Ok(points)
}

/// Curves one below the other, each from 0 to its greatest value.
fn drawn(points: &[Point], title: &str) -> String {
    let (wide, high, last) = (640.0, 90.0, points.last().map_or(1.0, |point| point.minutes));
    type Value = fn(&Point) -> f64;
    let curves: [(&str, Value); 6] = [
        ("median latency, ms", |point| point.half),
        ("99 of 100 are faster, ms", |point| point.most),
        ("slowest of 100 writes to the disk beside it, ms", |point| point.write),
        ("time of the processors that other machines had, %", |point| point.stolen),
        ("memory of a replica, MB", |point| point.memory),
        ("disk of a replica, MB", |point| point.disk),
    ];
    let height = 72 + 122 * curves.len();
    let mut svg = format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"760\" height=\"{height}\" viewBox=\"0 \
         0 760 {height}\" font-family=\"sans-serif\" font-size=\"13\">\n<rect width=\"760\" \
         height=\"{height}\" fill=\"white\"/>\n<text x=\"60\" y=\"26\" \
         font-size=\"16\">{title}</text>\n"
    );
    for (k, (name, value)) in curves.iter().enumerate() {
        let (top, most) = (
            60.0 + 122.0 * k as f64,
            points.iter().map(value).fold(0.0, f64::max).max(f64::MIN_POSITIVE),
        );
        let places = points.iter().map(|p| {
            format!(
                "{:.1},{:.1}",
                60.0 + wide * p.minutes / last,
                top + high * (1.0 - value(p) / most)
            )
        });
        let places: Vec<String> = places.collect();
        svg += &format!(
            "<text x=\"60\" y=\"{:.0}\">{name}</text>\n<text x=\"54\" y=\"{:.0}\" \
             text-anchor=\"end\">{most:.1}</text>\n<text x=\"54\" y=\"{:.0}\" \
             text-anchor=\"end\">0</text>\n<path d=\"M60 {top} v{high} h{wide}\" fill=\"none\" \
             stroke=\"#888\"/>\n<polyline points=\"{}\" fill=\"none\" stroke=\"#1f5fa8\" \
             stroke-width=\"1.5\"/>\n",
            top - 6.0,
            top + 10.0,
            top + high,
            places.join(" ")
        );
    }
    svg + &format!(
        "<text x=\"700\" y=\"{}\" text-anchor=\"end\">{last:.0} minutes</text>\n</svg>\n",
        height - 8
    )
}

#[test]
#[ignore = "slow"]
fn memory_and_disks_stay_what_they_are() {
    let given = |name: &str, else_is: f64| {
        std::env::var(name).map_or(else_is, |text| text.parse().expect("a number"))
    };
    let (how_long, share) =
        (Duration::from_secs_f64(60.0 * given("SOAK", 0.05)), given("SHARE", 0.8));
    let folder = folder("soak");
    let cluster = Cluster::with(3, Some(folder.clone()));
    for address in &cluster.client_addresses {
        assert!(
            Client::new(*address, now() + PATIENCE)
                .and_then(|mut client| client.ask("PING"))
                .is_some(),
            "it answers"
        );
    }
    let before = processors();
    let peak = peak(&cluster.client_addresses, POINT.min(how_long / POINTS)).expect("they answer")
        / had(before);
    println!("peak: {peak:.0} commands a second; now {:.0}", share * peak);
    let points = steady(&cluster, share * peak, how_long).expect("they answer");
    let title =
        format!("{:.0} commands a second, {:.0} % of the peak", share * peak, 100.0 * share);
    std::fs::write(folder.join("soak.svg"), drawn(&points, &title)).expect("there is room");
    println!("{}", folder.join("soak.svg").display());
    // The log is kept up to 64 MB in memory, journals up to 256 MB and what is being written.
    let (first, last) = points.split_at(points.len() / 2);
    let most = |of: &[Point]| of.iter().map(|point| point.memory).fold(0.0, f64::max);
    assert!(
        most(last) < 1.5 * most(first) + 100.0,
        "{} MB in memory, then {}",
        most(first),
        most(last)
    );
    assert!(
        points.iter().all(|point| point.disk < 1000.0),
        "{} MB on a disk",
        points.iter().map(|point| point.disk).fold(0.0, f64::max)
    );
}
