import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  { rules: { eqeqeq: ['error', 'smart'], 'no-var': 'error', 'prefer-const': 'error' } },
  { files: ['src/**'], languageOptions: { globals: { ...globals.browser, WORKER_SOURCE: 'readonly' } } },
  { files: ['src/worker/**'], languageOptions: { globals: globals.worker } },
  { files: ['*.js', 'journeys/**', 'test/**'], languageOptions: { globals: globals.node } },
];
