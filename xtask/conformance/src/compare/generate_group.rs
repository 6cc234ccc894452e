//! Generates requests that are meaningful for the consumer, share and streams groups of a round.

use fastrand::Rng;
use serde_json::{Value as Json, json};

use super::{
    groups::{CURRENT_EPOCH, MEMBERS, topic_id},
    round::of_round,
    schema::Api,
    streams,
    value::Value,
};

/// Returns a request body, or `None` if the general generator serves the API. With `for_streams`, offset commits go to
/// streams groups.
pub(super) fn body(rng: &mut Rng, api: &Api, for_streams: bool) -> Option<Value> {
    let mut generator = Generator(rng);
    let fields = match api.name() {
        "ConsumerGroupHeartbeat" => generator.consumer_heartbeat(),
        "ShareGroupHeartbeat" => generator.share_heartbeat(),
        "ShareFetch" => generator.share_fetch(),
        "ShareAcknowledge" => generator.acknowledge(false),
        "StreamsGroupHeartbeat" => {
            let (member, epoch) = (generator.member(), if generator.0.u8(..20) == 0 { -2 } else { generator.epoch() });
            streams::heartbeat(generator.0, member, epoch)
        }
        "OffsetCommit" if for_streams => generator.commit("w0"),
        "OffsetCommit" if generator.0.bool() => generator.commit("k"),
        name if name.contains("ShareGroupState") => generator.state(api.key),
        _ => return None,
    };
    Some(Value::from_json(&api.request.fields, &fields))
}

struct Generator<'a>(&'a mut Rng);

impl Generator<'_> {
    fn pick<T: Clone>(&mut self, of: &[T]) -> T {
        of[self.0.usize(..of.len())].clone()
    }

    /// Returns the group `usual`, or occasionally a group of another type or a new one.
    fn group(&mut self, usual: &str) -> String {
        of_round(if self.0.u8(..8) == 0 { self.pick(&["k", "s", "e", "n", "w0"]) } else { usual })
    }

    fn member(&mut self) -> &'static str {
        self.pick(&[MEMBERS[0], MEMBERS[0], MEMBERS[1]])
    }

    /// Returns an epoch that is usually current, and otherwise initial, final, stale or too high.
    fn epoch(&mut self) -> i64 {
        match self.0.u8(..16) {
            0..=3 => 0,
            4 => -1,
            5 => CURRENT_EPOCH + self.pick(&[-2, 1]),
            6 => CURRENT_EPOCH - 1,
            _ => CURRENT_EPOCH,
        }
    }

    fn consumer_heartbeat(&mut self) -> Json {
        let (member, epoch) = (self.member(), if self.0.u8(..20) == 0 { -2 } else { self.epoch() });
        let mut fields = json!({ "GroupId": self.group("k"), "MemberId": member, "MemberEpoch": epoch });
        if epoch == 0 || self.0.u8(..4) == 0 {
            let topics: &[&str] = self.pick(&[&["a"][..], &["a"], &["a", "b"], &["t", "u"]]);
            fields["SubscribedTopicNames"] = topics.iter().map(|topic| of_round(topic)).collect();
            fields["RebalanceTimeoutMs"] = json!(60_000);
        }
        let owned = json!([{ "TopicId": topic_id(0), "Partitions": self.pick(&[&[0][..], &[1], &[0, 1]]) }]);
        fields["TopicPartitions"] = if epoch == 0 { json!([]) } else { self.pick(&[Json::Null, json!([]), owned]) };
        if epoch == -2 || self.0.u8(..4) == 0 {
            fields["InstanceId"] = json!("i1");
            fields["MemberId"] = json!(format!("static-{member}"));
        }
        match self.0.u8(..24) {
            0 => fields["SubscribedTopicRegex"] = json!(self.pick(&["(", "[a", "*", "a{2,1}", "(?=a)", r"(a)\1"])),
            1 => fields["SubscribedTopicRegex"] = json!(self.pick(&[of_round("[ab]"), String::new()])),
            2 => fields["ServerAssignor"] = json!(self.pick(&["range", "sticky"])),
            3 => fields["RackId"] = json!("r1"),
            // The member's record exceeds the largest batch of `__consumer_offsets`.
            4 if self.0.u8(..3) == 0 => {
                fields["SubscribedTopicNames"] = (0..40).map(|n| format!("{n}{}", "x".repeat(30_000))).collect();
            }
            _ => {}
        }
        fields
    }

    fn commit(&mut self, group: &str) -> Json {
        let partition = json!({ "PartitionIndex": self.0.u8(..2), "CommittedOffset": self.0.u8(..8) });
        json!({ "GroupId": self.group(group), "MemberId": self.member(), "GenerationIdOrMemberEpoch": self.epoch(),
            "Topics": [{ "Name": of_round("a"), "TopicId": topic_id(0), "Partitions": [partition] }] })
    }

    fn share_heartbeat(&mut self) -> Json {
        let epoch = if self.0.u8(..10) == 0 { -1 } else { self.epoch() };
        let topics = (epoch == 0 || self.0.u8(..4) == 0).then(|| [of_round(self.pick(&["t", "t", "b", "u"]))]);
        json!({ "GroupId": self.group("s"), "MemberId": self.member(), "MemberEpoch": epoch,
            "SubscribedTopicNames": topics })
    }

    fn share_fetch(&mut self) -> Json {
        let mut fields = self.acknowledge(true);
        if fields["IsRenewAck"] == true {
            fields["MaxBytes"] = json!(0);
            return fields;
        }
        // Kafka needs time to load a share partition's state.
        fields["MaxWaitMs"] = json!(200);
        fields["MinBytes"] = json!(1);
        fields["MaxRecords"] = json!(self.pick(&[1, 2, 4, 500]));
        fields["BatchSize"] = json!(self.pick(&[1, 500, 500]));
        fields["ShareAcquireMode"] = json!(self.0.u8(..2));
        fields
    }

    /// Returns the fields that ShareAcknowledge and ShareFetch have in common.
    fn acknowledge(&mut self, fetches: bool) -> Json {
        let (epoch, first) = (self.epoch(), self.0.i64(0..5));
        let count = self.pick(&[1, 1, 1, 2, 3]);
        let types: Vec<u8> = (0..self.pick(&[1, count])).map(|_| self.pick(&[0, 1, 1, 2, 2, 2, 2, 3, 4])).collect();
        let batch = json!({ "FirstOffset": first, "LastOffset": first + count - 1, "AcknowledgeTypes": types });
        let batches = if fetches && (epoch == 0 || self.0.bool()) { vec![] } else { vec![batch] };
        let partition = json!({ "PartitionIndex": 0, "AcknowledgementBatches": batches });
        json!({ "GroupId": of_round("s"), "MemberId": self.member(), "ShareSessionEpoch": epoch,
            "IsRenewAck": types.contains(&4), "Topics": [{ "TopicId": topic_id(0), "Partitions": [partition] }] })
    }

    fn state(&mut self, key: i16) -> Json {
        let mut partition = json!({ "Partition": self.pick(&[0, 0, 0, 0, 1, 2]) });
        if matches!(key, 83 | 85) {
            partition["StateEpoch"] = json!(self.pick(&[0, 1, 1, 1, 2, -1]));
            partition["StartOffset"] = json!(self.pick(&[0, 0, 2, 2, 3, -1]));
        }
        if matches!(key, 84 | 85 | 87) {
            partition["LeaderEpoch"] = json!(self.pick(&[0, 1, 1, 1, 1, 2, -1]));
        }
        if key == 85 {
            let first = self.0.i64(0..8);
            partition["DeliveryCompleteCount"] = json!(self.0.i64(-1..3));
            partition["StateBatches"] = json!([{ "FirstOffset": first, "LastOffset": first + self.0.i64(0..4),
                "DeliveryState": self.pick(&[0, 2, 4]), "DeliveryCount": self.0.u8(1..4) }]);
        }
        json!({ "GroupId": of_round("p"), "Topics": [{ "TopicId": topic_id(0), "Partitions": [partition] }] })
    }
}
