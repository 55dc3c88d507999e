//! Serves each client of the benchmark in a thread that waits for its answers. The log and the
//! runtime share this code, so that their comparison measures only them.

use crate::buffer::ReadBuffer;
use crate::harness::{self, ASK_DIGEST, ASK_LEADER, NOT_LEADER};
use heardof_log::Pending;
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};

pub trait Replica: Sync {
    type Answer;
    fn leads(&self) -> Option<bool>;
    fn digest(&self) -> Option<u64>;
    /// The answer that comes last is the first, so that the thread is woken once.
    fn submit(&self, payloads: &[&[u8]]) -> Vec<Pending<Self::Answer>>;
}

pub fn serve(replica: &impl Replica, listener: &TcpListener) -> io::Result<()> {
    std::thread::scope(|scope| {
        listener.incoming().try_for_each(|client| {
            client.map(|client| _ = scope.spawn(move || serve_client(replica, client)))
        })
    })
}

fn ends_within_a_request(mut bytes: &[u8]) -> bool {
    while harness::request(&mut bytes).is_some() {}
    !bytes.is_empty()
}

fn serve_client(replica: &impl Replica, mut client: TcpStream) -> Option<()> {
    client.set_nodelay(true).ok()?;
    let (mut buffer, mut filled, mut out) = (ReadBuffer::new(1 << 20), 0, vec![]);
    loop {
        filled += client.read(&mut buffer[filled..]).ok().filter(|count| *count > 0)?;
        // The thread does not read while it waits for answers, so it first takes all that was sent.
        if filled < buffer.len() && ends_within_a_request(&buffer[..filled]) {
            continue;
        }

        let (mut rest, mut payloads) = (&buffer[..filled], vec![]);
        while let Some(request) = harness::request(&mut rest) {
            let (id, payload) = request.split_first_chunk()?;
            let answer = match u64::from_le_bytes(*id) {
                ASK_LEADER if replica.leads()? => ASK_LEADER,
                ASK_LEADER => NOT_LEADER,
                ASK_DIGEST => replica.digest()?,
                id => {
                    payloads.push(payload);
                    id
                }
            };
            out.extend_from_slice(&answer.to_le_bytes());
        }
        let answers = replica.submit(&payloads);
        let used = filled - rest.len();
        buffer.copy_within(used..filled, 0);
        filled -= used;
        answers.into_iter().try_for_each(|answer| answer.wait().map(drop)).ok()?;
        client.write_all(&out).ok()?;
        out.clear();
    }
}
