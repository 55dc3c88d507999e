//! The program in the documentation of `heardof-smr` at release 0.1.0, unchanged. It is replica 0
//! of three at fixed ports.

#![allow(deprecated)]

use heardof_smr::{Resp, Setup, Store};
use heardof_test_support::{not_tested, wait_for};
use std::net::TcpListener;
use std::time::Duration;

fn program() -> Result<(), heardof_net::NetError> {
    use heardof_smr::{Desk, Front, Setup, StateMachine};

    #[derive(Default)]
    struct Sum(i64);

    impl StateMachine for Sum {
        fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
            let number =
                std::str::from_utf8(command).ok().and_then(|text| text.trim().parse().ok());
            self.0 += number.unwrap_or(0);
            answer.extend_from_slice(format!("{}\n", self.0).as_bytes());
        }
        fn snapshot(&self, out: &mut Vec<u8>) {
            out.extend_from_slice(&self.0.to_le_bytes());
        }
        fn restore(&mut self, snapshot: &[u8]) -> bool {
            snapshot.try_into().map(|bytes| self.0 = i64::from_le_bytes(bytes)).is_ok()
        }
    }

    struct Lines;

    impl Front for Lines {
        type Connection = ();
        fn hear(&mut self, (): &mut (), bytes: &[u8], replica: &mut dyn Desk) -> Option<usize> {
            let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
            bytes[..whole]
                .split_inclusive(|byte| *byte == b'\n')
                .for_each(|line| replica.submit(line));
            Some(whole)
        }
        fn answer(&mut self, (): &mut (), answer: &[u8], out: &mut Vec<u8>) {
            out.extend_from_slice(answer);
        }
    }

    let addresses =
        |port: u16| (port..port + 3).map(|port| ([127, 0, 0, 1], port).into()).collect();
    let setup = Setup::new(0, addresses(7100), addresses(7200));
    heardof_smr::run(&setup, Sum::default(), Lines)?;
    Ok::<(), heardof_net::NetError>(())
}

#[test]
fn a_program_for_heardof_smr_builds_and_runs() {
    let addresses =
        |port: u16| (port..port + 3).map(|port| ([127, 0, 0, 1], port).into()).collect::<Vec<_>>();
    if let Some(error) = [addresses(7100), addresses(7200)]
        .concat()
        .iter()
        .find_map(|address| TcpListener::bind(address).err())
    {
        return not_tested(format!(
            "the program needs the ports 7100 to 7102 and 7200 to 7202: {error}"
        ));
    }
    std::thread::spawn(program);
    for me in [1, 2] {
        // Any state machine can vote: the answers come from replica 0.
        std::thread::spawn(move || {
            heardof_smr::run(
                &Setup::new(me, addresses(7100), addresses(7200)),
                Store::default(),
                Resp(String::new()),
            )
        });
    }
    let ask = || {
        heardof_net::ask(addresses(7200)[0], None, b"40\n2\n", Duration::from_secs(60), |answer| {
            answer.len() >= 6
        })
        .ok()
    };
    assert_eq!(wait_for("replica 0 answers", ask), b"40\n42\n");
}
