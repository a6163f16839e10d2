//! The advice as a *ticket*: a text that an engineer can paste into an issue tracker and follow literally. The screen,
//! the phone, the copied text and the command's reports all show one [`Ticket`].
//!
//! ```text
//! Stripe (v1): retries can charge a customer twice                `harm`
//! Your client sends a new key with each attempt. If a …
//!
//! In Python or TypeScript, the tested library …                   `procedure`
//! Change the client (pin the key):
//! 1. Before sending, insert a record …
//!
//! If it stays "unknown", one person:
//! 1. Puts the record on hold, …
//!
//! Before you deploy, look up …
//!
//! Other changes:                                                  `other_changes`
//! - Raise the timeout to 2 minutes, …
//!
//! Result: none of 659 simulated runs …                            `outlook`
//! Remaining risk: a request that takes over 1 hour can …
//!
//! Based on these answers:                                         `answers`
//! - Service: keys are optional. …
//! ```
//!
//! The sentences are written about a charge, and `Effect::substitute_words` adapts them to the user's task.

mod answers;
mod harm;
mod other_changes;
mod outlook;
mod procedure;

use std::collections::BTreeSet;

use super::Advice;
use crate::model::text::capital;
use crate::recipe::fix::{Changes, FixStep, longest_request_time};
use crate::search::assumption::if_clause_suffix;
use answers::AnswerSummary;
pub use answers::service_title;
pub use outlook::Outlook;
use procedure::{Blanks, Procedure};

#[derive(Clone, Debug)]
pub struct Ticket {
    /// The name of the service, such as `Stripe (v1)`.
    pub service: String,
    pub verdict: TicketVerdict,
    /// A step for the queue, if it precedes the client's steps.
    pub first_step: Option<String>,
    pub procedure: Procedure,
    /// The changes that the procedure does not cover.
    pub other_changes: Vec<String>,
    pub outlook: Outlook,
    /// A paragraph on what the procedure's times rest on.
    pub assumptions: String,
    /// One line about the service, and one about the client.
    pub answers: [String; 2],
}

#[derive(Clone, Debug)]
pub enum TicketVerdict {
    Safe {
        /// Clauses that can follow "if".
        conditions: Vec<String>,
    },
    /// The policy is unsafe, or could not be checked in full.
    NotSafe {
        /// A clause such as `retries can charge a customer twice`.
        summary: String,
        /// Sentences that say how.
        harms: Vec<String>,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TicketLine {
    /// It introduces the lines below it, and has no final punctuation.
    Heading(String),
    /// A step with its number, by which other steps refer to it.
    Step(usize, String),
    Bullet(String),
    Text(String),
}

impl TicketLine {
    pub fn text(&self) -> String {
        match self {
            Self::Heading(heading) => format!("{heading}:"),
            Self::Step(number, step) => format!("{number}. {step}"),
            Self::Bullet(item) => format!("- {item}"),
            Self::Text(text) => text.clone(),
        }
    }

    /// The text with `bullet` before a number, or in place of a dash.
    pub fn text_with_bullet(&self, bullet: &str) -> String {
        match self {
            Self::Step(..) => format!("{bullet}{}", self.text()),
            Self::Bullet(item) => format!("{bullet}{item}"),
            Self::Heading(_) | Self::Text(_) => self.text(),
        }
    }
}

impl Advice {
    /// Writes the ticket. That takes a few hundred simulated runs, so a screen should keep the result.
    pub fn ticket(&self) -> Ticket {
        let own_run = self.spec();
        let changes = if self.is_safe() { self.changes() } else { Some(Changes::for_run(own_run)) };
        let client_changes = changes.as_ref().map_or_default(Changes::client_changes);
        let recommended = changes.as_ref().map_or_else(|| own_run.clone(), Changes::spec_with_client_changes);

        let answers = AnswerSummary::new(self);
        let longest_request = longest_request_time(&recommended).max(longest_request_time(own_run));
        let blanks = Blanks { run: &recommended, lookup: answers.lookup(), longest_request };
        let (first_step, other_steps) = match changes.as_ref().map_or_default(Changes::steps) {
            [lease @ FixStep::Lease(_), rest @ ..] => (Some(lease.sentence(own_run)), rest),
            all => (None, all),
        };
        let mut procedure = Procedure::new(self, &client_changes, &blanks);
        if let Some(agents) = changes.as_ref().and_then(Changes::agents_to_change) {
            procedure.client_heading = format!("{}, in {agents}", procedure.client_heading);
        }
        let sends_once = changes.as_ref().and_then(Changes::reason_to_send_once).is_some();
        Ticket {
            service: service_title(&own_run.settings().contract),
            verdict: harm::verdict(self),
            first_step,
            procedure,
            other_changes: other_changes::list(own_run, &recommended, other_steps, sends_once),
            outlook: match &changes {
                Some(changes) => Outlook::after_changes(self, changes),
                None => Outlook::of_safe_client(self),
            },
            assumptions: blanks.describe_assumptions(),
            answers: [answers.service_line(), answers.client_line()],
        }
    }
}

impl TicketVerdict {
    /// The verdict in one line about `subject`. Several conditions do not fit, and follow in [`Self::reasons`].
    pub fn title(&self, subject: &str) -> String {
        match self {
            Self::NotSafe { summary, .. } => format!("{subject}: {summary}"),
            Self::Safe { conditions } => match conditions.as_slice() {
                [] => format!("{subject}: safe"),
                [only] => format!("{subject}: safe, if {only}"),
                _ => format!("{subject}: safe, if all of these hold:"),
            },
        }
    }

    /// The lines below the title: the harm, or a list of conditions.
    pub fn reasons(&self) -> Vec<TicketLine> {
        match self {
            Self::NotSafe { harms, .. } => vec![TicketLine::Text(harms.join(" "))],
            Self::Safe { conditions } if conditions.len() < 2 => Vec::new(),
            Self::Safe { conditions } => {
                conditions.iter().map(|condition| TicketLine::Bullet(capital(condition) + ".")).collect()
            }
        }
    }
}

impl Ticket {
    pub fn title(&self) -> String {
        self.verdict.title(&self.service)
    }

    /// The title with all of its conditions, however long that makes the line.
    pub fn title_in_one_line(&self) -> String {
        match &self.verdict {
            TicketVerdict::Safe { conditions } => format!("{}: safe{}", self.service, if_clause_suffix(conditions)),
            TicketVerdict::NotSafe { .. } => self.title(),
        }
    }

    /// The lines before the procedure: the queue's step, if it comes first, and the offer of the library.
    pub fn opening_lines(&self) -> Vec<TicketLine> {
        self.first_step.iter().chain([&self.procedure.first_line]).cloned().map(TicketLine::Text).collect()
    }

    pub fn client_lines(&self) -> Vec<TicketLine> {
        numbered(&self.procedure.client_heading, &self.procedure.client_steps)
    }

    /// The person's steps, and the rules for a settled record.
    pub fn person_lines(&self) -> Vec<TicketLine> {
        let mut lines = numbered(&self.procedure.person_heading, &self.procedure.person_steps);
        lines.push(TicketLine::Text(self.procedure.settled_records.clone()));
        lines
    }

    pub fn deployment_lines(&self) -> Vec<TicketLine> {
        vec![TicketLine::Text(self.procedure.before_deployment.clone())]
    }

    pub fn other_change_lines(&self) -> Vec<TicketLine> {
        if self.other_changes.is_empty() { Vec::new() } else { bulleted("Other changes", &self.other_changes) }
    }

    /// The result and its limits, followed by the assumptions.
    pub fn outlook_lines(&self) -> Vec<TicketLine> {
        let mut lines = self.outlook.lines();
        lines.push(TicketLine::Text(self.assumptions.clone()));
        lines
    }

    pub fn answer_lines(&self) -> Vec<TicketLine> {
        // Without a result, nothing else says that the advice comes from a simulation.
        let heading =
            if self.outlook.result.is_some() { "Based on these answers" } else { "Based on simulating these answers" };
        bulleted(heading, &self.answers)
    }

    /// Everything between the verdict and the answers. A section may be empty.
    fn fix_sections(&self) -> [Vec<TicketLine>; 6] {
        [
            self.opening_lines(),
            self.client_lines(),
            self.person_lines(),
            self.deployment_lines(),
            self.other_change_lines(),
            self.outlook_lines(),
        ]
    }

    /// The steps and the outlook, with `bullet` before each step.
    pub fn fix_lines(&self, bullet: &str) -> Vec<String> {
        self.fix_sections().iter().flatten().map(|line| line.text_with_bullet(bullet)).collect()
    }

    /// Everything to do, as items that need no heading.
    pub fn checklist(&self) -> Vec<String> {
        let client_steps = self.client_lines().into_iter().filter(|line| matches!(line, TicketLine::Step(..)));
        let mut items = Vec::from_iter(self.first_step.clone());
        items.extend(client_steps.map(|step| step.text()));
        items.push(joined(&self.person_lines(), " "));
        items.push(self.procedure.before_deployment.clone());
        items.extend_from_slice(&self.other_changes);
        items
    }

    /// The whole ticket as plain text.
    pub fn text(&self) -> String {
        let sections = [self.verdict.reasons()].into_iter().chain(self.fix_sections()).chain([self.answer_lines()]);

        let mut paragraphs = vec![self.title()];
        paragraphs.extend(sections.filter(|section| !section.is_empty()).map(|section| joined(&section, "\n")));
        paragraphs.join("\n\n") + "\n"
    }
}

fn joined(lines: &[TicketLine], separator: &str) -> String {
    lines.iter().map(TicketLine::text).collect::<Vec<_>>().join(separator)
}

/// Two agents can do the same harm under different assumptions, but a ticket says so only once.
fn without_repeats(mut sentences: Vec<String>) -> Vec<String> {
    let mut seen = BTreeSet::new();
    sentences.retain(|sentence| seen.insert(sentence.clone()));
    sentences
}

fn numbered(heading: &str, steps: &[String]) -> Vec<TicketLine> {
    let steps = steps.iter().zip(1..).map(|(step, number)| TicketLine::Step(number, step.clone()));
    std::iter::once(TicketLine::Heading(heading.to_owned())).chain(steps).collect()
}

fn bulleted(heading: &str, items: &[String]) -> Vec<TicketLine> {
    let bullets = items.iter().cloned().map(TicketLine::Bullet);
    std::iter::once(TicketLine::Heading(heading.to_owned())).chain(bullets).collect()
}
