//! UnregisterController (key 94): removes the registration of a decommissioned controller.

use lab_derive::Message;

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 94, versions = "0", flexible = "0+")]
pub struct UnregisterControllerRequest {
    #[wire(versions = "0+")]
    pub controller_id: i32,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(api_key = 94, versions = "0", flexible = "0+")]
pub struct UnregisterControllerResponse {
    #[wire(versions = "0+")]
    pub throttle_time_ms: i32,
    #[wire(versions = "0+")]
    pub error_code: i16,
    #[wire(versions = "0+", nullable = "0+")]
    pub error_message: Option<String>,
}
