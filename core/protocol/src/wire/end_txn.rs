//! EndTxn (key 26): commits or aborts a transaction (KIP-98). From version 5, it also bumps the producer epoch
//! (KIP-890).

use lab_derive::Message;

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 26, versions = "0-5", flexible = "3+")]
pub struct EndTxnRequest {
    #[wire(versions = "0+")]
    pub transactional_id: String,
    #[wire(versions = "0+")]
    pub producer_id: i64,
    #[wire(versions = "0+")]
    pub producer_epoch: i16,
    #[wire(versions = "0+")]
    pub committed: bool,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 26, versions = "0-5", flexible = "3+")]
pub struct EndTxnResponse {
    #[wire(versions = "0+")]
    pub throttle_time_ms: i32,
    #[wire(versions = "0+")]
    pub error_code: i16,
    #[wire(versions = "5+", default = "-1", ignorable)]
    pub producer_id: i64,
    #[wire(versions = "5+", default = "-1", ignorable)]
    pub producer_epoch: i16,
}
