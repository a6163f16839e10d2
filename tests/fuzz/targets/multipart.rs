#![no_main]

libfuzzer_sys::fuzz_target!(|input: &[u8]| {
    retryscope_fuzz::MULTIPART.check_input(input);
});
