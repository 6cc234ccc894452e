//! The released names of `lab-protocol`.

pub mod acl {
    pub use lab_protocol::acl::{
        AclBinding, AclFilter, AclOperation, AuthorizerSettings, CLUSTER_NAME, Cidr, PatternType, Permission,
        ResourceKind, STANDARD_AUTHORIZER, WILDCARD, WILDCARD_PRINCIPAL, check_config,
    };
}

pub mod assign {
    pub use lab_protocol::assign::{Assignment, Assignor, Member, ReplicaRacks, by_topic, flat};
}

pub mod authorize {
    pub use lab_protocol::authorize::{
        Acl, Operation, Resource, ResourceType, authorized_operations, is_allowed, may, operation,
    };

    pub use crate::deprecated::authorize;
}

pub mod config {
    pub use lab_protocol::config::{
        AdvertisedListener, DEFAULT_LISTENER, NodeConfig, RACK_AWARE_REPLICA_SELECTOR, Voter, check_replica_selector,
    };

    pub mod fields {
        pub use lab_protocol::config::fields::{
            FIELDS, Field, LISTENER_ACTED_ON, NODE_ACTED_ON, TOPIC_ACTED_ON, default_of_field, field,
            is_acted_on_per_listener,
        };
    }

    pub mod table {
        pub use lab_protocol::config::table::{
            ConfigKey, Kind, Scope, Synonym, Update, broker_key, broker_kind, broker_synonyms, key, keys, listener_key,
        };
    }

    pub mod value {
        pub use lab_protocol::config::value::{Limit, duration_ms, int, integer, invalid, items, trim};
    }
}

pub mod release {
    pub use lab_protocol::release::Release;
}

pub mod security {
    pub use lab_protocol::security::{
        ClientSecurity, Login, Mechanism, Nonces, Secret, SecretSource, SecurityProtocol, constant_time_eq, file_path,
    };
    pub use lab_server::security::{APIS, SecurityContext, respond, validate};

    #[deprecated(since = "0.3.0", note = "renamed to `SecurityContext`")]
    pub use lab_server::security::SecurityContext as Asked;
    #[deprecated(since = "0.3.0", note = "renamed to `respond`")]
    pub use lab_server::security::respond as answer;

    pub mod exchange {
        pub use lab_protocol::security::exchange::{ClientExchange, SaltedPasswordCache};
    }

    pub mod jaas {
        pub use lab_protocol::security::jaas::{LoginModule, parse, parse_file, quote};
    }

    pub mod listener {
        pub use lab_protocol::security::listener::{
            CONTROLLER_NAMES, JWKS_URL, PROTOCOL_MAP, TOKEN_URL, controller_listener, controller_security,
            enabled_mechanisms, inter_broker_security, is_store_key, jaas_options, jwks_urls, mechanism_key,
            mechanism_setting, protocol, required_protocol, setting,
        };
    }

    pub mod scram {
        pub use lab_protocol::security::scram::{
            Challenge, ClientFirst, MAX_ITERATIONS, MIN_ITERATIONS, credential, credential_from_salted, keys,
            salted_password, split_gs2_header,
        };
    }
}

pub mod wire;
