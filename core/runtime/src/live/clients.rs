//! Infers a real cluster's producers, consumers and group members from the connections that its brokers report.
//!
//! A `client.id` is not unique, because many applications keep their library's default. Members that share one are
//! distinguished by their assignments: a member fetches only its assigned partitions, each from its leader, on its own
//! connection.

use crate::view::{
    ClientView, ClusterView, ConnectedClient, ConnectionView, ConsumerView, GroupView, MemberView, PositionView,
    ProducerView,
};

/// The `client.id` of the page's server: the cluster browser, the page's actions, and the polls of `attach`.
pub const PAGE_CLIENT_ID: &str = "kafka-lab-page";

/// Adds the external producers and consumers to `view`, inferring them from the connections and groups that the brokers
/// report. Kafka Lab's own clients are skipped, because they report their state themselves.
pub fn add_clients(view: &mut ClusterView) {
    let ours = |name: &str| view.clients.iter().any(|client| client.who().name == name);
    let (groups, clients) = (view.groups(), view.connected_clients());
    let known: Vec<String> = view.consumers().filter_map(|c| c.member_id.clone()).collect();
    let mut foreign = Vec::new();
    for client in clients.into_iter().filter(|client| !ours(&client.client_id)) {
        let all = groups.iter().flat_map(|group| group.members.iter().map(move |member| (group, member)));
        let named = all.filter(|(_, m)| m.client_id == client.client_id && !known.contains(&m.id));
        let members: Vec<(&GroupView, &MemberView)> = named.collect();

        // Two programs on one host can share a client id, so a client can be a producer and a consumer.
        foreign.extend(producer(&client).map(ClientView::Producer));
        // The cluster browser fetches the records that it lists, but is none of the user's consumers.
        let has_fetched = !client.positions.is_empty() && client.client_id != PAGE_CLIENT_ID;
        if has_fetched || !members.is_empty() {
            foreign.extend(consumers_of(view, client, &members).into_iter().map(ClientView::Consumer));
        }
    }
    view.clients.extend(foreign);
}

/// Returns the display data for `client`, an external producer that Kafka Lab does not run itself. Returns `None` if
/// the client has sent no Produce request.
fn producer(client: &ConnectedClient) -> Option<ProducerView> {
    client.versions.iter().any(|(api, _)| api == "Produce").then(|| ProducerView {
        id: client.id,
        name: name(client),
        foreign: true,
        producer_id: -1,
        ..ProducerView::default()
    })
}

fn name(client: &ConnectedClient) -> String {
    if client.client_id.is_empty() { "unnamed".into() } else { client.client_id.clone() }
}

/// Builds the consumer views for the connected `client`, one for each of `members`. These are the group members that
/// have the same client id as `client`. If there are none, builds a single view of a consumer without a group.
fn consumers_of(
    view: &ClusterView,
    client: ConnectedClient,
    members: &[(&GroupView, &MemberView)],
) -> Vec<ConsumerView> {
    let whole = |positions: Vec<PositionView>| ConsumerView {
        id: client.id,
        name: name(&client),
        foreign: true,
        read: positions.iter().map(|p| p.position.max(0) as u64).sum(),
        positions,
        generation: -1,
        ..ConsumerView::default()
    };
    let consumer = |i: usize, (group, member): (&GroupView, &MemberView), positions| ConsumerView {
        // Frames identify a client only by client id and host, so they are attributed to the first such member.
        id: if i == 0 { client.id } else { ConnectedClient::id_of(&member.id, &client.host) },
        group_id: Some(group.id.clone()),
        member_id: Some(member.id.clone()),
        generation: group.generation,
        ..whole(positions)
    };
    match members {
        [] => vec![whole(client.positions.clone())],
        [only] => vec![consumer(0, *only, client.positions.clone())],
        several => {
            let settled = match_connections(view, &client, several);
            let own = |i: usize| {
                settled.iter().filter(move |(member, _)| *member == i).flat_map(|(_, c)| c.positions.clone())
            };
            several.iter().enumerate().map(|(i, member)| consumer(i, *member, own(i).collect())).collect()
        }
    }
}

/// Matches each fetching connection to one of the `members` that share `client`'s client id. Returns (index into
/// `members`, connection) pairs, omitting ambiguous connections.
///
/// A match requires that the member is assigned every partition that the connection fetches. A member gets at most one
/// connection per broker. Recently used connections go first, because older ones may predate a rebalance.
fn match_connections<'a>(
    view: &'a ClusterView,
    client: &ConnectedClient,
    members: &[(&GroupView, &MemberView)],
) -> Vec<(usize, &'a ConnectionView)> {
    let assigned =
        |member: &MemberView, requested: &PositionView| member.partitions.iter().any(|p| p.name == requested.name);
    let is_its =
        |c: &&ConnectionView| ConnectedClient::id_of(&c.client_id, &c.address) == client.id && !c.positions.is_empty();
    let mut settled = Vec::new();
    for broker in view.nodes.iter().filter_map(|node| node.broker.as_ref()) {
        let may_be = |c: &ConnectionView| {
            let whole = |i: &usize| c.positions.iter().all(|p| assigned(members[*i].1, p));
            (0..members.len()).filter(whole).collect::<Vec<usize>>()
        };
        let mut open: Vec<_> = broker.clients.iter().filter(is_its).map(|c| (c, may_be(c))).collect();
        open.sort_by_key(|(c, _)| std::cmp::Reverse(c.last_at));
        while let Some(at) = open.iter().position(|(_, owners)| owners.len() == 1) {
            let (connection, owners) = open.remove(at);
            settled.push((owners[0], connection));
            open.iter_mut().for_each(|(_, others)| others.retain(|other| *other != owners[0]));
        }
    }
    settled
}

#[cfg(test)]
mod tests {
    use lab_common::{
        id::{NodeId, TopicPartition},
        sorted::SortedSet,
    };

    use super::*;
    use crate::{
        machine::Time,
        view::{BrokerView, NodeView},
    };

    fn at(partitions: &[(i32, i64)]) -> Vec<PositionView> {
        let position = |&(partition, position)| PositionView {
            name: TopicPartition::new("orders", partition),
            position,
            ..Default::default()
        };
        partitions.iter().map(position).collect()
    }

    fn connection(port: u16, at_ms: u64, partitions: &[(i32, i64)]) -> ConnectionView {
        ConnectionView {
            client_id: "rdkafka".into(),
            address: format!("127.0.0.1:{port}"),
            versions: vec![("Fetch".into(), 11)],
            last_at: Time::from_ms(at_ms),
            positions: at(partitions),
            ..ConnectionView::default()
        }
    }

    fn group(id: &str, members: &[(&str, &[(i32, i64)])]) -> GroupView {
        let member = |&(id, partitions): &(&str, &[(i32, i64)])| MemberView {
            id: id.into(),
            client_id: "rdkafka".into(),
            partitions: at(partitions),
            ..MemberView::default()
        };
        GroupView { id: id.into(), generation: 3, members: members.iter().map(member).collect(), ..Default::default() }
    }

    /// A consumer's position, as (partition index, offset).
    type Position = (i32, i64);

    /// Builds a test cluster view and runs `add_clients` on it. `groups` holds the consumer groups, and `brokers` holds
    /// each broker's client connections. Returns the member id and known positions of each consumer that `add_clients`
    /// infers.
    fn inferred_consumers(
        groups: Vec<GroupView>,
        brokers: Vec<Vec<ConnectionView>>,
    ) -> Vec<(Option<String>, Vec<Position>)> {
        let mut groups = Some(groups);
        let node = |(id, clients)| NodeView {
            id: NodeId(id),
            broker: Some(BrokerView { clients, groups: groups.take().unwrap_or_default(), ..BrokerView::default() }),
            ..NodeView::default()
        };
        let mut view = ClusterView { nodes: (1..).zip(brokers).map(node).collect(), ..ClusterView::default() };
        add_clients(&mut view);
        let ids: SortedSet<NodeId> = view.consumers().map(|c| c.id).collect();
        assert_eq!(ids.len(), view.consumers().count(), "each has an id of its own");
        let read = |c: &ConsumerView| {
            (c.member_id.clone(), c.positions.iter().map(|p| (p.name.partition, p.position)).collect())
        };
        view.consumers().map(read).collect()
    }

    #[test]
    fn members_of_one_name_are_told_apart_by_what_they_were_assigned() {
        let billing = group("billing", &[("a", &[(0, -1), (1, -1)]), ("b", &[(2, -1)]), ("c", &[])]);
        let first = vec![connection(1, 9, &[(0, 40)]), connection(2, 9, &[(2, 60)])];
        // The idle member read orders-1 before it was reassigned to the first member.
        let second = vec![connection(3, 9, &[(1, 50)]), connection(4, 5, &[(1, 45)])];
        let requested = [
            (Some("a".to_owned()), vec![(0, 40), (1, 50)]),
            (Some("b".to_owned()), vec![(2, 60)]),
            (Some("c".to_owned()), vec![]),
        ];
        assert_eq!(inferred_consumers(vec![billing], vec![first, second]), requested);
    }

    #[test]
    fn two_groups_that_read_the_same_are_told_apart_where_they_differ() {
        let groups = || {
            let billing = group("billing", &[("a", &[(0, -1), (1, -1), (2, -1)])]);
            vec![billing, group("audit", &[("z", &[(1, -1), (2, -1)])])]
        };
        // Only billing fetches orders-0, so the other connection to that broker belongs to audit.
        let first = vec![connection(1, 9, &[(0, 40), (1, 50)]), connection(2, 9, &[(1, 7)])];
        // These two connections are ambiguous.
        let second = vec![connection(3, 9, &[(2, 60)]), connection(4, 9, &[(2, 8)])];
        let requested = [(Some("z".to_owned()), vec![(1, 7)]), (Some("a".to_owned()), vec![(0, 40), (1, 50)])];
        assert_eq!(inferred_consumers(groups(), vec![first, second]), requested);
    }

    #[test]
    fn one_member_has_all_that_its_client_reads_and_none_has_no_group() {
        let clients = || vec![connection(1, 9, &[(0, 40), (1, 50)])];
        let all = vec![(0, 40), (1, 50)];
        let one = inferred_consumers(vec![group("billing", &[("a", &[(0, -1)])])], vec![clients()]);
        assert_eq!(one, [(Some("a".to_owned()), all.clone())]);
        assert_eq!(inferred_consumers(Vec::new(), vec![clients()]), [(None, all)]);
    }

    #[test]
    fn the_cluster_browser_is_no_consumer() {
        let browser = ConnectionView { client_id: PAGE_CLIENT_ID.into(), ..connection(1, 9, &[(0, 40)]) };
        assert_eq!(inferred_consumers(Vec::new(), vec![vec![browser]]), []);
    }

    #[test]
    fn a_client_that_produces_and_consumes_has_both_views() {
        let producing = ConnectionView { versions: vec![("Produce".into(), 13)], ..connection(1, 9, &[]) };
        let broker = BrokerView { clients: vec![producing, connection(2, 9, &[(0, 40)])], ..BrokerView::default() };
        let node = NodeView { id: NodeId(1), broker: Some(broker), ..NodeView::default() };
        let mut view = ClusterView { nodes: vec![node], ..ClusterView::default() };

        add_clients(&mut view);

        let [ClientView::Producer(producer), ClientView::Consumer(consumer)] = &view.clients[..] else {
            panic!("{:?}", view.clients)
        };
        assert_eq!(producer.id, consumer.id);
    }

    #[test]
    fn whoever_only_produces_is_a_producer() {
        let mut client = connection(1, 9, &[]);
        client.versions = vec![("Produce".into(), 13)];
        let broker = BrokerView { clients: vec![client], ..BrokerView::default() };
        let node = NodeView { id: NodeId(1), broker: Some(broker), ..NodeView::default() };
        let mut view = ClusterView { nodes: vec![node], ..ClusterView::default() };
        add_clients(&mut view);
        let [ClientView::Producer(producer)] = &view.clients[..] else { panic!("{:?}", view.clients) };
        assert_eq!((producer.name.as_str(), producer.producer_id), ("rdkafka", -1));
    }
}
