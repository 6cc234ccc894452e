//! The root component: opens the cluster that the URL names and lays out the page's regions.

use std::rc::Rc;

use gloo::{
    events::EventListener,
    timers::callback::{Interval, Timeout},
};
use lab_common::{id::TopicPartition, sorted::SortedSet};
use lab_lessons::{course::Entry, format::scene::Scene};
use wasm_bindgen_futures::spawn_local;
use yew::prelude::*;

use crate::{
    base::{
        dom,
        frames::Frames,
        handlers::sets,
        hooks::{use_fragment, use_keys, use_title},
        route::{
            Browse, CampaignPlace, Document, SANDBOX, Section, release_notice, split_partition, split_release,
            with_current_names,
        },
    },
    pages::{
        bridge,
        browse::BrowsePage,
        campaign::CampaignPage,
        frame::Frame,
        home::Home,
        interview::InterviewPage,
        keys,
        live_lesson::{LiveLesson, Stage},
        sandbox::Sandbox,
        shell::{Announcer, Dialogs, Message, OneTab, WordCard},
        site::{DocumentPage, Title},
    },
    state::{
        browse::api,
        context::{Handles, Marked},
        driver,
        lab::{Lab, Notification, Snapshot},
        library, model,
        saved::{self, run},
        settings::Settings,
        ui::{Selection, Ui, UiAction, UiHandle},
    },
};

/// How long a notification stays visible.
const NOTIFICATION_MS: u32 = 9000;
const RECONNECT_MS: u32 = 1500;

#[component]
pub(crate) fn App() -> Html {
    let address = use_fragment(fragment);
    use_effect_with((), |()| {
        let preferences = ["(prefers-color-scheme: dark)", "(prefers-reduced-motion: reduce)"];
        let listeners = preferences.map(|query| {
            let list = gloo::utils::window().match_media(query).ok()??;
            Some(EventListener::new(&list, "change", |_| Settings::load().apply()))
        });
        move || drop(listeners)
    });
    if let Some(document) = Document::of(&address) {
        return html! { <WithoutCluster address={address.clone()}><DocumentPage {document} /></WithoutCluster> };
    }
    if let Some(place) = CampaignPlace::of(&address) {
        return html! { <WithoutCluster address={address.clone()}><CampaignPage {place} /></WithoutCluster> };
    }
    if let Some(place) = Browse::of(&address) {
        return html! { <WithoutCluster address={address.clone()}><Title text={place.title()} /><BrowsePage {place} /></WithoutCluster> };
    }
    // Each URL has its own cluster, so the key remounts everything below.
    html! { <OneTab key={address.to_string()} address={address.clone()}><Opening address={address.clone()} /></OneTab> }
}

#[derive(Properties, PartialEq)]
struct WithoutClusterProps {
    address: AttrValue,
    children: Html,
}

/// Renders a page of the site that has no `Lab`. The scripting API `window.lab` is installed anyway, and starts a
/// simulated cluster on first use.
#[component]
fn WithoutCluster(props: &WithoutClusterProps) -> Html {
    use_effect_with(props.address.clone(), |_| {
        Settings::load().apply();
        bridge::install_with(|| driver::open(SANDBOX).0);
    });
    props.children.clone()
}

/// Downloads any lesson files that the page's URL needs, showing a loading message meanwhile, then renders the cluster.
#[component]
fn Opening(props: &ClusterProps) -> Html {
    let is_here = use_state(|| library::missing(&props.address).is_empty());
    let loaded = is_here.clone();
    let address = props.address.clone();
    use_effect_with((), move |()| {
        if !*loaded {
            spawn_local(async move {
                library::fetch_for(&address).await;
                loaded.set(true);
            });
        }
    });
    let is_started = use_state(|| false);
    let connection = use_state(|| 0_u32);
    if !*is_here {
        return html! { <p style="padding:24px" role="status">{ "Loading the lesson …" }</p> };
    }
    if let Some(name) = live_lesson(&props.address).filter(|_| !*is_started) {
        let stage = Stage::Offered(Callback::from(move |_| is_started.set(true)));
        return html! { <WithoutCluster address={props.address.clone()}><LiveLesson {name} {stage} /></WithoutCluster> };
    }
    let number = *connection;
    let onreturn = Callback::from(move |()| connection.set(number + 1));
    html! { <Cluster key={number} address={props.address.clone()} {onreturn} /> }
}

/// Returns the lesson that `address` opens on real processes, if it does.
fn live_lesson(address: &str) -> Option<AttrValue> {
    Some(split_release(address).0.strip_prefix("#live&lesson=")?.to_owned().into())
}

/// Returns the partition to show in detail when the page opens, which by default is the first one. Outside lessons, a
/// partition led by broker 1 is preferred, because that broker is usually the first to be killed.
pub(crate) fn opening_partition(snapshot: &Snapshot) -> Option<TopicPartition> {
    let headlines = model::headlines(&snapshot.view);
    // Lessons refer to the first partition.
    let led = headlines
        .iter()
        .find(|h| h.partition.leader == 1 && snapshot.course.is_none() && !model::is_internal(&h.partition));
    led.or(headlines.first()).map(|h| h.partition.name.clone())
}

/// Returns the scene that an incident is about or, in the Sandbox, the one that shows what is special about the cluster.
pub(crate) fn opening_scene(snapshot: &Snapshot, has_tools: bool) -> Option<Scene> {
    let view = &snapshot.view;
    match &snapshot.course {
        Some(course) => Some(course.scene.scene),
        None if has_tools => None,
        None if view.security.is_some() => Some(Scene::Gate),
        None if view.remote_storage.is_some() => Some(Scene::Tiered),
        None => model::directories::exist(view).then_some(Scene::Directories),
    }
}

/// Returns the URL's fragment, after redirecting the address of an absorbed lesson.
fn fragment() -> AttrValue {
    let address = web_sys::window().and_then(|window| window.location().hash().ok()).unwrap_or_default();
    let current = with_current_names(&address);
    if current != address {
        let _ = gloo::utils::history().replace_state_with_url(&wasm_bindgen::JsValue::NULL, "", Some(&current));
    }
    current.into()
}

#[derive(Properties, PartialEq)]
struct ClusterProps {
    address: AttrValue,
    /// Called when a real cluster that had stopped is running again. Its clock and its events start again.
    #[prop_or_default]
    onreturn: Callback<()>,
}

#[component]
fn Cluster(props: &ClusterProps) -> Html {
    let (notification, is_home) = (use_notification(), Section::of(&props.address) == Section::Home);
    let (lab, snapshot) = use_cluster(&props.address, &notification);
    let ui = use_ui(&snapshot, &lab, split_partition(&props.address).1);
    use_return(&snapshot, live_lesson(&props.address).is_none().then(|| props.onreturn.clone()));
    use_title(if is_home { "" } else { subject(&snapshot) });
    use_effect_with(ui.settings.clone(), |settings| {
        settings.apply();
        settings.store();
    });
    let on_frame = use_callback(lab.clone(), |elapsed, lab: &Lab| lab.tick(elapsed));
    {
        let (lab, ui, snapshot) = (lab.clone(), ui.clone(), (*snapshot).clone());
        use_keys(Callback::from(move |event| {
            // The shortcuts act on the map, so they must not change a cluster that a question's picture has replaced.
            let has_map = ui.shows_whole || snapshot.question().is_none_or(|active| active.picture.is_none());
            if !is_home && snapshot.interview.is_none() && has_map {
                keys::handle(&event, &lab, &ui, &snapshot);
            }
        }));
    }
    let dismiss = sets(&notification, None);
    let handles = Handles { lab, choose: ui.dispatcher() };
    let snapshot = Rc::clone(&snapshot);
    let state = Rc::new((*ui).clone());
    let picked = if let Selection::Record(record) = &state.selection { Some(record.clone()) } else { None };
    let anomalies = snapshot.anomalies.clone();
    html! {
        <ContextProvider<Handles> context={handles}>
        <ContextProvider<Marked> context={Marked { picked, anomalies }}>
            <Frames is_running={snapshot.is_animated} {on_frame} />
            <a class="skip" href="#cluster" onclick={Callback::from(skip)}>{ "Skip to the cluster" }</a>
            if is_home {
                <Home snapshot={snapshot.clone()} />
            } else if let Some(name) = live_lesson(&props.address).filter(|_| snapshot.awaits_lesson) {
                <LiveLesson {name} stage={snapshot.live.as_ref().and_then(|live| live.error.clone()).map_or(Stage::Starting, Stage::Failed)} />
            } else if snapshot.interview.is_some() {
                <InterviewPage snapshot={snapshot.clone()} ui={state.clone()} />
            } else if snapshot.course.is_some() {
                <Frame snapshot={snapshot.clone()} ui={state.clone()} />
            } else {
                <Sandbox snapshot={snapshot.clone()} ui={state.clone()} />
            }
            if !snapshot.shows_only_metrics() { <Announcer snapshot={snapshot.clone()} focus={(!is_home).then(|| state.partition.clone())} /> }
            <WordCard />
            if let Some(notification) = &*notification { <Message notification={notification.clone()} {dismiss} /> }
            <Dialogs ui={state} snapshot={snapshot} />
        </ContextProvider<Marked>>
        </ContextProvider<Handles>>
    }
}

/// A hook that calls `onreturn` once a real cluster, to which the page has lost its connection, responds again.
#[hook]
fn use_return(snapshot: &Snapshot, onreturn: Option<Callback<()>>) {
    // A page that has never been connected may be a static site, which no cluster will ever be behind.
    let is_lost = snapshot.live.as_ref().is_some_and(|live| !live.connected && !live.bootstrap.is_empty());
    use_effect_with(is_lost, move |is_lost| {
        let probe = onreturn.filter(|_| *is_lost).map(|onreturn| {
            Interval::new(RECONNECT_MS, move || {
                let onreturn = onreturn.clone();
                spawn_local(async move { api::token().await.map(|_| onreturn.emit(())).unwrap_or_default() });
            })
        });
        move || drop(probe)
    });
}

/// Returns the name of what the cluster is open for.
fn subject(snapshot: &Snapshot) -> &str {
    match &snapshot.course {
        Some(course) => &course.title,
        None if snapshot.interview.is_some() => "Interview practice",
        None if snapshot.awaits_lesson => "Lesson",
        None if snapshot.live.is_some() => "Live cluster",
        None => "Sandbox",
    }
}

/// A hook that holds the page's UI state, such as the scene and the open partition. It switches to another
/// partition when a topic is created, when a lesson step calls for it, or when the shown one is gone.
#[hook]
fn use_ui(snapshot: &Snapshot, lab: &Lab, followed: Option<TopicPartition>) -> UiHandle {
    let is_sandbox = lab.workspace().address.is_some();
    let round = lab.workspace().round.clone();
    // A shared moment is about what its author did.
    let is_shared = lab.workspace().shared_at.is_some();
    let preset = if !is_shared { lab.workspace().preset } else { None };
    let first = opening_partition(snapshot);
    let ui = use_reducer(|| {
        let partition = round.as_ref().and_then(|round| round.partition.clone()).or(followed).or_else(|| first.clone());
        let ui = Ui::new(partition.unwrap_or_else(|| TopicPartition::new("orders", 0)));
        let inspecting = round.is_some() || is_sandbox && run::are_tools_open();
        let scene = if !inspecting { preset.and_then(|preset| preset.aspect).map(Scene::from) } else { None };
        let scene = scene.or_else(|| opening_scene(snapshot, inspecting || snapshot.live.is_some()));
        Ui { inspecting, scene, group: preset.and_then(|preset| preset.group).map(str::to_owned), ..ui }
    });
    use_effect_with(ui.inspecting, move |is_open| {
        if is_sandbox {
            run::set_tools_open(*is_open);
        }
    });
    // The focused partition may not exist in a newly connected cluster or on another branch.
    let gone = model::headline(&snapshot.view, &ui.partition).is_none();
    use_effect_with((gone, first, ui.dispatcher()), |(gone, first, choose)| {
        if let (true, Some(first)) = (gone, first) {
            choose.dispatch(UiAction::Large(first.clone()));
        }
    });
    use_new_topics(snapshot, &ui);
    // Focus the partition that the current lesson step is about.
    let step = snapshot.course.as_ref().map(|course| (course.step, course.about.clone()));
    use_effect_with((step, ui.dispatcher()), |(step, choose)| {
        if let Some((_, Some(about))) = step {
            choose.dispatch(UiAction::Large(about.clone()));
        }
    });
    ui
}

/// A hook that shows partition 0 of each newly created topic in the detailed view. Does nothing on an external cluster,
/// where other clients create the topics.
#[hook]
fn use_new_topics(snapshot: &Snapshot, ui: &UiHandle) {
    let headlines = model::headlines(&snapshot.view);
    let ours = headlines.iter().filter(|h| !model::is_internal(&h.partition));
    let topics: SortedSet<String> = ours.map(|h| h.partition.name.topic.to_string()).collect();
    // In an attached cluster, other clients create the topics.
    let is_ours = snapshot.no_faults.is_none();
    let (known, choose) = (use_mut_ref(SortedSet::new), ui.dispatcher());
    use_effect_with(topics, move |topics| {
        let before = std::mem::replace(&mut *known.borrow_mut(), topics.clone());
        if let Some(new) = topics.difference(&before).next()
            && is_ours
            && !before.is_empty()
        {
            choose.dispatch(UiAction::Large(TopicPartition::new(new, 0)));
        }
    });
}

/// A hook that holds the notification shown to the user, if any. A notification disappears after `NOTIFICATION_MS`,
/// unless it contains a link.
#[hook]
fn use_notification() -> UseStateHandle<Option<Notification>> {
    let notification = use_state(|| None::<Notification>);
    let leaving = notification.clone();
    use_effect_with(notification.clone(), move |text| {
        let timer = text
            .as_ref()
            .is_some_and(|notification| notification.link.is_none() && notification.suggestion.is_none())
            .then(|| Timeout::new(NOTIFICATION_MS, move || leaving.set(None)));
        move || drop(timer)
    });
    notification
}

/// A hook that opens the cluster named by the URL fragment `address`. Returns a handle that controls the cluster, and
/// the latest snapshot to render. Errors and other notifications for the user are written to the state handle `notification`.
#[hook]
fn use_cluster(
    address: &AttrValue,
    notification: &UseStateHandle<Option<Notification>>,
) -> (Lab, UseStateHandle<Rc<Snapshot>>) {
    let lab = use_memo((), |()| {
        let unreadable = saved::set_aside_unreadable();
        let (address, release) = split_release(address);
        let (address, _) = split_partition(&address);
        let (lab, error) = driver::open(&address);
        let other_release = release.and_then(release_notice);
        let messages: Vec<String> = error.into_iter().chain(unreadable).collect();
        if !messages.is_empty() {
            let text = Vec::from_iter(messages.into_iter().chain(other_release)).join(" ");
            notification.set(Some(Notification { suggestion: suggestion(&address), ..Notification::problem(text) }));
        } else if let Some(text) = other_release {
            notification.set(Some(Notification::plain(text)));
        } else if let Some(replaced) = driver::replaced_run(&lab) {
            notification.set(Some(replaced));
        }
        lab
    });
    let lab: Lab = (*lab).clone();
    let snapshot = use_state(|| lab.snapshot());
    let publish = snapshot.setter();
    let notify = notification.setter();
    use_effect_with(lab.clone(), move |lab| {
        lab.listen(move |snapshot| publish.set(snapshot), move |notification| notify.set(Some(notification)));
        bridge::install(lab);
        let lab = lab.clone();
        move || lab.leave()
    });
    (lab, snapshot)
}

/// Returns the lesson that was probably meant, if the URL fragment `address` names an unknown one.
fn suggestion(address: &str) -> Option<&'static Entry> {
    let name = address.strip_prefix("#lesson=")?.split('&').next()?;
    lab_lessons::course::nearest(name)
        .filter(|_| lab_lessons::course::entry(name).is_none() && !lab_lessons::course::is_loaded(name))
}

/// Handles the "Skip to the cluster" link by moving the keyboard focus there. It prevents navigation, because changing
/// the URL fragment would open another cluster.
fn skip(event: MouseEvent) {
    event.prevent_default();
    dom::focus("#cluster");
}
