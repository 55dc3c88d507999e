// expect: prove => exit 1 3
use heardof::prelude::*;

#[derive(State)]  pub struct P{pub bad:bool,pub done:bool,pub x:Set<bool>}
#[process] impl Process for P{type Input=Set<bool>; type Rounds=(A,);
    fn init(input:Set<bool>,ctx:&Context)->Self{Self{bad:false,done:false,x:input}} }
pub struct A;
#[round] impl Round<P> for A{type Message=u64;
    fn send(p:&P,ctx:&Context)->Outbox<u64>{broadcast(0)}
    fn update(p:&mut P,mailbox:&Mailbox<u64>,ctx:&Context){  }
    }
#[spec] impl P{#[initial] pub fn start(s:&System<Self>)->bool{s.forall(|i| s[i].x.len()>2)} 
    #[invariant(always)] pub fn never_bad(s:&System<Self>)->bool{s.forall(|i| !s[i].bad)}}
