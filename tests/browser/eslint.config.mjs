import eslint from '@eslint/js';

export default [
  eslint.configs.recommended,
  // The tests pass functions to the browser, and `tsc` finds undefined names in the page's script.
  { rules: { 'no-undef': 'off' } },
  // These files are joined into one script, so they share their top-level names.
  { files: ['{export,room,seat}/*.js'], languageOptions: { sourceType: 'script' }, rules: { 'no-unused-vars': ['error', { vars: 'local' }] } },
];
