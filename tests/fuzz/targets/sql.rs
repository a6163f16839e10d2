#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    retryscope_fuzz::SQL.check_input(input);
});
