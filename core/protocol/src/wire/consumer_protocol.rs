//! The consumer payloads of JoinGroup and SyncGroup: subscriptions sent to the group leader, and assignments sent back
//! (`ConsumerProtocol`). Each is prefixed with its 16-bit version.

use bytes::Bytes;
use lab_derive::Message;

use super::{
    message::Message,
    primitive::{DecodeError, Reader, Writer},
};

#[derive(Clone, Debug, PartialEq, Message)]
#[message(versions = "0-3", flexible = "none")]
pub struct ConsumerProtocolSubscription {
    #[wire(versions = "0+")]
    pub topics: Vec<String>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub user_data: Option<Bytes>,
    #[wire(versions = "1+", ignorable)]
    pub owned_partitions: Vec<TopicPartitions>,
    #[wire(versions = "2+", default = "-1", ignorable)]
    pub generation_id: i32,
    #[wire(versions = "3+", nullable = "3+", default = "null", ignorable)]
    pub rack_id: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Message)]
#[message(versions = "0-3", flexible = "none")]
pub struct ConsumerProtocolAssignment {
    #[wire(versions = "0+")]
    pub assigned_partitions: Vec<TopicPartitions>,
    #[wire(versions = "0+", nullable = "0+", default = "null")]
    pub user_data: Option<Bytes>,
}

#[derive(Clone, Debug, PartialEq, Message)]
pub struct TopicPartitions {
    #[wire(versions = "0+")]
    pub topic: String,
    #[wire(versions = "0+")]
    pub partitions: Vec<i32>,
}

/// Encodes a consumer subscription or assignment in its newest version, prefixed with that 16-bit version.
pub fn encode(message: &impl Message) -> Bytes {
    fn newest<M: Message>(_: &M) -> i16 {
        *M::versions().end()
    }
    let version = newest(message);
    let mut writer = Writer::new();
    writer.i16(version);
    message.encode(version, &mut writer).expect("the newest version carries every field");
    writer.into_bytes()
}

/// Decodes a consumer subscription or assignment that is prefixed with its 16-bit version. An unknown newer version is
/// read as the newest known one, because fields are only ever appended.
pub fn decode<M: Message>(bytes: &Bytes) -> Result<M, DecodeError> {
    let mut reader = Reader::new(bytes);
    let version = reader.i16()?;
    M::decode(version.min(*M::versions().end()), &mut reader)
}
