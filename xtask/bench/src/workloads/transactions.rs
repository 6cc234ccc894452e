//! Workloads of transactions, in which Produce adds the partition and EndTxn bumps the producer epoch (KIP-890).

use anyhow::Result;
use lab_protocol::wire::{
    batch::BatchBuilder, end_txn::EndTxnRequest, fetch::FetchRequest, find_coordinator::TRANSACTION,
    init_producer_id::InitProducerIdRequest,
};

use super::{
    connection::{Connection, Frame, check, retry},
    fetch,
    meter::{self, Round},
    produce, records,
    target::{Target, Topic},
};

/// The producers take turns, so that none waits for the markers of its previous transaction.
const PRODUCERS: usize = 50;
const READ_COMMITTED: i8 = 1;

pub(super) fn commit(target: &Target) -> Result<Round<'_>> {
    let mut producers = Producers::new(target, true)?;
    Ok(meter::round(target, move || producers.run(1000)))
}

pub(super) fn read_aborted(target: &Target, transactions: usize) -> Result<Round<'_>> {
    let mut producers = Producers::new(target, false)?;
    producers.run(transactions)?;

    // A transaction has two offsets. The last ones are too few to fill a response.
    let offsets = 2 * transactions as i64 - 200;
    let frame = |percent| {
        let mut request = fetch::request(&producers.topic, [(0, offsets * percent / 100)]);
        request.topics[0].partitions[0].partition_max_bytes = 16 << 10;
        Frame::of(&FetchRequest { isolation_level: READ_COMMITTED, ..request })
    };
    let frames: Vec<_> = (0..100).map(frame).collect();
    let mut consumer = target.connect()?;
    Ok(meter::round(target, move || consumer.pipeline(&frames, 500, |consumer| consumer.discard(16 << 10))))
}

struct Producers {
    connection: Connection,
    topic: Topic,
    /// The request that ends each producer's next transaction.
    ends: Vec<EndTxnRequest>,
}

impl Producers {
    fn new(target: &Target, committed: bool) -> Result<Self> {
        target.start_coordinator(TRANSACTION)?;
        let mut connection = target.connect()?;
        let mut ends = Vec::new();
        for _ in 0..PRODUCERS {
            let transactional_id = target.new_name();
            let request = InitProducerIdRequest {
                transactional_id: Some(transactional_id.clone()),
                transaction_timeout_ms: 60_000,
                ..Default::default()
            };
            let response = retry(|| {
                let response = connection.call(&request)?;
                check(response.error_code).map(|()| response)
            })?;
            ends.push(EndTxnRequest {
                transactional_id,
                producer_id: response.producer_id,
                producer_epoch: response.producer_epoch,
                committed,
            });
        }
        Ok(Self { connection, topic: target.create_topic(1, &[])?, ends })
    }

    fn run(&mut self, transactions: usize) -> Result<()> {
        for index in 0..transactions {
            let end = &mut self.ends[index % PRODUCERS];
            let builder = BatchBuilder::new().producer(end.producer_id, end.producer_epoch, 0).transactional();
            let batch = records::single(builder, records::now_ms(), &[b'v'; 100]);
            let mut request = produce::request(&self.topic, [0], &batch);
            request.transactional_id = Some(end.transactional_id.clone());
            retry(|| produce::send(&mut self.connection, &[Frame::of(&request)], 1))?;

            let response = self.connection.call(end)?;
            check(response.error_code)?;
            end.producer_id = response.producer_id;
            end.producer_epoch = response.producer_epoch;
        }
        Ok(())
    }
}
