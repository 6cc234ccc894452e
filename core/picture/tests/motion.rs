//! The motion of simulated clusters, watched frame by frame as the page plays it.

use lab_common::id::{EventId, NodeId, TopicPartition};
use lab_diagnosis::narrative::{Narrative, Narratives};
use lab_picture::{
    activity::{Channel, Content, Mark, NOBODY, Transfer},
    frame::{BEFORE_CUT, Frame, Pace},
    motion::{Delay, LiveScheduler, MAX_DELAY_MS, Source, Stage},
    replica,
    rows::TileKind,
};
use lab_runtime::{
    machine::Time,
    trace::{Event, EventKind},
    view::{Action, ClusterView, ProcessState},
};
use lab_sim::sim::{Scenario, World, parse_action};

const FRAME_MS: f64 = 50.0;
const BROKERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

struct Player {
    world: World,
    scheduler: LiveScheduler,
    events: Vec<Event>,
    screen: f64,
    /// The narratives, if the picture tells them.
    narratives: Option<Narratives>,
}

impl Player {
    fn open(scenario: &str) -> Self {
        Self::with_narratives(scenario, None)
    }

    fn with_narratives(scenario: &str, narratives: Option<Narratives>) -> Self {
        let scenario = Scenario::parse(scenario).unwrap();
        let opens_at = scenario.opens_at;
        let mut this = Self {
            world: World::new(scenario, 0x7F3A),
            scheduler: LiveScheduler::new(Source::Simulated { rate: 1 }),
            events: Vec::new(),
            screen: 0.0,
            narratives,
        };
        this.world.run_until(opens_at);
        this.feed();
        this.screen = this.scheduler.clock().screen(opens_at);
        this
    }

    fn act(&mut self, line: &str) {
        self.perform(&parse_action(&line.replace(' ', ":")).unwrap());
    }

    fn perform(&mut self, action: &Action) {
        self.scheduler.note(self.world.now(), action);
        self.narratives.iter_mut().for_each(|it| it.note(self.world.now(), action));
        self.world.act(action).unwrap();
        self.feed();
        self.tell();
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
            self.scheduler.observe(event);
            self.narratives.iter_mut().for_each(|it| it.observe(event));
            self.events.push(event.clone());
        }
    }

    fn narrative(&self) -> Option<Narrative> {
        self.narratives.as_ref()?.at(&self.world.view(), Time::ZERO, &orders(0)).pop()
    }

    fn tell(&mut self) {
        self.scheduler.observe_narrative(self.narrative().as_ref(), self.world.now(), !self.scheduler.is_sped_up);
    }

    /// Plays `seconds` of screen time, and returns what `look` saw in each frame.
    fn watch<T>(&mut self, seconds: f64, mut look: impl FnMut(Frame, &Self) -> T) -> Vec<T> {
        let mut seen = Vec::new();
        for _ in 0..(seconds * 1000.0 / FRAME_MS) as usize {
            self.screen += FRAME_MS;
            while self.world.now() < self.scheduler.clock().time(self.screen) {
                self.world.run_until(self.world.next_at().unwrap().min(self.scheduler.clock().time(self.screen)));
                self.feed();
                if self.scheduler.may_have_new_step() {
                    self.tell();
                }
            }
            self.tell();
            seen.push(look(self.scheduler.frame(self.screen), self));
        }
        seen
    }

    /// Plays `seconds`, and returns what travels in the order of its appearance.
    fn flights(&mut self, seconds: f64) -> Vec<Transfer> {
        let mut seen = Vec::new();
        for flight in self.watch(seconds, |frame, _| frame).iter().flat_map(Frame::travelling) {
            if !seen.contains(&flight.transfer) {
                seen.push(flight.transfer.clone());
            }
        }
        seen
    }

    /// Runs for `seconds` as a real cluster would, which reports every 150 ms. Returns the frames that the page shows of that.
    fn watch_late(&mut self, seconds: u64, script: impl Fn(&mut Self, u64)) -> Vec<(Frame, ClusterView)> {
        let mut scheduler = LiveScheduler::new(Source::Real);
        let mut delay = Delay::default();
        let mut reported = 0;
        let mut seen = Vec::new();
        for ms in (0..seconds * 1000).step_by(50) {
            script(self, ms);
            self.world.run_until(self.world.now().plus_ms(50));
            self.feed();
            if ms % 150 == 0 {
                // A real cluster also reports immediately after a start, before the node itself has.
                for started in self.events[reported..].iter().filter(|it| ms > 0 && it.kind == EventKind::Started) {
                    let mut view = ClusterView { at: Time(started.at.0 + 1), ..self.world.view() };
                    view.nodes.iter_mut().filter(|it| it.id == started.node).for_each(|it| it.broker = None);
                    delay.add_report(view);
                }
                delay.add_report(self.world.view());
                delay.add_events(self.events[reported..].iter().map(as_reported).collect());
                reported = self.events.len();
            }

            let screen = delay.advance(&mut scheduler, self.world.now());
            let frame = scheduler.frame(screen);
            assert!(self.world.now().ms_since(frame.time) <= MAX_DELAY_MS);
            seen.push((frame.clone(), delay.view(frame.time).unwrap()));
        }
        seen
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
        self.scheduler.journey(self.world.now()).unwrap().1
    }
}

fn orders(partition: i32) -> TopicPartition {
    TopicPartition::new("orders", partition)
}

fn changes<T: PartialEq>(mut seen: Vec<T>) -> Vec<T> {
    seen.dedup();
    seen
}

fn texts(flights: &[Transfer]) -> Vec<&str> {
    flights
        .iter()
        .filter_map(|it| if let Content::Message { text, .. } = &it.content { Some(text.as_str()) } else { None })
        .collect()
}

/// Returns `event` as a real node reports it. A broker reports the frames that it receives, at their arrival.
fn as_reported(event: &Event) -> Event {
    match &event.kind {
        EventKind::Sent(frame) if BROKERS.contains(&frame.to) => {
            Event { id: EventId::new(frame.to, 0), at: frame.arrives_at, ..event.clone() }
        }
        _ => event.clone(),
    }
}

/// Returns the channel on which a record travels, with the number of its copies and the high watermark.
fn passage(frame: &Frame, view: &ClusterView) -> Option<(Channel, usize, i64)> {
    let mut transfers = frame.travelling().map(|flight| &flight.transfer);
    let record = transfers.find(|it| matches!(it.content, Content::Own(_) | Content::Records { .. }))?;
    let logs = BROKERS.map(|id| view.replica(id, &orders(0)).unwrap());
    Some((
        record.channel,
        logs.iter().map(|log| log.tail.len()).sum(),
        logs.iter().map(|log| log.high_watermark).max()?,
    ))
}

#[test]
fn a_rewound_frame_is_the_frame_that_was_played() {
    let mut player = Player::open("shop");
    let describe = |scheduler: &LiveScheduler, frame: Frame| {
        let stages = scheduler.journey(frame.time).map(|(_, stages)| stages);
        (frame.pace, frame.flights, frame.slides, stages, scheduler.history(frame.time).ballots().len())
    };
    let mut played = Vec::new();
    for action in ["kill 1", "another-consumer 1101", "kill 101", "start 1", "kill 1102"] {
        player.produce(action);
        player.act(action);
        played.extend(player.watch(17.0, |frame, it| (it.screen, frame.time, describe(&it.scheduler, frame))));
        // The next action belongs to this frame's instant.
        played.retain(|(_, time, _)| *time < player.world.now());
    }

    for (screen, time, seen) in played {
        assert!(player.scheduler.clock().time(screen).0.abs_diff(time.0) <= 1);
        assert_eq!(describe(&player.scheduler, player.scheduler.frame(screen)), seen);
    }
}

#[test]
fn a_record_takes_effect_where_and_when_it_arrives() {
    let mut player = Player::open("shop,quiet");
    player.watch(10.0, |_, _| ());
    player.produce("tea");
    let seen = player.watch(16.0, |frame, it| passage(&frame, &it.world.view()));
    assert_eq!(
        changes(seen.into_iter().flatten().collect()),
        [(Channel::Write, 0, 0), (Channel::Replicate, 1, 0), (Channel::Read, 3, 1)]
    );

    let stages = player.stages();
    assert_eq!(
        (stages.len(), stages[2], stages[6]),
        (7, Stage::Appended { offset: 0, epoch: 0 }, Stage::OffsetCommitted(1))
    );
}

#[test]
fn a_real_clusters_record_takes_effect_between_two_reports() {
    let mut player = Player::open("shop,quiet");
    player.watch(10.0, |_, _| ());
    let seen = player.watch_late(14, |player, ms| {
        if ms == 4000 {
            player.produce("tea")
        }
    });

    let passages = changes(seen.iter().filter_map(|(frame, view)| passage(frame, view)).collect());
    assert_eq!(
        passages,
        [(Channel::Write, 0, 0), (Channel::Replicate, 1, 0), (Channel::Replicate, 2, 0), (Channel::Read, 3, 1)]
    );
    assert!(player.world.now().ms_since(seen[seen.len() - 1].0.time) < 700, "the picture has caught up");
}

#[test]
fn a_real_clusters_crown_moves_when_its_view_has_the_new_leader() {
    let mut player = Player::open("shop");
    let old = player.leader();
    let seen = player.watch_late(40, |player, ms| {
        if ms == 2000 {
            player.act(&format!("kill {old}"))
        }
    });

    let look = |(frame, view): &(Frame, ClusterView)| {
        let leader = view.headline().iter().find(|it| it.partition.name == orders(0)).unwrap().partition.leader;
        (leader == old.0, frame.travelling().any(|flight| flight.transfer.content == Content::Crown))
    };
    assert_eq!(changes(seen.iter().map(look).collect()), [(true, false), (false, true), (false, false)]);
}

#[test]
fn a_real_clusters_vote_belongs_to_its_epoch() {
    let mut player = Player::open("shop");
    let old = player.world.view().active_controller().unwrap().id;
    let seen = player.watch_late(20, |player, ms| {
        if ms == 2000 {
            player.act(&format!("kill {old}"))
        }
    });

    let controllers = seen.iter().flat_map(|(_, view)| &view.nodes).filter_map(|node| node.controller.as_ref());
    let first_epoch = controllers.clone().map(|it| it.epoch).min().unwrap();
    let votes = Vec::from_iter(controllers.filter(|it| it.epoch > first_epoch).filter_map(|it| it.voted_for));
    assert!(!votes.is_empty() && !votes.contains(&old), "{:?}", changes(votes));
}

#[test]
fn a_real_clusters_traffic_does_not_delay_its_picture() {
    let mut player = Player::open("shop");
    player.watch(5.0, |_, _| ());
    let began = player.world.now();
    let seen = player.watch_late(12, |_, _| ());

    for ((frame, _), ms) in seen.iter().zip((50..).step_by(50)) {
        assert!(began.plus_ms(ms).ms_since(frame.time) <= 600, "after {ms} ms");
    }
}

#[test]
fn a_real_clusters_picture_jumps_to_an_action() {
    let mut player = Player::open("shop,quiet");
    player.watch(10.0, |_, _| ());
    let seen = player.watch_late(22, |player, ms| match ms {
        4000 => player.produce("tea"),
        6000 => player.act("kill 3"),
        20_000 => player.act("start 3"),
        _ => {}
    });

    let at = |ms: usize| &seen[ms / 50];
    assert_ne!(at(5950).0.travelling().count(), 0, "the record holds the clock");
    let processes = [6800, 20_800].map(|ms| at(ms).1.node(NodeId(3)).unwrap().process);
    assert_eq!(processes, [ProcessState::Down, ProcessState::Alive]);
    assert!(seen.iter().all(|(_, view)| view.node(NodeId(3)).unwrap().broker.is_some()), "it stays on the map");
}

#[test]
fn a_step_stays_until_it_has_been_read() {
    for action in ["another-consumer 1101", "kill 1102", "kill 1", "stop 1", "kill 101"] {
        let mut player = Player::with_narratives("shop", Some(Narratives::default()));
        player.watch(2.0, |_, _| ());
        player.act(action);
        let seen = player.watch(32.0, |_, it| it.narrative().unwrap().steps);

        // The strip has the latest step and the one before it. The last effect stays anyway.
        let latest = changes(seen.iter().map(|steps| steps.last().unwrap().clone()).collect());
        assert!(latest.len() >= 2, "{action}: {latest:?}");
        for step in latest.iter().skip(1).filter(|step| step.event.is_some()) {
            let frames = seen.iter().filter(|steps| steps.last().is_some_and(|it| it.event == step.event)).count();
            let is_last = latest.last().is_some_and(|it| it.event == step.event);
            let words = step.text.split(' ').count();
            assert!(is_last || (frames + 1) as f64 * FRAME_MS >= words as f64 * 250.0, "{action}: {}", step.text);
        }
    }
}

#[test]
fn neither_a_press_nor_a_higher_speed_waits_for_a_reader() {
    let joined = |is_sped_up: bool| {
        let mut player = Player::with_narratives("shop", Some(Narratives::default()));
        player.scheduler.is_sped_up = is_sped_up;
        player.act("another-consumer 1101");
        assert_ne!(player.flights(0.3), []);
        while player.narrative().unwrap().steps.len() < 2 {
            player.watch(0.05, |_, _| ());
        }
        player
    };
    let run_ms = |player: &mut Player| {
        let began = player.world.now();
        player.watch(0.5, |_, _| ());
        player.world.now().ms_since(began)
    };

    assert!(run_ms(&mut joined(true)) > 0);
    let mut player = joined(false);
    assert_eq!(run_ms(&mut player), 0);
    player.act("kill 1002");
    assert!(run_ms(&mut player) > 0);
}

#[test]
fn one_record_is_followed_at_a_time_for_at_most_half_of_the_time() {
    for preset in ["shop", "three-brokers", "transactions", "share-groups"] {
        let mut player = Player::open(preset);
        player.watch(20.0, |_, _| ());
        let began = player.world.now();
        let frames = player.watch(40.0, |frame, _| frame);

        let run_ms = player.world.now().ms_since(began);
        assert!((17_000..30_000).contains(&run_ms), "{preset} ran for {run_ms} ms");
        assert!(frames.iter().all(|frame| frame.travelling().count() <= 4), "{preset}");
    }
}

#[test]
fn no_routine_record_is_followed_during_a_wait_or_at_a_higher_speed() {
    let mut player = Player::open("shop");
    player.scheduler.is_sped_up = true;
    player.watch(2.0, |_, _| ());
    assert_eq!(player.flights(8.0), []);

    player.scheduler.is_sped_up = false;
    assert_ne!(player.flights(8.0), []);
    player.act("kill 1102");
    assert_eq!(player.flights(6.0), []);
}

#[test]
fn a_failover_waits_and_then_moves_the_crown_before_the_producers_wire() {
    let mut player = Player::open("shop");
    player.watch(10.0, |_, _| ());
    let old = player.leader();
    player.act(&format!("kill {old}"));
    player.watch(0.2, |_, _| ());
    let seen = player.watch(20.0, |frame, _| {
        let transfers = || frame.flights.iter().map(|(flight, _)| &flight.transfer);
        assert!(transfers().all(|it| it.sender != old && (it.receiver != old || it.is_lost)));
        let moving = match () {
            () if transfers().any(|it| it.content == Content::Crown) => Some("crown"),
            () if transfers().any(|it| it.channel == Channel::FromController) => Some("result"),
            () if frame.slide(&orders(0), &Mark::Target(NodeId(1001))).is_some() => Some("wire"),
            () => transfers().any(|it| it.channel == Channel::Write && it.sender == NodeId(1001)).then_some("records"),
        };
        (frame.pace, moving)
    });

    assert_eq!(
        changes(seen.iter().map(|it| it.0).collect())[..3],
        [Pace::RealTime, Pace::FastForward(2), Pace::SlowMotion]
    );
    assert_eq!(changes(seen.iter().filter_map(|it| it.1).collect()), ["crown", "result", "wire", "records"]);
}

#[test]
fn a_split_vote_and_its_second_round_can_be_read() {
    let mut player = Player::open("sandbox,quiet");
    player.act("kill 101");
    let flights = player.flights(20.0);
    let words = changes(
        texts(&flights).into_iter().map(|it| it.split(' ').find(|it| it.parse::<u8>().is_err()).unwrap()).collect(),
    );
    assert_eq!(words, ["Pre-vote", "Yes", "Vote", "No", "Pre-vote", "Yes", "Vote", "Yes", "Metadata", "Stored"]);

    let ballots = player.scheduler.history(player.world.now()).ballots();
    let votes: Vec<_> =
        ballots.iter().filter(|it| !it.is_pre_vote).map(|it| (it.epoch, it.rejection.is_none())).collect();
    assert_eq!(votes, [(2, false), (2, false), (3, true)]);
}

#[test]
fn an_election_without_end_does_not_stop_the_clock() {
    let mut player = Player::open("sandbox,quiet");
    player.act("cut 101 102");
    assert!(texts(&player.flights(90.0)).contains(&"No"));
    assert_eq!(changes(player.watch(20.0, |frame, _| frame.pace)), [Pace::RealTime]);
}

#[test]
fn a_rebalance_releases_a_wire_and_gives_it_to_the_new_member() {
    let mut player = Player::open("shop");
    player.act("another-consumer 1101");
    let seen = player.watch(25.0, |frame, it| {
        it.scheduler.history(frame.time).value(&orders(2), &Mark::Reader("billing".into())).unwrap()
    });
    assert_eq!(changes(seen), [1102, NOBODY, 1103]);
}

#[test]
fn a_dead_members_session_runs_out_in_seconds() {
    let mut player = Player::open("shop");
    player.act("kill 1102");
    assert!(player.watch(8.0, |frame, _| frame.pace).contains(&Pace::FastForward(10)));
    assert!(player.events.iter().any(|event| matches!(event.kind, EventKind::MemberLeft { .. })));
}

#[test]
fn the_learners_record_is_found_deep_in_a_batch_that_waited_for_a_failover() {
    let mut player = Player::open("shop");
    player.act(&format!("kill {}", player.leader()));
    player.watch(1.0, |_, _| ());
    for number in 0..20 {
        player.produce(&format!("no. {number}"));
        player.watch(0.05, |_, _| ());
    }
    player.watch(30.0, |_, _| ());

    let view = player.world.view();
    let stored =
        view.replica(player.leader(), &orders(0)).unwrap().tail.iter().find(|it| it.value == "no. 19").unwrap();
    assert_eq!(player.stages()[2], Stage::Appended { offset: stored.offset, epoch: 1 });
    assert_eq!(player.stages().len(), 7);
}

#[test]
fn a_record_that_expires_in_the_producer_fails_and_no_other_takes_its_place() {
    // After 0 s, the record is sent to the dead leader. After 16 s, it never leaves the buffer.
    for seconds_before in [0.0, 16.0] {
        let mut player = Player::open("shop");
        BROKERS.iter().for_each(|id| player.act(&format!("kill {id}")));
        player.watch(seconds_before, |_, _| ());
        player.produce("expires");
        assert!(
            player
                .watch(135.0, |frame, it| it.scheduler.journey(frame.time).is_some())
                .iter()
                .all(|is_shown| *is_shown)
        );

        BROKERS.iter().for_each(|id| player.act(&format!("start {id}")));
        player.watch(20.0, |_, _| ());
        assert_eq!(player.stages().last(), Some(&Stage::Failed));
        player.produce("arrives");
        player.watch(30.0, |_, _| ());
        assert_eq!(player.stages().len(), 7, "{:?}", player.stages());
    }
}

#[test]
fn with_acks_0_a_record_is_never_acknowledged_and_may_vanish() {
    let mut player = Player::open("shop,P1.acks=0");
    player.produce("arrives");
    player.watch(20.0, |_, _| ());
    let has = |stage| player.stages().contains(&stage);
    assert!(has(Stage::Unconfirmed) && has(Stage::Read) && !has(Stage::Acknowledged), "{:?}", player.stages());

    player.act(&format!("pause {}", player.leader()));
    player.produce("vanishes");
    player.watch(20.0, |_, _| ());
    assert_eq!(player.stages().last(), Some(&Stage::Lost));
}

#[test]
fn a_group_is_not_read_from_its_fenced_coordinator() {
    let mut player = Player::open("shop");
    let stale = player.world.view().groups()[0].coordinator;
    player.act(&format!("pause {stale}"));
    player.watch(20.0, |_, _| ());
    assert_ne!(player.world.view().groups()[0].coordinator, stale);
}

#[test]
fn a_stale_leaders_records_diverge_and_are_lost() {
    for seconds_before in [1.0, 16.0] {
        let mut player = Player::open("sandbox,P1.acks=1");
        let stale = player.leader();
        player.isolate(stale);
        player.watch(seconds_before, |_, _| ());
        player.produce("doomed");
        player.watch(30.0, |_, _| ());

        let view = player.world.view();
        let [old, new] = [stale, player.leader()].map(|id| view.replica(id, &orders(0)).unwrap());
        let headline = view.headline().into_iter().find(|it| it.partition.name == orders(0)).unwrap();
        for record in &old.tail {
            let tile = replica::tile(&view, player.scheduler.history(view.at), &headline, old, record.offset).unwrap();
            assert_eq!(tile.kind, if new.tail.contains(record) { TileKind::Record } else { TileKind::Diverged });
        }
        player.act("heal");
        player.watch(15.0, |_, _| ());
        assert_eq!(player.stages()[3..], [Stage::Acknowledged, Stage::Lost]);
    }
}

#[test]
fn with_less_motion_a_message_stands_midway_and_no_heart_is_drawn() {
    let mut player = Player::open("shop");
    let flights = player
        .watch(5.0, |mut frame, _| {
            frame.reduce_motion();
            frame.flights
        })
        .concat();
    assert!(!flights.is_empty());
    assert!(flights.iter().all(|(it, share)| *share == BEFORE_CUT && it.transfer.content != Content::Heartbeat));
}

#[test]
fn the_clock_hurries_only_while_the_engine_holds_a_deadline() {
    let hurries = |script: &[&str]| {
        // This scenario has no group, whose offset commits would be replicated too.
        let mut player = Player::open("sandbox");
        script.iter().for_each(|line| player.act(line));
        player.watch(10.0, |_, _| ());
        player.act("cut 1 2");
        (0..16).any(|_| {
            player.scheduler.observe_deadlines(&player.world.view());
            player.watch(0.5, |frame, _| frame.pace).contains(&Pace::FastForward(10))
        })
    };

    assert!(hurries(&[]));
    // A follower that has every record stays in the ISR (`ReplicaState.isCaughtUp`).
    assert!(!hurries(&["kill 1001", "kill 1002"]));
}

#[test]
fn a_scheduler_that_lacks_the_event_of_a_cut_takes_it_from_the_view() {
    let mut player = Player::open("shop");
    player.act("cut 1 101");
    player.scheduler = LiveScheduler::new(Source::Simulated { rate: 1 });
    player.scheduler.restore_faults(&player.world.view());
    player.screen = player.scheduler.clock().screen(player.world.now());

    let flights = player.watch(8.0, |frame, _| frame.flights).concat();
    let on_link =
        flights.iter().filter(|(it, _)| (it.transfer.sender, it.transfer.receiver) == (NodeId(1), NodeId(101)));
    assert_eq!(changes(on_link.map(|(flight, _)| flight.transfer.is_lost).collect()), [true]);
}
