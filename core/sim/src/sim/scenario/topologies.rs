//! Checks the topologies of a scenario's applications against its topics, tables and queues, and against each other.

use lab_client::client::{ApplicationConfig, Edge};
use lab_common::sorted::{SortedMap, SortedSet};
use lab_runtime::view::{JoinKind, SourceKind};

use super::{
    Scenario, ScenarioError,
    text::{Statement, statements},
};
use crate::goal::closest;

impl Scenario {
    /// Returns the configuration of each application that defines its own topology, such as a chain of processors.
    /// Applications with the default topology are omitted.
    pub(in crate::sim) fn topologies(&self) -> impl Iterator<Item = &ApplicationConfig> {
        self.applications().filter(|application| !application.topology.is_default())
    }

    /// Checks that each application's topology is valid: the topics, tables and queues that it uses must exist, and
    /// records must not circulate without a delay. The error is (name of the first invalid application, error message).
    pub(in crate::sim) fn check_topologies(&self) -> Result<(), (String, String)> {
        let mut next: SortedMap<String, SortedSet<String>> = SortedMap::new();
        // A scenario in which no application has a topology stays valid as in earlier releases, even with a cycle.
        for application in self.applications().filter(|_| self.topologies().next().is_some()) {
            let name = &application.consumer.name;
            let invalid = |why: String| (name.clone(), format!("application {name}: {why}"));
            if !application.topology.is_default() {
                self.check_topology(application).map_err(invalid)?;
            }
            let edges = application.topology().edges(name);
            for Edge { from, to, .. } in edges.into_iter().filter(|it| !it.is_delayed && application.processing_ms == 0)
            {
                if let Some(cycle) = path(&next, &to, &from, &mut SortedSet::new()) {
                    return Err(invalid(format!(
                        "records would circulate without a delay ({from} to {}); add a processor such as wait 1000",
                        cycle.join(" to ")
                    )));
                }
                next.entry(from).or_default().insert(to);
            }
        }
        Ok(())
    }

    /// Validates the applications' topologies, and returns the first error, if any. `text` is the source text of this
    /// scenario. The error points to the last line of `text` that declares or configures the invalid application.
    pub(super) fn topology_error(&self, text: &str) -> Option<ScenarioError> {
        let (name, why) = self.check_topologies().err()?;
        let (parsed, declaration, setting) = (statements(text), ["application", &name], format!("{name}."));
        let is_about =
            |it: &&Statement| it.text.starts_with(&setting) || it.text.split_whitespace().take(2).eq(declaration);
        Some(parsed.iter().rfind(is_about).or(parsed.last())?.error(why))
    }

    fn check_topology(&self, application: &ApplicationConfig) -> Result<(), String> {
        let topology = application.topology();
        topology.check(application.uses_transactions())?;
        let view = topology.view();
        let inputs = |source| view.inputs.iter().filter(move |_| view.source == source);
        let topics = inputs(SourceKind::Topics).chain(&view.outputs).chain(&view.dead_letter).chain(&view.changelog);
        let topics = topics.chain(view.retry_topics.iter().map(|(topic, _)| topic));
        let topics = topics.chain(&view.joined).chain(view.service.iter().flat_map(|service| &service.topics));
        let internal = application.internal_topics();
        self.require("topic", topics, self.topics.iter().map(|it| &it.name).chain(&internal))?;
        self.require("table", inputs(SourceKind::Table).chain(&view.tables), self.tables.iter().map(|it| &it.name))?;
        self.require("queue", inputs(SourceKind::Queue).chain(&view.queues), self.queues.iter())?;

        self.check_deployment(application, &view)?;

        let is_rival = |other: &&ApplicationConfig| {
            let theirs = other.topology().view();
            // Table sources can share a topic, because each stores its position under its table's name.
            let are_table_sources =
                view.source == SourceKind::Table && theirs.source == SourceKind::Table && view.inputs != theirs.inputs;
            other.consumer.group_id != application.consumer.group_id
                && theirs.changelog.is_some()
                && theirs.changelog == view.changelog
                && !are_table_sources
        };
        if let Some(other) = self.topologies().take_while(|it| it.consumer.id != application.consumer.id).find(is_rival)
        {
            let name = &other.consumer.name;
            return Err(format!("{name} has the same changelog; give each its own, or give both the same group.id"));
        }

        let stateful = topology.stateful_topics();
        let counts: SortedSet<_> =
            self.topics.iter().filter(|it| stateful.contains(&it.name)).map(|it| it.partitions).collect();
        if counts.len() > 1 && view.join.is_some_and(|join| join.kind != JoinKind::GlobalTable) {
            // Kafka Streams accepts such a join too, and then misses matches or fails when it starts.
            let most = counts.last().copied().unwrap_or_default();
            return match self.topics.iter().find(|it| view.changelog.as_ref() == Some(&it.name)) {
                Some(log) if log.partitions < most => {
                    Err(format!("the changelog {} needs a partition for each task; write partitions={most}", log.name))
                }
                _ => Ok(()),
            };
        }
        let copartitioned: Vec<String> = stateful.into_iter().chain(view.changelog).collect();
        let mut topics = self.topics.iter().filter(|topic| copartitioned.contains(&topic.name));
        let Some(first) = topics.next() else { return Ok(()) };
        topics.find(|topic| topic.partitions != first.partitions).map_or(Ok(()), |other| {
            Err(format!(
                "its state needs co-partitioned topics, but {} has partitions={} and {} has partitions={}",
                first.name, first.partitions, other.name, other.partitions
            ))
        })
    }

    /// Checks that every name in `used` is among the names in `declared`. The argument `kind` is the type of component,
    /// such as `topic`. The error names the first undeclared component and suggests a fix.
    fn require<'a>(
        &self,
        kind: &str,
        mut used: impl Iterator<Item = &'a String>,
        declared: impl Iterator<Item = &'a String> + Clone,
    ) -> Result<(), String> {
        let Some(name) = used.find(|name| declared.clone().all(|known| known != *name)) else { return Ok(()) };
        Err(match (self.part(name), closest(name, declared.map(String::as_str))) {
            (Some(part), _) => format!(
                "{name} is a {}, not a {kind}; `to` writes to a topic, `insert` to a table and `publish` to a queue",
                self.kind_of(part)
            ),
            (None, Some(known)) => format!("there is no {kind} {name:?}; did you mean {known:?}?"),
            (None, None) => format!("there is no {kind} {name:?}; declare it with the line `{kind} {name}`"),
        })
    }
}

/// Searches a directed graph for a path from the node `from` to the node `to`. The graph `next` maps each node's name
/// to the names of its successors. Returns the names along the path, including both ends, or `None` if there is no
/// path. The set `seen` collects the nodes already visited.
fn path<'a>(
    next: &'a SortedMap<String, SortedSet<String>>,
    from: &'a str,
    to: &str,
    seen: &mut SortedSet<&'a str>,
) -> Option<Vec<&'a str>> {
    if from == to {
        return Some(vec![from]);
    }
    let rest = next.get(from).filter(|_| seen.insert(from))?.iter().find_map(|step| path(next, step, to, seen))?;
    Some([vec![from], rest].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    const BASE: &str = "topic orders partitions=2\ntopic out partitions=2\ntopic small\ntable rows\nqueue jobs\n";

    #[test]
    fn an_invalid_topology_is_rejected_with_its_line_and_cause() {
        let long = format!("steps=\"{}\"", ["parse"; 17].join(" | "));
        for (settings, cause) in [
            ("steps=\"to outt\"", "there is no topic \"outt\"; did you mean \"out\"?"),
            ("steps=\"insert invoices\"", "declare it with the line `table invoices`"),
            ("source=queue:job steps=parse", "there is no queue \"job\""),
            ("steps=parse dead-letter=dlt", "there is no topic \"dlt\""),
            ("steps=\"to orders\"", "without a delay (orders to orders)"),
            ("steps=\"wait 5 if value=a | to orders\"", "without a delay"),
            ("steps=parse dead-letter=orders", "without a delay"),
            ("source=table:rows changelog=small steps=\"insert rows\"", "(rows to rows)"),
            ("steps=count changelog=small", "orders has partitions=2 and small has partitions=1"),
            ("steps=\"join out\" changelog=small", "co-partitioned"),
            ("steps=\"left-join out grace=5\"", "write window=MS"),
            ("steps=\"global-join outt\"", "there is no topic \"outt\""),
            ("steps=\"global-join out | join small\"", "one join"),
            ("steps=parse errors.tolerance=all", "write connector=NAME"),
            ("connector=c", "a connector needs processors"),
            ("connector=c steps=parse errors.tolerance=some", "expected all or none"),
            ("connector=c steps=parse value.converter=Avro", "expected JsonConverter or StringConverter"),
            ("connector=c steps=parse dead-letter=out", "write errors.tolerance=all"),
            ("connector=c steps=parse tasks.max=2", "application T2 connector=c"),
            ("connector=c steps=parse transforms=Mask", "the transformations are MaskField"),
            ("connector=c steps=parse transforms=\"MaskField field=a\"", "write MaskField fields=A,B"),
            ("connector=c steps=parse errors.deadletterqueue.topic.name=orders", "may not read its dead-letter"),
            ("connector=c source=table:rows steps=parse errors.deadletterqueue.topic.name=out", "only a sink"),
            ("steps=parse calls=T2", "write wiring=direct"),
            ("wiring=direct steps=\"to out\"", "is a destination"),
            ("wiring=direct source=requests steps=\"to out\" calls=T2", "T2 is not a destination"),
            ("group.protocol=streams steps=\"count | to counted\" changelog=log", "there is no topic \"counted\""),
            ("group.protocol=stream", "expected classic, consumer or streams"),
            ("steps=count", "write changelog=TOPIC or exactly-once=off"),
            ("steps=\"count | sum\"", "one state store"),
            ("steps=parse retry-topics=orders", "a topic of its own"),
            ("steps=\"fliter value>0\"", "the processors are filter, map"),
            ("steps=\"filter value > 0\"", "without spaces"),
            ("steps=\"map {amount}\"", "no field \"amount\""),
            ("steps=\"parse | | to out\"", "the processor \"\" is invalid"),
            ("steps=\"count window=0\"", "at least 1 ms"),
            ("steps=\"wait 99999999999\"", "from 0 to 86400000"),
            ("steps=\"encode amount:float\"", "needs a type"),
            ("steps=\"to rows\"", "rows is a table, not a topic"),
            ("steps=\"filter value==25\"", "one = and no quotes"),
            ("steps=\"join orders\" exactly-once=off", "a join needs two topics"),
            ("steps=\"map {joined}\"", "add join TOPIC"),
            ("source=table", "expected table:NAME"),
            ("steps=count changelog=out, application T2 steps=sum changelog=out", "T1 has the same changelog"),
            ("into=out, application T2 subscribe=out steps=\"to orders\"", "(out to orders to out)"),
            ("steps=parse | to out", "double quotes"),
            ("steps='parse | to out'", "double quotes"),
            ("retry-topics=out,small", "double quotes"),
            ("attempts=1000000", "from 1 to 1000"),
            (&long, "at most 16 processors"),
        ] {
            let error = Scenario::read(&format!("{BASE}application T1 {settings}\nproducer P1")).unwrap_err();
            assert!(error.line == 6 && error.why.contains(cause), "{settings}: {error}");
        }
    }

    #[test]
    fn a_cycle_through_several_applications_needs_a_delay() {
        let with = |steps: &str| {
            Scenario::read(&format!("{BASE}application T1 steps=\"to out\"\napplication T2 subscribe=out {steps}"))
        };
        let error = with("steps=\"to orders\"").unwrap_err();
        assert!(error.line == 7 && error.why.contains("(out to orders to out)"), "{error}");
        for steps in
            ["steps=\"wait 1 | to orders\"", "steps=\"to orders\" processing=5", "steps=\"to orders if topic=x\""]
        {
            assert_eq!(with(steps).err(), None, "{steps}");
        }
    }

    #[test]
    fn the_builder_can_add_what_a_topology_lacks() {
        let mut draft =
            super::super::Draft::new("topic orders\napplication T1 steps=\"insert invoices | publish jobs\"");
        draft.add("table");
        assert!(draft.wrong().is_some_and(|why| why.contains("there is no queue")));
        draft.add("queue");
        assert_eq!(draft.wrong(), None);
    }

    #[test]
    fn traffic_may_come_before_the_table_that_receives_it() {
        let scenario = Scenario::read("producer P1\ntraffic rows\ntable rows").unwrap();
        assert_eq!((scenario.warnings(), &scenario.traffic[0].producers), (Vec::new(), &Vec::new()));
    }

    #[test]
    fn connectors_and_services_survive_the_builders_form() {
        let text = format!(
            "{BASE}application T1 connector=c steps=\"upsert rows\" transforms=\"HoistField field=a\" tasks.max=2
            application T2 connector=c\napplication T3 wiring=direct subscribe=out
            application T4 wiring=direct source=requests steps=\"to out\" calls=T3\nerrors.tolerance=all"
        );
        let scenario = Scenario::read(&text).unwrap();
        assert_eq!(["tasks.max", "errors.tolerance"].map(|key| scenario.clients[1].get(key)), ["2", "all"]);
        let again = Scenario::read(&super::super::write(&scenario.lines())).unwrap();
        assert_eq!(Scenario { name: scenario.name.clone(), ..again }, scenario);
    }

    #[test]
    fn a_topology_survives_the_builders_form() {
        let text = format!(
            "{BASE}rows.unique=id\ncompatibility=full\napplication T1 source=requests steps=\"encode a:int | to out\"\ntraffic T1 records=\"a=1,5; 2\""
        );
        let scenario = Scenario::read(&text).unwrap();
        let again = Scenario::read(&super::super::write(&scenario.lines())).unwrap();
        assert_eq!(Scenario { name: scenario.name.clone(), ..again }, scenario);
    }
}
