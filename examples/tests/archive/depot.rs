//! A depot on three replicas of release 0.1.2, once in memory and once on disk. The replicas were
//! not closed. Of two rounds of 44 commands, the first is in the snapshots and the backup, and the
//! second in the journals. `entries.txt` and `backup.txt` have what that release reported.

#![expect(clippy::disallowed_types, reason = "users store collections with a random order")]

use super::cluster::{Cluster, NAMES, SECRET, close_all, expect_final_formats};
use super::{Events, wait, wait_all};
use crate::http::PATIENCE;
use heardof_log::admin::{Access, Admin};
use heardof_log::testing::Kit;
use heardof_log::{Answers, Backup, BackupError, Builder, Commit, Config, DiskSnapshot, DiskState};
use heardof_log::{Entry, Error, Log, OnDisk, OperationError, Replicated, RequestError, RequestId};
use heardof_log::{RestoreError, Role, Start, State, StorageError, SubscriptionError};
use heardof_test_support::{Sample, wait_for, wait_until};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, HashSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

type Outcome<T = ()> = Result<T, StorageError>;
type Stock = BTreeMap<String, u64>;

const FIFTY_YEARS: Duration = Duration::from_hours(50 * 365 * 24);

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
enum Command {
    Add {
        item: String,
        count: u64,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        note: Option<String>,
    },
    Take(String, u64),
    Deliver {
        boxes: Vec<u64>,
        labels: HashSet<String>,
        by: Carrier,
    },
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
#[serde(tag = "type")]
enum Carrier {
    Van { tons: f64, scanner: std::net::IpAddr },
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
enum Answer {
    Left(u64),
    TooFew { missing: u64 },
}

fn execute(stock: &mut Stock, command: Command, entry: &Entry) -> Answer {
    *stock.entry(format!("commands-v{}", entry.version)).or_default() += 1;
    let (item, more, less) = match command {
        Command::Add { item, count, note } => {
            (item, count + note.map_or(0, |note| note.len() as u64), 0)
        }
        Command::Take(item, count) => (item, 0, count),
        Command::Deliver { boxes, labels, .. } => {
            ("box".into(), boxes.iter().sum::<u64>() + labels.len() as u64, 0)
        }
    };
    let count = stock.entry(item).or_default();
    let Some(left) = (*count + more).checked_sub(less) else {
        return Answer::TooFew { missing: less - *count };
    };
    *count = left;
    Answer::Left(left)
}

#[derive(Clone, Default, PartialEq, Debug, Serialize, Deserialize)]
struct Memory {
    stock: Stock,
}

impl State for Memory {
    type Command = Command;
    type Answer = Answer;
    const VERSION: u16 = 3;
    const RETIRED_FIELDS: &'static [&'static str] = &["shelf"];
    const ANSWERS: Answers<Answer> = Answers::kept_for(FIFTY_YEARS);
    fn apply(&mut self, command: Command, entry: &Entry) -> Answer {
        execute(&mut self.stock, command, entry)
    }
}

/// A text file that each commit replaces, with lines `index N -`, `stock N ITEM` and
/// `record HEX KEY`.
#[derive(Default)]
struct Sheet {
    file: PathBuf,
    index: u64,
    stock: Stock,
    records: BTreeMap<String, Vec<u8>>,
}

impl Sheet {
    fn open(file: PathBuf) -> Outcome<Sheet> {
        let text = if file.exists() { fs::read_to_string(&file)? } else { String::new() };
        let mut sheet = Sheet { file, ..Sheet::default() };
        for line in text.lines() {
            match line.splitn(3, ' ').collect::<Vec<_>>()[..] {
                ["index", index, _] => sheet.index = index.parse()?,
                ["stock", count, item] => _ = sheet.stock.insert(item.into(), count.parse()?),
                ["record", hex, key] => {
                    let bytes = (0..hex.len())
                        .step_by(2)
                        .map(|at| u8::from_str_radix(&hex[at..at + 2], 16));
                    sheet.records.insert(key.into(), bytes.collect::<Result<_, _>>()?);
                }
                _ => return Err("no sheet".into()),
            }
        }
        Ok(sheet)
    }

    fn replace(&self, bytes: &[u8]) -> Outcome {
        fs::write(self.file.with_extension("new"), bytes)?;
        Ok(fs::rename(self.file.with_extension("new"), &self.file)?)
    }
}

impl DiskState for Sheet {
    type Command = Command;
    type Answer = Answer;
    type Incoming = Vec<u8>;
    const VERSION: u16 = 3;
    const ANSWERS: Answers<Answer> = Answers::kept_for(FIFTY_YEARS);
    fn apply(&mut self, command: Command, entry: &Entry) -> Outcome<Answer> {
        Ok(execute(&mut self.stock, command, entry))
    }
    fn commit(&mut self, commit: &Commit) -> Outcome {
        for (key, value) in &commit.records {
            self.records.remove(key);
            self.records.extend(value.clone().map(|value| (key.clone(), value)));
        }
        self.index = commit.index;
        let digits = |byte: &u8| {
            [byte >> 4, byte & 15].map(|digit| char::from(b"0123456789abcdef"[usize::from(digit)]))
        };
        let mut text = format!("index {} -\n", self.index);
        text.extend(self.stock.iter().map(|(item, count)| format!("stock {count} {item}\n")));
        text.extend(self.records.iter().map(|(key, value)| {
            format!("record {} {key}\n", String::from_iter(value.iter().flat_map(digits)))
        }));
        self.replace(text.as_bytes())
    }
    fn sync(&mut self) -> Outcome<u64> {
        self.file.ancestors().take(2).try_for_each(|path| fs::File::open(path)?.sync_all())?;
        Ok(self.index)
    }
    fn records(&self) -> Outcome<Vec<(String, Vec<u8>)>> {
        Ok(self.records.clone().into_iter().collect())
    }
    fn snapshot(&self) -> Outcome<DiskSnapshot> {
        let bytes = if self.file.exists() { fs::read(&self.file)? } else { vec![] };
        Ok(Box::new(move |out| Ok(out.write_all(&bytes)?)))
    }
    fn receive(&self) -> Outcome<Vec<u8>> {
        Ok(vec![])
    }
    fn install(&mut self, snapshot: Vec<u8>) -> Outcome {
        self.replace(&snapshot)?;
        *self = Sheet::open(self.file.clone())?;
        self.sync().map(drop)
    }
}

/// A state in memory or on disk.
trait Depot: Replicated<Command = Command, Answer = Answer> + Sized {
    fn at(cluster: &Cluster, id: usize) -> Self;
    fn stock(&self) -> Stock;
}

impl Depot for Memory {
    fn at(_: &Cluster, _: usize) -> Self {
        Memory::default()
    }
    fn stock(&self) -> Stock {
        self.stock.clone()
    }
}

impl Depot for OnDisk<Sheet> {
    fn at(cluster: &Cluster, id: usize) -> Self {
        fs::create_dir_all(cluster.path("")).unwrap();
        OnDisk::new(Sheet::open(cluster.path(&format!("{}.sheet", NAMES[id]))).unwrap())
    }
    fn stock(&self) -> Stock {
        self.stock.clone()
    }
}

fn settings(builder: Builder) -> Builder {
    builder.keep_entries(4 << 20).retain_log(8 << 20)
}

/// Polls a future until it is ready, and calls `turn` in between.
fn drive<T>(future: impl Future<Output = T>, mut turn: impl FnMut()) -> T {
    let mut future = std::pin::pin!(future);
    wait_for("the future is ready", || {
        turn();
        match future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(value) => Some(value),
            Poll::Pending => None,
        }
    })
}

fn chairs(count: u64) -> Command {
    Command::Add { item: "chair".into(), count, note: None }
}

/// The requests of round 1 or 2, with their answers.
fn requests(round: u64) -> Vec<(RequestId, Command, Answer)> {
    let key = |name: &str| RequestId::new(format!("{name} {round} é"), 0);
    let by = Carrier::Van { tons: 3.5, scanner: [127, 0, 0, 1].into() };
    let delivery =
        Command::Deliver { boxes: vec![3, 1, 2], labels: NAMES.map(String::from).into(), by };
    let long =
        Command::Add { item: "paper".into(), count: 0, note: Some("0123456789".repeat(20_000)) };
    let mut all: Vec<_> = (40 * round - 39..=40 * round)
        .map(|n| (RequestId::new("till", n), chairs(1), Answer::Left(n)))
        .collect();
    all.push((
        key("refusal"),
        Command::Take("desk".into(), round),
        Answer::TooFew { missing: round },
    ));
    all.push((key("delivery"), delivery, Answer::Left(11 * round)));
    all.push((key("long"), long, Answer::Left(200_000 * round)));
    all
}

/// The replica has so many rounds and so many later commands, and gives the first answers to
/// retries.
#[track_caller]
fn assert_content<D: Depot>(log: &Log<D>, rounds: u64, later: u64) {
    wait(log.read(|_| ()));
    for (id, command, answer) in (1..=rounds).flat_map(|round| requests(round).split_off(38)) {
        assert_eq!(log.submit_once(&id, command).timeout(PATIENCE).wait(), Ok(answer), "{id}");
    }
    let reused = log.submit_once(&RequestId::new("till", 40), chairs(2)).wait();
    assert_eq!(reused, Err(RequestError::IdReused));

    let stock = [
        ("box", 11, 0),
        ("chair", 40, later),
        ("commands-v3", 44, later),
        ("desk", 0, 0),
        ("paper", 200_000, 0),
    ];
    let stock = stock.map(|(item, each, more)| (item.to_string(), each * rounds + more));
    assert_eq!(wait(log.read(D::stock)), stock.into());
}

/// Resumes a subscription at the stored index of round 1, and adds a chair. Returns the index of
/// round 2.
fn resume_and_write<D: Depot>(logs: &[Log<D>], facts: &str) -> u64 {
    let facts = Vec::from_iter(facts.lines());
    let index = |k: usize| facts[k].split(' ').next().unwrap().parse::<u64>().unwrap();

    let mut entries = logs[0].subscribe(index(43));
    let commands = requests(2).into_iter().map(|(_, command, _)| command);
    for (command, fact) in commands.chain([Command::Take("paper".into(), 0)]).zip(&facts[44..]) {
        let applied = drive(entries.next(), || ()).unwrap();
        let Entry { time, version, .. } = applied.entry;
        assert_eq!(format!("{} {} {version}", applied.index, time.as_millis()), *fact);
        assert!(applied.command == command, "the command of {fact}");
    }
    assert_eq!(entries.position(), index(87));
    assert!(matches!(logs[0].subscribe(0).try_next(), Err(SubscriptionError::Lagged { .. })));

    logs.iter().for_each(|log| assert_content(log, 2, 0));
    let old = logs[1].submit_once(&RequestId::new("till", 80 - RequestId::WINDOW), chairs(1));
    assert_eq!(old.wait(), Err(RequestError::TooOld));

    let (_, fresh) = wait(logs[1].read_and_subscribe(D::stock));
    let answer = drive(logs[2].submit_once(&RequestId::random().next(), chairs(1)), || ());
    assert_eq!(answer, Ok(Answer::Left(81)));
    for mut entries in [entries, fresh, logs[2].subscribe(index(87))] {
        assert_eq!(entries.wait().unwrap().command, chairs(1));
        assert!(entries.try_next().unwrap().is_none());
    }

    let metrics = logs[0].metrics();
    assert!(metrics.get("request_ids") >= Some(70), "{metrics}");
    assert!(metrics.get("commands_repeated_total") > Some(0), "{metrics}");
    index(87)
}

/// An operator moves the leadership, adds replicas, and takes a backup after this slot.
fn operate<D: Depot>(cluster: &Cluster, logs: &[Log<D>], slot: u64) {
    let admin = Admin::new(&Access::of(SECRET, None).unwrap(), cluster.contact());
    drive(logs[0].transfer_leadership("b"), || ()).unwrap();
    admin.transfer_leadership("c").unwrap();
    assert!(matches!(logs[0].transfer_leadership("z").wait(), Err(OperationError::NotAMember(_))));
    assert!(matches!(logs[0].reload_certificates().wait(), Err(OperationError::NoCertificates)));

    let joiner = cluster.builder(3).start(Start::Join(cluster.contact()));
    let joined = wait(joiner.open(D::at(cluster, 3)));
    assert_content(&joined, 2, 1);
    logs[0].remove_member("d").wait().unwrap();

    let learner = settings(Builder::new(Config { storage: None, ..cluster.config(4) }));
    let learner = wait(learner.start(Start::Learner(cluster.contact())).open(D::at(cluster, 4)));
    assert_content(&learner, 2, 1);
    close_all(&[joined, learner]);

    for members in [logs[0].members().wait().unwrap(), admin.progress().unwrap()] {
        let voters = members.iter().filter(|member| member.role != Role::Learner);
        assert_eq!(String::from_iter(voters.take(3).map(|member| member.name())), "abc");
    }
    assert!(admin.backup(cluster.path("later")).unwrap().slot > slot);
    assert!(admin.snapshot().unwrap() > slot);
}

/// The backup becomes a new cluster, which runs on this thread and lacks the entry `later_index`.
fn restore<D: Depot>(cluster: &Cluster, backup: &Backup, later_index: u64) {
    let file = cluster.path("backup");
    fs::write(cluster.path("short"), &fs::read(&file).unwrap()[..200]).unwrap();
    assert!(matches!(Backup::verify(cluster.path("short")), Err(BackupError::Truncated(_))));

    let [three, new] = [3, 1].map(|members| cluster.nested("restored", members));
    let refused = three.builder(0).restore(&file, D::at(&three, 0));
    assert!(matches!(refused, Err(RestoreError::SeveralMembers(3))));
    let restored = new.builder(0).restore(&file, D::at(&new, 0)).unwrap();
    assert!(Some(restored.cluster) != backup.cluster && restored.backup == *backup);

    let (mut replica, opening) = new.builder(0).open_local(D::at(&new, 0)).unwrap();
    let log = drive(opening, || _ = replica.turn()).unwrap();
    let checks = std::thread::spawn(move || {
        assert!(matches!(log.subscribe(later_index).wait(), Err(SubscriptionError::Lagged { .. })));
        assert_content(&log, 1, 0);
    });
    wait_until("the replica stops", || replica.turn().is_none());
    checks.join().unwrap();
}

fn reopen<D: Depot>(directory: &Path) {
    let cluster = Cluster::new(directory, 3, settings).with_secret("");
    let read = |name| fs::read_to_string(cluster.path(name)).unwrap();
    let backup = Backup::verify(cluster.path("backup")).unwrap();
    let (id, millis) = (backup.cluster.unwrap(), backup.time.as_millis());
    assert_eq!(format!("{id} {} {millis} {}", backup.slot, backup.bytes), read("backup.txt"));

    let events = Events::default();
    let open = |id| events.watch(cluster.builder(id)).open(D::at(&cluster, id));
    let logs = wait_all((0..3).map(open));
    let last_index = resume_and_write(&logs, &read("entries.txt"));
    for log in &logs {
        expect_final_formats(log);
        assert_eq!(log.status().health.cluster, backup.cluster);
    }

    operate(&cluster, &logs, backup.slot);
    assert!(events.took("backup"));
    close_all(&logs);
    let closed = logs[0].submit(chairs(1)).cancel().unwrap_err();
    assert!(closed.is_transient() && closed == RequestError::NotExecuted(Error::Closed));

    cluster.builder(0).recover(D::at(&cluster, 0)).unwrap();
    let recovered = wait(open(0));
    assert_content(&recovered, 2, 1);
    wait(recovered.close());
    restore::<D>(&cluster, &backup, last_index);
}

#[test]
#[ignore = "slow"]
fn logs_and_backups_of_0_1_2_reopen() {
    let sample = Sample::unpack("0.1.2", "depot");
    reopen::<Memory>(&sample.join("memory"));
    reopen::<OnDisk<Sheet>>(&sample.join("disk"));
}

#[test]
#[ignore = "slow"]
fn the_test_kit_accepts_both_states() {
    for kit in [
        Kit::state(Memory::default),
        Kit::on_disk(|dir| Sheet::open(dir.join("sheet")), |sheet| sheet.stock.clone()),
    ] {
        let kit = kit.commands([chairs(500)]).generate(|random| {
            Command::Take(random.pick(&["chair", "desk"]).into(), random.below(5))
        });
        kit.seeds(0..1).commands_per_seed(30).run().unwrap_or_else(|failure| panic!("{failure}"));
    }
}
