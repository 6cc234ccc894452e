//! AddOffsetsToTxn (key 25): adds a group's offset commits to a transaction (KIP-98).

use lab_derive::Message;

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 25, versions = "0-4", flexible = "3+")]
pub struct AddOffsetsToTxnRequest {
    #[wire(versions = "0+")]
    pub transactional_id: String,
    #[wire(versions = "0+")]
    pub producer_id: i64,
    #[wire(versions = "0+")]
    pub producer_epoch: i16,
    #[wire(versions = "0+")]
    pub group_id: String,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 25, versions = "0-4", flexible = "3+")]
pub struct AddOffsetsToTxnResponse {
    #[wire(versions = "0+")]
    pub throttle_time_ms: i32,
    #[wire(versions = "0+")]
    pub error_code: i16,
}
