//! Every legal way to write a body gives the same verdict.

use serde_json::{Value, json};

use super::{FILE, KEY, open_for_one_task};
use crate::lab::sockets::exchange;

/// What the lab says about a retry. Each attempt is a header and a body.
fn retry_body(attempts: [(&str, &[u8]); 2]) -> Value {
    let lab = open_for_one_task("lost-request");
    for (header, body) in attempts {
        let length = body.len();
        let head = format!(
            "POST /files HTTP/1.1\r\nconnection: close\r\n{KEY}\r\n{header}\r\ncontent-length: {length}\r\n\r\n"
        );
        _ = exchange(&lab, &[head.as_bytes(), body].concat());
    }
    json!(lab.engine.settle())["retryBody"].clone()
}

/// A zstd frame with one uncompressed block (RFC 8878, section 3.1.1).
fn frame(text: &str) -> Vec<u8> {
    let block_header = (text.len() << 3 | 1).to_le_bytes();
    [&[0x28, 0xb5, 0x2f, 0xfd, 0, 0x50], &block_header[..3], text.as_bytes()].concat()
}

#[test]
fn all_zstd_frames_are_read_and_skippable_ones_are_left_out() {
    let (start, end) = FILE.split_at(8);
    let skippable = b"\x5f\x2a\x4d\x18\x03\0\0\0abc".to_vec();
    let first = [frame(start), frame(end)].concat();
    for (retry, expected) in [
        (vec![frame(FILE)], "same"),
        (vec![skippable.clone(), frame(start), frame(""), skippable.clone(), frame(end), skippable.clone()], "same"),
        (vec![frame(start)], "lost"),
        (vec![skippable.clone()], "lost"),
        (vec![frame(FILE), skippable[..9].to_vec()], "lost"),
        (vec![frame(FILE), b"no frame".to_vec()], "lost"),
    ] {
        let header = "content-encoding: zstd";
        assert_eq!(retry_body([(header, &first), (header, &retry.concat())]), expected, "{retry:?}");
    }
}

#[test]
fn the_spelling_of_multipart_headers_does_not_change_the_verdict() {
    let content_types = [
        "multipart/form-data;boundary=edge",
        "multipart/form-data; boundary=edge ; charset=utf-8",
        "Multipart/Form-Data;\tBOUNDARY=\"edge\"",
        r#"multipart/form-data; note="a; boundary=other"; boundary=edge"#,
    ];
    let dispositions = [
        r#"form-data;name="@""#,
        "form-data ;\tNAME=@ ",
        "form-data;\r\n name=\"@\"",
        r#"form-data; note="a; filename=\"b\""; name="@""#,
    ];
    for (content_type, disposition) in content_types.iter().flat_map(|it| dispositions.map(|other| (it, other))) {
        let body = |stage: &str, file: &str, epilogue: &str| {
            let head = |name| format!("--edge \r\nContent-Disposition: {}", disposition.replace('@', name));
            let file_head = head("file") + "; filename*=UTF-8''a.txt";
            format!("{}\r\n\r\n{stage}\r\n{file_head}\r\n\r\n{file}\r\n--edge--\r\n{epilogue}", head("stage"))
        };
        let header = format!("content-type: {content_type}");
        // Within a line, the boundary is content.
        let first = body("first", "a --edge-- b c d", "");
        for (retry, expected) in [
            (body("first", "a --edge-- b c d", "--edge\r\n\r\nignored"), "same"),
            (body("2", "a --edge-- b c d", ""), "changed"),
            (body("first", "a --edge-- b c", ""), "lost"),
        ] {
            let found = retry_body([(&header, first.as_bytes()), (&header, retry.as_bytes())]);
            assert_eq!(found, expected, "{content_type}\n{retry}");
        }
    }
}

#[test]
fn a_zstd_frame_must_match_its_checksum() {
    // The XXH64 of "abc" is 0x44bc2cf5ad770999, and a frame holds its lower half.
    let with_checksum = |text: &str| {
        let mut frame = [frame(text), 0xad77_0999_u32.to_le_bytes().to_vec()].concat();
        frame[4] |= 0b100;
        frame
    };
    let header = "content-encoding: zstd";
    for (text, expected) in [("abc", "same"), ("abd", "lost")] {
        let retry = [with_checksum("abc"), with_checksum(text)].concat();
        assert_eq!(retry_body([(header, &frame(&format!("abc{text}"))), (header, &retry)]), expected);
    }
}

#[test]
fn multipart_lines_may_end_with_a_bare_line_feed() {
    let upload = |boundary: &str, ending: &str, file: &str| {
        let delimiter = format!("--{boundary}");
        let lines = [&delimiter, "", "{}", &delimiter, "content-type: text/csv", "", file, &format!("{delimiter}--")];
        (format!("content-type: multipart/related; boundary={boundary}"), lines.join(ending).into_bytes())
    };
    let file = "one\r\n\r\ntwo\n\nthree\r";
    for (ending, resent, expected) in [("\n", file, "same"), ("\r\n", file, "same"), ("\n", &file[3..], "lost")] {
        let [first, retry] = [upload("first", "\n", file), upload("second", ending, resent)];
        assert_eq!(retry_body([(&first.0, &first.1), (&retry.0, &retry.1)]), expected, "{ending:?} {resent:?}");
    }
}
