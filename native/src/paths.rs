//! The public paths of the modules, which do not name their layers, with the deprecated names of earlier releases.

pub use crate::{
    base::{clock, disk, properties},
    client::{clients, terminal},
    cluster::attach,
};

pub mod admin {
    pub use crate::client::{admin::*, clients::perform};

    #[deprecated(since = "0.3.0", note = "renamed to `kafka_error`")]
    pub use crate::client::admin::kafka_error as refused;
}

pub mod driver {
    pub use crate::base::driver::*;

    #[deprecated(since = "0.3.0", note = "renamed to `TappedFrame`")]
    pub type Passing<'a> = TappedFrame<'a>;
}

pub mod http {
    pub use crate::{cluster::http::*, server::node::endpoint::*};

    pub mod metrics {
        pub use crate::server::node::metrics::*;

        #[deprecated(since = "0.3.0", note = "renamed to `NodeMetrics`")]
        pub type NodeFigures = NodeMetrics;
    }
}

pub mod lesson {
    pub use crate::cluster::lesson::*;

    #[deprecated(since = "0.3.0", note = "renamed to `clients`")]
    pub use self::clients as class;

    pub mod clients {
        pub use crate::client::workload::clients::*;

        #[deprecated(since = "0.3.0", note = "renamed to `ClientsReport`")]
        pub type Told = ClientsReport;
    }

    pub mod prepare {
        pub use crate::client::workload::prepare::*;

        #[deprecated(since = "0.3.0", note = "renamed to `delete_groups`")]
        pub use crate::client::workload::prepare::delete_groups as forget_groups;
    }
}

pub mod node {
    pub use crate::{base::random::*, server::node::*};

    pub mod channel {
        pub use crate::server::node::channel::*;

        #[deprecated(since = "0.3.0", note = "renamed to `RequestMetrics`")]
        pub type RequestFigures = RequestMetrics;
        #[deprecated(since = "0.3.0", note = "renamed to `NodeMessage`")]
        pub use crate::server::node::channel::NodeMessage as News;
        #[deprecated(since = "0.3.0", note = "renamed to `CapturedFrame`")]
        pub type KeptFrame = CapturedFrame;
    }
}

pub mod supervisor {
    pub use crate::cluster::supervisor::*;

    pub mod control {
        pub use crate::cluster::supervisor::control::*;

        #[deprecated(since = "0.3.0", note = "renamed to `request`")]
        pub use crate::cluster::supervisor::control::request as ask;
    }

    pub mod layout {
        pub use crate::cluster::supervisor::layout::*;

        #[deprecated(since = "0.3.0", note = "renamed to `ClusterSpec`")]
        pub type Wish = ClusterSpec;
    }
}
