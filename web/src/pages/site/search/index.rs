//! Search ranking. Typos in the query are corrected, and synonyms produce variants of it. An item matches if it
//! contains every word of one variant. If hardly any does, a longer query also matches with one word missing. The
//! page on an error message that the query contains comes before all of them. Without such a page, search adds the
//! pages that quote the query, and near misses.

use std::cmp::Reverse;

use lab_common::sorted::SortedMap;
use lab_lessons::{Entry, answers::Answer, pasted::near};
use lab_picture::Order;

use super::{
    MAX_QUERY_CHARS,
    catalog::{self, Item, Kind, Phrase, Source},
    logs::LogSearch,
    text::{Token, is_one_edit_apart, tokens, without_stop_words},
};
use crate::pages::site::{handbook::Contents, reference::rows};

const MAX_HITS: usize = 10;
const MAX_HITS_PER_KIND: usize = 4;
/// The number of full matches below which partial ones are added, and the lengths of query that can match partly.
const FEW_HITS: usize = 3;
const PARTIAL_WORDS: std::ops::RangeInclusive<usize> = 3..=8;
/// A search result is dropped if its score is less than this percentage of the best result's score.
const CUTOFF_PERCENT: u32 = 30;
/// The minimum word length for typo correction. Shorter words are one edit away from too many unrelated words.
const MIN_TYPO_LENGTH: usize = 5;

pub(super) struct Index {
    items: Vec<Item>,
    logs: LogSearch,
    contents: &'static Contents,
    answers: &'static [Answer],
    /// Synonym rules, as (phrase that the user may type, phrase to search for in its place).
    synonyms: Vec<(Vec<Token>, Vec<Token>)>,
}

pub(super) struct Hit<'a> {
    pub item: &'a Item,
    /// The query words that matched `item`, after typo correction and synonym replacement.
    pub tokens: Vec<Token>,
    /// Whether `item` is only related to the query, and may be about something else.
    pub is_near_miss: bool,
    /// The part of the query that a cause on the item's page quotes.
    quotation: Option<&'a str>,
    score: u32,
}

impl Index {
    pub(super) fn new(lessons: &[Entry], contents: &'static Contents, answers: &'static [Answer]) -> Self {
        let mut synonyms = Vec::new();
        for [typed, meant] in rows(include_str!("synonyms.txt")) {
            for typed in typed.split(", ") {
                synonyms.extend(meant.split(", ").map(|meant| (tokens(typed), tokens(meant))));
            }
        }
        let items = catalog::items(lessons, contents, answers);
        Self { logs: LogSearch::new(&items), items, contents, answers, synonyms }
    }

    /// Returns up to `MAX_HITS` items that match `query`, best first, with at most `MAX_HITS_PER_KIND` of each kind
    /// (lesson, setting and so on).
    pub(super) fn search(&self, query: &str) -> Vec<Hit<'_>> {
        let mut hits: Vec<Hit> = Vec::new();
        for hit in self.candidates(query) {
            let same_kind = hits.iter().filter(|other| other.item.kind == hit.item.kind).count();
            let is_new = hits.iter().all(|other| !std::ptr::eq(other.item, hit.item));
            if is_new && hits.len() < MAX_HITS && same_kind < MAX_HITS_PER_KIND {
                hits.push(hit);
            }
        }
        hits
    }

    /// Returns everything that was found for `query`, best first. An item may occur more than once.
    fn candidates(&self, query: &str) -> Vec<Hit<'_>> {
        let found = self.logs.find(&self.items, query);
        let mut ranked = if query.chars().count() <= MAX_QUERY_CHARS { self.ranked(query) } else { Vec::new() };
        for hit in &mut ranked {
            // A log line can have all its words on a page without being that page's message.
            hit.is_near_miss |= hit.item.kind == Kind::Message && query.contains(": ");
        }
        let is_answered = !found.pages.is_empty() || ranked.iter().any(|hit| !hit.is_near_miss);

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
        hits.extend(ranked);
        for index in found.entries {
            hits.push(Hit::new(&self.items[index], false));
        }

        if !is_answered && let Some(areas) = &self.contents.areas {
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

    /// Returns the items that have the words of `query`, best first.
    fn ranked(&self, query: &str) -> Vec<Hit<'_>> {
        let variants = self.variants(&tokens(query));
        let mut ranked = self.matches(&variants);
        if ranked.len() < FEW_HITS {
            let partial = self.matches(&shortened(&variants)).into_iter().map(|hit| Hit {
                score: hit.score / 2,
                is_near_miss: true,
                ..hit
            });
            let partial: Vec<Hit> =
                partial.filter(|hit| ranked.iter().all(|it| !std::ptr::eq(it.item, hit.item))).collect();
            ranked.extend(partial);
        }
        ranked.order_by_key(|hit| Reverse(hit.score));
        let cutoff = ranked.first().map_or(0, |best| best.score * CUTOFF_PERCENT / 100);
        ranked.retain(|hit| hit.score >= cutoff);
        ranked
    }

    /// Returns the items that match any of `variants`, each with its best score.
    fn matches(&self, variants: &[Vec<Token>]) -> Vec<Hit<'_>> {
        let best_variant = |item| {
            let scored = variants.iter().filter_map(|variant| Some((score(item, variant)?, variant)));
            scored.max_by_key(|(score, _)| *score).map(|(score, tokens)| Hit {
                tokens: tokens.clone(),
                score,
                ..Hit::new(item, false)
            })
        };
        self.items.iter().filter_map(best_variant).collect()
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
        let words = |has_context: bool| {
            let phrases = self.items.iter().flat_map(|item| &item.phrases);
            let phrases = phrases.filter(move |phrase| has_context || phrase.source != Source::Context);
            phrases.flat_map(|phrase| &phrase.tokens).chain(self.synonyms.iter().flat_map(|(typed, _)| typed))
        };
        if token.word.len() < MIN_TYPO_LENGTH || words(true).any(|known| token.similarity(known) > 0) {
            return None;
        }
        let is_close = |known: &&Token| {
            is_one_edit_apart(&token.word, &known.word)
                || (token.stem.len() >= MIN_TYPO_LENGTH && is_one_edit_apart(&token.stem, &known.stem))
        };
        let mut counts = SortedMap::<&str, usize>::new();
        for known in words(false).filter(is_close) {
            *counts.entry(&known.word).or_default() += 1;
        }
        let best = counts.into_iter().max_by_key(|(word, count)| (is_one_edit_apart(&token.word, word), *count));
        best.map(|(word, _)| Token::new(word))
    }
}

/// Returns each query of a few words with each of its words left out in turn.
fn shortened(queries: &[Vec<Token>]) -> Vec<Vec<Token>> {
    let queries = queries.iter().filter(|query| PARTIAL_WORDS.contains(&query.len()));
    queries.flat_map(|query| (0..query.len()).map(|index| [&query[..index], &query[index + 1..]].concat())).collect()
}

impl<'a> Hit<'a> {
    fn new(item: &'a Item, is_near_miss: bool) -> Self {
        Self { item, tokens: Vec::new(), is_near_miss, quotation: None, score: 0 }
    }

    /// Returns the line shown under a search result's title, normally the item's description. If the query matched one
    /// of the item's aliases or keywords but not its title, the line also shows which one.
    pub(super) fn detail(&self) -> String {
        if let Some(quotation) = self.quotation {
            return format!("One of its causes quotes “{quotation}”");
        }

        let Item { kind, detail, phrases, .. } = self.item;
        let matched = phrases.iter().find(|phrase| self.tokens.iter().all(|token| similarity(token, phrase) > 0));
        match (kind, matched.map(|phrase| (phrase.source, &phrase.text))) {
            (Kind::Lesson, Some((Source::Term | Source::Keyword, text))) => {
                format!("Covers {text} ·{}", detail.rsplit('·').next().unwrap_or_default())
            }
            (_, Some((Source::Problem, text))) => format!("Answers “{text}”"),
            (_, Some((Source::Term, text))) => format!("{} · {detail}", text.trim()),
            _ => detail.clone(),
        }
    }
}

/// Returns the relevance of `item` to `query`, or `None` if a query word does not occur in the item. The score is
/// higher when all the words occur in the same text, such as the title, and make up most of it.
fn score(item: &Item, query: &[Token]) -> Option<u32> {
    let mut sum = 0;
    for token in query {
        let weighted = item.phrases.iter().map(|phrase| similarity(token, phrase) * phrase.source as u32);
        sum += weighted.max().filter(|best| *best > 0)?;
    }
    let together = item.phrases.iter().map(|phrase| {
        let weakest = query.iter().map(|token| similarity(token, phrase)).min().unwrap_or_default();
        let filled_percent = (100 * query.len() / phrase.length.max(query.len())) as u32;
        // A query that states a lesson's whole problem is as good as one of its terms.
        let is_stated = matches!(phrase.source, Source::Problem) && filled_percent == 100;
        weakest * (if is_stated { Source::Term } else { phrase.source }) as u32 * (100 + filled_percent) / 200
    });
    Some((sum / query.len() as u32 + together.max().unwrap_or_default()) * item.kind.weight())
}

fn similarity(token: &Token, phrase: &Phrase) -> u32 {
    phrase.tokens.iter().map(|other| token.similarity(other)).max().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::sync::LazyLock;

    use lab_lessons::{answers, course_entries, error_pages, handbook, worked_designs};
    use wasm_bindgen_test::wasm_bindgen_test as test;

    use super::*;
    use crate::state::model::preset::PRESETS;

    static INDEX: LazyLock<Index> = LazyLock::new(|| {
        let answers = answers::parse(include_str!("../../../../../lessons/asked.md")).unwrap();
        let contents = Contents {
            modules: handbook::parse(&handbook::compiled_files()).unwrap(),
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
            ("Replaying records", "#lesson=first-record"),
            ("min-insync", "#lesson=acks"),
            ("my messages are out of order", "#lesson=keys"),
            ("consumer keeps getting kicked out of the group", "#lesson=leave-or-crash"),
            ("cannot connect to the broker in docker", "#lesson=server-properties"),
            ("why is my consumer slow today", "#lesson=lag"),
        ]);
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
