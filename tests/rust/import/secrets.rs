//! Secrets are masked in everything that an import prints or saves. Each secret here has `DUMMY` in it.

use std::fs;

use proptest::prelude::*;
use retryscope::trace::record::to_text;
use serde_json::{Value, json};

use crate::import::harness::{Scratch, analyze, analyze_with, assert_contains, retryscope, stdout};
use crate::import::spans::{otlp, span};
use crate::import::transcripts::{TIMEOUT, call, chat, retried};
use crate::support::effort;

/// The text, the JSON and the record of a log's finding.
fn outputs(log: &str) -> String {
    let analysis = analyze_with(log, |options| options.write_tools = vec!["Bash".into()]);
    assert_eq!(analysis.findings.len(), 1, "{log}");
    let json = serde_json::to_string(&analysis.findings).unwrap();
    format!("{analysis:9999}{json}\n{}", to_text(&analysis.run(0).unwrap().trace))
}

#[track_caller]
fn assert_masked(log: &str) {
    let output = outputs(log);
    assert!(!output.contains("DUMMY") && output.contains("[secret-1]"), "{log}\n{output}");
}

const TEXTS: &[&str] = &[
    "curl -H 'Authorization: Bearer DUMMY' shop.test",
    r#"curl -H "authorization: Custom id=1, mac=DUMMY" shop.test"#,
    "curl -H X-Api-Key:DUMMY -H 'Cookie: a=DUMMY; b=DUMMY2'",
    r#"curl -H 'Authorization: Bearer '"DUMMY""#,
    "Set-Cookie: a=DUMMY; b=DUMMY2",
    "Authorization: Basic DUMMY==",
    "curl -su ann:DUMMY shop.test",
    "curl -uann:DUMMY --user='DUMMY:' -b sid=DUMMY3",
    "curl https://ann:DUMMY@shop.test https://DUMMY2@git.test/a",
    "psql postgres://ann:a/DUMMY#DUMMY@db/shop",
    "redis://:DUMMY@DUMMY@cache:6379",
    "https://shop.test/orders?a=1&access_token=DUMMY&key=DUMMY2&X-Amz-Signature=DUMMY3",
    "https://hooks.slack.com/services/T01/B02/DUMMYDUMMYDUMMYDUMMY",
    "https://discord.com/api/webhooks/12/DUMMYDUMMYDUMMYDUMMY",
    "https://api.telegram.org/bot12:DUMMY/sendMessage",
    "PGPASSWORD=DUMMY psql",
    "TOKEN=a/DUMMY ./run",
    "DB_PASS='a DUMMY' ./run",
    "export STRIPE_KEY=\"DUMMY\" AWS_SECRET_ACCESS_KEY=DUMMY2",
    "tool --password DUMMY --api-key=DUMMY2 --client-secret 'a DUMMY'",
    "mysql -u root -pDUMMY shop",
    "s = smtplib.SMTP('m'); s.login('ann','DUMMY')",
    r#"imap.login(user(1), "a, DUMMY")"#,
    "p = 'DUMMY'; ftp.login(user, p)",
    r#"T=DUMMY; curl -H "Authorization: Bearer $T" shop.test"#,
    r#"export a='DUMMY 1'; b=$a; curl -u "ann:${b}" shop.test"#,
    "P=DUMMY; mysql -p$P shop",
    "key = 'DUMMY'; post(url, headers={'Authorization': f'Bearer {key}'})",
    "key='DUMMY'; post(url, headers={'Authorization': 'Bearer ' + key})",
    "k = 'DUMMY'; headers['Authorization'] = 'Token %s' % k",
    "k = 'DUMMY'; value = 'Bearer ' + k",
    r#"k = "DUMMY"; post(url, headers={"Authorization": "Bearer {}".format(k)})"#,
    "k = 'DUMMY'; post(url, headers={'X-Api-Key': k})",
    "key = 'DUMMY'; post(url, auth=(key, ''))",
    "key: str = 'DUMMY'; post(url, params={'api_key': key})",
    "user, key = 'ann', 'DUMMY'; post(url, auth=(user, key))",
    r"import requests\nuser, key = 'ann', 'DUMMY'\npost(url, auth=(user, key))",
    "key, to = 'DUMMY', 'ann'; post(url, auth=(key, ''))",
    "const key = 'DUMMY'; fetch(`https://shop.test/orders?api_key=${encodeURIComponent(key)}`)",
    "key = 'DUMMY'; post('https://shop.test/orders?token=' + quote(key))",
    "pw = 'DUMMY'; post(url, auth=('ann', pw))",
    "key = 'DUMMY'; Client(api_key=key).messages.create(to='ann')",
    "key = 'DUMMY'; post(f'https://shop.test/orders?api_key={key}')",
    "key = 'DUMMY'; post(f'https://shop.test/orders?key={key}')",
    "key = 'DUMMY'; post('https://shop.test/orders?a=1&token=' + key)",
    "key = 'DUMMY'; post('https://shop.test/orders?token={}'.format(key))",
    "key = 'DUMMY'; request.add_header('X-Api-Key', key)",
    "key = 'DUMMY'; note(key=key); stripe.api_key = key",
    "const k = 'DUMMY'; new Client({ apiKey: k })",
    "const k = 'DUMMYDUMMYDUMMYDUMMY'; fetch(`https://discord.com/api/webhooks/12/${k}`)",
    "echo DUMMY | sudo -S make install",
    "echo DUMMY|sudo -kS make",
    r"printf '%s\n' 'a DUMMY' | sudo -u app --stdin make",
    r#"P=DUMMY; echo "$P" | sudo -S make"#,
    "sudo -S make <<< 'DUMMY'",
    "mysql -p'a DUMMY' shop",
    "mysql -NBpDUMMY shop",
    "mysql -uapp -vvp'a DUMMY' shop",
    "mariadb-dump -uroot -pDUMMY shop",
    "/usr/bin/mysqlcheck -ApDUMMY",
    r"C:\bin\MySQL.EXE -pDUMMY shop",
    "mysql -D secret -pDUMMY",
    "redis-cli.exe -h mysql1 -a DUMMY",
    "mysql -pDUMMYPassword123 shop",
    "mysql -pzq_token_DUMMY!DUMMY",
    "redis-cli -aDUMMYsecret ping",
    "curl -uDUMMY_token:DUMMY2 shop.test",
    "tool login -password DUMMY",
    "tool login -password='a DUMMY'",
    "sshpass -pDUMMYToken redis-cli -a DUMMY2",
    "sshpass -p DUMMY ssh host",
    "docker login -u ann -p DUMMY",
    "redis-cli -a DUMMY",
    "aws configure set aws_secret_access_key DUMMY1234",
    "Server=db;User Id=ann;Password=DUMMY;",
    "user[password]=DUMMY&user%5Bpassword%5D=DUMMY2",
    r#"{"client_secret":"a\"DUMMY","pin":"DUMMY2"}"#,
    r#"{"text":"{\"accessToken\": \"DUMMY\"}"}"#,
    "{'password': 'DUMMY'}",
    "post(url, auth=('ann', 'DUMMY'), headers={'X-Auth-Token': f'DUMMY2'})",
    r#"request.setHeader("Authorization", "DUMMY")"#,
    r#"env["API_KEY"] = "DUMMY""#,
    "password: DUMMY",
    "<password>DUMMY</password>",
    "CREATE USER a PASSWORD 'DUMMY'; CREATE USER b IDENTIFIED BY 'DUMMY2'",
    "The password is DUMMY1234.",
    "use sk_test_DUMMY0123456789 or ghp_DUMMY0123456789abc",
    "eyJDUMMY0123456789.DUMMY.DUMMY",
    "-----BEGIN RSA PRIVATE KEY-----\nDUMMY\nDUMMY\n-----END RSA PRIVATE KEY-----",
    "Bearer DUMMY",
    r#"curl -H "X-Shop-Key: DUMMY" -u "$USER":DUMMY2 ann:DUMMY3@shop.test"#,
    r#"curl -H Authorization:\ Bearer\ DUMMY -d '{"password":"'"DUMMY2"'"}'"#,
    "tool --token \\\n DUMMY --key DUMMY2",
    "KEY=$'DUMMY' GH_PAT=$(echo DUMMY2) tool PASSWORD=a&DUMMY3",
    "echo DUMMY | docker login --password-stdin",
    "gh secret set A --body DUMMY",
    "Incorrect API key provided: DUMMY",
    "https://shop.test/reset-password/DUMMY0123456789abc https://shop.test/invite/7/DUMMY9876543210abc",
    "https://shop.test/login?next=%2Fa%3Ftoken%3DDUMMY",
    "POST /services/T01/B02/DUMMYDUMMYDUMMYDUMMY",
    "API_KEYS=DUMMY stripe_key=DUMMY0123456789 recovery_codes=DUMMY2",
];

#[test]
fn a_secret_is_masked_in_a_command_an_argument_a_result_and_a_message() {
    for &text in effort::sampled(TEXTS, 3) {
        assert_masked(&retried("Bash", &json!({"command": text})));
        assert_masked(&retried("send", &json!({"text": text})));
        let send = |result: &str| call("send", &json!({"to": "ann"}), result);
        assert_masked(&chat(&[send(&format!("{TIMEOUT}: {text}")), send("done")]));
        assert_masked(&chat(&[send(TIMEOUT), send("done"), vec![json!({"role": "assistant", "content": text})]]));
    }
}

#[test]
fn a_mysql_password_is_masked_after_any_flag() {
    let flags = ('a'..='z').chain('A'..='Z').chain('0'..='9').filter(|flag| !"uhpD".contains(*flag));
    let mut lines: Vec<String> =
        effort::sampled(flags, 5).map(|flag| format!("mysqldump -v{flag}pDUMMY shop")).collect();
    let clients = [
        "mariadb-binlog -D",
        "docker exec db mysql -",
        "ssh h /usr/bin/mysql -",
        "ssh h /opt/tools/mysql -",
        "sudo mysqldump -",
        "/usr/lib/mysql/bin/mysql -",
        "cannot find /usr/bin/mysql -",
        "find /var/lib/mysql -name a -exec mysql -",
    ];
    lines.extend(clients.map(|client| format!("{client}pDUMMY")));

    for line in lines {
        let argv: Vec<&str> = line.split(' ').collect();
        assert_masked(&retried("send", &json!({"text": line})));
        assert_masked(&retried("send", &json!({"argv": argv})));
    }
}

#[test]
fn a_secret_is_masked_in_structured_arguments() {
    for input in [
        json!({"apiKey": "DUMMY"}),
        json!({"passwords": ["DUMMY"], "api_keys": {"prod": "DUMMY2"}, "accessTokens": ["DUMMY3"], "consumer_key": "DUMMY4"}),
        json!({"routing_key": "DUMMY0123456789", "tokens": ["DUMMY9876543210"], "client_assertion": "DUMMY"}),
        json!({"options": {"headers": {"Authorization": "Bearer DUMMY"}}}),
        json!({"credentials": {"user": "ann", "phrase": ["DUMMY"]}}),
        json!({"env": [{"name": "API_TOKEN", "value": "DUMMY"}]}),
        json!({"headers": [["X-Api-Key", "DUMMY"]]}),
        json!({"argv": ["mysql", "-pDUMMY", "--password", "DUMMY2", "-u", "ann:DUMMY3"]}),
        json!({"https://ann:DUMMY@shop.test": 1}),
        json!({"login": {"password": "DUMMY".repeat(60)}, "padding": "x".repeat(20_000)}),
    ] {
        assert_masked(&retried("send", &input));
    }
}

#[test]
fn a_secret_is_masked_where_it_is_quoted_or_cut_short() {
    let send =
        |result: &str| call("send", &json!({"body": "It is DUMMY-0123456789.", "token": "DUMMY-0123456789"}), result);
    assert_masked(&chat(&[send(&format!("{TIMEOUT} for DUMMY-0123456789")), send("done")]));
    for end in ["DUMMY-0123456789", "https://ann:DUMMY-abcdefghij@db", r#""password":"a DUMMY-abcdefghij""#] {
        for length in 190..215 {
            assert_masked(&chat(&[send(&format!("{TIMEOUT} {} {end}", "x".repeat(length))), send("done")]));
        }
    }
}

#[test]
fn a_secret_is_masked_in_the_route_of_a_span() {
    let post = |id, at: u64| span("client", id, "POST /bot12:DUMMY/sendMessage", at..at + 50).status(503);
    assert_masked(&otlp(&[post("a1", 0), post("a2", 900)]));
}

#[test]
fn other_values_are_not_masked() {
    let input = json!({
        "author": "ann", "max_tokens": 5, "token_type": "bearer", "issue_key": "SHOP-1", "charge": "ch_3MmlLrLkdIwHu7ix0snN0B15",
        "line": "curl -H \"Authorization: Bearer $TOKEN\" http://localhost:3000/a@b && mkdir -p out", "auth": true,
        "text": "Reset your password today.", "argv": ["psql", "-U", "ann", "-p", "5432"],
        "input_tokens": 12, "tokens": ["a", "word"], "routing_key": "orders.created.eu", "cache_key": "9f86d081884c7d65",
        "script": ["./auth.sh", "production"],
        "folders": ["find", "/var/lib/mysql", "-type", "f"], "data": "find /srv/mysql -type f; tar -C /etc/mysql -xpf a",
        "parent": "ls /opt/mysql/data -lpa",
        "database": ["mysql", "-uapp", "-Bhprod", "-Dshop", "-S/tmp/db.sock", "--port", "3306"],
        "files": "services/payment-processor/pay.py .git/hooks/prepare-commit-msg src/auth.rs:12 npm_modules_backup_2024",
        "request": "curl -H 'Idempotency-Key: welcome:ann@shop.test' shop.test/hooks/useWindowDimensions",
    });
    assert_eq!(analyze(&retried("send", &input)).findings[0].calls[0].arguments, input);
}

#[test]
fn masks_are_numbered_so_that_a_changed_secret_shows() {
    let send =
        |token: &str, result| call("Bash", &json!({"command": format!("curl -u a:{token} -d a=1 shop.test")}), result);
    let analysis = analyze(&chat(&[send("DUMMY1", TIMEOUT), send("DUMMY2", "done")]));
    assert_contains(&analysis.findings[0].changed_arguments[0].to_string(), &["[secret-1] -d", "[secret-2] -d"]);
}

#[test]
fn saved_files_are_masked_unless_secrets_are_asked_for() {
    let scratch = Scratch::new("secrets");
    let everything = |name: &str, log: &str, flags: &[&str]| {
        let [record, scenario] = ["record", "scenario"].map(|kind| scratch.path(&format!("{name}-{kind}")));
        let args = [&["import", "-", "--out", &record, "--scenario-out", &scenario], flags].concat();
        [stdout(&args, log), fs::read_to_string(&record).unwrap(), fs::read_to_string(&scenario).unwrap()]
    };
    let log = retried("send", &json!({"password": "DUMMY"}));
    let shown = everything("shown", &log, &["--show-secrets"]);
    assert!(shown.iter().all(|output| output.contains("DUMMY") && !output.contains("best-effort")), "{shown:?}");
    // The second is a record that has its secrets.
    for masked in [everything("log", &log, &[]), everything("record", &shown[1], &[])] {
        assert!(masked.iter().all(|output| output.contains("[secret-1]") && !output.contains("DUMMY")), "{masked:?}");
        assert_contains(&masked[0], &["best-effort"]);
    }
    let refusal = retryscope(&["import", "-"], json!(["token=DUMMY"]).to_string()).stderr;
    assert!(refusal.contains("token=") && !refusal.contains("DUMMY"), "{refusal}");
}

proptest! {
    #![proptest_config(crate::support::generators::times_or(2_000, 50))]

    #[test]
    fn no_text_stops_the_masking(parts in prop::collection::vec(prop::sample::select(vec![
        "token", "Bearer", "=", ":", " ", "\"", "'", "\\", "é", "茶", "://", "@", "/", "-u", "-p", "mysql ", "(", "<", ">", "; ",
        "...", "identified", "-----BEGIN", " PRIVATE", "bot1", "hook", "a1b2c3d4e5f6g7h8", "[secret-", "\n", ",", ".",
    ]), 0..12)) {
        let input: Value = json!({"text": parts.concat(), "argv": parts});
        prop_assert_eq!(analyze(&retried("send", &input)).findings.len(), 1);
    }
}

#[test]
fn a_value_stays_visible_unless_its_use_shows_a_secret() {
    for line in [
        r#"T=ord_7Kq2; curl -H "Authorization: Bearer $TOKEN" -d order=$T shop.test"#,
        "echo ord_7Kq2 | sudo curl -sS -d @- shop.test",
        "echo ord_7Kq2; cat pw | sudo -S make",
        "login('ann'), order('tea', 'ord_7Kq2')",
        "sudo tee orders <<< ord_7Kq2",
    ] {
        assert_contains(&outputs(&retried("Bash", &json!({"command": line}))), &["ord_7Kq2"]);
    }
}

#[test]
fn an_idempotency_key_in_a_variable_stays_visible_beside_a_credential() {
    for uses in [
        "post(url, auth=(token, ''), headers={'Idempotency-Key': key})",
        "pay(api_key=token,idempotency_key=key)",
        "post(f'https://shop.test/?api_key={token}&idempotency_key={key}')",
    ] {
        let masked =
            retryscope_tools::evidence::secrets::mask_text(&format!("key = 'order-7'; token = 'DUMMY'; {uses}"));

        assert!(masked.contains("key = 'order-7'") && !masked.contains("DUMMY"), "{masked}");
    }
}
