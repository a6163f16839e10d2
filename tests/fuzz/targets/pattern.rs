#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    retryscope_fuzz::PATTERN.check_input(input);
});
