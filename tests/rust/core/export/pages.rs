//! HTML pages: their sections, and the frames packed into them.

use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use regex_lite::Regex;
use retryscope::export::page;
use retryscope::model::text::escape_markup;
use retryscope::model::{Scenario, Time, gallery};
use retryscope_core::lesson::Lesson;
use retryscope_core::recipe;
use retryscope_screen::lesson::state::{LessonState, PageKind};
use retryscope_screen::runs::pace::Pace;
use retryscope_screen::runs::schedule::{PlaybackRange, PlaybackSchedule};
use serde_json::{Value, json};

use super::{run, scenario};
use crate::support::effort;

const BYTES_MAX: usize = 1_000_000;
/// The pictures of a step: for a wide window, a narrow one and a short one.
const FORMATS: [usize; 3] = [0, 1, 2];

/// Questions with and without hidden parts, code, and an advanced chapter. The summary takes too long.
const SAMPLED_CHAPTERS: [&str; 4] = ["A timeout", "A reworded retry", "The recipe", "Who is responsible for what?"];

/// The lesson, which is exported once for all tests.
static LESSON: LazyLock<Page> = LazyLock::new(|| Page::of_lesson(&lesson()));

/// The built-in lesson in a thorough run, otherwise a sample of its chapters.
fn lesson() -> LessonState {
    if effort::is_thorough() {
        return LessonState::built_in();
    }

    let mut talk = Lesson::built_in();
    for chapter in &mut talk.chapters {
        chapter.extra = !SAMPLED_CHAPTERS.contains(&chapter.title.as_str());
    }
    let sample = talk.short();
    assert_eq!(sample.chapters.len(), SAMPLED_CHAPTERS.len(), "a sampled chapter was renamed");
    LessonState::new(sample)
}

struct Page {
    html: String,
    film: Value,
}

impl Page {
    fn new(html: String) -> Self {
        let packed = between(&html, "id=\"film\">", "</script>");
        let deflated = STANDARD.decode(packed).expect("Base64");
        let film = miniz_oxide::inflate::decompress_to_vec_zlib(&deflated).expect("zlib");
        Self { film: serde_json::from_slice(&film).expect("JSON"), html }
    }

    fn of_lesson(lesson: &LessonState) -> Self {
        Self::new(page::lesson(lesson, false).expect("short runs"))
    }

    /// A lesson of one chapter.
    fn of_beats(beats: &Value) -> Self {
        let file = json!({ "title": "My talk", "about": "A test.", "chapters": [{ "title": "One", "beats": beats }] });
        Self::of_lesson(&LessonState::new(Lesson::from_json(&file.to_string()).expect("a lesson")))
    }

    /// The sections other than the runs of a summary.
    fn sections(&self) -> Vec<&str> {
        self.html.lines().filter(|line| line.starts_with("<section") && !line.contains("class=\"cell-run\"")).collect()
    }

    /// The section of each cell of a summary, row by row.
    fn runs_of(&self, summary: &str) -> Vec<&str> {
        let section = |cell: &str| {
            let id = format!(" id=\"{}\"", between(cell, "<a href=\"#", "\""));
            let found: Vec<&str> = self.html.lines().filter(|line| line.contains(&id)).collect();
            assert_eq!(found.len(), 1, "{id}");
            found[0]
        };
        between(summary, "<tbody>", "</tbody>").split("<td").skip(1).map(section).collect()
    }

    fn steps(&self, section: &str) -> &[Value] {
        let clip: usize = between(section, "data-clip=\"", "\"").parse().expect("an index");
        self.film["clips"][clip].as_array().expect("steps")
    }

    /// The labels of a step's picture.
    fn words(&self, step: &Value, format: usize) -> String {
        let shapes = step["pictures"][format].as_array().expect("shapes").iter();
        let shapes = shapes.map(|index| &self.film["shapes"][index.to_string().parse::<usize>().expect("an index")]);
        shapes.filter_map(|shape| shape["text"].as_str()).collect::<Vec<_>>().join(" ")
    }

    fn assert_small_and_self_contained(&self) {
        assert!(self.html.len() <= BYTES_MAX, "{} bytes", self.html.len());
        let (markup, _) = self.html.split_once("id=\"film\"").expect("a film");
        let markup = markup.replace(r#"<link rel="icon" href="data:,">"#, "");
        for word in ["<link", "src=", "@import", "url(", "docs/", "assets/", "src/"] {
            assert!(!markup.contains(word), "the page holds {word}");
        }
        assert!(self.html.contains("default-src 'none'"));
    }
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    let found = text.split_once(start).and_then(|(_, rest)| rest.split_once(end));
    found.unwrap_or_else(|| panic!("no {start} in {text}")).0
}

/// Whether a section shows a sentence of a lesson.
fn shows(section: &str, sentence: &str) -> bool {
    section.replace("<code>", "`").replace("</code>", "`").contains(&escape_markup(sentence))
}

/// Each page of the lesson with its section, including the advanced chapters.
fn lesson_pages() -> Vec<(LessonState, &'static str)> {
    let pages = std::iter::successors(Some(lesson()), |page| {
        let mut next = page.clone();
        if !next.turn_to_next_page() {
            next.chapter_forward();
        }
        (next.page() != page.page()).then_some(next)
    });
    let pages: Vec<LessonState> = pages.collect();
    assert_eq!(pages.len(), LESSON.sections().len());
    pages.into_iter().zip(LESSON.sections()).collect()
}

fn main_summary() -> (LessonState, &'static str) {
    lesson_pages()
        .into_iter()
        .find(|(page, _)| page.is_on_selectable_summary())
        .expect("only `cargo thorough` exports the summary")
}

#[test]
fn pages_are_small_and_self_contained() {
    LESSON.assert_small_and_self_contained();
}

#[test]
#[ignore = "slow: draws the frames of a run that lasts a day"]
fn the_page_of_a_long_run_is_small_and_self_contained() {
    let (_, a_day_long) = gallery::cases().find(|(name, _)| name.starts_with("16")).expect("a case");
    Page::new(page::run(&run(&a_day_long), false).expect("few instants")).assert_small_and_self_contained();
}

#[test]
fn each_page_of_the_lesson_has_its_link_its_words_and_only_its_own_code() {
    for (page, section) in lesson_pages() {
        let prefix = if page.is_advanced() { "advanced-" } else { "" };
        assert_eq!(between(section, "id=\"", "\""), format!("{prefix}{}", page.page_number_and_count().0));
        let staging = page.staging();
        for sentence in staging.headline.iter().chain(page.narration()).chain(&staging.source) {
            assert!(shows(section, sentence), "{sentence}: {section}");
        }
        assert_eq!(section.contains("<figure class=\"code"), staging.code.is_some(), "{section}");
        let is_recipe = &*page.beat().title == "The recipe";
        assert_eq!(section.contains("<code>retryscope starter</code>"), is_recipe, "{section}");
        assert_eq!(
            section.contains("<code>retryscope starter --help</code>"),
            page.is_on_selectable_summary(),
            "{section}"
        );
        assert!(page.beat().note.iter().all(|note| !shows(&LESSON.html, note)), "a presenter note is exported");
    }
}

#[test]
fn nothing_gives_away_an_open_question() {
    let questions: Vec<_> =
        lesson_pages().into_iter().filter(|(page, _)| page.page().kind == PageKind::Question).collect();
    assert!(questions.iter().any(|(page, _)| !page.staging().hide.is_empty()));
    for (page, section) in questions {
        let question = page.beat().question.as_ref().expect("a question");
        assert!(shows(between(section, "<h2", "</h2>"), &question.ask), "{section}");
        assert!(!shows(section, &page.lesson.chapters[page.beat().chapter].title), "{section}");
        for option in &question.options {
            assert!(shows(section, &option.text) && !shows(section, &option.why), "{section}");
        }
        let options = between(section, "<ol class=\"options\">", "</ol>");
        assert!(!options.contains("class"), "the options look alike: {options}");
        let steps = LESSON.steps(section);
        assert_eq!(steps.last().expect("a step")["atMs"], page.beat().at.as_ms(), "the timeline ends at the question");
        assert!(steps.iter().all(|step| step["caption"] == "" && step["tone"] == ""));
        for step in steps.iter().filter(|_| !page.staging().hide.is_empty()) {
            assert!(step.get("isEvent").is_none(), "{step}");
            assert!(FORMATS.iter().all(|format| !LESSON.words(step, *format).contains("ch_1")), "{step}");
        }
    }
}

#[test]
fn feedback_is_inside_its_own_option() {
    for (page, section) in lesson_pages().into_iter().filter(|(page, _)| page.page().kind == PageKind::Answer) {
        let options = &page.beat().question.as_ref().expect("a question").options;
        let items: Vec<&str> = between(section, "<ol class=\"options\">", "</ol>").split_terminator("</li>").collect();
        assert_eq!(items.len(), options.len());
        for (item, option) in items.iter().zip(options) {
            assert!(shows(item, &option.text) && shows(item, &option.why), "{item}");
            assert_eq!(item.starts_with("<li class=\"right"), option.right, "{item}");
        }
    }
}

#[test]
fn a_chat_after_a_title_plays_to_the_end_of_its_run() {
    let chat = json!({ "user": "Charge acme.", "agent": "Done!", "records": "Statement" });
    let run = json!({ "strategy": "naive-retry", "fault": "lost-ack" });
    let page = Page::of_beats(&json!([
        { "screen": "text", "title": "Hello" },
        { "run": run, "at": "end", "chat": chat, "say": ["Why are there two?"] },
    ]));
    let [first, .., step] = page.steps(page.sections()[1]) else { panic!("the chat stands still") };
    for format in FORMATS {
        assert!(!page.words(first, format).contains("Done!"));
        let words = page.words(step, format);
        assert!(["Done!", "Reported: completed", "2 charges"].iter().all(|part| words.contains(part)), "{words}");
    }
}

#[test]
#[ignore = "slow: it exports a lesson or a long run"]
fn pages_share_a_clip_only_if_their_pictures_are_the_same() {
    let beat = |strategy: &str, fault: &str, headline: &str| {
        let run = json!({ "strategy": strategy, "fault": fault });
        json!({ "run": run, "at": "end", "headline": headline, "say": ["A run."] })
    };
    let page = Page::of_beats(&json!([
        { "screen": "text", "title": "Hello" },
        beat("verify-then-retry", "none", "Another run"),
        beat("naive-retry", "lost-ack", "First"),
        beat("verify-then-retry", "none", "Another run"),
        beat("naive-retry", "lost-ack", "In other words"),
        beat("new-key-per-attempt", "none", "Keys"),
        beat("naive-retry", "lost-ack", "Now the stage says that it has no key"),
    ]));
    let [first, reworded, after_keys] = [2, 4, 6].map(|index| between(page.sections()[index], "data-clip=\"", "\""));
    assert_eq!(first, reworded);
    assert_ne!(first, after_keys);
}

#[test]
fn a_closing_page_has_no_promotion_and_only_a_web_address_gets_a_qr_code() {
    // A link, whether it can be clicked, and whether it has a QR code.
    let links = [
        ("https://example.com/talk?a=1&b=\"2\"", true, true),
        ("example.com/talk", false, true),
        ("example.com:8080/talk", false, true),
        ("ftp://example.com/talk", false, true),
        ("notes/<i>talk</i>.md", false, false),
        ("ask me in the hall", false, false),
    ];
    let page = Page::of_beats(
        &links.iter().map(|(link, ..)| json!({ "screen": "text", "title": "Thanks", "link": link })).collect(),
    );
    let sections = page.sections();
    for (section, (link, is_clickable, has_qr_code)) in sections.iter().zip(links) {
        assert!(shows(section, link), "{section}");
        assert_eq!((section.contains("<a "), section.contains("class=\"qr\"")), (is_clickable, has_qr_code), "{link}");
    }
    assert!(sections.iter().all(|section| !section.contains("retryscope")));
}

#[test]
fn the_appendix_links_to_each_of_its_chapters_and_back_to_the_last_page_of_the_lesson() {
    let slide = json!({ "screen": "text", "title": "Hello" });
    let chapters = json!([
        { "title": "Main", "beats": [slide, slide] },
        { "title": "Why <b>?", "advanced": true, "beats": [slide, slide] },
        { "title": "How?", "advanced": true, "beats": [slide] },
    ]);
    let file = json!({ "title": "My talk", "about": "A test.", "chapters": chapters });

    let page = Page::of_lesson(&LessonState::new(Lesson::from_json(&file.to_string()).expect("a lesson")));

    let navigation = between(&page.html, "<nav id=\"appendix\"", "</nav>");
    assert!(navigation.contains(r##"<a href="#2" class="return"><span>Back to the lesson<"##), "{navigation}");
    let items = r##"<li><a href="#advanced-1">Why &lt;b&gt;?</a></li><li><a href="#advanced-3">How?</a></li>"##;
    assert_eq!(between(navigation, "<ol>", "</ol>"), items);
    assert!(!Page::of_beats(&json!([slide])).html.contains("<nav id=\"appendix\""));
}

#[test]
fn the_recipe_has_its_steps_and_their_numbers_on_the_code() {
    let section =
        LESSON.sections().into_iter().find(|section| section.contains("steps decisions")).expect("the recipe");
    let items: Vec<&str> = between(section, "<ol>", "</ol>").split_terminator("</li>").collect();
    assert_eq!(items.len(), recipe::STEPS.len());
    assert_eq!(between(section, "<dl>", "</dl>").matches("<dd").count(), 4);
    assert!(between(section, "<details>", "</details>").contains("def once("));
    for ((item, step), number) in items.iter().zip(recipe::STEPS).zip(1..) {
        let (verb, rest) = step.trim_end_matches('.').split_once(' ').expect("a verb");
        assert!(
            item.contains(&format!(">{verb}</b> {rest}"))
                && between(section, "<pre>", "</pre>").contains(&format!("data-step=\"{number}\""))
        );
    }
}

#[test]
#[ignore = "slow: it exports a lesson or a long run"]
fn only_a_page_that_draws_its_run_quotes_the_model() {
    let run = json!({ "strategy": "pinned-key", "fault": "lost-ack", "whatIf": ["model-rewords"] });
    let drawn = json!({ "run": run, "at": "end", "headline": "The model rewords." });
    let slide = json!({ "run": run, "screen": "code", "code": { "lines": ["send()"] } });

    let page = Page::of_beats(&json!([drawn, slide]));

    assert!(page.sections()[0].contains("Model, for"));
    assert!(!page.sections()[1].contains("Model, for"));
}

#[test]
fn a_copy_has_only_the_name_that_its_picture_uses() {
    let run = json!({ "strategy": "naive-retry", "fault": "redelivery" });

    let page = Page::of_beats(&json!([{ "run": run, "at": "end", "headline": "A request arrives twice." }]));

    assert!(!page.sections()[0].contains("as in 1c"));
}

#[test]
fn a_diff_keeps_its_markers_and_code_stays_text() {
    let code = json!({ "language": "diff", "lines": ["+send<Order>(key)", "-</pre>", " done"], "highlight": [3] });
    let page = Page::of_beats(&json!([{ "screen": "code", "code": code }]));
    assert_eq!(
        between(page.sections()[0], "<pre>", "</pre>"),
        "<ins>+ send&lt;Order&gt;(key)</ins><del>- &lt;/pre&gt;</del><span class=\"marked\">  done</span>"
    );
}

#[test]
#[ignore = "slow: it exports every tick of the 16 runs"]
fn the_summary_counts_the_sixteen_runs() {
    let (page, summary) = main_summary();
    let cell = Regex::new(r#" class="(\w+)"><b>(?:✓ )?(\d) </b>"#).expect("a pattern");
    let found: Vec<String> = cell.captures_iter(summary).map(|cell| format!("{} {}", &cell[1], &cell[2])).collect();
    let of_run = |scenario| match run(&scenario).ledger().len() {
        1 => "good 1".to_owned(),
        charges => format!("bad {charges}"),
    };
    assert_eq!(found, Scenario::presets().map(of_run).collect::<Vec<_>>());
    assert!(summary.contains("hashed key gives 2 charges") && summary.contains("response is lost"), "{summary}");
    assert_eq!(between(summary, "<tbody>", "</tbody>").matches("completed").count(), 16, "{summary}");
    assert_eq!(summary.matches("<td class=\"marked\">").count(), page.beat().mark.len());
}

#[test]
#[ignore = "slow: it exports every tick of the 16 runs"]
fn the_summary_closes_with_the_recipe_and_one_next_step() {
    let (_, ending) = main_summary().1.split_once("class=\"ending\"").expect("an ending");
    assert!(shows(ending, recipe::PINNING_SUMMARY) && shows(ending, recipe::STARTER_HINT), "{ending}");
    assert_eq!(ending.matches("<code>").count(), 1, "{ending}");
}

#[test]
#[ignore = "slow: it exports every tick of the 16 runs"]
fn each_cell_of_the_summary_opens_every_tick_of_its_run_and_leads_back() {
    let (_, summary) = main_summary();
    let sections = LESSON.runs_of(summary);
    assert_eq!(sections.len(), 16);
    for (section, scenario) in sections.into_iter().zip(Scenario::presets()) {
        let run = run(&scenario);
        assert!(shows(between(section, "<h2", "</h2>"), &retryscope_core::trace::names::run_title(&run)), "{section}");
        assert_eq!(between(section, "class=\"return\" href=\"#", "\""), between(summary, "id=\"", "\""));
        let steps = LESSON.steps(section);
        let ticks = steps.iter().filter(|step| step.get("isBetweenTicks").is_none()).map(|step| step["atMs"].clone());
        let schedule = PlaybackSchedule::new(&[&run], Pace::RUN, PlaybackRange::between(Time::ZERO, run.end()));
        for step in steps.iter().filter(|step| step["isEvent"] == true) {
            let at = Time::from_ms(step["atMs"].as_u64().expect("a time"));
            assert_eq!(step["startMs"], json!(schedule.playing_time(at).as_millis()), "the terminal's pace");
        }
        assert!(ticks.eq((0..=run.end().as_ms()).step_by(1_000).map(Value::from)), "{}", run.title());
        for format in FORMATS {
            let words = LESSON.words(steps.last().expect("a step"), format);
            assert!(words.contains(&format!("{} charge", run.ledger().len())), "{words}");
        }
    }
}

#[test]
#[ignore = "slow: draws every frame of 20 runs"]
fn summaries_share_their_runs_unless_these_differ() {
    let task = json!({ "id": "t", "tool": "charge", "args": { "customer": "initech", "amountCents": 700 } });
    let summary = |strategy: Value| {
        // The short horizon saves a minute of frames in each run with a late request.
        let run = json!({ "task": task, "strategy": strategy, "fault": "none", "horizon": "1s" });
        json!({ "run": run, "at": "end", "screen": "summary", "say": ["All runs."] })
    };
    // The speaker's own strategy adds a column, even if it has the name of a preset.
    let own = json!({ "name": "naive-retry", "key": "per-intent" });
    let page = Page::of_beats(&json!([summary(json!("naive-retry")), summary(own)]));
    let [standard, extended] = [0, 1].map(|index| page.runs_of(page.sections()[index]));
    assert_eq!(page.html.matches("class=\"cell-run\"").count(), 20);
    assert!(extended.chunks(5).map(|row| &row[..4]).eq(standard.chunks(4)));
    let last_words = |section| page.words(page.steps(section).last().expect("a step"), 0);
    assert!(extended.iter().all(|section| last_words(section).contains("$7")));
    let [naive, .., single] = extended[5..10] else { panic!("a row") };
    assert!(last_words(naive).contains("2 charges") && last_words(single).contains("1 charge"));
}

#[test]
#[ignore = "slow: it exports a lesson or a long run"]
fn a_run_has_every_tick_in_every_format_and_no_label_is_shortened() {
    let page = Page::new(page::run(&run(&scenario("verify-then-retry", "late-commit")), false).expect("few instants"));
    let steps = page.steps(page.sections()[0]);
    let ticks = steps.iter().filter(|step| step.get("isBetweenTicks").is_none()).map(|step| step["atMs"].clone());
    assert_eq!(ticks.collect::<Vec<_>>(), (0..=92).map(|second| json!(second * 1_000)).collect::<Vec<_>>());
    for (step, format) in effort::sampled(steps.iter().flat_map(|step| FORMATS.map(|format| (step, format))), 7) {
        let words = page.words(step, format);
        for (part, from_ms) in
            [("In flight", 0), ("1 charge", 37_000), ("Reported: completed", 39_000), ("ch_2", 90_000)]
        {
            let is_due = step["atMs"].as_u64() >= Some(from_ms);
            assert_eq!(words.contains(part) || (is_due && words.contains("2 charges")), is_due, "{part}: {words}");
        }
        assert!(!words.contains('…'), "{words}");
    }
}

#[test]
#[ignore = "slow: it exports every tick of the 16 runs"]
fn the_summary_stops_once_every_agent_has_reported() {
    let clip: usize = between(main_summary().1, "data-summary=\"", "\"").parse().expect("an index");
    let steps = LESSON.film["clips"][clip].as_array().expect("steps");
    let stop = steps.iter().find(|step| step["isStop"] == true).expect("a stop");
    assert_eq!(stop["clock"], "00:39");
    assert_eq!(stop["caption"], "Completed: 16 · Duplicates: 4 · Requests in flight: 4");

    let open: Vec<&Value> = stop["cells"].as_array().expect("cells").iter().filter(|cell| !cell.is_null()).collect();
    assert_eq!(open, [open[0]; 4], "the pinned key's cell gives its outcome away");
    assert_eq!(steps[steps.len() - 1]["caption"], "Completed: 16 · Duplicates: 7 · Requests in flight: 0");
}

#[test]
fn a_question_comes_after_the_sentences_that_lead_to_it() {
    let options = json!([{ "text": "Yes", "why": "It is.", "right": true }, { "text": "No", "why": "But it is." }]);
    let page = Page::of_beats(&json!([{
        "run": { "strategy": "naive-retry", "fault": "none" }, "at": "1s", "say": ["A request leaves."],
        "question": { "ask": "Is it charged", "options": options, "reveal": { "at": "end", "say": ["It is."] } },
    }]));
    let section = page.sections()[0];
    let (before, heading) = section.split_once("<h2").expect(section);
    assert!(shows(before, "A request leaves.") && shows(heading, "Is it charged"), "{section}");
}

#[test]
fn the_script_declares_every_field_of_a_step() {
    let script = include_str!("../../../../assets/export/stage.js");
    let step_type = format!(" pictures:{}", between(script, "{{pictures:", "}} Step")).replace('?', "");

    for clip in LESSON.film["clips"].as_array().expect("clips") {
        for step in clip.as_array().expect("steps") {
            for field in step.as_object().expect("a step").keys() {
                assert!(step_type.contains(&format!(" {field}:")), "stage.js does not know {field}");
            }
        }
    }
}
