//! A blocking client of any registry with Confluent's REST API, which caches parsed schemas by ID.

use std::{
    collections::HashMap,
    fmt,
    sync::{Mutex, MutexGuard},
    time::{Duration, Instant},
};

use base64::{Engine, prelude::BASE64_STANDARD};
use lab_formats::{CompatibilityPolicy, Format, Schema};
use lab_protocol::security::Secret;
use lab_schema::Level;
use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde::{Deserialize, Deserializer, de::DeserializeOwned};
use serde_json::{Value, json};
use ureq::http::{Method, Request, Uri, header};

pub(crate) use super::references::Reference;
use super::references::resolve;
use crate::base::{
    failure::{Failure, Outcome},
    http,
};

const MEDIA_TYPE: &str = "application/vnd.schemaregistry.v1+json";
const TIMEOUT: Duration = Duration::from_secs(10);
const MAX_RESPONSE_BYTES: u64 = 64 << 20;
const MAX_CACHED: usize = 1000;
/// The time for which a failure is cached, so that reading many records does not repeat it for each.
const RETRY_AFTER: Duration = Duration::from_secs(5);

#[derive(Debug)]
pub(crate) struct Client {
    url: String,
    authorization: Option<Secret>,
    agent: ureq::Agent,
    cache: Mutex<Cache>,
}

#[derive(Debug, Default)]
struct Cache {
    schemas: HashMap<i32, Schema>,
    /// Recent failures by ID. `None` stands for all IDs, if the registry is unreachable or rejects the client.
    failures: HashMap<Option<i32>, (Instant, ClientError)>,
    /// The IDs of the GUIDs that were found.
    guids: HashMap<String, i32>,
    /// The subjects that a path listed, with the time of the request.
    listed: HashMap<String, (Instant, Vec<String>)>,
    /// The time of the last call of [`Client::records_arrived`].
    records_at: Option<Instant>,
}

impl Cache {
    /// Whether what the registry lacked when it was asked `at` that time is also lacking for the records at hand.
    fn shows_absence(&self, at: Instant) -> bool {
        self.records_at.is_none_or(|records_at| records_at <= at)
    }
}

/// One version of a subject. A schema that was fetched by ID may lack the subject and the version.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Version {
    #[serde(default, deserialize_with = "or_default")]
    pub(crate) subject: String,
    #[serde(default, deserialize_with = "or_default")]
    pub(crate) version: i32,
    #[serde(default, deserialize_with = "or_default")]
    pub(crate) id: i32,
    #[serde(default, deserialize_with = "or_default", rename = "schemaType")]
    pub(crate) format: Format,
    pub(crate) schema: String,
    #[serde(default, deserialize_with = "or_default")]
    pub(crate) references: Vec<Reference>,
}

fn or_default<'de, D: Deserializer<'de>, T: Deserialize<'de> + Default>(deserializer: D) -> Result<T, D::Error> {
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

#[derive(Clone, Debug)]
pub(crate) struct ClientError {
    /// The HTTP status, or `None` if there was no response or if a schema or record is invalid.
    pub(crate) status: Option<u16>,
    /// The registry's error code, such as 40401.
    pub(crate) code: Option<i32>,
    pub(crate) message: String,
    /// Whether requests for other schemas would fail too.
    pub(crate) is_general: bool,
}

impl ClientError {
    pub(crate) fn invalid(message: String) -> Self {
        Self { status: None, code: None, message, is_general: false }
    }

    pub(crate) fn is_not_found(&self) -> bool {
        self.status == Some(404) && self.code.is_some_and(|code| code != 404)
    }
}

impl fmt::Display for ClientError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl From<ClientError> for Failure {
    fn from(error: ClientError) -> Self {
        Self::new(error.message).escaped()
    }
}

/// Percent-encodes a subject for use in a path.
pub(crate) fn escape(subject: &str) -> String {
    utf8_percent_encode(subject, NON_ALPHANUMERIC).to_string()
}

impl Client {
    /// Creates a client without contacting the registry. `user_info` is `USER:PASSWORD`, and overrides that of `url`.
    pub(crate) fn new(url: &str, user_info: Option<&str>) -> Outcome<Self> {
        // The message does not repeat the URL, in which a password may be impossible to recognize.
        let invalid = || Failure::usage("the Schema Registry's URL is not valid: expected http(s)://HOST:PORT");
        let uri: Uri = url.trim().parse().map_err(|_| invalid())?;
        let (Some(scheme @ ("http" | "https")), Some(authority)) = (uri.scheme_str(), uri.authority()) else {
            return Err(invalid());
        };
        let (embedded, host) = match authority.as_str().rsplit_once('@') {
            Some((embedded, host)) => (Some(percent_decode_str(embedded).collect::<Vec<u8>>()), host),
            None => (None, authority.as_str()),
        };
        if uri.path().contains('@') || !host.ends_with(authority.host()) && authority.port_u16().is_none() {
            return Err(invalid());
        }
        let credentials = user_info.map(Vec::from).or(embedded);
        let options = http::Options { timeout: TIMEOUT, ..Default::default() };
        Ok(Self {
            url: format!("{scheme}://{host}{}", uri.path().trim_end_matches('/')),
            authorization: credentials.map(|it| Secret::new(format!("Basic {}", BASE64_STANDARD.encode(it)))),
            agent: http::agent(&options).map_err(Failure::new)?,
            cache: Mutex::default(),
        })
    }

    /// Returns the registry's URL, without credentials.
    pub(crate) fn url(&self) -> &str {
        &self.url
    }

    pub(crate) fn has_credentials(&self) -> bool {
        self.authorization.is_some()
    }

    /// Notes that records to decode have arrived. A producer registers a schema before it sends a record, so only a
    /// later request can show that a schema or subject does not exist.
    pub(crate) fn records_arrived(&self) {
        self.cache().records_at = Some(Instant::now());
    }

    /// Returns the parsed schema with this ID.
    pub(crate) fn schema(&self, id: i32) -> Result<Schema, ClientError> {
        self.cached(id, || self.build(id, &self.get(&format!("/schemas/ids/{id}"))?))
    }

    /// Returns the ID of the schema with this GUID.
    pub(crate) fn id_of_guid(&self, guid: &str) -> Result<i32, ClientError> {
        if let Some(id) = self.cache().guids.get(guid) {
            return Ok(*id);
        }
        let named: Version = self.get_unless_failing(&format!("/schemas/guids/{guid}"))?;
        let listed: Vec<Value> = self.get_unless_failing(&format!("/schemas/guids/{guid}/ids"))?;
        for id in listed.iter().filter_map(|it| i32::deserialize(&it["id"]).ok()) {
            // The list covers all of Confluent's contexts, each of which has its own IDs.
            match self.get_unless_failing::<Version>(&format!("/schemas/ids/{id}")) {
                Ok(found) if found.schema == named.schema && found.references == named.references => {
                    insert_bounded(&mut self.cache().guids, guid.into(), id);
                    return Ok(id);
                }
                Err(error) if !error.is_not_found() => return Err(error),
                Ok(_) | Err(_) => {}
            }
        }
        Err(ClientError::invalid("it has no ID in this context of the registry".into()))
    }

    /// Whether `test` accepts a subject, even a soft-deleted one, whose name starts with `prefix`.
    pub(crate) fn has_subject(&self, prefix: &str, test: impl Fn(&str) -> bool) -> Result<bool, ClientError> {
        Ok(self.find_listed(format!("/subjects?deleted=true&subjectPrefix={}", escape(prefix)), test)?.is_some())
    }

    /// Whether `test` accepts a subject, even a soft-deleted one, that has the schema `id`.
    pub(crate) fn is_under(&self, id: i32, test: impl Fn(&str) -> bool) -> Result<bool, ClientError> {
        Ok(self.find_listed(format!("/schemas/ids/{id}/versions?deleted=true"), test)?.is_some())
    }

    /// Returns the subject for which `subject` is an alias.
    pub(crate) fn alias(&self, subject: &str) -> Result<Option<String>, ClientError> {
        self.find_listed(format!("/config/{}", escape(subject)), |_| true)
    }

    /// Like [`Self::schema`], for a version that has already been fetched.
    pub(crate) fn parse(&self, version: &Version) -> Result<Schema, ClientError> {
        self.cached(version.id, || self.build(version.id, version))
    }

    pub(crate) fn subjects(&self) -> Result<Vec<String>, ClientError> {
        self.sorted("/subjects")
    }

    pub(crate) fn versions(&self, subject: &str) -> Result<Vec<i32>, ClientError> {
        self.sorted(&format!("/subjects/{}/versions", escape(subject)))
    }

    /// Returns the subjects and versions that have this ID.
    pub(crate) fn versions_of_id(&self, id: i32) -> Result<Vec<(String, i32)>, ClientError> {
        #[derive(Deserialize, PartialEq, Eq, PartialOrd, Ord)]
        struct Use {
            subject: String,
            version: i32,
        }
        let uses: Vec<Use> = self.sorted(&format!("/schemas/ids/{id}/versions"))?;
        Ok(uses.into_iter().map(|it| (it.subject, it.version)).collect())
    }

    /// Returns a version of `subject`, or its latest one for `None`.
    pub(crate) fn version(&self, subject: &str, version: Option<i32>) -> Result<Version, ClientError> {
        let version = version.map_or_else(|| "latest".into(), |number| number.to_string());
        self.get(&format!("/subjects/{}/versions/{version}", escape(subject)))
    }

    /// Returns the compatibility level of `subject`, or else the global one.
    pub(crate) fn compatibility(&self, subject: &str) -> Result<Level, ClientError> {
        self.setting(subject, "compatibilityLevel")
    }

    /// Returns the compatibility policy of `subject`, or else the global one.
    pub(crate) fn policy(&self, subject: &str) -> Result<CompatibilityPolicy, ClientError> {
        self.setting(subject, "compatibilityPolicy")
    }

    /// Like [`Self::alias`], but never from the cache, and fails if the subject's settings cannot be read.
    pub(crate) fn current_alias(&self, subject: &str) -> Result<Option<String>, ClientError> {
        match self.get::<Value>(&format!("/config/{}", escape(subject))) {
            Err(error) if error.is_not_found() => Ok(None),
            config => Ok(config?["alias"].as_str().filter(|it| !it.is_empty() && *it != subject).map(String::from)),
        }
    }

    fn setting<T: DeserializeOwned + Default>(&self, subject: &str, name: &str) -> Result<T, ClientError> {
        let setting = |config: Value| T::deserialize(&config[name]).ok();
        match self.get(&format!("/config/{}", escape(subject))).map(setting) {
            Ok(Some(own)) => Ok(own),
            Err(error) if !error.is_not_found() => Err(error),
            _ => Ok(setting(self.get("/config")?).unwrap_or_default()),
        }
    }

    /// Returns the registry's reasons if it would reject this schema as the next version of `subject`.
    pub(crate) fn test(
        &self,
        subject: &str,
        format: Format,
        text: &str,
        references: &[Reference],
    ) -> Result<Result<(), Vec<String>>, ClientError> {
        #[derive(Deserialize)]
        struct Tested {
            is_compatible: bool,
            #[serde(default, deserialize_with = "or_default")]
            messages: Vec<String>,
        }
        let path = format!("/compatibility/subjects/{}/versions?verbose=true", escape(subject));
        let tested: Tested = self.request(Method::POST, &path, Some(schema_request(format, text, references)))?;
        Ok(if tested.is_compatible { Ok(()) } else { Err(tested.messages) })
    }

    /// Deletes the subject or version at `path`.
    pub(crate) fn delete(&self, path: &str) -> Result<(), ClientError> {
        let result = self.request::<Value>(Method::DELETE, path, None);
        // A permanent delete makes records unreadable, which the cache must not hide.
        *self.cache() = Cache::default();
        result.map(drop)
    }

    /// Registers a schema, and returns its ID.
    pub(crate) fn register(&self, subject: &str, format: Format, text: &str) -> Result<i32, ClientError> {
        self.register_with(subject, format, text, &[])
    }

    /// Like [`Self::register`], for a schema that has references.
    pub(crate) fn register_with(
        &self,
        subject: &str,
        format: Format,
        text: &str,
        references: &[Reference],
    ) -> Result<i32, ClientError> {
        #[derive(Deserialize)]
        struct Registered {
            id: i32,
        }
        let path = format!("/subjects/{}/versions", escape(subject));
        self.request(Method::POST, &path, Some(schema_request(format, text, references))).map(|Registered { id }| id)
    }

    /// Returns the version of `subject` that has this schema.
    pub(crate) fn look_up(
        &self,
        subject: &str,
        format: Format,
        text: &str,
        references: &[Reference],
    ) -> Result<Version, ClientError> {
        let path = format!("/subjects/{}", escape(subject));
        self.request(Method::POST, &path, Some(schema_request(format, text, references)))
    }

    /// Registers an Avro schema with the given ID, as the first version of a new subject.
    pub(crate) fn import(&self, subject: &str, text: &str, id: i32) -> Result<(), ClientError> {
        let subject = escape(subject);
        self.request::<Value>(Method::PUT, &format!("/mode/{subject}?force=true"), Some(json!({ "mode": "IMPORT" })))?;
        let body = json!({ "schema": text, "id": id, "version": 1 });
        self.request::<Value>(Method::POST, &format!("/subjects/{subject}/versions"), Some(body)).map(drop)
    }

    /// Returns the JSON at `path`, such as `/schemas/types`.
    pub(crate) fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ClientError> {
        self.request(Method::GET, path, None)
    }

    fn sorted<T: DeserializeOwned + Ord>(&self, path: &str) -> Result<Vec<T>, ClientError> {
        let mut all: Vec<T> = self.get(path)?;
        all.sort();
        Ok(all)
    }

    /// Returns a subject that `test` accepts among those at `path`. A cached response that has one stays valid, so that
    /// records can be read while the registry is down.
    fn find_listed(&self, path: String, test: impl Fn(&str) -> bool) -> Result<Option<String>, ClientError> {
        let find = |subjects: &[String]| subjects.iter().find(|subject| test(subject)).cloned();
        {
            let cache = self.cache();
            match cache.listed.get(&path) {
                Some((_, subjects)) if let Some(found) = find(subjects) => return Ok(Some(found)),
                Some((at, _)) if cache.shows_absence(*at) => return Ok(None),
                Some(_) | None => {}
            }
        }
        let asked_at = Instant::now();
        let subjects = match self.get_unless_failing(&path) {
            Ok(response) => subjects_in(&response),
            Err(error) if error.is_not_found() => Vec::new(),
            // A user may be allowed to read schemas, but not settings.
            Err(error) if error.status == Some(403) && path.starts_with("/config/") => Vec::new(),
            Err(error) => return Err(error),
        };
        let found = find(&subjects);
        insert_bounded(&mut self.cache().listed, path, (asked_at, subjects));
        Ok(found)
    }

    /// Like [`Self::get`], but does not wait again for a registry that has just failed.
    fn get_unless_failing<T: DeserializeOwned>(&self, path: &str) -> Result<T, ClientError> {
        if let Some((_, error)) = self.cache().failures.get(&None).filter(|(at, _)| at.elapsed() < RETRY_AFTER) {
            return Err(error.clone());
        }
        let result = self.get(path);
        if let Some(error) = result.as_ref().err().filter(|error| error.is_general && error.status != Some(403)) {
            insert_bounded(&mut self.cache().failures, None, (Instant::now(), error.clone()));
        }
        result
    }

    fn cache(&self) -> MutexGuard<'_, Cache> {
        self.cache.lock().expect("no holder panics")
    }

    fn cached(&self, id: i32, load: impl FnOnce() -> Result<Schema, ClientError>) -> Result<Schema, ClientError> {
        {
            let cache = self.cache();
            if let Some(schema) = cache.schemas.get(&id) {
                return Ok(schema.clone());
            }
            let mut failures = [Some(id), None].into_iter().filter_map(|key| cache.failures.get(&key));
            let still_holds = |(at, error): &&(Instant, ClientError)| {
                at.elapsed() < RETRY_AFTER && (!error.is_not_found() || cache.shows_absence(*at))
            };
            if let Some((_, error)) = failures.find(still_holds) {
                return Err(error.clone());
            }
        }
        let asked_at = Instant::now();
        let result = load();
        let mut cache = self.cache();
        match &result {
            Ok(schema) => insert_bounded(&mut cache.schemas, id, schema.clone()),
            Err(error) => {
                let key = (!error.is_general).then_some(id);
                // A request that timed out must not count as an old failure at once.
                let at = if error.is_not_found() { asked_at } else { Instant::now() };
                insert_bounded(&mut cache.failures, key, (at, error.clone()));
            }
        }
        result
    }

    fn build(&self, id: i32, version: &Version) -> Result<Schema, ClientError> {
        let references = self.resolve(&version.references)?;
        Schema::parse(version.format, &version.schema, &references)
            .map_err(|error| ClientError::invalid(format!("schema {id} is not valid: {error}")))
    }

    /// Parses a schema that is not registered, with the registered ones that it refers to.
    pub(crate) fn parse_text(
        &self,
        format: Format,
        text: &str,
        references: &[Reference],
    ) -> Result<Schema, ClientError> {
        Schema::parse(format, text, &self.resolve(references)?)
            .map_err(|error| ClientError::invalid(format!("the schema is not valid: {error}")))
    }

    fn resolve(&self, references: &[Reference]) -> Result<Vec<lab_formats::Reference>, ClientError> {
        let find = |it: &Reference| {
            // A soft-deleted schema must stay readable, and so must those that it refers to.
            let path = format!("/subjects/{}/versions/{}?deleted=true", escape(&it.subject), it.version);
            self.get(&path).map(|found: Version| (found.schema, found.references))
        };
        resolve(references, find, ClientError::invalid)
    }

    fn request<T: DeserializeOwned>(&self, method: Method, path: &str, body: Option<Value>) -> Result<T, ClientError> {
        let failed = |cause: String| ClientError {
            is_general: true,
            ..ClientError::invalid(format!("cannot use the Schema Registry at {}: {cause}", self.url))
        };
        let mut request = Request::builder().method(method).uri(format!("{}{path}", self.url));
        if let Some(authorization) = &self.authorization {
            request = request.header(header::AUTHORIZATION, authorization.expose());
        }
        let request = request.header(header::ACCEPT, format!("{MEDIA_TYPE}, application/json"));
        let sent = match body {
            Some(body) => {
                request.header(header::CONTENT_TYPE, MEDIA_TYPE).body(body.to_string()).map(|it| self.agent.run(it))
            }
            None => request.body(()).map(|it| self.agent.run(it)),
        };
        let sent = sent.map_err(|error| ClientError::invalid(format!("cannot request {path}: {error}")))?;
        let (status, body) = http::read(sent, MAX_RESPONSE_BYTES).map_err(failed)?;
        if (200..300).contains(&status) {
            return serde_json::from_slice(&body)
                .map_err(|error| failed(format!("its response is not valid: {error}")));
        }
        let body: Value = serde_json::from_slice(&body).unwrap_or_default();
        let code = i32::deserialize(&body["error_code"]).ok();
        let error = match (status, body["message"].as_str(), code) {
            (401, ..) if self.authorization.is_none() => failed("it requires a user and a password".into()),
            (401, ..) => failed("it rejected the user or the password".into()),
            (_, Some(message), Some(code)) => ClientError {
                is_general: status >= 500,
                ..ClientError::invalid(format!("the Schema Registry responded with error {code}: {message}"))
            },
            _ => failed(format!("it responded with HTTP status {status}")),
        };
        Err(ClientError { status: Some(status), code, ..error })
    }
}

fn schema_request(format: Format, text: &str, references: &[Reference]) -> Value {
    let mut request = json!({ "schemaType": format, "schema": text });
    if !references.is_empty() {
        request["references"] = json!(references);
    }
    request
}

/// Returns the subjects in a list of names or of versions, or the alias in a configuration, without their contexts.
fn subjects_in(response: &Value) -> Vec<String> {
    let listed = response.as_array().into_iter().flatten().map(|item| item.get("subject").unwrap_or(item));
    let names = listed.chain(response.get("alias")).filter_map(Value::as_str).filter(|name| !name.is_empty());
    let in_context = |name: &str| Some(name.strip_prefix(":.")?.split_once(':')?.1.to_owned());
    names.map(|name| in_context(name).unwrap_or_else(|| name.into())).collect()
}

/// Inserts an entry, and first evicts an arbitrary one if the map is full.
fn insert_bounded<K: Clone + Eq + std::hash::Hash, V>(map: &mut HashMap<K, V>, key: K, value: V) {
    if let Some(evicted) = map.keys().next().filter(|_| map.len() >= MAX_CACHED).cloned() {
        map.remove(&evicted);
    }
    map.insert(key, value);
}
