//! The released names of `lab-sim`.

pub mod fidelity {
    pub use lab_sim::fidelity::{
        Area, Cause, ResponseDifference, SIMPLIFICATIONS, Simplification, in_area, known_differences, of_area,
        response_differences, served,
    };
}

pub mod goal {
    pub use lab_sim::goal::{
        Evidence, Expr, Fact, GoalError, Learner, ProcessingAnomaly, Scope, Value, Words, vocabulary,
    };

    #[deprecated(since = "0.3.0", note = "renamed to `ProcessingAnomaly`")]
    pub type Mishap = ProcessingAnomaly;
}

pub mod program {
    pub use lab_sim::program::{Process, Program};
}

pub mod recording {
    pub use lab_sim::recording::{Header, Recorder, Recording, ReplayError, Replayed, Sink};
}

pub mod sim {
    #[doc(hidden)]
    pub use lab_sim::sim::{
        Choice, Draft, ExternalResponse, GroupSpec, Halt, History, Line, Load, MEASURES, Measure, Outcome, TopicSpec,
        Traffic, WhatIf, broker_endpoint, controller_endpoint, interesting, parse_action, print_action, read_action,
        scenarios, settings, starts, unescape, visible, write,
    };

    #[doc(inline)]
    pub use lab_sim::sim::{LinkError, Scenario, ScenarioError, Session, World};

    #[doc(hidden)]
    pub use crate::deprecated::SCENARIOS;
    #[deprecated(since = "0.3.0", note = "renamed to `ScenarioError`")]
    pub type Mistake = ScenarioError;
    #[deprecated(since = "0.3.0", note = "renamed to `ExternalResponse`")]
    #[doc(hidden)]
    pub use lab_sim::sim::ExternalResponse as Answer;

    #[doc(hidden)]
    pub mod check {
        pub use lab_sim::sim::check::{Broken, Checks, Findings, Lost};
    }

    #[doc(hidden)]
    pub mod compare {
        pub use lab_sim::sim::compare::{Comparison, Difference, Side, compare, differences};
    }

    #[doc(hidden)]
    pub mod facts {
        pub use lab_sim::sim::facts::{ConnFacts, Pending, Sent, TopicNames, describe, unknown};
    }

    #[doc(hidden)]
    pub mod fuzz {
        pub use lab_sim::sim::fuzz::{
            ALL, ANY, ANY_CONSUMER_GROUPS, ANY_DISKS, ANY_OPERATIONS, ANY_QUORUM, ANY_SECURITY, ANY_SHARE_GROUPS,
            ANY_STORAGE, ANY_STREAMS_GROUPS, ANY_TIERED, BUILT, GROUPS, Outcome, PIPELINES, Shrink, reach, run,
            scenario, world_at,
        };
    }

    #[doc(hidden)]
    pub mod reach {
        pub use lab_sim::sim::reach::{Reach, Row};
    }

    #[doc(hidden)]
    pub mod script {
        pub use lab_sim::sim::script::run;
    }

    #[doc(hidden)]
    pub mod timeline {
        pub use lab_sim::sim::timeline::{Branch, Timeline};
    }

    #[doc(hidden)]
    pub mod trial {
        pub use lab_sim::sim::trial::begin;
    }
}
