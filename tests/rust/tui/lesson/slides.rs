//! A speaker's text and code pages.

use ratatui::buffer::{Buffer, Cell};
use ratatui::style::Color;
use regex_lite::Regex;
use retryscope_core::recipe;
use retryscope_screen::app::App;
use retryscope_screen::theme::Appearance;
use serde_json::{Value, json};

use super::{EXPLORE, each_page, forward, page, page_named, present};
use crate::tui::paint::{SIZE, paint, press, press_unchecked, sampled, screen, selected_run, text, words};
use crate::tui::sizes::APPEARANCES;

fn slides() -> Value {
    let code = ["func retry() {\r\n\tsend(key) // same key\r\n}\r\n"];
    json!([
        { "screen": "text", "title": "Retries at work" },
        { "screen": "code", "code": { "title": "retry.go", "language": "Go", "lines": code, "highlight": [2] } },
        { "run": { "strategy": "naive-retry", "fault": "lost-ack" }, "code": { "lines": ["send()"] }, "say": ["A run."] },
        { "screen": "text", "say": ["Thank you."], "link": format!("https://example.com/{}end", "long/".repeat(15)) },
    ])
}

#[test]
fn text_and_code_pages_appear_on_screen_and_in_the_notes() {
    let mut app = present(&slides(), Appearance::default());
    let next = |app: &App| app.presenter_notes().next.iter().map(ToString::to_string).collect::<Vec<_>>();
    assert!(screen(&app).contains("Retries at work") && !screen(&app).contains("Ledger"), "{}", screen(&app));
    assert_eq!(&*app.presenter_notes().say[0], "Retries at work");
    assert_eq!(next(&app), ["retry.go"]);
    press(&mut app, "PgDn");
    assert!(!app.is_animating());
    insta::assert_snapshot!("code-page", screen(&app));
    forward(&mut app);
    assert!(screen(&app).contains("send()") && screen(&app).contains("Ledger"), "{}", screen(&app));
    assert!(next(&app)[1].starts_with("https://example.com/"));
    forward(&mut app);
    for size in [(60, 18), SIZE, (120, 40)] {
        let shown = text(&paint(&app, size)).replace([' ', '\n', '█', '▀', '▄'], "");
        assert!(shown.contains(&format!("Thankyou.https://example.com/{}end", "long/".repeat(15))), "{shown}");
    }
    press(&mut app, EXPLORE);
    assert_eq!(selected_run(&app), "naive retry × lost-ack");
}

#[test]
fn a_long_listing_shows_its_highlighted_line_and_counts_the_hidden_ones() {
    let lines: Vec<String> = (1..=100).map(|n| format!("statement_{n}();")).collect();
    let app =
        present(&json!([{ "screen": "code", "code": { "lines": lines, "highlight": [70] } }]), Appearance::default());
    let shown = screen(&app);
    let count = shown.matches("statement_").count();
    assert!(shown.contains("▸ statement_70();") && shown.contains(&format!("{} lines hidden", 100 - count)), "{shown}");
}

#[test]
fn slides_with_any_text_fit_every_size_and_theme() {
    for word in ["lengthy ", "w", "漢字", "\u{1b}[2J", "`"] {
        let long = word.repeat(150);
        let roles = json!({ "model": long, "harness": long, "service": long, "ledger": long, "person": long });
        let beats = json!([
            { "screen": "text", "title": long, "say": [long, long], "link": long },
            { "screen": "code", "code": { "title": long, "lines": vec![&long; 40] }, "say": [long] },
            { "screen": "code", "code": { "lines": [long, "b"], "steps": [{ "line": 2, "text": long }] } },
            { "screen": "diagram", "roles": roles, "say": [long] },
            {
                "run": { "strategy": "naive-retry", "fault": "lost-ack" }, "at": "end", "say": [long],
                "chat": { "user": long, "agent": long, "records": long },
            },
        ]);
        let appearances = sampled(APPEARANCES, 6);
        for appearance in appearances.filter(|appearance| word.is_ascii() || *appearance == Appearance::default()) {
            each_page(present(&beats, appearance), |app| {
                for size in sampled([(44, 16), (60, 18), SIZE, (76, 19), (120, 40), (200, 55)], 2) {
                    assert!(words(&text(&paint(app, size))).contains("? help"));
                }
                press_unchecked(app, "n g");
            });
        }
    }
}

#[test]
fn the_last_summary_leads_to_the_recipe_and_a_closing_page_promotes_nothing() {
    let run = json!({ "run": { "strategy": "naive-retry", "fault": "lost-ack" }, "say": ["A run."] });
    let summary = json!({ "screen": "summary", "say": ["All runs."] });
    for closing in [json!({ "screen": "text", "title": "Thank you" }), run.clone()] {
        each_page(present(&json!([run, summary, summary, closing]), Appearance::default()), |app| {
            for size in [(60, 18), SIZE, (120, 40)] {
                let shown = text(&paint(app, size));
                for part in ["retryscope", recipe::COMMAND] {
                    assert_eq!(shown.contains(part), page(app) == 3, "{part}\n{shown}");
                }
                assert!(size < SIZE || shown.contains("Pin the key") == (page(app) == 3), "{shown}");
            }
        });
    }
}

#[test]
fn each_step_of_the_recipe_has_its_number_on_a_line_of_the_code() {
    let mut app = page_named("The recipe");
    press(&mut app, "C");
    let lines = ["def once(", "op = pin(", "response = send(op.key, op.args)", "return op.outcome or ask_person(op)"];
    for size in [(60, 18), SIZE, (120, 40), (200, 55)] {
        let shown = words(&text(&paint(&app, size)));
        for ((line, step), number) in lines.iter().zip(recipe::STEPS).zip(1..) {
            // On the smallest screen, the code leaves room for only the verbs.
            let step = if size < SIZE { step.split(' ').next().expect("a verb") } else { step };
            assert!(
                [line, &step.trim_end_matches('.')].iter().all(|part| shown.contains(&format!(" {number} {part}"))),
                "{step}\n{shown}"
            );
        }
        assert!(!shown.contains('…') && shown.contains("Outline"), "{shown}");
    }
}

#[test]
fn a_chat_after_a_title_slide_plays_briefly() {
    let chat = json!({ "user": "Please pay.", "agent": "Done!", "records": "Statement" });
    let run = json!({ "strategy": "naive-retry", "fault": "lost-ack" });
    let beats =
        json!([{ "screen": "text", "title": "Hi" }, { "run": run, "at": "end", "chat": chat, "say": ["Why?"] }]);
    let mut app = present(&beats, Appearance::default());
    press(&mut app, "→");
    assert!(screen(&app).contains("Why?"), "a page without a setup shows its text at once");
    app.advance(std::time::Duration::from_secs(3));
    let shown = screen(&app);
    assert!(!app.is_animating() && shown.contains("Reported: completed") && shown.contains("2 charges"), "{shown}");
}

/// The number of rows with block characters.
fn block_rows(screen: &str) -> usize {
    screen.lines().filter(|row| row.contains(|c| ('▀'..='▟').contains(&c))).count()
}

#[test]
fn a_title_is_in_large_type_if_it_fits_and_else_in_body_type() {
    let long = "A title that goes on for much longer than any title should, and then goes on some more, and more";
    for (title, size, is_large) in [
        ("Retries", (44, 16), true),
        ("Exactly once, or it is free", SIZE, true),
        ("Exactly once, or it is free", (120, 40), true),
        (long, SIZE, false),
        ("再試行", SIZE, false),
    ] {
        let app = present(
            &json!([{ "screen": "text", "title": title }, { "screen": "text", "title": "End" }]),
            Appearance::default(),
        );
        let shown = text(&paint(&app, size));
        let (title_bar, body) = shown.split_once('\n').expect("rows");
        assert_eq!((block_rows(body) >= 3, words(body).contains(title)), (is_large, !is_large), "{shown}");
        assert!(title_bar.contains(title.split(' ').next().expect("a word")), "it can be read as text\n{shown}");
    }
}

/// The modules of the QR code on a screen, with its margin. A dark one is `true`.
fn modules(buffer: &Buffer) -> Vec<Vec<bool>> {
    const BLACK: Color = Color::Indexed(16);
    let is_code = |cell: &&Cell| [cell.fg, cell.bg].contains(&BLACK);
    let rows = buffer.content.chunks(buffer.area.width.into());
    let rows = rows.map(|row| row.iter().filter(is_code).collect::<Vec<_>>()).filter(|row| !row.is_empty());
    let is_dark = |cell: &Cell, block: &str| BLACK == if cell.symbol() == block { cell.fg } else { cell.bg };
    rows.flat_map(|row| ["▀", "▄"].map(|block| row.iter().map(|cell| is_dark(cell, block)).collect())).collect()
}

#[test]
fn a_web_address_gets_a_whole_qr_code_and_a_command_does_not() {
    let linking_to = |link: &str| {
        let beats =
            json!([{ "screen": "text", "title": "Thanks", "link": link }, { "screen": "text", "title": "End" }]);
        present(&beats, Appearance::default())
    };
    for (link, size) in
        [("https://example.com/talk", SIZE), ("example.com/talk", (100, 30)), ("example.com:8080/talk", SIZE)]
    {
        let buffer = paint(&linking_to(link), size);
        assert!(text(&buffer).contains(link), "{}", text(&buffer));
        let modules = modules(&buffer);
        let margin = modules.iter().position(|row| row.contains(&true)).expect("a QR code");
        let side = modules[0].len() - 2 * margin;
        assert!(margin >= 2 && side % 4 == 1 && modules.len() >= side + 2 * margin, "{}", text(&buffer));
        // A scanner finds the code by three corners, each a square in a square ring.
        for (left, top) in [(0, 0), (side - 7, 0), (0, side - 7)] {
            for (x, y) in (0..7_usize).flat_map(|x| (0..7_usize).map(move |y| (x, y))) {
                let ring = x.abs_diff(3).max(y.abs_diff(3));
                assert_eq!(modules[margin + top + y][margin + left + x], ring != 2, "{}", text(&buffer));
            }
        }
    }
    for link in ["retryscope starter", "docs/fix.md", "./notes.md"] {
        assert!(modules(&paint(&linking_to(link), (120, 40))).is_empty(), "{link}");
    }
}

#[test]
fn the_items_of_a_list_and_their_later_lines_share_a_left_edge() {
    let long = format!("- Send it {}", "again ".repeat(14));
    let app = present(&json!([{ "screen": "text", "say": ["- Save `it`", long] }]), Appearance::default());

    let shown = screen(&app);

    let edges: Vec<_> = shown.lines().filter_map(|line| line.find('S').or_else(|| line.find("again"))).collect();
    assert_eq!(edges, [edges[0]; 3], "{shown}");
}

#[test]
fn a_list_stays_a_list_above_long_code_and_in_the_export() {
    let items = ["- Save it", "- Send it"];
    let code = json!({ "screen": "code", "say": items, "code": { "lines": vec!["send()"; 40] } });
    let app = present(&json!([code, { "screen": "text", "say": items }]), Appearance::default());

    let html = retryscope::export::page::lesson(app.lesson_state(), false).unwrap();

    assert!(screen(&app).contains("\n - Save it\n - Send it\n"), "{}", screen(&app));
    assert!(html.replace(" dir=\"auto\"", "").contains("<ul><li>Save it</li><li>Send it</li></ul>"));
}

#[test]
fn a_step_appears_only_if_its_number_is_in_the_code() {
    let number = Regex::new(r"(?m)^[ │]+([1-9])  ").expect("a pattern");
    let numbers_on = |app: &App, size| {
        let shown = text(&paint(app, size));
        let numbers: String = number.captures_iter(&shown).map(|found| found[1].to_owned()).collect();
        (numbers, shown)
    };

    let page = page_named("Pin the key in code");
    for size in (18..=24).map(|rows| (60, rows)).chain([SIZE]) {
        let (numbers, shown) = numbers_on(&page, size);
        assert_eq!(numbers, "123123", "\n{shown}");
    }

    each_page(super::lesson(), |app| {
        if app.slide().is_some() {
            let (numbers, shown) = numbers_on(app, (60, 18));
            assert!(shown.contains("The recipe") || numbers == numbers_on(app, (120, 40)).0, "{shown}");
        }
    });

    for count in [4, 12, 13, 40] {
        let lines: Vec<String> = (1..=count).map(|n| format!("statement_{n}();")).collect();
        let steps = json!([{ "line": 1, "text": "Begin." }, { "line": count, "text": "Finish." }]);
        let app =
            present(&json!([{ "screen": "code", "code": { "lines": lines, "steps": steps } }]), Appearance::default());

        let (numbers, shown) = numbers_on(&app, (60, 18));

        assert_eq!(numbers, if count < 40 { "1212" } else { "" }, "\n{shown}");
    }
}
