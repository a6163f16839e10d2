//! Items that retryscope's own crates and tests share. They are not part of the API, and can change in any release.
//!
//! This module only re-exports. Each item is defined in the module of its subject.

pub use crate::judgement::caveat;
pub use crate::model::currency::Currency;
pub use crate::model::effect::argument::DisplayedArgument;
pub use crate::trace::key_miss::why_not_deduplicated;

pub mod advise {
    pub use crate::advise::ci::CiSearch;
    pub use crate::advise::given::{Certainty, GivenAnswers};
    pub use crate::advise::limits::describe_refusal;
    pub use crate::advise::questionnaire::{
        RETENTION, all_questions, answer_index_in, answer_text_in, default_task, is_relevant, is_same_spec,
        questions_on_screen, retention_answer, spec_with_answers,
    };
    pub use crate::advise::ticket::{Outlook, Ticket, TicketLine, TicketVerdict, service_title};
}

pub mod argument_names {
    pub use crate::model::wording::names::{
        identifies_payment, is_card_token, is_normalized_name_volatile, is_volatile, normalized,
    };
}

pub mod assumption {
    pub use crate::search::assumption::setting::decisive_settings;
    pub use crate::search::assumption::{
        Assumption, AssumptionKind, PERSON_MUST_WAIT_SENTENCE, contradicted_by, describe_harms, if_clause_suffix, of,
        relies_on_permanent_keys,
    };
    pub use crate::search::culprit::CulpritSetting;
    pub use crate::search::safety::assumed::{Assumptions, FailedAssumption, crash_hint, describe_harm};
}

pub mod challenge {
    pub use crate::challenge::built_in::HEADINGS;
    pub use crate::challenge::game::deadlines::{Deadline, DeadlineKind, deadlines_at};
    pub use crate::challenge::game::search::GameSearchResult;
    pub use crate::challenge::game::{Game, Move, PlayedMove, StopReason};
    pub use crate::challenge::judge::GradedSubmission;
    pub use crate::challenge::monitor::SearchMonitor;
    pub use crate::challenge::rules::Exclusion;
    pub use crate::challenge::rules::{ChallengeRules, Goal};
    pub use crate::challenge::search::Moves;

    pub use crate::challenge::trick::Trick;
}

pub mod circumstance {
    pub use crate::model::circumstance::{Circumstance, CircumstanceKind, Rewording};
}

pub mod coverage {
    pub use crate::search::coverage::{
        ExtraRunOutcome, describe_bounds, describe_ordinary_events, describe_tested, describe_trigger,
        describe_untested, extra_run_outcomes, without_copies,
    };
}

pub mod details {
    pub use crate::sim::details::topics::{Topic, by_topic};
}

pub mod fault {
    pub use crate::model::fault::describe::in_prose;
    pub use crate::model::fault::presets::summary_descriptions;
}

pub mod joiner {
    pub use crate::model::joiner::escape_joiners;
}

pub mod json {
    pub use crate::model::json::error::with_schema_hints;
}

pub mod judgement {
    pub use crate::judgement::{Judgement, outcome_of_run};
    pub use crate::trace::expectations::meets_default_expectation;
}

pub mod lesson {
    pub use crate::lesson::check::ineffective_marks;
    pub use crate::lesson::folding::{SNIPPET_LINES_MAX, fold_statement};
    pub use crate::lesson::form::SCHEMA;
    pub use crate::lesson::presentation::*;
    pub use crate::lesson::retelling::quiz_about;
    #[cfg(feature = "schema")]
    pub use crate::lesson::schema::derive_schema;
    pub use crate::lesson::staging::{Bar, Comparison, NextStep, PageStop, RecipeDecision, Step, StopPoint};
    pub use crate::lesson::template::{AdaptedLesson, full_text_with_rewording};
}

pub mod live {
    pub use crate::sim::live::input::{break_off_upstream, fail_at_gateway, lost_response};
    pub use crate::sim::live::overwrites::{ResourceWrite, declare_next_write, identical_overwrite_count};
}

pub mod names {
    pub use crate::trace::names::*;
    pub use crate::trace::story::brief::{headline_in, screen_sentence};
    pub use crate::trace::story::vocabulary::Vocabulary;
}

pub mod outcome {
    pub use crate::model::kind::words::{OutcomeWords, outcome_words};
}

pub mod recipe {
    pub use crate::lesson::outline::code_outline;
    pub use crate::recipe::vendor::{cites_own_source, mark_retention_as_guessed};
    pub use crate::recipe::{COMMAND, GUARD_HINT, PINNING_SUMMARY, REPORT_UNKNOWN, STARTER_HINT, STEPS, fix};
}

pub mod report {
    pub use crate::report::outline::ReportLength;
    pub use crate::report::unreleased::*;

    /// The reports of `advise`, for any scenario file.
    pub mod advice_report {
        pub use crate::report::advise::{json, markdown, text};
    }
}

pub mod search {
    pub use crate::search::explore::size::highest_estimate;
    pub use crate::search::fix::every_plan::{SweepUntil, run_plans};
}

pub mod spec {

    #[cfg(feature = "schema")]
    pub use crate::model::spec::schema::schema_of_file;
    pub use crate::model::spec::{PinOptions, RunSpec, SetupDescription};
}

pub mod steps {
    pub use crate::sim::record::wait_before_resend;
    pub use crate::trace::steps::*;
}

pub mod what_if {
    pub use crate::sim::alternatives::delay::delay_in;
    pub use crate::what_if::{NoRunReason, RunChange, WhatIfQuestion, has_error_after_first_effect, has_restart};
}
