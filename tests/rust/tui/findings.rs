//! The list of an import's findings.

use crossterm::event::KeyCode;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use retryscope_screen::app::App;
use retryscope_screen::keys::ControlFlow;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::screens::findings::state::{FindingEntry, Severity};
use retryscope_screen::terminal::Program;
use retryscope_screen::terminal::findings::FindingList;
use retryscope_screen::terminal::runtime::Runtime;
use retryscope_screen::theme::Appearance;
use retryscope_tools::import::Importer;
use serde_json::json;

/// A list of `count` duplicates, whose tasks are named `order-1` and so on.
pub(super) fn list(count: usize) -> impl Program {
    let events = (1..=count).flat_map(|task| {
        [(0, "sent"), (10, "effect"), (20, "effect")].map(|(at, event)| {
            format!(r#"{{"event":"{event}","at":{},"call":"{task}","task":"order-{task}"}}"#, task * 100 + at)
        })
    });
    list_of(&events.collect::<Vec<_>>().join("\n"))
}

fn list_of(log: &str) -> impl Program + use<> {
    let mut importer = Importer::default();
    importer.read("shop.jsonl", log.as_bytes()).unwrap();
    let analysis = importer.finish();
    let entries = analysis.findings.iter().map(|finding| {
        let mut entry =
            FindingEntry::new(Severity::Duplicate, finding.kind.to_string(), finding.headline(), finding.location());
        for detail in finding.details() {
            entry.add_detail(detail.label, detail.text);
        }
        entry
    });
    FindingList::new(
        analysis.summary.to_string(),
        entries.collect(),
        Appearance::default(),
        move |index, appearance| {
            let app = App::showing(analysis.run(index)?.trace, LessonState::built_in(), appearance);
            Some(Runtime::new(app, |_, _| Err("saving is off".to_owned())))
        },
    )
}

fn screen(program: &impl Program, columns: u16, rows: u16) -> String {
    let mut terminal = Terminal::new(TestBackend::new(columns, rows)).unwrap();
    terminal.draw(|frame| _ = program.draw(frame)).unwrap();
    terminal.backend().to_string()
}

#[test]
fn enter_opens_the_selected_run_and_esc_returns() {
    let mut list = list(30);
    assert!(screen(&list, 80, 24).contains("30 duplicates in 30 tasks"));
    list.key(KeyCode::Down.into(), None);
    let selected = screen(&list, 80, 24);
    assert!(
        selected.contains("Finding 2 of 30") && selected.contains("Where     shop.jsonl:4, trace order-2"),
        "{selected}"
    );

    list.key(KeyCode::Enter.into(), None);
    let run = screen(&list, 80, 24);
    assert!(run.contains("Ledger") && run.contains("Esc findings"), "{run}");
    // Esc closes the help first.
    list.key(KeyCode::Char('?').into(), None);
    list.key(KeyCode::Esc.into(), None);
    assert_eq!(screen(&list, 80, 24), run);
    list.key(KeyCode::Esc.into(), None);
    assert_eq!(screen(&list, 80, 24), selected);

    list.key(KeyCode::End.into(), None);
    assert!(screen(&list, 80, 24).contains("Finding 30 of 30"));
    assert_eq!(list.key(KeyCode::Char('q').into(), None), ControlFlow::Quit(0));
}

#[test]
fn every_size_shows_the_selection_or_asks_for_more_room() {
    let list = list(3);
    for (columns, rows) in [(20, 5), (44, 16), (45, 17), (60, 18), (200, 55)] {
        let screen = screen(&list, columns, rows);
        assert_eq!(screen.contains("Too small"), columns < 44, "{screen}");
        assert_eq!(
            screen.contains("order-1") && screen.contains("q quit") && screen.contains("Where"),
            columns >= 44,
            "{screen}"
        );
    }
}

#[test]
fn the_list_and_the_run_mask_text_and_the_list_shows_what_differs() {
    let call = |ending: &str, result: &str| {
        let arguments = json!({"api_key": "DUMMY", "note": format!("{} {ending}", "x".repeat(200))});
        [
            json!({"type": "function_call", "call_id": "c", "name": "send", "arguments": arguments}),
            json!({"type": "function_call_output", "call_id": "c", "output": result}),
        ]
    };
    let result = json!({"a": "y".repeat(90), "id": "last"}).to_string();
    let mut list = list_of(&json!([call("today", "Error: timed out"), call("tomorrow", &result)].concat()).to_string());
    let details = screen(&list, 80, 30);
    assert!(["[secret-1]", "today", "tomorrow", "last"].iter().all(|part| details.contains(part)), "{details}");
    list.key(KeyCode::Enter.into(), None);
    let run = screen(&list, 200, 50);
    assert!(run.contains("[secret-1]") && !(details + &run).contains("DUMMY"), "{run}");
}
