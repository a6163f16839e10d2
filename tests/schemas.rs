//! The published and the embedded JSON Schemas match the Rust types.
//!
//! This is a program of its own, because it needs the core's feature `schema`. With that feature, a plain `cargo test`
//! could not reuse the crates that `cargo run` has built. `cargo thorough` runs it.

use retryscope::model::Scenario;
use retryscope_core::challenge::Challenge;
use retryscope_core::lesson::schema::derive_schema;
use retryscope_core::model::spec::schema::schema_of_file;

#[test]
fn the_shipped_schemas_are_current() {
    for (name, schema) in
        [("scenario", schema_of_file::<Scenario>()), ("challenge", Challenge::schema()), ("lesson", derive_schema())]
    {
        let now = serde_json::to_string_pretty(&schema).unwrap() + "\n";
        for folder in ["assets", "src/core/assets"] {
            let path = format!("{}/{folder}/{name}.schema.json", env!("CARGO_MANIFEST_DIR"));
            if std::env::var_os("RETRYSCOPE_REGENERATE").is_some() {
                std::fs::write(&path, &now).unwrap();
            }
            assert!(
                std::fs::read_to_string(&path).unwrap().lines().eq(now.lines()),
                "{path} is stale: run .ci/regenerate schema"
            );
        }
    }
}
