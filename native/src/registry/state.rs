//! The registry's state: the result of applying the committed records of `_schemas` in order.

use bytes::Bytes;
use lab_common::sorted::{SortedMap, SortedSet};
use lab_formats::{CompatibilityPolicy, Schema};
use lab_schema::Level;

use super::{
    error::{ApiError, ApiResult, Code},
    record::{Change, Config, Decoded, Definition, Entry, Fingerprint, Key, Mode, Scope, Unreadable, has_content},
    references::{self, Reference},
};

/// The versions of one subject by number, including the soft-deleted ones. Never empty.
pub(super) type Versions = SortedMap<i32, Entry>;

#[derive(Clone, Debug, Default)]
pub(super) struct State {
    /// The offset after the last record that was applied or skipped.
    pub(super) next_offset: i64,
    pub(super) subjects: SortedMap<String, Versions>,
    pub(super) configs: SortedMap<Scope, Config>,
    pub(super) modes: SortedMap<Scope, Mode>,
    /// The subjects and versions that have each ID.
    uses: SortedMap<i32, Vec<(String, i32)>>,
    /// The [known GUIDs](Definition::known_guids) of each version, with its subject and number.
    guids: SortedSet<(String, String, i32)>,
    /// The IDs that each schema has had.
    ids: SortedSet<(Fingerprint, i32)>,
    /// The schema that each ID has stood for, even if it was deleted. An unknown schema has an empty fingerprint.
    owners: SortedMap<i32, Fingerprint>,
    highest_id: i32,
    /// Other encodings of a key that the topic holds. Compaction treats each as a key of its own.
    encodings: SortedMap<Key, SortedSet<Bytes>>,
    /// The records that were not understood, by key, with their offsets.
    unreadable: SortedMap<Bytes, (i64, Unreadable)>,
}

impl State {
    /// Returns a state from which to read the topic again at `offset`. It keeps only the IDs that have been used.
    pub(super) fn emptied(&self, offset: i64) -> Self {
        Self { next_offset: offset, owners: self.owners.clone(), highest_id: self.highest_id, ..Self::default() }
    }

    /// Applies the committed record at `offset`.
    pub(super) fn apply(&mut self, offset: i64, raw_key: &[u8], record: Decoded) {
        assert!(offset >= self.next_offset, "the record at offset {offset} is applied twice");
        self.unreadable.remove(raw_key);
        match record {
            Decoded::NoEffect => {}
            Decoded::Unreadable(record) => {
                record.ids.iter().for_each(|id| self.reserve(*id, "".into()));
                self.unreadable.insert(Bytes::copy_from_slice(raw_key), (offset, record));
            }
            Decoded::Change(change) => {
                let key = change.key();
                if key.encode().as_bytes() != raw_key {
                    self.encodings.entry(key).or_default().insert(Bytes::copy_from_slice(raw_key));
                }
                self.change(change);
            }
        }
    }

    /// Skips the ID of an aborted record, so that even a `read_uncommitted` consumer never sees it with two schemas.
    pub(super) fn skip_aborted(&mut self, record: &Decoded) {
        if let Decoded::Change(Change::Schema { entry: Some(entry), .. }) = record {
            self.highest_id = self.highest_id.max(entry.id);
        }
    }

    fn change(&mut self, change: Change) {
        match change {
            Change::Schema { subject, version, entry } => self.put(subject, version, entry),
            Change::Config(scope, Some(config)) => _ = self.configs.insert(scope, config),
            Change::Config(scope, None) => _ = self.configs.remove(&scope),
            Change::Mode(scope, Some(mode)) => _ = self.modes.insert(scope, mode),
            Change::Mode(scope, None) => _ = self.modes.remove(&scope),
            Change::DeleteSubject(subject, up_to) => {
                if let (Some(versions), Some(up_to)) = (self.subjects.get_mut(&subject), up_to) {
                    versions.range_mut(..=up_to).for_each(|(_, entry)| entry.is_deleted = true);
                }
            }
            Change::ClearSubject(scope) => {
                let is_cleared = |subject: &str| scope.as_ref().is_none_or(|only| only == subject);
                let cleared = self.entries().filter(|(subject, _, entry)| entry.is_deleted && is_cleared(subject));
                let cleared: Vec<_> = cleared.map(|(subject, version, _)| (subject.to_owned(), version)).collect();
                cleared.into_iter().for_each(|(subject, version)| self.put(subject, version, None));
            }
            Change::Reserve(id, fingerprint) => self.reserve(id, fingerprint),
        }
    }

    fn reserve(&mut self, id: i32, fingerprint: Fingerprint) {
        self.highest_id = self.highest_id.max(id);
        self.owners.entry(id).or_insert(fingerprint);
    }

    fn put(&mut self, subject: String, version: i32, entry: Option<Entry>) {
        let guids = |entry: &Entry| entry.definition.known_guids().map(|guid| (guid, subject.clone(), version));
        for guid in self.entry(&subject, version).map(guids).into_iter().flatten() {
            self.guids.remove(&guid);
        }
        self.guids.extend(entry.iter().flat_map(guids));

        let new_id = entry.as_ref().map(|entry| entry.id);
        let versions = self.subjects.entry(subject.clone()).or_default();
        let old = match entry {
            Some(entry) => {
                self.highest_id = self.highest_id.max(entry.id);
                self.owners.insert(entry.id, entry.definition.fingerprint.clone());
                self.ids.insert((entry.definition.fingerprint.clone(), entry.id));
                versions.insert(version, entry)
            }
            None => versions.remove(&version),
        };
        if versions.is_empty() {
            self.subjects.remove(&subject);
        }
        let (old_id, place) = (old.map(|entry| entry.id), (subject, version));
        if old_id != new_id {
            if let Some(uses) = old_id.and_then(|id| self.uses.get_mut(&id)) {
                let count = uses.len();
                uses.retain(|other| *other != place);
                assert_eq!(uses.len() + 1, count, "a version is listed once under its ID");
            }
            if let Some(id) = new_id {
                self.uses.entry(id).or_default().push(place);
            }
        }
    }

    /// Returns the keys and values of the records that make `changes`. A tombstone is repeated for each encoding of
    /// its key, or else an older record would outlast it.
    pub(super) fn encode(&self, changes: &[Change]) -> Vec<(Bytes, Option<String>)> {
        let mut records = Vec::new();
        let mut reserved = SortedSet::new();
        for change in changes {
            if let Change::Schema { subject, version, entry: None } = change {
                let removed = self.entry(subject, *version).expect("only a stored version is removed");
                assert!(removed.is_deleted, "a soft deletion precedes the permanent one");
                let is_reserved = reserved.contains(&removed.id);
                assert!(is_reserved, "ID {} would be free again after compaction", removed.id);
            }
            if let Change::Reserve(id, _) = change {
                reserved.insert(*id);
            }
            let (key, value) = (change.key(), change.value());
            let others = self.encodings.get(&key).filter(|_| value.is_none()).into_iter().flatten();
            records.extend(others.map(|other| (other.clone(), None)));
            records.push((key.encode().into(), value));
        }
        records
    }

    /// Returns every version of every subject, in order.
    pub(super) fn entries(&self) -> impl Iterator<Item = (&str, i32, &Entry)> {
        let all = self.subjects.iter();
        all.flat_map(|(subject, versions)| versions.iter().map(|(version, entry)| (subject.as_str(), *version, entry)))
    }

    /// Returns the versions that a record may name by `guid`, in the order of [`Self::entries`].
    pub(super) fn known_as(&self, guid: &str) -> impl Iterator<Item = &Entry> {
        let guid = guid.to_ascii_lowercase();
        let from = self.guids.range((guid.clone(), String::new(), i32::MIN)..);
        from.take_while(move |(other, ..)| *other == guid)
            .filter_map(|(_, subject, version)| self.entry(subject, *version))
    }

    /// Returns the versions of `subject`, oldest first.
    pub(super) fn versions(&self, subject: &str, with_deleted: bool) -> Vec<(i32, &Entry)> {
        assert!(self.subjects.get(subject).is_none_or(|all| !all.is_empty()), "a listed subject has a version");
        let all = self.subjects.get(subject).into_iter().flatten();
        all.filter(|(_, entry)| with_deleted || !entry.is_deleted).map(|(version, entry)| (*version, entry)).collect()
    }

    pub(super) fn entry(&self, subject: &str, version: i32) -> Option<&Entry> {
        self.subjects.get(subject)?.get(&version)
    }

    /// Returns a version of `subject`, or its latest one for `None`.
    pub(super) fn find(&self, subject: &str, version: Option<i32>, with_deleted: bool) -> ApiResult<(i32, &Entry)> {
        let versions = self.versions(subject, with_deleted);
        let latest = *versions.last().ok_or_else(|| ApiError::no_subject(subject))?;
        let Some(version) = version else { return Ok(latest) };
        versions.into_iter().find(|(number, _)| *number == version).ok_or_else(|| ApiError::no_version(version))
    }

    /// Returns the versions that have `id`, in the order in which they were registered.
    pub(super) fn uses(&self, id: i32) -> impl DoubleEndedIterator<Item = (&str, i32, &Entry)> {
        let uses = self.uses.get(&id).into_iter().flatten();
        uses.map(|(subject, version)| (subject.as_str(), *version, &self.subjects[subject][version]))
    }

    pub(super) fn definition(&self, id: i32) -> Option<&Definition> {
        self.uses(id).next_back().map(|(.., entry)| &*entry.definition)
    }

    /// Returns the ID of a registered schema with this fingerprint.
    pub(super) fn id_of(&self, fingerprint: &Fingerprint) -> Option<i32> {
        let ids = self.ids.range((fingerprint.clone(), 1)..=(fingerprint.clone(), i32::MAX));
        ids.map(|(_, id)| *id)
            .find(|id| self.definition(*id).is_some_and(|it| it.fingerprint == *fingerprint && !it.is_contract()))
    }

    /// Returns the fingerprint of the schema that has or had `id`.
    pub(super) fn owner(&self, id: i32) -> Option<&Fingerprint> {
        self.owners.get(&id)
    }

    /// Fails if a record that was not understood may hold any ID.
    pub(super) fn check_ids_known(&self) -> ApiResult {
        let Some((key, (offset, record))) = self.unreadable.iter().find(|(_, (_, record))| record.hides_id) else {
            return Ok(());
        };
        Err(Code::Store.because(format!(
            "No new ID can be assigned, because the schema at offset {offset} of _schemas has an unknown ID: {}. \
             Produce a corrected record or a tombstone with its key, {}",
            record.cause,
            String::from_utf8_lossy(key)
        )))
    }

    pub(super) fn next_id(&self) -> ApiResult<i32> {
        self.check_ids_known()?;
        assert!(self.owners.keys().next_back().is_none_or(|id| *id <= self.highest_id), "the next ID was never used");
        self.highest_id.checked_add(1).ok_or_else(|| Code::NotPermitted.because("The highest possible ID is in use."))
    }

    /// Returns the versions of `subject` whose records were not understood.
    pub(super) fn unreadable_versions(&self, subject: &str) -> impl Iterator<Item = i32> {
        self.unreadable.values().filter_map(move |(_, record)| match &record.key {
            Some(Key::Schema { subject: name, version }) if name == subject => Some(*version),
            _ => None,
        })
    }

    /// Fails if `subject` has a version above `after` whose record was not understood.
    pub(super) fn check_readable(&self, subject: &str, after: i32) -> ApiResult {
        let Some(version) = self.unreadable_versions(subject).filter(|version| *version > after).max() else {
            return Ok(());
        };
        let key = Key::Schema { subject: subject.into(), version }.encode();
        Err(Code::Store.because(format!(
            "Version {version} of subject '{subject}' has a record in _schemas that cannot be read. Produce a \
             corrected record or a tombstone with its key, {key}"
        )))
    }

    /// Like [`Self::find`], but fails rather than return an older version as the latest.
    pub(super) fn select(&self, subject: &str, version: Option<i32>, with_deleted: bool) -> ApiResult<(i32, &Entry)> {
        let found = self.find(subject, version, with_deleted)?;
        if version.is_none() {
            self.check_readable(subject, found.0)?;
        }
        Ok(found)
    }

    pub(super) fn next_version(&self, subject: &str) -> ApiResult<i32> {
        let last = self.subjects.get(subject).and_then(|versions| versions.keys().next_back().copied());
        let last = self.unreadable_versions(subject).chain(last).max().unwrap_or(0);
        last.checked_add(1).ok_or_else(|| Code::NotPermitted.because("The highest possible version is in use."))
    }

    /// Returns a setting of `scope`, or else the global one.
    fn setting<T>(&self, scope: Option<&str>, field: fn(&Config) -> Option<T>) -> Option<T> {
        [scope.map(String::from), None].iter().find_map(|scope| field(self.configs.get(scope)?))
    }

    pub(super) fn level(&self, scope: Option<&str>) -> Level {
        self.setting(scope, |config| config.level).unwrap_or_default()
    }

    pub(super) fn policy(&self, subject: &str) -> CompatibilityPolicy {
        self.setting(Some(subject), |config| config.policy).unwrap_or_default()
    }

    pub(super) fn normalizes(&self, subject: &str) -> bool {
        self.setting(Some(subject), |config| config.normalize).unwrap_or(false)
    }

    pub(super) fn validates_new_schemas(&self, subject: &str) -> bool {
        self.setting(Some(subject), |config| config.validate_new_schemas).unwrap_or(true)
    }

    /// Returns a setting with which another registry would add a data contract to each new version of `subject`.
    pub(super) fn contract_setting(&self, subject: &str) -> Option<&'static str> {
        let configs = [Some(subject.to_owned()), None].map(|scope| self.configs.get(&scope));
        let is_set = |name: &str| configs.iter().flatten().any(|it| it.other.get(name).is_some_and(has_content));
        ["defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet"].into_iter().find(|it| is_set(it))
    }

    /// Returns the subject for which `subject` is an alias, or else `subject` itself.
    pub(super) fn unaliased<'a>(&'a self, subject: &'a str) -> &'a str {
        let alias = self.configs.get(&Some(subject.into())).and_then(|config| config.alias.as_deref());
        alias.filter(|alias| !alias.is_empty()).unwrap_or(subject)
    }

    pub(super) fn mode(&self, scope: Option<&str>) -> Mode {
        let global = self.modes.get(&None).copied().unwrap_or_default();
        let own = self.modes.get(&scope.map(String::from)).filter(|_| global != Mode::ReadOnlyOverride);
        own.copied().unwrap_or(global)
    }

    pub(super) fn check_writable(&self, scope: Option<&str>) -> ApiResult {
        if matches!(self.mode(scope), Mode::ReadOnly | Mode::ReadOnlyOverride) {
            let name = scope.map_or_else(|| "The registry".into(), |subject| format!("Subject '{subject}'"));
            return Err(Code::NotPermitted.because(format!("{name} is in read-only mode.")));
        }
        Ok(())
    }

    /// Returns the texts of all schemas that `direct` lead to.
    pub(super) fn resolve(&self, direct: &[Reference]) -> ApiResult<Vec<lab_formats::Reference>> {
        let find = |it: &Reference| match self.entry(&it.subject, it.version) {
            Some(entry) => Ok((entry.definition.text.clone(), entry.definition.references.clone())),
            None => Err(missing_reference(it)),
        };
        references::resolve(direct, find, ApiError::invalid_schema)
    }

    /// Parses a stored schema.
    pub(super) fn parse(&self, definition: &Definition) -> ApiResult<Schema> {
        let references = self.resolve(&definition.references)?;
        Schema::parse(definition.format, &definition.text, &references).map_err(ApiError::invalid_schema)
    }
}

pub(super) fn missing_reference(Reference { name, subject, version }: &Reference) -> ApiError {
    ApiError::invalid_schema(format!(
        "reference {name} needs version {version} of subject '{subject}', which does not exist"
    ))
}
