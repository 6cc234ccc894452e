//! The keys, passwords and security settings of a cluster created by `up --secure` or `dev --secure`.
//!
//! Brokers have one `SASL_SSL` listener, on which clients and other brokers log in with SCRAM. Controllers use mutual
//! TLS, because SCRAM credentials are stored in the metadata log, which needs a quorum first.

use std::{
    fs::{self, DirBuilder},
    os::unix::fs::DirBuilderExt,
    path::{Path, PathBuf},
};

use lab_browse::command::quote;
use lab_common::id::NodeKind;
use lab_protocol::{
    config::value,
    security::{Mechanism, Secret, scram},
    wire::metadata_records::UserScramCredentialRecord,
};

use super::{
    certificates, configs, confine,
    files::{read_properties, replace_private_file},
    layout::{CONFIG_FILE, ClusterFile, Layout, NodeEntry},
};
use crate::{
    base::{
        failure::{Failure, Outcome, While},
        http_login::HttpLogin,
        properties,
        random::random_secret,
        text::{Comments, Decoded, decode},
    },
    server::node::restrict_to_owner,
};

/// The name of the directory, inside the cluster directory, that holds the CA, the passwords and the client files.
pub(super) const DIRECTORY: &str = "credentials";
/// The mechanisms for which each user has credentials. The generated files use the first.
const MECHANISMS: [Mechanism; 2] = [Mechanism::ScramSha512, Mechanism::ScramSha256];
/// The super user that the commands and the page log in as.
const ADMIN: &str = "admin";
/// A user for applications, which has no ACLs at first.
const APP: &str = "app";
/// The super user with which brokers log in to each other.
const BROKER: &str = "broker";
const CA: &str = "ca.pem";
const CA_KEY: &str = "ca.key";
const PASSWORDS: &str = "passwords.properties";
const KEYSTORE: &str = "keystore.pem";

/// An HTTP server of a secured cluster. Each has a user of its own, so that Prometheus cannot delete schemas.
#[derive(Clone, Copy)]
pub(crate) enum Service {
    Registry,
    Metrics,
}

impl Service {
    fn user(self) -> &'static str {
        match self {
            Self::Registry => "registry",
            Self::Metrics => "metrics",
        }
    }

    /// Returns the file with the user's password, which is beside each of the cluster's client files.
    pub(crate) fn password_file(self, client_file: &Path) -> PathBuf {
        client_file.with_file_name(format!("{}.password", self.user()))
    }

    /// Reads the login from the directory of `client_file`.
    pub(crate) fn login(self, client_file: &Path) -> Outcome<HttpLogin> {
        let path = self.password_file(client_file);
        match read_required(&path)?.unchecked().trim() {
            "" => Err(Failure::new(format!("{} is empty", path.display())).next("Delete it, and restart the cluster.")),
            password => Ok(HttpLogin::new(self.user(), password)),
        }
    }
}

/// Returns the path of the administrator's client properties, for the secured cluster in `cluster_dir`.
pub(crate) fn admin_config(cluster_dir: &Path) -> PathBuf {
    cluster_dir.join(DIRECTORY).join(format!("{ADMIN}.properties"))
}

/// Returns the lines that tell the user how to connect to the secured cluster in `cluster_dir`.
pub(crate) fn instructions(cluster_dir: &Path, bootstrap: &str) -> String {
    let dir = cluster_dir.join(DIRECTORY);
    let kcat = quote(&dir.join(format!("{ADMIN}.kcat")).display().to_string());
    format!(
        "secured with SASL_SSL and ACLs. The client files of {ADMIN} (a super user) and {APP} are in {}\n\
         kcat -b {} -F {kcat} -L",
        dir.display(),
        quote(bootstrap)
    )
}

/// Whether `dir` is a credentials directory that `up --secure` created.
pub(super) fn is_generated(dir: &Path) -> bool {
    read_properties(&dir.join(PASSWORDS)).is_ok_and(|text| text.lines().next() == Some(PASSWORDS_HEADER.trim_end()))
}

const PASSWORDS_HEADER: &str = "# The initial passwords of a cluster made by `kafka-lab up --secure`.\n";

/// The credentials directory of a secured cluster, and the users' initial passwords.
#[derive(Debug)]
pub(super) struct Credentials {
    dir: PathBuf,
    users: Vec<(String, Secret)>,
}

impl Credentials {
    /// Generates the passwords for a new cluster in `cluster_dir`. Nothing is written.
    pub(super) fn generate(cluster_dir: &Path) -> Self {
        let users = [ADMIN, APP, BROKER].map(|user| (user.to_owned(), random_secret())).into();
        Self { dir: cluster_dir.join(DIRECTORY), users }
    }

    pub(super) fn read(cluster_dir: &Path) -> Outcome<Self> {
        let dir = cluster_dir.join(DIRECTORY);
        let path = dir.join(PASSWORDS);
        let pairs = properties::load(&read_required(&path)?.unchecked()).doing(|| path.display().to_string())?;
        let users = pairs.into_iter().map(|(user, password)| (user, Secret::new(value::trim(&password))));
        Ok(Self { dir, users: users.collect() })
    }

    /// Returns the users' SCRAM credentials, with which a node is formatted.
    pub(super) fn scram_records(&self) -> Outcome<Vec<UserScramCredentialRecord>> {
        let all = self.users.iter().flat_map(|user| MECHANISMS.map(|mechanism| (user, mechanism)));
        all.map(|((user, password), mechanism)| {
            let salt = random_secret();
            scram::credential(user, mechanism, password.expose(), salt.expose().as_bytes(), scram::MIN_ITERATIONS)
                .doing(|| self.dir.join(PASSWORDS).display().to_string())
        })
        .collect()
    }

    /// Fails if a new cluster in `cluster_dir` would overwrite files that `up --secure` did not create.
    pub(super) fn check_vacant(cluster_dir: &Path) -> Outcome {
        let dir = cluster_dir.join(DIRECTORY);
        if fs::read_dir(&dir).is_ok_and(|mut files| files.next().is_some()) && !is_generated(&dir) {
            return Err(Failure::new(format!("{} holds files that `up --secure` did not create", dir.display()))
                .next("Move them, or give another --dir."));
        }
        confine::reject_link(&dir)
    }

    /// Writes whatever the cluster `layout` lacks: the CA and passwords if it is new, client files and key stores.
    /// `has_new_host` renews the brokers' certificates, which name their host.
    pub(super) fn write(&self, layout: &Layout, has_new_host: bool) -> Outcome {
        let cluster_id = &layout.file.cluster_id;
        if !layout.existed {
            self.create(cluster_id)?;
        }
        confine::reject_link(&self.dir)?;
        // A copy of the cluster directory may have lost its permissions.
        let files = fs::read_dir(&self.dir).into_iter().flatten().flatten().map(|entry| entry.path());
        restrict([self.dir.clone()].into_iter().chain(files));
        self.write_client_files()?;
        for service in [Service::Registry, Service::Metrics] {
            let path = service.password_file(&admin_config(&layout.dir));
            if !path.exists() {
                replace_private_file(&path, random_secret().expose().as_bytes())?;
            }
        }

        // A missing directory is restored only when its node starts.
        for entry in layout.file.nodes.iter().filter(|entry| !layout.existed || entry.dir.exists()) {
            let renew = !layout.existed || has_new_host && entry.kind != NodeKind::Controller;
            Self::write_node(layout, entry, renew)?;
        }
        Ok(())
    }

    /// Writes the passwords and a new certificate authority.
    fn create(&self, cluster_id: &str) -> Outcome {
        // An interrupted start may have left client files with other passwords.
        if is_generated(&self.dir) {
            fs::remove_dir_all(&self.dir).doing(|| format!("cannot remove {}", self.dir.display()))?;
        }
        create_private_dir(&self.dir)?;
        let lines = self.users.iter().map(|(user, password)| properties::line(user, password.expose()) + "\n");
        let text = PASSWORDS_HEADER.to_owned() + &lines.collect::<String>();
        replace_private_file(&self.dir.join(PASSWORDS), text.as_bytes())?;
        let (certificate, key) = certificates::new_authority(cluster_id).doing(|| "cannot generate a CA".into())?;
        replace_private_file(&self.dir.join(CA_KEY), key.as_bytes())?;
        replace_private_file(&self.dir.join(CA), certificate.as_bytes())
    }

    /// Writes the client files that are missing, and updates the path of the CA in the others.
    fn write_client_files(&self) -> Outcome {
        let (ca, mechanism) = (self.dir.join(CA).display().to_string(), MECHANISMS[0].name());
        let common = format!("security.protocol=SASL_SSL\nsasl.mechanism={mechanism}\n");
        for (user, password) in self.users.iter().filter(|(user, _)| user != BROKER) {
            let jaas = properties::line("sasl.jaas.config", &self.jaas_config(user));
            let store = properties::line("ssl.truststore.location", &ca);
            let java = format!("{common}{jaas}\nssl.truststore.type=PEM\n{store}\n");
            let path = self.dir.join(format!("{user}.properties"));
            let stored = read_properties(&path).ok();
            let text = relocate(stored.clone().unwrap_or(java), &self.dir, None);
            // Writing the same text again would replace each byte that is not text.
            if stored.as_ref() != Some(&text) {
                replace_private_file(&path, text.as_bytes())?;
            }

            // librdkafka's format has no escapes.
            let location = format!("ssl.ca.location={ca}");
            let kcat = format!("{common}sasl.username={user}\nsasl.password={}\n{location}\n", password.expose());
            let path = self.dir.join(format!("{user}.kcat"));
            let text = fs::read(&path).map_or(Ok(kcat), |bytes| decode(&bytes).checked(Comments::HashLines));
            let text = text.doing(|| path.display().to_string())?;
            let is_ca = |line: &str| line.starts_with("ssl.ca.location=") && is_generated_ca(Path::new(line));
            let lines = text.lines().map(|line| format!("{}\n", if is_ca(line) { &location } else { line }));
            replace_private_file(&path, lines.collect::<String>().as_bytes())?;
        }
        Ok(())
    }

    /// Creates the directory of the node `entry`, and issues its certificate if it has none, or if `renew` is set.
    ///
    /// A broker that was added gets the principal of node 1 with a key of its own, because the controllers accept
    /// only the principals in `super.users`, which cannot change while they run.
    pub(super) fn write_node(layout: &Layout, entry: &NodeEntry, renew: bool) -> Outcome {
        let path = entry.dir.join(KEYSTORE);
        // The node's data includes the SCRAM credentials.
        create_private_dir(&entry.dir)?;
        restrict([entry.dir.clone(), path.clone(), entry.dir.join(CONFIG_FILE), configs::copy_path(&entry.dir)]);
        if path.exists() && !renew {
            return Ok(());
        }

        let host = properties::address_of(&entry.address).map(|endpoint| endpoint.host).unwrap_or_default();
        let ca_key = read_required(&layout.dir.join(DIRECTORY).join(CA_KEY))?.unchecked();
        let name = format!("node-{}", if layout.file.was_added(entry.id) { 1 } else { entry.id.0 });
        let keystore = certificates::issue(&layout.file.cluster_id, &ca_key, &name, &host);
        replace_private_file(&path, keystore.doing(|| format!("cannot issue {}", path.display()))?.as_bytes())
    }

    /// Returns the security settings for the `server.properties` of the node `entry`.
    pub(super) fn server_properties(&self, file: &ClusterFile, entry: &NodeEntry) -> String {
        let nodes: String = file.nodes.iter().map(|node| format!(";User:CN=node-{}", node.id)).collect();
        let mut settings = vec![
            ("listener.security.protocol.map", "SASL_SSL:SASL_SSL,CONTROLLER:SSL".to_owned()),
            ("listener.name.controller.ssl.client.auth", "required".into()),
            ("ssl.keystore.type", "PEM".into()),
            ("ssl.keystore.location", entry.dir.join(KEYSTORE).display().to_string()),
            ("ssl.truststore.type", "PEM".into()),
            ("ssl.truststore.location", self.dir.join(CA).display().to_string()),
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer".into()),
            ("super.users", format!("User:{ADMIN};User:{BROKER}{nodes}")),
        ];
        if entry.kind != NodeKind::Controller {
            settings.extend([
                ("inter.broker.listener.name", "SASL_SSL".into()),
                ("sasl.enabled.mechanisms", MECHANISMS.map(Mechanism::name).join(",")),
                ("sasl.mechanism.inter.broker.protocol", MECHANISMS[0].name().into()),
                ("listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config", self.jaas_config(BROKER)),
                ("listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config", format!("{SCRAM_MODULE} required;")),
            ]);
        }
        let lines = settings.iter().map(|(key, value)| properties::line(key, value) + "\n");
        format!("# generated by --secure\n{}", lines.collect::<String>())
    }

    fn jaas_config(&self, user: &str) -> String {
        let password = self.users.iter().find(|(name, _)| name == user).map_or("", |(_, password)| password.expose());
        format!("{SCRAM_MODULE} required username=\"{user}\" password=\"{password}\";")
    }
}

const SCRAM_MODULE: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";

/// Returns the `server.properties` of the node `entry`, with the paths of its generated stores updated to the current
/// location of the cluster directory.
pub(super) fn relocate_stores(text: String, entry: &NodeEntry) -> String {
    relocate(text, &entry.dir.with_file_name(DIRECTORY), Some(&entry.dir))
}

/// Points `text`, a copy of the `server.properties` of the node `model`, at the key store in `node_dir`. A key store that
/// the user has configured instead of the generated one is kept.
pub(super) fn with_own_keystore(text: String, model: &NodeEntry, node_dir: &Path) -> String {
    const KEY: &str = "ssl.keystore.location";
    let pairs = properties::load(&text).unwrap_or_default();
    if pairs.iter().any(|(key, value)| key == KEY && Path::new(value) == model.dir.join(KEYSTORE)) {
        return properties::set(&text, KEY, &node_dir.join(KEYSTORE).display().to_string());
    }
    text
}

/// Points the properties in `text` that name the generated CA or key store at `credentials_dir` and `node_dir`. Kafka
/// needs absolute paths here, and a cluster directory may be copied or moved.
fn relocate(mut text: String, credentials_dir: &Path, node_dir: Option<&Path>) -> String {
    for (key, value) in properties::load(&text).unwrap_or_default() {
        let old = Path::new(&value);
        let new = match (key.as_str(), node_dir) {
            ("ssl.truststore.location", _) if is_generated_ca(old) => credentials_dir.join(CA),
            ("ssl.keystore.location", Some(dir))
                if old.ends_with(KEYSTORE) && old.parent().and_then(Path::file_name) == dir.file_name() =>
            {
                dir.join(KEYSTORE)
            }
            _ => continue,
        };
        if new != old {
            text = properties::set(&text, &key, &new.display().to_string());
        }
    }
    text
}

fn is_generated_ca(path: &Path) -> bool {
    path.ends_with(Path::new(DIRECTORY).join(CA))
}

/// Creates `dir`, if it is missing, with access for its owner only.
fn create_private_dir(dir: &Path) -> Outcome {
    DirBuilder::new().recursive(true).mode(0o700).create(dir).doing(|| format!("cannot create {}", dir.display()))
}

/// Restricts `paths` to their owner. Symbolic links are skipped, because their targets may be outside the cluster.
fn restrict(paths: impl IntoIterator<Item = PathBuf>) {
    paths.into_iter().filter(|path| !path.is_symlink()).for_each(|path| restrict_to_owner(&path));
}

fn read_required(path: &Path) -> Outcome<Decoded> {
    fs::read(path).map(|bytes| decode(&bytes)).map_err(|error| {
        Failure::new(format!("cannot read {}, which a secured cluster needs: {error}", path.display()))
            .next("Restore the file, or delete the cluster and its data with `kafka-lab up --fresh --secure`.")
    })
}
