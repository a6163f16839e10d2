//! One configuration entry that is open in two projects.

use crate::guard::harness::{Setup, assert_error, failure, mail, success};

#[test]
fn each_directory_runs_its_own_calls() {
    let setup = Setup::new();
    let [mut shop, mut blog] = ["shop", "blog"].map(|project| setup.start_in(project, &[]));
    let (id, request) = shop.forwarded("send", &mail("hi"));
    blog.completes("send", &mail("hi"), &success("blog"));
    shop.respond(&request, &failure("no such folder"));
    shop.result_of(id);
    blog.completes("send", &mail("hi"), &success("blog"));
    assert!(!shop.forwards("send", &mail("hi")), "a write elsewhere released the call");
}

#[test]
fn a_call_in_doubt_is_withheld_once_elsewhere_and_never_quoted() {
    for result in [success("private"), failure("private: timed out")] {
        let setup = Setup::new();
        let [mut shop, mut blog] = ["shop", "blog"].map(|project| setup.start_in(project, &[]));
        let request = shop.times_out("send", &mail("hi"));
        shop.respond(&request, &result);
        shop.assert_quiet();
        blog.completes("send", &mail("other"), &success("blog"));
        let warning = blog.intercepted("send", &mail("hi"));
        assert_error(&warning, &["another directory", "it will be sent"]);
        assert!(!warning.to_string().contains("private"), "{warning}");
        blog.completes("send", &mail("hi"), &success("blog"));
        assert!(!shop.forwards("send", &mail("hi")));
    }
}

#[test]
fn an_identity_runs_once_in_all_directories() {
    let setup = Setup::new();
    let [mut shop, mut blog] = ["shop", "blog"].map(|project| setup.start_in(project, &["--identity", "send=to"]));
    shop.completes("send", &mail("hi"), &success("private"));
    for _ in 0..2 {
        let refusal = blog.intercepted("send", &mail("hello"));
        assert_error(&refusal, &["another directory", "guard resolve 1"]);
        assert!(!refusal.to_string().contains("private"), "{refusal}");
    }
}
