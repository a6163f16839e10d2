//! A picture of a screen for the docs, with the names of its parts in the left margin.

use regex_lite::Regex;
use retryscope::export::svg;
use retryscope_screen::app::App;
use retryscope_screen::widgets::picture::Picture;

const SIZE: (u16, u16) = (100, 30);
/// Like all lengths here, this is in the units of the exported image.
const MARGIN: usize = 200;

/// A part is found by its text, so that its name follows a change of the layout.
pub(super) struct Part {
    pub name: &'static str,
    /// The name points at the first row that has this text.
    pub row_with: &'static str,
}

pub(super) fn picture(mut app: App, title: &str, parts: &[Part]) -> String {
    let image = svg::picture(&mut app, SIZE, None, title);
    let text = Picture::of(&app, SIZE).text();
    let root = Regex::new(r#"^<svg [^>]*viewBox="-(\d+) -\d+ (\d+) (\d+)"[^>]*>"#).expect("a pattern");
    let (root_tag, numbers) = root.captures(&image).expect("the root element").extract();
    let [padding, width, height] = numbers.map(|number| number.parse::<usize>().expect("a length"));
    let row_height = (height - 2 * padding) / usize::from(SIZE.1);

    let mut tags = Vec::new();
    for Part { name, row_with } in parts {
        let row = text.lines().position(|row| row.contains(row_with)).unwrap_or_else(|| panic!("no {name} in\n{text}"));
        tags.push(tag(name, row * row_height));
    }

    let content = image[root_tag.len()..].strip_suffix("</svg>\n").expect("the end tag");
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"-{left} -{padding} {full_width} {height}\" \
         font-size=\"20\" role=\"img\">{content}{tags}</svg>\n",
        left = MARGIN + padding,
        full_width = MARGIN + width,
        tags = tags.concat(),
    )
}

/// A name on an arrow that ends at the first column. It has its own background, so it suits light and dark pages.
fn tag(name: &str, top: usize) -> String {
    format!(
        "<g transform=\"translate(-{MARGIN} {top})\"><path fill=\"#0b5cad\" d=\"M0 1H180l16 11l-16 11H0z\"/>\
         <text class=\"b\" color=\"#ffffff\" x=\"12\" y=\"19\">{name}</text></g>\n"
    )
}
