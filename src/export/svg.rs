//! SVG images: a screen (`--format svg`), or a run in motion (`--animate`).
//!
//! Text stays selectable. Without a theme, the image follows the viewer's light or dark preference.

mod animation;

use retryscope_screen::app::App;
use retryscope_screen::theme::Theme;

use super::drawing::{self, GridSize, Palette, Shape};
use super::markup::{Element, element, escape};

pub use animation::animation;

const ROW_HEIGHT: i32 = 24;
/// The space around the cells. Like all lengths here, it is in `viewBox` units.
const MARGIN: i32 = 16;
/// The size of the image at 100%, in pixels per unit.
const SCALE: f64 = 0.8;

/// Renders the current screen at `size` (columns, rows), in one theme or in both light and dark.
pub fn picture(app: &mut App, size: (u16, u16), theme: Option<Theme>, title: &str) -> String {
    let (columns, rows) = size;
    let grid = GridSize { columns, rows, row_height: ROW_HEIGHT };
    let mut palette = Palette::new(theme);
    let shapes = palette.draw(app, size, grid);
    let image = Image { title, grid, header_height: 0, palette: &palette, style: String::new() };
    image.render(&elements(&shapes, &palette))
}

/// Everything around the shapes.
struct Image<'a> {
    title: &'a str,
    grid: GridSize,
    /// The height of the space above the cells, where `y` is negative.
    header_height: i32,
    palette: &'a Palette,
    /// Additional CSS rules.
    style: String,
}

impl Image<'_> {
    fn render(&self, content: &[Element]) -> String {
        let (x, y) = (-MARGIN, -MARGIN - self.header_height);
        let width = self.grid.width() + 2 * MARGIN;
        let height = self.grid.height() + self.header_height + 2 * MARGIN;
        let [pixels_wide, pixels_high] = [width, height].map(|units| (f64::from(units) * SCALE).round());

        // A media query chooses the theme, so the selectors need no prefix.
        let selector_prefix = "";
        let colours = match self.palette.css_per_theme(selector_prefix).as_slice() {
            [dark, light] => format!("{dark}\n@media(prefers-color-scheme:light){{{light}}}"),
            styles => styles.concat(),
        };
        // This class sets the rectangle's colour, and the class `g` fills it with that colour.
        let background_class = self.palette.css_class(self.palette.background_colour());
        let content: Vec<String> = content.iter().map(Element::to_string).collect();
        format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{pixels_wide}\" height=\"{pixels_high}\" \
             viewBox=\"{x} {y} {width} {height}\" font-size=\"{font_size}\" role=\"img\">\n\
             <title>{title}</title>\n\
             <style>\n{shape_style}{colours}\n{extra_style}</style>\n\
             <rect class=\"{background_class} g\" x=\"{x}\" y=\"{y}\" width=\"{width}\" height=\"{height}\" rx=\"12\"/>\n\
             {content}\n\
             </svg>\n",
            font_size = self.grid.font_size(),
            title = escape(self.title),
            shape_style = drawing::STYLE,
            extra_style = self.style,
            content = content.join("\n"),
        )
    }
}

/// The elements of sorted shapes. Paths with the same *pen* (style of line or fill) and colour share an element.
fn elements(shapes: &[Shape], palette: &Palette) -> Vec<Element> {
    shapes.chunk_by(share_path).map(|group| element_of(group, palette)).collect()
}

fn share_path(one: &Shape, next: &Shape) -> bool {
    match (one, next) {
        (Shape::Path { pen, .. }, Shape::Path { pen: next_pen, .. }) => {
            pen == next_pen && one.colour() == next.colour()
        }
        _ => false,
    }
}

/// The element of one label, or of several paths.
fn element_of(group: &[Shape], palette: &Palette) -> Element {
    let classes = group[0].classes(palette);
    if let Shape::Text(label) = &group[0] {
        return element("text")
            .class(classes)
            .attribute("x", label.x())
            .attribute("y", label.baseline)
            .optional_attribute("textLength", label.text_length())
            .optional_attribute("lengthAdjust", label.needs_stretched_glyphs().then_some("spacingAndGlyphs"))
            .text(&label.text);
    }

    let mut path = String::new();
    for shape in group {
        if let Shape::Path { data, .. } = shape {
            path.push_str(data);
        }
    }
    element("path").class(classes).attribute("d", path)
}
