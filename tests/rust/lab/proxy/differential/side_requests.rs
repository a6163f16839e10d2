//! Generated clients that also log in, refresh their token, search and log, in front of a correct service.

use super::case::Refresh;
use super::*;

const CASES: u64 = 200;
const QUICK_CASES: u64 = 4;

/// The runs of one `lab` command.
fn runs_of(case: &Case) -> Vec<Comparison> {
    if !case.sides.has_fault_free_run {
        return vec![Comparison::of(case)];
    }
    let fault_free = Comparison::of(&Case { fault: "none", ..*case });
    let mut runs = Comparison::of_each_write(case, &fault_free.summary, None);
    runs.insert(0, fault_free);
    runs
}

/// The case after the user has followed the advice of every failed run.
fn following_advice(mut case: Case, runs: &[Comparison]) -> Case {
    for run in runs {
        let fix = json!(run.summary)["advice"]["fix"].to_string();
        case.sides.has_match_option |= fix.contains("Select the write with --match");
        case.sides.has_fault_free_run |= fix.contains("include none");
        if fix.contains("--expect N") {
            case.intent = Intent::Stated;
        }
        if fix.contains("Pass --count") {
            case.count = Some("GET /count");
        }
        if fix.contains("Start the client with a valid token") {
            case.sides.refresh = Refresh::Never;
        }
    }
    case
}

fn passes(run: &Comparison) -> bool {
    run.summary.failure(None).is_none()
}

fn violation_in_run(run: &Comparison) -> Option<&'static str> {
    let is_right = run.truth() == Verdict::ExactlyOnce;
    let is_accused = matches!(run.summary.result.verdict, Some(Verdict::Duplicate | Verdict::Missing));
    if passes(run) && !is_right {
        Some("false pass")
    } else if is_right && is_accused && run.case.count.is_some() && run.case.intent == Intent::Stated {
        Some("false accusation")
    } else {
        None
    }
}

/// A run that is aimed at a log line may pass, but its command must test an order too.
fn violation_in_command(runs: &[Comparison]) -> Option<&'static str> {
    let mut with_fault = runs.iter().filter(|run| run.case.fault != "none").peekable();
    let has_missed_order = with_fault.peek().is_some() && with_fault.all(|run| passes(run) && !run.has_fault_hit_order);
    runs.iter().find_map(violation_in_run).or(has_missed_order.then_some("passes although the fault missed the order"))
}

/// Returns whether a sound client passed at once, or else what went wrong.
fn check(case: &Case) -> Result<bool, String> {
    let mut runs = runs_of(case);
    let is_sound = case.key_policy == KeyPolicy::PerTask;
    let passes_at_once = runs.iter().all(passes);

    let mut violation = violation_in_command(&runs);
    if is_sound && !passes_at_once {
        let advised = runs_of(&following_advice(*case, &runs));
        let has_failed_again = !advised.iter().all(passes);
        violation =
            violation.or(violation_in_command(&advised)).or(has_failed_again.then_some("the advice does not work"));
        runs.extend(advised);
    }

    let Some(violation) = violation else {
        return Ok(is_sound && passes_at_once);
    };
    let reports: Vec<_> = runs.iter().map(|run| run.summary.text(None)).collect();
    Err(format!("{violation}: {case:?}\n{}", reports.join("\n")))
}

#[test]
fn no_side_request_causes_a_false_pass_and_the_first_advice_works() {
    let seeds = seeds(if effort::is_thorough() { CASES } else { QUICK_CASES });

    let results = on_threads(&seeds, |seed| check(&Case::with_side_requests(seed)));

    let sound = seeds.filter(|seed| Case::with_side_requests(*seed).key_policy == KeyPolicy::PerTask).count();
    let unadvised = results.iter().filter(|result| **result == Ok(true)).count();
    println!("{unadvised} of {sound} sound clients passed without advice");

    let violations: Vec<_> = results.iter().filter_map(|result| result.clone().err()).collect();
    assert!(violations.is_empty(), "{}", violations.join("\n\n"));
    assert!(!effort::is_thorough() || results.contains(&Ok(true)), "every sound client needed advice");
}

/// After the failure, the client sends a log line that gets 202, and so takes the credit for the order's effect.
#[test]
fn a_guess_in_the_run_with_the_fault_does_not_make_the_aimed_write_untested() {
    for seed in effort::sampled([255, 358, 618, 979], 2) {
        assert_eq!(check(&Case::with_side_requests(seed)), Ok(true));
    }
}
