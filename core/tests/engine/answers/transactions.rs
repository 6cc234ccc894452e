//! `transactional ID`: repeats FindCoordinator until the coordinator of the transactional ID is ready, and sends later
//! requests to it. `init NAME txn=ID` creates a producer, which later commands refer to as `pid=NAME` or `$NAME`.

use lab_common::id::NodeId;
use lab_protocol::wire::{
    describe_transactions::DescribeTransactionsRequest, error::ErrorCode, find_coordinator::FindCoordinatorRequest,
};

use super::TestClient;

impl TestClient {
    pub(super) fn transactional(&mut self, id: &str) -> Result<String, String> {
        for _ in 0..200 {
            let request =
                FindCoordinatorRequest { key_type: 1, coordinator_keys: vec![id.into()], ..Default::default() };
            let found = self.request(4, &request)?.coordinators.remove(0);
            if found.error_code == 0 {
                self.server = NodeId(found.node_id);
            }
            let request = DescribeTransactionsRequest { transactional_ids: vec![id.into()] };
            let served = ErrorCode::from_code(self.request(0, &request)?.transaction_states[0].error_code);
            if found.error_code == 0 && matches!(served, ErrorCode::None | ErrorCode::TransactionalIdNotFound) {
                return Ok("NONE".into());
            }
            self.cluster.wait_ms(50);
        }
        Err("nobody serves it".into())
    }
}
