//! The errors of the REST API, with Confluent's error codes.

use std::fmt::Display;

/// An error code of the REST API. Its first three digits are the HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Code {
    BadRequest = 400,
    Unauthorized = 401,
    Forbidden = 403,
    NotFound = 404,
    MethodNotAllowed = 405,
    NotAcceptable = 406,
    BodyTooLarge = 413,
    UnsupportedMediaType = 415,
    WrongHost = 421,
    Unprocessable = 422,
    Unhealthy = 503,
    SubjectNotFound = 40401,
    VersionNotFound = 40402,
    SchemaNotFound = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    NoSubjectConfig = 40408,
    NoSubjectMode = 40409,
    Incompatible = 40901,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidLevel = 42203,
    InvalidMode = 42204,
    NotPermitted = 42205,
    ReferenceExists = 42206,
    InvalidSubject = 42208,
    SchemaTooLarge = 42209,
    /// Kafka rejected the operation, or the topic is unusable.
    Store = 50001,
    /// Kafka is unavailable. The store retries such an error until the request's deadline.
    Timeout = 50002,
}

impl Code {
    pub(super) fn status(self) -> u16 {
        let code = self as u16;
        if code > 999 { code / 100 } else { code }
    }

    pub(super) fn because(self, message: impl Into<String>) -> ApiError {
        ApiError { code: self, message: message.into() }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ApiError {
    pub(super) code: Code,
    pub(super) message: String,
}

pub(super) type ApiResult<T = ()> = Result<T, ApiError>;

// Clients and their tests match the first words of these messages.
impl ApiError {
    pub(super) fn no_subject(subject: &str) -> Self {
        Code::SubjectNotFound.because(format!("Subject '{subject}' not found."))
    }

    pub(super) fn no_version(version: i32) -> Self {
        Code::VersionNotFound.because(format!("Version {version} not found."))
    }

    pub(super) fn invalid_schema(cause: impl Display) -> Self {
        Code::InvalidSchema.because(format!("Invalid schema: {cause}"))
    }

    pub(super) fn unsupported(feature: &str) -> Self {
        Code::NotPermitted.because(format!("Kafka Lab's Schema Registry does not support {feature}."))
    }

    pub(super) fn is_transient(&self) -> bool {
        self.code == Code::Timeout
    }
}
