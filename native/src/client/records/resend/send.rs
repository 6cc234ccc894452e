//! Sends the records in windows, and waits for each window's outcome, so that it always knows what is left.
//!
//! Only committed records are sent, up to the end that the preview found, or to the first open transaction. A run
//! therefore does not send a record twice when it fails again. The records also stay in their topic.
//!
//! - A record gets no response for 15 s: It is counted separately, because it may be stored. The command sends it
//!   again.
//! - A broker rejects a record: Later records of its window may have been stored, and so come before it. The command
//!   leaves them out with `--except`.
//! - The topic is deleted and created again: The run fails, because the offsets now hold other records.
//! - You close the page: The server continues, and the topic's page shows the result until you dismiss it.
//! - The process is killed: The ledger has every window but the last, which it marks as doubtful. Without a terminal,
//!   `resend` prints its progress every 5 s.
//! - Another run reads the same topic: This one waits for it, and then finds in the ledger what that one has sent.

use std::{
    thread::sleep,
    time::{Duration, Instant},
};

use lab_browse::{
    records::Cursor,
    resend::{Preview, Resend, Run, RunState},
};
use lab_client::client::{Delivery, ProducerConfig, Record as NewRecord};

use super::{
    PATIENCE, check_source,
    ledger::{Ledgers, Place},
    lock::Lock,
    page::Mark,
    query,
    route::{Pass, Routed, Router, Unsent},
    router,
};
use crate::{
    base::failure::{Failure, Outcome},
    client::{
        admin::{Connections, Target},
        clients::{RunningProducer, Tally, block_on},
        records::{Decoder, Scan, Step},
    },
};

/// The most records, bytes and time of reading in one window.
const WINDOW: (usize, usize, Duration) = (500, 4 << 20, Duration::from_millis(200));
const DELIVERY_TIMEOUT_MS: u64 = 15_000;
const LOCK_RETRY_PAUSE: Duration = Duration::from_millis(300);

/// Sends the rest of `run`, and returns its result. `on_progress` is called before each window, and stops the run
/// by returning `false`.
pub(crate) fn send(target: &Target, mut run: Run, decoder: &Decoder, on_progress: &mut dyn FnMut(&Run) -> bool) -> Run {
    let Some(request) = &run.rest.clone() else { return run };
    run.state = match block_on(send_windows(target, request, decoder, &mut run, on_progress)) {
        Ok(state) => state,
        Err(failure) => RunState::Failed(failure.one_line()),
    };
    run.is_waiting = false;
    run.rest.take_if(|_| run.state == RunState::Finished);
    run
}

async fn send_windows(
    target: &Target,
    request: &Resend,
    decoder: &Decoder,
    run: &mut Run,
    on_progress: &mut dyn FnMut(&Run) -> bool,
) -> Outcome<RunState> {
    // The ledger is read only under the lock. A login that may use neither sends without them.
    let mut lock = loop {
        if let Some(lock) = Lock::take(target, &request.topic).transpose() {
            break lock;
        }
        run.is_waiting = true;
        if !on_progress(run) {
            return Ok(RunState::Stopped);
        }
        sleep(LOCK_RETRY_PAUSE);
    };
    run.is_waiting = false;

    let mut cluster = Connections::new(target);
    let query = query(&mut cluster, request)?;
    let mut router = router(target, request, decoder)?;
    let mut source = Connections::new(target);
    let mut scan = Scan::start(&mut cluster, &query, decoder, u64::MAX, PATIENCE)?;
    let mut sender = Sender::start(target)?;
    while on_progress(run) {
        router.refresh();
        let window =
            Window::read(&mut scan, &mut router, Pass { query: &query, decoder, until: Instant::now() + WINDOW.2 })?;
        // A fetch names the topic, so the records are the previewed ones only if its ID is still the same.
        check_source(&mut source, request)?;
        if run.sent.records() + window.routed.len() as u64 > run.planned {
            return Err(Failure::new("more records match than in the preview").next("Preview them again."));
        }

        window.announce(&mut router.ledgers, &mut lock)?;
        let unconfirmed = run.unconfirmed;
        let (is_sent, result) = sender.send(window.routed.iter().map(|it| it.record.clone()).collect(), run).await;
        run.sent_before += window.sent_before;
        let rest = run.rest.as_mut().expect("the run has not finished");
        advance(rest, scan.later().0, window.places.iter().map(|(place, index)| (*place, is_sent[*index])));
        let recorded = window.record(&mut router.ledgers, &is_sent, run.unconfirmed > unconfirmed);

        result.map_err(|(index, failure)| {
            let ((partition, offset), _) =
                window.places.iter().find(|it| it.1 == index).expect("each record has a place");
            Failure::new(format!(
                "{}-{partition} offset {offset} was not acknowledged: {}",
                request.topic,
                failure.one_line()
            ))
        })?;
        recorded?;
        if scan.remaining() == 0 {
            return Ok(RunState::Finished);
        }
    }
    Ok(RunState::Stopped)
}

/// The records that are sent together.
#[derive(Default)]
struct Window {
    routed: Vec<Routed>,
    /// Each examined record, with the index of the one that is sent for it.
    places: Vec<(Place, usize)>,
    /// The records for which an earlier window or run has sent one, each with its destination.
    settled: Vec<(String, Place)>,
    /// The number of records that the ledger already has.
    sent_before: u64,
}

impl Window {
    fn read(scan: &mut Scan<'_>, router: &mut Router, pass: Pass<'_>) -> Outcome<Self> {
        let (max_records, max_bytes, _) = WINDOW;
        let mut window = Self::default();
        let mut bytes = 0;
        while window.routed.len() < max_records && bytes < max_bytes {
            let Step::Match(entry) = scan.next(pass.until)? else { break };
            let place = (entry.partition, entry.offset);
            if router.request.except.contains(entry.partition, entry.offset) {
                continue;
            }

            let mut facts = Preview::default();
            match router.route(&entry.record(pass.decoder), &mut facts, pass) {
                Ok(routed) => {
                    window.places.push((place, window.routed.len()));
                    window.routed.push(routed);
                    window.sent_before += facts.sent_before;
                }
                Err(Unsent::Repeated(identity, topic)) => {
                    match window.routed.iter().position(|it| it.identity == Some(identity)) {
                        Some(index) => window.places.push((place, index)),
                        None => window.settled.push((topic, place)),
                    }
                }
                Err(Unsent::Presumed(topic)) => window.settled.push((topic, place)),
                Err(Unsent::Skipped) => {}
                Err(Unsent::Paused) => {
                    scan.put_back(entry);
                    break;
                }
                Err(Unsent::Obstacle(why, _)) => {
                    return Err(Failure::new(format!("{}-{} offset {}: {why}", pass.query.topic, place.0, place.1)));
                }
                Err(Unsent::Failed(failure)) => return Err(failure),
            }

            bytes += entry.size();
            if Instant::now() >= pass.until {
                break;
            }
        }
        scan.problems.pop().map_or(Ok(window), |(_, failure)| Err(failure))
    }

    /// Records that the window is about to be sent, so that the next run knows of it if this one is killed.
    fn announce(&self, ledgers: &mut Ledgers, lock: &mut Outcome<Lock>) -> Outcome {
        let destinations = self.places.iter().map(|(place, index)| (self.routed[*index].record.topic.as_str(), *place));
        let in_flight = Vec::from_iter(destinations);

        let mut topics = in_flight.iter().map(|it| it.0).chain(self.settled.iter().map(|it| it.0.as_str()));
        if topics.any(|topic| ledgers.is_writable(topic)) {
            lock.as_mut().map_err(|it| Failure::new(format!("cannot exclude other runs: {}", it.cause())))?.check()?;
            ledgers.save(&in_flight)?;
        }
        Ok(())
    }

    /// Records the outcome. With `has_unconfirmed`, a record that was not acknowledged may still have been stored.
    fn record(&self, ledgers: &mut Ledgers, is_sent: &[bool], has_unconfirmed: bool) -> Outcome {
        for (place, index) in &self.places {
            let Routed { record, mark, .. } = &self.routed[*index];
            if is_sent[*index] {
                ledgers.mark(&record.topic, *place, *mark);
            } else if has_unconfirmed {
                ledgers.doubt(&record.topic, *place);
            }
        }
        for (topic, place) in &self.settled {
            ledgers.mark(topic, *place, Mark::Sent);
        }

        if self.places.is_empty() && self.settled.is_empty() { Ok(()) } else { ledgers.save(&[]) }
    }
}

/// Moves the start of `rest` to `next`, but not past a record that was not sent. The records that were sent beyond
/// such a one become exceptions.
fn advance(rest: &mut Resend, mut next: Cursor, places: impl Iterator<Item = ((i32, i64), bool)>) {
    for ((partition, offset), is_sent) in places {
        let Some((_, start)) = next.iter_mut().find(|it| it.0 == partition) else { continue };
        if !is_sent {
            *start = offset.min(*start);
        } else if offset > *start {
            rest.except.add(partition, offset);
        }
    }
    rest.from = next;
}

/// An idempotent producer, so that its own retries neither duplicate nor reorder records (KIP-98).
struct Sender {
    producer: RunningProducer,
    /// The handle of the next record. Handles count the accepted records from 0.
    next_handle: u64,
}

impl Sender {
    fn start(target: &Target) -> Outcome<Self> {
        let defaults = ProducerConfig::default();
        let config = ProducerConfig {
            name: target.security.client_id().into(),
            delivery_timeout_ms: DELIVERY_TIMEOUT_MS,
            request_timeout_ms: 10_000,
            allow_auto_topic_creation: false,
            // The topic's `max.message.bytes` decides what is too large.
            max_request_size: defaults.buffer_memory,
            ..defaults
        };
        Ok(Self { producer: RunningProducer::start(target, config)?, next_handle: 0 })
    }

    /// Sends `records`, and counts them in `run`. Returns whether each was acknowledged, and the index and the error of
    /// the first that was not.
    async fn send(&mut self, records: Vec<NewRecord>, run: &mut Run) -> (Vec<bool>, Result<(), (usize, Failure)>) {
        let first_handle = self.next_handle;
        let mut is_sent = vec![false; records.len()];
        let (deliveries, failure) = self.deliver(records).await;
        for Delivery { partition, handles, result, .. } in &deliveries {
            let Ok(base_offset) = result else { continue };
            for handle in handles {
                is_sent[(handle - first_handle) as usize] = true;
            }
            run.sent.add(&partition.topic, Some(partition.partition), handles.len() as u64);
            let last = base_offset + handles.len() as i64 - 1;
            run.last = (*base_offset >= 0).then(|| (partition.topic.clone(), partition.partition, last));
        }
        let mut tally = Tally::default();
        tally.add(&deliveries);
        run.unconfirmed += tally.unconfirmed + self.producer.waiting();
        let Some(index) = is_sent.iter().position(|is_sent| !is_sent) else { return (is_sent, Ok(())) };
        let failure = tally.first_error.map(|(_, error)| Failure::new(error)).or(failure);
        (is_sent, Err((index, self.producer.explain(failure.unwrap_or_else(|| Failure::new("it got no result"))))))
    }

    /// Returns the results of `records`, and the error because of which the others have none.
    async fn deliver(&mut self, records: Vec<NewRecord>) -> (Vec<Delivery>, Option<Failure>) {
        let mut deliveries = Vec::new();
        let mut failure = None;
        for record in records {
            match self.producer.send(record).await {
                Ok(earlier) => deliveries.extend(earlier),
                Err(error) => {
                    failure = Some(error);
                    break;
                }
            }
            self.next_handle += 1;
        }
        self.producer.begin_flush();
        while self.producer.waiting() > 0 {
            if let Some(error) = self.producer.fatal_error() {
                failure = Some(Failure::new(error));
                break;
            }
            self.producer.wait_for_activity().await;
        }
        deliveries.extend(self.producer.deliveries());
        (deliveries, failure)
    }
}

#[cfg(test)]
mod tests {
    use lab_browse::resend::Places;

    use super::*;

    #[test]
    fn the_rest_starts_at_the_first_unsent_record_and_leaves_out_the_sent_ones() {
        let mut rest = Resend { except: Places::parse("0:1,1:20").unwrap(), ..Resend::default() };
        let places = [(0, 2), (1, 7), (0, 3), (0, 4), (0, 5), (0, 6), (1, 8)];
        advance(&mut rest, vec![(0, 9), (1, 9)], places.into_iter().zip([true, true, false, true, true, false, true]));
        assert_eq!((rest.from, rest.except.to_string()), (vec![(0, 3), (1, 9)], "0:1,1:20,0:4-5".into()));
    }
}
