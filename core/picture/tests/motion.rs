//! The film of simulated clusters, watched frame by frame as the page plays it.

use std::collections::BTreeMap;

use lab_common::id::{EventId, NodeId, TopicPartition};
use lab_picture::{
    marks,
    motion::{Cargo, Film, Flight, Frame, Gauge, HOP_MS, NOBODY, Pace, Playhead, Source, Stage, Way, causal_order},
    rows::TileKind,
};
use lab_runtime::{
    trace::{Event, EventKind},
    view::Action,
};
use lab_sim::sim::{Scenario, World, parse_action};

const FRAME_MS: f64 = 50.0;
const BROKERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const SIMULATED: Source = Source::Simulated { rate: 1 };

struct Cinema {
    world: World,
    film: Film,
    events: Vec<Event>,
    screen: f64,
}

impl Cinema {
    fn open(scenario: &str, source: Source) -> Self {
        let scenario = Scenario::parse(scenario).unwrap();
        let opens_at = scenario.opens_at;
        let mut this =
            Self { world: World::new(scenario, 0x7F3A), film: Film::new(source), events: Vec::new(), screen: 0.0 };
        while this.world.now() < opens_at {
            this.watch(1.0, |_, _| ());
        }
        this
    }

    fn act(&mut self, line: &str) {
        self.perform(&parse_action(&line.replace(' ', ":")).unwrap());
    }

    fn perform(&mut self, action: &Action) {
        self.film.note(self.world.now(), action);
        self.world.act(action).unwrap();
        self.feed();
    }

    fn produce(&mut self, value: &str) {
        self.perform(&Action::Produce {
            producer: None,
            topic: "orders".into(),
            partition: Some(0),
            key: Some("me".into()),
            value: value.into(),
        });
    }

    fn feed(&mut self) {
        for event in self.world.events_since(self.events.len()) {
            self.film.observe(event);
            self.events.push(event.clone());
        }
    }

    /// Plays `seconds` of screen time, and returns what `look` saw in each frame.
    fn watch<T>(&mut self, seconds: f64, mut look: impl FnMut(Frame<'_>, &World) -> T) -> Vec<T> {
        let mut seen = Vec::new();
        for _ in 0..(seconds * 1000.0 / FRAME_MS) as usize {
            self.screen += FRAME_MS;
            while self.world.now() < self.film.clock().time(self.screen) {
                self.world.run_until(self.world.next_at().unwrap().min(self.film.clock().time(self.screen)));
                self.feed();
            }
            seen.push(look(self.film.frame(self.film.playhead(self.screen)), &self.world));
        }
        seen
    }

    /// Plays `seconds`, and returns the flights in the order of their appearance.
    fn flights(&mut self, seconds: f64) -> Vec<Flight> {
        let is_new = |frame: Frame<'_>, flight: &Flight| flight.start > frame.playhead.screen - FRAME_MS;
        let look = |frame: Frame<'_>, _: &World| {
            Vec::from_iter(frame.flights().map(|it| it.0.clone()).filter(|it| is_new(frame, it)))
        };
        self.watch(seconds, look).concat()
    }

    fn leader(&self) -> NodeId {
        NodeId(self.world.view().headline().iter().find(|it| it.partition.name == orders(0)).unwrap().partition.leader)
    }

    fn isolate(&mut self, node: NodeId) {
        for other in [1, 2, 3, 101, 102, 103].into_iter().filter(|id| *id != node.0) {
            self.act(&format!("cut {node} {other}"));
        }
    }

    fn stages(&self) -> Vec<Stage> {
        self.film.frame(self.film.playhead(self.screen)).journey().unwrap().1
    }
}

fn orders(partition: i32) -> TopicPartition {
    TopicPartition::new("orders", partition)
}

fn changes<T: PartialEq>(mut seen: Vec<T>) -> Vec<T> {
    seen.dedup();
    seen
}

fn texts(flights: &[Flight]) -> Vec<&str> {
    flights
        .iter()
        .filter_map(|it| if let Cargo::Message { text, .. } = &it.cargo { Some(text.as_str()) } else { None })
        .collect()
}

/// Returns everything that a frame tells the page.
fn describe(frame: Frame<'_>) -> String {
    let group = || "billing".to_owned();
    let gauges = [
        Gauge::HighWatermark,
        Gauge::Leader,
        Gauge::Target(NodeId(1001)),
        Gauge::Position(NodeId(1101)),
        Gauge::Reader(group()),
        Gauge::Committed(group()),
    ];
    let gauges = gauges.into_iter().chain(BROKERS.map(Gauge::LogEnd));
    let readings: Vec<_> =
        gauges.flat_map(|gauge| (0..3).map(move |index| frame.read(&orders(index), &gauge))).collect();
    let flights: Vec<_> = frame.flights().collect();
    let stages = frame.journey().map(|(_, stages)| stages);
    format!(
        "{:?} {flights:?} {readings:?} {stages:?} {} {}",
        frame.pace(),
        frame.ballots().len(),
        frame.undelivered(NodeId(1001))
    )
}

#[test]
fn a_rewound_frame_is_the_frame_that_was_played() {
    let mut cinema = Cinema::open("shop", SIMULATED);
    let mut played = Vec::new();
    for action in ["kill 1", "another-consumer 1101", "kill 101", "start 1", "kill 1102"] {
        cinema.produce(action);
        cinema.act(action);
        played.extend(cinema.watch(17.0, |frame, _| (frame.playhead, describe(frame))));
        // The next action belongs to this frame's instant.
        played.retain(|(playhead, _)| playhead.time < cinema.world.now());
    }

    for (playhead, seen) in played {
        assert!(cinema.film.playhead(playhead.screen).time.0.abs_diff(playhead.time.0) <= 1);
        assert_eq!(describe(cinema.film.frame(playhead)), seen);
    }
}

#[test]
fn a_record_takes_effect_where_and_when_it_arrives() {
    for source in [SIMULATED, Source::Real] {
        let mut cinema = Cinema::open("shop,quiet", source);
        cinema.watch(10.0, |_, _| ());
        cinema.produce("tea");
        let seen = cinema.watch(16.0, |frame, _| {
            let shown = |gauge: Gauge| frame.read(&orders(0), &gauge).map_or(0, |it| it.to);
            let way = frame.flights().find(|(it, _)| matches!(it.cargo, Cargo::Own(_))).map(|(it, _)| it.way.clone());
            let copies: i64 = BROKERS.into_iter().map(|id| shown(Gauge::LogEnd(id))).sum();
            (way, copies, shown(Gauge::HighWatermark), shown(Gauge::Position(NodeId(1101))))
        });

        let mut seen = changes(seen);
        seen.retain(|it| it.0.is_some() || it.3 > 0);
        let [write, replicate, read] = [Way::Write, Way::Replicate, Way::Read].map(|way| Some(way(orders(0))));
        assert_eq!(seen, [(write, 0, 0, 0), (replicate, 1, 0, 0), (read, 3, 1, 0), (None, 3, 1, 1)], "{source:?}");
        let stages = cinema.stages();
        assert_eq!(
            (stages.len(), stages[2], stages[6]),
            (7, Stage::Appended { offset: 0, epoch: 0 }, Stage::OffsetCommitted(1))
        );
    }
}

#[test]
fn heavy_traffic_is_counted_in_stacks_and_stays_close_behind() {
    let mut cinema = Cinema::open("three-brokers", SIMULATED);
    let began = cinema.world.now();
    let flights = cinema.flights(20.0);
    assert!(cinema.world.now().ms_since(began) > 10_000);

    let mut wires: BTreeMap<_, Vec<&Flight>> = BTreeMap::new();
    for flight in flights.iter().filter(|it| matches!(it.cargo, Cargo::Records { .. })) {
        assert!(flight.end - flight.start >= HOP_MS - 0.001, "a hop was shortened");
        assert!(flight.end - cinema.film.clock().screen(flight.at) < 7000.0, "the picture fell behind: {flight:?}");
        wires.entry((flight.from, flight.to, &flight.way)).or_default().push(flight);
    }
    assert_eq!(wires.len(), 3 * 4);

    // Each stack holds exactly the records of the frames from its own to the next stack's.
    let index: BTreeMap<_, _> = cinema.events.iter().enumerate().map(|(index, event)| (event.id, index)).collect();
    for pair in wires.values().flat_map(|stacks| stacks.windows(2)) {
        let [stack, next] = [pair[0], pair[1]];
        let events = cinema.events[index[&stack.event]..index[&next.event]].iter();
        let frames = events.filter_map(|it| if let EventKind::Sent(frame) = &it.kind { Some(frame) } else { None });
        let payloads = frames.filter(|it| (it.from, it.to) == (stack.from, stack.to)).flat_map(|it| &it.payloads);
        let sent: u32 = payloads.filter(|it| Some(&it.name) == stack.way.partition()).map(|it| it.count).sum();
        assert!(matches!(stack.cargo, Cargo::Records { count, .. } if count == sent), "{sent} records, but {stack:?}");
        assert!(next.start - stack.start >= HOP_MS - 0.001);
    }
}

#[test]
fn a_failover_waits_and_then_moves_the_crown_before_the_producers_wire() {
    let paces = [Pace::RealTime, Pace::FastForward(2), Pace::SlowMotion, Pace::RealTime];
    for (source, paces) in [(SIMULATED, &paces[..]), (Source::Real, &[Pace::RealTime, Pace::Replay, Pace::RealTime])] {
        let mut cinema = Cinema::open("shop", source);
        cinema.watch(10.0, |_, _| ());
        let old = cinema.leader();
        cinema.act(&format!("kill {old}"));
        let seen = cinema.watch(20.0, |frame, _| {
            assert!(frame.flights().all(|(it, _)| it.from != old && (it.to != old || it.is_lost)));
            let wire = frame.read(&orders(0), &Gauge::Target(NodeId(1001))).unwrap();
            let moving = match () {
                () if frame.crowns().next().is_some() => Some("crown"),
                () if wire.is_pending && wire.progress > 0.0 => Some("wire"),
                () => {
                    frame.flights().any(|(it, _)| it.way == Way::Write(orders(0)) && !it.is_lost).then_some("records")
                }
            };
            (frame.pace(), moving)
        });

        assert_eq!(changes(seen.iter().map(|it| it.0).collect()), paces);
        assert_eq!(changes(seen.iter().filter_map(|it| it.1).collect()), ["crown", "wire", "records"]);
    }
}

#[test]
fn a_split_vote_and_its_second_round_can_be_read() {
    let mut cinema = Cinema::open("sandbox,quiet", SIMULATED);
    cinema.act("kill 101");
    let flights = cinema.flights(20.0);
    let words = changes(
        texts(&flights).into_iter().map(|it| it.split(' ').find(|it| it.parse::<u8>().is_err()).unwrap()).collect(),
    );
    assert_eq!(
        words,
        ["Pre-vote", "Yes", "Vote", "No", "Pre-vote", "Yes", "Vote", "Yes", "leads", "Metadata", "Stored"]
    );

    let ballots = cinema.film.frame(cinema.film.playhead(cinema.screen)).ballots();
    let votes: Vec<_> =
        ballots.iter().filter(|it| !it.is_pre_vote).map(|it| (it.epoch, it.rejection.is_none())).collect();
    assert_eq!(votes, [(2, false), (2, false), (3, true)]);
}

#[test]
fn an_election_without_end_does_not_stop_the_clock() {
    let mut cinema = Cinema::open("sandbox,quiet", SIMULATED);
    cinema.act("cut 101 102");
    assert!(texts(&cinema.flights(90.0)).contains(&"No"));
    assert_eq!(changes(cinema.watch(20.0, |frame, _| frame.pace())), [Pace::RealTime]);
}

#[test]
fn a_rebalance_releases_a_wire_and_gives_it_to_the_new_member() {
    let mut cinema = Cinema::open("shop", SIMULATED);
    cinema.act("another-consumer 1101");
    let seen = cinema.watch(25.0, |frame, _| frame.read(&orders(2), &Gauge::Reader("billing".into())).unwrap().to);
    assert_eq!(changes(seen), [1102, NOBODY, 1103]);
}

#[test]
fn a_dead_members_session_runs_out_in_seconds() {
    let mut cinema = Cinema::open("shop", SIMULATED);
    cinema.act("kill 1102");
    assert!(cinema.watch(8.0, |frame, _| frame.pace()).contains(&Pace::FastForward(10)));
    assert!(cinema.events.iter().any(|event| matches!(event.kind, EventKind::MemberLeft { .. })));
}

#[test]
fn the_learners_record_is_found_deep_in_a_batch_that_waited_for_a_failover() {
    let mut cinema = Cinema::open("shop", SIMULATED);
    cinema.act(&format!("kill {}", cinema.leader()));
    cinema.watch(1.0, |_, _| ());
    for number in 0..20 {
        cinema.produce(&format!("no. {number}"));
        cinema.watch(0.05, |_, _| ());
    }
    cinema.watch(30.0, |_, _| ());

    let view = cinema.world.view();
    let stored =
        view.replica(cinema.leader(), &orders(0)).unwrap().tail.iter().find(|it| it.value == "no. 19").unwrap();
    assert_eq!(cinema.stages()[2], Stage::Appended { offset: stored.offset, epoch: 1 });
    assert_eq!(cinema.stages().len(), 7);
}

#[test]
fn a_record_that_expires_in_the_producer_fails_and_no_other_takes_its_place() {
    // After 0 s, the record is sent to the dead leader. After 16 s, it never leaves the buffer.
    for seconds_before in [0.0, 16.0] {
        let mut cinema = Cinema::open("shop", SIMULATED);
        BROKERS.iter().for_each(|id| cinema.act(&format!("kill {id}")));
        cinema.watch(seconds_before, |_, _| ());
        cinema.produce("expires");
        assert!(cinema.watch(135.0, |frame, _| frame.journey().is_some()).iter().all(|is_shown| *is_shown));

        BROKERS.iter().for_each(|id| cinema.act(&format!("start {id}")));
        cinema.watch(20.0, |_, _| ());
        assert_eq!(cinema.stages().last(), Some(&Stage::Failed));
        cinema.produce("arrives");
        cinema.watch(30.0, |_, _| ());
        assert_eq!(cinema.stages().len(), 7, "{:?}", cinema.stages());
    }
}

#[test]
fn with_acks_0_a_record_is_never_acknowledged_and_may_vanish() {
    let mut cinema = Cinema::open("shop,P1.acks=0", SIMULATED);
    cinema.produce("arrives");
    cinema.watch(20.0, |_, _| ());
    let has = |stage| cinema.stages().contains(&stage);
    assert!(has(Stage::Unconfirmed) && has(Stage::Read) && !has(Stage::Acknowledged), "{:?}", cinema.stages());

    cinema.act(&format!("pause {}", cinema.leader()));
    cinema.produce("vanishes");
    cinema.watch(20.0, |_, _| ());
    assert_eq!(cinema.stages().last(), Some(&Stage::Lost));
}

#[test]
fn a_group_is_not_read_from_its_fenced_coordinator() {
    let mut cinema = Cinema::open("shop", SIMULATED);
    let stale = cinema.world.view().groups()[0].coordinator;
    cinema.act(&format!("pause {stale}"));
    cinema.watch(20.0, |_, _| ());
    assert_ne!(cinema.world.view().groups()[0].coordinator, stale);
}

#[test]
fn a_stale_leaders_records_diverge_and_are_lost() {
    for seconds_before in [1.0, 16.0] {
        let mut cinema = Cinema::open("sandbox,P1.acks=1", SIMULATED);
        let stale = cinema.leader();
        cinema.isolate(stale);
        cinema.watch(seconds_before, |_, _| ());
        cinema.produce("doomed");
        cinema.watch(30.0, |_, _| ());

        let view = cinema.world.view();
        let [old, new] = [stale, cinema.leader()].map(|id| view.replica(id, &orders(0)).unwrap());
        for record in &old.tail {
            let tile = marks::replicated_tile(old, Some(new), new.high_watermark, record.offset).unwrap();
            assert_eq!(tile.kind, if new.tail.contains(record) { TileKind::Record } else { TileKind::Diverged });
        }
        cinema.act("heal");
        cinema.watch(15.0, |_, _| ());
        assert_eq!(cinema.stages()[3..], [Stage::Acknowledged, Stage::Lost]);
    }
}

#[test]
fn with_less_motion_a_message_stands_midway_and_no_heart_is_drawn() {
    let mut cinema = Cinema::open("shop", SIMULATED);
    let playheads = cinema.watch(5.0, |frame, _| Playhead { is_reduced: true, ..frame.playhead });
    let flights: Vec<_> = playheads.into_iter().flat_map(|playhead| cinema.film.frame(playhead).flights()).collect();
    assert!(
        !flights.is_empty() && flights.iter().all(|(it, progress)| *progress == 0.5 && it.cargo != Cargo::Heartbeat)
    );
}

#[test]
fn a_real_followers_append_is_between_the_frames_that_it_reports_with_it() {
    let cinema = Cinema::open("shop", SIMULATED);
    let is_copy = |it: &&Event| matches!(it.kind, EventKind::Appended { as_leader: false, .. });
    let append = cinema.events.iter().find(is_copy).unwrap().clone();
    let [response, request] = [true, false].map(|is_response| {
        let is_it = |it: &&Event| {
            matches!(&it.kind, EventKind::Sent(frame)
                if frame.response == is_response && append.node == if is_response { frame.to } else { frame.from })
        };
        Event { id: EventId::new(append.node, 1), at: append.at, ..cinema.events.iter().find(is_it).unwrap().clone() }
    });

    let mut reported = [&request, &append, &response];
    reported.sort_by_key(|event| causal_order(event));
    assert_eq!(reported, [&response, &append, &request]);
}
