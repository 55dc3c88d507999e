//! Converts between scenarios and the recordings of real processes.
//!
//! A crashed process records nothing more, while a scenario has all processes in every round. So it
//! continues unheard, as in a replay. Example: if p2 is killed after round 3, it hears what p0
//! hears from round 4 on, and its own messages are lost.

use super::ConversionError;
use super::adversary::as_on_node;
use super::import::{Given, append, begin, choices};
use super::model::{Model, value};
use super::run::Run;
use super::start::{input_texts, parameter_texts};
use super::step::{Frame, Round};
use super::{Choices, Setup, Subject};
use heardof_core::ir::schedule;
use heardof_core::machine::Stuck;
use heardof_core::trace::{Forgeries, Header, NO_DIGEST, Received, Record, RoundRecord, Trace};
use heardof_core::{Datum, Faults, Phase, Pid, Set, Sort};

/// The most results of one `update` that are compared with a recorded state.
const MAX_OUTCOMES: usize = 10_000;

/// The recordings of one run, which a replay has admitted.
pub struct Recorded<'a> {
    pub traces: &'a [Trace],
    pub forgeries: &'a Forgeries,
}

impl Recorded<'_> {
    /// The number of rounds of the longest recording.
    pub fn rounds(&self) -> usize {
        self.traces.iter().map(|trace| trace.rounds.len()).max().unwrap_or(0)
    }

    /// The processes that are not faulty, each with the number of rounds that it has recorded.
    pub fn ends(&self) -> impl Iterator<Item = (Pid, usize)> {
        let correct =
            Pid::all(self.traces[0].header.n).filter(|p| !self.forgeries.faulty().contains(p));
        correct.map(|p| (p, self.of(p).map_or(0, |trace| trace.rounds.len())))
    }

    fn of(&self, p: Pid) -> Option<&Trace> {
        self.traces.iter().find(|trace| trace.header.id == p)
    }

    fn read(&self, text: &str, sort: &Sort) -> Result<Datum, ConversionError> {
        value(text, sort, self.traces[0].header.n)
            .map_err(|why| ConversionError(format!("the recording has `{text}`, and {why}")))
    }

    /// The run of its first `rounds` rounds. Every recorded digest of a state is compared.
    pub fn run(
        &self,
        model: &Model<'_>,
        subject: &Subject,
        rounds: usize,
    ) -> Result<Run, ConversionError> {
        let (algorithm, header) = (model.algorithm(), &self.traces[0].header);
        let parameters = self.read(&header.parameters, &algorithm.parameters)?;
        let input = |p: Pid| {
            self.read(&self.of(p).map_or(header, |trace| &trace.header).input, &algorithm.input)
        };
        let inputs = input_texts(Pid::all(header.n).map(input).collect::<Result<Vec<_>, _>>()?);
        let is_byzantine =
            matches!(model.plain().faults(&parameters), Ok(Faults::Byzantine { .. }));
        let faulty = self.forgeries.faulty().iter().copied().filter(|_| is_byzantine).collect();
        let mut setup = Setup {
            n: header.n,
            parameters: parameter_texts(&parameters),
            inputs,
            faulty,
            ..Setup::default()
        };
        let own = |phase| {
            Some((phase, model.plain().coordinator(Phase::new(phase), header.n, &parameters).ok()?))
        };
        let phases =
            (0..=rounds / algorithm.rounds.len()).filter(|_| model.has_arbitrary_coordinator);
        setup.coordinators =
            phases.filter_map(own).filter(|(phase, p)| p.index() != phase % header.n).collect();
        let mut run = begin(model, subject, setup)?;
        for round in 0..rounds {
            let choices = self.choices(model, &run, round)?;
            append(model, &mut run, choices)?;
        }
        Ok(run)
    }

    fn given(&self, model: &Model<'_>, round: usize, p: Pid) -> Result<Given, ConversionError> {
        let record = self.of(p).and_then(|trace| trace.rounds.get(round));
        let sending = self
            .of(p)
            .and_then(|trace| trace.sending.as_ref())
            .filter(|sending| sending.round == round);
        let (coin, request) = record
            .map(|it| (it.coin, &it.request))
            .or(sending.map(|it| (it.coin, &it.request)))
            .unwrap_or((None, &None));
        let heard: Set<Pid> =
            record.iter().flat_map(|record| &record.heard).map(|(q, _)| *q).collect();
        let forged = heard.iter().filter_map(|q| {
            Some(
                self.read(self.forgeries.get(round, p, *q)?, &model.round(round).message)
                    .map(|m| (*q, m)),
            )
        });
        let request =
            request.as_ref().map(|text| self.read(text, &model.algorithm().request)).transpose()?;
        Ok(Given {
            forged: forged.collect::<Result<_, _>>()?,
            heard,
            coin: coin == Some(true),
            request,
            ..Given::default()
        })
    }

    fn choices(
        &self,
        model: &Model<'_>,
        run: &Run,
        round: usize,
    ) -> Result<Option<Choices>, ConversionError> {
        let n = self.traces[0].header.n;
        let recorded = |p: &Pid| self.of(*p).and_then(|trace| trace.rounds.get(round));
        let given: Vec<Given> =
            Pid::all(n).map(|p| self.given(model, round, p)).collect::<Result<_, _>>()?;
        let Some((_, Frame { round: Some(sent), .. })) = choices(model, run, &given) else {
            return Ok(None);
        };
        // A recording lists only the senders of messages. A silent process counts as heard, unless
        // a predicate then fails.
        let with_silent = |(p, mine): (Pid, &Given)| {
            let silent = sent.sets.active.filter(|q| sent.sent(*q, p).is_none());
            Given { heard: mine.heard.union(&silent), ..mine.clone() }
        };
        let generous: Vec<Given> = Pid::all(n).zip(&given).map(with_silent).collect();
        let continued = |given: &[Given], like: Pid, hears_itself: bool| {
            let mut all = given.to_vec();
            for p in Pid::all(n).filter(|p| recorded(p).is_none()) {
                all[p.index()].heard = given[like.index()]
                    .heard
                    .iter()
                    .copied()
                    .chain(hears_itself.then_some(p))
                    .collect();
                all[p.index()].forged = given[like.index()].forged.clone();
            }
            choices(model, run, &all)
        };
        let models = Pid::all(n)
            .filter(|p| recorded(p).is_some())
            .flat_map(|like| [(like, true), (like, false)]);
        let mut candidates = models.flat_map(|(like, own)| {
            [&generous, &given].into_iter().filter_map(move |all| continued(all, like, own))
        });
        let Some(first) = candidates.next() else { return Ok(None) };
        let (mut chosen, frame) = if first.1.is_outside() {
            candidates.find(|(_, frame)| !frame.is_outside()).unwrap_or(first)
        } else {
            first
        };
        let (before, taken) =
            (&run.frames()[round].state, frame.round.as_ref().expect("it is the frame of a round"));
        for (p, record) in taken
            .sets
            .active
            .iter()
            .filter_map(|p| Some((*p, recorded(p).filter(|record| record.state != NO_DIGEST)?)))
        {
            let is_recorded = |state: &Datum| digest(model, run, state) == Ok(record.state);
            let mut outcomes = taken.outcomes(run.machine(model), before, p).take(MAX_OUTCOMES);
            let outcome = outcomes.find(|outcome| outcome.state.as_ref().is_ok_and(is_recorded));
            let differs = || {
                ConversionError(format!(
                    "in round {round}, no step of the algorithm gives the recorded state of {p}"
                ))
            };
            chosen.pick(p, &outcome.ok_or_else(differs)?.script);
        }
        Ok(Some(chosen))
    }
}

/// The recording that each correct process would have written in `run`.
pub fn recordings(model: &Model<'_>, run: &Run) -> Result<Vec<(Pid, String)>, ConversionError> {
    let refused =
        |why: &str| ConversionError(format!("the run cannot be written as recordings: {why}"));
    let (setup, first) = (
        &run.scenario().setup,
        run.frames().first().ok_or_else(|| refused("it has no first state"))?,
    );
    let rounds = || {
        run.frames().iter().filter_map(|frame| {
            Some((frame, frame.round.as_ref().filter(|round| !round.is_stuck)?))
        })
    };
    let (machine, parameters) = (model.plain(), schedule::given(&first.state.parameters));
    let phase = |round: &Round| Phase::new(round.sets.round / model.algorithm().rounds.len());
    if setup.origin.is_some() {
        return Err(refused("it does not start in initial states"));
    } else if rounds().any(|(_, round)| {
        machine.coordinator(phase(round), setup.n, parameters) != Ok(round.coordinator)
    }) {
        return Err(refused("it has other coordinators than real processes"));
    } else if rounds().any(|(_, round)| {
        round.sets.active.any(|from| Pid::all(setup.n).any(|to| round.is_forged(*from, to)))
    }) {
        return Err(refused("a message of a correct process is altered"));
    } else if rounds().any(|(_, round)| !round.late().is_empty()) {
        return Err(refused("a message is late, and real processes drop such messages"));
    } else if rounds().any(|(_, round)| !round.restarted().is_empty()) {
        return Err(refused("it has a `restart`, and real processes keep their whole state"));
    } else if run.scenario().rounds.iter().any(|choices| !choices.picks.is_empty()) {
        return Err(refused("it has a `pick`, and real processes resolve ties in their own way"));
    } else if let Some((p, round)) = run.first_blocked(model) {
        return Err(refused(&format!(
            "`ready` blocks {p} in round {round}, so it would wait there"
        )));
    }
    let recording = |id: Pid| -> Result<(Pid, String), Stuck> {
        let input = setup
            .inputs
            .get(&id)
            .map_or(Ok(Datum::Unit), |text| value(text, &model.algorithm().input, setup.n));
        let (algorithm, fingerprint) =
            (model.algorithm().name.clone(), model.algorithm().fingerprint());
        let (cluster, input) = ("scenario".into(), input.map_err(Stuck::Sort)?.to_string());
        let header = Header {
            algorithm,
            fingerprint,
            cluster,
            id,
            n: setup.n,
            parameters: parameters.to_string(),
            input,
        };
        let mut text =
            header.lines_for_lies(machine.faults(parameters)?).unwrap_or_else(|| header.lines());
        for (frame, round) in rounds().filter(|(_, round)| round.sets.active.contains(&id)) {
            text += &lines(model, round, id, digest(model, run, &frame.state.now[id.index()])?)?;
        }
        Ok((id, text))
    };
    let correct = Pid::all(setup.n).filter(|p| !setup.faulty.contains(p));
    correct.map(recording).collect::<Result<_, _>>().map_err(|why| refused(&why.to_string()))
}

/// The digest that a real process records for a state of `run`.
fn digest(model: &Model<'_>, run: &Run, state: &Datum) -> Result<u64, Stuck> {
    model.plain().digest_state(&as_on_node(run.machine(model).algorithm(), state))
}

/// The lines of one process for one round, after which its state has the digest `state`.
fn lines(model: &Model<'_>, round: &Round, p: Pid, state: u64) -> Result<String, Stuck> {
    let (machine, number, mailbox) = (model.plain(), round.sets.round, &round.mailboxes[p.index()]);
    let forged = mailbox.iter().filter(|(from, _)| round.is_forged(*from, p));
    let forged: String = forged
        .map(|(from, message)| Received::new(number, from, message.to_string()).line())
        .collect();
    let digest = |(from, message)| {
        Ok((from, machine.digest_message(number % model.algorithm().rounds.len(), message)?))
    };
    let record = RoundRecord {
        round: number,
        state,
        coin: model.reads_coin(number).then_some(round.sets.coins[p.index()]),
        heard: mailbox.iter().map(digest).collect::<Result<_, Stuck>>()?,
        request: round.request(p).as_ref().map(Datum::to_string),
    };
    Ok(forged + &Record::Round(record).line())
}
