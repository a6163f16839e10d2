//! A lesson's link, and its QR code.

use std::fmt::Write as _;

use qrcode::{Color, EcLevel, QrCode};
use retryscope_screen::lesson::slide::text::is_web_address;

use crate::export::markup::{Element, element};

/// The margin around a QR code, in *modules*, which are its small squares.
const QUIET_ZONE: usize = 4;

/// Only HTTP and HTTPS links are clickable, because another scheme could run code or open a local file.
fn is_clickable(link: &str) -> bool {
    link.split_once("://").is_some_and(|(scheme, _)| matches!(scheme.to_lowercase().as_str(), "http" | "https"))
}

pub(super) fn paragraph(link: &str) -> Element {
    let paragraph = element("p").class("link");
    if is_clickable(link) {
        paragraph.child(element("a").attribute("href", link).attribute("rel", "noreferrer").text(link))
    } else {
        paragraph.text(link)
    }
}

/// `None` if the link is not a web address, or if it is too long for a QR code.
pub(super) fn qr_code(link: &str) -> Option<Element> {
    if !is_web_address(link) {
        return None;
    }
    let code = QrCode::with_error_correction_level(link, EcLevel::L).ok()?;
    let side = code.width() + 2 * QUIET_ZONE;
    let image = element("svg")
        .class("qr")
        .attribute("viewBox", format!("0 0 {side} {side}"))
        .attribute("role", "img")
        .attribute("aria-label", "QR code of the link");
    Some(image.child(element("path").attribute("d", dark_modules_path(&code))))
}

/// SVG path data with one rectangle for each horizontal stretch of dark modules.
fn dark_modules_path(code: &QrCode) -> String {
    let mut path = String::new();
    for (row, y) in code.to_colors().chunks(code.width()).zip(QUIET_ZONE..) {
        let mut x = QUIET_ZONE;
        for stretch in row.chunk_by(Color::eq) {
            if stretch[0] == Color::Dark {
                _ = write!(path, "M{x} {y}h{}v1H{x}z", stretch.len());
            }
            x += stretch.len();
        }
    }
    path
}
