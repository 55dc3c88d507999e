//! Each message from a higher process lifts the receiver by one step. Nobody passes the highest,
//! unless messages are forged.
use heardof::prelude::*;

#[derive(State)]
pub struct Ladder { pub step: u64 }

#[process]
impl Process for Ladder {
    type Input = u64;
    type Rounds = (Climb,);
    fn init(step: u64, _ctx: &Context) -> Self { Self { step } }
    fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 0 } }
}

pub struct Climb;
#[round]
impl Round<Ladder> for Climb {
    type Message = u64;
    fn send(p: &Ladder, _ctx: &Context) -> Outbox<u64> { broadcast(p.step) }
    fn update(p: &mut Ladder, mailbox: &Mailbox<u64>, _ctx: &Context) {
        for step in mailbox.values() {
            if *step > p.step {
                p.step += 1;
            }
        }
    }
}

#[spec]
impl Ladder {
    #[property]
    pub fn bounded(old: &System<Self>, new: &System<Self>) -> bool {
        new.forall(|i| old.exists(|j| new[i].step <= old[j].step))
    }
}
