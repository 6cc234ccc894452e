//! GetTelemetrySubscriptions and PushTelemetry with no metrics subscribed (KIP-714; Kafka: `ClientMetricsManager`
//! without a plug-in). As in Kafka, the broker does not advertise these APIs, but responds if a client calls them
//! anyway.

use lab_common::id::Uuid;
use lab_protocol::wire::{
    error::ErrorCode,
    get_telemetry_subscriptions::{GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse},
    push_telemetry::{PushTelemetryRequest, PushTelemetryResponse},
};
use lab_runtime::{machine::Ctx, reply::Reply};

use super::{Broker, api::Api};

const PUSH_INTERVAL_MS: i32 = 300_000;
/// The maximum size of the metrics in one PushTelemetry request (`telemetry.max.bytes`).
const MAX_BYTES: i32 = 1 << 20;
/// The IDs of the compression types that clients may use for pushed telemetry: zstd, lz4, gzip and snappy. Uncompressed
/// data is always accepted.
const COMPRESSION_TYPES: [i8; 4] = [4, 3, 1, 2];
/// The checksum of a telemetry subscription that has no metrics and a push interval of `PUSH_INTERVAL_MS`. Each
/// client's subscription ID is derived from it.
const EMPTY_SUBSCRIPTION_CHECKSUM: u32 = 0xd4c7_5bde;

impl Api for GetTelemetrySubscriptionsRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let requested = self.client_instance_id;
        let client_instance_id = if requested.is_zero() { random_uuid(&mut broker.rng) } else { requested };
        let response = GetTelemetrySubscriptionsResponse {
            client_instance_id,
            subscription_id: subscription_id(client_instance_id),
            accepted_compression_types: COMPRESSION_TYPES.into(),
            push_interval_ms: PUSH_INTERVAL_MS,
            telemetry_max_bytes: MAX_BYTES,
            delta_temporality: true,
            ..Default::default()
        };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

impl Api for PushTelemetryRequest {
    fn handle(self, broker: &mut Broker, ctx: &mut Ctx, reply: Reply) {
        let known = self.compression_type == 0 || COMPRESSION_TYPES.contains(&self.compression_type);
        let error = if self.client_instance_id.is_zero() {
            ErrorCode::InvalidRequest
        } else if self.subscription_id != subscription_id(self.client_instance_id) {
            ErrorCode::UnknownSubscriptionId
        } else if !known {
            ErrorCode::UnsupportedCompressionType
        } else if self.metrics.len() > MAX_BYTES as usize {
            ErrorCode::TelemetryTooLarge
        } else {
            ErrorCode::None
        };
        let response = PushTelemetryResponse { error_code: error.code(), ..Default::default() };
        broker.conns.respond::<Self>(ctx, &reply, &response);
    }
}

/// Generates a random (version 4) UUID from `rng`, in the same format as Java's `UUID.randomUUID`.
fn random_uuid(rng: &mut fastrand::Rng) -> Uuid {
    let mut bytes = rng.u128(..).to_be_bytes();
    bytes[6] = bytes[6] & 0x0f | 0x40;
    bytes[8] = bytes[8] & 0x3f | 0x80;
    Uuid(bytes)
}

/// Computes a client's subscription ID from Java's hash of its instance ID (Kafka:
/// `ClientMetricsManager.computeSubscriptionId`).
fn subscription_id(client_instance_id: Uuid) -> i32 {
    let words = client_instance_id.0.as_chunks().0.iter().map(|&word| u32::from_be_bytes(word));
    words.fold(EMPTY_SUBSCRIPTION_CHECKSUM, |hash, word| hash ^ word) as i32
}
