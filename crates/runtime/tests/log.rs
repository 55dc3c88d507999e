//! The catalogue's Raft as a log of serde commands.

use crate::support::{Site, all, assert_says};
use heardof_algorithms::Raft;
use heardof_core::describe::describe;
use heardof_core::trace::{Trace, replay};
use heardof_core::value::encoded;
use heardof_runtime::{Batch, Error, Runtime, TransportKind};
use std::time::Duration;

type Log = Runtime<Raft<Batch<String>>>;

fn first(log: &Log, count: usize) -> Vec<String> {
    let mut commands = log.commands();
    (0..count).map(|_| commands.wait().unwrap().1).collect()
}

#[test]
fn commands_of_all_processes_are_committed_once_and_in_order_despite_loss() {
    let mut site = Site::new("order", 3);
    site.cluster.loss = 0.1;
    let logs: Vec<Log> = site.all(|id| site.in_memory(id).start(()));
    let client = |id: usize| {
        (0..10)
            .flat_map(|k| all(logs[id].submit_all((0..3).map(|j| format!("{id} {}", 3 * k + j)))))
            .collect::<Vec<_>>()
    };
    let indices = std::thread::scope(|scope| {
        [0, 1, 2].map(|id| scope.spawn(move || client(id))).map(|thread| thread.join().unwrap())
    });
    let commands = first(&logs[0], 90);
    for (id, indices) in indices.iter().enumerate() {
        assert_eq!(first(&logs[id], 90), commands);
        assert!(
            indices.is_sorted()
                && indices
                    .iter()
                    .enumerate()
                    .all(|(k, index)| commands[*index as usize] == format!("{id} {k}"))
        );
    }
    assert_eq!(logs[1].submit("last".into()).wait(), Ok(90));
    assert_eq!(logs[2].commands().from(89).wait(), Ok((89, commands[89].clone())));
}

#[test]
#[ignore = "slow"]
fn a_process_that_was_down_catches_up_over_tls_and_the_recordings_replay() {
    let mut site = Site::new("restart", 3);
    site.cluster.transport = TransportKind::Tls;
    heardof_net::make_certificates(&site.cluster).unwrap();
    let recording = |id: usize| site.directory.join(format!("p{id}.trace"));
    let start = |id| site.on_disk(id).record(recording(id)).start(());
    let mut logs: Vec<Log> = site.all(start);
    logs[2].submit("before".into()).wait().unwrap();
    logs[2].close().wait().unwrap();
    // More than one window of fragments.
    let missed: Vec<String> = (0..25).map(|k| k.to_string().repeat(60_000)).collect();
    missed.iter().for_each(|command| _ = logs[0].submit(command.clone()).wait().unwrap());
    logs[2] = start(2).wait().unwrap();
    assert_eq!(logs[2].submit("after".into()).wait(), Ok(26));
    assert!(first(&logs[2], 26)[1..] == missed);
    all(logs.iter().map(Log::close).collect());

    // A majority restarts, and has everything.
    let logs: Vec<Log> = all(vec![start(1), start(2)]);
    assert_eq!(logs[1].commands().from(26).try_next(), Ok(Some((26, "after".into()))));
    assert_eq!(logs[0].submit("again".into()).wait(), Ok(27));
    all(logs.iter().map(Log::close).collect());

    let traces = [0, 1, 2].map(|id| {
        Trace::parse("recording", &std::fs::read_to_string(recording(id)).unwrap()).unwrap()
    });
    let replayed = replay::<Raft<Batch<String>>>(
        &traces,
        describe::<Raft<Batch<String>>>().unwrap().fingerprint(),
    )
    .unwrap();
    assert_eq!(
        (replayed.mismatches, traces.map(|trace| trace.recovered.len())),
        (vec![], [0, 1, 2])
    );
}

#[test]
fn a_process_that_has_lost_its_state_is_refused() {
    let site = Site::new("amnesia", 3);
    let logs: Vec<Log> = site.all(|id| site.on_disk(id).start(()));
    logs[1].submit("voted".into()).wait().unwrap();
    logs[1].close().wait().unwrap();
    let empty = site.in_memory::<Raft<Batch<String>>>(1).storage(site.directory.join("empty"));
    assert_says(empty.start(()), "has lost its state");
    assert_says(site.in_memory::<Raft<Batch<String>>>(1).start(()), "has lost its state");
    assert_says(site.on_disk::<Raft<Batch<String>>>(0).start(()), "p0");
    assert_eq!(logs[0].submit("goes on".into()).wait(), Ok(1));
}

#[test]
fn commands_that_take_longer_than_a_round_are_committed_without_piling_up() {
    let mut site = Site::new("large", 3);
    site.cluster.round_timeout = Duration::from_millis(5);
    let logs: Vec<Log> = site.all(|id| site.on_disk(id).start(()));
    let mut indices = site.all(|id| logs[id].submit(id.to_string().repeat(4 << 20)));
    indices.sort();
    assert_eq!(indices, [0, 1, 2]);
    let mut entries = logs[0].outputs(|raft| &raft.applied);
    let mut large = 0;
    logs[0].submit("last".into()).wait().unwrap();
    for _ in 0..logs[0].read(|raft| raft.applied.len()).wait().unwrap() {
        large += usize::from(encoded(&entries.wait().unwrap().1).len() > 4 << 20);
    }
    assert!((3..6).contains(&large), "{large} large entries");
}

#[test]
fn a_truncated_log_is_refused() {
    let site = Site::new("truncated", 1);
    let log: Log = site.on_disk(0).start(()).wait().unwrap();
    (0..20).for_each(|k| _ = log.submit(k.to_string()).wait().unwrap());
    log.close().wait().unwrap();
    let file = site.directory.join("0/p0.log");
    let whole = std::fs::read(&file).unwrap();
    std::fs::write(&file, &whole[..whole.len() / 2]).unwrap();
    assert_says(site.on_disk::<Raft<Batch<String>>>(0).start(()), "has been longer");
    // The beginning of a batch that was never synced does no harm.
    std::fs::write(&file, [&whole[..], b"BTCH"].concat()).unwrap();
    let log: Log = site.on_disk(0).start(()).wait().unwrap();
    assert_eq!(log.submit("next".into()).wait(), Ok(20));
}

#[test]
fn without_a_majority_requests_time_out_and_the_queue_fills() {
    let site = Site::new("minority", 3);
    let start = |id| site.on_disk(id).queue_limit(1000).start(());
    let mut logs: Vec<Log> = site.all(start);
    all(vec![logs[1].close(), logs[2].close()]);
    assert_eq!(logs[1].submit("closed".into()).wait(), Err(Error::Closed));
    assert_eq!(logs[1].commands().wait(), Err(Error::Closed));
    assert_eq!(
        logs[0].with_timeout(Duration::from_millis(200)).submit("x".repeat(1000)).wait(),
        Err(Error::Unknown)
    );
    assert!(assert_says(logs[0].submit("refused".into()), "is full").is_not_executed());
    let ready = logs[0].ready();
    logs[1] = start(1).wait().unwrap();
    ready.wait().unwrap();
    assert_eq!(
        logs[0].submit("accepted".into()).wait(),
        Ok(1),
        "the command with the unknown outcome was committed"
    );
}

#[test]
fn a_command_that_cannot_be_decoded_is_not_skipped() {
    let site = Site::new("types", 1);
    let log: Log = site.on_disk(0).start(()).wait().unwrap();
    log.submit("text".into()).wait().unwrap();
    log.close().wait().unwrap();
    let mut numbers = site.on_disk::<Raft<Batch<u64>>>(0).start(()).wait().unwrap().commands();
    assert!((0..2).all(|_| {
        numbers
            .try_next()
            .is_err_and(|error| error.to_string().contains("command 0 cannot be decoded"))
    }));
}

#[tokio::test]
async fn async_code_awaits_the_same_answers() {
    let site = Site::new("async", 1);
    let log: Log = site.in_memory(0).start(()).await.unwrap();
    let (mut commands, mut entries) = (log.commands(), log.outputs(|raft| &raft.applied));
    let reader = tokio::spawn(async move {
        (commands.next().await, entries.next().await.map(|(index, _)| index))
    });
    assert_eq!(log.submit("hello".into()).await, Ok(0));
    assert_eq!(reader.await.unwrap(), (Ok((0, "hello".into())), Ok(0)));
    log.close().await.unwrap();
}
