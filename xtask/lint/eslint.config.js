// The rules for the CommonJS programs that `cargo xtask lint` checks. web/js has its own.
const js = require('@eslint/js');
const globals = require('globals');

module.exports = [
  js.configs.recommended,
  {
    languageOptions: { sourceType: 'commonjs', globals: globals.node },
    rules: { eqeqeq: ['error', 'smart'], 'no-var': 'error', 'prefer-const': 'error' },
  },
  // These run in the page under test.
  { files: ['native/tests/browser/**'], languageOptions: { globals: { ...globals.browser, steady: 'readonly' } } },
];
