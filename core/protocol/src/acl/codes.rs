//! The enumerations in an ACL, with Kafka's names and wire codes.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

macro_rules! codes {
    ($(#[$doc:meta])* $kind:ident, $noun:literal: $($variant:ident = $code:literal, $name:literal;)*) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
        #[serde(rename_all = "SCREAMING_SNAKE_CASE")]
        #[repr(i8)]
        pub enum $kind {
            /// A code that this release does not define.
            Unknown = 0,
            /// Matches every value. It is valid only in a filter.
            Any = 1,
            $($variant = $code,)*
        }

        impl $kind {
            pub const fn from_code(code: i8) -> Self {
                match code {
                    1 => Self::Any,
                    $($code => Self::$variant,)*
                    _ => Self::Unknown,
                }
            }

            pub const fn code(self) -> i8 {
                self as i8
            }

            /// The name of Kafka's constant, in upper case with underscores.
            pub const fn name(self) -> &'static str {
                match self {
                    Self::Unknown => "UNKNOWN",
                    Self::Any => "ANY",
                    $(Self::$variant => $name,)*
                }
            }
        }

        impl fmt::Display for $kind {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(self.name())
            }
        }

        impl FromStr for $kind {
            type Err = String;

            /// Parses a name, ignoring case, hyphens and underscores.
            fn from_str(text: &str) -> Result<Self, String> {
                let code = find_code(text, $noun, &[$(($code, $name),)*])?;
                Ok(Self::from_code(code))
            }
        }
    };
}

fn find_code(text: &str, noun: &str, names: &[(i8, &str)]) -> Result<i8, String> {
    let letters = |name: &str| name.replace(['-', '_'], "").to_ascii_lowercase();
    let requested = letters(text);
    let found = names.iter().chain(&[(1, "ANY")]).find(|(_, name)| letters(name) == requested);
    found.map(|&(code, _)| code).ok_or_else(|| {
        let known: Vec<String> = names.iter().map(|(_, name)| keyword(name)).collect();
        format!("unknown {noun} `{text}`. Use one of: {}", known.join(", "))
    })
}

/// Converts the name of a constant to its form in an ACL's text, such as `describe-configs`.
pub(super) fn keyword(name: &str) -> String {
    name.to_ascii_lowercase().replace('_', "-")
}

codes! {
    /// The type of resource that an ACL protects (Kafka: `ResourceType`).
    ResourceKind, "resource type":
    Topic = 2, "TOPIC";
    Group = 3, "GROUP";
    Cluster = 4, "CLUSTER";
    TransactionalId = 5, "TRANSACTIONAL_ID";
    DelegationToken = 6, "DELEGATION_TOKEN";
    User = 7, "USER";
}

codes! {
    /// How an ACL's name is compared with the name of a resource (KIP-290). `Match` is valid only in a filter, where
    /// it selects every ACL that applies to the named resource.
    PatternType, "pattern type":
    Match = 2, "MATCH";
    Literal = 3, "LITERAL";
    Prefixed = 4, "PREFIXED";
}

codes! {
    /// The operation that an ACL allows or denies.
    AclOperation, "operation":
    All = 2, "ALL";
    Read = 3, "READ";
    Write = 4, "WRITE";
    Create = 5, "CREATE";
    Delete = 6, "DELETE";
    Alter = 7, "ALTER";
    Describe = 8, "DESCRIBE";
    ClusterAction = 9, "CLUSTER_ACTION";
    DescribeConfigs = 10, "DESCRIBE_CONFIGS";
    AlterConfigs = 11, "ALTER_CONFIGS";
    IdempotentWrite = 12, "IDEMPOTENT_WRITE";
    CreateTokens = 13, "CREATE_TOKENS";
    DescribeTokens = 14, "DESCRIBE_TOKENS";
    TwoPhaseCommit = 15, "TWO_PHASE_COMMIT";
}

codes! {
    /// Whether an ACL allows or denies its operation (Kafka: `AclPermissionType`).
    Permission, "permission":
    Deny = 2, "DENY";
    Allow = 3, "ALLOW";
}

impl ResourceKind {
    /// The operations that apply to this type of resource (`AclEntry.supportedOperations`).
    pub const fn operations(self) -> &'static [AclOperation] {
        use AclOperation::{
            Alter, AlterConfigs, ClusterAction, Create, CreateTokens, Delete, Describe, DescribeConfigs,
            DescribeTokens, IdempotentWrite, Read, TwoPhaseCommit, Write,
        };
        match self {
            Self::Topic => &[Read, Write, Create, Describe, Delete, Alter, DescribeConfigs, AlterConfigs],
            Self::Group => &[Read, Describe, Delete, DescribeConfigs, AlterConfigs],
            Self::Cluster => &[Create, ClusterAction, DescribeConfigs, AlterConfigs, IdempotentWrite, Alter, Describe],
            Self::TransactionalId => &[Describe, Write, TwoPhaseCommit],
            Self::DelegationToken => &[Describe],
            Self::User => &[CreateTokens, DescribeTokens],
            Self::Unknown | Self::Any => &[],
        }
    }
}
