//! A ledger of four accounts on the proved `tendermint`. It tolerates one Byzantine member of four.
//!
//! ```text
//! ledger member CLUSTER_FILE ID DIRECTORY HEIGHTS    decides so many blocks, and then helps its peers
//! ledger audit CLUSTER_FILE DIRECTORY                verifies the blocks of a member, and prints them
//! ```
//!
//! For example, `ledger member cluster.toml 0 data/0 1000`. The chapter "A Byzantine ledger" of the
//! book has the cluster file. The first start needs `HEARDOF_NEW_CLUSTER=1`.

use heardof_algorithms::Tendermint;
use heardof_runtime::{
    Cluster, DecisionCertificate, Instances, Payload, Runtime, Validity, Verifier,
};
use serde::{Deserialize, Serialize};
use std::fs::{self, File};
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

type Fallible<T = ()> = Result<T, Box<dyn std::error::Error>>;
type Consensus = Tendermint<Payload<Block>>;

const OPENING_BALANCES: [u64; 4] = [1000; 4];
/// A member saves its accounts after so many heights.
const CHECKPOINT_INTERVAL: u64 = 50;
/// A member that has missed more heights cannot catch up.
const RETAINED_HEIGHTS: u64 = 5_000;

/// What the members decide at one height.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct Block {
    /// Its position in the ledger.
    pub height: u64,
    /// The payer, the payee and the amount of each transfer.
    pub transfers: Vec<(usize, usize, u64)>,
}

/// The balances before the block at `height`.
#[derive(Clone, Copy, Debug)]
struct Accounts {
    height: u64,
    balances: [u64; 4],
}

impl Accounts {
    /// `None` if the block has another height, or overdraws an account.
    fn after(mut self, block: &Block) -> Option<Accounts> {
        for &(payer, payee, amount) in &block.transfers {
            let balance = self.balances.get_mut(payer)?;
            *balance = balance.checked_sub(amount)?;
            *self.balances.get_mut(payee)? += amount;
        }
        (block.height == self.height).then_some(Accounts { height: self.height + 1, ..self })
    }

    fn judge(self, height: u64, block: &Block) -> Validity {
        if height == self.height { self.after(block).is_some().into() } else { Validity::Unknown }
    }
}

/// One member. Its directory has the files of the runtime, `blocks` and `accounts`.
#[derive(Debug)]
pub struct Member {
    id: usize,
    directory: PathBuf,
    runtime: Runtime<Consensus, Instances>,
    accounts: Arc<Mutex<Accounts>>,
    /// The certificate of each block, behind its length.
    blocks: File,
    /// How many blocks that file has.
    saved: u64,
}

impl Member {
    /// Continues at the last checkpoint. The runtime still has the later decisions.
    pub fn start(cluster: Cluster, id: usize, directory: &Path) -> Fallible<Member> {
        let (saved, length, balances) = match fs::read_to_string(directory.join("accounts")) {
            Err(error) if error.kind() == ErrorKind::NotFound => (0, 0, OPENING_BALANCES),
            text => {
                let numbers: Vec<u64> = text?.split(' ').flat_map(str::parse).collect();
                let [height, length, balances @ ..] =
                    <[u64; 6]>::try_from(numbers).or(Err("the file `accounts` is damaged"))?;
                (height, length, balances)
            }
        };

        let accounts = Arc::new(Mutex::new(Accounts { height: saved, balances }));
        let current = accounts.clone();
        let runtime = Runtime::<Consensus>::builder(cluster, id)
            .storage(directory)
            .validate(move |height, block: &Block| current.lock().unwrap().judge(height, block))
            .start_instances(|_| None)
            .wait()?
            .with_timeout(Duration::from_secs(86_400));

        let blocks = File::options().create(true).append(true).open(directory.join("blocks"))?;
        blocks.set_len(length)?;
        Ok(Member { id, directory: directory.into(), runtime, accounts, blocks, saved })
    }

    /// Decides, applies and saves the blocks below `end`.
    pub fn run(&mut self, end: u64) -> Fallible {
        let mut accounts = *self.accounts.lock().unwrap();
        for height in accounts.height..end {
            // A real ledger takes signed transfers from its clients.
            let payer = self.id % 4;
            let transfers = vec![(payer, height as usize % 3, accounts.balances[payer] / 2)];
            let own = Payload::new(&Block { height, transfers })?;

            let decided = self.runtime.propose(height, own).wait()?.decision;
            let block = decided.ok_or("an instance has no decision")?.get()?;
            accounts = accounts.after(&block).ok_or("an invalid block was decided")?;
            *self.accounts.lock().unwrap() = accounts;

            if accounts.height.is_multiple_of(CHECKPOINT_INTERVAL) || accounts.height == end {
                self.checkpoint(accounts)?;
            }
        }
        Ok(())
    }

    fn checkpoint(&mut self, Accounts { height, balances: [a, b, c, d] }: Accounts) -> Fallible {
        let certificates: Vec<_> =
            (self.saved..height).map(|height| self.runtime.certificate(height)).collect();
        for certificate in certificates {
            let bytes = certificate.wait()?.to_bytes();
            self.blocks
                .write_all(&[&u32::try_from(bytes.len())?.to_le_bytes(), &*bytes].concat())?;
        }
        self.blocks.sync_all()?;

        let length = self.blocks.metadata()?.len();
        let beside = self.directory.join("accounts.new");
        fs::write(&beside, format!("{height} {length} {a} {b} {c} {d}"))?;
        File::open(&beside)?.sync_all()?;
        fs::rename(beside, self.directory.join("accounts"))?;
        File::open(&self.directory)?.sync_all()?;
        self.saved = height;

        // The checkpoint is durable, so this member needs none of the decisions. Its peers may.
        Ok(self.runtime.release(height.saturating_sub(RETAINED_HEIGHTS)).wait()?)
    }
}

/// The blocks of a member, verified as a client would: with the public keys alone.
pub fn audit(cluster: &Cluster, directory: &Path) -> Fallible<Vec<Block>> {
    let verifier = Verifier::<Consensus>::of_cluster(cluster)?;
    let file = fs::read(directory.join("blocks"))?;

    let mut blocks = vec![];
    let mut rest = file.as_slice();
    while let Some((length, bytes)) = rest.split_first_chunk() {
        let parts = bytes.split_at_checked(u32::from_le_bytes(*length) as usize);
        let (certificate, later) = parts.ok_or("the last block is incomplete")?;
        let certificate = DecisionCertificate::from_bytes(certificate)?;
        let decided = verifier.verify(blocks.len() as u64, &certificate)?.decision;
        blocks.push(decided.ok_or("an instance has no decision")?.get()?);
        rest = later;
    }
    Ok(blocks)
}

fn command(arguments: &[&str]) -> Fallible {
    match *arguments {
        ["member", file, id, directory, heights] => {
            let cluster = Cluster::read(file.as_ref())?;
            let mut member = Member::start(cluster, id.parse()?, directory.as_ref())?;
            member.run(heights.parse()?)?;
            println!("balances: {:?}", member.accounts.lock().unwrap().balances);
            Ok(member.runtime.ended().wait()?)
        }
        ["audit", file, directory] => {
            let blocks = audit(&Cluster::read(file.as_ref())?, directory.as_ref())?;
            blocks.iter().try_for_each(|block| Ok(writeln!(std::io::stdout(), "{block:?}")?))
        }
        _ => Err("usage: ledger member CLUSTER_FILE ID DIRECTORY HEIGHTS\n       \
                  ledger audit CLUSTER_FILE DIRECTORY\n\
                  example: ledger member cluster.toml 0 data/0 1000"
            .into()),
    }
}

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    if let Err(error) = command(&arguments.iter().map(String::as_str).collect::<Vec<_>>()) {
        eprintln!("{error}");
        std::process::exit(1);
    }
}
