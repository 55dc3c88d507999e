// expect: check -n 1 --timeout 5s => exit 0 2 3: more than 10 nested uses of a computed system
// Thirty nested quantifiers over a computed system, which take one step each.
use heardof::prelude::*;



#[derive(State)]
pub struct P { pub bad: bool,  }

#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A,);
    fn init(input: bool, ctx: &Context) -> Self { Self { bad: false,  } }
}

pub struct A;

#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { broadcast(true) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) {  }
}

#[spec]
impl P {
    
    #[property]
    pub fn claim(s: &System<Self>) -> bool { let t = if s.n() > 0 { s } else { s }; t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| t.forall(|i| !t[i].bad)))))))))))))))))))))))))))))) }
}
