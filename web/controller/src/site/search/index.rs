//! Chooses the results of a search. Typos in the query are corrected, synonyms produce variants of it, and each item
//! is ranked by the variant that suits it best. The page on an error message that the query contains comes before all
//! of them. Without such a page, search adds the pages that quote the query, and near misses.

use lab_common::order::Order;
use lab_lessons::{course::Entry, handbook::pasted::near, interview::answers::Answer};

use super::{
    catalog::{self, Item, Kind, Phrase, Source},
    logs::LogSearch,
    query::Form,
    ranking::Ranking,
    text::{Token, is_one_edit_apart, tokens, without_stop_words},
};
use crate::site::{handbook::Contents, reference::rows};

const MAX_HITS: usize = 10;
const MAX_HITS_PER_KIND: usize = 4;
/// The number of full matches of a name below which partial ones are added.
const FEW_HITS: usize = 3;
/// The least score of an item that lacks some of a query's words.
const MIN_SCORE: f32 = 0.22;
/// A search result is dropped if its score is less than this share of the best result's score.
const CUTOFF: f32 = 0.3;
/// The minimum word length for typo correction. Shorter words are one edit away from too many unrelated words.
const MIN_TYPO_LENGTH: usize = 5;

pub struct Index {
    items: Vec<Item>,
    ranking: Ranking,
    logs: LogSearch,
    contents: &'static Contents,
    answers: &'static [Answer],
    /// Synonym rules, as (phrase that the user may type, phrase to search for in its place).
    synonyms: Vec<(Vec<Token>, Vec<Token>)>,
}

pub struct Hit<'a> {
    pub item: &'a Item,
    /// The words of the query, after typo correction and synonym replacement.
    pub tokens: Vec<Token>,
    /// Whether `item` is only related to the query, and may be about something else.
    pub is_near_miss: bool,
    /// The part of the query that a cause on the item's page quotes.
    quotation: Option<&'a str>,
    score: f32,
}

impl Index {
    pub fn new(lessons: &[Entry], contents: &'static Contents, answers: &'static [Answer]) -> Self {
        let mut synonyms = Vec::new();
        for [typed, meant] in rows(include_str!("synonyms.txt")) {
            for typed in typed.split(", ") {
                synonyms.extend(meant.split(", ").map(|meant| (tokens(typed), tokens(meant))));
            }
        }
        let items = catalog::items(lessons, contents, answers);
        Self { ranking: Ranking::new(&items), logs: LogSearch::new(&items), items, contents, answers, synonyms }
    }

    /// Returns up to `MAX_HITS` items that match `query`, best first, with at most `MAX_HITS_PER_KIND` of each kind
    /// (lesson, setting and so on).
    pub fn search(&self, query: &str) -> Vec<Hit<'_>> {
        let mut hits: Vec<Hit> = Vec::new();
        for hit in self.candidates(query) {
            let same_kind = hits.iter().filter(|other| other.item.kind == hit.item.kind).count();
            let is_new = hits.iter().all(|other| !std::ptr::eq(other.item, hit.item));
            // A query that names a series, such as "incident", lists all of it.
            let series = hit.item.title.split_once(':').map(|(name, _)| name);
            let is_asked_for = series.is_some_and(|name| name.eq_ignore_ascii_case(query.trim().trim_end_matches('s')));
            if is_new && (is_asked_for || hits.len() < MAX_HITS && same_kind < MAX_HITS_PER_KIND) {
                hits.push(hit);
            }
        }
        hits
    }

    /// Returns everything that was found for `query`, best first. An item may occur more than once.
    fn candidates(&self, query: &str) -> Vec<Hit<'_>> {
        let found = self.logs.find(&self.items, query);
        let form = Form::of(query);
        let mut ranked = self.ranked(query, form);
        for hit in &mut ranked {
            // A log line can have all its words on a page without being that page's message.
            hit.is_near_miss |= hit.item.kind == Kind::Message && query.contains(": ");
        }
        let is_answered = !found.pages.is_empty() || ranked.iter().any(|hit| !hit.is_near_miss);
        if form == Form::Sentence && !query.contains(": ") {
            // No page is likely to have every word of a sentence, so a missing one does not make a near miss.
            ranked.iter_mut().for_each(|hit| hit.is_near_miss = false);
        }

        let mut hits = Vec::new();
        for index in found.pages {
            hits.push(Hit::new(&self.items[index], false));
        }
        // Other pages quote a message too, but its own page comes first.
        if hits.is_empty() && !(is_answered && ranked[0].item.kind == Kind::Message) {
            for (name, quotation) in near::quoting(query, &self.contents.errors) {
                hits.extend(self.named(name).map(|item| Hit { quotation: Some(quotation), ..Hit::new(item, false) }));
            }
        }

        // A setting or an error code that the query names is closer to it than a near miss.
        let has_partial_matches = form == Form::Sentence && !ranked.is_empty();
        if is_answered {
            hits.append(&mut ranked);
        }
        for index in found.entries {
            hits.push(Hit::new(&self.items[index], false));
        }
        hits.append(&mut ranked);

        if !is_answered
            && !has_partial_matches
            && let Some(areas) = &self.contents.areas
        {
            for name in near::misses(query, areas, &self.contents.errors, self.answers) {
                hits.extend(self.named(name).map(|item| Hit::new(item, true)));
            }
        }
        for index in found.similar {
            hits.push(Hit::new(&self.items[index], true));
        }
        hits
    }

    /// Returns the lesson, error page or answer `name`.
    fn named(&self, name: &str) -> Option<&Item> {
        self.items.iter().find(|item| {
            matches!(item.kind, Kind::Lesson | Kind::Message | Kind::Question)
                && item.address.strip_suffix(name).is_some_and(|rest| rest.ends_with(['=', '/']))
        })
    }

    /// Returns the items that have enough of the words of `query`, best first.
    fn ranked(&self, query: &str, form: Form) -> Vec<Hit<'_>> {
        let mut ranked = Vec::from_iter(self.items.iter().map(|item| Hit::new(item, true)));
        for variant in self.variants(&form.tokens(query)) {
            let known = variant.iter().filter(|token| self.ranking.contains(token)).count();
            if known * 2 <= variant.len() {
                // The query is about something else.
                continue;
            }

            let min_words = form.min_words(variant.len());
            for (hit, relevance) in ranked.iter_mut().zip(self.ranking.rate(&variant, form)) {
                let is_complete = relevance.words == variant.len();
                let is_match = is_complete || (relevance.words >= min_words && relevance.score >= MIN_SCORE);
                let score = relevance.score * hit.item.kind.weight() as f32;
                hit.is_near_miss &= !is_complete;
                if is_match && score > hit.score {
                    hit.score = score;
                    hit.tokens.clone_from(&variant);
                }
            }
        }

        // Part of a name may well name something else, so it ranks below every full match.
        let is_fallback = |hit: &Hit| form != Form::Sentence && hit.is_near_miss;
        let needs_fallback = ranked.iter().filter(|hit| !hit.is_near_miss).count() < FEW_HITS;
        ranked.retain(|hit| hit.score > 0.0 && (needs_fallback || !is_fallback(hit)));
        ranked.order_by(|a, b| is_fallback(a).cmp(&is_fallback(b)).then(b.score.total_cmp(&a.score)));

        let cutoff = ranked.first().map_or(0.0, |best| best.score * CUTOFF);
        ranked.retain(|hit| hit.score >= cutoff);
        ranked
    }

    /// Returns the queries to search for when the user has entered `typed`. The first is the input with typos
    /// corrected, and each of the others also replaces one phrase with a synonym. Stop words such as "the" are removed.
    fn variants(&self, typed: &[Token]) -> Vec<Vec<Token>> {
        let topical = without_stop_words(typed);
        let correct = |token: &Token| topical.contains(token).then(|| self.correction(token)).flatten();
        let query: Vec<Token> = typed.iter().map(|token| correct(token).unwrap_or_else(|| token.clone())).collect();
        let mut variants = vec![without_stop_words(&query)];
        for (phrase, replacement) in &self.synonyms {
            let is_phrase = |window: &[Token]| window.iter().zip(phrase).all(|(a, b)| a.stem == b.stem);
            if let Some(start) = query.windows(phrase.len()).position(is_phrase) {
                let replaced = [&query[..start], replacement, &query[start + phrase.len()..]].concat();
                variants.push(without_stop_words(&replaced));
            }
        }
        variants.retain(|variant| !variant.is_empty());
        variants
    }

    /// Corrects a typo: returns the most frequent indexed word that is one edit away from `token`. Returns `None` if
    /// `token` already matches a word or is too short.
    fn correction(&self, token: &Token) -> Option<Token> {
        let synonyms = || self.synonyms.iter().flat_map(|(typed, _)| typed);
        let words = || self.ranking.words().chain(synonyms());
        if token.word.len() < MIN_TYPO_LENGTH || words().any(|known| token.similarity(known) > 0) {
            return None;
        }

        let is_close = |known: &&Token| {
            is_one_edit_apart(&token.word, &known.word)
                || (token.stem.len() >= MIN_TYPO_LENGTH && is_one_edit_apart(&token.stem, &known.stem))
        };
        let uses =
            |known: &Token| self.ranking.uses_in_names(&known.word) + synonyms().filter(|it| *it == known).count();
        let candidates = words().filter(is_close).filter(|known| uses(known) > 0);
        candidates.max_by_key(|known| (is_one_edit_apart(&token.word, &known.word), uses(known))).cloned()
    }
}

impl<'a> Hit<'a> {
    fn new(item: &'a Item, is_near_miss: bool) -> Self {
        Self { item, tokens: Vec::new(), is_near_miss, quotation: None, score: 0.0 }
    }

    /// Returns the line shown under a search result's title, normally the item's description. If the query matched one
    /// of the item's aliases or keywords but not its title, the line also shows which one.
    pub fn detail(&self) -> String {
        if let Some(quotation) = self.quotation {
            return format!("One of its causes quotes “{quotation}”");
        }

        let Item { kind, detail, phrases, .. } = self.item;
        let mut names = phrases.iter().filter(|phrase| phrase.source != Source::Context);
        let matched = names.find(|phrase| count_matches(&self.tokens, &phrase.text) == self.tokens.len());
        let matched = matched.or_else(|| self.closest_problem());
        match (kind, matched.map(|phrase| (phrase.source, &phrase.text))) {
            (Kind::Lesson, Some((Source::Term | Source::Keyword, text))) => {
                format!("Covers {text} ·{}", detail.rsplit('·').next().unwrap_or_default())
            }
            (_, Some((Source::Problem, text))) => format!("Answers “{text}”"),
            (_, Some((Source::Term, text))) => format!("{} · {detail}", text.trim()),
            _ => detail.clone(),
        }
    }

    /// Returns the lesson's problem that has the most words of the query, if it has at least a third of them.
    fn closest_problem(&self) -> Option<&Phrase> {
        let count = |phrase: &&Phrase| count_matches(&self.tokens, &phrase.text);
        let problems = self.item.phrases.iter().filter(|phrase| phrase.source == Source::Problem);
        problems.max_by_key(count).filter(|phrase| count(phrase) >= self.tokens.len().div_ceil(3).max(2))
    }
}

/// Returns how many words of `query` occur in `text`.
fn count_matches(query: &[Token], text: &str) -> usize {
    let words = tokens(text);
    query.iter().filter(|token| words.iter().any(|word| token.similarity(word) > 0)).count()
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use lab_diagnosis::moves::PRESETS;
    use lab_lessons::{
        course::catalog::course_entries,
        handbook::{self, error_pages, worked_designs},
        interview::answers,
    };

    use super::*;

    static INDEX: LazyLock<Index> = LazyLock::new(|| {
        let answers = answers::parse(include_str!("../../../../../lessons/asked.md")).unwrap();
        let contents = Contents {
            modules: handbook::parse(&handbook::compiled_files()).unwrap(),
            tasks: handbook::tasks::parse(&handbook::compiled_files()).unwrap(),
            errors: error_pages::parse(&error_pages::compiled_files()).unwrap(),
            areas: near::areas(&error_pages::compiled_files()),
            designs: worked_designs::parse(&worked_designs::compiled_files()).unwrap(),
        };
        Index::new(course_entries(), Box::leak(Box::new(contents)), answers.leak())
    });

    fn addresses(query: &str) -> Vec<&'static str> {
        INDEX.search(query).iter().map(|hit| hit.item.address.as_str()).collect()
    }

    fn assert_in_top_two(lookups: &[(&str, &str)]) {
        let missed = lookups.iter().filter(|(query, address)| !addresses(query).iter().take(2).any(|a| a == address));
        let missed: Vec<_> = missed.map(|(query, _)| (query, addresses(query))).collect();
        assert!(missed.is_empty(), "{missed:#?}");
    }

    #[test]
    fn the_name_of_a_series_finds_all_of_it() {
        let found = addresses("incident");
        let incidents = course_entries().iter().filter(|it| it.name.starts_with("incident-"));
        let missed = Vec::from_iter(
            incidents.map(|it| format!("#lesson={}", it.name)).filter(|it| !found.contains(&it.as_str())),
        );
        assert!(found.len() > MAX_HITS_PER_KIND && missed.is_empty(), "{missed:?}");
    }

    #[test]
    fn every_task_is_found_by_its_question() {
        for task in handbook::tasks::parse(&handbook::compiled_files()).unwrap() {
            assert_in_top_two(&[(&task.question, &format!("#handbook=tasks/{}", task.name))]);
        }
        assert_in_top_two(&[
            ("command line cheat sheet", "#handbook=tasks"),
            ("Purge Kafka Topic", "#handbook=tasks/purge-topic"),
            ("delete a topic", "#handbook=tasks/delete-topic"),
            ("How to change the number of replicas of a Kafka topic?", "#handbook=tasks/replication-factor"),
            ("How to get number of messages in a topic", "#handbook=tasks/count-records"),
            ("How to check whether Kafka Server is running?", "#handbook=tasks/cluster-health"),
        ]);
    }

    #[test]
    fn common_topics_find_their_lesson() {
        assert_in_top_two(&[
            ("consumer rebalancing", "#lesson=stop-the-world"),
            ("rebalance", "#lesson=stop-the-world"),
            ("idempotent producer", "#lesson=lost-answer"),
            ("exactly-once", "#lesson=paid-twice"),
            ("log compaction", "#lesson=last-value"),
            ("at-least-once", "#lesson=commit-after"),
            ("how many partitions", "#lesson=how-many-partitions"),
            ("acks=all", "#lesson=acks"),
            ("NotEnoughReplicasException", "#lesson=acks"),
            ("duplicate messages", "#lesson=lost-answer"),
            ("reordering", "#lesson=lost-answer"),
            ("RecordTooLargeException", "#lesson=client-errors"),
            ("What is a consumer group?", "#lesson=groups-share-partitions"),
            ("poison pill", "#lesson=poison-pill"),
            ("dead-letter queue", "#lesson=poison-pill"),
            ("retry topic", "#lesson=poison-pill"),
            ("RabbitMQ", "#lesson=queue-or-log"),
            ("schema registry", "#lesson=schema-registry"),
            ("Avro", "#lesson=schema-registry"),
        ]);
    }

    #[test]
    fn problems_find_their_lesson() {
        assert_in_top_two(&[
            ("why is my consumer slow", "#lesson=lag"),
            ("how do I read a topic from the beginning", "#lesson=where-a-group-begins"),
            ("what is kafka", "#lesson=what-is-kafka"),
            ("Explain how Kafka achieves fault tolerance", "#lesson=followers-pull"),
            ("Replaying records", "#lesson=first-record"),
            ("min-insync", "#lesson=acks"),
            ("my messages are out of order", "#lesson=keys"),
            ("consumer keeps getting kicked out of the group", "#lesson=leave-or-crash"),
            ("cannot connect to the broker in docker", "#lesson=server-properties"),
            ("why is my consumer slow today", "#lesson=lag"),
            ("consumer stuck", "#lesson=lag"),
            ("cannot connect from docker", "#lesson=server-properties"),
            ("Cannot perform operation after producer has been closed", "#handbook=glossary/closed-producer"),
            ("save progress", "#course=progress"),
        ]);
    }

    /// Returns the percentage of the covered symptoms in `file` that have an answer among the first three results.
    fn measure(name: &str, file: &str) -> usize {
        let mut covered = 0;
        let mut answered = 0;
        for line in file.lines().filter(|line| !line.starts_with('#')) {
            let [title, _, pages] = Vec::from_iter(line.split(" | "))[..] else { continue };
            let is_answer = |address: &&str| {
                let mut starts = pages.split(' ').filter_map(|page| address.strip_suffix(page));
                starts.any(|start| start.ends_with(['#', '=', '/']))
            };
            covered += 1;
            answered += usize::from(addresses(title).iter().take(3).any(is_answer));
        }

        println!("{name}: {answered} of {covered} covered symptoms have an answer among the first three results");
        100 * answered / covered
    }

    #[test]
    fn symptoms_find_their_answer() {
        assert!(measure("development", include_str!("../../../testdata/search/development.txt")) >= 75);
    }

    /// The limit only detects a collapse. A tighter one would invite tuning on these titles.
    #[test]
    fn held_out_symptoms_are_measured() {
        assert!(measure("held out", include_str!("../../../testdata/search/held-out.txt")) >= 50);
    }

    #[test]
    fn a_sentence_needs_only_its_rare_words() {
        let found = addresses("consumer reads the same records again after every restart");
        assert!(found[..3].contains(&"#lesson=committed-means-next"), "{found:?}");
        assert_in_top_two(&[
            ("disk keeps growing although retention is one day", "#lesson=retention"),
            (
                "we wrote tombstones for several thousand customers on Monday, but their keys haven't disappeared from \
                 our compacted topic",
                "#lesson=last-value",
            ),
        ]);
        for query in ["how to bake a chocolate cake", "my cat is sleeping on the sofa", "terraform provider"] {
            assert_eq!(addresses(query), [""; 0], "{query}");
        }
    }

    #[test]
    fn a_whole_name_ranks_above_its_parts() {
        assert_eq!(addresses("default.replication.factor")[0], "#handbook=settings/default.replication.factor");
        assert_eq!(addresses("num.io.threads")[0], "#handbook=answers/Q133");
    }

    #[test]
    fn an_exception_finds_its_page_before_its_code() {
        assert_eq!(addresses("TopicExistsException")[0], "#handbook=messages/topic-already-exists");
    }

    #[test]
    fn abbreviations_and_typos_find_their_lesson() {
        assert_in_top_two(&[
            ("ISR", "#lesson=isr"),
            ("hw", "#lesson=followers-pull"),
            ("RF", "#lesson=followers-pull"),
            ("EOS", "#lesson=paid-twice"),
            ("LSO", "#lesson=all-or-nothing"),
            ("rebalnce", "#lesson=stop-the-world"),
            ("idempotant producer", "#lesson=lost-answer"),
            ("compcation", "#lesson=last-value"),
            ("zookeper", "#lesson=kill-the-controller"),
            ("watermrak", "#lesson=followers-pull"),
        ]);
    }

    #[test]
    fn terms_settings_errors_and_questions_are_found() {
        assert_in_top_two(&[
            ("tombstone", "#handbook=glossary/tombstone"),
            ("linger.ms", "#handbook=settings/linger.ms"),
            ("replica.lag.time.max.ms", "#handbook=settings/replica.lag.time.max.ms"),
            ("NOT_LEADER_OR_FOLLOWER", "#handbook=errors/NOT_LEADER_OR_FOLLOWER"),
            ("TopicExistsException", "#handbook=errors/TOPIC_ALREADY_EXISTS"),
            ("commit failed", "#handbook=errors/CommitFailedException"),
            ("When would you not use Kafka?", "#handbook=answers/Q015"),
            ("Pulsar", "#handbook=answers/Q111"),
            ("multiple event types in one topic", "#handbook=answers/Q135"),
            ("Kafka: Consumer API vs Streams API", "#handbook=answers/Q136"),
            ("ride matching", "#handbook=designs/ride-matching"),
            ("outbox", "#handbook=glossary/transactional-outbox"),
        ]);
    }

    #[test]
    fn pasted_messages_find_their_page_first() {
        for (text, page) in [
            ("Topic orders not present in metadata after 60000 ms", "topic-not-present-in-metadata"),
            ("Connection to node -1 could not be established", "connection-to-node-could-not-be-established"),
            ("Timed out waiting for a node assignment", "timed-out-waiting-for-a-node-assignment"),
            ("RecordDeserializationException", "error-deserializing-for-partition"),
            ("Expiring 1 record(s) for orders-0", "expiring-records-since-batch-creation"),
            ("Unknown magic byte", "unknown-magic-byte"),
            ("Local: Broker transport failure", "local-broker-transport-failure"),
            ("Application maximum poll interval exceeded", "application-maximum-poll-interval-exceeded"),
            ("SSL handshake failed", "ssl-handshake-failed"),
            ("Bootstrap broker disconnected", "bootstrap-broker-disconnected"),
            ("consumer poll timeout has expired", "consumer-poll-timeout-has-expired"),
            ("Local: Queue full", "local-queue-full"),
            (
                "[2026-01-05 09:12:44,310] WARN [Consumer clientId=consumer-billing-1, groupId=billing] Bootstrap broker \
                 b-1.example.org:9094 (id: -2 rack: null) disconnected (org.apache.kafka.clients.NetworkClient)",
                "bootstrap-broker-disconnected",
            ),
        ] {
            assert_eq!(addresses(text).first().copied(), Some(&*format!("#handbook=messages/{page}")), "{text}");
        }
    }

    #[test]
    fn a_log_line_without_a_page_finds_its_code_or_setting() {
        let prefix = "2026-01-05 09:12:44.310 ERROR 7 --- [ntainer#0-0-C-1] o.a.k.c.c.internals.ConsumerCoordinator : ";
        assert_in_top_two(&[
            (&format!("{prefix}o.a.k.c.errors.FencedInstanceIdException: x"), "#handbook=errors/FENCED_INSTANCE_ID"),
            (
                &format!("{prefix}KafkaError{{val=36,str=\"Broker: Invalid session timeout\"}}"),
                "#handbook=errors/INVALID_SESSION_TIMEOUT",
            ),
            (&format!("{prefix}Invalid value -5 for configuration linger.ms."), "#handbook=settings/linger.ms"),
        ]);
        assert_eq!(addresses(&format!("{prefix}java.lang.NullPointerException: order is null")), [""; 0]);
    }

    #[test]
    fn other_products_and_older_names_find_their_subject() {
        for query in ["ELK", "Elasticsearch", "Kibana", "Logstash", "Filebeat"] {
            assert_in_top_two(&[(query, "#lesson=queue-or-log")]);
            assert!(addresses(query)[..3].contains(&"#handbook=glossary/log-aggregation"), "{query}");
        }
        assert_in_top_two(&[
            ("ActiveMQ", "#lesson=queue-or-log"),
            ("znodes", "#lesson=kill-the-controller"),
            ("OSR", "#lesson=isr"),
            ("streaming ETL", "#lesson=kafka-connect"),
            ("materialized view", "#lesson=event-sourcing"),
        ]);
        assert!(addresses("Kafka Manager")[0].starts_with("#handbook=operations/"));
    }

    #[test]
    fn the_answer_to_a_sentence_is_no_near_miss() {
        let hits = INDEX.search("how do I configure log retention");
        assert!(hits[0].item.title.contains("Retention") && !hits[0].is_near_miss);
    }

    #[test]
    fn a_near_miss_is_labelled_and_a_quotation_is_shown() {
        let hits =
            INDEX.search("org.apache.kafka.connect.errors.ConnectException: Tolerance exceeded in error handler");
        assert!(hits.iter().all(|hit| hit.is_near_miss));
        assert_eq!(hits[0].item.address, "#lesson=kafka-connect");

        let hits = INDEX.search("java.io.IOException: No space left on device");
        assert!(!hits[0].is_near_miss && hits[0].detail().contains("“No space left on device”"));
    }

    #[test]
    fn tasks_find_their_example() {
        // Challenges are listed in the page's HTML, so a browser test searches for them.
        let found = addresses("delay a message");
        assert!(found.iter().take(3).any(|address| address.contains("poison-pill")), "{found:?}");
    }

    #[test]
    fn the_real_cluster_and_the_sandbox_are_found() {
        for query in ["install", "real cluster", "run kafka locally"] {
            assert_in_top_two(&[(query, "#handbook=real-cluster")]);
        }
        assert_in_top_two(&[("charts", "#sandbox")]);

        for preset in &PRESETS {
            let found = addresses(&format!("sandbox {}", preset.title));
            assert!(found.iter().any(|address| *address == preset.address()), "{}: {found:?}", preset.title);
        }
    }

    #[test]
    fn comparisons_are_found() {
        assert_in_top_two(&[
            ("Kafka against RabbitMQ", "#handbook=topics-and-partitions/rabbitmq"),
            ("ZooKeeper against KRaft", "#handbook=kraft-controllers/zookeeper"),
        ]);
        // Several lessons teach this subject, and its own comes first.
        for query in ["dead-letter queue", "DLQ"] {
            let found = addresses(query);
            assert_eq!(found[0], "#lesson=poison-pill", "{query}");
            for address in ["#lesson=kafka-connect", "#handbook=offsets-and-delivery/dead-letter"] {
                assert!(found.iter().take(5).any(|it| *it == address), "{query}: {found:?}");
            }
        }
    }

    #[test]
    fn a_topic_that_the_course_lacks_finds_nothing() {
        let long = "x".repeat(100_000);
        let absent = ["Haskell", "GraphQL", "Terraform"];
        for query in absent.into_iter().chain(["", " ?! ", "<img src=x>", "İßü😀", &long]) {
            assert_eq!(addresses(query), [""; 0], "{query:.40}");
        }
    }

    #[test]
    fn the_cause_of_an_incident_does_not_find_it() {
        for query in ["max.poll.interval.ms", "retention.ms", "unclean election", "transactional.id"] {
            let found = addresses(query);
            assert!(!found.is_empty() && found.iter().all(|address| !address.contains("incident")), "{found:?}");
        }
    }
}
